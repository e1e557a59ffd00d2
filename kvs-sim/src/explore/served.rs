//! Measures for how much of the time clients were served during the faults of a run.

use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};

use crate::{History, Input, Links, Recording};

/// A client that waits longer for a reply counts as not served.
pub(super) const PATIENCE: Span = Span::from_secs(1);

/// The time in which clients were served. A client counts as served while it has no open request, and if a reply comes
/// within a second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServedTime {
    /// The total time of all clients.
    pub of: Span,
    /// The part of that time in which they were served.
    pub served: Span,
}

impl ServedTime {
    /// Returns the served part in thousandths; None if there are no clients.
    pub fn per_mille(self) -> Option<u32> {
        let mille = self.served.as_us().saturating_mul(1_000).checked_div(self.of.as_us())?;
        u32::try_from(mille).ok()
    }
}

/// Formats the share as a percentage. Only a full share is 100 %, and only an empty one is 0 %.
impl fmt::Display for ServedTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.per_mille() {
            None => f.write_str("–"),
            Some(0..10) if self.served > Span::ZERO => f.write_str("under 1%"),
            Some(990..) if self.served < self.of => f.write_str("99%"),
            Some(mille) => write!(f, "{}%", mille.saturating_add(5) / 10),
        }
    }
}

/// Returns how much of the time clients were served during the faults of a run, or during the whole run if it has none.
/// If a single partition divides the clients, returns one share for the side with fewer servers and one for the other
/// side. Otherwise returns one for all clients.
pub fn served(recording: &Recording, history: &History, until: Time) -> Vec<ServedTime> {
    let Some((from, until)) = faults(recording, until).or_else(|| requests(history, until)) else { return Vec::new() };
    sides(recording).iter().map(|clients| share(history, clients, from, until)).collect()
}

/// Returns when the first fault began and the last one ended.
fn faults(recording: &Recording, end: Time) -> Option<(Time, Time)> {
    let config = &recording.config;
    let is_fault = |input: &Input| input.fault().is_some() && !is_repair(input, config);
    let mut inputs = recording.inputs().iter().filter(|(at, _)| at.time <= end);
    let (from, _) = inputs.clone().find(|(_, input)| is_fault(input))?;
    let (last, input) = inputs.rfind(|(_, input)| is_fault(input) || is_repair(input, config))?;
    Some((from.time, if is_fault(input) { end } else { last.time }))
}

fn is_repair(input: &Input, config: &ClusterConfig) -> bool {
    match input {
        Input::Heal(_) | Input::HealAll | Input::Restart(_) | Input::Resume(_) | Input::Release(_) => true,
        Input::Clock { offset_us, .. } => *offset_us == 0,
        Input::ClockSpeed { percent, .. } => *percent == 100,
        Input::Slow { by, .. } => *by == Span::ZERO,
        Input::LinksEverywhere(options) | Input::LinksBetween(_, options) => *options == config.links,
        Input::PacketLoss(loss) => config.protocol.packet_loss() == Some(*loss),
        _ => false,
    }
}

/// Returns the time from the first reply, when the store is ready, to the last request.
fn requests(history: &History, end: Time) -> Option<(Time, Time)> {
    let replies = history.operations().iter().filter_map(|operation| operation.ended.as_ref());
    let first = replies.filter(|ended| matches!(ended.outcome, Outcome::Ok(_))).map(|ended| ended.at).min()?;
    let last = history.operations().last()?.called.min(end);
    (first < last).then_some((first, last))
}

/// Returns the clients on each side of the run's only partition, or all clients.
fn sides(recording: &Recording) -> Vec<Vec<NodeId>> {
    let config = &recording.config;
    let mut cuts = recording.inputs().iter().filter_map(|(_, input)| match input {
        Input::Cut(links) => Some(links),
        _ => None,
    });
    if let (Some(Links::Between(groups)), None) = (cuts.next(), cuts.next())
        && let [one, other] = &groups[..]
    {
        let servers = |side: &[NodeId]| side.iter().filter(|node| config.is_server(**node)).count();
        let clients = |side: &[NodeId]| side.iter().copied().filter(|node| !config.is_server(*node)).collect();
        let in_order = if servers(other) < servers(one) { [other, one] } else { [one, other] };
        let divided: [Vec<NodeId>; 2] = in_order.map(|side| clients(side));
        if divided.iter().all(|clients| !clients.is_empty()) {
            return divided.into();
        }
    }
    vec![config.client_ids().collect()]
}

fn share(history: &History, clients: &[NodeId], from: Time, until: Time) -> ServedTime {
    let mut share = ServedTime::default();
    for client in clients {
        share.of += until.since(from);
        share.served += until.since(from);
        // A client has one operation at a time, so these don't overlap.
        let mut operations = history.operations().iter().filter(|operation| operation.client() == *client).peekable();
        while let Some(operation) = operations.next() {
            let answered = operation.ended.as_ref().filter(|ended| matches!(ended.outcome, Outcome::Ok(_)));
            let is_in_time =
                answered.is_some_and(|ended| ended.at <= until && ended.at.since(operation.called) <= PATIENCE);
            // After a timeout, a client is not served until its next request.
            let over = operations.peek().map_or(until, |next| next.called.min(until));
            let (start, end) = (operation.called.max(from), answered.map_or(over, |ended| ended.at.min(until)));
            if !is_in_time && start < end {
                share.served -= end.since(start);
            }
        }
    }
    share
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn partial_shares_are_never_rounded_to_0_or_100_percent() {
        let of = |served, of| ServedTime { of: Span::from_ms(of), served: Span::from_ms(served) }.to_string();
        assert_eq!(
            [of(0, 0), of(0, 9), of(1, 2_000), of(1, 2), of(1_999, 2_000), of(7, 7)],
            ["–", "0%", "under 1%", "50%", "99%", "100%"]
        );
    }
}
