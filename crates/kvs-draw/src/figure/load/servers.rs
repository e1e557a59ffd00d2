//! Draws a server's row in the load figure. All lengths are in pixels.
//!
//! The row plots the length of the server's queue over time. Red bands mark the server's faults, and a thick baseline
//! marks when it was leader. For each phase of the run, a label says how busy the server was.

use kvs_player::{LoadSample, ServerLoad, queue_length};
use kvs_process::model::Key;
use kvs_process::process::NodeId;

use super::phases::LoadPhase;
use super::{LEGEND_GAP, LoadFigure, busy_percent, fill_below};
use crate::colors::QUEUE_HUE;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, spot, text_width};
use crate::figure::faults::{FaultSpan, FaultTarget};
use crate::figure::look::{AREA, BAD, BAND, Look, PLAIN, RULE, STROKE, STRONG, THICK};
use crate::geometry::{Point, point};

/// Queues up to this length are not worth a label.
const SHORT_QUEUE_MAX: usize = 2;
/// The full height of a row stands for at least this many waiting messages.
const QUEUE_SCALE_MIN: usize = 5;
/// A server that is busier than this is saturated, and gets a bold label.
const SATURATED_PERCENT: usize = 98;
/// The key that generated traffic favors, if it favors one.
const POPULAR_KEY: &str = "k1";

/// The distance from the bottom of a row up to its baseline, which stands for a queue length of zero.
const BASELINE_RISE: f64 = 2.0;
// How far above a row's baseline these labels are drawn.
const LOW_LABEL_RISE: f64 = 8.0;
const LEADER_LABEL_RISE: f64 = 9.0;
// How far below the top of a row these items are drawn.
const FAULT_BAND_DROP: f64 = 3.0;
const FAULT_LABEL_DROP: f64 = 11.0;
const HIGH_LABEL_DROP: f64 = 10.0;
/// How much wider a label may be than the stretch of the time axis that it describes.
const LABEL_OVERHANG: f64 = 60.0;

pub(super) struct QueueRow<'a> {
    figure: &'a LoadFigure<'a>,
    node: NodeId,
    /// The y coordinate that stands for a queue length of zero.
    baseline: f64,
    height: f64,
}

impl<'a> QueueRow<'a> {
    pub(super) fn new(figure: &'a LoadFigure<'a>, index: usize) -> Self {
        let bottom = figure.rows_top + figure.row_height * (index as f64 + 1.0);
        Self {
            figure,
            node: figure.servers[index],
            baseline: bottom - BASELINE_RISE,
            height: figure.row_height,
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas, faults: &[FaultSpan<'_>]) {
        let name = self.figure.run.name(self.node);
        canvas.text(STRONG, point(MARGIN, self.middle()), START, name);
        if self.height > 3.0 * LINE {
            canvas.text(
                Look::from(QUEUE_HUE),
                point(MARGIN, self.middle() + LINE),
                START,
                "queue",
            );
        }
        canvas.line(
            STROKE + RULE,
            &[
                point(self.figure.left, self.baseline),
                point(self.figure.right, self.baseline),
            ],
        );

        for fault in faults {
            if matches!(fault.target, FaultTarget::Node(node) if node == self.node) {
                self.draw_fault(canvas, fault);
            }
        }

        // Use the live length instead of the last sample, so that the number agrees with the picture of the cluster.
        let waiting = queue_length(self.figure.run.world, self.node);
        self.draw_queue(canvas, waiting);
        self.label_queue(canvas, waiting);
        self.draw_leadership(canvas);
        for phase in self.figure.phases.iter().rev() {
            self.label_phase(canvas, phase);
        }

        // A server that times its work with timers of its own is never busy for the simulator.
        canvas.describe(&match busy_percent(self.figure.recent_samples(), self.node) {
            0 => format!("{waiting} messages wait at {name}"),
            busy => format!("{name} is busy {busy}% of the time, and {waiting} messages wait"),
        });
    }

    fn draw_fault(&self, canvas: &mut Canvas, fault: &FaultSpan<'_>) {
        let left = self.figure.x_of(fault.from.time);
        let width = self.figure.x_of(fault.until.time) - left;
        canvas.rect(
            BAND + BAD,
            point(left, self.top() + FAULT_BAND_DROP),
            point(width, self.height - FAULT_BAND_DROP),
        );

        let fits = text_width(STRONG, &fault.description) < width;
        let text = if fits { &fault.description } else { fault.one_word() };
        canvas.label(
            STRONG + BAD,
            text,
            &[spot(left + MARGIN, self.top() + FAULT_LABEL_DROP, START)],
        );
    }

    /// Draws the curve, which ends at the current length, `waiting`, like its label.
    fn draw_queue(&self, canvas: &mut Canvas, waiting: usize) {
        let LoadFigure { samples, last, .. } = *self.figure;
        let full_scale = self.figure.longest_queue.max(QUEUE_SCALE_MIN) as f64;
        let point_of = |time, queue: usize| {
            let rise = (self.height - MARGIN) * queue as f64 / full_scale;
            point(self.figure.x_of(time), self.baseline - rise)
        };
        let mut curve: Vec<Point> = samples[..samples.len() - 1]
            .iter()
            .map(|sample| point_of(sample.time, self.load(sample).queue))
            .collect();
        curve.push(point_of(last.time, waiting));
        fill_below(canvas, AREA + QUEUE_HUE, &curve, self.baseline);
    }

    fn label_queue(&self, canvas: &mut Canvas, waiting: usize) {
        let LoadFigure {
            samples,
            last,
            longest_queue,
            ..
        } = *self.figure;
        let peak_sample = samples
            .iter()
            .max_by_key(|sample| self.load(sample).queue)
            .unwrap_or(last);
        let peak = self.load(peak_sample).queue;
        if peak <= SHORT_QUEUE_MAX {
            return;
        }

        let right = self.figure.x_of(last.time);
        let y = self.baseline - LOW_LABEL_RISE;
        let at_end = if canvas.is_narrow() {
            spot(right, y, END)
        } else {
            spot(right + LEGEND_GAP, y, START)
        };
        canvas.label(Look::from(QUEUE_HUE) + STRONG, &format!("queue: {waiting}"), &[at_end]);

        // The rows have no vertical axis, so label the highest peak to give a scale. Skip this if the queue's current
        // length, which is already labeled, is at least half the peak, or if `label_phase` will describe the queue.
        let has_phase_labels = self.load(last).busy_time.as_us() > 0;
        if peak == longest_queue && peak > 2 * waiting && !has_phase_labels {
            let x = self.figure.x_of(peak_sample.time);
            let spots = [spot(x, self.middle(), MIDDLE), spot(x, self.middle(), END)];
            canvas.label(STRONG, &format!("peak: {peak}"), &spots);
        }
    }

    fn draw_leadership(&self, canvas: &mut Canvas) {
        let is_leader = |sample: &LoadSample| self.load(sample).is_leader;
        for period in self
            .figure
            .samples
            .chunk_by(|one, next| is_leader(one) == is_leader(next))
        {
            if is_leader(&period[0]) {
                let left = self.figure.x_of(period[0].time);
                let right = self.figure.x_of(period[period.len() - 1].time);
                canvas.line(
                    STROKE + THICK,
                    &[point(left, self.baseline), point(right, self.baseline)],
                );
                canvas.label(
                    PLAIN,
                    "★ leader",
                    &[spot(left, self.baseline - LEADER_LABEL_RISE, START)],
                );
            }
        }
    }

    fn label_phase(&self, canvas: &mut Canvas, phase: &LoadPhase<'_>) {
        let busy = busy_percent(phase.samples, self.node);
        if busy == 0 {
            return;
        }

        let mut facts = vec![format!("{busy}% busy")];
        if phase.has_popular_key() && self.owns_popular_key() {
            facts.push("has the popular key".into());
        }
        let peak = phase
            .samples
            .iter()
            .map(|sample| self.load(sample).queue)
            .max()
            .unwrap_or(0);
        if peak > self.load(phase.last).queue.max(SHORT_QUEUE_MAX) {
            facts.push(format!("queue up to {peak}"));
        }

        let left = self.figure.x_of(phase.first.time);
        let right = self.figure.x_of(phase.last.time);
        let room = right - left + LABEL_OVERHANG;
        let x = (left + right) / 2.0;
        let spots = [
            spot(x, self.middle(), MIDDLE),
            spot(x, self.baseline - LOW_LABEL_RISE, MIDDLE),
            spot(x, self.top() + HIGH_LABEL_DROP, MIDDLE),
        ];

        // Drop facts from the end until the label fits.
        let look = if busy > SATURATED_PERCENT { STRONG } else { PLAIN };
        while !facts.is_empty() {
            let text = facts.join(", ");
            let is_placed = text_width(look, &text) < room && canvas.label_on_plate(look, &text, &spots);
            if is_placed {
                break;
            }
            facts.pop();
        }
    }

    fn owns_popular_key(&self) -> bool {
        let config = self.figure.run.config;
        config.sharding.is_some()
            && Key::new(POPULAR_KEY).is_ok_and(|key| config.initial_shard_map().owns(self.node, &key))
    }

    fn load(&self, sample: &LoadSample) -> ServerLoad {
        sample.servers[self.node.index()]
    }

    fn top(&self) -> f64 {
        self.baseline - self.height
    }

    fn middle(&self) -> f64 {
        self.baseline - self.height / 2.0
    }
}
