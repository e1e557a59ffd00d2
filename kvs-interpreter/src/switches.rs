//! Turns a listing into the plain Rust that one would write with all of its rules on.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

const HOLE: &str = "// HOLE";
const INDENT: &str = "    ";

/// Returns a listing without its switches, its planted mistakes and its `// ANCHOR` lines.
///
/// It works line by line, on a text that rustfmt has formatted and that keeps to these conventions:
///
/// - `cx.rule(rule, condition)` is on one line, and its condition can replace it without parentheses.
/// - An `if` with `!cx.rule(…)` has no `else`, and no effect while the rule is on. Neither has a statement that calls
///   a function `…_by_mistake`. Both are removed with the comment above them, and so is `|| is_mistake`. A `let mut`
///   right above them needs its `mut` only for them.
/// - An `if` whose condition becomes `true` or `… || true` is replaced by its first branch. If that ends with `return`,
///   the `if` is directly in a function, whose rest is removed.
/// - A variable that becomes `true` is used only in the next line, by `if` or by `durably_if`.
///
/// A line `// HOLE` stays, unless it is in dead code. Signatures stay, too, even if a parameter is no longer used.
pub fn without_switches(text: &str) -> String {
    let text = text.replace(", with a switch on each rule", "").replace(" || is_mistake", "");
    let mut lines: Vec<_> =
        text.lines().filter(|line| !line.trim_start().starts_with("// ANCHOR")).map(String::from).collect();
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
    let mut depth = 1;
    let (condition, after) = arguments.split_once(", ")?.1.split_once(|sign| {
        depth += i32::from(sign == '(') - i32::from(sign == ')');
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

/// Returns the line after `let name = true;` without that variable.
fn with_variable_inlined(line: &str, next: &str) -> Option<String> {
    let name = line.trim_start().strip_prefix("let ")?.strip_suffix(" = true;")?;
    let new = next.replace(&format!("if {name} {{"), "if true {").replace(&format!("durably_if({name})"), "durably()");
    (new != next).then_some(new)
}

fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

/// Returns the line that closes the block which line `start` opens, or `start` if it opens none.
fn block_end(lines: &[String], start: usize) -> usize {
    if !lines[start].ends_with('{') {
        return start;
    }
    let closing = [indentation(&lines[start]), "}"].concat();
    (start + 1..lines.len()).find(|&index| lines[index].starts_with(&closing)).unwrap_or(start)
}

/// Removes a statement with its comment. Returns the new index of the line after it.
fn remove_statement(lines: &mut Vec<String>, index: usize) -> usize {
    let above = lines[..index].iter().rev().map(|line| line.trim());
    let start = index - above.take_while(|line| line.starts_with("//") && *line != HOLE).count();
    lines.drain(start..=block_end(lines, index));
    if let Some(previous) = lines[..start].last_mut() {
        *previous = previous.replace("let mut ", "let ");
    }
    start
}

/// Simplifies the `if` or `else if` in line `start`, whose condition always holds.
fn keep_first_branch(lines: &mut Vec<String>, start: usize) {
    let (indent, end) = (indentation(&lines[start]).to_owned(), block_end(lines, start));
    let mut after = block_end(lines, end) + 1;
    let mut branch = lines.get(start + 1..end).unwrap_or_default().to_vec();
    if lines[start].contains("} else if ") {
        branch.insert(0, format!("{indent}}} else {{"));
        branch.push(format!("{indent}}}"));
    } else {
        for line in &mut branch {
            *line = line.replacen(INDENT, "", 1);
        }
        if let Some(last) = branch.last_mut()
            && let Some(value) = last.trim_start().strip_prefix("return ")
        {
            *last = [&indent, value.trim_end_matches(';')].concat();
            after += lines[after..].iter().take_while(|line| line.is_empty() || line.starts_with(&indent)).count();
        }
    }
    lines.splice(start..after, branch);
}
