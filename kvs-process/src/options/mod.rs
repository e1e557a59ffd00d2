//! How components declare their options.
//!
//! An option is declared once, at its field: the doc comment is the help that users see, and the default follows the
//! type. [`options!`] makes the struct, its default, and the table that forms, links and schedules read. [`choices!`]
//! does the same for an enum whose variants are the values of an option.

mod rules;

use alloc::vec::Vec;
use core::fmt;

pub use self::rules::{RuleSet, SafetyRule, rules, switch, switched_off};
use crate::mark::Mark;
use crate::random::Probability;
use crate::time::Span;

/// An option: its texts, its range, and what it needs.
#[derive(Clone, Copy, Debug)]
pub struct OptionSpec {
    /// The name in links and schedules.
    pub name: &'static str,
    /// The label on the page.
    pub label: &'static str,
    /// The heading in the form.
    pub group: &'static str,
    /// What the option does, in a few sentences.
    pub help: &'static str,
    /// The type and range of its values.
    pub kind: OptionKind,
    /// What the store must have, besides the component that declares the option.
    pub(crate) needs: Needs,
    /// What other options must be for this one to have an effect: all of these. Otherwise only its default is valid.
    pub only_with: &'static [Condition],
    /// For a safety rule: the mark that a node leaves where it would have decided differently with the rule. Its text
    /// is a clause in the past tense that follows the node's name.
    pub mark: Option<Mark>,
    /// For a safety rule: the mark that a node leaves where the rule acts. Its text is the node's reason.
    pub reason: Option<Mark>,
    /// The values that a search tries besides the default.
    pub varied: &'static [&'static str],
}

/// A condition on the options of a store. It is met by a store that has none of the options that it names.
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
            Self::Any(conditions) => (conditions.iter().enumerate())
                .try_for_each(|(index, condition)| write!(f, "{}{condition}", if index == 0 { "" } else { " or " })),
        }
    }
}

/// What a store must have for an option to apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needs {
    /// Only the component that declares the option.
    Component,
    /// Shards whose servers agree on an order.
    Groups,
    /// Shards whose servers hand keys over without such an order.
    NoGroups,
    /// Shards that can hand keys over.
    MovingKeys,
    /// One copy of each key, on a server that executes requests as they arrive.
    SingleCopy,
    /// Several copies of each key.
    SeveralCopies,
    /// A journal that servers can switch on.
    Journal,
    /// The servers that the built-in stores share.
    SharedServer,
    /// Values that replicas merge.
    MergedValues,
    /// Values of which the one with the later timestamp wins.
    Timestamps,
    /// Values whose writes are identified by dots.
    Dots,
    /// Values that name the versions on which they depend.
    Dependencies,
}

// The headings of the form.
/// The group of options that say which nodes there are, and what clients ask them for.
pub const CLUSTER: OptionSpec = OptionSpec::below("Cluster");
/// The group of options about gossip.
pub const GOSSIP: OptionSpec = OptionSpec::below("Gossip");
/// The group of options about how servers agree on an order.
pub const ORDER: OptionSpec = OptionSpec::below("Order");
/// The group of options about what a store keeps.
pub const STORE: OptionSpec = OptionSpec::below("Store");
/// The group of options that can break a guarantee.
pub const SAFETY: OptionSpec = OptionSpec::below("Safety");
/// The group of options about clients.
pub const CLIENTS: OptionSpec = OptionSpec::below("Clients");
pub(crate) const LINKS: OptionSpec = OptionSpec::below("Links");
pub(crate) const DISKS: OptionSpec = OptionSpec::below("Disks");
pub(crate) const LOAD: OptionSpec = OptionSpec::below("Load");

/// Declares an option with its name in links and schedules, and its label on the page.
pub const fn option(name: &'static str, label: &'static str) -> OptionSpec {
    CLUSTER.named(name, label)
}

impl OptionSpec {
    const fn below(group: &'static str) -> Self {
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

    /// Sets the name in links and the label on the page.
    #[must_use]
    pub const fn named(self, name: &'static str, label: &'static str) -> Self {
        Self { name, label, ..self }
    }

    /// Sets the range of a number, or of a duration in milliseconds.
    #[must_use]
    pub const fn between(self, min: u32, max: u32) -> Self {
        Self { kind: OptionKind::Count { min, max }, ..self }
    }

    /// Offers the option only in stores that have this.
    pub const fn needs(self, needs: Needs) -> Self {
        Self { needs, ..self }
    }

    /// Sets the conditions without which the option has no effect.
    #[must_use]
    pub const fn only_with(self, only_with: &'static [Condition]) -> Self {
        Self { only_with, ..self }
    }

    /// Lets `hunt` and `kvs hunt` try these values in some runs, unless the user has set the option. The store must be
    /// correct with each. Choose those that make rare cases common, such as one entry in each message.
    #[must_use]
    pub const fn varied(self, values: &'static [&'static str]) -> Self {
        Self { varied: values, ..self }
    }

    /// Sets the mark that a node leaves if the option has an unsafe value. A switch is shorter with
    /// [`rules!`](crate::options!).
    #[must_use]
    pub const fn marked(self, mark: Mark) -> Self {
        Self { mark: Some(mark), ..self }
    }

    /// Sets what a node says where this [rule](crate::options!) acts, in a few words: `that term is over`. The
    /// space-time diagram shows it at that step.
    #[must_use]
    pub const fn saying(self, reason: &'static str) -> Self {
        Self { reason: Some(Mark(reason)), ..self }
    }

    /// Sets the values of an option that is no field of [`options!`]: the name and the label of each.
    #[must_use]
    pub const fn among(self, choices: &'static [(&'static str, &'static str)]) -> Self {
        Self { kind: OptionKind::Choice(choices), ..self }
    }

    /// Sets the help, if several components share the option. Otherwise the help is the doc comment.
    #[must_use]
    pub const fn help(self, help: &'static str) -> Self {
        Self { help, ..self }
    }

    /// Completes the option with the type and the doc comment of its field.
    #[doc(hidden)]
    #[must_use]
    pub const fn of_field<T: Setting>(self, docs: &'static str) -> Self {
        let kind = match (T::KIND, self.kind) {
            (OptionKind::Count { .. }, range) => range,
            (OptionKind::Span { .. }, OptionKind::Count { min, max }) => {
                OptionKind::Span { min: Span::from_ms(min as u64), max: Span::from_ms(max as u64) }
            }
            (kind, _) => kind,
        };
        Self { kind, help: if self.help.is_empty() { docs.trim_ascii() } else { self.help }, ..self }
    }
}

/// The type and range of an option's values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionKind {
    /// A whole number.
    Count {
        /// The minimum.
        min: u32,
        /// The maximum.
        max: u32,
    },
    /// A duration, such as `20ms`.
    Span {
        /// The minimum.
        min: Span,
        /// The maximum.
        max: Span,
    },
    /// A probability, such as `2.5%`.
    Percent,
    /// `on` or `off`.
    Switch,
    /// One of several names, each with its label on the page.
    Choice(&'static [(&'static str, &'static str)]),
}

/// The value of an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionValue {
    /// See [`OptionKind::Count`].
    Count(u32),
    /// See [`OptionKind::Span`].
    Span(Span),
    /// See [`OptionKind::Percent`].
    Percent(Probability),
    /// See [`OptionKind::Switch`].
    Switch(bool),
    /// See [`OptionKind::Choice`].
    Choice(&'static str),
}

/// A type that the field of an option can have.
pub trait Setting: Copy {
    /// The type of the option, with its widest range.
    const KIND: OptionKind;

    /// Returns the option's value.
    fn to_value(self) -> OptionValue;

    /// Returns the field's value. None: the option's value has another type.
    fn from_value(value: OptionValue) -> Option<Self>;
}

macro_rules! setting {
    ($Type:ty, $Variant:ident, $kind:expr) => {
        impl Setting for $Type {
            const KIND: OptionKind = $kind;

            fn to_value(self) -> OptionValue {
                OptionValue::$Variant(self)
            }

            fn from_value(value: OptionValue) -> Option<Self> {
                if let OptionValue::$Variant(value) = value { Some(value) } else { None }
            }
        }
    };
}

setting!(u32, Count, OptionKind::Count { min: 0, max: u32::MAX });
setting!(Span, Span, OptionKind::Span { min: Span::ZERO, max: Span::from_ms(u32::MAX as u64) });
setting!(Probability, Percent, OptionKind::Percent);
setting!(bool, Switch, OptionKind::Switch);

impl Setting for u64 {
    const KIND: OptionKind = u32::KIND;

    fn to_value(self) -> OptionValue {
        OptionValue::Count(u32::try_from(self).unwrap_or(u32::MAX))
    }

    fn from_value(value: OptionValue) -> Option<Self> {
        u32::from_value(value).map(Self::from)
    }
}

/// Options by name. [`options!`](crate::options!) implements it. By default, there are none.
pub trait Options {
    /// Returns the declarations of the options.
    fn specs(&self) -> Vec<&'static OptionSpec> {
        Vec::new()
    }

    /// Returns the value of an option; None if there is no such option.
    fn get(&self, _option: &str) -> Option<OptionValue> {
        None
    }

    /// Sets an option. Ignores unknown names and values of another type.
    fn set(&mut self, _option: &str, _value: OptionValue) {}
}

impl Options for () {}

/// Declares a struct of options. Forms, links, schedules and `KVSServer::option` set them by name.
///
/// A field with `#[option(…)]` is an option: a `u32`, a `bool`, a [`Span`], or an enum of
/// [`choices!`](crate::options::choices). Its doc comment is the help that users see. A field with `#[options(Type)]`
/// is another such struct, whose options count as this one's.
///
/// ```
/// use kvs_process::options::{option, options};
///
/// options! {
///     /// Options of my store.
///     pub struct Quorums {
///         /// How many servers must store a write before it is confirmed.
///         #[option(option("w", "Write quorum").between(1, 9))]
///         pub w: u32 = 2,
///     }
/// }
/// ```
#[macro_export]
macro_rules! options {
    (
        $(#[$meta:meta])*
        $vis:vis struct $Name:ident {
            $(
                $(#[doc = $doc:literal])*
                $(#[option($option:expr)])?
                $(#[options($Nested:ty)])?
                pub $field:ident: $Type:ty = $default:expr,
            )*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        $vis struct $Name {
            $($(#[doc = $doc])* pub $field: $Type,)*
        }

        impl Default for $Name {
            fn default() -> Self {
                Self { $($field: $default,)* }
            }
        }

        impl $crate::options::Options for $Name {
            fn specs(&self) -> $crate::options::Specs {
                const FIELDS: &[Option<$crate::options::OptionSpec>] =
                    $crate::options!(@table $([$($doc)*] $Type, [$($option)?] [$($Nested)?];)*);
                $crate::options::specs_of_fields(FIELDS, &[$($(&self.$field as &$Nested,)?)*])
            }

            fn get(&self, option: &str) -> Option<$crate::options::OptionValue> {
                $($(if option == const { $option.name } {
                    return Some($crate::options::Setting::to_value(self.$field));
                })?)*
                None$($(.or_else(|| <$Nested as $crate::options::Options>::get(&self.$field, option)))?)*
            }

            fn set(&mut self, option: &str, value: $crate::options::OptionValue) {
                $($(if option == const { $option.name } {
                    self.$field = $crate::options::Setting::from_value(value).unwrap_or(self.$field);
                })?)*
                $($(<$Nested as $crate::options::Options>::set(&mut self.$field, option, value);)?)*
            }
        }
    };
    (@table $($docs:tt $Type:ty, [$($option:expr)?] [$($Nested:ty)?];)*) => {
        &[$($(Some($option.of_field::<$Type>($crate::options!(@text $docs))),)? $($crate::options!(@none $Nested),)?)*]
    };
    (@none $Nested:ty) => { None };
    (@text [$($doc:literal)*]) => { concat!($($doc),*) };
}

/// Lets the macro name the type in crates without `std`.
#[doc(hidden)]
pub type Specs = Vec<&'static OptionSpec>;

/// Returns the options of a struct in the order of its fields. None stands for the next of the `nested` structs.
#[doc(hidden)]
pub fn specs_of_fields(fields: &'static [Option<OptionSpec>], nested: &[&dyn Options]) -> Specs {
    let (mut specs, mut nested) = (Vec::with_capacity(fields.len()), nested.iter());
    for field in fields {
        if let Some(option) = field {
            specs.push(option);
        } else if let Some(options) = nested.next() {
            specs.extend(options.specs());
        }
    }
    specs
}

/// Declares an enum whose variants are the values of an option, each with its name in links and its label on the page.
/// If a variant has options of its own, they start with the given value.
#[macro_export]
macro_rules! choices {
    (
        $(#[$meta:meta])*
        $vis:vis enum $Name:ident {
            $($(#[$about:meta])* $Variant:ident $(($Inner:ty = $inner:expr))? = ($name:literal, $label:literal),)*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        $vis enum $Name {
            $($(#[$about])* $Variant $(($Inner))?,)*
        }

        impl $crate::options::Setting for $Name {
            const KIND: $crate::options::OptionKind = $crate::options::OptionKind::Choice(&[$(($name, $label)),*]);

            fn to_value(self) -> $crate::options::OptionValue {
                $crate::options::OptionValue::Choice(match self { $(Self::$Variant { .. } => $name,)* })
            }

            fn from_value(value: $crate::options::OptionValue) -> Option<Self> {
                match value {
                    $($crate::options::OptionValue::Choice($name) => Some(Self::$Variant $(($inner))?),)*
                    _ => None,
                }
            }
        }
    };
}

#[doc(no_inline)]
pub use choices;
#[doc(no_inline)]
pub use options;

choices! {
    /// How much fits into a journal or a message before a server has to compact or split it.
    #[derive(Default)]
    pub enum Limits {
        /// So much that a few requests never reach the limit.
        #[default]
        Usual = ("usual", "Usual"),
        /// Three records.
        Small = ("small", "3 records"),
    }
}

/// The option of each component with a journal, or with messages that carry several slots.
pub const LIMITS: OptionSpec = DISKS.named("limits", "Journals and messages").help(
    "How many records a journal holds before a checkpoint replaces them, and how many slots one message carries. With \
     the small setting (3 records), a few requests are enough to reach both limits.",
);

impl Limits {
    /// Returns the limit of a journal, buffer or message that usually has room for `usual` records.
    pub const fn records(self, usual: u32) -> u32 {
        match self {
            Self::Usual => usual,
            Self::Small => 3,
        }
    }
}

impl fmt::Display for OptionKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Count { min, max } => write!(f, "a number from {min} to {max}"),
            Self::Span { min, max } => {
                write!(f, "a time from {min} to {max}, such as 20ms or 1.5s")
            }
            Self::Percent => f.write_str("a percentage from 0% to 100%"),
            Self::Switch => f.write_str("on or off"),
            Self::Choice(names) => {
                for (index, (name, _)) in names.iter().enumerate() {
                    let glue = match index {
                        0 => "",
                        _ if index + 1 == names.len() => " or ",
                        _ => ", ",
                    };
                    write!(f, "{glue}{name}")?;
                }
                Ok(())
            }
        }
    }
}

impl fmt::Display for OptionValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Count(count) => count.fmt(f),
            Self::Span(span) => span.fmt(f),
            Self::Percent(probability) => write_percent(f, *probability),
            Self::Switch(on) => f.write_str(if *on { "on" } else { "off" }),
            Self::Choice(name) => f.write_str(name),
        }
    }
}

fn write_percent(f: &mut fmt::Formatter<'_>, probability: Probability) -> fmt::Result {
    let (whole, rest) = (probability.as_ppm() / 10_000, probability.as_ppm() % 10_000);
    let decimals = format!("{rest:04}");
    match decimals.trim_end_matches('0') {
        "" => write!(f, "{whole}%"),
        decimals => write!(f, "{whole}.{decimals}%"),
    }
}

impl OptionKind {
    /// Parses a value of this type; None if it is invalid or out of range.
    pub fn parse(self, text: &str) -> Option<OptionValue> {
        let text = text.trim();
        match self {
            Self::Count { min, max } => {
                text.parse().ok().filter(|count| (min..=max).contains(count)).map(OptionValue::Count)
            }
            Self::Span { min, max } => {
                parse_span(text).filter(|span| (min..=max).contains(span)).map(OptionValue::Span)
            }
            Self::Percent => {
                let ppm = parse_decimal(text.strip_suffix('%')?.trim_end(), 10_000)?;
                u32::try_from(ppm)
                    .ok()
                    .filter(|&ppm| ppm <= 1_000_000)
                    .map(|ppm| OptionValue::Percent(Probability::from_ppm(ppm)))
            }
            Self::Switch => match text {
                "on" => Some(OptionValue::Switch(true)),
                "off" => Some(OptionValue::Switch(false)),
                _ => None,
            },
            Self::Choice(names) => names
                .iter()
                .find(|(name, _)| name.eq_ignore_ascii_case(text))
                .map(|(name, _)| OptionValue::Choice(name)),
        }
    }
}

/// Parses a duration such as `1.5s`, `20ms`, `7us` or `0s`.
pub fn parse_span(text: &str) -> Option<Span> {
    let (number, unit_us) = if let Some(number) = text.strip_suffix("us") {
        (number, 1)
    } else if let Some(number) = text.strip_suffix("ms") {
        (number, 1_000)
    } else {
        (text.strip_suffix('s')?, 1_000_000)
    };
    parse_decimal(number, unit_us).map(Span::from_us)
}

/// Parses a decimal number as a multiple of `1/unit`; None if it is no number or needs more decimal places.
fn parse_decimal(text: &str, unit: u64) -> Option<u64> {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    let is_number = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || !is_number(whole) || !is_number(decimals) || text.ends_with('.') {
        return None;
    }
    let mut value = whole.parse::<u64>().ok()?.checked_mul(unit)?;
    let mut place_value = unit;
    for digit in decimals.trim_end_matches('0').bytes() {
        if !place_value.is_multiple_of(10) {
            return None;
        }
        place_value /= 10;
        value = value.checked_add(u64::from(digit - b'0') * place_value)?;
    }
    Some(value)
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn spans_and_percentages_round_trip() {
        for text in ["0s", "7us", "1.5ms", "20ms", "1.25s", "60s"] {
            assert_eq!(parse_span(text).map(|span| span.to_string()), Some(text.into()));
        }
        for text in ["", "s", "-1s", "1.s", ".5s", "1.0000001s", "1,5s", "99999999999999999999s"] {
            assert_eq!(parse_span(text), None, "{text}");
        }
        for text in ["0%", "2.5%", "0.0001%", "100%"] {
            assert_eq!(OptionKind::Percent.parse(text).map(|value| value.to_string()), Some(text.into()));
        }
    }
}
