//! Counts what the runs of a search have tested. A search that has tested nothing must not pass.

use alloc::string::String;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::random::Probability;
use kvs_process::status::EntryState;
use kvs_process::store::{Fault, Faults};
use serde::{Deserialize, Serialize};

use super::random::reliable_links;
use super::{Coverage, Hunt, RunCheck, Target};
use crate::{Input, Operation, Runner};

/// The counts that show what the runs of a search have tested.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of runs.
    pub runs: u32,
    /// The number of runs in which the check could not decide.
    pub undecided: u32,
    /// The number of requests in all runs.
    pub requests: u64,
    /// The number of those that got a reply that was no refusal.
    pub answered: u64,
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
    pub fn add(&mut self, runner: &Runner, checks: &RunCheck) {
        let config = runner.config();
        self.runs = self.runs.saturating_add(1);
        self.undecided = self.undecided.saturating_add(checks.is_undecided().into());
        self.coverage.add(runner, checks);
        self.count_statuses(runner);
        // A user's requests need not be of both kinds.
        if config.custom.specification.is_none() {
            self.has_answer = self.has_answer.map(|known| known.or(Some(false)));
        }
        self.messages += runner.world().delivered();
        // Inside a transaction, a client confirms puts by itself.
        let has_messages = runner.world().delivered() > 0;
        let repair = Input::LinksEverywhere(reliable_links(config));
        let repaired = runner.inputs().iter().rfind(|(_, input)| *input == repair);
        let lossless_since = repaired.filter(|_| config.links.loss != Probability::NEVER).map(|(at, _)| at.time);
        let operations = runner.history().operations();
        self.most_writes = self.most_writes.max(operations.iter().filter(|it| it.op().is_write()).count());
        for operation in operations {
            self.has_deletes |= matches!(operation.op(), KVSOperation::Delete(_));
            let is_answered = has_messages && operation.is_answered();
            self.requests += 1;
            self.answered += u64::from(is_answered);
            // An answer on better links than the store's own says nothing about that store.
            let is_late = operation.ended.as_ref().zip(lossless_since).is_some_and(|(end, since)| end.at > since);
            *self.has_answer[usize::from(operation.op().is_write())].get_or_insert(false) |= is_answered && !is_late;
        }
        if !self.has_read_value {
            self.count_reads(operations);
        }
        for (_, input) in runner.inputs() {
            self.faults = match input {
                Input::View { to, .. } if to.is_empty() => self.faults.with(&[Fault::Resharding]),
                Input::View { .. } => self.faults.with(&[Fault::Resharding, Fault::PartialView]),
                Input::Call { call, .. } if call.to.is_some() => self.faults.with(&[Fault::Roaming]),
                // The phase without faults sets the links, too.
                _ if *input == repair => continue,
                // With two servers, a partition is one link.
                Input::Cut(_) if config.servers == 2 => self.faults.with(&[Fault::CutLink, Fault::Partition]),
                _ => self.faults.with(input.fault().as_slice()),
            };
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
        self.undecided = self.undecided.saturating_add(other.undecided);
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
    pub(crate) fn check(&self, hunt: &Hunt) -> Result<(), String> {
        match hunt.target {
            _ if self.runs == 0 => Err("there was no run, so nothing was tested: ask for 1 or more".into()),
            _ if !hunt.guarantees().is_empty() => self.check_replies(),
            Target::Assertions => Ok(()),
            _ => self.check_statuses(hunt),
        }
    }

    /// Whether an invariant about the servers' states has applied.
    pub(crate) fn has_invariants(&self, hunt: &Hunt) -> bool {
        let has_status = self.has_leader.is_some() || self.has_commit.is_some();
        hunt.watches_inside && (has_status || hunt.config.testability().has_invariants)
    }

    /// Servers that never elect or commit violate no invariant.
    fn check_statuses(&self, hunt: &Hunt) -> Result<(), String> {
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
            _ if self.undecided == self.runs => "the guarantee could not be decided in any run",
            _ => return Ok(()),
        };
        Err(format!("{why}, so nothing was tested"))
    }
}
