//! The labs, in which a reader implements a whole Paxos or Raft server, and the tests that grade them. Both the
//! playground and `kvs lab` run these tests.
//!
//! Most tests are scripts that force one particular race: they hold all messages, deliver a chosen few, and fire timers
//! early. Scripts never look inside a message, so they work with any server that follows the lab's instructions. Random
//! runs then search for the bugs that no script anticipates.
//!
//! The grader takes only the server code from the reader's store, which may be interpreted or compiled. It chooses the
//! number of servers, the clients, the network and the guarantee itself (`setup.rs`). The scripts are in `paxos/`,
//! `raft/` and `common.rs`, and control the simulation through `run.rs`.

mod common;
mod failure;
mod filter;
mod grader;
mod paxos;
mod raft;
mod run;
mod server;
mod setup;

pub use failure::LabFailure;
pub use grader::{Lab, LabPart, Test, describe_runs};
pub use paxos::PAXOS;
pub use raft::RAFT;

/// All labs, in the order of the book.
pub static LABS: [&Lab; 2] = [&PAXOS, &RAFT];

/// Returns the lab with this [name](Lab::name).
pub fn find(name: &str) -> Option<&'static Lab> {
    LABS.into_iter().find(|lab| lab.name == name)
}
