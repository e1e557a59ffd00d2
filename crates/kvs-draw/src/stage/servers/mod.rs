//! Selects what the servers show.
//!
//! A card has a [`summary`] of the server's [`values`] and its [`log`], and a [`status`]. After a change of the shard
//! map, it shows which keys the server gains or loses ([`moves`]). Screen readers get a [`description`].

pub(super) mod contents;
pub(super) mod description;
pub(super) mod log;
pub(super) mod moves;
pub(super) mod rumor;
pub(super) mod status;
mod summary;
pub(super) mod values;

pub(super) use self::summary::{StoredKeys, summarize};
