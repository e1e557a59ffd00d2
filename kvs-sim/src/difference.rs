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

/// Finds the first entry that is in one trace and not in the other. Ignores message IDs, because one additional message
/// shifts all later ones. Also ignores when a message is due: a different delay shows when the message arrives. A
/// request is the same whether the user or random traffic made it.
pub fn first_difference<'a>(one: &'a [TraceEntry], other: &'a [TraceEntry]) -> Option<Divergence<'a>> {
    let mut one = one.iter().filter(|entry| !orders_requests(&entry.what));
    let mut other = other.iter().filter(|entry| !orders_requests(&entry.what));
    let (mut one, mut other) = loop {
        match (one.next(), other.next()) {
            (Some(one), Some(other)) if is_same_event(one, other) => {}
            rest => break rest,
        }
    };
    let time = one.into_iter().chain(other).map(|entry| entry.time).min()?;
    // If one trace continues only later, it has no entry at this time.
    one = one.filter(|entry| entry.time == time);
    other = other.filter(|entry| entry.time == time);
    Some(Divergence { time, one, other })
}

/// Whether this makes a client send requests, now or later.
fn orders_requests(what: &TraceEvent) -> bool {
    match what {
        TraceEvent::Did(input) => input.makes_requests(),
        TraceEvent::Asked { message, .. } => {
            matches!(message, Message::Invoke(_) | Message::Traffic(_) | Message::Fill(_) | Message::OpenTraffic(_))
        }
        TraceEvent::Fired { timer, .. } => {
            matches!(timer.get(), Some(ClientTimer::NextRequest | ClientTimer::Arrival | ClientTimer::OpenRetry))
        }
        _ => false,
    }
}

fn is_same_event(one: &TraceEntry, other: &TraceEntry) -> bool {
    one.time == other.time
        && match (&one.what, &other.what) {
            (
                TraceEvent::Sent { from, to, message, .. },
                TraceEvent::Sent { from: other_from, to: other_to, message: other_message, .. },
            )
            | (
                TraceEvent::Delivered { from, to, message, .. },
                TraceEvent::Delivered { from: other_from, to: other_to, message: other_message, .. },
            ) => (from, to, message) == (other_from, other_to, other_message),
            (
                TraceEvent::Lost { from, to, message, why, .. },
                TraceEvent::Lost { from: other_from, to: other_to, message: other_message, why: other_why, .. },
            ) => (from, to, message, why) == (other_from, other_to, other_message, other_why),
            (one, other) => one == other,
        }
}
