//! Chooses which parts of an [`ExprTrace`] to show beside the code.
//!
//! A line can run many times in one step, but there is only room for a few values beside it. [`TraceWalker`] therefore
//! picks one call of each function and one iteration of each loop, by their [`VisitRank`]. It hands the expressions
//! that ran in them to an [`Annotator`], and marks the other statements as skipped.
//!
//! A [probe](crate::program::Probe) is a piece of code whose value is recorded, and a [visit](super::ProbeVisit) is one
//! evaluation of it.

use alloc::vec::Vec;

use super::expression::{Annotator, ServerInfo};
use super::margin::{CodeMargin, InlineValueKind, LineValues};
use super::{ExprTrace, VisitId, children};
use crate::program::{FunctionId, ProbeRole};
use crate::view::Printer;

/// The maximum number of results to show for an expression in a closure that is called repeatedly.
const RESULTS_MAX: usize = 3;

impl ExprTrace<'_> {
    /// Returns the values to show beside each line, sorted by line.
    ///
    /// `focus` is a function call that must be shown, along with its callers and callees.
    pub(crate) fn lines(
        &self,
        focus: Option<VisitId>,
        server: ServerInfo<'_>,
        printer: Printer<'_>,
    ) -> Vec<LineValues> {
        let margin = CodeMargin {
            printer,
            lines: Vec::new(),
        };
        let mut walker = TraceWalker {
            trace: self,
            focus,
            visit_counts: vec![0; self.program.probes.len()],
            pending_collections: Vec::new(),
            annotator: Annotator {
                trace: self,
                server,
                margin,
            },
        };

        let mut best_calls = vec![None; self.program.functions.len()];
        for call in (0..self.visits.len()).filter(|&visit| self.function_name(visit).is_some()) {
            let best = &mut best_calls[self.probe(call).function];
            *best = Some(walker.rank(call)).max(*best);
        }
        for best in best_calls.iter().flatten() {
            walker.walk_call(best.visit);
        }

        // Other values come from just one call of each function and one iteration of each loop, but show the output of
        // every `dbg!` and `println!` that ran.
        for visit in 0..self.visits.len() {
            walker.annotator.show_output(visit);
        }
        walker.annotator.margin.lines
    }
}

/// A sort key for choosing which call of a function, or which iteration of a loop, to show beside the code. The highest
/// rank wins, and fields are compared in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct VisitRank {
    /// Whether this call or iteration contains the *focus*, the function call that must be shown.
    contains_focus: bool,
    is_inside_focus: bool,
    /// Whether this call or iteration runs a line that the reader has written.
    runs_own_lines: bool,
    /// Whether the body ran. This is false for the last iteration of a `while` loop, which only tests the condition.
    enters_body: bool,
    /// The index in the trace, which breaks ties in favor of the latest call or iteration.
    visit: VisitId,
}

struct TraceWalker<'a> {
    trace: &'a ExprTrace<'a>,
    focus: Option<VisitId>,
    /// How often each probed expression was evaluated in the calls and loop iterations that are shown.
    visit_counts: Vec<usize>,
    /// The collections used by the function call that is being annotated. Their contents are added after all other
    /// values of that call.
    pending_collections: Vec<CollectionUse<'a>>,
    annotator: Annotator<'a>,
}

/// A use of a variable or a field that holds a collection.
struct CollectionUse<'a> {
    visit: VisitId,
    name: &'a str,
}

impl TraceWalker<'_> {
    fn rank(&self, visit: VisitId) -> VisitRank {
        let trace = self.trace;
        let function = trace.probe(visit).function;
        VisitRank {
            contains_focus: self.focus.is_some_and(|focus| trace.subtree(visit).contains(&focus)),
            is_inside_focus: self.focus.is_some_and(|focus| trace.subtree(focus).contains(&visit)),
            runs_own_lines: trace
                .subtree(visit)
                .any(|inner| matches!(trace.role(inner), ProbeRole::OwnLines)),
            enters_body: trace
                .subtree(visit)
                .any(|inner| matches!(trace.role(inner), ProbeRole::Block) && trace.probe(inner).function == function),
            visit,
        }
    }

    /// Annotates the lines of a function with the values from one of its calls.
    fn walk_call(&mut self, call: VisitId) {
        let probe = self.trace.probe(call);
        self.walk(call, call);

        // Collections are added last, because they are only shown if no other annotation contains them.
        for CollectionUse { visit, name } in self.pending_collections.drain(..) {
            self.annotator.show_collection(visit, name, probe.line);
        }
        self.mark_statements(probe.function);
    }

    /// Annotates one evaluation of an expression: first its subexpressions, and then the expression itself.
    fn walk(&mut self, visit: VisitId, parent: VisitId) {
        let mut children = self.children_to_show(visit);
        for &child in &children {
            self.walk(child, visit);
        }

        let trace = self.trace;
        let probe = trace.probe(visit);
        self.annotator.margin.mark_run(probe.line);

        // A closure may run once per item of a list. Show its first few results, and a single `…` for all others.
        let count = &mut self.visit_counts[trace.visits[visit].probe];
        *count += 1;
        if *count > RESULTS_MAX {
            let is_first_omitted = *count == RESULTS_MAX + 1;
            if is_first_omitted && matches!(probe.role, ProbeRole::Closure) {
                self.annotator
                    .margin
                    .add(probe.line, InlineValueKind::Value, &|_, _| "…".into());
            }
            return;
        }

        if let ProbeRole::Variable(name) | ProbeRole::Field(name) = &probe.role
            && trace.view(visit).collection().is_some()
        {
            self.pending_collections.push(CollectionUse { visit, name });
        } else {
            // The trace lists the closure calls that a method such as `map` makes among its children. Remove them, so
            // that only the operands are left.
            children.retain(|&child| !matches!(trace.role(child), ProbeRole::Closure));
            self.annotator.show_expression(visit, parent, &children);
        }
    }

    /// Returns the direct subexpressions of `visit` to annotate. Leaves out the bodies of called functions, and keeps
    /// only the best-ranked iteration of a loop.
    fn children_to_show(&self, visit: VisitId) -> Vec<VisitId> {
        let trace = self.trace;
        let function = trace.probe(visit).function;
        let mut shown: Vec<_> = children(&trace.visits, visit)
            .filter(|&child| trace.probe(child).function == function && trace.function_name(child).is_none())
            .collect();

        let is_pass = |child| matches!(trace.role(child), ProbeRole::Pass);
        let best_pass = shown
            .iter()
            .filter(|&&child| is_pass(child))
            .map(|&pass| self.rank(pass))
            .max();
        if let Some(best) = best_pass {
            shown.retain(|&child| child == best.visit || !is_pass(child));
        }
        shown
    }

    /// Marks each statement of a function as run or skipped.
    fn mark_statements(&mut self, function: FunctionId) {
        let trace = self.trace;
        let margin = &mut self.annotator.margin;
        for (index, probe) in trace.program.probes.iter().enumerate() {
            let ProbeRole::Statement { last_line } = probe.role else {
                continue;
            };
            if probe.function != function {
                continue;
            }

            // `visit_counts` misses a closure that was called from another function, so search the whole trace for
            // statements inside closures.
            let has_run = self.visit_counts[index] > 0
                || (probe.is_in_closure && trace.visits.iter().any(|visit| visit.probe == index));
            if has_run {
                margin.mark_run(probe.line);
            } else if trace.is_complete {
                for line in probe.line..=last_line {
                    margin.mark_skipped(line);
                }
            }
        }
    }
}
