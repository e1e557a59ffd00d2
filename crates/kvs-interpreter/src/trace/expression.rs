//! Decides what the editor shows beside each kind of expression.
//!
//! A `let` shows `term: 2`, a comparison `1 < 1 is false`, an assignment `1 → 2`, and a send `Vote to Berlin`. Most
//! other expressions show nothing. A [visit](super::ProbeVisit) is one evaluation of an expression, and its
//! [role](ProbeRole) says what kind of expression that is.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::margin::{CodeMargin, FULL_WIDTH, InlineValueKind, LineValues};
use super::{ExprTrace, VisitId, children};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::program::ProbeRole;
use crate::view::{DebugStyle, Printer, View, WIDTH, shortened};

/// The maximum length of a character in UTF-8.
const BYTES_PER_CHAR_MAX: usize = 4;
/// The width that is reserved for the result in an annotation such as `contains(1) is true`.
const RESULT_WIDTH: usize = " is true".len();

/// A callback that describes the messages sent by a range of the step's host calls. Its last argument is the width of
/// each description, in characters.
type DescribeSent<'a> = &'a dyn Fn(Range<usize>, &mut Printer<'_>, usize) -> Vec<String>;

/// Details of the traced server that are needed to annotate its code.
#[derive(Clone, Copy)]
pub(crate) struct ServerInfo<'a> {
    /// The name of the server's state struct. Values of this type aren't shown beside the code.
    pub(crate) type_name: &'a str,
    pub(crate) describe_sent: DescribeSent<'a>,
}

impl ServerInfo<'_> {
    /// A placeholder for code that runs outside of a server, and so sends no messages.
    pub(crate) const NO_SERVER: Self = Self {
        type_name: "NoServer",
        describe_sent: &|_, _, _| Vec::new(),
    };
}

/// Turns the recorded values of expressions into the notes that the editor shows beside each line.
pub(super) struct Annotator<'a> {
    pub(super) trace: &'a ExprTrace<'a>,
    pub(super) server: ServerInfo<'a>,
    pub(super) margin: CodeMargin<'a>,
}

impl Annotator<'_> {
    pub(super) fn show_expression(&mut self, visit: VisitId, parent: VisitId, operands: &[VisitId]) {
        let trace = self.trace;
        let line = trace.probe(visit).line;
        let value = trace.view(visit);
        let parent_role = trace.role(parent);
        let is_in_condition = matches!(parent_role, ProbeRole::If | ProbeRole::Logic);

        match (trace.role(visit), operands) {
            (ProbeRole::Binding(name), _)
                if !matches!(parent_role, ProbeRole::Closure) && self.is_informative(value) =>
            {
                // Give a variable's value twice the usual width, because the code's decisions depend on it.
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
                // Leave out "matches" for an `if let` that binds variables. Their values are shown, which already
                // implies a match.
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
        !value.is_opaque() && !value.is_unit() && value.name() != self.server.type_name
    }

    fn show_value(&mut self, line: u32, prefix: &str, value: View<'_>) {
        if self.is_informative(value) {
            self.margin.add(line, InlineValueKind::Value, &|printer, width| {
                format!("{prefix}{}", printer.brief(value, width))
            });
        }
    }

    fn show_pattern_test(&mut self, line: u32, scrutinee: VisitId, verdict: &str) {
        let value = self.trace.view(scrutinee);
        self.margin.add(line, InlineValueKind::Condition, &|printer, width| {
            format!("{} {verdict}", printer.brief(value, width - verdict.len()))
        });
    }

    /// Shows what a call mutates, its result if that is a `bool`, and the messages that it sends.
    fn show_call(&mut self, call: VisitId, parent: VisitId, name: &str, operands: &[VisitId]) {
        let trace = self.trace;
        let is_statement = matches!(trace.role(parent), ProbeRole::Statement { .. });
        if is_statement {
            self.show_changes(trace.probe(call).line, operands);
        }

        // A discarded result, as in `votes.insert(from);`, isn't a condition.
        let is_discarded = is_statement && children(&trace.visits, parent).count() == 1 && trace.view(parent).is_unit();
        // Don't show the result of `cx.rule(…, condition)`, which only wraps a condition so that it can be switched
        // off.
        let is_rule_switch = name == "rule";
        if trace.view(call).is_bool() && !is_discarded && !is_rule_switch {
            self.show_predicate(call, name, operands);
        }
        self.show_messages(call, operands);
    }

    /// Shows a call that returns a `bool`, as in `{Lima}.contains(Tokyo) is false`.
    fn show_predicate(&mut self, call: VisitId, name: &str, operands: &[VisitId]) {
        let trace = self.trace;
        let is_method = matches!(trace.role(call), ProbeRole::Method(_));
        let values: Vec<_> = operands
            .iter()
            .map(|&operand| trace.view(operand))
            .map(|value| self.is_informative(value).then_some(value))
            .collect();
        let line = trace.probe(call).line;
        let result = trace.view(call).name();
        let (receiver, arguments) = match &values[..] {
            [receiver, arguments @ ..] if is_method => (*receiver, arguments),
            arguments => (None, arguments),
        };

        self.margin.add(line, InlineValueKind::Condition, &|printer, width| {
            let call = format_call(printer, receiver, name, arguments, width.saturating_sub(RESULT_WIDTH));
            format!("{call} is {result}")
        });
    }

    /// Shows the old and the new value of each operand that an assignment or a call could mutate.
    fn show_changes(&mut self, line: u32, operands: &[VisitId]) {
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
    fn show_messages(&mut self, call: VisitId, operands: &[VisitId]) {
        let trace = self.trace;
        let mut host_calls = trace.visits[call].host_calls.clone();
        if let Some(&last) = operands.last() {
            host_calls.start = trace.visits[last].host_calls.end;
        }

        let short_texts = (self.server.describe_sent)(host_calls.clone(), &mut self.margin.printer, WIDTH);
        let full_texts = (self.server.describe_sent)(host_calls, &mut self.margin.printer, FULL_WIDTH);
        for (short, full) in short_texts.iter().zip(&full_texts) {
            self.margin
                .add(trace.probe(call).line, InlineValueKind::Value, &|_, width| {
                    if width == WIDTH { short.clone() } else { full.clone() }
                });
        }
    }

    /// Shows the result of a function or a closure beside the tail expression that computed it.
    fn show_result(&mut self, body: VisitId, prefix: &str) {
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

        // Skip a final `return` or comparison, because those already show the result. `is_opaque` detects the `return`,
        // which has no value of its own.
        if !trace.view(tail).is_opaque() && !matches!(trace.role(tail), ProbeRole::Comparison(_)) {
            self.show_value(trace.probe(tail).line, prefix, trace.view(body));
        }
    }

    /// Shows the contents of the collection `name` beside the line that uses it, if the reader wrote that line. Does
    /// nothing if the contents are already shown there or earlier in the function, which starts at `first_line`.
    pub(super) fn show_collection(&mut self, visit: VisitId, name: &str, first_line: u32) {
        let line = self.trace.probe(visit).line;
        if !self.trace.program.own_lines.contains(line) {
            return;
        }

        let value = self.trace.view(visit);
        let prefix = format!("{name}: ");
        let contents = self.margin.printer.brief(value, FULL_WIDTH);
        let shows_contents = |entry: &LineValues| {
            // On the same line, any note with these contents counts. On an earlier line, the note must also start with
            // the collection's name.
            entry
                .values
                .iter()
                .filter(|shown| entry.line == line || shown.text.starts_with(&prefix))
                .any(|shown| shown.text.contains(&contents) || shown.full.contains(&contents))
        };
        let is_shown = self
            .margin
            .lines
            .iter()
            .any(|entry| (first_line..=line).contains(&entry.line) && shows_contents(entry));
        if !is_shown && self.margin.entry(line).has_room() {
            self.show_value(line, &prefix, value);
            // Move the collection to the front, before the values that were computed from it.
            self.margin.entry(line).values.rotate_right(1);
        }
    }

    /// If `visit` is a `dbg!` or a `println!`, shows its output.
    pub(super) fn show_output(&mut self, visit: VisitId) {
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

/// Formats `receiver.name(arguments)`, giving each value an equal share of the width. A `None` argument becomes `…`.
fn format_call(
    printer: &mut Printer<'_>,
    receiver: Option<View<'_>>,
    name: &str,
    arguments: &[Option<View<'_>>],
    width: usize,
) -> String {
    let value_count = receiver.iter().chain(arguments.iter().flatten()).count();
    let value_width = width.saturating_sub(name.len()) / value_count.max(1);

    let receiver = receiver.map_or_else(String::new, |value| {
        let text = printer.brief(value, value_width);
        let needs_parentheses = value.is_atom() && text.contains(' ');
        if needs_parentheses {
            format!("({text}).")
        } else {
            text + "."
        }
    });
    let arguments: Vec<_> = arguments
        .iter()
        .map(|argument| match argument {
            Some(value) => printer.brief(*value, value_width),
            None => "…".into(),
        })
        .collect();
    format!("{receiver}{name}({})", arguments.join(", "))
}

/// Formats `left operator right`, abbreviating both values so that their difference stays visible. Each gets half the
/// width, plus whatever the other doesn't need.
fn format_pair(printer: &mut Printer<'_>, left: View<'_>, operator: &str, right: View<'_>, width: usize) -> String {
    let mut contrast = |value: View<'_>, other: View<'_>| {
        let other_width = printer.brief(other, FULL_WIDTH).chars().count().min(width / 2);
        printer.contrasted(value, other, width - other_width)
    };
    format!("{} {operator} {}", contrast(left, right), contrast(right, left))
}

/// Returns the output of a `println!`, given its `(format, value)` pieces. A value is abbreviated if it is too long, or
/// if the interpreter can't reproduce Rust's exact output for it.
fn format_println(printer: &mut Printer<'_>, pieces: View<'_>, width: usize) -> String {
    let is_tooltip = width > WIDTH;
    let mut text = String::new();
    for piece in pieces.parts() {
        if text.len() > BYTES_PER_CHAR_MAX * width {
            break;
        }

        let format = piece.part(0).value.text().unwrap_or_default();
        let value = piece.part(1);
        // Formatting burns one unit of fuel per byte, so this gives up on text that is too long even for a tooltip.
        let fuel = &mut Fuel::new(BYTES_PER_CHAR_MAX * FULL_WIDTH);
        let exact = match (format, value.layout) {
            ("display", Layout::Char) => value.value.char().map(String::from),
            ("display", _) => value.value.text().map(|text| shortened(text, width)),
            ("debug_pretty", _) if is_tooltip => value.debug(DebugStyle::Pretty, fuel),
            _ => value.debug(DebugStyle::OneLine, fuel),
        };
        text += &exact.unwrap_or_else(|_| printer.brief(value, width));
    }
    shortened(&text, width)
}
