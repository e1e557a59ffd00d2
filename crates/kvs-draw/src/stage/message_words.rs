//! The words and the color of a message. They are the same while it flies, and in the trace that it leaves.

use kvs_explain::rounds::pill_of;
use kvs_process::message::{Message, Pill, Tone};
use kvs_process::model::KVSOperation;
use kvs_sim::Operation;

use super::view::ClusterView;
use crate::colors::{GOOD_HUE, Hue, MUTED_HUE};
use crate::vocabulary::{plain, values_words};

/// How many of the latest operations are searched for the one that a message belongs to.
const OPERATIONS_MAX: usize = 60;

/// A request says only its value or its key, also when it is passed on. In a story, so does any message that carries
/// a value. Free play is about the protocol, whose messages keep their own words.
pub(super) fn label_of(view: &ClusterView<'_>, message: &Message) -> String {
    let pill = pill_of(message);
    let is_story = view.options.is_scene || view.options.is_still;
    let passed_on = || {
        let recent = view
            .player
            .history()
            .latest(view.player.now())
            .take(2 * view.people.len());
        let mut requests = recent.map(Operation::op);
        requests.find(|op| Pill::of_request(op).text == pill.text)
    };
    let request = message.as_request().map(|request| &request.op).or_else(passed_on);
    let found = message.as_response().and_then(|response| response.result.values());
    let carried = view
        .recent_writes
        .write_in(message)
        .and_then(|recent| recent.write.value.as_ref());
    match (request, found, carried) {
        (Some(KVSOperation::Put(_, value)), ..) => plain(value.as_str()),
        (Some(KVSOperation::Get(key)), ..) => format!("{}?", plain(key.as_str())),
        (None, Some(values), _) => values_words(values),
        (None, None, Some(value)) if is_story && pill.tone == Tone::Neutral => plain(value.as_str()),
        _ => plain(&view.player.names().replace_ids(&pill.text)),
    }
}

/// Returns the color of a confirmation or a refusal, or else that of the [contents](hue_of_contents).
pub(super) fn hue_of(view: &ClusterView<'_>, message: &Message) -> Hue {
    match pill_of(message).tone {
        Tone::Yes => GOOD_HUE,
        Tone::No => MUTED_HUE,
        Tone::Neutral => hue_of_contents(view, message),
    }
}

/// Returns the color of the client whose request or value a message has.
pub(super) fn hue_of_contents(view: &ClusterView<'_>, message: &Message) -> Hue {
    if let Some(request) = message.as_request() {
        return view.hue_of(request.id.client.node);
    }
    if let Some(response) = message.as_response() {
        let mut recent = view.player.history().latest(view.player.now()).take(OPERATIONS_MAX);
        let key = recent
            .find(|operation| operation.id == response.id)
            .and_then(|operation| operation.op().key());
        return match (key, response.result.values()) {
            (Some(key), Some([value])) => view.hue_of_value(key, value),
            _ => MUTED_HUE,
        };
    }
    let write = view.recent_writes.write_in(message);
    write.map_or(MUTED_HUE, |write| view.hue_of(write.client))
}
