//! Finds the point at which two runs diverge, by comparing their traces.

use kvs_process::client::ClientTimer;
use kvs_process::message::Message;
use kvs_process::time::Time;

use crate::{TraceEntry, TraceEvent};

/// The first difference between two traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Divergence<'a> {
    /// The time of the difference.
    pub time: Time,
    /// The entry of the first trace at that time; None if it has none.
    pub one: Option<&'a TraceEntry>,
    /// The entry of the second trace at that time; None if it has none.
    pub other: Option<&'a TraceEntry>,
}

/// Finds the first entry that is in one trace but not in the other.
///
/// Three kinds of difference are ignored. Message IDs don't count, because one additional message shifts all later IDs.
/// Due times don't count, because a different delay shows up anyway when the message arrives. Finally, it doesn't
/// matter whether a request came from the user or from random traffic.
pub fn first_difference<'a>(one: &'a [TraceEntry], other: &'a [TraceEntry]) -> Option<Divergence<'a>> {
    let mut one = one.iter().filter(|entry| !triggers_requests(&entry.event));
    let mut other = other.iter().filter(|entry| !triggers_requests(&entry.event));
    let (one, other) = loop {
        match (one.next(), other.next()) {
            (Some(one), Some(other)) if one.time == other.time && is_same_event(&one.event, &other.event) => {}
            mismatch => break mismatch,
        }
    };

    // The earlier of the two entries is the difference. If both traces have ended, they are equal.
    let time = one.into_iter().chain(other).map(|entry| entry.time).min()?;
    Some(Divergence {
        time,
        one: one.filter(|entry| entry.time == time),
        other: other.filter(|entry| entry.time == time),
    })
}

/// Whether an event makes a client send requests, now or later.
fn triggers_requests(event: &TraceEvent) -> bool {
    match event {
        TraceEvent::Input(input) => input.makes_requests(),
        TraceEvent::FromOutside { message, .. } => {
            matches!(
                message,
                Message::Invoke(_) | Message::Traffic(_) | Message::Fill(_) | Message::OpenTraffic(_)
            )
        }
        TraceEvent::Fired { timer, .. } => {
            matches!(
                timer.get(),
                Some(ClientTimer::NextRequest | ClientTimer::Arrival | ClientTimer::OpenRetry)
            )
        }
        _ => false,
    }
}

/// Whether two events are equal, apart from message IDs and due times.
fn is_same_event(one: &TraceEvent, other: &TraceEvent) -> bool {
    match (one, other) {
        (
            TraceEvent::Sent { from, to, message, .. },
            TraceEvent::Sent {
                from: other_from,
                to: other_to,
                message: other_message,
                ..
            },
        )
        | (
            TraceEvent::Delivered { from, to, message, .. },
            TraceEvent::Delivered {
                from: other_from,
                to: other_to,
                message: other_message,
                ..
            },
        ) => (from, to, message) == (other_from, other_to, other_message),
        (
            TraceEvent::Lost {
                from, to, message, why, ..
            },
            TraceEvent::Lost {
                from: other_from,
                to: other_to,
                message: other_message,
                why: other_why,
                ..
            },
        ) => (from, to, message, why) == (other_from, other_to, other_message, other_why),
        (one, other) => one == other,
    }
}
