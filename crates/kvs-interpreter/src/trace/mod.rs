//! The trace of a step: every expression of the reader's file that was evaluated, with its value.
//!
//! A traced program has a [`Probe`] around each expression, and the machine records a [`ProbeVisit`] each time it
//! evaluates one. The visits form a tree, which is stored in preorder; a visit is identified by its index.
//!
//! The editor shows a selection of these values beside the code. `lines` chooses which visits to show, `expression`
//! decides what to say about each, and `margin` collects the results by line.

mod expression;
mod lines;
mod margin;

use alloc::vec::Vec;
use core::iter::successors;
use core::ops::Range;

pub(crate) use self::expression::ServerInfo;
pub use self::margin::{InlineValue, InlineValueKind, LineValues};
use crate::fuel::Fuel;
use crate::program::{CheckedProgram, Probe, ProbeRole};
use crate::value::Value;
use crate::view::View;

/// An index into [`ExprTrace::visits`].
pub(crate) type VisitId = usize;

/// One evaluation of a [`Probe`].
pub(crate) struct ProbeVisit {
    /// An index into [`CheckedProgram::probes`].
    pub(crate) probe: usize,
    /// The index just past this visit's last descendant in the trace. The visits in between are the evaluations nested
    /// in this one.
    pub(crate) end: VisitId,
    /// The host calls, such as sends, that were made during this visit. They are numbered from the start of the step.
    pub(crate) host_calls: Range<usize>,
    /// The expression's value, or [`Value::UNSET`] if a jump or an error ended it early.
    pub(crate) value: Value,
    /// The address of the value, if the enclosing expression may mutate it.
    pub(crate) address: Option<usize>,
    /// The value at `address` after the enclosing expression has finished.
    pub(crate) value_after: Value,
}

/// Iterates over the visits directly inside `parent`.
pub(crate) fn children(visits: &[ProbeVisit], parent: VisitId) -> impl Iterator<Item = VisitId> {
    successors(Some(parent + 1), |&child| Some(visits.get(child)?.end))
        .take_while(move |&child| child < visits[parent].end)
}

/// The values that were recorded during one run of a traced program.
pub(crate) struct ExprTrace<'a> {
    pub(crate) program: &'a CheckedProgram,
    /// All visits, in the order in which they began.
    pub(crate) visits: Vec<ProbeVisit>,
    /// Whether the trace covers the whole run. If tracing hit a resource limit, a line may have run without being
    /// recorded.
    pub(crate) is_complete: bool,
}

impl ExprTrace<'_> {
    fn probe(&self, visit: VisitId) -> &Probe {
        &self.program.probes[self.visits[visit].probe]
    }

    fn role(&self, visit: VisitId) -> &ProbeRole {
        &self.probe(visit).role
    }

    fn view(&self, visit: VisitId) -> View<'_> {
        View::new(&self.visits[visit].value, &self.probe(visit).layout)
    }

    /// Returns the indexes of a visit and of all its descendants.
    fn subtree(&self, visit: VisitId) -> Range<VisitId> {
        visit..self.visits[visit].end
    }

    /// If `visit` covers the whole body of a function, returns the function's name.
    fn function_name(&self, visit: VisitId) -> Option<&str> {
        if let ProbeRole::Function(name) = self.role(visit) {
            Some(name)
        } else {
            None
        }
    }

    fn calls_of(&self, name: Option<&str>) -> impl Iterator<Item = VisitId> {
        (0..self.visits.len()).filter(move |&visit| self.function_name(visit) == name)
    }

    /// Returns the function calls whose own body ran a line that the reader wrote. If such calls are nested, only the
    /// outermost is returned.
    pub(crate) fn own_calls(&self) -> Vec<VisitId> {
        let mut calls = Vec::new();
        let mut visit = 0;
        while visit < self.visits.len() {
            let function = self.probe(visit).function;
            let is_own =
                |inner| matches!(self.role(inner), ProbeRole::OwnLines) && self.probe(inner).function == function;
            if self.function_name(visit).is_some() && self.subtree(visit).any(is_own) {
                calls.push(visit);
                visit = self.visits[visit].end;
            } else {
                visit += 1;
            }
        }
        calls
    }

    /// Returns the first of `calls` whose result differs from that of the corresponding call in the trace `other`. Only
    /// one function is compared: the one that the last entry of `calls` runs.
    pub(crate) fn first_differing_call(&self, calls: &[VisitId], other: &Self) -> Option<VisitId> {
        let name = self.function_name(*calls.last()?);
        let fuel = &mut Fuel::for_comparing();
        self.calls_of(name)
            .zip(other.calls_of(name))
            .find(|&(own, theirs)| !self.view(own).is_like(other.view(theirs), fuel) && calls.contains(&own))
            .map(|(own, _)| own)
    }
}
