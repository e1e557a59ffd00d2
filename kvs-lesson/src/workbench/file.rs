//! The methods of [`Tester`] that start the test of a standalone file, which has no reference answer to compare with.
//!
//! By default, a random search looks for a run that breaks one of the file's own claims. If the file belongs to a lab,
//! it runs the lab's tests instead, each of which is a script or a search. A script is played right here. A search is
//! only set up, so that the main thread can spread its runs over several workers.

use kvs_process::store::Names;
use kvs_search::search::{Search, Shrinking};
use serde::{Deserialize, Serialize};

use super::failure::FailingRun;
use super::{TaskError, TaskReply, TestPhase, Tester};
use crate::lab::{Lab, LabFailure, Test};

/// The default seed of `kvs lab`. Using it here gives the playground and the command the same runs.
const LAB_SEED: u32 = 1;

/// Identifies a test of a lab, in a form that can be sent to a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LabTest {
    /// The name of the lab.
    pub lab: String,
    /// The index of the test, counted across all parts of the lab.
    pub index: usize,
}

impl LabTest {
    /// Returns the lab and the test. `None` if there is no such test.
    pub fn find(&self) -> Option<(&'static Lab, &'static Test)> {
        let lab = crate::lab::find(&self.lab)?;
        let (_part, test) = lab.tests().nth(self.index)?;
        Some((lab, test))
    }
}

impl Tester {
    /// Starts a lab's test, or the default random search if `test` is `None`. A scripted test runs right away, and its
    /// result is returned. A search is only set up, and its initial state is returned.
    pub(super) fn begin_file_test(&self, test: Option<&LabTest>) -> Result<TaskReply, TaskError> {
        match self.play_or_prepare(test) {
            // There is no `TestPhase` for scripted tests, so report the success as if one scene had passed.
            Ok(None) => Ok(TaskReply::Passed(TestPhase::Scenes, 1)),
            Ok(Some(search)) => {
                let driver = search.start().map_err(TaskError::untestable)?;
                Ok(TaskReply::SearchStarted(Box::new(driver), search.runs))
            }
            Err(LabFailure::Run(mut counterexample)) => {
                // A script's messages call the servers S1, S2 and so on. Use the names that the picture shows.
                let violation = &mut counterexample.violation;
                if !violation.is_user_written() {
                    violation.what = Names::new(&counterexample.recording.config).replace_standard(&violation.what);
                }
                Ok(TaskReply::Tested(FailingRun::timed(*counterexample).verdict(self)))
            }
            Err(LabFailure::Invalid(reason)) => Err(TaskError::Untestable(reason)),
        }
    }

    /// Rebuilds the search that [`begin_file_test`](Self::begin_file_test) has started, possibly in another worker.
    pub(crate) fn file_search(&self, test: Option<&LabTest>) -> Result<Search, TaskError> {
        let search = self
            .play_or_prepare(test)
            .map_err(|failure| TaskError::Untestable(failure.reason()))?;
        search.ok_or(TaskError::NoRandomRuns)
    }

    /// Plays a scripted test, and returns `None` if it passes. For any other test, returns the search to run.
    fn play_or_prepare(&self, test: Option<&LabTest>) -> Result<Option<Search>, LabFailure> {
        let Some(test) = test else {
            return Ok(Some(self.default_search()));
        };
        let (lab, test) = test
            .find()
            .ok_or_else(|| LabFailure::Invalid("the lab has no such test".into()))?;
        let search = lab.start(test, &self.config, LAB_SEED)?;
        // The search doesn't need to shrink a failing run, because `Tester::explain` does.
        Ok(search.map(|search| Search {
            shrinking: Shrinking::Off,
            ..search
        }))
    }
}
