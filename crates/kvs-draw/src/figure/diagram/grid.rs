//! The positions of a diagram's moments and lines. All lengths are in pixels.

use kvs_player::Stamp;
use kvs_process::process::NodeId;

use super::Axis;
use crate::figure::canvas::{Canvas, END, MARGIN, MIDDLE, text_width};
use crate::figure::look::{LANE, STRONG};
use crate::figure::{FigureGeometry, RunView};
use crate::geometry::{Area, Extent, Point, point};

/// Half the thickness of a strip, which is a request's bar or a server's band.
pub(super) const HALF_STRIP: f64 = 9.0;
/// The distance from a node's line to the middle of a label beside its strip.
pub(super) const LABEL_OFFSET: f64 = HALF_STRIP + 8.0;
/// The room at the top of a diagram of moves. If time runs down, it holds the nodes' names.
pub(super) const HEADER_HEIGHT: f64 = 20.0;
/// The room for the round end of a line.
const LANE_CAP: f64 = 8.0;
const NAME_WIDTH_MIN: f64 = 16.0;

/// A diagram that has been laid out.
pub(super) struct Grid {
    /// The positions of the moments, and the order of the lines.
    pub(super) axis: Axis,
    pub(super) now: Stamp,
    /// The position of the current moment along the axis.
    pub(super) now_along: f64,
    /// Where the lines start and end along the axis.
    pub(super) lines: Extent,
    /// The position of the first line across the axis.
    pub(super) first_line: f64,
    /// The distance between neighboring lines.
    pub(super) pitch: f64,
    /// The bottom right corner of the part that labels may use. The inboxes are beyond it.
    pub(super) label_limit: Point,
    pub(super) height: f64,
}

impl Grid {
    pub(super) fn runs_down(&self) -> bool {
        self.axis.runs_down
    }

    /// Returns the position of a node's line across the axis, or None if the node has no line.
    pub(super) fn across(&self, node: NodeId) -> Option<f64> {
        let index = self.axis.nodes.iter().position(|other| *other == node)?;
        Some(self.first_line + index as f64 * self.pitch)
    }

    pub(super) fn along(&self, stamp: Stamp) -> f64 {
        self.axis.position(stamp)
    }

    pub(super) fn point_at(&self, along: f64, across: f64) -> Point {
        if self.runs_down() {
            point(across, along)
        } else {
            point(along, across)
        }
    }

    pub(super) fn point_on_line(&self, node: NodeId, stamp: Stamp) -> Option<Point> {
        Some(self.point_at(self.along(stamp), self.across(node)?))
    }

    pub(super) fn distance_to_nearest_line(&self, point: Point) -> f64 {
        let across = if self.runs_down() { point.x } else { point.y };
        let past_line = (across - self.first_line).rem_euclid(self.pitch);
        past_line.min(self.pitch - past_line)
    }

    /// Returns the area of a bar or band that lies on the line at `across`.
    pub(super) fn strip(&self, across: f64, along: Extent, half_thickness: f64) -> Area {
        Area::between(
            self.point_at(along.start, across - half_thickness),
            self.point_at(along.end, across + half_thickness),
        )
    }

    /// Whether a moment is after the start of the axis, and not in the future.
    pub(super) fn shows(&self, stamp: Stamp) -> bool {
        stamp <= self.now && self.along(stamp) > self.along(self.axis.start())
    }

    /// Draws each node's line, which goes on to the edge of the figure. Unless a card heads it, its name does.
    pub(super) fn draw_lines(&self, run: RunView<'_>, canvas: &mut Canvas, has_cards: bool) {
        let edge = if self.runs_down() { self.height } else { canvas.width };
        for &node in &self.axis.nodes {
            let across = self.across(node).unwrap_or_default();
            let line = [self.lines.start + LANE_CAP, edge - LANE_CAP].map(|along| self.point_at(along, across));
            canvas.line(LANE, &line);
            if self.runs_down() {
                canvas.avoid(&line);
            }
            if has_cards && run.config.is_server(node) {
                continue;
            }

            let look = STRONG + run.hue_of(node);
            if self.runs_down() {
                canvas.text(
                    look,
                    point(across, self.lines.start - HEADER_HEIGHT / 2.0),
                    MIDDLE,
                    run.name(node),
                );
            } else {
                canvas.text(look, point(self.lines.start - MARGIN, across), END, run.name(node));
            }
        }
    }

    pub(super) fn into_geometry(self) -> FigureGeometry {
        FigureGeometry {
            height: self.height,
            axis: Some(self.axis),
        }
    }
}

/// Returns the room that the nodes' names need to the left of horizontal lines.
pub(super) fn names_width(run: RunView<'_>, nodes: &[NodeId]) -> f64 {
    let widest = nodes
        .iter()
        .map(|node| text_width(STRONG, run.name(*node)))
        .fold(NAME_WIDTH_MIN, f64::max);
    widest + 3.0 * MARGIN
}
