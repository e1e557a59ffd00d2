//! The scenes of the book. Each passes the checks of `kvs scenes`.
//!
//! If it has a listing, the search breaks its store. Comments in the scene can say otherwise, or more:
//!
//! - `# passes` says that the search doesn't break the store.
//! - `# breaks: election safety` names the invariant or guarantee that the search finds broken in that store.
//!
//! `KVS_SCENES=raft/,ballot` selects scenes by their paths. With `--nocapture`, the tests print each failure's story.

use std::path::Path;
use std::{env, fs};

use kvs_lesson::author::{Review, SearchEffort, SimulatedReader, link};
use kvs_lesson::playthrough::{ExperimentAction, RuleExperiment, SceneAction, SearchState};
use kvs_lesson::puzzle::Turn;
use kvs_lesson::scene::{Moments, Scene, Still, StillKind};
use kvs_lesson::work::{SCENE_SEARCH_RUNS, SearchJob};
use kvs_sim::schedule::Schedule;
use kvs_web::model::start::Start;

use crate::effort::effort;

pub(crate) const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// A browser tries this many runs in a few seconds.
const RUNS_TO_FAIL: u32 = 150;

pub(crate) type Checked = Result<(), String>;

/// Returns the name and the text of each scene in a folder. `KVS_SCENES=two_quorums,raft` selects those whose paths
/// below `scenes` contain one of these words.
fn scenes_in(folder: &Path) -> Vec<(String, String)> {
    let selection = env::var("KVS_SCENES").unwrap_or_default();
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

/// Checks all scenes, and then panics with the problems of all that fail.
pub(crate) fn check_all(scenes: &[(String, String)], check: &dyn Fn(&str, &str) -> Checked) {
    assert!(!scenes.is_empty(), "no scene matches `KVS_SCENES`");
    let mut failures = Vec::new();
    for (name, text) in scenes {
        failures.extend(check(name, text).err().map(|problem| format!("{name}: {problem}")));
    }
    assert!(failures.is_empty(), "{} of {} scenes fail:\n{}", failures.len(), scenes.len(), failures.join("\n"));
}

fn scenes() -> Vec<(String, String)> {
    let top = Path::new(ROOT).join("book/src/scenes");
    let paths = fs::read_dir(&top).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.is_dir()).chain([top]).flat_map(|folder| scenes_in(&folder)).collect()
}

/// Returns the rest of the comment that begins with these words.
fn comment<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(start)).map(str::trim)
}

pub(crate) fn open(text: &str) -> SimulatedReader {
    SimulatedReader::new(Start::parse([("schedule", text)], crate::library()).unwrap().scene.unwrap()).unwrap()
}

pub(crate) fn text_of(name: &str) -> String {
    linked(Path::new(&format!("{ROOT}/book/src/scenes/{name}.kvs")))
}

/// Reads a scene, and loads the files that it names.
fn linked(path: &Path) -> String {
    let read = |file: &str| fs::read_to_string(path.with_file_name(file)).map_err(Into::into);
    link(&fs::read_to_string(path).unwrap(), &read, crate::library())
        .unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// Returns the texts of a picture, with a space between them.
pub(crate) fn words_in(svg: &str) -> String {
    let texts: Vec<&str> = svg.split("</text>").filter_map(|before| before.rsplit('>').next()).collect();
    texts.join(" ")
}

#[test]
fn the_last_picture_of_a_scene_has_the_state_that_it_is_about() {
    for (name, words, servers) in [
        // Alice writes after 6 s, and Bob 250 ms later, by a clock that is 2 s slow.
        ("time/slow_clock", "draft 6.06 s, final 4.31 s", 2),
        // The tea was Berlin's first write.
        ("time/dots", "Berlin 2, Berlin 3", 2),
        ("quorums/slow_clock", "10.22 s", 3),
        ("shards/power_cut", "shard 4: cart", 2),
        ("shards/all_rules", "shard 4: cart", 1),
    ] {
        let scene = Scene::new(&Schedule::parse(&text_of(name), crate::library().catalog()).unwrap(), crate::library())
            .unwrap();
        let svg = Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End);
        assert_eq!(words_in(&svg).matches(words).count(), servers, "{name}");
    }
}

/// Returns the scenes of the same chapter that switch something off, unless they say that they are no attack.
pub(crate) fn attacks_on(name: &str) -> Vec<String> {
    let folder = fs::read_dir(format!("{ROOT}/book/src/scenes/{}", name.split('/').next().unwrap()));
    let mut paths: Vec<_> = folder.unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    let texts = paths.iter().map(|path| fs::read_to_string(path).unwrap());
    texts.filter(|text| text.contains("=off") && comment(text, "# no attack:").is_none()).collect()
}

/// Returns the scenes that have a line with this first word.
pub(crate) fn scenes_with(word: &str) -> Vec<(String, String)> {
    scenes().into_iter().filter(|(_, text)| text.contains(&format!("\n{word} "))).collect()
}

/// Like [`scenes_with`], but only those that run the servers of a compiled store.
pub(crate) fn server_scenes_with(word: &str) -> Vec<(String, String)> {
    scenes_with(word)
        .into_iter()
        .filter(|(_, text)| !text.contains("\nlattice ") && !text.contains("\nzoo \""))
        .collect()
}

/// Returns a scene whose listing has switches in place of its hole.
fn without_hole(text: &str) -> String {
    let words = ["hole ", "fold ", "suggestion ", "also ", "carry ", "servers ", "|"];
    let is_of_hole = |line: &&str| words.iter().any(|word| line.starts_with(word));
    text.split_inclusive('\n').filter(|line| !is_of_hole(line)).collect()
}

/// Returns a scene that lists only functions. Structs need a hole.
fn without_structs(text: &str) -> String {
    let listing = comment(text, "listing ").expect("a listing");
    let words: Vec<&str> = listing.split(' ').filter(|word| !word.starts_with(char::is_uppercase)).collect();
    text.replace(listing, &words.join(" "))
}

pub(crate) fn trial_of(reader: &SimulatedReader) -> &RuleExperiment {
    reader.playthrough().experiment().expect("a listing")
}

/// Returns the outcome of a search with at most this many runs.
pub(crate) fn search(reader: &mut SimulatedReader, runs: u32) -> SearchState {
    reader.perform(SceneAction::Experiment(ExperimentAction::Search)).unwrap();
    let job = SearchJob { runs, ..SearchJob::clone(trial_of(reader).job().expect("a search")) };
    job.execute(crate::library(), &mut |report| reader.report(report));
    trial_of(reader).search_state().expect("a search").clone()
}

/// Checks that the search has passed the store, or that it shows a run which breaks it.
fn check_verdict(reader: &SimulatedReader, what: &str, should_pass: bool) -> Checked {
    let trial = trial_of(reader);
    match (trial.search_state(), trial.failure()) {
        (Some(SearchState::NoViolation { .. }), None) if should_pass => Ok(()),
        (outcome, Some((failure, _))) if should_pass => Err(format!("{what} fails, {outcome:?}: {}", failure.headline)),
        (outcome, Some((failure, diagram))) => {
            println!("{what}: {outcome:?} breaks {}: {}", failure.name, failure.headline);
            diagram.captions().iter().for_each(|caption| println!("    {caption}"));
            if diagram.attempt().is_some_and(|attempt| !attempt.is_won()) {
                return Err(format!("the moves of the failure of {what} break nothing"));
            }
            Ok(())
        }
        (outcome, None) => Err(format!("the search of {what} ends with {outcome:?}")),
    }
}

/// Checks the functions of a listing, and the verdict on the store with which its scene begins.
fn check_listing(name: &str, text: &str) -> Checked {
    let mut reader = open(&without_structs(&without_hole(text)));
    let listing = reader.scene().header.listing.clone().expect("a listing");
    // `kvs scenes` has only the texts that a reader can edit.
    let code = fs::read_to_string(Path::new(ROOT).join(&listing.file));
    let code = code.map_err(|error| format!("{}: {error}", listing.file))?;
    if let Some(function) = listing.functions.iter().find(|function| !code.contains(&format!("fn {function}("))) {
        return Err(format!("{} has no function `{function}`", listing.file));
    }
    let should_pass = comment(text, "# passes").is_some();
    search(&mut reader, if should_pass { effort(30, SCENE_SEARCH_RUNS) } else { RUNS_TO_FAIL });
    check_verdict(&reader, name, should_pass)?;
    match (comment(text, "# breaks:"), trial_of(&reader).failure()) {
        (Some(expected), Some((found, _))) if expected != found.name => {
            Err(format!("the search breaks something else: {}", found.name))
        }
        _ => Ok(()),
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn every_scene_plays_to_its_end_and_is_no_race() {
    check_all(&scenes(), &|_, text| {
        comment(text, "title ").ok_or("it needs a `title`")?;
        Review::new(text, crate::library()).and_then(|review| review.play()).map_err(|mistake| mistake.to_string())
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_suggestion_gets_its_verdict() {
    check_all(&scenes_with("hole"), &|name, text| {
        let mistakes = Review::new(text, crate::library())
            .unwrap()
            .try_suggestions(SearchEffort { runs: effort(4, 100), scenes: &attacks_on(name) });
        if mistakes.is_empty() { Ok(()) } else { Err(format!("{mistakes:#?}")) }
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_search_soon_refutes_each_listing_unless_it_passes() {
    check_all(&server_scenes_with("listing"), &check_listing);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn luckier_runs_break_the_next_release_of_noraft() {
    crate::claims::assert_says("libraries.md", "Starting from seed 1, the search finds this bug within 300 runs");
    let text = text_of("libraries/search_0_5");
    let mut reader = open(&text.replace("\nseed 1001\n", "\nseed 1\n"));
    search(&mut reader, 300);
    let (found, _) = trial_of(&reader).failure().expect("the chapter promises a failure");
    assert_eq!(found.name, "state machine safety");
}

#[test]
fn the_check_of_listings_finds_false_claims() {
    let text = "zoo small-raft majority-elects=off\nlisting \"book/code/src/raft.rs\" on_vote\nrun 1s\n";
    assert_eq!(check_listing("raft", text), Ok(()));
    for (text, words) in [
        (text.replace("raft.rs", "lock.rs"), "no function `on_vote`"),
        (format!("# passes\n{text}"), "raft fails"),
        (format!("# breaks: the bank\n{text}"), "something else"),
    ] {
        let problem = check_listing("raft", &text).expect_err(words);
        assert!(problem.contains(words), "{problem}");
    }
}

#[test]
fn workers_get_the_same_scene() {
    check_all(&scenes_with("hole"), &|_, text| {
        let parse = |text: &str| {
            Scene::new(&Schedule::parse(text, crate::library().catalog()).unwrap(), crate::library()).unwrap()
        };
        let scene = parse(text);
        let copy = parse(scene.text.as_ref().unwrap());
        let is_same =
            copy.header == scene.header && copy.puzzle == scene.puzzle && copy.first_run() == scene.first_run();
        if is_same { Ok(()) } else { Err("its printed schedule differs".into()) }
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_failure_is_a_solved_puzzle_and_a_switch_reaches_the_scenes_own() {
    let listing = "\nseed 30\nlisting \"book/code/src/raft.rs\" on_ask_vote\ncard ";
    let mut reader = open(&text_of("raft/who_may_lead").replace("\ncard ", listing));
    search(&mut reader, RUNS_TO_FAIL);
    let (_, failure) = trial_of(&reader).failure().expect("a failure");
    let captions = failure.captions();
    assert!((8..=16).contains(&captions.len()), "{captions:#?}");
    assert!(captions.iter().all(|caption| !caption.contains("x=")), "it is in the chapter's words: {captions:#?}");
    assert!(captions[captions.len() - 1].contains("finds no value"), "it ends with the harm: {captions:#?}");
    assert!(failure.status().contains("voted for a candidate whose log was behind"), "{}", failure.status());
    assert!(failure.missing_rule().is_some_and(|line| line.contains("raft.rs:")));

    reader.perform(SceneAction::Experiment(ExperimentAction::Switch("compare-logs", true))).unwrap();
    reader.perform(SceneAction::Experiment(ExperimentAction::Switch("vote-once", false))).unwrap();
    assert_eq!(trial_of(&reader).search_state(), None);
    assert_eq!(reader.attempt().unwrap().play().runner().config().option("vote-once").unwrap().to_string(), "off");
    assert!(matches!(search(&mut reader, RUNS_TO_FAIL), SearchState::Found(_)));
}

#[test]
fn the_vote_that_elects_the_old_log_is_blamed_and_no_vote_of_the_set_up() {
    let mut reader = open(&text_of("raft/long_log"));
    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();
    let attempt = reader.attempt().unwrap();
    // Berlin times out, and then Lima gets its request.
    assert_eq!(attempt.culprit().map(|culprit| (culprit.step, culprit.node.0)), Some((attempt.setup_len() + 1, 1)));
}

#[test]
fn the_write_that_drops_the_milk_is_blamed_and_not_the_one_that_adds_it() {
    let mut reader = open(&text_of("time/who_has_seen"));
    reader.perform(SceneAction::Turn(Turn::ShowMe)).unwrap();
    let attempt = reader.attempt().unwrap();
    // Alice adds the milk, it reaches Tokyo, and then Bob writes there.
    assert_eq!(attempt.culprit().map(|culprit| (culprit.step, culprit.node.0)), Some((attempt.setup_len() + 2, 1)));
}

#[test]
fn each_server_shows_both_siblings() {
    let scene = Scene::new(
        &Schedule::parse(include_str!("../../src/scenes/time/dots.kvs"), crate::library().catalog()).unwrap(),
        crate::library(),
    )
    .unwrap();
    let stage = Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End);
    for cart in [">tea+milk<", ">tea+eggs<"] {
        assert_eq!(stage.matches(cart).count(), 2, "{cart}");
    }
}

#[test]
fn only_the_second_value_that_is_chosen_in_a_slot_is_red() {
    let text = "zoo small-paxos ask-first=off clients=2\nfigure votes\nC1: put seat=Alice -> S1 expect ok\ncrash S1\n\
                C2: put seat=Bob -> S2 expect ok";
    let scene = Scene::new(&Schedule::parse(text, crate::library().catalog()).unwrap(), crate::library()).unwrap();
    let votes = Still::new(&[scene.main_picture()]).draw_scene(&scene, &scene.parts[0], Moments::End);
    let tag_of = |words: &str| votes.split("<text").find(|tag| tag.contains(&format!(">{words}<"))).unwrap();
    assert!(tag_of("Alice chosen").contains("f-good"));
    assert!(tag_of("Bob chosen").contains("f-bad"));
}
