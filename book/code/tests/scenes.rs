//! The scenes that run the book's own stores, which are those in the folders below `book/src/scenes`.
//!
//! Each plays to its end. If it has a listing, its functions exist, the search breaks its store, and each idea gets its
//! verdict. Comments in the scene can say otherwise, or more:
//!
//! - `# passes` says that the search doesn't break the store.
//! - `# breaks: election safety` names the invariant or guarantee that the search finds broken in that store.
//!
//! `KVS_SCENES=raft/,ballot` selects scenes by their paths. With `--nocapture`, the tests print each failure's story.
//! `KVS_RUNS=1000` gives right ideas the whole search.

#[path = "../../../kvs-web/tests/reader.rs"]
mod reader;

use std::fs;
use std::path::Path;

use kvs_draw::scene::{Moments, Picture, Script, Still};
use kvs_sim::explore::{Hunt, RandomRun};
use kvs_sim::puzzle::Turn;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Recording, Runner};
use kvs_web::model::compare::ComparisonLink;
use kvs_web::model::embed::Start;
use kvs_web::model::guide::GuideStep;
use kvs_web::model::route::Route;
use kvs_web::model::scene::{Outcome, RUNS, SceneStep, Trial, TrialStep, Version};
use kvs_web::model::share::{self, encode_answer};
use kvs_web::model::work::{Attacker, Attacks};
use kvs_zoo::prelude::Time;

use self::reader::{Checked, Reader, check_all, check_scene, scenes_in};
use crate::effort::effort;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// A browser tries this many runs in a few seconds.
const RUNS_TO_FAIL: u32 = 150;

fn scenes() -> Vec<(String, String)> {
    crate::install_stores();
    let paths = fs::read_dir(Path::new(ROOT).join("book/src/scenes")).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.is_dir()).flat_map(|folder| scenes_in(&folder)).collect()
}

/// Returns the rest of the comment that begins with these words.
fn comment<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(start)).map(str::trim)
}

fn open(text: &str) -> Reader {
    crate::install_stores();
    Reader::new(&Start::parse([("schedule", text)]).unwrap())
}

fn text_of(name: &str) -> String {
    fs::read_to_string(format!("{ROOT}/book/src/scenes/{name}.kvs")).unwrap()
}

#[test]
fn the_last_picture_of_a_scene_has_the_state_that_it_is_about() {
    crate::install_stores();
    for (name, words, servers) in [
        // Alice writes after 6 s, and Bob 250 ms later, by a clock that is 2 s slow.
        ("time/slow_clock", "draft 6.06 s, final 4.31 s", 2),
        // The tea was Berlin's first write.
        ("time/dots", "Berlin 2, Berlin 3", 2),
        ("quorums/slow_clock", "10.22 s", 3),
        ("shards/power_cut", "shard 4: cart", 2),
        ("shards/what_to_freeze", "shard 4: cart", 1),
    ] {
        let script = Script::new(&Schedule::parse(&text_of(name)).unwrap()).unwrap();
        let svg = Still::new(&[Picture::Stage]).of_script(&script, &script.parts[0], Moments::End);
        assert_eq!(svg.matches(&format!(">{words}<")).count(), servers, "{name}");
    }
}

/// Returns the scenes that have a line with this first word.
fn scenes_with(word: &str) -> Vec<(String, String)> {
    scenes().into_iter().filter(|(_, text)| text.contains(&format!("\n{word} "))).collect()
}

impl Reader {
    fn trial(&self) -> &Trial {
        self.scene().trial().expect("a listing")
    }

    /// Types code into the hole.
    fn write(&mut self, code: &str) {
        let text = self.trial().draft().expect("a hole").with_code(&[code.into()]);
        self.step(SceneStep::Trial(TrialStep::Edit(text.into())));
    }

    /// Takes a step that begins a search, and returns the outcome of at most this many runs.
    fn search(&mut self, step: TrialStep, name: &str, runs: u32) -> Outcome {
        self.step(SceneStep::Trial(step));
        self.finish_search(name, runs)
    }

    /// Does the worker's job, with the attacks of the scenes in the folder of the one with this name.
    fn finish_search(&mut self, name: &str, runs: u32) -> Outcome {
        if let Some(mut job) = self.trial().job().map(|job| Attacks::clone(job)) {
            let folder = format!("{ROOT}/book/src/scenes/{}", name.split('/').next().unwrap());
            let mut paths: Vec<_> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
            paths.sort();
            job.others = paths.iter().map(|path| fs::read_to_string(path).unwrap()).collect();
            job.search.runs = runs;
            job.execute(&mut |report| _ = self.run.step(GuideStep::Searched(report)).unwrap());
        }
        self.trial().outcome().expect("a search").clone()
    }

    /// Checks that the search has passed the store, or that it shows a run which breaks it.
    fn check_verdict(&self, what: &str, should_pass: bool) -> Checked {
        let trial = self.trial();
        match (trial.outcome(), trial.failure()) {
            (Some(Outcome::Nothing(..)), None) if should_pass => Ok(()),
            (outcome, Some((failure, _))) if should_pass => Err(format!("{what} fails, {outcome:?}: {}", failure.what)),
            (outcome, Some((failure, sheet))) => {
                println!("{what}: {outcome:?} breaks {}: {}", failure.name, failure.what);
                sheet.captions().0.iter().for_each(|caption| println!("    {caption}"));
                if sheet.attempt().is_some_and(|attempt| !attempt.is_won()) {
                    return Err(format!("the moves of the failure of {what} break nothing"));
                }
                Ok(())
            }
            (outcome, None) => {
                let error = trial.draft().and_then(|draft| draft.error());
                Err(format!("the search of {what} ends with {outcome:?}, and the error {error:?}"))
            }
        }
    }
}

/// Checks the functions of a listing, and the verdict on the store with which its scene begins.
fn check_listing(name: &str, text: &str) -> Checked {
    let mut reader = open(text);
    let listing = reader.script().front.listing.clone().expect("a listing");
    let code = fs::read_to_string(Path::new(ROOT).join(&listing.file));
    let code = code.map_err(|error| format!("{}: {error}", listing.file))?;
    if let Some(function) = listing.functions.iter().find(|function| !code.contains(&format!("fn {function}("))) {
        return Err(format!("{} has no function `{function}`", listing.file));
    }
    let should_pass = comment(text, "# passes").is_some();
    reader.search(TrialStep::Search, name, if should_pass { effort(30, RUNS) } else { RUNS_TO_FAIL });
    reader.check_verdict(name, should_pass)?;
    match (comment(text, "# breaks:"), reader.trial().failure()) {
        (Some(expected), Some((found, _))) if expected != found.name => {
            Err(format!("the search breaks something else: {}", found.name))
        }
        _ => Ok(()),
    }
}

#[test]
fn every_scene_plays_to_its_end_and_is_no_race() {
    check_all(&scenes(), &|_, text| check_scene(text));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_search_soon_refutes_each_listing_unless_it_passes() {
    check_all(&scenes_with("listing"), &check_listing);
}

#[test]
fn the_check_of_listings_finds_false_claims() {
    let text = "zoo small-raft majority-elects=off\nlisting \"book/code/src/raft.rs\" on_vote\nrun 1s\n";
    assert_eq!(check_listing("raft", text), Ok(()));
    for (text, words) in [
        (text.replace("on_vote", "on_veto"), "no function `on_veto`"),
        (format!("# passes\n{text}"), "raft fails"),
        (format!("# breaks: the bank\n{text}"), "something else"),
    ] {
        let problem = check_listing("raft", &text).expect_err(words);
        assert!(problem.contains(words), "{problem}");
    }
}

#[test]
fn workers_and_links_get_the_same_scene() {
    check_all(&scenes_with("listing"), &|_, text| {
        let script = open(text).script();
        let copy = open(script.text.as_ref().unwrap()).script();
        let is_same =
            copy.front == script.front && copy.puzzle == script.puzzle && copy.first_run() == script.first_run();
        if is_same { Ok(()) } else { Err("its printed schedule differs".into()) }
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_hole_begins_with_what_its_compiled_store_does() {
    check_all(&scenes_with("hole"), &|_, text| {
        let mut reader = open(text);
        let hunt = Hunt::new(reader.trial().store().clone());
        let first = reader.trial().draft().ok_or("the file lacks the lines of the hole")?.text().clone();
        reader.step(SceneStep::Trial(TrialStep::Edit(format!("{first}\n").into())));
        reader.step(SceneStep::Trial(TrialStep::Search));
        let edited = reader.trial().store();
        edited.protocol.source().ok_or(format!("{:?}", reader.trial().draft().unwrap().error()))?;
        for seed in 1..=effort(2, 8) {
            let mut observer = ();
            let mut run = RandomRun::new(&hunt, seed, &mut observer);
            let _may_break = run.faults();
            let (mut recording, end) = (run.runner().recording().clone(), run.runner().now());
            let play = |recording: &Recording| {
                let runner = Runner::until(recording.clone(), end);
                (runner.world().events(), runner.history().operations().to_vec())
            };
            let compiled = play(&recording);
            recording.architecture = edited.clone();
            if play(&recording) != compiled {
                return Err(format!("the runs of seed {seed} differ"));
            }
        }
        Ok(())
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_idea_gets_its_verdict() {
    // The compiled store with the same rule gets a longer search.
    let runs_to_pass = std::env::var("KVS_RUNS").map_or(effort(2, 10), |runs| runs.parse().unwrap());
    check_all(&scenes_with("hole"), &|name, text| {
        let mut reader = open(text);
        reader.trial().solution().ok_or("no idea is right")?;
        for (index, idea) in reader.trial().hole().unwrap().ideas.clone().iter().enumerate() {
            let is_right = idea.answer.is_right;
            reader.search(TrialStep::Choose(Version::Idea(index)), name, if is_right { runs_to_pass } else { RUNS });
            let draft = reader.trial().draft().unwrap();
            if draft.error().is_some() || idea.changes.iter().any(|(_, new)| !draft.text().contains(new)) {
                return Err(format!("“{}” doesn't fit the file: {:?}", idea.answer.text, draft.error()));
            }
            reader.check_verdict(&format!("{name}, “{}”", idea.answer.text), is_right)?;
        }
        Ok(())
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn code_that_refuses_too_much_stalls() {
    let up_to_an_old_entry = "for end in self.committed + 1..=length {
        let Role::Leader { followers } = &self.role else { return };
        let copies = 1 + followers.values().filter(|progress| progress.stored >= end).count();
        if copies < majority(cx) || self.position(end).term != self.saved.term { return; }
        self.commit(end, cx);
    }";
    for (name, code) in [
        ("raft/commit", up_to_an_old_entry),
        ("raft/two_votes", "return;"),
        ("paxos/promise", "return Body::AcceptRefused(acceptor.promised);"),
        ("one_server/old_ids", "return;"),
        ("copies/how_many", "return;"),
        ("quorums/finish_the_write", ""),
        ("shards/twice", "return;"),
        ("transactions/guess", ""),
    ] {
        let mut reader = open(&text_of(name));
        reader.write(code);
        reader.search(TrialStep::Search, name, RUNS);
        reader.check_verdict(name, false).unwrap();
        // A shard that no server takes is also lost.
        assert!(reader.trial().failure().unwrap().0.name == "Progress" || name == "shards/twice", "{name}");
    }
}

#[test]
fn known_attacks_refute_a_proposer_that_compares_only_the_numbers_of_ballots() {
    let name = "paxos/which_value";
    let mut reader = open(&text_of(name));
    // Of equal numbers, the last one wins.
    for reports in ["reports.iter()", "reports.iter().rev()"] {
        reader.write(&format!("{reports}.max_by_key(|it| it.ballot.num).map_or(own, |it| it.entry.clone())"));
        assert!(matches!(reader.search(TrialStep::Search, name, 0), Outcome::Beaten(_)), "{reports}");
    }
}

#[test]
fn a_link_carries_the_code_and_the_readers_attack_on_it() {
    let name = "raft/two_votes";
    let mut reader = open(&text_of(name));
    reader.step(SceneStep::Turn(Turn::Next));
    for made in &reader.attempt().puzzle().clone().solution {
        reader.step(SceneStep::Turn(Turn::Move(made.action.clone())));
    }
    reader.write("if candidate == cx.me() { return; }");
    assert_eq!(reader.search(TrialStep::Search, name, 0), Outcome::Beaten(Attacker::Reader));

    let link = encode_answer(reader.script().text.as_ref().unwrap(), &reader.trial().answer().unwrap());
    assert!(Route::parse(&link[..link.len() - 4]).is_err());
    let Ok(Route::Run(start)) = Route::parse(&link) else { panic!("{link}") };
    let mut friend = Reader::new(&start);
    assert_eq!(friend.finish_search(name, 0), Outcome::Beaten(Attacker::Reader));
    assert_eq!(friend.trial().answer(), reader.trial().answer());

    friend.step(SceneStep::Trial(TrialStep::Choose(Version::First)));
    assert_eq!(friend.trial().store(), friend.script().store(), "the compiled store runs again");
    friend.step(SceneStep::Trial(TrialStep::Choose(Version::Own)));
    assert_eq!(friend.trial().store(), reader.trial().store());
}

#[test]
fn links_to_a_run_and_to_a_comparison_carry_the_code() {
    let mut reader = open(&text_of("raft/two_votes"));
    let mut store = reader.trial().store().with_page_options();
    let compiled = ComparisonLink::with(&store);
    assert!(!compiled.encode().contains("code="));

    reader.write("// é %");
    store.protocol.set_source(reader.trial().draft().unwrap().text());
    let comparison = ComparisonLink::with(&store);
    assert_ne!(comparison, compiled);
    assert_eq!(ComparisonLink::decode(&comparison.encode()), Ok(comparison));
    let run = Recording::new(store, 1);
    assert_eq!(share::decode(&share::encode(&run, Time::ZERO)), Ok((run, Time::ZERO)));
}

#[test]
fn a_mistake_and_a_panic_are_shown_at_their_line() {
    let name = "raft/two_votes";
    let mut reader = open(&text_of(name));
    for (code, outcome) in [
        ("if self.voted { return; }", Outcome::Mistake),
        ("if self.saved.log[7].term > 0 { return; }", Outcome::Beaten(Attacker::Scene)),
    ] {
        reader.write(code);
        assert_eq!(reader.search(TrialStep::Search, name, 0), outcome);
        let draft = reader.trial().draft().unwrap();
        assert_eq!(draft.text().lines().nth(draft.error().unwrap().line as usize - 1).map(str::trim), Some(code));
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_failure_is_a_solved_puzzle_and_a_switch_reaches_the_scenes_own() {
    let name = "raft/who_may_lead";
    let mut reader = open(&text_of(name));
    reader.search(TrialStep::Search, name, RUNS_TO_FAIL);
    let (_, failure) = reader.trial().failure().expect("a failure");
    let (captions, _) = failure.captions();
    assert!((8..=16).contains(&captions.len()), "{captions:#?}");
    assert!(captions.iter().all(|caption| !caption.contains("x=")), "it is in the chapter's words: {captions:#?}");
    assert!(captions[captions.len() - 1].contains("`get seat` finds nothing"), "it ends with the harm: {captions:#?}");
    assert!(failure.status().contains("voted for a candidate whose log was behind"), "{}", failure.status());
    assert!(failure.missing_rule().is_some_and(|line| line.contains("raft.rs:")));

    reader.step(SceneStep::Trial(TrialStep::Choose(reader.trial().solution().unwrap())));
    reader.step(SceneStep::Trial(TrialStep::Switch("vote-once", false)));
    assert_eq!(reader.trial().outcome(), None);
    assert_eq!(reader.attempt().play().runner().architecture().option("vote-once").unwrap().to_string(), "off");
    assert!(matches!(reader.search(TrialStep::Search, name, RUNS_TO_FAIL), Outcome::Found(_)));
}

#[test]
fn the_vote_that_elects_the_old_log_is_blamed_and_no_vote_of_the_set_up() {
    let mut reader = open(&text_of("raft/long_log"));
    reader.step(SceneStep::Turn(Turn::ShowMe));
    let attempt = reader.attempt();
    // Berlin times out, and then Lima gets its request.
    assert_eq!(attempt.culprit().map(|culprit| (culprit.step, culprit.node.0)), Some((attempt.set_up() + 1, 1)));
}

#[test]
fn each_server_shows_both_siblings() {
    crate::install_stores();
    let script = Script::new(&Schedule::parse(include_str!("../../src/scenes/time/dots.kvs")).unwrap()).unwrap();
    let stage = Still::new(&[Picture::Stage]).of_script(&script, &script.parts[0], Moments::End);
    for cart in [">tea+milk<", ">tea+eggs<"] {
        assert_eq!(stage.matches(cart).count(), 2, "{cart}");
    }
}

#[test]
fn only_the_second_value_that_is_chosen_in_a_slot_is_red() {
    crate::install_stores();
    let text = "zoo small-paxos ask-first=off clients=2\nfigure votes\nC1: put seat=Alice -> S1 expect ok\ncrash S1\n\
                C2: put seat=Bob -> S2 expect ok";
    let script = Script::new(&Schedule::parse(text).unwrap()).unwrap();
    let votes = Still::new(&[script.main_picture()]).of_script(&script, &script.parts[0], Moments::End);
    let tag_of = |words: &str| votes.split("<text").find(|tag| tag.contains(&format!(">{words}<"))).unwrap();
    assert!(tag_of("Alice chosen").contains("f-good"));
    assert!(tag_of("Bob chosen").contains("f-bad"));
}
