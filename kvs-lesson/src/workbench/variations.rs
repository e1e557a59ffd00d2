//! Tests a reader's code on random variations of the book's puzzles.
//!
//! A [`variation`] plays the first moves of a base run, such as a puzzle's solution, and continues at random. The
//! search has two phases. The first looks for a step in which the reader's code acts differently from the book's
//! answer, which is easy to find. The second tries to turn that difference into a real failure. That takes further
//! steps after the difference, so half of its variations are based on the run from the first phase.

use std::iter;
use std::rc::Rc;

use kvs_interpreter::{Program, has_differed};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, Fault};
use kvs_sim::ManualNetwork;
use kvs_sim::moves::{Play, variation};

use super::budget::WorkBudget;
use super::exercise::with_all_rules;
use super::failure::{FailingRun, is_from_interpreter};
use super::scene_run::{SceneRun, scene_requests};
use super::tester::ServerPrograms;
use crate::scene::Scene;

/// How many operations of the interpreter `find_difference` and `find_failure` may each use. That takes about a second.
const PHASE_WORK: u32 = 11_000_000;
/// The seeds for `find_difference` and `find_failure`. They are fixed, so that the same code always gets the same
/// verdict.
const DIFFERENCE_SEED: u64 = 1;
const FAILURE_SEED: u64 = 2;
/// The seed for the variations that start from an empty run instead of a puzzle's solution.
const EMPTY_RUN_SEED: u64 = 1;
/// The minimum number of clients. Requests never time out in a puzzle, so each unanswered request ties up a client.
const CLIENTS_MIN: u32 = 5;

/// A search through the variations of some scenes' puzzles.
pub(super) struct Variations<'a> {
    /// The scenes to vary, starting with the one that the reader is working on.
    scenes: &'a [Rc<Scene>],
    /// Additional cluster sizes to try.
    sizes: &'a [u32],
}

impl<'a> Variations<'a> {
    pub(super) fn new(scenes: &'a [Rc<Scene>], sizes: &'a [u32]) -> Self {
        Self { scenes, sizes }
    }

    /// Looks for a step in which the reader's code differs from the book's answer. `strict` is a program that fails at
    /// such a step. Violations of the store's own checks are ignored.
    pub(super) fn find_difference(&self, strict: &Program) -> Option<FailingRun> {
        let bases = self.base_runs(strict);
        let mut random = Stream::new(DIFFERENCE_SEED, StreamPurpose::Workload);
        let mut budget = WorkBudget::new(strict, PHASE_WORK);

        // `bases[0]` comes from the reader's own scene, so vary it most often, by inserting it as every third run. By
        // index, the order is 0, 0, 1, then 0, 2, 3, then 0, 4, 5, and so on.
        let first = bases.first()?;
        let order = bases.chunks(2).flat_map(|pair| iter::once(first).chain(pair));
        for base in order.cycle() {
            budget.charge();
            if budget.is_spent() {
                break;
            }
            let play = base.vary(&mut random);
            // Checking a run takes a replay. Each server remembers whether it has ever differed from the book's answer,
            // so skip the check if none has.
            let world = play.runner().world();
            let any_differed = world
                .node_ids()
                .filter_map(|node| world.node(node).as_server())
                .any(has_differed);
            if any_differed
                && let Some(run) = FailingRun::check(play)
                && is_from_interpreter(&run.counterexample)
            {
                return Some(run);
            }
        }
        None
    }

    /// Looks for a run that fails with the reader's code, but not with the book's answer.
    pub(super) fn find_failure(&self, difference: &FailingRun, programs: &ServerPrograms) -> Option<FailingRun> {
        let ServerPrograms { reader, reference, .. } = programs;
        let differing = difference.play.as_ref()?;
        let config = differing.runner().config();
        // Time stands still in a puzzle, so a lease would never expire. Skip stores that rely on their clocks.
        if config
            .claims()
            .iter()
            .any(|claim| claim.ended_by.contains(&Fault::Drift))
        {
            return None;
        }

        let config = reader.install(&with_spare_clients(config.clone()));
        let seed = differing.runner().recording().seed;
        let near_difference = BaseRun {
            play: Play::new(&config, seed, differing.network().clone()).after(differing.moves()),
            requests: scene_requests(self.scenes.first()?, &config),
        };
        let bases = self.base_runs(reader);
        let mut random = Stream::new(FAILURE_SEED, StreamPurpose::Workload);
        let unlucky = self.scenes.iter().filter_map(|scene| unlucky_solution(scene, reader));
        let varied = bases
            .iter()
            .flat_map(|base| [&near_difference, base])
            .cycle()
            .map(|base| base.vary(&mut random));

        let mut budget = WorkBudget::new(reader, PHASE_WORK);
        for play in unlucky.chain(varied) {
            budget.charge();
            if budget.is_spent() {
                break;
            }
            let Some(run) = FailingRun::check(play) else { continue };
            // A variation fires timers at any moment, which breaks even correct code if the store relies on timing.
            let breaks_reference = reference.as_ref().is_some_and(|reference| run.fails_with(reference));
            if !breaks_reference {
                return Some(run);
            }
        }
        None
    }

    /// Returns the runs that variations start from: the solution of each puzzle, and an empty run for each cluster
    /// size.
    fn base_runs(&self, program: &Program) -> Vec<BaseRun> {
        let config_for = |scene: &Scene| program.install(&with_spare_clients(with_all_rules(scene.config())));
        let mut bases = Vec::new();
        for scene in self.scenes {
            let solution = SceneRun { scene, moves: None };
            if let Some(play) = solution.play(&config_for(scene)) {
                bases.push(BaseRun {
                    play,
                    requests: scene.requests.clone(),
                });
            }
        }

        let Some(own_scene) = self.scenes.first().filter(|scene| scene.puzzle.is_some()) else {
            return bases;
        };
        let resized = self
            .sizes
            .iter()
            .filter_map(|servers| config_for(own_scene).with_servers(*servers));
        // Also add an empty run with the scene's own number of servers. The scene's puzzle may deliver some messages
        // automatically, so variations of its solution could never delay those messages.
        let empty_runs = resized.chain([config_for(own_scene)]).map(|config| BaseRun {
            play: Play::new(&config, EMPTY_RUN_SEED, ManualNetwork::default()),
            requests: scene_requests(own_scene, &config),
        });
        // Put the empty runs near the front, because the budget may run out before the end of the list.
        bases.splice(1..1, empty_runs);
        bases
    }
}

/// A run from which variations branch off.
struct BaseRun {
    play: Play,
    /// The requests that clients can send in the random part of a variation.
    requests: Vec<(NodeId, KVSOperation)>,
}

impl BaseRun {
    fn vary(&self, random: &mut Stream) -> Play {
        variation(&self.play, &self.requests, random)
    }
}

/// Plays a puzzle's solution with all servers drawing the same random numbers, which catches code that relies on luck.
fn unlucky_solution(scene: &Scene, program: &Program) -> Option<Play> {
    let puzzle = scene.puzzle.as_ref()?;
    let config = program.install(&with_all_rules(scene.config()));
    let start = Play::new(&config, Stream::UNLUCKY_SEED, puzzle.header.network.clone());
    Some(start.after(&puzzle.setup).after(&puzzle.solution))
}

fn with_spare_clients(config: ClusterConfig) -> ClusterConfig {
    ClusterConfig {
        clients: config.clients.max(CLIENTS_MIN),
        ..config
    }
}
