//! Converts the text of a single number, word or string in EDN or JSON into its value.
//!
//! The [`Scanner`](super::syntax::Scanner) finds where such a token ends. Different spellings of a number, such as
//! `1` and `1.0`, become the same [`Datum`], so that a history gets the same verdict in both notations.

use alloc::string::String;
use alloc::vec::Vec;

use super::error::excerpt;
use super::syntax::{ScanError, Syntax, keyword_name};
use crate::Datum;

/// The number of hex digits after `\u` in a string.
const UNICODE_ESCAPE_DIGITS: usize = 4;

/// Parses a number or a word. The keyword `:x` and the symbol `x` become the same value.
pub(super) fn parse_atom(syntax: Syntax, word: &str) -> Result<Datum, ScanError> {
    let word = trim_trailing_zeros(word);
    if let Some(number) = parse_integer(syntax, word) {
        return Ok(number);
    }
    match (word, syntax) {
        ("nil", Syntax::Edn) | ("null", Syntax::Json) => Ok(Datum::Nil),
        ("true", _) => Ok(Datum::Bool(true)),
        ("false", _) => Ok(Datum::Bool(false)),
        (_, Syntax::Edn) => Ok(Datum::Other(keyword_name(word).into())),
        (_, Syntax::Json) => {
            let is_number = word.starts_with(|c: char| c == '-' || c.is_ascii_digit());
            // NaN and Infinity are not valid JSON, but Python writes them anyway.
            if is_number || matches!(word, "NaN" | "Infinity") {
                return Ok(Datum::Other(word.into()));
            }
            Err(ScanError::InvalidJson(excerpt(word)))
        }
    }
}

/// Shortens `1.50` to `1.5`, and `1.0` to `1`. Returns words other than decimal fractions unchanged.
///
/// JSON has only one type of number, so 1.0 equals 1. We treat EDN the same way.
fn trim_trailing_zeros(word: &str) -> &str {
    match without_sign(word).split_once('.') {
        Some((whole, decimals)) if is_digits(whole) && is_digits(decimals) => {
            word.trim_end_matches('0').trim_end_matches('.')
        }
        _ => word,
    }
}

fn without_sign(word: &str) -> &str {
    word.strip_prefix(['+', '-']).unwrap_or(word)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Parses an integer of any length into a canonical form, so that `1`, `+1` and `1N` are all equal.
fn parse_integer(syntax: Syntax, word: &str) -> Option<Datum> {
    let word = if syntax == Syntax::Edn {
        word.strip_suffix('N').unwrap_or(word)
    } else {
        word
    };
    let digits = without_sign(word);
    if !is_digits(digits) {
        return None;
    }

    if let Ok(number) = word.parse() {
        return Some(Datum::Int(number));
    }
    // The number doesn't fit into 64 bits, so keep its digits.
    let sign = if word.starts_with('-') { "-" } else { "" };
    Some(Datum::Other(format!("{sign}{}", digits.trim_start_matches('0'))))
}

/// Resolves the escape sequences in the content of a string.
pub(super) fn unescape(raw: &str) -> Result<String, ScanError> {
    if !raw.contains('\\') {
        return Ok(raw.into());
    }

    // A `\u` escape is a UTF-16 code unit, which may be only half of a character. So decode only at the end.
    let mut units: Vec<u16> = Vec::with_capacity(raw.len());
    let mut rest = raw;
    while let Some((plain, escape)) = rest.split_once('\\') {
        units.extend(plain.encode_utf16());
        let (unit, after) = parse_escape(escape)?;
        units.push(unit);
        rest = after;
    }
    units.extend(rest.encode_utf16());
    Ok(String::from_utf16_lossy(&units))
}

/// Parses what follows a backslash. Returns the UTF-16 code unit that it stands for, and the remaining text.
fn parse_escape(text: &str) -> Result<(u16, &str), ScanError> {
    if let Some(hex) = text.strip_prefix('u') {
        let (digits, rest) = hex
            .split_at_checked(UNICODE_ESCAPE_DIGITS)
            .ok_or(ScanError::InvalidUnicodeEscape)?;
        let unit = u16::from_str_radix(digits, 16).map_err(|_| ScanError::InvalidUnicodeEscape)?;
        return Ok((unit, rest));
    }

    let byte = match text.bytes().next() {
        Some(b'n') => b'\n',
        Some(b'r') => b'\r',
        Some(b't') => b'\t',
        Some(b'b') => b'\x08',
        Some(b'f') => b'\x0c',
        Some(byte @ (b'"' | b'\\' | b'/')) => byte,
        _ => return Err(ScanError::UnknownEscape(text.chars().take(1).collect())),
    };
    Ok((byte.into(), &text[1..]))
}
