//! Workloads: the kinds of data that a store can hold.
//!
//! Most stores map keys to values. Others replicate a single object, such as a set or a counter. An [`ObjectType`]
//! describes the operations of such an object, so that the simulator can parse, generate and check them.

use alloc::string::ToString;

use super::{KVSOperation, Key, Keyless, Value};

/// The kind of data that a store holds, which determines the requests that clients send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// Keys with values.
    Map,
    /// One object with operations of its own, such as a set. Its requests are [`Keyless`].
    Object(&'static ObjectType),
}

impl Workload {
    /// Whether requests name keys.
    pub fn has_keys(self) -> bool {
        self == Self::Map
    }

    /// Returns the type of the object, or `None` for a map.
    pub fn object(self) -> Option<&'static ObjectType> {
        match self {
            Self::Map => None,
            Self::Object(object) => Some(object),
        }
    }

    /// Returns the specification that the object's reads are checked against. `None` for a map, and for an object
    /// without a specification.
    pub fn model(self) -> Option<ObjectModel> {
        self.object()?.model
    }

    /// Looks up one of the object's updates by its name, such as `add`.
    pub fn update(self, verb: &str) -> Option<&'static UpdateType> {
        self.object()?.updates.iter().find(|update| update.verb == verb)
    }

    /// Generates a request for the object, or returns `None` for a map. For an update, `number` determines the verb and
    /// the argument, and must be unique within the run.
    pub fn request(self, is_read: bool, number: u32) -> Option<KVSOperation> {
        let updates = self.object()?.updates;
        if is_read {
            return Some(KVSOperation::Keyless(Keyless::Read));
        }

        // The last decimal digit of `number` identifies the client, and the remaining digits count that client's
        // requests. Choose by the count alone, so that each client cycles through all updates.
        let update = &updates[(number / 10) as usize % updates.len()];
        Some(update.request((update.argument)(number)))
    }
}

/// Describes a replicated object. Every object supports `read`, in addition to the updates listed here.
#[derive(Debug)]
pub struct ObjectType {
    /// The name of the type, such as `set`. Replicas use it as the key under which they store the object.
    pub name: &'static str,
    /// The operations that change the object. Must not be empty.
    pub updates: &'static [UpdateType],
    /// The specification that reads are checked against. Without a model, the search checks that replicas converge.
    pub model: Option<ObjectModel>,
}

/// Objects with equal names are equal.
impl PartialEq for ObjectType {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for ObjectType {}

impl ObjectType {
    /// Returns the key under which replicas store the object.
    pub fn key(&self) -> Key {
        Key::abridged(self.name)
    }
}

/// Describes one kind of update of a replicated object, such as `add` for a set. Every update takes one argument.
#[derive(Debug)]
pub struct UpdateType {
    /// The update's name in schedules and on buttons, such as `add`. It must be a single lowercase word, and must not
    /// clash with a keyword that starts a schedule statement.
    pub verb: &'static str,
    /// Generates the argument of a random request from a number that is unique within the run.
    pub argument: fn(u32) -> Value,
}

impl UpdateType {
    /// Returns the request for this update.
    pub fn request(&self, argument: Value) -> KVSOperation {
        KVSOperation::Keyless(Keyless::update(self.verb, argument))
    }

    /// An [`argument`](Self::argument) function that uses the number as it is, so that no two requests have the same
    /// argument.
    pub fn unique_argument(number: u32) -> Value {
        Value::abridged(&number.to_string())
    }
}

/// A specification for the reads of an object whose only update is `add`, as in Jepsen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectModel {
    /// A read returns all elements that were added.
    Set,
    /// A read returns the sum of all numbers that were added.
    Counter,
}

impl ObjectModel {
    /// Describes the specification for the user.
    pub fn rule(self) -> &'static str {
        match self {
            Self::Set => "Each read must return all values. A new one may take 10 s to reach the other servers.",
            Self::Counter => "Each read must return the sum. A new number may take 10 s to reach the other servers.",
        }
    }
}

/// Returns the key `k1`, `k2` and so on. Random requests use these keys.
pub fn numbered_key(number: u32) -> Key {
    Key::abridged(&format!("k{number}"))
}
