//! Connects interpreted code to the simulator.
//!
//! A call such as `cx.send(…)` arrives at [`StepHost`] as a [`HostCall`] with interpreted arguments. The host converts
//! them, and calls the real [`Context`]. It first checks for anything that would make the context panic, so that a
//! mistake in the reader's code stops only its own server.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::message::{PeerMessage, Timer};
use kvs_process::process::{Context, NodeId, Process, SourceLine, StoreContext, SyncContext};
use kvs_process::time::{Instant, Span};

use super::code::StoreCode;
use super::effects::Aspect;
use super::encoding::{RawBytes, newtype, node_value};
use super::execution::RecordedCall;
use super::hooks::intern;
use super::limits::{self, ResourceUsage, SIZE_MAX, SMALL_SIZE_MAX, file_name};
use super::options::InterpretedOptions;
use super::payload::InterpretedPayload;
use super::sent::{WHEN_SYNCED_TAG, WHEN_WRITTEN_TAG};
use crate::builtin::HostCall;
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::machine::Host;
use crate::value::Value;

/// The number of possible seeds for the iteration order of a server's hash maps. Each server picks a random seed when
/// it first needs one.
const HASH_SEEDS: u32 = 1_000;

/// A process whose [`Context`] takes interpreted messages and timers. Hosts such as `StepHost` depend on this trait
/// instead of the concrete server type.
pub(super) trait InterpretedProcess:
    Process<Message = InterpretedPayload<PeerMessage>, Timer = InterpretedPayload<Timer>, Options = InterpretedOptions>
{
}

/// Passes calls such as `cx.send(…)` from interpreted code to the simulator, during one step of a server.
pub(super) struct StepHost<'a, 'b, P: InterpretedProcess> {
    code: &'a Arc<StoreCode>,
    cx: &'a mut Context<'b, P>,
    usage: &'a mut ResourceUsage,
    hash_seed: &'a mut Option<u32>,
    /// Calls with these effects are recorded, but not performed.
    pub(super) withheld: &'a [Aspect],
    /// The calls made so far. Only collected if the program records its steps or compares them with reference code.
    pub(super) calls: Vec<RecordedCall>,
    /// A copy of the disk before the step's first write, on which the reference code can repeat the step.
    pub(super) disk_before: Option<Disk>,
    /// The index in the context's list of effects at which those of the most recent call begin. `called_from` tags them
    /// with that call's source line.
    first_effect: usize,
}

impl<P: InterpretedProcess> Host for StepHost<'_, '_, P> {
    /// Performs a call from interpreted code. For a call that sends something, `arguments[0]` says when to send it. For
    /// other methods, `arguments[0]` is `self`, which is ignored.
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
                let seed = *self.hash_seed.get_or_insert_with(|| cx.random_below(HASH_SEEDS));
                Value::Number(seed.into())
            }
            (HostCall::Rule, [_, rule, applies]) => {
                let rule = cx.options().rules.get(rule.index()?).ok_or_else(Trap::invalid)?;
                match rule.spec {
                    Some(spec) if applies.is_true() => cx.apply_rule(spec).into(),
                    _ => applies.is_true().into(),
                }
            }
            (HostCall::Load, _) => decode_saved(cx.load().map(|RawBytes(bytes)| bytes), layout, fuel)?,
            (HostCall::Read, [_, file]) => read_file(cx.disk(), file, fuel)?,
            _ => match query_context(kind, cx) {
                Some(value) => {
                    fuel.burn(value.parts().len())?;
                    value
                }
                None => {
                    // Measure the size of the message, timer or write by the fuel that it uses. This works because
                    // encoding costs fuel in proportion to the data.
                    let fuel_before = fuel.left();
                    self.perform_effect(kind, arguments, layout, fuel)?;
                    self.usage
                        .count_output(fuel_before - fuel.left(), self.cx.now(), fuel)?;
                    Value::UNIT
                }
            },
        };

        let program = &self.cx.options().program;
        if program.records_steps || program.reference.is_some() {
            self.calls.push(RecordedCall {
                kind,
                arguments: arguments.into(),
                layout: layout.clone(),
                result: result.clone(),
            });
        }
        Ok(result)
    }

    fn called_from(&mut self, line: u32) {
        self.cx.attribute_effects(
            self.first_effect,
            SourceLine::Interpreted(&self.code.listing.path, line),
        );
    }
}

impl<'a, 'b, P: InterpretedProcess> StepHost<'a, 'b, P> {
    pub(super) fn new(
        code: &'a Arc<StoreCode>,
        cx: &'a mut Context<'b, P>,
        usage: &'a mut ResourceUsage,
        hash_seed: &'a mut Option<u32>,
    ) -> Self {
        Self {
            code,
            cx,
            usage,
            hash_seed,
            withheld: &[],
            calls: Vec::new(),
            disk_before: None,
            first_effect: 0,
        }
    }

    /// Performs a call that sends something, changes a timer, explains a decision, or writes to the disk.
    fn perform_effect(
        &mut self,
        kind: HostCall,
        arguments: &[Value],
        layout: &Layout,
        fuel: &mut Fuel,
    ) -> TrapResult<()> {
        if Aspect::of(kind).is_some_and(|aspect| self.withheld.contains(&aspect)) {
            return Ok(());
        }
        let code = self.code;
        match (kind, arguments) {
            (HostCall::SendMessage, [timing, to, message]) => {
                let to = self.checked_server(to)?;
                let message = InterpretedPayload::message(code, message, fuel)?;
                self.sending_context(timing).send(to, message);
            }
            (HostCall::SendReply, [timing, id, response]) => {
                let bytes = limits::encode(&code.response, response, SMALL_SIZE_MAX, "such a large reply", fuel)?;
                let response = postcard::from_bytes(&bytes).map_err(|_| Trap::invalid())?;
                self.sending_context(timing)
                    .reply(code.request_id.to_compiled(id, fuel)?, response);
            }
            (HostCall::SendRedirect, [timing, id, to]) => {
                let to = to.to_option().map(|to| self.checked_server(&to)).transpose()?;
                self.sending_context(timing)
                    .redirect(code.request_id.to_compiled(id, fuel)?, to);
            }
            (HostCall::SetTimer, [_, timer, after]) => {
                self.cx.set_timer(
                    InterpretedPayload::timer(code, timer, fuel)?,
                    Span::from_us(after.part(0)?.to()?),
                );
                self.usage.start_timer(timer, fuel)?;
            }
            (HostCall::CancelTimer, [_, timer]) => {
                self.cx.cancel_timer(InterpretedPayload::timer(code, timer, fuel)?);
                self.usage.end_timer(timer, fuel);
            }
            (HostCall::Explain, [_, decision]) => {
                let decision = decision.text()?;
                fuel.burn(decision.len())?;
                self.cx.explain(intern(decision)?);
            }
            (HostCall::Save, [_, state]) => {
                let bytes = limits::encode(layout, state, SIZE_MAX, "saving so much", fuel)?;
                self.cx.save(&RawBytes(bytes));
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

    /// Returns a context that holds messages back as `timing` requires, for example until the disk is synced.
    fn sending_context(&mut self, timing: &Value) -> Context<'_, P> {
        match timing {
            Value::Number(WHEN_WRITTEN_TAG) => self.cx.durably(),
            Value::Number(WHEN_SYNCED_TAG) => self.cx.when_synced(),
            _ => self.cx.durably_if(false),
        }
    }

    fn checked_server(&self, node: &Value) -> TrapResult<NodeId> {
        let node = NodeId(node.part(0)?.to()?);
        if self.cx.servers().contains(&node) {
            Ok(node)
        } else {
            Err(Trap::panic(format!("{node:?} is not a server")))
        }
    }
}

/// Answers a call whose result is constant during a step, such as `cx.me()`. Returns `None` for all other calls.
pub(super) fn query_context(kind: HostCall, cx: &Context<'_, impl InterpretedProcess>) -> Option<Value> {
    Some(match kind {
        HostCall::Me => node_value(cx.me()),
        HostCall::Servers => cx.servers().iter().copied().map(node_value).collect::<Vec<_>>().into(),
        HostCall::Options => cx.options().value.clone(),
        HostCall::Incarnation => Value::Number(cx.incarnation().into()),
        HostCall::Now => newtype(cx.now().since(Instant::START).as_us()),
        HostCall::WallClock => newtype(cx.wall_clock().as_us()),
        _ => return None,
    })
}

/// Decodes the saved bytes, if any, into the `Option` that `cx.load()` returns.
pub(super) fn decode_saved(bytes: Option<Vec<u8>>, layout: &Layout, fuel: &mut Fuel) -> TrapResult<Value> {
    let Some(bytes) = bytes else { return Ok(None.into()) };
    fuel.burn(bytes.len())?;
    let mut bytes = bytes.into_iter();
    let value = layout.decode(&mut bytes, fuel);
    // If decoding failed because the fuel ran out, report that instead of a type mismatch.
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
