//! The source code of the stores that a reader can edit in the book's exercises.
//!
//! A [`Listing`] pairs the text of a store's main file with its compiled types, so that the interpreter can run an
//! edited version in place of the original.

use kvs_interpreter::Listing;

/// Builds the [`Listing`] of `$module.rs`, which defines `$Process`. Each `$file` is a submodule that the interpreter
/// also needs in order to run the process.
macro_rules! listing {
    ($module:ident::$Process:ident, $($file:literal),*) => {
        Listing::new::<crate::$module::$Process, crate::$module::Rule>(
            concat!("book/code/src/", stringify!($module), ".rs"),
            include_str!(concat!(stringify!($module), ".rs")),
            &[$(include_str!(concat!(stringify!($module), "/", $file))),*],
        )
    };
}

pub(crate) static COPIES: Listing = listing!(copies::Copies, "rules.rs");
pub(crate) static DATABASE: Listing = listing!(database::Database, "rules.rs");
pub(crate) static LOCK: Listing = listing!(lock::Fencing, "rules.rs");
pub(crate) static LSM: Listing = listing!(lsm::SmallLsm, "rules.rs", "files.rs");
pub(crate) static ONE_SERVER: Listing = listing!(one_server::OneServer, "rules.rs");
pub(crate) static PAXOS: Listing = listing!(paxos::SmallPaxos, "rules.rs");
pub(crate) static QUORUMS: Listing = listing!(quorums::SmallQuorums, "rules.rs");
pub(crate) static RAFT: Listing = listing!(raft::SmallRaft, "rules.rs");
pub(crate) static SHARDS: Listing = listing!(shards::SmallShards, "rules.rs", "ring.rs");
pub(crate) static TIME: Listing = listing!(time::Leaderless, "rules.rs");
pub(crate) static TWO_PHASE: Listing = listing!(two_phase::TwoPhase, "rules.rs");
