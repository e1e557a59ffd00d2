//! The book's gallery redraws well-known figures from simulated runs. Each must show what its original shows.

mod svg;

use std::fs;

use kvs_lesson::scene::{Moments, Scene, Still};
use kvs_sim::schedule::Schedule;

use self::svg::{Point, attribute, clocks_of, labels, log_of, points_along};
use crate::scenes::play_as_reader;
use crate::sweep::sweep;

const GALLERY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../src/reference/gallery");
/// Each figure, and the texts that it must have.
const FIGURES: [(&str, &[&str]); 7] = [
    ("raft_figure_8", &["term 1", "term 2", "term 3", "term 4", "was term 2", "was term 4", "3 of 5", "crashed"]),
    ("duelling_proposers", &["ballot 1.1", "ballot 1.2", "ballot 2.1", "accept?", "Oslo leads", "Cairo leads"]),
    (
        "quorum_not_linearizable",
        &["x = 0", "x=1", "get x → 1", "get x → 0", "asks Tokyo, Lima", "but Bob has already read 1"],
    ),
    (
        "fencing",
        &[
            "lock?",
            "Alice's lock",
            "Bob's lock",
            "token 33",
            "paused",
            "lease ends",
            "token 34",
            "new, token 34",
            "stored",
            "old, token 33",
            "old token",
            "token too old",
        ],
    ),
    ("raft_figure_7", &["12"]),
    ("chain_repair", &["crashed", "x=1 ✓", "x=2 ✓"]),
    ("vector_clocks", &["a=1", "b=1", "c=1"]),
];

/// Returns a figure as SVG, first as wide as a book and then as a phone.
fn draw(name: &str, seed: u32) -> [String; 2] {
    let library = &crate::library().with_plain_names();
    let text = fs::read_to_string(format!("{GALLERY}/{name}.kvs")).unwrap();
    let schedule =
        Schedule::parse(&text.replacen("\nfigure ", &format!("\nseed {seed}\nfigure "), 1), library.catalog()).unwrap();
    let scene = Scene::new(&schedule, library).unwrap_or_else(|failure| panic!("{name}, seed {seed}: {failure}"));
    let pictures = [scene.main_picture()];
    let still = |width| Still { width, ..Still::new(&pictures) };
    [720.0, 375.0].map(|width| still(width).draw_scene(&scene, &scene.parts[0], Moments::Story))
}

#[test]
fn these_tests_cover_the_whole_gallery() {
    assert_eq!(fs::read_dir(GALLERY).unwrap().count(), FIGURES.len());
}

/// Authors copy these files, and then check them with `kvs scenes`.
#[test]
fn each_figure_passes_the_checks_for_authors() {
    sweep(FIGURES, |name, _| play_as_reader(&fs::read_to_string(format!("{GALLERY}/{name}.kvs")).unwrap()).unwrap());
}

#[test]
fn each_example_of_the_schedule_language_passes_the_checks_for_authors() {
    let description = include_str!("../../../crates/kvs-sim/src/schedule/language.md");
    let blocks = description.split("```text\n").skip(1);
    let examples: Vec<&str> = blocks.filter_map(|rest| rest.split("```").next()).collect();
    assert!(examples.len() >= 4, "only {} examples were found", examples.len());

    for example in examples {
        assert_eq!(play_as_reader(example), Ok(()), "{example}");
    }
}

#[test]
fn each_figure_has_the_texts_of_its_original_with_any_seed() {
    // Placeholders and shortened texts.
    const CLUTTER: [&str; 3] = [">empty<", ">no-op<", "…<"];
    sweep(FIGURES, |name, texts| {
        for seed in 1..=20 {
            for svg in draw(name, seed) {
                let missing = texts.iter().find(|text| !svg.contains(&format!(">{text}<")));
                let clutter = CLUTTER.into_iter().find(|text| svg.contains(*text));

                assert_eq!(missing, None, "seed {seed}: a text is missing");
                assert_eq!(clutter, None, "seed {seed}: a text doesn't belong");
            }
        }
    });
}

#[test]
fn raft_figure_8_has_the_five_panels_of_the_paper_in_order() {
    for svg in draw("raft_figure_8", 1) {
        let positions = [">(a) ", ">(b) ", ">(c) ", ">(d) ", ">(e) "].map(|panel| svg.find(panel).expect(panel));

        assert!(positions.is_sorted(), "{positions:?}");
    }
}

#[test]
fn raft_figure_7_has_the_logs_of_the_paper() {
    let servers = ["Berlin", "Tokyo", "Lima", "Oslo", "Cairo", "Delhi", "Quito"];
    let logs = ["1114455666", "111445566", "1114", "11144556666", "111445566677", "1114444", "11122233333"];

    for seed in 1..=5 {
        for svg in draw("raft_figure_7", seed) {
            assert_eq!(servers.map(|server| log_of(&svg, server)), logs, "seed {seed}");
        }
    }
}

#[test]
fn each_vector_clock_counts_the_writes_that_have_reached_its_server() {
    let [svg, _on_phone] = draw("vector_clocks", 1);

    assert_eq!(clocks_of(&svg, "Berlin"), ["[1,0,0]", "[1,1,0]"]);
    assert_eq!(clocks_of(&svg, "Tokyo"), ["[1,0,0]", "[1,1,0]", "[1,1,1]"]);
    assert_eq!(clocks_of(&svg, "Lima"), ["[0,0,1]"]);
}

#[test]
fn no_arrow_crosses_a_text() {
    for name in ["quorum_not_linearizable", "fencing"] {
        for svg in draw(name, 1) {
            let arrows: Vec<&str> =
                svg.split("<path").filter(|tag| attribute(tag, "class").starts_with("f-arrow")).collect();
            assert!(arrows.len() >= 8, "{name} has only {} arrows", arrows.len());
            let points: Vec<Point> = arrows.into_iter().flat_map(points_along).collect();

            // A pill lies on its arrow, and hides it.
            for label in labels(&svg).iter().filter(|label| !label.is_on_piece) {
                let crossing = points.iter().find(|point| label.covers(**point));
                assert_eq!(crossing, None, "{name}: an arrow crosses `{}`", label.text);
            }
        }
    }
}
