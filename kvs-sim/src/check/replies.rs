//! Checks replies to requests without keys, against the model of their object.

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Keyless, ObjectModel, Outcome, Value, Workload};
use kvs_process::time::Time;

use super::mistake::{SPREADING, WrongRead, WrongReadKind, answered, spreading_began};
use crate::world::{MessageStatus, Moment, World};
use crate::{Input, Operation};

/// An addition, as far as a read can know of it.
struct Sent<'a> {
    index: usize,
    value: &'a Value,
    /// Whether it was confirmed so long before the read that the read must contain it.
    is_old: bool,
}

impl WrongRead {
    /// Checks the reply to the operation with this index. None unless it is a wrong reply to a read.
    pub(super) fn of(workload: Workload, operations: &[Operation], index: usize) -> Option<Self> {
        let read = &operations[index];
        let KVSOperation::Keyless(Keyless::Read) = read.op() else { return None };
        let (at, response) = answered(read)?;
        let check = match workload.model()? {
            ObjectModel::Set => wrong_set,
            ObjectModel::Counter => wrong_sum,
        };
        check(index, response.values()?, &sent(operations, read.called, at), spreading_began(read))
    }
}

/// Returns the writes that a read may contain.
fn sent(operations: &[Operation], called: Time, at: Time) -> Vec<Sent<'_>> {
    let known = operations.iter().enumerate().filter(|(_, operation)| operation.called <= at);
    let sent = known.filter_map(|(index, operation)| {
        let (_, value) = operation.op().as_update()?;
        let (end, response) = match operation.ended.as_ref().map(|ended| (ended.at, &ended.outcome)) {
            Some((end, Outcome::Ok(response))) => (Some(end), Some(response)),
            _ => (None, None),
        };
        // A refused write has no effect.
        let is_refused = response.is_some_and(|response| response.refusal().is_some());
        let is_old = end.is_some_and(|end| end + SPREADING <= called);
        (!is_refused).then_some(Sent { index, value, is_old })
    });
    sent.collect()
}

fn wrong_set(read: usize, values: &[Value], sent: &[Sent<'_>], since: Time) -> Option<WrongRead> {
    let all: SortedSet<&Value> = sent.iter().map(|write| write.value).collect();
    if let Some(value) = values.iter().find(|value| !all.contains(value)) {
        return Some(WrongRead { read, kind: WrongReadKind::Invented(value.clone()), excused_after: None });
    }
    let found: SortedSet<&Value> = values.iter().collect();
    if let Some((_, value)) = values.iter().enumerate().find(|(index, value)| values[..*index].contains(value)) {
        return Some(WrongRead { read, kind: WrongReadKind::Repeated(value.clone()), excused_after: None });
    }
    let missing = sent.iter().find(|write| write.is_old && !found.contains(&write.value))?;
    Some(WrongRead {
        read,
        kind: WrongReadKind::Lacking(missing.index, missing.value.clone()),
        excused_after: Some(since),
    })
}

fn wrong_sum(read: usize, values: &[Value], sent: &[Sent<'_>], since: Time) -> Option<WrongRead> {
    let number = |value: &Value| value.as_str().parse::<i64>().ok();
    let found = values.first().and_then(number);
    // Additions that need not have arrived widen the range.
    let between = |must: &dyn Fn(&Sent<'_>) -> bool| {
        sent.iter().fold((0_i64, 0_i64), |(least, most), write| {
            let amount = number(write.value).unwrap_or_default();
            let (less, more) = if must(write) { (amount, amount) } else { (amount.min(0), amount.max(0)) };
            (least.saturating_add(less), most.saturating_add(more))
        })
    };
    let is_in = |(least, most): (i64, i64)| found.is_some_and(|found| (least..=most).contains(&found));
    let (possible, in_time) = (between(&|_| false), between(&|write| write.is_old));
    let ((least, most), excused_after) = match (is_in(possible), is_in(in_time)) {
        (false, _) => (possible, None),
        (true, false) => (in_time, Some(since)),
        (true, true) => return None,
    };
    let sum = if least == most { format!("{least}") } else { format!("between {least} and {most}") };
    Some(WrongRead { read, kind: WrongReadKind::WrongSum(sum), excused_after })
}

/// Whether a write is only late, and something has kept servers from exchanging messages while it had to arrive.
pub(super) fn is_excused(mistake: &WrongRead, world: &World, inputs: &[(Moment, Input)]) -> bool {
    let Some(since) = mistake.excused_after else { return false };
    let is_away = |node| !world.is_up(node) || world.is_paused(node);
    let is_held = world.in_flight().iter().any(|(_, status, _)| *status == MessageStatus::Held);
    let last = inputs.iter().rev().find(|(_, input)| !input.makes_requests());
    is_held
        || world.cuts().next().is_some()
        || world.node_ids().any(is_away)
        || last.is_some_and(|(moment, _)| moment.time > since)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_has_each_old_element_once_and_none_that_was_not_sent() {
        let [old, new, other] = ["old", "new", "other"].map(Value::abridged);
        let sent = [Sent { index: 0, value: &old, is_old: true }, Sent { index: 1, value: &new, is_old: false }];
        let mistake = |read: &[&Value]| {
            let values: Vec<Value> = read.iter().copied().cloned().collect();
            wrong_set(2, &values, &sent, Time::ZERO).map(|mistake| mistake.kind)
        };
        assert!(mistake(&[&old]).is_none() && mistake(&[&new, &old]).is_none());
        assert!(matches!(mistake(&[&old, &other]), Some(WrongReadKind::Invented(value)) if value == other));
        assert!(matches!(mistake(&[&old, &new, &old]), Some(WrongReadKind::Repeated(value)) if value == old));
        assert!(matches!(mistake(&[&new]), Some(WrongReadKind::Lacking(0, _))));
    }
}
