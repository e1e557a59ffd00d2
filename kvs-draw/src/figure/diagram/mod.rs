//! The space-time diagram: a line for each node, and an arrow for each message.
//!
//! It comes in two forms. [`moves`] draws a run that consists of a puzzle's moves, with a column for each move.
//! [`real_time`] draws any other run along an axis of simulated time. Both read their [`events`] from the trace, lay
//! out a [`Diagram`], and fill it with shared parts:
//!
//! - [`bands`] show a server's terms, [`signs`] show events such as a won election, and [`cards`] show its state.
//! - [`requests`] draws the clients' requests as bars.
//! - [`circle`] marks the step where the run goes wrong, and [`cursor`] the step that is selected in the debugger.
//! - [`nearby`] finds room for a label near the event that it describes.
//!
//! Time usually runs to the right, but may run down in a narrow figure. So positions are given *along* the time axis
//! and *across* it, instead of as x and y. All lengths are in pixels.

mod axis;
mod bands;
mod cards;
mod circle;
mod cursor;
mod events;
mod fields;
mod moves;
mod nearby;
mod real_time;
mod requests;
mod signs;
mod states;
mod words;

use kvs_player::Stamp;
use kvs_process::process::NodeId;

pub use self::axis::Axis;
pub use self::circle::{Circle, CircleTone};
pub use self::cursor::{CursorStop, StepCursor, draw_margins};
use self::events::TracedFlight;
pub use self::events::is_redundant_mark;
pub use self::moves::{Controls, MoveOptions, TurnedPages};
use super::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, text_width};
use super::faults::FaultSpan;
use super::{FigureGeometry, RunView};
use crate::colors::Hue;
use crate::figure::look::{RULE, STROKE, STRONG};
use crate::geometry::{Area, Extent, Point, point};

/// Half the thickness of a strip, which is a request's bar or a server's band.
const HALF_STRIP: f64 = 9.0;
/// The distance from a node's line to the middle of a label beside its strip.
const LABEL_OFFSET: f64 = HALF_STRIP + 8.0;
/// The room at the top of a diagram of moves. If time runs down, it holds the nodes' names.
const HEADER_HEIGHT: f64 = 20.0;
const NAME_WIDTH_MIN: f64 = 16.0;

pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> FigureGeometry {
    let states = run.player.server_states();
    match run.options.moves {
        Some(moves) => moves::draw(run, canvas, &states, moves),
        None => real_time::draw(run, canvas, &states),
    }
}

/// A diagram that has been laid out. The submodules add the methods that draw its parts.
struct Diagram<'a> {
    run: RunView<'a>,
    axis: Axis,
    now: Stamp,
    /// The position of the current moment along the axis.
    now_along: f64,
    /// The nodes that have a line, in order.
    nodes: Vec<NodeId>,
    /// The position of the first line across the axis.
    first_line: f64,
    /// The distance between neighboring lines.
    pitch: f64,
    /// The height of the diagram, not counting a row of cards that is added below it.
    height: f64,
    /// The faults to shade in red. Empty in a diagram of a puzzle's moves, which shows each fault as a small label on
    /// the server's line.
    faults: Vec<FaultSpan<'a>>,
    /// Whether there are so many messages that minor ones are drawn faintly, and each kind is labeled only once.
    is_crowded: bool,
}

impl Diagram<'_> {
    /// Returns the position of a node's line across the axis, or None if the node has no line.
    fn across(&self, node: NodeId) -> Option<f64> {
        let index = self.nodes.iter().position(|other| *other == node)?;
        Some(self.first_line + index as f64 * self.pitch)
    }

    fn point_at(&self, along: f64, across: f64) -> Point {
        if self.axis.runs_down {
            point(across, along)
        } else {
            point(along, across)
        }
    }

    fn point_on_line(&self, node: NodeId, stamp: Stamp) -> Option<Point> {
        Some(self.point_at(self.axis.position(stamp), self.across(node)?))
    }

    fn distance_to_nearest_line(&self, point: Point) -> f64 {
        let across = if self.axis.runs_down { point.x } else { point.y };
        let past_line = (across - self.first_line).rem_euclid(self.pitch);
        past_line.min(self.pitch - past_line)
    }

    /// Returns the area of a bar or band on the line at `across`, between two positions along the axis.
    fn strip(&self, across: f64, start: f64, end: f64) -> Area {
        Area::between(
            self.point_at(start, across - HALF_STRIP),
            self.point_at(end, across + HALF_STRIP),
        )
    }

    /// Whether a moment is after the start of the axis, and not in the future.
    fn shows(&self, stamp: Stamp) -> bool {
        stamp <= self.now && self.axis.position(stamp) > self.axis.position(self.axis.start())
    }

    /// Returns the color of the client that sends or receives a message, or None for a message between servers.
    fn hue_of_client(&self, flight: &TracedFlight<'_>) -> Option<Hue> {
        [flight.from, flight.to]
            .into_iter()
            .map(|node| self.run.hue_of(node))
            .find(|hue| *hue != Hue::None)
    }

    /// Draws each node's line and name.
    fn draw_lines(&self, canvas: &mut Canvas, extent: Extent) {
        for &node in &self.nodes {
            let across = self.across(node).unwrap_or_default();
            let line = [self.point_at(extent.start, across), self.point_at(extent.end, across)];
            canvas.line(STROKE + RULE, &line);

            let look = STRONG + self.run.hue_of(node);
            if self.axis.runs_down {
                canvas.text(look, point(across, (LINE + MARGIN) / 2.0), MIDDLE, self.run.name(node));
                canvas.avoid(&line);
            } else {
                canvas.text(look, point(MARGIN, across), START, self.run.name(node));
            }
        }
    }

    /// Returns the axis together with the order of the lines, which [`draw_margins`] needs.
    fn into_axis(self) -> Axis {
        Axis {
            nodes: self.nodes,
            ..self.axis
        }
    }
}

/// Returns the room that the nodes' names need to the left of horizontal lines.
fn names_width(run: RunView<'_>, nodes: &[NodeId]) -> f64 {
    let widest = nodes
        .iter()
        .map(|node| text_width(STRONG, run.name(*node)))
        .fold(NAME_WIDTH_MIN, f64::max);
    widest + 3.0 * MARGIN
}

fn servers_among(run: RunView<'_>, nodes: &[NodeId]) -> Vec<NodeId> {
    nodes
        .iter()
        .copied()
        .filter(|node| run.config.is_server(*node))
        .collect()
}
