//! The look of a message: its name, its color and its purpose.

use std::borrow::Cow;

use kvs_core::process::Color;
use kvs_core::server::Message;

/// The look of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Look {
    /// The name of its kind. All heartbeats have the same one.
    pub kind: Cow<'static, str>,
    /// The CSS class that sets the color.
    pub class: &'static str,
    /// Its purpose, in a few words.
    pub meaning: &'static str,
}

/// Returns the look that a message's label asks for.
pub fn look_of(message: &Message) -> Look {
    let label = message.label();
    let look = label.look();
    let class = match look.color {
        Color::Request => "request",
        Color::Response => "response",
        Color::Data => "mail",
        Color::Proposal => "rumor",
        Color::Ack => "ack",
        Color::Query => "syn",
        Color::Answer => "reply",
        Color::Repair => "fin",
        Color::Election => "view",
        Color::Transfer => "handoff",
        Color::Rejection => "wrong",
    };
    Look { kind: if label.is_idle { look.name.into() } else { label.kind }, class, meaning: look.meaning }
}
