//! Random requests by many clients, recorded as a history that the checkers of [`kvs_check`] judge.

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
use kvs_process::random::{Choose, Purpose, Stream};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Proof, judge_isolation};
use kvs_sim::explore::{Percentiles, load_curve};
use kvs_sim::world::Observer;
use kvs_sim::{History, HistoryEvent, export};

use crate::client::{Automatic, Client, Witness};
use crate::{Result, error, random};

/// How many keys are in use at a time. New ones replace them, so that a write whose outcome stays unknown concerns only
/// a few other operations.
const KEYS: u32 = 5;
const KEYS_LAST: Duration = Duration::from_secs(2);
/// Each client moves money between accounts, and sometimes reads all of them.
const BANK: Traffic = Traffic { every: Span::from_ms(20), keys: 8, reads_percent: 25 };
/// How long requests arrive at a rate before the measurement begins. Meanwhile, the client finds the leader.
const GROWS: Duration = Duration::from_secs(1);

/// A load and its history.
pub struct Load {
    /// A random part of all keys. Otherwise, a second load would read values of the first, which its history doesn't
    /// contain.
    run: u32,
    began: Instant,
    is_over: AtomicBool,
    replies: AtomicU64,
    history: Arc<Mutex<History>>,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            run: (random() >> 32) as u32,
            began: Instant::now(),
            is_over: AtomicBool::new(false),
            replies: AtomicU64::new(0),
            history: Arc::default(),
        }
    }
}

impl Load {
    /// Returns the function that records the calls and outcomes of the clients.
    pub fn witness(&self) -> Witness {
        let (history, began) = (self.history.clone(), self.began);
        Arc::new(move |node: NodeId, message: &Message| {
            // The time is read under the lock, so that times and events have the same order.
            let mut history = history.lock().unwrap_or_else(PoisonError::into_inner);
            history.saw(since(began), WorldEvent::Told { node, message });
        })
    }

    /// Sends puts and gets until the load is [over](Self::stop). All values differ, so that each read shows which write
    /// it saw.
    pub fn send(&self, client: &Client, number: usize) {
        let mut luck = Stream::new(random(), Purpose::Workload);
        let mut place = 0;
        while !self.is_over.load(Ordering::Relaxed) {
            place += 1;
            let key = self.key(self.generation(), luck.choose(KEYS));
            let value = Value::abridged(&format!("{number}.{place}"));
            let op = if luck.choose(2) == 0 { KVSOperation::Get(key) } else { KVSOperation::Put(key, value) };
            if matches!(client.call(op), Outcome::Ok(_)) {
                self.replies.fetch_add(1, Ordering::Relaxed);
            }
            thread::sleep(Duration::from_millis(luck.choose(20).into()));
        }
    }

    /// Ends the load.
    pub fn stop(&self) {
        self.is_over.store(true, Ordering::Relaxed);
    }

    /// Returns the number of operations that succeeded.
    pub fn replies(&self) -> u64 {
        self.replies.load(Ordering::Relaxed)
    }

    /// Reads every key that was in use. If a write is lost, the read shows it. Fails if the store does not reply within
    /// `patience`.
    pub fn read_all(&self, client: &Client, patience: Duration) -> Result<()> {
        for generation in 0..=self.generation() {
            for place in 0..KEYS {
                insist(client, &KVSOperation::Get(self.key(generation, place)), patience)?;
            }
        }
        Ok(())
    }

    /// Writes the history as Jepsen does. `kvs check` and the page read it.
    pub fn to_jepsen(&self) -> String {
        let mut text = String::new();
        // The load has only puts and gets, so the model of the single server fits the histories of all stores.
        let simplest = stores::local::store().config();
        // Writing to a string doesn't fail.
        let _ = export::jepsen(&mut text, &simplest, &self.history());
        text
    }

    /// Lets a client move money between accounts until the result is dropped.
    pub fn transfer(client: Client) -> Automatic {
        client.automate(Message::Traffic(Some(BANK)), Message::Traffic(None))
    }

    /// Returns the sum of all balances as each transaction has seen it that has read all accounts.
    pub fn sums(&self) -> Vec<u32> {
        let history = self.history();
        let (mut balances, mut sums) = (BTreeMap::<NodeId, Vec<u32>>::new(), Vec::new());
        for event in history.events() {
            let HistoryEvent::Returned(place) = event else { continue };
            let operation = &history.operations()[*place];
            let found = balances.entry(operation.client()).or_default();
            match (operation.op(), operation.ended.as_ref().map(|ended| &ended.outcome)) {
                (KVSOperation::Get(_), Some(Outcome::Ok(response))) => found.extend(balance(response)),
                (KVSOperation::Transaction(TransactionOp::Begin), _) => found.clear(),
                (KVSOperation::Transaction(TransactionOp::Commit), Some(outcome)) if outcome.is_success() => {
                    sums.extend((found.len() == BANK.keys as usize).then(|| found.iter().sum::<u32>()));
                }
                _ => {}
            }
        }
        sums
    }

    /// Judges the isolation that the store claims. None: it claims none.
    pub fn judge_isolation(&self, config: &ClusterConfig) -> Option<Verdict<Proof>> {
        judge_isolation(config, &self.history())
    }

    /// Sends requests at a rate until `wait` returns, whether or not earlier ones were answered. Half of them are
    /// reads. Returns how many replies came a second, and how long they took. The clients must report to this load.
    /// They share the work, because timers of the operating system are late: one client alone would send fewer
    /// requests.
    pub fn measure(&self, clients: Vec<Client>, rate: u32, wait: impl FnOnce()) -> (u32, Option<Percentiles>) {
        let traffic = OpenTraffic { rate, keys: 100, reads_percent: 50, popular_percent: 0 };
        let count = u32::try_from(clients.len()).unwrap_or(u32::MAX);
        let start = |client: Client| {
            let start = open_traffic::Message::Start { traffic, clients: count, seed: random() };
            client.automate(start.into(), open_traffic::Message::Stop.into())
        };
        let requests: Vec<Automatic> = clients.into_iter().map(start).collect();
        thread::sleep(GROWS);
        let from = since(self.began);
        wait();
        let (latencies, measured) = (load_curve::latencies(&self.history(), from), since(self.began).since(from));
        drop(requests);
        let a_second = latencies.len() as u64 * 1_000_000 / measured.as_us().max(1);
        (u32::try_from(a_second).unwrap_or(u32::MAX), Percentiles::of(latencies))
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn generation(&self) -> u64 {
        self.began.elapsed().as_secs() / KEYS_LAST.as_secs()
    }

    fn key(&self, generation: u64, place: u32) -> Key {
        Key::abridged(&format!("{:08x}.{generation}.{place}", self.run))
    }
}

fn since(began: Instant) -> Time {
    Time::from_us(u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX))
}

fn balance(response: &KVSResponse) -> Option<u32> {
    match response.values()? {
        [] => Some(Traffic::FIRST_BALANCE),
        [value, ..] => value.as_str().parse().ok(),
    }
}

/// Repeats an operation until it succeeds.
pub fn insist(client: &Client, op: &KVSOperation, patience: Duration) -> Result<()> {
    let began = Instant::now();
    while !matches!(client.call(op.clone()), Outcome::Ok(_)) {
        if began.elapsed() > patience {
            return Err(error(format!("no reply to {op} for {} seconds", patience.as_secs())));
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
}
