//! Helpers that load, play and search the book's scenes: the interactive examples in `book/src/scenes`.
//!
//! `KVS_SCENES=raft/,ballot` selects scenes by their paths. With `--nocapture`, the tests print each failure's story.

mod blame;
mod experiments;
mod pictures;
mod playing;
mod searches;
mod sheets;
mod suggestions;

use std::path::Path;
use std::{env, fs};

use kvs_lesson::author::{Review, SimulatedReader, link};
use kvs_lesson::playthrough::{ExperimentAction, RuleExperiment, SceneAction, SearchState};
use kvs_lesson::scene::Scene;
use kvs_lesson::work::SearchJob;
use kvs_sim::schedule::Schedule;
use kvs_web::model::start::Start;

pub(crate) const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// A browser tries this many runs in a few seconds.
pub(crate) const RUNS_TO_FAIL: u32 = 150;

/// The result of checking one scene. The error describes its problem.
pub(crate) type Checked = Result<(), String>;

fn selection() -> String {
    env::var("KVS_SCENES").unwrap_or_default()
}

/// Whether the tests see all scenes. Only then must a sweep have cases: a selection may lack a kind of scene.
pub(crate) fn is_whole_book() -> bool {
    selection().is_empty()
}

#[track_caller]
pub(crate) fn assert_book_has<T>(cases: &[T], what: &str) {
    if is_whole_book() {
        assert!(!cases.is_empty(), "the book has no {what}");
    }
}

/// Returns the name and the text of each scene in a folder. The selection `two_quorums,raft` keeps those whose paths
/// below `scenes` contain one of these words.
fn scenes_in(folder: &Path, selection: &str) -> Vec<(String, String)> {
    let mut scenes = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("a file").path();
        let whole = path.to_string_lossy();
        let name = whole.rsplit("scenes/").next().expect("a name");
        if name.ends_with(".kvs") && selection.split(',').any(|word| name.contains(word)) {
            scenes.push((name.to_owned(), linked(&path)));
        }
    }
    scenes.sort();
    scenes
}

fn scenes() -> Vec<(String, String)> {
    let scenes = scenes_matching(&selection());
    assert!(!scenes.is_empty(), "no scene matches `KVS_SCENES`");
    scenes
}

pub(crate) fn scenes_matching(selection: &str) -> Vec<(String, String)> {
    let top = Path::new(ROOT).join("book/src/scenes");
    let paths = fs::read_dir(&top).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.is_dir()).chain([top]).flat_map(|folder| scenes_in(&folder, selection)).collect()
}

/// Returns the name and the text of each schedule in a folder of the tests.
pub(crate) fn fixtures(folder: &str) -> Vec<(String, String)> {
    let entries = fs::read_dir(format!("{ROOT}/book/code/tests/{folder}")).unwrap();
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty(), "the folder `{folder}` is empty");

    let name_of = |path: &Path| path.file_stem().unwrap().to_string_lossy().into_owned();
    paths.iter().map(|path| (name_of(path), linked(path))).collect()
}

/// Returns the rest of the first line that begins with these words.
pub(crate) fn line_after<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(start)).map(str::trim)
}

pub(crate) fn parse_scene(text: &str) -> Scene {
    let schedule = Schedule::parse(text, crate::library().catalog()).unwrap();
    Scene::new(&schedule, crate::library()).unwrap()
}

/// Plays a scene to its end, and solves its tasks and puzzles.
pub(crate) fn play_as_reader(text: &str) -> Checked {
    Review::new(text, crate::library()).and_then(|review| review.play()).map_err(|mistake| mistake.to_string())
}

pub(crate) fn open(text: &str) -> SimulatedReader {
    SimulatedReader::new(Start::parse([("schedule", text)], crate::library()).unwrap().scene.unwrap()).unwrap()
}

/// Returns the text of a scene such as `raft/two_votes`.
pub(crate) fn text_of(name: &str) -> String {
    linked(Path::new(&format!("{ROOT}/book/src/scenes/{name}.kvs")))
}

/// Reads a scene, and loads the files that it names.
fn linked(path: &Path) -> String {
    link_as(path, &fs::read_to_string(path).unwrap())
}

/// Loads the files that a scene's text names from a folder of the book's scenes, such as `merge`.
pub(crate) fn linked_in(folder: &str, text: &str) -> String {
    link_as(Path::new(&format!("{ROOT}/book/src/scenes/{folder}/test.kvs")), text)
}

fn link_as(path: &Path, text: &str) -> String {
    let read = |file: &str| fs::read_to_string(path.with_file_name(file)).map_err(Into::into);
    link(text, &read, crate::library()).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// Returns the texts of a picture, with a space between them.
pub(crate) fn words_in(svg: &str) -> String {
    // A text may consist of several spans, so this drops all tags within it.
    let words_of = |text: &str| text.split('<').filter_map(|tag| Some(tag.split_once('>')?.1)).collect::<String>();
    let texts = svg.split("<text").skip(1).filter_map(|rest| rest.split("</text>").next());
    texts.map(|text| words_of(text).trim_end().to_owned()).collect::<Vec<_>>().join(" ")
}

/// Returns the scenes of the same chapter that switch something off, unless they say that they are no attack.
pub(crate) fn attacks_on(name: &str) -> Vec<String> {
    let folder = fs::read_dir(format!("{ROOT}/book/src/scenes/{}", name.split('/').next().unwrap()));
    let mut paths: Vec<_> = folder.unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    let texts = paths.iter().map(|path| fs::read_to_string(path).unwrap());
    texts.filter(|text| text.contains("=off") && line_after(text, "# no attack:").is_none()).collect()
}

/// Returns the name and the text of each selected scene that has a line with this first word.
pub(crate) fn scenes_with(word: &str) -> Vec<(String, String)> {
    let mut scenes = scenes();
    scenes.retain(|(_, text)| text.contains(&format!("\n{word} ")));
    assert_book_has(&scenes, &format!("scene with a `{word}` line"));
    scenes
}

/// Like [`scenes_with`], but only those that run the servers of a compiled store.
pub(crate) fn server_scenes_with(word: &str) -> Vec<(String, String)> {
    let mut scenes = scenes_with(word);
    scenes.retain(|(_, text)| !text.contains("\nlattice ") && !text.contains("\nzoo \""));
    assert_book_has(&scenes, &format!("scene of a compiled store with a `{word}` line"));
    scenes
}

/// Returns the state of the scene's listing: its switches and its search.
pub(crate) fn experiment_of(reader: &SimulatedReader) -> &RuleExperiment {
    reader.playthrough().experiment().expect("a listing")
}

/// Returns the outcome of a search with at most this many runs.
pub(crate) fn search(reader: &mut SimulatedReader, runs: u32) -> SearchState {
    reader.perform(SceneAction::Experiment(ExperimentAction::Search)).unwrap();
    let job = SearchJob { runs, ..SearchJob::clone(experiment_of(reader).job().expect("a search")) };
    job.execute(crate::library(), &mut |report| reader.report(report));
    experiment_of(reader).search_state().expect("a search").clone()
}
