//! Tests whether a store makes progress once its faults have ended.
//!
//! A [`Trial`] first waits for the protocol's own liveness conditions. Then it works through a list of [`Demand`]s:
//! requests that must eventually succeed, and after each of which the network must go quiet.
//!
//! A trial asks only for what every correct protocol can deliver. There is one request at a time, so proposers need not
//! duel. After a refusal or a timeout, the client retries with growing pauses, so servers have time to elect a leader
//! and to work off old requests.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, KVStoreError, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};
use kvs_process::time::{Span, Time};

use super::EVENTS_MAX;
use super::caused_messages::CausedMessages;
use super::demands::{self, Demand, FirstReply};
use super::lost_servers::LostServers;
use crate::check::{Violation, is_stuck, settling_time};
use crate::explore::endless::EventRate;
use crate::explore::random::LeaderClaim;
use crate::explore::run_check::{check_for_panic, guarded};
use crate::{Input, Pattern, Runner};

/// The minimum time before a trial reports a stall. Stores with long timeouts and runs with many requests get more.
const PATIENCE_MIN: Span = Span::from_secs(60);
/// How long the protocol's own conditions must stay true. At the start of a trial, they can be true by accident.
pub(super) const STABLE_TIME: Span = Span::from_secs(5);
/// If a condition never becomes true, the counterexample includes this much of the wait.
const REPORTED_WAIT: Span = Span::from_secs(1);
/// The pause before the first retry. It doubles each time, up to [`LONGEST_PAUSE`].
const FIRST_PAUSE: Span = Span::from_ms(250);
const LONGEST_PAUSE: Span = Span::from_secs(4);
/// How long the client waits for a leader before its first request.
const ELECTION_TIME: Span = Span::from_secs(3);
/// How long a message may wait for a write to the disk, after the step that has sent it.
const SYNC_TIME: Span = Span::from_ms(20);
/// A trial numbers its requests from here on, far above the numbers that the run itself has used.
const REQUEST_NUMBER_BASE: u32 = 2_000_000;

/// The continuation of a run in which the store must make progress without the `lost` servers.
pub(super) struct Trial {
    pub(super) runner: Runner,
    pub(super) lost: LostServers,
    /// The servers that are not lost.
    pub(super) healthy: Vec<NodeId>,
    /// The event count at which the trial gives up without a verdict.
    events_max: u64,
    /// The number of the last request.
    request_number: u32,
    /// Detects a run that would never end.
    rate: EventRate,
    /// How long the trial waits for a request, a condition or a quiet network before it reports a stall.
    patience: Span,
    caused_messages: CausedMessages,
    /// If set, the trial makes only the demand with this index.
    pub(super) only_demand: Option<usize>,
    /// The index of the current demand. After a stall, this is the demand that has failed.
    pub(super) current_demand: usize,
}

/// Why a trial has not confirmed the store's progress.
pub(super) enum TrialError {
    Stall(Stall),
    /// The store's code panics, or the run would never end.
    Violation(Violation),
    /// The run has faults that the store need not survive, or too many events.
    Undecided,
}

/// What a trial was waiting for when it timed out.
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
    EndlessMessages(usize),
    /// A condition of the protocol never becomes true, or doesn't stay true.
    Condition {
        /// When the wait began.
        since: Time,
        /// An early moment at which the condition was false.
        at: Time,
        /// The condition's error message at that moment.
        why: String,
        /// Whether the condition had become true before that moment.
        has_held: bool,
    },
}

/// The state of the protocol's own liveness conditions at one moment.
enum ConditionState {
    /// The protocol has no such conditions.
    Undefined,
    Met,
    /// A condition is false, with this error message.
    Unmet(String),
}

impl Trial {
    pub(super) fn new(runner: Runner, lost: LostServers) -> Self {
        let healthy = runner
            .config()
            .server_ids()
            .filter(|server| !lost.contains(*server))
            .collect();
        let events_max = runner.world().events() + EVENTS_MAX;
        // A server that lags may have to agree on each earlier request again, one after the other.
        let catching_up = Span::from_secs(runner.history().operations().len() as u64);
        let patience = PATIENCE_MIN.max(settling_time(runner.config())).max(catching_up);
        Self {
            caused_messages: CausedMessages::new(runner.config().servers),
            runner,
            lost,
            healthy,
            patience,
            events_max,
            request_number: REQUEST_NUMBER_BASE,
            rate: EventRate::default(),
            only_demand: None,
            current_demand: 0,
        }
    }

    /// Ends the faults, and returns `Ok` if the store then makes progress.
    pub(super) fn run(&mut self) -> Result<(), TrialError> {
        // A server whose memory a crash has erased may need the lost servers to recover. If so, keep all servers.
        if self.lost.count() > 0 && self.is_stuck() {
            *self = Self {
                only_demand: self.only_demand,
                ..Self::new(self.runner.clone(), LostServers::default())
            };
        }

        for input in self.lost.inputs(&self.runner) {
            // The release of a message is refused if an earlier input has already released it, which is harmless.
            let _refused = self.runner.act(input, &mut ());
        }
        check_for_panic(&self.runner).map_err(TrialError::Violation)?;
        if self.is_excused() {
            return Err(TrialError::Undecided);
        }

        let has_conditions = self.await_conditions()?;
        if self.runner.config().has_clients() {
            return self.demand_service();
        }
        if has_conditions {
            Ok(())
        } else {
            Err(TrialError::Undecided)
        }
    }

    /// Waits until the protocol's own conditions have been true for [`STABLE_TIME`]. Returns false if it has none.
    fn await_conditions(&mut self) -> Result<bool, TrialError> {
        let since = self.runner.now();
        let deadline = since + self.patience;
        let mut true_since = None;
        // The stall to report if the deadline passes.
        let mut stall = None;

        loop {
            let now = self.runner.now();
            let next_check = match self.check_conditions()? {
                ConditionState::Undefined => return Ok(false),
                ConditionState::Met => {
                    let stable_at = *true_since.get_or_insert(now) + STABLE_TIME;
                    if now >= stable_at {
                        return Ok(true);
                    }
                    stable_at
                }
                ConditionState::Unmet(why) => {
                    let has_held = true_since.is_some_and(|start| start > since);
                    true_since = None;

                    // The most informative moment to report is the first at which the conditions turn false again.
                    let is_first_relapse = has_held && !matches!(stall, Some(Stall::Condition { has_held: true, .. }));
                    if is_first_relapse || (stall.is_none() && now >= since + REPORTED_WAIT) {
                        stall = Some(Stall::Condition {
                            since,
                            at: now,
                            why,
                            has_held,
                        });
                    }
                    match stall {
                        Some(stall) if now >= deadline => return Err(TrialError::Stall(stall)),
                        Some(_) => deadline,
                        None => since + REPORTED_WAIT,
                    }
                }
            };

            if self.runner.has_step_by(next_check) {
                self.step()?;
            } else {
                self.runner.advance_to(next_check, &mut ());
            }
        }
    }

    /// Whether the protocol has liveness conditions of its own.
    pub(super) fn has_conditions(&self) -> bool {
        matches!(
            self.check_conditions(),
            Ok(ConditionState::Met | ConditionState::Unmet(_))
        )
    }

    /// Evaluates the protocol's conditions on the healthy servers of each replica group. Fails if a condition panics.
    fn check_conditions(&self) -> Result<ConditionState, TrialError> {
        let config = self.runner.config();
        let mut combined = None;
        let evaluate = || {
            let results = config.groups().filter_map(|group| {
                let mut servers = self.healthy.clone();
                servers.retain(|server| group.contains(&server.0));
                config.protocol.eventually(&servers, self.runner.world())
            });
            combined = results.reduce(Result::and);
            Ok(())
        };
        guarded(&self.runner, evaluate).map_err(TrialError::Violation)?;

        Ok(match combined {
            None => ConditionState::Undefined,
            Some(Ok(())) => ConditionState::Met,
            Some(Err(why)) => ConditionState::Unmet(why),
        })
    }

    fn demand_service(&mut self) -> Result<(), TrialError> {
        self.await_idle_clients()?;
        let demands = match &self.lost.site {
            Some(site) => demands::for_site(site, &self.runner).ok_or(TrialError::Undecided)?,
            None => self.prepare_demands()?,
        };

        for (index, demand) in demands.iter().enumerate() {
            if self.only_demand.is_none_or(|only| only == index) {
                self.current_demand = index;
                self.retry_until_served(demand)?;
                self.await_quiet()?;
            }
        }
        Ok(())
    }

    /// Aborts open transactions, waits for a leader, and returns demands that try the leader first.
    fn prepare_demands(&mut self) -> Result<Vec<Demand>, TrialError> {
        let config = self.runner.config();
        let mut servers: Vec<NodeId> = config
            .entry_points()
            .filter(|server| self.healthy.contains(server))
            .collect();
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
        Ok(demands::for_cluster(&servers, &self.runner))
    }

    /// Waits until the messages that requests have caused come to an end.
    fn await_quiet(&mut self) -> Result<(), TrialError> {
        let deadline = self.runner.now() + self.patience;
        while self.caused_messages.is_in_flight()
            || self.runner.has_step_by(self.caused_messages.last_arrival + SYNC_TIME)
        {
            if self.runner.now() >= deadline {
                return Err(TrialError::Stall(Stall::EndlessMessages(self.last_operation())));
            }
            self.step()?;
        }
        Ok(())
    }

    /// Whether the store has suffered more than it promises to survive, so that a stall would not be a bug.
    fn is_excused(&self) -> bool {
        let mut faults = self.runner.inputs().iter().filter_map(|(_, input)| input.fault());
        let has_disk_fault = faults.any(|fault| matches!(fault, Fault::Wipe | Fault::FlippedBit | Fault::DamagedFile));
        let has_failed_to_start = self.healthy.iter().any(|server| !self.runner.world().is_up(*server));
        self.may_lack_dependency() || has_disk_fault || has_failed_to_start || self.is_stuck()
    }

    /// Whether a crash may have erased every copy of a write in a causal store. A client that has seen that write would
    /// wait for it forever.
    fn may_lack_dependency(&self) -> bool {
        let config = self.runner.config();
        let replication = config.replication();
        let is_causal = config
            .claims()
            .iter()
            .any(|claim| claim.guarantee == Guarantee::CausalConsistency);
        let waits_for_dependencies = replication.delivers_causally() || (replication.gossips() && is_causal);
        let may_have_lost_writes = !config.server.journal && self.runner.world().crashes() > 0;

        // A site is only chosen to remain if none of its servers has crashed.
        waits_for_dependencies && may_have_lost_writes && self.lost.site.is_none()
    }

    /// Whether the store has to stop without the lost servers, because no other server has the state that it needs.
    fn is_stuck(&self) -> bool {
        let mut world = self.runner.world().clone();
        for server in self.lost.down.iter().chain(&self.lost.cut_off) {
            world.crash(*server, &mut ());
        }
        is_stuck(self.runner.config(), &world)
    }

    /// Sends the request of a demand to each of its servers in turn, until it succeeds or the trial's patience ends.
    fn retry_until_served(&mut self, demand: &Demand) -> Result<(), TrialError> {
        let Demand {
            client,
            ref request,
            ref asked,
            first_reply,
        } = *demand;
        let deadline = self.runner.now() + self.patience;
        let mut failed = Vec::new();
        let mut pause = FIRST_PAUSE;
        loop {
            for server in asked {
                self.request_number += 1;
                let op = request
                    .operation(self.request_number, &self.runner)
                    .ok_or(TrialError::Undecided)?;
                let is_served = self.attempt(client, op, *server, first_reply)?;
                if is_served {
                    return Ok(());
                }
                failed.push(self.last_operation());
            }
            if self.runner.now() >= deadline {
                break;
            }
            self.wait(pause)?;
            pause = LONGEST_PAUSE.min(pause + pause);
        }

        if self.is_excused() {
            return Err(TrialError::Undecided);
        }
        Err(TrialError::Stall(Stall::Requests {
            asked: asked.clone(),
            failed,
            first_reply,
        }))
    }

    /// Lets a client send a request, in a transaction if the store needs one. Returns whether it is served.
    fn attempt(
        &mut self,
        client: NodeId,
        op: KVSOperation,
        server: NodeId,
        first_reply: FirstReply,
    ) -> Result<bool, TrialError> {
        let to = Some(server);
        if first_reply == FirstReply::IsLost {
            let reply = Pattern {
                kind: None,
                from: None,
                to: Some(client),
            };
            self.runner
                .act(Input::DropNext(reply), &mut ())
                .map_err(|_| TrialError::Undecided)?;
        }
        if !self.runner.config().has_transactions() {
            return self.call(client, op, to);
        }

        // The result is ignored, because `begin` is refused if the previous attempt's transaction is still open.
        self.call(client, KVSOperation::Transaction(TransactionOp::Begin), to)?;
        let is_served = self.call(client, op, to)?;
        if !is_served {
            return Ok(false);
        }
        self.call(client, KVSOperation::Transaction(TransactionOp::Commit), to)
    }

    /// Lets a client call one operation, and waits for its end. Returns whether it was served.
    fn call(&mut self, client: NodeId, op: KVSOperation, to: Option<NodeId>) -> Result<bool, TrialError> {
        // Any reply to a conditional write counts, because a server may decline such a write without saying why.
        let is_conditional = matches!(op, KVSOperation::Cas(..) | KVSOperation::PutIf(..));
        let call = Input::Call {
            client,
            call: Call { op, to }.into(),
        };
        self.runner
            .act(call, &mut self.caused_messages)
            .map_err(|_| TrialError::Undecided)?;
        self.await_idle_clients()?;

        let ended = self
            .runner
            .history()
            .last_of(client)
            .and_then(|last| last.ended.as_ref());
        Ok(match &ended.ok_or(TrialError::Undecided)?.outcome {
            Outcome::Ok(response) => is_conditional || response.refusal().is_none_or(depends_on_data),
            // The retry of a conditional put was answered, even though the client can't tell what the first copy did.
            Outcome::MaybeClosed => true,
            Outcome::Maybe | Outcome::Unavailable => false,
        })
    }

    /// Waits a while for a leader, if servers have terms. A request before that would only clutter the report.
    fn await_leader(&mut self) -> Result<Option<NodeId>, TrialError> {
        let has_terms = self
            .healthy
            .iter()
            .any(|server| self.runner.world().node(*server).status().term.is_some());
        let until = self.runner.now() + ELECTION_TIME;
        while has_terms && self.runner.now() < until {
            if let Some(leader) = LeaderClaim::latest(&self.healthy, &self.runner) {
                return Ok(Some(leader.node));
            }
            self.wait(FIRST_PAUSE)?;
        }
        Ok(None)
    }

    fn await_idle_clients(&mut self) -> Result<(), TrialError> {
        for client in self.runner.config().client_ids() {
            while self
                .runner
                .world()
                .node(client)
                .as_client()
                .is_some_and(|client| !client.is_idle())
            {
                self.step()?;
            }
        }
        Ok(())
    }

    /// Returns the index of the most recent operation in the history.
    fn last_operation(&self) -> usize {
        self.runner.history().operations().len() - 1
    }

    fn wait(&mut self, span: Span) -> Result<(), TrialError> {
        let until = self.runner.now() + span;
        while self.runner.has_step_by(until) {
            self.step()?;
        }
        self.runner.advance_to(until, &mut ());
        Ok(())
    }

    fn step(&mut self) -> Result<(), TrialError> {
        if self.runner.world().events() > self.events_max || !self.runner.step(&mut self.caused_messages) {
            return Err(TrialError::Undecided);
        }
        check_for_panic(&self.runner).map_err(TrialError::Violation)?;
        self.rate.check(&self.runner).map_err(TrialError::Violation)
    }
}

/// Whether a refusal is caused by the stored data. Such a refusal proves that the server has executed the request.
fn depends_on_data(refusal: KVStoreError) -> bool {
    use KVStoreError::{KeyAlreadyExists, KeyNotFound, StoreFull, VersionMismatch};
    matches!(
        refusal,
        StoreFull | KeyNotFound | KeyAlreadyExists | VersionMismatch { .. }
    )
}
