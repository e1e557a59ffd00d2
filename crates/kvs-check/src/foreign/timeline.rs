//! Compares the order of a history's lines with the times in them.
//!
//! The checker goes by the lines. Times that go back are often harmless: threads take the time and log it in two steps,
//! and the clocks of machines differ. But they also show that the logs of several clients were joined without sorting.
//! So such a history is judged in both orders, and gets a verdict only if they agree.

use alloc::vec::Vec;

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::error::Error;
use super::history::ForeignHistory;
use crate::Verdict;

/// Parses a number, or a date in RFC 3339 as nanoseconds. A date without a time zone counts as UTC.
pub(super) fn parse_time(text: &str) -> Option<f64> {
    if let Ok(number) = text.parse() {
        return Some(number);
    }
    let parse_date = |text: &str| OffsetDateTime::parse(text, &Rfc3339);
    let date = parse_date(text).or_else(|_| parse_date(&format!("{text}Z"))).ok()?;
    Some(date.unix_timestamp_nanos() as f64)
}

/// The time of each call and return, in the order of the lines.
#[derive(Clone, Default)]
pub(super) struct Timeline {
    /// An event without a time has that of the event before it.
    times: Vec<f64>,
    /// The latest event that had a time, as that time and its line.
    previous: Option<(f64, u64)>,
    /// The first line whose time is earlier than that of the line before it, and that other line.
    first_step_back: Option<(u64, u64)>,
}

impl Timeline {
    /// Adds the time of the event in `line`.
    pub(super) fn push(&mut self, time: Option<f64>, line: u64) {
        if let Some(time) = time
            && let Some((previous_time, previous_line)) = self.previous.replace((time, line))
            && time < previous_time
        {
            self.first_step_back.get_or_insert((line, previous_line));
        }
        self.times
            .push(self.previous.map_or(f64::NEG_INFINITY, |(time, _)| time));
    }

    /// Declares that the last event may have happened at any earlier time.
    pub(super) fn backdate_last(&mut self) {
        if let Some(time) = self.times.last_mut() {
            *time = f64::NEG_INFINITY;
        }
    }
}

impl ForeignHistory {
    /// Fails if times go back, and `judge` doesn't confirm the verdict `by_lines` for the events in order of time.
    pub(super) fn confirm_by_time<P, Q>(
        &self,
        by_lines: &Verdict<P>,
        judge: impl FnOnce(&Self) -> Result<Verdict<Q>, Error>,
    ) -> Result<(), Error> {
        let Some((line, previous_line)) = self.timeline.first_step_back else {
            return Ok(());
        };
        if matches!(by_lines, Verdict::Undecided(_)) {
            return Ok(());
        }

        let difference = match (by_lines, judge(&self.reordered(&self.events_by_time()))?) {
            (Verdict::Holds, Verdict::Broken(_)) => "passes in the order of its lines, but fails in that of its times",
            (Verdict::Holds, Verdict::Undecided(_)) => {
                "passes in the order of its lines, but is undecided in that of its times"
            }
            (Verdict::Broken(_), Verdict::Holds) => "fails in the order of its lines, but passes in that of its times",
            _ => return Ok(()),
        };
        let fix = "sort the lines by `time`, or remove that field if the clocks can't be compared";
        Err(Error::new(
            line,
            format!("`time` is earlier than in line {previous_line}, and the history {difference}: {fix}"),
        ))
    }

    /// Returns the indices of the events in order of time. Events with equal times stay in the order of their lines.
    fn events_by_time(&self) -> Vec<usize> {
        // A clock that is set back must not move a return before its call.
        let mut times = self.timeline.times.clone();
        let mut call_times = vec![0.0; self.operations().len()];
        for (event, time) in self.events().iter().zip(&mut times) {
            let call_time = &mut call_times[event.operation as usize];
            if event.is_call {
                *call_time = *time;
            } else if time.total_cmp(call_time).is_lt() {
                *time = *call_time;
            }
        }

        let mut order: Vec<usize> = (0..times.len()).collect();
        order.sort_by(|one, other| times[*one].total_cmp(&times[*other]));
        order
    }
}
