//! The values of the chapters "Gossip, and values that merge" and "Stores without coordination".
//!
//! Each file is a whole [`Crdt`], which runs on the backend [`Gossip`]. The page
//! interprets its text, with the reader's lines in it.

pub mod amount;
pub mod cart;
pub mod checkout;
pub mod likes;
pub mod register;
pub mod removal;
pub mod score;

use kvs_interpreter::LatticeListing;
use kvs_zoo::backend::Gossip;
use kvs_zoo::catalog::{Store, StoreInfo};
use kvs_zoo::prelude::*;

macro_rules! listings {
    ($($file:literal),*) => {
        [$(LatticeListing {
            path: concat!("book/code/src/lattices/", $file),
            text: include_str!(concat!("lattices/", $file)),
        }),*]
    };
}

/// The files that scenes can name.
pub static LISTINGS: [LatticeListing; 7] =
    listings!["amount.rs", "cart.rs", "checkout.rs", "likes.rs", "register.rs", "removal.rs", "score.rs"];

/// Returns the store `checkout`.
///
/// # Errors
///
/// Returns an error if its options don't fit together.
pub fn store() -> Result<Store, Error> {
    KVSServer::<checkout::Order, _, _>::new(Gossip::default(), Sticky).replicas(2).into_store(StoreInfo {
        title: "A cart with a checkout",
        summary: "Two shoppers fill one cart. A put adds an item, and a put of `done` says that this is all.",
        promise: "Replicas that can reach each other end up with the same cart.",
        try_this: "Let both shoppers finish during a partition, and ask for the bill.",
        ..StoreInfo::named("checkout")
    })
}
