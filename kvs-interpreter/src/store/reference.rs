//! Lets the reference take a step that the reader's text has just taken, without an effect on the run.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::disk::journal::Journal;
use kvs_process::process::Context;

use super::host::{decode, decode_saved, look_up, read_file, write_file};
use super::process::Interpreted;
use super::program::Reference;
use super::record::{Call, Event, Execution};
use crate::builtin::HostCall;
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::{Layout, Projection};
use crate::machine::{self, Host};
use crate::value::Value;

impl Reference {
    /// Takes the step `own`. `disk` is the disk before that step, if the step has written to it.
    pub(super) fn repeat(&self, own: &Execution, disk: Option<Disk>, cx: &mut Context<'_, Interpreted>) -> Execution {
        let (code, mut host) = (self.code.clone(), DryRun { own, cx, disk, calls: Vec::new() });
        let Some((before, event)) = self.inputs(own) else {
            let after = Err(Trap::invalid());
            return Execution { code, before: Value::UNSET, event: Event::Boot, calls: Vec::new(), after };
        };
        let (function, arguments) = code.handler(&before, &event);
        let after = machine::run(&code.program, function, arguments, &mut host).result;
        Execution { code, before, event, calls: host.calls, after }
    }

    /// Returns the state and the event of a step in the types of the reference. None if it has no such values.
    fn inputs(&self, Execution { code, before, event, .. }: &Execution) -> Option<(Value, Event)> {
        let mut event = event.clone();
        if self.has_same_types || matches!(event, Event::Boot) {
            return Some((before.clone(), event));
        }
        match &mut event {
            Event::Message { message, .. } => *message = convert(message, &code.message.own, &self.code.message.own)?,
            Event::Timer(timer) => *timer = convert(timer, &code.timer.own, &self.code.timer.own)?,
            Event::Boot | Event::Request(_) => {}
        }
        Some((convert(before, &code.state.own, &self.code.state.own)?, event))
    }
}

fn convert(value: &Value, from: &Layout, to: &Layout) -> Option<Value> {
    if from.is_same(to) {
        return Some(value.clone());
    }
    decode(to, &from.project(to, Projection::Partial).ok()?.encode(value, &mut Fuel::full()).ok()?)
}

/// A host that only notes effects.
struct DryRun<'a, 'b> {
    own: &'a Execution,
    cx: &'a mut Context<'b, Interpreted>,
    /// A copy of the server's disk, once one is needed.
    disk: Option<Disk>,
    calls: Vec<Call>,
}

impl Host for DryRun<'_, '_> {
    fn call(
        &mut self,
        kind: HostCall,
        arguments: &[Value],
        layout: &Arc<Layout>,
        fuel: &mut Fuel,
    ) -> TrapResult<Value> {
        let result = match (kind, arguments) {
            (HostCall::RandomBelow, [_, bound]) => self.random_below(bound.number()?),
            (HostCall::Rule, [_, rule, applies]) => (applies.is_true()
                && self.cx.options().rules.get(rule.index()?).is_some_and(|(_, is_on)| *is_on))
            .into(),
            (HostCall::Load, _) => self.load(layout, fuel)?,
            (HostCall::Read, [_, file]) => read_file(self.disk(), file, fuel)?,
            _ if kind.writes_file() => write_file(self.disk(), kind, arguments, fuel).map(|()| Value::UNIT)?,
            _ => look_up(kind, self.cx).unwrap_or(Value::UNIT),
        };
        self.calls.push(Call { kind, arguments: arguments.into(), layout: layout.clone(), result: result.clone() });
        Ok(result)
    }
}

impl DryRun<'_, '_> {
    fn disk(&mut self) -> &mut Disk {
        self.disk.get_or_insert_with(|| self.cx.disk().clone())
    }

    /// Returns the text's number for the same draw, or else the highest: a new draw would change the run.
    fn random_below(&self, bound: i128) -> Value {
        let is_draw = |it: &&Call| it.kind == HostCall::RandomBelow && it.arguments[1].number().ok() == Some(bound);
        let draw = self.own.calls.iter().filter(is_draw).nth(self.calls.iter().filter(is_draw).count());
        draw.map_or(Value::Number((bound - 1).max(0)), |draw| draw.result.clone())
    }

    fn load(&mut self, layout: &Layout, fuel: &mut Fuel) -> TrapResult<Value> {
        let first = self.own.calls.iter().find(|call| matches!(call.kind, HostCall::Load | HostCall::Save));
        let (value, saved_as) = match (self.calls.iter().rfind(|call| call.kind == HostCall::Save), first) {
            (Some(save), _) => (Some(save.arguments[1].clone()), &save.layout),
            (_, Some(load)) if load.kind == HostCall::Load => (load.result.to_option(), &load.layout),
            _ => {
                // `Context::load` would rewrite its journal, and would see what the text has just saved.
                let found = Journal::<Vec<u8>, ()>::default().recover(self.disk()).map_err(|_| Trap::invalid())?;
                return decode_saved(found.map(|(bytes, _)| bytes), layout, fuel);
            }
        };
        Ok(value.map(|value| convert(&value, saved_as, layout).ok_or_else(Trap::invalid)).transpose()?.into())
    }
}
