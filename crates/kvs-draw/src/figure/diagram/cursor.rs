//! The parts of the space-time diagram that only the debugger shows.
//!
//! The debugger draws a run up to its end, and a [`StepCursor`] points at the selected step. Everything after the
//! cursor is faded. A long diagram scrolls, so the nodes' names and the servers' cards are separate drawings that can
//! stay in view.

use kvs_player::{Player, Stamp};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::world::World;
use serde::{Deserialize, Serialize};

use super::Axis;
use super::cards::Cards;
use super::circle::CIRCLE_RADIUS;
use super::grid::{Grid, HEADER_HEIGHT};
use super::signs::SIGN_RADIUS;
use crate::figure::canvas::{Canvas, MARGIN, MIDDLE};
use crate::figure::look::{MARKED, STROKE, STRONG, VEIL};
use crate::figure::{Drawing, FigureOptions, RunView, WIDTH_MIN};
use crate::geometry::{Area, point};

/// The side length of the square that marks a step, in pixels.
const SQUARE_SIZE: f64 = 10.0;
const SQUARE_CORNER_RADIUS: f64 = 2.5;
/// A taller card would leave too little of the diagram in view.
const CARD_HEIGHT_MAX: f64 = 90.0;

/// The steps of a run in the debugger, and which of them is selected.
#[derive(Clone, Copy)]
pub struct StepCursor<'a> {
    /// The steps at which the cursor can stop, in order. A real-time diagram begins shortly before the first of them.
    pub stops: &'a [CursorStop],
    /// The stop that the cursor points at.
    pub selected: CursorStop,
    /// The stop to draw a circle around.
    pub circled: Option<CursorStop>,
    /// The world after the selected stop, which the servers' cards show. If None, no cards are drawn.
    pub world: Option<&'a World>,
}

impl StepCursor<'_> {
    /// Draws the cursor as a line across the diagram up to `far_edge`, fades everything after it, and draws the squares
    /// that show where the cursor can stop.
    pub(super) fn draw(&self, grid: &Grid, canvas: &mut Canvas, far_edge: f64) {
        let along = grid.along(self.selected.stamp());
        canvas.line(STROKE, &[grid.point_at(along, MARGIN), grid.point_at(along, far_edge)]);

        canvas.in_foreground(|canvas| {
            let fade_start = along + CIRCLE_RADIUS;
            if fade_start < grid.now_along {
                let top_left = grid.point_at(fade_start, 0.0);
                let bottom_right = grid.point_at(grid.now_along + MARGIN, far_edge);
                canvas.rounded(VEIL, Area::between(top_left, bottom_right), 0.0);
            }
            for stop in self.stops {
                stop.draw_square(grid, canvas);
            }
        });
    }
}

/// A step at which the cursor can stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CursorStop {
    /// The time of the step.
    pub at: Time,
    /// The number of inputs applied by the end of the step. This orders steps that happen at the same time.
    pub inputs: usize,
    /// The server on whose line the step is marked with a square, if any.
    pub marked: Option<NodeId>,
}

impl CursorStop {
    pub(super) fn stamp(&self) -> Stamp {
        Stamp {
            time: self.at,
            inputs: self.inputs,
        }
    }

    fn draw_square(&self, grid: &Grid, canvas: &mut Canvas) {
        let Some(on_line) = self.marked.and_then(|node| grid.point_on_line(node, self.stamp())) else {
            return;
        };

        // The square goes beside the line, because the step may already have an icon on the line.
        let offset = if grid.runs_down() {
            point(SIGN_RADIUS, -SIGN_RADIUS)
        } else {
            point(0.0, SIGN_RADIUS + 1.0)
        };
        let mut center = on_line + offset;
        // Stay below the names at the top of vertical lines.
        center.y = center.y.max(HEADER_HEIGHT + SQUARE_SIZE / 2.0);

        let square = Area::around(center, SQUARE_SIZE, SQUARE_SIZE);
        canvas.rounded(MARKED, square, SQUARE_CORNER_RADIUS);
        canvas.reserve_area(square);
    }
}

impl Axis {
    /// Returns the position at which the cursor is drawn for a stop.
    pub fn position_of_stop(&self, stop: &CursorStop) -> f64 {
        self.position(stop.stamp())
    }
}

/// Draws the parts of the debugger that stay in view while its diagram scrolls: the nodes' names if time runs down, and
/// the servers' cards if `StepCursor::world` is set.
pub fn draw_margins(player: &Player, options: &FigureOptions<'_>, axis: &Axis) -> Vec<Drawing> {
    let run = RunView::new(player, options);
    let width = options.width.max(WIDTH_MIN);

    let mut margins = Vec::new();
    if axis.runs_down {
        margins.push(draw_names(run, &axis.nodes, width));
    }
    let mut servers = axis.nodes.clone();
    servers.retain(|node| run.config.is_server(*node));
    margins.extend(draw_cards(run, &servers, width));
    margins
}

fn draw_names(run: RunView<'_>, nodes: &[NodeId], width: f64) -> Drawing {
    let mut canvas = Canvas::new(width);
    let pitch = width / nodes.len() as f64;
    for (index, &node) in nodes.iter().enumerate() {
        let at = point((index as f64 + 0.5) * pitch, HEADER_HEIGHT / 2.0);
        canvas.text(STRONG + run.hue_of(node), at, MIDDLE, run.name(node));
    }

    let (root, description) = canvas.finish_as("names", "The names of the lines", HEADER_HEIGHT);
    Drawing {
        root,
        height: HEADER_HEIGHT,
        description,
        axis: None,
    }
}

/// Returns the height that the diagram leaves to the row of cards.
pub(super) fn card_row_height(run: RunView<'_>, servers: &[NodeId], width: f64) -> f64 {
    row_of_cards(run, servers, width).height() + MARGIN
}

fn row_of_cards(run: RunView<'_>, servers: &[NodeId], width: f64) -> Cards {
    let pitch = width / servers.len().max(1) as f64;
    Cards::new(run, servers, point(pitch - MARGIN, CARD_HEIGHT_MAX))
}

fn draw_cards(run: RunView<'_>, servers: &[NodeId], width: f64) -> Option<Drawing> {
    let cards = row_of_cards(run, servers, width);
    if cards.is_empty() {
        return None;
    }
    let height = cards.height() + MARGIN;
    let pitch = width / servers.len() as f64;
    let area_of = |server: NodeId| {
        let index = servers.partition_point(|other| *other < server);
        Area::from_corner(point(index as f64 * pitch, 0.0), pitch, height).shrunk(MARGIN / 2.0)
    };
    let mut canvas = Canvas::new(width);
    cards.draw(&mut canvas, &area_of);

    let (root, description) = canvas.finish_as("cards", "The servers after this step", height);
    Some(Drawing {
        root,
        height,
        description,
        axis: None,
    })
}
