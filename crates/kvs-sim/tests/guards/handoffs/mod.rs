//! How keys get to their new owner when the shard map changes.

mod crashes;
mod late_keys;
mod protocol;
mod requests;
