//! The values of a running program. They don't know their types, and a copy shares its parts until it changes.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;
use core::hash::Hasher;
use core::ops::Range;

use siphasher::sip::SipHasher13;
use strum::Display;

use crate::error::{Trap, Trapping};

/// The discriminant of a variant of an enum. Structs and tuples have 0.
pub(crate) type Tag = i64;

#[derive(Clone, Debug)]
pub(crate) enum Value {
    /// An integer, a character, or the tag of a value without fields, such as `true` or `None`.
    Number(i128),
    Text(Arc<str>),
    /// A struct, a tuple or a variant, with its fields in the order of their declaration.
    Data(Tag, Arc<[Value]>),
    /// A vector, an array or a queue.
    List(Arc<Vec<Value>>),
    /// A part of a list.
    Slice(Arc<Vec<Value>>, Range<usize>),
    /// A `&mut`, a closure or an iterator: its index in a table of the machine. It ends with its step.
    Handle(usize),
}

/// An operator that compares. Its name is that of the method of its trait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Comparison {
    Eq,
    Ne,
    Lt,
    Le,
    Gt,
    Ge,
}

impl Comparison {
    pub(crate) fn sign(self) -> &'static str {
        match self {
            Self::Eq => "==",
            Self::Ne => "!=",
            Self::Lt => "<",
            Self::Le => "<=",
            Self::Gt => ">",
            Self::Ge => ">=",
        }
    }

    pub(crate) fn holds(self, order: Ordering) -> bool {
        match self {
            Self::Eq => order.is_eq(),
            Self::Ne => order.is_ne(),
            Self::Lt => order.is_lt(),
            Self::Le => order.is_le(),
            Self::Gt => order.is_gt(),
            Self::Ge => order.is_ge(),
        }
    }
}

/// The work that a step may still do. One unit pays for an expression, or for copying or comparing one value. So it
/// limits both time and memory.
pub(crate) struct Fuel(usize);

impl Fuel {
    pub(crate) fn new(units: usize) -> Self {
        Self(units)
    }

    /// Returns the fuel of one step: a thousand times what the book's stores usually need.
    pub(crate) fn full() -> Self {
        Self(1_000_000)
    }

    /// Returns enough fuel to compare all values of a step several times.
    pub(crate) fn for_comparing() -> Self {
        Self(5 * Self::full().0)
    }

    pub(crate) fn left(&self) -> usize {
        self.0
    }

    #[inline]
    pub(crate) fn burn(&mut self, units: usize) -> Trapping<()> {
        if units > self.0 {
            return Err(Trap::panic("this step doesn't end, or takes far too long").at_limit());
        }
        self.0 -= units;
        Ok(())
    }
}

impl Value {
    pub(crate) const UNIT: Self = Self::Number(0);
    /// Stands for a value that doesn't exist. Each use of it traps.
    pub(crate) const UNSET: Self = Self::Handle(usize::MAX);

    pub(crate) fn data(tag: Tag, fields: Vec<Self>) -> Self {
        if fields.is_empty() { Self::Number(tag.into()) } else { Self::Data(tag, fields.into()) }
    }

    pub(crate) fn pair(first: Self, second: Self) -> Self {
        Self::Data(0, [first, second].into())
    }

    pub(crate) fn of_bytes(bytes: &[u8]) -> Self {
        Self::List(Arc::new(bytes.iter().map(|&byte| Self::Number(byte.into())).collect()))
    }

    /// Returns an integer, or the tag of a variant.
    #[inline]
    pub(crate) fn number(&self) -> Trapping<i128> {
        match self {
            Self::Number(number) => Ok(*number),
            Self::Data(tag, _) => Ok((*tag).into()),
            _ => Err(Trap::invalid()),
        }
    }

    pub(crate) fn to<T: TryFrom<i128>>(&self) -> Trapping<T> {
        T::try_from(self.number()?).map_err(|_| Trap::invalid())
    }

    /// Returns a `usize`. One that this platform can't hold is beyond the end of any list.
    pub(crate) fn index(&self) -> Trapping<usize> {
        Ok(usize::try_from(self.number()?).unwrap_or(usize::MAX))
    }

    pub(crate) fn char(&self) -> Trapping<char> {
        char::from_u32(self.to()?).ok_or_else(Trap::invalid)
    }

    /// Returns the bytes of a list.
    pub(crate) fn bytes(&self) -> Trapping<Vec<u8>> {
        self.parts().iter().map(Self::to).collect()
    }

    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Self::Number(1))
    }

    pub(crate) fn text(&self) -> Trapping<&str> {
        if let Self::Text(text) = self { Ok(text) } else { Err(Trap::invalid()) }
    }

    #[inline]
    pub(crate) fn handle(&self) -> Trapping<usize> {
        if let Self::Handle(handle) = self { Ok(*handle) } else { Err(Trap::invalid()) }
    }

    /// Returns the content of an `Option`.
    pub(crate) fn some(&self) -> Option<Self> {
        self.parts().first().cloned()
    }

    /// Returns the fields of data, or the items of a list.
    #[inline]
    pub(crate) fn parts(&self) -> &[Self] {
        match self {
            Self::Data(_, fields) => fields,
            Self::List(items) => items,
            Self::Slice(items, range) => &items[range.clone()],
            Self::Number(_) | Self::Text(_) | Self::Handle(_) => &[],
        }
    }

    /// Returns the number of its parts, or of the bytes of a text.
    #[inline]
    pub(crate) fn len(&self) -> usize {
        if let Self::Text(text) = self { text.len() } else { self.parts().len() }
    }

    #[inline]
    pub(crate) fn part(&self, index: usize) -> Trapping<&Self> {
        self.parts().get(index).ok_or_else(Trap::invalid)
    }

    pub(crate) fn part_mut(&mut self, index: usize, fuel: &mut Fuel) -> Trapping<&mut Self> {
        let parts = match self {
            Self::Data(_, fields) => {
                fuel.burn(fields.len())?;
                Arc::make_mut(fields)
            }
            list => list.items_mut(fuel)?,
        };
        parts.get_mut(index).ok_or_else(Trap::invalid)
    }

    /// Returns the items of a list for a change. They are copied if another value shares them.
    pub(crate) fn items_mut(&mut self, fuel: &mut Fuel) -> Trapping<&mut Vec<Self>> {
        if let Self::Slice(_, range) = self {
            fuel.burn(range.len())?;
            *self = self.parts().to_vec().into();
        }
        let Self::List(items) = self else { return Err(Trap::invalid()) };
        if Arc::strong_count(items) > 1 {
            fuel.burn(items.len())?;
        }
        Ok(Arc::make_mut(items))
    }

    pub(crate) fn slice(&self, Range { start, end }: Range<usize>) -> Trapping<Self> {
        let length = self.parts().len();
        if start > end || end > length {
            return Err(Trap::panic(format!("the range {start}..{end} is out of bounds: the length is {length}")));
        }
        match self {
            Self::List(items) => Ok(Self::Slice(items.clone(), start..end)),
            Self::Slice(items, outer) => Ok(Self::Slice(items.clone(), outer.start + start..outer.start + end)),
            _ => Err(Trap::invalid()),
        }
    }

    /// Returns the number of items for which a list keeps memory, beyond its own.
    pub(crate) fn spare_capacity(&self) -> usize {
        if let Self::List(items) | Self::Slice(items, _) = self { items.capacity() - self.parts().len() } else { 0 }
    }

    /// Whether two values of one type are equal. False if the fuel runs out.
    pub(crate) fn equals(&self, other: &Self, fuel: &mut Fuel) -> bool {
        self.compare(other, fuel).is_ok_and(Ordering::is_eq)
    }

    /// Returns a number that is the same for equal values, and otherwise as good as random for each seed.
    pub(crate) fn fingerprint(&self, seed: u32, fuel: &mut Fuel) -> Trapping<u64> {
        let mut hasher = SipHasher13::new_with_keys(seed.into(), 0);
        self.feed(&mut hasher, fuel)?;
        Ok(hasher.finish())
    }

    fn feed(&self, hasher: &mut SipHasher13, fuel: &mut Fuel) -> Trapping<()> {
        fuel.burn(1)?;
        match self {
            Self::Number(_) | Self::Data(..) => hasher.write(&self.number()?.to_le_bytes()),
            Self::Text(text) => {
                fuel.burn(text.len())?;
                hasher.write(text.as_bytes());
            }
            Self::List(_) | Self::Slice(..) | Self::Handle(_) => {}
        }
        self.parts().iter().try_for_each(|part| part.feed(hasher, fuel))
    }

    /// Compares two values of one type, as `#[derive(Ord)]` does.
    pub(crate) fn compare(&self, other: &Self, fuel: &mut Fuel) -> Trapping<Ordering> {
        fuel.burn(1)?;
        match (self, other) {
            (Self::Text(own), Self::Text(theirs)) => fuel.burn(own.len()).map(|()| own.cmp(theirs)),
            (Self::Data(tag, own), Self::Data(same, theirs)) if tag == same => compare_parts(own, theirs, fuel),
            (Self::List(_) | Self::Slice(..), _) => compare_parts(self.parts(), other.parts(), fuel),
            _ => Ok(self.number()?.cmp(&other.number()?)),
        }
    }
}

fn compare_parts(left: &[Value], right: &[Value], fuel: &mut Fuel) -> Trapping<Ordering> {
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
    fn from(sign: char) -> Self {
        Self::Number(u32::from(sign).into())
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
