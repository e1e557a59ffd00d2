//! A set stored as a sorted, copy-on-write vector, for small sets that are cloned often.
//!
//! Cloning takes constant time, and a lookup is a binary search. Inserting or removing an element shifts all elements
//! after it. The methods are named after those of [`BTreeSet`](alloc::collections::BTreeSet).

use alloc::vec::{self, Vec};
use core::borrow::Borrow;
use core::{fmt, slice};

use serde::{Deserialize, Deserializer, Serialize};

use super::merge::{Cursor, merge};
use crate::data::SharedVec;

/// A set whose elements are sorted.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(transparent)]
pub struct SortedSet<T>(SharedVec<T>);

impl<T> SortedSet<T> {
    /// Creates an empty set without allocating.
    pub const fn new() -> Self {
        Self(SharedVec::new())
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes all elements.
    pub fn clear(&mut self) {
        *self = Self::new();
    }

    /// Returns the elements, in order.
    pub fn iter(&self) -> slice::Iter<'_, T> {
        self.0.iter()
    }

    /// Returns the lowest element.
    pub fn first(&self) -> Option<&T> {
        self.0.first()
    }

    /// Returns the highest element.
    pub fn last(&self) -> Option<&T> {
        self.0.last()
    }
}

impl<T: Clone> SortedSet<T> {
    /// Keeps the elements for which `keep` is true.
    pub fn retain(&mut self, keep: impl FnMut(&T) -> bool) {
        self.0.to_mut().retain(keep);
    }
}

impl<T: Ord> SortedSet<T> {
    /// Whether the set contains this element.
    pub fn contains<Q: Ord + ?Sized>(&self, element: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.0.binary_search_by(|probe| probe.borrow().cmp(element)).is_ok()
    }

    /// Returns the elements that are not in `other`, in order.
    pub(crate) fn difference<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a T> {
        self.iter().filter(|element| !other.contains(*element))
    }

    /// Returns the elements that both sets have, in order.
    pub fn intersection<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a T> {
        self.iter().filter(|element| other.contains(*element))
    }

    /// Whether the sets have no element in common.
    pub fn is_disjoint(&self, other: &Self) -> bool {
        self.intersection(other).next().is_none()
    }

    /// Whether `other` contains all elements of this set.
    pub fn is_subset(&self, other: &Self) -> bool {
        let mut cursor = Cursor::default();
        self.iter()
            .all(|element| cursor.seek(&other.0, |probe| probe.cmp(element)).is_ok())
    }
}

impl<T: Ord + Clone> SortedSet<T> {
    /// Adds an element. Returns true if it is new.
    pub fn insert(&mut self, element: T) -> bool {
        let index = self.0.binary_search(&element);
        if let Err(index) = index {
            self.0.to_mut().insert(index, element);
        }
        index.is_err()
    }

    /// Adds all elements of `other`. Returns true if one is new.
    pub fn merge(&mut self, other: &Self) -> bool {
        // Without a new element, the set goes on sharing its memory with its clones.
        !other.is_subset(self) && merge(self.0.to_mut(), &other.0, T::cmp, |_, _| false)
    }

    /// Removes an element. Returns true if it was in the set.
    pub fn remove<Q: Ord + ?Sized>(&mut self, element: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        let index = self.0.binary_search_by(|probe| probe.borrow().cmp(element));
        if let Ok(index) = index {
            self.0.to_mut().remove(index);
        }
        index.is_ok()
    }
}

impl<T> Default for SortedSet<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: fmt::Debug> fmt::Debug for SortedSet<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

impl<T: Ord> FromIterator<T> for SortedSet<T> {
    fn from_iter<I: IntoIterator<Item = T>>(elements: I) -> Self {
        let mut sorted = Vec::new();
        for element in elements {
            if let Err(index) = sorted.binary_search(&element) {
                sorted.insert(index, element);
            }
        }
        Self(sorted.into())
    }
}

impl<T: Ord + Clone> Extend<T> for SortedSet<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, elements: I) {
        for element in elements {
            self.insert(element);
        }
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for SortedSet<T> {
    fn from(elements: [T; N]) -> Self {
        elements.into_iter().collect()
    }
}

impl<T: Clone> IntoIterator for SortedSet<T> {
    type Item = T;
    type IntoIter = vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a SortedSet<T> {
    type Item = &'a T;
    type IntoIter = slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<'de, T: Deserialize<'de> + Ord> Deserialize<'de> for SortedSet<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from_iter)
    }
}
