//! Divides a run into phases with constant conditions, and sums up each in a heading above the load chart.
//!
//! A new phase begins when a server crashes, restarts or changes its speed, or when the *open traffic* changes: the
//! stream of requests that clients send at a fixed rate, whether or not they get replies. All lengths are in pixels.

use kvs_player::{Cohort, LoadSample, SAMPLE_INTERVAL_US};
use kvs_sim::Input;

use super::{LoadFigure, rounded};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, LINE, MARGIN, MIDDLE, spot};
use crate::figure::look::{BAD, GOOD, Look, MUTED, PLAIN, RULE, STROKE, STRONG};
use crate::figure::{RunView, format_duration};
use crate::geometry::point;

/// The percentage of requests that must be answered for a phase of the run to be shown as healthy. It is below 100
/// because some requests are still in progress when the phase ends.
const HEALTHY_PERCENT: u64 = 85;
/// The minimum number of requests that a phase needs to get a heading, if clients aren't sending at a fixed rate.
const BURST_REQUESTS_MIN: u64 = 100;

const TRAFFIC_LINE_Y: f64 = 10.0;
const SUCCESS_LINE_Y: f64 = TRAFFIC_LINE_Y + LINE;
const LATENCY_LINE_Y: f64 = SUCCESS_LINE_Y + LINE;
/// The distance from the bottom of the chart to the labels of the time axis.
const TIME_LABEL_OFFSET: f64 = 10.0;
/// The width that a phase must exceed for its heading to say "requests a second" instead of "/s".
const LONG_RATE_WIDTH: f64 = 150.0;
/// The width that a phase must exceed for its heading to show the latency, and to say "answered" instead of "ok".
const DETAILS_WIDTH: f64 = 100.0;

pub(super) struct LoadPhase<'a> {
    /// The samples taken during this phase, at least two. The last one is also the first of the next phase.
    pub(super) samples: &'a [LoadSample],
    pub(super) first: &'a LoadSample,
    pub(super) last: &'a LoadSample,
    traffic: Option<PhaseTraffic>,
    /// The requests that were made during this phase, whenever their replies came.
    requests: Cohort,
}

#[derive(Clone, Copy)]
struct PhaseTraffic {
    /// Requests per second.
    rate: u32,
    /// The percentage of requests that go to a single, popular key.
    popular_percent: u32,
}

/// Returns the phases that these samples cover, oldest first. `samples` must not be empty.
pub(super) fn split_into_phases<'a>(run: RunView<'_>, samples: &'a [LoadSample]) -> Vec<LoadPhase<'a>> {
    let mut phases = Vec::new();
    let mut add_phase = |samples: &'a [LoadSample], traffic| {
        if let [first, .., last] = samples {
            phases.push(LoadPhase {
                samples,
                first,
                last,
                traffic,
                requests: run.player.cohort_between(first, last),
            });
        }
    };

    let mut start = 0;
    let mut traffic = None;
    for (at, input) in run.player.past_inputs() {
        if matches!(
            input,
            Input::OpenTraffic(_) | Input::Slow { .. } | Input::Crash(_) | Input::Restart(_)
        ) {
            // End the phase at the sample that is nearest to the input.
            let earliest_us = at.time.as_us().saturating_sub(SAMPLE_INTERVAL_US / 2);
            let nearest = samples.partition_point(|sample| sample.time.as_us() < earliest_us);
            let end = nearest.clamp(start, samples.len() - 1);
            add_phase(&samples[start..=end], traffic);
            start = end;
        }
        if let Input::OpenTraffic(open) = input {
            traffic = open.as_ref().map(|open| PhaseTraffic {
                rate: open.rate,
                popular_percent: open.popular_percent,
            });
        }
    }
    add_phase(&samples[start..], traffic);
    phases
}

impl LoadPhase<'_> {
    pub(super) fn has_popular_key(&self) -> bool {
        self.traffic.is_some_and(|traffic| traffic.popular_percent > 0)
    }

    /// Draws a line where the phase begins, the time at which it ends, and its heading.
    pub(super) fn draw(&self, canvas: &mut Canvas, figure: &LoadFigure<'_>) {
        let left = figure.x_of(self.first.time);
        let right = figure.x_of(self.last.time);
        canvas.line(STROKE + RULE, &[point(left, MARGIN), point(left, figure.chart_bottom)]);
        canvas.line(
            STROKE + RULE,
            &[point(left, figure.rows_top), point(left, figure.rows_bottom())],
        );

        let below_chart = spot(right, figure.chart_bottom + TIME_LABEL_OFFSET, MIDDLE);
        canvas.label(MUTED, &format_duration(self.last.time.as_us()), &[below_chart]);

        let center_x = (left + right) / 2.0;
        match self.traffic {
            Some(traffic) => self.draw_traffic_heading(canvas, traffic, center_x, right - left),
            None => self.draw_burst_heading(canvas, center_x),
        }
    }

    fn draw_traffic_heading(&self, canvas: &mut Canvas, traffic: PhaseTraffic, x: f64, width: f64) {
        let PhaseTraffic { rate, popular_percent } = traffic;
        let first_line = [spot(x, TRAFFIC_LINE_Y, MIDDLE)];
        if popular_percent > 0 {
            canvas.label(
                STRONG + Hue::Hue0,
                &format!("{rate}/s, {popular_percent}% for one key"),
                &first_line,
            );
        } else if width > LONG_RATE_WIDTH {
            canvas.label(STRONG + Hue::Hue0, &format!("{rate} requests a second"), &first_line);
        } else {
            canvas.label(Look::from(Hue::Hue0), &format!("{rate}/s"), &first_line);
        }

        let Cohort { called, answered, .. } = self.requests;
        if called == 0 {
            return;
        }
        let has_details = width > DETAILS_WIDTH;
        let percent = rounded(100.0 * answered as f64 / called as f64) as u64;
        let look = if percent >= HEALTHY_PERCENT { GOOD } else { STRONG + BAD };
        let word = if has_details { "of them answered" } else { "ok" };
        canvas.label(look, &format!("{percent}% {word}"), &[spot(x, SUCCESS_LINE_Y, MIDDLE)]);

        if has_details && let Some(latency_us) = self.requests.mean_latency_us() {
            canvas.label(
                PLAIN,
                &format!("replies take {}", format_duration(latency_us)),
                &[spot(x, LATENCY_LINE_Y, MIDDLE)],
            );
        }
    }

    /// Draws the heading for a phase in which clients don't send at a fixed rate. It shows counts instead of a rate,
    /// because the requests may all come in a single burst.
    fn draw_burst_heading(&self, canvas: &mut Canvas, x: f64) {
        let Cohort { called, answered, .. } = self.requests;
        if called < BURST_REQUESTS_MIN {
            return;
        }
        let look = if 100 * answered >= HEALTHY_PERCENT * called {
            STRONG + GOOD
        } else {
            STRONG + BAD
        };
        canvas.label(
            look,
            &format!("{answered} of {called} answered"),
            &[spot(x, SUCCESS_LINE_Y, MIDDLE)],
        );
    }
}
