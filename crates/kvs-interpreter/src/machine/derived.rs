//! Built-in implementations of `Default`, the comparison traits, `Debug`, `Display` and `Hash`.
//!
//! The interpreter doesn't generate code for `#[derive]`. Instead, these methods of [`Machine`] walk a value along with
//! the [`Layout`] of its type. Where a part of the value has a handwritten `impl` of the trait, the layout is a
//! [`Layout::Override`], and that `impl` is called.

use alloc::string::ToString;
use alloc::vec::Vec;
use core::cmp::Ordering;

use super::Machine;
use crate::error::{Trap, TrapResult};
use crate::integer::Integer;
use crate::layout::Layout;
use crate::value::Value;
use crate::view::{DebugStyle, View};

/// The byte that `Hash` writes after a string. It never occurs in UTF-8.
const END_OF_TEXT: u8 = 0xFF;

impl Machine<'_> {
    /// Runs `visit` one level deeper in a walk over a value's fields or items. This counts toward the depth limit,
    /// because a handwritten `impl` may recurse.
    fn nested<T>(&mut self, visit: impl FnOnce(&mut Self) -> TrapResult<T>) -> TrapResult<T> {
        self.descend()?;
        let result = visit(self);
        self.depth -= 1;
        result
    }

    pub(super) fn default_value(&mut self, layout: &Layout) -> TrapResult<Value> {
        let variant = match layout {
            Layout::Integer(_) | Layout::Char => return Ok(Value::Number(0)),
            Layout::Text => return Ok("".into()),
            Layout::List(..) => return Ok(Vec::new().into()),
            Layout::Override(function) => return self.call_with_values(*function, &[]),
            Layout::Struct(variant) => variant,
            Layout::Enum(variants) => variants
                .iter()
                .find(|variant| variant.is_default)
                .ok_or_else(Trap::invalid)?,
            Layout::Mutable(_) | Layout::Opaque => return Err(Trap::invalid()),
        };
        let fields = variant
            .fields
            .iter()
            .map(|field| self.nested(|machine| machine.default_value(&field.layout)));
        Ok(Value::data(variant.tag, fields.collect::<TrapResult<_>>()?))
    }

    /// Compares two values field by field, or item by item. When this implements `PartialEq`, any result other than
    /// `Equal` just means that they differ.
    pub(super) fn compare(&mut self, left: &Value, right: &Value, layout: &Layout) -> TrapResult<Option<Ordering>> {
        match layout {
            Layout::Integer(_) | Layout::Char | Layout::Text | Layout::Opaque => {
                left.compare(right, &mut self.fuel).map(Some)
            }
            Layout::Override(function) => match self.call_with_values(*function, &[left, right])?.to_option() {
                // Convert the interpreted `Ordering` to a real one by comparing its tag with the tag of `Equal`. This
                // works because the tags increase from `Less` to `Greater`.
                Some(order) => Ok(Some(order.number()?.cmp(&Value::from(Ordering::Equal).number()?))),
                None => Ok(None),
            },
            Layout::Mutable(target) => {
                let left = self.load(left.handle()?)?.clone();
                let right = self.load(right.handle()?)?.clone();
                self.nested(|machine| machine.compare(&left, &right, target))
            }
            Layout::List(item, _) => self.compare_parts(left, right, &mut core::iter::repeat(&**item)),
            Layout::Struct(_) | Layout::Enum(_) => match left.number()?.cmp(&right.number()?) {
                Ordering::Equal => {
                    let variant = layout.variant_of(left).ok_or_else(Trap::invalid)?;
                    self.compare_parts(left, right, &mut variant.fields.iter().map(|field| &field.layout))
                }
                order => Ok(Some(order)),
            },
        }
    }

    /// Compares the fields or items of two values lexicographically.
    fn compare_parts(
        &mut self,
        left: &Value,
        right: &Value,
        layouts: &mut dyn Iterator<Item = &Layout>,
    ) -> TrapResult<Option<Ordering>> {
        for ((left, right), layout) in left.parts().iter().zip(right.parts()).zip(layouts) {
            let order = self.nested(|machine| machine.compare(left, right, layout))?;
            if order != Some(Ordering::Equal) {
                return Ok(order);
            }
        }
        Ok(Some(left.parts().len().cmp(&right.parts().len())))
    }

    /// Returns a copy of `value` that can be read without the machine. Each `&mut` is replaced by its target, and each
    /// part with a handwritten `impl` by the output of that `impl`, such as its `Debug` string.
    pub(super) fn resolve_value(&mut self, value: &Value, layout: &Layout) -> TrapResult<Value> {
        if layout.is_plain() {
            return Ok(value.clone());
        }

        match layout {
            Layout::Mutable(target) => {
                let target_value = self.load(value.handle()?)?.clone();
                self.resolve_part(&target_value, target)
            }
            Layout::Override(function) => self.call_with_values(*function, &[value]),
            Layout::List(layout, _) => {
                let items = value.parts().iter().map(|item| self.resolve_part(item, layout));
                Ok(items.collect::<TrapResult<Vec<_>>>()?.into())
            }
            _ => {
                let variant = layout.variant_of(value).ok_or_else(Trap::invalid)?;
                let fields = variant
                    .fields
                    .iter()
                    .map(|field| self.resolve_part(value.part(field.index)?, &field.layout));
                Ok(Value::data(variant.tag, fields.collect::<TrapResult<_>>()?))
            }
        }
    }

    fn resolve_part(&mut self, part: &Value, layout: &Layout) -> TrapResult<Value> {
        self.nested(|machine| machine.resolve_value(part, layout))
    }

    pub(super) fn debug(&mut self, value: &Value, layout: &Layout, style: DebugStyle) -> TrapResult<Value> {
        let value = self.resolve_value(value, layout)?;
        Ok(View::new(&value, layout).debug(style, &mut self.fuel)?.as_str().into())
    }

    pub(super) fn display(&mut self, value: &Value, layout: &Layout) -> TrapResult<Value> {
        let value = self.resolve_value(value, layout)?;
        let view = View::new(&value, layout);
        let text = match (&value, view.layout) {
            (Value::Text(_), _) => return Ok(value),
            (_, Layout::Char) => value.char()?.to_string(),
            (Value::Number(number), Layout::Integer(_)) => number.to_string(),
            (_, Layout::Enum(_)) if view.is_bool() => view.name().into(),
            _ => view.display(&mut self.fuel)?,
        };
        Ok(text.as_str().into())
    }

    /// Returns the bytes that `Hash` gives to a hasher on a little-endian machine.
    pub(super) fn hashed_bytes(&mut self, value: &Value, layout: &Layout) -> TrapResult<Value> {
        let value = self.resolve_value(value, layout)?;
        let mut bytes = Vec::new();
        self.write_hashed(View::new(&value, layout), &mut bytes)?;
        Ok(Value::from_bytes(&bytes))
    }

    fn write_hashed(&mut self, view: View<'_>, bytes: &mut Vec<u8>) -> TrapResult<()> {
        let before = bytes.len();
        let mut write =
            |integer: Integer, number: i128| bytes.extend(&number.to_le_bytes()[..integer.bits() as usize / 8]);
        match view.layout {
            Layout::Integer(integer) => write(*integer, view.value.number()?),
            Layout::Char => write(Integer::U32, view.value.number()?),
            Layout::List(..) => write(Integer::Usize, view.len() as i128),
            Layout::Enum(_) if view.is_bool() => write(Integer::U8, view.value.number()?),
            Layout::Enum(variants) if variants.len() > 1 => write(Integer::Isize, view.value.number()?),
            Layout::Text => bytes.extend(view.value.text()?.bytes().chain([END_OF_TEXT])),
            Layout::Override(_) => bytes.extend(view.value.bytes()?),
            _ => {}
        }
        self.fuel.burn(1 + bytes.len() - before)?;

        // A handwritten `impl Hash` has already hashed the whole value, so don't descend into its fields.
        if matches!(view.layout, Layout::Override(_)) {
            return Ok(());
        }
        view.parts().try_for_each(|part| self.write_hashed(part, bytes))
    }
}
