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
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::{AnyProtocol, ClusterConfig, Guarantee, LinkOptions, OptionError};
use kvs_process::time::{Span, Time};
use kvs_search::explore::{Counterexample, first_violation_of};
use kvs_sim::check::{CheckedRun, Judge, Proof};
use kvs_sim::{HistoryEvent, Input, Operation, Recording, Runner};

/// The time after which a client counts a reply as lost. Requests and replies take at most 5 ms each.
const REPLY_TIMEOUT: Span = Span::from_ms(20);
/// How much simulated time operations get to finish once the test's duration is over.
const FINISH_TIMEOUT: Span = Span::from_secs(24 * 3_600);
/// The simulated time between two reports of progress.
const PROGRESS_INTERVAL: Span = Span::from_ms(100);
/// How many times to try reading each key at the end of the test.
const READ_ATTEMPTS: u32 = 100;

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
    pub total_latency: Span,
}

impl ClientReport {
    /// The total number of operations.
    pub fn operations(&self) -> u64 {
        self.reads + self.puts + self.refused + self.unknown + self.unknown_closed + self.unanswered
    }

    fn count(&mut self, operation: &Operation) {
        let Some(ended) = &operation.ended else { return };
        self.total_latency += ended.at.since(operation.called);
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
    pub final_values: Vec<(Key, Option<KVSResponse>)>,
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
pub struct StressRunner<'a> {
    stress: &'a StressConfig,
    random: Stream,
    runner: Runner,
    /// How many events of the history are already reflected in the clients' reports.
    counted_events: usize,
    clients: Vec<ClientState>,
}

struct ClientState {
    node: NodeId,
    /// When the client starts its next operation, or None while an operation is in progress.
    next_start: Option<Time>,
    /// The number of puts that the client has started. Each written value includes this number, to make it unique.
    puts_started: u64,
    report: ClientReport,
}

impl<'a> StressRunner<'a> {
    /// Creates the clients and a server with the named storage engine, such as `memory`.
    pub fn new(stress: &'a StressConfig, engine: &str, seed: u64) -> Result<Self, OptionError> {
        Ok(Self::from_config(stress, cluster_for(stress, engine)?, seed))
    }

    fn from_config(stress: &'a StressConfig, config: ClusterConfig, seed: u64) -> Self {
        let nodes = config.client_ids();
        let runner = Runner::new(Recording::new(config, seed), &mut ());
        let clients = nodes
            .zip(&stress.clients)
            .map(|(node, client)| ClientState {
                node,
                next_start: Some(Time::ZERO),
                puts_started: 0,
                report: ClientReport {
                    name: client.name.clone(),
                    ..ClientReport::default()
                },
            })
            .collect();
        let random = Stream::new(seed, StreamPurpose::Workload);
        Self {
            stress,
            random,
            runner,
            counted_events: 0,
            clients,
        }
    }

    /// Sets an option of the store, and returns a new runner that starts over with that configuration.
    pub fn with_option(self, name: &str, value: &str) -> Result<Self, OptionError> {
        let mut config = self.runner.config().clone();
        config.set(name, value)?;
        Ok(Self::from_config(self.stress, config, self.runner.recording().seed))
    }

    /// Lets clients work for the configured duration, reads every key, and checks the history. Calls `progress` with
    /// the simulated time about every 100 ms.
    pub fn run(mut self, mut progress: impl FnMut(Span)) -> StressReport {
        let end = Time::ZERO + self.stress.duration;
        let mut reported = Time::ZERO;
        while self.now() < end {
            self.start_operations();
            self.step(end);
            if self.now().since(reported) >= PROGRESS_INTERVAL {
                reported = self.now();
                progress(reported.since(Time::ZERO));
            }
        }
        progress(self.stress.duration);

        self.finish_operations();
        let final_values = self.read_all();

        let run = CheckedRun::so_far(&self.runner);
        let judgment = Judge::new(run.config).judge_only(Guarantee::Linearizability, &run, Budget::PATIENT);
        let linearizable = judgment.map_or(Verdict::Undecided(Undecided::Unknown), |judgment| judgment.verdict);
        StressReport {
            clients: self.clients.into_iter().map(|client| client.report).collect(),
            linearizable,
            final_values,
            end: self.runner.now(),
            recording: self.runner.recording().clone(),
        }
    }

    fn now(&self) -> Time {
        self.runner.now()
    }

    /// Starts the next operation of each client whose pause is over.
    fn start_operations(&mut self) {
        let now = self.now();
        for index in 0..self.clients.len() {
            let is_due = self.clients[index].next_start.is_some_and(|start| start <= now);
            if is_due {
                let Some(op) = self.random_operation(index) else {
                    continue;
                };
                self.clients[index].next_start = None;
                self.call(self.clients[index].node, op);
            }
        }
    }

    /// Picks a get or a put, with equal probability, on one of the keys of the client at `index`.
    fn random_operation(&mut self, index: usize) -> Option<KVSOperation> {
        let keys = &self.stress.clients.get(index)?.keys;
        let key_index = self.random.choose(u32::try_from(keys.len()).ok()?);
        let key = keys.get(key_index as usize)?.clone();
        if self.random.choose(2) == 0 {
            return Some(KVSOperation::Get(key));
        }

        let client = self.clients.get_mut(index)?;
        client.puts_started += 1;
        // Every value is unique, so a read shows which put it saw. No version is needed here: the client node makes
        // the put conditional on the version that it last read or put.
        let value = Value::new(&format!("{}.{}", index + 1, client.puts_started)).ok()?;
        Some(KVSOperation::Put(key, value))
    }

    fn call(&mut self, client: NodeId, op: KVSOperation) {
        let input = Input::Call {
            client,
            call: Call { op, to: None }.into(),
        };
        // Puts and gets of existing clients are never refused.
        let _never_refused = self.runner.act(input, &mut ());
    }

    /// Runs the next event, or advances time to when the next client starts an operation.
    fn step(&mut self, end: Time) {
        let next_start = self.clients.iter().filter_map(|client| client.next_start).min();
        let wake = next_start.unwrap_or(end).min(end);
        if self.runner.has_step_by(wake) {
            self.runner.step(&mut ());
        } else {
            self.runner.advance_to(wake, &mut ());
        }
        self.record_finished();
    }

    /// Adds the operations that have just ended to their clients' reports, and schedules each of those clients' next
    /// operation.
    fn record_finished(&mut self) {
        let events = self.runner.history().events();
        for event in events.get(self.counted_events..).unwrap_or_default() {
            let HistoryEvent::Returned(index) = *event else {
                continue;
            };
            let operation = &self.runner.history().operations()[index];
            let Some(ended) = &operation.ended else { continue };
            let Some(client_index) = self.clients.iter().position(|client| client.node == operation.client()) else {
                continue;
            };

            let settings = &self.stress.clients[client_index];
            let pause = if ended.outcome.is_success() {
                settings.success_sleep
            } else {
                settings.error_sleep
            };
            let client = &mut self.clients[client_index];
            client.report.count(operation);
            client.next_start = Some(ended.at + pause);
        }
        self.counted_events = events.len();
    }

    /// Keeps simulating until no client has an open operation.
    fn finish_operations(&mut self) {
        let until = self.now() + FINISH_TIMEOUT;
        while self.clients.iter().any(|client| client.next_start.is_none()) && self.now() < until {
            if !self.runner.step(&mut ()) {
                break;
            }
            self.record_finished();
        }
    }

    /// Reads every key with the first client.
    fn read_all(&mut self) -> Vec<(Key, Option<KVSResponse>)> {
        let mut keys: Vec<Key> = self
            .stress
            .clients
            .iter()
            .flat_map(|client| client.keys.iter().cloned())
            .collect();
        keys.sort_unstable();
        keys.dedup();
        let Some(reader) = self.clients.first().map(|client| client.node) else {
            return Vec::new();
        };
        keys.iter()
            .map(|key| (key.clone(), self.read_with_retries(reader, key)))
            .collect()
    }

    fn read_with_retries(&mut self, client: NodeId, key: &Key) -> Option<KVSResponse> {
        for _ in 0..READ_ATTEMPTS {
            let outcome = self
                .runner
                .call(client, KVSOperation::Get(key.clone()), FINISH_TIMEOUT, &mut ());
            if let Some(Outcome::Ok(response)) = outcome {
                return Some(response);
            }
        }
        None
    }
}

/// Configures the versioned store with the clients, retries and loss rates of a stress test.
fn cluster_for(stress: &StressConfig, engine: &str) -> Result<ClusterConfig, OptionError> {
    let defaults = versioned::store().config();
    let client_options = |client: &StressClient| ClientOptions {
        retry_after: REPLY_TIMEOUT + client.error_sleep,
        retries: stress.max_retries,
    };
    let protocol = ConditionalPuts {
        server: VersionedOptions {
            reply_loss: stress.server_packet_loss,
            ..VersionedOptions::default()
        },
        request_loss_by_client: stress.clients.iter().map(|client| client.packet_loss).collect(),
        ..ConditionalPuts::default()
    };

    let mut config = ClusterConfig {
        clients: u32::try_from(stress.clients.len()).unwrap_or(u32::MAX),
        client_overrides: stress.clients.iter().map(client_options).collect(),
        protocol: AnyProtocol::new(protocol),
        links: LinkOptions {
            latency_min: Span::from_ms(1),
            latency_max: Span::from_ms(5),
            ..defaults.links
        },
        ..defaults
    };
    config.set("engine", engine)?;
    Ok(config)
}
