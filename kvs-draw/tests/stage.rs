//! The stage: what it shows is what has happened, and all of it can be read.

use kvs_draw::command::Command;
use kvs_draw::markup::Element;
use kvs_draw::player::Player;
use kvs_draw::stage::{Interaction, Point, Stage, StageOptions};
use kvs_process::process::NodeId;
use kvs_process::time::Span;

use crate::drawing::attribute;
use crate::figures::{run, run_on_page};
use crate::picture::{center, find, misfits_in, texts};

fn drawn(player: &Player, options: &StageOptions) -> Element {
    Stage::new(player, options, 748.0, 380.0).draw(&Interaction::default())
}

#[test]
fn servers_show_their_values_and_people_what_they_were_told() {
    let player = run(
        "zoo abd read-quorum=1 read-writes-back=off\nput x=1 expect ok\nrun 1s\n\
         cut R3 | R1 R2\nput x=2 -> R1 expect ok\nC2: get x -> R3 expect 1",
    );
    let stage = drawn(&player, &StageOptions::for_free_play(&player));
    assert_eq!(
        ["R1", "R2", "R3"].map(|server| texts(&stage, &format!("{server} token"))),
        [["x=2"], ["x=2"], ["x=1"]]
    );
    assert_eq!(texts(&stage, "R1 f-hue0 token solid"), ["x=2"]);
    assert_eq!(texts(&stage, "R3 values f-muted"), ["x=1"], "Alice has replaced it");
    assert_eq!(texts(&stage, "C1 bubble good").join(" "), "x=2 is saved ✓");
    assert_eq!(texts(&stage, "C2 bubble bad"), ["x is 1"]);
    assert_eq!(texts(&stage, "action"), ["write x=3", "read x", "write x=3", "read x"]);
}

#[test]
fn a_running_server_has_a_card_with_the_chosen_fields_even_if_it_has_a_note() {
    let player = run("zoo raft\nfire Election S2\nrun 500ms\ncrash S3");
    assert_eq!(texts(&drawn(&player, &StageOptions::default()), "field"), [""; 0]);
    let notes = vec![(NodeId(0), "follows".into())];
    let options = StageOptions {
        card_fields: vec!["voted-for".into()],
        notes,
        ..StageOptions::default()
    };
    assert_eq!(
        texts(&drawn(&player, &options), "field"),
        ["voted for:", "S2", "voted for:", "S2"]
    );
    assert_eq!(misfits_in(&drawn(&player, &options)), [""; 0]);
}

#[test]
fn a_queue_is_a_pile_with_a_dot_for_each_request() {
    let player = run("zoo local request-time=10ms\nopen-traffic 200/s keys 10 reads 100%\nrun 400ms");
    let (stage, waiting) = (
        drawn(&player, &StageOptions::default()),
        player.world().queue_length(NodeId(0)) - 1,
    );
    assert_eq!(texts(&stage, "activity"), [format!("{waiting} waiting")]);
    assert_eq!(
        attribute(find(&stage, "path", "queued")[0].element, "d")
            .matches('M')
            .count(),
        waiting
    );
}

#[test]
fn a_person_recalls_her_previous_read_only_if_its_key_has_changed() {
    let start = "zoo local clients=2\nput x=1 expect ok\nput y=3 expect ok\nC2: get x expect 1";
    for (rest, told) in [
        ("C2: get x expect 1", "x is 1"),
        ("C2: get y expect 3", "y is 3"),
        ("C1: put x=2 expect ok\nC2: get x expect 2", "x is 2, was 1"),
    ] {
        assert_eq!(
            texts(
                &drawn(&run(&format!("{start}\n{rest}")), &StageOptions::default()),
                "C2 bubble"
            ),
            [told]
        );
    }
}

#[test]
fn dots_are_counted_and_take_notes_as_people_do() {
    let mut player = run("zoo replicated replicas=40 values=lww\nput x=1 -> R1 expect ok\nsettle");
    let notes = [("R7", "is slow"), ("C1", "is in a hurry")].map(|(at, note)| (player.names().node(at), note));
    let notes = notes
        .into_iter()
        .map(|(node, note)| (node.unwrap(), note.into()))
        .collect();
    let options = StageOptions {
        notes,
        ..StageOptions::default()
    };
    assert_eq!(
        texts(&drawn(&player, &options), "labels"),
        ["40 of 40 have it", "is slow", "is in a hurry"]
    );
    player = run("zoo replicated replicas=40 values=lww\nisolate R2\nput x=1 -> R1 expect ok\nrun 30s\ncrash R3");
    assert_eq!(
        texts(&drawn(&player, &StageOptions::default()), "labels"),
        ["38 of 40 have it"]
    );
}

#[test]
fn the_wall_crosses_the_links_of_a_partition_and_no_others() {
    for servers in 2..=6_u32 {
        // Each side is an arc of the ring, which a stroke can draw.
        for (first, size) in (0..servers).flat_map(|first| (1..servers).map(move |size| (first, size))) {
            let name = |index: u32| format!("R{}", (first + index) % servers + 1);
            let side = |indices: std::ops::Range<u32>| indices.map(name).collect::<Vec<_>>().join(" ");
            let player = run(&format!(
                "zoo replicated replicas={servers}\ncut {} | {}",
                side(0..size),
                side(size..servers)
            ));
            let stage = drawn(&player, &StageOptions::default());
            let point = |text: &str| {
                text.split_once(' ')
                    .map(|(x, y)| (x.parse().unwrap(), y.parse().unwrap()))
                    .unwrap()
            };
            let mut lines = Vec::new();
            for wall in find(&stage, "path", "wall") {
                let mut corners: Vec<(f64, f64)> = attribute(wall.element, "d")
                    .trim_matches(['M', 'Z'])
                    .split('L')
                    .map(point)
                    .collect();
                corners.push(corners[0]);
                lines.push(corners);
            }
            for (one, other) in (0..servers).flat_map(|one| (0..one).map(move |other| (one, other))) {
                let link = [center(&stage, &name(one)), center(&stage, &name(other))].map(|at| (at.x, at.y));
                let crossings = lines
                    .iter()
                    .flat_map(|line| line.windows(2))
                    .filter(|edge| cross(link, [edge[0], edge[1]]));
                assert_eq!(
                    crossings.count() % 2 == 1,
                    (one < size) != (other < size),
                    "{servers} servers: {} | …, {one}-{other}",
                    side(0..size)
                );
            }
        }
    }
}

/// Whether two segments cross, by the signs of the triangles that their ends form.
fn cross([a, b]: [(f64, f64); 2], [c, d]: [(f64, f64); 2]) -> bool {
    let area = |p: (f64, f64), q: (f64, f64), r: (f64, f64)| (q.0 - p.0) * (r.1 - p.1) - (q.1 - p.1) * (r.0 - p.0);
    area(a, b, c) * area(a, b, d) <= 0.0 && area(c, d, a) * area(c, d, b) < 0.0
}

#[test]
fn a_person_who_reaches_no_server_is_behind_a_wall() {
    let stage = drawn(&run("zoo replicated\ncut C1 | R1 R2 R3"), &StageOptions::default());
    assert_eq!(
        (find(&stage, "path", "wall").len(), find(&stage, "path", "bar").len()),
        (1, 0)
    );
    let label = attribute(find(&stage, "g", "heal")[0].element, "aria-label");
    assert_eq!(label, "Partition: C1 apart from R1, R2 and R3. Press Enter to heal it.");
}

#[test]
fn a_single_cut_is_no_wall() {
    let player = run("zoo replicated\ncut R1 | R2\ncut R2 -> R3");
    let stage = drawn(&player, &StageOptions::default());
    assert_eq!(
        (find(&stage, "path", "wall").len(), find(&stage, "path", "bar").len()),
        (0, 2)
    );
}

#[test]
fn quorums_count_the_servers_that_answered() {
    let store = "zoo abd replicas=5 write-quorum=3 read-quorum=2 read-writes-back=off\ncut R1 R4 R5 | R2 R3";
    let options = StageOptions {
        shows_quorums: true,
        ..StageOptions::default()
    };
    let labels = |text: &str| texts(&drawn(&run(&format!("{store}\n{text}")), &options), "labels");
    assert_eq!(
        labels("put x=1 -> R1 expect ok\nC2: get x -> R2 expect none"),
        ["3 stored x=1", "2 answered C2"]
    );
    assert_eq!(
        labels("put x=1 -> R2\nrun 500ms"),
        ["2 stored x=1"],
        "a write that still waits for its quorum"
    );
    assert_eq!(labels("hold Update R2->R3\nput x=1 -> R2\nrun 500ms"), ["1 stored x=1"]);
}

#[test]
fn heartbeats_are_faint_and_hurry_but_a_write_does_not() {
    let mut player = run("zoo raft\nrun 3s\nput x=1 expect ok\nrun 1s");
    let _changes = player.apply(Command::Play).unwrap();
    let watched_ms = |player: &mut Player| {
        let until = player.now() + Span::from_ms(150);
        let frames = (1_u32..).find(|_| {
            let span = player.simulated_time(10.0);
            let _changes = player.advance_by(span, || true);
            player.now() >= until
        });
        frames.unwrap() * 10
    };
    assert!(player.is_quiet());
    assert!(watched_ms(&mut player) < 1_000);
    assert_eq!(texts(&drawn(&player, &StageOptions::default()), "message"), [""; 0]);
    let write = StageOptions::for_free_play(&player).buttons[0].input(&player);
    let _changes = player.apply(Command::input(write)).unwrap();
    assert!(!player.is_quiet());
    assert_eq!(
        texts(&drawn(&player, &StageOptions::default()), "message f-hue0"),
        ["put x=2"]
    );
    assert!(watched_ms(&mut player) > 2_000);
}

#[test]
fn many_messages_are_specks() {
    let player = run("zoo replicated replicas=300 gossip-interval=50ms\ntraffic every 50ms\nrun 1500ms");
    let stage = drawn(&player, &StageOptions::default());
    let specks: usize = find(&stage, "path", "specks")
        .iter()
        .map(|it| attribute(it.element, "d").matches('M').count())
        .sum();
    assert!(specks > 60 && specks <= player.world().in_flight().len(), "{specks}");
    assert!(find(&stage, "g", "message").is_empty());
}

#[test]
fn a_chain_stands_in_a_row_with_links_between_neighbors() {
    for views in ["service", "external"] {
        let stage = drawn(
            &run(&format!("zoo primary-backup form=chain views={views}")),
            &StageOptions::default(),
        );
        let [head, middle, tail] = ["S1", "S2", "S3"].map(|name| center(&stage, name));
        assert!(head.x < middle.x && middle.x < tail.x, "{views}");
        assert!((head.y - middle.y).abs() + (middle.y - tail.y).abs() < 1.0, "{views}");
        let mut picture = String::new();
        stage.print(&mut picture);
        assert_eq!(
            ["S1-S2", "S2-S3", "S1-S3"].map(|link| picture.contains(link)),
            [true, true, false]
        );
    }
}

#[test]
fn the_link_of_a_person_goes_around_a_server_in_its_way() {
    let player = run("zoo replicated replicas=2\nC1: put x=1 -> R1 expect ok\nC2: put x=2 -> R1 expect ok");
    let stage = Stage::new(&player, &StageOptions::default(), 1_000.0, 370.0).draw(&Interaction::default());
    let card = find(&stage, "rect", "R2 body")[0].extent();
    let wires = find(&stage, "path", "client wire");
    assert_eq!(wires.len(), 2);
    for wire in wires {
        let numbers = attribute(wire.element, "d").split(['M', 'Q', ' ']).skip(1);
        let numbers: Vec<f64> = numbers.map(|number| number.parse().unwrap()).collect();
        let [from, control, to] = [0, 2, 4].map(|index| Point {
            x: numbers[index],
            y: numbers[index + 1],
        });
        for part in (0..=100).map(|percent| f64::from(percent) / 100.0) {
            let at = from * (1.0 - part).powi(2) + control * (2.0 * part * (1.0 - part)) + to * part.powi(2);
            assert!(!card.contains(at), "{at:?}");
        }
    }
}

#[test]
fn a_card_shows_the_state_that_its_protocol_is_about() {
    for (schedule, row, expected) in [
        ("zoo replicated\nput x=1 -> R2 expect ok", "R2 clock", "clock: [0,1,0]"),
        (
            "zoo replicated\nput x=1 expect ok\ndelete x expect ok",
            "R1 values",
            "x deleted",
        ),
        ("zoo versioned\nput x=1 expect ok", "values", "x=1 v1"),
        ("zoo raft\nfire Election S1\nrun 500ms", "S1 role", "leader, term 1"),
        (
            "zoo raft\nfire Election S1\nrun 500ms\nisolate S1\nput x=1 -> S1\nrun 90ms",
            "S1 log hollow",
            "2: x=1",
        ),
        (
            "zoo raft\nfire Election S1\nrun 500ms\nisolate S1\nput x=1 -> S1\nrun 90ms",
            "S1 wait",
            "needs 2 1✓ 2✕ 3✕",
        ),
    ] {
        let stage = drawn(&run(schedule), &StageOptions::default());
        assert_eq!(texts(&stage, row).join(" "), expected, "{schedule}");
    }
}

#[test]
fn twelve_servers_keep_their_names_on_a_phone() {
    for store in [
        "replicated replicas=12",
        "sharded-replicated shards=4",
        "linearizable replicas=5",
    ] {
        let player = run_on_page(&format!("zoo {store}"));
        let stage =
            Stage::new(&player, &StageOptions::for_free_play(&player), 368.0, 440.0).draw(&Interaction::default());
        assert_eq!(texts(&stage, "server name").len(), 12, "{store}");
        assert_eq!(misfits_in(&stage), [""; 0], "{store}");
    }
}
