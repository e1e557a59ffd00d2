//! The [`Process`] that runs a text.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt;
use core::ops::Range;

use kvs_process::data::to_bytes;
use kvs_process::message::{Label, PeerMessage, Timer};
use kvs_process::model::{KVSResponse, Request};
use kvs_process::options::{OptionSpec, OptionValue, Options};
use kvs_process::process::{Context, NodeId, Process, Server};
use kvs_process::status::{ServerStatus, ServerValues};
use kvs_process::store::AnyProtocol;
use kvs_process::store::invariant::{self, Checked, ClusterView, Facts, Invariant, Violated, violated_at};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::compiled::{Compiled, State};
use super::file::{Labeled, Shown};
use super::host::{Step, decode, node_value};
use super::limits::{self, SIZE_MAX, SMALL_SIZE_MAX, Usage};
use super::program::Program;
use super::record::{Event, Execution, StepId, StepRecord};
use super::text::{Code, Describer, Mirrored};
use crate::error::{Position, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::machine::{self, MachineOutcome};
use crate::value::Value;

/// The invariant that a text breaks where the compiled program would panic or hang.
pub const PANIC: &str = "no panic";

/// The invariant that a text breaks with a mistake that shows only when its line runs. It says nothing of the store.
pub const ERROR: &str = "valid code";

/// The invariant that a step breaks if it differs from that of the reference: see [`Program::failing_at_difference`].
pub const DIFFERENCE: &str = "same as the reference";

/// Whether a step of a server has violated [`DIFFERENCE`] since its last crash.
pub fn has_differed(server: &Server) -> bool {
    server.get::<Interpreted>().is_some_and(|server| server.has_differed)
}

pub(super) struct Setup {
    pub(super) program: Program,
    pub(super) options: Value,
    /// The switch of each rule, if it has one, and whether it is on.
    pub(super) rules: Vec<(Option<&'static OptionSpec>, bool)>,
}

impl Setup {
    pub(super) fn new(program: &Program, protocol: &dyn Options) -> Self {
        let layout = &program.code.options;
        let (options, switches) = match &program.code.describer {
            Describer::Twin(twin) => {
                let options = decode(layout, &twin.encode_options(protocol)).unwrap_or(Value::UNSET);
                (options, twin.rules().iter().map(Some).collect())
            }
            Describer::File(file) => (file.options(layout, protocol), file.rules(protocol)),
        };
        let is_on = |switch: &OptionSpec| protocol.get(switch.name) != Some(OptionValue::Switch(false));
        let rules = switches.into_iter().map(|switch| (switch, switch.is_none_or(is_on))).collect();
        Self { program: program.clone(), options, rules }
    }
}

/// One server. After a trap, it keeps its last state, and does nothing.
#[derive(Clone)]
pub(super) struct Interpreted {
    code: TrapResult<Arc<Code>>,
    state: Value,
    /// None if it hasn't booted.
    shown: Option<Arc<dyn State>>,
    usage: Usage,
    /// The number of steps since the crash.
    steps: u32,
    /// The place in the reader's own lines that gets the blame if other code reaches a limit.
    suspect: Option<Position>,
    /// Whether a step has violated [`DIFFERENCE`].
    has_differed: bool,
    pub(super) last_step: Option<StepRecord>,
}

impl Interpreted {
    /// Returns the state of a server that has no compiled twin.
    pub(super) fn own_view(&self) -> Option<&Shown> {
        (self.shown.as_deref()? as &dyn Any).downcast_ref()
    }

    fn step(&mut self, event: Event, cx: &mut Context<'_, Self>) {
        if self.code.is_err() {
            return;
        }
        let program = &cx.options().program;
        let id = StepId { node: cx.me(), incarnation: cx.incarnation(), index: self.steps };
        self.steps += 1;
        let correction = program.correction(id);
        let (code, before) = (correction.unwrap_or(&program.code).clone(), self.state.clone());

        let (function, arguments) = code.handler(&before, &event);
        let mut host =
            Step { code: &code, cx, usage: &mut self.usage, calls: Vec::new(), disk_before: None, first_effect: 0 };
        let outcome = machine::run(&code.program, function, arguments, &mut host);
        let Step { calls, disk_before, .. } = host;
        program.count_step(Fuel::full().left() - outcome.fuel.left());
        let ran_own_lines = correction.is_none() && outcome.suspect_position.is_some();
        let own = Execution { after: self.finish(outcome, &code), code, before, event, calls };

        let mut differing = None;
        if let Some(reference) = &program.reference
            && (ran_own_lines || (correction.is_none() && own.code.has_own_items))
        {
            program.count_comparison();
            differing = Some(reference.repeat(&own, disk_before, cx)).filter(|theirs| !own.is_like(theirs));
            self.has_differed |= program.fails_at_difference && differing.is_some();
        }
        if program.records_steps {
            let trap = own.after.as_ref().err().map(|trap| (*trap.error).clone());
            let (own, reference) = (correction.is_none().then(|| Arc::new(own)), differing.map(Arc::new));
            self.last_step = Some(StepRecord { id, ran_own_lines, trap, own, reference });
        }
    }

    /// Keeps the state after a step, or its trap, and returns it.
    fn finish(
        &mut self,
        MachineOutcome { result, mut fuel, suspect_position, .. }: MachineOutcome,
        code: &Arc<Code>,
    ) -> TrapResult<Value> {
        self.suspect = suspect_position.or(self.suspect);
        let Err(mut trap) = result.and_then(|state| self.keep(state, code, &mut fuel)) else {
            return Ok(self.state.clone());
        };
        if let Some(suspect) = self.suspect {
            let is_by_chance = trap.is_limit && !code.program.own_lines.contains(trap.error.line);
            trap = if is_by_chance { trap.moved_to(suspect) } else { trap.or_at(suspect) };
        }
        self.code = Err(trap.clone());
        Err(trap)
    }

    fn keep(&mut self, state: Value, code: &Arc<Code>, fuel: &mut Fuel) -> TrapResult<()> {
        if self.shown.is_none() || state.compare(&self.state, fuel)?.is_ne() {
            let bytes = limits::encode(&code.state.own, &state, SIZE_MAX, "such a large state", fuel)?;
            self.shown = Some(match &code.describer {
                Describer::Twin(twin) => {
                    let shown = code.state.as_shown(&state, &bytes).and_then(|bytes| twin.state(&bytes));
                    shown.ok_or_else(|| Trap::not_covered("a state with such large values"))?
                }
                Describer::File(file) => Arc::new(Shown::new((code, file), &state, self.own_view(), fuel)?),
            });
            self.state = state;
        }
        self.usage.count_step(Fuel::full().left() - fuel.left())
    }
}

impl Process for Interpreted {
    type Message = Described<PeerMessage>;
    type Timer = Described<Timer>;
    type Options = Setup;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let code = cx.options().program.code.clone();
        let mut server = Self {
            suspect: code.program.own_lines.0.first().map(|lines| Position { line: lines.start, column: 1 }),
            code: Ok(code),
            state: Value::UNSET,
            shown: None,
            usage: Usage::default(),
            steps: 0,
            has_differed: false,
            last_step: None,
        };
        server.step(Event::Boot, cx);
        server
    }

    fn on_request(&mut self, Request { id, op, called, context, .. }: Request, cx: &mut Context<'_, Self>) {
        let Ok(code) = &self.code else { return };
        match decode(&code.request, &to_bytes(&(id, op, called, context))) {
            Some(request) => self.step(Event::Request(request), cx),
            None => cx.reply(id, KVSResponse::UNSUPPORTED),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Self::Message, cx: &mut Context<'_, Self>) {
        self.step(Event::Message { from: node_value(from), message: message.value }, cx);
    }

    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) {
        self.usage.end_timer(&timer.value, &mut Fuel::full());
        self.step(Event::Timer(timer.value), cx);
    }

    fn actions(&self) -> Vec<Self::Timer> {
        let (Ok(code), Some(shown)) = (&self.code, &self.shown) else { return Vec::new() };
        let fuel = &mut Fuel::full();
        let as_edited = |bytes: Vec<u8>| {
            let bytes = code.action.as_shown(&decode(&code.action.own, &bytes)?, &bytes)?;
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
        message.label(PeerMessage::label)
    }

    fn describe_timer(timer: &Self::Timer) -> Label<'_> {
        timer.label(Timer::label)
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
    look: Look<T>,
}

/// The source of a label.
#[derive(Clone)]
enum Look<T> {
    /// The compiled counterpart.
    Twin(T),
    /// The name of a variant that the compiled type lacks.
    Added(String),
    File(Labeled),
}

impl Mirrored {
    /// Returns the encoding of the counterpart of a value whose own encoding is `bytes`.
    fn as_shown<'a>(&self, value: &Value, bytes: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if self.is_unchanged {
            return Some(bytes.into());
        }
        Some(self.shown.as_ref()?.encode(value, &mut Fuel::full()).ok()?.into())
    }

    fn twin<T>(&self, value: &Value, bytes: &[u8], decode: impl FnOnce(&[u8]) -> Option<T>) -> Look<T> {
        let twin = self.as_shown(value, bytes).and_then(|bytes| decode(&bytes));
        twin.map_or_else(|| Look::Added(self.own.variant_name(value).unwrap_or("Other").into()), Look::Twin)
    }
}

impl Code {
    pub(super) fn message(self: &Arc<Self>, value: &Value, fuel: &mut Fuel) -> TrapResult<Described<PeerMessage>> {
        let bytes = limits::encode(&self.message.own, value, SIZE_MAX, "such a large message", fuel)?;
        let look = match &self.describer {
            Describer::Twin(twin) => self.message.twin(value, &bytes, |bytes| twin.message(bytes)),
            Describer::File(file) => Look::File(Labeled::new((self, file), value, false, fuel)?),
        };
        Ok(Described { value: value.clone(), bytes, look })
    }

    pub(super) fn timer(self: &Arc<Self>, value: &Value, fuel: &mut Fuel) -> TrapResult<Described<Timer>> {
        let bytes = limits::encode(&self.timer.own, value, SMALL_SIZE_MAX, "such a large timer", fuel)?;
        let look = match &self.describer {
            Describer::Twin(twin) => self.timer.twin(value, &bytes, |bytes| twin.timer(bytes)),
            Describer::File(file) => Look::File(Labeled::new((self, file), value, true, fuel)?),
        };
        Ok(Described { value: value.clone(), bytes, look })
    }
}

impl<T: fmt::Debug> Described<T> {
    fn label(&self, of_twin: fn(&T) -> Label<'_>) -> Label<'_> {
        match &self.look {
            Look::Twin(twin) => of_twin(twin),
            Look::Added(_) => Label::debug(self, "Other"),
            Look::File(labeled) => labeled.label(),
        }
    }
}

impl<T> PartialEq for Described<T> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl<T: fmt::Debug> fmt::Debug for Described<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.look {
            Look::Twin(twin) => twin.fmt(f),
            Look::Added(name) => f.write_str(name),
            Look::File(labeled) => labeled.fmt(f),
        }
    }
}

impl Serialize for Described<PeerMessage> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.look {
            _ if !serializer.is_human_readable() => super::host::serialize_raw(&self.bytes, serializer),
            Look::Twin(twin) => twin.serialize(serializer),
            _ => serializer.collect_str(&format_args!("{self:?}")),
        }
    }
}

/// Only real processes decode messages, and the store's properties rule them out.
impl<'de> Deserialize<'de> for Described<PeerMessage> {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        Err(serde::de::Error::custom("a text runs only in the simulator"))
    }
}

/// Reports traps, and steps that differ.
#[derive(Clone)]
pub(super) struct StepInvariant;

impl Invariant for StepInvariant {
    fn on_step(&mut self, step: &invariant::Step<'_>) -> Checked {
        match step.state.get::<Interpreted>() {
            Some(Interpreted { code: Err(Trap { is_panic, error, .. }), .. }) => {
                let has_line = error.line != Position::HIDDEN.line;
                let what = if has_line { format!("it stops in {error}") } else { error.message.clone() };
                let name = if *is_panic { PANIC } else { ERROR };
                Err(Violated { name, node: Some(step.node), what, has_users_words: true })
            }
            Some(Interpreted { has_differed: true, .. }) => {
                violated_at(DIFFERENCE, step.node, "its step differs from that of the reference".into())
            }
            _ => Ok(()),
        }
    }
}

/// Checks the compiled process's own invariants.
#[derive(Clone)]
pub(super) struct CompiledInvariant {
    pub(super) servers: Range<u32>,
    pub(super) twin: &'static dyn Compiled,
    pub(super) protocol: Arc<AnyProtocol>,
}

impl Invariant for CompiledInvariant {
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        let mut states = Vec::new();
        for node in self.servers.clone().map(NodeId) {
            let Some(server) = cluster.node(node).get::<Interpreted>() else { continue };
            states.extend(server.shown.as_deref());
        }
        self.twin.check_invariants(&self.protocol, &states)
    }
}
