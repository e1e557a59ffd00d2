//! The judges of the labs, in which a reader writes a whole server.
//!
//! Most tests force one race: they hold all messages, deliver some, and fire timers by hand. They never look into a
//! message, so they fit any server that keeps to its lab's text. Random runs then look for what no script has foreseen.

pub mod paxos;
pub mod raft;
mod run;

use std::panic::{AssertUnwindSafe, catch_unwind};

use kvs_zoo::prelude::*;

use self::run::{Run, S1, S2, S3, S4, S5, put};

/// A hunt counts on from its first seed. With this distance, the hunts of two seeds of a lab have no run in common.
const RUNS_PER_SEED: u64 = 10_000;

type Checked = Result<(), Error>;

/// A lab. Its chapter, its skeleton and its command have its name.
pub struct Lab {
    /// The name.
    pub name: &'static str,
    /// The tests of each stage. They need nothing that a later stage builds.
    pub stages: &'static [&'static [Test]],
}

impl Lab {
    /// Returns all tests in order, each with the number of its stage, from 1.
    pub fn tests(&self) -> impl Iterator<Item = (usize, &'static Test)> {
        (1..).zip(self.stages).flat_map(|(stage, tests)| tests.iter().map(move |test| (stage, test)))
    }
}

/// A test of a lab.
pub struct Test {
    /// The name, which is unique in the lab.
    pub name: &'static str,
    /// The requirement that it tests, as a sentence.
    pub demands: &'static str,
    /// The anchor of the chapter's section that has the rule and its scene.
    pub section: &'static str,
    run: fn(&Setup<'_>) -> Checked,
}

impl Test {
    /// Runs the test. The error is the report for the reader.
    pub fn judge(&self, store: &dyn Submission, seed: u32) -> Result<(), Error> {
        let setup = Setup { store, seed: Seed(u64::from(seed) * RUNS_PER_SEED), options: Vec::new() };
        // The simulator catches the panics of steps, but scripts also call `status`.
        let task = format!("the test `{}` with `--seed {seed}`", self.name);
        let checked = kvs_zoo::watch(task, || catch_unwind(AssertUnwindSafe(|| (self.run)(&setup))));
        checked.unwrap_or_else(|_| Err(Error::Invalid("your code has panicked".into())))
    }
}

/// Lists tests: `function, "section", "What it demands.";`. Each has the name of its function.
macro_rules! tests {
    ($($run:ident, $section:literal, $demands:literal;)+) => {
        &[$($crate::labs::Test { name: stringify!($run), demands: $demands, section: $section, run: $run }),+]
    };
}
use tests;

/// The store that is judged. Its type is erased, so that an edit of the server doesn't compile the tests again.
pub trait Submission {
    /// Starts the store with these options.
    fn cluster(&self, options: &[(&str, String)], seed: Seed) -> Result<Cluster<KeyValue>, Error>;

    /// Prepares a hunt in the store with these options.
    fn hunt(&self, options: &[(&str, String)]) -> Hunt;
}

impl<S: Backend<KeyValue> + Clone, R: Routing> Submission for KVSServer<KeyValue, S, R> {
    fn cluster(&self, options: &[(&str, String)], seed: Seed) -> Result<Cluster<KeyValue>, Error> {
        Cluster::new(&with_options(self.clone(), options), seed)
    }

    fn hunt(&self, options: &[(&str, String)]) -> Hunt {
        hunt(&with_options(self.clone(), options)).without_varied_options()
    }
}

fn with_options<S: Backend<KeyValue>, R: Routing>(
    store: KVSServer<KeyValue, S, R>,
    options: &[(&str, String)],
) -> KVSServer<KeyValue, S, R> {
    options.iter().fold(store, |store, (name, value)| store.option(name, value))
}

/// The store of a test, with its seed and options. By default, it has three servers.
#[derive(Clone)]
struct Setup<'a> {
    store: &'a dyn Submission,
    seed: Seed,
    options: Vec<(&'static str, String)>,
}

impl Setup<'_> {
    fn option(&self, name: &'static str, value: impl std::fmt::Display) -> Self {
        let mut changed = self.clone();
        changed.options.push((name, value.to_string()));
        changed
    }

    fn servers(&self, count: u32) -> Self {
        self.option("replicas", count)
    }

    /// Returns a hunt on three servers, and a shorter one on five.
    fn hunts(&self) -> [Hunt; 2] {
        [(3, 300), (5, 50)]
            .map(|(count, runs)| self.store.hunt(&self.servers(count).options).seed(self.seed).runs(runs))
    }
}

fn random_partitions(setup: &Setup<'_>) -> Checked {
    for hunt in setup.hunts() {
        hunt.without(Fault::Crash).check(Guarantee::Linearizability)?;
    }
    Ok(())
}

fn random_crashes(setup: &Setup<'_>) -> Checked {
    for hunt in setup.hunts() {
        hunt.check(Guarantee::Linearizability)?;
    }
    Ok(())
}

fn any_minority_lost(setup: &Setup<'_>) -> Checked {
    for (count, lost) in [(3, &[S1][..]), (3, &[S2]), (3, &[S3]), (5, &[S1, S2]), (5, &[S3, S4]), (5, &[S5, S1])] {
        let mut run = Run::in_real_time(&setup.servers(count))?;
        run.serve(&put("x", "1"))?;
        for server in lost {
            run.crash_for_good(server)?;
        }
        run.finish()?;
    }
    Ok(())
}

fn all_restart(setup: &Setup<'_>) -> Checked {
    let mut run = Run::in_real_time(setup)?;
    run.serve(&put("x", "1"))?;
    run.reboot(&[S1, S2, S3])?;
    run.finish()
}
