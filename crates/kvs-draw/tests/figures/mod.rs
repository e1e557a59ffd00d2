//! Each number in a figure is a claim about the run. These tests read it from the drawn text, and compare it with the
//! protocols' own state, with the history, or with a value that follows from the schedule.

mod all;
mod colors;
mod copy_counts;
mod disk;
mod fit;
mod header;
mod lanes;
mod load;
mod log_copies;
mod logs;
mod rewinding;
mod ring;
mod time;
mod time_axis;
mod versions;
mod votes;

use kvs_draw::figure::{Drawing, FigureOptions, draw};
use kvs_draw::markup::Element;
use kvs_player::Player;
use kvs_process::store::Figure;

use crate::drawing::{attribute, extent, misfits_in, parts};

fn draw_large(figure: Figure, player: &Player) -> Drawing {
    draw(figure, player, &FigureOptions::new(1_000.0, 400.0))
}

/// Returns a numeric attribute, such as `x`.
fn coordinate(element: &Element, name: &str) -> f64 {
    attribute(element, name).parse().unwrap()
}

fn text_elements(drawing: &Drawing) -> impl Iterator<Item = &Element> {
    parts(drawing).filter(|part| part.tag == "text")
}

/// Returns the texts that have a class, or all texts.
fn texts<'a>(drawing: &'a Drawing, class: &str) -> Vec<&'a str> {
    let found = text_elements(drawing).filter(|text| attribute(text, "class").contains(class));
    found.map(|text| text.text.as_str()).collect()
}

fn all_texts(drawing: &Drawing) -> Vec<&str> {
    texts(drawing, "")
}

fn with_class<'a>(drawing: &'a Drawing, class: &str) -> Vec<&'a Element> {
    parts(drawing)
        .filter(|part| attribute(part, "class").contains(class))
        .collect()
}

/// Returns the texts that are centered below the first one that reads `heading`, from top to bottom.
fn column<'a>(drawing: &'a Drawing, heading: &str) -> Vec<&'a str> {
    let Some(head) = text_elements(drawing).find(|text| text.text == heading) else {
        return Vec::new();
    };
    let mut below: Vec<&Element> = text_elements(drawing)
        .filter(|text| (coordinate(text, "x") - coordinate(head, "x")).abs() < 1.0)
        .filter(|text| coordinate(text, "y") > coordinate(head, "y"))
        .collect();
    below.sort_by(|one, other| coordinate(one, "y").total_cmp(&coordinate(other, "y")));
    below.into_iter().map(|text| text.text.as_str()).collect()
}

/// Returns the number in the first text that matches a pattern such as `replies take # ms`.
fn number_in(drawing: &Drawing, pattern: &str) -> f64 {
    let (before, after) = pattern.split_once('#').unwrap();
    let texts = all_texts(drawing);
    let found = texts
        .iter()
        .find_map(|text| text.strip_prefix(before)?.strip_suffix(after));
    let number = found.unwrap_or_else(|| panic!("no `{pattern}` in {texts:?}"));
    number.parse().unwrap()
}

fn draw_medium(figure: Figure, player: &Player) -> Drawing {
    draw(figure, player, &FigureOptions::new(780.0, 290.0))
}

/// Where a text is, in pixels.
struct Place {
    center: f64,
    baseline: f64,
}

impl Place {
    fn of(text: &Element) -> Self {
        let [left, right, baseline] = extent(text);
        Self {
            center: left.midpoint(right),
            baseline,
        }
    }
}

/// Returns the place of the first text that begins like this.
fn place_of(drawing: &Drawing, start: &str) -> Place {
    let found = text_elements(drawing).find(|text| text.text.starts_with(start));
    Place::of(found.unwrap_or_else(|| panic!("no `{start}` in {:?}", all_texts(drawing))))
}

/// Returns the texts that leave their figure or overlap, in all figures, on a phone and in a book.
fn misfits(what: &str, player: &Player, hidden: &[String]) -> Vec<String> {
    let mut found = Vec::new();
    for figure in Figure::ALL {
        for width in [340.0, 720.0] {
            let options = FigureOptions {
                hidden,
                ..FigureOptions::new(width, 270.0)
            };
            let drawing = draw(figure, player, &options);

            assert!(drawing.description.len() > figure.title().len(), "{what}, {figure:?}");
            for misfit in misfits_in(&drawing, width) {
                found.push(format!("{what}, {figure:?}, {width} px: {misfit}"));
            }
        }
    }
    found
}

#[track_caller]
fn assert_fits(what: &str, player: &Player) {
    assert_eq!(misfits(what, player, &[]), [""; 0]);
}
