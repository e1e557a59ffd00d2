//! Decides what the editor shows beside each kind of expression.
//!
//! A `let` shows `term: 2`, a comparison `1 < 1 is false`, an assignment `1 → 2`, and a send `Vote to Berlin`. Most
//! other expressions show nothing. Throughout this file, an evaluated expression is given as the index of its visit in
//! the trace.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::margin::{CodeMargin, FULL_WIDTH, InlineValueKind};
use super::{ExprTrace, children};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::program::ProbeRole;
use crate::view::{Printer, View, WIDTH, shortened};

/// The maximum length of a character in UTF-8.
const BYTES_PER_CHAR_MAX: usize = 4;
/// The width that is reserved for the result in an annotation such as `contains(1) is true`.
const RESULT_WIDTH: usize = " is true".len();

/// Describes the messages that were sent in a range of the step's host calls. The last argument is the width for each.
pub(super) type DescribeSent<'a> = &'a dyn Fn(Range<usize>, &mut Printer<'_>, usize) -> Vec<String>;

/// Writes the values of expressions into the margin.
pub(super) struct Annotator<'a> {
    pub(super) trace: &'a ExprTrace<'a>,
    /// The name of the server's state struct, whose values are left out.
    pub(super) server_type: &'a str,
    pub(super) describe_sent: DescribeSent<'a>,
    pub(super) margin: CodeMargin<'a>,
}

impl Annotator<'_> {
    pub(super) fn show_expression(&mut self, visit: usize, parent: usize, operands: &[usize]) {
        let trace = self.trace;
        let line = trace.probe(visit).line;
        let value = trace.view(visit);
        let parent_role = trace.role(parent);
        let is_in_condition = matches!(parent_role, ProbeRole::If | ProbeRole::Logic);

        match (trace.role(visit), operands) {
            (ProbeRole::Binding(name), _)
                if !matches!(parent_role, ProbeRole::Closure) && self.is_informative(value) =>
            {
                // The code's decisions depend on its variables, so they get twice the usual width.
                self.margin.add(line, InlineValueKind::Value, &|printer, width| {
                    format!("{name}: {}", printer.brief(value, 2 * width))
                });
            }
            (ProbeRole::Variable(name) | ProbeRole::Field(name), _) if value.is_bool() && is_in_condition => {
                self.margin.add(line, InlineValueKind::Condition, &|_, _| {
                    format!("{name} is {}", value.name())
                });
            }
            (ProbeRole::Comparison(comparison), &[left, right]) if value.is_bool() => {
                self.margin.add(line, InlineValueKind::Condition, &|printer, width| {
                    let test = format_pair(printer, trace.view(left), comparison.symbol(), trace.view(right), width);
                    format!("{test} is {}", value.name())
                });
            }
            (ProbeRole::Matches, &[scrutinee, ..]) if value.is_bool() => {
                // If an `if let` binds variables, their values already show that the pattern has matched.
                let next = trace.visits[visit].end;
                let binds = is_in_condition
                    && trace.subtree(parent).contains(&next)
                    && matches!(trace.role(next), ProbeRole::Binding(_));
                if !binds {
                    let verdict = if value.value.is_true() {
                        "matches"
                    } else {
                        "doesn't match"
                    };
                    self.show_pattern_test(line, scrutinee, verdict);
                }
            }
            // A statement that evaluates a value and then a block is a `let … else` whose pattern didn't match.
            (ProbeRole::Statement { .. }, &[scrutinee, otherwise])
                if matches!(trace.role(otherwise), ProbeRole::Block) && !matches!(parent_role, ProbeRole::Match) =>
            {
                self.show_pattern_test(line, scrutinee, "doesn't match");
            }
            (ProbeRole::Match, &[scrutinee, ..]) if !matches!(trace.role(scrutinee), ProbeRole::Variable(_)) => {
                self.show_value(line, "", trace.view(scrutinee));
            }
            (ProbeRole::Assignment, _) => self.show_changes(line, operands),
            (ProbeRole::Call(name) | ProbeRole::Method(name), _) => self.show_call(visit, parent, name, operands),
            (ProbeRole::Return, &[result]) => self.show_value(line, "returns ", trace.view(result)),
            (ProbeRole::Function(_), _) => self.show_result(visit, "returns "),
            (ProbeRole::Closure, _) if !value.is_bool() => self.show_result(visit, "gives "),
            _ => {}
        }
    }

    fn is_informative(&self, value: View<'_>) -> bool {
        !value.is_opaque() && !value.is_unit() && value.name() != self.server_type
    }

    fn show_value(&mut self, line: u32, prefix: &str, value: View<'_>) {
        if self.is_informative(value) {
            self.margin.add(line, InlineValueKind::Value, &|printer, width| {
                format!("{prefix}{}", printer.brief(value, width))
            });
        }
    }

    fn show_pattern_test(&mut self, line: u32, scrutinee: usize, verdict: &str) {
        let value = self.trace.view(scrutinee);
        self.margin.add(line, InlineValueKind::Condition, &|printer, width| {
            format!("{} {verdict}", printer.brief(value, width - verdict.len()))
        });
    }

    /// Shows what a call mutates, its result if that is a `bool`, and the messages that it sends.
    fn show_call(&mut self, call: usize, parent: usize, name: &str, operands: &[usize]) {
        let trace = self.trace;
        let is_statement = matches!(trace.role(parent), ProbeRole::Statement { .. });
        if is_statement {
            self.show_changes(trace.probe(call).line, operands);
        }

        // A discarded result, as in `votes.insert(from);`, isn't a condition.
        let is_discarded = is_statement && children(&trace.visits, parent).count() == 1 && trace.view(parent).is_unit();
        if trace.view(call).is_bool() && !is_discarded && name != "rule" {
            self.show_predicate(call, name, operands);
        }
        self.show_messages(call, operands);
    }

    /// Shows a call that returns a `bool`, as in `{Lima}.contains(Tokyo) is false`.
    fn show_predicate(&mut self, call: usize, name: &str, operands: &[usize]) {
        let trace = self.trace;
        let is_method = matches!(trace.role(call), ProbeRole::Method(_));
        let values: Vec<_> = operands
            .iter()
            .map(|&operand| trace.view(operand))
            .map(|value| self.is_informative(value).then_some(value))
            .collect();
        let shown_count = values.iter().flatten().count();

        self.margin
            .add(trace.probe(call).line, InlineValueKind::Condition, &|printer, width| {
                let operand_width = width.saturating_sub(name.len() + RESULT_WIDTH) / shown_count.max(1);
                let mut receiver = String::new();
                let mut arguments = Vec::new();
                for (index, &value) in values.iter().enumerate() {
                    let is_receiver = is_method && index == 0;
                    match value {
                        Some(value) if is_receiver => {
                            let text = printer.brief(value, operand_width);
                            let needs_parentheses = value.is_atom() && text.contains(' ');
                            receiver = if needs_parentheses {
                                format!("({text}).")
                            } else {
                                text + "."
                            };
                        }
                        Some(value) => arguments.push(printer.brief(value, operand_width)),
                        None if is_receiver => {}
                        None => arguments.push("…".into()),
                    }
                }
                format!(
                    "{receiver}{name}({}) is {}",
                    arguments.join(", "),
                    trace.view(call).name()
                )
            });
    }

    /// Shows the old and the new value of each operand that an assignment or a call could mutate.
    fn show_changes(&mut self, line: u32, operands: &[usize]) {
        let trace = self.trace;
        for &place in operands {
            let before = trace.view(place);
            let after = View::new(&trace.visits[place].value_after, &trace.probe(place).layout);
            if before.is_opaque() {
                self.show_value(line, "", after);
            } else if before.is_like(after, &mut self.margin.printer.fuel) {
                self.show_value(line, "stays ", after);
            } else if self.is_informative(after) {
                self.margin.add(line, InlineValueKind::Value, &|printer, width| {
                    format_pair(printer, before, "→", after, width)
                });
            }
        }
    }

    /// Shows the messages that a call sends, except for any that were sent while evaluating its operands.
    fn show_messages(&mut self, call: usize, operands: &[usize]) {
        let trace = self.trace;
        let mut host_calls = trace.visits[call].calls.clone();
        if let Some(&last) = operands.last() {
            host_calls.start = trace.visits[last].calls.end;
        }

        let short_texts = (self.describe_sent)(host_calls.clone(), &mut self.margin.printer, WIDTH);
        let full_texts = (self.describe_sent)(host_calls, &mut self.margin.printer, FULL_WIDTH);
        for (short, full) in short_texts.iter().zip(&full_texts) {
            self.margin
                .add(trace.probe(call).line, InlineValueKind::Value, &|_, width| {
                    if width == WIDTH { short.clone() } else { full.clone() }
                });
        }
    }

    /// Shows the result of a function or a closure beside the tail expression that computed it.
    fn show_result(&mut self, body: usize, prefix: &str) {
        let trace = self.trace;
        let is_code = |&child: &usize| !matches!(trace.role(child), ProbeRole::OwnLines);
        let mut tail = body;
        while let Some(last) = children(&trace.visits, tail).filter(is_code).last() {
            tail = last;
            let has_inner_tail = matches!(
                trace.role(tail),
                ProbeRole::Block | ProbeRole::Statement { .. } | ProbeRole::If | ProbeRole::Match
            );
            if !has_inner_tail {
                break;
            }
        }

        // A `return` (whose own value is opaque) and a comparison have already shown the result.
        if !trace.view(tail).is_opaque() && !matches!(trace.role(tail), ProbeRole::Comparison(_)) {
            self.show_value(trace.probe(tail).line, prefix, trace.view(body));
        }
    }

    /// Shows a collection that is used on a line that the reader wrote, unless its contents already appear between
    /// `first_line`, where the function starts, and that line.
    pub(super) fn show_collection(&mut self, visit: usize, name: &str, first_line: u32) {
        let line = self.trace.probe(visit).line;
        if !self.trace.program.own_lines.contains(line) {
            return;
        }

        let value = self.trace.view(visit);
        let prefix = format!("{name}: ");
        let contents = self.margin.printer.brief(value, FULL_WIDTH);
        let is_shown = self
            .margin
            .lines
            .iter()
            .filter(|entry| (first_line..=line).contains(&entry.line))
            .any(|entry| {
                // On an earlier line, equal contents only count if they appear under the same name.
                entry
                    .values
                    .iter()
                    .filter(|shown| entry.line == line || shown.text.starts_with(&prefix))
                    .any(|shown| shown.text.contains(&contents) || shown.full.contains(&contents))
            });
        if !is_shown && self.margin.entry(line).has_room() {
            self.show_value(line, &prefix, value);
            // Move the collection to the front, before the values that were computed from it.
            self.margin.entry(line).values.rotate_right(1);
        }
    }

    /// If `visit` is a `dbg!` or a `println!`, shows its output.
    pub(super) fn show_output(&mut self, visit: usize) {
        let trace = self.trace;
        let Some(argument) = children(&trace.visits, visit).next() else {
            return;
        };
        let line = trace.probe(visit).line;
        let value = trace.view(argument);
        match (trace.role(visit), trace.role(argument)) {
            (ProbeRole::Dbg, ProbeRole::Variable(name) | ProbeRole::Field(name)) => {
                self.margin.add(line, InlineValueKind::Output, &|printer, width| {
                    format!("{name} = {}", printer.brief(value, width))
                });
            }
            (ProbeRole::Dbg, _) => {
                self.margin.add(line, InlineValueKind::Output, &|printer, width| {
                    printer.brief(value, width)
                });
            }
            (ProbeRole::Print, _) if !value.is_opaque() => {
                self.margin.add(line, InlineValueKind::Output, &|printer, width| {
                    format_println(printer, value, width)
                });
            }
            _ => {}
        }
    }
}

/// Formats two values so that their difference is visible. Each gets half the width, plus what the other doesn't need.
fn format_pair(printer: &mut Printer<'_>, left: View<'_>, operator: &str, right: View<'_>, width: usize) -> String {
    let mut contrast = |value: View<'_>, other: View<'_>| {
        let other_width = printer.brief(other, FULL_WIDTH).chars().count().min(width / 2);
        printer.contrasted(value, other, width - other_width)
    };
    format!("{} {operator} {}", contrast(left, right), contrast(right, left))
}

/// Returns the output of a `println!`, given its `(format, value)` pieces. A value is abbreviated if its exact text is
/// unknown or too long.
fn format_println(printer: &mut Printer<'_>, pieces: View<'_>, width: usize) -> String {
    let is_tooltip = width > WIDTH;
    let mut text = String::new();
    for piece in pieces.parts() {
        if text.len() > BYTES_PER_CHAR_MAX * width {
            break;
        }

        let format = piece.part(0).value.text().unwrap_or_default();
        let value = piece.part(1);
        let exact = match (format, value.layout) {
            ("display", Layout::Char) => value.value.char().map(String::from),
            ("display", _) => value.value.text().map(|text| shortened(text, width)),
            _ => {
                let is_pretty = is_tooltip && format == "debug_pretty";
                value.debug(is_pretty, &mut Fuel::new(BYTES_PER_CHAR_MAX * FULL_WIDTH))
            }
        };
        text += &exact.unwrap_or_else(|_| printer.brief(value, width));
    }
    shortened(&text, width)
}
