//! Gives some runs other values of the options that a store has [marked](OptionSpec::varied) for this.

use alloc::borrow::Cow;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::options::OptionSpec;

use super::{Counterexample, Random, RandomRuns};
use crate::explore::{RunCheck, first_found, without_needless_inputs};

/// From seed 1 on, this many seeds use the store as it is, then as many vary it, and so on. So a mistake that is easy
/// to find is reported with the options that the user knows.
const SEEDS_PER_TURN: u64 = 100;

impl RandomRuns {
    /// Lets the search vary the marked options of its store, except for those that the user has set.
    #[must_use]
    pub fn varying_all_but(mut self, set_by_user: &[&str]) -> Self {
        let config = &self.config;
        let is_free = |option: &&OptionSpec| {
            !option.varied.is_empty()
                && config.has_effect(option)
                && !set_by_user.iter().any(|name| name.eq_ignore_ascii_case(option.name))
        };
        self.varied = config.options().map(|(option, _)| option).filter(is_free).collect();
        self
    }

    /// Returns the search with the options that the runs of this seed have.
    pub fn with_options_of(&self, seed: u64) -> Cow<'_, Self> {
        let varies_options = !self.varied.is_empty() && !(seed.saturating_sub(1) / SEEDS_PER_TURN).is_multiple_of(2);
        if !varies_options && self.sizes.is_empty() {
            return Cow::Borrowed(self);
        }
        // The run itself draws from the stream of `seed`.
        let mut random = Random::new(seed.reverse_bits());
        let mut hunt = self.clone();
        if let Some(&servers) = random.choose(&self.sizes)
            && random.one_in(2)
        {
            hunt.config = self.config.with_servers(servers).unwrap_or(hunt.config);
        }
        for option in self.varied.iter().filter(|_| varies_options) {
            if random.one_in(4) {
                continue;
            }
            let mut config = hunt.config.clone();
            // A value need not fit the other options.
            if config.set(option.name, random.pick(option.varied, "")).is_ok() && config.validate().is_ok() {
                hunt.config = config;
            }
        }
        Cow::Owned(hunt)
    }

    /// Gives a run the store's own value of each varied option that its violation of safety doesn't depend on.
    pub(crate) fn with_own_options(&self, mut found: Counterexample) -> Counterexample {
        let varied = found.recording.config.clone();
        for option in &self.varied {
            let Some(own) = self.config.option(option.name) else { continue };
            let mut run = found.recording.clone();
            let store = &mut run.config;
            if store.option(option.name) == Some(own) || store.set(option.name, &own.to_string()).is_err() {
                continue;
            }
            let mut check = RunCheck::for_property(found.violation.property, store);
            let again = first_found(&mut check, &run, found.at);
            found = again.filter(|it| it.violation == found.violation && it.at == found.at).unwrap_or(found);
        }
        if found.recording.config == varied { found } else { without_needless_inputs(&found) }
    }

    /// Says which options the search has changed in a run that it has found. None if it has changed none.
    pub fn varied_in(&self, counterexample: &Counterexample) -> Option<String> {
        let mut changes = Vec::new();
        for (option, value) in counterexample.recording.config.changes_since(&self.config) {
            if self.varied.iter().any(|varied| varied.name == option.name) {
                changes.push(format!("`{}={value}`", option.name));
            }
        }
        (!changes.is_empty()).then(|| format!("The search chose {} for this run.", changes.join(" and ")))
    }
}
