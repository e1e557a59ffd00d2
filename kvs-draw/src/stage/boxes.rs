//! The methods of [`Stage`] that draw a titled box around each shard, or around the servers of each role.
//!
//! The layout decides where the boxes are. All lengths are in pixels.

use super::Stage;
use super::layout::{RoleBox, ServerBoxes, ShardBox};
use super::shapes::{rect, text, text_area, text_width};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};

const CORNER_RADIUS: f64 = 14.0;
const TITLE_SIZE: f64 = 12.0;
/// The distance from the bottom of a role's box to the middle of its title.
const ROLE_TITLE_INSET: f64 = 11.0;
/// The offset from the top left corner of a shard's box to the start of its title.
const SHARD_TITLE_INSET: Point = point(10.0, 13.0);

impl Stage<'_> {
    /// Draws all boxes, and adds the areas of their titles to `taken`, so that messages don't cover them.
    pub(super) fn draw_boxes(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        match &self.layout.boxes {
            ServerBoxes::None => Vec::new(),
            ServerBoxes::RoleColumns(roles) => roles.iter().map(|role| draw_role_box(role, taken)).collect(),
            ServerBoxes::ShardRows(shards) | ServerBoxes::ShardGrid(shards) => shards
                .iter()
                .filter_map(|shard| self.draw_shard_box(shard, taken))
                .collect(),
        }
    }

    /// Draws the box of a shard. Returns None for servers that belong to no shard, such as a timestamp server.
    fn draw_shard_box(&self, &ShardBox { first_server, area }: &ShardBox, taken: &mut Vec<Area>) -> Option<Element> {
        let name = self.config.home_shard(first_server)?;
        let view = self.player.sim().newest_view();
        let is_spare = view.is_some_and(|view| view.shards.iter().all(|shard| shard.name != name));
        let class = if is_spare { "shard spare" } else { "shard" };
        let title = if is_spare {
            format!("Shard {name}: spare")
        } else {
            format!("Shard {name}")
        };
        let x = if self.layout.has_shard_rows() {
            // If each shard is a row, its first server sits in the box's top left corner, so center the title instead.
            area.middle().x
        } else {
            area.left + SHARD_TITLE_INSET.x + text_width(&title, TITLE_SIZE) / 2.0
        };
        let title_at = point(x, area.top + SHARD_TITLE_INSET.y);
        Some(titled_box(class, area, &title, title_at, taken).key(name.to_string()))
    }
}

fn draw_role_box(&RoleBox { title, area }: &RoleBox, taken: &mut Vec<Area>) -> Element {
    let title_at = point(area.middle().x, area.bottom - ROLE_TITLE_INSET);
    titled_box("shard", area, title, title_at, taken).key(title)
}

fn titled_box(class: &str, area: Area, title: &str, title_at: Point, taken: &mut Vec<Area>) -> Element {
    taken.push(text_area(title_at, TITLE_SIZE, title));
    element("g")
        .with("class", class)
        .child(rect("box", area, CORNER_RADIUS))
        .child(text("", title_at, TITLE_SIZE, title))
}
