//! Demands the protocol's own conditions, each kind of request, and then a quiet network, of the servers that are left.
//!
//! A trial asks only for what every protocol owes. One client sends one request at a time, so proposers need not duel.
//! It tries again after a refusal or a timeout, with growing pauses, so servers can elect a leader and work off old
//! requests.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::client::ClientNode;
use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, KVStoreError, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};
use kvs_process::time::{Span, Time};

use super::EVENTS_MAX;
use super::aftermath::Aftermath;
use super::demands::{self, Demand, FirstReply};
use super::victims::Victims;
use crate::check::{Violation, is_stuck, settling_time};
use crate::explore::endless::EventRate;
use crate::explore::random::Leader;
use crate::explore::run_check::{check_for_panic, guarded};
use crate::{Input, Pattern, Runner};

/// How long a request may fail again and again. A store with long timeouts gets more, and so does a long run.
const PATIENCE: Span = Span::from_secs(60);
/// How long the protocol's own conditions must stay true. At the start of a trial, they can be true by accident.
pub(super) const STABLE: Span = Span::from_secs(5);
/// How much a report shows of the wait for a condition that never becomes true.
const SHOWN: Span = Span::from_secs(1);
const FIRST_PAUSE: Span = Span::from_ms(250);
const LONGEST_PAUSE: Span = Span::from_secs(4);
/// How long the client waits for a leader before its first request.
const ELECTION_TIME: Span = Span::from_secs(3);
/// How long a message may wait for a write to the disk, after the step that has sent it.
const SYNC_TIME: Span = Span::from_ms(20);
/// The number of a trial's first request. It is greater than those of all other requests.
const FIRST_NUMBER: u32 = 2_000_000;

pub(super) struct Trial {
    pub(super) runner: Runner,
    pub(super) victims: Victims,
    /// All other servers.
    pub(super) healthy: Vec<NodeId>,
    /// The number of events at which the trial is given up.
    events_max: u64,
    /// The number of the last request.
    number: u32,
    rate: EventRate,
    /// How long requests may fail, or a condition be false.
    patience: Span,
    aftermath: Aftermath,
    /// If set, the trial makes only the demand with this index.
    pub(super) only_demand: Option<usize>,
    /// The index of the demand that is being made.
    pub(super) demand: usize,
}

/// Why a trial ends without service.
pub(super) enum End {
    Stall(Stall),
    /// The store's code panics, or the run would never end.
    Violation(Violation),
    /// The run has faults that the store need not survive, or too many events.
    Undecided,
}

/// The requests or the condition for which a trial has timed out.
pub(super) enum Stall {
    /// Requests of one kind have all failed.
    Requests {
        /// The servers that were asked in turn.
        asked: Vec<NodeId>,
        /// The indices of the requests in the history.
        failed: Vec<usize>,
        first_reply: FirstReply,
    },
    /// The request with this index in the history was served, but the messages that it has caused never end.
    Noise(usize),
    /// A condition of the protocol has not become true for good.
    Condition {
        /// When the wait began.
        since: Time,
        /// An early moment at which it is false, and its error then.
        at: Time,
        why: String,
        /// Whether it had become true before that moment.
        has_held: bool,
    },
}

impl Trial {
    pub(super) fn new(runner: Runner, victims: Victims) -> Self {
        let healthy = runner.config().server_ids().filter(|server| !victims.contains(*server)).collect();
        let events_max = runner.world().events() + EVENTS_MAX;
        // A server that lags may have to agree on each earlier request again, one after the other.
        let catching_up = Span::from_secs(runner.history().operations().len() as u64);
        let patience = PATIENCE.max(settling_time(runner.config())).max(catching_up);
        Self {
            aftermath: Aftermath::new(runner.config().servers),
            runner,
            victims,
            healthy,
            patience,
            events_max,
            number: FIRST_NUMBER,
            rate: EventRate::default(),
            only_demand: None,
            demand: 0,
        }
    }

    pub(super) fn run(&mut self) -> Result<(), End> {
        let has_victims = self.victims.count() > 0;
        // A server that has lost its memory can need the victims to recover. Then all servers stay.
        if has_victims && self.is_stuck() {
            *self = Self { only_demand: self.only_demand, ..Self::new(self.runner.clone(), Victims::default()) };
        }
        for input in self.victims.inputs(&self.runner) {
            // A message that the end of a hold has released can't be released again.
            let _refused = self.runner.act(input, &mut ());
        }
        check_for_panic(&self.runner).map_err(End::Violation)?;
        if self.is_excused() {
            return Err(End::Undecided);
        }
        let has_conditions = self.await_conditions()?;
        if self.runner.config().has_clients() {
            return self.demand_service();
        }
        if has_conditions { Ok(()) } else { Err(End::Undecided) }
    }

    /// Waits until the protocol's own conditions have been true for a while. Returns false if it has none.
    fn await_conditions(&mut self) -> Result<bool, End> {
        let since = self.runner.now();
        let deadline = since + self.patience;
        let (mut true_since, mut stall) = (None, None);
        loop {
            let now = self.runner.now();
            let until = match self.check_conditions()? {
                None => return Ok(false),
                Some(Ok(())) if true_since.is_some_and(|start| now >= start + STABLE) => return Ok(true),
                Some(Ok(())) => *true_since.get_or_insert(now) + STABLE,
                Some(Err(why)) => {
                    // The first relapse says the most.
                    let has_held = true_since.take().is_some_and(|start| start > since);
                    let is_first_relapse = has_held && !matches!(stall, Some(Stall::Condition { has_held: true, .. }));
                    if is_first_relapse || (stall.is_none() && now >= since + SHOWN) {
                        stall = Some(Stall::Condition { since, at: now, why, has_held });
                    }
                    match stall {
                        Some(stall) if now >= deadline => return Err(End::Stall(stall)),
                        Some(_) => deadline,
                        None => since + SHOWN,
                    }
                }
            };
            if self.runner.has_step_by(until) {
                self.step()?;
            } else {
                self.runner.advance_to(until, &mut ());
            }
        }
    }

    pub(super) fn check_conditions(&self) -> Result<Option<Result<(), String>>, End> {
        let (store, mut result) = (self.runner.config(), None);
        let of_group = |group: Range<u32>| {
            let servers: Vec<NodeId> = self.healthy.iter().copied().filter(|it| group.contains(&it.0)).collect();
            store.protocol.eventually(&servers, self.runner.world())
        };
        let checked = guarded(&self.runner, || {
            result = store.groups().filter_map(of_group).reduce(Result::and);
            Ok(())
        });
        checked.map(|()| result).map_err(End::Violation)
    }

    fn demand_service(&mut self) -> Result<(), End> {
        self.await_idle_clients()?;
        let demands = match &self.victims.site {
            Some(site) => demands::of_site(site, &self.runner).ok_or(End::Undecided)?,
            None => self.prepare_demands()?,
        };
        for (index, demand) in demands.iter().enumerate() {
            if self.only_demand.is_none_or(|only| only == index) {
                self.demand = index;
                self.insist(demand)?;
                self.await_quiet()?;
            }
        }
        Ok(())
    }

    fn prepare_demands(&mut self) -> Result<Vec<Demand>, End> {
        let config = self.runner.config();
        let mut servers: Vec<NodeId> = config.asked_ids().filter(|server| self.healthy.contains(server)).collect();
        if config.has_transactions() {
            // An open transaction may hold locks.
            for client in config.client_ids() {
                self.call(client, KVSOperation::Transaction(TransactionOp::Abort), None)?;
            }
        }
        let leader = self.await_leader()?;
        if let Some(index) = servers.iter().position(|server| Some(*server) == leader) {
            servers.rotate_left(index);
        }
        Ok(demands::of_cluster(&servers, &self.runner))
    }

    /// Waits until the messages that requests have caused come to an end.
    fn await_quiet(&mut self) -> Result<(), End> {
        let deadline = self.runner.now() + self.patience;
        while self.aftermath.is_in_flight() || self.runner.has_step_by(self.aftermath.last_arrival + SYNC_TIME) {
            if self.runner.now() >= deadline {
                return Err(End::Stall(Stall::Noise(self.runner.history().operations().len() - 1)));
            }
            self.step()?;
        }
        Ok(())
    }

    /// Whether the store has lost more than the victims: a disk, a server that refuses to start, or needed memory.
    fn is_excused(&self) -> bool {
        let mut faults = self.runner.inputs().iter().filter_map(|(_, input)| input.fault());
        let config = self.runner.config();
        // A client that has seen a write waits for it, even if a crash has erased it everywhere.
        let is_causal = config.claims().iter().any(|claim| claim.guarantee == Guarantee::CausalConsistency);
        let waits_for_causes =
            config.replication().delivers_causally() || (config.replication().gossips() && is_causal);
        let may_lack_cause = waits_for_causes && !config.server.journal && self.runner.world().crashes() > 0;
        (may_lack_cause && self.victims.site.is_none())
            || faults.any(|fault| matches!(fault, Fault::Wipe | Fault::FlippedBit | Fault::DamagedFile))
            || self.healthy.iter().any(|server| !self.runner.world().is_up(*server))
            || self.is_stuck()
    }

    /// Whether the store stops by design without the victims.
    fn is_stuck(&self) -> bool {
        let mut world = self.runner.world().clone();
        for server in self.victims.down.iter().chain(&self.victims.cut_off) {
            world.crash(*server, &mut ());
        }
        is_stuck(self.runner.config(), &world)
    }

    /// Sends a request to its servers in turn, until it succeeds.
    fn insist(&mut self, demand: &Demand) -> Result<(), End> {
        let Demand { client, ref request, ref asked, first_reply } = *demand;
        let deadline = self.runner.now() + self.patience;
        let mut failed = Vec::new();
        let mut pause = FIRST_PAUSE;
        loop {
            for server in asked {
                self.number += 1;
                let op = request.operation(self.number, &self.runner).ok_or(End::Undecided)?;
                if self.ask(client, op, *server, first_reply)? {
                    return Ok(());
                }
                failed.push(self.runner.history().operations().len() - 1);
            }
            if self.runner.now() >= deadline {
                break;
            }
            self.wait(pause)?;
            pause = LONGEST_PAUSE.min(pause + pause);
        }
        Err(if self.is_excused() {
            End::Undecided
        } else {
            End::Stall(Stall::Requests { asked: asked.clone(), failed, first_reply })
        })
    }

    /// Lets a client send a request, in a transaction if the store needs one. Returns whether it is served.
    fn ask(&mut self, client: NodeId, op: KVSOperation, server: NodeId, first_reply: FirstReply) -> Result<bool, End> {
        let to = Some(server);
        if first_reply == FirstReply::IsLost {
            let reply = Pattern { kind: None, from: None, to: Some(client) };
            self.runner.act(Input::DropNext(reply), &mut ()).map_err(|_| End::Undecided)?;
        }
        if !self.runner.config().has_transactions() {
            return self.call(client, op, to);
        }
        // `begin` is refused if the transaction of the last attempt is still open.
        self.call(client, KVSOperation::Transaction(TransactionOp::Begin), to)?;
        Ok(self.call(client, op, to)? && self.call(client, KVSOperation::Transaction(TransactionOp::Commit), to)?)
    }

    fn call(&mut self, client: NodeId, op: KVSOperation, to: Option<NodeId>) -> Result<bool, End> {
        // A server may decline a write whose condition is false, without saying why.
        let is_conditional = matches!(op, KVSOperation::Cas(..) | KVSOperation::PutIf(..));
        let call = Input::Call { client, call: Call { op, to }.into() };
        self.runner.act(call, &mut self.aftermath).map_err(|_| End::Undecided)?;
        self.await_idle_clients()?;
        let ended = self.runner.history().last_of(client).and_then(|last| last.ended.as_ref());
        Ok(match &ended.ok_or(End::Undecided)?.outcome {
            Outcome::Ok(response) => is_conditional || response.refusal().is_none_or(depends_on_data),
            // The retry of a conditional put has got its reply, which leaves open what the first copy did.
            Outcome::MaybeClosed => true,
            Outcome::Maybe | Outcome::Unavailable => false,
        })
    }

    /// Waits a while for a leader, if servers have terms. A request before that would only clutter the report.
    fn await_leader(&mut self) -> Result<Option<NodeId>, End> {
        let has_terms = self.healthy.iter().any(|server| self.runner.world().node(*server).status().term.is_some());
        let until = self.runner.now() + ELECTION_TIME;
        while has_terms && self.runner.now() < until {
            if let Some(leader) = Leader::among(&self.healthy, &self.runner) {
                return Ok(Some(leader.node));
            }
            self.wait(FIRST_PAUSE)?;
        }
        Ok(None)
    }

    fn await_idle_clients(&mut self) -> Result<(), End> {
        for client in self.runner.config().client_ids() {
            while !self.runner.world().node(client).as_client().is_none_or(ClientNode::is_idle) {
                self.step()?;
            }
        }
        Ok(())
    }

    fn wait(&mut self, span: Span) -> Result<(), End> {
        let until = self.runner.now() + span;
        while self.runner.has_step_by(until) {
            self.step()?;
        }
        self.runner.advance_to(until, &mut ());
        Ok(())
    }

    fn step(&mut self) -> Result<(), End> {
        if self.runner.world().events() > self.events_max || !self.runner.step(&mut self.aftermath) {
            return Err(End::Undecided);
        }
        check_for_panic(&self.runner).and_then(|()| self.rate.check(&self.runner)).map_err(End::Violation)
    }
}

/// Whether a server has executed the request that it refuses in this way.
fn depends_on_data(refusal: KVStoreError) -> bool {
    use KVStoreError::{KeyAlreadyExists, KeyNotFound, StoreFull, VersionMismatch};
    matches!(refusal, StoreFull | KeyNotFound | KeyAlreadyExists | VersionMismatch { .. })
}
