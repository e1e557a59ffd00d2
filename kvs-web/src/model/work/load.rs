//! The job that measures load curves: how a store's latency grows with the rate of requests.
//!
//! The job first determines the store's capacity, and then simulates one run at each of several percentages of it.

use kvs_lesson::share;
use kvs_process::store::Catalog;
use kvs_process::time::Span;
use kvs_sim::explore::load_curve::{CURVE_PERCENTS, Capacity, LoadPoint, capacity, measure, with_service_times};
use serde::{Deserialize, Serialize};

use super::WorkerReport;

/// A store counts as overloaded if it answers less than this percentage of the requests.
const ANSWERED_PERCENT_MIN: u64 = 80;

/// Explains to the reader what a store's limit means.
pub const LIMIT_HELP: &str = "The highest request rate that the servers can handle, and which server is the \
    bottleneck. A server needs 5 ms for a request and 1 ms for any other message.";

/// The load curve of a store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadCurve {
    /// The highest rate that the store's servers can handle, in requests per second.
    pub limit: u32,
    /// The bottleneck: the servers that are always busy when the rate reaches `limit`, such as `the leader`.
    pub limited_by: String,
    /// The measurements, in order of increasing request rate.
    pub points: Vec<CurvePoint>,
}

/// The throughput and the latency that were measured at one request rate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurvePoint {
    /// Requests per second.
    pub rate: u32,
    /// Replies per second.
    pub answered: u32,
    /// The time to a reply, or `None` if there was no reply.
    pub latency_ms: Option<LatencyMs>,
    /// The run, as a link.
    pub run: String,
}

/// Percentiles of the time to a reply, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatencyMs {
    /// The median.
    pub p50: u32,
    /// The 99th percentile.
    pub p99: u32,
}

impl From<LoadPoint> for CurvePoint {
    fn from(point: LoadPoint) -> Self {
        let ms = |span: Span| u32::try_from(span.as_us() / 1_000).unwrap_or(u32::MAX);
        Self {
            rate: point.rate,
            answered: point.answered,
            latency_ms: point.latency.map(|latency| LatencyMs {
                p50: ms(latency.p50),
                p99: ms(latency.p99),
            }),
            run: share::encode(&point.recording, point.until),
        }
    }
}

impl CurvePoint {
    /// Whether the store's replies fall well behind the requests at this rate.
    pub fn is_overloaded(&self) -> bool {
        u64::from(self.answered) * 100 < u64::from(self.rate) * ANSWERED_PERCENT_MIN
    }
}

/// Measures the load curve of the store that `link` names.
pub fn load_curve(link: &str, catalog: &Catalog) -> WorkerReport {
    let config = match share::decode(link, catalog) {
        Ok((recording, _)) => with_service_times(&recording.config),
        Err(error) => return WorkerReport::Refused(error.to_string()),
    };
    let Some(Capacity { rate, bottleneck }) = capacity(&config) else {
        return WorkerReport::Refused(
            "clients of this store send one request at a time, so they can't overload it".into(),
        );
    };

    let points = CURVE_PERCENTS.map(|percent| measure(&config, (rate * percent / 100).max(1)).into());
    WorkerReport::Load(LoadCurve {
        limit: rate,
        limited_by: bottleneck,
        points: points.into(),
    })
}
