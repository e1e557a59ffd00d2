//! Measures availability: the share of time in which clients were served during the faults of a run.
//!
//! A client counts as served unless it is waiting for a reply that comes late or never. If a partition divides the
//! clients, each side is measured separately, because many stores keep serving only the majority.

use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;

use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};

use crate::{History, Input, Links, Operation, Recording};

/// A client that waits longer than this for a reply doesn't count as served.
pub(super) const REPLY_DEADLINE: Span = Span::from_secs(1);

/// The time during which a group of clients was served. Time without an open request counts as served, and so does the
/// wait for a reply that comes within a second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServedTime {
    /// The measured time, added up over all clients.
    pub total: Span,
    /// The part of `total` during which the clients were served.
    pub served: Span,
}

impl ServedTime {
    /// Returns `served / total` in thousandths, or `None` if `total` is zero.
    pub fn per_mille(self) -> Option<u32> {
        let per_mille = self
            .served
            .as_us()
            .saturating_mul(1_000)
            .checked_div(self.total.as_us())?;
        u32::try_from(per_mille).ok()
    }
}

/// Formats the share of served time as a percentage. It only shows 0% or 100% if that is exact.
impl fmt::Display for ServedTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.per_mille() {
            None => f.write_str("–"),
            Some(0..10) if self.served > Span::ZERO => f.write_str("under 1%"),
            Some(990..) if self.served < self.total => f.write_str("99%"),
            Some(per_mille) => write!(f, "{}%", per_mille.saturating_add(5) / 10),
        }
    }
}

/// Returns how much of the time clients were served during the faults of a run, or during the whole run if it has none.
///
/// If a single partition divides the clients, the result has an entry for each side, starting with the side that has
/// fewer servers. Otherwise, it has one entry for all clients. It is empty if there is nothing to measure.
pub fn served(recording: &Recording, history: &History, until: Time) -> Vec<ServedTime> {
    let Some(period) = fault_period(recording, until).or_else(|| request_period(history, until)) else {
        return Vec::new();
    };
    let groups = clients_by_side(recording).unwrap_or_else(|| vec![recording.config.client_ids().collect()]);
    groups
        .iter()
        .map(|clients| group_served_time(history, clients, &period))
        .collect()
}

/// Returns the period from the first fault to the last repair, or up to `until` if no repair follows the last fault.
fn fault_period(recording: &Recording, until: Time) -> Option<Range<Time>> {
    let config = &recording.config;
    let is_fault = |input: &Input| input.fault().is_some() && !is_repair(input, config);
    let mut inputs = recording.inputs().iter().filter(|(at, _)| at.time <= until);

    let (first_at, _) = inputs.clone().find(|(_, input)| is_fault(input))?;
    let (last_at, last_input) = inputs.rfind(|(_, input)| is_fault(input) || is_repair(input, config))?;
    let end = if is_fault(last_input) { until } else { last_at.time };
    Some(first_at.time..end)
}

/// Whether an input ends a fault, or puts a setting back to its normal value.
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

/// Returns the period from the first reply, which shows that the store is ready, to the last request.
fn request_period(history: &History, until: Time) -> Option<Range<Time>> {
    let start = history.operations().iter().filter_map(reply_time).min()?;
    let end = history.operations().last()?.called.min(until);
    (start < end).then_some(start..end)
}

/// Returns the clients on each side of the run's partition. Returns `None` unless the run has exactly one partition,
/// with two sides that both have clients.
fn clients_by_side(recording: &Recording) -> Option<Vec<Vec<NodeId>>> {
    let mut cuts = recording.inputs().iter().filter_map(|(_, input)| match input {
        Input::Cut(links) => Some(links),
        _ => None,
    });
    let Links::Between(sides) = cuts.next()? else {
        return None;
    };
    let [first, second] = &sides[..] else { return None };
    if cuts.next().is_some() {
        return None;
    }

    let config = &recording.config;
    let server_count = |side: &[NodeId]| side.iter().filter(|node| config.is_server(**node)).count();
    let clients = |side: &[NodeId]| side.iter().copied().filter(|node| !config.is_server(*node)).collect();
    let mut groups = vec![clients(first), clients(second)];
    if server_count(second) < server_count(first) {
        groups.reverse();
    }
    if groups.iter().any(Vec::is_empty) {
        None
    } else {
        Some(groups)
    }
}

fn group_served_time(history: &History, clients: &[NodeId], period: &Range<Time>) -> ServedTime {
    let length = period.end.since(period.start);
    let mut time = ServedTime::default();
    for &client in clients {
        time.total += length;
        time.served += length;
        time.served -= unserved_time(history, client, period);
    }
    time
}

/// Returns how much of `period` a client has spent waiting for replies that came late or never.
fn unserved_time(history: &History, client: NodeId, period: &Range<Time>) -> Span {
    let mut unserved = Span::ZERO;
    // A client runs one operation at a time, so the waits don't overlap and can be added up.
    let mut operations = history
        .operations()
        .iter()
        .filter(|operation| operation.client() == client)
        .peekable();
    while let Some(operation) = operations.next() {
        let waited_until = match reply_time(operation) {
            Some(at) if at <= period.end && at.since(operation.called) <= REPLY_DEADLINE => continue,
            Some(at) => at,
            // After a timeout, the client counts as unserved until its next request.
            None => operations.peek().map_or(period.end, |next| next.called),
        };
        let start = operation.called.max(period.start);
        let end = waited_until.min(period.end);
        if start < end {
            unserved += end.since(start);
        }
    }
    unserved
}

/// Returns when an operation got its reply, which may be a refusal.
fn reply_time(operation: &Operation) -> Option<Time> {
    let ended = operation.ended.as_ref()?;
    matches!(ended.outcome, Outcome::Ok(_)).then_some(ended.at)
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn partial_shares_are_never_rounded_to_0_or_100_percent() {
        let percentage = |served, total| {
            ServedTime {
                total: Span::from_ms(total),
                served: Span::from_ms(served),
            }
            .to_string()
        };
        assert_eq!(percentage(0, 0), "–");
        assert_eq!(percentage(0, 9), "0%");
        assert_eq!(percentage(1, 2_000), "under 1%");
        assert_eq!(percentage(1, 2), "50%");
        assert_eq!(percentage(1_999, 2_000), "99%");
        assert_eq!(percentage(7, 7), "100%");
    }
}
