//! The tests of a whole file: the search for a run that breaks its claims, or a test of a lab.

use kvs_process::store::Names;
use kvs_sim::explore::{Counterexample, shrink, with_plain_data};
use kvs_sim::moves::reduce;
use kvs_sim::search::Search;
use serde::{Deserialize, Serialize};

use super::replay::Case;
use super::{TaskReply, TestPhase, Tester};
use crate::lab::{Lab, LabFailure, Test};

/// The seed with which `kvs lab` judges by default.
const LAB_SEED: u32 = 1;
/// The most rounds of shrinking for a run that stays in real time. Each takes up to a few seconds.
const ROUNDS_MAX: usize = 3;

/// The name of a lab's test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LabTest {
    /// The name of the lab.
    pub lab: String,
    /// The index among all of its tests.
    pub index: usize,
}

impl LabTest {
    /// Returns the lab and the test. None if there is no such test.
    pub fn find(&self) -> Option<(&'static Lab, &'static Test)> {
        let lab = crate::lab::find(&self.lab)?;
        Some((lab, lab.tests().nth(self.index)?.1))
    }
}

impl Tester {
    /// Plays the script of a test, or returns its search. Without a test, that is the [usual one](Self::search).
    fn start(&self, test: Option<&LabTest>) -> Result<Option<Search>, LabFailure> {
        let Some(test) = test else { return Ok(Some(self.search())) };
        let (lab, test) = test.find().ok_or_else(|| LabFailure::Invalid("the lab has no such test".into()))?;
        Ok(lab.start(test, &self.config, LAB_SEED)?.map(|search| Search { shrinks: false, ..search }))
    }

    /// Returns the search that a worker has [begun](super::Task::Begin). Fails if the test has none.
    pub fn search_of(&self, test: Option<&LabTest>) -> Result<Search, String> {
        self.start(test).map_err(|failure| failure.reason())?.ok_or_else(|| "this test has no random runs".into())
    }

    /// Shrinks a run with more effort than for a hole: no answer shows which of its steps matter.
    pub(super) fn smallest_of_file(&self, mut found: Counterexample) -> Case {
        for _ in 0..ROUNDS_MAX {
            let smaller = shrink(&found, &mut |_| true);
            if self.search().allows_moves()
                && let Some((play, found)) = reduce(&with_plain_data(&smaller, &[]))
            {
                return Case { found, play: Some(play) };
            }
            if smaller == found {
                break;
            }
            found = smaller;
        }
        Case { found: with_plain_data(&found, &[]), play: None }
    }

    /// The error says why the store can't be tested.
    pub(super) fn begin(&self, test: Option<&LabTest>) -> Result<TaskReply, String> {
        match self.start(test) {
            Ok(None) => Ok(TaskReply::Passed(TestPhase::Scenes, 1)),
            Ok(Some(search)) => Ok(TaskReply::Begun(search.start()?.into(), search.runs)),
            Err(LabFailure::Run(mut found)) => {
                // A script calls the servers S1 and S2.
                if !found.violation.has_users_words {
                    found.violation.what = Names::new(&found.recording.config).replace_standard(&found.violation.what);
                }
                Ok(TaskReply::Tested(Case { found: *found, play: None }.verdict(self)))
            }
            Err(LabFailure::Invalid(why)) => Err(why),
        }
    }
}
