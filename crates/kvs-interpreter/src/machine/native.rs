//! The methods of [`Machine`] that implement the built-in functions of the interpreter's standard library.
//!
//! Most of `library/std` is written in Rust and interpreted. The functions here are built in because interpreted code
//! can't express them, or would be too slow. The library declares each of them without a body, and that declaration
//! shows what the arguments mean.
//!
//! A map is represented as a sorted list of `(key, value)` pairs.

use alloc::vec::Vec;
use core::cmp::Ordering;

use siphasher::sip::SipHasher13;

use super::iterator::{IterEnd, IterState};
use super::{AddressId, IteratorId, Machine, text};
use crate::builtin::{IntegerNative, Native};
use crate::error::{Trap, TrapResult};
use crate::integer::Integer;
use crate::layout::Layout;
use crate::operator::Arithmetic;
use crate::value::Value;
use crate::view::{DebugStyle, View, shortened};

/// The maximum number of arguments of a built-in function.
pub(super) const ARGUMENTS_MAX: usize = 4;
/// The number of characters to which a panic message is shortened.
const MESSAGE_MAX: usize = 300;
/// The maximum length of a value in a panic message, which leaves room for both sides of an `assert_eq!`.
const QUOTED_VALUE_MAX: usize = MESSAGE_MAX / 3;
/// Shifting this many items within a list costs one unit of fuel. Shifting is cheap, and takes no memory.
const SHIFTED_ITEMS_PER_FUEL: usize = 32;

impl Machine<'_> {
    /// Calls a built-in function. `arguments` is padded with `()`, and `layout` describes the last type argument.
    pub(super) fn call_native(
        &mut self,
        native: Native,
        arguments: [Value; ARGUMENTS_MAX],
        layout: &Layout,
    ) -> TrapResult<Value> {
        let [first, second, third, fourth] = arguments;
        Ok(match native {
            Native::Identity => first,
            Native::Panic => return Err(Trap::panic(shortened(first.text()?, MESSAGE_MAX))),
            Native::NotCovered => return Err(Trap::not_covered(first.text()?)),
            Native::Encode => Value::from_bytes(&layout.encode(&first, &mut self.fuel)?),
            Native::Decode => self.decode(&first, layout)?.into(),
            Native::LengthOf => match layout {
                Layout::List(_, Some(length)) => Value::Number((*length).into()),
                _ => return Err(Trap::not_covered("an array whose length isn't written anywhere")),
            },

            Native::Default => self.default_value(layout)?,
            Native::Eq => (self.compare(&first, &second, layout)? == Some(Ordering::Equal)).into(),
            Native::PartialCmp => self.compare(&first, &second, layout)?.map(Value::from).into(),
            Native::Cmp => self.compare(&first, &second, layout)?.ok_or_else(Trap::invalid)?.into(),
            Native::Display => self.display(&first, layout)?,
            Native::Debug => self.debug(&first, layout, DebugStyle::OneLine)?,
            Native::DebugPretty => self.debug(&first, layout, DebugStyle::Pretty)?,
            Native::DebugLenient => {
                let value = self.resolve_value(&first, layout)?;
                View::new(&value, layout).lenient_text(QUOTED_VALUE_MAX).as_str().into()
            }
            Native::HashedBytes => self.hashed_bytes(&first, layout)?,
            Native::SipHash => {
                self.fuel.burn(first.parts().len())?;
                // This is the algorithm of `DefaultHasher`.
                Value::Number(SipHasher13::new().hash(&first.bytes()?).into())
            }

            Native::Integer(native) => match layout {
                Layout::Integer(integer) => call_integer_native(native, *integer, first.number()?, second.number()?)?,
                _ => return Err(Trap::invalid()),
            },
            Native::Text(native) => text::call(native, [&first, &second, &third], &mut self.fuel)?,

            Native::Len => first.len().into(),
            Native::Between => first.slice(second.index()?..third.index()?)?,
            Native::Push => {
                let (list, fuel) = self.load_mut(first.handle()?)?;
                list.items_mut(fuel)?.push(second);
                Value::UNIT
            }
            Native::ReplaceBetween => self.splice(first.handle()?, second.index()?, third.index()?, fourth.parts())?,
            Native::Locate => self.locate_key(first.part(0)?.parts(), &second, layout)?,
            Native::LocateEqual => self.locate_equal_key(first.part(0)?.parts(), &second, layout)?,
            Native::Shuffled => self.hash_order(first.parts(), second.to()?)?,

            Native::Iter => self.new_iterator(IterState::Items(first.clone(), 0..first.parts().len())),
            Native::Numbers => {
                let is_inclusive = third.is_true();
                let end = second.number()?.saturating_add(is_inclusive.into());
                self.new_iterator(IterState::Numbers(first.number()?..end))
            }
            Native::FromFn => self.new_iterator(IterState::FromFn(first.handle()?)),
            Native::Map => self.new_iterator(IterState::Map {
                inner: first.handle()?,
                closure: second.handle()?,
            }),
            Native::Filter => self.new_iterator(IterState::Filter {
                inner: first.handle()?,
                closure: second.handle()?,
            }),
            Native::Skip => self.new_iterator(IterState::Skip {
                inner: first.handle()?,
                count: second.index()?,
            }),
            Native::Rev => self.new_iterator(IterState::Rev(first.handle()?)),
            Native::Zipped => self.new_iterator(IterState::Zip(first.handle()?, second.handle()?)),
            Native::Chained => self.new_iterator(IterState::Chain(first.handle()?, second.handle()?)),
            Native::Next => self.next(self.borrowed_iterator(&first)?, IterEnd::Front)?.into(),
            Native::NextBack => self.next(self.borrowed_iterator(&first)?, IterEnd::Back)?.into(),
            Native::Peek => self.peek_item(self.borrowed_iterator(&first)?)?,
            Native::Remaining => Value::Number(self.remaining(first.handle()?)?),
            Native::Duplicate => Value::Handle(self.duplicate(first.handle()?)?),
        })
    }

    /// Returns the iterator that a `&mut` points to.
    fn borrowed_iterator(&self, reference: &Value) -> TrapResult<IteratorId> {
        self.load(reference.handle()?)?.handle()
    }

    /// Decodes a value from the start of a list of bytes. Returns a pair of the value and the remaining bytes.
    fn decode(&mut self, list: &Value, layout: &Layout) -> TrapResult<Option<Value>> {
        let length = list.parts().len();
        let mut rest = list.parts().iter();
        let decoded = layout.decode(&mut rest.by_ref().map_while(|byte| byte.to().ok()), &mut self.fuel);
        let consumed = length - rest.len();
        self.fuel.burn(consumed)?;
        let rest = list.slice(consumed..length)?;
        Ok(decoded.map(|value| Value::pair(value, rest)))
    }

    /// Replaces a range of the list at an address. Returns the items that were there.
    fn splice(&mut self, address: AddressId, start: usize, end: usize, new: &[Value]) -> TrapResult<Value> {
        let (list, fuel) = self.load_mut(address)?;
        let old = list.slice(start..end)?.parts().to_vec();
        let items = list.items_mut(fuel)?;
        let shifted = items.len() - end;
        fuel.burn(old.len() + new.len() + shifted / SHIFTED_ITEMS_PER_FUEL)?;
        items.splice(start..end, new.iter().cloned());
        Ok(old.into())
    }

    /// Binary-searches sorted `(key, value)` pairs. Returns a pair of the index at which `key` belongs, and whether it
    /// is already there.
    fn locate_key(&mut self, pairs: &[Value], key: &Value, layout: &Layout) -> TrapResult<Value> {
        let mut start: usize = 0;
        let mut end = pairs.len();
        while start < end {
            let middle = start.midpoint(end);
            match self
                .compare(key, pairs[middle].part(0)?, layout)?
                .ok_or_else(Trap::invalid)?
            {
                Ordering::Greater => start = middle + 1,
                Ordering::Less => end = middle,
                Ordering::Equal => return Ok(Value::pair(middle.into(), true.into())),
            }
        }
        Ok(Value::pair(start.into(), false.into()))
    }

    /// Like [`Self::locate_key`], but for a hash map, whose keys needn't implement `Ord`. They are kept in the order
    /// that `#[derive(Ord)]` would give them.
    fn locate_equal_key(&mut self, pairs: &[Value], key: &Value, layout: &Layout) -> TrapResult<Value> {
        if layout.is_plain() {
            return self.locate_key(pairs, key, layout);
        }

        // A handwritten `PartialEq` can consider keys equal that aren't sorted next to each other, so try every key.
        for (index, pair) in pairs.iter().enumerate() {
            if self.compare(key, pair.part(0)?, layout)? == Some(Ordering::Equal) {
                return Ok(Value::pair(index.into(), true.into()));
            }
        }

        // The key isn't in the map. Find where to insert it, passing `Layout::Opaque` so that the search compares the
        // raw values and ignores the handwritten `impl`.
        let place = self.locate_key(pairs, key, &Layout::Opaque)?;
        Ok(Value::pair(place.part(0)?.clone(), false.into()))
    }

    /// Returns the indexes of a hash map's pairs in iteration order. They are sorted by the hashes of the keys, so
    /// inserting a key doesn't reorder the others.
    fn hash_order(&mut self, pairs: &[Value], seed: u32) -> TrapResult<Value> {
        let mut order: Vec<(u64, usize)> = Vec::new();
        for (index, pair) in pairs.iter().enumerate() {
            order.push((pair.part(0)?.fingerprint(seed, &mut self.fuel)?, index));
        }
        order.sort_unstable();
        Ok(order
            .into_iter()
            .map(|(_, index)| index.into())
            .collect::<Vec<Value>>()
            .into())
    }
}

/// Calls a built-in function of an integer type, such as `checked_add`. If the function takes fewer than two operands,
/// the unused ones are 0.
fn call_integer_native(native: IntegerNative, integer: Integer, left: i128, right: i128) -> TrapResult<Value> {
    let checked = |operator| match integer.apply(operator, left, right) {
        None if integer.may_be_too_large(operator) => Err(Trap::large_u128()),
        result => Ok(result.map(Value::Number).into()),
    };
    let wrapped = |number| integer.wrap(number).map(Value::Number).ok_or_else(Trap::large_u128);
    match native {
        IntegerNative::MinValue => Ok(Value::Number(integer.min())),
        IntegerNative::MaxValue if integer == Integer::U128 => Err(Trap::large_u128()),
        IntegerNative::MaxValue => Ok(Value::Number(integer.max())),
        IntegerNative::WidthOf => Ok(Value::Number(integer.bits().into())),
        // Shift out the high bits of the `i128` that the actual type doesn't have. They are all set in a negative
        // number, and must not be counted.
        IntegerNative::CountSetBits => Ok(Value::Number(
            (left << (i128::BITS - integer.bits())).count_ones().into(),
        )),
        IntegerNative::Fit => Ok(integer.contains(left).then_some(Value::Number(left)).into()),
        IntegerNative::CheckedAdd => checked(Arithmetic::Add),
        IntegerNative::CheckedSub => checked(Arithmetic::Sub),
        IntegerNative::CheckedMul => checked(Arithmetic::Mul),
        IntegerNative::WrappingAdd => wrapped(left.wrapping_add(right)),
        IntegerNative::WrappingSub => wrapped(left.wrapping_sub(right)),
        IntegerNative::WrappingMul => wrapped(left.wrapping_mul(right)),
    }
}
