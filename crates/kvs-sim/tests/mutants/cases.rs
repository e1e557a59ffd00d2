//! The configurations in which each mutant runs.

use kvs_search::explore::Counterexample;

use super::{MUTANTS, Mutant, Setting};
use crate::rig::{Coverage, Variety, simulate};

/// A mutant in one configuration.
pub(super) struct Case {
    pub(super) mutant: &'static Mutant,
    /// The options, with the safety option still on.
    pub(super) options: Vec<Setting>,
    /// The seed of a run that detects the mutant.
    pub(super) known_seed: u64,
}

impl Mutant {
    /// Multi-Paxos has two cases: with separate roles, and with all roles on each server. Other stores have one.
    fn cases(&'static self) -> Vec<Case> {
        let mut configurations = vec![self.under.to_vec()];
        if self.kind == "linearizable" {
            configurations.push([self.under, &[("roles", "together")]].concat());
        }
        assert_eq!(self.seeds.len(), configurations.len(), "{}: one seed per case", self.id);

        configurations
            .into_iter()
            .zip(self.seeds)
            .map(|(options, &known_seed)| Case {
                mutant: self,
                options,
                known_seed,
            })
            .collect()
    }

    /// Makes one random run, and returns it if it breaks an invariant or a guarantee.
    pub(super) fn counterexample(&self, options: &[Setting], seed: u64) -> Option<Box<Counterexample>> {
        let mix = (self.mix, Variety::Usual);
        simulate(self.kind, seed, options, mix, |usual| usual, &mut Coverage::default()).err()
    }
}

/// Returns the cases of all mutants, or of those whose ID contains `KVS_MUTANT`.
pub(super) fn cases() -> Vec<Case> {
    let filter = std::env::var("KVS_MUTANT").unwrap_or_default();
    MUTANTS
        .into_iter()
        .flatten()
        .filter(|mutant| mutant.id.contains(&filter))
        .flat_map(Mutant::cases)
        .collect()
}
