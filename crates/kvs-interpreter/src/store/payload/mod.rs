//! The messages and timers of interpreted servers.
//!
//! The simulator has to compare, serialize and label them, but an interpreted [`Value`] doesn't even know its type.
//! [`InterpretedPayload`] therefore bundles the value with its encoding and a source for its label. Both are computed
//! during the step that creates the value, where a failure can still be reported as an error in that step.

mod file;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::message::{Label, PeerMessage, Timer};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use self::file::{FilePayload, PayloadKind};
use super::code::{Describer, StoreCode};
use super::encoding::serialize_raw;
use super::limits::{self, SIZE_MAX, SMALL_SIZE_MAX};
use super::mapping::TypeMapping;
use crate::error::TrapResult;
use crate::fuel::Fuel;
use crate::value::Value;

/// A message or a timer. `T` is the type-erased compiled version: [`PeerMessage`] or [`Timer`].
#[derive(Clone)]
pub(super) struct InterpretedPayload<T> {
    pub(super) value: Value,
    /// The `postcard` encoding of `value`.
    pub(super) bytes: Vec<u8>,
    label_source: LabelSource<T>,
}

impl InterpretedPayload<PeerMessage> {
    pub(super) fn message(code: &Arc<StoreCode>, value: &Value, fuel: &mut Fuel) -> TrapResult<Self> {
        let bytes = limits::encode(&code.message.layout, value, SIZE_MAX, "such a large message", fuel)?;
        let label_source = match &code.describer {
            Describer::Compiled(compiled) => {
                LabelSource::from_compiled(&code.message, value, &bytes, |bytes| compiled.decode_message(bytes))
            }
            Describer::File(hooks) => {
                LabelSource::File(FilePayload::new(code, hooks, value, PayloadKind::Message, fuel)?)
            }
        };
        Ok(Self {
            value: value.clone(),
            bytes,
            label_source,
        })
    }
}

impl InterpretedPayload<Timer> {
    pub(super) fn timer(code: &Arc<StoreCode>, value: &Value, fuel: &mut Fuel) -> TrapResult<Self> {
        let bytes = limits::encode(&code.timer.layout, value, SMALL_SIZE_MAX, "such a large timer", fuel)?;
        let label_source = match &code.describer {
            Describer::Compiled(compiled) => {
                LabelSource::from_compiled(&code.timer, value, &bytes, |bytes| compiled.decode_timer(bytes))
            }
            Describer::File(hooks) => {
                LabelSource::File(FilePayload::new(code, hooks, value, PayloadKind::Timer, fuel)?)
            }
        };
        Ok(Self {
            value: value.clone(),
            bytes,
            label_source,
        })
    }
}

impl<T: fmt::Debug> InterpretedPayload<T> {
    pub(super) fn label(&self, label_compiled: fn(&T) -> Label<'_>) -> Label<'_> {
        match &self.label_source {
            LabelSource::Compiled(compiled) => label_compiled(compiled),
            LabelSource::VariantName(_) => Label::debug(self, "Other"),
            LabelSource::File(payload) => payload.label(),
        }
    }
}

impl<T> PartialEq for InterpretedPayload<T> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl<T: fmt::Debug> fmt::Debug for InterpretedPayload<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.label_source {
            LabelSource::Compiled(compiled) => compiled.fmt(f),
            LabelSource::VariantName(name) => f.write_str(name),
            LabelSource::File(payload) => payload.fmt(f),
        }
    }
}

impl Serialize for InterpretedPayload<PeerMessage> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return serialize_raw(&self.bytes, serializer);
        }
        match &self.label_source {
            LabelSource::Compiled(compiled) => compiled.serialize(serializer),
            _ => serializer.collect_str(&format_args!("{self:?}")),
        }
    }
}

/// Always fails. Messages are only decoded when a store runs as real processes, which an interpreted store can't do.
impl<'de> Deserialize<'de> for InterpretedPayload<PeerMessage> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        Err(serde::de::Error::custom("a text runs only in the simulator"))
    }
}

#[derive(Clone)]
enum LabelSource<T> {
    /// The value converted to the store's compiled type, which provides the label.
    Compiled(T),
    /// Only the name of the value's variant. This is used if the compiled type can't represent the value, because the
    /// reader has added or changed the variant.
    VariantName(String),
    /// A value of a standalone file, which has no compiled types.
    File(FilePayload),
}

impl<T> LabelSource<T> {
    /// Converts `value`, whose encoding is `bytes`, to the compiled type. Falls back to the name of its variant.
    fn from_compiled(
        mapping: &TypeMapping,
        value: &Value,
        bytes: &[u8],
        decode: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Self {
        match mapping
            .encode_for_counterpart(value, bytes)
            .and_then(|bytes| decode(&bytes))
        {
            Some(compiled) => Self::Compiled(compiled),
            None => Self::VariantName(mapping.layout.variant_name(value).unwrap_or("Other").into()),
        }
    }
}
