//! Tests a reader's code on random [variations](variation) of the book's puzzles.
//!
//! A difference from the book's answer shows in a single step, so it is easy to find. A failure needs some more steps
//! after that one, so it is sought near the run with the difference.

use std::rc::Rc;

use kvs_interpreter::{Program, has_differed};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::random::{Purpose, Stream};
use kvs_process::store::{ClusterConfig, Fault};
use kvs_sim::ManualNetwork;
use kvs_sim::explore::first_violation;
use kvs_sim::moves::{Play, variation};

use super::exercise::with_all_rules;
use super::replay::Case;
use super::tester::{Known, Programs, budget, is_about_code};
use crate::scene::Scene;

/// The [work](Program::take_work) for finding a difference, and then for finding a failure. Each takes about a second.
const DIFFERENCE_WORK: u32 = 11_000_000;
const FAILURE_WORK: u32 = 11_000_000;
/// The number of clients in a variation. None gives up while time stands still.
const CLIENTS: u32 = 5;

/// The requests of a scene's people.
type Story = Vec<(NodeId, KVSOperation)>;

pub(super) struct Variations<'a> {
    /// The reader's scene is the first.
    scenes: &'a [Rc<Scene>],
    /// The other numbers of servers to try.
    sizes: &'a [u32],
}

impl<'a> Variations<'a> {
    pub(super) fn new(scenes: &'a [Rc<Scene>], sizes: &'a [u32]) -> Self {
        Self { scenes, sizes }
    }

    /// Looks for a step in which a program differs from its reference. Other violations don't count here.
    pub(super) fn find_difference(&self, strict: &Program) -> Option<Case> {
        let attacks = self.attacks(strict);
        let mut random = Stream::new(1, Purpose::Workload);
        let mut has_time = budget(strict, DIFFERENCE_WORK);
        // The reader's scene gets every third turn.
        let turns = attacks.chunks(2).flat_map(|two| attacks[..1].iter().chain(two));
        turns.cycle().take_while(|_| has_time()).find_map(|(attack, story)| {
            let play = variation(attack, story, &mut random);
            let world = play.runner().world();
            // A server remembers that it has differed, so most runs need no replay with checks.
            if !world.node_ids().filter_map(|node| world.node(node).as_server()).any(has_differed) {
                return None;
            }
            let found = first_violation(play.runner().recording(), play.runner().now(), true).filter(is_about_code)?;
            Some(Case { found, play: Some(play) })
        })
    }

    /// Looks for a run that fails with the reader's code, and not with the book's.
    pub(super) fn find_failure(&self, difference: &Case, programs: &Programs) -> Option<Case> {
        let Programs { own, reference, .. } = programs;
        let differing = difference.play.as_ref()?;
        let config = differing.runner().config();
        // While time stands still, a lease never ends.
        if config.claims().iter().any(|claim| claim.ended_by.contains(&Fault::Drift)) {
            return None;
        }
        let config = own.install(&ClusterConfig { clients: config.clients.max(CLIENTS), ..config.clone() });
        let seed = differing.runner().recording().seed;
        let near = Play::new(&config, seed, differing.network().clone()).after(differing.moves());
        let near = (near, story_in(&config, self.scenes.first()?));

        let attacks = self.attacks(own);
        let unlucky = self.scenes.iter().filter_map(|scene| {
            let puzzle = scene.puzzle.as_ref()?;
            let config = own.install(&with_all_rules(scene.config()));
            let start = Play::new(&config, Stream::UNLUCKY_SEED, puzzle.front.network.clone());
            Some(start.after(&puzzle.set_up).after(&puzzle.solution))
        });
        let mut random = Stream::new(2, Purpose::Workload);
        let turns = attacks.iter().flat_map(|attack| [&near, attack]);
        let varied = turns.cycle().map(|(attack, story)| variation(attack, story, &mut random));
        let mut has_time = budget(own, FAILURE_WORK);
        unlucky.chain(varied).take_while(|_| has_time()).find_map(|play| {
            let found = first_violation(play.runner().recording(), play.runner().now(), true)?;
            // A variation fires timers at any moment. If the store relies on them, that would refute any code.
            Some(Case { found, play: Some(play) }).filter(|case| reference.iter().all(|right| !case.fails_with(right)))
        })
    }

    /// Returns the solution of each puzzle, and a run without moves for each number of servers.
    fn attacks(&self, program: &Program) -> Vec<(Play, Story)> {
        let store_of = |scene: &Scene| {
            let clients = scene.config().clients.max(CLIENTS);
            program.install(&ClusterConfig { clients, ..with_all_rules(scene.config()) })
        };
        let mut attacks = Vec::new();
        for scene in self.scenes {
            let solution = Known { scene, moves: None }.play(&store_of(scene));
            attacks.extend(solution.map(|play| (play, scene.requests.clone())));
        }
        let Some(own) = self.scenes.first().filter(|own| own.puzzle.is_some()) else { return attacks };
        // A puzzle may let some messages arrive by themselves, so its own size needs such a run, too.
        let others = self.sizes.iter().filter_map(|servers| store_of(own).with_servers(*servers));
        let sizes = others.chain([store_of(own)]);
        let starts = sizes.map(|config| (Play::new(&config, 1, ManualNetwork::default()), story_in(&config, own)));
        // They come early, because the budget may not last for all.
        attacks.splice(1..1, starts);
        attacks
    }
}

/// Returns the requests of a scene's people, who are numbered after the servers of this store.
pub(super) fn story_in(config: &ClusterConfig, scene: &Scene) -> Story {
    let renumbered = |client: NodeId| NodeId(client.0 - scene.config().servers + config.servers);
    scene.requests.iter().map(|(client, op)| (renumbered(*client), op.clone())).collect()
}
