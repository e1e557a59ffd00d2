//! Each number in a figure is a claim about the run. These tests read it from the drawn text, and compare it with the
//! protocols' own state, with the history, or with a value that follows from the schedule.

mod all;
mod disk;
mod header;
mod lanes;
mod load;
mod logs;
mod ring;
mod time;
mod versions;
mod votes;

use kvs_draw::figure::{Drawing, FigureOptions, draw};
use kvs_draw::player::Player;
use kvs_process::store::Figure;

use crate::drawing::{attribute, extent, misfits_in, parts, texts};

fn roomy(figure: Figure, player: &Player) -> Drawing {
    draw(figure, player, &FigureOptions::new(1_000.0, 400.0))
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

fn wide(figure: Figure, player: &Player) -> Drawing {
    draw(figure, player, &FigureOptions::new(780.0, 290.0))
}

/// Returns the extent of the first text that begins like this.
fn place_of(drawing: &Drawing, start: &str) -> [f64; 3] {
    let found = parts(drawing).find(|part| part.tag == "text" && part.text.starts_with(start));
    extent(found.unwrap_or_else(|| panic!("no `{start}` in {:?}", texts(drawing, ""))))
}

/// Returns the texts that leave their figure or overlap, in all figures, on a phone and in a book.
fn misfits(what: &str, player: &Player, hidden: &[String]) -> Vec<String> {
    let mut found = Vec::new();
    for (figure, width) in Figure::ALL
        .into_iter()
        .flat_map(|figure| [(figure, 340.0), (figure, 720.0)])
    {
        let drawing = draw(
            figure,
            player,
            &FigureOptions {
                hidden,
                ..FigureOptions::new(width, 270.0)
            },
        );
        assert!(drawing.description.len() > figure.title().len(), "{what}, {figure:?}");
        found.extend(
            misfits_in(&drawing, width)
                .iter()
                .map(|misfit| format!("{what}, {figure:?}, {width} px: {misfit}")),
        );
    }
    found
}

fn assert_fits(what: &str, player: &Player) {
    assert_eq!(misfits(what, player, &[]), [""; 0]);
}
