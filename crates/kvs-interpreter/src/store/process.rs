//! The [`Process`] that interprets a store's source code.
//!
//! For each event, an [`InterpretedServer`] runs the matching handler on its state. Depending on the settings of its
//! `Program`, the server then compares the step with the reference (the correct code), and keeps a record for the
//! debugger. A run-time error, or *trap*, stops the server, and is reported by the `invariants` module.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt;

use kvs_process::data::to_bytes;
use kvs_process::message::{Label, PeerMessage, Timer};
use kvs_process::model::{KVSResponse, Request};
use kvs_process::process::{Context, NodeId, Process, Server};
use kvs_process::status::{ServerStatus, ServerValues, Wait};

use super::code::{Describer, ServerEvent, StoreCode};
use super::compiled::InspectState;
use super::effects::Aspect;
use super::encoding::{decode, node_value};
use super::execution::{Execution, StepId};
use super::file_state::FileState;
use super::host::{InterpretedProcess, StepHost};
use super::limits::{self, ResourceUsage, SIZE_MAX};
use super::options::InterpretedOptions;
use super::payload::InterpretedPayload;
use super::record::StepRecord;
use crate::error::{SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::machine::{self, Host, MachineOutcome};
use crate::value::Value;

/// Returns the last step of a server whose program is [recording steps](super::Program::recording_steps). If a
/// run-time error has stopped the server, this is the step that failed.
pub fn last_step(server: &Server) -> Option<&StepRecord> {
    server.get::<InterpretedServer>()?.last_step.as_ref()
}

/// A server that runs interpreted code. After a trap, it keeps its last state and ignores all events.
#[derive(Clone)]
pub(super) struct InterpretedServer {
    code: Arc<StoreCode>,
    /// The run-time error that has stopped the server, if any.
    pub(super) trap: Option<Trap>,
    state: Value,
    /// `state`, converted for figures and checkers. `None` until the server has booted.
    pub(super) inspectable: Option<Arc<dyn InspectState>>,
    usage: ResourceUsage,
    /// Determines the iteration order of the server's hash maps. It is chosen at random when it is first needed.
    hash_seed: Option<u32>,
    /// The number of steps that the server has taken since it last started.
    steps: u32,
    /// A position in the lines that the reader wrote. If a resource limit is hit outside those lines, the error is
    /// reported here.
    suspect_position: Option<SourcePosition>,
    /// Whether a step has violated [`DIFFERENCE`](super::DIFFERENCE).
    pub(super) has_differed: bool,
    last_step: Option<StepRecord>,
}

impl InterpretedServer {
    /// Returns the server's state if its store is a standalone file, without a compiled version.
    pub(super) fn file_state(&self) -> Option<&FileState> {
        (self.inspectable.as_deref()? as &dyn Any).downcast_ref()
    }

    fn step(&mut self, event: ServerEvent, cx: &mut Context<'_, Self>) {
        if self.trap.is_some() {
            return;
        }
        let id = StepId {
            node: cx.me(),
            incarnation: cx.incarnation(),
            index: self.steps,
        };
        self.steps += 1;

        // If the whole step is corrected, run the reference code instead of the reader's code.
        let program = &cx.options().program;
        let corrected = program.correction(id);
        let runs_own_code = corrected != Aspect::ALL;
        let (code, withheld) = match &program.reference {
            Some(reference) if !runs_own_code => (reference.code.clone(), &[][..]),
            _ => (program.code.clone(), corrected),
        };

        let before = self.state.clone();
        let (function, arguments) = code.handler(&before, &event);
        let mut host = StepHost::new(&code, cx, &mut self.usage, &mut self.hash_seed);
        host.withheld = withheld;
        let outcome = machine::run(&code.program, function, arguments, &mut host);
        let StepHost { calls, disk_before, .. } = host;
        program.count_step(outcome.fuel.burned());

        // A step can differ from the reference only if it ran a line that the reader wrote. But if the reader wrote an
        // item such as a constant, any step may differ, because uses of items aren't tracked.
        let ran_own_lines = runs_own_code && outcome.ran_own_lines();
        let may_differ = ran_own_lines || (runs_own_code && code.has_own_items);
        let after = self.finish_step(outcome, &code);
        let own = Execution {
            code,
            before,
            event,
            calls,
            after,
        };

        let mut differing_reference = None;
        if (may_differ || !withheld.is_empty())
            && let Some(reference) = &program.reference
        {
            program.count_comparison();
            let expected = reference.repeat(&own, disk_before, cx);
            if let Err(trap) = self.adopt(withheld, &expected, cx) {
                self.trap = Some(trap);
            }
            if !own.has_same_effects(&expected) {
                self.has_differed |= program.fails_at_difference;
                differing_reference = Some(expected);
            }
        }

        if program.records_steps {
            self.last_step = Some(StepRecord {
                id,
                ran_own_lines,
                trap: own.after.as_ref().err().map(|trap| (*trap.error).clone()),
                own: runs_own_code.then(|| Arc::new(own)),
                reference: differing_reference.map(Arc::new),
            });
        }
    }

    /// Performs these aspects of a step of the reference, in place of the server's own.
    fn adopt(&mut self, aspects: &[Aspect], expected: &Execution, cx: &mut Context<'_, Self>) -> TrapResult<()> {
        let fuel = &mut Fuel::full();
        let mut host = StepHost::new(&expected.code, cx, &mut self.usage, &mut self.hash_seed);
        for call in &expected.calls {
            if Aspect::of(call.kind).is_some_and(|aspect| aspects.contains(&aspect)) {
                host.call(call.kind, &call.arguments, &call.layout, fuel)?;
            }
        }
        if aspects.contains(&Aspect::State) {
            self.set_state(expected.after.clone()?, &expected.code, fuel)?;
        }
        Ok(())
    }

    /// Stores and returns the new state, or stops the server if the step has trapped.
    fn finish_step(&mut self, outcome: MachineOutcome, code: &Arc<StoreCode>) -> TrapResult<Value> {
        let MachineOutcome {
            result,
            mut fuel,
            suspect_position,
            ..
        } = outcome;
        self.suspect_position = suspect_position.or(self.suspect_position);
        match result.and_then(|state| self.set_state(state, code, &mut fuel)) {
            Ok(()) => Ok(self.state.clone()),
            Err(trap) => {
                let trap = self.blame(trap, code);
                self.trap = Some(trap.clone());
                Err(trap)
            }
        }
    }

    /// Chooses the position at which to report a trap.
    fn blame(&self, trap: Trap, code: &StoreCode) -> Trap {
        let Some(suspect) = self.suspect_position else {
            return trap;
        };
        // A resource can run out on any line, but the cause is most likely in the code that the reader wrote.
        let hit_limit_elsewhere = trap.is_limit && !code.program.own_lines.contains(trap.error.line);
        if hit_limit_elsewhere {
            trap.moved_to(suspect)
        } else {
            trap.or_at(suspect)
        }
    }

    /// Stores the result of a step, and charges the server for the fuel that the step has burned.
    fn set_state(&mut self, state: Value, code: &Arc<StoreCode>, fuel: &mut Fuel) -> TrapResult<()> {
        // Update `inspectable` only if the state has changed, because the conversion is expensive.
        if self.inspectable.is_none() || state.compare(&self.state, fuel)?.is_ne() {
            self.inspectable = Some(code.inspect(&state, self.file_state(), fuel)?);
            self.state = state;
        }
        self.usage.count_step(fuel.burned())
    }
}

impl StoreCode {
    /// Converts a state for figures and checkers. Parts that it shares with the `previous` one aren't converted again.
    pub(super) fn inspect(
        self: &Arc<Self>,
        state: &Value,
        previous: Option<&FileState>,
        fuel: &mut Fuel,
    ) -> TrapResult<Arc<dyn InspectState>> {
        let bytes = limits::encode(&self.state.layout, state, SIZE_MAX, "such a large state", fuel)?;
        match &self.describer {
            Describer::Compiled(compiled) => self
                .state
                .encode_for_counterpart(state, &bytes)
                .and_then(|bytes| compiled.decode_state(&bytes))
                .ok_or_else(|| Trap::not_covered("a state with such large values")),
            Describer::File(hooks) => Ok(Arc::new(FileState::new(self, hooks, state, previous, fuel)?)),
        }
    }
}

impl InterpretedProcess for InterpretedServer {}

impl Process for InterpretedServer {
    type Message = InterpretedPayload<PeerMessage>;
    type Timer = InterpretedPayload<Timer>;
    type Options = InterpretedOptions;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let code = cx.options().program.code.clone();
        let mut server = Self {
            suspect_position: code.program.own_lines.start(),
            code,
            trap: None,
            state: Value::UNSET,
            inspectable: None,
            usage: ResourceUsage::default(),
            hash_seed: None,
            steps: 0,
            has_differed: false,
            last_step: None,
        };
        server.step(ServerEvent::Boot, cx);
        server
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        if self.trap.is_some() {
            return;
        }

        // The interpreter's library declares `Request` with only these fields.
        let bytes = to_bytes(&(request.id, request.op, request.called, request.context));
        match decode(&self.code.request, &bytes) {
            Some(request) => self.step(ServerEvent::Request(request), cx),
            // Decoding fails if the interpreter's library doesn't declare the request's operation.
            None => cx.reply(request.id, KVSResponse::UNSUPPORTED),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Self::Message, cx: &mut Context<'_, Self>) {
        self.step(
            ServerEvent::Message {
                from: node_value(from),
                message: message.value,
            },
            cx,
        );
    }

    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) {
        self.usage.end_timer(&timer.value, &mut Fuel::full());
        self.step(ServerEvent::Timer(timer.value), cx);
    }

    fn actions(&self) -> Vec<Self::Timer> {
        if self.trap.is_some() {
            return Vec::new();
        }
        let Some(state) = &self.inspectable else {
            return Vec::new();
        };

        // Each action is a timer, which `encoded_actions` encodes as the compiled timer type. Convert each to the
        // reader's edited timer type, and drop those that don't convert.
        let code = &self.code;
        let fuel = &mut Fuel::full();
        state
            .encoded_actions()
            .into_iter()
            .filter_map(|bytes| {
                let action = decode(&code.action.layout, &bytes)?;
                let bytes = code.action.encode_for_counterpart(&action, &bytes)?;
                let timer = decode(&code.timer.layout, &bytes)?;
                InterpretedPayload::timer(code, &timer, fuel).ok()
            })
            .collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        self.inspectable
            .as_deref()
            .map(InspectState::status)
            .unwrap_or_default()
    }

    /// An edited listing states no waits. Those of its compiled version describe the book's rule, so they could be
    /// false for the reader's code, and would give the answer away.
    fn waits(&self, me: NodeId, servers: &[NodeId], options: &InterpretedOptions) -> Vec<Wait> {
        self.file_state()
            .and_then(|state| state.waits(me, servers, &options.value).ok())
            .unwrap_or_default()
    }

    fn values(&self) -> ServerValues<'_> {
        self.inspectable
            .as_deref()
            .map_or(ServerValues::Hidden, InspectState::values)
    }

    fn describe(message: &Self::Message) -> Label<'_> {
        message.label(PeerMessage::label)
    }

    fn describe_timer(timer: &Self::Timer) -> Label<'_> {
        timer.label(Timer::label)
    }
}

impl fmt::Debug for InterpretedServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inspectable.as_ref().map_or(Ok(()), |state| state.fmt(f))
    }
}
