//! Describes a search that has found nothing. A search that has tested nothing must not pass.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::fault::{Fault, Faults};
use kvs_process::op::{KVSOperation, Outcome};
use kvs_process::zoo::{Claim, Guarantee};

use super::{Hunt, RandomRun, has_long_timeouts};
use crate::explore::{Coverage, progress_text};
use crate::{Input, Operation};

/// Says which servers and faults a search had, as in `3 servers; faults: crash, partition`.
pub fn setting(servers: u32, faults: &[impl AsRef<str>]) -> String {
    let faults: Vec<&str> = faults.iter().map(AsRef::as_ref).collect();
    let faults = if faults.is_empty() { "none".into() } else { faults.join(", ") };
    format!("{servers} server{}; faults: {faults}", if servers == 1 { "" } else { "s" })
}

impl Hunt {
    /// Says what the search tries to break.
    pub fn target(&self) -> String {
        if let Some(goal) = self.goal {
            return format!("this guarantee: {}", goal.title());
        }
        let claims: Vec<String> = self.architecture.own_claims().iter().map(Claim::title).collect();
        let invariants = if self.watches_inside { " or an internal invariant" } else { "" };
        format!("a guarantee that this store gives ({}){invariants}", claims.join(", "))
    }

    /// Says which servers and faults the search has, and which progress it demands.
    pub fn setting(&self) -> String {
        let store = &self.architecture;
        let setting = setting(store.servers, &self.faults.iter().map(Fault::name).collect::<Vec<_>>());
        let must_recover =
            self.judges_liveness && self.goal.is_none() && store.is_one_copy() && has_long_timeouts(store);
        format!("{setting}; {}", progress_text(self.most_victims().or(must_recover.then_some(0))))
    }

    /// Checks that there is a guarantee to break. The error names those that can be asked for.
    pub fn check_target(&self) -> Result<(), String> {
        let store = &self.architecture;
        let why = match self.goal {
            Some(goal) if !Self::goals(store).any(|known| known == goal) => {
                format!("no run of this store can break the guarantee {}", goal.name())
            }
            None if store.claims().is_empty() => "with these options, the store gives no guarantee to test".into(),
            _ => return Ok(()),
        };
        let known: Vec<String> = Self::goals(store).map(Guarantee::name).collect();
        Err(format!("{why}; choose one of {}", known.join(", ")))
    }
}

/// The counts that show what the runs of a search have tested.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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
    /// The counts of events inside the servers.
    pub coverage: Coverage,
    /// For reads and for writes: whether the search needs one, and then whether one was answered.
    has_answer: [Option<bool>; 2],
    /// The number of gets that were called after a put of their key was confirmed, and that found no value.
    empty_reads: u64,
    /// Whether any get has returned a value.
    has_read_value: bool,
    /// The kinds of fault that have occurred.
    faults: Faults,
}

impl Tally {
    /// Counts a run that has ended.
    pub fn add(&mut self, run: &RandomRun<'_>) {
        self.runs = self.runs.saturating_add(1);
        self.undecided = self.undecided.saturating_add(run.watch.is_undecided().into());
        self.coverage.add(&run.runner, &run.watch);
        if has_reads_and_writes(run.hunt) {
            self.has_answer = self.has_answer.map(|known| known.or(Some(false)));
        }
        // Inside a transaction, a client confirms puts by itself.
        let has_messages = run.runner.world().delivered() > 0;
        for operation in run.runner.history().operations() {
            let is_answered = has_messages && operation.is_answered();
            self.requests += 1;
            self.answered += u64::from(is_answered);
            // An answer on better links than the store's own says nothing about that store.
            let is_late = operation.ended.as_ref().zip(run.lossless_since).is_some_and(|(end, since)| end.at > since);
            *self.has_answer[usize::from(operation.op().is_write())].get_or_insert(false) |= is_answered && !is_late;
        }
        if !self.has_read_value {
            self.count_reads(run.runner.history().operations());
        }
        for (_, input) in run.runner.inputs() {
            self.faults = match input {
                Input::View { to, .. } if to.is_empty() => self.faults.with(&[Fault::Resharding]),
                Input::View { .. } => self.faults.with(&[Fault::Resharding, Fault::PartialView]),
                Input::Call { call, .. } if call.to.is_some() => self.faults.with(&[Fault::Roaming]),
                // The phase without faults sets the links, too.
                Input::LinksEverywhere(_) if !run.has.contains(Fault::BadLinks) => continue,
                // With two servers, a partition is one link.
                Input::Cut(_) if run.servers.len() == 2 => self.faults.with(&[Fault::CutLink, Fault::Partition]),
                _ => self.faults.with(input.fault().as_slice()),
            };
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
        self.requests += other.requests;
        self.answered += other.answered;
        self.coverage.merge(&other.coverage);
        self.empty_reads += other.empty_reads;
        self.has_read_value |= other.has_read_value;
        self.served_without = self.served_without.max(other.served_without);
        self.has_answer = [0, 1].map(|kind| self.has_answer[kind].max(other.has_answer[kind]));
        self.faults = self.faults.iter().chain(other.faults.iter()).collect();
    }

    /// Checks that the runs had the faults that a user has asked for by name. Some can't hit every store.
    pub fn check_faults(&self, faults: Faults) -> Result<(), String> {
        let Some(missing) = faults.iter().find(|fault| !self.faults.contains(*fault)) else { return Ok(()) };
        let need = match missing {
            Fault::FlippedBit | Fault::DamagedFile => "a store that writes to its disk, and ",
            Fault::EarlyTimer => "a store that has timers, and ",
            Fault::Resharding => "a store whose servers can join and leave, and ",
            Fault::PartialView => "resharding, and ",
            Fault::Partition => "several servers, and ",
            _ => "",
        };
        Err(format!("no run had {missing}, so that was not tested: it needs {need}enough runs"))
    }

    /// Checks that the runs could have broken a guarantee. A silent store breaks none.
    pub fn check(&self) -> Result<(), String> {
        /// Faults can explain fewer reads without a value.
        const EMPTY_READS_MAX: u64 = 30;
        let why = match self.has_answer {
            _ if self.runs == 0 => return Err("there was no run, so nothing was tested: ask for 1 or more".into()),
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

/// Whether a store has requests of both kinds. A user's types and requests need not.
fn has_reads_and_writes(hunt: &Hunt) -> bool {
    let store = &hunt.architecture;
    store.custom.values.is_none() && store.custom.machine.is_none() && !(store.runs_process() && hunt.custom.is_some())
}
