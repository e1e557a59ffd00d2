//! Labels the messages that all stores share, and those for which a store has no words of its own.

use alloc::string::ToString;

use kvs_process::message::{Color, Message, Pill};
use kvs_process::model::KVSResponse;

/// A label with more characters than this is replaced by the name of its message.
const LENGTH_MAX: usize = 24;

/// Returns the label under which a message travels across the stage. It depends on nothing but the message.
pub fn pill_of(message: &Message) -> Pill {
    let label = message.label();
    if let Some(request) = message.as_request() {
        return Pill::of_request(&request.op);
    }
    if let Some(response) = message.as_response() {
        return response_pill(&response.result);
    }
    if let Message::Redirect { .. } = message {
        return Pill::no("not here");
    }
    if let Some(pill) = label.pill() {
        return pill;
    }

    let brief = label.brief();
    let text = if brief.chars().count() <= LENGTH_MAX {
        brief
    } else {
        label.kind.to_string()
    };
    if label.look().color == Color::Rejection {
        Pill::no(text)
    } else {
        Pill::new(text)
    }
}

fn response_pill(result: &KVSResponse) -> Pill {
    if result.refusal().is_some() {
        Pill::no("refused")
    } else if result.is_confirmation() {
        Pill::yes("ok")
    } else if result.values() == Some(&[]) {
        Pill::new("no value")
    } else {
        Pill::new(result.to_string())
    }
}
