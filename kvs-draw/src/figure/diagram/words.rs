//! Short texts for messages, log entries and values.
//!
//! They have to fit on an arrow, in a cell of a server's card, or on a token (a pill on a server's line).

use kvs_player::StoredValue;
use kvs_process::message::Message;
use kvs_process::model::KVSOperation;
use kvs_process::replication::LogCommand;
use kvs_process::status::LogEntry;
use kvs_sim::words::entry_label;

use crate::figure::RunView;
use crate::figure::canvas::text_width;
use crate::figure::look::{BOLD, PLAIN};

/// The widest text that fits on an arrow, in pixels.
const ARROW_TEXT_WIDTH_MAX: f64 = 170.0;
/// The widest text that fits on a token (a pill-shaped label on a server's line), in pixels.
pub(super) const TOKEN_TEXT_WIDTH_MAX: f64 = 100.0;
/// A value needs at least this many letters to count as a word.
const WORD_LENGTH_MIN: usize = 3;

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

/// Returns a short text for a log entry. If the entry is a single put whose value is a word, such as `tea`, the text is
/// just that word.
pub(super) fn entry_words(run: RunView<'_>, entry: &LogEntry) -> String {
    let operations: Vec<_> = entry_operations(entry).collect();
    match operations[..] {
        [KVSOperation::Put(_, value)] if is_word(value.as_str()) => value.to_string(),
        _ => entry_label(entry, run.player.names()),
    }
}

fn is_word(text: &str) -> bool {
    text.len() >= WORD_LENGTH_MIN && text.chars().all(char::is_alphabetic)
}

/// Returns the operations of the client requests in a log entry.
pub(super) fn entry_operations(entry: &LogEntry) -> impl Iterator<Item = &KVSOperation> {
    entry
        .command
        .iter()
        .flat_map(LogCommand::requests)
        .map(|request| &request.op)
}

/// Returns a text such as `x=1` for a stored value. The key is left out if the value is a node's name, or if the text
/// would be wider than `TOKEN_TEXT_WIDTH_MAX`.
pub(super) fn value_words(run: RunView<'_>, StoredValue { key, value, .. }: &StoredValue) -> String {
    let with_key = format!("{key}={value}");
    let is_name = run.player.names().node(value).is_some();
    if is_name || text_width(BOLD, &with_key) > TOKEN_TEXT_WIDTH_MAX {
        value.clone()
    } else {
        with_key
    }
}
