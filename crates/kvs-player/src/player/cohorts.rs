//! What has become of the clients' requests, grouped by when they were made.
//!
//! Under load, a reply can come long after its request, when the history has already dropped that. So the requests of
//! each sampling interval are counted as a *cohort*, to which late replies are still added.

use std::collections::VecDeque;
use std::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::RequestId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;

use super::stats::sampling_interval_of;

/// For this many of the latest [load samples](super::Player::load_samples), the cohorts are known.
pub const COHORTS_MAX: usize = 120;

/// The requests that clients have made within some stretch of time.
#[derive(Clone, Copy, Debug, Default)]
pub struct Cohort {
    /// The number of requests, not counting retries.
    pub called: u64,
    /// How many of them have succeeded so far.
    pub answered: u64,
    total_latency_us: u64,
}

impl Cohort {
    /// The mean latency of the requests that have succeeded, or `None` if there are none.
    pub fn mean_latency_us(&self) -> Option<u64> {
        self.total_latency_us.checked_div(self.answered)
    }
}

#[derive(Clone, Default)]
pub(super) struct Cohorts {
    /// The latest cohorts with the numbers of their intervals, oldest first.
    latest: VecDeque<(u64, Cohort)>,
    /// When each pending request was made.
    pending: SortedMap<RequestId, Time>,
}

impl Cohorts {
    /// Adds up the cohorts between the times of two samples.
    pub(super) fn between(&self, times: Range<Time>) -> Cohort {
        let intervals = sampling_interval_of(times.start)..sampling_interval_of(times.end);
        let mut sum = Cohort::default();
        for (_, cohort) in self.latest.iter().filter(|(interval, _)| intervals.contains(interval)) {
            sum.called += cohort.called;
            sum.answered += cohort.answered;
            sum.total_latency_us += cohort.total_latency_us;
        }
        sum
    }

    fn count_call(&mut self, now: Time) {
        if let Some(cohort) = self.cohort_at(now) {
            cohort.called += 1;
            return;
        }

        if self.latest.len() == COHORTS_MAX {
            self.latest.pop_front();
        }
        let cohort = Cohort {
            called: 1,
            ..Cohort::default()
        };
        self.latest.push_back((sampling_interval_of(now), cohort));
    }

    fn cohort_at(&mut self, time: Time) -> Option<&mut Cohort> {
        let wanted = sampling_interval_of(time);
        let (interval, cohort) = self.latest.iter_mut().rfind(|(interval, _)| *interval <= wanted)?;
        (*interval == wanted).then_some(cohort)
    }
}

impl Observer for Cohorts {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        let WorldEvent::ToOutside { message, .. } = event else {
            return;
        };
        match message {
            Message::Called(request) => {
                self.pending.insert(request.id, now);
                self.count_call(now);
            }
            Message::Returned(returned) => {
                if let Some(called) = self.pending.remove(&returned.id)
                    && returned.outcome.is_success()
                    && let Some(cohort) = self.cohort_at(called)
                {
                    cohort.answered += 1;
                    cohort.total_latency_us += now.since(called).as_us();
                }
            }
            _ => {}
        }
    }
}
