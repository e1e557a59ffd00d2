//! The stage draws links, partitions and messages.

use kvs_draw::command::Command;
use kvs_draw::markup::Element;
use kvs_draw::player::Player;
use kvs_draw::stage::{Interaction, Point, Stage, StageOptions};
use kvs_process::time::Span;

use super::drawn;
use crate::drawing::attribute;
use crate::picture::{center, find, texts};
use crate::runs::run;

#[test]
fn the_wall_crosses_the_links_of_a_partition_and_no_others() {
    for count in 2..=6 {
        let mut servers: Vec<String> = (1..=count).map(|number| format!("R{number}")).collect();
        // Each side is an arc of the ring, which a stroke can draw.
        for _ in 0..count {
            for size in 1..count {
                assert_wall_separates(&servers, size);
            }
            servers.rotate_left(1);
        }
    }
}

/// Cuts off the first `size` servers, and checks each link against the wall that is drawn.
fn assert_wall_separates(servers: &[String], size: usize) {
    let cut = format!("cut {} | {}", servers[..size].join(" "), servers[size..].join(" "));
    let player = run(&format!("zoo replicated replicas={}\n{cut}", servers.len()));
    let stage = drawn(&player, &StageOptions::default());
    let edges = wall_edges(&stage);

    for one in 0..servers.len() {
        for other in 0..one {
            let ends = [&servers[one], &servers[other]];
            let link = ends.map(|name| center(&stage, name));
            let crossings = edges.iter().filter(|edge| cross(link, **edge)).count();
            let is_cut = (one < size) != (other < size);
            assert_eq!(crossings % 2 == 1, is_cut, "{cut}: {ends:?}");
        }
    }
}

fn wall_edges(stage: &Element) -> Vec<[Point; 2]> {
    let mut edges = Vec::new();
    for wall in find(stage, "path", "wall") {
        let path = attribute(wall.element, "d").trim_matches(['M', 'Z']);
        let mut corners: Vec<Point> = path.split('L').map(parse_point).collect();
        corners.push(corners[0]);
        edges.extend(corners.windows(2).map(|edge| [edge[0], edge[1]]));
    }
    edges
}

fn parse_point(text: &str) -> Point {
    let (x, y) = text.split_once(' ').unwrap();
    Point {
        x: x.parse().unwrap(),
        y: y.parse().unwrap(),
    }
}

/// Whether two segments cross, by the signs of the triangles that their ends form.
fn cross([a, b]: [Point; 2], [c, d]: [Point; 2]) -> bool {
    let area = |p: Point, q: Point, r: Point| (q.x - p.x) * (r.y - p.y) - (q.y - p.y) * (r.x - p.x);
    area(a, b, c) * area(a, b, d) <= 0.0 && area(c, d, a) * area(c, d, b) < 0.0
}

#[test]
fn a_person_who_reaches_no_server_is_behind_a_wall() {
    let stage = drawn(&run("zoo replicated\ncut C1 | R1 R2 R3"), &StageOptions::default());
    assert_eq!(find(&stage, "path", "wall").len(), 1);
    assert_eq!(find(&stage, "path", "bar").len(), 0);

    let label = attribute(find(&stage, "g", "heal")[0].element, "aria-label");
    assert_eq!(label, "Partition: C1 apart from R1, R2 and R3. Press Enter to heal it.");
}

#[test]
fn a_single_cut_is_no_wall() {
    let player = run("zoo replicated\ncut R1 | R2\ncut R2 -> R3");
    let stage = drawn(&player, &StageOptions::default());
    assert_eq!(find(&stage, "path", "wall").len(), 0);
    assert_eq!(find(&stage, "path", "bar").len(), 2);
}

/// Plays 150 ms of a run, and returns how long that takes on the screen.
fn watched_ms(player: &mut Player) -> u32 {
    const FRAME_MS: u32 = 10;
    let until = player.now() + Span::from_ms(150);
    let mut watched = 0;
    while player.now() < until {
        let span = player.simulated_time(FRAME_MS.into());
        let _changes = player.advance_by(span, || true);
        watched += FRAME_MS;
    }
    watched
}

#[test]
fn heartbeats_are_faint_and_hurry_but_a_write_does_not() {
    let mut player = run("zoo raft\nrun 3s\nput x=1 expect ok\nrun 1s");
    let _changes = player.apply(Command::Play).unwrap();
    assert!(player.is_quiet());
    let quiet_ms = watched_ms(&mut player);
    assert!(quiet_ms < 1_000, "heartbeats play too slowly: {quiet_ms} ms");
    assert_eq!(texts(&drawn(&player, &StageOptions::default()), "message"), [""; 0]);

    let write = StageOptions::for_free_play(&player).buttons[0].input(&player);
    let _changes = player.apply(Command::input(write)).unwrap();
    assert!(!player.is_quiet());
    assert_eq!(
        texts(&drawn(&player, &StageOptions::default()), "message f-hue0"),
        ["put x=2"]
    );
    let busy_ms = watched_ms(&mut player);
    assert!(busy_ms > 2_000, "the write plays too fast: {busy_ms} ms");
}

#[test]
fn many_messages_are_specks() {
    let player = run("zoo replicated replicas=300 gossip-interval=50ms\ntraffic every 50ms\nrun 1500ms");
    let stage = drawn(&player, &StageOptions::default());
    let specks: usize = find(&stage, "path", "specks")
        .iter()
        .map(|path| attribute(path.element, "d").matches('M').count())
        .sum();

    // Up to 60 messages are drawn in detail.
    assert!(specks > 60, "too few specks: {specks}");
    assert!(specks <= player.world().in_flight().len(), "too many specks: {specks}");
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
        let row = format!("{views}: {head:?}, {middle:?}, {tail:?}");
        assert!(head.x < middle.x, "{row}");
        assert!(middle.x < tail.x, "{row}");
        assert!((head.y - middle.y).abs() + (middle.y - tail.y).abs() < 1.0, "{row}");

        let mut picture = String::new();
        stage.print(&mut picture);
        assert_eq!(
            ["S1-S2", "S2-S3", "S1-S3"].map(|link| picture.contains(link)),
            [true, true, false],
            "{views}"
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

        // The wire is a quadratic Bézier curve.
        for part in (0..=100).map(|percent| f64::from(percent) / 100.0) {
            let at = from * (1.0 - part).powi(2) + control * (2.0 * part * (1.0 - part)) + to * part.powi(2);
            assert!(!card.contains(at), "{at:?}");
        }
    }
}
