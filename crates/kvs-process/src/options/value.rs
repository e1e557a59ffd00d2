//! The values of options, and their text form.
//!
//! [`OptionKind::parse`] turns a user's text into an [`OptionValue`], which is then converted to the type of the
//! option's field. Decimals are parsed and printed with integer arithmetic, so that values round-trip exactly.

use core::fmt;

use crate::random::Probability;
use crate::time::Span;

/// Probabilities are stored in parts per million.
const PPM_PER_PERCENT: u32 = 10_000;
const US_PER_MS: u64 = 1_000;
const US_PER_SECOND: u64 = 1_000_000;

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
    /// One of several names, each with its label in the playground.
    Choice(&'static [(&'static str, &'static str)]),
}

impl OptionKind {
    /// Parses a value of this type, or `None` if it is invalid or out of range.
    pub fn parse(self, text: &str) -> Option<OptionValue> {
        let text = text.trim();
        match self {
            Self::Count { min, max } => text
                .parse()
                .ok()
                .filter(|count| (min..=max).contains(count))
                .map(OptionValue::Count),
            Self::Span { min, max } => parse_span(text)
                .filter(|span| (min..=max).contains(span))
                .map(OptionValue::Span),
            Self::Percent => parse_percent(text).map(OptionValue::Percent),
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

/// Describes the valid values for an error message, as in "a number from 1 to 9".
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
                    if index > 0 {
                        let is_last = index + 1 == names.len();
                        f.write_str(if is_last { " or " } else { ", " })?;
                    }
                    f.write_str(name)?;
                }
                Ok(())
            }
        }
    }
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

/// A type that the field of an option can have.
pub trait OptionType: Copy {
    /// The type of the option, with its widest range.
    const KIND: OptionKind;

    /// Converts the field to a dynamically typed value.
    fn to_value(self) -> OptionValue;

    /// Converts a dynamically typed value back. Returns `None` if the value has a different type.
    fn from_value(value: OptionValue) -> Option<Self>;
}

/// Implements [`OptionType`] for a type that a variant of [`OptionValue`] holds directly.
macro_rules! impl_option_type {
    ($Type:ty, $Variant:ident, $kind:expr) => {
        impl OptionType for $Type {
            const KIND: OptionKind = $kind;

            fn to_value(self) -> OptionValue {
                OptionValue::$Variant(self)
            }

            fn from_value(value: OptionValue) -> Option<Self> {
                if let OptionValue::$Variant(value) = value {
                    Some(value)
                } else {
                    None
                }
            }
        }
    };
}

impl_option_type!(u32, Count, OptionKind::Count { min: 0, max: u32::MAX });
impl_option_type!(
    Span,
    Span,
    OptionKind::Span {
        min: Span::ZERO,
        max: Span::from_ms(u32::MAX as u64)
    }
);
impl_option_type!(Probability, Percent, OptionKind::Percent);
impl_option_type!(bool, Switch, OptionKind::Switch);

impl OptionType for u64 {
    const KIND: OptionKind = u32::KIND;

    fn to_value(self) -> OptionValue {
        OptionValue::Count(u32::try_from(self).unwrap_or(u32::MAX))
    }

    fn from_value(value: OptionValue) -> Option<Self> {
        u32::from_value(value).map(Self::from)
    }
}

fn write_percent(f: &mut fmt::Formatter<'_>, probability: Probability) -> fmt::Result {
    let whole = probability.as_ppm() / PPM_PER_PERCENT;
    let fraction = probability.as_ppm() % PPM_PER_PERCENT;
    let decimals = format!("{fraction:04}");
    match decimals.trim_end_matches('0') {
        "" => write!(f, "{whole}%"),
        decimals => write!(f, "{whole}.{decimals}%"),
    }
}

/// Parses a percentage from `0%` to `100%`.
fn parse_percent(text: &str) -> Option<Probability> {
    let number = text.strip_suffix('%')?.trim_end();
    let ppm = parse_decimal(number, PPM_PER_PERCENT.into())?;
    let ppm = u32::try_from(ppm).ok()?;
    (ppm <= 100 * PPM_PER_PERCENT).then(|| Probability::from_ppm(ppm))
}

/// Parses a duration such as `1.5s`, `20ms`, `7us` or `0s`.
pub fn parse_span(text: &str) -> Option<Span> {
    let (number, unit_us) = if let Some(number) = text.strip_suffix("us") {
        (number, 1)
    } else if let Some(number) = text.strip_suffix("ms") {
        (number, US_PER_MS)
    } else {
        (text.strip_suffix('s')?, US_PER_SECOND)
    };
    parse_decimal(number, unit_us).map(Span::from_us)
}

/// Parses a decimal number, and multiplies it by `unit`. For example, `1.5` with a unit of 1,000 gives 1,500.
///
/// Returns `None` if the text is not a number, has too many decimal places for the unit, or overflows.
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
        for text in [
            "",
            "s",
            "-1s",
            "1.s",
            ".5s",
            "1.0000001s",
            "1,5s",
            "99999999999999999999s",
        ] {
            assert_eq!(parse_span(text), None, "{text}");
        }
        for text in ["0%", "2.5%", "0.0001%", "100%"] {
            assert_eq!(
                OptionKind::Percent.parse(text).map(|value| value.to_string()),
                Some(text.into())
            );
        }
    }
}
