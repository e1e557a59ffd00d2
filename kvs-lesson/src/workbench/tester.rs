//! Gives the verdict on a reader's code, in a worker.
//!
//! The runs of the book's scenes come first: some, such as Figure 8, take a random search hundreds of runs to find. In
//! each step that runs the reader's lines, the book's answer runs, too, from the same state (differential testing). A
//! difference is much easier to find than a failure, and without one, the two codes have the same runs.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_interpreter::{DIFFERENCE, ERROR, Error, PANIC, Program, has_differed};
use kvs_process::random::{Purpose, Stream};
use kvs_process::store::ClusterConfig;
use kvs_sim::check::Property;
use kvs_sim::edit::with_options;
use kvs_sim::explore::{Counterexample, Tally, Target, first_violation, shrink, stall_after, with_plain_data};
use kvs_sim::moves::{Move, Play, in_story, needed_moves, reduce, variation};
use kvs_sim::schedule::Schedule;
use kvs_sim::search::{self, Search};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};
use xxhash_rust::xxh64::xxh64;

use super::exercise::with_all_rules;
use super::replay::Case;
use super::{Chapter, Draft, Exercise, Reply, Stage, Submission, Verdict, schedules_of};
use crate::library::Library;
use crate::scene::Scene;
use crate::workbench::SourceKind;

/// The [work](Program::take_work) for comparing steps: in variations of the scenes, and in random runs. Together they
/// take one or two seconds.
const VARIED_WORK: u32 = 11_000_000;
const RANDOM_WORK: u32 = 5_000_000;
/// The number of clients in a variation. None gives up while time stands still.
const CLIENTS: u32 = 5;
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
    pub(super) program: Program,
    /// The same, with the book's answer beside it if there is one.
    pub(super) compared: Program,
    /// The book's answer.
    reference: Option<Program>,
    /// The rules of the program, with the tested code as the answer to the open one.
    pub(super) chapter: Chapter,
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
                Self::of_hole(&scene, code.chapter.clone(), |_| code.draft.clone())?
            }
            None => Self::of_file(&code.draft.text(), library),
        };
        Ok(tester.map(Rc::new).inspect(|tester| LAST.set(Some((code.clone(), tester.clone())))))
    }

    fn of_file(text: &str, library: &Library) -> Result<Self, Error> {
        // Stores with equal names are equal, so each text has a name of its own.
        let name = format!("file-{:x}", xxh64(text.as_bytes(), 0));
        let config = kvs_interpreter::load(&name, text)?.with_plain_names().config();
        let Some(listing) = kvs_interpreter::listing(&config) else { unreachable!("a loaded store is editable") };
        let program = Program::new(listing, text, &[Draft::whole(text).hole()])?;
        Ok(Self {
            library: library.clone(),
            scene: None,
            config,
            compared: program.clone(),
            program,
            reference: None,
            chapter: Chapter::default(),
        })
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
            program,
            compared,
            reference: Some(reference),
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
        Search { shrinks: false, ..Search::new(self.config.clone(), Target::Claims, &[]) }
    }

    /// Lets a search run the reader's code. It leaves its failure to [`explain`](Self::explain).
    pub fn install(&self, search: &mut Search) {
        install(&self.program, search);
    }

    pub(super) fn test(
        &self,
        attack: &[Move],
        scenes: &[String],
        reply: &mut dyn FnMut(Reply),
    ) -> Result<Verdict, String> {
        let own = self.scene.as_ref().ok_or("this file has no scene")?;
        if !attack.is_empty() {
            if let Some(failure) = self.failure(&Known { scene: own, moves: Some(attack) }) {
                return Ok(self.verdict(failure, reply));
            }
            reply(Reply::Passed(Stage::Attack, 1));
        }
        let strict = self.compared.failing_at_difference();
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
        reply(Reply::Passed(Stage::Scenes, u32::try_from(passed.len()).unwrap_or(u32::MAX)));
        let Some(difference) = difference.or_else(|| difference_in_variations(&passed, &strict)) else {
            return self.compare_random_runs(&strict, reply);
        };
        Ok(match self.plain_stall() {
            Some(found) => Case { found, play: None }.verdict(self),
            None => self.verdict(difference, reply),
        })
    }

    /// Code that refuses too much often stalls from the start: without any fault, or with one server down.
    fn plain_stall(&self) -> Option<Counterexample> {
        let healthy = Recording::new(self.program.install(&self.config), 1);
        let mut weakened = healthy.clone();
        weakened.record(Moment::default(), Input::Crash(self.config.server_ids().last()?));
        [healthy, weakened].iter().find_map(|recording| stall_after(recording, &mut Tally::default()))
    }

    fn compare_random_runs(&self, strict: &Program, reply: &mut dyn FnMut(Reply)) -> Result<Verdict, String> {
        let mut search = Search::new(self.config.clone(), Target::Claims, &[]);
        install(strict, &mut search);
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
            && let search::Verdict::Failed { counterexample, .. } = search.conclude(driver, &mut |_| true)
        {
            return Ok(self.explain(*counterexample, reply));
        }
        reply(Reply::Passed(Stage::Search, runs));
        Ok(Verdict::ActsAlike(strict.compared_steps()))
    }

    /// Returns the attacks of a hole and the other scenes of its store, each when its turn comes.
    fn others(&self, own: &Scene, scenes: &[String]) -> impl Iterator<Item = Scene> {
        let of_book =
            schedules_of(self.config.name(), scenes, self.library.catalog()).filter(|other| other.front != own.front);
        // Each of these has played when it was loaded.
        let attacks =
            own.front.hole().into_iter().flat_map(|hole| &hole.attacks).filter_map(|name| self.library.file(name));
        attacks
            .flat_map(|file| Schedule::parse(&file.text, self.library.catalog()))
            .chain(of_book)
            .flat_map(|other| Scene::new(&other, &self.library))
    }

    fn failure(&self, known: &Known<'_>) -> Option<Case> {
        let case = known.violation(Some(&self.program))?;
        // A scene of the book may have options with which no code can be right. An author chooses her attacks.
        (self.library.file(self.config.name()).is_some() || known.violation(None).is_none()).then_some(case)
    }

    /// Makes a run of the search small, and finds the reader's mistake in it.
    pub fn explain(&self, found: Counterexample, reply: &mut dyn FnMut(Reply)) -> Verdict {
        self.verdict(Case { found, play: None }, reply)
    }

    fn verdict(&self, case: Case, reply: &mut dyn FnMut(Reply)) -> Verdict {
        let preview = case.verdict(self);
        // The values explain a panic. If it is an endless loop, each attempt to shrink its run would be slow.
        if [ERROR, PANIC].contains(&case.found.violation.name()) {
            return preview;
        }
        reply(Reply::Preview(preview));
        self.smallest(case).verdict(self)
    }

    fn smallest(&self, Case { found, play }: Case) -> Case {
        if let Some((play, found)) = play.and_then(|play| needed_moves(&play, found.violation.property)) {
            return Case { found, play: Some(play) };
        }
        let shrunk = |found, budget| with_plain_data(&shrink(found, &mut |progress| progress.steps < budget));
        if found.violation.property == Property::Progress {
            let budget = if self.scene.is_some() { STALL_STEPS } else { FILE_STALL_STEPS };
            return Case { found: shrunk(&found, budget), play: None };
        }
        let Some(scene) = &self.scene else { return self.smallest_of_file(found) };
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
        // After a difference, the run must not go on to a harm.
        let story = if is_about_code(&found) { &[][..] } else { &scene.requests };
        let (play, in_moves) = in_story(reduced, story);
        let case = Case { found: in_moves, play: Some(play) };
        // A move can fire a timer early. If the store relies on its timers, that would refute any code.
        if !self.search().allows_moves() && self.reference.as_ref().is_some_and(|right| case.fails_with(right)) {
            return Case { found: shrunk(&rough, SHRINKING_STEPS), play: None };
        }
        case
    }
}

/// Looks for a difference in variations of the puzzles. Other violations don't count: a store may rely on its timers.
fn difference_in_variations(scenes: &[Rc<Scene>], strict: &Program) -> Option<Case> {
    let play_of = |scene: &Scene| {
        let config = ClusterConfig { clients: scene.config().clients.max(CLIENTS), ..with_all_rules(scene.config()) };
        Known { scene, moves: None }.play(&strict.install(&config))
    };
    let attacks: Vec<_> = scenes.iter().filter_map(|scene| Some((play_of(scene)?, &scene.requests))).collect();
    let (mut random, mut has_time) = (Stream::new(1, Purpose::Workload), budget(strict, VARIED_WORK));
    // The reader's scene is the first, and gets every third turn.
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

/// Returns a function that says whether a program has done less than this much work since now.
fn budget(program: &Program, mut left: u32) -> impl FnMut() -> bool {
    program.take_work();
    move || {
        left = left.saturating_sub(program.take_work());
        left > 0
    }
}

fn install(program: &Program, search: &mut Search) {
    search.hunt.config = program.install(&search.hunt.config);
    search.shrinks = false;
}

/// Whether a violation is found in one step of the reader's code, and not by a check of the store.
pub(super) fn is_about_code(found: &Counterexample) -> bool {
    [ERROR, PANIC, DIFFERENCE].contains(&found.violation.name())
}

/// The run of a scene, which can be repeated with other code.
struct Known<'a> {
    scene: &'a Scene,
    /// The moves that replace the author's solution.
    moves: Option<&'a [Move]>,
}

impl Known<'_> {
    fn play(&self, config: &ClusterConfig) -> Option<Play> {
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
