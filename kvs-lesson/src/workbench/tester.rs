//! Gives the verdict on a reader's code, in a worker.
//!
//! The runs of the book's scenes come first: some, such as Figure 8, take a random search hundreds of runs to find. In
//! each step that runs the reader's lines, the book's answer runs, too, from the same state (differential testing). A
//! difference is much easier to find than a failure, and without one, the two codes have the same runs.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_interpreter::{DIFFERENCE, ERROR, Error, LatticeListing, PANIC, Program};
use kvs_process::store::{ClusterConfig, StoreInfo};
use kvs_sim::check::Property;
use kvs_sim::edit::with_options;
use kvs_sim::explore::{CheckTarget, Counterexample, Tally, first_violation, shrink, stall_after, with_plain_data};
use kvs_sim::moves::{Move, Play, in_story, needed_moves, reduce};
use kvs_sim::schedule::Schedule;
use kvs_sim::search::{self, Search};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};
use xxhash_rust::xxh64::xxh64;

use super::exercise::with_all_rules;
use super::lattice::Model;
use super::replay::Case;
use super::variations::{Variations, story_in};
use super::{Chapter, Draft, Exercise, Submission, TaskReply, TestPhase, TestVerdict, schedules_of};
use crate::lattice_store::LatticeType;
use crate::library::Library;
use crate::scene::Scene;
use crate::workbench::SourceKind;

/// The [work](Program::take_work) for comparing steps in random runs. It takes about half a second.
const RANDOM_WORK: u32 = 5_000_000;
/// The budgets for shrinking, in [steps](kvs_sim::explore::Shrinking::steps): before a run becomes moves, for a stall,
/// and for any other run in real time.
const ROUGH_STEPS: u64 = 30_000;
const STALL_STEPS: u64 = 100_000;
const SHRINKING_STEPS: u64 = 400_000;
/// In a whole file, no circle shows the cause of a stall, so its run has to be smaller.
const FILE_STALL_STEPS: u64 = 2_000_000;

thread_local! {
    /// A worker gets many tasks for the same code.
    static LAST: RefCell<Option<(Submission, Rc<Tester>)>> = const { RefCell::new(None) };
}

/// A reader's code that has passed the type check, with its scene.
pub struct Tester {
    library: Library,
    /// None for a whole file.
    pub(super) scene: Option<Rc<Scene>>,
    pub(super) config: ClusterConfig,
    /// None for a value that merges: its servers are built in.
    pub(super) programs: Option<Programs>,
    /// The other numbers of servers with which the code must be right.
    pub(super) sizes: Vec<u32>,
    /// The rules of the program, with the tested code as the answer to the open one.
    pub(super) chapter: Chapter,
}

/// The code of a reader's servers.
pub(super) struct Programs {
    pub(super) own: Program,
    /// The same, with the book's answer beside it if there is one.
    pub(super) compared: Program,
    /// The book's answer.
    pub(super) reference: Option<Program>,
}

impl Tester {
    /// Checks the code. The outer error is the author's, and the inner one the reader's.
    pub(super) fn of(code: &Submission, library: &Library) -> Result<Result<Rc<Self>, Error>, String> {
        if let Some((_, tester)) =
            LAST.with_borrow(Clone::clone).filter(|(last, tester)| last == code && tester.library == *library)
        {
            return Ok(Ok(tester));
        }
        let tester = match code.scene {
            Some(_) => {
                let scene = Rc::new(code.scene(library)?);
                if scene.header.lattice.is_some() {
                    Model::of(code, library)?.and_then(|model| Ok(Self::of_store(model.store()?, library)))
                } else {
                    Self::of_hole(&scene, code.chapter.clone(), |_| code.draft.clone())?
                }
            }
            None => Self::of_file(&code.draft.text(), library),
        };
        Ok(tester.map(Rc::new).inspect(|tester| LAST.set(Some((code.clone(), tester.clone())))))
    }

    fn of_file(text: &str, library: &Library) -> Result<Self, Error> {
        // Stores with equal names are equal, so each text has a name of its own.
        let name = format!("file-{:x}", xxh64(text.as_bytes(), 0));
        if LatticeListing::is_lattice(text) {
            let store = LatticeType::of_file(text)?.store(StoreInfo::named(name.leak()))?;
            return Ok(Self::of_store(store.with_plain_names().config(), library));
        }
        let config = kvs_interpreter::load(&name, text)?.with_plain_names().config();
        let Some(listing) = kvs_interpreter::listing(&config) else { unreachable!("a loaded store is editable") };
        let own = Program::new(listing, text, &[Draft::whole(text).hole()])?;
        let programs = Programs { compared: own.clone(), own, reference: None };
        Ok(Self { programs: Some(programs), ..Self::of_store(config, library) })
    }

    /// Returns the tester of a store that has no scene, and whose servers are built in.
    pub(super) fn of_store(config: ClusterConfig, library: &Library) -> Self {
        Self {
            library: library.clone(),
            scene: None,
            config,
            programs: None,
            sizes: Vec::new(),
            chapter: Chapter::default(),
        }
    }

    fn of_hole(
        scene: &Rc<Scene>,
        mut chapter: Chapter,
        draft_of: impl FnOnce(&Exercise) -> Draft,
    ) -> Result<Result<Self, Error>, String> {
        let exercise = Exercise::in_chapter(scene, &chapter)?;
        let SourceKind::Process(listing) = exercise.source.kind else { return Err("this scene has no servers".into()) };
        let compile = |draft: &Draft| Program::new(listing, &draft.text(), &exercise.own_lines(draft));
        let draft = draft_of(&exercise);
        if let Some(rule) = chapter.rules.get_mut(chapter.open) {
            rule.answer = (draft != exercise.with_solution()).then(|| exercise.answer(&draft));
        }
        let program = match compile(&draft) {
            Ok(program) => program,
            Err(error) => return Ok(Err(error)),
        };
        let reference = compile(&exercise.with_solution());
        let reference = reference.map_err(|error| format!("the book's answer has an error in {error}"))?;
        let compared = program.compared_with(&reference);
        Ok(Ok(Self {
            library: scene.library.clone(),
            scene: Some(scene.clone()),
            config: exercise.config,
            sizes: exercise.hole.sizes,
            programs: Some(Programs { own: program, compared, reference: Some(reference) }),
            chapter,
        }))
    }

    /// Returns the tester of a program with other answers, or with another open rule. None if that has an error.
    pub(super) fn with_chapter(&self, chapter: Chapter) -> Option<Self> {
        let answer = chapter.open_rule()?.answer.clone();
        let draft_of = |it: &Exercise| answer.map_or_else(|| it.with_solution(), |answer| it.with_answer(&answer));
        Self::of_hole(self.scene.as_ref()?, chapter, draft_of).ok()?.ok()
    }

    /// Checks code that has had its first verdict.
    pub fn of_valid(code: &Submission, library: &Library) -> Result<Rc<Self>, String> {
        Self::of(code, library)?.map_err(|error| error.to_string())
    }

    /// Returns the search that `hunt(&server()).check_all()` makes of a whole file.
    pub(super) fn search(&self) -> Search {
        Search { shrinks: false, ..Search::new(self.config.clone(), CheckTarget::Claims, &[]) }
    }

    /// Returns a store with servers that run the reader's code.
    pub(super) fn running(&self, config: &ClusterConfig) -> ClusterConfig {
        self.programs.as_ref().map_or_else(|| config.clone(), |programs| programs.own.install(config))
    }

    /// Lets a search run the reader's code. It leaves its failure to [`explain`](Self::explain).
    pub fn install(&self, search: &mut Search) {
        search.hunt.config = self.running(&search.hunt.config);
        search.hunt.sizes.clone_from(&self.sizes);
        search.shrinks = false;
    }

    pub(super) fn test(
        &self,
        attack: &[Move],
        scenes: &[String],
        reply: &mut dyn FnMut(TaskReply),
    ) -> Result<TestVerdict, String> {
        let (own, programs) = self.scene.as_ref().zip(self.programs.as_ref()).ok_or("this file has no scene")?;
        if !attack.is_empty() {
            if let Some(failure) = self.failure(&Known { scene: own, moves: Some(attack) }) {
                return Ok(self.verdict(failure, reply));
            }
            reply(TaskReply::Passed(TestPhase::Attack, 1));
        }
        let strict = programs.compared.failing_at_difference();
        let (mut difference, mut passed) = (None, Vec::new());
        for scene in [own.clone()].into_iter().chain(self.others(own, scenes).map(Rc::new)) {
            let known = Known { scene: &scene, moves: None };
            // As long as the code acts like the book's, it needs no run of its own.
            let violation = difference.take().or_else(|| known.violation(Some(&strict)));
            if violation.is_some()
                && let Some(failure) = self.failure(&known)
            {
                return Ok(self.verdict(failure, reply));
            }
            difference = violation.filter(|case: &Case| is_about_code(&case.found));
            passed.push(scene);
        }
        reply(TaskReply::Passed(TestPhase::Scenes, u32::try_from(passed.len()).unwrap_or(u32::MAX)));
        let variations = Variations::new(&passed, &self.sizes);
        let Some(difference) = difference.or_else(|| variations.find_difference(&strict)) else {
            return self.compare_random_runs(&strict, reply);
        };
        if let Some(found) = self.plain_stall() {
            let found = with_plain_data(&found, &story_in(&found.recording.config, own));
            return Ok(Case { found, play: None }.verdict(self));
        }
        Ok(self.verdict(variations.find_failure(&difference, programs).unwrap_or(difference), reply))
    }

    /// Code that refuses too much often stalls from the start: without any fault, or with a minority down.
    fn plain_stall(&self) -> Option<Counterexample> {
        let others = self.sizes.iter().filter_map(|servers| self.config.with_servers(*servers));
        [self.config.clone()].into_iter().chain(others).find_map(|config| {
            let mut recording = Recording::new(self.running(&config), 1);
            let healthy = stall_after(&recording, &mut Tally::default());
            // The trial restarts those that the store can't do without.
            for server in config.server_ids().skip(config.servers as usize / 2 + 1) {
                recording.record(Moment::default(), Input::Crash(server));
            }
            healthy.or_else(|| stall_after(&recording, &mut Tally::default()))
        })
    }

    fn compare_random_runs(&self, strict: &Program, reply: &mut dyn FnMut(TaskReply)) -> Result<TestVerdict, String> {
        let mut search = Search::new(self.config.clone(), CheckTarget::Claims, &[]);
        self.install(&mut search);
        search.hunt.config = strict.install(&search.hunt.config);
        // That check would overlook differences.
        search.hunt.checks_progress = false;
        let (mut driver, mut has_time) = (search.start()?, budget(strict, RANDOM_WORK));
        while has_time()
            && let Some(batch) = driver.next_batch(1)
        {
            driver.record(search.simulate(&batch));
        }
        let runs = driver.passed();
        if driver.is_over()
            && let search::SearchVerdict::Failed { counterexample, .. } = search.conclude(driver, &mut |_| true)
        {
            return Ok(self.explain(*counterexample, reply));
        }
        reply(TaskReply::Passed(TestPhase::Search, runs));
        Ok(TestVerdict::ActsAlike(strict.compared_steps()))
    }

    /// Returns the attacks of a hole and the other scenes of its store, each when its turn comes.
    fn others(&self, own: &Scene, scenes: &[String]) -> impl Iterator<Item = Scene> {
        let of_book =
            schedules_of(self.config.name(), scenes, self.library.catalog()).filter(|other| other.header != own.header);
        // Each of these has played when it was loaded.
        let attacks =
            own.header.hole().into_iter().flat_map(|hole| &hole.attacks).filter_map(|name| self.library.file(name));
        attacks
            .flat_map(|file| Schedule::parse(&file.text, self.library.catalog()))
            .chain(of_book)
            .flat_map(|other| Scene::new(&other, &self.library))
    }

    fn failure(&self, known: &Known<'_>) -> Option<Case> {
        let case = known.violation(Some(&self.programs.as_ref()?.own))?;
        // A scene of the book may have options with which no code can be right. An author chooses her attacks.
        (self.library.file(self.config.name()).is_some() || known.violation(None).is_none()).then_some(case)
    }

    /// Makes a run of the search small, and finds the reader's mistake in it.
    pub fn explain(&self, found: Counterexample, reply: &mut dyn FnMut(TaskReply)) -> TestVerdict {
        self.verdict(Case { found, play: None }, reply)
    }

    fn verdict(&self, case: Case, reply: &mut dyn FnMut(TaskReply)) -> TestVerdict {
        let preview = case.verdict(self);
        // The values explain a panic. If it is an endless loop, each attempt to shrink its run would be slow.
        if [ERROR, PANIC].contains(&case.found.violation.name()) || self.has_reached_limit() {
            return preview;
        }
        reply(TaskReply::Preview(preview));
        self.smallest(case).verdict(self)
    }

    /// Whether the code of a value that merges has reached a limit of the interpreter.
    fn has_reached_limit(&self) -> bool {
        LatticeType::of_store(&self.config).is_some_and(|of_type| of_type.has_reached_limit())
    }

    fn smallest(&self, Case { found, play }: Case) -> Case {
        if let Some((play, found)) = play.and_then(|play| needed_moves(&play, &found.violation)) {
            return Case { found, play: Some(play) };
        }
        let story = self.scene.as_ref().map(|scene| story_in(&found.recording.config, scene)).unwrap_or_default();
        let shrunk = |found, budget| with_plain_data(&shrink(found, &mut |progress| progress.steps < budget), &story);
        if found.violation.property == Property::Progress {
            let budget = if self.scene.is_some() { STALL_STEPS } else { FILE_STALL_STEPS };
            return Case { found: shrunk(&found, budget), play: None };
        }
        if self.scene.is_none() && self.programs.is_some() {
            return self.smallest_of_file(found);
        }
        // Moves are removed much faster than events in real time, so a rough result is enough for them.
        let rough = shrunk(&found, ROUGH_STEPS);
        let reduced = match reduce(&rough) {
            Some(reduced) => reduced,
            None => {
                let found = shrunk(&rough, SHRINKING_STEPS);
                let Some(reduced) = reduce(&found) else { return Case { found, play: None } };
                reduced
            }
        };
        // The rough run may have had requests that can't be renamed.
        let renamed = with_plain_data(&reduced.1, &story);
        let reduced =
            if renamed.recording == reduced.1.recording { reduced } else { reduce(&renamed).unwrap_or(reduced) };
        // After a difference, the run must not go on to a harm.
        let (play, in_moves) = if is_about_code(&found) { reduced } else { in_story(reduced, &story) };
        let case = Case { found: in_moves, play: Some(play) };
        // A move can fire a timer early. If the store relies on its timers, that would refute any code.
        let reference = self.programs.as_ref().and_then(|programs| programs.reference.as_ref());
        if !self.search().allows_moves() && reference.is_some_and(|right| case.fails_with(right)) {
            return Case { found: shrunk(&rough, SHRINKING_STEPS), play: None };
        }
        case
    }
}

/// Returns a function that says whether a program has done less than this much work since now.
pub(super) fn budget(program: &Program, mut left: u32) -> impl FnMut() -> bool {
    program.take_work();
    move || {
        left = left.saturating_sub(program.take_work());
        left > 0
    }
}

/// Whether a violation is found in one step of the reader's code, and not by a check of the store.
pub(super) fn is_about_code(found: &Counterexample) -> bool {
    [ERROR, PANIC, DIFFERENCE].contains(&found.violation.name())
}

/// The run of a scene, which can be repeated with other code.
pub(super) struct Known<'a> {
    pub(super) scene: &'a Scene,
    /// The moves that replace the author's solution.
    pub(super) moves: Option<&'a [Move]>,
}

impl Known<'_> {
    pub(super) fn play(&self, config: &ClusterConfig) -> Option<Play> {
        let puzzle = self.scene.puzzle.as_ref()?;
        Some(puzzle.start(config).after(&puzzle.set_up).after(self.moves.unwrap_or(&puzzle.solution)))
    }

    /// Repeats the run with a program, or with the compiled store and all its rules. Returns the harm that it does to a
    /// client, or else the invariant that it violates.
    fn violation(&self, program: Option<&Program>) -> Option<Case> {
        let mut store = with_all_rules(self.scene.config());
        if let Some(program) = program {
            store = program.install(&store);
        }
        let play = self.play(&store);
        let (recording, end) = match &play {
            Some(play) => (play.runner().recording().clone(), play.runner().now()),
            None => with_options(self.scene.first_run().0, self.scene.first_run().1, &store),
        };
        let first = first_violation(&recording, end, true)?;
        let harm = if is_about_code(&first) { None } else { first_violation(&recording, end, false) };
        Some(Case { found: harm.unwrap_or(first), play })
    }
}
