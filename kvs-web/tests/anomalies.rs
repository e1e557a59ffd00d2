//! A run pauses at an anomaly, which the page and its worker then explain.

use std::sync::Arc;

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::check::explain::HopRole;
use kvs_sim::check::{Anomaly, AnomalyKind};
use kvs_sim::{Input, Links};
use kvs_web::model::anomaly::AnomalyExplanation;
use kvs_web::model::work::{ExplainJob, WorkerReport};

use crate::players::{apply, player, seconds, traffic};

/// Cuts R1 off, puts x=1 there, and reads x from another replica.
fn stale_read(player: &mut Player) {
    let ask = |op, server: u32| {
        Command::input(Input::Call {
            client: NodeId(3),
            call: Arc::new(Call {
                op,
                to: Some(NodeId(server)),
            }),
        })
    };
    let links = Links::Between(vec![vec![NodeId(0)], vec![NodeId(1), NodeId(2)]]);
    let x = || Key::new("x").expect("short");
    apply(player, Command::input(Input::Cut(links)));
    apply(player, ask(KVSOperation::Put(x(), Value::new("1").expect("short")), 0));
    apply(player, ask(KVSOperation::Get(x()), 1));
}

#[test]
fn a_run_pauses_at_a_violation_and_can_continue_past_it() {
    let mut player = player("replicated", &[]);
    player.set_pauses_at_violations(true);
    stale_read(&mut player);
    apply(&mut player, Command::Play);
    let mut changes = player.advance(100.0);
    while !changes.violation {
        changes = player.advance(100.0);
    }
    let broken = player.violation_stop().expect("something has broken").clone();

    assert_eq!(broken.anomaly.kind, AnomalyKind::WrongAnswer);
    assert_eq!(broken.anomaly.at, player.now());
    assert!(!player.is_playing());
    assert!(changes.playback);

    // The user plays on, and the run doesn't stop for the same anomaly again.
    apply(&mut player, Command::Play);
    for _ in 0..50 {
        assert!(!player.advance(100.0).violation);
    }

    // After another input, it stops again.
    stale_read(&mut player);
    let mut frames = 0;
    while !player.advance(100.0).violation {
        frames += 1;
        assert!(frames < 200, "no second pause in {frames} frames");
    }

    // The user goes back, and turns stopping off.
    let at = player.now();
    apply(&mut player, Command::Seek(Time::from_us(at.as_us() - 10_000)));
    assert_eq!(player.violation_stop(), None);

    player.set_pauses_at_violations(false);
    apply(&mut player, Command::Play);
    for _ in 0..50 {
        assert!(!player.advance(100.0).violation);
    }
}

/// Plays until a stale read.
fn break_guarantee(player: &mut Player) -> Anomaly {
    player.set_pauses_at_violations(true);
    stale_read(player);
    apply(player, Command::Play);
    while !player.advance(100.0).violation {}
    player.violation_stop().expect("something has broken").anomaly.clone()
}

fn explained_by_worker(player: &Player, anomaly: &Anomaly) -> AnomalyExplanation {
    match ExplainJob::new(player, anomaly).execute(crate::library().catalog()) {
        WorkerReport::Explained(explained) => *explained,
        report => panic!("{report:?}"),
    }
}

/// Lets a run go on until it has more events and inputs than this.
fn wait_for(player: &mut Player, events: u64) {
    while player.progress() <= events {
        let later = player.now() + Span::from_secs(60);
        apply(player, Command::Seek(later));
        player.finish_seek();
    }
}

#[test]
fn the_page_says_at_once_what_happened_and_a_worker_adds_why() {
    let mut player = player("replicated", &[]);
    let anomaly = break_guarantee(&mut player);
    let partial = AnomalyExplanation::preliminary(&player, &anomaly);
    let whole = explained_by_worker(&player, &anomaly);

    assert!(partial.is_partial);
    assert_eq!(partial.steps.len(), 0);
    assert_eq!(partial.fix, None);
    assert!(!whole.is_partial, "{whole:?}");
    assert!(!whole.steps[0].evidence.operations.is_empty(), "{whole:?}");

    let fix = whole.fix.expect("a run with the fix");
    let (fixed, at) = kvs_lesson::share::decode(&fix.run, crate::library().catalog()).expect("a link");
    assert_eq!(kvs_draw::player::violations(&fixed, at), []);
    assert_eq!(partial.outcome, whole.outcome);
    assert_eq!(partial.guarantee, whole.guarantee);
    assert_eq!(partial.hop_labels, whole.hop_labels);
    assert_eq!(whole.hop_labels[1].role, HopRole::Missing);
}

#[test]
fn a_worker_explains_a_long_run() {
    let mut player = player("replicated", &[]);
    // The page itself replays at most this many events.
    wait_for(&mut player, 10_000);
    let anomaly = break_guarantee(&mut player);
    let partial = AnomalyExplanation::preliminary(&player, &anomaly);

    assert!(partial.is_partial, "{partial:?}");
    assert!(partial.is_long, "{partial:?}");
    assert!(partial.hop_labels.is_empty(), "{partial:?}");

    let whole = explained_by_worker(&player, &anomaly);
    assert!(
        whole.outcome.starts_with("C1's write of x=1 was confirmed"),
        "{whole:?}"
    );
    assert!(whole.outcome.contains("C1 found no value for x at R2"), "{whole:?}");
    assert_eq!(whole.hop_labels.len(), 3, "{whole:?}");
    assert!(whole.is_long);
    assert!(!whole.is_partial);
}

#[test]
fn a_run_with_random_traffic_links_to_a_small_run_that_is_explained() {
    let mut player = player("replicated", &[]);
    traffic(&mut player);
    let anomaly = break_guarantee(&mut player);
    let long = explained_by_worker(&player, &anomaly);

    assert!(long.steps.is_empty(), "{long:?}");
    assert!(
        long.background.as_ref().is_some_and(|text| text.contains("too long")),
        "{long:?}"
    );

    let (recording, at) =
        kvs_lesson::share::decode(&long.shrunk_run.expect("it shrinks"), crate::library().catalog()).expect("a link");
    let anomaly = kvs_draw::player::violations(&recording, at)
        .pop()
        .expect("the page stops there");
    let mut small = Player::at(recording, at);
    small.finish_seek();
    let explained = explained_by_worker(&small, &anomaly);
    assert!(explained.steps.len() > 1, "{explained:?}");
    assert!(explained.shrunk_run.is_none(), "{explained:?}");
}

#[test]
fn a_stale_read_is_explained_and_can_be_replayed() {
    let mut player = player("replicated", &[]);
    break_guarantee(&mut player);
    let broken = player.violation_stop().expect("something has broken").clone();
    let explained = AnomalyExplanation::new(&player, &broken.anomaly);

    assert!(
        explained.outcome.starts_with("C1's write of x=1 was confirmed"),
        "{explained:?}"
    );
    assert!(
        explained.outcome.contains("C1 found no value for x at R2"),
        "{explained:?}"
    );

    let hop_labels: Vec<&str> = explained.hop_labels.iter().map(|label| label.text.as_str()).collect();
    assert_eq!(hop_labels, ["C1 → R1: request", "R1 → R2: missing", "R2 → C1: answer"]);

    // Playing from before the read was sent leads to the same violation.
    let before = player.time_before_violation().expect("an instant");
    apply(&mut player, Command::Seek(before));
    assert_eq!(player.violation_stop(), None);
    assert_eq!(player.now(), before);

    apply(&mut player, Command::Play);
    while !player.advance(100.0).violation {}
    assert_eq!(player.violation_stop(), Some(&broken));
}

#[test]
fn a_crash_that_destroys_the_only_copy_pauses_the_run() {
    let mut player = player("local", &[("journal", "off")]);
    player.set_pauses_at_violations(true);
    let put = KVSOperation::Put(Key::new("x").expect("short"), Value::new("1").expect("short"));
    apply(
        &mut player,
        Command::input(Input::Call {
            client: NodeId(1),
            call: Arc::new(Call { op: put, to: None }),
        }),
    );
    apply(&mut player, Command::Seek(seconds(1)));
    let changes = player
        .apply(Command::input(Input::Crash(NodeId(0))))
        .expect("it crashes");

    assert!(changes.violation);
    assert_eq!(
        player.violation_stop().map(|broken| broken.anomaly.kind),
        Some(AnomalyKind::LostWrite)
    );
}
