//! Tests of async stores: `cargo test --features tokio --test tokio`.
#![allow(clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod calls;
mod clock;
mod disk;
mod failures;
mod invariants;
mod primary;
mod probe;

use kvs_zoo::asynchronous::{AsyncProcess, Tokio};
use kvs_zoo::prelude::*;

const S1: NodeId = NodeId(0);
const S2: NodeId = NodeId(1);

fn store<P: AsyncProcess>() -> Servers<Tokio<P>> {
    Servers::minimal(2).surviving(Survives::TransientFaults)
}

#[track_caller]
fn assert_fails<T: std::fmt::Debug>(result: Result<T, Error>, reason: &str) {
    let error = result.unwrap_err();
    assert!(
        error.failure().is_some_and(|failure| failure.reason().contains(reason)),
        "expected `{reason}`: {error}"
    );
}
