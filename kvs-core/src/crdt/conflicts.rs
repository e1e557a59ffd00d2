//! Marks that explain how the built-in registers settle conflicts.
//!
//! A merge is a pure function without a context, so the server compares the states afterward.

use core::cmp::Ordering;

use kvs_process::model::{KVSOperation, Key, StoredCrdt};
use kvs_process::process::Mark;

use super::{Causal, LastWriteWins, Siblings};

/// A value was concurrent with a delete.
pub const SURVIVES_DELETE: Mark = Mark("keeps a value, because a delete only removes what its client has seen");
/// A client's put has not replaced all values of its key.
pub const LEAVES_SIBLING: Mark = Mark("keeps another value, because a put only replaces what its client has seen");
/// A merge has combined concurrent values from two replicas.
pub const KEEPS_BOTH: Mark = Mark("keeps both writes, because neither had seen the other");
/// A write has replaced one that another replica had accepted.
pub const LATER_TIMESTAMP: Mark = Mark("lets the incoming write win, because it has the later timestamp");
/// A write has lost against the stored one.
pub const EARLIER_TIMESTAMP: Mark = Mark("discards the write, because the stored one wins by timestamp");
/// Two writes were concurrent, and only the one with the higher version remains.
pub const HIGHER_VERSION: Mark = Mark("picks one of two concurrent writes, by a rule that all replicas share");

/// Returns why a client's write has not simply replaced the key's value. `stored` is the state after the write.
pub(crate) fn write_conflict(op: &KVSOperation, stored: &StoredCrdt, has_changed: bool) -> Option<Mark> {
    if !has_changed && stored.get::<LastWriteWins>().is_some() {
        return Some(EARLIER_TIMESTAMP);
    }

    let siblings = stored.get::<Siblings>()?;
    match op {
        KVSOperation::Put(..) if has_several_values(siblings) => Some(LEAVES_SIBLING),
        KVSOperation::Delete(_) if has_value(siblings) => Some(SURVIVES_DELETE),
        _ => None,
    }
}

/// Returns how a merge of `mine` and `theirs` has settled a conflict, if there was one. `merged` is the new state, or
/// None if nothing has changed.
pub(crate) fn merge_conflict(
    key: &Key,
    mine: &StoredCrdt,
    theirs: &StoredCrdt,
    merged: Option<&StoredCrdt>,
) -> Option<Mark> {
    if let Some(mine) = mine.get::<Siblings>() {
        sibling_conflict(mine, theirs.get()?, merged?.get()?)
    } else if let Some(mine) = mine.get::<LastWriteWins>() {
        timestamp_conflict(mine, theirs.get()?)
    } else {
        version_conflict(key, mine.get()?, theirs.get()?)
    }
}

fn sibling_conflict(mine: &Siblings, theirs: &Siblings, merged: &Siblings) -> Option<Mark> {
    let has_news_for = |side: &Siblings| merged.versions().any(|(dot, _)| !side.context().covers(dot));
    if !has_value(theirs) && has_value(merged) {
        Some(SURVIVES_DELETE)
    } else if has_several_values(merged) && has_news_for(mine) && has_news_for(theirs) {
        Some(KEEPS_BOTH)
    } else {
        None
    }
}

fn timestamp_conflict(mine: &LastWriteWins, theirs: &LastWriteWins) -> Option<Mark> {
    // Writes at one replica follow each other, so they don't conflict.
    if mine.replica == theirs.replica {
        return None;
    }
    match theirs.time.cmp(&mine.time) {
        Ordering::Greater => Some(LATER_TIMESTAMP),
        Ordering::Less => Some(EARLIER_TIMESTAMP),
        Ordering::Equal => None,
    }
}

fn version_conflict(key: &Key, mine: &Causal, theirs: &Causal) -> Option<Mark> {
    let has_seen = |write: &Causal, other: &Causal| write.dependencies.0.get(key) >= Some(&other.version);
    let is_conflict = mine.value != theirs.value && !has_seen(mine, theirs) && !has_seen(theirs, mine);
    is_conflict.then_some(HIGHER_VERSION)
}

fn has_value(siblings: &Siblings) -> bool {
    siblings.versions().next().is_some()
}

/// Whether a read returns more than one value. Concurrent writes of the same value look like one.
fn has_several_values(siblings: &Siblings) -> bool {
    let mut values = siblings.versions().map(|(_, value)| value);
    let first = values.next();
    values.any(|value| Some(value) != first)
}
