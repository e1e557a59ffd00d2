//! Builds a [`LatticeModel`] from the code that a reader has submitted.
//!
//! A model needs a [`LatticeScene`], which lists the replicas, their buttons and the checks. Code that fills a hole
//! gets these from the scene that has the hole, and a standalone file gets defaults.

use kvs_interpreter::Lattice;
use kvs_sim::schedule::{LatticeCheck, LatticeScene};

use super::model::LatticeModel;
use super::table::StateTable;
use crate::library::Library;
use crate::workbench::{Draft, Exercise, SourceKind, Submission, TaskError, naming_config};

/// How many of a standalone file's updates get a button at each replica.
const FILE_BUTTONS_MAX: usize = 4;

impl LatticeModel {
    /// Type-checks the code, and sets up its replicas. A mistake in the reader's code gives [`TaskError::Code`].
    pub(crate) fn load(code: &Submission, library: &Library) -> Result<Self, TaskError> {
        let text = code.draft.text();
        if code.scene.is_none() {
            return Self::from_file(&text);
        }

        let scene = code.load_scene(library)?;
        let exercise = Exercise::new(&scene)?;
        let SourceKind::Lattice(listing) = exercise.source.kind else {
            return Err(TaskError::NoLattice);
        };
        let lattice_scene = scene.header.lattice.clone().ok_or(TaskError::NoLattice)?;

        let check_methods = lattice_scene
            .checks
            .iter()
            .filter(|check| matches!(check, LatticeCheck::Method { .. }))
            .map(|check| check.name().into())
            .collect();
        let lattice = Lattice::new(listing, &text, &exercise.own_lines(&code.draft), check_methods)?;
        Self::new(StateTable::new(lattice)?, lattice_scene, scene.config())
    }

    /// Loads a standalone file into a default scene, which has three replicas and only checks convergence.
    fn from_file(text: &str) -> Result<Self, TaskError> {
        let all_lines = Draft::whole(text).hole();
        let table = StateTable::new(Lattice::from_file(text, &[all_lines])?)?;
        let buttons: Vec<String> = table.code.updates().take(FILE_BUTTONS_MAX).map(String::from).collect();
        if buttons.is_empty() {
            return Err(TaskError::NoUpdates);
        }

        let scene = LatticeScene {
            search_depth: 0,
            figure_depth: 1,
            shows_contents: false,
            opens_on_order: false,
            text: String::new(),
            replicas: vec![buttons; LatticeScene::REPLICAS_MAX],
            checks: vec![LatticeCheck::Convergent],
            goal: None,
        };
        Self::new(table, scene, &naming_config())
    }
}
