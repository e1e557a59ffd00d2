//! The functions of `library/std.rs` that can't be written in its own language, or would be slow in it.

use alloc::string::{String, ToString};
use core::cmp::Ordering;

use super::Machine;
use super::iterator::{End, Iter};
use crate::error::{Trap, Trapping};
use crate::integer::Arithmetic;
use crate::layout::Layout;
use crate::program::Native;
use crate::value::Value;
use crate::view::{View, shortened};

/// The most characters in the message of a panic.
const MESSAGE_MAX: usize = 300;

impl Machine<'_> {
    /// The arguments that a function doesn't have are `()`.
    pub(super) fn native(&mut self, native: Native, arguments: [Value; 4], layout: &Layout) -> Trapping<Value> {
        let [first, second, third, fourth] = arguments;
        let integer = || if let Layout::Integer(integer) = layout { Ok(*integer) } else { Err(Trap::invalid()) };
        let checked = |operator| -> Trapping<Value> {
            Ok(integer()?.apply(operator, first.number()?, second.number()?).map(Value::Number).into())
        };
        Ok(match native {
            Native::Identity => first,
            Native::Default => layout.default_value(&mut self.fuel)?,
            // The variants of `Ordering` have the tags 0, 1 and 2.
            Native::Cmp => Value::Number(first.compare(&second, &mut self.fuel)? as i128 + 1),
            Native::Panic => return Err(Trap::panic(shortened(first.text()?, MESSAGE_MAX))),
            Native::Display => match first {
                Value::Number(number) => {
                    Value::Text(layout.variant_name(&first).map_or_else(|| number.to_string().into(), Into::into))
                }
                Value::Text(_) => first,
                _ => Value::Text(View::new(&first, layout).display(&mut self.fuel)?.into()),
            },
            Native::Debug | Native::DebugPretty => self.debug(&first, layout, matches!(native, Native::DebugPretty))?,
            Native::Concat => self.concat(first.parts())?,
            Native::Encode => Value::of_bytes(&layout.encode(&first, &mut self.fuel)?),
            Native::Decode => self.decode(&first, layout)?.into(),

            Native::MinValue => Value::Number(integer()?.min()),
            Native::MaxValue => Value::Number(integer()?.max()),
            Native::Fit => integer()?.contains(first.number()?).then_some(first).into(),
            Native::CheckedAdd => checked(Arithmetic::Add)?,
            Native::CheckedSub => checked(Arithmetic::Sub)?,
            Native::CheckedMul => checked(Arithmetic::Mul)?,
            Native::WrappingAdd => Value::Number(integer()?.wrap(first.number()? + second.number()?)),
            Native::WrappingSub => Value::Number(integer()?.wrap(first.number()? - second.number()?)),
            Native::WrappingMul => Value::Number(integer()?.wrap(first.number()?.wrapping_mul(second.number()?))),

            Native::AsBytes => {
                self.fuel.burn(first.text()?.len())?;
                Value::of_bytes(first.text()?.as_bytes())
            }
            Native::Len => first.parts().len().into(),
            Native::Between => first.slice(second.index()?..third.index()?)?,
            Native::Push => {
                let (list, fuel) = self.load_mut(first.handle()?)?;
                list.items_mut(fuel)?.push(second);
                Value::UNIT
            }
            Native::ReplaceBetween => self.splice(first.handle()?, second.index()?, third.index()?, fourth.parts())?,
            Native::SearchKey => self.search(first.parts(), &second)?,

            Native::Iter => self.new_iterator(Iter::Items(first.clone(), 0..first.parts().len())),
            Native::Numbers => self.new_iterator(Iter::Numbers(first.number()?..second.number()? + third.number()?)),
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

    fn debug(&mut self, value: &Value, layout: &Layout, is_pretty: bool) -> Trapping<Value> {
        let value = self.with_targets(value, layout)?;
        Ok(Value::Text(View::new(&value, layout).debug(is_pretty, &mut self.fuel)?.into()))
    }

    fn concat(&mut self, pieces: &[Value]) -> Trapping<Value> {
        let mut text = String::new();
        for piece in pieces {
            self.fuel.burn(piece.text()?.len())?;
            text += piece.text()?;
        }
        Ok(Value::Text(text.into()))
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
    fn search(&mut self, pairs: &[Value], key: &Value) -> Trapping<Value> {
        let (mut start, mut end) = (0_usize, pairs.len());
        while start < end {
            let middle = start.midpoint(end);
            match pairs[middle].part(0)?.compare(key, &mut self.fuel)? {
                Ordering::Less => start = middle + 1,
                Ordering::Greater => end = middle,
                Ordering::Equal => return Ok(Value::pair(middle.into(), true.into())),
            }
        }
        Ok(Value::pair(start.into(), false.into()))
    }
}
