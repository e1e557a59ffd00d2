//! The values of a [`LatticeKVSCore`], as the simulator and its pictures see them.

use alloc::boxed::Box;

use kvs_process::model::{Key, StoredCrdt};
use kvs_process::status::MergedValues;

use super::LatticeKVSCore;
use crate::crdt;

impl MergedValues for LatticeKVSCore {
    fn get(&self, key: &Key) -> Option<&StoredCrdt> {
        self.get(key)
    }

    fn iter(&self) -> Box<dyn Iterator<Item = (&Key, &StoredCrdt)> + '_> {
        Box::new(self.iter())
    }

    fn visible(&self) -> Box<dyn Iterator<Item = (&Key, &StoredCrdt)> + '_> {
        let expires = |stored| crdt::certificate_of(stored).is_some_and(|deleted| deleted.retained_by.is_some());
        Box::new(self.iter().filter(move |(_, stored)| !expires(stored)))
    }
}
