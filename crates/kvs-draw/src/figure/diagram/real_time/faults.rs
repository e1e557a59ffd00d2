//! Shows the faults of a run in real time, as red shading that lasts as long as the fault.
//!
//! A node's fault, such as a crash, shades that node's line. A partition is a thinner stretch of shading, a *wall*,
//! between the lines that it separates. All lengths are in pixels.

use kvs_player::Stamp;
use kvs_sim::Links;

use crate::figure::RunView;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, Spot, text_width};
use crate::figure::diagram::grid::{Grid, HALF_STRIP};
use crate::figure::faults::{FaultSpan, FaultTarget};
use crate::figure::look::{BAD, BAND, BOLD, FAULT};
use crate::geometry::Extent;

const SHADING_LENGTH_MIN: f64 = 4.0;
const WALL_HALF_THICKNESS: f64 = 3.0;
/// A node's shading sticks out beside the colored band on its line, so that both stay visible.
const SHADING_HALF_THICKNESS: f64 = HALF_STRIP + 2.0;
/// A label narrower than this may be used even if it is longer than its fault's shading, or lies across it.
const SHORT_LABEL_WIDTH: f64 = 110.0;

pub(super) struct FaultShading<'a> {
    pub(super) run: RunView<'a>,
    pub(super) grid: &'a Grid,
    pub(super) faults: &'a [FaultSpan<'a>],
}

impl FaultShading<'_> {
    /// Returns a wall that stands between two positions across the axis at a moment.
    pub(super) fn wall_between(&self, one: f64, other: f64, at: Stamp) -> Option<f64> {
        let lasting = self
            .faults
            .iter()
            .filter(|fault| (fault.from..=fault.until).contains(&at));
        let walls = lasting.flat_map(|fault| match fault.target {
            FaultTarget::Links(links) => self.walls(links),
            FaultTarget::Node(_) => Vec::new(),
        });
        walls
            .filter(|wall| (wall - one) * (wall - other) < 0.0)
            .min_by(|a, b| (a - one).abs().total_cmp(&(b - one).abs()))
    }

    /// Returns the positions of a partition's walls across the axis.
    fn walls(&self, links: &Links) -> Vec<f64> {
        let grid = self.grid;
        let cut = links.directions();
        let is_cut = |pair: &&[_]| cut.contains(&(pair[0], pair[1])) || cut.contains(&(pair[1], pair[0]));
        let neighbors = grid.axis.nodes.windows(2).filter(is_cut);
        let mut lines: Vec<f64> = neighbors.filter_map(|pair| grid.across(pair[0])).collect();

        // If the partition only separates nodes whose lines aren't adjacent, take one such pair, and draw a wall just
        // after the first of its lines.
        if lines.is_empty() {
            lines.extend(
                cut.iter()
                    .find_map(|&(from, to)| Some(grid.across(from)?.min(grid.across(to)?))),
            );
        }
        lines.iter().map(|line| line + grid.pitch / 2.0).collect()
    }

    pub(super) fn draw(&self, canvas: &mut Canvas) {
        for fault in self.faults {
            match fault.target {
                FaultTarget::Node(node) => {
                    canvas.describe(&format!("{}: {}", self.run.name(node), fault.description));
                    let line = self.grid.across(node);
                    self.shade(canvas, fault, line.as_slice(), SHADING_HALF_THICKNESS, fault.one_word());
                }
                FaultTarget::Links(links) => {
                    canvas.describe(&fault.description);
                    self.shade(canvas, fault, &self.walls(links), WALL_HALF_THICKNESS, "cut");
                }
            }
        }
    }

    /// Draws a strip at each of these positions across the axis, and labels one with the fault's description, or else
    /// with a `short_label`.
    fn shade(
        &self,
        canvas: &mut Canvas,
        fault: &FaultSpan<'_>,
        strips: &[f64],
        half_thickness: f64,
        short_label: &str,
    ) {
        let grid = self.grid;
        let start = grid.along(fault.from);
        let end = grid.along(fault.until).max(start + SHADING_LENGTH_MIN);
        let along = Extent { start, end };

        let mut spots = Vec::new();
        for &across in strips {
            canvas.rounded(BAND + FAULT + BAD, grid.strip(across, along, half_thickness), MARGIN);
            // A click on the shading goes to the beginning of the fault.
            canvas.set_attribute("data-go", fault.from.time.as_us());
            spots.extend(self.label_spots(across, along));
        }

        let room = if grid.runs_down() { 0.0 } else { along.length() };
        for text in [&fault.description, short_label] {
            let fits = text_width(BOLD, text) < room.max(SHORT_LABEL_WIDTH);
            if fits && canvas.label_on_plate(BOLD + BAD, text, &spots) {
                return;
            }
        }
    }

    fn label_spots(&self, across: f64, along: Extent) -> [Spot; 4] {
        let grid = self.grid;
        let inset = if grid.runs_down() { LINE / 2.0 } else { MARGIN };
        let places = [
            (along.start + inset, START),
            (along.start.midpoint(along.end), MIDDLE),
            (along.end - inset, END),
            (along.start + inset + LINE, START),
        ];
        // A fault that has just begun would have its label below the end of the figure.
        let along_max = if grid.runs_down() {
            grid.label_limit.y - LINE / 2.0
        } else {
            f64::MAX
        };
        places.map(|(along, anchor)| Spot {
            at: grid.point_at(along.min(along_max), across),
            anchor: if grid.runs_down() { MIDDLE } else { anchor },
        })
    }
}
