//! The values of a running program.
//!
//! A [`Value`] doesn't know its type: `0`, `false`, `None` and `()` all look the same. An accessor such as
//! [`Value::text`] traps if the value has the wrong shape. Clones are cheap, because they share their *parts* (fields
//! or list items) until one of them is mutated. Operations whose cost grows with the size of a value consume [`Fuel`].

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::hash::Hasher;
use core::ops::Range;

use siphasher::sip::SipHasher13;

use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;

/// The type of a *tag*, the number that says which variant an enum value is. Structs and tuples have the tag 0.
pub(crate) type Discriminant = i64;

#[derive(Clone, Debug)]
pub(crate) enum Value {
    /// An integer, a character, or the tag of a value without fields, such as `true` or `None`.
    Number(i128),
    Text(Arc<str>),
    /// A struct, a tuple or a variant, with its fields in the order of their declaration.
    Data(Discriminant, Arc<[Value]>),
    /// A vector, an array or a queue.
    List(Arc<Vec<Value>>),
    /// A range of a list.
    Slice(Arc<Vec<Value>>, Range<usize>),
    /// A `&mut`, a closure or an iterator, as an index into a table of the machine. It is valid only during the current
    /// run.
    Handle(usize),
}

impl Value {
    pub(crate) const UNIT: Self = Self::Number(0);
    /// A placeholder for a missing value. Using it traps.
    pub(crate) const UNSET: Self = Self::Handle(usize::MAX);

    /// Creates a struct, a tuple or an enum variant.
    pub(crate) fn data(tag: Discriminant, fields: Vec<Self>) -> Self {
        if fields.is_empty() {
            Self::Number(tag.into())
        } else {
            Self::Data(tag, fields.into())
        }
    }

    pub(crate) fn pair(first: Self, second: Self) -> Self {
        Self::Data(0, [first, second].into())
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Self {
        Self::List(Arc::new(bytes.iter().map(|&byte| Self::Number(byte.into())).collect()))
    }

    /// Returns an integer, or the tag of a variant.
    #[inline]
    pub(crate) fn number(&self) -> TrapResult<i128> {
        match self {
            Self::Number(number) => Ok(*number),
            Self::Data(tag, _) => Ok((*tag).into()),
            _ => Err(Trap::invalid()),
        }
    }

    /// Converts a number to the integer type `T`.
    pub(crate) fn to<T: TryFrom<i128>>(&self) -> TrapResult<T> {
        T::try_from(self.number()?).map_err(|_| Trap::invalid())
    }

    /// Converts a number to a list index. A number too large for this platform becomes `usize::MAX`, which is out of
    /// bounds.
    pub(crate) fn index(&self) -> TrapResult<usize> {
        Ok(usize::try_from(self.number()?).unwrap_or(usize::MAX))
    }

    pub(crate) fn char(&self) -> TrapResult<char> {
        char::from_u32(self.to()?).ok_or_else(Trap::invalid)
    }

    /// Converts a list of `u8` values to bytes.
    pub(crate) fn bytes(&self) -> TrapResult<Vec<u8>> {
        self.parts().iter().map(Self::to).collect()
    }

    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Self::Number(1))
    }

    pub(crate) fn text(&self) -> TrapResult<&str> {
        if let Self::Text(text) = self {
            Ok(text)
        } else {
            Err(Trap::invalid())
        }
    }

    #[inline]
    pub(crate) fn handle(&self) -> TrapResult<usize> {
        if let Self::Handle(handle) = self {
            Ok(*handle)
        } else {
            Err(Trap::invalid())
        }
    }

    /// Returns the content of an `Option`.
    pub(crate) fn to_option(&self) -> Option<Self> {
        self.parts().first().cloned()
    }

    /// Returns the fields of a struct, tuple or variant, or the items of a list. Other values have no parts.
    #[inline]
    pub(crate) fn parts(&self) -> &[Self] {
        match self {
            Self::Data(_, fields) => fields,
            Self::List(items) => items,
            Self::Slice(items, range) => &items[range.clone()],
            Self::Number(_) | Self::Text(_) | Self::Handle(_) => &[],
        }
    }

    /// Returns the length of a string in bytes, or the number of parts of any other value.
    #[inline]
    pub(crate) fn len(&self) -> usize {
        if let Self::Text(text) = self {
            text.len()
        } else {
            self.parts().len()
        }
    }

    #[inline]
    pub(crate) fn part(&self, index: usize) -> TrapResult<&Self> {
        self.parts().get(index).ok_or_else(Trap::invalid)
    }

    pub(crate) fn part_mut(&mut self, index: usize, fuel: &mut Fuel) -> TrapResult<&mut Self> {
        let parts = match self {
            Self::Data(_, fields) => {
                fuel.burn(fields.len())?;
                Arc::make_mut(fields)
            }
            list => list.items_mut(fuel)?,
        };
        parts.get_mut(index).ok_or_else(Trap::invalid)
    }

    /// Returns the items of a list for mutation. They are copied first if another value shares them.
    pub(crate) fn items_mut(&mut self, fuel: &mut Fuel) -> TrapResult<&mut Vec<Self>> {
        if let Self::Slice(_, range) = self {
            fuel.burn(range.len())?;
            *self = self.parts().to_vec().into();
        }
        let Self::List(items) = self else {
            return Err(Trap::invalid());
        };
        if Arc::strong_count(items) > 1 {
            fuel.burn(items.len())?;
        }
        Ok(Arc::make_mut(items))
    }

    pub(crate) fn slice(&self, Range { start, end }: Range<usize>) -> TrapResult<Self> {
        let length = self.parts().len();
        if start > end || end > length {
            return Err(Trap::panic(format!(
                "the range {start}..{end} is out of bounds: the length is {length}"
            )));
        }
        match self {
            Self::List(items) => Ok(Self::Slice(items.clone(), start..end)),
            Self::Slice(items, outer) => Ok(Self::Slice(items.clone(), outer.start + start..outer.start + end)),
            _ => Err(Trap::invalid()),
        }
    }

    /// Returns the unused room in the allocation behind a list, in items. For a slice, this includes the items of the
    /// list that lie outside of its range.
    pub(crate) fn spare_capacity(&self) -> usize {
        if let Self::List(items) | Self::Slice(items, _) = self {
            items.capacity() - self.parts().len()
        } else {
            0
        }
    }

    /// Whether two values of the same type are equal. Returns `false` if the fuel runs out.
    pub(crate) fn equals(&self, other: &Self, fuel: &mut Fuel) -> bool {
        self.compare(other, fuel).is_ok_and(Ordering::is_eq)
    }

    /// Returns a hash of the value. Different seeds give unrelated hashes.
    pub(crate) fn fingerprint(&self, seed: u32, fuel: &mut Fuel) -> TrapResult<u64> {
        let mut hasher = SipHasher13::new_with_keys(seed.into(), 0);
        self.hash_into(&mut hasher, fuel)?;
        Ok(hasher.finish())
    }

    fn hash_into(&self, hasher: &mut SipHasher13, fuel: &mut Fuel) -> TrapResult<()> {
        fuel.burn(1)?;
        match self {
            Self::Number(_) | Self::Data(..) => hasher.write(&self.number()?.to_le_bytes()),
            Self::Text(text) => {
                fuel.burn(text.len())?;
                hasher.write(text.as_bytes());
            }
            Self::List(_) | Self::Slice(..) | Self::Handle(_) => {}
        }
        self.parts().iter().try_for_each(|part| part.hash_into(hasher, fuel))
    }

    /// Compares two values of one type, as `#[derive(Ord)]` does.
    pub(crate) fn compare(&self, other: &Self, fuel: &mut Fuel) -> TrapResult<Ordering> {
        fuel.burn(1)?;
        match (self, other) {
            (Self::Text(left), Self::Text(right)) => {
                fuel.burn(left.len())?;
                Ok(left.cmp(right))
            }
            (Self::Data(left_tag, left), Self::Data(right_tag, right)) if left_tag == right_tag => {
                compare_parts(left, right, fuel)
            }
            (Self::List(_) | Self::Slice(..), _) => compare_parts(self.parts(), other.parts(), fuel),
            _ => Ok(self.number()?.cmp(&other.number()?)),
        }
    }
}

fn compare_parts(left: &[Value], right: &[Value], fuel: &mut Fuel) -> TrapResult<Ordering> {
    // Clones share their parts, so an unchanged clone needs no deep comparison.
    if core::ptr::eq(left, right) {
        return Ok(Ordering::Equal);
    }
    for (left, right) in left.iter().zip(right) {
        let order = left.compare(right, fuel)?;
        if order.is_ne() {
            return Ok(order);
        }
    }
    Ok(left.len().cmp(&right.len()))
}

impl From<bool> for Value {
    fn from(is_true: bool) -> Self {
        Self::Number(is_true.into())
    }
}

impl From<usize> for Value {
    fn from(number: usize) -> Self {
        Self::Number(number as i128)
    }
}

impl From<char> for Value {
    fn from(character: char) -> Self {
        Self::Number(u32::from(character).into())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

/// The variants of the library's `Ordering` have the tags 0, 1 and 2.
impl From<Ordering> for Value {
    fn from(order: Ordering) -> Self {
        Self::Number(order as i128 + 1)
    }
}

impl From<Option<Self>> for Value {
    fn from(option: Option<Self>) -> Self {
        match option {
            None => Self::Number(0),
            Some(value) => Self::Data(1, [value].into()),
        }
    }
}

impl From<Vec<Self>> for Value {
    fn from(items: Vec<Self>) -> Self {
        Self::List(items.into())
    }
}
