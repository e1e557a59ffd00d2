//! The holes of the book: the verdicts on the answers of `answers.txt`, and what the reader sees.
//!
//! `KVS_SCENES=raft/,promise` selects scenes by their paths. With `--nocapture`, the tests print each refutation.
//! `KVS_ANSWERS=/path/to/file` replaces `answers.txt`, and `KVS_RUNS=1000` searches as long as the page does.

use kvs_interpreter::Difference;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::{env, fs};

use kvs_lesson::author::first_different_run;
use kvs_lesson::scene::Scene;
use kvs_lesson::work::{Job, JobReport, SCENE_SEARCH_RUNS, SearchJob};
use kvs_lesson::workbench::live::{FrameRequest, LiveAction, LiveMode};
use kvs_lesson::workbench::{
    Answer, AnswerLink, Chapter, Draft, TaskReply, TestPhase, TestVerdict, TextOrigin, TracedRun, TracedStep,
    Workbench, WorkerTask, scene_slug,
};
use kvs_lesson::workshop::WorkshopFile;
use kvs_sim::moves::Move;
use kvs_sim::schedule::Schedule;

use crate::effort::effort;
use crate::scenes::{Checked, ROOT, attacks_on, check_all, scenes_with, server_scenes_with, text_of};

/// A workbench, and what the page and its workers do for it.
pub(crate) struct Page {
    scene: Rc<Scene>,
    pub(crate) bench: Workbench,
    scenes: Vec<String>,
    attack: Vec<Move>,
}

impl Page {
    pub(crate) fn open(name: &str) -> Self {
        let scene = Rc::new(
            Scene::new(
                &Schedule::parse(&text_of(name.trim_end_matches(".kvs")), crate::library().catalog()).unwrap(),
                crate::library(),
            )
            .unwrap(),
        );
        Self { bench: Workbench::new(&scene).unwrap(), scene, scenes: attacks_on(name), attack: Vec::new() }
    }

    pub(crate) fn write(&mut self, code: &str) -> &mut Self {
        self.bench.edit(self.bench.exercise().with_code(&code.lines().map(String::from).collect::<Vec<_>>()));
        self
    }

    /// Takes a report as it comes from a worker: encoded.
    fn receive(&mut self, report: &JobReport) {
        match postcard::from_bytes(&postcard::to_allocvec(report).unwrap()).unwrap() {
            JobReport::Workbench(reply) => self.bench.receive(reply),
            JobReport::Refused(why) => panic!("{why}"),
            _ => {}
        }
    }

    /// Tests the code. After a difference, searches this many runs.
    pub(crate) fn test(&mut self, runs: u32) -> &TestVerdict {
        self.test_quickly();
        if let TestVerdict::Differs(_) = self.verdict() {
            self.search(runs);
        }
        self.verdict()
    }

    fn test_quickly(&mut self) {
        let code = self.bench.begin_test();
        let task = if self.bench.is_lattice() {
            WorkerTask::Judge(code)
        } else {
            WorkerTask::Test { code, attack: self.attack.clone(), scenes: self.scenes.clone() }
        };
        Job::Workbench(task).execute(crate::library(), &mut |report| self.receive(&report));
    }

    fn search(&mut self, runs: u32) {
        let search = SearchJob::for_scene(&self.scene, &self.bench.exercise().config, Some(self.bench.submission()));
        SearchJob { runs, ..search }.execute(crate::library(), &mut |report| self.receive(&report));
    }

    /// Returns the verdict as `answers.txt` names it, or an error if the code hasn't run.
    fn verdict_name(&self) -> Result<&'static str, String> {
        match self.verdict() {
            TestVerdict::Fails(_) => Ok("fails"),
            TestVerdict::Differs(_) => Ok("differs"),
            TestVerdict::MatchesReference(1..) => Ok("alike"),
            TestVerdict::Judged(lattice) if lattice.counterexample.is_some() => Ok("fails"),
            TestVerdict::Judged(_) => Ok("passes"),
            other => Err(format!("{other:?}")),
        }
    }

    fn verdict(&self) -> &TestVerdict {
        self.bench.test().and_then(|test| test.verdict.as_ref()).expect("a verdict")
    }

    fn replay(&self) -> &TracedRun {
        self.bench.test().unwrap().traced_run().expect("a run")
    }

    fn step(&self) -> &TracedStep {
        &self.replay().steps[self.bench.test().unwrap().step]
    }

    /// Returns the headline, the bold sentence and the steps.
    fn refutation(&self) -> String {
        let TracedRun { headline, steps, run, .. } = self.replay();
        let mut lines = vec![format!("    {headline}")];
        if let Some(TracedStep { when, server: Some(server), difference: Some(difference), .. }) =
            run.mistake.map(|index| &steps[index])
        {
            let Difference { own, reference } = difference;
            lines.push(format!("    **{when}, {server} {own}.** With the book's rule, it {reference}."));
        }
        lines.extend(steps.iter().map(|step| format!("      {}: {}", step.when, step.caption)));
        lines.join("\n")
    }

    fn picture(&self) -> String {
        let mut replies = Vec::new();
        self.bench.draw_task((640, 400)).unwrap().execute(crate::library(), &mut |reply| replies.push(reply)).unwrap();
        let [TaskReply::Drawn(picture)] = &replies[..] else { panic!("{replies:?}") };
        picture.svg.clone()
    }

    /// Returns the values beside the first line that has these words. None if it hasn't run.
    fn values_at(&self, words: &str) -> Option<String> {
        let line = (1..).zip(self.bench.draft().text().lines()).find(|(_, line)| line.contains(words)).unwrap().0;
        let found = self.bench.values().into_iter().find(|values| values.line == line && values.has_run)?;
        Some(found.values.iter().map(|value| &*value.text).collect::<Vec<_>>().join("; "))
    }

    /// Tests the code as the page does. It must get this verdict, and a run must have a circle and a picture.
    fn check(&mut self, expected: &str, words: &str) -> Checked {
        self.test_quickly();
        let quick = self.verdict_name()?;
        if ["alike", "differs"].contains(&quick) {
            let usual = if expected == "fails" { 300 } else { effort(4, 100) };
            self.search(env::var("KVS_RUNS").map_or(usual, |runs| runs.parse().unwrap()));
        }
        let verdict = self.verdict_name()?;

        let code = self.bench.draft().code.split_whitespace().collect::<Vec<_>>().join(" ");
        println!("{quick}, then {verdict}: {code}");
        if let TestVerdict::Fails(_) | TestVerdict::Differs(_) = self.verdict() {
            println!("{}", self.refutation());
        }
        if verdict != expected {
            return Err(format!("{verdict}, and not {expected}: {code}"));
        }
        if quick == "alike" && verdict == "fails" {
            return Err(format!("this counts as solved until the long search refutes it: {code}"));
        }
        if verdict == "alike" || self.bench.is_lattice() {
            return Ok(());
        }
        let (TracedRun { panic, .. }, TracedStep { difference, .. }) = (self.replay(), self.step());
        if panic.is_none()
            && !difference.as_ref().is_some_and(|Difference { own, reference }| own != reference && own.contains(words))
        {
            return Err(format!("the circled step has {difference:?}: {code}"));
        }
        if self.picture().contains("r=\"22\"") { Ok(()) } else { Err(format!("the picture has no circle: {code}")) }
    }
}

fn check_holes(check: &dyn Fn(Page) -> Checked) {
    check_all(&server_scenes_with("hole"), &|name, _| check(Page::open(name)));
}

fn all_problems(results: impl Iterator<Item = Checked>) -> Checked {
    let problems: Vec<String> = results.filter_map(Result::err).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems.join("\n")) }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn each_typed_answer_gets_its_verdict() {
    let path = env::var("KVS_ANSWERS").unwrap_or_else(|_| format!("{ROOT}/book/code/tests/answers.txt"));
    let text = format!("\n{}", fs::read_to_string(path).unwrap()).replace("\n    ", " ");
    let sections = text.split("\n[").skip(1).map(|section| section.split_once("]\n").unwrap());
    let selected = scenes_with("hole");
    let sections = sections.map(|(name, answers)| (format!("{name}.kvs"), answers.into()));
    let sections: Vec<_> = sections.filter(|(name, _)| selected.iter().any(|(other, _)| other == name)).collect();
    check_all(&sections, &|name, answers| {
        let mut page = Page::open(name);
        all_problems(answers.lines().map(|line| {
            let (head, code) = line.split_once(": ").unwrap();
            let (verdict, words) = head.split_once(' ').unwrap_or((head, ""));
            page.write(code).check(verdict, words.trim_matches('"'))
        }))
    });
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_answer_of_a_hole_is_the_store_with_all_rules() {
    check_holes(&|Page { bench, .. }| {
        let exercise = bench.exercise();
        let answer = exercise.with_solution();
        let seed = first_different_run(&exercise.config, exercise, &answer, effort(2, 8))
            .map_err(|error| error.to_string())?;
        seed.map_or(Ok(()), |seed| Err(format!("the runs of seed {seed} differ")))
    });
}

#[test]
fn each_hole_is_plain_rust_and_has_a_name_of_its_own() {
    let mut names = Vec::new();
    for (name, _) in scenes_with("hole") {
        let Page { scene, bench, .. } = Page::open(&name);
        let text = bench.draft().text();
        assert!(["cx.rule", "by_mistake", "ANCHOR"].iter().all(|word| !text.contains(word)), "{name}");
        assert!(!names.contains(&scene_slug(&scene)), "{name}");
        names.push(scene_slug(&scene));
    }
}

#[test]
fn the_cursor_is_on_the_vote_for_an_old_log_and_its_values_follow_an_edit() {
    let code = "let mine = self.end();\nif theirs.length < mine.length {\n    return; // No.\n}";
    let mut page = Page::open("raft/long_log");
    assert!(matches!(page.write(code).test(0), TestVerdict::Fails(_)));
    let Difference { own, reference: book } = page.step().difference.clone().unwrap();
    assert!(own.starts_with("sends `Vote` to ") && book == "sends nothing", "{own}; {book}");
    assert!(page.replay().run.mistake < Some(page.replay().steps.len() - 1), "the harm comes later");
    assert_eq!(page.values_at("if theirs.length").unwrap(), "2 < 1 is false");
    assert_eq!(page.values_at("// No."), None);

    let vote = page.values_at("Message::Vote, cx").unwrap();
    page.write(&code.replace("length {", "length\n|| true {"));
    assert_eq!((page.values_at("if theirs.length"), page.values_at("Message::Vote, cx")), (None, Some(vote)));
    page.bench.show_step(0);
    assert_eq!(page.bench.values(), []);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_verdict_says_when_its_run_has_more_servers_than_the_scene() {
    let mut page = Page::open("copies/how_many");
    page.write("if copies < 2 { return; }").test(300);
    let headline = &page.replay().headline;
    assert!(["With 4 servers: ", "With 5 servers: "].iter().any(|start| headline.starts_with(start)), "{headline}");
    assert!(headline.contains("Alice") && headline.contains("seat=booked"), "{headline}");
    page.write("").test(0);
    assert_eq!(page.replay().servers, None);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_tombstone_that_stays_after_a_write_of_another_key_is_refuted() {
    let mut page = Page::open("merge/tombstone_rule");

    page.write("self.heard.values().all(|c| c.get(delete.replica) == delete.count)").test(300);

    let headline = &page.replay().headline;
    assert!(headline.contains("never drops its tombstone"), "{headline}");
}

#[test]
fn a_verdict_on_a_stall_uses_the_words_of_the_scene() {
    let mut page = Page::open("transactions/first_yes");
    page.write("if true { return; }").test(0);
    let headline = &page.replay().headline;
    assert!(headline.contains("`put june=Alice` never succeeds"), "{headline}");
    assert_eq!(page.step().difference.as_ref().unwrap().reference, "replies `ok` to Alice");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_verdict_on_transactions_uses_the_keys_of_the_scene() {
    let mut page = Page::open("transactions/which_version");
    page.write("self.versions.iter().rfind(|old| old.key == *key && old.timestamp < self.clock)").test(300);
    let headline = &page.replay().headline;
    assert!(headline.contains("ann") && !headline.contains("k1"), "{headline}");
}

#[test]
fn a_verdict_prints_no_nested_struct() {
    let mut page = Page::open("shards/twice");
    page.test(0);
    let Difference { own, reference: book } = page.step().difference.clone().unwrap();
    assert_eq!([own, book], ["changes `shards[4].contents.data[cart]` from `eggs` to `milk`", "leaves it at `eggs`"]);
}

/// Asserts that the refutation of some code has all these words.
fn assert_refuted_with(scene: &str, code: &str, expected: &[&str]) {
    let mut page = Page::open(scene);

    page.write(code).test(300);

    let text = page.refutation();
    assert!(expected.iter().all(|words| text.contains(words)), "{expected:?}:\n{text}");
}

#[test]
fn the_change_that_does_the_harm_is_blamed_and_not_its_side_effect() {
    assert_refuted_with("merge/tombstone_rule", "is_old", &["drops its tombstone for `photo`.**"]);
    assert_refuted_with("load/slow_write", "waited + WORK > TIMEOUT", &["keeps Alice's `put price=20` in `queue`.**"]);
}

#[test]
fn a_harmless_message_in_the_step_of_the_mistake_is_not_blamed() {
    let code = "cx.send(self.next, Message::Receipt(0, 99));";
    assert_refuted_with("shards/twice", code, &["from `eggs` to `milk`.**"]);
}

#[test]
fn a_refutation_keeps_the_setup_of_its_scene() {
    assert_refuted_with("transactions/which_commit", "false", &["`put pay=100`"]);
    assert_refuted_with("load/slow_write", "false", &["`put price=35`"]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_failure_of_a_random_run_gets_the_keys_and_values_of_the_scene() {
    assert_refuted_with("shards/twice", "if epoch == shard.epoch { return; }", &["`put cart=milk`", "`shards[4]."]);
}

#[test]
fn an_explanation_is_no_difference() {
    let mut page = Page::open("load/slow_write");
    let mut draft = page.bench.exercise().with_solution();
    draft.after = draft.after.replace("cx.refuse(id);", "cx.explain(\"is too busy\"); cx.refuse(id);");
    assert!(draft.text().contains("cx.explain"));

    page.bench.edit(draft);

    assert!(matches!(page.test(0), TestVerdict::MatchesReference(1..)));
}

#[test]
fn a_harmless_difference_before_the_mistake_is_not_blamed() {
    let mut page = Page::open("raft/two_votes");
    // Each request for a vote differs in this, also the first.
    page.write("cx.disk().append(\"notes\", &[0]);").test(0);
    let differing: Vec<&TracedStep> = page.replay().steps.iter().filter(|step| step.difference.is_some()).collect();
    assert_eq!(differing.len(), 2);
    assert_eq!(page.step(), differing[1]);
}

#[test]
fn of_two_equal_ballots_the_second_has_the_circle() {
    let mut page = Page::open("paxos/same_ballot");
    assert!(matches!(page.write("let tie_breaker = cx.random_below(1000);").test(0), TestVerdict::Fails(_)));
    let differing: Vec<&TracedStep> = page.replay().steps.iter().filter(|step| step.difference.is_some()).collect();
    assert_eq!(page.step(), differing[1]);
    assert_eq!(differing[0].difference.as_ref().unwrap().own, differing[1].difference.as_ref().unwrap().own);
}

#[test]
fn the_values_are_those_of_the_message_that_the_text_names() {
    let mut page = Page::open("paxos/sync_first");
    let code = "match message.body {\nBody::Accepted => cx.durably().send(to, message),\n_ => cx.send(to, message),\n}";
    assert!(matches!(page.write(code).test(0), TestVerdict::Fails(_)));
    let Difference { own, .. } = page.step().difference.clone().unwrap();
    let receiver = own.split(" to ").nth(1).unwrap().split([' ', ',']).next().unwrap();
    assert!(page.values_at("fn send(").unwrap().starts_with(&format!("to: {receiver}")), "{own}");
}

#[test]
fn the_picture_says_that_a_sibling_is_dropped_only_if_it_is() {
    let mut page = Page::open("time/who_has_seen");
    for replaces in [true, false] {
        page.write(&replaces.to_string()).test(0);
        assert_eq!(page.picture().contains(">drops "), replaces);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_harmless_difference_fails_in_no_hole() {
    check_holes(&|mut page| {
        let exercise = page.bench.exercise();
        let code = exercise.hole.suggestions[exercise.solution].code.join("\n");
        // This differs from the book's answer, but breaks no guarantee.
        let code = page.write(&format!("cx.disk().append(\"notes\", &[0]);\n{code}")).bench.begin_test();
        WorkerTask::Test { code, attack: Vec::new(), scenes: Vec::new() }
            .execute(crate::library(), &mut |reply| page.bench.receive(reply))
            .map_err(|error| error.to_string())?;
        if let TestVerdict::Differs(_) = page.verdict() {
            Ok(())
        } else {
            Err(format!("{:.300}", format!("{:?}", page.verdict())))
        }
    });
}

#[test]
fn the_readers_attack_comes_first() {
    let mut page = Page::open("raft/two_votes");
    page.attack = page.scene.puzzle.as_ref().unwrap().solution.clone();
    page.test(0);
    assert_eq!(page.bench.test().unwrap().passed, []);
    page.write("if self.saved.voted_for.is_some() { return; }").test(1);
    assert_eq!(page.bench.test().unwrap().passed[0], (TestPhase::Attack, 1));
}

#[test]
fn an_error_a_panic_and_a_hostile_text_are_shown_at_the_readers_line() {
    let mut page = Page::open("raft/early_ok");
    for code in [
        "if self.voted { return; }",
        "if self.saved.log[7].term > 0 { return; }",
        "self.commit(length + 9, cx);",
        "while self.committed < length { self.replicate(cx); }",
        "for _ in 0..100_000 {} return self.replicate(cx);",
        "self.try_commit(length, cx);",
        "let mut s = String::from(\"x\"); for _ in 0..19 { s = format!(\"{s}{s}\"); } \
         loop { cx.disk().append(&s, &[0]); }",
    ] {
        page.write(code).test(SCENE_SEARCH_RUNS);
        assert_eq!(page.bench.error().map(|error| error.line), Some(page.bench.draft().hole().start), "{code}");
    }
}

/// Also changes a draft of Raft outside of its hole.
fn with_new_field(draft: Draft) -> Draft {
    let before = draft.before.replacen("role: Role,", "role: Role,\n    my_vote: Option<NodeId>,", 1);
    assert_ne!(before, draft.before);
    Draft { before, ..draft }
}

#[test]
fn a_link_carries_only_the_changes() {
    let Page { scene, bench, .. } = Page::open("raft/two_votes");
    let exercise = bench.exercise();
    let right = exercise.with_suggestion(&exercise.hole.suggestions[exercise.solution]);
    for (draft, most) in [(right.clone(), 200), (with_new_field(right), 450)] {
        let shared = AnswerLink { answer: exercise.answer(&draft), attack: Vec::new() };
        let link = shared.to_url("raft.html#votes", &scene);
        assert!(link.len() < most, "{link}");
        assert_eq!(shared.to_url(&link, &scene), link);
        let opened = AnswerLink::from_url(&link, &scene).unwrap().unwrap();
        assert_eq!(exercise.with_answer(&opened.answer), draft);
        assert!(AnswerLink::from_url(&link[..link.len() - 4], &scene).is_err());
        assert_eq!(AnswerLink::from_url(&link, &Page::open("raft/long_log").scene), Ok(None));
    }
}

#[test]
fn changes_that_no_longer_fit_the_file_are_kept_as_a_comment() {
    let page = Page::open("raft/two_votes");
    let exercise = page.bench.exercise();
    let Answer { code, patch } =
        exercise.answer(&with_new_field(exercise.with_suggestion(&exercise.hole.suggestions[0])));
    let Draft { before, code: kept, .. } =
        exercise.with_answer(&Answer { code: code.clone(), patch: patch.replace("role: Role", "job: Job") });
    assert_eq!(before, exercise.start.before);
    assert!(kept.starts_with(&code) && kept.contains("// +    my_vote: Option<NodeId>,"), "{kept}");
    // A link can have any text there.
    for lines in ["0,0 +0,0 @@\n", "4294967295,0 +4294967295 @@\n+a\n", "1 +1 @@\n\\\n", "1,9 +é @@"] {
        let answer = Answer { code: code.clone(), patch: format!("--- a\n+++ b\n@@ -{lines}") };
        assert!(exercise.with_answer(&answer).code.starts_with(&code));
    }
}

/// Opens a scene for a reader who has these answers to the rules with these numbers.
fn with_rules(name: &str, answers: &[(u32, Answer)]) -> Page {
    let scene = Rc::new(
        Scene::new(&Schedule::parse(&text_of(name), crate::library().catalog()).unwrap(), crate::library()).unwrap(),
    );
    let (scenes, answers) = (attacks_on(name), BTreeMap::from_iter(answers.to_vec()));
    let chapter = Chapter::from_scene(&scene, &scenes).unwrap().with_answers(|rule| answers.get(&rule.number).cloned());
    Page { bench: Workbench::in_chapter(&scene, chapter).unwrap(), scene, scenes, attack: Vec::new() }
}

fn typed(code: &str) -> Answer {
    Answer { code: code.into(), patch: String::new() }
}

/// Right, but unlike the book's rule 2.
const VOTE_ONCE: &str = "if self.saved.voted_for.is_some() { return; }";
const OWN_TERM: &str = "if self.position(length).term < self.saved.term { return; }";

#[test]
fn a_hole_has_the_earlier_rules_of_the_reader_and_folds_all_others() {
    let Page { bench, .. } = with_rules("raft/long_log", &[(2, typed(VOTE_ONCE)), (13, typed(OWN_TERM))]);
    let (text, folds) = (bench.draft().text(), &bench.exercise().folds);
    assert!(text.contains(VOTE_ONCE) && !text.contains(OWN_TERM) && !text.contains("other != candidate"));
    let label_of = |code| &folds.iter().find(|(lines, _)| lines.contains(code) && text.contains(lines)).unwrap().1;
    assert!(label_of(VOTE_ONCE).starts_with("your rule 2"));
    assert!(label_of("votes.len()").starts_with("the book's rule 1"));
    assert_eq!(label_of("self.position(length).term"), "rule 13, which comes later");
}

#[test]
fn a_rule_brings_its_changes_outside_of_the_hole() {
    let Page { mut bench, .. } = with_rules("raft/who_wins", &[]);
    let mut draft = bench.exercise().with_code(&["if votes.len() < QUORUM { return; }".into()]);
    draft.before = draft.before.replace("type Cx", "const QUORUM: usize = 2;\ntype Cx");
    bench.edit(draft);
    let mut page = with_rules("raft/figure_8", &[(1, bench.answer()), (2, typed(VOTE_ONCE))]);
    assert!(matches!(page.write(OWN_TERM).test(0), TestVerdict::MatchesReference(1..)));
}

#[test]
fn an_earlier_rule_that_fails_panics_or_has_an_error_is_named() {
    for code in ["if theirs.length < self.end().length { return; }", "assert!(theirs.length < 1);", "self.gone();"] {
        let mut page = with_rules("raft/figure_8", &[(2, typed(VOTE_ONCE)), (9, typed(code))]);
        page.write(OWN_TERM).test(0);
        let open = page.bench.blamed_rule().expect(code);
        assert_eq!(page.bench.chapter().rules[open].number, 9);

        page.bench.keep(page.bench.answer_to_keep());
        let mut earlier = Workbench::in_chapter(&page.scene, Chapter { open, ..page.bench.chapter().clone() }).unwrap();
        earlier.adopt_test(page.bench);
        let line = earlier.draft().hole().start;
        let is_marked = earlier.error().is_some_and(|error| error.line == line);
        assert!(is_marked || earlier.values().iter().any(|values| values.line == line && values.has_run), "{code}");
    }
    let mut page = with_rules("raft/figure_8", &[(2, typed(VOTE_ONCE))]);
    assert!(matches!(page.test(0), TestVerdict::Fails(_)));
    assert_eq!(page.bench.blamed_rule(), None);
}

#[test]
fn a_look_at_a_suggestion_or_the_answer_keeps_a_typed_rule() {
    let Page { mut bench, .. } = with_rules("raft/two_votes", &[(2, typed(VOTE_ONCE))]);
    for origin in [TextOrigin::Book, TextOrigin::Suggestion(bench.exercise().solution), TextOrigin::Link] {
        bench.replace(bench.exercise().with_solution(), origin);
        assert_eq!(bench.answer_to_keep(), Some(typed(VOTE_ONCE)));
    }
}

#[test]
fn the_program_of_an_ending_is_one_file_with_the_readers_lines() {
    let Page { bench, .. } = with_rules("raft/your_raft", &[(2, typed(VOTE_ONCE))]);
    let file = WorkshopFile::from_workbench(&bench);
    assert!(file.text.contains(&format!("(yours)\n{VOTE_ONCE}\n")) && file.text.matches("(yours)").count() == 1);
    for file in [file, WorkshopFile::from_workbench(&with_rules("paxos/your_paxos", &[]).bench)] {
        kvs_interpreter::load(file.name(), &file.text).unwrap();
    }
}

#[test]
fn the_cluster_of_an_ending_runs_the_readers_rules() {
    for (code, fails) in [(VOTE_ONCE, false), ("", true)] {
        let code = with_rules("raft/your_raft", &[(2, typed(code))]).bench.submission();
        let attack = "cut Berlin | Lima; fire Election Berlin; fire Election Lima";
        let mut clicks = vec![LiveAction::Statements(attack.into())];
        let mut failure = None;
        for _ in 0..20 {
            let clicks = std::mem::take(&mut clicks);
            let order = FrameRequest {
                code: code.clone(),
                mode: LiveMode::Stage,
                actions: clicks,
                elapsed_ms: None,
                size: (600, 400),
            };
            let mut replies = Vec::new();
            WorkerTask::Play(order).execute(crate::library(), &mut |reply| replies.push(reply)).unwrap();
            let Some(TaskReply::Played(frame)) = replies.pop() else { panic!("no picture") };
            failure = frame.status.failure;
        }
        assert_eq!(failure.is_some(), fails, "{failure:?}");
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn an_ending_names_each_wrong_suggestion_among_rules_that_differ_harmlessly() {
    for name in ["raft/your_raft", "paxos/your_paxos"] {
        let Page { scene, bench, .. } = with_rules(name, &[]);
        let (mut harmless, mut wrong) = (Vec::new(), Vec::new());
        for (open, rule) in bench.chapter().rules.iter().enumerate() {
            let bench = Workbench::in_chapter(&scene, Chapter { open, ..bench.chapter().clone() }).unwrap();
            let (exercise, text) = (bench.exercise(), bench.draft().text());
            assert!(exercise.folds.iter().all(|(lines, _)| text.contains(lines)), "{}", rule.name);
            assert_eq!(first_different_run(&exercise.config, exercise, bench.draft(), 1), Ok(None));
            harmless.push((rule.number, typed(&format!("cx.disk().append(\"notes\", &[0]);\n{}", bench.draft().code))));
            let suggestions = exercise.hole.suggestions.iter().filter(|suggestion| !suggestion.answer.is_right);
            wrong.extend(suggestions.map(|suggestion| (open, exercise.answer(&exercise.with_suggestion(suggestion)))));
        }
        let named = wrong.into_iter().map(|(index, answer)| {
            let mut answers = harmless.clone();
            answers[index].1 = answer.clone();
            let mut page = with_rules(name, &answers);
            match page.test(SCENE_SEARCH_RUNS) {
                TestVerdict::Fails(replay) if replay.rule == index && replay.run.mistake.is_some() => Ok(()),
                TestVerdict::Fails(replay) => {
                    Err(format!("{} is named, and not {index}: {}", replay.rule, answer.code))
                }
                _ => Err(format!("no failure: {}", answer.code)),
            }
        });
        all_problems(named).unwrap();
    }
}
