//! Draws a hash ring: arcs in the colors of the shards that own them, and a dot for each key just inside.
//!
//! Positions on the ring are fractions of a full turn, clockwise from the top. Each arc ends at a *token*, which is the
//! position of its shard on the ring. All lengths are in pixels.

use std::f64::consts::TAU;

use super::{NAMED_KEYS_MAX, RingFigure, draw_dots};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, MIDDLE, Spot, TEXT_HEIGHT, extend_path, text_width};
use crate::figure::look::{AHEAD, ARC, BOLD, GRIP, Look, MUTED, OUTLINE, PLAIN, STROKE, STRONG, THICK, WIDE};
use crate::geometry::{Area, Point, point};
use crate::keyspace::{Keyspace, RingArc, RingKey, spare_servers};
use crate::markup::number;

/// The maximum number of arcs for which the ring shows tokens, the circles that mark each shard's positions.
const TOKENS_MAX: usize = 20;
/// With more keys than this, their dots are small, and spread over several concentric tracks.
const LARGE_DOTS_MAX: usize = 40;

/// The room around the ring, for the circles that mark the shards' positions on it.
const PADDING: f64 = 16.0;
const TOKEN_RADIUS: f64 = 14.0;
const UNLABELED_TOKEN_RADIUS: f64 = 3.0;
const TOKEN_LABEL_CHARS: usize = 3;

const LARGE_DOT_DIAMETER: u64 = 9;
const SMALL_DOT_DIAMETER: u64 = 5;
/// How far inside the ring large dots lie.
const LARGE_DOT_INSETS: &[f64] = &[22.0];
/// How far inside the ring each track of small dots lies.
const SMALL_DOT_INSETS: &[f64] = &[19.0, 25.0, 31.0, 37.0];
/// How far inside the ring the name of a key may begin. All but the first place need a line to the key's dot.
const KEY_NAME_INSETS: [f64; 5] = [30.0, 44.0, 58.0, 72.0, 86.0];

const SPARE_RADIUS: f64 = 20.0;
/// The position of the spare shard before the reader drags it onto the ring, relative to the ring's center.
const SPARE_OFFSET: Point = point(0.0, -8.0);
/// The position of the spare shard, relative to the ring's center, if the center is taken by the count of moved keys.
const DISPLACED_SPARE_OFFSET: Point = point(0.0, 30.0);
/// Where the hint to drag the spare shard goes, relative to that shard.
const HINT_OFFSET: Point = point(0.0, 32.0);

/// Whether the ring has few enough arcs to label the shards, or few enough keys to label the keys.
pub(super) fn has_labels(keyspace: &Keyspace) -> bool {
    keyspace.arcs.len() <= TOKENS_MAX || keyspace.keys.len() <= NAMED_KEYS_MAX
}

pub(super) struct RingCircle<'a> {
    figure: &'a RingFigure<'a>,
    keyspace: &'a Keyspace,
    center: Point,
    radius: f64,
}

impl<'a> RingCircle<'a> {
    /// Fits the ring into a square whose sides have the length `size`.
    pub(super) fn new(figure: &'a RingFigure<'a>, center: Point, size: f64) -> Self {
        Self {
            figure,
            keyspace: &figure.keyspace,
            center,
            radius: size / 2.0 - PADDING,
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas) {
        for (index, shard) in self.figure.view.shards.iter().enumerate() {
            let hue = self.figure.shard_hue(&shard.nodes);
            self.draw_arcs(canvas, index, hue);
            self.draw_keys(canvas, index, hue);
        }
        if self.keyspace.arcs.len() <= TOKENS_MAX {
            self.draw_tokens(canvas);
        }
        match self.keyspace.moved {
            0 => {}
            1 => canvas.text(STRONG, self.center, MIDDLE, "1 key moves"),
            moved => canvas.text(STRONG, self.center, MIDDLE, &format!("{moved} keys move")),
        }
        self.draw_spare(canvas);
        self.draw_key_names(canvas);
    }

    /// Names the keys, if they are few. Those that have moved go first, so that no other name takes their place.
    fn draw_key_names(&self, canvas: &mut Canvas) {
        let (moved, stayed): (Vec<_>, Vec<_>) = self.keyspace.keys.iter().partition(|key| key.has_moved);
        if moved.len() <= NAMED_KEYS_MAX && self.keyspace.keys.len() <= LARGE_DOTS_MAX {
            for key in &moved {
                let hue = self.figure.shard_hue(&self.figure.view.shards[key.shard].nodes);
                self.draw_key_name(canvas, key, BOLD + hue);
            }
        }
        if self.figure.names_all_keys() {
            let look = if moved.is_empty() { PLAIN } else { MUTED };
            for key in stayed {
                self.draw_key_name(canvas, key, look);
            }
        }
    }

    /// Writes the name of a key at the first free place between its dot and the center.
    fn draw_key_name(&self, canvas: &mut Canvas, key: &RingKey, look: Look) {
        let name = key.key.as_str();
        let inward = self.on_ring(key.at).direction_to(self.center);
        let to_middle = point(inward.x * text_width(look, name), inward.y * TEXT_HEIGHT) * 0.5;
        for (attempt, inset) in KEY_NAME_INSETS.into_iter().enumerate() {
            let edge = self.inside_ring(key.at, inset);
            let at = edge + to_middle;
            if canvas.label_on_plate(look, name, &[Spot { at, anchor: MIDDLE }]) {
                if attempt > 0 {
                    canvas.line(STROKE + MUTED, &[self.inside_ring(key.at, LARGE_DOT_INSETS[0]), edge]);
                }
                return;
            }
        }
    }

    fn draw_arcs(&self, canvas: &mut Canvas, shard: usize, hue: Hue) {
        let mut path = String::new();
        for arc in self.keyspace.arcs.iter().filter(|arc| arc.shard == shard) {
            extend_path(&mut path, 'M', self.on_ring(arc.from));
            // Draw each arc in two halves, because SVG omits an arc that ends where it begins, as a full circle does.
            for end in [(arc.from + arc.to) / 2.0, arc.to] {
                path.push_str(&format!("A{0} {0} 0 0 1", number(self.radius)));
                extend_path(&mut path, ' ', self.on_ring(end));
            }
        }
        canvas.path(STROKE + WIDE + ARC + hue, path);
    }

    fn draw_keys(&self, canvas: &mut Canvas, shard: usize, hue: Hue) {
        let is_crowded = self.keyspace.keys.len() > LARGE_DOTS_MAX;
        let diameter = if is_crowded {
            SMALL_DOT_DIAMETER
        } else {
            LARGE_DOT_DIAMETER
        };
        let insets = if is_crowded { SMALL_DOT_INSETS } else { LARGE_DOT_INSETS };

        for has_moved in [false, true] {
            // If any keys have moved, the others are faded, so that the moved ones stand out.
            let fade = if !has_moved && self.keyspace.moved > 0 {
                AHEAD
            } else {
                PLAIN
            };
            let centers = self
                .keyspace
                .keys
                .iter()
                .zip(insets.iter().cycle())
                .filter(|(key, _)| key.shard == shard && key.has_moved == has_moved)
                .map(|(key, inset)| self.inside_ring(key.at, *inset));
            draw_dots(canvas, Look::from(hue) + fade, diameter, centers);
        }
    }

    fn draw_tokens(&self, canvas: &mut Canvas) {
        // A shard's marker goes at the end of each of its arcs. An arc that crosses the top of the ring is stored as
        // two arcs, so skip the one that ends at the top.
        let all_arcs = &self.keyspace.arcs;
        let wraps_around = all_arcs.first().map(|arc| arc.shard) == all_arcs.last().map(|arc| arc.shard);
        let mut arcs: Vec<&RingArc> = all_arcs.iter().filter(|arc| !wraps_around || arc.to < 1.0).collect();

        // Label the longest arcs first, in case two markers are too close for both to get a label. If a long arc had no
        // label, its many keys would seem to belong to the neighboring shard.
        let length = |arc: &RingArc| arc.to - arc.from;
        arcs.sort_by(|one, other| length(other).total_cmp(&length(one)));

        for arc in arcs {
            let shard = &self.figure.view.shards[arc.shard];
            let hue = self.figure.shard_hue(&shard.nodes);
            let name = self.figure.shard_label(&shard.name, &shard.nodes);
            let short_name: String = name.chars().take(TOKEN_LABEL_CHARS).collect();

            let at = self.on_ring(arc.to);
            let is_labeled = canvas.label(Look::from(hue), &short_name, &[Spot { at, anchor: MIDDLE }]);
            let radius = if is_labeled {
                TOKEN_RADIUS
            } else {
                UNLABELED_TOKEN_RADIUS
            };
            canvas.dot(OUTLINE + THICK + hue, at, radius);
        }
    }

    /// Draws the first spare shard inside the ring, if the reader may add it by dragging it onto the ring.
    fn draw_spare(&self, canvas: &mut Canvas) {
        let Some((right, down)) = self.figure.run.options.spare_drag else {
            return;
        };
        let Some((name, servers)) = spare_servers(self.figure.run.player).into_iter().next() else {
            return;
        };

        let is_center_free = self.keyspace.moved == 0;
        let home = self.center
            + if is_center_free {
                SPARE_OFFSET
            } else {
                DISPLACED_SPARE_OFFSET
            };
        let drag = point(right, down);
        let hue = self.figure.shard_hue(&servers);
        canvas.dot(OUTLINE + THICK + GRIP + hue, home + drag, SPARE_RADIUS);
        canvas.reserve_area(Area::around(home, 2.0 * SPARE_RADIUS, 2.0 * SPARE_RADIUS));
        // The playground's pointer handler looks for this attribute.
        canvas.set_attribute("data-spare", servers[0].0.into());
        canvas.text(
            STRONG + hue,
            home + drag,
            MIDDLE,
            self.figure.shard_label(&name, &servers),
        );

        if drag == Point::ORIGIN && is_center_free {
            canvas.text(MUTED, home + HINT_OFFSET, MIDDLE, "drag it to the ring");
        }
    }

    fn on_ring(&self, position: f64) -> Point {
        self.inside_ring(position, 0.0)
    }

    fn inside_ring(&self, position: f64, inset: f64) -> Point {
        let radius = self.radius - inset;
        let angle = position * TAU;
        point(
            self.center.x + radius * angle.sin(),
            self.center.y - radius * angle.cos(),
        )
    }
}
