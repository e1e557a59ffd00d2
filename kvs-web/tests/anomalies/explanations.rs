//! The page explains an anomaly at once in a preliminary way, and a web worker then completes the explanation. Here, C1
//! writes `x` at R1, which is cut off, and then misses that write at R2.

use kvs_explain::anomaly::HopRole;
use kvs_lesson::share;
use kvs_player::{Command, Player, violations};
use kvs_process::time::Span;
use kvs_sim::check::Anomaly;
use kvs_web::model::anomaly::AnomalyExplanation;
use kvs_web::model::work::{ExplainJob, WorkerReport};

use super::play_to_stale_read;
use crate::players::{apply, player, start_traffic};

/// The page itself replays at most this many events.
const PAGE_EVENTS_MAX: u64 = 10_000;

fn explained_by_worker(player: &Player, anomaly: &Anomaly) -> AnomalyExplanation {
    match ExplainJob::new(player, anomaly).execute(crate::library().catalog()) {
        WorkerReport::Explained(explained) => *explained,
        report => panic!("{report:?}"),
    }
}

#[track_caller]
fn assert_describes_the_stale_read(outcome: &str) {
    assert!(outcome.starts_with("C1's write of x=1 was confirmed"), "{outcome}");
    assert!(outcome.contains("C1 found no value for x at R2"), "{outcome}");
}

#[test]
fn a_stale_read_is_explained_by_the_missing_message() {
    let mut player = player("replicated", &[]);
    let anomaly = play_to_stale_read(&mut player);

    let explanation = AnomalyExplanation::new(&player, &anomaly);

    assert_describes_the_stale_read(&explanation.outcome);
    let hops: Vec<&str> = explanation.hop_labels.iter().map(|label| label.text.as_str()).collect();
    assert_eq!(hops, ["C1 → R1: request", "R1 → R2: missing", "R2 → C1: answer"]);
}

#[test]
fn a_preliminary_explanation_has_neither_steps_nor_a_fix() {
    let mut player = player("replicated", &[]);
    let anomaly = play_to_stale_read(&mut player);

    let preliminary = AnomalyExplanation::preliminary(&player, &anomaly);

    assert!(preliminary.is_partial);
    assert!(preliminary.steps.is_empty(), "{preliminary:?}");
    assert_eq!(preliminary.fix, None);
}

#[test]
fn the_worker_adds_evidence_without_contradicting_the_preliminary_explanation() {
    let mut player = player("replicated", &[]);
    let anomaly = play_to_stale_read(&mut player);
    let preliminary = AnomalyExplanation::preliminary(&player, &anomaly);

    let complete = explained_by_worker(&player, &anomaly);

    assert!(!complete.is_partial);
    let first_step = complete.steps.first().unwrap();
    assert!(!first_step.evidence.operations.is_empty(), "{complete:?}");
    assert_eq!(complete.outcome, preliminary.outcome);
    assert_eq!(complete.guarantee, preliminary.guarantee);
    assert_eq!(complete.hop_labels, preliminary.hop_labels);
    let [_request, replication, _answer] = &complete.hop_labels[..] else {
        panic!("{complete:?}")
    };
    assert_eq!(replication.role, HopRole::Missing);
}

#[test]
fn the_workers_fix_links_to_a_run_without_the_anomaly() {
    let mut player = player("replicated", &[]);
    let anomaly = play_to_stale_read(&mut player);

    let fix = explained_by_worker(&player, &anomaly).fix.unwrap();

    let (recording, end) = share::decode(&fix.run, crate::library().catalog()).unwrap();
    assert_eq!(violations(&recording, end), []);
}

fn run_too_long_for_the_page() -> Player {
    let mut player = player("replicated", &[]);
    while player.progress() <= PAGE_EVENTS_MAX {
        let later = player.now() + Span::from_secs(60);
        apply(&mut player, Command::Seek(later));
        player.finish_seek();
    }
    player
}

#[test]
fn only_the_worker_traces_the_messages_of_a_long_run() {
    let mut player = run_too_long_for_the_page();
    let anomaly = play_to_stale_read(&mut player);

    let preliminary = AnomalyExplanation::preliminary(&player, &anomaly);
    let complete = explained_by_worker(&player, &anomaly);

    assert!(preliminary.is_long);
    assert!(preliminary.is_partial);
    assert!(preliminary.hop_labels.is_empty(), "{preliminary:?}");

    assert!(complete.is_long);
    assert!(!complete.is_partial);
    assert_eq!(complete.hop_labels.len(), 3, "{complete:?}");
    assert_describes_the_stale_read(&complete.outcome);
}

fn explain_linked_run(link: &str) -> AnomalyExplanation {
    let (recording, end) = share::decode(link, crate::library().catalog()).unwrap();
    let anomaly = violations(&recording, end).pop().expect("the run has an anomaly");
    let mut player = Player::at(recording, end);
    player.finish_seek();
    explained_by_worker(&player, &anomaly)
}

#[test]
fn a_run_with_random_traffic_is_explained_through_a_link_to_a_shrunk_run() {
    let mut player = player("replicated", &[]);
    start_traffic(&mut player);
    let anomaly = play_to_stale_read(&mut player);

    let original = explained_by_worker(&player, &anomaly);
    let shrunk = explain_linked_run(original.shrunk_run.as_ref().unwrap());

    assert!(original.steps.is_empty(), "{original:?}");
    let background = original.background.unwrap();
    assert!(background.contains("too long"), "{background}");
    assert!(shrunk.steps.len() > 1, "{shrunk:?}");
    assert_eq!(shrunk.shrunk_run, None);
}
