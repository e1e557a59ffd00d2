//! On the stage, the animated picture of the cluster, a partition is a wall. It is straight in a small cluster, and
//! else goes around its nodes.

use kvs_draw::markup::Element;
use kvs_draw::stage::{Point, StageOptions};

use super::{drawn, drawn_on_phone, stage_after};
use crate::drawing::attribute;
use crate::picture::{center, find};
use crate::runs::run;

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

/// Whether a straight line from one point to the other ends up on the other side of the wall.
fn separates(wall: &[[Point; 2]], from: Point, to: Point) -> bool {
    let crossings = wall.iter().filter(|edge| cross([from, to], **edge)).count();
    crossings % 2 == 1
}

struct Partition {
    inside: Vec<String>,
    outside: Vec<String>,
}

/// Returns each way to split a ring of servers into two arcs. Those are the partitions that a stroke can draw.
fn partitions(count: usize) -> Vec<Partition> {
    let mut servers: Vec<String> = (1..=count).map(|number| format!("R{number}")).collect();
    let mut partitions = Vec::new();
    for _ in 0..count {
        for size in 1..count {
            partitions.push(Partition {
                inside: servers[..size].to_vec(),
                outside: servers[size..].to_vec(),
            });
        }
        servers.rotate_left(1);
    }
    partitions
}

#[test]
fn the_wall_crosses_the_links_of_a_partition_and_no_others() {
    for Partition { inside, outside } in (4..=6).flat_map(partitions) {
        let servers: Vec<&String> = inside.iter().chain(&outside).collect();
        let count = servers.len();
        let cut = format!("cut {} | {}", inside.join(" "), outside.join(" "));
        let player = run(&format!(
            "
            zoo replicated replicas={count}
            {cut}
            "
        ));

        let stage = drawn(&player, &StageOptions::default());

        let wall = wall_edges(&stage);
        for (index, &one) in servers.iter().enumerate() {
            for &other in &servers[..index] {
                let is_cut = inside.contains(one) != inside.contains(other);
                let looks_cut = separates(&wall, center(&stage, one), center(&stage, other));
                assert_eq!(looks_cut, is_cut, "{cut}: {one} and {other}");
            }
        }
    }
}

/// Draws a phone's stage on which the two lowest servers and the left client are behind a wall, so that side has the
/// shape of an L.
fn phone_with_a_bent_wall(steps: &str) -> Element {
    let player = run(&format!(
        "
        zoo replicated replicas=5 clients=2
        cut R1 R2 C1 | R3 R4 R5 C2
        {steps}
        "
    ));
    drawn_on_phone(&player)
}

#[test]
fn a_side_that_is_not_convex_has_one_outline() {
    let stage = phone_with_a_bent_wall("");

    assert_eq!(find(&stage, "path", "wall").len(), 1);
    let wall = wall_edges(&stage);
    let is_apart = |node| separates(&wall, center(&stage, "C1"), center(&stage, node));
    assert_eq!(["R1", "R2", "R3", "C2"].map(is_apart), [false, false, true, true]);
}

#[test]
fn a_message_is_faint_where_it_only_passes_under_a_wall() {
    let stage = phone_with_a_bent_wall("hold Request\nC2: put x=1 -> R4\nrun 50ms");

    assert_eq!(find(&stage, "path", "trail under").len(), 1);
}

#[test]
fn a_client_that_reaches_no_server_is_behind_a_wall() {
    let stage = stage_after(
        "
        zoo replicated
        cut C1 | R1 R2 R3
        ",
    );

    assert_eq!(find(&stage, "path", "walls").len(), 1);

    let label = attribute(find(&stage, "g", "heal")[0].element, "aria-label");
    assert_eq!(label, "Partition: C1 apart from R1, R2 and R3. Press Enter to heal it.");
}

#[test]
fn cuts_that_form_no_partition_are_marked_on_their_links() {
    let player = run("
        zoo replicated
        cut R1 | R2
        cut R2 -> R3
    ");

    let stage = drawn(&player, &StageOptions::default());

    assert_eq!(find(&stage, "g", "heal").len(), 0);
    assert_eq!(find(&stage, "path", "s-cross").len(), 1);
    assert_eq!(find(&stage, "polygon", "s-bar").len(), 1);
}
