//! The structure of a lab, and the entry points for running its tests.
//!
//! A [`Lab`] consists of parts, and each part of tests. A test is either a script or a search through random runs.
//! [`Lab::grade`] runs either kind to completion. The playground calls [`Lab::start`] instead, so that it can spread a
//! search over its web workers.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::ClusterConfig;
use kvs_process::store::guard::protect;
use kvs_search::search::{Limits, Search, SearchVerdict, Shrinking, Summary};

use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::setup::{SERVERS_MAX, TestSetup};

/// An assignment to implement a protocol, with the tests that grade it.
pub struct Lab {
    /// The name in commands and URLs, such as `raft`. The lab's chapter has the same name.
    pub name: &'static str,
    /// The name of the protocol, such as `Raft`.
    pub title: &'static str,
    /// The source file that the reader starts from.
    pub skeleton: &'static str,
    /// The parts, in the order in which to solve them. No test depends on code from a later part.
    pub parts: &'static [LabPart],
    /// How clients choose the server for a request.
    pub(crate) routing: RoutingOptions,
}

/// A group of tests that cover one topic of a lab.
pub struct LabPart {
    /// The topic in a word or two, such as `Elections`.
    pub title: &'static str,
    /// The tests. Only the last one may be [random](Test::is_random).
    pub tests: &'static [Test],
}

/// A test of a lab.
pub struct Test {
    /// The name, which is unique in the lab.
    pub name: &'static str,
    /// The requirement that is tested, as a sentence for the reader.
    pub requirement: &'static str,
    /// A link to the section of the book that explains the requirement, such as `raft.html#who-leads`.
    pub section: &'static str,
    pub(crate) kind: TestKind,
}

pub(crate) enum TestKind {
    /// The function plays a fixed scenario.
    Script(fn(&TestSetup) -> ScriptResult),
    /// The function configures a search through random runs, which must find no violation.
    Random(fn(&TestSetup) -> Result<Search, LabFailure>),
}

impl Test {
    /// Whether the test searches through random runs instead of playing a script.
    pub fn is_random(&self) -> bool {
        matches!(self.kind, TestKind::Random(_))
    }
}

impl Lab {
    /// Returns all tests in order, each with the number of its part, counting from 1.
    pub fn tests(&self) -> impl Iterator<Item = (usize, &'static Test)> + use<> {
        (1..)
            .zip(self.parts)
            .flat_map(|(number, part)| part.tests.iter().map(move |test| (number, test)))
    }

    /// Runs a scripted test, and returns `None` if it passes. For a random test, returns the search for the caller to
    /// run.
    ///
    /// This needs neither threads nor a clock, so it works in a browser. `seed` determines the random runs, latencies
    /// and timeouts.
    ///
    /// # Errors
    ///
    /// Fails if the script fails, or if the store doesn't meet the lab's requirements.
    pub fn start(&self, test: &Test, config: &ClusterConfig, seed: u32) -> Result<Option<Search>, LabFailure> {
        let setup = TestSetup::new(config, self.routing, seed);
        match test.kind {
            TestKind::Script(play) => play(&setup).map(|()| None),
            TestKind::Random(search) => search(&setup).map(Some),
        }
    }

    /// Runs a test to completion. A random test uses all cores, and returns a summary of its runs.
    ///
    /// `runs` overrides the number of random runs. The default is small, so that the playground can answer in seconds.
    ///
    /// # Errors
    ///
    /// Fails like [`start`](Self::start), or with a shrunk counterexample if a random run fails. A panic in a server is
    /// caught, and counts as a failure of its run.
    pub fn grade(
        &self,
        test: &Test,
        config: &ClusterConfig,
        seed: u32,
        runs: Option<u32>,
    ) -> Result<Option<Summary>, LabFailure> {
        // `protect` turns a panic in the reader's servers into a failure of the run. It also records the servers'
        // names, which it needs to report a hang, so give it the largest cluster that any test uses.
        let mut config = ClusterConfig {
            servers: SERVERS_MAX,
            ..config.clone()
        };
        protect(&mut config);

        let Some(mut search) = self.start(test, &config, seed)? else {
            return Ok(None);
        };
        search.runs = runs.unwrap_or(search.runs);
        // A lab tells all its failures with their times, because most of its tests are scripts with deadlines.
        search.shrinking = Shrinking::Timed;
        match search.run_on_threads(Limits::default(), &mut |_| {}) {
            SearchVerdict::Passed(summary) => Ok(Some(*summary)),
            SearchVerdict::Failed {
                run,
                nondeterminism: None,
                ..
            } => Err(LabFailure::Run(Box::new(run.counterexample))),
            SearchVerdict::Failed {
                run,
                nondeterminism: Some(reason),
                ..
            } => Err(LabFailure::Invalid(format!(
                "{}\nThe run can't be shown, because {reason}.",
                run.counterexample.describe()
            ))),
            SearchVerdict::Invalid(reason) => Err(LabFailure::Invalid(reason)),
        }
    }
}

/// Describes the runs that a random test has passed: their number, their servers and their faults.
pub fn describe_runs(summary: &Summary) -> String {
    format!("{} random runs ({})", summary.runs, summary.setting())
}
