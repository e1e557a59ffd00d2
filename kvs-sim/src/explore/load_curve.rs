//! Measures a store under rising load.
//!
//! [`capacity`] estimates the highest request rate that a store can sustain, and names the bottleneck. [`measure`]
//! gives the throughput and latency at one rate, which is one point of a load curve. Each point has its own recording,
//! so it can be opened as a run.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::client::ClientOptions;
use kvs_process::message::OpenTraffic;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, LoadOptions};
use kvs_process::time::{Span, Time};

use super::Percentiles;
use crate::world::Moment;
use crate::{History, Input, Operation, Recording, Runner};

/// The seed of every measured run.
const SEED: u64 = 1;
/// How long clients wait before they send requests. By then, stores that need a leader have elected one.
const START_DELAY: Span = Span::from_secs(2);
/// How long clients send requests before the measurement starts.
const WARM_UP: Span = Span::from_secs(2);
/// How long the measurement takes.
const MEASURING_TIME: Span = Span::from_secs(10);

/// The rate of the first measurement in [`capacity`], in requests per second.
const PROBE_RATE: u32 = 20;
/// The rates at which [`capacity`] measures again to refine its estimate, each in percent of the capacity estimated so
/// far.
const REFINEMENT_PERCENTS: [u64; 2] = [80, 95];

/// The request rates at which the points of a load curve are measured, in percent of the store's capacity.
pub const CURVE_PERCENTS: [u32; 12] = [10, 25, 40, 55, 70, 80, 90, 95, 100, 110, 130, 160];

/// The behavior of a store at one rate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadPoint {
    /// The average number of requests sent per second.
    pub rate: u32,
    /// The number of requests answered per second.
    pub answered: u32,
    /// The latency of the answered requests, or `None` if there were none.
    pub latency: Option<Percentiles>,
    /// The recording from which the run can be replayed.
    pub recording: Recording,
    /// When the run ends.
    pub until: Time,
    /// The number of requests sent during the measurement.
    requests: u64,
    work: Vec<ServerWork>,
}

/// The highest rate that a store can take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Capacity {
    /// The rate, in requests per second.
    pub rate: u32,
    /// The servers that are fully busy at this rate, such as `the leader`.
    pub bottleneck: String,
}

/// How busy a server was during a measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ServerWork {
    server: NodeId,
    busy_time: Span,
    /// Whether the server is the leader at the end.
    leads: bool,
}

/// Returns a configuration whose servers need time to handle messages, so that they can be overloaded. Unless `config`
/// already sets such times, a request takes 5 ms and any other message 1 ms.
pub fn with_service_times(config: &ClusterConfig) -> ClusterConfig {
    let mut config = config.clone();
    if config.load.request_time == Span::ZERO && config.load.message_time == Span::ZERO {
        config.load = LoadOptions {
            request_time: Span::from_ms(5),
            message_time: Span::from_ms(1),
            ..config.load
        };
    }
    config
}

/// Runs a store at `rate` requests per second and measures it. Half of the requests are reads.
pub fn measure(config: &ClusterConfig, rate: u32) -> LoadPoint {
    let traffic = OpenTraffic {
        rate: rate.clamp(1, OpenTraffic::RATE_MAX),
        keys: 100,
        reads_percent: 50,
        popular_percent: 0,
    };
    let mut recording = Recording::new(config.clone(), SEED);
    let start = Moment {
        time: Time::ZERO + START_DELAY,
        events: 0,
    };
    recording.record(start, Input::OpenTraffic(Some(traffic)));

    let from = start.time + WARM_UP;
    let until = from + MEASURING_TIME;
    let mut runner = Runner::until(recording, from);
    let warm_up_work = work_so_far(config, &runner);
    runner.advance_to(until, &mut ());
    let mut work = work_so_far(config, &runner);
    for (total, warm_up) in work.iter_mut().zip(warm_up_work) {
        total.busy_time -= warm_up.busy_time;
    }

    let (recording, history) = runner.finish();
    let latencies = latencies(&history, from);
    LoadPoint {
        rate,
        answered: per_second(latencies.len() as u64),
        latency: Percentiles::from_spans(latencies),
        requests: history
            .operations()
            .iter()
            .filter(|operation| operation.called > from)
            .count() as u64,
        work,
        recording,
        until,
    }
}

/// Returns the latency of each request that was answered after `from`.
pub fn latencies(history: &History, from: Time) -> Vec<Span> {
    let latency = |operation: &Operation| {
        let ended = operation
            .ended
            .as_ref()
            .filter(|ended| ended.at > from && ended.outcome.is_success())?;
        Some(ended.at.since(operation.called))
    };
    history.operations().iter().filter_map(latency).collect()
}

/// Converts a count over the whole measurement into a rate per second.
fn per_second(count: u64) -> u32 {
    u32::try_from(count * 1_000_000 / MEASURING_TIME.as_us()).unwrap_or(u32::MAX)
}

/// Returns how long each server has worked so far.
fn work_so_far(config: &ClusterConfig, runner: &Runner) -> Vec<ServerWork> {
    let world = runner.world();
    config
        .server_ids()
        .map(|server| ServerWork {
            server,
            busy_time: world.time_worked(server),
            leads: world.node(server).status().leads,
        })
        .collect()
}

/// Estimates the request rate at which the busiest server has no idle time left. Returns `None` if the servers need no
/// time for their work.
pub fn capacity(config: &ClusterConfig) -> Option<Capacity> {
    // Early retries could overload the store at a lower rate, so these clients don't retry.
    let client = ClientOptions {
        retries: 0,
        retry_after: Span::from_secs(60),
        ..config.client.clone()
    };
    let config = &ClusterConfig {
        client,
        client_overrides: Vec::new(),
        ..config.clone()
    };

    // The first estimate assumes that work is proportional to the number of requests.
    let mut point = measure(config, PROBE_RATE);
    let mut busiest = busiest_server(&point)?;
    let mut requests_max = (point.requests * MEASURING_TIME.as_us()).checked_div(busiest.busy_time.as_us())?;

    // Measure again closer to the limit, because busy servers may need fewer messages per request.
    for percent in REFINEMENT_PERCENTS {
        let next = measure(config, per_second(requests_max * percent / 100));
        busiest = busiest_server(&next)?;

        // Servers do some work even without requests, so extrapolate from the difference between two measurements.
        let before = point.work.get(busiest.server.index())?;
        let more_work = busiest.busy_time.as_us().abs_diff(before.busy_time.as_us());
        let more_requests = next.requests.abs_diff(point.requests);
        let idle_time = MEASURING_TIME.as_us().saturating_sub(busiest.busy_time.as_us());
        requests_max = next.requests + (idle_time * more_requests).checked_div(more_work).unwrap_or(0);
        point = next;
    }
    Some(Capacity {
        rate: per_second(requests_max),
        bottleneck: describe_bottleneck(config, busiest, &point.work),
    })
}

fn busiest_server(point: &LoadPoint) -> Option<ServerWork> {
    point.work.iter().copied().max_by_key(|work| work.busy_time)
}

/// Names the servers that limit the throughput, such as `the leader` or `one shard`.
fn describe_bottleneck(config: &ClusterConfig, busiest: ServerWork, servers: &[ServerWork]) -> String {
    /// The load counts as unbalanced if some server's load is in this range, in percent of the busiest server's load. A
    /// server below the range is just an idle spare. Above the range, the difference is due to chance.
    const UNBALANCED_PERCENT: Range<u64> = 2..90;

    let role = config.role(busiest.server);
    let is_unbalanced = servers
        .iter()
        .filter(|work| config.role(work.server) == role)
        .map(|work| work.busy_time.as_us() * 100 / busiest.busy_time.as_us().max(1))
        .any(|percent| UNBALANCED_PERCENT.contains(&percent));

    if busiest.leads {
        "the leader".into()
    } else if config.sharding.is_some() && is_unbalanced {
        "one shard".into()
    } else if config.servers == 1 {
        format!("the {}", role.title())
    } else if is_unbalanced {
        format!("one {}", role.title())
    } else {
        format!("every {}", role.title())
    }
}
