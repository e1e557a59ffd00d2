//! The load figure: how a store copes with its traffic over the last minute.
//!
//! From top to bottom, it has these parts. All but the last share a time axis.
//!
//! - [`phases`] divides the time wherever the traffic or a fault changes, and sums up each part in a heading.
//! - [`rates`] plots new requests, retries and replies per second.
//! - [`servers`] has a row for each server, with its queue and its utilization.
//! - [`leader`] shows what the leader spends its time on, if there is a leader.
//!
//! All lengths are in pixels.

mod leader;
mod phases;
mod rates;
mod servers;

use kvs_player::{COHORTS_MAX, LoadSample, queue_length};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};

use self::phases::{LoadPhase, split_into_phases};
use self::rates::RateChart;
use self::servers::QueueRow;
use super::RunView;
use super::canvas::{Canvas, MARGIN, text_width};
use super::faults::recent_faults;
use crate::figure::look::{Look, STRONG};
use crate::floor_to_usize;
use crate::geometry::{Point, point};

/// The number of samples that span one second, counting both ends.
const SAMPLES_SPANNING_SECOND: usize = 3;
/// The maximum number of samples shown, which cover about a minute.
const SAMPLES_MAX: usize = COHORTS_MAX;
/// The number of samples over which the current load is averaged. They span three seconds.
const RECENT_SAMPLES: usize = 7;
/// The time axis covers at least this much, even if the run is shorter.
const AXIS_SPAN_MIN: Span = Span::from_secs(5);
const US_PER_SECOND: u64 = 1_000_000;

const NAMES_WIDTH_MIN: f64 = 38.0;
/// The room to the right of the curves, for their names and latest values.
const LEGEND_WIDTH: f64 = 142.0;
/// The gap between the end of a curve and its name.
const LEGEND_GAP: f64 = 6.0;
const HEADINGS_HEIGHT: f64 = 58.0;
const CHART_HEIGHT_MIN: f64 = 76.0;
/// The room below the chart, for the labels of the time axis.
const AXIS_HEIGHT: f64 = 22.0;
/// The room below the chart on a phone, where it holds the legend as well as the labels of the time axis.
const NARROW_AXIS_HEIGHT: f64 = 38.0;

const ROWS_MAX: usize = 8;
/// The fraction of the height that the servers' rows share.
const ROWS_HEIGHT_SHARE: f64 = 0.38;
const ROW_HEIGHT_MIN: f64 = 19.0;
const ROW_HEIGHT_MAX: f64 = 76.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let Some(figure) = LoadFigure::new(run, canvas) else {
        return canvas.placeholder("The chart begins after a second of traffic.");
    };

    // Draw the latest phase of the run first, so that newer labels take priority if there isn't room for all.
    for phase in figure.phases.iter().rev() {
        phase.draw(canvas, &figure);
    }
    RateChart::new(&figure).draw(canvas);
    let faults = recent_faults(run);
    for index in 0..figure.servers.len() {
        QueueRow::new(&figure, index).draw(canvas, &faults);
    }

    let mut bottom = figure.rows_bottom();
    if let Some(leader) = figure.leader {
        leader::draw(run, canvas, leader, figure.recent_samples(), bottom);
        bottom += leader::HEIGHT;
    }
    bottom + MARGIN
}

struct LoadFigure<'a> {
    run: RunView<'a>,
    /// The samples that are shown. There are at least [`SAMPLES_SPANNING_SECOND`].
    samples: &'a [LoadSample],
    first: &'a LoadSample,
    last: &'a LoadSample,
    phases: Vec<LoadPhase<'a>>,
    /// The server of each row.
    servers: Vec<NodeId>,
    leader: Option<NodeId>,
    /// The longest queue of any server in any of the samples, or now. It sets the scale of all rows.
    longest_queue: usize,
    left: f64,
    right: f64,
    chart_bottom: f64,
    rows_top: f64,
    row_height: f64,
}

impl<'a> LoadFigure<'a> {
    /// Lays out the figure. Returns `None` if there are too few samples for a chart.
    fn new(run: RunView<'a>, canvas: &Canvas) -> Option<Self> {
        let samples = visible_samples(run.player.load_samples());
        // The pattern requires at least three samples, and must be kept in sync with `SAMPLES_SPANNING_SECOND`.
        let [first, _, .., last] = samples else { return None };
        let servers = servers_with_rows(run, last);
        let leader = leader_to_break_down(run, &servers, last);

        let name_widths = servers
            .iter()
            .map(|node| text_width(STRONG, run.name(*node)) + 2.0 * MARGIN);
        let left = name_widths.fold(NAMES_WIDTH_MIN, f64::max);
        let right_margin = if canvas.is_narrow() { MARGIN } else { LEGEND_WIDTH };

        let height = if leader.is_some() {
            run.options.height - leader::HEIGHT
        } else {
            run.options.height
        };
        let room_per_row = height * ROWS_HEIGHT_SHARE / servers.len().max(1) as f64;
        let row_height = room_per_row.clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);
        let rows_height = row_height * servers.len() as f64;
        let axis_height = if canvas.is_narrow() {
            NARROW_AXIS_HEIGHT
        } else {
            AXIS_HEIGHT
        };
        let chart_bottom = (height - rows_height - axis_height - MARGIN).max(HEADINGS_HEIGHT + CHART_HEIGHT_MIN);

        let queues = samples
            .iter()
            .flat_map(|sample| &sample.servers)
            .map(|server| server.queue);
        let current_queues = servers.iter().map(|server| queue_length(run.world, *server));
        let longest_queue = queues.chain(current_queues).max().unwrap_or(0);
        Some(Self {
            run,
            samples,
            first,
            last,
            phases: split_into_phases(run, samples),
            servers,
            leader,
            longest_queue,
            left,
            right: canvas.width - right_margin,
            chart_bottom,
            rows_top: chart_bottom + axis_height,
            row_height,
        })
    }

    fn x_of(&self, time: Time) -> f64 {
        let axis_us = self.last.time.since(self.first.time).max(AXIS_SPAN_MIN).as_us() as f64;
        let elapsed_us = time.since(self.first.time).as_us() as f64;
        (self.left + (self.right - self.left) * elapsed_us / axis_us).min(self.right)
    }

    fn rows_bottom(&self) -> f64 {
        self.rows_top + self.row_height * self.servers.len() as f64
    }

    /// Returns the samples from which the current load is computed: the latest few, but none from before the last
    /// change in traffic or faults.
    fn recent_samples(&self) -> &'a [LoadSample] {
        match self.phases.last() {
            Some(phase) => &phase.samples[phase.samples.len().saturating_sub(RECENT_SAMPLES)..],
            None => self.samples,
        }
    }
}

fn servers_with_rows(run: RunView<'_>, latest: &LoadSample) -> Vec<NodeId> {
    run.arranged(run.config.server_ids().take(latest.servers.len()))
        .into_iter()
        .filter(|node| !run.hides(*node))
        .take(ROWS_MAX)
        .collect()
}

/// Returns the current leader, if it should get a bar that shows what it spends its time on.
fn leader_to_break_down(run: RunView<'_>, servers: &[NodeId], latest: &LoadSample) -> Option<NodeId> {
    // The bar compares requests with messages between servers, which is pointless if those messages take no time.
    if run.config.load.message_time == Span::ZERO {
        return None;
    }
    servers
        .iter()
        .copied()
        .find(|node| latest.servers[node.index()].is_leader)
}

/// Drops the samples that are too old, and those from the idle time before the first request. Keeps the last second
/// even if it was idle.
fn visible_samples(samples: &[LoadSample]) -> &[LoadSample] {
    let last_idle = samples
        .partition_point(|sample| sample.requests.called == 0)
        .saturating_sub(1);
    let earliest_start = samples.len().saturating_sub(SAMPLES_MAX);
    let latest_start = samples.len().saturating_sub(SAMPLES_SPANNING_SECOND);
    &samples[last_idle.clamp(earliest_start, latest_start)..]
}

/// Returns how much a counter grows per second, on average, between the first and the last of these samples.
fn rate(samples: &[LoadSample], counter: impl Fn(&LoadSample) -> u64) -> f64 {
    let [first, .., last] = samples else { return 0.0 };
    let growth = counter(last).saturating_sub(counter(first));
    let elapsed_us = last.time.since(first.time).as_us().max(1);
    growth as f64 * US_PER_SECOND as f64 / elapsed_us as f64
}

/// Returns the percentage of the time for which a server was busy during these samples.
fn busy_percent(samples: &[LoadSample], server: NodeId) -> usize {
    let busy_us_per_second = rate(samples, |sample| sample.servers[server.index()].busy_time.as_us());
    percent_of_second(busy_us_per_second).min(100)
}

fn percent_of_second(us: f64) -> usize {
    rounded(us / (US_PER_SECOND as f64 / 100.0))
}

fn rounded(number: f64) -> usize {
    floor_to_usize(number + 0.5)
}

/// Fills the area between a curve and the horizontal line at `bottom`.
fn fill_below(canvas: &mut Canvas, look: Look, curve: &[Point], bottom: f64) {
    if let [first, .., last] = curve {
        let corners = [point(last.x, bottom), point(first.x, bottom)];
        canvas.line(look, &[curve, &corners].concat());
    }
}
