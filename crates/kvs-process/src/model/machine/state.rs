//! Type-erased state machines.
//!
//! Servers hold their [`StateMachine`] as a [`MachineState`], so that they are compiled once instead of once per type
//! of machine. It is a copy-on-write pointer to an [`AnyMachine`].

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::ops::Deref;

use serde::{Serialize, Serializer};

use super::{Snapshot, StateMachine, to_response};
use crate::data::AnyData;
use crate::model::{KVSOperation, KVSResponse, Key, Value};
use crate::time::Time;

/// The dyn-compatible form of a [`StateMachine`] whose commands are [`KVSOperation`]s.
///
/// Every machine implements both traits, so the methods have different names to keep calls unambiguous.
pub trait AnyMachine: AnyData {
    /// Clones the machine into a new allocation.
    fn duplicate(&self) -> Arc<dyn AnyMachine>;
    /// See [`StateMachine::apply_command`].
    fn execute(&mut self, op: &KVSOperation) -> KVSResponse;
    /// See [`StateMachine::read_locally`].
    fn execute_locally(&mut self, op: &KVSOperation) -> KVSResponse;
    /// See [`StateMachine::begin_next_slot`].
    fn next_slot(&mut self, logged: Time, local: Time);
    /// See [`StateMachine::needs_slot`].
    fn must_log(&self, read: &KVSOperation, called: Time) -> bool;
    /// See [`StateMachine::stored_keys`].
    fn keys(&self) -> Vec<Key>;
    /// See [`StateMachine::stored_value`].
    fn value(&self, key: &Key) -> Option<Value>;
    /// See [`StateMachine::describe`].
    fn describe_key(&self, key: &Key) -> Option<String>;
    /// See [`StateMachine::snapshot`].
    fn save(&self) -> Snapshot;
    /// See [`StateMachine::restore`].
    fn load(&mut self, snapshot: &Snapshot) -> Option<()>;
    /// See [`StateMachine::retain_keys`].
    fn retain(&mut self, keep: &dyn Fn(&Key) -> bool);
    /// Adds the keys in a snapshot to this machine. Returns `None` if the snapshot is from a different type of machine.
    fn extend(&mut self, moved: &Snapshot) -> Option<()>;
}

impl<M: StateMachine> AnyMachine for M {
    fn duplicate(&self) -> Arc<dyn AnyMachine> {
        Arc::new(self.clone())
    }

    fn execute(&mut self, op: &KVSOperation) -> KVSResponse {
        let Some(command) = (op as &dyn Any).downcast_ref() else {
            return KVSResponse::UNSUPPORTED;
        };
        to_response::<M>(self.apply_command(command))
    }

    fn execute_locally(&mut self, op: &KVSOperation) -> KVSResponse {
        let Some(command) = (op as &dyn Any).downcast_ref() else {
            return KVSResponse::UNSUPPORTED;
        };
        to_response::<M>(self.read_locally(command))
    }

    fn next_slot(&mut self, logged: Time, local: Time) {
        self.begin_next_slot(logged, local);
    }

    fn must_log(&self, read: &KVSOperation, called: Time) -> bool {
        (read as &dyn Any)
            .downcast_ref()
            .is_some_and(|read| self.needs_slot(read, called))
    }

    fn keys(&self) -> Vec<Key> {
        self.stored_keys()
    }

    fn value(&self, key: &Key) -> Option<Value> {
        self.stored_value(key)
    }

    fn describe_key(&self, key: &Key) -> Option<String> {
        self.describe(key)
    }

    fn save(&self) -> Snapshot {
        self.snapshot()
    }

    fn load(&mut self, snapshot: &Snapshot) -> Option<()> {
        self.restore(snapshot)
    }

    fn retain(&mut self, keep: &dyn Fn(&Key) -> bool) {
        self.retain_keys(keep);
    }

    fn extend(&mut self, moved: &Snapshot) -> Option<()> {
        let mut other = M::default();
        other.restore(moved)?;
        self.take_over(&other);
        Some(())
    }
}

/// A state machine of any type. Clones share the machine until one of them modifies it.
#[derive(Clone, Debug)]
pub struct MachineState(Arc<dyn AnyMachine>);

impl MachineState {
    /// Erases the type of a machine. If its command type is not [`KVSOperation`], all operations will be refused.
    pub fn new(machine: impl StateMachine) -> Self {
        Self(Arc::new(machine))
    }

    /// Returns the machine if it is an `M`.
    pub fn get<M: StateMachine>(&self) -> Option<&M> {
        self.as_any().downcast_ref()
    }

    /// Returns a mutable reference to the machine if it is an `M`.
    pub fn get_mut<M: StateMachine>(&mut self) -> Option<&mut M> {
        // Check the type first, so that `to_mut` doesn't clone the machine for nothing.
        self.get::<M>()?;
        (self.to_mut() as &mut dyn Any).downcast_mut()
    }

    /// Returns a mutable reference to the machine, and clones the machine first if it is shared.
    #[expect(clippy::expect_used, reason = "no other pointer to a duplicate exists")]
    pub fn to_mut(&mut self) -> &mut dyn AnyMachine {
        if Arc::strong_count(&self.0) > 1 {
            self.0 = self.0.duplicate();
        }
        Arc::get_mut(&mut self.0).expect("the machine is not shared")
    }
}

impl Deref for MachineState {
    type Target = dyn AnyMachine;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl PartialEq for MachineState {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.equals(other.as_any())
    }
}

impl Eq for MachineState {}

impl Serialize for MachineState {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(&*self.0, serializer)
    }
}
