use core::ops::{Bound, RangeBounds as _};

use kvs_process::model::Key;
use serde::{Deserialize, Serialize};

/// A range of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRange {
    /// The lower bound.
    pub from: Bound<Key>,
    /// The upper bound.
    pub to: Bound<Key>,
}

impl KeyRange {
    /// All keys.
    pub const fn all() -> Self {
        Self {
            from: Bound::Unbounded,
            to: Bound::Unbounded,
        }
    }

    /// The keys from `from` (included) to `to` (excluded).
    pub fn new(from: &Key, to: &Key) -> Self {
        Self {
            from: Bound::Included(from.clone()),
            to: Bound::Excluded(to.clone()),
        }
    }

    /// Whether the range contains a key.
    pub fn contains(&self, key: &Key) -> bool {
        self.contains_bytes(key.as_str().as_bytes())
    }

    /// Like [`Self::contains`], for a key that is still encoded. Keys are ordered by their bytes.
    pub(super) fn contains_bytes(&self, key: &[u8]) -> bool {
        let from = self.from.as_ref().map(|from| from.as_str().as_bytes());
        let to = self.to.as_ref().map(|to| to.as_str().as_bytes());
        (from, to).contains(&key)
    }

    /// Whether the bounds exclude every key.
    pub fn is_empty(&self) -> bool {
        match (&self.from, &self.to) {
            (Bound::Unbounded, _) | (_, Bound::Unbounded) => false,
            (Bound::Included(from), Bound::Included(to)) => from > to,
            (Bound::Included(from) | Bound::Excluded(from), Bound::Excluded(to) | Bound::Included(to)) => from >= to,
        }
    }

    pub(crate) fn bounds(&self) -> (Bound<Key>, Bound<Key>) {
        (self.from.clone(), self.to.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_include_their_start_and_exclude_their_end() {
        let [a, b, c] = ["a", "b", "c"].map(|key| Key::new(key).expect("short"));
        let range = KeyRange::new(&a, &c);
        assert_eq!([&a, &b, &c].map(|key| range.contains(key)), [true, true, false]);
        assert!(!range.is_empty());
        assert!(KeyRange::new(&c, &a).is_empty());
        assert!(KeyRange::new(&a, &a).is_empty());
        assert!(KeyRange::all().contains(&b));
    }
}
