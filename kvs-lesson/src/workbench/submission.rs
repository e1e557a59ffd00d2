//! A reader's code on its way to a worker.

use kvs_sim::schedule::Schedule;
use serde::{Deserialize, Serialize};

use super::{Chapter, Draft, TaskError};
use crate::library::Library;
use crate::scene::Scene;

/// A reader's code, with the context that a worker needs to run it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// The schedule text of the scene for which the reader has written this code. `None` for a standalone file.
    pub scene: Option<String>,
    /// The other holes of the same file, with the reader's answers to them. Empty if there are none.
    pub chapter: Chapter,
    /// The full text in the editor.
    pub draft: Draft,
}

impl Submission {
    /// Parses and simulates the scene for which the reader has written this code.
    pub(super) fn load_scene(&self, library: &Library) -> Result<Scene, TaskError> {
        let text = self.scene.as_deref().ok_or(TaskError::NoScene)?;
        let schedule = Schedule::parse(text, library.catalog())?;
        Ok(Scene::new(&schedule, library)?)
    }
}
