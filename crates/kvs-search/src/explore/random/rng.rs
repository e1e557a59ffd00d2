//! The random number generator from which a run draws its requests and faults.
//!
//! The simulated network and disks have streams of their own. Still, adding or removing a single draw from this
//! generator shifts all of its later draws, and so changes the run that a seed stands for.

use kvs_process::random::{Choose, Stream, StreamPurpose};

/// A deterministic source of random choices.
pub(crate) struct RunRng(Stream);

impl RunRng {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Stream::new(seed, StreamPurpose::Workload))
    }

    /// Draws a seed for another generator or run.
    pub(crate) fn next_seed(&mut self) -> u64 {
        self.below(u32::MAX).into()
    }

    /// Draws a number in `0..bound`. A bound of 0 counts as 1.
    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        self.0.choose(bound)
    }

    /// Like [`Self::below`], with the length of a list as the bound. Uses up a draw even if the list is empty.
    pub(super) fn below_len(&mut self, len: usize) -> usize {
        self.below(u32::try_from(len).unwrap_or(u32::MAX)) as usize
    }

    /// Draws two different numbers in `0..bound`. The bound must be at least 2.
    pub(super) fn two_below(&mut self, bound: u32) -> (u32, u32) {
        let first = self.below(bound);
        let distance = 1 + self.below(bound - 1);
        (first, (first + distance) % bound)
    }

    /// Returns true with a probability of `1 / n`.
    pub(crate) fn one_in(&mut self, n: u32) -> bool {
        self.below(n) == 0
    }

    /// Returns true with a probability of `percent / 100`.
    pub(crate) fn percent(&mut self, percent: u32) -> bool {
        self.below(100) < percent
    }

    /// Draws one of a fixed set of alternatives. Repeat an alternative to make it more likely.
    pub(super) fn one_of<T: Copy, const N: usize>(&mut self, alternatives: [T; N]) -> T {
        const { assert!(N > 0) };
        self.pick(&alternatives, alternatives[0])
    }

    /// Draws an element of `items`, or returns `fallback` if the slice is empty.
    pub(crate) fn pick<T: Copy>(&mut self, items: &[T], fallback: T) -> T {
        self.choose(items).copied().unwrap_or(fallback)
    }

    /// Draws an element of `items`, or returns `None` if the slice is empty.
    pub(crate) fn choose<'a, T>(&mut self, items: &'a [T]) -> Option<&'a T> {
        items.get(self.index(items.len())?)
    }

    /// Draws an index into a list of this length. For an empty list, returns `None` without using up a draw.
    pub(super) fn index(&mut self, len: usize) -> Option<usize> {
        (len > 0).then(|| self.below_len(len))
    }
}
