//! The declaration of an option.
//!
//! An [`OptionSpec`] is built at compile time. Start from the constant for the option's group, and chain builder
//! methods, as in `CLUSTER.named("shards", "Shards").between(1, 12)`.
//!
//! An option can be restricted in two ways. [`Needs`] hides the option in stores that lack some feature. A
//! [`Condition`] keeps the option listed, but allows changing it only if other options have certain values.

use core::fmt;

use super::{OptionKind, OptionType};
use crate::mark::Mark;
use crate::time::Span;

/// Describes an option: what it is called, which values it can have, and when it applies.
#[derive(Clone, Copy, Debug)]
pub struct OptionSpec {
    /// The name in URLs and schedules.
    pub name: &'static str,
    /// The label in the playground.
    pub label: &'static str,
    /// The heading under which the playground's form lists the option.
    pub group: &'static str,
    /// What the option does, in a few sentences.
    pub help: &'static str,
    /// The type and range of its values.
    pub kind: OptionKind,
    /// The feature that a store must have for this option to be offered.
    pub(crate) needs: Needs,
    /// The conditions that must all be met for the option to have an effect. Otherwise, only its default value is
    /// valid.
    pub only_with: &'static [Condition],
    /// For a safety rule, the mark that a node records when it acts differently because the rule is off. The text
    /// follows the node's name, as in "voted for a second candidate".
    pub mark: Option<Mark>,
    /// For a safety rule, the mark that a node records when it applies the rule. The text gives the node's reason.
    pub reason: Option<Mark>,
    /// The values that a search for bugs tries in some of its runs, instead of the default.
    pub varied: &'static [&'static str],
}

/// A condition on the options of a store. It is ignored if the store has none of the options that it refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The option with this name has this value.
    Is(&'static str, &'static str),
    /// The option with this name has any other value.
    IsNot(&'static str, &'static str),
    /// The store has the option with this name.
    Has(&'static str),
    /// At least one of these conditions is met.
    Any(&'static [Self]),
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Is(name, value) => write!(f, "`{name}={value}`"),
            Self::IsNot(name, value) => write!(f, "`{name}` other than `{value}`"),
            Self::Has(name) => write!(f, "any `{name}`"),
            Self::Any(conditions) => {
                for (index, condition) in conditions.iter().enumerate() {
                    if index > 0 {
                        f.write_str(" or ")?;
                    }
                    write!(f, "{condition}")?;
                }
                Ok(())
            }
        }
    }
}

/// A condition that a store must meet for an option to apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needs {
    /// Nothing extra: the option applies to every store that has the component that declares it.
    Component,
    /// The store is sharded, and each shard is a replica group, whose servers agree on an order of requests.
    Groups,
    /// The store either isn't sharded, or has shards that can hand keys over to each other but are not replica groups.
    NoGroups,
    /// The store has shards that can hand keys over to each other.
    MovingKeys,
    /// The store keeps several copies of each key.
    SeveralCopies,
    /// The store's servers have an optional journal.
    Journal,
    /// The store uses one of the server implementations that the built-in stores share.
    SharedServer,
    /// The store's replicas merge their values.
    MergedValues,
    /// The store has last-writer-wins values.
    Timestamps,
    /// The store's values give each write a unique ID, called a [dot](crate::model::Dot).
    Dots,
    /// The store's values list the versions that they causally depend on.
    Dependencies,
}

/// The group of options that say which nodes there are, and what clients ask them for.
pub const CLUSTER: OptionSpec = OptionSpec::in_group("Cluster");
/// The group of options about gossip.
pub const GOSSIP: OptionSpec = OptionSpec::in_group("Gossip");
/// The group of options about how servers agree on an order.
pub const ORDER: OptionSpec = OptionSpec::in_group("Order");
/// The group of options about what a store keeps.
pub const STORE: OptionSpec = OptionSpec::in_group("Store");
/// The group of options that can break a guarantee.
pub const SAFETY: OptionSpec = OptionSpec::in_group("Safety");
/// The group of options about clients.
pub const CLIENTS: OptionSpec = OptionSpec::in_group("Clients");
pub(crate) const LINKS: OptionSpec = OptionSpec::in_group("Links");
pub(crate) const DISKS: OptionSpec = OptionSpec::in_group("Disks");
pub(crate) const LOAD: OptionSpec = OptionSpec::in_group("Load");

/// Declares an option with its name in URLs and schedules, and its label in the playground.
pub const fn option(name: &'static str, label: &'static str) -> OptionSpec {
    CLUSTER.named(name, label)
}

impl OptionSpec {
    /// The group of the options that a store's guarantees depend on.
    pub const SAFETY: &'static str = "Safety";

    /// Whether the option is in the group [`SAFETY`](Self::SAFETY).
    pub fn is_safety(&self) -> bool {
        self.group == Self::SAFETY
    }

    const fn in_group(group: &'static str) -> Self {
        Self {
            name: "",
            label: "",
            group,
            help: "",
            kind: u32::KIND,
            needs: Needs::Component,
            only_with: &[],
            mark: None,
            reason: None,
            varied: &[],
        }
    }

    /// Sets the name in URLs and the label in the playground.
    #[must_use]
    pub const fn named(self, name: &'static str, label: &'static str) -> Self {
        Self { name, label, ..self }
    }

    /// Sets the range of a number, or of a duration in milliseconds.
    #[must_use]
    pub const fn between(self, min: u32, max: u32) -> Self {
        Self {
            kind: OptionKind::Count { min, max },
            ..self
        }
    }

    /// Offers the option only in stores that have the given feature.
    pub const fn needs(self, needs: Needs) -> Self {
        Self { needs, ..self }
    }

    /// Sets the conditions that must all hold for the option to have an effect.
    #[must_use]
    pub const fn only_with(self, only_with: &'static [Condition]) -> Self {
        Self { only_with, ..self }
    }

    /// Lets `hunt` and `kvs hunt` try these values in some runs, unless the user has set the option.
    ///
    /// The store must be correct with every value. Good values make rare cases common, such as a limit of one log entry
    /// per message.
    #[must_use]
    pub const fn varied(self, values: &'static [&'static str]) -> Self {
        Self { varied: values, ..self }
    }

    /// Sets the mark that a node records when an unsafe value of this option changes its behavior. For a simple on/off
    /// rule, [`rules!`](crate::rules!) is more convenient.
    #[must_use]
    pub const fn marked(self, mark: Mark) -> Self {
        Self {
            mark: Some(mark),
            ..self
        }
    }

    /// Sets the short reason that a node gives when it applies this [rule](crate::rules!), such as `that term is over`.
    /// The space-time diagram shows the reason next to the step.
    #[must_use]
    pub const fn saying(self, reason: &'static str) -> Self {
        Self {
            reason: Some(Mark(reason)),
            ..self
        }
    }

    /// Sets the possible values as `(name, label)` pairs, for an option that is not declared with
    /// [`options!`](crate::options!).
    #[must_use]
    pub const fn among(self, choices: &'static [(&'static str, &'static str)]) -> Self {
        Self {
            kind: OptionKind::Choice(choices),
            ..self
        }
    }

    /// Sets the help text, overriding the field's doc comment. This is useful if several components share the option.
    #[must_use]
    pub const fn help(self, help: &'static str) -> Self {
        Self { help, ..self }
    }

    /// Fills in the option's kind from `T`, the type of its struct field. Unless a help text is already set, uses
    /// `docs`, the field's doc comment.
    #[doc(hidden)]
    #[must_use]
    pub const fn of_field<T: OptionType>(self, docs: &'static str) -> Self {
        // `between` doesn't know the field's type, so it stores every range as a `Count`.
        let kind = match (T::KIND, self.kind) {
            (OptionKind::Count { .. }, range) => range,
            (OptionKind::Span { .. }, OptionKind::Count { min, max }) => OptionKind::Span {
                min: Span::from_ms(min as u64),
                max: Span::from_ms(max as u64),
            },
            (kind, _) => kind,
        };
        let help = if self.help.is_empty() {
            docs.trim_ascii()
        } else {
            self.help
        };
        Self { kind, help, ..self }
    }
}
