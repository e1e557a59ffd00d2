//! Picks the values of a trace that stand beside each line.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use serde::{Deserialize, Serialize};

use super::{ProbeRole, Trace, children};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::view::{Printer, View, WIDTH, shortened};

/// The most values beside a line.
const VALUES_MAX: usize = 8;
/// The most results of one expression in a closure.
const RESULTS_MAX: usize = 3;
/// The number of characters that fit into a tooltip.
const FULL_WIDTH: usize = 1_000;

/// A line of the text in one step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineValues {
    /// The line, from 1.
    pub line: u32,
    /// False if the shown call of its function has skipped it.
    pub has_run: bool,
    /// Its values, in the order in which they were computed. Output comes last.
    pub values: Vec<InlineValue>,
}

/// A value beside a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InlineValue {
    /// Where it comes from.
    pub kind: InlineValueKind,
    /// A line or two, such as `1 < 1 is false`.
    pub text: String,
    /// A longer form for a tooltip. Empty if `text` leaves nothing out.
    pub full: String,
}

/// The origin of a [`InlineValue`] value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum InlineValueKind {
    /// A variable, a change, a result or a message.
    Value,
    /// A test with its operands.
    Condition,
    /// The text of `dbg!` or `println!`.
    Output,
}

/// Describes the messages among some calls of the host, each in about so many characters.
type DescribeSent<'a> = &'a dyn Fn(Range<usize>, &mut Printer<'_>, usize) -> Vec<String>;

impl Trace<'_> {
    /// Returns the lines of one call of each function, in order. They fit the call in `focus`. Values of the struct
    /// with the name `server` are left out.
    pub(crate) fn lines(
        &self,
        focus: Option<usize>,
        server: &str,
        sent: DescribeSent<'_>,
        printer: Printer<'_>,
    ) -> Vec<LineValues> {
        let counts = vec![0; self.program.probes.len()];
        let mut notes = Notes { trace: self, focus, server, sent, printer, counts, lines: Vec::new() };
        let mut calls = vec![None; self.program.functions.len()];
        for visit in (0..self.visits.len()).filter(|&visit| self.function_name(visit).is_some()) {
            let chosen = &mut calls[self.probe(visit).function];
            *chosen = Some(notes.rank(visit)).max(*chosen);
        }
        for &(_, call) in calls.iter().flatten() {
            notes.call(call);
        }
        for visit in 0..self.visits.len() {
            notes.output(visit);
        }
        notes.lines
    }
}

struct Notes<'a> {
    trace: &'a Trace<'a>,
    focus: Option<usize>,
    server: &'a str,
    sent: DescribeSent<'a>,
    printer: Printer<'a>,
    /// For each probe, the number of its visits in the chosen calls and passes.
    counts: Vec<usize>,
    lines: Vec<LineValues>,
}

/// The choice of visits.
impl Notes<'_> {
    /// Ranks the calls of a function, or the passes of a loop. The highest is shown.
    fn rank(&self, visit: usize) -> ([bool; 4], usize) {
        let trace = self.trace;
        let merits = [
            self.focus.is_some_and(|focus| trace.within(visit).contains(&focus)),
            self.focus.is_some_and(|focus| trace.within(focus).contains(&visit)),
            trace.within(visit).any(|inner| matches!(trace.role(inner), ProbeRole::OwnLines)),
            // The last pass of a `while` only tests its condition.
            trace.within(visit).any(|inner| {
                matches!(trace.role(inner), ProbeRole::Block)
                    && trace.probe(inner).function == trace.probe(visit).function
            }),
        ];
        (merits, visit)
    }

    fn call(&mut self, call: usize) {
        let (trace, mut collections) = (self.trace, Vec::new());
        self.walk(call, call, &mut collections);
        for (visit, name) in collections {
            self.collection(visit, name, trace.probe(call).line);
        }
        for (index, probe) in trace.program.probes.iter().enumerate() {
            if let ProbeRole::Statement { last_line } = probe.role
                && probe.function == trace.probe(call).function
            {
                // Another function may have called the closure.
                let has_run = self.counts[index] > 0
                    || (probe.is_in_closure && trace.visits.iter().any(|visit| visit.probe == index));
                if has_run {
                    self.line(probe.line).has_run = true;
                } else if trace.is_complete {
                    (probe.line..=last_line).for_each(|line| _ = self.line(line));
                }
            }
        }
    }

    fn line(&mut self, line: u32) -> &mut LineValues {
        let index = self.lines.partition_point(|earlier| earlier.line < line);
        if self.lines.get(index).is_none_or(|found| found.line != line) {
            self.lines.insert(index, LineValues { line, has_run: false, values: Vec::new() });
        }
        &mut self.lines[index]
    }

    /// Adds a value, which `write` fits into a number of characters.
    fn show(&mut self, line: u32, kind: InlineValueKind, write: &dyn Fn(&mut Printer<'_>, usize) -> String) {
        if self.line(line).values.len() >= VALUES_MAX {
            return;
        }
        let text = shortened(&write(&mut self.printer, WIDTH), 3 * WIDTH);
        let full = shortened(&write(&mut self.printer, FULL_WIDTH), FULL_WIDTH);
        let line = self.line(line);
        line.has_run = true;
        let full = if full == text { String::new() } else { full };
        line.values.push(if line.values.len() + 1 < VALUES_MAX {
            InlineValue { kind, text, full }
        } else {
            more(kind)
        });
    }
}

/// The values of each kind of expression.
impl<'a> Notes<'a> {
    /// Shows a visit, after those inside it. Notes the `collections` that the reader's own lines name.
    fn walk(&mut self, visit: usize, parent: usize, collections: &mut Vec<(usize, &'a str)>) {
        let (trace, probe) = (self.trace, self.trace.probe(visit));
        let is_local = |&it: &usize| trace.probe(it).function == probe.function && trace.function_name(it).is_none();
        let mut inner: Vec<_> = children(&trace.visits, visit).filter(is_local).collect();
        let is_pass = |child| matches!(trace.role(child), ProbeRole::Pass);
        if let Some((_, shown)) = inner.iter().filter(|&&child| is_pass(child)).map(|&pass| self.rank(pass)).max() {
            inner.retain(|&child| child == shown || !is_pass(child));
        }
        for &child in &inner {
            self.walk(child, visit, collections);
        }
        self.line(probe.line).has_run = true;
        let count = &mut self.counts[trace.visits[visit].probe];
        *count += 1;
        match &probe.role {
            ProbeRole::Closure if *count == RESULTS_MAX + 1 => {
                self.show(probe.line, InlineValueKind::Value, &|_, _| "…".into())
            }
            _ if *count > RESULTS_MAX => {}
            ProbeRole::Variable(name) | ProbeRole::Field(name) if trace.view(visit).collection().is_some() => {
                collections.push((visit, name));
            }
            _ => {
                // The closures that a method calls aren't its operands.
                inner.retain(|&child| !matches!(trace.role(child), ProbeRole::Closure));
                self.expression(visit, parent, &inner);
            }
        }
    }

    fn expression(&mut self, visit: usize, parent: usize, operands: &[usize]) {
        let trace = self.trace;
        let (line, value, around) = (trace.probe(visit).line, trace.view(visit), trace.role(parent));
        match (trace.role(visit), operands) {
            (ProbeRole::Binding(name), _) if !matches!(around, ProbeRole::Closure) => {
                // A rule decides on these, so each may take two lines.
                if self.is_telling(value) {
                    self.show(line, InlineValueKind::Value, &|it, width| {
                        labeled(it, &format!("{name}: "), value, 2 * width)
                    });
                }
            }
            (ProbeRole::Variable(name) | ProbeRole::Field(name), _)
                if value.is_bool() && matches!(around, ProbeRole::If | ProbeRole::Logic) =>
            {
                self.show(line, InlineValueKind::Condition, &|_, _| format!("{name} is {}", value.name()));
            }
            (ProbeRole::Comparison(comparison), &[left, right]) if value.is_bool() => {
                self.show(line, InlineValueKind::Condition, &|printer, width| {
                    let test = pair(printer, trace.view(left), comparison.symbol(), trace.view(right), width);
                    format!("{test} is {}", value.name())
                });
            }
            (ProbeRole::Matches, &[tested, ..]) if value.is_bool() => {
                let next = trace.visits[visit].end;
                let binds = trace.within(parent).contains(&next)
                    && matches!((around, trace.role(next)), (ProbeRole::If | ProbeRole::Logic, ProbeRole::Binding(_)));
                if !binds {
                    self.matched(line, tested, value.value.is_true());
                }
            }
            // Only a `let` that takes its `else` has a block after its value.
            (ProbeRole::Statement { .. }, &[tested, otherwise])
                if matches!(trace.role(otherwise), ProbeRole::Block) && !matches!(around, ProbeRole::Match) =>
            {
                self.matched(line, tested, false);
            }
            (ProbeRole::Match, &[tested, ..]) if !matches!(trace.role(tested), ProbeRole::Variable(_)) => {
                self.labeled(line, "", trace.view(tested));
            }
            (ProbeRole::Assignment, _) => self.changes(line, operands),
            (ProbeRole::Call(name) | ProbeRole::Method(name), _) => {
                let is_statement = matches!(around, ProbeRole::Statement { .. });
                if is_statement {
                    self.changes(line, operands);
                }
                let is_discarded =
                    is_statement && children(&trace.visits, parent).count() == 1 && trace.view(parent).is_unit();
                if value.is_bool() && !is_discarded && name != "rule" {
                    self.test(visit, name, operands);
                }
                self.messages(visit, operands);
            }
            (ProbeRole::Return, &[result]) => self.labeled(line, "returns ", trace.view(result)),
            (ProbeRole::Function(_), _) => self.result(visit, "returns "),
            (ProbeRole::Closure, _) if !value.is_bool() => self.result(visit, "gives "),
            _ => {}
        }
    }

    fn is_telling(&self, value: View<'_>) -> bool {
        !value.is_opaque() && !value.is_unit() && value.name() != self.server
    }

    fn labeled(&mut self, line: u32, label: &str, value: View<'_>) {
        if self.is_telling(value) {
            self.show(line, InlineValueKind::Value, &|printer, width| labeled(printer, label, value, width));
        }
    }

    fn matched(&mut self, line: u32, tested: usize, is_match: bool) {
        let (tested, verb) = (self.trace.view(tested), if is_match { "matches" } else { "doesn't match" });
        self.show(line, InlineValueKind::Condition, &|it, width| {
            format!("{} {verb}", it.brief(tested, width - verb.len()))
        });
    }

    /// Shows a call that returns a `bool`.
    fn test(&mut self, call: usize, name: &str, operands: &[usize]) {
        let trace = self.trace;
        let values: Vec<_> = operands.iter().map(|&it| (trace.view(it), self.is_telling(trace.view(it)))).collect();
        let telling = values.iter().filter(|(_, is_telling)| *is_telling).count();
        self.show(trace.probe(call).line, InlineValueKind::Condition, &|printer, width| {
            let (mut receiver, mut arguments) = (String::new(), Vec::new());
            for (index, &(value, is_telling)) in values.iter().enumerate() {
                let text = is_telling.then(|| printer.brief(value, width.saturating_sub(name.len() + 8) / telling));
                if index > 0 || matches!(trace.role(call), ProbeRole::Call(_)) {
                    arguments.push(text.unwrap_or_else(|| "…".into()));
                } else if let Some(text) = text {
                    receiver = if value.is_atom() && text.contains(' ') { format!("({text}).") } else { text + "." };
                }
            }
            format!("{receiver}{name}({}) is {}", arguments.join(", "), trace.view(call).name())
        });
    }

    fn changes(&mut self, line: u32, operands: &[usize]) {
        let trace = self.trace;
        for &place in operands {
            let before = trace.view(place);
            let after = View::new(&trace.visits[place].value_after, &trace.probe(place).layout);
            if before.is_opaque() {
                self.labeled(line, "", after);
            } else if before.is_like(after, &mut self.printer.fuel) {
                self.labeled(line, "stays ", after);
            } else if self.is_telling(after) {
                self.show(line, InlineValueKind::Value, &|printer, width| pair(printer, before, "→", after, width));
            }
        }
    }

    /// Shows what a call sends once its operands are evaluated.
    fn messages(&mut self, call: usize, operands: &[usize]) {
        let (trace, sent) = (self.trace, self.sent);
        let Range { start, end } = trace.visits[call].calls;
        let calls = operands.last().map_or(start, |&last| trace.visits[last].calls.end)..end;
        let [short, full] = [WIDTH, FULL_WIDTH].map(|width| sent(calls.clone(), &mut self.printer, width));
        for (short, full) in short.iter().zip(&full) {
            self.show(trace.probe(call).line, InlineValueKind::Value, &|_, width| {
                if width == WIDTH { short } else { full }.clone()
            });
        }
    }

    /// Shows the value of a body at the tail that has computed it.
    fn result(&mut self, body: usize, label: &str) {
        let (trace, mut tail) = (self.trace, body);
        while (tail == body
            || matches!(
                trace.role(tail),
                ProbeRole::Block | ProbeRole::Statement { .. } | ProbeRole::If | ProbeRole::Match
            ))
            && let Some(last) =
                children(&trace.visits, tail).filter(|&it| !matches!(trace.role(it), ProbeRole::OwnLines)).last()
        {
            tail = last;
        }
        // A `return` and a comparison show their values themselves.
        if !trace.view(tail).is_opaque() && !matches!(trace.role(tail), ProbeRole::Comparison(_)) {
            self.labeled(trace.probe(tail).line, label, trace.view(body));
        }
    }

    /// Shows a collection that an own line reads, unless its function has shown it by then.
    fn collection(&mut self, visit: usize, name: &str, first_line: u32) {
        let (line, value) = (self.trace.probe(visit).line, self.trace.view(visit));
        if !self.trace.program.own_lines.contains(line) {
            return;
        }
        let (label, full) = (format!("{name}: "), self.printer.brief(value, FULL_WIDTH));
        let is_shown = self.lines.iter().filter(|it| (first_line..=line).contains(&it.line)).any(|earlier| {
            let mut values = earlier.values.iter().filter(|it| earlier.line == line || it.text.starts_with(&label));
            values.any(|shown| shown.text.contains(&full) || shown.full.contains(&full))
        });
        if !is_shown && self.line(line).values.len() + 1 < VALUES_MAX {
            self.labeled(line, &label, value);
            self.line(line).values.rotate_right(1);
        }
    }

    /// Shows the text of `dbg!` or `println!`, in whichever call or pass it is.
    fn output(&mut self, visit: usize) {
        let trace = self.trace;
        let Some(argument) = children(&trace.visits, visit).next() else { return };
        let (line, value) = (trace.probe(visit).line, trace.view(argument));
        match (trace.role(visit), trace.role(argument)) {
            (ProbeRole::Dbg, ProbeRole::Variable(name) | ProbeRole::Field(name)) => {
                self.show(line, InlineValueKind::Output, &|it, width| labeled(it, &format!("{name} = "), value, width));
            }
            (ProbeRole::Dbg, _) => {
                self.show(line, InlineValueKind::Output, &|printer, width| printer.brief(value, width))
            }
            (ProbeRole::Print, _) if !value.is_opaque() => {
                self.show(line, InlineValueKind::Output, &|printer, width| printed(printer, value, width));
            }
            _ => {}
        }
    }
}

/// Stands for the values that don't fit beside a line.
fn more(kind: InlineValueKind) -> InlineValue {
    InlineValue { kind, text: "…".into(), full: String::new() }
}

fn labeled(printer: &mut Printer<'_>, label: &str, value: View<'_>, width: usize) -> String {
    format!("{label}{}", printer.brief(value, width))
}

/// Writes two values so that their difference shows. One may use the room that the other leaves.
fn pair(printer: &mut Printer<'_>, left: View<'_>, sign: &str, right: View<'_>, width: usize) -> String {
    let [one, other] = [(left, right), (right, left)].map(|(value, other)| {
        let taken = printer.brief(other, FULL_WIDTH).chars().count().min(width / 2);
        printer.contrasted(value, other, width - taken)
    });
    format!("{one} {sign} {other}")
}

/// Returns the text of a `println!`. A value whose text in Rust is unknown or too long gets its brief form.
fn printed(printer: &mut Printer<'_>, pieces: View<'_>, width: usize) -> String {
    let mut text = String::new();
    for piece in pieces.parts() {
        let (format, value) = (piece.part(0).value.text().unwrap_or_default(), piece.part(1));
        let exact = match format {
            _ if text.len() > 4 * width => break,
            "display" if let (Layout::Char, Ok(sign)) = (value.layout, value.value.char()) => Ok(sign.into()),
            "display" => value.value.text().map(|text| shortened(text, width)),
            _ => value.debug(format == "debug_pretty" && width > WIDTH, &mut Fuel::new(4 * FULL_WIDTH)),
        };
        text += &exact.unwrap_or_else(|_| printer.brief(value, width));
    }
    shortened(&text, width)
}
