//! Helpers that load solutions of the labs, and plant mistakes in them.
//!
//! A lab is an assignment in numbered parts, with tests that grade the reader's server. The solutions are interpreted,
//! as in the browser. They are also compiled, as are the skeletons from which a reader starts.

mod compiled;
mod correct;
mod instructions;
mod interpreted;
mod loopholes;
mod mistakes;

#[allow(unreachable_pub, reason = "each is a file by itself")]
#[rustfmt::skip] // Tests edit these files as text.
mod solutions {
    pub mod independent;
    pub mod paxos;
    pub mod planted;
}

#[path = "../../skeletons"]
#[allow(unreachable_pub, unused, reason = "a skeleton doesn't use all that it gets")]
#[rustfmt::skip] // Tests edit these files as text.
mod skeletons {
    pub mod paxos;
    pub mod raft;
}

use std::fmt::Debug;

use kvs_lesson::lab::{Lab, Test};
use kvs_process::store::ClusterConfig;

use self::solutions::planted::Change;
use crate::effort::effort;

const SEED: u32 = 1;
/// A correct Raft that was written without a look at the grader.
const INDEPENDENT_RAFT: &str = include_str!("solutions/independent.rs");

fn load(text: &str) -> ClusterConfig {
    kvs_interpreter::load("solution.rs", text).unwrap().config()
}

fn replaced(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "{old}");
    text.replace(old, new)
}

/// Loads a solution with these variants of its enum `Change` switched on.
fn planted(text: &str, changes: &[impl Debug]) -> ClusterConfig {
    println!("With {changes:?}:");
    let list: Vec<_> = changes.iter().map(|change| format!("Change::{change:?}")).collect();
    load(&replaced(
        text,
        "&[Change] = &[]",
        &format!("&[Change] = &[{}]", list.join(", ")),
    ))
}

fn raft_with(changes: &[Change]) -> ClusterConfig {
    planted(include_str!("solutions/planted.rs"), changes)
}

fn paxos_with(changes: &[solutions::paxos::Change]) -> ClusterConfig {
    planted(include_str!("solutions/paxos.rs"), changes)
}

fn named(lab: &Lab, name: &str) -> &'static Test {
    lab.tests()
        .map(|(_, test)| test)
        .find(|test| test.name == name)
        .unwrap()
}

/// Checks that a test fails with these words in its reason.
fn check_fails(lab: &Lab, name: &str, config: &ClusterConfig, words: &str) -> Result<(), String> {
    for seed in 1..=effort(1, 3) {
        let Err(failure) = lab.grade(named(lab, name), config, seed, None) else {
            return Err(format!("{name} passes with seed {seed}"));
        };
        if !failure.reason().contains(words) {
            return Err(format!("{name} doesn't say `{words}`: {failure}"));
        }
    }
    Ok(())
}

#[track_caller]
fn assert_fails(lab: &Lab, name: &str, config: &ClusterConfig, words: &str) {
    if let Err(problem) = check_fails(lab, name, config, words) {
        panic!("{problem}");
    }
}
