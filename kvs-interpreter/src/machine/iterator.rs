//! Lazy iterators. The library builds all other adapters from these.

use core::ops::Range;

use super::Machine;
use crate::error::{Trap, Trapping};
use crate::program::Slot;
use crate::value::Value;

/// An iterator. It names the iterators and closures that it uses by their handles.
#[derive(Clone)]
pub(super) enum Iter {
    /// A list, and the indexes that are left.
    Items(Value, Range<usize>),
    Numbers(Range<i128>),
    FromFn(usize),
    Map {
        inner: usize,
        closure: usize,
    },
    Filter {
        inner: usize,
        closure: usize,
    },
    Skip {
        inner: usize,
        count: usize,
    },
    /// An iterator whose next item is taken already. `item` is that `Option`.
    Peeked {
        inner: usize,
        item: Value,
    },
    Rev(usize),
    Zip(usize, usize),
    Chain(usize, usize),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Front,
    Back,
}

impl End {
    fn take<I: DoubleEndedIterator>(self, items: &mut I) -> Option<I::Item> {
        if self == Self::Front { items.next() } else { items.next_back() }
    }
}

impl Machine<'_> {
    pub(super) fn new_iterator(&mut self, iterator: Iter) -> Value {
        self.iterators.push(iterator);
        Value::Handle(self.iterators.len() - 1)
    }

    fn iterator(&mut self, handle: usize) -> Trapping<&mut Iter> {
        self.iterators.get_mut(handle).ok_or_else(Trap::invalid)
    }

    pub(super) fn next_into(&mut self, iterator: Slot, item: Slot) -> Trapping<bool> {
        let handle = self.variable(iterator)?.handle()?;
        let Some(value) = self.next(handle, End::Front)? else { return Ok(false) };
        *self.variable(item)? = value;
        Ok(true)
    }

    pub(super) fn next(&mut self, handle: usize, end: End) -> Trapping<Option<Value>> {
        self.descend()?;
        let item = match *self.iterator(handle)? {
            Iter::Items(ref list, ref mut indexes) => end.take(indexes).map(|index| list.parts()[index].clone()),
            Iter::Numbers(ref mut numbers) => end.take(numbers).map(Value::Number),
            Iter::FromFn(closure) if end == End::Front => self.call_closure(closure, &[])?.some(),
            Iter::FromFn(_) => return Err(Trap::not_covered("going backwards over this iterator: `collect` it first")),
            Iter::Map { inner, closure } => match self.next(inner, end)? {
                Some(item) => Some(self.call_closure(closure, &[item])?),
                None => None,
            },
            Iter::Filter { inner, closure } => loop {
                match self.next(inner, end)? {
                    Some(item) if !self.call_closure(closure, core::slice::from_ref(&item))?.is_true() => {}
                    item => break item,
                }
            },
            Iter::Skip { inner, ref mut count } if end == End::Front => {
                let count = core::mem::take(count);
                if self.discard(inner, count as i128, end)? { self.next(inner, end)? } else { None }
            }
            Iter::Skip { inner, .. } => {
                if self.remaining(handle)? > 0 {
                    self.next(inner, end)?
                } else {
                    None
                }
            }
            Iter::Peeked { inner, ref item } => {
                let item = item.some();
                self.next_after_peek(handle, inner, item, end)?
            }
            Iter::Rev(inner) => self.next(inner, if end == End::Front { End::Back } else { End::Front })?,
            Iter::Zip(left, right) => self.next_pair(left, right, end)?,
            Iter::Chain(front, back) => {
                let (first, second) = if end == End::Front { (front, back) } else { (back, front) };
                match self.next(first, end)? {
                    None => self.next(second, end)?,
                    item => item,
                }
            }
        };
        self.depth -= 1;
        Ok(item)
    }

    /// Returns the `Option` that the next call of `next` will return.
    pub(super) fn peek_item(&mut self, handle: usize) -> Trapping<Value> {
        let item = Value::from(self.next(handle, End::Front)?);
        let rest = self.iterator(handle)?.clone();
        let inner = self.new_iterator(rest).handle()?;
        *self.iterator(handle)? = Iter::Peeked { inner, item: item.clone() };
        Ok(item)
    }

    fn next_after_peek(
        &mut self,
        handle: usize,
        inner: usize,
        item: Option<Value>,
        end: End,
    ) -> Trapping<Option<Value>> {
        if end == End::Back
            && item.is_some()
            && let Some(last) = self.next(inner, end)?
        {
            return Ok(Some(last));
        }
        *self.iterator(handle)? = self.iterator(inner)?.clone();
        Ok(item)
    }

    fn next_pair(&mut self, left: usize, right: usize, end: End) -> Trapping<Option<Value>> {
        if end == End::Back {
            let surplus = self.remaining(left)? - self.remaining(right)?;
            self.discard(if surplus > 0 { left } else { right }, surplus.abs(), end)?;
        }
        let Some(first) = self.next(left, end)? else { return Ok(None) };
        Ok(self.next(right, end)?.map(|second| Value::pair(first, second)))
    }

    /// Drops some items. Returns whether there were that many.
    fn discard(&mut self, handle: usize, count: i128, end: End) -> Trapping<bool> {
        // The numbers of `enumerate` are too many to count down.
        if let (Iter::Numbers(numbers), End::Back) = (self.iterator(handle)?, end) {
            numbers.end -= count;
            return Ok(numbers.start <= numbers.end);
        }
        for _ in 0..count {
            if self.next(handle, end)?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(super) fn remaining(&mut self, handle: usize) -> Trapping<i128> {
        self.descend()?;
        let count = match *self.iterator(handle)? {
            Iter::Items(_, ref indexes) => indexes.len() as i128,
            Iter::Numbers(ref numbers) => numbers.end.saturating_sub(numbers.start),
            Iter::Map { inner, .. } | Iter::Rev(inner) => self.remaining(inner)?,
            Iter::Skip { inner, count } => self.remaining(inner)? - count as i128,
            Iter::Peeked { inner, ref item } => i128::from(item.some().is_some()) + self.remaining(inner)?,
            Iter::Zip(left, right) => self.remaining(left)?.min(self.remaining(right)?),
            Iter::FromFn(_) | Iter::Filter { .. } | Iter::Chain(..) => {
                return Err(Trap::not_covered("the length of this iterator: `collect` it first"));
            }
        };
        self.depth -= 1;
        Ok(count.max(0))
    }

    pub(super) fn duplicate(&mut self, handle: usize) -> Trapping<usize> {
        self.descend()?;
        let mut copy = self.iterator(handle)?.clone();
        match &mut copy {
            Iter::Items(..) | Iter::Numbers(_) => {}
            Iter::Map { inner, .. }
            | Iter::Filter { inner, .. }
            | Iter::Skip { inner, .. }
            | Iter::Peeked { inner, .. }
            | Iter::Rev(inner) => {
                *inner = self.duplicate(*inner)?;
            }
            Iter::Zip(one, other) | Iter::Chain(one, other) => {
                (*one, *other) = (self.duplicate(*one)?, self.duplicate(*other)?);
            }
            Iter::FromFn(_) => return Err(Trap::not_covered("cloning this iterator: `collect` it first")),
        }
        self.depth -= 1;
        self.new_iterator(copy).handle()
    }
}
