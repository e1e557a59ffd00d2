//! The time bar: the latest requests and the faults of a run in thin rows, on which the reader moves in time.

use kvs_process::time::Time;
use kvs_sim::Operation;

use super::Axis;
use crate::figure::canvas::{Canvas, START, breadth, fitted};
use crate::figure::faults::{Place, Stamp, faults};
use crate::figure::{Run, count, culprit, outcome_words};

/// The height of the bar.
const HEIGHT: f64 = 50.0;
/// The height of a row.
const ROW: f64 = 15.0;
/// The room that a request has on average.
const REQUEST: f64 = 110.0;

pub(in crate::figure) fn draw(run: Run<'_>, canvas: &mut Canvas) -> Axis {
    let (now, horizon) = (run.world.now(), run.player.horizon());
    let operations = shown(run, count(canvas.width / REQUEST).max(2));
    let faults = faults(run);
    let stamp = |time: Time| (time, usize::MAX);
    let end_of = |operation: &Operation| operation.ended.as_ref().map_or(horizon, |ended| ended.at);
    // The axis has all inputs, also those after the present, so that it holds still while the reader goes back.
    let first = operations.first().map_or(Time::ZERO, |(_, operation)| operation.called);
    let inputs = run.player.recording().inputs().iter().rev().take(2 * operations.len() + 12);
    let mut stamps: Vec<Stamp> = inputs.filter(|(at, _)| at.time >= first).map(|(at, _)| stamp(at.time)).collect();
    stamps.extend(operations.iter().flat_map(|(_, operation)| [operation.called, end_of(operation)]).map(stamp));
    stamps.push(stamp(horizon));
    let axis = Axis::new(Stamp::default(), stamps, (8.0, canvas.width - 8.0), HEIGHT);

    for fault in faults.iter().rev() {
        let (left, right) = (axis.x_of(fault.from.0), axis.x_of(fault.until.0));
        let words = match fault.place {
            Place::Node(node) => format!("{} {}", run.name(node), fault.words),
            Place::Links(_) => "partition".into(),
        };
        canvas.rect("band bad", (left, top(2)), (right - left, ROW));
        if breadth("", &words) < right - left {
            canvas.label("bad", &words, &[(left + 5.0, top(2) + ROW / 2.0, START)]);
        }
    }
    for (number, operation) in operations.into_iter().filter(|(_, operation)| operation.called <= now) {
        let (left, right) = (axis.x_of(operation.called), axis.x_of(end_of(operation).min(now)));
        let row = top(operation.client().0.saturating_sub(run.config.servers) % 2);
        let tone = if culprit::is_wrong(run, number) { "bad" } else { run.hue_of(operation.client()) };
        let words = format!("{} → {}", operation.op().brief(), outcome_words(operation, run.outcome(operation)).1);
        canvas.rect(&format!("band {tone}"), (left, row), (right - left, ROW));
        canvas.tag("data-operation", number as u64);
        if right - left > 30.0 {
            canvas.label(tone, &fitted("", &words, right - left + 24.0), &[(left + 5.0, row + ROW / 2.0, START)]);
        }
        canvas.say(&format!("{}: {words}", run.name(operation.client())));
    }
    let x = axis.x_of(now);
    canvas.line("stroke thick now", &[(x, 2.0), (x, HEIGHT - 2.0)]);
    axis
}

fn top(row: u32) -> f64 {
    1.5 + (ROW + 1.0) * f64::from(row)
}

/// Returns the last operations of the run with their numbers, oldest first.
fn shown(run: Run<'_>, most: usize) -> Vec<(usize, &Operation)> {
    let all = run.player.history().numbered();
    let earlier = all.len().saturating_sub(most);
    all.skip(earlier).collect()
}
