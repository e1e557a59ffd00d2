//! A value of your own: a set with removal (an observed-remove set), replicated by gossip. A wrong `merge` is caught.

use std::collections::{BTreeMap, BTreeSet};

use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::ReplicaId;
use kvs_zoo::prelude::*;

/// Identifies one addition: its replica, and a number that the replica has not used before.
type Tag = (ReplicaId, usize);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Cart<const HAS_BUG: bool = false> {
    added: BTreeMap<Tag, String>,
    removed: BTreeSet<Tag>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Edit {
    Add(String),
    Remove(String),
}

impl Cart {
    fn items(&self) -> BTreeSet<&String> {
        self.added
            .iter()
            .filter(|(tag, _)| !self.removed.contains(tag))
            .map(|(_, item)| item)
            .collect()
    }
}

impl<const HAS_BUG: bool> Merge for Cart<HAS_BUG> {
    fn merge(&mut self, other: &Self) -> bool {
        let before = self.clone();
        self.added.extend(other.added.clone());
        if HAS_BUG {
            self.removed.clear(); // The bug: this replica forgets its own removals.
        }
        self.removed.extend(&other.removed);
        *self != before
    }
}

impl<const HAS_BUG: bool> Crdt for Cart<HAS_BUG> {
    type Update = Edit;

    fn update(&mut self, edit: &Edit, replica: Replica) {
        match edit {
            Edit::Add(item) => {
                let tag = (replica.id, self.added.len());
                self.added.insert(tag, item.clone());
            }
            Edit::Remove(item) => {
                // Remove only the additions that this replica has seen, so that a concurrent addition wins.
                let seen = self.added.iter().filter(|(_, added)| *added == item);
                self.removed.extend(seen.map(|(tag, _)| tag));
            }
        }
    }

    fn random_update(random: &mut Random<'_>) -> Edit {
        let item = random.pick(&["eggs", "milk"]).into();
        if random.below(2) == 0 {
            Edit::Add(item)
        } else {
            Edit::Remove(item)
        }
    }
}

fn main() -> Result<(), Error> {
    let store = KVSServer::<Cart, _, _>::new(Gossip::default(), Sticky);
    let mut cluster = Cluster::new(&store, Seed(1))?;

    cluster
        .client("Alice")
        .at(NodeId(0))
        .update("cart", Edit::Add("milk".into()))?;
    cluster.settle()?;
    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)])?;
    cluster
        .client("Alice")
        .at(NodeId(0))
        .update("cart", Edit::Remove("milk".into()))?;
    cluster
        .client("Bob")
        .at(NodeId(1))
        .update("cart", Edit::Add("milk".into()))?;
    cluster.heal()?;
    cluster.settle()?;
    let cart = cluster.client("Alice").value("cart")?.unwrap_or_default();
    println!(
        "Alice removes milk while Bob adds it again. The addition wins: {:?}.",
        cart.items()
    );
    println!(
        "The right merge: {}",
        hunt(&store).runs(20).check(Guarantee::Convergence)?
    );

    let wrong = KVSServer::<Cart<true>, _, _>::new(Gossip::default(), Sticky);
    if let Err(error) = hunt(&wrong).check(Guarantee::Convergence) {
        println!("\nThe wrong merge: {error}");
    }
    Ok(())
}
