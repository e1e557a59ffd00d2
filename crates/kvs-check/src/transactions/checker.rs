//! Runs the [phases of an isolation check](super), and combines their results into a verdict for each level.
//!
//! Invalid reads and cycles of dependencies are cheap to find, and can only refute a level. The search for an execution
//! can also confirm a level, but may be expensive. So it runs only for levels that are neither refuted already nor
//! implied by a stronger level that holds.

use alloc::vec::Vec;

use super::anomaly::{IsolationAnomaly, Phenomenon};
use super::dependencies::KnownDependencies;
use super::graph::Graph;
use super::versions::VersionTable;
use super::{IsolationLevel, Transaction, cycles, search};
use crate::{Budget, CheckProgress, Undecided, Verdict};

/// The step limit for checking a weaker isolation level once a stronger one is known to be broken, since that check
/// only adds detail. The limit grows by [`FOLLOW_UP_STEPS_PER_TRANSACTION`] for each transaction.
const FOLLOW_UP_STEPS: u64 = 1_000_000;
const FOLLOW_UP_STEPS_PER_TRANSACTION: u64 = 200;

/// The result of [`analyze`]: the anomalies in a history, and a verdict for each isolation level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IsolationFindings {
    /// One example of each kind of anomaly that was found, including kinds that the requested level allows. Sorted by
    /// the weakest level that forbids them.
    pub anomalies: Vec<IsolationAnomaly>,
    /// The verdicts on the levels that the requested one implies, weakest first. The last is the requested level.
    pub levels: Vec<(IsolationLevel, Verdict<()>)>,
}

impl IsolationFindings {
    /// Returns the verdict on the requested level, with the first anomaly that it forbids.
    pub fn verdict(&self) -> Verdict<&IsolationAnomaly> {
        let Some((level, verdict)) = self.levels.last() else {
            return Verdict::Undecided(Undecided::Unknown);
        };
        match (self.anomalies.iter().find(|anomaly| level.forbids(anomaly)), verdict) {
            (Some(anomaly), _) => Verdict::Broken(anomaly),
            (None, Verdict::Holds) => Verdict::Holds,
            (None, Verdict::Undecided(why)) => Verdict::Undecided(*why),
            (None, Verdict::Broken(())) => Verdict::Undecided(Undecided::Unknown),
        }
    }
}

/// Checks whether the transactions satisfy one isolation level. When they do, this is faster than [`analyze`].
pub fn check(transactions: &[Transaction], level: IsolationLevel, budget: Budget) -> Verdict<IsolationAnomaly> {
    let checker = IsolationChecker::new(transactions, level);
    if !checker.is_broken(level)
        && let Some(graph) = checker.sorted_graph(level)
    {
        let verdict = checker.search(level, graph, budget, &mut |_| {});
        if !verdict.is_broken() {
            return verdict;
        }
    }

    // The level is broken. The full analysis picks the anomaly that breaks the weakest level.
    analyze(transactions, level, budget, &mut |_| {})
        .verdict()
        .map(Clone::clone)
}

/// Finds the anomalies of a history, and judges `level` and all levels that it implies.
///
/// The search for each level gets the whole budget, and reports its progress to `watch`. Once a level is known to be
/// broken, the searches for weaker levels are limited in proportion to the length of the history.
pub fn analyze(
    transactions: &[Transaction],
    level: IsolationLevel,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
) -> IsolationFindings {
    let strongest = IsolationLevel::StrictSerializable;
    let mut checker = IsolationChecker::new(transactions, strongest);

    // The graph of the strongest level has all dependencies. If it has no cycle, no other graph has one.
    let mut graph = checker.sorted_graph(strongest);
    if graph.is_none() {
        checker.record_cycles();
    }
    // The graph can only be reused for the level that it was built for.
    if level != strongest {
        graph = None;
    }
    let mut levels = checker.judge_levels(level, graph, budget, watch);

    // An anomaly found at a weak level also breaks the stronger levels whose searches were undecided.
    let anomalies = checker.sorted_anomalies();
    for (level, verdict) in &mut levels {
        if anomalies.iter().any(|anomaly| level.forbids(anomaly)) {
            *verdict = Verdict::Broken(());
        }
    }
    IsolationFindings { anomalies, levels }
}

fn follow_up_budget(budget: Budget, transactions: usize) -> Budget {
    let limit = FOLLOW_UP_STEPS + FOLLOW_UP_STEPS_PER_TRANSACTION * transactions as u64;
    Budget {
        steps: budget.steps.min(limit),
        ..budget
    }
}

/// An acyclic graph, with a topological order of its nodes.
struct SortedGraph {
    graph: Graph,
    order: Vec<u32>,
}

/// The state of an isolation check: a history's versions and dependencies, and the anomalies found so far.
struct IsolationChecker<'a> {
    versions: VersionTable<'a>,
    dependencies: KnownDependencies,
    /// The anomalies that reads and cycles show without a search.
    anomalies: Vec<IsolationAnomaly>,
    /// The anomalies that only a search has revealed.
    search_anomalies: Vec<IsolationAnomaly>,
}

impl<'a> IsolationChecker<'a> {
    /// Matches reads with writes, and derives the dependencies.
    ///
    /// `level` only matters if it is read uncommitted, which [treats transactions without a reply
    /// differently](Self::judge_read_uncommitted). A checker that was created for any other level works for all the
    /// others.
    fn new(transactions: &'a [Transaction], level: IsolationLevel) -> Self {
        let mut anomalies = Vec::new();
        let reads_uncommitted = level == IsolationLevel::ReadUncommitted;
        let versions = VersionTable::new(transactions, reads_uncommitted, &mut anomalies);
        let dependencies = KnownDependencies::new(&versions, &mut anomalies);
        if anomalies.iter().any(|anomaly| anomaly.kind == Phenomenon::Invented) {
            versions.report_lost_update_of_invented_value(&mut anomalies);
        }

        // The anomalies found above may assume that a transaction committed because its values were read, which is not
        // a valid assumption at read uncommitted. So count them only against read committed and stronger levels, until
        // `judge_read_uncommitted` confirms them.
        if !reads_uncommitted {
            for anomaly in anomalies.iter_mut().filter(|anomaly| anomaly.kind.breaks_every_level()) {
                anomaly.level = IsolationLevel::ReadCommitted;
            }
        }
        Self {
            versions,
            dependencies,
            anomalies,
            search_anomalies: Vec::new(),
        }
    }

    /// Judges `requested` and all levels that it implies, and records the anomalies that this reveals. Returns the
    /// verdicts, weakest level first. `requested_graph` is the graph of `requested`, if the caller already has it.
    fn judge_levels(
        &mut self,
        requested: IsolationLevel,
        mut requested_graph: Option<SortedGraph>,
        mut budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Vec<(IsolationLevel, Verdict<()>)> {
        // Judge read uncommitted first, because any anomaly that breaks it also breaks every other level.
        let read_uncommitted = self.judge_read_uncommitted();

        // Go from strong to weak, since a level that holds settles all levels that it implies.
        let mut verdicts: Vec<(IsolationLevel, Verdict<()>)> = Vec::new();
        let strongest_first = IsolationLevel::ALL.into_iter().rev();
        for level in strongest_first.filter(|level| requested.implies(*level)) {
            // The first iteration is the one for `requested`.
            let prebuilt_graph = requested_graph.take();
            let is_implied = verdicts
                .iter()
                .any(|(stronger, verdict)| stronger.implies(level) && *verdict == Verdict::Holds);
            let verdict = if self.is_broken(level) {
                Verdict::Broken(())
            } else if is_implied {
                Verdict::Holds
            } else if level == IsolationLevel::ReadUncommitted {
                read_uncommitted.clone()
            } else if let Some(graph) = prebuilt_graph.or_else(|| self.sorted_graph(level)) {
                match self.search(level, graph, budget, watch) {
                    Verdict::Broken(anomaly) => {
                        self.add_search_anomaly(level, anomaly);
                        Verdict::Broken(())
                    }
                    Verdict::Holds => Verdict::Holds,
                    Verdict::Undecided(why) => Verdict::Undecided(why),
                }
            } else {
                Verdict::Undecided(Undecided::Unknown)
            };

            if verdict.is_broken() {
                budget = follow_up_budget(budget, self.versions.transactions.len());
            }
            verdicts.insert(0, (level, verdict));
        }
        verdicts
    }

    /// Whether a read or a cycle is known to violate `level`.
    fn is_broken(&self, level: IsolationLevel) -> bool {
        self.anomalies.iter().any(|anomaly| level.forbids(anomaly))
    }

    /// Builds and sorts the graph of a level. Returns None if the graph has a cycle.
    fn sorted_graph(&self, level: IsolationLevel) -> Option<SortedGraph> {
        let graph = Graph::new(&self.dependencies, level);
        let order = graph.topological_order(&self.versions)?;
        Some(SortedGraph { graph, order })
    }

    /// Searches for an execution at `level` that explains all replies.
    fn search(
        &self,
        level: IsolationLevel,
        SortedGraph { graph, order }: SortedGraph,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Verdict<IsolationAnomaly> {
        let verdict = match level {
            // This level doesn't restrict which version a read sees, so an acyclic graph is enough.
            IsolationLevel::ReadUncommitted => Verdict::Holds,
            _ => search::run(&self.versions, level, graph, order, budget, watch),
        };
        match verdict {
            Verdict::Holds if self.versions.is_ambiguous => Verdict::Undecided(Undecided::Ambiguous),
            verdict => verdict,
        }
    }

    /// Records the anomaly that the search for `level` has found.
    ///
    /// To avoid reporting one problem twice, this drops known anomalies of stronger levels that most likely have the
    /// same cause. Such an anomaly is dropped if a search found it, if it is of the same kind as the new one, or if
    /// only strict serializability forbids it.
    fn add_search_anomaly(&mut self, level: IsolationLevel, anomaly: IsolationAnomaly) {
        self.anomalies.retain(|known| {
            let is_related = known.kind == anomaly.kind || known.level == IsolationLevel::StrictSerializable;
            !(is_related && known.level.implies(level))
        });
        self.search_anomalies.retain(|known| !known.level.implies(level));
        self.search_anomalies.push(anomaly);
    }

    /// Returns all anomalies, sorted by the weakest level that forbids them.
    fn sorted_anomalies(&self) -> Vec<IsolationAnomaly> {
        let mut sorted = Vec::new();
        for level in IsolationLevel::ALL {
            let all = self.anomalies.iter().chain(&self.search_anomalies);
            sorted.extend(all.filter(|anomaly| anomaly.level == level).cloned());
        }
        sorted
    }

    /// Records example cycles for each level whose graph has any.
    fn record_cycles(&mut self) {
        for level in IsolationLevel::ALL {
            let is_broken = self.is_broken(level);
            // For a level that is already broken, the code below only keeps cycles whose `usual_level` is that level.
            // Strict serializability has no such cycles, so skip it.
            if is_broken && level == IsolationLevel::StrictSerializable {
                continue;
            }

            // A cycle may include a transaction that we assume has committed because its values were read. That
            // assumption isn't valid at read uncommitted, so report the cycle against read committed, and let
            // `judge_read_uncommitted` decide the weaker level.
            let reported_level = if level == IsolationLevel::ReadUncommitted {
                IsolationLevel::ReadCommitted
            } else {
                level
            };
            let found = cycles::find(&Graph::new(&self.dependencies, level), level, reported_level);

            // Keep a cycle if this is the weakest level that forbids its kind. Keep other cycles only if nothing else
            // shows that the level is broken.
            let is_typical = |anomaly: &IsolationAnomaly| anomaly.kind.usual_level() == level;
            let needs_any = !is_broken && !found.iter().any(is_typical);
            for anomaly in found {
                let is_new = !self
                    .anomalies
                    .iter()
                    .any(|known| known.kind == anomaly.kind && reported_level.forbids(known));
                if is_new && (needs_any || is_typical(&anomaly)) {
                    self.anomalies.push(anomaly);
                }
            }
        }
    }

    /// Judges read uncommitted, and records the anomalies that break even this weakest level.
    ///
    /// This level needs a separate analysis, because here, a transaction without a reply may have been rolled back even
    /// though others have read its values.
    fn judge_read_uncommitted(&mut self) -> Verdict<()> {
        let may_be_broken = self.anomalies.iter().any(|anomaly| anomaly.kind.breaks_every_level());
        if !may_be_broken && !self.versions.is_ambiguous {
            return Verdict::Holds;
        }

        let level = IsolationLevel::ReadUncommitted;
        let weak = IsolationChecker::new(self.versions.transactions, level);
        let cycles = cycles::find(&Graph::new(&weak.dependencies, level), level, level);
        let mut verdict = if weak.versions.is_ambiguous {
            Verdict::Undecided(Undecided::Ambiguous)
        } else {
            Verdict::Holds
        };
        for anomaly in weak
            .anomalies
            .into_iter()
            .chain(cycles)
            .filter(|anomaly| anomaly.level == level)
        {
            self.anomalies.retain(|known| known.kind != anomaly.kind);
            self.anomalies.push(anomaly);
            verdict = Verdict::Broken(());
        }
        verdict
    }
}
