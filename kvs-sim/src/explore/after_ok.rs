//! Measures whether a write is safe if the server crashes right after it has acknowledged it.
//!
//! In each run, a client writes a key. When the acknowledgment arrives, a server crashes, and the messages that it has
//! sent to other servers are lost: what counts is which servers have the write, not luck with the network. The server
//! restarts two seconds later, with what is on its disk. Once the servers have settled, another client reads the key.

use alloc::vec::Vec;
use core::fmt;

use kvs_core::op::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_core::process::NodeId;
use kvs_core::time::{Span, Time};
use kvs_core::zoo::{Architecture, Role};

use crate::check::{settling_time, states};
use crate::world::{MessageStatus, Observer, Sequence, WorldEvent};
use crate::{Fate, Input, Recording, Runner};

/// When the write is requested. By then, stores that need a leader have elected one.
const REQUESTED: Time = Time::from_us(2_000_000);
/// How long the server is down.
const DOWN: Span = Span::from_secs(2);
/// How often the state is looked at.
const LOOK_EVERY: Span = Span::from_ms(10);
/// How long a client may wait for its reply.
const PATIENCE: Span = Span::from_secs(60);

/// Whether an acknowledged write survives the crash of a server. Worse answers compare as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CrashSafety {
    /// It survives a crash right after the acknowledgment.
    Safe,
    /// It survives if another server has received it before the crash. That took this long after the acknowledgment.
    OnceCopied(Span),
    /// It does not survive.
    Lost,
}

impl fmt::Display for CrashSafety {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Safe => f.write_str("yes"),
            Self::OnceCopied(after) => write!(f, "yes, if another replica has it by then (after about {after})"),
            Self::Lost => f.write_str("no"),
        }
    }
}

/// A run in which a server crashes after it has acknowledged a write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CrashRun {
    /// The run, up to the final read.
    pub recording: Recording,
    /// When the write is requested.
    pub at: Time,
}

/// The answer for a store, with the runs that show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AfterOk {
    /// The answer.
    pub safety: CrashSafety,
    /// A run in which the server crashes at the moment of the acknowledgment. If some run loses the write, then this
    /// one does.
    pub at_once: CrashRun,
    /// With [`CrashSafety::OnceCopied`], a run in which the server crashes when another one has the write.
    pub later: Option<CrashRun>,
}

impl AfterOk {
    /// Measures a store in runs with these seeds. The worst result counts. None if a write gets no acknowledgment, or a
    /// read no reply.
    pub fn of(architecture: &Architecture, seeds: impl IntoIterator<Item = u64>) -> Option<Self> {
        let mut worst: Option<Self> = None;
        for seed in seeds {
            let next = AcknowledgedWrite::new(architecture, seed)?.measure()?;
            worst = worst.filter(|known| known.safety >= next.safety).or(Some(next));
        }
        worst
    }
}

/// Records which server has sent the last response.
#[derive(Clone, Default)]
struct LastResponse {
    responder: Option<NodeId>,
}

impl Observer for LastResponse {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Delivered { from, message, .. } = event
            && message.as_response().is_some()
        {
            self.responder = Some(from);
        }
    }
}

/// A run at the moment at which a client learns that its write is done.
#[derive(Clone)]
struct AcknowledgedWrite {
    runner: Runner,
    watch: LastResponse,
    key: Key,
    value: Value,
    by: NodeId,
}

impl AcknowledgedWrite {
    fn new(architecture: &Architecture, seed: u64) -> Option<Self> {
        let (key, value) = (Key::new("x").ok()?, Value::new("1").ok()?);
        let recording = Recording::new(architecture.clone(), seed);
        let mut watch = LastResponse::default();
        let runner = Runner::new(recording, &mut watch);
        let mut run = Self { runner, watch, key, value, by: NodeId(0) };
        run.run_until(REQUESTED);
        let write = KVSOperation::Put(run.key.clone(), run.value.clone());
        let response = run.request(architecture.client_ids().next()?, write)?;
        run.by = run.watch.responder?;
        response.refusal().is_none().then_some(run)
    }

    fn now(&self) -> Time {
        self.runner.now()
    }

    fn run_until(&mut self, until: Time) {
        self.runner.advance_to(until, &mut self.watch);
    }

    fn act(&mut self, input: Input) {
        // A server that crashes is up, one that restarts is down, and the messages exist.
        let _never_refused = self.runner.act(input, &mut self.watch);
    }

    /// Sends a request, and runs until it has ended. Returns the response; None if there is none.
    fn request(&mut self, client: NodeId, op: KVSOperation) -> Option<KVSResponse> {
        match self.runner.call(client, op, PATIENCE, &mut self.watch)? {
            Outcome::Ok(response) => Some(response),
            _ => None,
        }
    }

    fn measure(&self) -> Option<AfterOk> {
        let architecture = self.runner.architecture();
        // The server that sent the acknowledgment comes first: if no crash loses the write, its run is shown.
        let others = architecture.server_ids().filter(|server| *server != self.by);
        let others = others.filter(|server| architecture.role(*server) != Role::ViewService);
        let mut first = None;
        for server in [self.by].into_iter().chain(others) {
            let (keeps, at_once) = self.clone().crash(server, Span::ZERO)?;
            if !keeps {
                return self.measure_copies(server, at_once);
            }
            first.get_or_insert(at_once);
        }
        Some(AfterOk { safety: CrashSafety::Safe, at_once: first?, later: None })
    }

    /// Measures how long it takes until the write survives the crash of this server.
    fn measure_copies(&self, server: NodeId, at_once: CrashRun) -> Option<AfterOk> {
        let Some(after) = self.clone().until_copied(server) else {
            return Some(AfterOk { safety: CrashSafety::Lost, at_once, later: None });
        };
        let (keeps, later) = self.clone().crash(server, after)?;
        let safety = if keeps { CrashSafety::OnceCopied(after) } else { CrashSafety::Lost };
        Some(AfterOk { safety, at_once, later: keeps.then_some(later) })
    }

    /// Returns the time until a server other than this one has the value. None if none gets it.
    fn until_copied(mut self, server: NodeId) -> Option<Span> {
        let (acknowledged, limit) = (self.now(), settling_time(self.runner.architecture()));
        let others: Vec<NodeId> = self.runner.architecture().server_ids().filter(|other| *other != server).collect();
        let mut after = Span::ZERO;
        while after <= limit {
            after = after + LOOK_EVERY;
            self.run_until(acknowledged + after);
            let world = self.runner.world();
            let has_it = |other: &NodeId| {
                world.node(*other).as_server().is_some_and(|server| self.is_in(&server.read(&self.key)))
            };
            if others.iter().any(has_it) {
                return Some(after);
            }
        }
        None
    }

    /// Crashes and restarts a server, and reads the key when the servers have settled. Returns whether the value is
    /// still there, with the run.
    fn crash(mut self, server: NodeId, after: Span) -> Option<(bool, CrashRun)> {
        if after > Span::ZERO {
            self.run_until(self.now() + after);
        }
        for id in self.sent_by(server) {
            self.act(Input::Message { id, fate: Fate::Drop });
        }
        self.act(Input::Crash(server));
        self.run_until(self.now() + DOWN);
        self.act(Input::Restart(server));
        self.settle();
        let reader = self.runner.architecture().client_ids().last()?;
        let response = self.request(reader, KVSOperation::Get(self.key.clone()))?;
        let keeps = self.is_in(&response);
        Some((keeps, CrashRun { recording: self.runner.recording().clone(), at: REQUESTED }))
    }

    /// Returns the messages from a server to others that are on their way.
    fn sent_by(&self, server: NodeId) -> Vec<Sequence> {
        let envelopes = self.runner.world().in_flight();
        let is_lost = |from: NodeId, to: NodeId| from == server && self.runner.architecture().is_server(to);
        let lost = envelopes.iter().filter(|(_, status, envelope)| {
            // A crash drops those that still wait for its disk.
            *status != MessageStatus::Parked && is_lost(envelope.from, envelope.to)
        });
        lost.map(|(id, ..)| *id).collect()
    }

    fn is_in(&self, response: &KVSResponse) -> bool {
        response.values().unwrap_or_default().contains(&self.value)
    }

    /// Runs until all servers have had the same data for a second, or for as long as they may take.
    fn settle(&mut self) {
        let until = self.now() + settling_time(self.runner.architecture()).max(Span::from_secs(1));
        let mut equal_since = None;
        while self.now() < until {
            self.run_until(self.now() + LOOK_EVERY);
            let are_equal = states(self.runner.world()) <= 1;
            equal_since = are_equal.then(|| equal_since.unwrap_or(self.now()));
            if equal_since.is_some_and(|since| self.now().since(since) >= Span::from_secs(1)) {
                return;
            }
        }
    }
}
