//! The complete test of a reader's lattice against the checks of its scene: [`LatticeModel::judge`].
//!
//! The [exhaustive](super::exhaustive) test comes first, but only covers a few updates. A lattice that passes it then
//! becomes the value type of a simulated gossip store, where it has to survive longer, random runs with network faults.

use kvs_process::model::Law;
use kvs_process::store::{ClusterConfig, Fault, StoreInfo};
use kvs_search::explore::{CheckTarget, Counterexample, Style, Tally};
use kvs_search::search::Search;
use kvs_sim::schedule::LatticeCheck;

use super::{LatticeFailure, LatticeModel, LatticeVerdict};
use crate::lattice_store::{CHECK_METHOD, LatticeType, RETRACTION};

/// The budget for the random runs, in [operations of the interpreter](kvs_interpreter::Lattice::work). It lasts about a
/// second.
const RANDOM_WORK: u64 = 3_000_000;
/// The maximum number of random runs, not counting the long run at the end. Simulating them takes about a second, even
/// if the reader's code is fast.
const RANDOM_RUNS_MAX: u64 = 40;

/// The result of a lattice's complete test.
pub(crate) enum Judgment {
    /// The verdict says everything.
    Final(LatticeVerdict),
    /// A random run of the gossip store fails. The verdict only says which checks have passed.
    FailsInStore {
        verdict: LatticeVerdict,
        store: Box<ClusterConfig>,
        run: Box<Counterexample>,
    },
}

impl LatticeModel {
    /// Returns a gossip store that holds this lattice, with one server and one client for each replica of the scene.
    pub(crate) fn gossip_config(&self) -> Result<ClusterConfig, kvs_interpreter::Error> {
        let lattice_type = LatticeType::new(self.table.code.clone(), self.scene.checks.clone());
        let mut config = lattice_type
            .store(StoreInfo::named("lattice"))?
            .with_plain_names()
            .config();
        config.servers = u32::try_from(self.replicas().len()).unwrap_or(u32::MAX);
        config.clients = config.servers;
        Ok(config)
    }

    /// Tests the lattice, first on all short runs and then on random ones.
    pub(crate) fn judge(&mut self) -> Result<Judgment, kvs_interpreter::Error> {
        let mut verdict = self.judge_short_runs();
        // Skip the random runs if a short run has failed. Also skip them if `merge` breaks a law that the scene doesn't
        // require, because the replicas might then gossip forever.
        if verdict.counterexample.is_some() || verdict.breaks_other_law {
            return Ok(Judgment::Final(verdict));
        }

        let config = self.gossip_config()?;
        let mut tally = Tally::default();
        let failure = self.search_random_runs(&config, &mut tally);
        verdict.random_runs = tally.runs;
        verdict.is_cut_short |= tally.cut_short > 0;
        let Some(counterexample) = failure else {
            return Ok(Judgment::Final(self.check_nontrivial(verdict, &config)));
        };

        match self.failed_check(&counterexample) {
            Some(index) => verdict.passed = index,
            // The scene doesn't require this law, so the code still passes.
            None if breaks_law(&counterexample) => {
                return Ok(Judgment::Final(LatticeVerdict {
                    breaks_other_law: true,
                    ..verdict
                }));
            }
            // Any other failure, such as a panic, fails all checks.
            None => verdict.passed = 0,
        }
        Ok(Judgment::FailsInStore {
            verdict,
            store: Box::new(config),
            run: Box::new(counterexample),
        })
    }

    /// Returns the first random run that fails, and counts the runs before it in `tally`.
    fn search_random_runs(&self, config: &ClusterConfig, tally: &mut Tally) -> Option<Counterexample> {
        let fixed_options = ["clients"];
        let mut hunt = Search::new(config.clone(), CheckTarget::Claims, &fixed_options).settings;
        // The book's lattices keep a counter per server, and would break if a server lost its own count.
        hunt.faults = hunt.faults.without(&[Fault::Crash, Fault::Wipe]);
        hunt.work_limit = LatticeType::from_config(config).map(|lattice| lattice.work_limit());

        let budget = self.table.code.work() + RANDOM_WORK;
        let seeds = (1..=RANDOM_RUNS_MAX).take_while(|_| self.table.code.work() < budget);
        // The last run has hundreds of updates, to catch counters that overflow.
        let mut runs = seeds.map(|seed| (seed, None)).chain([(1, Some(Style::Long))]);
        runs.find_map(|(seed, style)| {
            hunt.style = style;
            hunt.run_for_safety(seed, tally)
        })
    }

    /// Returns the index of the scene's check that a run fails.
    fn failed_check(&self, counterexample: &Counterexample) -> Option<usize> {
        let name = counterexample.violation.name();
        self.scene.checks.iter().position(|check| match check {
            LatticeCheck::Commutative => name == Law::Commutativity.name(),
            LatticeCheck::Idempotent => name == Law::Idempotence.name(),
            LatticeCheck::Associative => name == Law::Associativity.name(),
            LatticeCheck::Inflationary => name == Law::Inflation.name(),
            LatticeCheck::Convergent => counterexample.violation.property.guarantee().is_some(),
            LatticeCheck::Nontrivial => false,
            LatticeCheck::Monotonic => name == RETRACTION,
            LatticeCheck::Method { .. } => name == CHECK_METHOD,
        })
    }

    /// Applies the scene's [`Nontrivial`](LatticeCheck::Nontrivial) check, if it has one: the lattice's `answer` method
    /// must give an answer in some states, but not in all. Without this check, code that never answers would pass,
    /// since it never takes an answer back.
    fn check_nontrivial(&self, verdict: LatticeVerdict, config: &ClusterConfig) -> LatticeVerdict {
        let Some(passed) = self
            .scene
            .checks
            .iter()
            .position(|check| *check == LatticeCheck::Nontrivial)
        else {
            return verdict;
        };

        // Count the states of both the short runs and the random runs.
        let lattice_type = LatticeType::from_config(config);
        let has_seen_answered = self.answers.values().any(Option::is_some)
            || lattice_type.as_deref().is_some_and(LatticeType::has_seen_answered);
        let has_seen_unanswered = self.answers.values().any(Option::is_none)
            || lattice_type.as_deref().is_some_and(LatticeType::has_seen_unanswered);
        let headline = if !has_seen_answered {
            "**No state that the search reached gets a yes.**"
        } else if !has_seen_unanswered {
            "**Every state that the search reached gets a yes,** even the empty one."
        } else {
            return verdict;
        };
        let failure = LatticeFailure {
            headline: headline.into(),
            moves: Vec::new(),
            panic: None,
        };
        LatticeVerdict {
            passed,
            counterexample: Some(failure),
            ..verdict
        }
    }
}

/// Whether a run violates convergence or an algebraic law, as opposed to a panic, for example.
fn breaks_law(counterexample: &Counterexample) -> bool {
    let laws = [Law::Commutativity, Law::Idempotence, Law::Associativity, Law::Inflation];
    counterexample.violation.property.guarantee().is_some()
        || laws.map(Law::name).contains(&counterexample.violation.name())
}
