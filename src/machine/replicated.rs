//! Puts a user's state machine into a built-in store, and checks each of its steps.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_core::catalog::parts::ValueKind;
use kvs_process::data::encode;
use kvs_process::model::{KVSOperation as Op, KVSResponse as Answer, Key, MachineState, Value, takes_operations};
use kvs_process::store::InitialState;
use serde::{Deserialize, Serialize};

use super::{StateMachine, random_request, specify};
use crate::Random;
use crate::blueprint::ErasedStore;
use crate::data::{decode, to_bytes};
use crate::guard::{catch, fail};
use crate::values::{KVStoreSMR, KeyValue};

/// Makes a store that orders requests execute them on this machine.
pub(crate) fn add_to<M: StateMachine>(mut blueprint: ErasedStore) -> ErasedStore {
    let machine = MachineState::new(M::default());
    if machine.get::<KVStoreSMR>().is_some() {
        blueprint.config = ValueKind::Smr.put_into(blueprint.config);
    } else if machine.get::<KeyValue>().is_some() {
        blueprint.config = ValueKind::KeyValue.put_into(blueprint.config);
    } else {
        let initial = if takes_operations::<M>() { machine } else { MachineState::new(PerKey::<M>::default()) };
        blueprint.config = blueprint.config.with_values(InitialState::Machine(initial));
        blueprint.config.custom.has_own_storage = true;
    }
    specify::<M>(blueprint)
}

/// A user's machine for each key. It executes the commands that travel as custom operations, and checks each step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct PerKey<M>(BTreeMap<Key, Arc<M>>);

impl<M: StateMachine> StateMachine for PerKey<M> {
    type Command = Op;
    type Response = Answer;

    fn apply_command(&mut self, op: &Op) -> Answer {
        let Op::Custom(op) = op else { return Answer::UNSUPPORTED };
        let Some(command) = op.data.to() else { return Answer::UNSUPPORTED };
        let before = self.0.get(&op.key).cloned().unwrap_or_default();
        let (after, response) = checked_step(&*before, &command);
        if op.is_write {
            self.0.insert(op.key.clone(), Arc::new(after));
        }
        Answer::Custom(encode(&response))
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
        Some(format!("{key} = {:?}", self.0.get(key)?))
    }

    fn retain_keys(&mut self, keeps: &dyn Fn(&Key) -> bool) {
        self.0.retain(|key, _| keeps(key));
    }

    fn take_over(&mut self, moved: &Self) {
        self.0.extend(moved.0.clone());
    }
}

/// Executes a command, and returns the next state and the response. Fails the run if the machine breaks its contract.
fn checked_step<M: StateMachine>(before: &M, command: &M::Command) -> (M, M::Response) {
    // In the decoded twin, hash maps have another order, as at another replica.
    let (mut after, mut twin): (M, M) = (before.clone(), decode(&to_bytes(before)));
    let (response, twins_response) = catch(|| (after.apply_command(command), twin.apply_command(command)))
        .unwrap_or_else(|why| fail(format!("{why}\n  state:   {before:?}\n  command: {command:?}")));
    if after != twin || response != twins_response {
        fail(format!(
            "the state machine is not deterministic: does it read a clock, a random number or the order of a \
             HashMap?\n  state:   {before:?}\n  command: {command:?}\n  once:    {response:?}, {after:?}\n  \
             again:   {twins_response:?}, {twin:?}"
        ));
    }
    let restored: M = decode(&to_bytes(&after));
    if restored != after {
        fail(format!("the state doesn't survive serialization:\n  before: {after:?}\n  after:  {restored:?}"));
    }
    let step = || format!("\n  before:  {before:?}\n  command: {command:?}\n  after:   {after:?}");
    if M::is_read(command) && after != *before {
        fail(format!("`is_read` is true for a command that changes the state{}", step()));
    }
    if let Err(why) = after.invariant() {
        fail(format!("the invariant is broken: {why}{}", step()));
    }
    (after, response)
}
