//! Checks replies to requests without keys, by the rules of the workload.

use alloc::vec::Vec;

use kvs_core::op::{KVSOperation, Keyless, Outcome, Value};
use kvs_core::server::program::Workload;
use kvs_core::sorted::SortedSet;
use kvs_core::time::Time;
use kvs_core::transaction::IsolationLevel;

use super::mistake::{Mistake, SPREADING, answered};
use super::unseen::unseen_write;
use super::{batches, logs};
use crate::world::{MessageStatus, Moment, World};
use crate::{Input, Operation};

/// An addition or another write, as far as a read can know of it.
struct Sent<'a> {
    index: usize,
    value: &'a Value,
    /// Whether it was confirmed so long before the read that the read must contain it.
    is_old: bool,
}

impl Mistake {
    /// Checks the reply to the operation with this index. None if it is right, or if there is no reply yet.
    ///
    /// `isolation` is what transactions must have.
    pub(crate) fn of(
        workload: Workload,
        isolation: IsolationLevel,
        operations: &[Operation],
        index: usize,
    ) -> Option<Self> {
        if workload.has_transactions() {
            return batches::mistake(workload, isolation, operations, index)
                .or_else(|| unseen_write(operations, index));
        }
        let asked = &operations[index];
        let KVSOperation::Keyless(op) = asked.op() else { return None };
        if workload == Workload::Kafka {
            return logs::mistake(operations, index);
        }
        let (at, values) = reply(asked)?;
        match op {
            Keyless::Echo(value) => (values != [value.clone()]).then_some(Self::Changed { asked: index }),
            Keyless::Generate => {
                let mut others = (0..operations.len()).filter(|other| *other != index);
                let has_same =
                    |other: &usize| reply(&operations[*other]).is_some_and(|(then, id)| then <= at && id == values);
                others.find(has_same).map(|other| Self::Repeated { asked: index, other })
            }
            Keyless::Read => {
                let sent = sent(operations, asked.called, at);
                if workload.counts() { wrong_sum(index, values, &sent) } else { wrong_set(index, values, &sent) }
            }
            _ => None,
        }
    }
}

/// Returns when a read was answered, and the values in the reply.
fn reply(operation: &Operation) -> Option<(Time, &[Value])> {
    answered(operation).and_then(|(at, response)| Some((at, response.values()?)))
}

/// Returns the writes that a read may contain.
fn sent(operations: &[Operation], called: Time, at: Time) -> Vec<Sent<'_>> {
    let known = operations.iter().enumerate().filter(|(_, operation)| operation.called <= at);
    let sent = known.filter_map(|(index, operation)| {
        let KVSOperation::Keyless(Keyless::Broadcast(value) | Keyless::Add(value)) = operation.op() else {
            return None;
        };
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

fn wrong_set(read: usize, values: &[Value], sent: &[Sent<'_>]) -> Option<Mistake> {
    let all: SortedSet<&Value> = sent.iter().map(|write| write.value).collect();
    if let Some(value) = values.iter().find(|value| !all.contains(value)) {
        return Some(Mistake::Invented { read, value: value.clone() });
    }
    let found: SortedSet<&Value> = values.iter().collect();
    if let Some((_, value)) = values.iter().enumerate().find(|(index, value)| values[..*index].contains(value)) {
        return Some(Mistake::Twice { read, value: value.clone() });
    }
    let missing = sent.iter().find(|write| write.is_old && !found.contains(&write.value))?;
    Some(Mistake::Late { read, write: missing.index, value: missing.value.clone() })
}

fn wrong_sum(read: usize, values: &[Value], sent: &[Sent<'_>]) -> Option<Mistake> {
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
    match (is_in(possible), is_in(in_time)) {
        (false, _) => Some(Mistake::WrongSum { read, between: possible, is_late: false }),
        (true, false) => Some(Mistake::WrongSum { read, between: in_time, is_late: true }),
        (true, true) => None,
    }
}

/// Whether nothing has kept servers from exchanging messages in the time that a missing value had to arrive: since
/// [`SPREADING`] before the read, and for transactions since the write.
pub(super) fn was_undisturbed(
    mistake: &Mistake,
    operations: &[Operation],
    world: &World,
    inputs: &[(Moment, Input)],
) -> bool {
    let is_away = |node| !world.is_up(node) || world.is_paused(node);
    let is_held = world.in_flight().iter().any(|(_, status, _)| *status == MessageStatus::Held);
    if is_held || world.cuts().next().is_some() || world.node_ids().any(is_away) {
        return false;
    }
    let last = inputs.iter().rev().find(|(_, input)| !input.makes_requests());
    let last = last.map_or(Time::ZERO, |(moment, _)| moment.time);
    if let Mistake::Unseen { since, .. } = mistake {
        return last <= *since;
    }
    let read = mistake.operations().last().and_then(|index| operations.get(*index));
    read.is_some_and(|read| last + SPREADING <= read.called)
}
