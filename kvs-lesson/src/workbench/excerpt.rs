//! Finds the lines of a Rust file that a scene refers to.
//!
//! An [`Excerpt`] names a function, and optionally the lines inside it at which to start and stop. The file isn't
//! parsed: the end of a function is found from its indentation, so the file must be formatted as rustfmt does it.

use std::ops::Range;

use kvs_sim::schedule::Excerpt;

use super::ExerciseError;

/// Returns the byte range of an excerpt in `file`. The range covers whole lines.
pub(super) fn find_excerpt(excerpt: &Excerpt, file: &str) -> Result<Range<usize>, ExerciseError> {
    let Excerpt { function, from, until } = excerpt;
    let lines: Vec<&str> = file.split_inclusive('\n').collect();
    let find_line = |prefix: &str, mut among: Range<usize>| {
        among
            .find(|&index| lines[index].trim_start().starts_with(prefix))
            .ok_or_else(|| ExerciseError::UnknownLine {
                function: function.clone(),
                prefix: prefix.into(),
            })
    };

    let Range { mut start, mut end } = find_body(function, &lines)?;
    if let Some(from) = from {
        start = find_line(from, start..end)?;
    }
    if let Some(until) = until {
        end = find_line(until, start + 1..end)?;
    }

    let byte_offset = |index: usize| lines[..index].iter().map(|line| line.len()).sum();
    Ok(byte_offset(start)..byte_offset(end.max(start)))
}

/// Returns the indexes of the lines inside the first function called `name`. If there is no such function, uses the
/// lines inside the mdBook anchor with that name.
fn find_body(name: &str, lines: &[&str]) -> Result<Range<usize>, ExerciseError> {
    let patterns = [format!("fn {name}("), format!("fn {name}<")];
    let signature = lines
        .iter()
        .position(|line| patterns.iter().any(|pattern| code_of(line).contains(pattern)));
    match signature {
        Some(signature) => {
            function_body(signature, lines).ok_or_else(|| ExerciseError::UnformattedFunction(name.into()))
        }
        None => anchor_body(name, lines).ok_or_else(|| ExerciseError::UnknownFunction(name.into())),
    }
}

/// Returns the indexes of the lines between the braces of the function that starts at `lines[signature]`.
fn function_body(signature: usize, lines: &[&str]) -> Option<Range<usize>> {
    // The signature may span several lines.
    let opening = (signature..lines.len()).find(|&index| code_of(lines[index]).ends_with(['{', '}', ';']))?;

    let depth = indent_of(lines[signature]).len();
    let is_outside_body = |line: &str| !code_of(line).is_empty() && indent_of(line).len() <= depth;
    let closing = (opening + 1..lines.len()).find(|&index| is_outside_body(lines[index]))?;

    let is_block = code_of(lines[opening]).ends_with('{') && code_of(lines[closing]) == "}";
    is_block.then_some(opening + 1..closing)
}

/// Returns the indexes of the lines between the two comments of the mdBook anchor called `name`.
fn anchor_body(name: &str, lines: &[&str]) -> Option<Range<usize>> {
    let find_comment = |keyword| {
        lines
            .iter()
            .position(|line| line.trim() == format!("// {keyword}: {name}"))
    };
    Some(find_comment("ANCHOR")? + 1..find_comment("ANCHOR_END")?)
}

/// Returns a line without its comment and the surrounding whitespace.
fn code_of(line: &str) -> &str {
    line.split("//").next().unwrap_or_default().trim()
}

/// Returns the spaces and tabs at the start of `text`.
pub(super) fn indent_of(text: &str) -> &str {
    let rest = text.trim_start_matches([' ', '\t']);
    &text[..text.len() - rest.len()]
}

/// Converts a count of lines to the type that the interpreter uses for line numbers.
pub(super) fn line_number(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

pub(super) fn indented(lines: &[String], indent: &str) -> String {
    indent.to_owned() + &lines.join(&format!("\n{indent}"))
}

pub(super) fn line_breaks(text: &str) -> u32 {
    line_number(text.matches('\n').count())
}
