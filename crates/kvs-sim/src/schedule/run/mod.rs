//! Runs a schedule, line by line.
//!
//! The [`Interpreter`] turns each statement into inputs for a [`Runner`], lets simulated time pass, or checks an
//! expectation. It stops at the first line that fails. Statements about messages and links are executed in [`network`],
//! captions and questions in [`narration`], and expectations are checked in [`assertions`]. [`time`] advances the run.

mod assertions;
pub(super) mod convergence;
mod narration;
mod network;
mod operation;
mod outcome;
mod time;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::routing::RoutingOptions;
use kvs_process::routing::view::ShardView;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};

pub use self::assertions::{Observations, RunState};
use self::narration::OpenQuestion;
pub(super) use self::narration::QUESTION_DURATION;
pub(super) use self::network::selectable_messages;
pub(crate) use self::operation::actual_outcome;
use self::operation::check_outcome;
pub use self::outcome::{ExpectedVerdict, LineError, LineProblem, MetExpectation, Narration, ScheduleOutcome};
pub use self::time::RunLimits;
use super::{ExpectedOutcome, Line, Schedule, Statement};
use crate::edit::with_options;
use crate::work::judging_events;
use crate::world::{Moment, Observer, World};
use crate::{Input, ManualNetwork, Recording, Refusal, Runner, Timeout, WorkMeter};

/// How long a statement such as `crash leader` waits for an election.
const ELECTION_WAIT: Span = Span::from_secs(10);
/// A move of a puzzle counts as this many events for each node and each delivery, because it is told and drawn.
const MOVE_EVENTS: u64 = 100;
/// Each message that is waiting after a move counts as this many events, because a puzzle tries out its delivery.
const WAITING_MESSAGE_EVENTS: u64 = 50;
/// A `set` counts as this many events besides those that it repeats, because it boots several clusters.
const RERUN_EVENTS: u64 = 2_000;

/// Turns the lines of a schedule into inputs, and checks their expectations.
pub struct Interpreter<'a> {
    schedule: &'a Schedule,
    names: Names,
    runner: Runner,
    observations: Observations,
    /// The index of the next line to execute.
    next_index: usize,
    /// A copy of the configuration whose `links` field holds the options that were last set for all links at once. It
    /// is a whole `ClusterConfig` because that type can set options by name and validate them.
    link_defaults: ClusterConfig,
    verdicts: Vec<ExpectedVerdict>,
    narration: Vec<(Time, Narration)>,
    open_question: Option<OpenQuestion>,
    /// Whether the run has passed a `task` line. The lines after it are the author's solution to that task.
    is_in_solution: bool,
    failure: Option<LineError>,
    limits: RunLimits,
    work: WorkMeter,
    /// In a puzzle, decides which messages are delivered automatically. `None` for all other schedules.
    manual_network: Option<&'a ManualNetwork>,
}

impl<'a> Interpreter<'a> {
    /// Prepares a run of a schedule. Boots the nodes, but executes no line.
    pub fn new(schedule: &'a Schedule, observer: &mut dyn Observer) -> Self {
        let manual_network = schedule.puzzle().is_some().then_some(&schedule.header.network);
        let mut observations = Observations::default();
        let observer = &mut (&mut *observer, &mut observations);
        let runner = match manual_network {
            Some(network) => network.start(&schedule.config, schedule.seed, observer),
            None => Runner::new(Recording::new(schedule.config.clone(), schedule.seed), observer),
        };

        Self {
            schedule,
            names: schedule.names(),
            runner,
            observations,
            next_index: 0,
            link_defaults: schedule.config.clone(),
            verdicts: Vec::new(),
            narration: Vec::new(),
            open_question: None,
            is_in_solution: false,
            failure: None,
            limits: RunLimits::TOOL,
            work: WorkMeter::default(),
            manual_network,
        }
    }

    /// Sets the limits. The default is [`RunLimits::TOOL`].
    #[must_use]
    pub fn with_limits(self, limits: RunLimits) -> Self {
        Self { limits, ..self }
    }

    /// Returns the line that will be executed next, or `None` at the end of the schedule or after a failure.
    pub fn peek_line(&self) -> Option<&'a Line> {
        if self.failure.is_some() {
            return None;
        }
        self.schedule.lines.get(self.next_index)
    }

    /// Returns the run so far.
    pub fn runner(&self) -> &Runner {
        &self.runner
    }

    /// Returns the marks and notifications of the run so far.
    pub fn observations(&self) -> &Observations {
        &self.observations
    }

    /// Executes the next line. Returns `false` if no line is left or the run has failed.
    pub fn execute_next_line(&mut self, observer: &mut dyn Observer) -> bool {
        let Some(line) = self.peek_line() else { return false };
        self.next_index += 1;

        if let Err(problem) = self.execute(line, observer) {
            self.failure = Some(LineError {
                line: line.number,
                problem,
            });
            return false;
        }
        if line.statement.has_expectation() {
            self.reveal_answer(&line.statement);
        }
        // Even a line that succeeds can set `self.failure`, if it finds that an earlier `ask` was never followed by an
        // `expect`.
        self.failure.is_none()
    }

    /// Returns the expectations about guarantees that the run has reached so far. See [`ScheduleOutcome::verdicts`].
    pub fn verdicts(&self) -> &[ExpectedVerdict] {
        &self.verdicts
    }

    /// Ends the run and returns its outcome.
    pub fn finish(mut self) -> ScheduleOutcome {
        self.record_unanswered_question();
        let end = self.runner.now();
        let (recording, history) = self.runner.finish();
        ScheduleOutcome {
            end,
            recording,
            history,
            verdicts: self.verdicts,
            narration: self.narration,
            failure: self.failure,
        }
    }

    fn world(&self) -> &World {
        self.runner.world()
    }

    fn execute(&mut self, line: &Line, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        match line.statement.clone() {
            Statement::Act(Input::Fire { node, timer }) => self.fire(node, timer, observer),
            Statement::Act(input) => self.act(input, observer),
            Statement::Call { client, call, expect } => match expect {
                Some(expected) => self.call_and_check(client, call, &expected, observer),
                None => self.act(Input::Call { client, call }, observer),
            },
            Statement::View { epoch, shards, to } => {
                let newest = self.runner.sim().view_to_follow()?;
                let view = ShardView {
                    epoch: epoch.unwrap_or(newest.epoch + 1),
                    shards: shards.into(),
                };
                self.act(Input::View { view, to }, observer)
            }
            Statement::Join(nodes) => self.act(self.runner.sim().membership_change(&nodes, true)?, observer),
            Statement::Leave(nodes) => self.act(self.runner.sim().membership_change(&nodes, false)?, observer),
            Statement::AtLeader(fault) => {
                let leader = self.step_until(ELECTION_WAIT, observer, |interpreter| interpreter.runner.leader())?;
                let leader = leader.ok_or(LineProblem::NoLeader(ELECTION_WAIT))?;
                self.act(fault.input(leader, self.runner.config()), observer)
            }
            Statement::Timeout(server) => self.time_out(server, observer),
            Statement::Links { links: None, changes } => self.change_all_links(&changes, observer),
            Statement::Links {
                links: Some(links),
                changes,
            } => self.change_links(links, &changes, observer),
            Statement::PacketLoss { requests, replies } => self.set_packet_loss(requests, replies, observer),
            Statement::Message { fate, pattern, choice } => self.apply_fate(fate, pattern, &choice, observer),

            Statement::Run(span) => self.run_for(span, observer),
            Statement::At { time, events: None } => self.run_to(time.into(), observer),
            Statement::At {
                time,
                events: Some(events),
            } => self.run_to(Moment { time, events }, observer),
            Statement::Await { pattern, count } => self.await_message(&pattern, count, observer),
            Statement::Step(events) => self.step_times(events.into(), observer),
            Statement::Settle => self.settle(observer),

            Statement::Say(text) => {
                self.is_in_solution = false;
                self.show_caption(text, observer)
            }
            Statement::Task(task) => {
                self.is_in_solution = true;
                self.show_caption(task.text, observer)
            }
            Statement::Ask { question, answers } => self.ask(question, answers, line.number, observer),
            Statement::Set { option, value } => self.rerun_with_option(&option, &value),

            Statement::ExpectStored { .. }
            | Statement::ExpectAgree(_)
            | Statement::ExpectUp { .. }
            | Statement::ExpectLast { .. }
            | Statement::ExpectMark { .. }
            | Statement::ExpectNotified { .. } => self.check_state(&line.statement),
            Statement::ExpectVerdict { guarantee, holds } => {
                self.count_events(judging_events(self.runner.history()))?;
                self.verdicts.push(ExpectedVerdict {
                    line: line.number,
                    guarantee,
                    holds,
                });
                Ok(())
            }

            // These are handled elsewhere: scenes draw notes, and `explore::verify` checks violations.
            Statement::Note { .. } | Statement::ExpectViolation(_) => Ok(()),
        }
    }

    /// Applies an input to the simulation, and adds it to the recording.
    fn act(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        self.advance_past_answer(observer)?;
        self.count_step(Some(&input))?;
        let Some(network) = self.manual_network else {
            self.runner.act(input, &mut (observer, &mut self.observations))?;
            return Ok(());
        };

        self.count_events(MOVE_EVENTS * self.world().node_ids().len() as u64)?;
        let inputs_before = self.runner.inputs().len();
        network.act(&mut self.runner, &[input], &mut (observer, &mut self.observations))?;
        self.count_events(MOVE_EVENTS * (self.runner.inputs().len() - inputs_before) as u64)?;
        self.count_events(WAITING_MESSAGE_EVENTS * self.world().in_flight().len() as u64)
    }

    /// Fires `timer` at `node`. If that timer isn't set, the error lists the timers that the node does have.
    fn fire(&mut self, node: NodeId, timer: Arc<str>, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        match self.act(Input::Fire { node, timer }, observer) {
            Err(LineProblem::Refused(Refusal::NoSuchTimer)) => {
                let mut set: Vec<_> = self
                    .world()
                    .timers(node)
                    .iter()
                    .map(|(timer, _)| timer.name())
                    .collect();
                set.sort();
                set.dedup();
                let set = if set.is_empty() { "none".into() } else { set.join(", ") };
                Err(LineProblem::NoSuchTimer {
                    node: self.names.name(node).into(),
                    set,
                })
            }
            result => result,
        }
    }

    /// Fires the failure detector of `server` as often as it takes to have an effect.
    fn time_out(&mut self, server: NodeId, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        self.advance_past_answer(observer)?;
        // Other events of this instant would pass for the effect.
        self.run_for(Span::ZERO, observer)?;
        self.count_events(MOVE_EVENTS * self.world().node_ids().len() as u64)?;
        let timeout = self.runner.sim().timeout(server);
        let Some(Timeout { inputs, .. }) = timeout.filter(|timeout| timeout.detects_failure) else {
            return Err(LineProblem::NoDetector(self.names.name(server).into()));
        };
        inputs.into_iter().try_for_each(|input| self.act(input, observer))
    }

    /// Calls an operation, runs until it has ended, and checks its outcome.
    fn call_and_check(
        &mut self,
        client: NodeId,
        call: Arc<Call>,
        expected: &ExpectedOutcome,
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        let queued = self
            .world()
            .node(client)
            .as_client()
            .map_or(0, ClientNode::waiting_count);
        let history_len = self.runner.history().operations().len();
        self.act(Input::Call { client, call }, observer)?;
        // With `expect pending`, there is no outcome to wait for.
        if *expected == ExpectedOutcome::Pending {
            return Ok(());
        }

        // A client runs one operation at a time. Allow for all retries of its current operation, of the queued
        // operations, and of the new one.
        let config = self.runner.config();
        let mut attempts = config.client.retries + 1;
        if config.routing == RoutingOptions::Failover {
            // A read or a health check tries every replica, and the attempts of a write begin only after its check.
            attempts += attempts.max(config.group_size());
        }
        let time_per_operation = config.client.retry_after.saturating_mul(attempts.into());
        let timeout = time_per_operation.saturating_mul(queued as u64 + 2);

        let found = self.step_until(timeout, observer, |interpreter| {
            // An operation enters the history when it begins, so the queued operations appear before the new one.
            let begun = &interpreter.runner.history().operations()[history_len..];
            let operation = begun
                .iter()
                .filter(|operation| operation.client() == client)
                .nth(queued)?;
            operation.ended.is_some().then(|| actual_outcome(operation))
        })?;
        match found {
            Some(found) => check_outcome(expected, &found),
            None => Err(LineProblem::DoesNotEnd(timeout)),
        }
    }

    fn check_state(&self, expectation: &Statement) -> Result<(), LineProblem> {
        let state = RunState {
            config: self.runner.config(),
            names: &self.names,
            world: self.world(),
            observed: &self.observations,
            last_operation: &|client| self.runner.history().last_of(client),
        };
        state.check(expectation)
    }

    /// Repeats the run so far with a changed option, as if the reader had changed a setting. The caller's observer
    /// doesn't see the repeated events.
    fn rerun_with_option(&mut self, option: &str, value: &str) -> Result<(), LineProblem> {
        let mut config = self.runner.config().clone();
        config.set(option, value)?;
        config.validate()?;
        self.count_events(RERUN_EVENTS)?;

        let (recording, now) = with_options(self.runner.recording(), self.runner.now(), &config);
        self.names = Names::new(&config);
        self.observations = Observations::default();
        self.runner = Runner::new(recording, &mut self.observations);
        self.run_to(now.into(), &mut ())
    }
}
