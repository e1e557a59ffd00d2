//! Passes the calls of a text on to its [`Context`]. It checks all that the context would panic at.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::disk::Disk;
use kvs_process::process::{Context, NodeId, SourceLine, StoreContext, SyncContext};
use kvs_process::time::{Instant, Span};
use serde::de::{SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::limits::{self, SIZE_MAX, SMALL_SIZE_MAX, Usage, file_name};
use super::process::Interpreted;
use super::record::Call;
use super::text::Code;
use crate::builtin::HostCall;
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::machine::Host;
use crate::value::Value;

/// The number of orders that a server's hash maps can have. It draws one when it first goes through a map.
const HASH_SEEDS: u32 = 1_000;

pub(super) struct Step<'a, 'b> {
    pub(super) code: &'a Arc<Code>,
    pub(super) cx: &'a mut Context<'b, Interpreted>,
    pub(super) usage: &'a mut Usage,
    /// The calls so far, if the program compares or records its steps.
    pub(super) calls: Vec<Call>,
    /// The disk before the first write, if the program compares its steps.
    pub(super) disk_before: Option<Disk>,
    /// The index of the first effect of the last call.
    pub(super) first_effect: usize,
}

impl Host for Step<'_, '_> {
    /// The first argument is the context or the disk; for a message, it says when that leaves.
    fn call(
        &mut self,
        kind: HostCall,
        arguments: &[Value],
        layout: &Arc<Layout>,
        fuel: &mut Fuel,
    ) -> TrapResult<Value> {
        let cx = &mut *self.cx;
        self.first_effect = cx.effect_count();
        let result = match (kind, arguments) {
            (HostCall::RandomBelow, [_, bound]) => Value::Number(cx.random_below(bound.to()?).into()),
            (HostCall::HashSeed, _) => {
                let seed = *self.usage.hash_seed.get_or_insert_with(|| cx.random_below(HASH_SEEDS));
                Value::Number(seed.into())
            }
            (HostCall::Rule, [_, rule, applies]) => {
                let (switch, _) = cx.options().rules.get(rule.index()?).ok_or_else(Trap::invalid)?;
                (applies.is_true() && switch.is_none_or(|switch| cx.apply_rule(switch))).into()
            }
            (HostCall::Load, _) => decode_saved(cx.load().map(|Raw(bytes)| bytes), layout, fuel)?,
            (HostCall::Read, [_, file]) => read_file(cx.disk(), file, fuel)?,
            _ if let Some(value) = look_up(kind, cx) => fuel.burn(value.parts().len()).map(|()| value)?,
            _ => {
                let before = fuel.left();
                self.effect(kind, arguments, layout, fuel)?;
                self.usage.count_output(before - fuel.left(), self.cx.now(), fuel)?;
                Value::UNIT
            }
        };
        let program = &self.cx.options().program;
        if program.records_steps || program.reference.is_some() {
            self.calls.push(Call { kind, arguments: arguments.into(), layout: layout.clone(), result: result.clone() });
        }
        Ok(result)
    }

    fn called_from(&mut self, line: u32) {
        self.cx.attribute_effects(self.first_effect, SourceLine::Interpreted(&self.code.listing.path, line));
    }
}

impl Step<'_, '_> {
    /// Requests an effect. It burns fuel for all that the simulator has to keep.
    fn effect(&mut self, kind: HostCall, arguments: &[Value], layout: &Layout, fuel: &mut Fuel) -> TrapResult<()> {
        let code = self.code;
        match (kind, arguments) {
            (HostCall::SendMessage, [leaves, to, message]) => {
                let (to, message) = (self.server(to)?, code.message(message, fuel)?);
                self.leaving(leaves).send(to, message);
            }
            (HostCall::SendReply, [leaves, id, response]) => {
                let bytes = limits::encode(&code.response, response, SMALL_SIZE_MAX, "such a large reply", fuel)?;
                let response = postcard::from_bytes(&bytes).map_err(|_| Trap::invalid())?;
                self.leaving(leaves).reply(code.request_id.to_compiled(id, fuel)?, response);
            }
            (HostCall::SendRedirect, [leaves, id, to]) => {
                let to = to.to_option().map(|to| self.server(&to)).transpose()?;
                self.leaving(leaves).redirect(code.request_id.to_compiled(id, fuel)?, to);
            }
            (HostCall::SetTimer, [_, timer, after]) => {
                self.cx.set_timer(code.timer(timer, fuel)?, Span::from_us(after.part(0)?.to()?));
                self.usage.start_timer(timer, fuel)?;
            }
            (HostCall::CancelTimer, [_, timer]) => {
                self.cx.cancel_timer(code.timer(timer, fuel)?);
                self.usage.end_timer(timer, fuel);
            }
            (HostCall::Save, [_, state]) => {
                self.cx.save(&Raw(limits::encode(layout, state, SIZE_MAX, "saving so much", fuel)?));
            }
            _ => {
                if self.cx.options().program.reference.is_some() {
                    self.disk_before.get_or_insert_with(|| self.cx.disk().clone());
                }
                write_file(self.cx.disk(), kind, arguments, fuel)?;
            }
        }
        Ok(())
    }

    /// Returns the context for a variant of the library's `Leaves`.
    fn leaving(&mut self, leaves: &Value) -> Context<'_, Interpreted> {
        match leaves {
            Value::Number(1) => self.cx.durably(),
            Value::Number(2) => self.cx.when_synced(),
            _ => self.cx.durably_if(false),
        }
    }

    fn server(&self, node: &Value) -> TrapResult<NodeId> {
        let node = NodeId(node.part(0)?.to()?);
        if self.cx.servers().contains(&node) { Ok(node) } else { Err(Trap::panic(format!("{node:?} is not a server"))) }
    }
}

/// Answers a call whose result is the same throughout a step. None for other calls.
pub(super) fn look_up(kind: HostCall, cx: &Context<'_, Interpreted>) -> Option<Value> {
    Some(match kind {
        HostCall::Me => node_value(cx.me()),
        HostCall::Servers => cx.servers().iter().copied().map(node_value).collect::<Vec<_>>().into(),
        HostCall::Options => cx.options().options.clone(),
        HostCall::Incarnation => Value::Number(cx.incarnation().into()),
        HostCall::Now => newtype(cx.now().since(Instant::START).as_us()),
        HostCall::WallClock => newtype(cx.wall_clock().as_us()),
        _ => return None,
    })
}

/// Returns the result of `cx.load()`.
pub(super) fn decode_saved(bytes: Option<Vec<u8>>, layout: &Layout, fuel: &mut Fuel) -> TrapResult<Value> {
    let Some(bytes) = bytes else { return Ok(None.into()) };
    fuel.burn(bytes.len())?;
    let mut bytes = bytes.into_iter();
    let value = layout.decode(&mut bytes, fuel);
    // Decoding also fails when the fuel runs out.
    fuel.burn(1)?;
    match (value, bytes.next()) {
        (value @ Some(_), None) => Ok(value.into()),
        _ => Err(Trap::panic("the value was saved with another type")),
    }
}

pub(super) fn read_file(disk: &Disk, file: &Value, fuel: &mut Fuel) -> TrapResult<Value> {
    let content = disk.read(file_name(file)?);
    fuel.burn(content.map_or(0, <[u8]>::len))?;
    Ok(content.map(Value::from_bytes).into())
}

pub(super) fn write_file(disk: &mut Disk, kind: HostCall, arguments: &[Value], fuel: &mut Fuel) -> TrapResult<()> {
    match (kind, arguments) {
        (HostCall::Append, [_, file, bytes]) => {
            fuel.burn(bytes.parts().len())?;
            disk.append(file_name(file)?, &bytes.bytes()?);
        }
        (HostCall::Remove, [_, file]) => disk.remove(file_name(file)?),
        (HostCall::Truncate, [_, file]) => disk.truncate(file_name(file)?),
        (HostCall::Rename, [_, from, to]) => disk.rename(file_name(from)?, file_name(to)?),
        (HostCall::Sync, [_, file]) => disk.sync(file_name(file)?),
        (HostCall::SyncDirectory, _) => disk.sync_directory(),
        _ => return Err(Trap::invalid()),
    }
    limits::check_disk(disk, fuel)
}

pub(super) fn newtype(number: u64) -> Value {
    Value::Data(0, [Value::Number(number.into())].into())
}

pub(super) fn node_value(node: NodeId) -> Value {
    newtype(node.0.into())
}

/// Decodes a value that takes all of these bytes.
pub(super) fn decode(layout: &Layout, bytes: &[u8]) -> Option<Value> {
    let mut bytes = bytes.iter().copied();
    let value = layout.decode(&mut bytes, &mut Fuel::full())?;
    bytes.next().is_none().then_some(value)
}

/// Bytes that are encoded already. `postcard` writes a tuple without its length, and so leaves them as they are.
struct Raw(Vec<u8>);

pub(super) fn serialize_raw<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    let mut tuple = serializer.serialize_tuple(bytes.len())?;
    for byte in bytes {
        tuple.serialize_element(byte)?;
    }
    tuple.end()
}

impl Serialize for Raw {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize_raw(&self.0, serializer)
    }
}

impl<'de> Deserialize<'de> for Raw {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_tuple(usize::MAX, Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Raw {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bytes")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut bytes: A) -> Result<Self, A::Error> {
        // Reading a byte fails only at the end of the input.
        while let Ok(Some(byte)) = bytes.next_element() {
            self.0.push(byte);
        }
        Ok(self)
    }
}
