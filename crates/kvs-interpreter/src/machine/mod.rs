//! Runs a [`CheckedProgram`] by walking its expression tree.
//!
//! Each call of [`run`] creates a fresh [`Machine`], typically for one step of a server. The program reaches the
//! outside world only through a [`Host`]. [`Fuel`] and a depth limit turn endless loops and recursion into a [`Trap`].
//!
//! The submodules implement the machine:
//!
//! - `expression`, `pattern`, `place` and `call` cover the language itself.
//! - `native` dispatches the built-in functions of the library, with help from `derived`, `iterator` and `text`.
//! - `probe` records values for the editor to show.

mod call;
mod derived;
mod expression;
mod iterator;
mod native;
mod pattern;
mod place;
mod probe;
mod text;

use alloc::sync::Arc;
use alloc::vec::Vec;

use self::call::ClosureInstance;
use self::iterator::IterState;
use self::place::PlaceAddress;
use crate::builtin::HostCall;
use crate::error::{SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::program::{CheckedProgram, FunctionId, LabelId};
use crate::trace::{ExprTrace, ProbeVisit};
use crate::value::Value;

/// The maximum nesting of expressions and calls. The machine recurses, and must fit into the stack of a web worker.
/// Safari gives a worker 512 KB, and a level takes up to 2 KB there.
const DEPTH_MAX: u32 = 200;

/// A `&mut`, as an index into [`Machine::addresses`].
type AddressId = usize;
/// An index into [`Machine::closures`].
type ClosureId = usize;
/// An index into [`Machine::iterators`].
type IteratorId = usize;

/// The environment of a program, which provides its network, disk, clock and randomness.
pub(crate) trait Host {
    /// Performs a call. `layout` describes the last type argument of the called function, such as the type to load.
    fn call(&mut self, call: HostCall, arguments: &[Value], layout: &Arc<Layout>, fuel: &mut Fuel)
    -> TrapResult<Value>;

    /// Tells the host which source line made the call that it has just performed.
    fn called_from(&mut self, _line: u32) {}
}

/// The host for code that runs outside of a server. It traps on every call except [`HostCall::HashSeed`].
#[derive(Default)]
pub(crate) struct NoHost {
    /// Determines the iteration order of hash maps.
    pub(crate) hash_seed: u32,
}

impl Host for NoHost {
    fn call(&mut self, call: HostCall, _: &[Value], _: &Arc<Layout>, _: &mut Fuel) -> TrapResult<Value> {
        if call == HostCall::HashSeed {
            Ok(Value::Number(self.hash_seed.into()))
        } else {
            Err(Trap::invalid())
        }
    }
}

/// The result of a [`run`].
pub(crate) struct MachineOutcome {
    pub(crate) result: TrapResult<Value>,
    /// The fuel that is left.
    pub(crate) fuel: Fuel,
    /// Where to report a resource limit that was hit outside the reader's own code. This is the loop that used more
    /// than half of the spent fuel, if any, and otherwise the last of the reader's lines that ran. `None` if none of
    /// the reader's lines ran.
    pub(crate) suspect_position: Option<SourcePosition>,
    /// The recorded values of expressions. Empty unless the program is traced.
    pub(crate) visits: Vec<ProbeVisit>,
}

impl MachineOutcome {
    /// Whether the program ran any line that the reader has written.
    pub(crate) fn ran_own_lines(&self) -> bool {
        self.suspect_position.is_some()
    }

    /// Returns the values that were recorded while running the traced `program`.
    pub(crate) fn into_trace(self, program: &CheckedProgram) -> ExprTrace<'_> {
        ExprTrace {
            program,
            visits: self.visits,
            is_complete: !self.result.is_err_and(|trap| trap.is_limit),
        }
    }
}

/// Runs `function` in a new machine, with the fuel budget for one step of a server.
pub(crate) fn run(
    program: &CheckedProgram,
    function: FunctionId,
    arguments: Vec<Value>,
    host: &mut dyn Host,
) -> MachineOutcome {
    run_with(Fuel::full(), program, function, arguments, host)
}

/// Like [`run`], but with the given amount of fuel.
pub(crate) fn run_with(
    fuel: Fuel,
    program: &CheckedProgram,
    function: FunctionId,
    arguments: Vec<Value>,
    host: &mut dyn Host,
) -> MachineOutcome {
    let mut machine = Machine {
        program,
        host,
        fuel,
        depth: 0,
        stack: arguments,
        frame: StackFrame { start: 0, id: 0 },
        is_running: Vec::new(),
        break_value: Value::UNIT,
        temporaries: Vec::new(),
        addresses: Vec::new(),
        closures: Vec::new(),
        iterators: Vec::new(),
        last_own_line: None,
        costliest_loop: LoopCost {
            at: SourcePosition::HIDDEN,
            fuel: 0,
        },
        host_calls: 0,
        calling_line: SourcePosition::HIDDEN.line,
        visits: Vec::new(),
    };
    let result = machine.call(function, 0);
    machine.finish(result)
}

/// The state of a running program.
struct Machine<'a> {
    program: &'a CheckedProgram,
    host: &'a mut dyn Host,
    fuel: Fuel,
    /// The current nesting of expressions and calls.
    depth: u32,
    /// The variables of all running functions.
    stack: Vec<Value>,
    /// The frame of the current function.
    frame: StackFrame,
    /// For each frame created so far, whether it is still on the stack. This detects references to dead variables.
    is_running: Vec<bool>,
    /// The value of the `break` or `return` that is currently propagating as an [`Exit::Break`].
    break_value: Value,
    /// The values that are borrowed with `&mut` without being in a variable.
    temporaries: Vec<Value>,

    // A `Value::Handle` is an index into one of these three tables. Entries are never freed; the fuel limits their
    // number.
    addresses: Vec<PlaceAddress>,
    closures: Vec<ClosureInstance<'a>>,
    iterators: Vec<IterState>,

    /// The most recently reached line among those that the reader has written.
    last_own_line: Option<u32>,
    /// The reader's loop that has burned the most fuel so far.
    costliest_loop: LoopCost,
    /// The number of calls that the host has answered.
    host_calls: usize,
    /// The line of the most recent call in the reader's file. Calls within the library don't count.
    calling_line: u32,
    visits: Vec<ProbeVisit>,
}

impl Machine<'_> {
    /// Enters one level of recursion, and burns a unit of fuel. The caller decrements `depth` when it is done.
    #[inline]
    fn descend(&mut self) -> TrapResult<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(Trap::limit_exceeded(
                "calls that nest so deeply; does this recursion end?",
            ));
        }
        self.fuel.burn(1)
    }

    fn finish(self, result: TrapResult<Value>) -> MachineOutcome {
        let Self {
            fuel,
            last_own_line,
            costliest_loop,
            visits,
            ..
        } = self;

        // A limit can be hit anywhere, but a loop that has burned more than half of the fuel is the likely cause.
        let is_loop_to_blame = 2 * costliest_loop.fuel > fuel.burned();
        let result = match result {
            Err(trap) if trap.is_limit && is_loop_to_blame => Err(trap.moved_to(costliest_loop.at)),
            result => result,
        };
        let suspect_position = last_own_line.map(|line| {
            if is_loop_to_blame {
                costliest_loop.at
            } else {
                SourcePosition { line, column: 1 }
            }
        });
        MachineOutcome {
            result,
            fuel,
            suspect_position,
            visits,
        }
    }
}

/// The fuel that one execution of a loop has burned, over all of its iterations.
struct LoopCost {
    at: SourcePosition,
    fuel: usize,
}

/// One activation of a function or a closure.
#[derive(Clone, Copy)]
struct StackFrame {
    /// The index of the frame's first variable in [`Machine::stack`].
    start: usize,
    /// The frame's index in [`Machine::is_running`].
    id: usize,
}

/// The ways in which an expression can end without a value.
enum Exit {
    /// A `break`, `continue` or `return` that is on its way to the expression with this label.
    Break(LabelId),
    Trap(Trap),
}

impl From<Trap> for Exit {
    fn from(trap: Trap) -> Self {
        Self::Trap(trap)
    }
}

/// The result of evaluating an expression. Jumps propagate through `?`, like errors.
type Flow<T = Value> = Result<T, Exit>;
