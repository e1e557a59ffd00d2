//! A user's own CRDT, with a right and a wrong merge.

use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;

pub(super) const KEEPS_MAXIMUM: bool = true;
pub(super) const OVERWRITES: bool = false;

/// The greatest number so far. Unless it `IS_RIGHT`, the number that arrives last wins.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Record<const IS_RIGHT: bool>(u32);

impl<const IS_RIGHT: bool> Merge for Record<IS_RIGHT> {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.0;
        self.0 = if IS_RIGHT { before.max(other.0) } else { other.0 };
        self.0 != before
    }
}

impl<const IS_RIGHT: bool> Crdt for Record<IS_RIGHT> {
    type Update = u32;

    fn update(&mut self, score: &u32, _: Replica) {
        self.0 = self.0.max(*score);
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.below(100)
    }
}

pub(super) fn records<const IS_RIGHT: bool>() -> KVSServer<Record<IS_RIGHT>, Gossip, Sticky> {
    KVSServer::new(Gossip::default(), Sticky)
}
