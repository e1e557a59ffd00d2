//! An amount of milk that can also go down.

use std::mem::replace;

use kvs_zoo::prelude::*;

// ANCHOR: line
type Line = (u32, u32);

fn change(old: Line, wanted: u32) -> Line {
    let (resets, amount) = old;
    (resets + u32::from(wanted < amount), wanted)
}

fn amount(line: Line) -> u32 {
    line.1
}
// ANCHOR_END: line

fn merge(mine: Line, theirs: Line) -> Line {
    mine.max(theirs)
}

/// The value of a replica.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Milk(Line);

impl Merge for Milk {
    fn merge(&mut self, other: &Self) -> bool {
        let merged = merge(self.0, other.0);
        replace(&mut self.0, merged) != merged
    }
}

impl Crdt for Milk {
    type Update = u32;

    fn update(&mut self, wanted: &u32, _: Replica<'_>) {
        self.0 = change(self.0, *wanted);
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.pick(&Self::updates()).1
    }
}

impl Milk {
    /// Returns the amounts that a shopper can want. The last one refutes code that only has room for a few digits.
    pub fn updates() -> Vec<(String, u32)> {
        [0, 1, 2, 3, 100_000].into_iter().map(|amount| (words(amount), amount)).collect()
    }

    /// Returns it in words.
    pub fn label(&self) -> String {
        words(amount(self.0))
    }

    /// Checks that the amount is that of a change which no other has replaced.
    pub fn is_current(&self, _: &[u32], latest: &[u32]) -> Result<(), String> {
        if latest.contains(&amount(self.0)) {
            return Ok(());
        }
        let wanted: Vec<String> = latest.iter().map(|amount| words(*amount)).collect();
        Err(format!("has {}, although the latest update was “{}”", self.label(), wanted.join("” or “")))
    }
}

fn words(amount: u32) -> String {
    if amount == 0 { "no milk".into() } else { format!("{amount} milk") }
}
