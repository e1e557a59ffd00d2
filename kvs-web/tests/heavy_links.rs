//! No link blocks the page: a heavy run opens in slices, and a heavy scene is refused. These tests count work.

use kvs_lesson::share;
use kvs_lesson::task::GoalChecker;
use kvs_player::{Command, Following};
use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::schedule::Statement;
use kvs_web::model::compare::{Runs, Side};
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;
use kvs_web::model::scene_draft::SceneDraft;
use kvs_web::model::zoo::opening::OPENING_WORK;

use crate::library;
use crate::long_links::run_with_inputs;
use crate::page::ending_of;
use crate::players::{player_after, seconds};

const STORM: &str = "replicated?replicas=200&anti-entropy-interval=1ms";

fn open(link: &str) -> Runs {
    let PageRoute::Run(start) = PageRoute::parse(link, library()).unwrap() else {
        panic!("{link} is not a run")
    };
    let mut runs = Runs::new(GuidedPlayer::for_page(&start, library().catalog()));
    let _changes = runs.open(&start).unwrap();
    runs
}

/// Returns a link to the end of the first hour of a run.
fn link_to(schedule: &str) -> String {
    share::encode(player_after(schedule).recording(), seconds(3_600))
}

fn work(runs: &Runs) -> u64 {
    runs.side(Side::First)
        .player
        .work()
        .max(runs.side(Side::Second).player.work())
}

/// Plays a frame whose time is up when the player first checks it.
fn short_frame(runs: &mut Runs) {
    let _changes = runs.advance(16.0, || false).unwrap();
}

#[track_caller]
fn assert_is_refused(link: &str, words: &str) {
    let Err(error) = PageRoute::parse(link, library()) else {
        panic!("{link} opens")
    };
    assert!(error.to_string().contains(words), "{error}");
}

#[test]
fn a_heavy_run_opens_in_slices() {
    for link in [
        "raft?at=86000s".into(),
        "raft?at=86000s/vs/smr".into(),
        STORM.into(),
        format!("local?at=60s/vs/{STORM}"),
        link_to("zoo raft\nopen-traffic 100000/s"),
    ] {
        let mut runs = open(&link);
        let opening = work(&runs);
        short_frame(&mut runs);

        assert!(runs.is_seeking(), "{link} has arrived");
        assert!(opening < 4 * OPENING_WORK, "{link} opens with {opening}");
        assert!(work(&runs) < opening + 500, "{link} goes on to {}", work(&runs));
    }
}

#[test]
fn stopping_a_seek_leaves_both_runs_at_the_same_instant() {
    let mut runs = open("raft?at=86000s/vs/replicated");

    let _changes = runs.stop().unwrap();

    let [first, second] = Side::BOTH.map(|side| runs.side(side).player.now());
    assert!(!runs.is_moving());
    assert_eq!(first, second);
    assert!(first > Time::ZERO && first < seconds(86_000), "{first}");
}

#[test]
fn a_run_that_keeps_growing_stops_and_can_be_rewound() {
    let mut runs = open(&link_to("zoo local\nhold all\nopen-traffic 1000/s"));
    while runs.is_moving() {
        short_frame(&mut runs);
        assert!(runs.side(Side::First).player.progress() < 50_000, "it doesn't stop");
    }
    assert!(runs.side(Side::First).player.is_overloaded());

    let _changes = runs.apply(Side::First, Command::Seek(Time::ZERO)).unwrap();

    assert!(!runs.side(Side::First).player.is_overloaded());
}

#[test]
fn a_fault_in_a_heavy_run_is_told_without_trying_requests() {
    let conclusion = |replicas| {
        let mut player = player_after(&format!("zoo replicated replicas={replicas}\ncrash R3"));
        player.set_following(Following::Rounds);
        ending_of(&player).to_string()
    };

    assert_ne!(conclusion(3), "");
    assert_eq!(conclusion(1_000), "");
}

#[test]
fn a_scene_that_takes_too_much_work_is_refused() {
    let task = "\"Crash it.\"\ngoal R1 down\ndone \"Done.\"\n";
    let group = |first: u32| {
        (first..first + 100)
            .map(|number| format!("R{number}"))
            .collect::<Vec<_>>()
            .join(" ")
    };
    for scene in [
        "zoo raft\nopen-traffic 10000/s keys 5 reads 50%\nrun 3600s\nsay \"Hi\"".into(),
        // The others have few events, but slow ones.
        "zoo smr\nopen-traffic 1200/s reads 0%\nrun 3500ms".into(),
        "zoo replicated replicas=1000\nstep 10000".into(),
        format!(
            "zoo replicated replicas=200\nlinks {} | {} loss=5%",
            group(1),
            group(101)
        ),
        "zoo local\nopen-traffic 1000/s keys 1 reads 50%\nrun 4s\nexpect linearizable holds".into(),
        "zoo raft\nfill 1000\nsettle\nrun 100s".into(),
        "zoo replicated\nopen-traffic 1000/s keys 1 reads 0%\nrun 10s".into(),
        format!("zoo sharded virtual-nodes=1000\n{}", "leave S2\njoin S2\n".repeat(200)),
        format!("zoo local\nfill 300\nsettle\n{}", "expect durable holds\n".repeat(500)),
        format!(
            "setting rumors \"Rumors\"\ntask {task}{}",
            "set rumors=off\n".repeat(100)
        ),
        format!(
            "zoo raft replicas=9 pre-vote=off\nauto all\n{}puzzle \"x\"\ngoal Lima down\ndone \"y\"\ncrash Lima",
            "fire Election Berlin\nfire Election Tokyo\n".repeat(30)
        ),
        format!("puzzle {task}{}crash R1", "reboot R2\n".repeat(400)),
    ] {
        assert_is_refused(&share::encode_schedule(&scene), "more work than a page can do");
    }
}

#[test]
fn a_puzzle_whose_automatic_timers_fire_each_other_opens() {
    let puzzle = "zoo raft pre-vote=off
        auto RequestVote: fire Election
        fire Election Berlin
        puzzle \"Crash it.\"
        goal Tokyo down
        done \"Done.\"
        crash Tokyo";

    let runs = open(&share::encode_schedule(puzzle));

    assert!(runs.side(Side::First).player.world().in_flight().len() < 100);
}

#[test]
fn a_goal_stays_undecided_if_judging_it_would_block_a_frame() {
    let goals = [Statement::ExpectVerdict {
        guarantee: Guarantee::ReadYourWrites,
        holds: true,
    }];
    let is_met_after = |span| {
        let player = player_after(&format!("zoo local\ntraffic every 1ms keys 1 reads 50%\nrun {span}"));
        GoalChecker::default().unmet_goal(&goals, &player).is_none()
    };

    assert!(is_met_after("1s"));
    assert!(!is_met_after("120s"));
}

#[test]
fn a_link_that_cuts_too_many_connections_at_once_is_refused() {
    let servers: Vec<String> = (1..=150).map(|number| format!("R{number}")).collect();
    let link = link_to(&format!("zoo replicated replicas=150\ncut {}", servers.join(" | ")));

    assert_is_refused(&link, "more than 20000 connections");
}

#[test]
fn a_short_link_that_unpacks_to_a_long_text_is_refused() {
    let scene = |line: &str, count| share::encode_schedule(&line.repeat(count));

    assert_is_refused(&scene("get x\n", 2_000), "at most 1000 lines");
    assert_is_refused(&scene("#", 60_000), "50000 bytes");
    assert_is_refused(&scene("button get x\n", 21), "at most 20 `button` lines");
    assert_is_refused(&share::encode(&run_with_inputs(50_001), Time::ZERO), "too long");
}

#[test]
fn a_long_run_is_not_replayed_for_the_steps_of_a_scene() {
    let has_draft = |link| {
        let mut runs = open(link);
        runs.finish_seek();
        SceneDraft::new(runs.side(Side::First)).is_ok()
    };

    assert!(has_draft("raft?at=10s"));
    assert!(!has_draft("raft?at=3600s"));
}
