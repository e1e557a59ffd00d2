//! The stores that only the book needs. They use only the public API of `kvs-zoo`, as a reader's stores do.

pub mod copies;
pub mod database;
pub mod lattices;
mod listings;
pub mod load;
pub mod lock;
pub mod lsm;
pub mod merge;
pub mod noraft;
pub mod one_server;
pub mod paxos;
mod programs;
pub mod quorums;
pub mod raft;
pub mod shards;
pub mod time;
pub mod two_phase;

use kvs_interpreter::{editable, without_switches};
use kvs_lesson::library::{Library, Programs};
use kvs_zoo::catalog;
use kvs_zoo::catalog::Store;

pub use self::programs::{program_with, programs};

/// Returns all that the book's scenes can name: the built-in stores, and the book's own stores, lattices and programs.
#[expect(clippy::expect_used, clippy::missing_panics_doc, reason = "a test builds this list")]
pub fn library() -> Library {
    let catalog = catalog::built_in().with(stores()).expect("all stores have different names");
    let programs = Programs { all: programs, with_listing: program_with };
    Library::from(catalog).with_lattices(&lattices::LISTINGS).with_programs(programs)
}

#[expect(clippy::expect_used, reason = "a test builds this list")]
fn stores() -> Vec<Store> {
    let mut stores = Vec::new();
    stores.push(editable(&one_server::store().expect("its options fit together"), &listings::ONE_SERVER));
    stores.push(editable(&one_server::store_with_cas().expect("its options fit together"), &listings::ONE_SERVER));
    stores.push(editable(&lsm::store().expect("its options fit together"), &listings::LSM));
    stores.push(editable(&copies::store().expect("its options fit together"), &listings::COPIES));
    stores.push(editable(&time::store().expect("its options fit together"), &listings::TIME));
    stores.push(merge::store().expect("its options fit together"));
    stores.push(lattices::store().expect("its options fit together"));
    stores.push(editable(&quorums::store().expect("its options fit together"), &listings::QUORUMS));
    stores.push(editable(&paxos::store().expect("its options fit together"), &listings::PAXOS));
    stores.push(editable(&raft::store().expect("its options fit together"), &listings::RAFT));
    stores.push(editable(&lock::store().expect("its options fit together"), &listings::LOCK));
    stores.extend(noraft::stores().expect("the options of each store fit together"));
    stores.push(load::store().expect("its options fit together"));
    stores.push(editable(&shards::store().expect("its options fit together"), &listings::SHARDS));
    stores.push(database::store().expect("its options fit together"));
    stores.push(editable(&two_phase::store().expect("its options fit together"), &listings::TWO_PHASE));
    stores
}
