//! The methods of [`Machine`] that match values against patterns, and bind their variables.
//!
//! The type checker only partly checks that patterns are exhaustive. It misses a `let` whose pattern can fail, and a
//! missing case in a nested pattern of a `match`. Those are reported here, at run time, when a value doesn't match.

use super::place::PlaceAddress;
use super::{AddressId, Flow, Machine};
use crate::error::{SourcePosition, Trap};
use crate::program::{Arm, Expr, Pattern};
use crate::value::Value;

impl<'a> Machine<'a> {
    /// Evaluates `value`, and returns whether it matches `pattern`.
    pub(super) fn evaluate_matches(&mut self, value: &'a Expr, pattern: &'a Pattern) -> Flow<bool> {
        let value = self.evaluate(value)?;
        self.try_bind(pattern, &value, None)
    }

    /// Runs `let pattern = value;`.
    pub(super) fn evaluate_let(&mut self, value: &'a Expr, pattern: &'a Pattern, at: SourcePosition) -> Flow {
        if self.evaluate_matches(value, pattern)? {
            return Ok(Value::UNIT);
        }
        Err(Trap::from(at.error("refutable pattern in local binding; use `if let`, or add an `else`")).into())
    }

    /// Returns the body of the first arm that matches.
    pub(super) fn select_arm(&mut self, value: &'a Expr, arms: &'a [Arm], at: SourcePosition) -> Flow<&'a Expr> {
        let value = self.evaluate(value)?;
        for arm in arms {
            for pattern in &arm.alternatives {
                if !self.try_bind(pattern, &value, None)? {
                    continue;
                }
                if let Some(guard) = &arm.guard
                    && !self.evaluate(guard)?.is_true()
                {
                    continue;
                }
                return Ok(&arm.body);
            }
        }
        Err(Trap::from(at.error("non-exhaustive patterns: this `match` has no arm for one of its values")).into())
    }

    /// Returns whether `value` matches, and binds variables along the way. If the value was reached through a `&mut`,
    /// `address` is its address, so that variables can borrow its parts mutably.
    fn try_bind(&mut self, pattern: &'a Pattern, value: &Value, address: Option<AddressId>) -> Flow<bool> {
        self.fuel.burn(1)?;
        match pattern {
            Pattern::Any => {}
            Pattern::Bind(slot) => *self.variable(*slot)? = value.clone(),
            Pattern::BindMut(slot) => {
                let address = address.ok_or_else(|| Trap::not_covered("a `&mut` to the rest of a list"))?;
                *self.variable(*slot)? = Value::Handle(address);
            }
            Pattern::Deref(inner) => {
                let target = self.load(value.handle()?)?.clone();
                return self.try_bind(inner, &target, Some(value.handle()?));
            }
            Pattern::Equal(constant) => return Ok(self.evaluate(constant)?.compare(value, &mut self.fuel)?.is_eq()),
            Pattern::Range(range) => return Ok(range.contains(&value.number()?)),
            Pattern::Data(tag, _) if value.number()? != (*tag).into() => return Ok(false),
            Pattern::Data(tag, fields) => {
                let address = address.map(|owner| self.new_address(PlaceAddress::Variant { owner, tag: *tag }));
                for (index, field) in fields {
                    if !self.try_bind_part(field, value, *index, address)? {
                        return Ok(false);
                    }
                }
            }
            Pattern::List(parts, rest) => return self.try_bind_list(parts, *rest, value, address),
            Pattern::Both(both) => {
                return Ok(self.try_bind(&both[0], value, address)? && self.try_bind(&both[1], value, address)?);
            }
            Pattern::Either(alternatives) => {
                for alternative in alternatives {
                    if self.try_bind(alternative, value, address)? {
                        return Ok(true);
                    }
                }
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Matches the field or item of `value` at `index`. `owner` is the address of `value`, if it has one.
    fn try_bind_part(
        &mut self,
        pattern: &'a Pattern,
        value: &Value,
        index: usize,
        owner: Option<AddressId>,
    ) -> Flow<bool> {
        let address = owner.map(|owner| self.new_address(PlaceAddress::Part { owner, index }));
        self.try_bind(pattern, value.part(index)?, address)
    }

    /// Matches a slice pattern. `rest` is the index of the `..` in `parts`, if there is one.
    fn try_bind_list(
        &mut self,
        parts: &'a [Pattern],
        rest: Option<usize>,
        list: &Value,
        address: Option<AddressId>,
    ) -> Flow<bool> {
        let length = list.parts().len();
        let required = if rest.is_some() { parts.len() - 1 } else { parts.len() };
        if length < required || (length > required && rest.is_none()) {
            return Ok(false);
        }

        for (position, part) in parts.iter().enumerate() {
            let is_match = match rest {
                Some(rest) if position == rest => {
                    self.try_bind(part, &list.slice(rest..rest + length - required)?, None)?
                }
                // The patterns after the `..` line up with the end of the list.
                Some(rest) if position > rest => {
                    self.try_bind_part(part, list, position + length - parts.len(), address)?
                }
                _ => self.try_bind_part(part, list, position, address)?,
            };
            if !is_match {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
