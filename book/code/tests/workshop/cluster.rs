//! The live cluster that runs the reader's file.

use kvs_draw::stage::StagePart;
use kvs_lesson::workbench::live::{FrameRequest, LiveAction, LiveFrame, LiveMode};
use kvs_lesson::workbench::{Bench, TaskReply, TestVerdict, WorkerTask};
use kvs_lesson::workshop::Template;
use kvs_zoo::prelude::NodeId;

use super::{ROOM, ask, template, templates};

/// Returns the next frame. As in a worker, the cluster lives on between calls.
fn play(text: &str, mode: LiveMode, clicks: &[LiveAction]) -> LiveFrame {
    let code = Bench::from_file(text).submission();
    match ask(WorkerTask::Play(FrameRequest { code, mode, actions: clicks.into(), elapsed_ms: None, size: ROOM })) {
        TaskReply::Played(frame) => *frame,
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_template_has_its_own_address() {
    for each @ Template { file, .. } in &templates() {
        assert_eq!(template(&each.address()), *file);
    }
}

#[test]
fn each_template_runs() {
    for Template { file, .. } in &templates() {
        if let Some(figure) = Bench::from_file(&file.text).draw_task(ROOM) {
            let reply = ask(figure);
            assert!(matches!(reply, TaskReply::Viewed(_, Ok(_))), "{}: {reply:?}", file.name());
        }
        for mode in [LiveMode::Stage, LiveMode::Puzzle] {
            assert_eq!(play(&file.text, mode, &[]).status.failure, None, "{}", file.name());
        }
    }
}

#[test]
fn a_cut_link_leads_to_a_stale_read_on_the_stage() {
    let text = template("store").text;
    let cut = LiveAction::Stage(StagePart::Link(NodeId(0), NodeId(1)));
    assert_eq!(play(&text, LiveMode::Stage, &[cut]).status.failure, None);

    // A statement with a mistake leaves the link cut.
    let status = play(&text, LiveMode::Stage, &[LiveAction::Statements("crash Rome!".into())]).status;
    assert!(status.caption.contains("Line 1"), "{status:?}");

    let frame =
        play(&text, LiveMode::Stage, &[LiveAction::Statements("Bob: get x -> Tokyo".into()), LiveAction::Explain]);
    let failure = frame.status.failure.expect("a stale read");
    assert!(failure.contains("Bob"), "{failure}");
    assert!(matches!(frame.verdict, Some(TestVerdict::Fails(_))), "{:?}", frame.verdict);
}

#[test]
fn an_endless_loop_stops_the_stage() {
    let text = template("store").text.replace("let response", "while true {} let response");
    let status = play(&text, LiveMode::Stage, &[]).status;
    assert!(status.failure.is_some(), "{status:?}");
    assert!(!status.is_moving, "{status:?}");
}

#[test]
fn the_moves_of_the_network_are_repeated_after_an_edit() {
    let text = template("store").text;
    let mut status = play(&text, LiveMode::Puzzle, &[]).status;
    for (person, button) in [(0, 0), (1, 1)] {
        status =
            play(&text, LiveMode::Puzzle, &[LiveAction::Move(status.clients[person].buttons[button].1.clone())]).status;
    }
    assert!(status.failure.is_some(), "{status:?}");

    let status = play(&text.replace("Linearizability", "MonotonicReads"), LiveMode::Puzzle, &[]).status;
    assert!(status.failure.is_none(), "{status:?}");
    assert!(status.caption.contains("Move 2"), "{status:?}");
    assert_eq!(status.values.unwrap().0, "Tokyo");
}
