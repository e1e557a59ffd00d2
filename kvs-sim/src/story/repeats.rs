//! Finds the stretches of a run in which the same few things happen again and again, in any order.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::SortedMap;

/// An event repeats if it happens this many times. A second time is often the cause of a failure.
const TIMES_MIN: usize = 3;

/// An event that may be counted instead of told.
#[derive(Clone, Debug)]
pub(super) struct Routine {
    /// Events with the same key are counted together.
    pub(super) key: String,
    /// Whether it has no effect that shows. Then it belongs to a stretch even if it doesn't repeat.
    pub(super) is_idle: bool,
}

/// Consecutive events, each of which repeats among them or is idle.
pub(super) struct Stretch {
    pub(super) events: Range<usize>,
    /// The indices of the events with each key, in the order of their last ones.
    pub(super) groups: Vec<Vec<usize>>,
}

/// Returns the longest stretches, in any order. None stands for an event that must be told.
pub(super) fn stretches(events: &[Option<Routine>]) -> Vec<Stretch> {
    let (mut found, mut open) = (Vec::new(), Vec::new());
    open.push(0..events.len());
    while let Some(range) = open.pop() {
        if range.len() < TIMES_MIN {
            continue;
        }
        let mut groups: SortedMap<&str, Vec<usize>> = SortedMap::new();
        for index in range.clone() {
            if let Some(event) = &events[index] {
                groups.entry(&event.key).or_default().push(index);
            }
        }
        let group_of = |index: usize| {
            let event = events[index].as_ref()?;
            groups.get(&event.key.as_str()).filter(|group| event.is_idle || group.len() >= TIMES_MIN)
        };
        // An event that repeats in the range may be rare in a part of it, so each part is counted again.
        let mut start = range.start;
        for rare in range.clone().filter(|index| group_of(*index).is_none()) {
            open.push(start..rare);
            start = rare + 1;
        }
        if start == range.start {
            let ended = range.clone().filter_map(|index| group_of(index).filter(|group| group.ends_with(&[index])));
            found.push(Stretch { groups: ended.cloned().collect(), events: range });
        } else {
            open.push(start..range.end);
        }
    }
    found
}

/// Returns a text without its digits, so that the steps of a counter have the same key.
pub(super) fn without_digits(text: &str) -> String {
    text.chars().filter(|sign| !sign.is_ascii_digit()).collect()
}
