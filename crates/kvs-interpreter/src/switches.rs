//! Removes the rule switches from the source code of a store.
//!
//! The book's stores wrap each safety rule in a switch, `cx.rule(rule, condition)`, so that a reader can turn the rule
//! off and see what breaks. Some also contain deliberate mistakes that only run while a rule is off. This module
//! produces the plain Rust that one would write if all rules were always on.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

/// The comment that marks code for the reader to fill in.
const HOLE: &str = "// HOLE";
const INDENT: &str = "    ";

/// Returns the source `text` of a store as it would read with all rules always on: without `cx.rule(…)` calls,
/// deliberate mistakes and `// ANCHOR` lines.
///
/// This works line by line, so the text must be formatted by rustfmt and follow these conventions:
///
/// - `cx.rule(rule, condition)` is on one line, and its condition can replace it without parentheses.
/// - An `if` that tests `!cx.rule(…)` must have no `else`. Such an `if`, and any statement that calls a function
///   `…_by_mistake`, must have no effect while the rule is on. Both are removed along with their comments, and a
///   `let mut` directly above loses its `mut`.
/// - A line of the module's docs that begins with `cx.rule(` is assumed to explain the switches, and is removed.
/// - `|| is_mistake` can be removed from any condition.
/// - An `if` whose condition becomes `true` or `… || true` is replaced by its first branch. If that branch ends with
///   `return`, the `if` must be at the top level of a function, and the rest of the function is removed.
/// - If a line simplifies to `let name = true;`, that variable must be used only in the next line, by `if` or by
///   `durably_if`.
///
/// A `// HOLE` line is kept unless it is in dead code. Signatures are kept even if a parameter is no longer used.
pub fn without_switches(text: &str) -> String {
    let text = text
        .replace(", with a switch on each rule", "")
        .replace(" || is_mistake", "");
    let mut lines: Vec<_> = text
        .lines()
        .filter(|line| !line.trim_start().starts_with("// ANCHOR") && !line.starts_with("//! `cx.rule("))
        .map(String::from)
        .collect();

    // One simplification can enable another, so move on only when none applies to the current line.
    let mut index = 0;
    while let Some(line) = lines.get(index) {
        if line.contains("!cx.rule(") {
            index = remove_statement(&mut lines, index);
        } else if let Some(simpler) = without_call(line).or_else(|| without_inline_if(line)) {
            lines[index] = simpler;
        } else if line.contains("_by_mistake(") {
            index = remove_statement(&mut lines, index);
        } else if line.ends_with(" if true {") || line.ends_with(" || true {") {
            keep_first_branch(&mut lines, index);
        } else if let Some(next) = lines.get(index + 1).and_then(|next| with_variable_inlined(line, next)) {
            lines.remove(index);
            lines[index] = next;
        } else {
            index += 1;
        }
    }
    lines.join("\n") + "\n"
}

/// Replaces the first `cx.rule(rule, condition)` by its condition.
fn without_call(line: &str) -> Option<String> {
    let (before, arguments) = line.split_once("cx.rule(")?;
    let (_rule, rest) = arguments.split_once(", ")?;

    // The condition ends at the parenthesis that closes the call.
    let mut depth = 1;
    let (condition, after) = rest.split_once(|character| {
        match character {
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => {}
        }
        depth == 0
    })?;
    Some([before, condition, after].concat())
}

/// Replaces `if true { a } else { b }` and `if c { a } else { a }` by `a`.
fn without_inline_if(line: &str) -> Option<String> {
    let (before, rest) = line.split_once("if ")?;
    let (condition, rest) = rest.split_once(" { ")?;
    let (then, rest) = rest.split_once(" } else { ")?;
    let (otherwise, after) = rest.rsplit_once(" }")?;
    (condition == "true" || then == otherwise).then(|| [before, then, after].concat())
}

/// If `line` is `let name = true;` and `next` uses that variable, returns `next` with the value filled in.
fn with_variable_inlined(line: &str, next: &str) -> Option<String> {
    let name = line.trim_start().strip_prefix("let ")?.strip_suffix(" = true;")?;
    let new = next
        .replace(&format!("if {name} {{"), "if true {")
        .replace(&format!("durably_if({name})"), "durably()");
    (new != next).then_some(new)
}

fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

/// Returns the index of the line that closes the block opened on line `start`, or `start` if no block opens there.
fn block_end(lines: &[String], start: usize) -> usize {
    if !lines[start].ends_with('{') {
        return start;
    }
    let closing = [indentation(&lines[start]), "}"].concat();
    (start + 1..lines.len())
        .find(|&index| lines[index].starts_with(&closing))
        .unwrap_or(start)
}

/// Removes a statement with its comment. Returns the new index of the line after it.
fn remove_statement(lines: &mut Vec<String>, index: usize) -> usize {
    let above = lines[..index].iter().rev().map(|line| line.trim());
    let comment_lines = above.take_while(|line| line.starts_with("//") && *line != HOLE).count();
    let start = index - comment_lines;
    lines.drain(start..=block_end(lines, index));
    // Drop the `mut` from a `let mut` directly above. By convention, only the removed statement mutated that variable.
    if let Some(previous) = lines[..start].last_mut() {
        *previous = previous.replace("let mut ", "let ");
    }
    start
}

/// Simplifies the `if` or `else if` in line `start`, whose condition always holds.
fn keep_first_branch(lines: &mut Vec<String>, start: usize) {
    let indent = indentation(&lines[start]).to_owned();
    let end = block_end(lines, start);
    // If line `end` is `} else {`, the `else` block is removed, too.
    let mut after = block_end(lines, end) + 1;
    let mut branch = lines.get(start + 1..end).unwrap_or_default().to_vec();

    if lines[start].contains("} else if ") {
        branch.insert(0, format!("{indent}}} else {{"));
        branch.push(format!("{indent}}}"));
    } else {
        for line in &mut branch {
            *line = line.replacen(INDENT, "", 1);
        }

        // An unconditional `return` becomes the tail expression, and the dead code after it is removed.
        if let Some(last) = branch.last_mut()
            && let Some(value) = last.trim_start().strip_prefix("return ")
        {
            *last = [&indent, value.trim_end_matches(';')].concat();
            after += lines[after..]
                .iter()
                .take_while(|line| line.is_empty() || line.starts_with(&indent))
                .count();
        }
    }
    lines.splice(start..after, branch);
}
