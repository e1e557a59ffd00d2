//! Counts what the runs of a search have tested. A search that has tested nothing must not pass.

use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::random::Probability;
use kvs_process::status::EntryState;
use kvs_process::store::{Fault, Faults, Guarantee};
use kvs_process::time::Span;
use serde::{Deserialize, Serialize};

use super::random::reliable_links;
use super::run_check::Gap;
use super::{CheckTarget, Coverage, RandomRuns, RunCheck};
use crate::{Input, Operation, Runner};

/// The reason why a run is undecided if a check has run out of its budget, with the remedy.
const TOO_HARD: &str = "so many writes got no reply that the check gave up; send fewer requests per run, or have the \
                        store return an error when it knows that a request had no effect";

/// The counts that show what the runs of a search have tested.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of runs, whatever they have tested.
    pub runs: u32,
    /// The number of runs in which faults have ended all claims.
    pub unclaimed: u32,
    /// The number of runs in which a check could not decide, by the reason.
    pub undecided: BTreeMap<String, u32>,
    /// The number of the other runs that have tested each guarantee.
    pub tested: BTreeMap<Guarantee, u32>,
    /// The number of requests in all runs.
    pub requests: u64,
    /// The number of those that got a reply that was no refusal.
    pub answered: u64,
    /// The number of requests in the runs without any fault.
    pub calm_requests: u64,
    /// The number of those that got no reply.
    pub calm_timeouts: u64,
    /// The most servers without which the store has shown progress. None if no run has checked that.
    pub served_without: Option<usize>,
    /// The number of runs in which the store has shown progress.
    pub with_progress: u32,
    /// The number of messages that have arrived.
    pub messages: u64,
    /// The most writes in one run.
    pub most_writes: usize,
    /// Whether a client has sent a delete.
    pub has_deletes: bool,
    /// The counts of events inside the servers.
    pub coverage: Coverage,
    /// For reads and for writes: whether the search needs one, and then whether one was answered.
    has_answer: [Option<bool>; 2],
    /// The number of gets that were called after a put of their key was confirmed, and that found no value.
    empty_reads: u64,
    /// Whether any get has returned a value.
    has_read_value: bool,
    /// Whether a server has shown a term, and then whether one has led at the end of a run.
    has_leader: Option<bool>,
    /// Whether a server has shown an entry of its log, and then whether one was committed.
    has_commit: Option<bool>,
    /// The kinds of fault that have occurred.
    pub faults: Faults,
}

impl Tally {
    /// Counts a run that has ended.
    pub fn add(&mut self, runner: &Runner, checks: &RunCheck, guarantees: &[Guarantee]) {
        let config = runner.config();
        self.runs = self.runs.saturating_add(1);
        self.count_guarantees(runner, checks, guarantees);
        self.coverage.add(runner, checks);
        self.count_statuses(runner);
        // A user's requests need not be of both kinds.
        if config.custom.specification.is_none() {
            self.has_answer = self.has_answer.map(|known| known.or(Some(false)));
        }
        self.messages += runner.world().delivered();
        let repair = Input::LinksEverywhere(reliable_links(config));
        let repaired = runner.inputs().iter().rfind(|(_, input)| *input == repair);
        let lossless_since = repaired.filter(|_| config.links.loss != Probability::NEVER).map(|(at, _)| at.time);
        let operations = runner.history().operations();
        self.most_writes = self.most_writes.max(operations.iter().filter(|it| it.op().is_write()).count());
        for operation in operations {
            self.has_deletes |= matches!(operation.op(), KVSOperation::Delete(_));
            let is_answered = operation.is_answered();
            self.requests += 1;
            self.answered += u64::from(is_answered);
            // An answer on better links than the store's own says nothing about that store.
            let is_late = operation.ended.as_ref().zip(lossless_since).is_some_and(|(end, since)| end.at > since);
            // Inside a transaction, a client confirms puts by itself.
            let is_instant = operation.ended.as_ref().is_some_and(|end| end.at == operation.called);
            let is_by_client = is_instant && config.links.latency_min > Span::ZERO;
            let is_by_store = is_answered && !is_late && !is_by_client;
            *self.has_answer[usize::from(operation.op().is_write())].get_or_insert(false) |= is_by_store;
        }
        if !self.has_read_value {
            self.count_reads(operations);
        }
        let faults = faults_of(runner, &repair);
        self.faults = self.faults.iter().chain(faults.iter()).collect();
        if faults.without(&[Fault::Roaming]) == Faults::NONE && config.links.loss == Probability::NEVER {
            self.calm_requests += operations.len() as u64;
            self.calm_timeouts += operations.iter().filter(|operation| !has_reply(operation)).count() as u64;
        }
    }

    /// Returns the number of runs that have tested a guarantee, and left none undecided.
    pub fn counted(&self) -> u32 {
        self.runs - self.unclaimed - self.undecided.values().sum::<u32>()
    }

    fn count_guarantees(&mut self, runner: &Runner, checks: &RunCheck, guarantees: &[Guarantee]) {
        let mut tested = Vec::new();
        let mut reason = None;
        for &guarantee in guarantees {
            match checks.has_tested(guarantee, runner) {
                Ok(()) => tested.push(guarantee),
                Err(Gap::Ended) => {}
                // A check that gives up may hide a failure, so the run is no pass.
                Err(Gap::Undecided(why)) if why.is_for_lack_of_budget() => {
                    return *self.undecided.entry(TOO_HARD.into()).or_default() += 1;
                }
                Err(Gap::Undecided(why)) => reason = Some(why),
            }
        }
        match reason {
            _ if !tested.is_empty() || guarantees.is_empty() => {}
            Some(why) => *self.undecided.entry(why.to_string()).or_default() += 1,
            None => self.unclaimed += 1,
        }
        for guarantee in tested {
            *self.tested.entry(guarantee).or_default() += 1;
        }
    }

    fn count_statuses(&mut self, runner: &Runner) {
        for server in runner.config().server_ids() {
            let status = runner.world().node(server).status();
            if status.may_diverge {
                continue;
            }
            self.has_leader = self.has_leader.max(status.term.map(|_| status.leads));
            if let Some(first) = status.log.and_then(|mut log| log.next()) {
                let is_committed = matches!(first.state, EntryState::Chosen | EntryState::Applied);
                self.has_commit = self.has_commit.max(Some(is_committed || status.next_to_apply > 1));
            }
        }
    }

    fn count_reads(&mut self, operations: &[Operation]) {
        for get in operations {
            let (KVSOperation::Get(key), Some(ended)) = (get.op(), &get.ended) else { continue };
            let is_earlier_put = |put: &Operation| {
                matches!(put.op(), KVSOperation::Put(written, _) if written == key)
                    && put.ended.as_ref().is_some_and(|end| end.outcome.is_success() && end.at <= get.called)
            };
            match &ended.outcome {
                Outcome::Ok(reply) if get.is_answered() && reply.values() != Some(&[]) => self.has_read_value = true,
                _ => self.empty_reads += u64::from(operations.iter().any(is_earlier_put)),
            }
        }
    }

    /// Adds the runs of another tally.
    pub fn merge(&mut self, other: &Self) {
        self.runs = self.runs.saturating_add(other.runs);
        self.unclaimed += other.unclaimed;
        for (reason, runs) in &other.undecided {
            *self.undecided.entry(reason.clone()).or_default() += runs;
        }
        for (guarantee, runs) in &other.tested {
            *self.tested.entry(*guarantee).or_default() += runs;
        }
        self.calm_requests += other.calm_requests;
        self.calm_timeouts += other.calm_timeouts;
        self.messages += other.messages;
        self.requests += other.requests;
        self.answered += other.answered;
        self.coverage.merge(&other.coverage);
        self.with_progress = self.with_progress.saturating_add(other.with_progress);
        self.most_writes = self.most_writes.max(other.most_writes);
        self.has_deletes |= other.has_deletes;
        self.has_leader = self.has_leader.max(other.has_leader);
        self.has_commit = self.has_commit.max(other.has_commit);
        self.empty_reads += other.empty_reads;
        self.has_read_value |= other.has_read_value;
        self.served_without = self.served_without.max(other.served_without);
        self.has_answer = [0, 1].map(|kind| self.has_answer[kind].max(other.has_answer[kind]));
        self.faults = self.faults.iter().chain(other.faults.iter()).collect();
    }

    /// Checks that the runs of a hunt could have failed.
    pub(crate) fn check(&self, hunt: &RandomRuns) -> Result<(), String> {
        match hunt.target {
            _ if self.runs == 0 => Err("there was no run, so nothing was tested: ask for 1 or more".into()),
            _ if !hunt.guarantees().is_empty() => self.check_replies(),
            CheckTarget::Assertions => Ok(()),
            _ => self.check_statuses(hunt),
        }
    }

    /// Whether an invariant about the servers' states has applied.
    pub(crate) fn has_invariants(&self, hunt: &RandomRuns) -> bool {
        let has_status = self.has_leader.is_some() || self.has_commit.is_some();
        hunt.watches_inside && (has_status || hunt.config.testability().has_invariants)
    }

    /// Servers that never elect or commit violate no invariant.
    fn check_statuses(&self, hunt: &RandomRuns) -> Result<(), String> {
        if !self.has_invariants(hunt) {
            return Err("there is no invariant to check: use `Servers::invariant`, or give the process a `status` \
                        with a term or a log. If its steps check themselves with `assert!`, use `check_assertions`"
                .into());
        }
        let lacks_leader = self.has_leader == Some(false) && self.coverage.elections().is_none();
        let why = match self.has_commit {
            _ if self.messages == 0 && hunt.config.servers > 1 => "no server ever got a message",
            Some(false) if lacks_leader => "no server ever led, and no entry was ever committed",
            Some(false) => "no entry was ever committed",
            None if lacks_leader && self.answered == 0 && self.with_progress == 0 => "no server ever led",
            _ => return Ok(()),
        };
        Err(format!("{why}, so the invariants have tested nothing"))
    }

    /// A silent store breaks no guarantee.
    fn check_replies(&self) -> Result<(), String> {
        /// Faults can explain fewer reads without a value.
        const EMPTY_READS_MAX: u64 = 30;
        let why = match self.has_answer {
            [Some(false), _] => "no read was answered in any run",
            [_, Some(false)] => "no write was answered in any run",
            _ if self.answered == 0 => "no request was answered in any run",
            _ if !self.has_read_value && self.empty_reads > EMPTY_READS_MAX => "no read returned a value in any run",
            _ if self.unclaimed == self.runs => "a fault voided the guarantee in every run",
            _ if self.counted() == 0 => "the guarantee could not be decided in any run",
            _ => return Ok(()),
        };
        Err(format!("{why}, so nothing was tested"))
    }
}

/// Returns the kinds of fault in a run. `repair` is the input with which the phase without faults sets the links.
fn faults_of(runner: &Runner, repair: &Input) -> Faults {
    let mut faults = Faults::NONE;
    for (_, input) in runner.inputs() {
        faults = match input {
            Input::View { to, .. } if to.is_empty() => faults.with(&[Fault::Resharding]),
            Input::View { .. } => faults.with(&[Fault::Resharding, Fault::PartialView]),
            Input::Call { call, .. } if call.to.is_some() => faults.with(&[Fault::Roaming]),
            _ if input == repair => continue,
            // With two servers, a partition is one link.
            Input::Cut(_) if runner.config().servers == 2 => faults.with(&[Fault::CutLink, Fault::Partition]),
            _ => faults.with(input.fault().as_slice()),
        };
    }
    faults
}

/// Whether a request got any reply. A refusal is one, too: a follower rightly declines what only its leader can do.
fn has_reply(operation: &Operation) -> bool {
    operation.ended.as_ref().is_some_and(|ended| matches!(ended.outcome, Outcome::Ok(_)))
}
