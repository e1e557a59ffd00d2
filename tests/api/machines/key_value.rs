//! A user's state machine that takes the built-in operations must behave like a key-value store.

use kvs_zoo::backend::Raft;
use kvs_zoo::prelude::*;

use super::hunt_machine;
use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

type Correct = Wrapper<false>;
type IgnoresDeletes = Wrapper<true>;

/// Passes its commands to the built-in machine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Wrapper<const IGNORES_DELETES: bool>(KeyValue);

impl<const IGNORES_DELETES: bool> StateMachine for Wrapper<IGNORES_DELETES> {
    type Command = KVSOperation;
    type Response = KVSResponse;

    fn apply_command(&mut self, op: &KVSOperation) -> KVSResponse {
        match op {
            KVSOperation::Delete(_) if IGNORES_DELETES => KVSResponse::DeleteOk,
            _ => self.0.apply_command(op),
        }
    }

    fn random_command(random: &mut Random<'_>) -> KVSOperation {
        KeyValue::random_command(random)
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.0.stored_keys()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        self.0.stored_value(key)
    }
}

#[test]
fn correct_machine_passes() {
    assert_passes(hunt_machine::<Correct>(Raft).runs(15).check(Guarantee::Linearizability));
}

#[test]
fn machine_that_ignores_deletes_is_not_linearizable() {
    let search = hunt_machine::<IgnoresDeletes>(Raft).runs(100);

    let failure = failure_of(search.check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 4);
}
