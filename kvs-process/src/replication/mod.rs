//! What replicated stores have in common: majorities, the commands and members of a log, and the ways to read it.

mod log;
mod members;
mod quorum;
mod reads;

pub use self::log::LogCommand;
pub use self::members::Members;
pub use self::quorum::{Counted, Votes, majority};
pub use self::reads::{READ_ALONE, READS, ReadMode};
