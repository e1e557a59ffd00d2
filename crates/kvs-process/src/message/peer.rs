//! Type-erased messages and timers.
//!
//! Each [`Process`](crate::process::Process) declares its own message and timer types, but the simulator is not generic
//! over them. [`PeerMessage`] and [`Timer`] hide the type, and keep what the simulator needs: a [`Label`], `Debug`
//! output, comparison and serialization. The process gets its own type back by downcasting.

use alloc::borrow::Cow;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::{self, Debug};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Label;
use crate::data::{Data, to_bytes};

/// The traits that a message between servers needs. A type has them after `#[derive(Clone, Debug)]`.
pub trait PlainMessage: Clone + Debug + Send + Sync + 'static {}

impl<T: Clone + Debug + Send + Sync + 'static> PlainMessage for T {}

/// A message between servers, of the type that their [`Process`](crate::process::Process) declares.
#[derive(Clone)]
pub struct PeerMessage {
    inner: Arc<dyn AnyWithLabel>,
    /// The functions that encode, decode and compare this type of message. `None` if the process doesn't declare its
    /// messages as serializable.
    codec: Option<&'static Codec>,
}

impl PeerMessage {
    /// Erases the type of a message.
    pub fn new<T: Data>(value: T, describe: fn(&T) -> Label<'_>) -> Self {
        Self::with_codec(value, describe, Some(Codec::new::<T>()))
    }

    /// Erases the type of a message that may not be serializable. Without a codec, the message is compared and
    /// serialized by its `Debug` text.
    pub(crate) fn with_codec<T: PlainMessage>(
        value: T,
        describe: fn(&T) -> Label<'_>,
        codec: Option<&'static Codec>,
    ) -> Self {
        Self {
            inner: Arc::new(WithLabel { value, describe }),
            codec,
        }
    }

    /// Returns the message if it has the type `T`.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let labeled: &WithLabel<T> = (&*self.inner as &dyn Any).downcast_ref()?;
        Some(&labeled.value)
    }

    /// Returns the message if it has the type `T`, or if it has come from a real network and is an encoded `T`.
    pub(crate) fn take<T: PlainMessage>(self, codec: Option<&Codec>) -> Option<T> {
        match (self.inner as Arc<dyn Any + Send + Sync>).downcast::<WithLabel<T>>() {
            Ok(labeled) => Some(Arc::unwrap_or_clone(labeled).value),
            Err(other) => {
                let Undecoded(bytes) = &other.downcast_ref::<WithLabel<Undecoded>>()?.value;
                let decoded = (codec?.decode)(bytes)?;
                decoded.downcast().ok().map(Arc::unwrap_or_clone)
            }
        }
    }

    /// Describes the message.
    pub fn label(&self) -> Label<'_> {
        self.inner.label()
    }
}

impl Debug for PeerMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.debug().fmt(f)
    }
}

impl PartialEq for PeerMessage {
    fn eq(&self, other: &Self) -> bool {
        match self.codec {
            Some(codec) => (codec.equals)(&*self.inner, &*other.inner),
            None => Arc::ptr_eq(&self.inner, &other.inner) || format!("{self:?}") == format!("{other:?}"),
        }
    }
}

impl Eq for PeerMessage {}

/// Human-readable formats get the message's fields. Binary formats get a byte string, which can be deserialized without
/// knowing the message's type.
impl Serialize for PeerMessage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(Undecoded(bytes)) = self.get() {
            return serializer.serialize_bytes(bytes);
        }
        match self.codec {
            Some(codec) if serializer.is_human_readable() => (codec.as_serialize)(&*self.inner).serialize(serializer),
            Some(codec) => serializer.serialize_bytes(&(codec.encode)(&*self.inner)),
            None => serializer.collect_str(&format_args!("{self:?}")),
        }
    }
}

impl<'de> Deserialize<'de> for PeerMessage {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = Undecoded::deserialize(deserializer)?;
        Ok(Self::new(bytes, |_| Label::new(Label::UNNAMED_MESSAGE, "not decoded")))
    }
}

/// A table of functions that encode, decode and compare the messages of one type `T`.
///
/// The `&dyn Any` arguments are `WithLabel<T>` values. Only the second argument of `equals` may have another type.
#[derive(Debug)]
pub struct Codec {
    encode: fn(&dyn Any) -> Vec<u8>,
    decode: fn(&[u8]) -> Option<Arc<dyn Any + Send + Sync>>,
    as_serialize: fn(&dyn Any) -> &dyn erased_serde::Serialize,
    equals: fn(&dyn Any, &dyn Any) -> bool,
}

impl Codec {
    pub(crate) fn new<T: Data>() -> &'static Self {
        &Self {
            encode: |message| to_bytes(downcast_message::<T>(message)),
            decode: |bytes| Some(Arc::new(postcard::from_bytes::<T>(bytes).ok()?)),
            as_serialize: |message| downcast_message::<T>(message),
            equals: |one, other| {
                other
                    .downcast_ref::<WithLabel<T>>()
                    .is_some_and(|other| other.value == *downcast_message(one))
            },
        }
    }
}

#[expect(clippy::expect_used, reason = "a message has the codec of its own type")]
fn downcast_message<T: Any>(message: &dyn Any) -> &T {
    &message
        .downcast_ref::<WithLabel<T>>()
        .expect("a codec gets messages of its own type")
        .value
}

/// A message as it comes from a real network. Only its receiver knows its type.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Undecoded(Vec<u8>);

/// The traits that the name of a timer needs. A type has them after `#[derive(Clone, Debug, PartialEq)]`.
pub trait TimerName: Clone + Debug + PartialEq + Send + Sync + 'static {}

impl<T: Clone + Debug + PartialEq + Send + Sync + 'static> TimerName for T {}

/// A type-erased timer, which can hold a value of any node's timer type.
#[derive(Clone)]
pub struct Timer(Arc<dyn AnyTimer>);

impl Timer {
    /// Erases the type of a timer.
    pub fn new<T: TimerName>(value: T, describe: fn(&T) -> Label<'_>) -> Self {
        Self(Arc::new(WithLabel { value, describe }))
    }

    /// Returns the timer if it has the type `T`.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let labeled: &WithLabel<T> = (&*self.0 as &dyn Any).downcast_ref()?;
        Some(&labeled.value)
    }

    /// Describes what happens when the timer fires.
    pub fn label(&self) -> Label<'_> {
        self.0.label()
    }

    /// Returns the timer's name in schedules. Timers that differ only in their data have the same name.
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

/// Serializes the `Debug` text, because timer types are not required to implement `Serialize`.
impl Serialize for Timer {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{self:?}"))
    }
}

/// A message or timer, together with the function that creates its label.
#[derive(Clone)]
struct WithLabel<T> {
    value: T,
    describe: fn(&T) -> Label<'_>,
}

/// A [`WithLabel`] of any type.
trait AnyWithLabel: Any + Send + Sync {
    fn label(&self) -> Label<'_>;
    fn debug(&self) -> &dyn Debug;
}

/// A [`WithLabel`] that holds a timer. Unlike messages, timers always implement `PartialEq`.
trait AnyTimer: AnyWithLabel {
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<T: Debug + Send + Sync + 'static> AnyWithLabel for WithLabel<T> {
    fn label(&self) -> Label<'_> {
        (self.describe)(&self.value)
    }

    fn debug(&self) -> &dyn Debug {
        &self.value
    }
}

impl<T: TimerName> AnyTimer for WithLabel<T> {
    fn equals(&self, other: &dyn Any) -> bool {
        other
            .downcast_ref::<Self>()
            .is_some_and(|other| other.value == self.value)
    }
}
