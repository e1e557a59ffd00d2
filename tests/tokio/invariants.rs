//! A user's invariant can read the state of async servers.

use std::sync::atomic::Ordering;

use kvs_zoo::asynchronous::Tokio;
use kvs_zoo::prelude::*;

use crate::probe::{Idle, Probe};

fn is_never_called(servers: &[&Tokio<Probe<Idle>>]) -> Result<(), String> {
    let mut booted = servers.iter().filter_map(|server| server.get());
    if booted.any(|server| server.calls.load(Ordering::Relaxed) > 0) {
        Err("called".into())
    } else {
        Ok(())
    }
}

#[test]
fn broken_invariant_is_reported_with_the_state_of_the_server() {
    // A probe offers an action that calls S1, and the search triggers it.
    let store = Servers::minimal(3).invariant("never called", is_never_called);

    let report = hunt(&store).check_invariants().unwrap_err().to_string();

    assert!(
        report.starts_with("the invariant \"never called\" is broken: called"),
        "{report}"
    );
    assert!(report.contains(r#"("calls", 1)"#), "{report}");
}
