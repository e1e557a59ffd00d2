//! The list of the built-in stores, and the [`parts`] of which they are composed.

pub mod parts;
#[cfg(test)]
mod tests;

use kvs_process::store::Catalog;

use crate::stores;

/// Returns the built-in stores, in the order in which a newcomer should meet them.
#[expect(
    clippy::expect_used,
    clippy::missing_panics_doc,
    reason = "each test builds this list"
)]
pub fn built_in() -> Catalog {
    let stores = [
        stores::local::store(),
        stores::replicated::store(),
        stores::sharded::store(),
        stores::sharded_replicated::store(),
        stores::sharded_causal::store(),
        stores::primary_backup::store(),
        stores::abd::store(),
        stores::raft::store(),
        stores::sharded_raft::store(),
        stores::paxos::store(),
        stores::rabia::store(),
        stores::versioned::store(),
        stores::transactions::store(),
    ];
    Catalog::new(stores).expect("the built-in stores have different names")
}
