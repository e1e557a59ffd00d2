//! The data that the requests of a store are about. Most stores map keys to values.

use alloc::string::ToString;

use super::{KVSOperation, Key, Keyless, Value};

/// The kind of data that the requests of a store are about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// Keys with values.
    Map,
    /// One object with operations of its own, such as a set. Its requests are [`Keyless`].
    Object(&'static ObjectType),
}

/// The operations of a replicated object. Besides its updates, it has `read`.
#[derive(Debug)]
pub struct ObjectType {
    /// Its name, such as `set`. Replicas store it under this key.
    pub name: &'static str,
    /// Its updates. There is at least one.
    pub updates: &'static [UpdateType],
    /// The model against which its reads are checked. Without one, the search checks that replicas converge.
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

/// An update of an object, which has one argument.
#[derive(Debug)]
pub struct UpdateType {
    /// Its name in schedules and on buttons, such as `add`: one word in lower case, which begins no other statement.
    pub verb: &'static str,
    /// Returns the argument of a random request, from a number that no other request of the run has.
    pub argument: fn(u32) -> Value,
}

impl UpdateType {
    /// Returns the request for this update.
    pub fn request(&self, argument: Value) -> KVSOperation {
        KVSOperation::Keyless(Keyless::update(self.verb, argument))
    }

    /// Returns a number itself as the [`argument`](Self::argument), so that each random request has another one.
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
    /// Says what must hold for replies, in two sentences.
    pub fn rule(self) -> &'static str {
        match self {
            Self::Set => "Each read must return all values. A new one may take 10 s to reach the other servers.",
            Self::Counter => "Each read must return the sum. A new number may take 10 s to reach the other servers.",
        }
    }
}

impl Workload {
    /// Whether requests name keys.
    pub fn has_keys(self) -> bool {
        self == Self::Map
    }

    /// Returns the object, if requests are about one.
    pub fn object(self) -> Option<&'static ObjectType> {
        match self {
            Self::Map => None,
            Self::Object(object) => Some(object),
        }
    }

    /// Returns the model of the object, if there is an object and it has one.
    pub fn model(self) -> Option<ObjectModel> {
        self.object()?.model
    }

    /// Returns the update of the object with this verb.
    pub fn update(self, verb: &str) -> Option<&'static UpdateType> {
        self.object()?.updates.iter().find(|update| update.verb == verb)
    }

    /// Returns a read, or an update that follows from `number`, which is unique in the run. None if requests are gets
    /// and puts.
    pub fn request(self, reads: bool, number: u32) -> Option<KVSOperation> {
        let updates = self.object()?.updates;
        if reads {
            return Some(KVSOperation::Keyless(Keyless::Read));
        }
        // The last digit says who sends the request, and the others count its requests.
        let update = &updates[(number / 10) as usize % updates.len()];
        Some(update.request((update.argument)(number)))
    }
}

/// Returns a key of random requests: `k1`, `k2` and so on.
pub fn numbered_key(number: u32) -> Key {
    Key::abridged(&format!("k{number}"))
}
