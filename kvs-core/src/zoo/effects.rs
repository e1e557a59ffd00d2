//! Refuses options that would have no effect. If `leases-bind=off` were accepted without leases, a search that finds
//! nothing would suggest that the rule isn't needed.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::options::Component;
use super::{Architecture, OptionError};
use crate::options::{Condition, OptionSpec, OptionValue};

/// An option that has conditions, and that differs from its default.
pub(super) struct ConditionalChange {
    component: &'static Component,
    pub(super) option: &'static OptionSpec,
    default: OptionValue,
}

impl Architecture {
    /// Whether the other options let this one have an effect.
    pub fn has_effect(&self, option: &OptionSpec) -> bool {
        self.unmet(option).is_none()
    }

    /// Checks that each option that differs from its default has an effect.
    pub(super) fn validate_effects(&self) -> Result<(), OptionError> {
        self.conditional_changes(&self.defaults()).try_for_each(|change| self.check_effect(change.option))
    }

    pub(super) fn check_effect(&self, option: &OptionSpec) -> Result<(), OptionError> {
        let Some(condition) = self.unmet(option) else { return Ok(()) };
        Err(OptionError::NoEffect { name: option.name, needs: self.describe(condition) })
    }

    pub(super) fn conditional_changes(&self, defaults: &Self) -> impl Iterator<Item = ConditionalChange> {
        self.settings().filter(|(_, option, _)| !option.only_with.is_empty()).filter_map(
            |(component, option, value)| {
                let default = (component.get)(defaults)?.get(option.name)?;
                (value != default).then_some(ConditionalChange { component, option, default })
            },
        )
    }

    /// Undoes those of the changes that have no effect now.
    pub(super) fn reset_without_effect(&mut self, changes: &[ConditionalChange]) {
        for ConditionalChange { component, option, default } in changes {
            if !self.has_effect(option)
                && let Some(options) = (component.get_mut)(self)
            {
                options.set(option.name, *default);
            }
        }
    }

    /// Returns the first condition of an option that is not met.
    pub(super) fn unmet(&self, option: &OptionSpec) -> Option<Condition> {
        option.only_with.iter().copied().find(|condition| self.meets(*condition) == Some(false))
    }

    /// Whether a condition is met. None if the store has none of the options that it names.
    fn meets(&self, condition: Condition) -> Option<bool> {
        let is = |name: &str, text| {
            let (option, value) = self.options().find(|(option, _)| option.name == name)?;
            Some(option.kind.parse(text) == Some(value))
        };
        match condition {
            Condition::Is(name, text) => is(name, text),
            Condition::IsNot(name, text) => is(name, text).map(|is| !is),
            Condition::Has(name) => self.option(name).map(|_| true),
            Condition::Any(conditions) => conditions.iter().filter_map(|condition| self.meets(*condition)).max(),
        }
    }

    /// Describes a condition, without the options that this store doesn't have.
    fn describe(&self, condition: Condition) -> String {
        let Condition::Any(conditions) = condition else { return condition.to_string() };
        let possible = conditions.iter().filter(|condition| self.meets(**condition).is_some());
        possible.map(ToString::to_string).collect::<Vec<_>>().join(" or ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalog::{self, options};
    use crate::zoo::DistinctOptions;

    /// Builds a store from a text such as `raft reads=lease`.
    fn store(text: &str) -> Result<Architecture, String> {
        let mut words = text.split(' ');
        let mut store = words.next().and_then(catalog::find).expect("a store").architecture();
        let mut given = DistinctOptions::default();
        let result = words
            .filter_map(|word| word.split_once('='))
            .try_for_each(|(name, value)| given.take(name, value).and_then(|()| store.set(name, value)))
            .and_then(|()| given.check_effects(&store))
            .and_then(|()| store.validate());
        result.map(|()| store).map_err(|error| error.to_string())
    }

    #[test]
    fn options_without_effect_are_refused() {
        for (name, option, needs) in [
            ("primary-backup", "answered-by=head", "form=chain"),
            ("primary-backup", "leases-bind=off", "primary-reads=lease"),
            ("linearizable", "leases-bind=off", "reads=lease"),
            ("local", "sync-before-reply=off", "journal=on"),
            ("sharded", "disk=lying", "journal=on"),
            ("raft", "heed-leader=off", "reads=lease"),
            ("replicated", "heed-causes=off", "delivery=causal"),
        ] {
            let (alone, _) = option.split_once('=').expect("a value");
            let sentence = format!("`{alone}` has no effect without `{needs}`: set that too, or leave `{alone}` out");
            assert_eq!(store(&format!("{name} {option}")), Err(sentence));
            let in_order = store(&format!("{name} {needs} {option}"));
            assert!(in_order.is_ok(), "{in_order:?}");
            assert_eq!(store(&format!("{name} {option} {needs}")), in_order);
        }
        for text in [
            "sharded-raft ordering=multi-paxos leases-bind=off",
            "versioned disk=lying",
            "raft one-change-at-a-time=off",
            "replicated rumor-identity=key rumors=off",
            "replicated rumors=off rumor-identity=key",
        ] {
            assert!(store(text).is_err_and(|error| error.contains("has no effect")), "{text}");
        }
        for text in
            ["raft disk=lying", "primary-backup disk=lying", "transactions ordering=chain replicas=2 disk=lying"]
        {
            assert_eq!(store(text).err(), None, "{text}");
        }
    }

    #[test]
    fn option_that_loses_its_effect_returns_to_its_default() {
        let mut chain = store("primary-backup form=chain answered-by=head").expect("a valid store");
        assert_eq!(chain.set("form", "primary-backup"), Ok(()));
        assert_eq!(Ok(chain), store("primary-backup"));
    }

    /// A condition with a misspelled name would always be met.
    #[test]
    fn conditions_name_options_and_their_values() {
        fn is_known(condition: &Condition) -> bool {
            match *condition {
                Condition::Is(name, text) | Condition::IsNot(name, text) => {
                    options().any(|option| option.name == name && option.kind.parse(text).is_some())
                }
                Condition::Has(name) => options().any(|option| option.name == name),
                Condition::Any(conditions) => conditions.iter().all(is_known),
            }
        }
        for option in options() {
            assert!(option.only_with.iter().all(is_known), "{}", option.name);
        }
    }
}
