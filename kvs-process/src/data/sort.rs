//! A sort that is compiled only once.
//!
//! The standard library compiles its sort anew for each type and each closure, which adds about 4 KB of code to the
//! playground every time. Where speed doesn't matter, sorting indices lets all callers share one copy.

use alloc::vec::Vec;
use core::cmp::Ordering;

/// Like [`slice::sort_by_key`], but with less code. Equal items keep their order.
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |one, other| key(one).cmp(&key(other)));
}

/// Like [`slice::sort_by`], but with less code. Equal items keep their order.
pub fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let swaps = sorting_swaps(items.len(), &|one, other| compare(&items[one], &items[other]));
    for (position, source) in swaps.into_iter().enumerate() {
        items.swap(position, source);
    }
}

/// For each position in turn, returns the position to swap it with.
#[inline(never)]
fn sorting_swaps(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sources: Vec<usize> = (0..length).collect();
    sources.sort_by(|one, other| compare(*one, *other));

    for position in 0..length {
        // If an earlier swap has moved the item away, follow it.
        while sources[position] < position {
            sources[position] = sources[sources[position]];
        }
    }
    sources
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn sorts_like_the_standard_library(mut items: Vec<u8>) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| item % 8);

            sort_by_key(&mut items, |item| item % 8);

            prop_assert_eq!(items, expected);
        }
    }
}
