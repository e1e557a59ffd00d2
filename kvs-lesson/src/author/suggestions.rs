//! Tries the starting code and the suggestions of a hole, with the tasks that the page gives its workers.

use std::iter::zip;

use kvs_interpreter::{Lattice, Program};
use kvs_process::store::ClusterConfig;
use kvs_sim::explore::{RandomRun, RandomRuns};
use kvs_sim::{Recording, Runner};

use super::listing::mistake_in_draft;
use super::{Mistake, Review, line_of, lines_of};
use crate::work::{JobReport, SearchJob};
use crate::workbench::lattice::{Help, LatticeView};
use crate::workbench::{Draft, Exercise, SourceFile, SourceKind, TestVerdict, Workbench, WorkerTask, name_of};

/// The random runs in which the starting code is compared with the scene's store.
const COMPARED_RUNS: u64 = 2;

/// The means with which suggestions are refuted.
#[derive(Clone, Copy)]
pub struct SearchEffort<'a> {
    /// The random runs that a right suggestion must pass. A wrong one gets as many as on the page.
    pub runs: u32,
    /// The texts of the book's scenes, which attack the holes of the book's stores.
    pub scenes: &'a [String],
}

impl Review {
    /// Checks that each right suggestion passes, and that each wrong one fails, as the starting code of a store must.
    pub fn try_suggestions(&self, effort: SearchEffort<'_>) -> Vec<Mistake> {
        let Ok(mut bench) = Workbench::new(&self.scene) else { return Vec::new() };
        let mut mistakes = Vec::from_iter(self.compare_start(bench.exercise()).err());
        for (line, draft, is_right) in self.drafts(bench.exercise()) {
            // A lattice may begin with right code, for the reader to play with.
            if is_right.is_none() && bench.is_lattice() {
                continue;
            }
            bench.edit(draft);
            let problem = match (self.failure(&mut bench, is_right == Some(true), effort), is_right) {
                (Err(why), _) => why,
                (Ok(Some(failure)), Some(true)) => {
                    format!("this suggestion is marked `right`, but it fails: {failure}")
                }
                (Ok(None), Some(false)) => {
                    "this suggestion is marked `wrong`, but no failure was found: change it, or add an `attack` or a \
                     check"
                        .into()
                }
                (Ok(None), None) => "no failure was found in the starting code, so there is nothing to fix".into(),
                (Ok(_), _) => continue,
            };
            mistakes.push(Mistake::new(line, problem.replace("**", "").replace('\n', " ")));
        }
        mistakes
    }

    /// Returns the starting code and each suggestion, with its line, and for a suggestion whether it is right.
    fn drafts(&self, exercise: &Exercise) -> Vec<(u32, Draft, Option<bool>)> {
        let mut drafts = vec![(line_of("hole", &self.text), exercise.start.clone(), None)];
        for ((line, _), suggestion) in zip(lines_of("suggestion", &self.text), &exercise.hole.suggestions) {
            drafts.push((line, exercise.with_suggestion(suggestion), Some(suggestion.answer.is_right)));
        }
        drafts
    }

    /// Checks the types of all code for the hole, and plays a lattice.
    pub(super) fn check_hole(&self) -> Result<(), Mistake> {
        let (Ok(mut bench), Some(source)) = (Workbench::new(&self.scene), SourceFile::from_scene(&self.scene)) else {
            return Ok(());
        };
        if name_of(&self.scene).is_empty() {
            let why =
                "a reader's code is saved under the scene's `title`, so it needs one with a Latin letter or a digit";
            return Err(self.mistake_at("hole", why));
        }
        let check = |text: &str| match source.kind {
            SourceKind::Process(listing) => listing.check(text),
            SourceKind::Lattice(listing) => Lattice::new(listing, text, &[], Vec::new()).map(drop),
        };
        if let SourceKind::Lattice(listing) = source.kind {
            Lattice::new(listing, listing.text, &[], Vec::new())
                .map_err(|error| Mistake::in_file(listing.path, error))?;
        }
        for (line, draft, _) in self.drafts(bench.exercise()) {
            check(&draft.text()).map_err(|error| mistake_in_draft(&error, &draft, line, &self.text))?;
        }
        let Some(lattice) = &self.scene.header.lattice else { return Ok(()) };
        view(&mut bench).map_err(|why| self.mistake_at("lattice", why))?;
        if lattice.goal.is_some() {
            win_by_hints(&mut bench).map_err(|why| self.mistake_at("break", why))?;
        }
        Ok(())
    }

    fn compare_start(&self, exercise: &Exercise) -> Result<(), Mistake> {
        if self.scene.header.lattice.is_some() {
            return Ok(());
        }
        let why = match first_different_run(self.scene.config(), exercise, &exercise.start, COMPARED_RUNS) {
            Ok(None) => return Ok(()),
            Ok(Some(_)) => "the starting code doesn't behave like the store that the `zoo` line configures".into(),
            Err(why) => why,
        };
        Err(self.mistake_at("hole", why))
    }

    /// Tests the code in the editor. Returns its failure, if it has one.
    fn failure(
        &self,
        bench: &mut Workbench,
        is_right: bool,
        effort: SearchEffort<'_>,
    ) -> Result<Option<String>, String> {
        let code = bench.begin_test();
        if bench.is_lattice() {
            execute(WorkerTask::Judge(code), bench)?;
            return failure_of(bench);
        }
        let is_authors = self.scene.library.file(self.scene.config().name()).is_some();
        let scenes = if is_authors { Vec::new() } else { effort.scenes.into() };
        execute(WorkerTask::Test { code: code.clone(), attack: Vec::new(), scenes }, bench)?;
        // Code that acts like the answer is only as good as that. The stores of the book have tests of their own.
        if matches!(verdict(bench)?, TestVerdict::Differs(_))
            || (is_right && is_authors && failure_of(bench)?.is_none())
        {
            let search = SearchJob::of_scene(&self.scene, &bench.exercise().config, Some(code));
            let mut result = Ok(());
            SearchJob { runs: if is_right { effort.runs } else { search.runs }, ..search }.execute(
                &self.scene.library,
                &mut |report| match report {
                    JobReport::Workbench(reply) => bench.receive(reply),
                    JobReport::Refused(why) => result = Err(why),
                    _ => {}
                },
            );
            result?;
        }
        failure_of(bench)
    }
}

fn execute(task: WorkerTask, bench: &mut Workbench) -> Result<(), String> {
    task.execute(&bench.library().clone(), &mut |reply| bench.receive(reply)).map_err(|error| error.to_string())
}

fn verdict(bench: &Workbench) -> Result<&TestVerdict, String> {
    bench.test().and_then(|test| test.verdict.as_ref()).ok_or_else(|| "its test ends without a verdict".into())
}

fn failure_of(bench: &Workbench) -> Result<Option<String>, String> {
    match verdict(bench)? {
        TestVerdict::Error(error) => Err(format!("this code can't run: {}", error.message)),
        TestVerdict::ActsAlike(0) => Err("no run reaches the hole".into()),
        TestVerdict::Fails(replay) => Ok(Some(replay.headline.clone())),
        TestVerdict::Judged(judgment) => match &judgment.counterexample {
            None if !judgment.is_exhaustive => Err("there are too many runs: lower the number after `search`".into()),
            found => Ok(found.as_ref().map(|found| found.headline.clone())),
        },
        _ => Ok(None),
    }
}

/// Draws the replicas of a lattice.
fn view(bench: &mut Workbench) -> Result<&LatticeView, String> {
    bench.draw((640, 380)).into_iter().try_for_each(|task| execute(task, bench))?;
    match bench.error() {
        Some(error) => Err(error.message),
        None => bench.session().and_then(|session| session.view()).ok_or_else(|| "this lattice has no figure".into()),
    }
}

fn win_by_hints(bench: &mut Workbench) -> Result<(), String> {
    let help = |help, bench: &mut Workbench| bench.solve(help).into_iter().try_for_each(|task| execute(task, bench));
    help(Help::Solution, bench)?;
    let moves = bench.session().map_or(0, |session| session.moves().len());
    bench.show(0);
    (0..moves).try_for_each(|_| help(Help::Hint, bench))?;
    if view(bench)?.is_won { Ok(()) } else { Err("the search finds no run of the starting code that wins".into()) }
}

/// Returns the seed of the first of these many random runs in which a draft acts unlike a store.
///
/// # Errors
///
/// Returns a sentence if the draft can't run.
pub fn first_different_run(
    config: &ClusterConfig,
    exercise: &Exercise,
    draft: &Draft,
    runs: u64,
) -> Result<Option<u64>, String> {
    let listing = kvs_interpreter::listing(config).ok_or("this store can't be edited")?;
    let program = Program::new(listing, &draft.text(), &[]).map_err(|error| error.message)?;
    let hunt = RandomRuns::new(config.clone());
    Ok((1..=runs).find(|&seed| {
        let mut observer = ();
        let mut run = RandomRun::new(&hunt, seed, &mut observer);
        let _may_break = run.faults();
        let (mut recording, end) = (run.runner().recording().clone(), run.runner().now());
        let play = |recording: &Recording| {
            let runner = Runner::until(recording.clone(), end);
            (runner.world().events(), runner.history().operations().to_vec())
        };
        let original = play(&recording);
        recording.config = program.install(&exercise.config);
        play(&recording) != original
    }))
}
