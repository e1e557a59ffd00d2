//! The tests of the Raft lab.
//!
//! Each part of the lab has a module, with a table of its tests followed by their scripts. The steps that the scripts
//! share, such as electing a leader or committing a write, are in [`steps`]. Rule numbers refer to the book's section
//! "Raft on one page".

mod crashes;
mod elections;
mod log;
mod new_leaders;
mod retries;
mod snapshots;
mod steps;

use kvs_process::routing::RoutingOptions;

use crate::lab::grader::{Lab, LabPart};

/// The lab of the chapter "Raft from scratch".
pub static RAFT: Lab = Lab {
    name: "raft",
    title: "Raft",
    skeleton: include_str!("../../../skeletons/raft.rs"),
    parts: &[
        LabPart {
            title: "Elections",
            tests: elections::TESTS,
        },
        LabPart {
            title: "The log",
            tests: log::TESTS,
        },
        LabPart {
            title: "New leaders",
            tests: new_leaders::TESTS,
        },
        LabPart {
            title: "Crashes",
            tests: crashes::TESTS,
        },
        LabPart {
            title: "Retries",
            tests: retries::TESTS,
        },
        LabPart {
            title: "Snapshots",
            tests: snapshots::TESTS,
        },
    ],
    routing: RoutingOptions::Leader,
};
