//! Repeats the run of a scene with different server code.
//!
//! A scene shows how a store fails when one of its safety rules is off, so its run makes a good test for a reader's
//! version of that rule. A puzzle is repeated move by move. Any other scene is repeated with the same requests and
//! faults.

use kvs_interpreter::Program;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_search::explore::first_violation;
use kvs_search::moves::{Move, Play};
use kvs_sim::edit::with_options;

use super::exercise::with_all_rules;
use super::failure::{FailingRun, is_from_interpreter};
use crate::scene::Scene;

/// The run of a scene, as a test case.
pub(super) struct SceneRun<'a> {
    pub(super) scene: &'a Scene,
    /// The moves to make in the scene's puzzle. `None` for the author's solution.
    pub(super) moves: Option<&'a [Move]>,
}

impl SceneRun<'_> {
    /// Plays the puzzle's moves on the store `config`. Returns `None` if the scene is not a puzzle.
    pub(super) fn play(&self, config: &ClusterConfig) -> Option<Play> {
        let puzzle = self.scene.puzzle.as_ref()?;
        let moves = self.moves.unwrap_or(&puzzle.solution);
        Some(puzzle.start(config).after(&puzzle.setup).after(moves))
    }

    /// Repeats the run with all safety rules on, and returns it if it fails. The servers run `program`, or the store's
    /// own code if that is `None`.
    pub(super) fn find_violation(&self, program: Option<&Program>) -> Option<FailingRun> {
        let mut config = with_all_rules(self.scene.config());
        if let Some(program) = program {
            config = program.install(&config);
        }

        let play = self.play(&config);
        let (recording, end) = match &play {
            Some(play) => (play.runner().recording().clone(), play.runner().now()),
            None => {
                let (recording, end) = self.scene.first_run();
                with_options(recording, end, &config)
            }
        };

        let checks_invariants = true;
        let mut counterexample = first_violation(&recording, end, checks_invariants)?;
        // Check again without the internal invariants. If the run goes on to a failure that clients can see, report
        // that one instead.
        let checks_invariants = false;
        if !is_from_interpreter(&counterexample)
            && let Some(client_visible) = first_violation(&recording, end, checks_invariants)
        {
            counterexample = client_visible;
        }
        Some(FailingRun { counterexample, play })
    }
}

/// Returns the requests of a scene's clients, adapted to the cluster `config`.
///
/// Client IDs follow the server IDs, so they shift if the cluster has more or fewer servers than the scene.
pub(super) fn scene_requests(scene: &Scene, config: &ClusterConfig) -> Vec<(NodeId, KVSOperation)> {
    let renumber = |client: NodeId| NodeId(client.0 - scene.config().servers + config.servers);
    scene
        .requests
        .iter()
        .map(|(client, op)| (renumber(*client), op.clone()))
        .collect()
}
