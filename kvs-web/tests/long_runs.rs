//! Long runs: memory is bounded, every moment can be reached, and no single step takes long.

use std::sync::Arc;

use kvs_draw::command::{Command, Speed};
use kvs_draw::player::Player;
use kvs_process::message::{Call, Traffic};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::check::explain::HopRole;
use kvs_sim::check::{Anomaly, AnomalyKind, Judge};
use kvs_sim::{History, Input, Links, Recording, Replay};
use kvs_web::model::anomaly::AnomalyExplanation;
use kvs_web::model::work::check::CheckResults;
use kvs_web::model::work::{ExplainJob, WorkerReport};

fn player(store: &str, options: &[(&str, &str)]) -> Player {
    let mut config = crate::library().catalog().find(store).expect("a store").config();
    for (name, value) in options {
        config.set(name, value).expect("an option");
    }
    Player::new(Recording::new(config, 7))
}

fn apply(player: &mut Player, command: Command) {
    let _changes = player.apply(command).expect("it is done");
}

fn traffic(player: &mut Player) {
    let traffic = Traffic {
        every: Span::from_ms(250),
        keys: 3,
        reads_percent: 50,
    };
    apply(player, Command::input(Input::Traffic(Some(traffic))));
}

fn seconds(seconds: u64) -> Time {
    Time::from_us(seconds * 1_000_000)
}

/// Checks the present against a fresh replay: same state, same operation numbers.
fn check(player: &Player) {
    let recording = player.recording();
    let mut history = History::default();
    let mut replay = Replay::new(recording, &mut history);
    while replay.progress() < player.progress() && replay.step(recording, &mut history) {}
    for node in replay.sim().world().node_ids() {
        assert_eq!(
            format!("{:?}", replay.sim().world().node(node)),
            format!("{:?}", player.world().node(node))
        );
    }
    for (number, operation) in player
        .history()
        .numbered()
        .filter(|(_, operation)| operation.called <= player.now())
    {
        assert_eq!(history.operations()[number].id, operation.id);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_long_run_uses_little_memory_and_can_seek_anywhere() {
    const LENGTH: u64 = 900;
    let mut player = player("raft", &[("clients", "8")]);
    traffic(&mut player);
    apply(
        &mut player,
        Command::SetSpeed(Speed::all().next_back().expect("a speed")),
    );
    apply(&mut player, Command::Play);
    while player.now() < seconds(LENGTH) {
        let _changes = player.advance(200.0);
    }
    apply(&mut player, Command::Pause);
    assert!(player.progress() > 150_000, "{}", player.progress());
    assert!(
        player.dropped_entries() > 0 && player.trace().len() <= 80_000,
        "{}",
        player.trace().len()
    );
    assert!(player.checked_run().is_none(), "its beginning is not kept");
    let end = player.now();
    for time in [
        seconds(3),
        seconds(LENGTH / 2),
        seconds(LENGTH - 1),
        end,
        seconds(LENGTH / 3),
    ] {
        apply(&mut player, Command::Seek(time));
        assert_eq!((player.now(), player.is_seeking()), (time, false));
        assert!(
            player.last_step_entries().iter().all(|entry| entry.time <= time) && !player.last_step_entries().is_empty()
        );
        check(&player);
        let here = player.progress();
        apply(&mut player, Command::StepBack);
        apply(&mut player, Command::StepForward);
        assert_eq!(player.progress(), here);
    }
    // It still works with the least memory.
    while player.free_memory() {}
    apply(&mut player, Command::Seek(seconds(LENGTH / 4)));
    check(&player);
}

#[test]
fn a_long_seek_is_split_at_the_step_limit() {
    let mut player = player("replicated", &[]);
    traffic(&mut player);
    apply(&mut player, Command::Seek(seconds(60)));
    player.set_step_limit(1_000);
    apply(&mut player, Command::Restart);
    traffic(&mut player);
    apply(&mut player, Command::Seek(seconds(60)));
    assert!(player.is_seeking() && player.now() < seconds(60));
    let mut pieces = 0;
    while player.is_seeking() {
        let mut looks = 0;
        let _changes = player.advance_by(Span::ZERO, || {
            looks += 1;
            looks < 10
        });
        pieces += 1;
    }
    assert!(pieces > 2, "{pieces}");
    assert_eq!(player.now(), seconds(60));
    check(&player);
}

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
    assert_eq!(
        (broken.anomaly.kind, broken.anomaly.at),
        (AnomalyKind::WrongAnswer, player.now())
    );
    assert!(!player.is_playing() && changes.playback);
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
        assert!(frames < 200, "it stops again");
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
    let (partial, whole) = (
        AnomalyExplanation::preliminary(&player, &anomaly),
        explained_by_worker(&player, &anomaly),
    );
    assert_eq!(
        (partial.is_partial, partial.steps.len(), &partial.fix),
        (true, 0, &None)
    );
    assert!(
        !whole.is_partial && !whole.steps[0].evidence.operations.is_empty(),
        "{whole:?}"
    );
    let fix = whole.fix.expect("a run with the fix");
    let (fixed, at) = kvs_lesson::share::decode(&fix.run, crate::library().catalog()).expect("a link");
    assert_eq!(kvs_draw::player::violations(&fixed, at), []);
    assert_eq!((partial.outcome, partial.guarantee), (whole.outcome, whole.guarantee));
    assert_eq!(
        (&partial.hop_labels, whole.hop_labels[1].role),
        (&whole.hop_labels, HopRole::Missing)
    );
}

#[test]
fn a_worker_explains_a_long_run() {
    let mut player = player("replicated", &[]);
    wait_for(&mut player, 10_000);
    let anomaly = break_guarantee(&mut player);
    let partial = AnomalyExplanation::preliminary(&player, &anomaly);
    assert!(
        partial.is_partial && partial.is_long && partial.hop_labels.is_empty(),
        "{partial:?}"
    );
    let whole = explained_by_worker(&player, &anomaly);
    assert!(
        whole.outcome.starts_with("C1's write of x=1 was confirmed")
            && whole.outcome.contains("C1 found no value for x at R2"),
        "{whole:?}"
    );
    assert_eq!(
        (whole.hop_labels.len(), whole.is_long, whole.is_partial),
        (3, true, false)
    );
}

#[test]
fn a_run_with_random_traffic_links_to_a_small_run_that_is_explained() {
    let mut player = player("replicated", &[]);
    traffic(&mut player);
    let anomaly = break_guarantee(&mut player);
    let long = explained_by_worker(&player, &anomaly);
    assert!(
        long.steps.is_empty() && long.background.as_ref().is_some_and(|it| it.contains("too long")),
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
    assert!(
        explained.steps.len() > 1 && explained.shrunk_run.is_none(),
        "{explained:?}"
    );
}

#[test]
fn a_stale_read_is_explained_and_can_be_replayed() {
    let mut player = player("replicated", &[]);
    player.set_pauses_at_violations(true);
    stale_read(&mut player);
    apply(&mut player, Command::Play);
    while !player.advance(100.0).violation {}
    let broken = player.violation_stop().expect("something has broken").clone();
    let explained = AnomalyExplanation::new(&player, &broken.anomaly);
    assert!(
        explained.outcome.starts_with("C1's write of x=1 was confirmed")
            && explained.outcome.contains("C1 found no value for x at R2"),
        "{explained:?}"
    );
    let hop_labels: Vec<&str> = explained.hop_labels.iter().map(|label| label.text.as_str()).collect();
    assert_eq!(hop_labels, ["C1 → R1: request", "R1 → R2: missing", "R2 → C1: answer"]);
    // Playing from before the read was sent leads to the same violation.
    let before = player.time_before_violation().expect("an instant");
    apply(&mut player, Command::Seek(before));
    assert_eq!((player.violation_stop(), player.now()), (None, before));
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

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_rewound_run_can_be_judged_wherever_it_is() {
    for store in ["raft", "abd", "replicated"] {
        let mut player = player(store, &[]);
        traffic(&mut player);
        let end = 25 * 50;
        apply(
            &mut player,
            Command::SetSpeed(Speed::all().next_back().expect("a speed")),
        );
        apply(&mut player, Command::Play);
        while player.now() < seconds(end) {
            let _changes = player.advance(200.0);
        }
        apply(&mut player, Command::Pause);
        for time in [
            seconds(end / 2),
            seconds(end),
            seconds(end / 3),
            seconds(end / 2),
            seconds(1),
        ] {
            apply(&mut player, Command::Seek(time));
            player.finish_seek();
            // What the page asks for after a seek.
            if let Some(run) = player.checked_run() {
                let events = run
                    .operations()
                    .iter()
                    .filter(|operation| operation.called <= time)
                    .count();
                assert_eq!(events, run.operations().len(), "{store} at {time}");
            }
            let judged = CheckResults::check_if_short(&player, &mut Judge::new(player.config()));
            assert!(
                judged.is_none_or(|checked| !checked.guarantees.is_empty()),
                "{store} at {time}"
            );
            check(&player);
        }
    }
}
