//! Tests of the engine, with minimal processes in place of real stores.

mod delivery;
mod restarts;
mod syncs;
mod timers;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, Process, Server};
use kvs_process::store::Node;
use kvs_process::time::{Span, Time};

const SEED: u64 = 1;

/// Creates this many servers that run `P`.
pub(super) fn servers<P: Process<Message: kvs_process::data::Data> + Clone>(
    options: P::Options,
    count: u32,
) -> Vec<Node> {
    let server = Server::new::<P, _>(Arc::new(options), (0..count).map(NodeId).collect());
    vec![server.into(); count as usize]
}

fn at_ms(ms: u64) -> Time {
    Time::ZERO + Span::from_ms(ms)
}
