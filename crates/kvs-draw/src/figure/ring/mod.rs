//! The ring figure: how a sharded store divides its keys, and which keys move when the shards change.
//!
//! [`circle`] draws the hash ring, if the store has one. Next to it, or below it on a phone, [`shards`] draws a row for
//! each shard with a dot for each of its keys, or with their [`names`] if they are few. After a change, two bars
//! compare how many keys move with consistent hashing and with `hash mod n`. All lengths are in pixels.

mod circle;
mod names;
mod shards;

use std::sync::Arc;

use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::ring::RingOptions;
use kvs_process::routing::view::{ShardName, ShardView};

use self::circle::RingCircle;
use self::shards::{ROW_HEIGHT_MIN, ShardRows};
use super::RunView;
use super::canvas::{Canvas, MARGIN, START, extend_path};
use crate::colors::{Hue, hue};
use crate::figure::look::{DOTS, Look, MUTED, RULE, SOLID, STRONG};
use crate::geometry::{Point, point};
use crate::keyspace::{Keyspace, shard_label};

/// With more keys than this, their names are not shown.
const NAMED_KEYS_MAX: usize = 12;

const RING_SIZE_MIN: f64 = 200.0;
/// The largest fraction of the figure's width that the ring may take if the list of shards is beside it.
const RING_WIDTH_SHARE: f64 = 0.45;
const NARROW_RING_SIZE: f64 = 250.0;
const SQUEEZED_RING_SIZE_MIN: f64 = 180.0;
/// The gap between the ring and the rows next to it.
const RING_GAP: f64 = 16.0;

/// The height that is kept free for the title, and for the two bars that compare how many keys move.
const RESERVED_HEIGHT: f64 = 104.0;
const TITLE_OFFSET: f64 = 10.0;
const TITLE_HEIGHT: f64 = 24.0;

/// The height of a bar together with its label.
const BAR_ROW_HEIGHT: f64 = 36.0;
const BAR_LABEL_OFFSET: f64 = 12.0;
const BAR_OFFSET: f64 = 22.0;
const BAR_THICKNESS: f64 = 9.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    match RingFigure::new(run) {
        Some(figure) => figure.draw(canvas),
        None => canvas.placeholder("This store has no shard map to show."),
    }
}

struct RingFigure<'a> {
    run: RunView<'a>,
    keyspace: Keyspace,
    /// The current shards.
    view: &'a Arc<ShardView>,
    /// The shards before the last change, if the figure shows which keys that change moved.
    previous_view: Option<&'a Arc<ShardView>>,
}

impl<'a> RingFigure<'a> {
    /// Gathers the data for the figure. Returns `None` if the store is not sharded.
    fn new(run: RunView<'a>) -> Option<Self> {
        let keyspace = Keyspace::new(run.player)?;
        let (view, older_views) = run.player.sim().views().split_last()?;
        let previous_view = if keyspace.is_compared { older_views.last() } else { None };
        Some(Self {
            run,
            keyspace,
            view,
            previous_view,
        })
    }

    fn has_ring(&self) -> bool {
        !self.keyspace.arcs.is_empty()
    }

    /// Whether the ring shrinks so that the rows of all shards fit below it. It does so on a phone, unless it has
    /// labels that need the room.
    fn is_squeezed(&self, canvas: &Canvas) -> bool {
        canvas.is_narrow() && !circle::has_labels(&self.keyspace)
    }

    /// Returns the side length of the square that holds the ring, or 0 if there is no ring.
    fn ring_size(&self, canvas: &Canvas) -> f64 {
        let height = self.run.options.height;
        if !self.has_ring() {
            0.0
        } else if self.is_squeezed(canvas) {
            let rows_height = ROW_HEIGHT_MIN * self.view.shards.len() as f64;
            (height - RESERVED_HEIGHT - rows_height).clamp(SQUEEZED_RING_SIZE_MIN, NARROW_RING_SIZE)
        } else if canvas.is_narrow() {
            NARROW_RING_SIZE
        } else {
            height.clamp(RING_SIZE_MIN, canvas.width * RING_WIDTH_SHARE)
        }
    }

    fn draw(&self, canvas: &mut Canvas) -> f64 {
        let ring_size = self.ring_size(canvas);
        if self.has_ring() {
            let center_x = if canvas.is_narrow() {
                canvas.width / 2.0
            } else {
                ring_size / 2.0
            };
            RingCircle::new(self, point(center_x, ring_size / 2.0), ring_size).draw(canvas);
        }

        let is_beside_ring = self.has_ring() && !canvas.is_narrow();
        let left = if is_beside_ring { ring_size + RING_GAP } else { MARGIN };
        let top = if is_beside_ring { 0.0 } else { ring_size };
        canvas.text(MUTED, point(left, top + TITLE_OFFSET), START, &self.title());

        let mut bottom = self.draw_rows(canvas, point(left, top + TITLE_HEIGHT));
        if let Some(previous_view) = self.previous_view
            && !self.keyspace.keys.is_empty()
        {
            bottom = self.draw_comparison(canvas, previous_view, point(left, bottom));
        }
        (bottom + MARGIN).max(ring_size)
    }

    /// Draws a row for each shard, and returns the bottom edge.
    fn draw_rows(&self, canvas: &mut Canvas, top_left: Point) -> f64 {
        if self.names_all_keys() && !self.keyspace.keys.is_empty() {
            return names::draw(self, canvas, top_left);
        }
        let mut room = self.run.options.height - RESERVED_HEIGHT;
        if self.is_squeezed(canvas) {
            room -= self.ring_size(canvas);
        }
        ShardRows::new(self, top_left.x, canvas.width, room).draw(canvas, top_left.y)
    }

    fn title(&self) -> String {
        if self.has_ring() {
            "A key belongs to the next server clockwise".into()
        } else {
            format!(
                "A key belongs to server number hash(key) mod {}",
                self.view.shards.len()
            )
        }
    }

    /// Draws two bars that compare consistent hashing with `hash mod n`. One shows how many keys the last change of
    /// shards moved, and the other how many it would have moved under the scheme that the store doesn't use. Returns
    /// the bottom edge.
    fn draw_comparison(&self, canvas: &mut Canvas, previous_view: &Arc<ShardView>, top_left: Point) -> f64 {
        let keys = &self.keyspace.keys;
        let moved = self.keyspace.moved as usize;
        let actual = if self.has_ring() {
            "On the ring"
        } else {
            "With hash mod n"
        };
        let label = format!("{actual}, {moved} of {} keys move", keys.len());
        let bottom = self.draw_bar(canvas, STRONG, top_left, moved, &label);

        let other_placement = if self.has_ring() {
            Placement::Modulo
        } else {
            Placement::Ring(RingOptions::default())
        };
        let old_map = ShardMap::new(other_placement, previous_view.clone());
        let new_map = old_map.with_view(self.view.clone());
        let would_move = keys
            .iter()
            .filter(|dot| old_map.shard_of(&dot.key).name != new_map.shard_of(&dot.key).name)
            .count();
        let alternative = if self.has_ring() {
            "With hash mod n"
        } else {
            "On a ring"
        };
        let label = format!("{alternative}, {would_move} would");
        self.draw_bar(canvas, MUTED, point(top_left.x, bottom), would_move, &label)
    }

    /// Draws a labeled bar that shows `moved` as a share of all keys. Returns the bottom edge.
    fn draw_bar(&self, canvas: &mut Canvas, look: Look, top_left: Point, moved: usize, label: &str) -> f64 {
        canvas.text(look, top_left + point(0.0, BAR_LABEL_OFFSET), START, label);
        canvas.describe(label);

        let corner = top_left + point(0.0, BAR_OFFSET);
        let full_width = canvas.width - top_left.x - MARGIN;
        let moved_width = full_width * moved as f64 / self.keyspace.keys.len() as f64;
        canvas.rect(SOLID + RULE, corner, point(full_width, BAR_THICKNESS));
        canvas.rect(SOLID + look, corner, point(moved_width, BAR_THICKNESS));
        top_left.y + BAR_ROW_HEIGHT
    }

    /// Returns the color of the shard that these servers belong to.
    fn shard_hue(&self, servers: &[NodeId]) -> Hue {
        let index = servers.first().and_then(|node| self.run.config.shard_index(*node));
        hue(index.unwrap_or(0).into())
    }

    fn shard_label(&self, name: &'a ShardName, servers: &[NodeId]) -> &'a str {
        shard_label(self.run.player, name, servers)
    }

    /// Whether the keys are few enough to show all their names.
    fn names_all_keys(&self) -> bool {
        self.keyspace.keys.len() <= NAMED_KEYS_MAX
    }
}

/// Draws many dots as a single path, in which each dot is a line of length 0 with round ends.
fn draw_dots(canvas: &mut Canvas, look: Look, diameter: u64, centers: impl Iterator<Item = Point>) {
    let mut path = String::new();
    for center in centers {
        extend_path(&mut path, 'M', center);
        path.push_str("h0");
    }
    canvas.path(DOTS + look, path);
    canvas.set_attribute("stroke-width", diameter);
}
