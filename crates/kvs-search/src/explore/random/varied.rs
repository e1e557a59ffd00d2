//! Lets [`RandomRuns`] vary the store's options and its number of servers from seed to seed.
//!
//! Some bugs need an unusual configuration. A store [lists](OptionSpec::varied) the values that are worth trying for
//! each option, and some seeds draw from these lists. If such a run fails, the changes that the failure doesn't need
//! are undone, and the report names the rest.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::OptionSpec;
use kvs_process::store::{ClusterConfig, DiskOptions};

use super::{RandomRuns, RunRng, WorkLimit};

/// Seeds alternate in blocks of this size between the original options and varied ones. The first block has the
/// original options, so a bug that is easy to find is reported with the configuration that the user knows.
const SEEDS_PER_BLOCK: u64 = 100;

impl RandomRuns {
    /// Lets the search vary each option that has values to try, except for the options that the user has set.
    #[must_use]
    pub fn varying_all_but(mut self, set_by_user: &[&str]) -> Self {
        let config = &self.config;
        let may_vary = |option: &&OptionSpec| {
            // The sync time has no values to try, because only the runs on slow disks change it.
            (!option.varied.is_empty() || option.name == DiskOptions::SYNC_LATENCY)
                && config.has_effect(option)
                && !set_by_user.iter().any(|name| name.eq_ignore_ascii_case(option.name))
        };
        self.varied_options = config.options().map(|(option, _)| option).filter(may_vary).collect();
        self
    }

    /// Returns these settings with the store options and the number of servers that `seed` uses, and with a
    /// fresh limit of work.
    pub fn for_seed(&self, seed: u64) -> Cow<'_, Self> {
        let block = seed.saturating_sub(1) / SEEDS_PER_BLOCK;
        let varies_options = !self.varied_options.is_empty() && !block.is_multiple_of(2);
        if !varies_options && self.cluster_sizes.is_empty() && self.work_limit.is_none() {
            return Cow::Borrowed(self);
        }

        // The seed is reversed so that this generator doesn't repeat the numbers of the run's own generator.
        let mut random = RunRng::new(seed.reverse_bits());
        let mut settings = self.clone();
        settings.work_limit = self.work_limit.as_ref().map(WorkLimit::restarted);
        if let Some(&servers) = random.choose(&self.cluster_sizes)
            && random.one_in(2)
        {
            settings.config = self.config.with_servers(servers).unwrap_or(settings.config);
        }
        if varies_options {
            self.vary_options(&mut settings.config, &mut random);
        }
        Cow::Owned(settings)
    }

    /// Draws new values for about three quarters of the varied options.
    fn vary_options(&self, config: &mut ClusterConfig, random: &mut RunRng) {
        for option in &self.varied_options {
            if option.varied.is_empty() || random.one_in(4) {
                continue;
            }
            let value = random.pick(option.varied, "");

            // The value may conflict with other options, so try it on a copy.
            let mut changed = config.clone();
            let is_set = changed.set(option.name, value).is_ok();
            if is_set && changed.validate().is_ok() {
                *config = changed;
            }
        }
    }

    /// Returns a sentence that lists the options that the search has changed in the `config` of a run, if any.
    pub fn describe_varied_options(&self, config: &ClusterConfig) -> Option<String> {
        let mut changes = Vec::new();
        for (option, value) in config.changes_since(&self.config) {
            if self.varied_options.iter().any(|varied| varied.name == option.name) {
                changes.push(format!("`{}={value}`", option.name));
            }
        }
        (!changes.is_empty()).then(|| format!("The search chose {} for this run.", changes.join(" and ")))
    }
}
