//! The figure of replicated logs: their entries, and how many copies each one has.

use kvs_core::server::ReplicatedLog;
use kvs_core::stores::raft::Raft;
use kvs_draw::figure::{DisplayMode, Drawing, FigureOptions, draw};
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::schedule::Schedule;
use kvs_sim::world::World;

use super::{between, column, roomy, wide};
use crate::drawing::{attribute, parts, texts};
use crate::runs::{played, run, saved};

fn at(player: &Player, ms: u64) -> Player {
    let mut earlier = Player::at(player.recording().clone(), Time::from_us(ms * 1_000));
    earlier.finish_seek();
    earlier
}

/// Returns `(3, 5)` for a column with `3 of 5`.
fn share(drawing: &Drawing, heading: &str) -> Option<(usize, usize)> {
    column(drawing, heading).into_iter().find_map(|text| {
        let (part, whole) = text.split(':').next()?.split_once(" of ")?;
        Some((part.parse().ok()?, whole.parse().ok()?))
    })
}

const FIGURE_8: &str = "
zoo raft replicas=5 pre-vote=off election-timeout=60s heartbeat=30s batch=1 latency-min=10ms latency-max=10ms
fire Election S2
run 200ms
hold AppendEntries S1->S3
hold AppendEntries S1->S4
hold AppendEntries S1->S5
fire Election S1
at 1s
crash S1
hold AppendEntries S5->*
fire Election S5
at 2s
hold AppendEntries S1->S2
crash S5
restart S1
fire Election S1
run 200ms
fire Election S1
run 200ms
drop AppendEntries S1->S3
deliver AppendEntries S1->S3
run 100ms
deliver AppendEntries S1->S3
at 3s
crash S1
restart S5
release AppendEntries S5->*
fire Election S5
run 200ms
fire Election S5
at 4s";

#[test]
fn logs_count_only_copies_of_the_same_term_as_in_figure_8_of_the_raft_paper() {
    let player = run(FIGURE_8);

    // S1 crashes for the second time at 3 s.
    assert_eq!(share(&roomy(Figure::Logs, &at(&player, 2_990)), "2"), Some((3, 5)));
    assert_eq!(share(&roomy(Figure::Logs, &player), "2"), Some((4, 5)));
}

fn raft(world: &World, node: NodeId) -> &Raft {
    world.node(node).get::<ReplicatedLog<Raft>>().unwrap().agreement()
}

/// Compares each count in the logs with Raft's own. Returns how many counts there are.
fn compare_with_raft(player: &Player) -> usize {
    let drawing = roomy(Figure::Logs, player);
    let servers: Vec<NodeId> = player.config().server_ids().collect();
    let mut world = player.world().clone();
    for server in &servers {
        world.restart(*server, &mut ());
    }
    let mut compared = 0;
    for index in 1..200 {
        let Some((copies, of)) = share(&drawing, &index.to_string()) else {
            continue;
        };
        let term = |server: &NodeId| raft(&world, *server).log().get(index).map(|entry| entry.term);
        let terms: Vec<u64> = servers.iter().filter_map(term).collect();
        let count = |term: &u64| terms.iter().filter(|other| *other == term).count();
        let is_committed = |server: &&NodeId| raft(&world, **server).committed() >= index;
        let is_right = match servers.iter().find(is_committed).and_then(term) {
            Some(committed) => copies == count(&committed),
            None => terms.iter().any(|term| copies == count(term)),
        };
        let place = format!("{}, index {index}", player.now());
        assert!(is_right, "{place}: {copies} copies of the terms {terms:?}");
        assert_eq!(of, servers.len(), "{place}");
        compared += 1;
    }
    compared
}

#[test]
fn logs_count_what_raft_has_in_runs_with_crashes_and_partitions() {
    let mut compared = 0;
    for seed in 1..=6 {
        let faults = "run 1s\nisolate S1\nrun 900ms\nheal\ncrash S2\nisolate S3\nrun 900ms\nrestart S2\nheal\nwipe S4";
        let options = format!("replicas=5 pre-vote=off snapshot-every={}", seed * 3);
        let player = run(&format!(
            "zoo raft {options}\nseed {seed}\ntraffic every 250ms\n{faults}\nrun 1s"
        ));
        compared += (1..25)
            .map(|step| compare_with_raft(&at(&player, step * 150)))
            .sum::<usize>();
    }

    assert!(compared > 200, "too few counts: {compared}");
}

const ONE_WRITE: &str = "run 2s\nput x=1 expect ok\nrun 1s";

#[test]
fn logs_count_hidden_servers() {
    let player = run(&format!("zoo raft\n{ONE_WRITE}"));
    let options = FigureOptions {
        hidden: &["S3".into()],
        ..FigureOptions::new(1_000.0, 400.0)
    };

    let drawing = draw(Figure::Logs, &player, &options);

    assert_eq!(share(&drawing, "2"), Some((3, 3)));
}

#[test]
fn logs_count_a_crashed_server_but_no_lost_disk_and_no_spare() {
    for (schedule, copies) in [
        (format!("zoo raft\n{ONE_WRITE}\ncrash S3"), 3),
        (format!("zoo raft\n{ONE_WRITE}\nwipe S3"), 2),
        (format!("zoo raft spares=2\n{ONE_WRITE}"), 3),
    ] {
        let drawing = roomy(Figure::Logs, &run(&schedule));

        assert_eq!(share(&drawing, "2"), Some((copies, 3)), "{schedule}");
    }
}

#[test]
fn logs_count_the_replicas_that_a_write_has_reached_in_each_protocol() {
    for (store, cut) in [("rabia", "N3"), ("paxos", "R3")] {
        let player = run(&format!(
            "zoo {store}\nrun 2s\nisolate {cut}\nput x=1 expect ok\nrun 300ms"
        ));
        let drawing = roomy(Figure::Logs, &player);
        let index = ["0", "1", "2"]
            .into_iter()
            .find(|index| column(&drawing, index).contains(&"C1: ok ✓"));

        assert_eq!(share(&drawing, index.expect(store)), Some((2, 3)), "{store}");
    }
}

#[test]
fn logs_do_not_count_copies_of_an_entry_that_is_in_a_snapshot() {
    let drawing = roomy(
        Figure::Logs,
        &run("zoo raft snapshot-every=3\nrun 2s\nput x=1 expect ok\nrun 1s\nisolate S3\nput x=2 expect ok\nrun 1s"),
    );

    assert!(
        column(&drawing, "2").contains(&"in snapshot"),
        "{:?}",
        texts(&drawing, "")
    );
    assert_eq!(share(&drawing, "2"), None);
}

#[test]
fn logs_set_a_request_apart_from_the_count_of_another_entry() {
    let options = "replicas=5 pre-vote=off election-timeout=60s heartbeat=30s retry-after=60s";
    let split = "fire Election S1\nrun 1s\ncut S1 S2 | S3 S4 S5\nC1: put x=1 -> S1\nrun 1s\nfire Election S3\nrun 1s";
    let drawing = roomy(Figure::Logs, &run(&format!("zoo raft {options}\n{split}")));
    let said = column(&drawing, "2");

    assert!(said.ends_with(&["3 of 5: committed"]), "{said:?}");
    let all = texts(&drawing, "");
    assert!(all.contains(&"C1's x=1 is in slot 2, too (waits…)"), "{all:?}");
}

#[test]
fn logs_say_that_a_request_has_lost_its_slot() {
    let drawing = roomy(Figure::Logs, &played(&saved("raft_figure_8")));
    let said = column(&drawing, "2");
    assert!(said.ends_with(&["5 of 5: committed"]), "{said:?}");
    let all = texts(&drawing, "");
    assert!(all.contains(&"Alice's x=1 has lost slot 2 (ok ✓)"), "{all:?}");
}

#[test]
fn later_entries_do_not_push_an_overwritten_one_out_of_narrow_logs() {
    let options = "pre-vote=off election-timeout=60s heartbeat=100ms retry-after=60s";
    let lost =
        "fire Election S1\nrun 1s\nisolate S1\nC1: put x=1 -> S1\nrun 1s\nfire Election S3\nrun 1s\nheal\nrun 1s";
    let later = "\nC2: put y=2 -> S3 expect ok".repeat(4);
    let drawing = draw(
        Figure::Logs,
        &run(&format!("zoo raft {options}\n{lost}{later}")),
        &FigureOptions::new(360.0, 400.0),
    );

    assert!(
        column(&drawing, "2").contains(&"was x=1"),
        "{:?}",
        column(&drawing, "2")
    );
    assert!(column(&drawing, "6").contains(&"y=2"), "the newest entry is shown, too");
    assert_eq!(between(&drawing, "◂ ", " more"), 3.0, "1, 3 and 4 are left out");
}

#[test]
fn logs_tell_two_equal_writes_apart() {
    let drawing = roomy(
        Figure::Logs,
        &run("zoo raft\nrun 2s\nC1: put x=1 expect ok\nC2: put x=1 expect ok\nrun 1s"),
    );

    let first = column(&drawing, "2");
    assert!(first.contains(&"C1: ok ✓"), "{first:?}");
    let second = column(&drawing, "3");
    assert!(second.contains(&"C2: ok ✓"), "{second:?}");
}

#[test]
fn an_entry_without_a_term_has_the_color_of_its_person() {
    let drawing = roomy(Figure::Logs, &run("zoo rabia\nC2: put x=1 expect ok\nrun 1s"));
    let cells = parts(&drawing)
        .map(|part| attribute(part, "class"))
        .filter(|class| class.contains("f-solid"));

    assert_eq!(cells.collect::<Vec<_>>(), ["f-hue1 f-solid"; 3]);
}

#[test]
fn a_file_has_all_entries_of_long_logs_and_a_screen_marks_the_cut() {
    let puts = "put x=2 -> S1 expect ok\n".repeat(9);
    let player = run(&format!(
        "zoo raft\nfire Election S1\nrun 500ms\nput x=1 expect ok\nrun 200ms\ncrash S3\n{puts}"
    ));
    let on_screen = wide(Figure::Logs, &player);
    for mark in ["◂ 5 more", "◂ ends at 2"] {
        assert!(texts(&on_screen, "").contains(&mark), "{mark}");
    }

    let file = draw(
        Figure::Logs,
        &player,
        &FigureOptions {
            mode: DisplayMode::File,
            ..FigureOptions::new(375.0, 280.0)
        },
    );
    assert_eq!(
        texts(&file, "f-term1").len(),
        11 + 11 + 2,
        "the entries of S1, S2 and S3"
    );
}

#[test]
fn the_log_of_a_users_store_is_drawn() {
    let file = include_str!("../../../kvs-lesson/templates/followers.rs");
    let store = kvs_interpreter::load("followers.rs", file).unwrap();
    let player = played(&Schedule::parse_for("put x=1 expect ok\nrun 500ms", &store.config()).unwrap());
    let description = wide(Figure::Logs, &player).description;

    assert!(
        description.contains("S2, follower, term 1; 1: put x=1, committed"),
        "{description}"
    );
}
