//! Merges one sorted sequence into another, without shifting any element more than once.

use alloc::vec::Vec;
use core::cmp::Ordering;

/// Looks up ascending elements in a sorted slice. Each search begins where the last one has ended.
#[derive(Default)]
pub(super) struct Cursor(usize);

impl Cursor {
    /// Returns the index of the element for which `compare` says equal, or the index at which to insert it.
    pub(super) fn seek<T>(&mut self, sorted: &[T], compare: impl Fn(&T) -> Ordering) -> Result<usize, usize> {
        let start = self.0;
        // Replicas mostly have the same elements, so the next one is the best guess.
        let found = match sorted.get(start).map(&compare) {
            Some(Ordering::Equal) => Ok(start),
            Some(Ordering::Greater) | None => Err(start),
            Some(Ordering::Less) => sorted[start..]
                .binary_search_by(compare)
                .map(|offset| start + offset)
                .map_err(|offset| start + offset),
        };
        self.0 = found.map_or_else(|gap| gap, |index| index + 1);
        found
    }
}

/// Adds the elements of `theirs` that `mine` lacks, and calls `combine` for those that both have. Returns true if an
/// element was new, or if `combine` has returned true.
pub(super) fn merge<T: Clone>(
    mine: &mut Vec<T>,
    mut theirs: &[T],
    compare: impl Fn(&T, &T) -> Ordering,
    mut combine: impl FnMut(&mut T, &T) -> bool,
) -> bool {
    let old_len = mine.len();
    let mut has_combined = false;
    let mut cursor = Cursor::default();
    let mut insertions = Vec::new();
    while let [element, rest @ ..] = theirs {
        match cursor.seek(mine, |probe| compare(probe, element)) {
            Ok(index) => has_combined |= combine(&mut mine[index], element),
            Err(index) if index == old_len => break,
            Err(index) => insertions.push((index, element)),
        }
        theirs = rest;
    }

    insert_all(mine, &insertions);
    mine.extend_from_slice(theirs);
    has_combined || mine.len() != old_len
}

/// Inserts each element before the one that has its index now. The indices must not decrease.
fn insert_all<T: Clone>(elements: &mut Vec<T>, insertions: &[(usize, &T)]) {
    let Some(&(mut position, _)) = insertions.first() else {
        return;
    };
    let mut shifted = elements.split_off(position).into_iter();
    elements.reserve(shifted.len() + insertions.len());
    for &(index, element) in insertions {
        elements.extend(shifted.by_ref().take(index - position));
        elements.push(element.clone());
        position = index;
    }
    elements.extend(shifted);
}
