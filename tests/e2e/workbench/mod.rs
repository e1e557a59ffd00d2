//! The workbench: an editor in which a reader fills a *hole* in a listing, and has the code checked.

mod drafts;
mod lattices;
mod layout;
mod limits;
mod verdicts;

/// The hole is Raft's rule that a voter refuses a candidate whose log is behind.
const LONG_LOG: &str = include_str!("../../../book/src/scenes/raft/long_log.kvs");
/// The hole is Raft's rule that a server votes only once in a term.
const TWO_VOTES: &str = include_str!("../../../book/src/scenes/raft/two_votes.kvs");
