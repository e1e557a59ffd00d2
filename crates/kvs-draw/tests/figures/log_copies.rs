//! Below each slot, the figure of replicated logs says how many servers have a copy of its entry, as in `3 of 5`.

use kvs_core::stores::raft::Raft;
use kvs_draw::figure::{FigureOptions, draw};
use kvs_player::Player;
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::copy_counts::{Count, correct_counts, count_below, raft, restarted_world};
use super::{all_texts, column, draw_large};
use crate::runs::run;

fn rewound_to_ms(player: &Player, ms: u64) -> Player {
    let mut earlier = Player::at(player.recording().clone(), Time::from_us(ms * 1_000));
    earlier.finish_seek();
    earlier
}

/// S1 copies its entry in slot 2 to a majority, and S5 still overwrites it with one of another term.
const FIGURE_8: &str = "
zoo raft replicas=5 pre-vote=off election-timeout=60s heartbeat=30s batch=1 latency-min=10ms latency-max=10ms
# All five servers, S1 to S5, get the same entry in slot 1.
fire Election S2
run 200ms

# S1 leads term 2. Its entry in slot 2 reaches only S2.
hold AppendEntries S1->S3
hold AppendEntries S1->S4
hold AppendEntries S1->S5
fire Election S1
at 1s

# S5 leads term 3. Its own entry in slot 2 reaches no other server.
crash S1
hold AppendEntries S5->*
fire Election S5
at 2s

# S1 wins term 4 at its second attempt, and makes a third copy of its old entry, on S3.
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

# S5 wins term 5 at its second attempt, and copies its entry to all but S1.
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
    let before_the_crash = draw_large(Figure::Logs, &rewound_to_ms(&player, 2_990));
    let at_the_end = draw_large(Figure::Logs, &player);

    assert_eq!(count_below(&before_the_crash, "2"), Some(Count { copies: 3, of: 5 }));
    assert_eq!(count_below(&at_the_end, "2"), Some(Count { copies: 4, of: 5 }));
}

fn run_with_faults(seed: u64) -> Player {
    // Each seed compacts the logs at another length.
    let snapshot_every = seed * 3;
    run(&format!(
        "
        zoo raft replicas=5 pre-vote=off snapshot-every={snapshot_every}
        seed {seed}
        traffic every 250ms
        run 1s
        isolate S1
        run 900ms
        heal
        crash S2
        isolate S3
        run 900ms
        restart S2
        heal
        wipe S4
        run 1s
        "
    ))
}

/// Compares each count in the figure with the servers' logs. Returns how many counts the figure has.
fn compare_counts_with_logs(player: &Player, case: &str) -> usize {
    /// More than these runs fill. The figure shows only the latest slots.
    const SLOTS_MAX: u64 = 200;
    let drawing = draw_large(Figure::Logs, player);
    let world = restarted_world(player);
    let servers: Vec<&Raft> = player.config().server_ids().map(|id| raft(&world, id)).collect();

    let counts: Vec<(u64, Count)> = (1..SLOTS_MAX)
        .filter_map(|slot| Some((slot, count_below(&drawing, &slot.to_string())?)))
        .collect();
    for (slot, Count { copies, of }) in &counts {
        let correct = correct_counts(&servers, *slot);
        assert!(
            correct.contains(copies),
            "{case}, slot {slot}: {copies}, not {correct:?}"
        );
        assert_eq!(*of, servers.len(), "{case}, slot {slot}");
    }
    counts.len()
}

#[test]
fn counts_agree_with_raft_throughout_runs_with_crashes_and_partitions() {
    let mut compared = 0;
    for seed in 1..=6 {
        let whole_run = run_with_faults(seed);
        for ms in (150..=3_600).step_by(150) {
            let player = rewound_to_ms(&whole_run, ms);
            compared += compare_counts_with_logs(&player, &format!("seed {seed}, {ms} ms"));
        }
    }

    assert!(compared > 200, "the 144 figures have only {compared} counts");
}

/// The write lands in slot 2, after the leader's no-op.
const ONE_WRITE: &str = "
    run 2s
    put x=1 expect ok
    run 1s
";

#[test]
fn logs_count_hidden_servers() {
    let player = run(&format!(
        "
        zoo raft
        {ONE_WRITE}
        "
    ));
    let options = FigureOptions {
        hidden: &["S3".into()],
        ..FigureOptions::new(1_000.0, 400.0)
    };

    let drawing = draw(Figure::Logs, &player, &options);

    assert_eq!(count_below(&drawing, "2"), Some(Count { copies: 3, of: 3 }));
}

#[test]
fn crashed_server_still_has_its_copy() {
    let player = run(&format!("zoo raft {ONE_WRITE} crash S3"));

    let drawing = draw_large(Figure::Logs, &player);

    assert_eq!(count_below(&drawing, "2"), Some(Count { copies: 3, of: 3 }));
}

#[test]
fn wiped_server_has_lost_its_copy() {
    let player = run(&format!("zoo raft {ONE_WRITE} wipe S3"));

    let drawing = draw_large(Figure::Logs, &player);

    assert_eq!(count_below(&drawing, "2"), Some(Count { copies: 2, of: 3 }));
}

#[test]
fn spare_servers_are_not_counted() {
    let player = run(&format!("zoo raft spares=2 {ONE_WRITE}"));

    let drawing = draw_large(Figure::Logs, &player);

    assert_eq!(count_below(&drawing, "2"), Some(Count { copies: 3, of: 3 }));
}

#[test]
fn rabia_and_paxos_do_not_count_an_isolated_replica() {
    for (store, cut) in [("rabia", "N3"), ("paxos", "R3")] {
        let player = run(&format!(
            "
            zoo {store}
            run 2s
            isolate {cut}
            put x=1 expect ok
            run 300ms
            "
        ));

        let drawing = draw_large(Figure::Logs, &player);
        // The slot of the write depends on the protocol.
        let index = ["0", "1", "2"]
            .into_iter()
            .find(|index| column(&drawing, index).contains(&"C1: ok ✓"))
            .unwrap_or_else(|| panic!("{store}: no slot has the reply: {:?}", all_texts(&drawing)));

        assert_eq!(
            count_below(&drawing, index),
            Some(Count { copies: 2, of: 3 }),
            "{store}"
        );
    }
}

#[test]
fn logs_do_not_count_copies_of_an_entry_that_is_in_a_snapshot() {
    let player = run("
        zoo raft snapshot-every=3
        run 2s
        put x=1 expect ok
        run 1s
        isolate S3
        put x=2 expect ok
        run 1s
    ");

    let drawing = draw_large(Figure::Logs, &player);

    assert!(
        column(&drawing, "2").contains(&"in snapshot"),
        "{:?}",
        all_texts(&drawing)
    );
    assert_eq!(count_below(&drawing, "2"), None);
}
