//! The methods of [`Machine`] that call functions and closures.
//!
//! The caller pushes the arguments onto the machine's stack, where they become the first variables of the new frame. A
//! closure normally gets a frame of its own, which holds copies of the captured variables. A closure that mutates a
//! borrowed variable instead runs in the frame that created it.

use alloc::vec::Vec;
use core::mem::replace;

use super::native::ARGUMENTS_MAX;
use super::{ClosureId, Exit, Flow, Machine, StackFrame};
use crate::builtin::Native;
use crate::error::{SourcePosition, Trap, TrapResult};
use crate::program::{Closure, Expr, Function, FunctionId};
use crate::value::Value;

/// The fuel that a host call costs. It is more than an expression costs, because the host may record the call.
const FUEL_PER_HOST_CALL: usize = 10;
/// How many variables cost one unit of fuel when a stack frame is created.
const SLOTS_PER_FUEL: usize = 16;

/// A closure together with its captured environment.
pub(super) struct ClosureInstance<'a> {
    code: &'a Closure,
    /// The frame in which the closure was created.
    parent_frame: StackFrame,
    /// The values of the variables in [`Closure::captures`].
    captured: Vec<Value>,
}

impl<'a> Machine<'a> {
    /// Evaluates the arguments, and calls a function with them. `at` is the position of the call.
    pub(super) fn evaluate_call(&mut self, function: FunctionId, arguments: &'a [Expr], at: SourcePosition) -> Flow {
        // A fast path for `clone`, the most frequent of all calls.
        if let Function::Native(Native::Identity, _) = self.program.functions[function]
            && let [argument] = arguments
        {
            return self.evaluate(argument);
        }

        let start = self.stack.len();
        for argument in arguments {
            // If an argument jumps away, as in `f(a, b?)`, the earlier arguments must not stay on the stack.
            let value = self.evaluate(argument).inspect_err(|_| self.stack.truncate(start))?;
            self.stack.push(value);
        }

        if at.line != SourcePosition::HIDDEN.line {
            self.calling_line = at.line;
        }
        Ok(self.call(function, start).map_err(|trap| self.blame(trap, at))?)
    }

    pub(super) fn call_with_values(&mut self, function: FunctionId, arguments: &[&Value]) -> TrapResult<Value> {
        let start = self.stack.len();
        self.stack.extend(arguments.iter().copied().cloned());
        self.call(function, start)
    }

    /// Chooses where to report a trap from a called function. Moves it to `caller` if it has no visible position, or if
    /// the reader wrote the call but not the code that trapped.
    fn blame(&self, trap: Trap, caller: SourcePosition) -> Trap {
        let own = &self.program.own_lines;
        if own.contains(caller.line) && !own.contains(trap.error.line) {
            trap.moved_to(caller)
        } else {
            trap.or_at(caller)
        }
    }

    /// Calls a function with the arguments in `stack[start..]`, and pops them.
    pub(super) fn call(&mut self, function: FunctionId, start: usize) -> TrapResult<Value> {
        let result = match &self.program.functions[function] {
            Function::Interpreted { slots, body } => {
                let frame = self.new_frame(start, *slots)?;
                let result = self.run_body(frame, body);
                self.is_running[frame.id] = false;
                result
            }
            Function::Native(native, layout) => {
                let mut arguments = [Value::UNIT; ARGUMENTS_MAX];
                let given = &mut self.stack[start..];
                arguments[..given.len()].swap_with_slice(given);
                self.call_native(*native, arguments, layout)
            }
            Function::Host(call, layout) => {
                self.fuel.burn(FUEL_PER_HOST_CALL)?;
                let result = self.host.call(*call, &self.stack[start..], layout, &mut self.fuel);
                self.host.called_from(self.calling_line);
                if result.is_ok() {
                    self.host_calls += 1;
                }
                result
            }
            Function::Broken(error) => Err(error.clone().into()),
        };
        self.stack.truncate(start);
        result
    }

    fn new_frame(&mut self, start: usize, slots: usize) -> TrapResult<StackFrame> {
        self.fuel.burn(slots / SLOTS_PER_FUEL)?;
        self.stack.resize(start + slots, Value::UNIT);
        self.is_running.push(true);
        Ok(StackFrame {
            start,
            id: self.is_running.len() - 1,
        })
    }

    /// Evaluates the body of a function or a closure in `frame`.
    fn run_body(&mut self, frame: StackFrame, body: &'a Expr) -> TrapResult<Value> {
        let caller = replace(&mut self.frame, frame);
        let result = self.evaluate(body);
        self.frame = caller;
        match result {
            Ok(value) => Ok(value),
            // The only jump that can leave a body is `return`.
            Err(Exit::Break(_)) => Ok(replace(&mut self.break_value, Value::UNIT)),
            Err(Exit::Trap(trap)) => Err(trap),
        }
    }

    /// Creates a closure, and returns its handle.
    pub(super) fn new_closure(&mut self, code: &'a Closure) -> TrapResult<Value> {
        let mut captured = Vec::new();
        for &slot in &code.captures {
            captured.push(self.variable(slot)?.clone());
        }
        self.fuel.burn(captured.len())?;
        self.closures.push(ClosureInstance {
            code,
            parent_frame: self.frame,
            captured,
        });
        Ok(Value::Handle(self.closures.len() - 1))
    }

    pub(super) fn call_closure(&mut self, handle: ClosureId, arguments: &[Value]) -> TrapResult<Value> {
        let ClosureInstance { code, parent_frame, .. } = *self.closures.get(handle).ok_or_else(Trap::invalid)?;
        let top = self.stack.len();
        let has_own_frame = !code.shares_frame;
        let frame = if has_own_frame {
            self.new_frame(top, code.slots)?
        } else {
            parent_frame
        };

        let first = self.stack_index(frame, code.first_argument)?;
        self.stack
            .get_mut(first..first + arguments.len())
            .ok_or_else(Trap::invalid)?
            .clone_from_slice(arguments);

        // The clones of a closure share its handle, and each of them must start with the same values.
        let unconsumed = code.consumes_captures.then(|| self.closures[handle].captured.clone());

        // Swap the captured values into the frame and back out afterward, so that the next call sees any changes that
        // the body makes to them.
        self.swap_captured(handle, frame);
        let result = self.run_body(frame, &code.body);
        self.swap_captured(handle, frame);
        if let Some(captured) = unconsumed {
            self.closures[handle].captured = captured;
        }

        if has_own_frame {
            self.is_running[frame.id] = false;
        }
        self.stack.truncate(top);
        result
    }

    /// Swaps a closure's captured values into their slots in `frame` before a call, and back out afterward.
    fn swap_captured(&mut self, handle: ClosureId, frame: StackFrame) {
        let ClosureInstance { code, captured, .. } = &mut self.closures[handle];
        for (slot, copy) in code.captures.iter().zip(captured) {
            core::mem::swap(&mut self.stack[frame.start + slot], copy);
        }
    }
}
