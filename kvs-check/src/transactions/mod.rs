//! Judges histories of transactions: which isolation levels they have, and which anomalies break the others.
//!
//! The check has three steps.
//!
//! 1. **Reads.** Each read is matched with the writes that it may have seen. This finds aborted, intermediate and
//!    invented values, and lists that contradict each other.
//! 2. **Cycles.** One transaction overwrites what another one wrote, reads it, or reads what the other one then
//!    changes. The kinds of dependencies in a cycle tell which levels forbid it: Adya, Liskov and O'Neil, *Generalized
//!    Isolation Level Definitions*, ICDE 2000; Cerone and Gotsman, *Analysing Snapshot Isolation*, PODC 2016. The order
//!    of a key's versions comes from lists, as in Kingsbury and Alvaro, *Elle*, VLDB 2020, or from timestamps.
//! 3. **Search.** No cycle is no proof yet: the order of versions may be unknown, and several transactions may have
//!    written the value that a read returned. A level holds only if the search finds an execution, and replays it.
//!
//! The first two steps take time in proportion to the history. The third is NP-complete, so it has a [`Budget`].
//!
//! ```
//! use kvs_check::Budget;
//! use kvs_check::transactions::{CommitStatus, IsolationLevel, MicroOp, Phenomenon, Transaction, check};
//!
//! // Each transaction finds the other one's key empty, and writes its own.
//! let history = [(0, 1), (1, 0)].map(|(own, other)| Transaction {
//!     began: own,
//!     outcome: CommitStatus::Committed { ended: 2 + own },
//!     timestamp: None,
//!     requests: vec![
//!         MicroOp::Read { key: other, value: None, timestamp: None },
//!         MicroOp::Write { key: own, value: Some(7) },
//!     ],
//! });
//! assert!(!check(&history, IsolationLevel::Snapshot, Budget::LIVE).is_broken());
//! let verdict = check(&history, IsolationLevel::Serializable, Budget::LIVE);
//! assert_eq!(verdict.map(|anomaly| anomaly.kind), kvs_check::Verdict::Broken(Phenomenon::WriteSkew));
//! ```

mod anomaly;
mod cycles;
mod dependencies;
mod graph;
mod groups;
mod level;
mod lists;
mod paths;
mod search;
mod versions;

use alloc::vec::Vec;

pub use anomaly::{CycleStep, Dependency, IsolationAnomaly, Phenomenon};
pub use level::IsolationLevel;

use self::dependencies::Dependencies;
use self::graph::Graph;
use self::versions::Versions;
use crate::{Budget, CheckProgress, Undecided, Verdict};

/// A transaction as its client saw it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// When it began, in any unit. It follows in real time on the transactions that ended at a smaller number.
    pub began: u32,
    /// Whether it took effect.
    pub outcome: CommitStatus,
    /// Its commit timestamp, if the store names one. Timestamps give the order of a register's versions.
    pub timestamp: Option<u64>,
    /// Its requests, in order, without the reads whose result is unknown.
    pub requests: Vec<MicroOp>,
}

/// Whether a transaction took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitStatus {
    /// It did.
    Committed {
        /// When its client got the reply, in the unit of [`Transaction::began`].
        ended: u32,
    },
    /// It did not. Its reads are not judged.
    Aborted,
    /// It may take effect at any time after it began, or never. Its reads of registers are judged if it did.
    Unknown,
}

/// A request of a transaction. A key holds either a register or a list. Keys should be numbered from 0: a gap costs
/// memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MicroOp {
    /// Sets a register.
    Write {
        /// The key.
        key: u32,
        /// The value. None deletes the key.
        value: Option<u32>,
    },
    /// Reads a register, or finds that a list doesn't exist yet.
    Read {
        /// The key.
        key: u32,
        /// The value. None: the key had none.
        value: Option<u32>,
        /// The commit timestamp of this version, if the store names it.
        timestamp: Option<u64>,
    },
    /// Appends a value to a list.
    Append {
        /// The key.
        key: u32,
        /// The value.
        value: u32,
    },
    /// Reads a list.
    ReadList {
        /// The key.
        key: u32,
        /// The values, the oldest first.
        values: Vec<u32>,
    },
}

impl Transaction {
    /// Returns when its client learned that it had committed.
    fn ended(&self) -> Option<u32> {
        if let CommitStatus::Committed { ended } = self.outcome { Some(ended) } else { None }
    }
}

impl MicroOp {
    /// Returns the key.
    pub fn key(&self) -> u32 {
        let (Self::Write { key, .. } | Self::Read { key, .. } | Self::Append { key, .. } | Self::ReadList { key, .. }) =
            self;
        *key
    }
}

/// What [`analyze`] found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Findings {
    /// An example of each kind of anomaly that was found, also of those that the requested level allows. Those that
    /// weak levels forbid come first.
    pub anomalies: Vec<IsolationAnomaly>,
    /// The verdicts on the levels that the requested one implies, weakest first. The last is the requested level.
    pub levels: Vec<(IsolationLevel, Verdict<()>)>,
}

impl Findings {
    /// Returns the verdict on the requested level, with the first anomaly that it forbids.
    pub fn verdict(&self) -> Verdict<&IsolationAnomaly> {
        let Some((level, verdict)) = self.levels.last() else { return Verdict::Undecided(Undecided::Unknown) };
        match (self.anomalies.iter().find(|anomaly| level.forbids(anomaly)), verdict) {
            (Some(anomaly), _) => Verdict::Broken(anomaly),
            (None, Verdict::Holds) => Verdict::Holds,
            (None, Verdict::Undecided(why)) => Verdict::Undecided(*why),
            (None, Verdict::Broken(())) => Verdict::Undecided(Undecided::Unknown),
        }
    }
}

/// Checks one level. If it holds, this is faster than [`analyze`].
pub fn check(transactions: &[Transaction], level: IsolationLevel, budget: Budget) -> Verdict<IsolationAnomaly> {
    let checker = Checker::new(transactions, level);
    if !checker.anomalies.iter().any(|anomaly| level.forbids(anomaly))
        && let Some((graph, order)) = checker.ordered(level)
    {
        let verdict = checker.search(level, graph, order, budget, &mut |_| {});
        if !verdict.is_broken() {
            return verdict;
        }
    }
    analyze(transactions, level, budget, &mut |_| {}).verdict().map(Clone::clone)
}

/// Finds the anomalies of a history, and judges a level and all that it implies.
///
/// The search for each level has the whole budget, and tells `watch` how far it is. Once the requested level is known
/// to be broken, the searches for weaker ones get only steps in proportion to the history.
pub fn analyze(
    transactions: &[Transaction],
    level: IsolationLevel,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
) -> Findings {
    use IsolationLevel::{ReadUncommitted, StrictSerializable};
    let mut checker = Checker::new(transactions, StrictSerializable);
    // The strongest level has all dependencies, so without a cycle there, no level has one.
    let mut strict = checker.ordered(StrictSerializable);
    if strict.is_none() {
        checker.find_cycles();
    }
    let mut uncommitted = Verdict::Holds;
    if checker.versions.is_ambiguous || checker.anomalies.iter().any(|found| found.kind.breaks_every_level()) {
        uncommitted = checker.judge_read_uncommitted();
    }
    let mut levels: Vec<(IsolationLevel, Verdict<()>)> = Vec::new();
    let mut searched: Vec<IsolationAnomaly> = Vec::new();
    for next in IsolationLevel::ALL.into_iter().rev().filter(|next| level.implies(*next)) {
        let ordered = strict.take().filter(|_| next == StrictSerializable);
        let verdict = if checker.anomalies.iter().any(|anomaly| next.forbids(anomaly)) {
            Verdict::Broken(())
        } else if levels.iter().any(|(stronger, verdict)| stronger.implies(next) && *verdict == Verdict::Holds) {
            Verdict::Holds
        } else if next == ReadUncommitted {
            uncommitted.clone()
        } else {
            let is_decided = levels.iter().any(|(_, verdict)| verdict.is_broken());
            let most = if is_decided { 1_000_000 + 200 * transactions.len() as u64 } else { u64::MAX };
            let budget = Budget { steps: budget.steps.min(most), ..budget };
            let ordered = ordered.or_else(|| checker.ordered(next));
            let verdict = ordered.map(|(graph, order)| checker.search(next, graph, order, budget, watch));
            verdict.unwrap_or(Verdict::Undecided(Undecided::Unknown)).map(|anomaly| {
                // The stronger level most likely failed for the same reason.
                searched.retain(|known| !known.level.implies(next));
                checker.anomalies.retain(|known| {
                    !known.level.implies(next) || (known.kind != anomaly.kind && known.level != StrictSerializable)
                });
                searched.push(anomaly);
            })
        };
        levels.insert(0, (next, verdict));
    }
    checker.anomalies.append(&mut searched);
    let of_level = |level| checker.anomalies.iter().filter(move |anomaly| anomaly.level == level);
    let anomalies: Vec<IsolationAnomaly> = IsolationLevel::ALL.into_iter().flat_map(of_level).cloned().collect();
    for (level, verdict) in &mut levels {
        if anomalies.iter().any(|anomaly| level.forbids(anomaly)) {
            *verdict = Verdict::Broken(());
        }
    }
    Findings { anomalies, levels }
}

/// What a history shows without a search.
struct Checker<'a> {
    versions: Versions<'a>,
    dependencies: Dependencies,
    anomalies: Vec<IsolationAnomaly>,
}

impl<'a> Checker<'a> {
    /// Matches reads with writes. The result serves `level` and all levels from read committed up to it.
    fn new(transactions: &'a [Transaction], level: IsolationLevel) -> Self {
        let mut anomalies = Vec::new();
        let reads_uncommitted = level == IsolationLevel::ReadUncommitted;
        let versions = Versions::new(transactions, reads_uncommitted, &mut anomalies);
        let dependencies = Dependencies::new(&versions, &mut anomalies);
        if anomalies.iter().any(|anomaly| anomaly.kind == Phenomenon::Invented) {
            versions.report_lost_update_of_unwritten(&mut anomalies);
        }
        if !reads_uncommitted {
            for anomaly in anomalies.iter_mut().filter(|anomaly| anomaly.kind.breaks_every_level()) {
                anomaly.level = IsolationLevel::ReadCommitted;
            }
        }
        Self { versions, dependencies, anomalies }
    }

    /// Returns the graph of a level with an order of its nodes. None if it has a cycle.
    fn ordered(&self, level: IsolationLevel) -> Option<(Graph, Vec<u32>)> {
        let graph = Graph::new(&self.dependencies, level);
        let order = graph.order(&self.versions)?;
        Some((graph, order))
    }

    fn search(
        &self,
        level: IsolationLevel,
        graph: Graph,
        order: Vec<u32>,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Verdict<IsolationAnomaly> {
        let verdict = match level {
            IsolationLevel::ReadUncommitted => Verdict::Holds,
            _ => search::run(&self.versions, level, graph, order, budget, watch),
        };
        match verdict {
            Verdict::Holds if self.versions.is_ambiguous => Verdict::Undecided(Undecided::Ambiguous),
            verdict => verdict,
        }
    }

    /// Adds a cycle for each level that has one, and one of each kind that is found on the way.
    fn find_cycles(&mut self) {
        for level in IsolationLevel::ALL {
            let is_broken = self.anomalies.iter().any(|anomaly| level.forbids(anomaly));
            if is_broken && level == IsolationLevel::StrictSerializable {
                continue;
            }
            // Whether a cycle of writes breaks the weakest level is for `judge_read_uncommitted` to say.
            let label = if level == IsolationLevel::ReadUncommitted { IsolationLevel::ReadCommitted } else { level };
            let found = cycles::find(&Graph::new(&self.dependencies, level), level, label);
            let is_typical = |anomaly: &IsolationAnomaly| anomaly.kind.usual_level() == level;
            let needs_any = !is_broken && !found.iter().any(is_typical);
            for anomaly in found {
                let is_new = !self.anomalies.iter().any(|known| known.kind == anomaly.kind && label.forbids(known));
                if is_new && (needs_any || is_typical(&anomaly)) {
                    self.anomalies.push(anomaly);
                }
            }
        }
    }

    /// Judges the weakest level, and moves the anomalies that break it there. It needs an analysis of its own: at this
    /// level, a transaction without a reply may have been rolled back although others have read its values.
    fn judge_read_uncommitted(&mut self) -> Verdict<()> {
        let level = IsolationLevel::ReadUncommitted;
        let weak = Checker::new(self.versions.transactions, level);
        let cycles = cycles::find(&Graph::new(&weak.dependencies, level), level, level);
        let mut verdict =
            if weak.versions.is_ambiguous { Verdict::Undecided(Undecided::Ambiguous) } else { Verdict::Holds };
        for anomaly in weak.anomalies.into_iter().chain(cycles).filter(|anomaly| anomaly.level == level) {
            self.anomalies.retain(|known| known.kind != anomaly.kind);
            self.anomalies.push(anomaly);
            verdict = Verdict::Broken(());
        }
        verdict
    }
}

/// Stands for no transaction, node, edge or write.
const NONE: u32 = u32::MAX;

/// Converts the length of a list. Histories that fit into memory have less than 2³¹ transactions, writes and
/// dependencies.
pub(crate) fn count(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(NONE)
}
