//! The state of any [`StateMachine`], as servers hold it.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::ops::Deref;

use serde::{Serialize, Serializer};

use super::{Snapshot, StateMachine, to_answer};
use crate::data::AnyData;
use crate::model::{KVSOperation, KVSResponse, Key, Value};
use crate::time::Time;

/// A [`StateMachine`] whose commands are operations, as a trait object.
#[expect(missing_docs, reason = "the methods of `StateMachine`")]
pub trait AnyMachine: AnyData {
    fn duplicate(&self) -> Arc<dyn AnyMachine>;
    fn execute(&mut self, op: &KVSOperation) -> KVSResponse;
    fn execute_locally(&mut self, op: &KVSOperation) -> KVSResponse;
    fn next_slot(&mut self, logged: Time, local: Time);
    fn must_log(&self, read: &KVSOperation, called: Time) -> bool;
    fn keys(&self) -> Vec<Key>;
    fn value(&self, key: &Key) -> Option<Value>;
    fn line(&self, key: &Key) -> Option<String>;
    fn save(&self) -> Snapshot;
    fn load(&mut self, snapshot: &Snapshot) -> Option<()>;
    fn retain(&mut self, keeps: &dyn Fn(&Key) -> bool);
    /// Takes over the keys of a snapshot. Returns None if it is that of another machine.
    fn extend(&mut self, moved: &Snapshot) -> Option<()>;
}

impl<M: StateMachine> AnyMachine for M {
    fn duplicate(&self) -> Arc<dyn AnyMachine> {
        Arc::new(self.clone())
    }

    fn execute(&mut self, op: &KVSOperation) -> KVSResponse {
        let Some(command) = (op as &dyn Any).downcast_ref() else { return KVSResponse::UNSUPPORTED };
        to_answer::<M>(self.apply_command(command))
    }

    fn execute_locally(&mut self, op: &KVSOperation) -> KVSResponse {
        let Some(command) = (op as &dyn Any).downcast_ref() else { return KVSResponse::UNSUPPORTED };
        to_answer::<M>(self.read_locally(command))
    }

    fn next_slot(&mut self, logged: Time, local: Time) {
        self.begin_next_slot(logged, local);
    }

    fn must_log(&self, read: &KVSOperation, called: Time) -> bool {
        (read as &dyn Any).downcast_ref().is_some_and(|read| self.needs_slot(read, called))
    }

    fn keys(&self) -> Vec<Key> {
        self.stored_keys()
    }

    fn value(&self, key: &Key) -> Option<Value> {
        self.stored_value(key)
    }

    fn line(&self, key: &Key) -> Option<String> {
        self.describe(key)
    }

    fn save(&self) -> Snapshot {
        self.snapshot()
    }

    fn load(&mut self, snapshot: &Snapshot) -> Option<()> {
        self.restore(snapshot)
    }

    fn retain(&mut self, keeps: &dyn Fn(&Key) -> bool) {
        self.retain_keys(keeps);
    }

    fn extend(&mut self, moved: &Snapshot) -> Option<()> {
        let mut other = M::default();
        other.restore(moved)?;
        self.take_over(&other);
        Some(())
    }
}

/// The state of a machine of any type. Copies share it until one of them changes.
#[derive(Clone, Debug)]
pub struct MachineState(Arc<dyn AnyMachine>);

impl MachineState {
    /// Erases the type of a machine. It refuses all operations unless they are its commands.
    pub fn new(machine: impl StateMachine) -> Self {
        Self(Arc::new(machine))
    }

    /// Returns the machine if it is an `M`.
    pub fn get<M: StateMachine>(&self) -> Option<&M> {
        self.as_any().downcast_ref()
    }

    /// Returns the machine for changes, if it is an `M`.
    pub fn get_mut<M: StateMachine>(&mut self) -> Option<&mut M> {
        self.get::<M>()?;
        (self.to_mut() as &mut dyn Any).downcast_mut()
    }

    /// Returns the machine for changes. Duplicates it if a copy shares it.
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
