//! A cart with a checkout, for Alice at the first replica and Bob at the second. Each seals a part of it, as in Alvaro
//! et al., *Blazes: Coordination Analysis for Distributed Programs*, ICDE 2014.

use kvs_zoo::lattice::ReplicaId;
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreError;

/// The items of one shopper.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Basket {
    items: u32,
    is_done: bool,
}

/// Only a shopper's own replica runs this.
fn add_item(basket: &mut Basket) {
    if !basket.is_done {
        basket.items += 1;
    }
}

/// Returns the number of items to pay for, or None for "not yet".
fn bill(alice: Basket, bob: Basket) -> Option<u32> {
    (alice.is_done && bob.is_done).then_some(alice.items + bob.items)
}

/// The value of a replica.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Order(Basket, Basket);

/// A request of a shopper.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Wish {
    /// "One more."
    Item,
    /// "That's all."
    Done,
}

impl Merge for Basket {
    fn merge(&mut self, other: &Self) -> bool {
        let old = *self;
        *self = Self { items: old.items.max(other.items), is_done: old.is_done || other.is_done };
        *self != old
    }
}

impl Merge for Order {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0) | self.1.merge(&other.1)
    }
}

impl Crdt for Order {
    type Update = Wish;

    fn update(&mut self, wish: &Wish, replica: Replica<'_>) {
        let basket = if replica.id.node.index() == 0 { &mut self.0 } else { &mut self.1 };
        match wish {
            Wish::Item => add_item(basket),
            Wish::Done => basket.is_done = true,
        }
    }

    fn random_update(random: &mut Random<'_>) -> Wish {
        random.pick(&Self::updates()).1
    }

    fn update_for(&self, op: &KVSOperation, _: ReplicaId) -> Result<Wish, KVStoreError> {
        let KVSOperation::Put(_, text) = op else { return Err(KVStoreError::Unsupported) };
        Ok(if text.as_str() == "done" { Wish::Done } else { Wish::Item })
    }

    fn strings(&self) -> Option<Vec<Value>> {
        let state = if self.answer().is_some() { "billed" } else { "open" };
        Some(vec![Value::abridged(&format!("{state} ({})", self.0.items + self.1.items))])
    }
}

impl Order {
    /// Returns the requests of a shopper.
    pub fn updates() -> Vec<(String, Wish)> {
        vec![("add an item".into(), Wish::Item), ("that's all".into(), Wish::Done)]
    }

    /// Returns it in words.
    pub fn label(&self) -> String {
        let words = |basket: Basket| format!("{}{}", basket.items, if basket.is_done { " (done)" } else { "" });
        format!("Alice {}, Bob {}", words(self.0), words(self.1))
    }

    /// Returns the bill.
    pub fn answer(&self) -> Option<String> {
        bill(self.0, self.1).map(|items| format!("pay for {items}"))
    }

    /// Checks that there is a bill for all items, once there is nothing left to wait for.
    pub fn bills_all(&self, _: &[Wish], _: &[Wish]) -> Result<(), String> {
        let items = self.0.items + self.1.items;
        match bill(self.0, self.1) {
            Some(billed) if billed != items => Err(format!("says “pay for {billed}”, but the cart has {items}")),
            None if self.0.is_done && self.1.is_done => Err("has nothing left to wait for, and gives no bill".into()),
            _ => Ok(()),
        }
    }
}
