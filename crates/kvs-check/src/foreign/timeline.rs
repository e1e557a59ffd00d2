//! The times in the lines of a history.

use alloc::vec::Vec;

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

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
    pub(super) times: Vec<f64>,
    /// The latest event that had a time, as that time and its line.
    previous: Option<(f64, u64)>,
    /// The first line whose time is earlier than that of the line before it, and that other line.
    pub(super) first_step_back: Option<(u64, u64)>,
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
