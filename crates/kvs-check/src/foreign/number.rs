//! Parses the numbers of EDN and JSON exactly, however long they are.
//!
//! All spellings of a number become the same [`Datum`]: `1000`, `1000.0`, `1e+03` and `1000N`. JSON has only one type
//! of number, and EDN is treated alike, so that a history gets the same verdict in both notations.

use alloc::string::String;

use super::syntax::Syntax;
use crate::Datum;

/// The most zeros that are written out in place of an exponent.
const PADDING_MAX: usize = 40;

/// Parses a decimal number, with or without a fraction and an exponent. Returns None for any other word.
pub(super) fn parse_number(syntax: Syntax, word: &str) -> Option<Datum> {
    // Clojure marks big integers with `N`, and big decimals with `M`.
    let word = match syntax {
        Syntax::Edn => word.strip_suffix(['N', 'M']).unwrap_or(word),
        Syntax::Json => word,
    };
    let magnitude = word.strip_prefix(['+', '-']).unwrap_or(word);
    let (mantissa, exponent) = magnitude.split_once(['e', 'E']).unwrap_or((magnitude, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all_digits = format!("{whole}{fraction}");
    if whole.is_empty() || !all_digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let exponent: i32 = exponent.parse().ok()?;

    let without_trailing_zeros = all_digits.trim_end_matches('0');
    let digits = without_trailing_zeros.trim_start_matches('0');
    if digits.is_empty() {
        return Some(Datum::Int(0));
    }
    let power = i64::from(exponent) + whole.len() as i64 - without_trailing_zeros.len() as i64;

    let sign = if word.starts_with('-') { "-" } else { "" };
    let text = format!("{sign}{}", scaled(digits, power));
    Some(text.parse().map_or(Datum::Other(text), Datum::Int))
}

/// Writes `digits` times ten to the `power`.
fn scaled(digits: &str, power: i64) -> String {
    let places = usize::try_from(power.unsigned_abs()).unwrap_or(usize::MAX);
    if power >= 0 && places <= PADDING_MAX {
        format!("{digits}{}", "0".repeat(places))
    } else if power < 0 && places < digits.len() {
        let (whole, fraction) = digits.split_at(digits.len() - places);
        format!("{whole}.{fraction}")
    } else if power < 0 && places - digits.len() <= PADDING_MAX {
        format!("0.{}{digits}", "0".repeat(places - digits.len()))
    } else {
        format!("{digits}e{power}")
    }
}
