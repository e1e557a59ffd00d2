//! The methods of [`Stage`] that draw the latency bar. While the reader follows a request step by step, this bar above
//! the cluster shows where the request's time goes.
//!
//! Each step of the request has at most three spans, as in a distributed trace: the sender's wait before it creates the
//! message, the wait for its disk, and the flight of the message. All lengths are in pixels.

use kvs_process::time::Time;
use kvs_sim::path::RequestPath;

use super::Stage;
use super::shapes::{rect, text, text_width};
use crate::figure::format_duration;
use crate::geometry::{Area, point};
use crate::markup::{Element, element};

const TITLE: &str = "Where the time goes";
const FONT_SIZE: f64 = 11.5;
/// The gap between the title and the spans.
const TITLE_GAP: f64 = 4.0;
const SPAN_HEIGHT: f64 = 18.0;
const SPAN_WIDTH_MIN: f64 = 1.0;
const SPAN_GAP: f64 = 1.5;
const CORNER_RADIUS: f64 = 3.0;
/// How much wider than its label a segment of the bar must be for the label to be shown.
const LABEL_PADDING: f64 = 2.0;

/// One segment of the latency bar: a part of the time between a request's call and its reply.
struct TimeSpan {
    /// The index of the step that the span belongs to.
    step: usize,
    class: &'static str,
    label: String,
    from: Time,
    to: Time,
}

impl Stage<'_> {
    /// Draws the latency bar, if a request is being played step by step. Adds the bar's area to `taken`, so that
    /// messages don't cover it.
    pub(super) fn draw_latency_bar(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        let Some(followed) = self.followed else {
            return Vec::new();
        };
        let Some(bar) = self.layout.latency_bar else {
            return Vec::new();
        };
        let path = followed.path;
        let spans = time_spans(path);
        let Some(last_span) = spans.last() else {
            return Vec::new();
        };
        taken.push(bar);

        let total = describe_total(path);
        let y = bar.top + FONT_SIZE / 2.0;
        let title_at = point(bar.left + text_width(TITLE, FONT_SIZE) / 2.0, y);
        let total_at = point(bar.right - text_width(&total, FONT_SIZE) / 2.0, y);
        let mut elements = vec![
            text("title", title_at, FONT_SIZE, TITLE).key("title"),
            text("total", total_at, FONT_SIZE, &total).key("total"),
        ];

        let top = bar.top + FONT_SIZE + TITLE_GAP;
        let pixels_per_us = bar.width() / last_span.to.since(path.called).as_us() as f64;
        let x_of = |time: Time| bar.left + time.since(path.called).as_us() as f64 * pixels_per_us;
        for (index, span) in spans.iter().enumerate() {
            let left = x_of(span.from);
            let right = (x_of(span.to) - SPAN_GAP).max(left + SPAN_WIDTH_MIN);
            let area = Area {
                left,
                top,
                right,
                bottom: top + SPAN_HEIGHT,
            };
            elements.push(draw_span(span, area, followed.step_index).key(index.to_string()));
        }
        elements
    }
}

/// Splits the time until the reply into nonempty spans.
fn time_spans(path: &RequestPath) -> Vec<TimeSpan> {
    let mut spans = Vec::new();
    for (index, step) in path.steps_before_reply().enumerate() {
        let wait_label = if step.has_timer { "timer" } else { "waits" };
        spans.extend([
            TimeSpan {
                step: index,
                class: "wait",
                label: wait_label.into(),
                from: step.start,
                to: step.ready,
            },
            TimeSpan {
                step: index,
                class: "disk",
                label: "disk".into(),
                from: step.ready,
                to: step.sent,
            },
            TimeSpan {
                step: index,
                class: "flight",
                label: (index + 1).to_string(),
                from: step.sent,
                to: step.end,
            },
        ]);
    }
    spans.retain(|span| span.from < span.to);
    spans
}

/// Describes the total latency. It mentions the time spent on disks, whose spans are usually too narrow for a label.
fn describe_total(path: &RequestPath) -> String {
    let disk_us: u64 = path.steps_before_reply().map(|step| step.disk_wait().as_us()).sum();
    match path.latency() {
        Some(latency) if disk_us > 0 => {
            format!(
                "{}, {} on disks",
                format_duration(latency.as_us()),
                format_duration(disk_us)
            )
        }
        Some(latency) => format_duration(latency.as_us()),
        None => "no reply".into(),
    }
}

fn draw_span(span: &TimeSpan, area: Area, current_step: usize) -> Element {
    let state = if span.step > current_step { "ahead" } else { "done" };
    let mut group = element("g")
        .with("class", format!("span {} {state}", span.class))
        .child(rect("", area, CORNER_RADIUS));
    if text_width(&span.label, FONT_SIZE) + LABEL_PADDING < area.width() {
        group = group.child(text("", area.middle(), FONT_SIZE, &span.label));
    }
    group
}
