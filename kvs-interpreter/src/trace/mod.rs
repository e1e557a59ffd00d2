//! The trace of a step: each expression of the reader's file that was evaluated, with its value.
//!
//! A traced program has a [`Probe`] around each expression. The machine notes a [`Visit`] of each, and `lines` picks
//! the values that are worth showing.

mod lines;

use alloc::vec::Vec;
use core::iter::successors;
use core::ops::Range;

pub use self::lines::{InlineValue, InlineValueKind, LineValues};
use crate::fuel::Fuel;
use crate::program::{CheckedProgram, Probe, ProbeRole};
use crate::value::Value;
use crate::view::View;

/// One evaluation of a [`Probe`].
pub(crate) struct Visit {
    pub(crate) probe: usize,
    /// The index of the first visit that began after this one had ended.
    pub(crate) end: usize,
    /// The calls of the host during it, counted from the start of the step.
    pub(crate) calls: Range<usize>,
    /// [`Value::UNSET`] if control has left the expression early.
    pub(crate) value: Value,
    /// The address of the value, if the expression around it may change it.
    pub(crate) address: Option<usize>,
    /// The value at that address when the expression around it had ended.
    pub(crate) value_after: Value,
}

/// Iterates over the visits directly inside one.
pub(crate) fn children(visits: &[Visit], parent: usize) -> impl Iterator<Item = usize> {
    successors(Some(parent + 1), |&child| Some(visits.get(child)?.end)).take_while(move |&it| it < visits[parent].end)
}

pub(crate) struct Trace<'a> {
    pub(crate) program: &'a CheckedProgram,
    /// In the order in which they began.
    pub(crate) visits: Vec<Visit>,
    /// Whether it goes as far as the step did. If not, a line without a visit may have run.
    pub(crate) is_complete: bool,
}

impl Trace<'_> {
    fn probe(&self, visit: usize) -> &Probe {
        &self.program.probes[self.visits[visit].probe]
    }

    fn role(&self, visit: usize) -> &ProbeRole {
        &self.probe(visit).role
    }

    fn view(&self, visit: usize) -> View<'_> {
        View::new(&self.visits[visit].value, &self.probe(visit).layout)
    }

    /// Returns a visit and all those inside it.
    fn within(&self, visit: usize) -> Range<usize> {
        visit..self.visits[visit].end
    }

    fn function_name(&self, visit: usize) -> Option<&str> {
        if let ProbeRole::Function(name) = self.role(visit) { Some(name) } else { None }
    }

    fn calls_of(&self, name: Option<&str>) -> impl Iterator<Item = usize> {
        (0..self.visits.len()).filter(move |&visit| self.function_name(visit) == name)
    }

    /// Returns the outermost calls that have reached own lines in their function.
    pub(crate) fn own_calls(&self) -> Vec<usize> {
        let (mut calls, mut visit) = (Vec::new(), 0);
        while visit < self.visits.len() {
            let function = self.probe(visit).function;
            let is_own =
                |inner| matches!(self.role(inner), ProbeRole::OwnLines) && self.probe(inner).function == function;
            if self.function_name(visit).is_some() && self.within(visit).any(is_own) {
                calls.push(visit);
                visit = self.visits[visit].end;
            } else {
                visit += 1;
            }
        }
        calls
    }

    /// Returns the first of these calls whose result is unlike that of the same call in another trace.
    pub(crate) fn first_unlike(&self, calls: &[usize], other: &Self) -> Option<usize> {
        let (name, fuel) = (self.function_name(*calls.last()?), &mut Fuel::for_comparing());
        let mut pairs = self.calls_of(name).zip(other.calls_of(name));
        Some(pairs.find(|&(own, theirs)| !self.view(own).is_like(other.view(theirs), fuel) && calls.contains(&own))?.0)
    }
}
