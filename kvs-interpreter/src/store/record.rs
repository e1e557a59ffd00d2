//! The record of a step. A step is a pure function of its state, its event and the host's answers, so it can run again.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::{ptr, slice};

use kvs_process::process::{NodeId, Server};
use kvs_process::store::Names;
use serde::{Deserialize, Serialize};

use super::difference::{self, Difference};
use super::effects::{describe_sent, sent};
use super::process::Interpreted;
use super::text::Code;
use crate::builtin::HostCall;
use crate::error::{Error, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::machine::{self, Host, MachineOutcome};
use crate::trace::{LineValues, Trace};
use crate::value::Value;
use crate::view::{Printer, View};

/// The name of a step within a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StepId {
    /// The server that takes it.
    pub node: NodeId,
    /// How often that server has crashed before.
    pub incarnation: u32,
    /// The number of earlier steps of that incarnation. The boot has 0.
    pub index: u32,
}

/// Returns the last step of a server whose program is [recording steps](super::Program::recording_steps). After a
/// trap, that is the step that has trapped.
pub fn last_step(server: &Server) -> Option<&StepRecord> {
    server.get::<Interpreted>()?.last_step.as_ref()
}

/// A step that a server has taken.
#[derive(Clone)]
pub struct StepRecord {
    /// Its name.
    pub id: StepId,
    /// Whether control has reached one of the reader's own lines.
    pub ran_own_lines: bool,
    /// The reason why it has ended early.
    pub trap: Option<Error>,
    /// None if the reference has taken the step in place of the text.
    pub(super) own: Option<Arc<Execution>>,
    /// The step of the reference, if it differs.
    pub(super) reference: Option<Arc<Execution>>,
}

impl StepRecord {
    /// Whether the step was compared with that of the reference, and wasn't found to be alike.
    pub fn differs(&self) -> bool {
        self.reference.is_some()
    }

    /// Describes the most telling part in which the step [differs](Self::differs).
    pub fn difference(&self, names: &Names) -> Option<Difference> {
        Some(difference::describe(self.own.as_ref()?, self.reference.as_ref()?, Printer::new(names)))
    }

    /// Runs the step again with a trace. Returns the lines of the functions that it has called, in order.
    ///
    /// Of several calls with own lines, it shows the first whose result or message differs from that of the reference,
    /// or else the last. A step that was [corrected](super::Program::corrected_at) has no lines.
    pub fn values(&self, names: &Names) -> Vec<LineValues> {
        let Some(own) = &self.own else { return Vec::new() };
        let Some(trace) = own.trace() else { return Vec::new() };
        let calls = trace.own_calls();
        let unlike = self.reference.as_ref().filter(|_| calls.len() > 1).and_then(|reference| {
            let by_result = reference.trace().and_then(|theirs| trace.first_unlike(&calls, &theirs));
            by_result.or_else(|| own.call_with_extra_message(reference, &trace, &calls))
        });
        trace.lines(
            unlike.or(calls.last().copied()),
            View::new(&Value::UNIT, &own.code.state.own).name(),
            &|calls, printer, width| describe_sent(&sent(&own.code, &own.calls[calls]), printer, width),
            Printer::new(names),
        )
    }
}

/// The cause of a step.
#[derive(Clone)]
pub(super) enum Event {
    Boot,
    Request(Value),
    Message { from: Value, message: Value },
    Timer(Value),
}

/// A call of the host that has succeeded.
pub(super) struct Call {
    pub(super) kind: HostCall,
    pub(super) arguments: Vec<Value>,
    /// The type that is saved or loaded.
    pub(super) layout: Arc<Layout>,
    pub(super) result: Value,
}

/// A step as one text has taken it.
pub(super) struct Execution {
    pub(super) code: Arc<Code>,
    /// [`Value::UNSET`] at the boot.
    pub(super) before: Value,
    pub(super) event: Event,
    pub(super) calls: Vec<Call>,
    pub(super) after: TrapResult<Value>,
}

impl Execution {
    /// Returns that one of these calls of a function which sends the first message that the reference doesn't.
    fn call_with_extra_message(&self, reference: &Self, trace: &Trace<'_>, calls: &[usize]) -> Option<usize> {
        let fuel = &mut Fuel::for_comparing();
        let extra = *self.effects(fuel)?.extra_sent(&reference.effects(fuel)?, fuel).first()?;
        calls.iter().copied().find(|&call| {
            let messages = sent(&self.code, &self.calls[trace.visits[call].calls.clone()]);
            messages.iter().any(|message| ptr::eq(message.to.value, extra.to.value))
        })
    }

    /// Returns None if the probes make the text too large to check.
    fn trace(&self) -> Option<Trace<'_>> {
        let (program, (function, arguments)) = (self.code.traced()?, self.code.handler(&self.before, &self.event));
        let MachineOutcome { result, visits, .. } =
            machine::run(program, function, arguments, &mut Replay(self.calls.iter()));
        Some(Trace { program, visits, is_complete: !result.is_err_and(|trap| trap.is_limit) })
    }
}

/// Answers the calls of a step from its record. The one that has trapped is the first that the record lacks.
struct Replay<'a>(slice::Iter<'a, Call>);

impl Host for Replay<'_> {
    fn call(&mut self, _: HostCall, _: &[Value], _: &Arc<Layout>, _: &mut Fuel) -> TrapResult<Value> {
        Ok(self.0.next().ok_or_else(Trap::invalid)?.result.clone())
    }
}
