//! The labs, in which a reader writes a whole server, and their grader. The page and `kvs lab` both use it.
//!
//! Most tests force one race: they hold all messages, deliver some, and fire timers by hand. They never look into a
//! message, so they fit any server that keeps to its lab's text. Random runs then look for what no script has foreseen.
//!
//! The grader takes only the servers of a store, which may be interpreted or compiled. It chooses their number, the
//! clients, the network and the guarantee itself.

mod common;
mod failure;
mod grader;
mod paxos;
mod raft;
mod run;
mod setup;

pub use failure::{EXPECTATION, LabFailure};
pub use grader::{Lab, LabPart, Test, tested};
pub use paxos::PAXOS;
pub use raft::RAFT;

/// All labs, in the order of the book.
pub static LABS: [&Lab; 2] = [&PAXOS, &RAFT];

/// Returns the lab with this [name](Lab::name).
pub fn find(name: &str) -> Option<&'static Lab> {
    LABS.into_iter().find(|lab| lab.name == name)
}
