//! The gallery: each of its figures holds with any seed, shows all that its original shows, and is legible.

#![allow(clippy::unwrap_used, reason = "a failed test panics")]

use std::fs;

use kvs_lesson::scene::{Moments, Scene, Still};
use kvs_sim::schedule::Schedule;

const GALLERY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../src/reference/gallery");
/// Each figure, and the texts that it must have.
const FIGURES: [(&str, &[&str]); 7] = [
    ("raft_figure_8", &["term 1", "term 2", "term 3", "term 4", "was term 2", "was term 4", "3 of 5", "crashed"]),
    ("duelling_proposers", &["ballot 1.1", "ballot 1.2", "ballot 2.1", "accept?", "Oslo leads", "Cairo leads"]),
    (
        "quorum_not_linearizable",
        &["x = 0", "x = 1", "get x → 1", "get x → 0", "asks Tokyo, Lima", "but Bob has already read 1"],
    ),
    (
        "fencing",
        &[
            "Acquire",
            "Alice's lock",
            "Bob's lock",
            "Granted: 33",
            "paused",
            "lease ends",
            "Granted: 34",
            "Write: 34",
            "Stored",
            "Write: 33",
            "Denied",
            "token too old",
        ],
    ),
    ("raft_figure_7", &["12"]),
    ("chain_repair", &["crashed", "x=1 ✓", "x=2 ✓"]),
    ("vector_clocks", &["a=1", "b=1", "c=1"]),
];

/// Returns the files of a figure with a seed, for a book and for a phone.
fn draw(name: &str, seed: u32) -> [String; 2] {
    let library = &crate::library().with_plain_names();
    let text = fs::read_to_string(format!("{GALLERY}/{name}.kvs")).unwrap();
    let schedule =
        Schedule::parse(&text.replacen("\nfigure ", &format!("\nseed {seed}\nfigure "), 1), library.catalog()).unwrap();
    let scene = Scene::new(&schedule, library).unwrap_or_else(|failure| unreachable!("{name}, seed {seed}: {failure}"));
    let pictures = [scene.main_picture()];
    let still = |width| Still { width, ..Still::new(&pictures) };
    [720.0, 375.0].map(|width| still(width).draw_scene(&scene, &scene.parts[0], Moments::Story))
}

#[test]
fn each_figure_holds_with_any_seed_and_shows_its_story() {
    assert_eq!(fs::read_dir(GALLERY).unwrap().count(), FIGURES.len());
    for (name, texts) in FIGURES {
        for seed in 1..=20 {
            for svg in draw(name, seed) {
                for text in texts {
                    assert!(svg.contains(&format!(">{text}<")), "{name}, seed {seed}: no `{text}`");
                }
                for text in [">empty<", ">no-op<", "…<"] {
                    assert!(!svg.contains(text), "{name}, seed {seed}: `{text}`");
                }
            }
        }
    }
}

#[test]
fn figure_8_has_both_endings() {
    for svg in draw("raft_figure_8", 1) {
        assert!([">(a) ", ">(b) ", ">(c) ", ">(d) ", ">(e) "].map(|step| svg.find(step).unwrap()).is_sorted());
    }
}

fn attribute<'a>(tag: &'a str, name: &str) -> &'a str {
    tag.split_once(&format!(" {name}=\"")).and_then(|(_, rest)| rest.split('"').next()).unwrap_or_default()
}

/// Returns each text with its left and right edge, and its baseline. Most letters are narrower than this assumes.
fn texts(svg: &str) -> Vec<(&str, [f64; 3])> {
    let mut texts = Vec::new();
    for element in svg.split("<text").skip(1) {
        let (tag, rest) = element.split_once('>').unwrap();
        let text = rest.split('<').next().unwrap();
        let [x, y] = ["x", "y"].map(|name| attribute(tag, name).parse::<f64>().unwrap());
        let width = text.chars().map(|letter| if " ,:.iltfr".contains(letter) { 3.4 } else { 6.7 }).sum::<f64>();
        let left = match attribute(tag, "text-anchor") {
            "start" => x,
            "middle" => x - width / 2.0,
            _ => x - width,
        };
        texts.push((text, [left, left + width, y]));
    }
    texts
}

/// Returns the texts at about the height of a server's name, from left to right.
fn row<'a>(svg: &'a str, server: &str, reach: f64) -> Vec<&'a str> {
    let mut texts = texts(svg);
    let (_, [.., height]) = *texts.iter().find(|(text, _)| *text == server).unwrap();
    texts.retain(|(_, [.., y])| (y - height).abs() < reach);
    texts.sort_by(|(_, [one, ..]), (_, [other, ..])| one.total_cmp(other));
    texts.into_iter().map(|(text, _)| text).collect()
}

#[test]
fn figure_7_has_the_logs_of_the_paper() {
    let logs = ["1114455666", "111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333"];
    for svg in (1..=5).flat_map(|seed| draw("raft_figure_7", seed)) {
        let servers = ["Berlin", "Tokyo", "Lima", "Oslo", "Cairo", "Delhi", "Quito"];
        assert_eq!(servers.map(|server| row(&svg, server, 10.0)[1..].concat()), logs);
    }
}

#[test]
fn each_vector_clock_counts_the_writes_that_have_reached_its_server() {
    let [svg, _] = draw("vector_clocks", 1);
    for (server, expected) in [("Berlin", "[1,0,0] [1,1,0]"), ("Tokyo", "[1,0,0] [1,1,0] [1,1,1]"), ("Lima", "[0,0,1]")]
    {
        let mut clocks: Vec<_> = row(&svg, server, 20.0).iter().map(|text| text.trim_start_matches("clock ")).collect();
        clocks.retain(|text| text.starts_with('[') && *text != "[0,0,0]");
        clocks.dedup();
        assert_eq!(clocks.join(" "), expected, "{server}");
    }
}

#[test]
fn no_arrow_crosses_a_text() {
    for name in ["quorum_not_linearizable", "fencing"] {
        for svg in draw(name, 1) {
            let arrows: Vec<&str> =
                svg.split("<path").filter(|tag| attribute(tag, "class").starts_with("f-arrow")).collect();
            assert!(arrows.len() >= 8, "{name}");
            for arrow in arrows {
                let numbers = attribute(arrow, "d").split(['M', 'L', ' ']).filter_map(|number| number.parse().ok());
                let ends: Vec<f64> = numbers.collect();
                for part in (0..=500).map(|step| f64::from(step) / 500.0) {
                    let x = ends[0] + (ends[2] - ends[0]) * part;
                    let y = ends[1] + (ends[3] - ends[1]) * part;
                    for (text, [left, right, baseline]) in texts(&svg) {
                        let is_inside = (left..right).contains(&x) && (baseline - 9.0..baseline + 1.0).contains(&y);
                        assert!(!is_inside, "{name}: an arrow crosses `{text}` at {x}, {y}");
                    }
                }
            }
        }
    }
}
