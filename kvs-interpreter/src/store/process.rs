//! The [`Process`] that runs a text.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;

use kvs_process::data::to_bytes;
use kvs_process::invariant::{Checked, ClusterView, Facts, Invariant, violated, violated_at};
use kvs_process::op::KVSResponse;
use kvs_process::process::{Context, Label, NodeId, PeerMessage, Process, Timer};
use kvs_process::request::Request;
use kvs_process::status::{ServerStatus, ServerValues};
use kvs_process::zoo::AnyProtocol;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::compiled::State;
use super::host::{Output, Step, decode, node_value};
use super::text::{Code, Listing, Mirrored};
use crate::error::{Error, Position, Trap, Trapping};
use crate::machine;
use crate::program::FunctionId;
use crate::value::{Fuel, Value};

/// The invariant that a text breaks where the compiled program would panic or hang.
pub const PANIC: &str = "no panic";

/// The invariant that a text breaks with a mistake that shows only when its line runs. It says nothing of the store.
pub const ERROR: &str = "valid code";

/// Returns the line that the sentence about a [`PANIC`] or an [`ERROR`] names.
pub fn line_in(sentence: &str) -> Option<u32> {
    sentence.split_once("line ")?.1.split_once(':')?.0.parse().ok()
}

pub(super) struct Setup {
    pub(super) code: Result<Arc<Code>, Error>,
    /// The encoded options of the compiled process.
    pub(super) options: Vec<u8>,
}

/// One server. After a trap, it keeps its last state, and does nothing.
#[derive(Clone)]
pub(super) struct Interpreted {
    code: Trapping<Arc<Code>>,
    state: Value,
    /// None if it hasn't booted.
    shown: Option<Arc<dyn State>>,
    output: Output,
}

impl Interpreted {
    fn step(&mut self, function: fn(&Code) -> FunctionId, arguments: Vec<Value>, cx: &mut Context<'_, Self>) {
        let Ok(code) = self.code.clone() else { return };
        let mut step = Step { code: &code, cx, output: &mut self.output };
        let result = machine::run(&code.program, function(&code), arguments, &mut step);
        if let Err(trap) = result.and_then(|state| self.keep(state, &code)) {
            self.code = Err(trap);
        }
    }

    fn keep(&mut self, state: Value, code: &Code) -> Trapping<()> {
        let fuel = &mut Fuel::full();
        if self.shown.is_none() || state.compare(&self.state, fuel)?.is_ne() {
            // This limits the size of the fields that the reader has added, too.
            code.state.own.encode(&state, fuel)?;
            let shown = code.state.encode_shown(&state, fuel).and_then(|bytes| code.compiled.state(&bytes));
            self.shown = Some(shown.ok_or_else(|| Trap::not_covered("a state with such large values"))?);
            self.state = state;
        }
        Ok(())
    }
}

impl Process for Interpreted {
    type Message = Described<PeerMessage>;
    type Timer = Described<Timer>;
    type Options = Setup;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let code = cx.options().code.clone().map_err(Trap::from);
        let mut server = Self { code, state: Value::UNIT, shown: None, output: Output::default() };
        server.step(|code| code.boot, Vec::new(), cx);
        server
    }

    fn on_request(&mut self, Request { id, op, called, context, .. }: Request, cx: &mut Context<'_, Self>) {
        let Ok(code) = &self.code else { return };
        match decode(&code.request, &to_bytes(&(id, op, called, context))) {
            Some(request) => self.step(|code| code.on_request, vec![self.state.clone(), request], cx),
            None => cx.reply(id, KVSResponse::UNSUPPORTED),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Self::Message, cx: &mut Context<'_, Self>) {
        self.step(|code| code.on_message, vec![self.state.clone(), node_value(from), message.value], cx);
    }

    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) {
        self.step(|code| code.on_timer, vec![self.state.clone(), timer.value], cx);
    }

    fn actions(&self) -> Vec<Self::Timer> {
        let (Ok(code), Some(shown)) = (&self.code, &self.shown) else { return Vec::new() };
        let fuel = &mut Fuel::full();
        let as_edited = |bytes: Vec<u8>| {
            let bytes = code.action.encode_shown(&decode(&code.action.own, &bytes)?, fuel)?;
            code.timer(&decode(&code.timer.own, &bytes)?, fuel).ok()
        };
        shown.encoded_actions().into_iter().filter_map(as_edited).collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        self.shown.as_deref().map(State::status).unwrap_or_default()
    }

    fn values(&self) -> ServerValues<'_> {
        self.shown.as_deref().map_or(ServerValues::Hidden, State::values)
    }

    fn describe(message: &Self::Message) -> Label<'_> {
        message.shown.as_ref().map_or_else(|_| Label::debug(message, "Message"), PeerMessage::label)
    }

    fn describe_timer(timer: &Self::Timer) -> Label<'_> {
        timer.shown.as_ref().map_or_else(|_| Label::debug(timer, "Timer"), Timer::label)
    }
}

impl fmt::Debug for Interpreted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shown.as_ref().map_or(Ok(()), |shown| shown.fmt(f))
    }
}

/// A message or a timer.
#[derive(Clone)]
pub(super) struct Described<T> {
    value: Value,
    pub(super) bytes: Vec<u8>,
    /// Its compiled counterpart, or the name of a variant that the reader has added.
    shown: Result<T, String>,
}

impl Mirrored {
    fn encode_shown(&self, value: &Value, fuel: &mut Fuel) -> Option<Vec<u8>> {
        self.shown.as_ref()?.encode(value, fuel).ok()
    }

    fn describe<T>(&self, value: &Value, shown: Option<T>, fuel: &mut Fuel) -> Trapping<Described<T>> {
        let shown = shown.ok_or_else(|| self.own.variant_name(value).unwrap_or("Other").into());
        Ok(Described { value: value.clone(), bytes: self.own.encode(value, fuel)?, shown })
    }
}

impl Code {
    pub(super) fn message(&self, value: &Value, fuel: &mut Fuel) -> Trapping<Described<PeerMessage>> {
        let shown = self.message.encode_shown(value, fuel).and_then(|bytes| self.compiled.message(&bytes));
        self.message.describe(value, shown, fuel)
    }

    pub(super) fn timer(&self, value: &Value, fuel: &mut Fuel) -> Trapping<Described<Timer>> {
        let shown = self.timer.encode_shown(value, fuel).and_then(|bytes| self.compiled.timer(&bytes));
        self.timer.describe(value, shown, fuel)
    }
}

impl<T> PartialEq for Described<T> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl<T: fmt::Debug> fmt::Debug for Described<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.shown {
            Ok(shown) => shown.fmt(f),
            Err(name) => f.write_str(name),
        }
    }
}

impl Serialize for Described<PeerMessage> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.shown {
            _ if !serializer.is_human_readable() => super::host::serialize_raw(&self.bytes, serializer),
            Ok(shown) => shown.serialize(serializer),
            Err(name) => serializer.serialize_str(name),
        }
    }
}

/// Only real processes decode messages, and the store's properties rule them out.
impl<'de> Deserialize<'de> for Described<PeerMessage> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        Err(serde::de::Error::custom("a text runs only in the simulator"))
    }
}

/// Reports traps, and checks the compiled process's own invariant.
#[derive(Clone)]
pub(super) struct TextInvariant {
    pub(super) servers: Range<u32>,
    pub(super) listing: &'static Listing,
    pub(super) protocol: Arc<AnyProtocol>,
}

impl Invariant for TextInvariant {
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        let mut states = Vec::new();
        for node in self.servers.clone().map(NodeId) {
            let Some(server) = cluster.node(node).get::<Interpreted>() else { continue };
            if let Err(Trap { is_panic, error }) = &server.code {
                let has_line = error.line != Position::HIDDEN.line;
                let what = if has_line { format!("it stops in {error}") } else { error.message.clone() };
                return violated_at(if *is_panic { PANIC } else { ERROR }, node, what);
            }
            states.extend(server.shown.as_deref());
        }
        let result = self.listing.compiled.invariant(&self.protocol, &states);
        result.or_else(|why| violated("process", format!("the invariant is broken: {why}")))
    }
}
