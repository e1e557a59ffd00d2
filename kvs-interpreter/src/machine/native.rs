//! The functions of `library/std` that can't be written in its own language, or would be slow in it.

use alloc::vec::Vec;
use core::cmp::Ordering;

use siphasher::sip::SipHasher13;

use super::iterator::{End, Iter};
use super::{Machine, text};
use crate::error::{Trap, Trapping};
use crate::integer::{Arithmetic, Integer};
use crate::layout::Layout;
use crate::program::{IntegerNative, Native};
use crate::value::Value;
use crate::view::{View, shortened};

/// The most characters in the message of a panic.
const MESSAGE_MAX: usize = 300;

impl Machine<'_> {
    /// The arguments that a function doesn't have are `()`.
    pub(super) fn native(&mut self, native: Native, arguments: [Value; 4], layout: &Layout) -> Trapping<Value> {
        let [first, second, third, fourth] = arguments;
        Ok(match native {
            Native::Identity => first,
            Native::Panic => return Err(Trap::panic(shortened(first.text()?, MESSAGE_MAX))),
            Native::NotCovered => return Err(Trap::not_covered(first.text()?)),
            Native::Encode => Value::of_bytes(&layout.encode(&first, &mut self.fuel)?),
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
            Native::Debug | Native::DebugPretty => self.debug(&first, layout, matches!(native, Native::DebugPretty))?,
            Native::DebugLenient => {
                let value = self.made_plain(&first, layout)?;
                View::new(&value, layout).lenient_text(MESSAGE_MAX / 3).as_str().into()
            }
            Native::HashedBytes => self.hashed_bytes(&first, layout)?,
            Native::SipHash => {
                self.fuel.burn(first.parts().len())?;
                // This is the algorithm of `DefaultHasher`.
                Value::Number(SipHasher13::new().hash(&first.bytes()?).into())
            }

            Native::Integer(native) => match layout {
                Layout::Integer(integer) => integer_native(native, *integer, first.number()?, second.number()?)?,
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
            Native::Shuffled => self.shuffled(first.parts(), second.to()?)?,

            Native::Iter => self.new_iterator(Iter::Items(first.clone(), 0..first.parts().len())),
            Native::Numbers => {
                self.new_iterator(Iter::Numbers(first.number()?..second.number()?.saturating_add(third.number()?)))
            }
            Native::FromFn => self.new_iterator(Iter::FromFn(first.handle()?)),
            Native::Map => self.new_iterator(Iter::Map { inner: first.handle()?, closure: second.handle()? }),
            Native::Filter => self.new_iterator(Iter::Filter { inner: first.handle()?, closure: second.handle()? }),
            Native::Skip => self.new_iterator(Iter::Skip { inner: first.handle()?, count: second.index()? }),
            Native::Rev => self.new_iterator(Iter::Rev(first.handle()?)),
            Native::Zipped => self.new_iterator(Iter::Zip(first.handle()?, second.handle()?)),
            Native::Chained => self.new_iterator(Iter::Chain(first.handle()?, second.handle()?)),
            Native::Next => self.next(self.load(first.handle()?)?.handle()?, End::Front)?.into(),
            Native::NextBack => self.next(self.load(first.handle()?)?.handle()?, End::Back)?.into(),
            Native::Peek => self.peek_item(self.load(first.handle()?)?.handle()?)?,
            Native::Remaining => Value::Number(self.remaining(first.handle()?)?),
            Native::Duplicate => Value::Handle(self.duplicate(first.handle()?)?),
        })
    }

    /// Returns the value with which a list of bytes begins, and the other bytes.
    fn decode(&mut self, list: &Value, layout: &Layout) -> Trapping<Option<Value>> {
        let (length, mut rest) = (list.parts().len(), list.parts().iter());
        let decoded = layout.decode(&mut rest.by_ref().map_while(|byte| byte.to().ok()), &mut self.fuel);
        self.fuel.burn(length - rest.len())?;
        let rest = list.slice(length - rest.len()..length)?;
        Ok(decoded.map(|value| Value::pair(value, rest)))
    }

    /// Replaces a range of the list at an address. Returns the items that were there.
    fn splice(&mut self, address: usize, start: usize, end: usize, new: &[Value]) -> Trapping<Value> {
        let (list, fuel) = self.load_mut(address)?;
        let old = list.slice(start..end)?.parts().to_vec();
        let items = list.items_mut(fuel)?;
        // Moving the later items takes no memory, and little time.
        fuel.burn(old.len() + new.len() + (items.len() - end) / 32)?;
        items.splice(start..end, new.iter().cloned());
        Ok(old.into())
    }

    /// Returns the index at which a key belongs among sorted pairs, and whether it is there.
    fn locate_key(&mut self, pairs: &[Value], key: &Value, layout: &Layout) -> Trapping<Value> {
        let mut start: usize = 0;
        let mut end = pairs.len();
        while start < end {
            let middle = start.midpoint(end);
            match self.compare(key, pairs[middle].part(0)?, layout)?.ok_or_else(Trap::invalid)? {
                Ordering::Greater => start = middle + 1,
                Ordering::Less => end = middle,
                Ordering::Equal => return Ok(Value::pair(middle.into(), true.into())),
            }
        }
        Ok(Value::pair(start.into(), false.into()))
    }

    /// The same for a hash map, whose pairs are sorted by the values of their keys, whatever `Ord` says.
    fn locate_equal_key(&mut self, pairs: &[Value], key: &Value, layout: &Layout) -> Trapping<Value> {
        if layout.is_plain() {
            return self.locate_key(pairs, key, layout);
        }
        for (index, pair) in pairs.iter().enumerate() {
            if self.compare(key, pair.part(0)?, layout)? == Some(Ordering::Equal) {
                return Ok(Value::pair(index.into(), true.into()));
            }
        }
        let place = self.locate_key(pairs, key, &Layout::Opaque)?;
        Ok(Value::pair(place.part(0)?.clone(), false.into()))
    }

    /// Returns the order in which a hash map hands out its pairs. As in a real one, a new key leaves the order of the
    /// others as it is.
    fn shuffled(&mut self, pairs: &[Value], seed: u32) -> Trapping<Value> {
        let mut order: Vec<(u64, usize)> = Vec::new();
        for (index, pair) in pairs.iter().enumerate() {
            order.push((pair.part(0)?.fingerprint(seed, &mut self.fuel)?, index));
        }
        order.sort_unstable();
        Ok(order.into_iter().map(|(_, index)| index.into()).collect::<Vec<Value>>().into())
    }
}

fn integer_native(native: IntegerNative, integer: Integer, left: i128, right: i128) -> Trapping<Value> {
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
        IntegerNative::CountSetBits => Ok(Value::Number((left << (i128::BITS - integer.bits())).count_ones().into())),
        IntegerNative::Fit => Ok(integer.contains(left).then_some(Value::Number(left)).into()),
        IntegerNative::CheckedAdd => checked(Arithmetic::Add),
        IntegerNative::CheckedSub => checked(Arithmetic::Sub),
        IntegerNative::CheckedMul => checked(Arithmetic::Mul),
        IntegerNative::WrappingAdd => wrapped(left.wrapping_add(right)),
        IntegerNative::WrappingSub => wrapped(left.wrapping_sub(right)),
        IntegerNative::WrappingMul => wrapped(left.wrapping_mul(right)),
    }
}
