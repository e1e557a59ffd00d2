//! Undoes the changes to a store's options that a search has made, but that its counterexample doesn't need.

use alloc::string::ToString;

use kvs_process::options::OptionSpec;

use super::random::RandomRuns;
use super::{Counterexample, RunCheck, replay_checked, without_needless_inputs};

impl RandomRuns {
    /// Undoes the option changes that a counterexample doesn't need. Each option that the search has varied is reset to
    /// its original value, provided that the run then still has the same safety violation.
    pub(crate) fn restore_original_options(&self, mut found: Counterexample) -> Counterexample {
        let varied_config = found.recording.config.clone();
        for option in &self.varied_options {
            if let Some(replayed) = self.replay_with_original(option, &found)
                && replayed.violation == found.violation
                && replayed.at == found.at
            {
                found = replayed;
            }
        }
        if found.recording.config == varied_config {
            found
        } else {
            without_needless_inputs(&found)
        }
    }

    /// Replays a counterexample with the original value of one option. Returns `None` if the run then passes, or if the
    /// option already has that value or can't be set to it.
    fn replay_with_original(&self, option: &OptionSpec, found: &Counterexample) -> Option<Counterexample> {
        let original = self.config.option(option.name)?;
        if found.recording.config.option(option.name) == Some(original) {
            return None;
        }

        let mut recording = found.recording.clone();
        recording.config.set(option.name, &original.to_string()).ok()?;
        let mut check = RunCheck::for_property(found.violation.property, &recording.config);
        replay_checked(&mut check, &recording, found.at)
    }
}
