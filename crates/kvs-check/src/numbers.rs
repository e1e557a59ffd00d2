//! Maps keys, values and clients to small numbers, which the checks work with.

use alloc::collections::BTreeMap;

/// Assigns consecutive numbers, starting at 0, to items in the order in which they first appear.
pub type Numbering<T> = BTreeMap<T, u32>;

/// Returns the number of `item`, assigning the next free number if the item is new.
pub fn number<T: Ord + Clone>(numbers: &mut Numbering<T>, item: &T) -> u32 {
    if let Some(known) = numbers.get(item) {
        return *known;
    }
    let next = u32::try_from(numbers.len()).unwrap_or(u32::MAX);
    numbers.insert(item.clone(), next);
    next
}
