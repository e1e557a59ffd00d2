//! The lab of Raft. Each stage has a module.

mod crashes;
mod elections;
mod log;
mod new_leaders;
mod retries;
mod snapshots;
mod steps;

use kvs_process::routing::RoutingOptions;

use crate::lab::judge::{Lab, Stage};

/// The lab of the chapter "Raft from scratch".
pub static RAFT: Lab = Lab {
    name: "raft",
    title: "Raft",
    skeleton: include_str!("../../../skeletons/raft.rs"),
    stages: &[
        Stage { title: "Elections", tests: elections::TESTS },
        Stage { title: "The log", tests: log::TESTS },
        Stage { title: "New leaders", tests: new_leaders::TESTS },
        Stage { title: "Crashes", tests: crashes::TESTS },
        Stage { title: "Retries", tests: retries::TESTS },
        Stage { title: "Snapshots", tests: snapshots::TESTS },
    ],
    routing: RoutingOptions::Leader,
};
