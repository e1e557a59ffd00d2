//! Helpers for drawing random moves.

use alloc::vec::Vec;

use kvs_process::random::{Choose, Stream};

/// Picks one of the items at random. If there are none, returns `None` without drawing from the stream.
pub(super) fn pick<T>(mut items: Vec<T>, random: &mut Stream) -> Option<T> {
    if items.is_empty() {
        return None;
    }
    let count = u32::try_from(items.len()).ok()?;
    Some(items.swap_remove(random.choose(count) as usize))
}

/// A probability, as a fraction.
#[derive(Clone, Copy)]
pub(super) struct Odds {
    numerator: u32,
    denominator: u32,
}

impl Odds {
    pub(super) const fn new(numerator: u32, denominator: u32) -> Self {
        Self { numerator, denominator }
    }

    /// Returns true with this probability.
    pub(super) fn draw(self, random: &mut Stream) -> bool {
        random.choose(self.denominator) < self.numerator
    }
}
