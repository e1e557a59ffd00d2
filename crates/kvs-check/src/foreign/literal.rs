//! Converts the text of a single number, word or string in EDN or JSON into its value.
//!
//! The [`Scanner`](super::syntax::Scanner) finds where such a token ends.

use alloc::string::String;
use alloc::vec::Vec;

use super::error::excerpt;
use super::number::parse_number;
use super::syntax::{ScanError, Syntax, keyword_name};
use crate::Datum;

/// The number of hex digits after `\u` in a string.
const UNICODE_ESCAPE_DIGITS: usize = 4;

/// Parses a number or a word. The keyword `:x` and the symbol `x` become the same value.
pub(super) fn parse_atom(syntax: Syntax, word: &str) -> Result<Datum, ScanError> {
    if let Some(number) = parse_number(syntax, word) {
        return Ok(number);
    }
    check_quotes(word)?;
    match (word, syntax) {
        ("nil", Syntax::Edn) | ("null", Syntax::Json) => Ok(Datum::Nil),
        ("true", _) => Ok(Datum::Bool(true)),
        ("false", _) => Ok(Datum::Bool(false)),
        (_, Syntax::Edn) => Ok(Datum::Other(keyword_name(word).into())),
        // These are not valid JSON, but Python writes them anyway.
        ("NaN" | "Infinity" | "-Infinity", Syntax::Json) => Ok(Datum::Other(word.into())),
        (_, Syntax::Json) => Err(ScanError::InvalidJson(excerpt(word))),
    }
}

/// Fails if a word begins with a quotation mark that neither notation has. Python prints single quotes, and word
/// processors type curly ones.
pub(super) fn check_quotes(word: &str) -> Result<(), ScanError> {
    if word.starts_with(['\'', '‘', '’', '“', '”', '„']) {
        return Err(ScanError::WrongQuotes(excerpt(word.trim_end_matches(':'))));
    }
    Ok(())
}

/// Parses the content of a string, and resolves its escape sequences.
pub(super) fn parse_string(raw: &str) -> Result<Datum, ScanError> {
    if !raw.contains('\\') {
        return Ok(Datum::Text(raw.into()));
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

    // Python writes binary data as unpaired surrogates. No `String` can hold those, and replacing them would make
    // different values equal.
    Ok(String::from_utf16(&units).map_or_else(|_| Datum::Other(format!("\"{raw}\"")), Datum::Text))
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
