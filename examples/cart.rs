//! A shopping cart on three replicas, as in the chapter on gossip. If the last write wins, items get lost.

use std::collections::BTreeSet;

use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;

// ANCHOR: last_write
/// A cart with the time of its last change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Cart {
    changed: Duration,
    items: BTreeSet<String>,
}

impl Merge for Cart {
    /// Keeps the cart that was changed later. Returns true if that is `other`.
    fn merge(&mut self, other: &Self) -> bool {
        // If the times are equal, the items decide, so that all replicas choose the same cart.
        let is_later = (other.changed, &other.items) > (self.changed, &self.items);
        if is_later {
            *self = other.clone();
        }
        is_later
    }
}
// ANCHOR_END: last_write

impl Crdt for Cart {
    type Update = String;

    fn update(&mut self, item: &String, replica: Replica) {
        self.items.insert(item.clone());
        self.changed = replica.wall_clock.max(self.changed + Duration::from_micros(1));
    }

    fn random_update(random: &mut Random<'_>) -> String {
        random.pick(&["eggs", "milk"]).into()
    }

    fn check_updates(&self, added: &[String]) -> Result<(), String> {
        has_all(&self.items, added)
    }
}

// ANCHOR: set
/// A cart that only grows.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct SetCart(BTreeSet<String>);

impl Merge for SetCart {
    /// Keeps the items of both carts. Returns true if one of them is new here.
    fn merge(&mut self, other: &Self) -> bool {
        let has_changed = !other.0.is_subset(&self.0);
        self.0.extend(other.0.iter().cloned());
        has_changed
    }
}
// ANCHOR_END: set

// ANCHOR: set_updates
impl Crdt for SetCart {
    type Update = String;

    fn update(&mut self, item: &String, _replica: Replica) {
        self.0.insert(item.clone());
    }

    fn random_update(random: &mut Random<'_>) -> String {
        Cart::random_update(random)
    }

    fn check_updates(&self, added: &[String]) -> Result<(), String> {
        has_all(&self.0, added)
    }
}
// ANCHOR_END: set_updates

fn has_all(items: &BTreeSet<String>, added: &[String]) -> Result<(), String> {
    added
        .iter()
        .find(|item| !items.contains(*item))
        .map_or(Ok(()), |item| Err(format!("the cart has lost the {item}")))
}

// ANCHOR: hunt
/// Checks that three replicas of `V` converge, in runs with partitions and lost messages.
fn try_out<V: Crdt>(name: &str) -> Result<(), Error> {
    let store = KVSServer::<V, _, _>::new(Gossip::default(), Sticky).replicas(3);
    match hunt(&store).runs(50).check(Guarantee::Convergence) {
        Ok(summary) => println!("{name}: {summary}"),
        Err(Error::Failed(failure)) => println!("{name}: {}", failure.reason()),
        Err(error) => return Err(error),
    }
    Ok(())
}
// ANCHOR_END: hunt

fn main() -> Result<(), Error> {
    try_out::<Cart>("Last write wins")?;
    try_out::<SetCart>("Union")
}
