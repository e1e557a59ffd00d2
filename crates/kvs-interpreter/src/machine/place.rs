//! The methods of [`Machine`] that read and write *places*: variables, their fields and items, and targets of `&mut`.
//!
//! Values are copied on write, so a `&mut` can't be a pointer. Instead, it is an index into the machine's table of
//! [`PlaceAddress`]es, each of which describes one step of a path such as `state.log[3]`. Every access follows that
//! path again, starting from the variable.

use super::{AddressId, Flow, Machine, StackFrame};
use crate::error::{SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::program::{Expr, Slot};
use crate::value::{Discriminant, Value};

/// The target of a `&mut`.
///
/// There is no borrow checker, so a reference can outlive its variable, or the enum variant that it points into. Every
/// access checks for this. Otherwise, a write through a stale reference could store a value where another type belongs,
/// and so build arbitrarily deep values.
#[derive(Clone, Copy)]
pub(super) enum PlaceAddress {
    Variable(StackFrame, Slot),
    Temporary(usize),
    /// A field or an item of the value at another address.
    Part {
        owner: AddressId,
        index: usize,
    },
    /// The value at the address `owner`. An access traps if that value is no longer the enum variant `tag`.
    Variant {
        owner: AddressId,
        tag: Discriminant,
    },
}

impl<'a> Machine<'a> {
    pub(super) fn variable(&mut self, slot: Slot) -> TrapResult<&mut Value> {
        self.stack.get_mut(self.frame.start + slot).ok_or_else(Trap::invalid)
    }

    /// Reads a path such as `self.saved.term` without cloning the intermediate values. Returns `None` for other
    /// expressions.
    pub(super) fn peek_place(&self, place: &Expr) -> Option<&Value> {
        match place {
            Expr::Variable(slot) => self.stack.get(self.frame.start + slot),
            Expr::Field(owner, index) => self.peek_place(owner)?.parts().get(*index),
            Expr::Deref(reference) => self.load(self.peek_place(reference)?.handle().ok()?).ok(),
            _ => None,
        }
    }

    /// Evaluates `&mut place`, and returns its index in the table of addresses.
    pub(super) fn evaluate_place(&mut self, place: &'a Expr) -> Flow<AddressId> {
        let address = match place {
            Expr::Variable(slot) => PlaceAddress::Variable(self.frame, *slot),
            Expr::Field(owner, index) => PlaceAddress::Part {
                owner: self.evaluate_place(owner)?,
                index: *index,
            },
            Expr::Index(operands, at) => {
                let owner = self.evaluate_place(&operands[0])?;
                let index = self.evaluate(&operands[1])?;
                PlaceAddress::Part {
                    owner,
                    index: checked_index(self.load(owner)?, &index, *at)?,
                }
            }
            Expr::Deref(reference) => return Ok(self.evaluate(reference)?.handle()?),
            Expr::Probe(probe, place) => return self.probe_place(*probe, place),
            temporary => {
                let value = self.evaluate(temporary)?;
                self.temporaries.push(value);
                PlaceAddress::Temporary(self.temporaries.len() - 1)
            }
        };
        Ok(self.new_address(address))
    }

    pub(super) fn new_address(&mut self, address: PlaceAddress) -> AddressId {
        self.addresses.push(address);
        self.addresses.len() - 1
    }

    /// Returns the index of a variable in the stack. Traps if the variable's function has already returned.
    pub(super) fn stack_index(&self, frame: StackFrame, slot: Slot) -> TrapResult<usize> {
        if self.is_running[frame.id] {
            Ok(frame.start + slot)
        } else {
            Err(Trap::invalid())
        }
    }

    pub(super) fn load(&self, address: AddressId) -> TrapResult<&Value> {
        match *self.addresses.get(address).ok_or_else(Trap::invalid)? {
            PlaceAddress::Variable(frame, slot) => {
                self.stack.get(self.stack_index(frame, slot)?).ok_or_else(Trap::invalid)
            }
            PlaceAddress::Temporary(index) => Ok(&self.temporaries[index]),
            PlaceAddress::Part { owner, index } => self.load(owner)?.part(index),
            PlaceAddress::Variant { owner, tag } => {
                let value = self.load(owner)?;
                if value.to::<Discriminant>()? == tag {
                    Ok(value)
                } else {
                    Err(Trap::invalid())
                }
            }
        }
    }

    /// Returns a mutable reference to the value at `address`. Also returns the machine's fuel, because the caller can't
    /// borrow that while it holds the value.
    pub(super) fn load_mut(&mut self, address: AddressId) -> TrapResult<(&mut Value, &mut Fuel)> {
        match *self.addresses.get(address).ok_or_else(Trap::invalid)? {
            PlaceAddress::Variable(frame, slot) => {
                let index = self.stack_index(frame, slot)?;
                Ok((self.stack.get_mut(index).ok_or_else(Trap::invalid)?, &mut self.fuel))
            }
            PlaceAddress::Temporary(index) => Ok((&mut self.temporaries[index], &mut self.fuel)),
            PlaceAddress::Part { owner, index } => {
                let (owner, fuel) = self.load_mut(owner)?;
                Ok((owner.part_mut(index, fuel)?, fuel))
            }
            PlaceAddress::Variant { owner, tag } => {
                let (value, fuel) = self.load_mut(owner)?;
                if value.to::<Discriminant>()? == tag {
                    Ok((value, fuel))
                } else {
                    Err(Trap::invalid())
                }
            }
        }
    }

    pub(super) fn assign(&mut self, [place, value]: &'a [Expr; 2]) -> Flow {
        let value = self.evaluate(value)?;
        if let Expr::Variable(slot) = place {
            *self.variable(*slot)? = value;
        } else {
            let address = self.evaluate_place(place)?;
            let (target, _) = self.load_mut(address)?;
            *target = value;
        }
        Ok(Value::UNIT)
    }
}

/// Converts `index` to a `usize`. Traps if it is out of bounds for `list`.
pub(super) fn checked_index(list: &Value, index: &Value, at: SourcePosition) -> TrapResult<usize> {
    let length = list.parts().len();
    if index.index()? >= length {
        let message = format!("the index {} is out of bounds: the length is {length}", index.number()?);
        return Err(Trap::panic(message).or_at(at));
    }
    index.index()
}
