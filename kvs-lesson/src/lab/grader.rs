//! A lab with its parts and tests, and the two ways to run a test.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::ClusterConfig;
use kvs_process::store::guard::protect;
use kvs_sim::search::{Limits, Search, SearchVerdict, Summary};

use crate::lab::failure::{Checked, LabFailure};
use crate::lab::setup::{SERVERS_MAX, Setup};

/// A lab.
pub struct Lab {
    /// Its name in commands and links, which is also that of its chapter: `raft`.
    pub name: &'static str,
    /// The name of its protocol: `Raft`.
    pub title: &'static str,
    /// The store file with which a reader begins.
    pub skeleton: &'static str,
    /// The parts. None needs what a later one builds.
    pub parts: &'static [LabPart],
    pub(crate) routing: RoutingOptions,
}

/// A part of a lab.
pub struct LabPart {
    /// A word or two.
    pub title: &'static str,
    /// Its tests. Only the last one can be [random](Test::is_random).
    pub tests: &'static [Test],
}

/// A test of a lab.
pub struct Test {
    /// The name, which is unique in the lab.
    pub name: &'static str,
    /// The requirement that it tests, as a sentence.
    pub demands: &'static str,
    /// The book's section that has the rule and its scene: `raft.html#who-leads`.
    pub section: &'static str,
    pub(crate) kind: Kind,
}

pub(crate) enum Kind {
    Script(fn(&Setup) -> Checked),
    Random(fn(&Setup) -> Result<Search, LabFailure>),
}

impl Test {
    /// Whether it is a search through random runs, and no script.
    pub fn is_random(&self) -> bool {
        matches!(self.kind, Kind::Random(_))
    }
}

impl Lab {
    /// Returns all tests in order, each with the number of its part, from 1.
    pub fn tests(&self) -> impl Iterator<Item = (usize, &'static Test)> + use<> {
        (1..).zip(self.parts).flat_map(|(number, part)| part.tests.iter().map(move |test| (number, test)))
    }

    /// Plays the script of a test, and returns None if it passes. For a random test, returns the search that must pass.
    ///
    /// It needs neither threads nor a clock. The seed chooses the random runs, latencies and timeouts.
    ///
    /// # Errors
    ///
    /// Returns the run in which the script fails, or why the store doesn't fit the lab.
    pub fn start(&self, test: &Test, config: &ClusterConfig, seed: u32) -> Result<Option<Search>, LabFailure> {
        let setup = Setup::new(config, self.routing, seed);
        match test.kind {
            Kind::Script(play) => play(&setup).map(|()| None),
            Kind::Random(search) => search(&setup).map(Some),
        }
    }

    /// Runs a whole test, with its search on all cores. Returns the summary of that search, if it has one.
    ///
    /// `runs` replaces the number of random runs, which is so small that the page can answer in seconds.
    ///
    /// # Errors
    ///
    /// As for [`start`](Self::start). A random run that fails is shrunk. A panic in a server's step fails its run.
    pub fn grade(
        &self,
        test: &Test,
        config: &ClusterConfig,
        seed: u32,
        runs: Option<u32>,
    ) -> Result<Option<Summary>, LabFailure> {
        // The guard keeps the names of the servers, for its message about a hang.
        let mut config = ClusterConfig { servers: SERVERS_MAX, ..config.clone() };
        protect(&mut config);
        let Some(mut search) = self.start(test, &config, seed)? else { return Ok(None) };
        search.runs = runs.unwrap_or(search.runs);
        match search.run_on_threads(Limits::default(), &mut |_| {}) {
            SearchVerdict::Passed(summary) => Ok(Some(*summary)),
            SearchVerdict::Failed { counterexample, nondeterminism: None, .. } => Err(LabFailure::Run(counterexample)),
            SearchVerdict::Failed { counterexample, nondeterminism: Some(why), .. } => Err(LabFailure::Invalid(
                format!("{}\nThe run can't be shown, because {why}.", counterexample.describe()),
            )),
            SearchVerdict::Invalid(why) => Err(LabFailure::Invalid(why)),
        }
    }
}

/// Says which runs a random test has passed: their number, their servers and their faults.
pub fn tested(summary: &Summary) -> String {
    format!("{} random runs ({})", summary.runs, summary.setting())
}

/// Lists tests: `function, "section", "The demand.";`. Each has the name of its function. A random one follows `=>`.
macro_rules! tests {
    (@$kind:ident $function:ident, $section:literal, $demands:literal) => {
        Test {
            name: stringify!($function),
            demands: $demands,
            section: $section,
            kind: $crate::lab::grader::Kind::$kind($function),
        }
    };
    ($($script:ident, $($texts:literal),+;)+ $(=> $search:ident, $($last_texts:literal),+;)?) => {
        &[$(tests!(@Script $script, $($texts),+),)+ $(tests!(@Random $search, $($last_texts),+))?]
    };
}
pub(crate) use tests;
