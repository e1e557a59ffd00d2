//! Facts about a run that figures need and the trace doesn't have: its anomalies, and samples of its load.
//!
//! Both are tagged with their step, which is the number of events and inputs executed up to then. They are kept when
//! the player seeks backward, so each query says up to which step it wants to look.

use kvs_process::client::RETRIED;
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Anomaly;
use kvs_sim::world::{Observer, World};

/// Only this many servers are tracked, because no figure has room for more.
pub(super) const TRACKED_SERVERS_MAX: usize = 16;
/// The simulated time between two samples of the load.
pub const SAMPLE_INTERVAL_US: u64 = 500_000;
/// When the list of samples or of anomalies reaches this length, its older half is dropped.
const LIST_LENGTH_MAX: usize = 2_000;

/// The anomalies and load samples of a run, oldest first, up to the furthest step that was simulated.
#[derive(Default)]
pub(super) struct RunStats {
    anomalies: Vec<FoundAnomaly>,
    samples: Vec<LoadSample>,
    pub(super) leaders: Vec<NewLeader>,
}

/// A server has begun to lead.
pub struct NewLeader {
    step: u64,
    /// When it began to lead.
    pub time: Time,
    /// The leader.
    pub server: NodeId,
    /// The term, view or ballot in which it leads.
    pub term: Term,
}

impl RunStats {
    /// Records the anomaly that a step caused, unless it is known from an earlier replay of that step.
    pub(super) fn record_anomaly(&mut self, step: u64, anomaly: &Anomaly) {
        if self.anomalies.last().is_none_or(|last| last.step < step) {
            push_bounded(
                &mut self.anomalies,
                FoundAnomaly {
                    step,
                    anomaly: anomaly.clone(),
                },
            );
        }
    }

    /// Samples the load if this is the first step of a new sampling interval.
    pub(super) fn sample_if_due(&mut self, step: u64, world: &World, requests: &RequestCounts) {
        let is_due = self
            .samples
            .last()
            .is_none_or(|last| sampling_interval_of(last.time) < sampling_interval_of(world.now()));
        if !is_due {
            return;
        }

        let servers = world
            .node_ids()
            .take(TRACKED_SERVERS_MAX)
            .take_while(|node| world.node(*node).as_client().is_none())
            .map(|node| ServerLoad::measure(world, node))
            .collect();
        push_bounded(
            &mut self.samples,
            LoadSample {
                step,
                time: world.now(),
                requests: *requests,
                servers,
            },
        );
    }

    pub(super) fn discard_after(&mut self, step: u64) {
        self.anomalies.retain(|found| found.step <= step);
        self.leaders.retain(|leader| leader.step <= step);
        self.samples.retain(|sample| sample.step <= step);
    }

    /// Records that `server` leads after this step, if it does so in a new term.
    pub(super) fn record_leader(&mut self, step: u64, server: NodeId, world: &World) {
        let status = world.node(server).status();
        if !status.leads {
            return;
        }
        let Some(term) = status.term else {
            return;
        };
        let is_known = |known: &NewLeader| known.step >= step || (known.server == server && known.term == term);
        if !self.leaders.iter().rev().any(is_known) {
            push_bounded(
                &mut self.leaders,
                NewLeader {
                    step,
                    time: world.now(),
                    server,
                    term,
                },
            );
        }
    }

    pub(super) fn latest_anomaly(&self, up_to_step: u64) -> Option<&FoundAnomaly> {
        self.anomalies.iter().rfind(|found| found.step <= up_to_step)
    }

    pub(super) fn load_samples(&self, up_to_step: u64) -> &[LoadSample] {
        &self.samples[..self.samples.partition_point(|sample| sample.step <= up_to_step)]
    }
}

/// Returns the number of the sampling interval in which `time` lies.
pub(super) fn sampling_interval_of(time: Time) -> u64 {
    time.as_us() / SAMPLE_INTERVAL_US
}

fn push_bounded<T>(list: &mut Vec<T>, item: T) {
    if list.len() >= LIST_LENGTH_MAX {
        list.drain(..LIST_LENGTH_MAX / 2);
    }
    list.push(item);
}

/// An anomaly, and the step that caused it.
pub(super) struct FoundAnomaly {
    pub(super) step: u64,
    pub(super) anomaly: Anomaly,
}

/// The load on a store at one moment.
#[derive(Clone, Debug, Default)]
pub struct LoadSample {
    step: u64,
    /// When the sample was taken.
    pub time: Time,
    /// The requests up to that time.
    pub requests: RequestCounts,
    /// The load on each server, indexed by node ID.
    pub servers: Vec<ServerLoad>,
}

/// The load on one server.
#[derive(Clone, Copy, Debug)]
pub struct ServerLoad {
    /// The number of messages and timers that are waiting for the server.
    pub queue: usize,
    /// How long the server has been busy since the beginning of the run.
    pub busy_time: Span,
    /// Whether the server is up, and considers itself the leader.
    pub is_leader: bool,
}

impl ServerLoad {
    fn measure(world: &World, node: NodeId) -> Self {
        Self {
            queue: queue_length(world, node),
            busy_time: world.time_worked(node),
            is_leader: world.is_up(node) && world.node(node).status().leads,
        }
    }
}

/// Returns the number of messages and timers that are waiting for a server, not counting the one that it is handling.
pub fn queue_length(world: &World, node: NodeId) -> usize {
    // Besides the simulator's queue, a server can keep requests in a queue of its own.
    let internal = if world.is_up(node) {
        world.node(node).status().waiting
    } else {
        0
    };
    world.queue_length(node).saturating_sub(1) + internal
}

/// Counts the clients' requests since the beginning of the run.
#[derive(Clone, Copy, Debug, Default)]
pub struct RequestCounts {
    /// The number of requests, not counting retries.
    pub called: u64,
    /// The number of retries.
    pub retried: u64,
    /// The number of requests that succeeded.
    pub answered: u64,
    /// The number of requests delivered to each server, including retries.
    pub handled: [u64; TRACKED_SERVERS_MAX],
}

impl Observer for RequestCounts {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::ToOutside {
                message: Message::Called(_),
                ..
            } => self.called += 1,
            WorldEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } if returned.outcome.is_success() => {
                self.answered += 1;
            }
            WorldEvent::Marked { mark, .. } if mark == RETRIED => self.retried += 1,
            WorldEvent::Delivered { to, message, .. } => {
                if let Some(handled) = self.handled.get_mut(to.index())
                    && message.as_request().is_some()
                {
                    *handled += 1;
                }
            }
            _ => {}
        }
    }
}
