//! The lanes figure, which shows transactions side by side, with a lane for each client.
//!
//! A transaction is a band on its client's lane, with a labeled dot for each of its [`steps`]. Next to the lanes, the
//! [`keys`] have strips that show their values and locks. If the run has an anomaly, red arrows show the
//! [`dependencies`] that cause it.
//!
//! Time runs to the right, or down in a narrow figure. So [`axis`] computes positions *along* the time axis, and
//! [`layout`] computes positions *across* it. All lengths are in pixels.

mod axis;
mod dependencies;
mod keys;
mod layout;
mod steps;

use kvs_explain::anomaly::Contradiction;
use kvs_process::process::NodeId;
use kvs_sim::check::Anomaly;

use self::axis::DOT_RADIUS;
use self::dependencies::{StepDependency, StepRelation, find_dependencies};
use self::keys::STRIP_GAP;
use self::layout::{LaneLayout, NAMES_Y, recorded_calls};
use self::steps::{LaneStep, LaneStepKind, StepLabel, latest_steps};
use super::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, spot};
use super::faults::{FaultSpan, FaultTarget, recent_faults};
use super::{RunView, Tone};
use crate::figure::look::{BAD, BAND, DASHED, FAULT, OUTLINE, RULE, SOLID, STROKE, STRONG, THICK};
use crate::geometry::{Extent, Point, point};

const BAND_THICKNESS: f64 = 18.0;
/// How far a transaction's band extends past its first and last step.
const BAND_OVERHANG: f64 = 9.0;
const CUT_OFF_THICKNESS: f64 = 8.0;

/// How far a client's name reaches across its vertical lane, toward the other lane.
const NAME_OVERHANG: f64 = 8.0;
/// The gap between a client's name and the label of its fault.
const FAULT_LABEL_GAP: f64 = 3.0;
/// The distance from a vertical lane to the labels of its steps.
const LABEL_OFFSET_X: f64 = 12.0;
/// The distance from a horizontal lane to the nearer line of a step's label.
const LABEL_OFFSET_Y: f64 = 20.0;

/// The distance between an arrowhead and the center of the dot that it points at.
const ARROW_GAP: f64 = 8.0;
const ARROW_LABEL_OFFSET: f64 = 12.0;
/// The places to try for an arrow's label, as fractions of the arrow's length.
const ARROW_LABEL_FRACTIONS: [f64; 3] = [0.3, 0.5, 0.7];

/// The space left free before the first step if a client's clock is behind. Such a client reads as of a moment in the
/// past, and the dot for that moment may lie before all steps.
const OLD_SNAPSHOT_ROOM: f64 = 70.0;
/// When a client with a slow clock misses a write, the dot for the snapshot that it read is drawn this far before that
/// write.
const SNAPSHOT_TO_WRITE_GAP: f64 = OLD_SNAPSHOT_ROOM * 0.45;
/// The minimum distance from the start of a client's lane to the dot that shows a snapshot in the past.
const SNAPSHOT_MARGIN: f64 = 6.0;
const SNAPSHOT_ARROW_GAP: f64 = 7.0;
const SNAPSHOT_LABEL_OFFSET: f64 = 16.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let steps = latest_steps(run);
    if steps.is_empty() && recorded_calls(run).next().is_none() {
        return canvas.placeholder("No transaction has begun yet.");
    }

    let faults = recent_faults(run);
    let is_any_clock_behind = run.config.client_ids().any(|client| is_clock_behind(&faults, client));
    let start_padding = if is_any_clock_behind { OLD_SNAPSHOT_ROOM } else { 0.0 };
    let layout = LaneLayout::new(run, canvas, &steps, start_padding);
    let dependencies = find_dependencies(&steps);
    let figure = LanesFigure {
        run,
        steps,
        dependencies,
        faults,
        layout,
    };

    figure.draw_lanes(canvas);
    figure.draw_steps(canvas);
    figure.label_faults(canvas);
    figure.draw_dependencies(canvas);
    figure.draw_keys(canvas);

    let height = figure.layout.height();
    match run.player.anomaly() {
        Some(anomaly) if figure.layout.shows_anomaly => canvas.note(BAD + STRONG, height, &verdict(run, anomaly)),
        _ => height,
    }
}

struct LanesFigure<'a> {
    run: RunView<'a>,
    steps: Vec<LaneStep<'a>>,
    dependencies: Vec<StepDependency>,
    faults: Vec<FaultSpan<'a>>,
    layout: LaneLayout<'a>,
}

/// The side of its lane on which a step is labeled.
#[derive(Clone, Copy)]
enum LabelSide {
    Left,
    Right,
    Above,
    Below,
}

impl LanesFigure<'_> {
    /// Draws each client's name and line.
    fn draw_lanes(&self, canvas: &mut Canvas) {
        let axis = &self.layout.axis;
        for &client in &self.layout.clients {
            let Some(lane) = self.layout.lane(client) else { continue };
            let name_spot = if !axis.runs_down {
                spot(MARGIN, lane, START)
            } else if self.layout.has_first_lane(client) {
                spot(lane + NAME_OVERHANG, NAMES_Y, END)
            } else {
                spot(lane - NAME_OVERHANG, NAMES_Y, START)
            };
            let look = STRONG + self.run.hue_of(client);
            canvas.text(look, name_spot.at, name_spot.anchor, self.run.name(client));
            canvas.line(
                STROKE + RULE,
                &[
                    axis.point_at(axis.extent.start, lane),
                    axis.point_at(axis.extent.end, lane),
                ],
            );
        }
    }

    fn draw_steps(&self, canvas: &mut Canvas) {
        let axis = &self.layout.axis;
        for (index, step) in self.steps.iter().enumerate() {
            let Some(along) = axis.position(index) else { continue };
            let Some(lane) = self.layout.lane(step.client) else {
                continue;
            };
            let hue = self.run.hue_of(step.client);

            let earlier = &self.steps[axis.first_shown..index];
            let starts_band = earlier.iter().all(|other| other.transaction != step.transaction);
            if starts_band {
                let band = Extent {
                    start: along - BAND_OVERHANG,
                    end: self.band_end(index),
                };
                axis.draw_strip(canvas, BAND + hue, band, lane, BAND_THICKNESS);
            }

            let center = axis.point_at(along, lane);
            if step.kind == LaneStepKind::CutOff {
                let rest_of_lane = Extent {
                    start: along,
                    ..axis.extent
                };
                axis.draw_strip(canvas, BAND + FAULT + BAD, rest_of_lane, lane, CUT_OFF_THICKNESS);
                canvas.cross(center);
                self.label_step(canvas, index, center);
            } else if step.has_label() {
                let fill = if step.label.tone == Tone::Muted { OUTLINE } else { SOLID };
                canvas.dot(fill + hue, center, DOT_RADIUS);
                self.label_step(canvas, index, center);
            }
        }
    }

    /// Returns the position at which a transaction's colored band ends, given the index of its first visible step. If
    /// the transaction is still open, that is the end of the axis.
    fn band_end(&self, first: usize) -> f64 {
        let axis = &self.layout.axis;
        let transaction = self.steps[first].transaction;
        self.steps[first..]
            .iter()
            .position(|step| step.transaction == transaction && (step.is_end() || step.kind == LaneStepKind::CutOff))
            .and_then(|offset| axis.position(first + offset))
            .map_or(axis.extent.end, |last| last + BAND_OVERHANG)
    }

    fn label_step(&self, canvas: &mut Canvas, index: usize, Point { x, y }: Point) {
        let step = &self.steps[index];
        let StepLabel { action, value, tone } = &step.label;
        // The action goes on the first line, and the value, if there is one, on a second line below it.
        let second_line_height = if value.is_empty() { 0.0 } else { LINE };
        let first_line = match self.label_side(index) {
            LabelSide::Left => spot(x - LABEL_OFFSET_X, y - second_line_height / 2.0, END),
            LabelSide::Right => spot(x + LABEL_OFFSET_X, y - second_line_height / 2.0, START),
            LabelSide::Above => spot(x, y - LABEL_OFFSET_Y - second_line_height, MIDDLE),
            LabelSide::Below => spot(x, y + LABEL_OFFSET_Y, MIDDLE),
        };
        canvas.text(Tone::Normal.look(), first_line.at, first_line.anchor, action);

        let misses_write = self
            .dependencies
            .iter()
            .any(|dependency| dependency.from == index && dependency.relation == StepRelation::Misses);
        let value_tone = if misses_write {
            Tone::Bad
        } else if *tone == Tone::Muted {
            Tone::Normal
        } else {
            *tone
        };
        canvas.text(
            STRONG + value_tone.look(),
            first_line.at + point(0.0, LINE),
            first_line.anchor,
            value,
        );
        canvas.describe(format!("{}: {action} {value}", self.run.name(step.client)).trim_end());
    }

    /// Chooses the side for the label of the step with this index.
    ///
    /// The first and the last lane are labeled on their outer sides, where no arrow between lanes crosses the labels.
    /// If labels alternate, every second label goes on the opposite side.
    fn label_side(&self, index: usize) -> LabelSide {
        let axis = &self.layout.axis;
        let client = self.steps[index].client;
        let is_first_lane = self.layout.has_first_lane(client);
        if axis.runs_down {
            return if is_first_lane {
                LabelSide::Left
            } else {
                LabelSide::Right
            };
        }

        let is_lowest_of_several = !is_first_lane && self.layout.clients.last() == Some(&client);
        let (usual, opposite) = if is_lowest_of_several {
            (LabelSide::Below, LabelSide::Above)
        } else {
            (LabelSide::Above, LabelSide::Below)
        };
        let earlier = &self.steps[axis.first_shown..index];
        let earlier_labels = earlier
            .iter()
            .filter(|step| step.client == client && step.has_label())
            .count();
        if axis.alternates_labels && earlier_labels % 2 == 1 {
            opposite
        } else {
            usual
        }
    }

    /// Writes each client's latest fault, such as a wrong clock, next to its name.
    fn label_faults(&self, canvas: &mut Canvas) {
        for &client in &self.layout.clients {
            let Some(fault) = latest_fault(&self.faults, client) else {
                continue;
            };
            let Some(lane) = self.layout.lane(client) else { continue };
            let below_name = if self.layout.axis.runs_down {
                spot(lane, NAMES_Y + LINE, MIDDLE)
            } else {
                spot(MARGIN, lane + LINE + FAULT_LABEL_GAP, START)
            };
            let above_name = spot(MARGIN, below_name.at.y - 2.0 * LINE - 2.0 * FAULT_LABEL_GAP, START);
            canvas.label(STRONG + BAD, &fault.description, &[below_name, above_name]);
        }
    }

    fn draw_dependencies(&self, canvas: &mut Canvas) {
        // Register all arrows before placing any label, so that each label avoids all of them.
        for ends in self
            .dependencies
            .iter()
            .filter_map(|dependency| self.arrow_ends(dependency))
        {
            canvas.avoid(&ends);
        }

        for dependency in &self.dependencies {
            let Some([from, to]) = self.arrow_ends(dependency) else {
                continue;
            };
            canvas.arrow(THICK + BAD, from, to, ARROW_GAP);

            let client = self.steps[dependency.from].client;
            let misses_earlier_write = dependency.relation == StepRelation::Misses && dependency.to < dependency.from;
            if misses_earlier_write && is_clock_behind(&self.faults, client) {
                self.draw_past_snapshot(canvas, client, from, dependency.to);
            }

            let spots = ARROW_LABEL_FRACTIONS.map(|fraction| {
                let Point { x, y } = from.towards(to, fraction);
                if self.layout.axis.runs_down {
                    [
                        spot(x, y + ARROW_LABEL_OFFSET, MIDDLE),
                        spot(x, y - ARROW_LABEL_OFFSET, MIDDLE),
                    ]
                } else {
                    [
                        spot(x - ARROW_LABEL_OFFSET, y, END),
                        spot(x + ARROW_LABEL_OFFSET, y, START),
                    ]
                }
            });
            canvas.label(BAD, dependency.relation.label(), spots.as_flattened());
        }
    }

    /// Returns the centers of the two steps of a dependency, or None unless both are shown.
    fn arrow_ends(&self, dependency: &StepDependency) -> Option<[Point; 2]> {
        Some([self.step_center(dependency.from)?, self.step_center(dependency.to)?])
    }

    fn step_center(&self, index: usize) -> Option<Point> {
        let along = self.layout.axis.position(index)?;
        let lane = self.layout.lane(self.steps[index].client)?;
        Some(self.layout.axis.point_at(along, lane))
    }

    /// Shows why a client whose clock is behind misses a write. One arrow leads from the read back in time to the
    /// moment of its snapshot, which is before the write. A second arrow leads from there to the value that the key had
    /// then.
    fn draw_past_snapshot(&self, canvas: &mut Canvas, client: NodeId, read: Point, missed_write: usize) {
        let axis = &self.layout.axis;
        let Some(write_along) = axis.position(missed_write) else {
            return;
        };
        let Some(lane) = self.layout.lane(client) else { return };
        let along = (write_along - SNAPSHOT_TO_WRITE_GAP).max(axis.extent.start + SNAPSHOT_MARGIN);
        let snapshot = axis.point_at(along, lane);

        let write = self.steps[missed_write].kind;
        // Not every key has a strip. For one that doesn't, the arrow ends where the strips begin.
        let key_index = self
            .layout
            .keys
            .iter()
            .position(|key| write == LaneStepKind::Write(key))
            .unwrap_or(0);
        let strip_edge = self.layout.key_start(key_index) + STRIP_GAP / 2.0;

        canvas.arrow(DASHED + THICK + BAD, read, snapshot, SNAPSHOT_ARROW_GAP);
        canvas.arrow(DASHED + BAD, snapshot, axis.point_at(along, strip_edge), 0.0);
        canvas.dot(OUTLINE + THICK + BAD, snapshot, DOT_RADIUS);
        canvas.label(
            STRONG + BAD,
            "reads as of here",
            &[spot(snapshot.x, snapshot.y - SNAPSHOT_LABEL_OFFSET, MIDDLE)],
        );
    }
}

fn latest_fault<'a>(newest_first: &'a [FaultSpan<'a>], client: NodeId) -> Option<&'a FaultSpan<'a>> {
    newest_first
        .iter()
        .find(|fault| matches!(fault.target, FaultTarget::Node(node) if node == client))
}

fn is_clock_behind(faults: &[FaultSpan<'_>], client: NodeId) -> bool {
    latest_fault(faults, client).is_some_and(FaultSpan::is_clock_behind)
}

/// Returns the sentence below the figure, which says that the transactions aren't isolated. It names the kind of
/// anomaly rather than the isolation level that was violated, because the store may never have claimed that level.
fn verdict(run: RunView<'_>, anomaly: &Anomaly) -> String {
    let contradiction = run
        .player
        .checked_run()
        .map(|whole| Contradiction::find(&whole, anomaly));
    let Some(Contradiction::NotIsolated { phenomenon, .. }) = contradiction else {
        return "Not isolated".into();
    };
    format!("Not isolated: {}", phenomenon.name())
}
