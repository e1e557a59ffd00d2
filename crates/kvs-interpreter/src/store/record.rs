//! The debugger's view of a step that an interpreted server has taken.
//!
//! A [`StepRecord`] is cheap to keep. It computes on demand which values to show beside each line of code, and how the
//! step differs from the same step of the *reference*, the correct code that the reader's code is compared with.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ptr;

use kvs_process::store::Names;

use super::difference::{self, Difference};
use super::effects::Aspect;
use super::execution::{Execution, StepId};
use super::sent::{describe_sent, sent_messages};
use crate::error::Error;
use crate::fuel::Fuel;
use crate::trace::{ExprTrace, LineValues, ServerInfo, VisitId};
use crate::value::Value;
use crate::view::{Printer, View};

/// A step that a server has taken.
#[derive(Clone)]
pub struct StepRecord {
    /// Identifies the step within its run.
    pub id: StepId,
    /// Whether the step ran any line that the reader has written.
    pub ran_own_lines: bool,
    /// The run-time error that stopped the step, if any.
    pub trap: Option<Error>,
    /// The execution of the reader's code, or `None` if the reference ran in its place.
    pub(super) own: Option<Arc<Execution>>,
    /// The execution of the reference. It is only kept if it differs from `own`.
    pub(super) reference: Option<Arc<Execution>>,
}

impl StepRecord {
    /// Whether comparing this step with the reference code found different effects or a run-time error. False if the
    /// step wasn't compared.
    pub fn differs(&self) -> bool {
        self.reference.is_some()
    }

    /// Returns the aspects in which the step [differs](Self::differs). There are none after a run-time error.
    pub fn differing_aspects(&self) -> Vec<Aspect> {
        let fuel = &mut Fuel::for_comparing();
        let own = self.own.as_ref().and_then(|own| own.effects(fuel));
        let reference = self.reference.as_ref().and_then(|reference| reference.effects(fuel));
        let (Some(own), Some(reference)) = (own, reference) else {
            return Vec::new();
        };

        let mut aspects = Aspect::ALL.to_vec();
        aspects.retain(|aspect| own.differs_in(*aspect, &reference, fuel));
        aspects
    }

    /// Describes the first of these aspects in which the step [differs](Self::differs), or else its run-time error.
    pub fn difference(&self, aspects: &[Aspect], names: &Names) -> Option<Difference> {
        difference::describe(self.own.as_ref()?, self.reference.as_ref()?, aspects, names)
    }

    /// Replays the step, and returns the values to show beside each line of the functions that it called.
    ///
    /// If the reader's function ran several times, the values come from the first call whose result or messages differ
    /// from the reference, or else from the last call. A [corrected](super::Program::corrected) step has no values.
    pub fn line_values(&self, names: &Names) -> Vec<LineValues> {
        let Some(own) = &self.own else { return Vec::new() };
        let Some(trace) = own.trace() else { return Vec::new() };

        let calls = trace.own_calls();
        let mut focus = calls.last().copied();
        if calls.len() > 1
            && let Some(reference) = &self.reference
        {
            focus = reference
                .trace()
                .and_then(|expected| trace.first_differing_call(&calls, &expected))
                .or_else(|| call_with_unmatched_message(own, reference, &trace, &calls))
                .or(focus);
        }

        let server = ServerInfo {
            type_name: View::new(&Value::UNIT, &own.code.state.layout).name(),
            describe_sent: &|host_calls, printer, width| {
                describe_sent(&sent_messages(&own.code, &own.calls[host_calls]), printer, width)
            },
        };
        trace.lines(focus, server, Printer::new(names))
    }
}

/// Finds the first message that `own` sends and `reference` doesn't, and returns which of the function `calls` sent it.
fn call_with_unmatched_message(
    own: &Execution,
    reference: &Execution,
    trace: &ExprTrace<'_>,
    calls: &[VisitId],
) -> Option<VisitId> {
    let fuel = &mut Fuel::for_comparing();
    let effects = own.effects(fuel)?;
    let expected = reference.effects(fuel)?;
    let unmatched = *effects.unmatched_messages(&expected, fuel).first()?;

    calls.iter().copied().find(|&call| {
        let host_calls = &own.calls[trace.visits[call].host_calls.clone()];
        // Identify the message by its pointer rather than its value, because the step may have sent several equal
        // messages.
        sent_messages(&own.code, host_calls)
            .iter()
            .any(|message| ptr::eq(message.to.value, unmatched.to.value))
    })
}
