//! Finds the stretches of a run in which the same few things happen again and again, in any order.
//!
//! A story describes each kind of event in such a stretch only once, with a count. For example, five retries and their
//! five refusals take two sentences.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::SortedMap;

/// An event is repetitive if it happens at least this often. Twice is too few, because the second occurrence of an
/// event is often what causes the failure.
const TIMES_MIN: usize = 3;

/// An event that may be counted instead of being described each time.
#[derive(Clone, Debug)]
pub(super) struct Repeatable {
    /// Events with the same key are counted together.
    pub(super) key: String,
    /// Whether the event has no visible effect. An idle event never interrupts a repetition, even if it is rare.
    pub(super) is_idle: bool,
}

/// A range of events in which every event either has no visible effect, or occurs at least [`TIMES_MIN`] times.
pub(super) struct Repetition {
    pub(super) events: Range<usize>,
    /// The indices of the events, grouped by key. The groups are ordered by their last event.
    pub(super) groups: Vec<Vec<usize>>,
}

/// Returns the longest stretches of `events` in which the same few things keep happening, in no particular order. A
/// `None` in `events` is too important to be merged with others, so no stretch includes it.
pub(super) fn find_repetitions(events: &[Option<Repeatable>]) -> Vec<Repetition> {
    let mut repetitions = Vec::new();
    let whole_run = 0..events.len();
    let mut candidates = vec![whole_run];
    while let Some(range) = candidates.pop() {
        if range.len() < TIMES_MIN {
            continue;
        }
        let by_key = group_by_key(events, range.clone());
        let countable_group = |index: usize| {
            let event = events[index].as_ref()?;
            by_key
                .get(&event.key.as_str())
                .filter(|group| event.is_idle || group.len() >= TIMES_MIN)
        };

        // Split the range at every event that can't be counted. An event that is frequent in the whole range may be
        // rare in one of the parts, so each part has to be checked again.
        let mut start = range.start;
        for index in range.clone() {
            if countable_group(index).is_none() {
                candidates.push(start..index);
                start = index + 1;
            }
        }
        if start > range.start {
            candidates.push(start..range.end);
            continue;
        }

        let mut groups = Vec::new();
        for index in range.clone() {
            if let Some(group) = countable_group(index)
                && group.last() == Some(&index)
            {
                groups.push(group.clone());
            }
        }
        repetitions.push(Repetition { events: range, groups });
    }
    repetitions
}

fn group_by_key(events: &[Option<Repeatable>], range: Range<usize>) -> SortedMap<&str, Vec<usize>> {
    let mut groups: SortedMap<&str, Vec<usize>> = SortedMap::new();
    for index in range {
        if let Some(event) = &events[index] {
            groups.entry(&event.key).or_default().push(index);
        }
    }
    groups
}

/// Removes the digits from a text, so that events such as `ping 7` and `ping 8` get the same key.
pub(super) fn without_digits(text: &str) -> String {
    text.chars().filter(|character| !character.is_ascii_digit()).collect()
}
