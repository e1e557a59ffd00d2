//! Sends random requests to a real cluster, and records their history for the checkers in [`kvs_check`].
//!
//! Connect the clients with [`Load::history_hook`], and then run one of three workloads:
//!
//! - [`Load::send`]: puts and gets, whose history can be checked for linearizability.
//! - [`Load::start_transfers`]: bank transfers, which must keep the total balance constant.
//! - [`Load::measure`]: requests at a fixed rate, to measure throughput and latency.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use kvs_check::Verdict;
use kvs_core::stores;
use kvs_process::message::{Message, OpenTraffic, Traffic, open_traffic};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Proof, judge_isolation};
use kvs_sim::world::Observer;
use kvs_sim::{History, HistoryEvent, export};

use crate::client::{BlockingClient, HistoryHook, LOAD_PREFIX, TrafficGuard};
use crate::{Result, error, random_u32, random_u64};

/// How many keys are in use at a time.
const ACTIVE_KEYS: u32 = 5;
/// How long a set of keys is used before fresh keys replace it. This limits the number of operations that a write with
/// an unknown outcome can affect.
const KEY_LIFETIME: Duration = Duration::from_secs(2);
/// The upper bound for a client's random pause between two operations.
const PAUSE_MAX_MS: u32 = 20;
/// The bank workload: each client moves money between accounts, and sometimes reads all of them.
const BANK: Traffic = Traffic {
    every: Span::from_ms(20),
    keys: 8,
    reads_percent: 25,
};
/// How long requests are sent before the measurement begins. This gives the clients time to find the leader.
const WARM_UP: Duration = Duration::from_secs(1);

/// The result of [`Load::measure`].
pub struct LoadMeasurement {
    /// The throughput of all clients together.
    pub replies_per_second: u32,
    /// How long the replies took. `None` if there were no replies.
    pub latency: Option<Percentiles>,
}

/// The median, 95th and 99th percentile of a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Percentiles {
    /// The median.
    pub p50: Span,
    /// The 95th percentile.
    pub p95: Span,
    /// The 99th percentile.
    pub p99: Span,
}

impl Percentiles {
    /// Returns the percentiles of these durations; `None` if there are none.
    fn from_spans(mut spans: Vec<Span>) -> Option<Self> {
        spans.sort();
        let percentile = |percent: usize| {
            let rank = (spans.len() * percent).div_ceil(100);
            spans.get(rank.saturating_sub(1)).copied()
        };
        Some(Self {
            p50: percentile(50)?,
            p95: percentile(95)?,
            p99: percentile(99)?,
        })
    }
}

/// A load test, with the history of all its clients.
pub struct Load {
    /// A random part of each key, so that this test doesn't read values that an earlier test has left behind. The
    /// checker would find no write for them in the history.
    run_id: u32,
    began: Instant,
    is_over: AtomicBool,
    replies: AtomicU64,
    history: Arc<Mutex<History>>,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            run_id: random_u32(),
            began: Instant::now(),
            is_over: AtomicBool::new(false),
            replies: AtomicU64::new(0),
            history: Arc::default(),
        }
    }
}

impl Load {
    /// Returns the function that records the calls and outcomes of the clients.
    pub fn history_hook(&self) -> HistoryHook {
        let history = self.history.clone();
        let began = self.began;
        Arc::new(move |node: NodeId, message: &Message| {
            // Read the time while holding the lock, so that events are recorded in the order of their timestamps.
            let mut history = history.lock().unwrap_or_else(PoisonError::into_inner);
            history.on_event(history_time(began), WorldEvent::ToOutside { node, message });
        })
    }

    /// Sends puts and gets until the test is [stopped](Self::stop). Give each client a different `number`: that makes
    /// all values unique, so each read shows which write it saw.
    pub fn send(&self, client: &BlockingClient, number: usize) {
        let mut random = Stream::new(random_u64(), StreamPurpose::Workload);
        let mut sequence = 0;
        while !self.is_over.load(Ordering::Relaxed) {
            sequence += 1;
            let key = self.key(self.generation(), random.choose(ACTIVE_KEYS));
            let value = Value::abridged(&format!("{number}.{sequence}"));
            let op = if random.choose(2) == 0 {
                KVSOperation::Get(key)
            } else {
                KVSOperation::Put(key, value)
            };

            if matches!(client.call(op), Outcome::Ok(_)) {
                self.replies.fetch_add(1, Ordering::Relaxed);
            }
            thread::sleep(Duration::from_millis(random.choose(PAUSE_MAX_MS).into()));
        }
    }

    /// Makes all calls of [`send`](Self::send) return after their current operation.
    pub fn stop(&self) {
        self.is_over.store(true, Ordering::Relaxed);
    }

    /// Returns the number of operations that succeeded.
    pub fn replies(&self) -> u64 {
        self.replies.load(Ordering::Relaxed)
    }

    /// Reads every key that was in use, so that a lost write shows up in the history. Fails if one of the reads gets no
    /// reply within `timeout`.
    pub fn read_all(&self, client: &BlockingClient, timeout: Duration) -> Result<()> {
        for generation in 0..=self.generation() {
            for index in 0..ACTIVE_KEYS {
                call_until_answered(client, &KVSOperation::Get(self.key(generation, index)), timeout)?;
            }
        }
        Ok(())
    }

    /// Returns the history in Jepsen's format, which `kvs check` and the playground can read.
    pub fn to_jepsen(&self) -> String {
        let mut text = String::new();
        // The export needs a store in order to choose a data model for the checker. This history has only puts and
        // gets, so the simplest store will do, whichever one the cluster really runs.
        let simplest = stores::local::store().config();
        // Writing to a string doesn't fail.
        let _ = export::jepsen(&mut text, &simplest, &self.history());
        text
    }

    /// Makes a client transfer money between accounts until the returned guard is dropped.
    pub fn start_transfers(client: BlockingClient) -> TrafficGuard {
        client.start_traffic(Message::Traffic(Some(BANK)), Message::Traffic(None))
    }

    /// Returns the total balance seen by each committed transaction that read all accounts.
    pub fn total_balances(&self) -> Vec<u32> {
        let history = self.history();
        // The balances that each client has read in its current transaction.
        let mut reads_by_client = BTreeMap::<NodeId, Vec<u32>>::new();
        let mut sums = Vec::new();
        for event in history.events() {
            let HistoryEvent::Returned(index) = event else { continue };
            let operation = &history.operations()[*index];
            let balances = reads_by_client.entry(operation.client()).or_default();
            match (operation.op(), operation.ended.as_ref().map(|ended| &ended.outcome)) {
                (KVSOperation::Get(_), Some(Outcome::Ok(response))) => {
                    if let Some(balance) = balance(response) {
                        balances.push(balance);
                    }
                }
                (KVSOperation::Transaction(TransactionOp::Begin), _) => balances.clear(),
                (KVSOperation::Transaction(TransactionOp::Commit), Some(outcome)) if outcome.is_success() => {
                    let has_read_all = balances.len() == BANK.keys as usize;
                    if has_read_all {
                        sums.push(balances.iter().sum());
                    }
                }
                _ => {}
            }
        }
        sums
    }

    /// Checks the history against the isolation level that the store claims. Returns `None` if it claims none.
    pub fn judge_isolation(&self, config: &ClusterConfig) -> Option<Verdict<Proof>> {
        judge_isolation(config, &self.history())
    }

    /// Sends `rate` requests per second until `wait` returns, whether or not earlier requests were answered. Half of
    /// them are reads. The clients must have been connected with this test's [`history_hook`](Self::history_hook).
    ///
    /// The clients share the work. A single client would fall short of the rate, because system timers fire late.
    pub fn measure(&self, clients: Vec<BlockingClient>, rate: u32, wait: impl FnOnce()) -> LoadMeasurement {
        let traffic = OpenTraffic {
            rate,
            keys: 100,
            reads_percent: 50,
            popular_percent: 0,
        };
        let count = u32::try_from(clients.len()).unwrap_or(u32::MAX);
        let mut guards = Vec::new();
        for client in clients {
            let start = open_traffic::Message::Start {
                traffic,
                clients: count,
                seed: random_u64(),
            };
            guards.push(client.start_traffic(start.into(), open_traffic::Message::Stop.into()));
        }
        thread::sleep(WARM_UP);

        let from = history_time(self.began);
        wait();
        let history = self.history();
        let latencies = history.latencies_after(from);
        let period = history_time(self.began).since(from);
        drop(history);
        drop(guards);

        let per_second = latencies.len() as u64 * Span::from_secs(1).as_us() / period.as_us().max(1);
        LoadMeasurement {
            replies_per_second: u32::try_from(per_second).unwrap_or(u32::MAX),
            latency: Percentiles::from_spans(latencies),
        }
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the number of the current set of keys. The test switches to a fresh set every `KEY_LIFETIME`.
    fn generation(&self) -> u64 {
        self.began.elapsed().as_secs() / KEY_LIFETIME.as_secs()
    }

    fn key(&self, generation: u64, index: u32) -> Key {
        Key::abridged(&format!("{LOAD_PREFIX}{:08x}.{generation}.{index}", self.run_id))
    }
}

/// Returns the time since the test `began`, for use as a timestamp in the history.
fn history_time(began: Instant) -> Time {
    Time::from_us(u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX))
}

/// Parses the reply to a read of an account. An account that was never written has the initial balance.
fn balance(response: &KVSResponse) -> Option<u32> {
    match response.values()? {
        [] => Some(Traffic::FIRST_BALANCE),
        [value, ..] => value.as_str().parse().ok(),
    }
}

/// Repeats an operation until the store answers it. Fails if that takes longer than `timeout`.
pub fn call_until_answered(client: &BlockingClient, op: &KVSOperation, timeout: Duration) -> Result<()> {
    let began = Instant::now();
    while !matches!(client.call(op.clone()), Outcome::Ok(_)) {
        if began.elapsed() > timeout {
            return Err(error(format!("no reply to {op} for {} seconds", timeout.as_secs())));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_loads_use_different_keys() {
        assert_ne!(Load::default().key(0, 0), Load::default().key(0, 0));
    }

    #[test]
    fn percentiles_round_their_rank_up() {
        let spans = (1..=30).rev().map(Span::from_ms).collect();

        let Percentiles { p50, p95, p99 } = Percentiles::from_spans(spans).unwrap();

        assert_eq!([p50, p95, p99], [15, 29, 30].map(Span::from_ms));
    }
}
