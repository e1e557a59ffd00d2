use alloc::vec::Vec;

use crate::fault::Fault;
use crate::server::program::Trouble;
use crate::server::{ClientOptions, Program};
use crate::time::Span;
use crate::zoo::catalog::StoreInfo;
use crate::zoo::{Architecture, Claim, Guarantee, StoreKind};

pub(super) const INFO: StoreInfo = StoreInfo {
    kind: StoreKind::Own,
    name: "own",
    title: "Your own store",
    summary: "Every server runs the program that you write. Clients send requests, and servers send each other \
        messages.",
    promise: "Linearizable: the store behaves like a single copy. That is the goal, and the page stops at the first \
              reply that breaks it.",
    try_this: "Choose a challenge, and click “Test it”. The page says which reply is wrong, and why. Correct the \
               program, and test it again.",
    picture: "put x=1 expect ok\nrun 100ms",
    letter: 'N',
    architecture,
    claims,
};

fn architecture() -> Architecture {
    Architecture {
        kind: StoreKind::Own,
        servers: 3,
        // A program need not recognise a repeated request. So a client sends each one once, and waits for as long as it
        // may take.
        client: ClientOptions { retries: 0, retry_after: Span::from_secs(2), ..ClientOptions::default() },
        program: Some(Program::default()),
        ..super::local::INFO.architecture()
    }
}

/// A program has no disk. What its servers store can't be seen from outside, so nothing is said about durability.
fn claims(store: &Architecture) -> Vec<Claim> {
    let guarantee = if store.workload().has_keys() { Guarantee::Linearizability } else { Guarantee::Replies };
    let ended_by: &[Fault] = match store.task.faults {
        Trouble::Crash => &[Fault::LostMemory, Fault::Wipe],
        Trouble::Nothing | Trouble::Network => &[Fault::Crash, Fault::Wipe],
    };
    vec![Claim::new(guarantee, ended_by)]
}
