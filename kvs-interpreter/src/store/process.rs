//! The [`Process`] that interprets a store's source code.
//!
//! For each event, an [`InterpretedServer`] runs the matching handler on its state. If the [`Program`] asks for it, the
//! server then compares the step with the reference (the correct code), and keeps a record for the debugger. A run-time
//! error, or *trap*, stops the server; the `invariants` module reports it.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt;

use kvs_process::data::to_bytes;
use kvs_process::message::{Label, PeerMessage, Timer};
use kvs_process::model::{KVSResponse, Request};
use kvs_process::options::{OptionSpec, OptionValue, Options};
use kvs_process::process::{Context, NodeId, Process, Server};
use kvs_process::status::{ServerStatus, ServerValues};

use super::code::{Describer, ServerEvent, StoreCode};
use super::compiled::InspectState;
use super::encoding::{decode, node_value};
use super::execution::Execution;
use super::file::FileState;
use super::host::StepHost;
use super::limits::{self, ResourceUsage, SIZE_MAX};
use super::payload::InterpretedPayload;
use super::program::Program;
use super::record::{StepId, StepRecord};
use crate::error::{SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::machine::{self, MachineOutcome};
use crate::value::Value;

/// Returns the last step of a server whose program is [recording steps](Program::recording_steps). If a run-time error
/// has stopped the server, this is the step that failed.
pub fn last_step(server: &Server) -> Option<&StepRecord> {
    server.get::<InterpretedServer>()?.last_step.as_ref()
}

/// The configuration that all interpreted servers of a cluster share.
pub(super) struct InterpretedOptions {
    pub(super) program: Program,
    /// The value that `cx.options()` returns to the interpreted code.
    pub(super) value: Value,
    /// The store's safety rules, in declaration order.
    pub(super) rules: Vec<RuleSwitch>,
}

impl InterpretedOptions {
    pub(super) fn new(program: &Program, protocol: &dyn Options) -> Self {
        let layout = &program.code.options;
        let value = match &program.code.describer {
            Describer::Compiled(compiled) => decode(layout, &compiled.encode_options(protocol)).unwrap_or(Value::UNSET),
            Describer::File(hooks) => hooks.options_value(layout, protocol),
        };
        let specs = match &program.code.describer {
            Describer::Compiled(compiled) => compiled.rules().iter().map(Some).collect(),
            Describer::File(hooks) => hooks.rule_specs(protocol),
        };
        let is_on = |spec: &OptionSpec| protocol.get(spec.name) != Some(OptionValue::Switch(false));
        let rules = specs
            .into_iter()
            .map(|spec| RuleSwitch {
                spec,
                is_on: spec.is_none_or(is_on),
            })
            .collect();
        Self {
            program: program.clone(),
            value,
            rules,
        }
    }
}

pub(super) struct RuleSwitch {
    /// The option that turns the rule off, or `None` if the rule is always on.
    pub(super) spec: Option<&'static OptionSpec>,
    pub(super) is_on: bool,
}

/// A server that runs interpreted code. After a trap, it keeps its last state and ignores all events.
#[derive(Clone)]
pub(super) struct InterpretedServer {
    /// The code to run, or the trap that has stopped the server.
    pub(super) code: TrapResult<Arc<StoreCode>>,
    state: Value,
    /// `state`, converted for figures and checkers. `None` until the server has booted.
    pub(super) inspectable: Option<Arc<dyn InspectState>>,
    usage: ResourceUsage,
    /// The number of steps in this incarnation.
    steps: u32,
    /// The position in the reader's own lines to blame if other code hits a resource limit.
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
        if self.code.is_err() {
            return;
        }
        let id = StepId {
            node: cx.me(),
            incarnation: cx.incarnation(),
            index: self.steps,
        };
        self.steps += 1;

        let program = &cx.options().program;
        let correction = program.correction(id);
        let runs_own_code = correction.is_none();
        let code = correction.unwrap_or(&program.code).clone();

        let before = self.state.clone();
        let (function, arguments) = code.handler(&before, &event);
        let mut host = StepHost::new(&code, cx, &mut self.usage);
        let outcome = machine::run(&code.program, function, arguments, &mut host);
        let StepHost { calls, disk_before, .. } = host;
        program.count_step(Fuel::full().left() - outcome.fuel.left());

        let ran_own_lines = runs_own_code && outcome.suspect_position.is_some();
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
        if may_differ && let Some(reference) = &program.reference {
            program.count_comparison();
            let expected = reference.repeat(&own, disk_before, cx);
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

    /// Stores and returns the new state, or stops the server if the step has trapped.
    fn finish_step(&mut self, outcome: MachineOutcome, code: &Arc<StoreCode>) -> TrapResult<Value> {
        let MachineOutcome {
            result,
            mut fuel,
            suspect_position,
            ..
        } = outcome;
        self.suspect_position = suspect_position.or(self.suspect_position);
        let Err(mut trap) = result.and_then(|state| self.set_state(state, code, &mut fuel)) else {
            return Ok(self.state.clone());
        };

        if let Some(suspect) = self.suspect_position {
            // A resource can run out on any line, but the cause is most likely in the code that the reader wrote.
            let hit_limit_elsewhere = trap.is_limit && !code.program.own_lines.contains(trap.error.line);
            trap = if hit_limit_elsewhere {
                trap.moved_to(suspect)
            } else {
                trap.or_at(suspect)
            };
        }
        self.code = Err(trap.clone());
        Err(trap)
    }

    /// Stores the result of a step, and charges the server for the fuel that the step has burned.
    fn set_state(&mut self, state: Value, code: &Arc<StoreCode>, fuel: &mut Fuel) -> TrapResult<()> {
        // Converting the state is expensive, so skip it if nothing has changed.
        if self.inspectable.is_none() || state.compare(&self.state, fuel)?.is_ne() {
            let bytes = limits::encode(&code.state.own, &state, SIZE_MAX, "such a large state", fuel)?;
            self.inspectable = Some(match &code.describer {
                Describer::Compiled(compiled) => code
                    .state
                    .encode_for_counterpart(&state, &bytes)
                    .and_then(|bytes| compiled.decode_state(&bytes))
                    .ok_or_else(|| Trap::not_covered("a state with such large values"))?,
                Describer::File(hooks) => Arc::new(FileState::new(code, hooks, &state, self.file_state(), fuel)?),
            });
            self.state = state;
        }
        self.usage.count_step(Fuel::full().left() - fuel.left())
    }
}

impl Process for InterpretedServer {
    type Message = InterpretedPayload<PeerMessage>;
    type Timer = InterpretedPayload<Timer>;
    type Options = InterpretedOptions;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let code = cx.options().program.code.clone();
        let mut server = Self {
            suspect_position: code.program.own_lines.0.first().map(|lines| SourcePosition {
                line: lines.start,
                column: 1,
            }),
            code: Ok(code),
            state: Value::UNSET,
            inspectable: None,
            usage: ResourceUsage::default(),
            steps: 0,
            has_differed: false,
            last_step: None,
        };
        server.step(ServerEvent::Boot, cx);
        server
    }

    fn on_request(
        &mut self,
        Request {
            id,
            op,
            called,
            context,
            ..
        }: Request,
        cx: &mut Context<'_, Self>,
    ) {
        let Ok(code) = &self.code else { return };
        match decode(&code.request, &to_bytes(&(id, op, called, context))) {
            Some(request) => self.step(ServerEvent::Request(request), cx),
            // The interpreter's library covers only some of the operations.
            None => cx.reply(id, KVSResponse::UNSUPPORTED),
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
        let Ok(code) = &self.code else { return Vec::new() };
        let Some(state) = &self.inspectable else {
            return Vec::new();
        };

        // The actions are encoded as the compiled timer type, which the reader may have edited.
        let fuel = &mut Fuel::full();
        state
            .encoded_actions()
            .into_iter()
            .filter_map(|bytes| {
                let action = decode(&code.action.own, &bytes)?;
                let bytes = code.action.encode_for_counterpart(&action, &bytes)?;
                let timer = decode(&code.timer.own, &bytes)?;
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
