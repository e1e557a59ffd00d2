//! Tests whether a store makes progress once its faults have ended.
//!
//! A [`Trial`] first waits for the protocol's own [liveness conditions](super::conditions). Then it works through a
//! list of [`Demand`]s: requests that must eventually succeed, and after each of which the network must go quiet.
//!
//! A trial asks only for what every correct protocol can deliver. It sends one request at a time, so proposers need not
//! compete. After a refusal or a timeout, the client retries with growing pauses, so servers have time to elect a
//! leader and to clear their backlog.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, KVStoreError, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Violation, is_stuck, settling_time};
use kvs_sim::schedule::has_converged;
use kvs_sim::{Input, Pattern, Runner};

use super::EVENTS_MAX;
use super::caused_messages::CausedMessages;
use super::demands::{self, Demand, FirstReply};
use super::lost_servers::LostServers;
use crate::explore::endless::EventRate;
use crate::explore::random::LeaderClaim;
use crate::explore::run_check::check_for_panic;

/// The minimum time that a progress check waits before it reports a stall. It waits longer if the store has long
/// timeouts, or if the run has had many requests.
const PATIENCE_MIN: Span = Span::from_secs(60);
/// The pause before the first retry. It doubles each time, up to [`LONGEST_PAUSE`].
const FIRST_PAUSE: Span = Span::from_ms(250);
const LONGEST_PAUSE: Span = Span::from_secs(4);
/// How long the client waits for a leader before its first request.
const ELECTION_TIME: Span = Span::from_secs(3);
/// How often to check whether a leader has been elected, or whether replicas agree.
const POLL_INTERVAL: Span = Span::from_ms(250);
/// How long an outgoing message may be delayed while its sender waits for a disk write. The network only counts as
/// quiet once this much time has passed.
const SYNC_TIME: Span = Span::from_ms(20);
/// The requests of a progress check are numbered upward from this value, which is far above the numbers that the
/// original run has used.
const REQUEST_NUMBER_BASE: u32 = 2_000_000;

/// A progress check: it continues a run, and tests whether the store can serve requests while the `lost` servers stay
/// down or cut off.
pub(super) struct Trial {
    pub(super) runner: Runner,
    pub(super) lost: LostServers,
    /// The servers that are up and reachable, that is, all that are not in `lost`.
    pub(super) healthy: Vec<NodeId>,
    /// The event count at which the trial gives up without a verdict.
    events_max: u64,
    /// The number of the last request.
    request_number: u32,
    /// Detects a run that would never end.
    rate: EventRate,
    /// How long the trial waits for a request, a condition or a quiet network before it reports a stall.
    pub(super) patience: Span,
    caused_messages: CausedMessages,
    /// The index of the request being tested, in the list of `Demand`s. After a stall, it identifies the request that
    /// failed.
    pub(super) current_demand: usize,
}

/// Selects which of the required requests ([`Demand`]s) a progress check sends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DemandFilter {
    All,
    /// Only the demand with this index.
    Only(usize),
}

/// Why a trial has not confirmed the store's progress.
pub(super) enum TrialError {
    Stall(Stall),
    /// The store's code panics, or the run would never end.
    Violation(Violation),
    /// There is no verdict, for example because the run has faults that the store doesn't promise to survive, or
    /// because it has too many events.
    Undecided,
}

/// What a trial was waiting for when it timed out.
pub(super) enum Stall {
    /// Every attempt at one kind of request has failed.
    Requests {
        /// The servers that were asked in turn. Empty if the client has chosen them.
        servers: Vec<NodeId>,
        /// The indices of the requests in the history.
        failed: Vec<usize>,
        first_reply: FirstReply,
    },
    /// The request with this index in the history was served, but the messages that it has caused never end.
    EndlessMessages(usize),
    /// One of the protocol's own liveness conditions never becomes true, or doesn't stay true.
    Condition(ConditionStall),
}

impl Trial {
    pub(super) fn new(runner: Runner, lost: LostServers) -> Self {
        // A server that lost its state in a crash may be unable to recover without the servers in `lost`. In that case,
        // run the check with all servers available.
        let lost = if lost.count() > 0 && is_stuck_without(&lost, &runner) {
            LostServers::default()
        } else {
            lost
        };
        let healthy = runner
            .config()
            .server_ids()
            .filter(|server| !lost.contains(*server))
            .collect();
        let events_max = runner.world().events() + EVENTS_MAX;
        // Allow one second per earlier request, because a lagging server may have to catch up by repeating the
        // agreement on each of them in turn.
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
            current_demand: 0,
        }
    }

    /// Ends the faults, and returns `Ok` if the store then makes progress.
    pub(super) fn run(&mut self, filter: DemandFilter) -> Result<(), TrialError> {
        if self.lost.awaits_convergence {
            let lost = core::mem::take(&mut self.lost);
            self.end_faults()?;
            self.await_convergence()?;
            self.lost = lost;
        }
        self.end_faults()?;

        let has_conditions = self.await_conditions()?;
        if self.runner.config().has_clients() {
            return self.make_demands(filter);
        }
        if has_conditions {
            Ok(())
        } else {
            // The store has neither clients nor liveness conditions, so there is no way to tell whether it makes
            // progress.
            Err(TrialError::Undecided)
        }
    }

    /// Ends all faults, except that the lost servers go down or are cut off.
    fn end_faults(&mut self) -> Result<(), TrialError> {
        for input in self.lost.inputs(&self.runner) {
            // The release of a message is refused if an earlier input has already released it, which is harmless.
            let _refused = self.runner.act(input, &mut ());
        }
        check_for_panic(&self.runner).map_err(TrialError::Violation)?;
        if self.is_excused() {
            return Err(TrialError::Undecided);
        }
        Ok(())
    }

    /// Waits until each replica has all writes of its shard. Whether that must happen is up to another check.
    fn await_convergence(&mut self) -> Result<(), TrialError> {
        self.await_idle_clients()?;
        if self.runner.config().replication().delivers_causally() {
            // Replicas with equal values may still lack updates that were overwritten, and clients wait for those too.
            self.wait(settling_time(self.runner.config()))?;
        }

        let deadline = self.runner.now() + self.patience;
        while !has_converged(self.runner.world(), self.runner.config()) {
            if self.runner.now() >= deadline {
                return Err(TrialError::Undecided);
            }
            self.wait(POLL_INTERVAL)?;
        }
        Ok(())
    }

    /// Sends each required request that `filter` selects, and checks that it succeeds and that the network then goes
    /// quiet.
    fn make_demands(&mut self, filter: DemandFilter) -> Result<(), TrialError> {
        self.await_idle_clients()?;
        let demands = match &self.lost.site {
            Some(site) => demands::for_site(site, &self.runner).ok_or(TrialError::Undecided)?,
            None if self.lost.awaits_convergence => demands::for_failover(&self.runner),
            None => self.prepare_demands()?,
        };

        for (index, demand) in demands.iter().enumerate() {
            if filter == DemandFilter::All || filter == DemandFilter::Only(index) {
                self.current_demand = index;
                self.retry_until_served(demand)?;
                self.await_quiet()?;
            }
        }
        Ok(())
    }

    /// Aborts open transactions, waits for a leader, and returns the requests that the store must serve. The leader
    /// comes first among the servers to try.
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

    /// Whether the run has had worse faults than the store promises to survive, so that a stall would not be a bug.
    fn is_excused(&self) -> bool {
        let mut faults = self.runner.inputs().iter().filter_map(|(_, input)| input.fault());
        let has_disk_fault = faults.any(|fault| matches!(fault, Fault::Wipe | Fault::FlippedBit | Fault::DamagedFile));
        let has_failed_to_start = self.healthy.iter().any(|server| !self.runner.world().is_up(*server));
        self.may_lack_dependency()
            || has_disk_fault
            || has_failed_to_start
            || is_stuck_without(&self.lost, &self.runner)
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

        // Lost writes are no excuse when a single site is tested, because a site is only chosen if none of its servers
        // has crashed. And servers that crash after the replicas have converged lose nothing that the others lack.
        waits_for_dependencies && may_have_lost_writes && self.lost.site.is_none() && !self.lost.awaits_convergence
    }

    /// Sends `demand.request` to each of `demand.servers` in turn, over and over, until it succeeds or `self.patience`
    /// has elapsed.
    fn retry_until_served(&mut self, demand: &Demand) -> Result<(), TrialError> {
        let deadline = self.runner.now() + self.patience;
        let mut failed = Vec::new();
        let mut pause = FIRST_PAUSE;
        let mut targets: Vec<Option<NodeId>> = demand.servers.iter().copied().map(Some).collect();
        if targets.is_empty() {
            targets.push(None);
        }
        loop {
            for to in &targets {
                self.request_number += 1;
                let op = demand
                    .request
                    .operation(self.request_number, &self.runner)
                    .ok_or(TrialError::Undecided)?;
                let is_served = self.attempt(demand.client, op, *to, demand.first_reply)?;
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
            servers: demand.servers.clone(),
            failed,
            first_reply: demand.first_reply,
        }))
    }

    /// Lets a client send a request, in a transaction if the store needs one. Returns whether it is served.
    fn attempt(
        &mut self,
        client: NodeId,
        op: KVSOperation,
        to: Option<NodeId>,
        first_reply: FirstReply,
    ) -> Result<bool, TrialError> {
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

    /// Has `client` call `op`, and waits for the operation to end. Returns whether the store served it.
    fn call(&mut self, client: NodeId, op: KVSOperation, to: Option<NodeId>) -> Result<bool, TrialError> {
        // Any reply to a conditional write counts, because a server may decline such a write without saying why.
        let is_conditional = matches!(op, KVSOperation::Cas(..) | KVSOperation::PutIf(..));
        let call = Input::call(client, op, to);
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
            // This counts as served: the retry of a conditional put got a reply, even though the client can't tell
            // whether its first attempt took effect.
            Outcome::MaybeClosed => true,
            Outcome::Maybe | Outcome::Unavailable => false,
        })
    }

    /// Waits up to `ELECTION_TIME` for a leader, and returns it. Requests sent before the election would only clutter
    /// the report. Returns `None` at once if no server reports a term.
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
            self.wait(POLL_INTERVAL)?;
        }
        Ok(None)
    }

    fn await_idle_clients(&mut self) -> Result<(), TrialError> {
        for client in self.runner.config().client_ids() {
            while self.is_busy(client) {
                self.step()?;
            }
        }
        Ok(())
    }

    fn is_busy(&self, client: NodeId) -> bool {
        let node = self.runner.world().node(client);
        node.as_client().is_some_and(|client| !client.is_idle())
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

    /// Executes the next event. The trial is undecided if there is none, or if it has used up its budget of events.
    pub(super) fn step(&mut self) -> Result<(), TrialError> {
        if self.runner.world().events() > self.events_max || !self.runner.step(&mut self.caused_messages) {
            return Err(TrialError::Undecided);
        }
        check_for_panic(&self.runner).map_err(TrialError::Violation)?;
        self.rate.check(&self.runner).map_err(TrialError::Violation)
    }
}

/// Whether the store has to stop without the lost servers, because no other server has the state that it needs.
fn is_stuck_without(lost: &LostServers, runner: &Runner) -> bool {
    let mut world = runner.world().clone();
    for server in lost.down.iter().chain(&lost.cut_off) {
        world.crash(*server, &mut ());
    }
    is_stuck(runner.config(), &world)
}

/// Whether a refusal is caused by the stored data. Such a refusal proves that the server has executed the request.
fn depends_on_data(refusal: KVStoreError) -> bool {
    use KVStoreError::{KeyAlreadyExists, KeyNotFound, StoreFull, VersionMismatch};
    matches!(
        refusal,
        StoreFull | KeyNotFound | KeyAlreadyExists | VersionMismatch { .. }
    )
}

/// The evidence that a protocol's liveness condition never becomes true, or doesn't stay true.
pub(super) struct ConditionStall {
    /// When the progress check began to wait for the condition.
    pub(super) started_at: Time,
    /// An early moment at which the condition was false.
    pub(super) at: Time,
    /// The error message that the condition returned at the time `at`.
    pub(super) why: String,
    /// Whether the condition became true during the wait, and then turned false again.
    pub(super) is_relapse: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::random::RunRng;
    use kvs_sim::Recording;

    /// Returns how many of 20 trials stall, in each of which one random replica of each shard remains.
    fn stalls(store: &str, routing: &str) -> usize {
        let mut config = kvs_core::catalog::built_in().get(store).config();
        config.set("routing", routing).expect("an option");
        let has_stalled = |seed: &u64| {
            let runner = Runner::new(Recording::new(config.clone(), *seed), &mut ());
            let lost = LostServers::all_but_one_replica(&runner, &mut RunRng::new(*seed));
            match Trial::new(runner, lost).run(DemandFilter::All) {
                Ok(()) => false,
                Err(TrialError::Stall(_)) => true,
                Err(_) => panic!("{store} has no verdict with seed {seed}"),
            }
        };
        (1..=20).filter(has_stalled).count()
    }

    #[test]
    fn only_clients_that_fail_over_are_served_by_the_last_replica() {
        for store in ["replicated", "sharded-replicated", "sharded-causal"] {
            assert_eq!(stalls(store, "failover"), 0, "{store}");
            // The clients use different replicas, so the last one can't be the replica of all of them.
            assert_eq!(stalls(store, "sticky"), 20, "{store}");
        }
    }
}
