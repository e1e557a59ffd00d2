//! Notes the values of the probes of a traced program.

use alloc::vec::Vec;

use super::{Exit, Flow, Machine};
use crate::error::{Trap, Trapping};
use crate::layout::Layout;
use crate::program::{Expr, RETURN, Role};
use crate::trace::{Visit, children};
use crate::value::Value;

/// The length at which a trace ends.
const VISITS_MAX: usize = 60_000;

impl<'a> Machine<'a> {
    #[inline(never)]
    pub(super) fn probe_value(&mut self, probe: usize, expr: &'a Expr) -> Flow {
        let visit = self.begin_visit(probe)?;
        let (result, probe) = (self.evaluate(expr), &self.program.probes[probe]);
        let value = match (&result, &probe.role) {
            (Ok(value), _) => value.clone(),
            (Err(Exit::Break(RETURN)), Role::Function(_)) => self.carried.clone(),
            _ => Value::UNSET,
        };
        let address = if let Layout::Mutable(_) = *probe.layout { value.handle().ok() } else { None };
        self.end_visit(visit, &value, address);
        result
    }

    #[inline(never)]
    pub(super) fn probe_place(&mut self, probe: usize, place: &'a Expr) -> Flow<usize> {
        let visit = self.begin_visit(probe)?;
        let result = self.address(place);
        let address = result.as_ref().ok().copied();
        self.end_visit(visit, &self.value_at(address), address);
        result
    }

    fn value_at(&self, address: Option<usize>) -> Value {
        address.and_then(|address| self.load(address).ok()).map_or(Value::UNSET, Value::clone)
    }

    fn begin_visit(&mut self, probe: usize) -> Trapping<usize> {
        let (index, calls) = (self.visits.len(), self.host_calls..self.host_calls);
        if index == VISITS_MAX {
            return Err(Trap::too_much("a trace that is so long"));
        }
        let (value, value_after) = (Value::UNSET, Value::UNSET);
        self.visits.push(Visit { probe, end: index + 1, calls, value, address: None, value_after });
        Ok(index)
    }

    #[inline(never)]
    fn end_visit(&mut self, index: usize, value: &Value, address: Option<usize>) {
        let probe = &self.program.probes[self.visits[index].probe];
        let (end, copy) = (self.visits.len(), self.made_plain(value, &probe.layout).unwrap_or(Value::UNSET));
        let visit = &mut self.visits[index];
        (visit.end, visit.calls.end, visit.value, visit.address) = (end, self.host_calls, copy, address);
        if let Role::Assignment | Role::Call(_) | Role::Method(_) = probe.role {
            for operand in children(&self.visits, index).collect::<Vec<_>>() {
                self.visits[operand].value_after = self.value_at(self.visits[operand].address);
            }
        }
    }
}
