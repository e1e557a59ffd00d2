//! The errors of setting and validating options. Their messages are shown to users.

use alloc::string::String;
use alloc::vec::Vec;

/// Why an option was refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionError {
    /// The store has no option with this name.
    #[error("the store `{store}` has no option `{name}`")]
    Unknown {
        /// The given name.
        name: String,
        /// The store.
        store: &'static str,
    },
    /// Like [`Unknown`](Self::Unknown), but the message lists the available options instead of naming the store.
    #[error("this store has no option `{name}`; it has {}", available.join(", "))]
    UnknownAmong {
        /// The given name.
        name: String,
        /// The names of all options that the store has.
        available: Vec<&'static str>,
    },
    /// The option was set, but has no effect with the current values of the other options.
    #[error("`{name}` has no effect without {needs}: set that too, or leave `{name}` out")]
    NoEffect {
        /// The option.
        name: &'static str,
        /// The condition on other options that is not met.
        needs: String,
    },
    /// The value has the wrong type or is out of range.
    #[error("`{name}` must be {expected}, not `{got}`")]
    BadValue {
        /// The option.
        name: &'static str,
        /// The type and range of valid values.
        expected: String,
        /// The given value.
        got: String,
    },
    /// The option is given twice.
    #[error("`{name}` is given twice, as {first} and as {second}: leave one out")]
    Twice {
        /// The option.
        name: String,
        /// The first value.
        first: String,
        /// The second value.
        second: String,
    },
    /// The option's value was overwritten as a side effect of setting a later option.
    #[error("a later option changes `{name}` from {given} to {now}: set `{name}` last, or leave it out")]
    Replaced {
        /// The option.
        name: &'static str,
        /// The value that it was given.
        given: String,
        /// The value that it has now.
        now: String,
    },
    /// Two options contradict each other.
    #[error("{0}")]
    Contradiction(String),
}

/// Returns an [`OptionError::Contradiction`] with the given message unless `holds` is true.
pub fn check(holds: bool, message: impl FnOnce() -> String) -> Result<(), OptionError> {
    if holds {
        Ok(())
    } else {
        Err(OptionError::Contradiction(message()))
    }
}
