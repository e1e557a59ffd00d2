//! The diagram in a debugger. It shows the run up to its end, and a cursor points at one step.

use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::world::World;
use serde::{Deserialize, Serialize};

use super::layout::ABOVE;
use super::lines::SIGN;
use super::{Axis, CIRCLE, Diagram, cards};
use crate::figure::canvas::{Canvas, MARGIN, MIDDLE};
use crate::figure::faults::Stamp;
use crate::figure::{Drawing, FigureOptions, Run, WIDTH_MIN};
use crate::geometry::{Area, point};
use crate::player::Player;

/// The side of the square on a marked step.
const SQUARE: f64 = 10.0;

/// A step at which the cursor can stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stop {
    /// Its instant.
    pub at: Time,
    /// The number of inputs up to its end. It orders the steps of one instant.
    pub inputs: usize,
    /// The server on whose line the step gets a square, if any.
    pub marked: Option<NodeId>,
}

impl Stop {
    pub(super) fn stamp(&self) -> Stamp {
        (self.at, self.inputs)
    }
}

/// The steps of a run in a debugger, and the one that is chosen.
#[derive(Clone, Copy)]
pub struct StepCursor<'a> {
    /// All stops, in order. A run in real time is drawn from shortly before the first.
    pub stops: &'a [Stop],
    /// The chosen stop.
    pub chosen: Stop,
    /// The stop that has the circle.
    pub circled: Option<Stop>,
    /// The world after the chosen stop, for the cards. None for no cards.
    pub world: Option<&'a World>,
}

/// Draws the parts of a debugger that stay in view while its diagram scrolls: the figure `names` if time runs
/// downwards, and the figure `cards` if the cursor has a world. `axis` is the diagram's.
pub fn draw_margins(player: &Player, view: &FigureOptions<'_>, axis: &Axis) -> Vec<Drawing> {
    let run = Run { player, view, config: player.config(), world: player.world() };
    let width = view.width.max(WIDTH_MIN);
    let finish = |canvas: Canvas, name: &str, title: &str, height: f64| {
        let (root, description) = canvas.finish_as(name, title, height);
        Drawing { root, height, description, axis: None }
    };
    let mut margins = Vec::new();
    if axis.runs_down {
        let mut canvas = Canvas::new(width);
        let pitch = width / axis.rows.len() as f64;
        for (index, &node) in axis.rows.iter().enumerate() {
            let at = point((index as f64 + 0.5) * pitch, ABOVE / 2.0);
            canvas.text(&format!("strong {}", run.hue_of(node)), at, MIDDLE, run.name(node));
        }
        margins.push(finish(canvas, "names", "The names of the lines", ABOVE));
    }
    if run.for_cards().is_some() {
        let mut canvas = Canvas::new(width);
        let servers: Vec<NodeId> = axis.rows.iter().copied().filter(|node| run.config.is_server(*node)).collect();
        let height = cards::draw_row(run, &mut canvas, &servers, MARGIN / 2.0);
        margins.push(finish(canvas, "cards", "The servers after this step", height));
    }
    margins
}

impl Diagram<'_> {
    /// Draws the cursor up to `far` across the axis, fades what follows it, and marks the steps.
    pub(super) fn cursor(&self, canvas: &mut Canvas, cursor: &StepCursor<'_>, far: f64) {
        let along = self.axis.x(cursor.chosen.stamp());
        canvas.line("stroke", &[self.at(along, MARGIN), self.at(along, far)]);
        canvas.in_foreground(|canvas| {
            if along + CIRCLE < self.now_at {
                let (corner, opposite) = (self.at(along + CIRCLE, 0.0), self.at(self.now_at + MARGIN, far));
                let later = Area { left: corner.x, top: corner.y, right: opposite.x, bottom: opposite.y };
                canvas.rounded("veil", later, 0.0);
            }
            for stop in cursor.stops {
                let Some(on_line) = stop.marked.and_then(|node| self.point_of(node, stop.stamp())) else { continue };
                // The line itself may have a token or a crown there.
                let aside = if self.axis.runs_down { point(SIGN, -SIGN) } else { point(0.0, SIGN + 1.0) };
                let middle = on_line + aside;
                // Lines that run downwards have their names above them.
                let square = Area::around(point(middle.x, middle.y.max(ABOVE + SQUARE / 2.0)), SQUARE, SQUARE);
                canvas.rounded("marked", square, 2.5);
                canvas.reserve_area(square);
            }
        });
    }
}
