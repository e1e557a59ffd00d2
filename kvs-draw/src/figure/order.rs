//! The board of the [game of orders](crate::order): a lane for each client, and below them the values of each key, as
//! one single copy would hold them if each operation took effect at its point.

use super::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, breadth};
use super::{Drawing, Figure, WIDTH_MIN};
use crate::markup::{Element, element};
use crate::order::{Bar, OrderGame};

/// The width of the names, and the heights of a lane and of a key's row, in pixels.
const NAMES: f64 = 46.0;
const LANE: f64 = 58.0;
const ROW: f64 = 30.0;
/// The radius in which a finger finds a point.
const REACH: f64 = 22.0;

/// Returns the fraction of the axis that lies to the left of `x`, on a board of this width.
pub fn fraction_at(x: f64, width: f64) -> f64 {
    (x - NAMES) / (width - NAMES - 2.0 * MARGIN)
}

/// Draws a game in a width, in pixels.
pub fn draw(game: &OrderGame, width: f64) -> Drawing {
    let (height, canvas) = paint(game, width);
    let (mut root, _) = canvas.finish(Figure::Time, height);
    let mut description = String::from("The order:");
    for bar in game.order() {
        description.push_str(&format!(" {}.", words(game, *bar)));
    }
    root.attributes.retain(|(name, _)| !matches!(&**name, "data-figure" | "aria-label"));
    Drawing { root: root.with("aria-label", &*description), height, description, axis: None }
}

/// Draws a game with a slider on each point, which has the index of its bar as `data-point`.
pub fn draw_with_sliders(game: &OrderGame, width: f64) -> Element {
    let (puzzle, board, mut root) = (&game.puzzle, game.board(), draw(game, width).root);
    root.attributes.retain(|(name, _)| *name != "role");
    for picture in &mut root.children {
        picture.attributes.push(("aria-hidden".into(), "true".into()));
    }
    for (index, bar) in puzzle.bars.iter().enumerate() {
        let position = board.position(index);
        let mut place = match position.checked_sub(1) {
            Some(before) => format!("after {}", words(game, board.order[before])),
            None => "first".into(),
        };
        if board.is_wrong(position, puzzle) {
            place.push_str(": wrong here");
        }
        let slider = element("circle")
            .with("class", "f-point")
            .at("cx", x_of(game, board.places[index], width))
            .at("cy", y_of(bar))
            .at("r", REACH)
            .with("data-point", index.to_string())
            .with("tabindex", "0")
            .with("role", "slider")
            .with("aria-label", words(game, index))
            .with("aria-valuemax", (puzzle.bars.len() - 1).to_string())
            .with("aria-valuenow", position.to_string())
            .with("aria-valuetext", place);
        root.children.push(slider);
    }
    root.with("role", "group")
}

fn x_of(game: &OrderGame, place: i32, width: f64) -> f64 {
    NAMES + (width.max(WIDTH_MIN) - NAMES - 2.0 * MARGIN) * f64::from(place) / f64::from(game.puzzle.width)
}

fn y_of(bar: &Bar) -> f64 {
    (bar.lane as f64 + 0.5) * LANE + MARGIN
}

fn words(game: &OrderGame, bar: usize) -> String {
    let (puzzle, bar) = (&game.puzzle, &game.puzzle.bars[bar]);
    let verb = if bar.is_write { "writes" } else { "reads" };
    format!("{} {verb} {} = {}", puzzle.lanes[bar.lane].0, puzzle.keys[bar.key], bar.value())
}

/// Returns the height and the shapes.
fn paint(game: &OrderGame, width: f64) -> (f64, Canvas) {
    let (puzzle, board, mut canvas) = (&game.puzzle, game.board(), Canvas::new(width.max(WIDTH_MIN)));
    let x = |place| x_of(game, place, width);
    let row = |key: usize| puzzle.lanes.len() as f64 * LANE + key as f64 * ROW + 3.0 * MARGIN;
    for (lane, (name, hue)) in puzzle.lanes.iter().enumerate() {
        let y = (lane as f64 + 0.5) * LANE + MARGIN;
        canvas.text(&format!("strong {hue}"), (0.0, y), START, name);
        canvas.line("stroke rule", &[(NAMES, y), (x(puzzle.width), y)]);
    }
    for key in 0..puzzle.keys.len() {
        values(game, key, row(key), &mut canvas);
    }
    for (index, bar) in puzzle.bars.iter().enumerate() {
        let is_proof = game.is_over() && puzzle.proof.contains(&index);
        let tone = if is_proof { "bad thick" } else { puzzle.lanes[bar.lane].1 };
        let form = if puzzle.is_in_real_time() || is_proof { "tint" } else { "tint ahead" };
        let edge = if bar.is_answered { "" } else { "dashed" };
        canvas.rect(&format!("{form} {tone} {edge}"), (x(bar.from), y_of(bar) - 7.0), (x(bar.to) - x(bar.from), 14.0));
    }
    let point = |bar: usize| (x(board.places[bar]), y_of(&puzzle.bars[bar]));
    for (index, bar) in puzzle.bars.iter().enumerate() {
        let (here, hue) = (point(index), puzzle.lanes[bar.lane].1);
        let is_wrong = board.is_wrong(board.position(index), puzzle);
        let tone = match (bar.is_write, board.checks(bar)) {
            (true, _) => hue,
            (false, false) => "muted",
            (false, true) if is_wrong => "bad",
            (false, true) => "good",
        };
        if tone != "muted" {
            let form = if bar.is_write { "stroke faint" } else { "stroke dashed" };
            canvas.line(&format!("{form} {tone}"), &[here, (here.0, row(bar.key))]);
        }
        for (other, write) in puzzle.bars.iter().enumerate().filter(|_| puzzle.is_causal() && !bar.is_write) {
            if write.is_write && write.lane != bar.lane && (write.key, write.value()) == (bar.key, bar.value()) {
                canvas.arrow("muted", point(other), here, 11.0);
            }
        }
        canvas.dot(&format!("{} {tone}", if bar.is_write { "solid" } else { "outline thick" }), here, 9.0);
        if is_wrong {
            canvas.cross(here);
        }
        let label = if puzzle.is_in_real_time() { x(bar.middle()) } else { here.0 };
        let verb = if bar.is_write { "put" } else { "get" };
        let key = if puzzle.keys.len() > 1 { &puzzle.keys[bar.key] } else { "" };
        let reply = if bar.is_answered { "" } else { "(no reply)" };
        canvas.text("muted", (label, here.1 - LINE - 3.0), MIDDLE, format!("{verb} {key}{reply}").trim_end());
        canvas.text(&format!("strong {tone}"), (label, here.1 + LINE + 3.0), MIDDLE, bar.value());
    }
    (row(puzzle.keys.len()), canvas)
}

/// Draws the values that a key holds, from one write's point to the next.
fn values(game: &OrderGame, key: usize, top: f64, canvas: &mut Canvas) {
    let (puzzle, board, height) = (&game.puzzle, game.board(), ROW - 6.0);
    canvas.text("strong", (0.0, top + height / 2.0), START, &puzzle.keys[key]);
    let mut right = x_of(game, puzzle.width, canvas.width);
    let mut stretch = |left: f64, hue: &str, value: &str, canvas: &mut Canvas| {
        canvas.rect(&format!("tint {hue}"), (left, top), (right - left, height));
        if breadth("", value) < right - left {
            canvas.text(hue, (left.midpoint(right), top + height / 2.0), MIDDLE, value);
        }
        right = left;
    };
    for &index in board.order.iter().rev() {
        let bar = &puzzle.bars[index];
        if bar.is_write && bar.key == key {
            stretch(x_of(game, board.places[index], canvas.width), puzzle.lanes[bar.lane].1, bar.value(), canvas);
        }
    }
    stretch(NAMES, "muted", "nothing", canvas);
}
