//! Judges a run. For every guarantee, it reports whether the guarantee holds, and whether the store claims it.
//!
//! A store *claims* a guarantee until certain faults happen. For example, a store without a disk is durable only until
//! a server crashes. The [`Judge`] passes each guarantee to the module that checks it, and uses the implications
//! between guarantees to skip expensive searches.
//!
//! There are two main entry points. [`Judge::judge`] returns a [`Judgment`] on every guarantee, claimed or not.
//! [`Judge::violation`] only looks for a broken claim, and stops at the first.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_check::causal::{CausalNotion, SessionGuarantee};
use kvs_check::store::Semantics;
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Undecided, Verdict};
use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key, OperationKind, Request};
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{Claim, ClusterConfig, Fault, Guarantee, Names};
use kvs_process::time::Time;

use super::history::RunHistory;
use super::proof::Proof;
use super::replies::WrongRead;
use super::run::CheckedRun;
use super::sessions::SessionChecks;
use super::{Property, Violation, isolation, reads, replicas};
use crate::HistoryEvent;

/// Whether a guarantee holds in a run, and whether the store had promised that it would.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgment {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The store's claim, if it makes one.
    pub claim: Option<Claim>,
    /// The faults in this run that release the store from its claim.
    pub ended_by: SortedSet<Fault>,
    /// Whether the guarantee holds.
    pub verdict: Verdict<Proof>,
}

impl Judgment {
    /// Whether the store has broken its promise: it claims the guarantee, no fault has voided that claim, and yet the
    /// guarantee doesn't hold.
    pub fn is_breach(&self) -> bool {
        self.claim.is_some() && self.ended_by.is_empty() && self.verdict.is_broken()
    }
}

/// Follows a run and judges it incrementally: events that were judged once are not judged again.
#[derive(Clone)]
pub struct Judge {
    claims: Vec<Claim>,
    /// The number of history events that have been passed to the checkers.
    events_read: usize,
    /// The index and the request of the last operation that was called. If a run has another request at that index, it
    /// is not the run that the judge has been following.
    last_call: Option<(usize, Arc<Request>)>,
    /// Whether operations on several keys are atomic. If so, linearizability implies every other guarantee on replies.
    is_atomic: bool,
    /// The history of all calls and returns, with the state of the linearizability check.
    history: RunHistory,
    /// The checks that only depend on each client's own order of operations, and not on real time, such as causal
    /// consistency.
    sessions: SessionChecks,
    initial_map: Arc<ShardMap>,
    /// The keys that clients have written, or have tried to write.
    written_keys: SortedSet<Key>,
    /// The first wrong read of a set or a counter.
    wrong_read: Option<WrongRead>,
    /// The guarantees in `undecided` whose checks ran out of budget.
    out_of_budget: Vec<Guarantee>,
    /// The claimed guarantees that the last call of [`Judge::violation`] could not decide, each with the reason.
    undecided: Vec<(Guarantee, Undecided)>,
}

impl Judge {
    /// Creates a judge for a run that has not begun.
    pub fn new(config: &ClusterConfig) -> Self {
        let initial_map = Arc::new(config.initial_shard_map());
        let is_atomic = config.supports(OperationKind::Command);
        Self {
            claims: config.claims(),
            events_read: 0,
            last_call: None,
            is_atomic,
            history: RunHistory::new(Semantics {
                is_atomic,
                evicts: config.values.evicts(),
            }),
            sessions: SessionChecks::new(config, initial_map.clone()),
            initial_map,
            written_keys: SortedSet::new(),
            wrong_read: None,
            out_of_budget: Vec::new(),
            undecided: Vec::new(),
        }
    }

    /// Judges the run as if the store didn't claim these guarantees.
    pub fn waive(&mut self, is_waived: impl Fn(Guarantee) -> bool) {
        self.claims.retain(|claim| !is_waived(claim.guarantee));
    }

    pub(super) fn claims(&self) -> &[Claim] {
        &self.claims
    }

    /// Returns the store's claim to `guarantee`, along with the faults in this run that void it. Returns `None` if the
    /// store makes no such claim. If it makes several, prefers one that is still in force.
    pub fn claim(&self, run: &CheckedRun<'_>, guarantee: Guarantee) -> Option<(Claim, SortedSet<Fault>)> {
        let faults = self.faults(run);
        let claim = self
            .claims_to(guarantee)
            .min_by_key(|claim| claim.ended_by.intersection(&faults).count())?;
        let ended_by = claim.ended_by.intersection(&faults).copied().collect();
        Some((claim.clone(), ended_by))
    }

    fn claims_to(&self, guarantee: Guarantee) -> impl Iterator<Item = &Claim> {
        self.claims.iter().filter(move |claim| claim.guarantee == guarantee)
    }

    /// Returns the kinds of fault that have occurred in the run, among those that can void a claim.
    pub fn faults(&self, run: &CheckedRun<'_>) -> SortedSet<Fault> {
        run.faults(&self.initial_map)
    }

    /// Whether the store claims a guarantee, and no fault of this run has ended the claim.
    pub fn is_claimed(&self, guarantee: Guarantee, run: &CheckedRun<'_>) -> bool {
        self.claim(run, guarantee)
            .is_some_and(|(_, ended_by)| ended_by.is_empty())
    }

    /// Judges every guarantee that applies to this run, in the order of [`Guarantee::ALL`].
    pub fn judge(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Vec<Judgment> {
        self.follow(run);
        let guarantees = Guarantee::ALL
            .into_iter()
            .filter(|guarantee| guarantee.applies_to(run.config));
        guarantees
            .filter_map(|guarantee| self.judgment(guarantee, run, budget))
            .collect()
    }

    /// Judges one guarantee, whether or not the store claims it. None if it doesn't apply to this run.
    pub fn judge_only(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Option<Judgment> {
        self.follow(run);
        self.judgment(guarantee, run, budget)
    }

    fn judgment(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Option<Judgment> {
        if !can_judge(guarantee, run.config) || has_nothing_to_check(guarantee, run) {
            return None;
        }

        let (claim, ended_by) = self.claim(run, guarantee).unzip();
        let mut ended_by = ended_by.unwrap_or_default();
        let mut verdict = self.thorough_verdict(guarantee, run, budget);
        if guarantee == Guarantee::Durability && !ended_by.is_empty() {
            // A fault only excuses the loss of earlier writes, so `verdict` covers just the writes after the last
            // fault. If one of those is lost, the faults are no excuse, so clear `ended_by`. Otherwise, check again
            // with all writes, so that an excused loss is reported, too.
            if verdict.is_broken() {
                ended_by.clear();
            } else {
                verdict = replicas::durability(run, Time::ZERO, self.written_keys.len());
            }
        }
        Some(Judgment {
            guarantee,
            claim,
            ended_by,
            verdict,
        })
    }

    /// Like [`Self::verdict`], but if the fast check of a causal guarantee finds nothing, also runs the complete check.
    fn thorough_verdict(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
        let verdict = self.verdict(guarantee, run, budget);
        let notion = match guarantee {
            Guarantee::CausalConsistency => CausalNotion::Consistency,
            Guarantee::CausalConvergence => CausalNotion::Convergence,
            Guarantee::CausalMemory => CausalNotion::Memory,
            _ => return verdict,
        };
        if verdict != Verdict::Holds || !self.sessions.supports_all_operations {
            return verdict;
        }

        let follows_from_linearizability =
            self.is_atomic && self.verdict(Guarantee::Linearizability, run, budget) == Verdict::Holds;
        if follows_from_linearizability {
            verdict
        } else {
            without_time_limit(run.config, &mut || self.sessions.judge_causal(notion, budget))
        }
    }

    /// Returns the first broken guarantee that the store claims. Claims that a fault has voided are skipped. The
    /// exception is durability, which is still checked for the writes that came after the fault.
    pub fn violation(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Option<Violation> {
        self.follow(run);
        let faults = self.faults(run);
        let claimed: Vec<Guarantee> = self
            .claims
            .iter()
            .filter(|claim| claim.guarantee == Guarantee::Durability || claim.ended_by.is_disjoint(&faults))
            .map(|claim| claim.guarantee)
            .collect();

        self.out_of_budget.clear();
        self.undecided.clear();
        // A guarantee needs no check of its own if a stronger guarantee holds.
        let mut implied: SortedSet<Guarantee> = SortedSet::new();
        for guarantee in claimed {
            if implied.contains(&guarantee) {
                continue;
            }
            match self.verdict(guarantee, run, budget) {
                Verdict::Broken(proof) => return Some(Violation::from_proof(Property::Claim(guarantee), proof)),
                Verdict::Holds => implied.extend(guarantee.implied().iter().copied()),
                Verdict::Undecided(why) => {
                    self.undecided.push((guarantee, why));
                    if why.is_out_of_budget() {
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
    pub fn undecided(&self) -> &[(Guarantee, Undecided)] {
        &self.undecided
    }

    /// Judges one guarantee. Call [`follow`](Self::follow) first, so that the judge has read all events of the run.
    pub fn verdict(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
        // These checks ask the servers for their values, which may hang. All others only look at the history.
        if matches!(guarantee, Guarantee::Convergence | Guarantee::Durability) {
            return self.run_checker(guarantee, run, budget);
        }
        without_time_limit(run.config, &mut || self.run_checker(guarantee, run, budget))
    }

    fn run_checker(&mut self, guarantee: Guarantee, run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
        if let Some(verdict) = self.verdict_from_linearizability(guarantee, budget) {
            return verdict;
        }
        match guarantee {
            Guarantee::Linearizability => self.history.judge(budget).map(|found| Proof::not_linearizable(&found)),
            Guarantee::SnapshotReads => judge_snapshot_reads(run, budget),
            Guarantee::SequentialConsistency => self.judge_sequential(run, budget),
            Guarantee::CausalConvergence => self.sessions.find_causal_violation(CausalNotion::Convergence, budget),
            Guarantee::CausalConsistency => self.sessions.find_causal_violation(CausalNotion::Consistency, budget),
            Guarantee::CausalMemory => self.sessions.find_causal_violation(CausalNotion::Memory, budget),
            Guarantee::ReadYourWrites => self.sessions.judge_session(SessionGuarantee::ReadYourWrites),
            Guarantee::MonotonicReads => self.sessions.judge_session(SessionGuarantee::MonotonicReads),
            Guarantee::MonotonicWrites => self.sessions.judge_session(SessionGuarantee::MonotonicWrites),
            Guarantee::WritesFollowReads => self.sessions.judge_session(SessionGuarantee::WritesFollowReads),
            Guarantee::Replies => self
                .wrong_read
                .as_ref()
                .map(WrongRead::proof)
                .map_or(Verdict::Holds, Verdict::Broken),
            Guarantee::StrictSerializability => judge_isolation_level(run, IsolationLevel::StrictSerializable, budget),
            Guarantee::SnapshotIsolation => judge_isolation_level(run, IsolationLevel::StrongSnapshot, budget),
            Guarantee::ReadCommitted => judge_isolation_level(run, IsolationLevel::ReadCommitted, budget),
            Guarantee::Convergence if !run.config.has_comparable_replicas() => reads::convergence(run),
            Guarantee::Convergence => replicas::convergence(run, self.excused_until(run)),
            Guarantee::Durability => replicas::durability(run, self.excused_until(run), self.written_keys.len()),
        }
    }

    /// Tries to decide `guarantee` by checking linearizability, if linearizability implies it. Returns `None` if
    /// `guarantee` needs its own check.
    ///
    /// For a store with atomic operations, this just saves work. But if the run has operations that [`SessionChecks`]
    /// can't model, such as compare-and-set, no other check is available. The verdict is then undecided unless the run
    /// is linearizable.
    fn verdict_from_linearizability(&mut self, guarantee: Guarantee, budget: Budget) -> Option<Verdict<Proof>> {
        let is_implied = Guarantee::Linearizability.implied().contains(&guarantee)
            || (self.is_atomic && guarantee == Guarantee::SnapshotReads);
        let has_own_check = self.sessions.supports_all_operations;
        if !is_implied || (has_own_check && !self.is_atomic) {
            return None;
        }

        match self.history.judge(budget) {
            Verdict::Holds => Some(Verdict::Holds),
            _ if has_own_check => None,
            _ => Some(Verdict::Undecided(Undecided::Unknown)),
        }
    }

    /// Returns the time until which faults excuse lost writes. A write that is called from then on must be durable.
    fn excused_until(&self, run: &CheckedRun<'_>) -> Time {
        self.claims_to(Guarantee::Durability)
            .map(|claim| run.losses_excused_until(&claim.ended_by, &self.initial_map))
            .min()
            .unwrap_or(Time::ZERO)
    }

    /// Judges sequential consistency. This is the most expensive search, so cheaper checks come first. A linearizable
    /// run is always sequentially consistent, and a run that breaks causal convergence or causal memory never is.
    fn judge_sequential(&mut self, run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
        if self.verdict(Guarantee::Linearizability, run, budget) == Verdict::Holds {
            return Verdict::Holds;
        }
        for guarantee in [Guarantee::CausalConvergence, Guarantee::CausalMemory] {
            if let broken @ Verdict::Broken(_) = self.verdict(guarantee, run, budget) {
                return broken;
            }
        }
        self.sessions.judge_sequential(budget)
    }

    /// Reads the events since the last call. Starts over if this is another run, or an earlier point of the same one.
    pub fn follow(&mut self, run: &CheckedRun<'_>) {
        if !self.is_continued_by(run) {
            *self = Self::new(run.config);
        }

        self.sessions.learn_views(&self.initial_map, run.inputs);
        for event in run.events_so_far().iter().skip(self.events_read) {
            match *event {
                HistoryEvent::Called(index) => {
                    let operation = &run.history.operations()[index];
                    self.last_call = Some((index, operation.request.clone()));
                    self.sessions.on_call(index, operation);
                    if let Some(key) = operation.op().written() {
                        self.written_keys.insert(key.clone());
                    }
                }
                HistoryEvent::Returned(index) => {
                    self.sessions.on_return(index, &run.history.operations()[index]);
                    self.check_reply(run, index);
                }
            }
        }
        self.events_read = run.events;
        self.history.follow(run, |_| true);
    }

    /// Whether `run` begins with the events that the judge has already read.
    fn is_continued_by(&self, run: &CheckedRun<'_>) -> bool {
        if run.events < self.events_read {
            return false;
        }
        let Some((index, request)) = &self.last_call else {
            return true;
        };
        run.operations()
            .get(*index)
            .is_some_and(|operation| Arc::ptr_eq(&operation.request, request))
    }

    /// Checks a reply, if the store holds a set or a counter instead of keys.
    fn check_reply(&mut self, run: &CheckedRun<'_>, index: usize) {
        if self.wrong_read.is_some() || run.config.workload().has_keys() {
            return;
        }
        self.wrong_read = WrongRead::detect(run.config.workload(), run.history.operations(), index)
            .filter(|wrong_read| !wrong_read.is_excused(run.world, run.inputs));
    }
}

/// Returns the durability of a store that states none, but stays linearizable through crashes. Such a store can't
/// forget a confirmed write, because a later read would show that.
pub fn implied_durability(config: &ClusterConfig) -> Option<Claim> {
    let claims = config.claims();
    if config.values.evicts() || claims.iter().any(|claim| claim.guarantee == Guarantee::Durability) {
        return None;
    }
    let linearizable = claims
        .into_iter()
        .find(|claim| claim.guarantee == Guarantee::Linearizability && !claim.ended_by.contains(&Fault::Crash))?;
    Some(Claim {
        guarantee: Guarantee::Durability,
        ..linearizable
    })
}

/// Whether `guarantee` can be judged for this store on request. This covers all guarantees that normally apply, plus
/// convergence if it can be judged from the clients' reads.
pub fn can_judge(guarantee: Guarantee, config: &ClusterConfig) -> bool {
    if guarantee.applies_to(config) {
        return true;
    }
    if guarantee != Guarantee::Convergence {
        return false;
    }

    // Even if the states of replicas can't be compared, the clients' reads of keys show whether they converge.
    let has_independent_replicas = config.shard_size().unwrap_or(config.servers) > 1 && !config.acts_as_one_copy();
    has_independent_replicas && Guarantee::Linearizability.applies_to(config)
}

fn judge_isolation_level(run: &CheckedRun<'_>, level: IsolationLevel, budget: Budget) -> Verdict<Proof> {
    isolation::judge(run.history, run.events, &Names::new(run.config), level, budget).map(|found| found.proof)
}

/// Whether the run lacks the kind of request that `guarantee` is about.
pub fn has_nothing_to_check(guarantee: Guarantee, run: &CheckedRun<'_>) -> bool {
    guarantee == Guarantee::SnapshotReads && !has_multi_key_reads(run)
}

/// Runs a check that calls none of the store's code, so that the store isn't blamed for the time that it takes.
fn without_time_limit(config: &ClusterConfig, check: &mut dyn FnMut() -> Verdict<Proof>) -> Verdict<Proof> {
    let Some(guard) = &config.custom.guard else {
        return check();
    };
    let mut verdict = Verdict::Undecided(Undecided::Unknown);
    guard.without_time_limit(&mut || verdict = check());
    verdict
}

fn has_multi_key_reads(run: &CheckedRun<'_>) -> bool {
    run.operations()
        .iter()
        .any(|operation| matches!(operation.op(), KVSOperation::MGet(_)))
}

/// Checks that each read of several keys returned their values as of one moment.
///
/// Even if each key is linearizable, a read of two keys that both change can return the old value of one and the new
/// value of the other. This is *read skew* (A5A in Berenson et al., *A Critique of ANSI SQL Isolation Levels*, SIGMOD
/// 1995). To detect it, we check linearizability with each multi-key read as one atomic operation. Reads of single keys
/// are left out, because other checks cover them.
fn judge_snapshot_reads(run: &CheckedRun<'_>, budget: Budget) -> Verdict<Proof> {
    if !has_multi_key_reads(run) {
        return Verdict::Holds;
    }
    let mut history = RunHistory::new(Semantics {
        is_atomic: true,
        evicts: false,
    });
    history.follow(run, |op| matches!(op, KVSOperation::MGet(_)) || op.written().is_some());
    history.judge(budget).map(|found| Proof {
        what: String::from("a read of several keys returned values that never existed at the same time"),
        ..Proof::not_linearizable(&found)
    })
}
