//! Servers that run a program from outside, such as a user's own store.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::fault::Fault;
use crate::options::Options;
use crate::process::{NodeId, Server};
use crate::server::program::Trouble;
use crate::server::{ClientOptions, Program};
use crate::time::Span;
use crate::zoo::{Architecture, Claim, Guarantee, Part, Properties, Store, StoreInfo, StoreProtocol, part};

const INFO: StoreInfo = StoreInfo {
    title: "Your own store",
    summary: "Every server runs the program that you write. Clients send requests, and servers send each other \
        messages.",
    promise: "Linearizable: the store behaves like a single copy. That is the goal, and the page stops at the first \
              reply that breaks it.",
    try_this: "Choose a challenge, and click “Test it”. The page says which reply is wrong, and why. Correct the \
               program, and test it again.",
    picture: "put x=1 expect ok\nrun 100ms",
    letter: 'N',
    ..StoreInfo::named("own")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    // A program need not recognise a repeated request. So a client sends each one once, and waits for as long as it
    // may take.
    let client = ClientOptions { retries: 0, retry_after: Span::from_secs(2), ..ClientOptions::default() };
    let program = Some(Program::default());
    Store::new(INFO, Architecture { servers: 3, client, program, ..Architecture::new(Programs) })
}

/// The protocol of servers that run a program from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Programs;

impl Options for Programs {}

impl StoreProtocol for Programs {
    fn part(&self) -> Part {
        part("program", "None")
    }

    fn build(&self, store: &Architecture, _servers: &Arc<[NodeId]>) -> Vec<Server> {
        store.program.iter().flat_map(|program| store.program_servers(program)).collect()
    }

    fn claims(&self, store: &Architecture) -> Vec<Claim> {
        // A program has no disk, and what its servers store can't be seen from outside. So durability is not claimed.
        let guarantee = if store.workload().has_keys() { Guarantee::Linearizability } else { Guarantee::Replies };
        let ended_by: &[Fault] = match store.task.faults {
            Trouble::Crash => &[Fault::LostMemory, Fault::Wipe],
            Trouble::Nothing | Trouble::Network => &[Fault::Crash, Fault::Wipe],
        };
        vec![Claim::new(guarantee, ended_by)]
    }

    fn properties(&self) -> Properties {
        Properties { has_server_options: true, messages: &["Message"], timers: &["Wake"], ..Properties::default() }
    }
}
