//! When and how keys and values are quoted wherever they are shown. Schedules read them back.

use alloc::borrow::Cow;
use alloc::string::String;

/// The signs of a schedule: a word can't contain them.
pub const SIGNS: [&str; 8] = ["->", "|", "=", "{", "}", ",", ":", "*"];

/// Words that stand for something else than a text where a value may stand.
const RESERVED: [&str; 9] =
    ["none", "ok", "unknown", "unknown-closed", "unavailable", "nothing", "pending", "refused", "expect"];

/// Returns the text, in quotes if it could be taken for something else: `none`, `{a, b}` or `a b`.
pub fn quoted(text: &str) -> Cow<'_, str> {
    if is_bare(text) { text.into() } else { in_quotes(text).into() }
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
            hidden if is_hidden(hidden) => out.push_str(&format!("\\u{{{:x}}}", u32::from(hidden))),
            plain => out.push(plain),
        }
    }
    out.push('"');
    out
}

/// Whether a text can be a key or value without quotes.
fn is_bare(text: &str) -> bool {
    let begins_a_word = |first: char| !first.is_whitespace() && !matches!(first, '#' | '"');
    text.starts_with(begins_a_word)
        && !SIGNS.iter().any(|sign| text.starts_with(sign))
        && word_length(text, false) == text.len()
        && !text.contains(is_hidden)
        && !RESERVED.contains(&text)
}

/// Returns the length of the word at the front. It ends at a space, a quotation mark, a sign or `->`. `#` ends it only
/// in statements about messages, and a single `-` never does.
pub fn word_length(text: &str, may_name_a_place: bool) -> usize {
    let ends = |(index, character): (usize, char)| {
        character.is_whitespace()
            || matches!(character, '"' | '|' | '=' | '{' | '}' | ',' | ':' | '*')
            || (character == '#' && may_name_a_place)
            || (character == '-' && text[index..].starts_with("->"))
    };
    text.char_indices().skip(1).find(|found| ends(*found)).map_or(text.len(), |(index, _)| index)
}

/// Whether a character takes no room, or changes the order in which others are shown. Emoji need the zero-width joiner.
fn is_hidden(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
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
            ("a\u{200b}", "\"a\\u{200b}\""),
            ("a\n", "\"a\\n\""),
        ];
        for (text, shown) in quotes {
            assert_eq!(quoted(text), shown);
        }
    }
}
