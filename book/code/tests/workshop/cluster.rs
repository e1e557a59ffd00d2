//! The live cluster that runs the file in the Workshop's editor.
//!
//! It has two modes. On the stage, time passes by itself. In the puzzle, the reader makes each move. Most tests use the
//! template `store`, which confirms a write before the other replicas have it.

use kvs_draw::stage::StagePart;
use kvs_lesson::workbench::live::{FrameRequest, LiveAction, LiveFrame, LiveMode, LiveStatus};
use kvs_lesson::workbench::{Bench, TaskReply, TestVerdict, WorkerTask};
use kvs_lesson::workshop::Template;
use kvs_zoo::prelude::NodeId;

use super::{PICTURE_SIZE, ask_worker, template, templates};

const BERLIN: NodeId = NodeId(0);
const TOKYO: NodeId = NodeId(1);

/// Applies the reader's actions, and returns the next frame. As in a worker, the cluster lives on between calls.
fn play(text: &str, mode: LiveMode, actions: &[LiveAction]) -> LiveFrame {
    let code = Bench::from_file(text).submission();
    let request = FrameRequest { code, mode, actions: actions.into(), elapsed_ms: None, size: PICTURE_SIZE };
    match ask_worker(WorkerTask::Play(request)) {
        TaskReply::Played(frame) => *frame,
        other => panic!("expected a frame: {other:?}"),
    }
}

/// Starts the stage and cuts a link, so that Tokyo misses the write with which the stage begins.
fn start_with_cut_link(text: &str) -> LiveStatus {
    play(text, LiveMode::Stage, &[LiveAction::Stage(StagePart::Link(BERLIN, TOKYO))]).status
}

/// Types a statement of the schedule language on the stage.
fn enter(text: &str, statement: &str) -> LiveStatus {
    play(text, LiveMode::Stage, &[LiveAction::Statements(statement.into())]).status
}

/// Presses a client's button for `put` or `get` in the puzzle.
fn press(text: &str, client: &str, operation: &str) -> LiveStatus {
    let clients = play(text, LiveMode::Puzzle, &[]).status.clients;
    let controls = clients.iter().find(|controls| controls.name == client).expect(client);
    let (_, action) = controls.buttons.iter().find(|(label, _)| label.starts_with(operation)).expect(operation);
    play(text, LiveMode::Puzzle, &[LiveAction::Move(action.clone())]).status
}

#[test]
fn each_template_starts_without_a_failure() {
    for Template { file, .. } in &templates() {
        for mode in [LiveMode::Stage, LiveMode::Puzzle] {
            let status = play(&file.text, mode, &[]).status;

            assert_eq!(status.failure, None, "{} in {mode:?}", file.name());
        }
    }
}

#[test]
fn stage_reports_a_stale_read_behind_a_cut_link() {
    let text = template("store").text;
    assert_eq!(start_with_cut_link(&text).failure, None);

    let status = enter(&text, "Bob: get x -> Tokyo");

    let failure = status.failure.expect("a stale read");
    assert!(failure.contains("Bob"), "{failure}");
}

#[test]
fn explain_opens_the_failing_run_in_the_debugger() {
    let text = template("store").text;
    start_with_cut_link(&text);
    let stale_read = LiveAction::Statements("Bob: get x -> Tokyo".into());

    let verdict = play(&text, LiveMode::Stage, &[stale_read, LiveAction::Explain]).verdict;

    assert!(matches!(verdict, Some(TestVerdict::Fails(_))), "{verdict:?}");
}

#[test]
fn invalid_statement_is_reported_without_resetting_the_stage() {
    let text = template("store").text;
    start_with_cut_link(&text);

    let rejected = enter(&text, "crash Rome!");
    let after_read = enter(&text, "Bob: get x -> Tokyo");

    assert!(rejected.caption.contains("Line 1"), "{rejected:?}");
    assert!(after_read.failure.is_some(), "Tokyo should still lack the write: {after_read:?}");
}

#[test]
fn stage_says_when_a_wipe_has_voided_a_claim() {
    let text = template("primary").text;
    let before = play(&text, LiveMode::Stage, &[]).status;

    let after = enter(&text, "wipe Berlin");

    assert!(!before.caption.contains("no longer checked"), "{before:?}");
    assert!(after.caption.ends_with("only if no disk is lost, so that is no longer checked."), "{after:?}");
}

#[test]
fn endless_loop_stops_the_stage() {
    let text = template("store").text.replace("let response", "while true {} let response");

    let status = play(&text, LiveMode::Stage, &[]).status;

    assert!(status.failure.is_some(), "{status:?}");
    assert!(!status.is_moving, "{status:?}");
}

#[test]
fn puzzle_replays_the_readers_moves_after_an_edit() {
    let text = template("store").text;
    press(&text, "Alice", "put");
    let before = press(&text, "Bob", "get");
    assert!(before.failure.is_some(), "Bob's read should be stale: {before:?}");

    let allows_stale_reads = text.replace("Linearizability", "MonotonicReads");
    let after = play(&allows_stale_reads, LiveMode::Puzzle, &[]).status;

    assert_eq!(after.failure, None);
    assert!(after.caption.contains("Move 2"), "{after:?}");
    let (last_server, _) = after.values.unwrap();
    assert_eq!(last_server, "Tokyo");
}
