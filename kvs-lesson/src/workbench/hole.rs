//! The methods of [`Tester`] that test the server code which a reader has written into the hole of a scene.
//!
//! The test is differential: in each step that reaches the reader's lines, the book's answer runs from the same state,
//! and the results are compared. A *difference* is much easier to find than a *failure*, which violates an invariant
//! or a guarantee. And as long as there is no difference, the reader's code is as correct as the book's.
//!
//! Known runs come first, because a random search needs hundreds of runs to hit some of them, such as Figure 8 of the
//! Raft paper. The order is:
//!
//! 1. the moves with which the reader has won the scene's puzzle,
//! 2. the runs of the scenes that use the same store,
//! 3. random [variations](super::variations) of their puzzles, and [random walks](super::walk),
//! 4. fully random runs.

use std::iter;
use std::rc::Rc;

use kvs_interpreter::Program;
use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_search::explore::{Counterexample, Style, Tally, stall_after, with_readable_data};
use kvs_search::moves::{Move, Play};
use kvs_search::search::SearchVerdict;
use kvs_sim::schedule::Schedule;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};

use super::budget::WorkBudget;
use super::failure::{FailingRun, is_from_interpreter};
use super::scene_run::{SceneRun, scene_requests};
use super::variations::Variations;
use super::{TaskError, TaskReply, TestPhase, TestVerdict, Tester, schedules_of};
use crate::scene::Scene;

/// The budget for fully random runs, in operations of the interpreter. It lasts about half a second.
const RANDOM_WORK: u64 = 5_000_000;
/// The seed of the runs that check whether a fresh cluster answers requests.
const STALL_SEED: u64 = 1;

/// The result of repeating the runs of scenes with the reader's code.
enum ScenesOutcome {
    Failed(FailingRun),
    Passed {
        scenes: Vec<Rc<Scene>>,
        /// The first run in which the code has differed from the book's answer.
        difference: Option<FailingRun>,
    },
}

impl Tester {
    /// Tests the code, and calls `reply` with the progress. `attack` holds the reader's winning moves, if any, and
    /// `schedules` the texts of the book's scenes.
    pub(super) fn test_hole(
        &self,
        attack: &[Move],
        schedules: &[String],
        reply: &mut dyn FnMut(TaskReply),
    ) -> Result<TestVerdict, TaskError> {
        let own_scene = self.scene.as_ref().ok_or(TaskError::NoScene)?;
        let programs = self.programs.as_ref().ok_or(TaskError::NoScene)?;

        if !attack.is_empty() {
            let run = SceneRun {
                scene: own_scene,
                moves: Some(attack),
            };
            if let Some(failure) = self.failure_in(&run) {
                return Ok(self.explain_run(failure, reply));
            }
            reply(TaskReply::Passed(TestPhase::Attack, 1));
        }

        let strict = programs.compared.failing_at_difference();
        let (scenes, difference) = match self.repeat_scenes(own_scene, schedules, &strict) {
            ScenesOutcome::Failed(failure) => return Ok(self.explain_run(failure, reply)),
            ScenesOutcome::Passed { scenes, difference } => (scenes, difference),
        };
        let scene_count = u32::try_from(scenes.len()).unwrap_or(u32::MAX);
        reply(TaskReply::Passed(TestPhase::Scenes, scene_count));

        let variations = Variations::new(&scenes, &self.sizes);
        let Some(difference) = difference.or_else(|| variations.find_difference(&strict)) else {
            return self.compare_random_runs(&strict, reply);
        };

        // The reader's code has acted differently from the book's answer. That may be harmless, so report it only if no
        // real failure turns up.
        if let Some(stall) = self.find_simple_stall().or_else(|| self.stall_after_setup(own_scene)) {
            let requests = scene_requests(own_scene, &stall.recording.config);
            return Ok(FailingRun::timed(with_readable_data(&stall, &requests)).verdict(self));
        }
        let run = variations.find_failure(&difference, programs).unwrap_or(difference);
        Ok(self.explain_run(run, reply))
    }

    /// Takes another round of random walks, which lasts about half a second. Returns a verdict if one of them fails.
    pub(crate) fn test_walks(&self, seed: u64, reply: &mut dyn FnMut(TaskReply)) -> Option<TestVerdict> {
        let variations = Variations::new(self.scene.as_slice(), &self.sizes);
        let failure = variations.find_failing_walk(self.programs.as_ref()?, seed)?;
        Some(self.explain_run(failure, reply))
    }

    /// Repeats the run of the reader's own scene, and then those of the other scenes, until one fails.
    ///
    /// `strict` is the reader's code, set up so that acting differently from the book's answer also counts as a
    /// violation. A run that passes with `strict` needs no further checks, so most runs are only replayed once.
    fn repeat_scenes(&self, own_scene: &Rc<Scene>, schedules: &[String], strict: &Program) -> ScenesOutcome {
        let mut scenes = Vec::new();
        let mut difference = None;
        for scene in iter::once(own_scene.clone()).chain(self.other_scenes(own_scene, schedules).map(Rc::new)) {
            let run = SceneRun {
                scene: &scene,
                moves: None,
            };
            let mut may_fail = true;
            if difference.is_none() {
                let violation = run.find_violation(Some(strict));
                may_fail = violation.is_some();
                difference = violation.filter(|violation| is_from_interpreter(&violation.counterexample));
            }
            if may_fail && let Some(failure) = self.failure_in(&run) {
                return ScenesOutcome::Failed(failure);
            }
            scenes.push(scene);
        }
        ScenesOutcome::Passed { scenes, difference }
    }

    /// Returns the other scenes on which to test the reader's code: first those that the author lists in the hole's
    /// `attacks`, then the book's scenes of the same store. They are built lazily, because building a scene simulates
    /// it.
    fn other_scenes(&self, own_scene: &Scene, schedules: &[String]) -> impl Iterator<Item = Scene> {
        let catalog = self.library.catalog();
        // Parse errors can be ignored here, because these files were checked when they were loaded.
        let attacks = own_scene
            .header
            .hole()
            .into_iter()
            .flat_map(|hole| &hole.attacks)
            .filter_map(|name| self.library.file(name))
            .flat_map(|file| Schedule::parse(&file.text, catalog));
        let from_book =
            schedules_of(self.config.name(), schedules, catalog).filter(|other| other.header != own_scene.header);
        attacks
            .chain(from_book)
            .flat_map(|schedule| Scene::new(&schedule, &self.library))
    }

    /// Repeats `run` with the reader's code, and returns the failure if that code is to blame for one.
    fn failure_in(&self, run: &SceneRun<'_>) -> Option<FailingRun> {
        let failure = run.find_violation(Some(&self.programs.as_ref()?.reader))?;
        // Some of the book's scenes use options under which even correct code fails, so ignore the failure if the run
        // also fails without the reader's code. For an author's own store, every failure counts, because the author has
        // picked its scenes as tests.
        let is_author_store = self.library.file(self.config.name()).is_some();
        let is_fair = is_author_store || run.find_violation(None).is_none();
        is_fair.then_some(failure)
    }

    /// Looks for a cluster size at which a freshly started cluster doesn't answer requests. That often happens if the
    /// reader's code rejects too many messages.
    fn find_simple_stall(&self) -> Option<Counterexample> {
        let resized = self
            .sizes
            .iter()
            .filter_map(|servers| self.config.with_servers(*servers));
        iter::once(self.config.clone())
            .chain(resized)
            .find_map(|config| self.stall_at_start(&config))
    }

    /// Checks that a fresh cluster answers requests, first without faults, and then with a minority of servers down.
    fn stall_at_start(&self, config: &ClusterConfig) -> Option<Counterexample> {
        let mut recording = Recording::new(self.with_reader_code(config), STALL_SEED);
        if let Some(stall) = stall_after(&recording, &mut Tally::default()) {
            return Some(stall);
        }

        // Crash all but a majority of the servers. If the store needs more than a majority, `stall_after` restarts the
        // ones that it needs.
        let majority = config.servers as usize / 2 + 1;
        for server in config.server_ids().skip(majority) {
            recording.record(Moment::default(), Input::Crash(server));
        }
        stall_after(&recording, &mut Tally::default())
    }

    /// Checks that the cluster answers requests after the setup of the scene's puzzle, with any one server down. A
    /// search would find such a stall, too, but late in a long run.
    fn stall_after_setup(&self, scene: &Scene) -> Option<Counterexample> {
        let setup = SceneRun {
            scene,
            moves: Some(&[]),
        };
        let readers = setup.play(&self.with_reader_code(&self.config))?;
        let books = setup.play(&self.config)?;
        // A client of the setup may insist on the crashed server. The reader isn't to blame for that.
        self.config
            .server_ids()
            .find_map(|server| stall_without(server, &readers).filter(|_| stall_without(server, &books).is_none()))
    }

    /// Compares the reader's code with the book's answer in random runs, until the `RANDOM_WORK` budget is spent.
    /// `strict` is the reader's code, set up to fail as soon as the two act differently.
    fn compare_random_runs(
        &self,
        strict: &Program,
        reply: &mut dyn FnMut(TaskReply),
    ) -> Result<TestVerdict, TaskError> {
        let mut search = self.default_search();
        search.settings.config = strict.install(&search.settings.config);
        // Skip the liveness check. If the code acted differently from the book's answer during that check, it would go
        // unnoticed.
        search.settings.checks_progress = false;

        let mut driver = search.start().map_err(TaskError::untestable)?;
        let budget = WorkBudget::new(strict, RANDOM_WORK);
        while !budget.is_spent()
            && let Some(batch) = driver.next_batch(1)
        {
            driver.record(search.simulate(&batch));
        }

        let runs = driver.passed();
        if driver.is_over()
            && let SearchVerdict::Failed { run, .. } = search.conclude(driver, &mut |_| true)
        {
            return Ok(self.explain(run.counterexample, reply));
        }
        // The budget runs out long before a seed has this style.
        if self.config.has_transactions() {
            search.settings.style = Some(Style::LongTransactions);
            if let Some(counterexample) = search.settings.run(search.first_seed) {
                return Ok(self.explain(counterexample, reply));
            }
        }
        reply(TaskReply::Passed(TestPhase::Search, runs));
        Ok(TestVerdict::MatchesReference(strict.compared_steps()))
    }
}

/// Crashes a server at the end of `play`, and returns the run if requests then go unanswered.
fn stall_without(server: NodeId, play: &Play) -> Option<Counterexample> {
    let mut runner = play.runner().clone();
    runner.act(Input::Crash(server), &mut ()).ok()?;
    let stall = stall_after(runner.recording(), &mut Tally::default())?;
    // The setup may have taken a key that can be written only once. The store is then right to refuse a put.
    let mut endings = stall.evidence.iter().filter_map(|request| request.ended.as_ref());
    let has_reply = endings.any(|ended| matches!(ended.outcome, Outcome::Ok(_)));
    (!has_reply).then_some(stall)
}
