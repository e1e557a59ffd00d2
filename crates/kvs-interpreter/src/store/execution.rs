//! One run of an event handler, with its inputs and outputs.
//!
//! A step is a pure function of the server's state, the event, and the host's answers to calls such as `cx.now()`. An
//! [`Execution`] keeps all three. Servers can therefore run without the cost of tracing, and a step is replayed with a
//! trace only when the debugger shows it.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::slice;

use kvs_process::process::NodeId;
use serde::{Deserialize, Serialize};

use super::code::{ServerEvent, StoreCode};
use crate::builtin::HostCall;
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::machine::{self, Host};
use crate::trace::ExprTrace;
use crate::value::Value;

/// A step as it was executed by one version of the code.
pub(super) struct Execution {
    pub(super) code: Arc<StoreCode>,
    /// The state before the step. [`Value::UNSET`] if the server is booting.
    pub(super) before: Value,
    pub(super) event: ServerEvent,
    pub(super) calls: Vec<RecordedCall>,
    /// The state after the step, or the error that stopped it.
    pub(super) after: TrapResult<Value>,
}

impl Execution {
    /// Replays the step, and records the value of each expression. Returns `None` if the instrumented code exceeds the
    /// type checker's size limits.
    pub(super) fn trace(&self) -> Option<ExprTrace<'_>> {
        let program = self.code.traced()?;
        let (function, arguments) = self.code.handler(&self.before, &self.event);
        let mut host = ReplayHost(self.calls.iter());
        Some(machine::run(program, function, arguments, &mut host).into_trace(program))
    }
}

/// A successful call from interpreted code to its host.
pub(super) struct RecordedCall {
    pub(super) kind: HostCall,
    pub(super) arguments: Vec<Value>,
    /// For `cx.save` and `cx.load`, the type of the value.
    pub(super) layout: Arc<Layout>,
    pub(super) result: Value,
}

/// A host for replaying a step. It answers each call with the result that was recorded when the step first ran.
struct ReplayHost<'a>(slice::Iter<'a, RecordedCall>);

impl Host for ReplayHost<'_> {
    fn call(&mut self, _: HostCall, _: &[Value], _: &Arc<Layout>, _: &mut Fuel) -> TrapResult<Value> {
        // Failed calls aren't recorded. If the original step ended in one, the replay runs out of recorded calls there,
        // and so fails at the same point.
        let call = self.0.next().ok_or_else(Trap::invalid)?;
        Ok(call.result.clone())
    }
}

/// Identifies a step within a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StepId {
    /// The server that takes the step.
    pub node: NodeId,
    /// The number of times that the server has crashed before the step.
    pub incarnation: u32,
    /// The number of the step since the server last started. Booting is step 0.
    pub index: u32,
}
