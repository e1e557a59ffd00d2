//! The simplest lattice: the number of bottles of milk that shoppers want.

use std::mem::replace;

use kvs_zoo::prelude::*;

/// Returns the amount that a replica keeps.
fn merge(mine: u32, theirs: u32) -> u32 {
    mine.max(theirs)
}

/// The value of a replica.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Amount(u32);

impl Merge for Amount {
    fn merge(&mut self, other: &Self) -> bool {
        let merged = merge(self.0, other.0);
        replace(&mut self.0, merged) != merged
    }
}

impl Crdt for Amount {
    type Update = u32;

    fn update(&mut self, wanted: &u32, _: Replica<'_>) {
        if self.0 < *wanted {
            self.0 = *wanted;
        }
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.pick(&Self::updates()).1
    }
}

impl Amount {
    /// Returns the amounts that a shopper can want.
    pub fn updates() -> Vec<(String, u32)> {
        (1..=12).chain([20, 64, 99, 150, 1001]).map(|amount| (format!("I want {amount}"), amount)).collect()
    }

    /// Returns it in words.
    pub fn label(&self) -> String {
        if self.0 == 1 { "1 bottle".into() } else { format!("{} bottles", self.0) }
    }

    /// Checks that there is enough for each shopper, and no more than any has asked for.
    pub fn keeps_the_milk(&self, wanted: &[u32], _: &[u32]) -> Result<(), String> {
        match wanted.iter().find(|amount| **amount > self.0) {
            Some(more) => Err(format!("has lost milk: it has heard of {more} bottles, and keeps {}", self.0)),
            None if wanted.contains(&self.0) => Ok(()),
            None => Err(format!("has {}, but no shopper asked for that many", self.label())),
        }
    }
}
