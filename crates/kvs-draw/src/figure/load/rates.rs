//! The chart of requests per second. All lengths are in pixels.
//!
//! New requests form an area, with the retries stacked on top. A green curve shows the requests that were answered in
//! time, and a dashed line shows how many the servers can handle, if that is known.

use kvs_player::LoadSample;
use kvs_process::store::ClusterConfig;

use super::{
    HEADINGS_HEIGHT, LEGEND_GAP, LoadFigure, SAMPLES_SPANNING_SECOND, US_PER_SECOND, fill_below, rate, rounded,
};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, Spot, spot};
use crate::figure::look::{AREA, DASHED, GOOD, Look, MUTED, PLAIN, STROKE, THICK};
use crate::geometry::{Point, point};

/// The vertical axis reaches at least this many requests per second.
const AXIS_RATE_MIN: u64 = 10;
/// Controls how the top of the vertical axis is rounded. The top is a power of ten times an integer no greater than
/// this, such as 24 × 10 or 5 × 100.
const AXIS_MULTIPLE_MAX: f64 = 30.0;
/// The gap between the headings and the top of the chart.
const TOP_GAP: f64 = 6.0;
const AXIS_LABEL_GAP: f64 = 5.0;
/// The distance from the bottom of the chart to the legend below it, on a phone.
const NARROW_LEGEND_OFFSET: f64 = 26.0;
/// The position of the legend's middle entry on a phone, as a fraction of the chart's width.
const NARROW_LEGEND_MIDDLE: f64 = 0.42;
const CAPACITY_LABEL_RISE: f64 = 8.0;

/// The data of the chart. Each list of rates has one value per sample, in requests per second.
pub(super) struct RateChart<'a> {
    figure: &'a LoadFigure<'a>,
    called: Vec<f64>,
    /// New requests and retries together.
    sent: Vec<f64>,
    answered: Vec<f64>,
    capacity: Option<u64>,
    /// The rate at the top of the vertical axis.
    top_rate: f64,
}

/// The name and the latest value of a curve.
struct LegendEntry {
    look: Look,
    name: &'static str,
    short_name: &'static str,
    rate: f64,
    /// The y coordinate at which to write the entry beside the chart, unless another entry is in the way.
    preferred_y: f64,
    /// Where the entry goes on a phone, which has no room next to the chart.
    narrow_spot: Spot,
}

impl<'a> RateChart<'a> {
    pub(super) fn new(figure: &'a LoadFigure<'a>) -> Self {
        let called = smoothed_rates(figure.samples, |sample| sample.requests.called);
        let sent = smoothed_rates(figure.samples, |sample| {
            sample.requests.called + sample.requests.retried
        });
        let answered = smoothed_rates(figure.samples, |sample| sample.requests.answered);

        let capacity = capacity(figure.run.config);
        let top_rate_min = capacity.unwrap_or(0).max(AXIS_RATE_MIN) as f64;
        let highest = sent.iter().chain(&answered).copied().fold(top_rate_min, f64::max);
        Self {
            figure,
            called,
            sent,
            answered,
            capacity,
            top_rate: round_up_for_axis(highest),
        }
    }

    pub(super) fn draw(&self, canvas: &mut Canvas) {
        let called = self.curve(&self.called);
        let answered = self.curve(&self.answered);

        // The retries are the area between the `sent` and `called` curves. Build its outline by going forward along
        // `sent` and back along `called`.
        let mut retries = self.curve(&self.sent);
        retries.extend(called.iter().rev());
        canvas.line(AREA + Hue::Hue1, &retries);
        fill_below(canvas, AREA + Hue::Hue0, &called, self.figure.chart_bottom);
        canvas.line(STROKE + Hue::Hue0, &called);
        canvas.line(STROKE + THICK + GOOD, &answered);

        self.draw_axis(canvas);
        self.draw_legend(canvas);
        if let Some(capacity) = self.capacity {
            canvas.avoid(&called);
            canvas.avoid(&answered);
            self.draw_capacity(canvas, capacity);
        }
    }

    fn draw_axis(&self, canvas: &mut Canvas) {
        let x = self.figure.left - AXIS_LABEL_GAP;
        let top = self.y_of(self.top_rate);
        canvas.text(MUTED, point(x, top), END, &rounded(self.top_rate).to_string());
        canvas.text(MUTED, point(x, top + LINE), END, "/s");
        canvas.text(MUTED, point(x, self.figure.chart_bottom - MARGIN), END, "0");
    }

    fn draw_legend(&self, canvas: &mut Canvas) {
        let x = self.figure.x_of(self.figure.last.time) + LEGEND_GAP;
        let mut lowest_free_y = self.figure.chart_bottom - MARGIN;
        for entry in self.legend_entries() {
            let rate = rounded(entry.rate);
            if canvas.is_narrow() {
                let Spot { at, anchor } = entry.narrow_spot;
                canvas.text(entry.look, at, anchor, &format!("{} {rate}/s", entry.short_name));
            } else {
                // Write the entry level with the end of its curve, or higher if it would overlap the entry below.
                let y = entry.preferred_y.min(lowest_free_y);
                canvas.text(entry.look, point(x, y), START, &format!("{} {rate}/s", entry.name));
                lowest_free_y = y - LINE;
            }
            canvas.describe(&format!("{}: {rate} a second", entry.name));
        }
    }

    /// Returns the entries of the legend, from the bottom up.
    fn legend_entries(&self) -> Vec<LegendEntry> {
        let LoadFigure {
            left,
            right,
            first,
            last,
            ..
        } = *self.figure;
        let below_chart = self.figure.chart_bottom + NARROW_LEGEND_OFFSET;
        let latest = self.figure.samples.len() - 1;
        let called = self.called[latest];
        let sent = self.sent[latest];
        let answered = self.answered[latest];

        let mut entries = vec![
            LegendEntry {
                look: GOOD,
                name: "answered in time",
                short_name: "answered",
                rate: answered,
                preferred_y: self.y_of(answered),
                narrow_spot: spot(right, below_chart, END),
            },
            LegendEntry {
                look: Look::from(Hue::Hue0),
                name: "new requests",
                short_name: "new",
                rate: called,
                preferred_y: self.y_of(called),
                narrow_spot: spot(left, below_chart, START),
            },
        ];
        if answered > called {
            entries.reverse();
        }
        if last.requests.retried != first.requests.retried {
            entries.push(LegendEntry {
                look: Look::from(Hue::Hue1),
                name: "retries",
                short_name: "retries",
                rate: sent - called,
                preferred_y: self.y_of((called + sent) / 2.0),
                narrow_spot: spot(left + (right - left) * NARROW_LEGEND_MIDDLE, below_chart, MIDDLE),
            });
        }
        entries
    }

    fn draw_capacity(&self, canvas: &mut Canvas, capacity: u64) {
        let left = self.figure.left;
        let right = self.figure.x_of(self.figure.last.time);
        let y = self.y_of(capacity as f64);
        canvas.line(STROKE + DASHED, &[point(left, y), point(right, y)]);

        let subject = if self.figure.run.config.entry_points().count() == 1 {
            "the server"
        } else {
            "all servers"
        };
        let above = y - CAPACITY_LABEL_RISE;
        let spots = [
            spot(left + MARGIN, above, START),
            spot((left + right) / 2.0, above, MIDDLE),
            spot(right - MARGIN, above, END),
        ];
        canvas.label(PLAIN, &format!("{subject} can do {capacity}"), &spots);
    }

    fn curve(&self, rates: &[f64]) -> Vec<Point> {
        self.figure
            .samples
            .iter()
            .zip(rates)
            .map(|(sample, rate)| point(self.figure.x_of(sample.time), self.y_of(*rate)))
            .collect()
    }

    fn y_of(&self, rate: f64) -> f64 {
        let chart_height = self.figure.chart_bottom - HEADINGS_HEIGHT - TOP_GAP;
        self.figure.chart_bottom - chart_height * rate / self.top_rate
    }
}

/// Returns a counter's rate at each sample, averaged over the second around it so that noise doesn't hide the trend.
fn smoothed_rates(samples: &[LoadSample], counter: impl Fn(&LoadSample) -> u64) -> Vec<f64> {
    let last_start = samples.len() - SAMPLES_SPANNING_SECOND;
    (0..samples.len())
        .map(|index| index.saturating_sub(SAMPLES_SPANNING_SECOND / 2).min(last_start))
        .map(|start| rate(&samples[start..start + SAMPLES_SPANNING_SECOND], &counter))
        .collect()
}

/// Returns how many requests per second all servers can handle together, or `None` if that can't be computed from the
/// time per request alone.
fn capacity(config: &ClusterConfig) -> Option<u64> {
    // Replicas also spend time on each other's messages, so their limit doesn't follow from the cost of a request.
    let is_replicated = config.shard_size().unwrap_or(config.servers) > 1;
    if config.is_ordered() || is_replicated {
        return None;
    }
    let servers = config.entry_points().count() as u64;
    let capacity = (servers * US_PER_SECOND).checked_div(config.load.request_time.as_us())?;
    (capacity > 0).then_some(capacity)
}

/// Rounds up to one or two significant digits. For example, 234 becomes 240, and 432 becomes 500.
fn round_up_for_axis(rate: f64) -> f64 {
    let mut unit = 1.0;
    while rate > AXIS_MULTIPLE_MAX * unit {
        unit *= 10.0;
    }
    (rate / unit).ceil() * unit
}
