//! An observed-remove set without tombstones, with the bug that Riak's once had.

use std::collections::BTreeSet;

use kvs_zoo::lattice::Dot;
use kvs_zoo::prelude::*;

/// The bug: an item that both sides have stays, even if each side has removed the dots of the other.
const KEEPS_EMPTY: bool = true;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct OrSet {
    seen: VectorClock,
    items: BTreeMap<u8, BTreeSet<Dot>>,
}

impl Merge for OrSet {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        for item in before.items.keys().chain(other.items.keys()) {
            let mine = before.items.get(item).cloned().unwrap_or_default();
            let theirs = other.items.get(item).cloned().unwrap_or_default();
            let survives = |dot: &&Dot| {
                (mine.contains(dot) || !before.seen.covers(**dot))
                    && (theirs.contains(dot) || !other.seen.covers(**dot))
            };
            let dots: BTreeSet<Dot> = mine.iter().chain(theirs.iter()).filter(survives).copied().collect();
            let is_shared = before.items.contains_key(item) && other.items.contains_key(item);
            if !dots.is_empty() || (KEEPS_EMPTY && is_shared) {
                self.items.insert(*item, dots);
            } else {
                self.items.remove(item);
            }
        }
        self.seen.merge(&other.seen);
        *self != before
    }
}

impl Crdt for OrSet {
    /// Whether to add or to remove, and which item.
    type Update = (bool, u8);

    fn update(&mut self, &(adds, item): &(bool, u8), replica: Replica<'_>) {
        self.items.remove(&item);
        if adds {
            let dot = Dot { replica: replica.id, count: self.seen.bump(replica.id) };
            self.items.insert(item, BTreeSet::from([dot]));
        }
    }

    fn random_update(random: &mut Random<'_>) -> (bool, u8) {
        random.pick(&Self::updates()).1
    }

    fn invariant(&self) -> Result<(), String> {
        let is_right = self.items.values().all(|dots| dots.iter().all(|dot| self.seen.covers(*dot)));
        if is_right { Ok(()) } else { Err("it has a dot from the future".into()) }
    }

    fn check_updates(&self, updates: &[(bool, u8)]) -> Result<(), String> {
        let is_right = self.items.keys().all(|item| updates.contains(&(true, *item)));
        if is_right { Ok(()) } else { Err("it has an item that was never added".into()) }
    }
}

impl OrSet {
    fn updates() -> Vec<(String, (bool, u8))> {
        (0..3).flat_map(|item| [(format!("+{item}"), (true, item)), (format!("-{item}"), (false, item))]).collect()
    }

    #[expect(dead_code, reason = "only the interpreter calls it")]
    fn label(&self) -> String {
        format!("{:?}", self.items.keys().collect::<Vec<_>>())
    }
}
