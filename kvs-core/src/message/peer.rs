//! The messages and timers of a [`Process`](crate::process::Process), with their types erased.

use alloc::borrow::Cow;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::{self, Debug};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Label;
use crate::data::{Data, to_bytes};

/// A value with the function that describes it.
#[derive(Clone)]
struct Described<T> {
    value: T,
    describe: fn(&T) -> Label<'_>,
}

trait Erased: Any + Send + Sync {
    fn label(&self) -> Label<'_>;
    fn debug(&self) -> &dyn Debug;
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<T: Debug + PartialEq + Send + Sync + 'static> Erased for Described<T> {
    fn label(&self) -> Label<'_> {
        (self.describe)(&self.value)
    }

    fn debug(&self) -> &dyn Debug {
        &self.value
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<Self>().is_some_and(|other| other.value == self.value)
    }
}

trait ErasedMessage: Erased {
    fn encode(&self) -> Vec<u8>;
    fn fields(&self) -> &dyn erased_serde::Serialize;
}

impl<T: Data> ErasedMessage for Described<T> {
    fn encode(&self) -> Vec<u8> {
        to_bytes(&self.value)
    }

    fn fields(&self) -> &dyn erased_serde::Serialize {
        &self.value
    }
}

/// A message as it comes from a real network. Only its receiver knows its type.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Undecoded(Vec<u8>);

/// A message between servers, of the type that their [`Process`](crate::process::Process) declares.
#[derive(Clone)]
pub struct PeerMessage(Arc<dyn ErasedMessage>);

impl PeerMessage {
    /// Erases the type of a message.
    pub fn new<T: Data>(value: T, describe: fn(&T) -> Label<'_>) -> Self {
        Self(Arc::new(Described { value, describe }))
    }

    /// Returns the message if it has the type `T`.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let described: &Described<T> = (&*self.0 as &dyn Any).downcast_ref()?;
        Some(&described.value)
    }

    /// Returns the message if it has the type `T`, or if it has come from a real network and is an encoded `T`.
    pub(crate) fn take<T: Data>(self) -> Option<T> {
        match (self.0 as Arc<dyn Any + Send + Sync>).downcast::<Described<T>>() {
            Ok(described) => Some(Arc::unwrap_or_clone(described).value),
            Err(other) => postcard::from_bytes(&other.downcast_ref::<Described<Undecoded>>()?.value.0).ok(),
        }
    }

    /// Describes the message.
    pub fn label(&self) -> Label<'_> {
        self.0.label()
    }
}

impl Debug for PeerMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.debug().fmt(f)
    }
}

impl PartialEq for PeerMessage {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(&*other.0)
    }
}

impl Eq for PeerMessage {}

/// Formats for people get the fields. Binary ones get bytes, so that they can be read back without knowing the type.
impl Serialize for PeerMessage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.get::<Undecoded>() {
            Some(Undecoded(bytes)) => serializer.serialize_bytes(bytes),
            None if serializer.is_human_readable() => self.0.fields().serialize(serializer),
            None => serializer.serialize_bytes(&self.0.encode()),
        }
    }
}

impl<'de> Deserialize<'de> for PeerMessage {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::new(Undecoded::deserialize(deserializer)?, |_| Label::new("Message", "not decoded")))
    }
}

/// The traits that the name of a timer needs. A type has them after `#[derive(Clone, Debug, PartialEq)]`.
pub trait TimerName: Clone + Debug + PartialEq + Send + Sync + 'static {}

impl<T: Clone + Debug + PartialEq + Send + Sync + 'static> TimerName for T {}

/// A timer of any node.
#[derive(Clone)]
pub struct Timer(Arc<dyn Erased>);

impl Timer {
    /// Erases the type of a timer.
    pub fn new<T: TimerName>(value: T, describe: fn(&T) -> Label<'_>) -> Self {
        Self(Arc::new(Described { value, describe }))
    }

    /// Returns the timer if it has the type `T`.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let described: &Described<T> = (&*self.0 as &dyn Any).downcast_ref()?;
        Some(&described.value)
    }

    /// Describes what happens when the timer fires.
    pub fn label(&self) -> Label<'_> {
        self.0.label()
    }

    /// Returns the timer's name in schedules. Timers that differ only in their data have the same one.
    pub fn name(&self) -> Cow<'static, str> {
        self.label().kind
    }
}

impl Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.debug().fmt(f)
    }
}

impl PartialEq for Timer {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(&*other.0)
    }
}

impl Eq for Timer {}

/// Writes the `Debug` text, which tells timers apart.
impl Serialize for Timer {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{self:?}"))
    }
}
