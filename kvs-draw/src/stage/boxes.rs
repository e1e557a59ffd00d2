//! Draws a titled box around each group of servers: a shard, or a layer of servers with the same role.
//!
//! The layout decides where the boxes are. All lengths are in pixels.

use super::Stage;
use super::shapes::{rect, text, text_area, text_width};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};

const CORNER_RADIUS: f64 = 14.0;
const TITLE_SIZE: f64 = 12.0;
/// The distance from the bottom of a layer's box to the middle of its title.
const LAYER_TITLE_INSET: f64 = 11.0;
/// The offset from the top left corner of a shard's box to the start of its title.
const SHARD_TITLE_INSET: Point = point(10.0, 13.0);

impl Stage<'_> {
    /// Draws all boxes, and adds the areas of their titles to `taken`, so that messages don't cover them.
    pub(super) fn draw_boxes(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        let mut boxes = Vec::new();
        for &(title, area) in &self.layout.layers {
            let title_at = point(area.middle().x, area.bottom - LAYER_TITLE_INSET);
            boxes.push(titled_box("shard", area, title, title_at, taken).key(title));
        }

        let view = self.player.sim().newest_view();
        for &(first_server, area) in &self.layout.shards {
            let Some(name) = self.config.home_shard(first_server) else {
                continue;
            };
            let is_spare = view.is_some_and(|view| view.shards.iter().all(|shard| shard.name != name));
            let class = if is_spare { "shard spare" } else { "shard" };
            let title = if is_spare {
                format!("Shard {name}: spare")
            } else {
                format!("Shard {name}")
            };
            let x = if self.layout.has_rows {
                // The first server of a row occupies the corner, so center the title.
                area.middle().x
            } else {
                area.left + SHARD_TITLE_INSET.x + text_width(&title, TITLE_SIZE) / 2.0
            };
            let title_at = point(x, area.top + SHARD_TITLE_INSET.y);
            boxes.push(titled_box(class, area, &title, title_at, taken).key(name.to_string()));
        }
        boxes
    }
}

fn titled_box(class: &str, area: Area, title: &str, title_at: Point, taken: &mut Vec<Area>) -> Element {
    taken.push(text_area(title_at, TITLE_SIZE, title));
    element("g")
        .with("class", class)
        .child(rect("box", area, CORNER_RADIUS))
        .child(text("", title_at, TITLE_SIZE, title))
}
