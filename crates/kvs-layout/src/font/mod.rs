//! Measures text with a table, so that a picture is the same in a browser, in Node.js and natively.
//!
//! Latin, Greek and Cyrillic letters have their real advances. Other scripts come from whichever font a system has, so
//! they get a generous estimate.

mod advances;

use unicode_linebreak::{BreakClass, break_property};

use self::advances::ADVANCES;

/// The estimate for a letter of another alphabet, in ems.
const LETTER_EMS: f64 = 0.8;
/// The same for Tamil and Malayalam, which have the widest letters.
const WIDE_LETTER_EMS: f64 = 1.3;
/// The same for a vowel sign of an Indic script, which may stand beside its letter.
const VOWEL_SIGN_EMS: f64 = 0.5;
/// The same for a Chinese, Japanese or Korean character, and for a symbol.
const SQUARE_EMS: f64 = 1.0;
const EMOJI_EMS: f64 = 1.3;

/// Returns the width of a text in ems, without kerning.
pub(crate) fn ems(text: &str, is_bold: bool) -> f64 {
    text.chars().map(|character| advance(character, is_bold)).sum()
}

/// Whether a character belongs to the one before it, as an accent does.
pub(crate) fn is_attached(character: char) -> bool {
    matches!(
        break_property(character.into()),
        BreakClass::CombiningMark | BreakClass::ZeroWidthJoiner | BreakClass::EmojiModifier
    )
}

fn advance(character: char, is_bold: bool) -> f64 {
    let known = ADVANCES.iter().find_map(|range| {
        let index = (character as usize).checked_sub(range.first as usize)?;
        if is_bold { range.bold } else { range.regular }.get(index)
    });
    known.map_or_else(|| estimate(character), |thousandths| f64::from(*thousandths) / 1_000.0)
}

fn estimate(character: char) -> f64 {
    match character {
        '\u{900}'..='\u{dff}' if is_attached(character) => VOWEL_SIGN_EMS,
        _ if is_attached(character) => 0.0,
        '\u{b80}'..='\u{bff}' | '\u{d00}'..='\u{d7f}' => WIDE_LETTER_EMS,
        ..'\u{1100}' | '\u{1e00}'..'\u{2000}' => LETTER_EMS,
        '\u{2600}'..='\u{26ff}' | '\u{2b00}'..='\u{2bff}' | '\u{1f000}'..='\u{1faff}' => EMOJI_EMS,
        _ => SQUARE_EMS,
    }
}
