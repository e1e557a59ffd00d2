//! Measures, shortens and wraps text without a font.
//!
//! Pictures are also drawn outside of a browser, where no font metrics are available. Widths are therefore estimates,
//! in ems: multiples of the font size.

use std::ops::Range;

/// The start of Hebrew, the first right-to-left script in Unicode.
const FIRST_RIGHT_TO_LEFT: char = '\u{590}';
/// Punctuation, arrows and other symbols, such as `…` and `✓`.
const SYMBOLS: Range<char> = '\u{2010}'..'\u{2800}';
const FIRST_STRONG_ISOLATE: char = '\u{2068}';
const POP_DIRECTIONAL_ISOLATE: char = '\u{2069}';

/// Estimates the width of a text in ems, a little generously for the usual sans-serif fonts.
pub(crate) fn ems(text: &str) -> f64 {
    text.chars().map(ems_of).sum()
}

fn ems_of(character: char) -> f64 {
    match character {
        ' ' | 'i' | 'j' | 'l' | '.' | ',' | ':' | '\'' | '|' => 0.29,
        'f' | 'r' | 't' | 'I' | '-' | '/' => 0.38,
        'm' | 'w' | 'M' | 'W' | '%' | '@' => 0.88,
        'A'..='Z' | '=' | '+' => 0.7,
        '!'..='~' => 0.57,
        _ => 1.0,
    }
}

/// Shortens a text that is wider than `room` ems, and ends it with an ellipsis.
pub(crate) fn shortened(text: &str, room: f64) -> String {
    if ems(text) <= room {
        return text.into();
    }

    let mut short = String::new();
    let mut room_left = room - ems("…");
    for character in text.chars() {
        room_left -= ems_of(character);
        if room_left < 0.0 {
            break;
        }
        short.push(character);
    }
    short + "…"
}

/// Breaks a text at a space into at most two lines of `room` ems. Shortens the second line if necessary.
pub(crate) fn wrapped(text: &str, room: f64) -> Vec<String> {
    if ems(text) <= room {
        return vec![text.into()];
    }

    // Balance the lines by choosing the space that makes the wider line as narrow as possible.
    let wider_line = |space: usize| ems(&text[..space]).max(ems(&text[space + 1..]));
    let best_space = text
        .match_indices(' ')
        .map(|(space, _)| space)
        .filter(|space| ems(&text[..*space]) <= room)
        .min_by(|one, other| wider_line(*one).total_cmp(&wider_line(*other)));
    match best_space {
        Some(space) => vec![text[..space].into(), shortened(&text[space + 1..], room)],
        None => vec![shortened(text, room)],
    }
}

/// Isolates the writing direction of a user's text, so that right-to-left text doesn't affect the text around it.
pub(crate) fn isolated(text: &str) -> String {
    let is_plain = text
        .chars()
        .all(|character| character < FIRST_RIGHT_TO_LEFT || SYMBOLS.contains(&character));
    if is_plain {
        text.into()
    } else {
        format!("{FIRST_STRONG_ISOLATE}{text}{POP_DIRECTIONAL_ISOLATE}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_text_that_is_too_wide_is_shortened() {
        assert_eq!(shortened("abcd", 2.3), "abcd");
        assert_eq!(shortened("abcde", 2.3), "ab…");
        assert_eq!(shortened("日本語", 2.0), "日…");
    }

    #[test]
    fn lines_are_about_equally_long() {
        assert_eq!(wrapped("aa bb cc dd", 10.0), ["aa bb cc dd"]);
        assert_eq!(wrapped("aa bb cc dd", 5.0), ["aa bb", "cc dd"]);
        assert_eq!(wrapped("aaaaaaaa bb", 2.3), ["aa…"]);
    }

    #[test]
    fn right_to_left_text_is_isolated() {
        assert_eq!(isolated("x=1 ✓"), "x=1 ✓");
        assert_eq!(isolated("שלום"), "\u{2068}שלום\u{2069}");
    }
}
