//! The stores that the book builds, chapter by chapter.
//!
//! They use only the public API of `kvs-zoo`, just as a reader's stores do. [`library`] makes them available to the
//! book's scenes, and [`programs()`] turns each chapter's store into a single file that a reader can edit.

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
use kvs_lesson::library::{BookProgram, Library, Programs};
use kvs_zoo::catalog::Store;
use kvs_zoo::{Error, catalog};

pub use self::programs::{program_with, programs};

/// Returns everything that the book's scenes can refer to: the built-in stores, and the book's own stores, lattices and
/// programs.
#[expect(clippy::expect_used, clippy::missing_panics_doc, reason = "a test builds this list")]
pub fn library() -> Library {
    let stores = stores().expect("the options of each store fit together");
    let catalog = catalog::built_in().with(stores).expect("all stores have different names");
    let programs = Programs { all: book_programs, with_listing: program_with };
    Library::from(catalog).with_lattices(&lattices::LISTINGS).with_programs(programs)
}

fn book_programs() -> Vec<BookProgram> {
    programs().into_iter().map(|(file_name, title, text)| BookProgram { file_name, title, text }).collect()
}

/// Builds the book's stores. An [`editable`] store carries its source code, so that exercises can run edited versions
/// of it in the interpreter.
fn stores() -> Result<Vec<Store>, Error> {
    let mut stores = vec![
        editable(&one_server::store()?, &listings::ONE_SERVER),
        editable(&one_server::store_with_cas()?, &listings::ONE_SERVER),
        editable(&lsm::store()?, &listings::LSM),
        editable(&copies::store()?, &listings::COPIES),
        editable(&time::store()?, &listings::TIME),
        merge::store()?,
        lattices::store()?,
        editable(&quorums::store()?, &listings::QUORUMS),
        editable(&paxos::store()?, &listings::PAXOS),
        editable(&raft::store()?, &listings::RAFT),
        editable(&lock::store()?, &listings::LOCK),
    ];
    stores.extend(noraft::stores()?);
    stores.extend([
        load::store()?,
        editable(&shards::store()?, &listings::SHARDS),
        editable(&database::store()?, &listings::DATABASE),
        editable(&two_phase::store()?, &listings::TWO_PHASE),
    ]);
    Ok(stores)
}
