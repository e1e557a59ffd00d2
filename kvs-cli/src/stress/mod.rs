//! A stress run: clients read and put overlapping keys of a versioned store while requests and replies are dropped.
//! Then the history is checked for linearizability. Time is simulated, so a run is much faster than real time.

mod config;

pub use config::{ConfigError, StressClient, StressConfig};
use kvs_check::{Budget, Undecided, Verdict};
use kvs_core::stores::versioned;
use kvs_core::stores::versioned::{ConditionalPuts, VersionedOptions};
use kvs_process::client::ClientOptions;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Purpose, Stream};
use kvs_process::store::{AnyProtocol, ClusterConfig, Guarantee, LinkOptions, OptionError};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{CheckedRun, Judge, Proof};
use kvs_sim::explore::{Counterexample, first_violation_of};
use kvs_sim::{HistoryEvent, Input, Operation, Recording, Runner};

/// The time after which a client counts a reply as lost. Requests and replies take at most 5 ms each.
const REPLY_TIMEOUT: Span = Span::from_ms(20);
/// The time limit for the operations that are still open at the end.
const FINISH_TIMEOUT: Span = Span::from_secs(24 * 3_600);

/// The results of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientReport {
    /// The client's name.
    pub name: String,
    /// The number of answered reads.
    pub reads: u64,
    /// The number of acknowledged puts.
    pub puts: u64,
    /// The number of puts that were refused because of a version mismatch.
    pub refused: u64,
    /// The number of puts that may have taken effect or may still do so.
    pub unknown: u64,
    /// The number of puts that may have taken effect but will not do so later.
    pub unknown_closed: u64,
    /// The number of operations that got no reply and had no effect.
    pub unanswered: u64,
    /// The total latency of all operations.
    pub waited: Span,
}

impl ClientReport {
    /// The total number of operations.
    pub fn operations(&self) -> u64 {
        self.reads + self.puts + self.refused + self.unknown + self.unknown_closed + self.unanswered
    }

    fn count(&mut self, operation: &Operation) {
        let Some(ended) = &operation.ended else { return };
        self.waited += ended.at.since(operation.called);
        let counter = match (&ended.outcome, operation.op().is_write()) {
            (Outcome::Ok(response), _) if response.refusal().is_some() => &mut self.refused,
            (Outcome::Ok(_), false) => &mut self.reads,
            (Outcome::Ok(_), true) => &mut self.puts,
            (Outcome::Maybe, _) => &mut self.unknown,
            (Outcome::MaybeClosed, _) => &mut self.unknown_closed,
            (Outcome::Unavailable, _) => &mut self.unanswered,
        };
        *counter += 1;
    }
}

/// The results of a run.
#[derive(Clone, Debug)]
pub struct StressReport {
    /// The results of each client.
    pub clients: Vec<ClientReport>,
    /// Whether the history, including the final reads, is linearizable.
    pub linearizable: Verdict<Proof>,
    /// The final value of each key, as read by a client; None if no read was answered.
    pub kept: Vec<(Key, Option<KVSResponse>)>,
    /// The run, for replay.
    pub recording: Recording,
    /// When the run ended.
    pub end: Time,
}

impl StressReport {
    /// Returns the run up to the first reply that contradicts the others. None if the history is linearizable.
    pub fn counterexample(&self) -> Option<Counterexample> {
        if !self.linearizable.is_broken() {
            return None;
        }
        first_violation_of(Guarantee::Linearizability, &self.recording, self.end)
    }
}

/// Runs clients against a server of versioned values.
pub struct ServerRunner<'a> {
    stress: &'a StressConfig,
    random: Stream,
    runner: Runner,
    /// The number of history events that have been counted.
    counted: usize,
    clients: Vec<ClientState>,
}

struct ClientState {
    node: NodeId,
    /// When the client starts its next operation; None while one is open.
    next: Option<Time>,
    values: u64,
    report: ClientReport,
}

impl<'a> ServerRunner<'a> {
    /// Creates the clients and a server with this engine, a value of the option `engine`.
    pub fn new(stress: &'a StressConfig, engine: &str, seed: u64) -> Result<Self, OptionError> {
        Ok(Self::of(stress, cluster_for(stress, engine)?, seed))
    }

    fn of(stress: &'a StressConfig, config: ClusterConfig, seed: u64) -> Self {
        let nodes = config.client_ids();
        let runner = Runner::new(Recording::new(config, seed), &mut ());
        let worker = |(node, client): (NodeId, &StressClient)| ClientState {
            node,
            next: Some(Time::ZERO),
            values: 0,
            report: ClientReport { name: client.name.clone(), ..ClientReport::default() },
        };
        let clients = nodes.zip(&stress.clients).map(worker).collect();
        let random = Stream::new(seed, Purpose::Workload);
        Self { stress, random, runner, counted: 0, clients }
    }

    /// Returns a fresh runner with one more option of the store set.
    pub fn with(self, name: &str, value: &str) -> Result<Self, OptionError> {
        let mut config = self.runner.config().clone();
        config.set(name, value)?;
        Ok(Self::of(self.stress, config, self.runner.recording().seed))
    }

    /// Lets clients work for the configured duration, reads every key, and checks the history. Calls `progress` with
    /// the simulated time about every 100 ms.
    pub fn run(mut self, mut progress: impl FnMut(Span)) -> StressReport {
        let end = Time::ZERO + self.stress.duration;
        let mut reported = Time::ZERO;
        while self.now() < end {
            self.begin(end);
            self.step(end);
            if self.now().since(reported) >= Span::from_ms(100) {
                reported = self.now();
                progress(reported.since(Time::ZERO));
            }
        }
        progress(self.stress.duration);
        self.finish_operations();
        let kept = self.read_all();
        let run = CheckedRun::so_far(&self.runner);
        let judgement = Judge::new(run.config).judge_only(Guarantee::Linearizability, &run, Budget::PATIENT);
        let linearizable = judgement.map_or(Verdict::Undecided(Undecided::Unknown), |judgement| judgement.verdict);
        StressReport {
            clients: self.clients.into_iter().map(|client| client.report).collect(),
            linearizable,
            kept,
            end: self.runner.now(),
            recording: self.runner.recording().clone(),
        }
    }

    fn now(&self) -> Time {
        self.runner.now()
    }

    /// Starts the next operation of each client whose pause is over.
    fn begin(&mut self, end: Time) {
        let now = self.now();
        for index in 0..self.clients.len() {
            if now < end && self.clients[index].next.is_some_and(|next| next <= now) {
                let Some(op) = self.draw(index) else { continue };
                self.clients[index].next = None;
                self.call(self.clients[index].node, op);
            }
        }
    }

    fn draw(&mut self, index: usize) -> Option<KVSOperation> {
        let keys = &self.stress.clients.get(index)?.keys;
        let key = keys.get(self.random.choose(u32::try_from(keys.len()).ok()?) as usize)?.clone();
        if self.random.choose(2) == 0 {
            return Some(KVSOperation::Get(key));
        }
        let worker = self.clients.get_mut(index)?;
        worker.values += 1;
        // Every value is unique. The client adds the version that it last read or put.
        let value = Value::new(&format!("{}.{}", index + 1, worker.values)).ok()?;
        Some(KVSOperation::Put(key, value))
    }

    fn call(&mut self, client: NodeId, op: KVSOperation) {
        let input = Input::Call { client, call: Call { op, to: None }.into() };
        // Puts and gets of existing clients are never refused.
        let _never_refused = self.runner.act(input, &mut ());
    }

    /// Runs the next event, or advances time to when the next client starts an operation.
    fn step(&mut self, end: Time) {
        let wake = self.clients.iter().filter_map(|client| client.next).min().unwrap_or(end).min(end);
        if self.runner.has_step_by(wake) {
            self.runner.step(&mut ());
        } else {
            self.runner.advance_to(wake, &mut ());
        }
        self.count();
    }

    /// Counts the operations that have ended, and starts the pause of each client.
    fn count(&mut self) {
        for event in self.runner.history().events().get(self.counted..).unwrap_or_default() {
            let HistoryEvent::Returned(index) = *event else { continue };
            let operation = &self.runner.history().operations()[index];
            let Some(at) = self.clients.iter().position(|client| client.node == operation.client()) else { continue };
            let (worker, client) = (&mut self.clients[at], &self.stress.clients[at]);
            let (ended, failed) = match &operation.ended {
                Some(ended) => (ended.at, !ended.outcome.is_success()),
                None => continue,
            };
            worker.report.count(operation);
            worker.next = Some(ended + if failed { client.error_sleep } else { client.success_sleep });
        }
        self.counted = self.runner.history().events().len();
    }

    fn finish_operations(&mut self) {
        let until = self.now() + FINISH_TIMEOUT;
        while self.clients.iter().any(|client| client.next.is_none()) && self.now() < until {
            if !self.runner.step(&mut ()) {
                break;
            }
            self.count();
        }
    }

    /// Reads every key with the first client, and retries each read up to 100 times.
    fn read_all(&mut self) -> Vec<(Key, Option<KVSResponse>)> {
        const TRIES: u32 = 100;
        let mut keys: Vec<Key> = self.stress.clients.iter().flat_map(|client| client.keys.iter().cloned()).collect();
        keys.sort_unstable();
        keys.dedup();
        let Some(reader) = self.clients.first().map(|client| client.node) else { return Vec::new() };
        let mut read =
            |key: &Key| match self.runner.call(reader, KVSOperation::Get(key.clone()), FINISH_TIMEOUT, &mut ())? {
                Outcome::Ok(response) => Some(response),
                _ => None,
            };
        keys.iter().map(|key| (key.clone(), (0..TRIES).find_map(|_| read(key)))).collect()
    }
}

fn cluster_for(stress: &StressConfig, engine: &str) -> Result<ClusterConfig, OptionError> {
    let defaults = versioned::store().config();
    let of_client = |client: &StressClient| ClientOptions {
        retry_after: REPLY_TIMEOUT + client.error_sleep,
        retries: stress.max_retries,
        ..defaults.client.clone()
    };
    let protocol = ConditionalPuts {
        server: VersionedOptions { reply_loss: stress.server_packet_loss, ..VersionedOptions::default() },
        own_request_loss: stress.clients.iter().map(|client| client.packet_loss).collect(),
        ..ConditionalPuts::default()
    };
    let mut config = ClusterConfig {
        clients: u32::try_from(stress.clients.len()).unwrap_or(u32::MAX),
        own_clients: stress.clients.iter().map(of_client).collect(),
        protocol: AnyProtocol::new(protocol),
        links: LinkOptions { latency_min: Span::from_ms(1), latency_max: Span::from_ms(5), ..defaults.links },
        ..defaults
    };
    config.set("engine", engine)?;
    Ok(config)
}
