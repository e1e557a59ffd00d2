//! Questions about the operations in a history: what each of them read or wrote, and what its client knew at the time.

use kvs_process::model::{KVSOperation, Key, Value, Write};
use kvs_sim::Operation;
use kvs_sim::check::{is_refused, successful_reply};
use kvs_sim::edit::is_open_traffic;

/// Returns what an operation writes to `key`, if anything. Ignores custom operations, whose meaning is up to the user.
pub(super) fn write_of(operation: &Operation, key: &Key) -> Option<Write> {
    match operation.op() {
        KVSOperation::Custom(_) => None,
        op => Write::from_op(op, key),
    }
}

/// Returns the values that a read found under a key. None if it didn't read the key.
pub(super) fn values_read<'a>(operation: &'a Operation, key: &Key) -> Option<&'a [Value]> {
    let (_, response) = successful_reply(operation)?;
    let item = || {
        response
            .items()
            .iter()
            .find(|item| item.key == *key)
            .map(|item| &*item.values)
    };
    match operation.op() {
        KVSOperation::Get(asked) if asked == key => response.values(),
        KVSOperation::MGet(_) => item(),
        // `GetAll` lists every key, so if this key is missing from the reply, the read found no value for it.
        KVSOperation::GetAll => item().or(Some(&[])),
        _ => None,
    }
}

/// Returns the indices of the operations that may have stored this value.
pub(super) fn writers(operations: &[Operation], key: &Key, value: &Value) -> impl Iterator<Item = usize> {
    operations
        .iter()
        .enumerate()
        .filter(move |(_, operation)| operation.op().puts().contains(&(key, value)) && !is_refused(operation))
        .map(|(index, _)| index)
}

/// Whether `read` returned a value that `write` stores.
pub(super) fn has_seen(read: &Operation, write: &Operation) -> bool {
    write
        .op()
        .puts()
        .iter()
        .any(|(key, value)| values_read(read, key).is_some_and(|values| values.contains(value)))
}

/// Whether two operations come from the same client. In open-loop traffic, one node runs many sessions at once, and
/// each of them counts as a client of its own.
pub(super) fn is_same_client(one: &Operation, other: &Operation) -> bool {
    let is_same_session = one.id.client == other.id.client;
    let is_same_node = one.client() == other.client();
    is_same_session || (is_same_node && !is_open_traffic(one) && !is_open_traffic(other))
}

/// Whether the client of `write` knew about the `earlier` write, because it had made that write or read its value.
pub(super) fn knew_about(operations: &[Operation], write: &Operation, earlier: &Operation) -> bool {
    if is_same_client(write, earlier) {
        return true;
    }
    operations
        .iter()
        .any(|read| is_same_client(read, write) && read.is_answered_by(write.called) && has_seen(read, earlier))
}
