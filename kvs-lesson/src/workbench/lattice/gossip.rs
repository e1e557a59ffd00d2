//! Gives the verdict on a value in a scene: by its short runs, and then by the usual search on the real gossip.

use kvs_process::model::Law;
use kvs_process::store::{ClusterConfig, Fault, StoreInfo};
use kvs_sim::explore::{CheckTarget, Counterexample, Style};
use kvs_sim::schedule::LatticeCheck;
use kvs_sim::search::Search;

use super::super::{TaskReply, TestVerdict, Tester};
use super::{LatticeVerdict, Model, exhaustive};
use crate::lattice_store::{COMPLAINT, LatticeType, RETRACTION};
use crate::library::Library;

/// The [work](kvs_interpreter::Lattice::work) after which no further random run begins, and the most runs. Either
/// takes about a second.
const RANDOM_WORK: usize = 3_000_000;
const RANDOM_RUNS: u64 = 40;

impl Model {
    /// Returns the store in which the replicas of the scene keep this value.
    pub(in super::super) fn store(&self) -> Result<ClusterConfig, kvs_interpreter::Error> {
        let of_type = LatticeType::new(self.lattice.code.clone(), self.scene.checks.clone());
        let mut config = of_type.store(StoreInfo::named("lattice"))?.with_plain_names().config();
        config.servers = u32::try_from(self.replicas().len()).unwrap_or(u32::MAX);
        config.clients = config.servers;
        Ok(config)
    }

    /// Gives the verdict. If a run on the real gossip fails, `reply` gets the judgment, and the verdict is that run.
    pub(in super::super) fn judge(&mut self, library: &Library, reply: &mut dyn FnMut(TaskReply)) -> TestVerdict {
        let mut judgment = self.judge_short_runs();
        // Without the laws, gossip would never come to rest.
        if judgment.counterexample.is_some() || judgment.breaks_other_law {
            return TestVerdict::Judged(judgment);
        }
        let config = match self.store() {
            Ok(config) => config,
            Err(error) => return TestVerdict::Error(error),
        };
        let Some(found) = self.search(&config, &mut judgment) else {
            return TestVerdict::Judged(self.with_constant_answer(judgment, &config));
        };
        match self.failed_check(&found) {
            Some(index) => judgment.passed = index,
            None if is_about_a_law(&found) => {
                return TestVerdict::Judged(LatticeVerdict { breaks_other_law: true, ..judgment });
            }
            None => judgment.passed = 0,
        }
        reply(TaskReply::Judged(judgment));
        Tester::of_store(config, library).explain(found, reply)
    }

    /// Returns the first random run that fails, and counts those that pass.
    fn search(&self, config: &ClusterConfig, judgment: &mut LatticeVerdict) -> Option<Counterexample> {
        let mut hunt = Search::new(config.clone(), CheckTarget::Claims, &["clients"]).hunt;
        // The values of the book count by server, so no server may forget its count.
        hunt.faults = hunt.faults.without(&[Fault::Crash, Fault::Wipe]);
        hunt.checks_progress = false;
        let budget = self.lattice.code.work() + RANDOM_WORK;
        let seeds = (1..=RANDOM_RUNS).take_while(|_| self.lattice.code.work() < budget);
        // The last run has hundreds of updates, for a count that overflows.
        let runs = seeds.map(|seed| (seed, None)).chain([(1, Some(Style::Long))]);
        for (seed, style) in runs {
            hunt.style = style;
            if let Some(found) = hunt.run_seen_by(seed, &mut ()) {
                return Some(found);
            }
            judgment.random_runs += 1;
        }
        None
    }

    /// Returns the index of the scene's check that a run fails.
    fn failed_check(&self, found: &Counterexample) -> Option<usize> {
        let name = found.violation.name();
        self.scene.checks.iter().position(|check| match check {
            LatticeCheck::Commutative => name == Law::Commutativity.name(),
            LatticeCheck::Idempotent => name == Law::Idempotence.name(),
            LatticeCheck::Associative => name == Law::Associativity.name(),
            LatticeCheck::Inflationary => name == Law::Inflation.name(),
            LatticeCheck::Convergent => found.violation.property.guarantee().is_some(),
            LatticeCheck::Nontrivial => false,
            LatticeCheck::Monotonic => name == RETRACTION,
            LatticeCheck::Method { .. } => name == COMPLAINT,
        })
    }

    /// Fails a question to which all states give the same answer, if the scene demands otherwise.
    fn with_constant_answer(&self, judgment: LatticeVerdict, config: &ClusterConfig) -> LatticeVerdict {
        let Some(passed) = self.scene.checks.iter().position(|check| *check == LatticeCheck::Nontrivial) else {
            return judgment;
        };
        let has_seen = |has_answer: bool| {
            self.answers.values().any(|answer| answer.is_some() == has_answer)
                || LatticeType::of_store(config).is_some_and(|of_type| of_type.has_seen_answer(has_answer))
        };
        let headline = match (has_seen(true), has_seen(false)) {
            (true, true) => return judgment,
            (false, _) => "**No state that the search reached gets a yes.**",
            (true, false) => "**Every state that the search reached gets a yes,** even the empty one.",
        };
        let found = exhaustive::LatticeFailure { headline: headline.into(), moves: Vec::new(), panic: None };
        LatticeVerdict { passed, counterexample: Some(found), ..judgment }
    }
}

/// Whether a run breaks one of the laws that a scene can demand.
fn is_about_a_law(found: &Counterexample) -> bool {
    let laws = [Law::Commutativity, Law::Idempotence, Law::Associativity, Law::Inflation];
    found.violation.property.guarantee().is_some() || laws.map(Law::name).contains(&found.violation.name())
}
