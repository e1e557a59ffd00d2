//! A counter that only goes up: the G-Counter of Shapiro et al., *A comprehensive study of Convergent and Commutative
//! Replicated Data Types*, 2011, §3.1.2.

use kvs_zoo::prelude::*;

// ANCHOR: counter
type Count = [u32; 3];
const ZERO: Count = [0; 3];

fn like(count: &mut Count, me: usize) {
    count[me] += 1;
}

fn merge(mine: &Count, theirs: &Count) -> Count {
    [0, 1, 2].map(|i| mine[i].max(theirs[i]))
}

fn total(count: &Count) -> u32 {
    count.iter().sum()
}
// ANCHOR_END: counter

/// The value of one of three replicas. None of them may ever lose it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Likes(Option<Count>);

impl Merge for Likes {
    fn merge(&mut self, other: &Self) -> bool {
        let merged = match (&self.0, &other.0) {
            (_, None) => return false,
            (mine, Some(theirs)) => merge(mine.as_ref().unwrap_or(theirs), theirs),
        };
        self.0.replace(merged) != self.0
    }
}

impl Crdt for Likes {
    type Update = ();

    fn update(&mut self, (): &(), replica: Replica<'_>) {
        like(self.0.get_or_insert(ZERO), replica.id.node.index());
    }

    fn random_update(_: &mut Random<'_>) {}
}

impl Likes {
    fn total(&self) -> u32 {
        self.0.as_ref().map_or(0, total)
    }

    /// Returns the only update.
    pub fn updates() -> Vec<(String, ())> {
        vec![("like".into(), ())]
    }

    /// Returns it in words.
    pub fn label(&self) -> String {
        if self.total() == 1 { "1 like".into() } else { format!("{} likes", self.total()) }
    }

    /// Checks that each like is counted once.
    pub fn counts_each(&self, likes: &[()], _: &[()]) -> Result<(), String> {
        if self.total() as usize == likes.len() {
            return Ok(());
        }
        Err(format!("shows {}, but has heard of {}", self.label(), likes.len()))
    }
}
