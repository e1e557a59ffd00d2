//! What clients got in each second of a run: for the chart of a store under load.

use kvs_core::time::{Span, Time};

use super::player::Player;

/// The requests of one second.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Second {
    /// How many requests clients sent.
    pub sent: u32,
    /// How many were answered.
    pub answered: u32,
    /// How many timed out or were refused.
    pub failed: u32,
    /// How long the answers took, shortest first.
    latencies: Vec<Span>,
}

impl Second {
    /// Returns a percentile of the time to an answer; None if there was none.
    pub fn percentile(&self, percent: usize) -> Option<Span> {
        self.latencies.get((self.latencies.len() * percent / 100).min(self.latencies.len().saturating_sub(1))).copied()
    }
}

/// Returns the last seconds before the present, oldest first. The first one begins at the returned time.
pub fn last_seconds(player: &Player, count: u64) -> (Time, Vec<Second>) {
    let now = player.now().as_us();
    let first = (now / 1_000_000 + 1).saturating_sub(count);
    let mut seconds = vec![Second::default(); usize::try_from(now / 1_000_000 + 1 - first).unwrap_or(0)];
    // Returns an index beyond the end for an earlier time.
    let index = |time: Time| {
        let index = (time.as_us() / 1_000_000).checked_sub(first);
        index.and_then(|index| usize::try_from(index).ok()).unwrap_or(usize::MAX)
    };
    // An operation ends within a minute, unless its client has unusual options.
    let since = Time::from_us(first.saturating_sub(60) * 1_000_000);
    for operation in player.history().latest(player.now()).take_while(|operation| operation.called >= since) {
        if let Some(second) = seconds.get_mut(index(operation.called)) {
            second.sent += 1;
        }
        let ended = operation.ended.as_ref().filter(|ended| ended.at <= player.now());
        if let Some(ended) = ended
            && let Some(second) = seconds.get_mut(index(ended.at))
        {
            if ended.outcome.is_success() {
                second.answered += 1;
                second.latencies.push(ended.at.since(operation.called));
            } else {
                second.failed += 1;
            }
        }
    }
    seconds.iter_mut().for_each(|second| second.latencies.sort_unstable());
    (Time::from_us(first * 1_000_000), seconds)
}
