//! Draws a row for each shard with the names of its keys, and where they have come from. All lengths are in pixels.

use kvs_process::model::Key;
use kvs_sim::words::list;

use super::RingFigure;
use super::shards::{NAME_WIDTH, draw_heading};
use crate::colors::{Hue, MUTED_HUE};
use crate::figure::canvas::{Canvas, MARGIN, START, TOKEN_FONT_SIZE, fitted, text_width};
use crate::figure::look::{MUTED, PLAIN, STRONG};
use crate::geometry::{Point, point};
use crate::stage::Token;

const LINE_HEIGHT: f64 = 20.0;
const ROW_GAP: f64 = 8.0;
const CELL_GAP: f64 = 4.0;

/// The keys of a shard that have the same previous owner.
struct KeyGroup<'a> {
    keys: Vec<&'a Key>,
    hue: Hue,
    has_moved: bool,
    /// The words after the keys, such as `from Tokyo`.
    remark: String,
}

/// Draws the rows, and returns their bottom edge.
pub(super) fn draw(figure: &RingFigure<'_>, canvas: &mut Canvas, top_left: Point) -> f64 {
    let left = top_left.x + NAME_WIDTH;
    let mut top = top_left.y + ROW_GAP / 2.0;
    for (index, shard) in figure.view.shards.iter().enumerate() {
        let name = figure.shard_label(&shard.name, &shard.nodes);
        let middle = top + LINE_HEIGHT / 2.0;
        draw_heading(figure, canvas, shard, point(top_left.x, middle));

        let groups = groups_of(figure, index);
        if groups.is_empty() {
            canvas.text(MUTED, point(left, middle), START, "no keys");
            canvas.describe(&format!("{name} owns no keys"));
            top += LINE_HEIGHT;
        }
        for group in groups {
            top = group.draw(canvas, point(left, top));
            let keys = list(group.keys.iter().map(ToString::to_string).collect());
            if group.has_moved {
                canvas.describe(&format!("{name} gets {keys} {}", group.remark));
            } else {
                canvas.describe(&format!("{name} owns {keys}"));
            }
        }
        top += ROW_GAP;
    }
    top
}

/// Groups the keys of the shard with this index: first those that move in, and then those that stay.
fn groups_of<'a>(figure: &'a RingFigure<'_>, index: usize) -> Vec<KeyGroup<'a>> {
    let shard = &figure.view.shards[index];
    let mut groups = Vec::new();
    for moved in figure.keyspace.moves.iter().filter(|moved| moved.to.name == shard.name) {
        groups.push(KeyGroup {
            keys: moved.keys.iter().collect(),
            hue: figure.shard_hue(&moved.from.nodes),
            has_moved: true,
            remark: format!("from {}", figure.shard_label(&moved.from.name, &moved.from.nodes)),
        });
    }

    let owned = figure.keyspace.keys.iter().filter(|key| key.shard == index);
    let keys: Vec<&Key> = owned.filter(|key| !key.has_moved).map(|key| &key.key).collect();
    let (hue, remark) = match (figure.previous_view, keys.len()) {
        (_, 0) => return groups,
        (None, _) => (figure.shard_hue(&shard.nodes), ""),
        (Some(_), 1) => (MUTED_HUE, "stays"),
        (Some(_), _) => (MUTED_HUE, "stay"),
    };
    groups.push(KeyGroup {
        keys,
        hue,
        has_moved: false,
        remark: remark.into(),
    });
    groups
}

impl KeyGroup<'_> {
    /// Draws a cell for each key and then the remark, on as many lines as they need. Returns the bottom edge.
    fn draw(&self, canvas: &mut Canvas, top_left: Point) -> f64 {
        let right = canvas.width - MARGIN;
        let mut next = top_left + point(0.0, LINE_HEIGHT / 2.0);
        let mut take_room = |width: f64| {
            if next.x + width > right && next.x > top_left.x {
                next = point(top_left.x, next.y + LINE_HEIGHT);
            }
            let start = next;
            next.x += width + CELL_GAP;
            start
        };

        for key in &self.keys {
            let name = fitted(STRONG, key.as_str(), right - top_left.x);
            let cell = Token::cell(name, self.hue, self.has_moved);
            let width = cell.area(Point::ORIGIN, TOKEN_FONT_SIZE).width();
            canvas.token(&cell, take_room(width) + point(width / 2.0, 0.0));
        }
        let look = if self.has_moved { PLAIN } else { MUTED };
        let end = take_room(text_width(look, &self.remark));
        canvas.text(look, end, START, &self.remark);
        end.y + LINE_HEIGHT / 2.0
    }
}
