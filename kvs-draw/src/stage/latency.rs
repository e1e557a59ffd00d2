//! The bar above the cluster that shows where the time of a request goes, as the spans of a trace do.

use kvs_process::time::Time;

use super::Stage;
use super::shapes::{rect, text, width_of};
use crate::figure::duration;
use crate::geometry::{Area, point};
use crate::markup::{Element, element};

/// The height that the stage reserves for the bar.
pub(super) const HEIGHT: f64 = 40.0;
/// The height of its spans.
const SPAN_HEIGHT: f64 = 18.0;
const FONT_SIZE: f64 = 11.5;
/// The gap between two spans.
const GAP: f64 = 1.5;

/// A part of the time between the call and the reply.
struct TimeSpan {
    /// The index of its step.
    step: usize,
    class: &'static str,
    words: String,
    from: Time,
    to: Time,
}

impl Stage<'_> {
    /// Returns the bar. Empty unless a request is followed.
    pub(super) fn latency_bar(&self, taken: &mut Vec<Area>) -> Vec<Element> {
        let Some((followed, room)) = self.followed.zip(self.layout.bar) else { return Vec::new() };
        let path = followed.path;
        let mut spans = Vec::new();
        for (index, step) in path.steps_before_reply().enumerate() {
            let mut add = |class, words: &str, from, to| {
                spans.push(TimeSpan { step: index, class, words: words.into(), from, to });
            };
            add("wait", if step.has_timer { "timer" } else { "waits" }, step.start, step.ready);
            add("disk", "disk", step.ready, step.sent);
            add("flight", &(index + 1).to_string(), step.sent, step.end);
        }
        spans.retain(|span| span.from < span.to);
        let Some(end) = spans.last().map(|span| span.to) else { return Vec::new() };

        taken.push(room);
        // The wait for a disk is mostly too short for its word.
        let disk_us: u64 = path.steps_before_reply().map(|step| step.disk_wait().as_us()).sum();
        let title = "Where the time goes";
        let total = match path.latency() {
            Some(latency) if disk_us > 0 => format!("{}, {} on disks", duration(latency.as_us()), duration(disk_us)),
            Some(latency) => duration(latency.as_us()),
            None => "no reply".into(),
        };
        let y = room.top + FONT_SIZE / 2.0;
        let mut elements = vec![
            text("title", point(room.left + width_of(title, FONT_SIZE) / 2.0, y), FONT_SIZE, title).key("title"),
            text("total", point(room.right - width_of(&total, FONT_SIZE) / 2.0, y), FONT_SIZE, &total).key("total"),
        ];
        let top = room.top + FONT_SIZE + 4.0;
        let pixels_per_us = room.width() / end.since(path.called).as_us() as f64;
        let x_of = |time: Time| room.left + time.since(path.called).as_us() as f64 * pixels_per_us;
        for (index, span) in spans.iter().enumerate() {
            let left = x_of(span.from);
            let area = Area { left, top, right: (x_of(span.to) - GAP).max(left + 1.0), bottom: top + SPAN_HEIGHT };
            let state = if span.step > followed.position { "ahead" } else { "done" };
            let mut part = element("g").key(index.to_string()).with("class", format!("span {} {state}", span.class));
            part = part.child(rect("", area, 3.0));
            if width_of(&span.words, FONT_SIZE) + 2.0 < area.width() {
                part = part.child(text("", area.middle(), FONT_SIZE, &span.words));
            }
            elements.push(part);
        }
        elements
    }
}
