//! Computes how stale the reads of a history were.
//!
//! A value is *replaced* as soon as a later write of its key is acknowledged. Only writes that began after the value's
//! own write had ended count as later, because concurrent writes may take effect in either order. The *staleness* of a
//! read is how long its value had already been replaced when the read began.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::time::{Span, Time};

use crate::History;

pub(super) struct MeasuredRead {
    pub(super) called: Time,
    pub(super) ended: Time,
    /// How long the returned value had already been replaced when the read began. Zero if the value was current.
    pub(super) staleness: Span,
}

/// Returns each answered get of a history, with its staleness.
pub(super) fn answered_reads(history: &History) -> Vec<MeasuredRead> {
    let writes_by_key = writes_by_key(history);
    let mut reads = Vec::new();
    for operation in history.operations() {
        if let KVSOperation::Get(key) = operation.op()
            && let Some(ended) = &operation.ended
            && let Outcome::Ok(response) = &ended.outcome
            && let Some(values) = response.values()
        {
            let writes = writes_by_key.get(key).map(Vec::as_slice).unwrap_or_default();
            let staleness = staleness(values, writes, operation.called);
            reads.push(MeasuredRead {
                called: operation.called,
                ended: ended.at,
                staleness,
            });
        }
    }
    reads
}

#[derive(Clone)]
struct TimedWrite<'a> {
    /// The new value, or `None` for a delete.
    value: Option<&'a Value>,
    called: Time,
    /// When the write ended, or `None` if it may still take effect.
    ended: Option<Time>,
    is_acknowledged: bool,
}

impl TimedWrite<'_> {
    /// Whether a read that has returned `values` may have seen this write.
    fn explains(&self, values: &[Value]) -> bool {
        match self.value {
            Some(value) => values.contains(value),
            None => values.is_empty(),
        }
    }
}

fn writes_by_key(history: &History) -> SortedMap<&Key, Vec<TimedWrite<'_>>> {
    let mut writes: SortedMap<&Key, Vec<TimedWrite<'_>>> = SortedMap::new();
    for operation in history.operations() {
        let (key, value) = match operation.op() {
            KVSOperation::Put(key, value)
            | KVSOperation::PutIf(key, value, _)
            | KVSOperation::PutFor(key, value, _) => (key, Some(value)),
            KVSOperation::Delete(key) => (key, None),
            _ => continue,
        };
        writes.entry(key).or_default().push(TimedWrite {
            value,
            called: operation.called,
            ended: operation
                .ended
                .as_ref()
                .filter(|ended| ended.outcome != Outcome::Maybe)
                .map(|ended| ended.at),
            is_acknowledged: operation.is_answered(),
        });
    }
    writes
}

/// Returns the staleness of a read that began at `called` and returned `values`. If several writes can explain that
/// result, the read gets the lowest staleness among them.
fn staleness(values: &[Value], writes: &[TimedWrite<'_>], called: Time) -> Span {
    let staleness_of = |written: Time| replaced_at(written, writes).map_or(Span::ZERO, |at| called.since(at));

    // A read that finds nothing may also have seen the empty store from before the first write.
    let initial_state = values.is_empty().then(|| staleness_of(Time::ZERO));
    writes
        .iter()
        .filter(|write| write.explains(values))
        .map(|write| write.ended.map_or(Span::ZERO, staleness_of))
        .chain(initial_state)
        .min()
        .unwrap_or(Span::ZERO)
}

/// Returns when a value was replaced, given that its write ended at `written`. That is the earliest acknowledgment of
/// any write that began from then on.
fn replaced_at(written: Time, writes: &[TimedWrite<'_>]) -> Option<Time> {
    writes
        .iter()
        .filter(|write| write.is_acknowledged && write.called >= written)
        .filter_map(|write| write.ended)
        .min()
}
