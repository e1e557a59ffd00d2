//! Judges a run: returns a verdict for every guarantee, next to what the store claims.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::causal::{Notion, SessionGuarantee};
use kvs_check::store::Semantics;
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Undecided, Verdict};
use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, OperationKind, Request};
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee, Names, Role};
use kvs_process::time::{Span, Time};

use super::history::RunHistory;
use super::mistake::WrongRead;
use super::proof::Proof;
use super::replies::is_excused;
use super::run::CheckedRun;
use super::sessions::SessionChecks;
use super::{Property, Violation, isolation, reads, replicas};
use crate::{HistoryEvent, Input};

/// The verdict on a guarantee, next to the store's claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgment {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The store's claim, if it makes one.
    pub claim: Option<Claim>,
    /// The faults of this run that end the claim.
    pub ended_by: SortedSet<Fault>,
    /// Whether the guarantee holds.
    pub verdict: Verdict<Proof>,
}

impl Judgment {
    /// Whether the store breaks a claim that no fault has ended.
    pub fn is_breach(&self) -> bool {
        self.claim.is_some() && self.ended_by.is_empty() && self.verdict.is_broken()
    }
}

/// Follows a run and judges it incrementally: events that were judged once are not judged again.
#[derive(Clone)]
pub struct Judge {
    claims: Vec<Claim>,
    fed: usize,
    /// The last operation that was called, with its index in the history.
    newest: Option<(usize, Arc<Request>)>,
    /// Whether every operation is atomic, so that linearizability implies all that clients can notice.
    is_atomic: bool,
    /// All operations in real time, and the search for one order of them.
    history: RunHistory,
    /// The sessions of clients, and the checks that ignore real time.
    sessions: SessionChecks,
    /// The shard map at the start.
    first: Arc<ShardMap>,
    /// The first reply that breaks the rule of the workload.
    mistake: Option<WrongRead>,
    /// See [`Judge::out_of_budget`].
    out_of_budget: Vec<Guarantee>,
    /// See [`Judge::undecided`].
    undecided: Vec<(Guarantee, Undecided)>,
}

impl Judge {
    /// Creates a judge for a run that has not begun.
    pub fn new(config: &ClusterConfig) -> Self {
        let first = Arc::new(config.first_map());
        let is_atomic = config.takes(OperationKind::Command);
        Self {
            claims: config.claims(),
            fed: 0,
            newest: None,
            is_atomic,
            history: RunHistory::new(Semantics { is_atomic, evicts: config.values.evicts() }),
            sessions: SessionChecks::new(config, first.clone()),
            first,
            mistake: None,
            out_of_budget: Vec::new(),
            undecided: Vec::new(),
        }
    }

    pub(super) fn claims(&self) -> &[Claim] {
        &self.claims
    }

    /// Returns the claim about a guarantee and the faults of this run that end it.
    pub(super) fn claim(&self, run: &CheckedRun<'_>, guarantee: Guarantee) -> Option<(Claim, SortedSet<Fault>)> {
        let claim = self.claims.iter().find(|claim| claim.guarantee == guarantee)?;
        Some((claim.clone(), claim.ended_by.intersection(&run.faults(&self.first)).copied().collect()))
    }

    /// Whether the store claims a guarantee, and no fault of this run has ended that.
    pub fn is_claimed(&self, guarantee: Guarantee, run: &CheckedRun<'_>) -> bool {
        self.claim(run, guarantee).is_some_and(|(_, ended_by)| ended_by.is_empty())
    }

    /// Judges every guarantee that applies to this run, in the order of [`Guarantee::ALL`].
    pub fn judge(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Vec<Judgment> {
        self.follow(run);
        let guarantees = Guarantee::ALL.into_iter().filter(|guarantee| guarantee.applies_to(run.config));
        guarantees.filter_map(|guarantee| self.judgement(guarantee, run, budget)).collect()
    }

    /// Judges one guarantee, whether or not the store claims it. None if it doesn't apply to this run.
    pub fn judge_only(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Option<Judgment> {
        self.follow(run);
        self.judgement(guarantee, run, budget)
    }

    fn judgement(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Option<Judgment> {
        let needs_read_of_several = guarantee == Guarantee::SnapshotReads && !has_reads_of_several(run);
        if !can_judge(guarantee, run.config) || needs_read_of_several {
            return None;
        }
        let (claim, mut ended_by) = self.claim(run, guarantee).unzip();
        let mut verdict = self.verdict(guarantee, run, budget);
        let notion = match guarantee {
            Guarantee::CausalConsistency => Some(Notion::Consistency),
            Guarantee::CausalConvergence => Some(Notion::Convergence),
            Guarantee::CausalMemory => Some(Notion::Memory),
            _ => None,
        };
        if let Some(notion) = notion.filter(|_| verdict == Verdict::Holds && self.sessions.is_plain)
            && !(self.is_atomic && self.history.judge(budget) == Verdict::Holds)
        {
            verdict = self.sessions.confirm_causes(notion, budget);
        }
        if let Some(ended_by) = ended_by.as_mut().filter(|_| guarantee == Guarantee::Durability)
            && !ended_by.is_empty()
        {
            // The claim still covers writes after the last fault. If none of these is lost, report the losses from
            // before.
            match verdict {
                Verdict::Broken(_) => ended_by.clear(),
                _ => verdict = replicas::durability(run, Time::ZERO).map(of_replicas),
            }
        }
        Some(Judgment { guarantee, claim, ended_by: ended_by.unwrap_or_default(), verdict })
    }

    /// Returns the first broken guarantee that the store claims. Skips claims that a fault of this run has ended,
    /// except durability, which then covers only writes after the fault.
    pub fn violation(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Option<Violation> {
        self.follow(run);
        let faults = run.faults(&self.first);
        let standing: Vec<Guarantee> = self
            .claims
            .iter()
            .filter(|claim| claim.guarantee == Guarantee::Durability || claim.ended_by.is_disjoint(&faults))
            .map(|claim| claim.guarantee)
            .collect();
        self.out_of_budget.clear();
        self.undecided.clear();
        // Guarantees implied by one that holds.
        let mut known: SortedSet<Guarantee> = SortedSet::new();
        for guarantee in standing {
            if known.contains(&guarantee) {
                continue;
            }
            match self.verdict(guarantee, run, budget) {
                Verdict::Broken(proof) => return Some(Violation::proven(Property::Claim(guarantee), proof)),
                Verdict::Holds => known.extend(guarantee.implied().iter().copied()),
                Verdict::Undecided(why) => {
                    self.undecided.push((guarantee, why));
                    if why.is_for_lack_of_budget() {
                        self.out_of_budget.push(guarantee);
                    }
                }
            }
        }
        None
    }

    /// Returns the claimed guarantees that the last call of [`Self::violation`] could not judge within its budget.
    pub fn out_of_budget(&self) -> &[Guarantee] {
        &self.out_of_budget
    }

    /// Returns all claimed guarantees that the last call of [`Self::violation`] has left undecided, each with the
    /// reason.
    pub(crate) fn undecided(&self) -> &[(Guarantee, Undecided)] {
        &self.undecided
    }

    /// Judges one guarantee. The judge must have [followed](Self::follow) the run.
    pub(super) fn verdict(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
        let is_implied = Guarantee::Linearizability.implied().contains(&guarantee)
            || (self.is_atomic && guarantee == Guarantee::SnapshotReads);
        if is_implied && (self.is_atomic || !self.sessions.is_plain) {
            if self.history.judge(budget) == Verdict::Holds {
                return Verdict::Holds;
            }
            if !self.sessions.is_plain {
                return Verdict::Undecided(Undecided::Unknown);
            }
        }
        match guarantee {
            Guarantee::Linearizability => self.history.judge(budget).map(|found| Proof::of(&found)),
            Guarantee::SnapshotReads => snapshot_reads(run, budget),
            Guarantee::SequentialConsistency => self.sequential(run, budget),
            Guarantee::CausalConvergence => self.sessions.judge_causes(Notion::Convergence, budget),
            Guarantee::CausalConsistency => self.sessions.judge_causes(Notion::Consistency, budget),
            Guarantee::CausalMemory => self.sessions.judge_causes(Notion::Memory, budget),
            Guarantee::ReadYourWrites => self.sessions.judge_session(SessionGuarantee::ReadYourWrites),
            Guarantee::MonotonicReads => self.sessions.judge_session(SessionGuarantee::MonotonicReads),
            Guarantee::MonotonicWrites => self.sessions.judge_session(SessionGuarantee::MonotonicWrites),
            Guarantee::WritesFollowReads => self.sessions.judge_session(SessionGuarantee::WritesFollowReads),
            Guarantee::Replies => self.mistake.as_ref().map(WrongRead::proof).map_or(Verdict::Holds, Verdict::Broken),
            Guarantee::StrictSerializability => isolation_of(run, IsolationLevel::StrictSerializable, budget),
            Guarantee::SnapshotIsolation => isolation_of(run, IsolationLevel::StrongSnapshot, budget),
            Guarantee::ReadCommitted => isolation_of(run, IsolationLevel::ReadCommitted, budget),
            Guarantee::Convergence if !run.config.has_comparable_replicas() => reads::convergence(run),
            Guarantee::Convergence => replicas::convergence(run, self.excused_until(run)).map(of_replicas),
            Guarantee::Durability => replicas::durability(run, self.excused_until(run)).map(of_replicas),
        }
    }

    /// Returns the time before which a write must have been called for a fault to excuse its loss.
    fn excused_until(&self, run: &CheckedRun<'_>) -> Time {
        let durability = self.claims.iter().find(|claim| claim.guarantee == Guarantee::Durability);
        let Some(Claim { ended_by, .. }) = durability else { return Time::ZERO };
        if ended_by.contains(&Fault::Tie) && run.may_have_tie() {
            return Time::MAX;
        }
        let is_lost = ended_by.contains(&Fault::LostMemory) && run.faults(&self.first).contains(&Fault::LostMemory);
        // A write that was called at the very instant of a fault may have been confirmed before it.
        let just_after = |time: Time| time + Span::from_us(1);
        let excuses = run.inputs.iter().filter_map(|(at, input)| match input {
            Input::Crash(_) if ended_by.contains(&Fault::Crash) => Some(just_after(at.time)),
            Input::Crash(node) if is_lost && run.config.role(*node) != Role::ViewService => Some(just_after(at.time)),
            Input::Wipe(_) if ended_by.contains(&Fault::Wipe) => Some(just_after(at.time)),
            // The server notices the damage at its next start, and then has no writes any more.
            Input::FlipBit { .. } | Input::DamageFile { .. } if ended_by.contains(&Fault::DamagedDisk) => {
                Some(Time::MAX)
            }
            // A write with a wrong timestamp can replace others at any later time.
            Input::Clock { offset_us, .. } if *offset_us != 0 && ended_by.contains(&Fault::Skew) => Some(Time::MAX),
            _ => None,
        });
        excuses.max().unwrap_or(Time::ZERO)
    }

    /// Judges sequential consistency. Its search is the most expensive one, so cheaper checks come first:
    /// linearizability implies it, and it implies causal convergence and causal memory.
    fn sequential(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
        if self.verdict(Guarantee::Linearizability, run, budget) == Verdict::Holds {
            return Verdict::Holds;
        }
        for guarantee in [Guarantee::CausalConvergence, Guarantee::CausalMemory] {
            if let broken @ Verdict::Broken(_) = self.verdict(guarantee, run, budget) {
                return broken;
            }
        }
        self.sessions.judge_order(budget)
    }

    /// Reads the events since the last call. Starts over if this is another run, or an earlier point of the same one.
    pub(super) fn follow(&mut self, run: &CheckedRun<'_>) {
        let is_here = |(index, request): &(usize, Arc<Request>)| {
            run.operations().get(*index).is_some_and(|operation| Arc::ptr_eq(&operation.request, request))
        };
        let is_same = run.events >= self.fed && self.newest.as_ref().is_none_or(is_here);
        if !is_same {
            *self = Self::new(run.config);
        }
        self.sessions.learn_views(&self.first, run.inputs);
        for event in run.events_so_far().iter().skip(self.fed) {
            match *event {
                HistoryEvent::Called(index) => {
                    let operation = &run.history.operations()[index];
                    self.newest = Some((index, operation.request.clone()));
                    self.sessions.called(index, operation);
                }
                HistoryEvent::Returned(index) => {
                    self.sessions.returned(index, &run.history.operations()[index]);
                    self.check_reply(run, index);
                }
            }
        }
        self.fed = run.events;
        self.history.follow(run, |_| true);
    }

    /// Checks a reply by the rule of the workload.
    fn check_reply(&mut self, run: &CheckedRun<'_>, index: usize) {
        if self.mistake.is_some() || run.config.workload().has_keys() {
            return;
        }
        self.mistake = WrongRead::of(run.config.workload(), run.history.operations(), index)
            .filter(|mistake| !is_excused(mistake, run.world, run.inputs));
    }
}

/// Whether a guarantee can be judged on request. Any servers with keys can be asked whether they converge.
pub(crate) fn can_judge(guarantee: Guarantee, config: &ClusterConfig) -> bool {
    let has_copies = || config.shard_size().unwrap_or(config.servers) > 1 && !config.is_one_copy();
    guarantee.applies_to(config)
        || (guarantee == Guarantee::Convergence && has_copies() && Guarantee::Linearizability.applies_to(config))
}

fn isolation_of(run: &CheckedRun<'_>, level: IsolationLevel, budget: Budget) -> Verdict<Proof> {
    isolation::judge(run.history, run.events, &Names::new(run.config), level, budget).map(|found| found.proof)
}

fn of_replicas(missing: replicas::Missing) -> Proof {
    Proof { operations: missing.operations, what: missing.what }
}

fn has_reads_of_several(run: &CheckedRun<'_>) -> bool {
    run.operations().iter().any(|operation| matches!(operation.op(), KVSOperation::MGet(_)))
}

/// Checks that each read of several keys returned their values as of one moment.
///
/// Even if each key is linearizable, a read of two keys can see one before and the other after a change of both. This
/// is *read skew* (A5A in Berenson et al., *A Critique of ANSI SQL Isolation Levels*, SIGMOD 1995). So these reads
/// count as atomic here. Reads of single keys are left out, because other checks cover them.
fn snapshot_reads(run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
    if !has_reads_of_several(run) {
        return Verdict::Holds;
    }
    let mut history = RunHistory::new(Semantics { is_atomic: true, evicts: false });
    history.follow(run, |op| matches!(op, KVSOperation::MGet(_)) || op.written().is_some());
    history.judge(budget).map(|found| Proof {
        what: String::from("a read of several keys returned values that never existed at the same time"),
        ..Proof::of(&found)
    })
}
