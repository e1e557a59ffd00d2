//! Quoting of keys and values.
//!
//! Keys and values are displayed in the syntax of schedules, the text files that describe a run, so that they can be
//! pasted into a schedule. A text gets quotes only if the parser would otherwise misread it.

use alloc::borrow::Cow;
use alloc::string::String;

/// The punctuation tokens of a schedule, which can't be part of an unquoted word.
pub const PUNCTUATION: [&str; 8] = ["->", "|", "=", "{", "}", ",", ":", "*"];

/// The characters that end a mistyped `->`. The last one is the arrow that Microsoft Word makes of `-->`.
pub const ARROWHEADS: [char; 5] = ['>', '→', '⟶', '➔', '\u{f0e0}'];

/// Keywords that a schedule allows in place of a value. A value with the same spelling needs quotes.
const RESERVED: [&str; 9] = [
    "none",
    "ok",
    "unknown",
    "unknown-closed",
    "unavailable",
    "nothing",
    "pending",
    "refused",
    "expect",
];

/// Puts `text` in quotes if the schedule parser would otherwise misread it, as it would `none`, `{a, b}` or `a b`.
pub fn quoted(text: &str) -> Cow<'_, str> {
    if is_bare(text) {
        text.into()
    } else {
        in_quotes(text).into()
    }
}

/// Quotes a text, and escapes quotation marks, backslashes and invisible characters.
pub fn in_quotes(text: &str) -> String {
    let mut out = String::from("\"");
    for character in text.chars() {
        match character {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            invisible if is_invisible(invisible) => out.push_str(&format!("\\u{{{:x}}}", u32::from(invisible))),
            plain => out.push(plain),
        }
    }
    out.push('"');
    out
}

/// Returns the marks that can close a text that begins with `opening`, if that is a quotation mark other than `"`.
fn closing_marks(opening: char) -> Option<&'static [char]> {
    Some(match opening {
        '“' | '”' => &['”'],
        '„' => &['“', '”'],
        '«' => &['»'],
        '‘' | '’' => &['’'],
        '\'' => &['\''],
        _ => return None,
    })
}

/// If `text` begins with a text in single or typographic quotes, returns what is between them, and what follows.
///
/// Such quotes may nest, and only a mark at the end of a word closes them, so that `'it's'` has an apostrophe.
pub fn split_other_quotes(text: &str) -> Option<(&str, &str)> {
    let opening = text.chars().next()?;
    let closing = closing_marks(opening)?;
    let inside = &text[opening.len_utf8()..];

    let mut depth = 0_usize;
    for (index, character) in inside.char_indices() {
        if !closing.contains(&character) {
            depth += usize::from(character == opening);
            continue;
        }
        let after = &inside[index + character.len_utf8()..];
        let ends_word = word_length(&inside[index..], true) == character.len_utf8() || after.starts_with(';');
        if depth > 0 {
            depth -= 1;
        } else if ends_word {
            return Some((&inside[..index], after));
        }
    }
    None
}

/// Shortens a user's text for an error message.
pub fn shortened(text: &str) -> Cow<'_, str> {
    const CHARS_MAX: usize = 40;
    match text.char_indices().nth(CHARS_MAX) {
        Some((index, _)) => format!("{}…", &text[..index]).into(),
        None => text.into(),
    }
}

/// Applies `change` to the parts of a text that aren't between double quotes. An unclosed quote ends with its line.
pub fn outside_of_quotes(text: &str, change: impl Fn(&str) -> String) -> String {
    let mut changed = String::new();
    let mut is_quoted = false;
    let mut follows_backslash = false;
    for part in text.split_inclusive(['"', '\\', '\n']) {
        if is_quoted {
            changed += part;
        } else {
            changed += &change(part);
        }

        // The last character of `part` is escaped only if it comes right after a backslash, in which case it is the
        // only character in `part`.
        let is_escaped = follows_backslash && part.len() == 1;
        if part.ends_with('\n') {
            is_quoted = false;
        } else if part.ends_with('"') && !is_escaped {
            is_quoted = !is_quoted;
        }
        follows_backslash = part.ends_with('\\') && !is_escaped;
    }
    changed
}

/// Whether a text can be a key or value without quotes.
fn is_bare(text: &str) -> bool {
    let begins_a_word =
        |first: char| !first.is_whitespace() && !matches!(first, '#' | '"') && closing_marks(first).is_none();
    text.starts_with(begins_a_word)
        && !PUNCTUATION.iter().any(|token| text.starts_with(token))
        && word_length(text, false) == text.len()
        && !text.contains(is_invisible)
        && !text.contains(ARROWHEADS)
        && !text.ends_with(';')
        && !RESERVED.contains(&text)
}

/// Returns the length in bytes of the word at the start of `text`.
///
/// A word ends at whitespace, a quotation mark or [`PUNCTUATION`]. Set `ends_at_hash` in statements about
/// messages, where a `#` introduces a number instead of being part of the word.
pub fn word_length(text: &str, ends_at_hash: bool) -> usize {
    for (index, character) in text.char_indices().skip(1) {
        let ends_word = match character {
            '"' | '|' | '=' | '{' | '}' | ',' | ':' | '*' => true,
            '#' => ends_at_hash,
            '-' => text[index..].starts_with("->"),
            _ => character.is_whitespace(),
        };
        if ends_word {
            return index;
        }
    }
    text.len()
}

/// Whether a character is invisible, changes the direction of the text, or stands for one that couldn't be decoded. The
/// zero-width joiner doesn't count, because it is part of many emoji.
pub fn is_invisible(character: char) -> bool {
    character.is_control()
        || matches!(
            character,
            '\u{200b}' // Zero-width space
            | '\u{200e}' | '\u{200f}' // Left-to-right and right-to-left marks
            | '\u{2028}'..='\u{202e}' // Line and paragraph separators, directional embeddings and overrides
            | '\u{2060}'..='\u{2069}' // Word joiner, invisible operators, directional isolates
            | '\u{feff}' // Byte order mark
            | char::REPLACEMENT_CHARACTER
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_texts_that_could_mean_something_else_are_quoted() {
        for bare in ["x", "3.1", "user/anna", "a-b", "שלום", "👩‍🚀", "None", "a#b", "@3", "\\"] {
            assert_eq!(quoted(bare), bare);
        }
        let quotes = [
            ("", "\"\""),
            ("none", "\"none\""),
            ("{a, b}", "\"{a, b}\""),
            ("a b", "\"a b\""),
            ("\"a\"", "\"\\\"a\\\"\""),
            ("a->b", "\"a->b\""),
            ("#a", "\"#a\""),
            ("“a”", "\"“a”\""),
            ("a→R1", "\"a→R1\""),
            ("a;", "\"a;\""),
            ("a\u{200b}", "\"a\\u{200b}\""),
            ("a\n", "\"a\\n\""),
        ];
        for (text, shown) in quotes {
            assert_eq!(quoted(text), shown);
        }
    }
}
