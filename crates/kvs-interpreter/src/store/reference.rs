//! Repeats a step of the reader's code with the *reference*, the correct code that it is compared with.
//!
//! The reference starts from the same state, event and disk. It must not affect the simulation, so it runs on a
//! [`DryRunHost`], which sends nothing, draws no random numbers, and writes to a copy of the disk.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::disk::journal::Journal;
use kvs_process::process::Context;

use super::code::ServerEvent;
use super::encoding::decode;
use super::execution::{Execution, RecordedCall};
use super::host::{InterpretedProcess, decode_saved, query_context, read_file, write_file};
use super::program::ReferenceCode;
use crate::builtin::HostCall;
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::{Layout, Projection};
use crate::machine::{self, Host};
use crate::value::Value;

impl ReferenceCode {
    /// Runs the reference code on the same state and event as `own`, a step of the reader's code. If that step wrote to
    /// the disk, `disk` must be a copy from before the writes.
    pub(super) fn repeat(
        &self,
        own: &Execution,
        disk: Option<Disk>,
        cx: &mut Context<'_, impl InterpretedProcess>,
    ) -> Execution {
        let code = self.code.clone();
        let Some((before, event)) = self.convert_inputs(own) else {
            // The state or the event can't be converted to the reference's types. Return a failed execution, with
            // placeholders as its inputs.
            let after = Err(Trap::invalid());
            return Execution {
                code,
                before: Value::UNSET,
                event: ServerEvent::Boot,
                calls: Vec::new(),
                after,
            };
        };

        let mut host = DryRunHost {
            own,
            cx,
            disk,
            calls: Vec::new(),
        };
        let (function, arguments) = code.handler(&before, &event);
        let after = machine::run(&code.program, function, arguments, &mut host).result;
        Execution {
            code,
            before,
            event,
            calls: host.calls,
            after,
        }
    }

    /// Converts the state and the event of a step to the reference's types. Returns `None` if that is impossible, for
    /// example because the event is a kind of message that the reader has added.
    fn convert_inputs(&self, own: &Execution) -> Option<(Value, ServerEvent)> {
        let Execution {
            code, before, event, ..
        } = own;
        let mut event = event.clone();
        if self.has_same_types || matches!(event, ServerEvent::Boot) {
            return Some((before.clone(), event));
        }
        match &mut event {
            ServerEvent::Message { message, .. } => {
                *message = convert(message, &code.message.layout, &self.code.message.layout)?;
            }
            ServerEvent::Timer(timer) => *timer = convert(timer, &code.timer.layout, &self.code.timer.layout)?,
            ServerEvent::Boot | ServerEvent::Request(_) => {}
        }
        Some((convert(before, &code.state.layout, &self.code.state.layout)?, event))
    }
}

/// Converts a value between two versions of a type, matching fields and variants by name.
fn convert(value: &Value, from: &Layout, to: &Layout) -> Option<Value> {
    if from.is_same(to) {
        return Some(value.clone());
    }
    let projection = from.project(to, Projection::Partial).ok()?;
    let bytes = projection.encode(value, &mut Fuel::full()).ok()?;
    decode(to, &bytes)
}

/// A host that records calls without passing their effects on to the simulator.
struct DryRunHost<'a, 'b, P: InterpretedProcess> {
    /// The step of the reader's code that is being repeated.
    own: &'a Execution,
    cx: &'a mut Context<'b, P>,
    /// A copy of the server's disk, once one is needed.
    disk: Option<Disk>,
    calls: Vec<RecordedCall>,
}

impl<P: InterpretedProcess> Host for DryRunHost<'_, '_, P> {
    fn call(
        &mut self,
        kind: HostCall,
        arguments: &[Value],
        layout: &Arc<Layout>,
        fuel: &mut Fuel,
    ) -> TrapResult<Value> {
        let result = match (kind, arguments) {
            (HostCall::RandomBelow, [_, bound]) => self.random_below(bound.number()?),
            (HostCall::Rule, [_, rule, applies]) => (applies.is_true() && self.is_rule_on(rule.index()?)).into(),
            (HostCall::Load, _) => self.load(layout, fuel)?,
            (HostCall::Read, [_, file]) => read_file(self.disk(), file, fuel)?,
            (kind, _) if kind.writes_file() => {
                write_file(self.disk(), kind, arguments, fuel)?;
                Value::UNIT
            }
            _ => query_context(kind, self.cx).unwrap_or(Value::UNIT),
        };
        self.calls.push(RecordedCall {
            kind,
            arguments: arguments.into(),
            layout: layout.clone(),
            result: result.clone(),
        });
        Ok(result)
    }
}

impl<P: InterpretedProcess> DryRunHost<'_, '_, P> {
    fn disk(&mut self) -> &mut Disk {
        self.disk.get_or_insert_with(|| self.cx.disk().clone())
    }

    fn is_rule_on(&self, index: usize) -> bool {
        self.cx.options().rules.get(index).is_some_and(|rule| rule.is_on)
    }

    /// Answers `cx.random_below(bound)` with the number that the reader's code got from its corresponding call, because
    /// drawing a new number would change the simulation. If there was no such call, returns the highest possible
    /// number.
    fn random_below(&self, bound: i128) -> Value {
        let has_same_bound =
            |call: &&RecordedCall| call.kind == HostCall::RandomBelow && call.arguments[1].number().ok() == Some(bound);
        let earlier_draws = self.calls.iter().filter(has_same_bound).count();
        match self.own.calls.iter().filter(has_same_bound).nth(earlier_draws) {
            Some(draw) => draw.result.clone(),
            None => Value::Number((bound - 1).max(0)),
        }
    }

    /// Answers `cx.load()` with the last value that the reference code saved in this step. If it hasn't saved any,
    /// returns what was saved before the step.
    fn load(&mut self, layout: &Layout, fuel: &mut Fuel) -> TrapResult<Value> {
        let convert_saved =
            |value: &Value, saved_as: &Layout| convert(value, saved_as, layout).ok_or_else(Trap::invalid);

        if let Some(save) = self.calls.iter().rfind(|call| call.kind == HostCall::Save) {
            let value = convert_saved(&save.arguments[1], &save.layout)?;
            return Ok(Some(value).into());
        }

        // If the reader's code called `cx.load()` before any `cx.save()`, it got the value from before the step, so
        // reuse its result.
        let first_access = self
            .own
            .calls
            .iter()
            .find(|call| matches!(call.kind, HostCall::Load | HostCall::Save));
        if let Some(load) = first_access
            && load.kind == HostCall::Load
        {
            let value = load
                .result
                .to_option()
                .map(|value| convert_saved(&value, &load.layout))
                .transpose()?;
            return Ok(value.into());
        }

        // Read the saved value from our copy of the disk. `Context::load` would rewrite the real journal, and return
        // what the reader's code just saved.
        let found = Journal::<Vec<u8>, ()>::default()
            .recover(self.disk())
            .map_err(|_| Trap::invalid())?;
        decode_saved(found.map(|(bytes, _)| bytes), layout, fuel)
    }
}
