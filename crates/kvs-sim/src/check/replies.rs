//! Checks the replies of stores that hold a single set or counter instead of keys.
//!
//! A read may reflect any update that was sent before the read ended. It must reflect the updates that were confirmed
//! at least [`SPREADING_TIME`] before it began, unless a fault has kept the servers from exchanging messages.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Keyless, ObjectModel, Value, Workload};
use kvs_process::time::{Span, Time};

use super::proof::Proof;
use super::run::{has_held_messages, is_refused, is_running, successful_reply};
use crate::world::{Moment, World};
use crate::{Input, Operation};

/// How long a write may take to appear at other servers, if nothing keeps them from exchanging messages. Jepsen's
/// tests wait for as long before their last reads.
pub const SPREADING_TIME: Span = Span::from_secs(10);

/// A wrong reply to a read of a set or a counter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongRead {
    /// The index of the read in the history.
    pub read: usize,
    /// The way in which the reply is wrong.
    pub kind: WrongReadKind,
    /// For a reply that only misses an update: a fault after this time may have delayed that update, so the read then
    /// doesn't count as a violation. `None` for a reply that no delay can explain, such as an invented element.
    pub excused_after: Option<Time>,
}

/// The ways in which a read of a set or a counter can be wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WrongReadKind {
    /// The set has an element that no client had sent.
    Invented(Value),
    /// The set has an element twice.
    Repeated(Value),
    /// The set lacks an element whose write was confirmed long before.
    Lacking {
        /// The index of the write in the history.
        write: usize,
        /// The missing element.
        element: Value,
    },
    /// The counter has a wrong value. The text says what was expected, such as `3` or `between 1 and 4`.
    WrongSum(String),
}

impl WrongRead {
    /// Checks the operation with this index. Returns `None` if it is not an answered read, or if its reply is right.
    pub fn detect(workload: Workload, operations: &[Operation], index: usize) -> Option<Self> {
        let read = &operations[index];
        let KVSOperation::Keyless(Keyless::Read) = read.op() else {
            return None;
        };
        let (ended, response) = successful_reply(read)?;
        let model = workload.model()?;
        let values = response.values()?;

        let updates = possible_updates(operations, read.called, ended);
        let spreading_began = Time::from_us(read.called.as_us().saturating_sub(SPREADING_TIME.as_us()));
        match model {
            ObjectModel::Set => check_set(index, values, &updates, spreading_began),
            ObjectModel::Counter => check_counter(index, values, &updates, spreading_began),
        }
    }

    /// Whether the reply is merely out of date, and a current or recent fault may have delayed the missing update.
    pub(super) fn is_excused(&self, world: &World, inputs: &[(Moment, Input)]) -> bool {
        let Some(excused_after) = self.excused_after else {
            return false;
        };
        let last_disturbance = inputs.iter().rfind(|(_, input)| !input.makes_requests());
        has_held_messages(world)
            || world.cuts().next().is_some()
            || world.node_ids().any(|node| !is_running(world, node))
            || last_disturbance.is_some_and(|(moment, _)| moment.time > excused_after)
    }

    /// Returns the operations that prove the reply wrong. The read comes last.
    pub(super) fn operations(&self) -> Vec<usize> {
        match self.kind {
            WrongReadKind::Lacking { write, .. } => vec![write, self.read],
            _ => vec![self.read],
        }
    }

    pub(super) fn proof(&self) -> Proof {
        let what = match &self.kind {
            WrongReadKind::Invented(value) => format!("a read returned {value}, which no client had sent"),
            WrongReadKind::Repeated(value) => format!("a read returned {value} twice"),
            WrongReadKind::Lacking { element, .. } => {
                format!("a read lacks {element}, which was confirmed long before")
            }
            WrongReadKind::WrongSum(sum) => format!("a read returned a wrong sum: it must be {sum}"),
        };
        Proof {
            operations: self.operations(),
            what,
        }
    }
}

/// An update of the set or the counter that may be visible to the read that is being checked.
struct PossibleUpdate<'a> {
    /// The index of the update in the history.
    index: usize,
    value: &'a Value,
    /// Whether the update was confirmed so long before the read that the read must reflect it.
    is_required: bool,
}

fn possible_updates(operations: &[Operation], read_called: Time, read_ended: Time) -> Vec<PossibleUpdate<'_>> {
    let mut updates = Vec::new();
    for (index, operation) in operations.iter().enumerate() {
        if operation.called > read_ended || is_refused(operation) {
            continue;
        }
        let Some((_, value)) = operation.op().as_update() else {
            continue;
        };
        let is_required = successful_reply(operation).is_some_and(|(at, _)| at + SPREADING_TIME <= read_called);
        updates.push(PossibleUpdate {
            index,
            value,
            is_required,
        });
    }
    updates
}

fn check_set(
    read: usize,
    values: &[Value],
    updates: &[PossibleUpdate<'_>],
    spreading_began: Time,
) -> Option<WrongRead> {
    let sent: SortedSet<&Value> = updates.iter().map(|update| update.value).collect();
    if let Some(value) = values.iter().find(|value| !sent.contains(value)) {
        return Some(WrongRead {
            read,
            kind: WrongReadKind::Invented(value.clone()),
            excused_after: None,
        });
    }

    for (index, value) in values.iter().enumerate() {
        if values[..index].contains(value) {
            return Some(WrongRead {
                read,
                kind: WrongReadKind::Repeated(value.clone()),
                excused_after: None,
            });
        }
    }

    let found: SortedSet<&Value> = values.iter().collect();
    let missing = updates
        .iter()
        .find(|update| update.is_required && !found.contains(&update.value))?;
    Some(WrongRead {
        read,
        kind: WrongReadKind::Lacking {
            write: missing.index,
            element: missing.value.clone(),
        },
        excused_after: Some(spreading_began),
    })
}

/// Checks a read of a counter. If the sum is outside the range that the updates could produce, the read is wrong
/// regardless of faults. If the sum is possible, but leaves out updates that were confirmed long before, the read is
/// only out of date, and a fault after `spreading_began` excuses it.
fn check_counter(
    read: usize,
    values: &[Value],
    updates: &[PossibleUpdate<'_>],
    spreading_began: Time,
) -> Option<WrongRead> {
    let sum = values.first().and_then(parse_amount);

    let possible = range_of_sums(updates, |_| false);
    if !sum.is_some_and(|sum| possible.contains(&sum)) {
        return Some(WrongRead {
            read,
            kind: wrong_sum(possible),
            excused_after: None,
        });
    }

    let up_to_date = range_of_sums(updates, |update| update.is_required);
    if !sum.is_some_and(|sum| up_to_date.contains(&sum)) {
        return Some(WrongRead {
            read,
            kind: wrong_sum(up_to_date),
            excused_after: Some(spreading_began),
        });
    }
    None
}

/// Returns the range of values that the counter can have. Updates for which `has_arrived` is true must be included in
/// the sum, and all others may or may not be.
fn range_of_sums(updates: &[PossibleUpdate<'_>], has_arrived: fn(&PossibleUpdate<'_>) -> bool) -> RangeInclusive<i64> {
    let mut min = 0_i64;
    let mut max = 0_i64;
    for update in updates {
        let amount = parse_amount(update.value).unwrap_or_default();
        if has_arrived(update) || amount < 0 {
            min = min.saturating_add(amount);
        }
        if has_arrived(update) || amount > 0 {
            max = max.saturating_add(amount);
        }
    }
    min..=max
}

fn parse_amount(value: &Value) -> Option<i64> {
    value.as_str().parse().ok()
}

fn wrong_sum(expected: RangeInclusive<i64>) -> WrongReadKind {
    let (min, max) = expected.into_inner();
    WrongReadKind::WrongSum(if min == max {
        format!("{min}")
    } else {
        format!("between {min} and {max}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_has_each_old_element_once_and_none_that_was_not_sent() {
        let old = Value::abridged("old");
        let new = Value::abridged("new");
        let other = Value::abridged("other");
        let updates = [
            PossibleUpdate {
                index: 0,
                value: &old,
                is_required: true,
            },
            PossibleUpdate {
                index: 1,
                value: &new,
                is_required: false,
            },
        ];
        let check = |read: &[&Value]| {
            let values: Vec<Value> = read.iter().copied().cloned().collect();
            check_set(2, &values, &updates, Time::ZERO).map(|wrong_read| wrong_read.kind)
        };

        assert!(check(&[&old]).is_none());
        assert!(check(&[&new, &old]).is_none());
        assert!(matches!(check(&[&old, &other]), Some(WrongReadKind::Invented(value)) if value == other));
        assert!(matches!(check(&[&old, &new, &old]), Some(WrongReadKind::Repeated(value)) if value == old));
        assert!(matches!(check(&[&new]), Some(WrongReadKind::Lacking { write: 0, .. })));
    }
}
