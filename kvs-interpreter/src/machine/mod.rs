//! Runs a [`Program`] by walking its tree. A machine lasts for one step of a server.

mod derived;
mod iterator;
mod native;
mod pattern;
mod probe;
mod text;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter::repeat_n;
use core::mem::replace;

use self::iterator::Iter;
use crate::error::{Position, Trap, Trapping};
use crate::integer::{Arithmetic, Integer};
use crate::layout::Layout;
use crate::program::{Closure, Expr, Function, FunctionId, HostCall, Label, Native, Program, Slot};
use crate::trace::Visit;
use crate::value::{Fuel, Tag, Value};

/// How deeply expressions and calls may nest. This fits into the stack of a browser's worker.
const DEPTH_MAX: u32 = 600;

/// The fuel for a call of the host, which may keep a record of it.
const FUEL_PER_HOST_CALL: usize = 10;

/// The outside of a program.
pub(crate) trait Host {
    fn call(&mut self, call: HostCall, arguments: &[Value], layout: &Arc<Layout>, fuel: &mut Fuel) -> Trapping<Value>;

    /// Learns the line of the text that has made the last call.
    fn called_from(&mut self, _line: u32) {}
}

/// The outside of code that has no `Context`.
#[derive(Default)]
pub(crate) struct NoHost {
    /// It decides the order of hash maps.
    pub(crate) hash_seed: u32,
}

impl Host for NoHost {
    fn call(&mut self, call: HostCall, _: &[Value], _: &Arc<Layout>, _: &mut Fuel) -> Trapping<Value> {
        if call == HostCall::HashSeed { Ok(Value::Number(self.hash_seed.into())) } else { Err(Trap::invalid()) }
    }
}

/// The end of a [`run`].
pub(crate) struct Outcome {
    pub(crate) result: Trapping<Value>,
    /// The fuel that is left.
    pub(crate) fuel: Fuel,
    /// None if no own line has run. Otherwise the own loop that has burned most of the fuel, or the last own line.
    pub(crate) own_place: Option<Position>,
    /// Empty unless the program is traced.
    pub(crate) visits: Vec<Visit>,
}

/// Calls a function with the fuel of one step.
pub(crate) fn run(program: &Program, function: FunctionId, arguments: Vec<Value>, host: &mut dyn Host) -> Outcome {
    run_with(Fuel::full(), program, function, arguments, host)
}

pub(crate) fn run_with(
    fuel: Fuel,
    program: &Program,
    function: FunctionId,
    arguments: Vec<Value>,
    host: &mut dyn Host,
) -> Outcome {
    let fuel_at_start = fuel.left();
    let mut machine = Machine {
        program,
        host,
        fuel,
        depth: 0,
        stack: arguments,
        frame: Frame { start: 0, number: 0 },
        is_running: Vec::new(),
        carried: Value::UNIT,
        temporaries: Vec::new(),
        addresses: Vec::new(),
        closures: Vec::new(),
        iterators: Vec::new(),
        last_own_line: None,
        costliest_loop: (Position::HIDDEN, 0),
        host_calls: 0,
        calling_line: Position::HIDDEN.line,
        visits: Vec::new(),
    };
    let result = machine.call(function, 0);
    let Machine { fuel, last_own_line, costliest_loop: (at, burned), visits, .. } = machine;
    let is_loop_to_blame = 2 * burned > fuel_at_start - fuel.left();
    Outcome {
        result: result.map_err(|trap| if trap.is_limit && is_loop_to_blame { trap.moved_to(at) } else { trap }),
        fuel,
        own_place: last_own_line.map(|line| if is_loop_to_blame { at } else { Position { line, column: 1 } }),
        visits,
    }
}

struct Machine<'a> {
    program: &'a Program,
    host: &'a mut dyn Host,
    fuel: Fuel,
    depth: u32,
    /// The variables of all running functions.
    stack: Vec<Value>,
    /// The variables of the current function.
    frame: Frame,
    /// For each frame so far, whether it is still on the stack.
    is_running: Vec<bool>,
    /// The value of the [`Exit::Break`] that is under way.
    carried: Value,
    /// The values that are borrowed with `&mut` without being in a variable.
    temporaries: Vec<Value>,
    // The tables of `Value::Handle`. They only grow, as far as the fuel lasts.
    addresses: Vec<Address>,
    closures: Vec<Captured<'a>>,
    iterators: Vec<Iter>,
    last_own_line: Option<u32>,
    /// A loop of the reader, and the fuel that it has burned.
    costliest_loop: (Position, usize),
    /// The number of calls that the host has answered.
    host_calls: usize,
    /// The line of the latest call that the text itself has made, and not the library.
    calling_line: u32,
    visits: Vec<Visit>,
}

#[derive(Clone, Copy)]
struct Frame {
    /// The index in `stack` of its first variable.
    start: usize,
    /// Its index in `is_running`.
    number: usize,
}

/// The target of a `&mut`.
///
/// Without a borrow checker, a reference can outlive its variable or its variant. Each use checks that: a write to a
/// place of another type could nest values without end.
#[derive(Clone, Copy)]
enum Address {
    Variable(Frame, Slot),
    Temporary(usize),
    /// A field or an item of the value at another address.
    Part {
        owner: usize,
        index: usize,
    },
    /// The value at another address, as long as it has this tag.
    Variant {
        owner: usize,
        tag: Tag,
    },
}

struct Captured<'a> {
    code: &'a Closure,
    /// The frame in which it was made.
    frame: Frame,
    copies: Vec<Value>,
}

/// The ways in which an expression can end without a value.
enum Exit {
    Break(Label),
    Trap(Trap),
}

impl From<Trap> for Exit {
    fn from(trap: Trap) -> Self {
        Self::Trap(trap)
    }
}

type Flow<T = Value> = Result<T, Exit>;

/// Expressions.
impl<'a> Machine<'a> {
    fn evaluate(&mut self, expr: &'a Expr) -> Flow {
        self.descend()?;
        let result = self.evaluate_inner(expr);
        self.depth -= 1;
        result
    }

    #[inline]
    fn descend(&mut self) -> Trapping<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(Trap::too_much("calls that nest so deeply; does this recursion end?"));
        }
        self.fuel.burn(1)
    }

    fn evaluate_inner(&mut self, expr: &'a Expr) -> Flow {
        Ok(match expr {
            Expr::Constant(value) => value.clone(),
            Expr::Variable(_) | Expr::Field(..) | Expr::Deref(_) if let Some(value) = self.peek(expr) => value.clone(),
            Expr::Variable(_) => return Err(Trap::invalid().into()),
            Expr::Field(owner, index) => self.evaluate(owner)?.part(*index)?.clone(),
            Expr::Index(operands, at) => {
                let (list, index) = self.both(operands)?;
                // The code of the index may have changed the list.
                let list = self.peek(&operands[0]).unwrap_or(&list);
                list.part(checked_index(list, &index, *at)?)?.clone()
            }
            Expr::Deref(reference) => {
                let address = self.evaluate(reference)?.handle()?;
                self.load(address)?.clone()
            }
            Expr::Borrow(place) => Value::Handle(self.address(place)?),
            Expr::Assign(operands) => self.assign(operands)?,
            Expr::Data(tag, fields, base) => self.data(*tag, fields, base.as_deref())?,
            Expr::List(items) => self.all(items)?.into(),
            Expr::Arithmetic { operator, operands, integer, at } => {
                let (left, right) = self.both(operands)?;
                compute(self.program.integers[*integer], *operator, left.number()?, right.number()?, *at)?
            }
            Expr::Cast { operand, integer } => {
                let number = self.evaluate(operand)?.number()?;
                Value::Number(self.program.integers[*integer].wrap(number).ok_or_else(Trap::large_u128)?)
            }
            Expr::Compare { comparison, operands, function } => match self.program.comparisons[*function] {
                Some(function) => self.call_with(function, &operands[..], Position::HIDDEN)?,
                None => {
                    let (left, right) = self.both(operands)?;
                    comparison.holds(left.compare(&right, &mut self.fuel)?).into()
                }
            },
            Expr::Call { callee, arguments, at } => self.call_with(self.program.callees[*callee], arguments, *at)?,
            Expr::Closure(code) => self.capture(code)?,
            Expr::CallClosure(closure, arguments) => {
                let (closure, arguments) = (self.evaluate(closure)?.handle()?, self.all(arguments)?);
                self.call_closure(closure, &arguments)?
            }
            Expr::Block(steps) => self.block(steps)?,
            Expr::If(parts) => {
                let [condition, then, otherwise] = &**parts;
                let is_true = self.evaluate(condition)?.is_true();
                self.evaluate(if is_true { then } else { otherwise })?
            }
            Expr::Matches(value, pattern) => self.test(value, pattern)?.into(),
            Expr::Let(value, pattern, at) => self.destructure(value, pattern, *at)?,
            Expr::Match(value, arms, at) => {
                let body = self.choose(value, arms, *at)?;
                self.evaluate(body)?
            }
            Expr::Loop(body, at) => return Err(self.repeat(body, *at)),
            Expr::Next { iterator, item } => self.next_into(*iterator, *item)?.into(),
            Expr::Labeled(label, body) => match self.evaluate(body) {
                Err(Exit::Break(left)) if left == *label => replace(&mut self.carried, Value::UNIT),
                result => result?,
            },
            Expr::Break(label, value) => {
                self.carried = self.evaluate(value)?;
                return Err(Exit::Break(*label));
            }
            Expr::OwnLine(line) => {
                self.last_own_line = Some(*line);
                Value::UNIT
            }
            Expr::Probe(probe, expr) => self.probe_value(*probe, expr)?,
        })
    }

    fn both(&mut self, [left, right]: &'a [Expr; 2]) -> Flow<(Value, Value)> {
        Ok((self.evaluate(left)?, self.evaluate(right)?))
    }

    fn all(&mut self, exprs: &'a [Expr]) -> Flow<Vec<Value>> {
        exprs.iter().map(|expr| self.evaluate(expr)).collect()
    }

    fn block(&mut self, steps: &'a [Expr]) -> Flow {
        let [first @ .., last] = steps else { return Ok(Value::UNIT) };
        for step in first {
            self.evaluate(step)?;
        }
        self.evaluate(last)
    }

    fn repeat(&mut self, body: &'a Expr, at: Position) -> Exit {
        let before = self.fuel.left();
        let exit = loop {
            match self.evaluate(body) {
                Ok(_) => {}
                Err(Exit::Trap(trap)) => break trap.or_at(at).into(),
                Err(exit) => break exit,
            }
        };
        // A loop around an endless one has burned hardly more than that.
        let burned = before - self.fuel.left();
        if burned > self.costliest_loop.1 * 5 / 4 && self.program.own_lines.may_blame(at.line) {
            self.costliest_loop = (at, burned);
        }
        exit
    }

    fn data(&mut self, tag: Tag, fields: &'a [(usize, Expr)], base: Option<&'a Expr>) -> Flow {
        self.fuel.burn(fields.len())?;
        if fields.is_empty() && base.is_none() {
            return Ok(Value::Number(tag.into()));
        }
        let Some(base) = base else {
            // Filling the shared slice in place saves an allocation.
            let mut shared: Arc<[Value]> = repeat_n(Value::UNIT, fields.len()).collect();
            let parts = Arc::make_mut(&mut shared);
            for (index, field) in fields {
                parts[*index] = self.evaluate(field)?;
            }
            return Ok(Value::Data(tag, shared));
        };
        let values = fields.iter().map(|(_, field)| self.evaluate(field)).collect::<Flow<Vec<_>>>()?;
        let mut data = self.evaluate(base)?;
        for ((index, _), value) in fields.iter().zip(values) {
            *data.part_mut(*index, &mut self.fuel)? = value;
        }
        Ok(data)
    }
}

fn compute(integer: Integer, operator: Arithmetic, left: i128, right: i128, at: Position) -> Trapping<Value> {
    let message = match (integer.apply(operator, left, right), operator) {
        (Some(result), _) => return Ok(Value::Number(result)),
        (None, _) if integer.may_be_too_large(operator) => return Err(Trap::large_u128().or_at(at)),
        (None, Arithmetic::Add) => format!("{left} + {right} overflows `{integer}`"),
        (None, Arithmetic::Sub) => format!("{left} - {right} overflows `{integer}`"),
        (None, _) if right == 0 => "this divides by zero".into(),
        (None, _) => format!("this overflows `{integer}`, with {left} and {right}"),
    };
    Err(Trap::panic(message).or_at(at))
}

fn checked_index(list: &Value, index: &Value, at: Position) -> Trapping<usize> {
    let length = list.parts().len();
    if index.index()? >= length {
        let message = format!("the index {} is out of bounds: the length is {length}", index.number()?);
        return Err(Trap::panic(message).or_at(at));
    }
    index.index()
}

/// Places.
impl<'a> Machine<'a> {
    fn variable(&mut self, slot: Slot) -> Trapping<&mut Value> {
        self.stack.get_mut(self.frame.start + slot).ok_or_else(Trap::invalid)
    }

    /// Reads a path such as `self.saved.term` without copying the values on its way. None for other expressions.
    fn peek(&self, place: &Expr) -> Option<&Value> {
        match place {
            Expr::Variable(slot) => self.stack.get(self.frame.start + slot),
            Expr::Field(owner, index) => self.peek(owner)?.parts().get(*index),
            Expr::Deref(reference) => self.load(self.peek(reference)?.handle().ok()?).ok(),
            _ => None,
        }
    }

    fn address(&mut self, place: &'a Expr) -> Flow<usize> {
        let address = match place {
            Expr::Variable(slot) => Address::Variable(self.frame, *slot),
            Expr::Field(owner, index) => Address::Part { owner: self.address(owner)?, index: *index },
            Expr::Index(operands, at) => {
                let (owner, index) = (self.address(&operands[0])?, self.evaluate(&operands[1])?);
                Address::Part { owner, index: checked_index(self.load(owner)?, &index, *at)? }
            }
            Expr::Deref(reference) => return Ok(self.evaluate(reference)?.handle()?),
            Expr::Probe(probe, place) => return self.probe_place(*probe, place),
            temporary => {
                let value = self.evaluate(temporary)?;
                self.temporaries.push(value);
                Address::Temporary(self.temporaries.len() - 1)
            }
        };
        Ok(self.new_address(address))
    }

    fn new_address(&mut self, address: Address) -> usize {
        self.addresses.push(address);
        self.addresses.len() - 1
    }

    /// Returns the index of a variable in the stack, if its function still runs.
    fn locate(&self, frame: Frame, slot: Slot) -> Trapping<usize> {
        if self.is_running[frame.number] { Ok(frame.start + slot) } else { Err(Trap::invalid()) }
    }

    fn load(&self, address: usize) -> Trapping<&Value> {
        match *self.addresses.get(address).ok_or_else(Trap::invalid)? {
            Address::Variable(frame, slot) => self.stack.get(self.locate(frame, slot)?).ok_or_else(Trap::invalid),
            Address::Temporary(index) => Ok(&self.temporaries[index]),
            Address::Part { owner, index } => self.load(owner)?.part(index),
            Address::Variant { owner, tag } => {
                let value = self.load(owner)?;
                if value.to::<Tag>()? == tag { Ok(value) } else { Err(Trap::invalid()) }
            }
        }
    }

    /// Also returns the fuel, which a change of the value may need.
    fn load_mut(&mut self, address: usize) -> Trapping<(&mut Value, &mut Fuel)> {
        match *self.addresses.get(address).ok_or_else(Trap::invalid)? {
            Address::Variable(frame, slot) => {
                let index = self.locate(frame, slot)?;
                Ok((self.stack.get_mut(index).ok_or_else(Trap::invalid)?, &mut self.fuel))
            }
            Address::Temporary(index) => Ok((&mut self.temporaries[index], &mut self.fuel)),
            Address::Part { owner, index } => {
                let (owner, fuel) = self.load_mut(owner)?;
                Ok((owner.part_mut(index, fuel)?, fuel))
            }
            Address::Variant { owner, tag } => {
                let (value, fuel) = self.load_mut(owner)?;
                if value.to::<Tag>()? == tag { Ok((value, fuel)) } else { Err(Trap::invalid()) }
            }
        }
    }

    fn assign(&mut self, [place, value]: &'a [Expr; 2]) -> Flow {
        let value = self.evaluate(value)?;
        if let Expr::Variable(slot) = place {
            *self.variable(*slot)? = value;
        } else {
            let address = self.address(place)?;
            *self.load_mut(address)?.0 = value;
        }
        Ok(Value::UNIT)
    }
}

/// Calls.
impl<'a> Machine<'a> {
    fn call_with(&mut self, function: FunctionId, arguments: &'a [Expr], at: Position) -> Flow {
        // This is `clone`, the most frequent of all calls.
        if let (Function::Native(Native::Identity, _), [argument]) = (&self.program.functions[function], arguments) {
            return self.evaluate(argument);
        }
        let start = self.stack.len();
        for argument in arguments {
            let value = self.evaluate(argument).inspect_err(|_| self.stack.truncate(start))?;
            self.stack.push(value);
        }
        if at.line != Position::HIDDEN.line {
            self.calling_line = at.line;
        }
        Ok(self.call(function, start).map_err(|trap| self.blame(trap, at))?)
    }

    fn call_with_values(&mut self, function: FunctionId, arguments: &[&Value]) -> Trapping<Value> {
        let start = self.stack.len();
        self.stack.extend(arguments.iter().copied().cloned());
        self.call(function, start)
    }

    /// Moves a trap in code that the reader hasn't written to the reader's call of it.
    fn blame(&self, trap: Trap, caller: Position) -> Trap {
        let own = &self.program.own_lines;
        if own.contains(caller.line) && !own.contains(trap.error.line) {
            trap.moved_to(caller)
        } else {
            trap.or_at(caller)
        }
    }

    /// Calls a function whose arguments are on the stack from `start` on, and removes them.
    fn call(&mut self, function: FunctionId, start: usize) -> Trapping<Value> {
        let result = match &self.program.functions[function] {
            Function::Interpreted { slots, body } => {
                let frame = self.new_frame(start, *slots)?;
                let result = self.enter(frame, body);
                self.is_running[frame.number] = false;
                result
            }
            Function::Native(native, layout) => {
                let mut arguments = [Value::UNIT; 4];
                let given = &mut self.stack[start..];
                arguments[..given.len()].swap_with_slice(given);
                self.native(*native, arguments, layout)
            }
            Function::Host(call, layout) => {
                self.fuel.burn(FUEL_PER_HOST_CALL)?;
                let result = self.host.call(*call, &self.stack[start..], layout, &mut self.fuel);
                self.host.called_from(self.calling_line);
                result.inspect(|_| self.host_calls += 1)
            }
            Function::Broken(error) => Err(error.clone().into()),
        };
        self.stack.truncate(start);
        result
    }

    fn new_frame(&mut self, start: usize, slots: usize) -> Trapping<Frame> {
        const SLOTS_PER_UNIT: usize = 16;
        self.fuel.burn(slots / SLOTS_PER_UNIT)?;
        self.stack.resize(start + slots, Value::UNIT);
        self.is_running.push(true);
        Ok(Frame { start, number: self.is_running.len() - 1 })
    }

    fn enter(&mut self, frame: Frame, body: &'a Expr) -> Trapping<Value> {
        let caller = replace(&mut self.frame, frame);
        let result = self.evaluate(body);
        self.frame = caller;
        match result {
            Ok(value) => Ok(value),
            Err(Exit::Break(_)) => Ok(replace(&mut self.carried, Value::UNIT)),
            Err(Exit::Trap(trap)) => Err(trap),
        }
    }

    fn capture(&mut self, code: &'a Closure) -> Trapping<Value> {
        let mut copies = Vec::new();
        for &slot in code.captures.iter().flatten() {
            copies.push(self.variable(slot)?.clone());
        }
        self.fuel.burn(copies.len())?;
        self.closures.push(Captured { code, frame: self.frame, copies });
        Ok(Value::Handle(self.closures.len() - 1))
    }

    fn call_closure(&mut self, handle: usize, arguments: &[Value]) -> Trapping<Value> {
        let Captured { code, mut frame, .. } = *self.closures.get(handle).ok_or_else(Trap::invalid)?;
        let top = self.stack.len();
        if code.captures.is_some() {
            frame = self.new_frame(top, code.slots)?;
        }
        let first = self.locate(frame, code.first_argument)?;
        self.stack.get_mut(first..first + arguments.len()).ok_or_else(Trap::invalid)?.clone_from_slice(arguments);
        self.swap_copies(handle, frame);
        let result = self.enter(frame, &code.body);
        self.swap_copies(handle, frame);
        if code.captures.is_some() {
            self.is_running[frame.number] = false;
        }
        self.stack.truncate(top);
        result
    }

    /// Moves the variables of a closure into its frame, or back.
    fn swap_copies(&mut self, handle: usize, frame: Frame) {
        let Captured { code, copies, .. } = &mut self.closures[handle];
        for (slot, copy) in code.captures.iter().flatten().zip(copies) {
            core::mem::swap(&mut self.stack[frame.start + slot], copy);
        }
    }
}
