//! The methods of [`Machine`] that evaluate expressions.
//!
//! [`Machine::evaluate`] is the core of the interpreter. It recurses once per level of the expression tree, so the size
//! of the stack frames in this module determines how deeply an interpreted program can recurse.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter::repeat_n;
use core::mem::replace;

use super::place::checked_index;
use super::{Exit, Flow, LoopCost, Machine};
use crate::error::{SourcePosition, Trap, TrapResult};
use crate::integer::Integer;
use crate::operator::Arithmetic;
use crate::program::Expr;
use crate::value::{Discriminant, Value};

impl<'a> Machine<'a> {
    pub(super) fn evaluate(&mut self, expr: &'a Expr) -> Flow {
        self.descend()?;
        let result = self.evaluate_inner(expr);
        self.depth -= 1;
        result
    }

    fn evaluate_inner(&mut self, expr: &'a Expr) -> Flow {
        Ok(match expr {
            Expr::Constant(value) => value.clone(),
            Expr::Variable(_) | Expr::Field(..) | Expr::Deref(_) if let Some(value) = self.peek_place(expr) => {
                value.clone()
            }
            Expr::Variable(_) => return Err(Trap::invalid().into()),
            Expr::Field(owner, index) => self.evaluate(owner)?.part(*index)?.clone(),
            Expr::Index(operands, at) => {
                let (list, index) = self.evaluate_pair(operands)?;
                // Read the list again, because evaluating the index may have changed it.
                let list = self.peek_place(&operands[0]).unwrap_or(&list);
                list.part(checked_index(list, &index, *at)?)?.clone()
            }
            Expr::Deref(reference) => {
                let address = self.evaluate(reference)?.handle()?;
                self.load(address)?.clone()
            }
            Expr::Borrow(place) => Value::Handle(self.evaluate_place(place)?),
            Expr::Assign(operands) => self.assign(operands)?,
            Expr::Data { tag, fields, base } => self.evaluate_data(*tag, fields, base.as_deref())?,
            Expr::List(items) => self.evaluate_all(items)?.into(),
            Expr::Arithmetic {
                operator,
                operands,
                integer,
                at,
            } => {
                let (left, right) = self.evaluate_pair(operands)?;
                let integer = self.program.integers[*integer];
                apply_arithmetic(integer, *operator, left.number()?, right.number()?, *at)?
            }
            Expr::Cast { operand, integer } => {
                let number = self.evaluate(operand)?.number()?;
                let integer = self.program.integers[*integer];
                Value::Number(integer.wrap(number).ok_or_else(Trap::large_u128)?)
            }
            Expr::Compare {
                comparison,
                operands,
                function,
            } => match self.program.comparisons[*function] {
                Some(function) => self.evaluate_call(function, &operands[..], SourcePosition::HIDDEN)?,
                None => {
                    let (left, right) = self.evaluate_pair(operands)?;
                    comparison.holds(left.compare(&right, &mut self.fuel)?).into()
                }
            },
            Expr::Call { callee, arguments, at } => {
                self.evaluate_call(self.program.callees[*callee], arguments, *at)?
            }
            Expr::Closure(code) => self.new_closure(code)?,
            Expr::CallClosure(closure, arguments) => {
                let closure = self.evaluate(closure)?.handle()?;
                let arguments = self.evaluate_all(arguments)?;
                self.call_closure(closure, &arguments)?
            }
            Expr::Block(statements) => self.evaluate_block(statements)?,
            Expr::If(parts) => {
                let [condition, then, otherwise] = &**parts;
                let is_true = self.evaluate(condition)?.is_true();
                self.evaluate(if is_true { then } else { otherwise })?
            }
            Expr::Matches(value, pattern) => self.evaluate_matches(value, pattern)?.into(),
            Expr::Let(value, pattern, at) => self.evaluate_let(value, pattern, *at)?,
            Expr::Match(value, arms, at) => {
                let body = self.select_arm(value, arms, *at)?;
                self.evaluate(body)?
            }
            Expr::Loop(body, at) => return Err(self.evaluate_loop(body, *at)),
            Expr::Next { iterator, item } => self.next_into(*iterator, *item)?.into(),
            Expr::Labeled(label, body) => match self.evaluate(body) {
                Err(Exit::Break(target)) if target == *label => replace(&mut self.break_value, Value::UNIT),
                result => result?,
            },
            Expr::Break(label, value) => {
                self.break_value = self.evaluate(value)?;
                return Err(Exit::Break(*label));
            }
            Expr::OwnLine(line) => {
                self.last_own_line = Some(*line);
                Value::UNIT
            }
            Expr::Probe(probe, expr) => self.probe_value(*probe, expr)?,
        })
    }

    fn evaluate_pair(&mut self, [left, right]: &'a [Expr; 2]) -> Flow<(Value, Value)> {
        Ok((self.evaluate(left)?, self.evaluate(right)?))
    }

    fn evaluate_all(&mut self, exprs: &'a [Expr]) -> Flow<Vec<Value>> {
        exprs.iter().map(|expr| self.evaluate(expr)).collect()
    }

    fn evaluate_block(&mut self, statements: &'a [Expr]) -> Flow {
        let [first @ .., last] = statements else {
            return Ok(Value::UNIT);
        };
        for statement in first {
            self.evaluate(statement)?;
        }
        self.evaluate(last)
    }

    /// Evaluates `body` repeatedly until it jumps out of the loop or traps. Also keeps track of which loop has used the
    /// most fuel.
    fn evaluate_loop(&mut self, body: &'a Expr, at: SourcePosition) -> Exit {
        let before = self.fuel.left();
        let exit = loop {
            match self.evaluate(body) {
                Ok(_) => {}
                Err(Exit::Trap(trap)) => break trap.or_at(at).into(),
                Err(exit) => break exit,
            }
        };

        // Remember the loop that has used the most fuel, to blame it if the fuel runs out. A loop must use 25% more
        // than the previous record to replace it. Otherwise, an endless inner loop would be blamed on its outer loop,
        // which always uses slightly more.
        let burned = before - self.fuel.left();
        let is_costliest = burned > self.costliest_loop.fuel * 5 / 4;
        if is_costliest && self.program.own_lines.may_blame(at.line) {
            self.costliest_loop = LoopCost { at, fuel: burned };
        }
        exit
    }

    /// Builds a struct, a tuple or an enum variant. Fields that aren't listed come from `base`.
    fn evaluate_data(&mut self, tag: Discriminant, fields: &'a [(usize, Expr)], base: Option<&'a Expr>) -> Flow {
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

        // As in Rust, the listed fields are evaluated before `..base`.
        let values = fields
            .iter()
            .map(|(_, field)| self.evaluate(field))
            .collect::<Flow<Vec<_>>>()?;
        let mut data = self.evaluate(base)?;
        for ((index, _), value) in fields.iter().zip(values) {
            *data.part_mut(*index, &mut self.fuel)? = value;
        }
        Ok(data)
    }
}

/// Applies an arithmetic operator. Traps on overflow and on division by zero, as a debug build does.
fn apply_arithmetic(
    integer: Integer,
    operator: Arithmetic,
    left: i128,
    right: i128,
    at: SourcePosition,
) -> TrapResult<Value> {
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
