//! A set in which the last write wins. It forgets a removal after a while, so an old copy can bring the item back.

use kvs_zoo::prelude::*;

/// The number of updates after which a removal is forgotten.
const GRACE: u64 = 20;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Set {
    /// The time of each item's last update, and whether that has added it.
    items: BTreeMap<u8, (u64, bool)>,
    now: u64,
}

impl Merge for Set {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        for (item, theirs) in &other.items {
            let mine = self.items.entry(*item).or_insert(*theirs);
            *mine = (*mine).max(*theirs);
        }
        self.now = self.now.max(other.now);
        self.forget();
        *self != before
    }
}

impl Crdt for Set {
    type Update = (bool, u8);

    fn update(&mut self, &(adds, item): &(bool, u8), _: Replica<'_>) {
        self.now += 1;
        self.items.insert(item, (self.now, adds));
        self.forget();
    }

    fn random_update(random: &mut Random<'_>) -> (bool, u8) {
        random.pick(&Self::updates()).1
    }
}

impl Set {
    pub fn updates() -> Vec<(String, (bool, u8))> {
        (0..2).flat_map(|item| [(format!("+{item}"), (true, item)), (format!("-{item}"), (false, item))]).collect()
    }

    pub fn label(&self) -> String {
        format!("{:?}", self.items)
    }

    fn forget(&mut self) {
        let now = self.now;
        self.items.retain(|_, (time, is_added)| *is_added || *time + GRACE > now);
    }
}
