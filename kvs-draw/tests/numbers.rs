//! Each number in a figure is a claim about the run. These tests read it from the drawn text, and compare it with the
//! protocols' own state, with the history, or with a value that follows from the schedule.

use kvs_core::server::ReplicatedLog;
use kvs_core::stores::raft::Raft;
use kvs_draw::figure::{Drawing, FigureOptions, draw};
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::world::World;

use crate::drawing::{attribute, parts, texts};
use crate::figures::{played, run, run_on_page, saved};

fn roomy(figure: Figure, player: &Player) -> Drawing {
    draw(figure, player, &FigureOptions::new(1_000.0, 400.0))
}

fn at(player: &Player, ms: u64) -> Player {
    let mut earlier = Player::at(player.recording().clone(), Time::from_us(ms * 1_000));
    earlier.finish_seek();
    earlier
}

/// Returns the texts that are centered below the first one that reads `heading`, from top to bottom.
fn column<'a>(drawing: &'a Drawing, heading: &str) -> Vec<&'a str> {
    let all = || parts(drawing).filter(|part| part.tag == "text");
    let Some(head) = all().find(|text| text.text == heading) else {
        return Vec::new();
    };
    let place = |text, name| attribute(text, name).parse::<f64>().unwrap();
    let is_below = |text| (place(text, "x") - place(head, "x")).abs() < 1.0 && place(text, "y") > place(head, "y");
    let mut below: Vec<_> = all().filter(|text| is_below(text)).collect();
    below.sort_by(|one, other| place(one, "y").total_cmp(&place(other, "y")));
    below.into_iter().map(|text| text.text.as_str()).collect()
}

/// Returns `(3, 5)` for a column with `3 of 5`.
fn share(drawing: &Drawing, heading: &str) -> Option<(usize, usize)> {
    column(drawing, heading).into_iter().find_map(|text| {
        let (part, whole) = text.split(':').next()?.split_once(" of ")?;
        Some((part.parse().ok()?, whole.parse().ok()?))
    })
}

/// Returns the number between two parts of the first text that has both.
fn between(drawing: &Drawing, before: &str, after: &str) -> f64 {
    let found = texts(drawing, "")
        .into_iter()
        .find_map(|text| text.strip_prefix(before)?.strip_suffix(after));
    found
        .unwrap_or_else(|| panic!("no `{before}…{after}` in {:?}", texts(drawing, "")))
        .parse()
        .unwrap()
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
    assert_eq!(share(&roomy(Figure::Logs, &at(&player, 2_990)), "2"), Some((3, 5)));
    assert_eq!(share(&roomy(Figure::Logs, &player), "2"), Some((4, 5)));
}

pub(crate) fn raft(world: &World, node: NodeId) -> &Raft {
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
        assert!(
            is_right && of == servers.len(),
            "{}, index {index}: {copies} of {of}, {terms:?}",
            player.now()
        );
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
    assert!(compared > 200, "{compared}");
}

#[test]
fn logs_count_hidden_servers_but_no_lost_disk_and_no_spare() {
    let start = "run 2s\nput x=1 expect ok\nrun 1s";
    let player = run(&format!("zoo raft\n{start}"));
    let hidden = draw(
        Figure::Logs,
        &player,
        &FigureOptions {
            hidden: &["S3".into()],
            ..FigureOptions::new(1_000.0, 400.0)
        },
    );
    assert_eq!(share(&hidden, "2"), Some((3, 3)));
    assert_eq!(
        share(&roomy(Figure::Logs, &run(&format!("zoo raft\n{start}\ncrash S3"))), "2"),
        Some((3, 3))
    );
    assert_eq!(
        share(&roomy(Figure::Logs, &run(&format!("zoo raft\n{start}\nwipe S3"))), "2"),
        Some((2, 3))
    );
    assert_eq!(
        share(&roomy(Figure::Logs, &run(&format!("zoo raft spares=2\n{start}"))), "2"),
        Some((3, 3))
    );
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
    assert!(texts(&drawing, "").contains(&"C1's x=1 is in slot 2, too (waits…)"));
    let drawing = roomy(Figure::Logs, &played(&saved("raft_figure_8")));
    let said = column(&drawing, "2");
    assert!(said.ends_with(&["5 of 5: committed"]), "{said:?}");
    assert!(texts(&drawing, "").contains(&"Alice's x=1 has lost slot 2 (ok ✓)"));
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
    assert!(column(&drawing, "2").contains(&"C1: ok ✓") && column(&drawing, "3").contains(&"C2: ok ✓"));
}

#[test]
fn votes_count_the_replicas_that_were_reached_and_know_the_size_of_a_quorum() {
    for (options, read, write) in [
        ("", "majority", "majority"),
        ("read-quorum=2 write-quorum=4", "quorum", "no quorum"),
        ("read-quorum=3 write-quorum=2", "majority", "quorum"),
    ] {
        let player = run(&format!(
            "zoo abd replicas=5 {options}\nisolate R4\nisolate R5\nput x=1 -> R1\nrun 500ms"
        ));
        let drawing = roomy(Figure::Votes, &player);
        for (round, result) in [("read quorum", read), ("write quorum", write)] {
            assert!(
                column(&drawing, round).ends_with(&["3 of 5", result]),
                "{options}: {:?}",
                texts(&drawing, "")
            );
        }
    }
}

#[test]
fn votes_say_that_a_proposer_leads_only_if_the_promises_have_arrived() {
    let leads = |faults: &str| {
        let drawing = roomy(Figure::Votes, &run(&format!("zoo paxos\n{faults}\nrun 1s")));
        assert!(texts(&drawing, "").contains(&"3 of 3"));
        texts(&drawing, "").iter().any(|text| text.ends_with(" leads"))
    };
    assert!(leads("") && !leads("hold P1b"));
}

#[test]
fn votes_count_the_leader_of_servers_with_all_roles() {
    let drawing = roomy(
        Figure::Votes,
        &run("zoo paxos roles=together\nisolate R3\nput x=1 expect ok"),
    );
    let texts = texts(&drawing, "");
    assert!(
        texts.contains(&"R1 leads") && texts.iter().any(|text| text.ends_with("chosen")),
        "{texts:?}"
    );
    assert_eq!(texts.iter().filter(|text| **text == "2 of 3").count(), 2, "{texts:?}");
}

#[test]
fn votes_say_that_an_acceptor_has_forgotten_only_if_it_has() {
    let schedule = saved("acceptor_amnesia");
    let forgot = |player: &Player| texts(&roomy(Figure::Votes, player), "").contains(&"forgot");
    assert_eq!(
        schedule.parts().map(|half| forgot(&played(half))).collect::<Vec<_>>(),
        [true, false]
    );
    // The new leader knows that the slot is chosen, and doesn't ask about it.
    assert!(!forgot(&run(
        "zoo paxos\nput x=1 expect ok\nrun 3s\ncrash A2\nrestart A2\ncrash L1\nrun 4s"
    )));
}

#[test]
fn versions_count_the_writes_at_each_replica() {
    let writes = "C1: put x=a -> R1 expect ok\nC1: put x=b -> R1 expect ok\nC2: put x=c -> R2 expect ok";
    let drawing = roomy(
        Figure::Versions,
        &run(&format!("zoo replicated\ncut R1 | R2 | R3\n{writes}\nheal\nsettle")),
    );
    assert!(drawing.description.contains("“b” [2,0,0]") && drawing.description.contains("“c” [0,1,0]"));
}

#[test]
fn versions_show_the_version_that_was_sent_and_not_the_latest_of_its_sender() {
    // When "a" reaches R2, R1 has already replaced it with "b".
    let player = run("
        zoo replicated replicas=2
        links R1 -> R2 latency-min=2s latency-max=2s
        links R2 -> R1 loss=100%
        C2: put x=c -> R2 expect ok
        C1: put x=a -> R1 expect ok
        run 1500ms
        C1: put x=b -> R1 expect ok
        run 1500ms
    ");
    let description = roomy(Figure::Versions, &player).description;
    assert!(
        description.contains("“c” [0,1] and “a” [1,0] are concurrent"),
        "{description}"
    );
}

#[test]
fn versions_show_the_time_of_the_clock_that_stamped_a_write_and_take_no_text_for_siblings() {
    let store = "zoo replicated values=lww timestamps=wall-clock latency-min=10ms latency-max=10ms";
    let drawing = roomy(
        Figure::Versions,
        &run(&format!(
            "{store}\nclock R1 -2s\nrun 5s\nput x=\"{{a, b}}\" -> R1\nrun 50ms"
        )),
    );
    assert_eq!(column(&drawing, "stamp").first(), Some(&"3.01 s"));
    assert!(
        texts(&drawing, "").iter().any(|text| text.contains("{a, b}")),
        "{:?}",
        texts(&drawing, "")
    );
}

/// Returns the keys that each of the first four servers holds.
fn keys(player: &Player) -> [Vec<String>; 4] {
    [0, 1, 2, 3].map(|server| player.world().node(NodeId(server)).as_server().unwrap().lines())
}

#[test]
fn the_ring_counts_the_keys_that_stay_and_move_and_those_that_would_with_the_other_placement() {
    let grown = |router: &str| {
        let start = format!("zoo sharded routing=sticky router={router}\nfill 60\nsettle\n");
        let (before, after) = (keys(&run(&start)), run(&format!("{start}join S4\nsettle")));
        let split = |(old, new): (&Vec<String>, Vec<String>)| {
            let stay = new.iter().filter(|key| old.contains(key)).count();
            [stay, new.len() - stay]
        };
        (
            before.iter().zip(keys(&after)).map(split).collect::<Vec<_>>(),
            roomy(Figure::Ring, &after),
        )
    };
    let moved = |counts: &[[usize; 2]]| counts.iter().map(|[_, moved]| *moved as f64).sum::<f64>();
    let ((on_ring, ring), (by_modulo, modulo)) = (grown("ring"), grown("modulo"));
    for (counts, drawing) in [(&on_ring, &ring), (&by_modulo, &modulo)] {
        let said = texts(drawing, "")
            .into_iter()
            .filter(|text| text.ends_with(" stay") || text.ends_with(" move in"));
        let expected = counts
            .iter()
            .flat_map(|[stay, moved]| [format!("{stay} stay"), format!("{moved} move in")]);
        assert_eq!(said.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    }
    assert_eq!(between(&ring, "With hash mod n, ", " would"), moved(&by_modulo));
    assert_eq!(between(&modulo, "On a ring, ", " would"), moved(&on_ring));
    assert_eq!(
        between(&modulo, "With hash mod n, ", " of 60 keys move"),
        moved(&by_modulo)
    );
}

#[test]
fn the_ring_gives_no_count_for_a_server_that_is_down() {
    let drawing = roomy(
        Figure::Ring,
        &run("zoo sharded routing=sticky journal=on\nfill 60\nsettle\ncrash S2"),
    );
    assert_eq!(
        texts(&drawing, "")
            .iter()
            .filter(|text| text.ends_with(" keys"))
            .count(),
        2
    );
}

#[test]
fn the_load_agrees_with_the_history() {
    let store = "zoo local request-time=4ms latency-min=5ms latency-max=5ms retries=0";
    let player = run(&format!("{store}\nopen-traffic 100/s keys 10 reads 100%\nrun 10.001s"));
    let drawing = roomy(Figure::Load, &player);
    let operations: Vec<_> = player.history().latest(player.now()).collect();
    let waits: Vec<u64> = operations
        .iter()
        .filter_map(|it| Some(it.ended.as_ref()?.at.since(it.called).as_us()))
        .collect();
    assert_eq!(between(&drawing, "the server can do ", ""), 250.0);
    assert_eq!(between(&drawing, "", " requests a second"), 100.0);
    let mean_ms = waits.iter().sum::<u64>() / waits.len() as u64 / 1_000;
    assert_eq!(between(&drawing, "replies take ", " ms"), mean_ms as f64);
    // Each request takes 4 ms of the 10 s. The figure rounds to whole percents.
    assert!((between(&drawing, "", "% busy") - operations.len() as f64 * 0.04).abs() <= 1.0);
    assert_eq!(
        between(&drawing, "", "% answered"),
        (100.0 * waits.len() as f64 / operations.len() as f64).round()
    );
}

#[test]
fn the_load_counts_the_replies_to_a_burst() {
    let store = "zoo local request-time=10ms retries=0 retry-after=1s";
    let burst = "open-traffic 10000/s keys 10 reads 100%\nrun 30ms\nopen-traffic off";
    let player = run(&format!("{store}\n{burst}\nrun 5s"));
    let ends: Vec<_> = player
        .history()
        .latest(player.now())
        .map(|it| it.ended.as_ref().unwrap())
        .collect();
    let answered = ends.iter().filter(|ended| ended.outcome.is_success()).count();
    assert_eq!(
        between(
            &roomy(Figure::Load, &player),
            "",
            &format!(" of {} answered", ends.len())
        ),
        answered as f64
    );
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
fn the_load_names_no_limit_if_servers_also_work_for_each_other() {
    let player = run("zoo abd request-time=4ms message-time=4ms\nopen-traffic 20/s keys 10 reads 50%\nrun 3s");
    let drawing = roomy(Figure::Load, &player);
    assert!(drawing.description.contains("busy") && !texts(&drawing, "").iter().any(|text| text.contains("can do")));
}

#[test]
fn the_disk_has_the_size_of_a_file() {
    let player = run("zoo versioned engine=flat-file\nput x=a @0 expect ok");
    let bytes = player.world().disk(NodeId(0)).read("store.jsonl").unwrap().len();
    assert_eq!(
        between(&roomy(Figure::Disk, &player), "store.jsonl: ", " B"),
        bytes as f64
    );
}

#[test]
fn lanes_have_the_values_that_were_read_and_written() {
    let steps = "C1: txn put a=10 expect ok\nC2: begin\nrun 1s\nC1: put a=20 expect ok\nC2: get a expect 10";
    let drawing = roomy(Figure::Lanes, &run(&format!("zoo transactions\n{steps}")));
    assert_eq!(column(&drawing, "read a").first(), Some(&"10"));
    assert!(
        drawing.description.contains("C1: write a 20."),
        "{}",
        drawing.description
    );
}

#[test]
fn times_stand_where_the_axis_has_them() {
    let drawing = roomy(Figure::Time, &played(&saved("split_brain")));
    let axis = drawing.axis.as_ref().unwrap();
    let mut compared = 0;
    for text in parts(&drawing).filter(|part| part.tag == "text" && attribute(part, "class").contains("f-muted")) {
        let Some(seconds) = text.text.strip_suffix(" s").and_then(|it| it.parse::<f64>().ok()) else {
            continue;
        };
        // A label has hundredths of a second, and a position tenths of a pixel.
        let x: f64 = attribute(text, "x").parse().unwrap();
        let [from, until] = [x - 0.1, x + 0.1].map(|x| axis.time_at(x).as_us() as f64 / 1e6);
        assert!(
            from - 0.01 < seconds && seconds <= until,
            "{seconds} s stands at {from} s"
        );
        compared += 1;
    }
    assert!(compared > 0);
}
