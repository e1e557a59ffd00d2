//! Short texts for messages and values, which have to fit on an arrow or on a server's line.

use kvs_player::StoredValue;
use kvs_process::message::Message;

use crate::figure::RunView;
use crate::figure::canvas::text_width;
use crate::figure::look::{BOLD, PLAIN};

/// The widest text that fits on an arrow, in pixels.
const ARROW_TEXT_WIDTH_MAX: f64 = 170.0;
/// The widest value that is written with its key, in pixels.
const PAIR_WIDTH_MAX: f64 = 100.0;

/// Returns the name of a message between servers, with as much of its contents as fits on an arrow.
pub(super) fn message_words(message: &Message) -> String {
    let label = message.label();
    let brief = label.brief();
    [brief.as_str(), up_to_first_detail(&brief)]
        .into_iter()
        .find(|text| text_width(PLAIN, text) < ARROW_TEXT_WIDTH_MAX)
        .unwrap_or(&label.kind)
        .into()
}

/// Cuts a text at its first comma, so `Handover: shard 1, epoch 2` becomes `Handover: shard 1`. Leaves the text
/// unchanged if that comma may be inside brackets or quotes.
pub(super) fn up_to_first_detail(text: &str) -> &str {
    match text.split_once(", ") {
        Some((first, _)) if !first.contains(['(', '[', '{', '"']) => first,
        _ => text,
    }
}

/// Returns a text such as `x=1` for a stored value. The key is left out if it is clear, or if there is no room for it.
pub(super) fn value_words(run: RunView<'_>, stored: &StoredValue) -> String {
    let words = run.stored_words(stored);
    if text_width(BOLD, &words) > PAIR_WIDTH_MAX {
        stored.value.clone()
    } else {
        words
    }
}
