//! The built-in lazy iterators, from which the interpreter's library builds all other adapters.
//!
//! The state of each iterator lives in a table of the [`Machine`], and the program only holds a *handle*: an index into
//! that table. An adapter such as `map` refers to its inner iterator and to its closure by their handles, too.

use core::ops::Range;

use super::{ClosureId, IteratorId, Machine};
use crate::error::{Trap, TrapResult};
use crate::program::Slot;
use crate::value::Value;

/// The state of an iterator.
#[derive(Clone)]
pub(super) enum IterState {
    /// An iterator over a list: the list, and the indexes of the items not yet returned.
    Items(Value, Range<usize>),
    Numbers(Range<i128>),
    FromFn(ClosureId),
    Map {
        inner: IteratorId,
        closure: ClosureId,
    },
    Filter {
        inner: IteratorId,
        closure: ClosureId,
    },
    Skip {
        inner: IteratorId,
        count: usize,
    },
    /// An iterator whose next item has already been fetched by `peek`. `item` is `None` if `inner` had ended.
    Peeked {
        inner: IteratorId,
        item: Option<Value>,
    },
    Rev(IteratorId),
    Zip(IteratorId, IteratorId),
    Chain(IteratorId, IteratorId),
}

/// The end of an iterator from which an item is taken.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IterEnd {
    Front,
    Back,
}

impl IterEnd {
    fn opposite(self) -> Self {
        match self {
            Self::Front => Self::Back,
            Self::Back => Self::Front,
        }
    }

    fn take<I: DoubleEndedIterator>(self, items: &mut I) -> Option<I::Item> {
        if self == Self::Front {
            items.next()
        } else {
            items.next_back()
        }
    }
}

impl Machine<'_> {
    pub(super) fn new_iterator(&mut self, iterator: IterState) -> Value {
        self.iterators.push(iterator);
        Value::Handle(self.iterators.len() - 1)
    }

    fn iterator(&mut self, handle: IteratorId) -> TrapResult<&mut IterState> {
        self.iterators.get_mut(handle).ok_or_else(Trap::invalid)
    }

    /// Advances the iterator of a `for` loop, and stores the item in the variable `item`. Returns `false` at the end.
    pub(super) fn next_into(&mut self, iterator: Slot, item: Slot) -> TrapResult<bool> {
        let handle = self.variable(iterator)?.handle()?;
        let Some(value) = self.next(handle, IterEnd::Front)? else {
            return Ok(false);
        };
        *self.variable(item)? = value;
        Ok(true)
    }

    /// Implements `next` or `next_back`, depending on `end`.
    pub(super) fn next(&mut self, handle: IteratorId, end: IterEnd) -> TrapResult<Option<Value>> {
        self.descend()?;
        let item = match *self.iterator(handle)? {
            IterState::Items(ref list, ref mut indexes) => end.take(indexes).map(|index| list.parts()[index].clone()),
            IterState::Numbers(ref mut numbers) => end.take(numbers).map(Value::Number),
            IterState::FromFn(closure) if end == IterEnd::Front => self.call_closure(closure, &[])?.to_option(),
            IterState::FromFn(_) => {
                return Err(Trap::not_covered(
                    "going backwards over this iterator: `collect` it first",
                ));
            }
            IterState::Map { inner, closure } => match self.next(inner, end)? {
                Some(item) => Some(self.call_closure(closure, &[item])?),
                None => None,
            },
            IterState::Filter { inner, closure } => self.next_matching(inner, closure, end)?,
            IterState::Skip { inner, ref mut count } if end == IterEnd::Front => {
                let count = core::mem::take(count);
                let has_enough = self.discard(inner, count as i128, end)?;
                if has_enough { self.next(inner, end)? } else { None }
            }
            // When iterating from the back, stop before reaching the items that `skip` drops from the front.
            IterState::Skip { inner, .. } => {
                if self.remaining(handle)? > 0 {
                    self.next(inner, end)?
                } else {
                    None
                }
            }
            IterState::Peeked { inner, ref item } => {
                let item = item.clone();
                self.next_after_peek(handle, inner, item, end)?
            }
            IterState::Rev(inner) => self.next(inner, end.opposite())?,
            IterState::Zip(left, right) => self.next_pair(left, right, end)?,
            IterState::Chain(front, back) => self.next_in_chain(front, back, end)?,
        };
        self.depth -= 1;
        Ok(item)
    }

    /// Returns the `Option` that the next call of `next` will return.
    pub(super) fn peek_item(&mut self, handle: IteratorId) -> TrapResult<Value> {
        let item = self.next(handle, IterEnd::Front)?;
        // The program keeps using `handle`, so move the iterator to a new handle, and store a `Peeked` that wraps it
        // under the old one.
        let rest = self.iterator(handle)?.clone();
        let inner = self.new_iterator(rest).handle()?;
        *self.iterator(handle)? = IterState::Peeked {
            inner,
            item: item.clone(),
        };
        Ok(item.into())
    }

    /// Advances an [`IterState::Peeked`]. Once its peeked `item` is consumed, it turns back into the `inner` iterator.
    fn next_after_peek(
        &mut self,
        handle: IteratorId,
        inner: IteratorId,
        item: Option<Value>,
        end: IterEnd,
    ) -> TrapResult<Option<Value>> {
        // When iterating from the back, return the items of `inner` first, and the peeked item last.
        if end == IterEnd::Back
            && item.is_some()
            && let Some(last) = self.next(inner, end)?
        {
            return Ok(Some(last));
        }
        *self.iterator(handle)? = self.iterator(inner)?.clone();
        Ok(item)
    }

    /// Advances an [`IterState::Filter`].
    fn next_matching(&mut self, inner: IteratorId, predicate: ClosureId, end: IterEnd) -> TrapResult<Option<Value>> {
        while let Some(item) = self.next(inner, end)? {
            if self.call_closure(predicate, core::slice::from_ref(&item))?.is_true() {
                return Ok(Some(item));
            }
        }
        Ok(None)
    }

    /// Advances an [`IterState::Chain`].
    fn next_in_chain(&mut self, front: IteratorId, back: IteratorId, end: IterEnd) -> TrapResult<Option<Value>> {
        let (first, second) = match end {
            IterEnd::Front => (front, back),
            IterEnd::Back => (back, front),
        };
        match self.next(first, end)? {
            None => self.next(second, end),
            item => Ok(item),
        }
    }

    /// Advances an [`IterState::Zip`].
    fn next_pair(&mut self, left: IteratorId, right: IteratorId, end: IterEnd) -> TrapResult<Option<Value>> {
        if end == IterEnd::Back {
            // Drop the extra items at the back of the longer iterator first, because the shorter one has nothing to
            // pair them with.
            let surplus = self.remaining(left)? - self.remaining(right)?;
            self.discard(if surplus > 0 { left } else { right }, surplus.abs(), end)?;
        }
        let Some(first) = self.next(left, end)? else {
            return Ok(None);
        };
        Ok(self.next(right, end)?.map(|second| Value::pair(first, second)))
    }

    /// Drops `count` items from one end. Returns `false` if the iterator had fewer items.
    fn discard(&mut self, handle: IteratorId, count: i128, end: IterEnd) -> TrapResult<bool> {
        // Shorten a range from the back in one step. `enumerate` is a `zip` with a huge range, so dropping one item at
        // a time would take too long.
        if let IterState::Numbers(numbers) = self.iterator(handle)?
            && end == IterEnd::Back
        {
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

    /// Returns the number of items that are left, like `ExactSizeIterator::len`.
    pub(super) fn remaining(&mut self, handle: IteratorId) -> TrapResult<i128> {
        self.descend()?;
        let count = match *self.iterator(handle)? {
            IterState::Items(_, ref indexes) => indexes.len() as i128,
            IterState::Numbers(ref numbers) => numbers.end.saturating_sub(numbers.start),
            IterState::Map { inner, .. } | IterState::Rev(inner) => self.remaining(inner)?,
            IterState::Skip { inner, count } => self.remaining(inner)? - count as i128,
            IterState::Peeked { inner, ref item } => {
                let has_item = item.is_some();
                let rest = self.remaining(inner)?;
                if has_item { rest + 1 } else { rest }
            }
            IterState::Zip(left, right) => self.remaining(left)?.min(self.remaining(right)?),
            IterState::FromFn(_) | IterState::Filter { .. } | IterState::Chain(..) => {
                return Err(Trap::not_covered("the length of this iterator: `collect` it first"));
            }
        };
        self.depth -= 1;
        Ok(count.max(0))
    }

    /// Clones an iterator and the iterators inside it, and returns the handle of the clone. Closures are shared.
    pub(super) fn duplicate(&mut self, handle: IteratorId) -> TrapResult<IteratorId> {
        self.descend()?;
        let mut copy = self.iterator(handle)?.clone();
        match &mut copy {
            IterState::Items(..) | IterState::Numbers(_) => {}
            IterState::Map { inner, .. }
            | IterState::Filter { inner, .. }
            | IterState::Skip { inner, .. }
            | IterState::Peeked { inner, .. }
            | IterState::Rev(inner) => {
                *inner = self.duplicate(*inner)?;
            }
            IterState::Zip(one, other) | IterState::Chain(one, other) => {
                *one = self.duplicate(*one)?;
                *other = self.duplicate(*other)?;
            }
            IterState::FromFn(_) => return Err(Trap::not_covered("cloning this iterator: `collect` it first")),
        }
        self.depth -= 1;
        self.new_iterator(copy).handle()
    }
}
