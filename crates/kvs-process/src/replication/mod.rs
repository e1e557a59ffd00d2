//! Building blocks that replication protocols share.
//!
//! - [`majority`] and [`Votes`] determine when a quorum is reached.
//! - [`LogCommand`] is the content of a slot in a replicated log, and [`Members`] lists the servers that vote on it.
//! - [`ReadMode`] selects whether reads go through the log or take a shortcut.

mod log;
mod members;
mod quorum;
mod reads;

pub use self::log::LogCommand;
pub use self::members::Members;
pub use self::quorum::{Votes, majority};
pub use self::reads::{READ_LOCALLY, READS, ReadMode};
