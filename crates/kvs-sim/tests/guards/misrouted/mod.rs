//! Requests that reach the wrong shard.

mod forwarding;
mod proxy;
mod refusals;
