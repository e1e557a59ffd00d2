//! `kvs scenes`: checks an author's scenes by playing them as a reader would. `kvs mdbook` runs the same checks.
//!
//! A scene is a schedule with captions and a task for the reader. It may have a *hole*, which is a piece of the store's
//! code that the reader fills in, and *suggestions* for that hole, each marked as right or wrong.

use std::fs;
use std::path::{Path, PathBuf};

use include_dir::{Dir, File, include_dir};
use kvs_lesson::author::{HoleNames, Mistake, Review, SearchEffort};
use kvs_lesson::library::Library;
use serde_json::json;

use super::output::{GOOD, OutputFormat, Status, paint, print_error, progress, say, warn};
use super::passed_scenes::PassedScenes;
use super::source::{LocatedMistake, ScheduleSource};
use crate::{Result, error};

const AFTER_HELP: &str = "\
A scene's expectations must hold, and its listing, hole and folds must match the source file. A reader must be able \
to win its puzzle or task, but not by doing nothing. A right suggestion must pass, and a wrong one must fail. \
A task that can also be won in a way that its `done` lines aren't about gets a warning, with the run.

Example:
  kvs scenes src

Prints each mistake as FILE:LINE:COLUMN, and then exits with 1.";

/// Check that scenes play and can be won, and that their suggestions pass or fail as marked
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// A scene, or a folder to search for .kvs files
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    #[command(flatten)]
    checks: SceneChecks,
}

#[derive(clap::Args, Hash)]
pub(super) struct SceneChecks {
    /// Only type-check the suggestions, and search neither for their failures nor for cheap wins
    #[arg(long)]
    quick: bool,
    /// The number of random runs that a right suggestion must pass
    #[arg(long, value_name = "N", default_value_t = 200, conflicts_with = "quick")]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    runs: u32,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat, library: &Library) -> Result<Status> {
        let mut scenes = Vec::new();
        for path in &self.paths {
            let found = scenes_at(path)?;
            if found.is_empty() {
                return Err(error(format!("{} contains no .kvs files", path.display())));
            }
            scenes.extend(found);
        }

        let library = library.with_plain_names();
        let searches_wins = !self.checks.quick;
        let SceneFindings {
            mistakes,
            unchecked,
            warnings,
        } = self
            .checks
            .findings(&scenes, &library, &mut PassedScenes::default(), searches_wins);
        if format == OutputFormat::Text {
            warnings.iter().for_each(warn);
        }
        match format {
            OutputFormat::Json => {
                let object = json!({
                    "scenes": scenes.len(),
                    "mistakes": mistakes,
                    "unchecked": unchecked,
                    "warnings": warnings,
                });
                say!("{object}")?;
            }
            OutputFormat::Text if mistakes.is_empty() => {
                say!("{}; scenes checked: {}", paint(GOOD, "no mistake"), scenes.len())?;
                for part in &unchecked {
                    say!("  {part}")?;
                }
            }
            OutputFormat::Text => mistakes.iter().for_each(print_error),
        }
        Ok(Status::success_if(mistakes.is_empty()))
    }
}

/// Reads the scene at `path`, or all scenes below it if it is a folder.
fn scenes_at(path: &Path) -> Result<Vec<ScheduleSource>> {
    if !path.is_dir() {
        return Ok(vec![ScheduleSource::read(path)?]);
    }
    let entries = fs::read_dir(path).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut entries: Vec<PathBuf> = entries.map_err(|why| error(format!("{}: {why}", path.display())))?;
    entries.sort();

    let mut scenes = Vec::new();
    for entry in entries {
        if entry.is_dir() && entry.is_symlink() {
            // Following a link could lead in a circle.
            warn(format_args!(
                "{} is a link: name it to check its scenes",
                entry.display()
            ));
            continue;
        }
        // A folder with `kvs-zoo.js` is a copy of the playground or its package, so its scenes aren't the author's.
        let is_own_folder = entry.is_dir() && !entry.join("kvs-zoo.js").exists();
        if is_own_folder
            || entry
                .extension()
                .is_some_and(|extension| extension.eq_ignore_ascii_case("kvs"))
        {
            scenes.extend(scenes_at(&entry)?);
        }
    }
    Ok(scenes)
}

/// Returns the scenes of our own book that switch off an option, such as a safety rule. These scenes show what breaks
/// without the rule, so they make good extra test cases for a suggested solution that may have left the rule out.
fn attacks_of_book() -> Vec<String> {
    static SCENES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../book/src/scenes");
    let is_attack = |text: &&str| {
        let switches_off = |line: &str| line.starts_with("zoo ") && line.contains("=off");
        // With the options of such a scene, even correct code fails.
        let is_exempt = text.contains("# no attack:");
        text.lines().any(switches_off) && !is_exempt
    };
    SCENES
        .dirs()
        .flat_map(Dir::files)
        .filter_map(File::contents_utf8)
        .filter(is_attack)
        .map(String::from)
        .collect()
}

#[derive(Default)]
struct SceneFindings {
    mistakes: Vec<LocatedMistake>,
    /// The parts of the scenes that weren't checked, each with the reason.
    unchecked: Vec<LocatedMistake>,
    /// The cheap wins, each with its run.
    warnings: Vec<LocatedMistake>,
}

impl SceneChecks {
    /// Checks all scenes but those that have `passed` as they are, and returns the mistakes found in them. Prints a
    /// warning for each part that wasn't checked.
    pub(super) fn mistakes(
        &self,
        scenes: &[ScheduleSource],
        library: &Library,
        passed: &mut PassedScenes,
    ) -> Vec<LocatedMistake> {
        // A book is built after each edit, and shouldn't wait for a search that only warns.
        let searches_wins = false;
        let findings = self.findings(scenes, library, passed, searches_wins);
        findings.unchecked.iter().for_each(warn);
        findings.mistakes
    }

    fn findings(
        &self,
        scenes: &[ScheduleSource],
        library: &Library,
        passed: &mut PassedScenes,
        searches_wins: bool,
    ) -> SceneFindings {
        let attacks = attacks_of_book();
        let bar = progress(scenes.len() as u64, "{wide_bar} {pos} of {len} scenes");
        let mut findings = SceneFindings::default();
        let mut holes = HoleNames::default();
        for scene in bar.wrap_iter(scenes.iter()) {
            let mistakes = match self.check(scene, library, &attacks, passed) {
                Ok((review, mut mistakes)) => {
                    findings
                        .unchecked
                        .extend(self.unchecked_part(&review).map(|part| scene.locate(part)));
                    let notes = review.hidden_notes().into_iter();
                    findings.warnings.extend(notes.map(|note| scene.locate(note)));
                    if searches_wins {
                        let wins = review.cheap_wins().into_iter();
                        findings.warnings.extend(wins.map(|win| scene.locate(win)));
                    }
                    mistakes.extend(holes.add(&review));
                    mistakes
                }
                Err(first) => vec![first],
            };
            for mistake in mistakes {
                // A mistake in a store turns up in every scene that uses the store, but should be reported only once.
                let mistake = scene.locate(mistake);
                if !findings.mistakes.contains(&mistake) {
                    findings.mistakes.push(mistake);
                }
            }
        }
        findings
    }

    /// Opens a scene, plays it to its end, and tries its suggestions. Returns the mistakes of those, or else fails with
    /// the mistake that keeps it from being played.
    fn check(
        &self,
        scene: &ScheduleSource,
        library: &Library,
        attacks: &[String],
        passed: &mut PassedScenes,
    ) -> Result<(Review, Vec<Mistake>), Mistake> {
        let linked = scene.link(library)?;
        let review = Review::new(&linked, library)?;
        // One file can name another, so any of them may matter.
        let files = library.files_from(0);
        let file_texts: Vec<_> = files.iter().map(|file| (&file.path, &file.text)).collect();

        let played = passed.fingerprint(&(&linked, &file_texts));
        if !passed.has_passed(played) {
            review.play()?;
        }
        passed.add(played);

        let tried = passed.fingerprint(&(self, without_captions(&linked), &file_texts));
        let mut mistakes = Vec::new();
        if !passed.has_passed(tried) {
            mistakes = self.try_suggestions(&review, attacks);
        }
        if mistakes.is_empty() {
            passed.add(tried);
        }
        Ok((review, mistakes))
    }

    fn unchecked_part(&self, review: &Review) -> Option<Mistake> {
        let untested_suggestions = if self.quick {
            review.untested_suggestions()
        } else {
            None
        };
        review.unchecked_listing().or(untested_suggestions)
    }

    /// Checks that the solutions that a scene suggests to the reader pass or fail as marked.
    fn try_suggestions(&self, review: &Review, attacks: &[String]) -> Vec<Mistake> {
        if self.quick {
            return Vec::new();
        }
        review.try_suggestions(SearchEffort {
            runs: self.runs,
            scenes: attacks,
        })
    }
}

/// Returns the lines of a scene, of which those that only have words for the reader are cut to their keywords. The
/// verdicts on its suggestions don't depend on the rest.
fn without_captions(scene: &str) -> Vec<&str> {
    let keywords = ["title ", "say ", "task ", "puzzle ", "done "];
    let shortened = |line| {
        keywords
            .into_iter()
            .find(|keyword| str::starts_with(line, keyword))
            .unwrap_or(line)
    };
    scene.lines().map(shortened).collect()
}
