//! Compares the order of a history's lines with the times in them.
//!
//! The checker goes by the lines. Times that go back are often harmless: threads take the time and log it in two steps,
//! and the clocks of machines differ. But they also show that the logs of several clients were joined without sorting.
//! So such a history is judged in both orders, and gets a verdict only if they agree.

use alloc::vec::Vec;

use super::error::Error;
use super::history::ForeignHistory;
use crate::Verdict;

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
