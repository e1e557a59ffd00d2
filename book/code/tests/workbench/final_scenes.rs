//! The final scenes of the chapters on Raft and Paxos, which combine all rules that the reader has written into one
//! program.

use kvs_lesson::author::first_different_run;
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_lesson::workbench::live::{FrameRequest, LiveAction, LiveMode, LiveStatus};
use kvs_lesson::workbench::{Answer, Submission, TaskReply, TestVerdict, Workbench, WorkerTask};
use kvs_lesson::workshop::WorkshopFile;

use super::rules::{VOTE_ONCE, VOTE_RULE};
use super::{HARMLESS_WRITE, Page, answer};

const RAFT: &str = "raft/your_raft";
const PAXOS: &str = "paxos/your_paxos";

fn raft_with_vote_rule(code: &str) -> Workbench {
    Page::with_rules(RAFT, &[(VOTE_RULE, answer(code))]).bench
}

#[test]
fn exported_program_marks_only_the_readers_rule() {
    let text = WorkshopFile::from_workbench(&raft_with_vote_rule(VOTE_ONCE)).text;

    assert!(text.contains(&format!("(yours)\n{VOTE_ONCE}\n")), "{text}");
    assert_eq!(text.matches("(yours)").count(), 1);
}

#[test]
fn exported_program_loads_as_a_single_file() {
    for bench in [raft_with_vote_rule(VOTE_ONCE), Page::with_rules(PAXOS, &[]).bench] {
        let file = WorkshopFile::from_workbench(&bench);

        kvs_interpreter::load(file.name(), &file.text).unwrap_or_else(|error| panic!("{}: {error:?}", file.name()));
    }
}

/// Advances the live cluster, which lives on between calls.
fn next_frame(code: &Submission, actions: Vec<LiveAction>) -> LiveStatus {
    let request =
        FrameRequest { code: code.clone(), mode: LiveMode::Stage, actions, elapsed_ms: None, size: (600, 400) };
    let mut replies = Vec::new();
    WorkerTask::Play(request).execute(crate::library(), &mut |reply| replies.push(reply)).unwrap();
    match replies.pop() {
        Some(TaskReply::Played(frame)) => frame.status,
        other => panic!("expected a frame: {other:?}"),
    }
}

/// Lets two candidates compete for the vote of the third server, and returns the failure that follows.
fn failure_with_rival_candidates(vote_rule: &str) -> Option<String> {
    const FRAMES: usize = 20;
    let code = raft_with_vote_rule(vote_rule).submission();
    let attack = "cut Berlin | Lima; fire Election Berlin; fire Election Lima";

    let mut status = next_frame(&code, vec![LiveAction::Statements(attack.into())]);
    for _ in 1..FRAMES {
        status = next_frame(&code, Vec::new());
    }
    status.failure
}

#[test]
fn live_cluster_runs_the_readers_rule() {
    assert_eq!(failure_with_rival_candidates(VOTE_ONCE), None);
    assert_ne!(failure_with_rival_candidates(""), None, "an empty rule should let a server vote twice");
}

/// Returns a workbench for each rule of a final scene, with the book's answer in its editor.
fn open_each_rule(scene: &str) -> Vec<Workbench> {
    let page = Page::with_rules(scene, &[]);
    let count = page.bench.chapter().rules.len();
    assert!(count > 0, "{scene} has no rules");
    (0..count).map(|index| page.open_rule(index)).collect()
}

fn rule_number(bench: &Workbench) -> u32 {
    let chapter = bench.chapter();
    chapter.rules[chapter.open].number
}

#[test]
fn program_stays_intact_whichever_rule_is_open() {
    for scene in [RAFT, PAXOS] {
        for bench in open_each_rule(scene) {
            let case = format!("{scene}, rule {}", rule_number(&bench));
            let exercise = bench.exercise();
            let text = bench.draft().text();

            for (lines, label) in &exercise.folds {
                assert!(text.contains(lines), "{case}: the folded code of `{label}` is missing");
            }
            assert_eq!(first_different_run(&exercise.config, exercise, bench.draft(), 1), Ok(None), "{case}");
        }
    }
}

/// Returns a correct answer to the open rule that acts differently from the book's.
fn harmless_variant(bench: &Workbench) -> Answer {
    answer(&format!("{HARMLESS_WRITE}\n{}", bench.draft().code))
}

/// Returns the wrong ones among the answers that the page suggests for the open rule.
fn wrong_answers(bench: &Workbench) -> Vec<Answer> {
    let exercise = bench.exercise();
    let wrong = exercise.hole.suggestions.iter().filter(|suggestion| !suggestion.answer.is_right);
    wrong.map(|suggestion| exercise.answer(&exercise.with_suggestion(suggestion))).collect()
}

#[test]
fn wrong_rule_is_blamed_even_if_all_other_rules_differ_harmlessly() {
    for scene in [RAFT, PAXOS] {
        let rules = open_each_rule(scene);
        let harmless: Vec<_> = rules.iter().map(|rule| (rule_number(rule), harmless_variant(rule))).collect();

        for (index, rule) in rules.iter().enumerate() {
            for wrong in wrong_answers(rule) {
                let case = format!("{scene} with `{}`", wrong.code);
                let mut answers = harmless.clone();
                answers[index] = (rule_number(rule), wrong);
                let mut page = Page::with_rules(scene, &answers);

                let verdict = page.test_with_search(SCENE_SEARCH_RUNS);

                let TestVerdict::Fails(failure) = verdict else { panic!("{case}: {verdict:?}") };
                assert_eq!(failure.rule, index, "{case}");
                assert_ne!(failure.run.mistake, None, "{case}: no step is blamed");
            }
        }
    }
}
