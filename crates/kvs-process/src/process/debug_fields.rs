//! Splits `Debug` output into fields, so that a process can be inspected even if it doesn't implement `Serialize`.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::Debug;

/// Stands for the items of a list that haven't changed.
const ELLIPSIS: &str = "…";

/// Returns the fields of a struct as `Debug` prints them, such as `term: 3`. For any other type, returns its whole
/// `Debug` text as the only element.
pub fn fields(state: &dyn Debug) -> Vec<String> {
    let text = format!("{state:?}");
    match struct_body(&text) {
        Some(body) => split_fields(body),
        None => vec![text],
    }
}

/// Splits one of the [`fields`] into its name and its value. Returns `None` if it has no name.
pub fn split_field(field: &str) -> Option<(&str, &str)> {
    field.split_once(": ")
}

/// Reduces the `Debug` text of a value to what `other` lacks, such as `data: {…, "k": 2}`. Returns `None` if that
/// leaves nothing.
pub fn part_not_in(text: &str, other: &str) -> Option<String> {
    let (Some((head, items, tail)), Some((other_head, mut others, _))) = (split_items(text), split_items(other)) else {
        return (text != other).then(|| text.into());
    };
    if head != other_head {
        return Some(text.into());
    }

    let mut shown = Vec::new();
    for item in &items {
        let counterpart = others.iter().position(|other| key_of(other) == key_of(item));
        let part = match counterpart {
            Some(index) => part_not_in(item, &others.remove(index)),
            None => Some(item.clone()),
        };
        shown.push(part.unwrap_or_else(|| ELLIPSIS.into()));
    }
    shown.dedup_by(|one, other| one == ELLIPSIS && other == ELLIPSIS);
    let has_news = shown.iter().any(|item| item != ELLIPSIS);
    has_news.then(|| format!("{head}{}{tail}", shown.join(", ")))
}

/// Splits `log: [a, b]` into `log: [`, the items, and `]`. Returns `None` if the text doesn't end with such a list.
fn split_items(text: &str) -> Option<(&str, Vec<String>, &str)> {
    let start = text.find(['[', '{'])? + 1;
    let body = text[start..].trim_end_matches(')').strip_suffix([']', '}'])?;
    // In a text such as `([1], [2])`, the first bracket and the last one aren't a pair.
    let is_one_list = split_fields(&text[start - 1..=start + body.len()]).len() == 1;

    let first = start + body.len() - body.trim_start().len();
    let body = body.trim();
    let items = if body.is_empty() {
        Vec::new()
    } else {
        split_fields(body)
    };
    is_one_list.then(|| (&text[..first], items, &text[first + body.len()..]))
}

/// Returns what identifies an item: the name of a field or the key of an entry, or else the whole item.
fn key_of(item: &str) -> &str {
    match item.split_once(": ") {
        Some((key, _)) if !key.contains(['[', '{']) => key,
        _ => item,
    }
}

/// Returns what is between the braces of `Name { … }`. None if the text has another form.
fn struct_body(text: &str) -> Option<&str> {
    let (name, rest) = text.split_once(" { ")?;
    if !name.chars().all(char::is_alphanumeric) {
        return None;
    }
    rest.strip_suffix(" }")
}

/// Splits the body of a struct at the commas that are outside all brackets and string literals.
fn split_fields(body: &str) -> Vec<String> {
    let mut fields = Vec::new();
    let mut field_start = 0;
    let mut depth = 0;
    let mut is_quoted = false;
    let mut is_escaped = false;

    for (index, character) in body.char_indices() {
        match character {
            '"' if !is_escaped => is_quoted = !is_quoted,
            '(' | '[' | '{' if !is_quoted => depth += 1,
            ')' | ']' | '}' if !is_quoted => depth -= 1,
            ',' if !is_quoted && depth == 0 => {
                fields.push(body[field_start..index].trim().into());
                field_start = index + 1;
            }
            _ => {}
        }
        is_escaped = character == '\\' && !is_escaped;
    }

    fields.push(body[field_start..].trim().into());
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_new_part_of_a_value_is_kept() {
        for (text, other, expected) in [
            ("log: [1, 2, 2]", "log: [1, 2]", Some("log: […, 2]")),
            ("log: [1]", "log: [1, 2]", None),
            (
                "map: {1: A { x: 1, y: 2 }, 2: B}",
                "map: {1: A { x: 1, y: 1 }, 2: B}",
                Some("map: {1: A { …, y: 2 }, …}"),
            ),
            (
                "log: [E { t: 1 }, E { t: 2 }]",
                "log: [E { t: 1 }]",
                Some("log: […, E { t: 2 }]"),
            ),
            (
                "role: Leader { n: 1 }",
                "role: Candidate { n: 1 }",
                Some("role: Leader { n: 1 }"),
            ),
            ("pair: ([1], [2, 3])", "pair: ([1], [2])", Some("pair: ([1], [2, 3])")),
        ] {
            assert_eq!(part_not_in(text, other).as_deref(), expected, "{text} after {other}");
        }
    }
}
