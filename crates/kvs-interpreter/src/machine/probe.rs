//! The methods of [`Machine`] that record the values of expressions, so that the editor can show them beside the code.
//!
//! In a traced program, the type checker wraps each expression in a probe. Every evaluation of a probe adds a
//! [`ProbeVisit`] to the trace. The visit is added before the expression runs and completed afterward, so the visits of
//! subexpressions directly follow their parent.

use alloc::vec::Vec;

use super::{AddressId, Exit, Flow, Machine};
use crate::error::{Trap, TrapResult};
use crate::layout::Layout;
use crate::program::{Expr, ProbeRole, RETURN};
use crate::trace::{ProbeVisit, children};
use crate::value::Value;

/// The maximum number of expression evaluations that a trace can record. A program that exceeds it stops with an error.
const VISITS_MAX: usize = 60_000;

impl<'a> Machine<'a> {
    /// Evaluates `expr`, and records its value.
    #[inline(never)]
    pub(super) fn probe_value(&mut self, probe: usize, expr: &'a Expr) -> Flow {
        let visit = self.begin_visit(probe)?;
        let result = self.evaluate(expr);
        let probe = &self.program.probes[probe];
        let value = match (&result, &probe.role) {
            (Ok(value), _) => value.clone(),
            (Err(Exit::Break(RETURN)), ProbeRole::Function(_)) => self.break_value.clone(),
            _ => Value::UNSET,
        };
        let address = if let Layout::Mutable(_) = *probe.layout {
            value.handle().ok()
        } else {
            None
        };
        self.end_visit(visit, &value, address);
        result
    }

    /// Evaluates `&mut place`, and records the address and its current value.
    #[inline(never)]
    pub(super) fn probe_place(&mut self, probe: usize, place: &'a Expr) -> Flow<AddressId> {
        let visit = self.begin_visit(probe)?;
        let result = self.evaluate_place(place);
        let address = result.as_ref().ok().copied();
        self.end_visit(visit, &self.value_at(address), address);
        result
    }

    fn value_at(&self, address: Option<AddressId>) -> Value {
        address
            .and_then(|address| self.load(address).ok())
            .map_or(Value::UNSET, Value::clone)
    }

    /// Starts recording one evaluation of a probed expression: adds a `ProbeVisit` without a value to the trace, and
    /// returns its index.
    fn begin_visit(&mut self, probe: usize) -> TrapResult<usize> {
        let index = self.visits.len();
        if index == VISITS_MAX {
            return Err(Trap::limit_exceeded("a trace that is so long"));
        }
        self.visits.push(ProbeVisit {
            probe,
            end: index + 1,
            host_calls: self.host_calls..self.host_calls,
            value: Value::UNSET,
            address: None,
            value_after: Value::UNSET,
        });
        Ok(index)
    }

    /// Finishes the trace entry that `begin_visit` added at `index`, by storing a snapshot of the expression's `value`.
    #[inline(never)]
    fn end_visit(&mut self, index: usize, value: &Value, address: Option<AddressId>) {
        let probe = &self.program.probes[self.visits[index].probe];
        let end = self.visits.len();
        let copy = self.resolve_value(value, &probe.layout).unwrap_or(Value::UNSET);

        let visit = &mut self.visits[index];
        visit.end = end;
        visit.host_calls.end = self.host_calls;
        visit.value = copy;
        visit.address = address;

        // Assignments and calls can mutate their operands, so record the operands' new values, too.
        if let ProbeRole::Assignment | ProbeRole::Call(_) | ProbeRole::Method(_) = probe.role {
            for operand in children(&self.visits, index).collect::<Vec<_>>() {
                self.visits[operand].value_after = self.value_at(self.visits[operand].address);
            }
        }
    }
}
