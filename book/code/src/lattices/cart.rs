//! A cart that only grows, and an offer that depends on it.

use std::mem::replace;

use kvs_zoo::prelude::*;

/// The value of a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Cart {
    milk: u32,
    eggs: u32,
}

fn merge(mine: Cart, theirs: Cart) -> Cart {
    Cart { milk: mine.milk.max(theirs.milk), eggs: mine.eggs.max(theirs.eggs) }
}

fn gets_gift(cart: &Cart) -> bool {
    cart.milk + cart.eggs >= 4
}

impl Merge for Cart {
    fn merge(&mut self, other: &Self) -> bool {
        let merged = merge(*self, *other);
        replace(self, merged) != merged
    }
}

impl Crdt for Cart {
    /// The items to add.
    type Update = Cart;

    fn update(&mut self, more: &Self, _: Replica<'_>) {
        *self = Self { milk: self.milk + more.milk, eggs: self.eggs + more.eggs };
    }

    fn random_update(random: &mut Random<'_>) -> Self {
        random.pick(&Self::updates()).1
    }
}

impl Cart {
    /// Returns the items that a shopper can add.
    pub fn updates() -> Vec<(String, Cart)> {
        let of_each = |count: u32| [Self { milk: count, eggs: 0 }, Self { milk: 0, eggs: count }];
        [1, 2, 5, 12, 50, 1000]
            .into_iter()
            .flat_map(of_each)
            .map(|more| (format!("add {}", more.label()), more))
            .collect()
    }

    /// Returns it in words.
    pub fn label(&self) -> String {
        let eggs = if self.eggs == 1 { "1 egg".into() } else { format!("{} eggs", self.eggs) };
        match (self.milk, self.eggs) {
            (0, 0) => "no items".into(),
            (0, _) => eggs,
            (milk, 0) => format!("{milk} milk"),
            (milk, _) => format!("{milk} milk, {eggs}"),
        }
    }

    /// Returns the promise of the gift.
    pub fn answer(&self) -> Option<String> {
        gets_gift(self).then(|| "yes".into())
    }

    /// Checks that it has some of each item that was added, and no more than was added.
    pub fn has_each_item(&self, added: &[Cart], _: &[Cart]) -> Result<(), String> {
        let all =
            Self { milk: added.iter().map(|cart| cart.milk).sum(), eggs: added.iter().map(|cart| cart.eggs).sum() };
        let fits = |has: u32, added: u32| added.min(1) <= has && has <= added;
        if fits(self.milk, all.milk) && fits(self.eggs, all.eggs) {
            return Ok(());
        }
        Err(format!("has heard of {}, but has {}", all.label(), self.label()))
    }
}
