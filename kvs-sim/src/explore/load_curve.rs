//! How a store behaves at rising rates of requests: how long a reply takes, the highest rate that the store can take,
//! and what limits it.
//!
//! Each rate is a recording of its own, so any point of a curve can be opened as a run.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::client::ClientOptions;
use kvs_process::message::OpenTraffic;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, LoadOptions};
use kvs_process::time::{Span, Time};

use super::figures::Percentiles;
use crate::world::Moment;
use crate::{History, Input, Operation, Recording, Runner};

/// How long clients wait before they send requests. By then, stores that need a leader have elected one.
const BEGINS: Span = Span::from_secs(2);
/// How long they send requests before the measurement starts.
const GROWS: Span = Span::from_secs(2);
/// How long the measurement takes.
const MEASURED: Span = Span::from_secs(10);

/// The rates of a curve, in percent of the highest rate that the store can take.
pub const PERCENT: [u32; 12] = [10, 25, 40, 55, 70, 80, 90, 95, 100, 110, 130, 160];

/// The behavior of a store at one rate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadPoint {
    /// How many requests clients sent a second, on average.
    pub rate: u32,
    /// How many requests were answered a second.
    pub answered: u32,
    /// How long the answers took.
    pub latency: Option<Percentiles>,
    /// The run.
    pub recording: Recording,
    /// When it ends.
    pub until: Time,
    /// The number of requests while the store was measured.
    requests: u64,
    efforts: Vec<Effort>,
}

/// The highest rate that a store can take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Capacity {
    /// Requests a second.
    pub rate: u32,
    /// The servers that have no time left at this rate, such as `the leader`.
    pub limit: String,
}

/// What a server did while its store was measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Effort {
    server: NodeId,
    worked: Span,
    /// Whether it leads at the end.
    leads: bool,
}

/// Returns the store with servers that need time: as long as its options say, or 5 ms for a request and 1 ms for
/// another message.
pub fn with_service_times(store: &ClusterConfig) -> ClusterConfig {
    let mut store = store.clone();
    if store.load.request_time == Span::ZERO && store.load.message_time == Span::ZERO {
        store.load = LoadOptions { request_time: Span::from_ms(5), message_time: Span::from_ms(1), ..store.load };
    }
    store
}

/// Runs a store at one rate and measures it. Half of the requests are reads.
pub fn measure(config: &ClusterConfig, rate: u32) -> LoadPoint {
    let traffic =
        OpenTraffic { rate: rate.clamp(1, OpenTraffic::RATE_MAX), keys: 100, reads_percent: 50, popular_percent: 0 };
    let mut recording = Recording::new(config.clone(), 1);
    recording.record(Moment { time: Time::ZERO + BEGINS, events: 0 }, Input::OpenTraffic(Some(traffic)));
    let from = Time::ZERO + BEGINS + GROWS;
    let mut runner = Runner::until(recording, from);
    let mut efforts = efforts(config, &runner);
    runner.advance_to(from + MEASURED, &mut ());
    for (before, after) in efforts.iter_mut().zip(self::efforts(config, &runner)) {
        *before = Effort { worked: after.worked - before.worked, ..after };
    }
    let (recording, history) = runner.finish();
    let latencies = latencies(&history, from);
    let operations = history.operations();
    LoadPoint {
        rate,
        answered: a_second(latencies.len() as u64),
        latency: Percentiles::of(latencies),
        requests: operations.iter().filter(|operation| operation.called > from).count() as u64,
        efforts,
        recording,
        until: from + MEASURED,
    }
}

/// Returns how long each reply took that came after a time.
pub fn latencies(history: &History, from: Time) -> Vec<Span> {
    let latency = |operation: &Operation| {
        let ended = operation.ended.as_ref().filter(|ended| ended.at > from && ended.outcome.is_success())?;
        Some(ended.at.since(operation.called))
    };
    history.operations().iter().filter_map(latency).collect()
}

/// Returns a number per second from a number during the measurement.
fn a_second(count: u64) -> u32 {
    u32::try_from(count * 1_000_000 / MEASURED.as_us()).unwrap_or(u32::MAX)
}

/// Returns how long each server has worked so far.
fn efforts(config: &ClusterConfig, runner: &Runner) -> Vec<Effort> {
    let world = runner.world();
    let effort =
        |server| Effort { server, worked: world.time_worked(server), leads: world.node(server).status().leads };
    config.server_ids().map(effort).collect()
}

/// Measures the highest rate that the servers of a store can take. None if they need no time.
///
/// Clients that retry too early can overload a store at a lower rate, so here they wait.
pub fn capacity(store: &ClusterConfig) -> Option<Capacity> {
    let client = ClientOptions { retries: 0, retry_after: Span::from_secs(60), ..store.client.clone() };
    let store = &ClusterConfig { client, own_clients: Vec::new(), ..store.clone() };
    let mut point = measure(store, 20);
    let mut most = busiest(&point)?;
    let mut requests = (point.requests * MEASURED.as_us()).checked_div(most.worked.as_us())?;
    // Comes near the limit in two steps, because busy servers can need fewer messages for a request.
    for percent in [80, 95] {
        let next = measure(store, a_second(requests * percent / 100));
        most = busiest(&next)?;
        // Servers also work when there are no requests. What counts is how much more they work for more requests.
        let before = point.efforts.get(most.server.index())?;
        let more_work = most.worked.as_us().abs_diff(before.worked.as_us());
        let more_requests = next.requests.abs_diff(point.requests);
        let time_left = MEASURED.as_us().saturating_sub(most.worked.as_us());
        requests = next.requests + (time_left * more_requests).checked_div(more_work).unwrap_or(0);
        point = next;
    }
    Some(Capacity { rate: a_second(requests), limit: limit(store, most, &point.efforts) })
}

fn busiest(point: &LoadPoint) -> Option<Effort> {
    point.efforts.iter().copied().max_by_key(|effort| effort.worked)
}

/// Names the servers that limit a store, if this one has the most work.
fn limit(config: &ClusterConfig, most: Effort, efforts: &[Effort]) -> String {
    // Servers that do nearly nothing are spares. Small differences are chance.
    let percent = |effort: &Effort| effort.worked.as_us() * 100 / most.worked.as_us().max(1);
    let alike = efforts.iter().filter(|effort| config.role(effort.server) == config.role(most.server));
    let are_all = alike.map(percent).all(|percent| !(2..90).contains(&percent));
    if most.leads {
        "the leader".into()
    } else if config.sharding.is_some() && !are_all {
        "one shard".into()
    } else {
        let which = if config.servers == 1 {
            "the"
        } else if are_all {
            "every"
        } else {
            "one"
        };
        format!("{which} {}", config.role(most.server).title())
    }
}
