//! The reader's rules carry over to the later holes of a chapter, and to its ending.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvs_lesson::author::first_different_run;
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_lesson::workbench::live::{FrameRequest, LiveAction, LiveMode};
use kvs_lesson::workbench::{Answer, Chapter, TaskReply, TestVerdict, TextOrigin, Workbench, WorkerTask};
use kvs_lesson::workshop::WorkshopFile;

use super::{Page, all_problems};
use crate::scenes::{attacks_on, parse_scene, text_of};

/// Opens a scene for a reader who has these answers to the rules with these numbers.
fn with_rules(name: &str, answers: &[(u32, Answer)]) -> Page {
    let scene = Rc::new(parse_scene(&text_of(name)));
    let scenes = attacks_on(name);
    let answers = BTreeMap::from_iter(answers.to_vec());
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

    let text = bench.draft().text();
    let folds = &bench.exercise().folds;
    assert!(text.contains(VOTE_ONCE));
    assert!(!text.contains(OWN_TERM));
    assert!(!text.contains("other != candidate"));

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
}

#[test]
fn a_right_earlier_rule_is_not_blamed() {
    let mut page = with_rules("raft/figure_8", &[(2, typed(VOTE_ONCE))]);

    assert!(matches!(page.test(0), TestVerdict::Fails(_)));
    assert_eq!(page.bench.blamed_rule(), None);
}

#[test]
fn a_look_at_a_suggestion_or_the_answer_keeps_a_typed_rule() {
    let Page { mut bench, .. } = with_rules("raft/two_votes", &[(2, typed(VOTE_ONCE))]);
    for origin in [TextOrigin::Book, TextOrigin::Suggestion(bench.exercise().solution), TextOrigin::Link] {
        bench.replace(bench.exercise().with_solution(), origin);
        assert_eq!(bench.answer_to_keep(), Some(typed(VOTE_ONCE)), "{origin:?}");
    }
}

#[test]
fn the_program_of_an_ending_is_one_file_with_the_readers_lines() {
    let Page { bench, .. } = with_rules("raft/your_raft", &[(2, typed(VOTE_ONCE))]);
    let file = WorkshopFile::from_workbench(&bench);
    assert!(file.text.contains(&format!("(yours)\n{VOTE_ONCE}\n")));
    assert_eq!(file.text.matches("(yours)").count(), 1);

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
fn an_ending_names_each_wrong_suggestion_among_rules_that_differ_harmlessly() {
    for name in ["raft/your_raft", "paxos/your_paxos"] {
        // For each rule, collect a harmless change and the wrong suggestions.
        let Page { scene, bench, .. } = with_rules(name, &[]);
        let mut harmless = Vec::new();
        let mut wrong = Vec::new();
        for (open, rule) in bench.chapter().rules.iter().enumerate() {
            let bench = Workbench::in_chapter(&scene, Chapter { open, ..bench.chapter().clone() }).unwrap();
            let exercise = bench.exercise();
            let text = bench.draft().text();
            assert!(exercise.folds.iter().all(|(lines, _)| text.contains(lines)), "{}", rule.name);
            assert_eq!(first_different_run(&exercise.config, exercise, bench.draft(), 1), Ok(None));
            harmless.push((rule.number, typed(&format!("cx.disk().append(\"notes\", &[0]);\n{}", bench.draft().code))));
            let suggestions = exercise.hole.suggestions.iter().filter(|suggestion| !suggestion.answer.is_right);
            wrong.extend(suggestions.map(|suggestion| (open, exercise.answer(&exercise.with_suggestion(suggestion)))));
        }

        // Make one rule wrong at a time.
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
