//! Extends [`Diagram`] to show the faults of a run in real time, as red shading that lasts as long as the fault.
//!
//! A node's fault, such as a crash, shades that node's line. A partition is a thinner stretch of shading, a *wall*,
//! between the lines that it separates. All lengths are in pixels.

use kvs_player::Stamp;
use kvs_process::process::NodeId;

use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, text_width};
use crate::figure::diagram::Diagram;
use crate::figure::faults::{FaultSpan, FaultTarget};
use crate::figure::labels::{Spot, spot};
use crate::figure::look::{BAD, BAND, FAULT, PAPER, PLAIN};
use crate::geometry::{Area, Extent};

const SHADING_LENGTH_MIN: f64 = 4.0;
const WALL_HALF_THICKNESS: f64 = 4.0;
/// Half the thickness of the patch that hides a node's line during a fault.
const PATCH_HALF_THICKNESS: f64 = 2.0;
/// How far a fault's shading sticks out above and below the colored band on a server's line, so both stay visible.
const SHADING_OVERHANG: f64 = 2.0;
/// A label narrower than this may be used even if it is wider than its fault's shading.
const SHORT_LABEL_WIDTH: f64 = 90.0;

impl Diagram<'_> {
    /// Returns the faults that are in effect at a moment.
    pub(super) fn faults_at(&self, at: Stamp) -> impl Iterator<Item = &FaultSpan<'_>> {
        self.faults
            .iter()
            .filter(move |fault| (fault.from..=fault.until).contains(&at))
    }

    /// Returns the y coordinates of a partition's *walls*, the shaded strips between the lines that it separates.
    /// Returns an empty list for any other fault.
    pub(super) fn walls(&self, fault: &FaultSpan<'_>) -> Vec<f64> {
        let FaultTarget::Links(links) = fault.target else {
            return Vec::new();
        };
        let cut = links.directions();

        let mut walls = Vec::new();
        for (&upper, &lower) in self.nodes.iter().zip(self.nodes.iter().skip(1)) {
            let is_cut = cut.contains(&(upper, lower)) || cut.contains(&(lower, upper));
            if is_cut && let Some(y) = self.across(upper) {
                walls.push(y + self.pitch / 2.0);
            }
        }

        // If the partition only separates nodes whose lines aren't adjacent, take one such pair and draw a wall just
        // below the upper node's line.
        if walls.is_empty()
            && let Some(y) = cut
                .iter()
                .find_map(|&(from, to)| Some(self.across(from)?.min(self.across(to)?)))
        {
            walls.push(y + self.pitch / 2.0);
        }
        walls
    }

    pub(super) fn draw_fault(&self, canvas: &mut Canvas, fault: &FaultSpan<'_>) {
        let start = self.axis.position(fault.from);
        let end = self.axis.position(fault.until).max(start + SHADING_LENGTH_MIN);
        match fault.target {
            FaultTarget::Node(node) => self.draw_node_fault(canvas, fault, node, Extent { start, end }),
            FaultTarget::Links(_) => self.draw_partition(canvas, fault, Extent { start, end }),
        }
    }

    fn draw_node_fault(&self, canvas: &mut Canvas, fault: &FaultSpan<'_>, node: NodeId, extent: Extent) {
        canvas.describe(&format!("{}: {}", self.run.name(node), fault.description));
        let Some(y) = self.across(node) else { return };
        let Extent {
            start: left,
            end: right,
        } = extent;

        let patch = Area {
            left,
            right,
            top: y - PATCH_HALF_THICKNESS,
            bottom: y + PATCH_HALF_THICKNESS,
        };
        canvas.rounded(PAPER, patch, 0.0);
        draw_shading(
            canvas,
            fault,
            Area {
                left,
                right,
                ..self.strip(y, left, right).shrunk(-SHADING_OVERHANG)
            },
        );

        let spots = [
            spot(left + MARGIN, y, START),
            spot(right - MARGIN, y, END),
            spot(left, y + LINE, START),
        ];
        label_fault(canvas, &[&fault.description, fault.first_word()], extent, &spots);
    }

    fn draw_partition(&self, canvas: &mut Canvas, fault: &FaultSpan<'_>, extent: Extent) {
        canvas.describe(&fault.description);
        let Extent {
            start: left,
            end: right,
        } = extent;
        let center = f64::midpoint(left, right);

        let mut spots = Vec::new();
        for y in self.walls(fault) {
            let wall = Area {
                left,
                right,
                top: y - WALL_HALF_THICKNESS,
                bottom: y + WALL_HALF_THICKNESS,
            };
            draw_shading(canvas, fault, wall);
            spots.extend([
                spot(right - MARGIN, y, END),
                spot(center, y, MIDDLE),
                spot(left + MARGIN, y, START),
            ]);
        }
        label_fault(canvas, &[&fault.description, "partition"], extent, &spots);
    }
}

fn draw_shading(canvas: &mut Canvas, fault: &FaultSpan<'_>, area: Area) {
    canvas.rounded(BAND + FAULT + BAD, area, area.height() / 4.0);
    // A click on the shading goes to the beginning of the fault.
    canvas.set_attribute("data-go", fault.from.time.as_us());
}

/// Labels a fault with the first of these texts that fits.
fn label_fault(canvas: &mut Canvas, texts: &[&str], shading: Extent, spots: &[Spot]) {
    let room = shading.length().max(SHORT_LABEL_WIDTH);
    for text in texts.iter().filter(|text| text_width(PLAIN, text) < room) {
        if canvas.label(BAD, text, spots) {
            return;
        }
    }
}
