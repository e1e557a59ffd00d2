//! How a proposer decides that the leader has failed. A wrong guess costs an election, but never a chosen command.

use kvs_process::process::Context;
use kvs_process::time::Span;
use serde::Serialize;

use super::Proposer;
use crate::stores::paxos::{PaxosConfig, Timer};

/// The random part of the leader timeout doubles with each failed election, up to this many times.
const DOUBLINGS_MAX: u32 = 3;
/// The number of evenly spaced values from which the random part of the leader timeout is drawn.
const JITTER_STEPS: u32 = 16;

/// Suspects the leader after a whole interval without a heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct FailureDetector {
    #[serde(skip)]
    timeout: Span,
    #[serde(skip)]
    stagger: Span,
    /// Whether a heartbeat has arrived in this interval.
    has_heartbeat: bool,
    /// How many elections this proposer has lost to a higher ballot since it last heard a heartbeat or was leader.
    failed_elections: u32,
}

impl FailureDetector {
    pub(super) fn new(config: &PaxosConfig, proposer_id: u32) -> Self {
        Self {
            timeout: config.i_am_leader_check_timeout,
            stagger: config.stagger(proposer_id),
            has_heartbeat: false,
            failed_elections: 0,
        }
    }

    /// Starts an interval. Its length varies, so that proposers rarely compete for the lead.
    pub(super) fn start_interval(&mut self, cx: &mut Context<'_, Proposer>) {
        self.has_heartbeat = false;

        let jitter_us = self.timeout.as_us() * u64::from(cx.random_below(JITTER_STEPS)) / u64::from(JITTER_STEPS);
        let backoff = Span::from_us(jitter_us << self.failed_elections.min(DOUBLINGS_MAX));
        cx.set_timer(Timer::CheckIAmLeader, self.timeout + self.stagger + backoff);
    }

    /// Returns the longest interval, not counting backoff after failed elections.
    pub(super) fn longest_interval(&self) -> Span {
        self.timeout.saturating_mul(2) + self.stagger
    }

    pub(super) fn on_heartbeat(&mut self) {
        self.has_heartbeat = true;
    }

    pub(super) fn suspects_leader(&self) -> bool {
        !self.has_heartbeat
    }

    pub(super) fn increase_backoff(&mut self) {
        self.failed_elections = self.failed_elections.saturating_add(1);
    }

    pub(super) fn reset_backoff(&mut self) {
        self.failed_elections = 0;
    }
}
