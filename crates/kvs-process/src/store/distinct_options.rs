//! Rejects lists of options in which one option would silently override another.

use alloc::string::{String, ToString};

use super::{ClusterConfig, GivenNames, OptionError};
use crate::data::SortedMap;

/// The maximum number of characters of a user's input that an error message quotes.
const QUOTED_CHARS_MAX: usize = 40;

/// Tracks the options that a user has given, to detect options that are repeated or that override each other.
///
/// Call [`record`](Self::record) for each option as it is set, and [`check_effects`](Self::check_effects) at the end.
#[derive(Clone, Debug, Default)]
pub struct DistinctOptions {
    /// The text of each value, by the option's name in lower case.
    values: SortedMap<String, String>,
}

impl DistinctOptions {
    /// Records an option. Fails if the same name was recorded before, ignoring case.
    pub fn record(&mut self, name: &str, value: &str) -> Result<(), OptionError> {
        let earlier_value = self.values.insert(name.to_ascii_lowercase(), value.into());
        match earlier_value {
            None => Ok(()),
            Some(first) => Err(OptionError::Twice {
                name: abridged(name),
                first: abridged(&first),
                second: abridged(value),
            }),
        }
    }

    /// Checks that each recorded option still has its given value, after all of them were applied to `config`.
    ///
    /// Setting one option can reset another that was given earlier. We report that as an error, because otherwise the
    /// same options could produce different stores, depending on their order.
    pub fn check_effects(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        for (name, text) in &self.values {
            // Skip the `names` option: `config.options()` doesn't list it, and no other option can reset it.
            if name == GivenNames::OPTION {
                continue;
            }
            let Some((option, value)) = config.options().find(|(option, _)| option.name == *name) else {
                return Err(config.unknown_option_error(name));
            };
            if option.kind.parse(text) != Some(value) {
                // If the option was reset because it has no effect, report that as the more specific error.
                config.check_effect(option)?;
                return Err(OptionError::Replaced {
                    name: option.name,
                    given: abridged(text),
                    now: value.to_string(),
                });
            }
        }
        Ok(())
    }
}

fn abridged(text: &str) -> String {
    text.chars().take(QUOTED_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::{Context, NodeId, Process};
    use crate::store::ProcessProtocol;

    #[derive(Debug)]
    struct Silent;

    impl Process for Silent {
        type Message = ();
        type Timer = ();
        type Options = ();

        fn boot(_: &mut Context<'_, Self>) -> Self {
            Self
        }

        fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<'_, Self>) {}
    }

    #[test]
    fn a_value_that_is_too_long_to_quote_is_checked_in_full() {
        let padded_three = format!("{}3", "0".repeat(QUOTED_CHARS_MAX));
        let mut config = ClusterConfig::new(ProcessProtocol::<Silent>::default());
        let mut given = DistinctOptions::default();

        given.record("clients", &padded_three).unwrap();
        config.set("clients", &padded_three).unwrap();

        assert_eq!(given.check_effects(&config), Ok(()));
    }
}
