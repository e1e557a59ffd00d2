//! How the components of a store declare options that users can set by name.
//!
//! An option is declared once, as a field of a struct inside [`options!`]. The macro generates the struct, its
//! `Default`, and an implementation of [`Options`]. Through that trait, the playground's form, URLs and schedules can
//! list, get and set options without knowing the struct.
//!
//! - An [`OptionSpec`] describes an option: its name, its help text, and when it applies.
//! - An [`OptionValue`] is a dynamically typed value, and an [`OptionKind`] is its type and range.
//! - [`choices!`] declares an enum whose variants are the values of an option.
//! - [`rules!`] declares safety rules, which users can switch off to see what breaks.

mod limits;
mod macros;
mod rules;
mod spec;
mod value;

use alloc::vec::Vec;

pub use self::limits::{LIMITS, Limits};
pub use self::macros::{Specs, choices, options, specs_of_fields};
pub use self::rules::{RuleSet, SafetyRule, rules, switch, switched_off};
pub use self::spec::{CLIENTS, CLUSTER, Condition, GOSSIP, Needs, ORDER, OptionSpec, SAFETY, STORE, option};
pub(crate) use self::spec::{DISKS, LINKS, LOAD};
pub use self::value::{OptionKind, OptionType, OptionValue, parse_span};

/// Access to a struct's options by name, usually implemented by [`options!`](crate::options!).
///
/// The default methods describe a type without any options.
pub trait Options {
    /// Returns the declarations of the options.
    fn specs(&self) -> Vec<&'static OptionSpec> {
        Vec::new()
    }

    /// Returns the value of an option, or `None` if there is no such option.
    fn get(&self, _option: &str) -> Option<OptionValue> {
        None
    }

    /// Sets an option. Ignores unknown names and values of another type.
    fn set(&mut self, _option: &str, _value: OptionValue) {}
}

impl Options for () {}
