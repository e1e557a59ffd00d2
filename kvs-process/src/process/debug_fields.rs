//! Splits `Debug` output into fields, so that a process can be inspected even if it doesn't implement `Serialize`.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::Debug;

/// Returns the fields of a struct as `Debug` prints them, such as `term: 3`. For any other type, returns its whole
/// `Debug` text as the only element.
pub fn fields(state: &dyn Debug) -> Vec<String> {
    let text = format!("{state:?}");
    match struct_body(&text) {
        Some(body) => split_fields(body),
        None => vec![text],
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
