//! Runs a user's state machine on the replicas of a built-in backend.
//!
//! Backends only know key-value operations, so a user's commands travel encoded in [`Op::Custom`]. [`PerKey`] decodes
//! and applies them. It also checks the properties that replication relies on, such as determinism, after every
//! command. That way, a mistake is reported at the first command that exposes it.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_core::catalog::parts::ValueKind;
use kvs_process::data::{encode, fail};
use kvs_process::model::{KVSOperation as Op, KVSResponse, Key, MachineState, Value, takes_operations};
use kvs_process::store::InitialState;
use kvs_process::store::guard::{catch, resume};
use serde::{Deserialize, Serialize};

use super::{StateMachine, random_request, set_specification};
use crate::Random;
use crate::data::{decode, to_bytes};
use crate::erased_store::ErasedStore;
use crate::values::{KVStoreSMR, KeyValue};

/// Makes `M` the state machine that the store replicates, and the specification of its responses.
pub(crate) fn add_to<M: StateMachine>(mut store: ErasedStore) -> ErasedStore {
    let machine = MachineState::new(M::default());
    // The two built-in machines have configurations of their own.
    if machine.get::<KVStoreSMR>().is_some() {
        store.config = ValueKind::Smr.apply_to(store.config);
    } else if machine.get::<KeyValue>().is_some() {
        store.config = ValueKind::KeyValue.apply_to(store.config);
    } else {
        // The backend can run a machine directly if its commands are key-value operations. Any other machine is wrapped
        // in `PerKey`, which decodes its commands.
        let initial = if takes_operations::<M>() {
            machine
        } else {
            MachineState::new(PerKey::<M>::default())
        };
        store.config = store.config.with_values(InitialState::Machine(initial));
        store.config.custom.has_own_storage = true;
    }
    set_specification::<M>(store)
}

/// One instance of the user's machine for each key that has been written.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct PerKey<M>(BTreeMap<Key, Arc<M>>);

impl<M: StateMachine> StateMachine for PerKey<M> {
    type Command = Op;
    type Response = KVSResponse;

    fn apply_command(&mut self, op: &Op) -> KVSResponse {
        let Op::Custom(op) = op else {
            return KVSResponse::UNSUPPORTED;
        };
        let Some(command) = op.data.to() else {
            return KVSResponse::UNSUPPORTED;
        };

        let before = self.0.get(&op.key).cloned().unwrap_or_default();
        let (after, response) = apply_checked(&*before, &command);
        if op.is_write {
            self.0.insert(op.key.clone(), Arc::new(after));
        }
        KVSResponse::Custom(encode(&response))
    }

    fn random_command(random: &mut Random<'_>) -> Op {
        random_request::<M>(random)
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.0.keys().cloned().collect()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        Some(Value::abridged(&format!("{:?}", self.0.get(key)?)))
    }

    fn describe(&self, key: &Key) -> Option<String> {
        let state = self.0.get(key)?;
        // A state machine without keys has its state under the empty key, which isn't worth showing.
        if key.as_str().is_empty() {
            return Some(format!("{state:?}"));
        }
        Some(format!("{key} = {state:?}"))
    }

    fn retain_keys(&mut self, keeps: &dyn Fn(&Key) -> bool) {
        self.0.retain(|key, _| keeps(key));
    }

    fn take_over(&mut self, moved: &Self) {
        self.0.extend(moved.0.clone());
    }
}

/// Executes a command, and returns the next state and the response. Fails the run if the machine breaks its contract.
fn apply_checked<M: StateMachine>(before: &M, command: &M::Command) -> (M, M::Response) {
    let (after, response) = apply_twice(before, command);

    let restored: M = decode(&to_bytes(&after));
    if restored != after {
        fail(format!(
            "the state doesn't survive serialization:\n  before: {after:?}\n  after:  {restored:?}"
        ));
    }

    let details = || format!("\n  before:  {before:?}\n  command: {command:?}\n  after:   {after:?}");
    if M::is_read(command) && after != *before {
        fail(format!(
            "`is_read` is true for a command that changes the state{}",
            details()
        ));
    }
    if let Err(why) = after.invariant() {
        fail(format!("the invariant is broken: {why}{}", details()));
    }
    (after, response)
}

/// Executes a command on two copies of a state, and fails the run if that panics or if the results differ.
fn apply_twice<M: StateMachine>(before: &M, command: &M::Command) -> (M, M::Response) {
    let mut first = before.clone();
    // Unlike a clone, a decoded copy iterates over its hash maps in a different order, as another replica would.
    let mut second: M = decode(&to_bytes(before));

    let (first_response, second_response) = catch(|| (first.apply_command(command), second.apply_command(command)))
        .unwrap_or_else(|panic| resume(panic, &format!("\n  state:   {before:?}\n  command: {command:?}")));
    if first != second || first_response != second_response {
        fail(format!(
            "the state machine is not deterministic: does it read a clock, a random number or the order of a \
             HashMap?\n  state:   {before:?}\n  command: {command:?}\n  once:    {first_response:?}, {first:?}\n  \
             again:   {second_response:?}, {second:?}"
        ));
    }
    (first, first_response)
}
