//! Generated clusters have no flaw, and nothing in them moves.

use kvs_layout::cluster::{Arrangement, Cluster, ClusterLayout, Moment, NodeKind, Room};
use kvs_layout::{Icon, Item, Line, LineKind, Panel, PanelKind, Point, Rect, Sheet};

use crate::samples::Sampler;

const WIDTHS: [f64; 5] = [320.0, 360.0, 480.0, 720.0, 1_000.0];
const CLUSTERS: u64 = 400;

/// Lays out each generated cluster at one of the widths, and collects the complaints about its sheets.
fn assert_no_complaints(
    sample: fn(Sampler) -> (Cluster, Arrangement),
    complaints_about: impl Fn(&Cluster, &[Sheet]) -> Vec<String>,
) {
    let mut complaints = Vec::new();
    let mut laid_out = 0;
    for (seed, width) in (0..CLUSTERS).zip(WIDTHS.into_iter().cycle()) {
        let (cluster, arrangement) = sample(Sampler::new(seed));
        let room = Room {
            width,
            height_min: if seed % 7 == 0 { 600.0 } else { 0.0 },
            height_max: 600.0,
        };
        let Some(layout) = ClusterLayout::new(&cluster, &[arrangement], room) else {
            continue;
        };
        laid_out += 1;
        let draw = |moment| layout.draw(moment, &layout.walls(moment, &[]));
        let sheets: Vec<Sheet> = cluster.moments.iter().map(draw).collect();
        let first = complaints_about(&cluster, &sheets).into_iter().next();
        complaints.extend(first.map(|complaint| format!("seed {seed} at {width} px: {complaint}")));
    }
    assert!(laid_out > CLUSTERS / 2, "only {laid_out} clusters have a layout");
    assert!(
        complaints.is_empty(),
        "{} clusters:\n{}",
        complaints.len(),
        complaints.join("\n")
    );
}

fn lines_of(sheet: &Sheet) -> impl Iterator<Item = &Line> {
    sheet.items.iter().filter_map(|item| match item {
        Item::Line(line) => Some(line),
        _ => None,
    })
}

fn cards_of(sheet: &Sheet) -> Vec<Rect> {
    let cards = sheet.items.iter().filter_map(|item| match item {
        Item::Panel(panel) if matches!(panel.kind, PanelKind::Card | PanelKind::DownCard) => Some(panel.area),
        _ => None,
    });
    cards.collect()
}

fn flaws_of(_: &Cluster, sheets: &[Sheet]) -> Vec<String> {
    let flaws = sheets.iter().flat_map(Sheet::flaws);
    flaws.map(|flaw| flaw.to_string()).collect()
}

#[test]
fn no_moment_of_a_small_cluster_has_a_flaw() {
    assert_no_complaints(Sampler::small, flaws_of);
}

#[test]
fn no_moment_of_a_large_cluster_has_a_flaw() {
    assert_no_complaints(Sampler::large, flaws_of);
}

#[test]
fn the_cards_and_the_height_stay_as_they_are() {
    for sample in [Sampler::small, Sampler::large] {
        assert_no_complaints(sample, |cluster, sheets| {
            assert_eq!(cards_of(&sheets[0]).len(), cluster.nodes.len());
            let has_moved = |sheet: &&Sheet| sheet.size != sheets[0].size || cards_of(sheet) != cards_of(&sheets[0]);
            let moved = sheets.iter().filter(has_moved);
            moved.map(|_| "something has moved".into()).collect()
        });
    }
}

#[test]
fn all_lines_are_level_or_upright() {
    assert_no_complaints(Sampler::small, |_, sheets| {
        let parts = sheets.iter().flat_map(lines_of).flat_map(|line| line.points.windows(2));
        let slanted = parts.filter(|ends| (ends[0].x - ends[1].x).abs().min((ends[0].y - ends[1].y).abs()) > 0.6);
        slanted.map(|ends| format!("{ends:?} is slanted")).collect()
    });
}

/// A cut has a wall across its wire, or a cross or a button on it. One of a single direction has a bar.
#[test]
fn each_cut_is_marked() {
    assert_no_complaints(Sampler::small, |cluster, sheets| {
        let unmarked = |(moment, sheet): (&Moment, &Sheet)| {
            let cuts = moment.cuts.iter().filter(|cut| !is_marked(**cut, sheet));
            cuts.map(|cut| format!("the cut {cut:?} has no mark"))
                .collect::<Vec<_>>()
        };
        cluster.moments.iter().zip(sheets).flat_map(unmarked).collect()
    });
}

fn is_marked([from, to]: [usize; 2], sheet: &Sheet) -> bool {
    let parts_of = |line: &Line| -> Vec<Rect> {
        line.points
            .windows(2)
            .map(|ends| Rect::from_points(ends[0], ends[1]))
            .collect()
    };
    let is_heal = |button: &Panel| {
        let says_heal = |item: &Item| matches!(item, Item::Text(text) if text.words == "Heal");
        let is_own = button.nodes.contains(&from) && button.nodes.contains(&to);
        button.kind == PanelKind::Handle && is_own && button.children.iter().any(says_heal)
    };
    let mut marks: Vec<Rect> = Vec::new();
    for item in &sheet.items {
        match item {
            Item::Line(line) if line.kind == LineKind::Wall => marks.extend(parts_of(line)),
            Item::Panel(button) if is_heal(button) => marks.push(button.area),
            Item::Sign(sign) if sign.icon == Icon::Cross => marks.push(sign.area),
            Item::Line(line) if line.kind == LineKind::Bar && line.nodes == [from, to] => return true,
            _ => {}
        }
    }
    let is_own =
        |line: &&Line| line.kind == LineKind::CutWire && line.nodes.contains(&from) && line.nodes.contains(&to);
    let mut wire = lines_of(sheet).filter(is_own).flat_map(parts_of);
    wire.any(|part| marks.iter().any(|mark| mark.overlaps(part)))
}

/// Otherwise, the cross of one person's lost request would seem to end another's, which has arrived.
#[test]
fn the_requests_of_two_people_never_end_in_the_same_place() {
    assert_no_complaints(Sampler::small, |cluster, sheets| {
        let is_request = |line: &&Line| {
            let is_arrow = matches!(line.kind, LineKind::Arrow | LineKind::FadedArrow);
            is_arrow && cluster.nodes[line.nodes[0]] == NodeKind::Person
        };
        let mut complaints = Vec::new();
        for sheet in sheets {
            let requests = lines_of(sheet).filter(is_request);
            let tips: Vec<(usize, Point)> = requests
                .map(|line| (line.nodes[0], *line.points.last().unwrap()))
                .collect();
            for (person, tip) in &tips {
                if tips
                    .iter()
                    .any(|(other, at)| other != person && at.distance(*tip) < 8.0)
                {
                    complaints.push(format!("two requests end at {tip:?}"));
                }
            }
        }
        complaints
    });
}

#[test]
fn a_request_and_its_reply_never_cross() {
    assert_no_complaints(Sampler::small, |_, sheets| {
        let mut complaints = Vec::new();
        for sheet in sheets {
            let arrows: Vec<&Line> = lines_of(sheet).filter(|line| line.kind == LineKind::Arrow).collect();
            for (index, one) in arrows.iter().enumerate() {
                let is_reply = |other: &&&Line| other.nodes[0] == one.nodes[1] && other.nodes[1] == one.nodes[0];
                for other in arrows[..index].iter().filter(is_reply) {
                    if one
                        .points
                        .windows(2)
                        .any(|a| other.points.windows(2).any(|b| cross(a, b)))
                    {
                        complaints.push(format!("{:?} crosses {:?}", one.points, other.points));
                    }
                }
            }
        }
        complaints
    });
}

/// Whether each of two lines has its ends on both sides of the other.
fn cross(one: &[Point], other: &[Point]) -> bool {
    let parts = |line: &[Point], ends: &[Point]| {
        let side = |end: Point| (line[1] - line[0]).cross(end - line[0]);
        side(ends[0]) * side(ends[1]) < -1.0
    };
    parts(one, other) && parts(other, one)
}
