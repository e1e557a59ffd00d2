//! Tests a reader's code on random variations of the book's puzzles, and on random walks.
//!
//! A [`variation`] plays the first moves of a base run, such as a puzzle's solution, and continues at random. The
//! search has two phases. The first looks for a step in which the reader's code acts differently from the book's
//! answer, which is easy to find. The second tries to turn that difference into a real failure. That takes further
//! steps after the difference, so half of its variations are based on the run from the first phase.
//!
//! Each phase ends with [random walks](super::walk), which need no puzzle. They come last, because a failure is easier
//! to understand with the requests of a scene.

use std::iter;
use std::rc::Rc;

use kvs_interpreter::{Program, has_differed};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, Fault};
use kvs_search::moves::{Play, variation};
use kvs_sim::ManualNetwork;

use super::budget::WorkBudget;
use super::exercise::with_all_rules;
use super::failure::{FailingRun, is_from_interpreter};
use super::scene_run::{SceneRun, scene_requests};
use super::tester::ServerPrograms;
use super::walk::{KEYS_MAX, random_walk, with_detour};
use crate::scene::Scene;

/// How many operations of the interpreter `find_difference` and `find_failure` may each use for variations. That
/// takes about a second.
const VARIATION_WORK: u64 = 11_000_000;
/// Likewise for random walks.
const WALK_WORK: u64 = 5_000_000;
/// The maximum number of walks in each phase. A walk in which no move is possible uses up no work.
const WALKS_MAX: usize = 200;
/// This many detours take about as much work as a walk.
const DETOURS_PER_WALK: usize = 4;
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
    /// The most keys that a walk may use.
    keys_max: usize,
}

impl<'a> Variations<'a> {
    pub(super) fn new(scenes: &'a [Rc<Scene>], sizes: &'a [u32]) -> Self {
        Self {
            scenes,
            sizes,
            keys_max: KEYS_MAX,
        }
    }

    /// Returns a search whose walks keep to the cluster and the first key of the reader's scene.
    pub(super) fn with_one_key(scenes: &'a [Rc<Scene>]) -> Self {
        Self {
            scenes,
            sizes: &[],
            keys_max: 1,
        }
    }

    /// Looks for a step in which the reader's code differs from the book's answer. `strict` is a program that fails at
    /// such a step. Violations of the store's own checks are ignored.
    pub(super) fn find_difference(&self, strict: &Program) -> Option<FailingRun> {
        self.vary_puzzles(strict)
            .or_else(|| self.walk(strict, DIFFERENCE_SEED, &difference_in))
    }

    /// Looks for a run that fails with the reader's code, but not with the book's answer.
    pub(super) fn find_failure(&self, difference: &FailingRun, programs: &ServerPrograms) -> Option<FailingRun> {
        if self.relies_on_clocks() {
            return None;
        }
        self.vary_difference(difference, programs)
            .or_else(|| self.find_failing_walk(programs, FAILURE_SEED))
    }

    /// Looks for a random walk that fails with the reader's code, but not with the book's answer.
    pub(super) fn find_failing_walk(&self, programs: &ServerPrograms, seed: u64) -> Option<FailingRun> {
        if self.relies_on_clocks() {
            return None;
        }
        self.walk(&programs.reader, seed, &|play| failure_in(play, programs))
    }

    /// Whether moves are an unfair test of the store: time stands still, so a lease would never expire.
    fn relies_on_clocks(&self) -> bool {
        let mut claims = self.scenes.iter().flat_map(|scene| scene.config().claims());
        claims.any(|claim| claim.ended_by.contains(&Fault::Drift))
    }

    /// Takes walks from the empty runs, and detours from the solutions of the puzzles, until `check` returns one.
    fn walk(&self, program: &Program, seed: u64, check: &dyn Fn(Play) -> Option<FailingRun>) -> Option<FailingRun> {
        let empty_runs = self.empty_runs(program);
        let solutions = self.solutions(program);
        let mut attacks = solutions.iter().cycle();
        let mut random = Stream::new(seed, StreamPurpose::Workload);

        let plays = empty_runs.iter().cycle().take(WALKS_MAX).flat_map(|start| {
            let mut plays = Vec::new();
            for attack in attacks.by_ref().take(DETOURS_PER_WALK) {
                plays.push(with_detour(&attack.play, &attack.requests, self.keys_max, &mut random));
            }
            plays.push(random_walk(&start.play, &start.requests, self.keys_max, &mut random));
            plays
        });
        WorkBudget::new(program, WALK_WORK).limit(plays).find_map(check)
    }

    fn vary_puzzles(&self, strict: &Program) -> Option<FailingRun> {
        let bases = self.base_runs(strict);
        let mut random = Stream::new(DIFFERENCE_SEED, StreamPurpose::Workload);

        // `bases[0]` comes from the reader's own scene, so vary it most often, by inserting it as every third run. By
        // index, the order is 0, 0, 1, then 0, 2, 3, then 0, 4, 5, and so on.
        let first = bases.first()?;
        let order = bases.chunks(2).flat_map(|pair| iter::once(first).chain(pair));
        let varied = order.cycle().map(|base| base.vary(&mut random));
        WorkBudget::new(strict, VARIATION_WORK)
            .limit(varied)
            .find_map(difference_in)
    }

    /// Returns `None` at once if `difference` is a timed run, which has no moves to vary.
    fn vary_difference(&self, difference: &FailingRun, programs: &ServerPrograms) -> Option<FailingRun> {
        let reader = &programs.reader;
        let differing = difference.play.as_ref()?;
        let config = reader.install(&with_spare_clients(differing.runner().config().clone()));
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
        WorkBudget::new(reader, VARIATION_WORK)
            .limit(unlucky.chain(varied))
            .find_map(|play| failure_in(play, programs))
    }

    /// Returns the runs that variations start from: the solution of each puzzle, and an empty run for each cluster
    /// size.
    fn base_runs(&self, program: &Program) -> Vec<BaseRun> {
        let mut bases = self.solutions(program);
        if self.scenes.first().is_some_and(|scene| scene.puzzle.is_some()) {
            // Put the empty runs near the front, because the budget may run out before the end of the list.
            bases.splice(1..1, self.empty_runs(program));
        }
        bases
    }

    fn solutions(&self, program: &Program) -> Vec<BaseRun> {
        let mut bases = Vec::new();
        for scene in self.scenes {
            let solution = SceneRun { scene, moves: None };
            if let Some(play) = solution.play(&config_for(scene, program)) {
                bases.push(BaseRun {
                    play,
                    requests: scene.requests.clone(),
                });
            }
        }
        bases
    }

    /// Returns an empty run of the reader's own scene for each cluster size.
    fn empty_runs(&self, program: &Program) -> Vec<BaseRun> {
        let Some(own_scene) = self.scenes.first() else {
            return Vec::new();
        };
        let config = config_for(own_scene, program);
        let resized = self.sizes.iter().filter_map(|servers| config.with_servers(*servers));
        // Also add an empty run with the scene's own number of servers. The scene's puzzle may deliver some messages
        // automatically, so variations of its solution could never delay those messages.
        let empty_runs = resized.chain([config.clone()]).map(|config| BaseRun {
            play: Play::new(&config, EMPTY_RUN_SEED, ManualNetwork::default()),
            requests: scene_requests(own_scene, &config),
        });
        empty_runs.collect()
    }
}

fn failure_in(play: Play, ServerPrograms { reference, .. }: &ServerPrograms) -> Option<FailingRun> {
    let run = FailingRun::check(play)?;
    // A move fires a timer at any moment, which breaks even correct code if the store relies on timing.
    let breaks_reference = reference.as_ref().is_some_and(|reference| run.fails_with(reference));
    (!breaks_reference).then_some(run)
}

fn difference_in(play: Play) -> Option<FailingRun> {
    // Checking a run takes a replay. Each server remembers whether it has ever differed from the book's answer, so skip
    // the check if none has.
    let world = play.runner().world();
    let any_differed = world
        .node_ids()
        .filter_map(|node| world.node(node).as_server())
        .any(has_differed);
    if !any_differed {
        return None;
    }
    FailingRun::check(play).filter(|run| is_from_interpreter(&run.counterexample))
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

fn config_for(scene: &Scene, program: &Program) -> ClusterConfig {
    program.install(&with_spare_clients(with_all_rules(scene.config())))
}

fn with_spare_clients(config: ClusterConfig) -> ClusterConfig {
    ClusterConfig {
        clients: config.clients.max(CLIENTS_MIN),
        ..config
    }
}
