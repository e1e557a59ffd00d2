//! Plays moves in a copy of a run, to see whether they win a task.

use std::mem;

use kvs_player::Player;
use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::check::CheckedRun;
use kvs_sim::schedule::Observations;
use kvs_sim::world::Moment;
use kvs_sim::{Input, RecentHistory, Recording, Sim};

use super::solution::{Solution, Step};
use super::view::{GoalChecker, RunView, Verdicts};

/// The most events of one trial. A page plays trials on its main thread.
const EVENTS_MAX: u64 = 20_000;
/// The least cost of a trial, in events, since it has to copy the run and check the goals.
const EVENTS_MIN: u64 = 400;
/// How often the goals are checked.
const CHECK_INTERVAL: Span = Span::from_ms(40);
/// The longest wait for a client that retries.
const REPLY_WAIT_MAX: Span = Span::from_secs(15);
/// How long a trial goes on after its last step, for an election or for gossip.
const LAST_WAIT: Span = Span::from_secs(3);

/// A copy of a run. It ends as soon as it has won, or has had too many events.
#[derive(Clone)]
pub(crate) struct Trial<'a> {
    solution: &'a Solution,
    config: ClusterConfig,
    names: Names,
    sim: Sim,
    history: RecentHistory,
    inputs: Vec<(Moment, Input)>,
    observed: Observations,
    verdicts: Verdicts,
    events: u64,
    has_won: bool,
    /// When each step was taken.
    step_times: Vec<Time>,
}

impl<'a> Trial<'a> {
    /// Copies the reader's run at its current moment. Returns `None` if it has dropped the beginning of its history.
    pub(super) fn from_here(solution: &'a Solution, checker: &mut GoalChecker, player: &Player) -> Option<Self> {
        let (run, verdicts) = checker.look_at(player);
        let mut history = player.history().clone();
        history.rewind(run.checked?.events);
        Some(Self {
            solution,
            config: run.config.clone(),
            names: run.names.clone(),
            sim: player.sim().clone(),
            history,
            inputs: run.inputs.to_vec(),
            observed: run.observed.clone(),
            verdicts: verdicts.clone(),
            events: 0,
            has_won: false,
            step_times: Vec::new(),
        })
    }

    /// Plays the setup of `recording`, up to the beginning of the task.
    pub(crate) fn from_start(solution: &'a Solution, recording: &Recording) -> Option<Self> {
        let mut setup = recording.clone();
        setup.swap_tail(solution.setup_len.min(recording.inputs().len()), Vec::new());
        // With another setting, the setup may take longer.
        let last_input = setup.inputs().last().map_or(Time::ZERO, |(at, _)| at.time);
        let mut player = Player::at(setup, solution.start.max(last_input));
        player.finish_seek();
        Self::from_here(solution, &mut GoalChecker::default(), &player)
    }

    /// Takes these steps at a person's pace, and then waits for what follows from them.
    #[must_use]
    pub(crate) fn after<'b>(mut self, steps: impl IntoIterator<Item = &'b Step>) -> Self {
        for step in steps {
            if self.is_over() {
                break;
            }
            let began = self.now();
            self.step_times.push(began);
            for input in step.inputs_after(self.inputs.iter().map(|(_, input)| input)) {
                self.apply(input);
            }
            self.await_replies(step.awaited.as_slice());
            self.run_until(began + step.duration.max(self.solution.click_pause));
        }
        self.finish()
    }

    /// Waits for the requests that are under way, and a little longer.
    #[must_use]
    pub(super) fn finish(mut self) -> Self {
        let clients: Vec<NodeId> = self.config.client_ids().collect();
        self.await_replies(&clients);
        self.wait(LAST_WAIT);
        self
    }

    /// Applies an input, unless the trial is over, or the input is impossible.
    pub(super) fn apply(&mut self, input: Input) {
        let moment = self.sim.world().moment();
        let observer = &mut (&mut self.history, &mut self.observed);
        if !self.has_won && self.sim.apply(&input, observer).is_ok() {
            self.inputs.push((moment, input));
        }
    }

    pub(super) fn wait(&mut self, span: Span) {
        self.run_until(self.now() + span);
    }

    fn await_replies(&mut self, clients: &[NodeId]) {
        let deadline = self.now() + REPLY_WAIT_MAX;
        while !self.is_over() && self.now() < deadline && !self.are_idle(clients) {
            self.wait(CHECK_INTERVAL);
        }
    }

    fn are_idle(&self, clients: &[NodeId]) -> bool {
        let is_idle = |client: &NodeId| {
            self.sim
                .world()
                .node(*client)
                .as_client()
                .is_none_or(ClientNode::is_idle)
        };
        clients.iter().all(is_idle)
    }

    fn run_until(&mut self, end: Time) {
        while !self.is_over() && self.now() < end {
            let next_check = end.min(self.now() + CHECK_INTERVAL);
            let observer = &mut (&mut self.history, &mut self.observed);
            while self.sim.next_moment().is_some_and(|next| next.time <= next_check) {
                if self.events == EVENTS_MAX {
                    return;
                }
                self.sim.step(observer);
                self.events += 1;
            }
            self.sim.advance_to(next_check, observer);
            self.check_goals();
        }
    }

    fn check_goals(&mut self) {
        let mut verdicts = mem::take(&mut self.verdicts);
        self.has_won = self.solution.goals.unmet(&self.view(), &mut verdicts).is_none();
        self.verdicts = verdicts;
    }

    pub(super) fn view(&self) -> RunView<'_> {
        let world = self.sim.world();
        let events = self.history.event_count();
        let history = self.history.whole();
        RunView {
            config: &self.config,
            names: &self.names,
            world,
            observed: &self.observed,
            inputs: &self.inputs,
            operations: self.history.stored().0,
            checked: history.map(|history| CheckedRun::new(&self.config, world, history, events, &self.inputs)),
        }
    }

    pub(crate) fn has_won(&self) -> bool {
        self.has_won
    }

    /// Whether the trial has ended early, so that it says nothing about its steps.
    pub(crate) fn is_cut_short(&self) -> bool {
        !self.has_won && self.events == EVENTS_MAX
    }

    /// Returns the time of each step that was taken before the trial ended.
    pub(crate) fn step_times(&self) -> &[Time] {
        &self.step_times
    }

    pub(crate) fn now(&self) -> Time {
        self.sim.world().now()
    }

    fn is_over(&self) -> bool {
        self.has_won || self.is_cut_short()
    }
}

/// The events that a series of trials may still execute.
pub(crate) struct TrialBudget(u64);

impl TrialBudget {
    pub(crate) fn new(events: u64) -> Self {
        Self(events)
    }

    /// Pays for a trial, and returns whether anything is left.
    pub(crate) fn pay_for(&mut self, trial: &Trial<'_>) -> bool {
        self.0 = self.0.saturating_sub(trial.events.max(EVENTS_MIN));
        self.0 > 0
    }
}
