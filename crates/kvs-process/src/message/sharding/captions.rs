//! The pills and captions with which the stage presents the messages of sharded stores.

use alloc::string::String;

use super::{Message, Parcel};
use crate::message::{Caption, Pill, RoundContext, Wording};
use crate::model::Key;

impl Wording for Message {
    fn pill(&self) -> Pill {
        match self {
            Message::View { views } => match views.last() {
                Some(view) => Pill::new(format!("map {}", view.epoch)).ranked(1),
                None => Pill::new("nothing new"),
            },
            Message::ViewRequest { .. } => Pill::new("newer map?"),
            Message::Handoff { parcels, .. } => match &parcels[..] {
                [] => Pill::new("no keys"),
                [(key, _)] => Pill::new(format!("take {key}")).ranked(1),
                several => Pill::new(format!("take {} keys", several.len())).ranked(several.len() as u64),
            },
            Message::HandoffAck { .. } => Pill::yes("got it"),
            Message::HandoffRequest { .. } => Pill::new("my keys?"),
            Message::WrongShard { .. } => Pill::no("wrong shard"),
            Message::Proxy(request) => Pill::of_request(&request.op),
            Message::Lost { .. } => Pill::new("shard lost"),
            Message::DepCheck => Pill::new("your versions?"),
            Message::DepReply(_) => Pill::new("versions"),
        }
    }

    fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        let RoundContext {
            sender,
            receiver,
            receivers,
            ..
        } = *round;
        let (headline, reason) = match self {
            Message::View { views } => (
                format!("{sender} passes shard map {} to {receivers}.", views.last()?.epoch),
                "The shard map says which shard owns each key.",
            ),
            Message::ViewRequest { .. } => (
                format!("{sender} asks {receivers} for a newer shard map."),
                "With an outdated map, requests go to the wrong shard.",
            ),
            Message::Handoff { parcels, .. } => match &parcels[..] {
                [] => (
                    format!("{sender} has no keys to hand to {receiver}."),
                    "It says so anyway, because a new owner waits for the old one.",
                ),
                [(key, _)] => (
                    format!("{sender} hands the key “{key}” to {receiver}."),
                    "The new shard map gives this key a new owner.",
                ),
                several => (
                    format!("{sender} hands {} to {receiver}.", name_keys(several)),
                    "The new shard map gives these keys a new owner.",
                ),
            },
            Message::HandoffAck { .. } => (
                format!("{sender} confirms the handoff to {receiver}."),
                "The old owner resends a handoff until it is confirmed.",
            ),
            Message::HandoffRequest { .. } => (
                format!("{sender} asks {receivers} to hand over its keys."),
                "The shard map has changed, but the handoff hasn't arrived.",
            ),
            Message::WrongShard { hint, .. } => (
                format!("{sender} refuses, and points to shard map {}.", hint.epoch),
                "A server executes requests only for the keys that its shard owns.",
            ),
            // The sender's map may be outdated, so the headline says where the claim comes from.
            Message::Proxy(request) => match request.op.key() {
                Some(key) => (
                    format!("By the shard map, the key “{key}” belongs to {receiver}."),
                    "The hash of a key picks its shard.",
                ),
                None => (
                    format!("{sender} forwards the request to {receivers}."),
                    "Each shard answers only for the keys that it owns.",
                ),
            },
            Message::Lost { .. } => return None,
            Message::DepCheck => (
                format!("{sender} asks the other shards at its site for their versions."),
                "A write stays hidden until the writes that it depends on have reached this site.",
            ),
            Message::DepReply(_) => (
                format!("{sender} tells {receiver} which versions it has."),
                "A hidden write becomes visible once this site has all that it depends on.",
            ),
        };
        Some(Caption::new(headline).because(reason))
    }
}

/// Names the keys of a handoff, or counts them if they are too many for a headline.
fn name_keys(parcels: &[(Key, Parcel)]) -> String {
    match parcels {
        [(first, _), (second, _)] => format!("“{first}” and “{second}”"),
        [(first, _), (second, _), (third, _)] => format!("“{first}”, “{second}” and “{third}”"),
        _ => format!("{} keys", parcels.len()),
    }
}
