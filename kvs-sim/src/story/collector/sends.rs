//! The method of [`Collector`] that records the [origin](MessageOrigin) of each message.
//!
//! When the message arrives, its origin tells the story whether it is a duplicate, is stale, or has been overtaken.

use super::Collector;
use crate::story::messages::MessageOrigin;
use crate::{Fate, Input, TraceEntry, TraceEvent};

impl Collector<'_> {
    /// Records when and in which event each message in `entries` was sent. A duplicate inherits this from its original,
    /// whether the copy was made by `input` or by an unreliable link.
    pub(super) fn note_sent(&mut self, entries: &[TraceEntry], input: Option<&Input>) {
        let mut previous: Option<(&TraceEvent, MessageOrigin)> = None;
        for entry in entries {
            let TraceEvent::Sent { id, from, .. } = entry.event else {
                continue;
            };
            let shared_origin = if let Some(Input::Message {
                id: original,
                fate: Fate::Duplicate,
            }) = input
            {
                self.messages.origin(*original)
            } else if let Some((event, origin)) = previous
                && is_link_duplicate(event, &entry.event)
            {
                Some(origin)
            } else {
                None
            };

            // If an unguarded step created the message, and it then waited for a disk sync, attribute it to that step.
            let event_number = self.unguarded_steps.parked_by(id).unwrap_or(self.event_number);
            let own_origin = MessageOrigin {
                id,
                at: entry.time,
                event_number,
                term: self.servers.term(from),
            };
            let origin = self.messages.note_sent(id, shared_origin.unwrap_or(own_origin));
            previous = Some((&entry.event, origin));
        }
    }
}

/// Whether two consecutive sends are one message that a link has duplicated. The copy is sent first, with a higher ID.
fn is_link_duplicate(first: &TraceEvent, second: &TraceEvent) -> bool {
    let TraceEvent::Sent {
        id: copy_id,
        to: copy_to,
        message: copy,
        ..
    } = first
    else {
        return false;
    };
    let TraceEvent::Sent { id, to, message, .. } = second else {
        return false;
    };
    copy_id > id && copy_to == to && copy == message
}
