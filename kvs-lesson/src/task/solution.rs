//! The author's solution to a task, as the clicks that a reader would make.

use std::iter::zip;
use std::mem;

use kvs_draw::stage::RequestButton;
use kvs_player::{Player, Speed};
use kvs_process::model::Value;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::check::CheckedRun;
use kvs_sim::schedule::{Control, Observations, SceneButton, SceneHeader, Statement, Task};
use kvs_sim::{Input, Recording, Runner};

use super::goals::{Goals, Unmet};
use super::moves::{instruction, takes_step};
use super::view::{GoalChecker, RunView, values_read};

/// The simulated time between two clicks, unless the scene is slower. It is enough for messages to arrive, so that a
/// trial wins no race that a person would lose.
const CLICK_PAUSE: Span = Span::from_ms(500);

/// The author's solution to a task.
#[derive(Debug, PartialEq)]
pub(crate) struct Solution {
    /// The clicks, apart from changes of settings.
    pub(crate) steps: Vec<Step>,
    pub(super) goals: Goals,
    /// The store as the task begins.
    pub(crate) first_config: ClusterConfig,
    /// The author's run, with the settings that she ends with.
    pub(crate) recording: Recording,
    /// When the task begins.
    pub(crate) start: Time,
    /// The number of inputs before the task.
    pub(crate) setup_len: usize,
    /// The requests that the scene's buttons send.
    pub(super) offered_requests: Vec<Input>,
    /// The values that each client has read last, after each line of the solution.
    pub(super) reads: Vec<(NodeId, Vec<Value>)>,
    /// The least time between two steps.
    pub(super) click_pause: Span,
}

/// One click, and the wait after it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Step {
    /// The lines of the schedule, without their expectations.
    pub(crate) statements: Vec<Statement>,
    /// What those lines do. There is at least one input.
    pub(crate) inputs: Vec<Input>,
    control: StepControl,
    /// How long the author lets the run go on before her next step.
    pub(super) duration: Span,
    /// The client whose reply she waits for.
    pub(super) awaited: Option<NodeId>,
}

/// Where the reader clicks.
#[derive(Clone, Debug, PartialEq)]
enum StepControl {
    Stage,
    /// A person's button.
    Request(RequestButton),
    /// The button below the picture with this label.
    Button(String),
    /// A slider, at this number.
    Slider(i32),
}

impl Solution {
    /// Returns why the reader hasn't won, or `None` if she has.
    pub(crate) fn unmet<'a>(&'a self, checker: &'a mut GoalChecker, player: &'a Player) -> Option<Unmet<'a>> {
        let (run, verdicts) = checker.look_at(player);
        self.goals.unmet(&run, verdicts)
    }

    /// Returns the inputs of all steps.
    pub(crate) fn inputs(&self) -> Vec<Input> {
        self.steps.iter().flat_map(|step| step.inputs.clone()).collect()
    }

    /// Returns the reader's inputs since the task began.
    pub(crate) fn moves_of<'a>(&self, player: &'a Player) -> Vec<&'a Input> {
        let inputs = player.past_inputs().iter().skip(self.setup_len);
        inputs.map(|(_, input)| input).collect()
    }

    /// Whether the solution changes a setting.
    pub(crate) fn changes_setting(&self) -> bool {
        self.recording.config != self.first_config
    }

    /// Whether clients send random requests, which makes a copy of the run expensive.
    pub(crate) fn has_traffic(&self) -> bool {
        self.recording.has_traffic(Time::MAX)
    }
}

impl Step {
    /// Creates a step that needs no control of the scene, such as a crash.
    pub(crate) fn on_stage(input: Input) -> Self {
        Self {
            statements: vec![Statement::Act(input.clone())],
            inputs: vec![input],
            control: StepControl::Stage,
            duration: Span::ZERO,
            awaited: None,
        }
    }

    /// Returns the inputs of a click after the given ones. A button that writes a number offers the next one.
    pub(super) fn inputs_after<'a>(&self, past: impl Iterator<Item = &'a Input>) -> Vec<Input> {
        match &self.control {
            StepControl::Request(button) => vec![button.input_after(past)],
            _ => self.inputs.clone(),
        }
    }

    /// Returns the first input of a click at the player's current moment.
    pub(crate) fn input(&self, player: &Player) -> Input {
        let past = player.past_inputs().iter().map(|(_, input)| input);
        self.inputs_after(past).swap_remove(0)
    }

    /// Words the step as an instruction in lower case, such as `crash Berlin`.
    pub(crate) fn instruction(&self, player: &Player) -> Option<String> {
        match &self.control {
            StepControl::Request(RequestButton {
                client,
                label: Some(label),
                ..
            }) => Some(format!("press {}'s button “{label}”", player.names().name(*client))),
            StepControl::Button(label) => Some(format!("press “{label}”")),
            StepControl::Slider(number) => Some(format!("move the slider to {number}")),
            StepControl::Request(_) | StepControl::Stage => instruction(&self.input(player), player.names()),
        }
    }
}

/// A line of the solution that has been executed.
struct ExecutedLine {
    statement: Statement,
    inputs: Vec<Input>,
    duration: Span,
}

/// Collects a [`Solution`] while the lines after a task run.
pub(crate) struct SolutionBuilder {
    task: Task,
    first_config: ClusterConfig,
    start: Time,
    setup_len: usize,
    lines: Vec<ExecutedLine>,
    reads: Vec<(NodeId, Vec<Value>)>,
    /// The time and the number of inputs after the last line.
    reached: (Time, usize),
    /// The author's run after the last line at which all goals held, apart from those about guarantees.
    winning: Option<(Runner, Observations)>,
}

impl SolutionBuilder {
    /// Begins at the line of the task.
    pub(crate) fn new(task: &Task, runner: &Runner) -> Self {
        Self {
            task: task.clone(),
            first_config: runner.config().clone(),
            start: runner.now(),
            setup_len: runner.inputs().len(),
            lines: Vec::new(),
            reads: Vec::new(),
            reached: (runner.now(), runner.inputs().len()),
            winning: None,
        }
    }

    /// Adds a statement that `runner` has just executed.
    pub(crate) fn add(&mut self, statement: &Statement, runner: &Runner, observed: &Observations) {
        let (began, inputs_before) = mem::replace(&mut self.reached, (runner.now(), runner.inputs().len()));
        let inputs = runner.inputs().iter().skip(inputs_before);
        self.lines.push(ExecutedLine {
            statement: statement.clone(),
            inputs: inputs.map(|(_, input)| input.clone()).collect(),
            duration: runner.now().since(began),
        });

        let names = Names::new(runner.config());
        let run = view_of(runner, &names, observed);
        for client in runner.config().client_ids() {
            let last = run.last_operation(client);
            self.reads
                .extend(last.and_then(values_read).map(|values| (client, values.to_vec())));
        }
        if self.task.goals.iter().all(|goal| run.has_state(goal)) {
            self.winning = Some((runner.clone(), observed.clone()));
        }
    }

    pub(crate) fn finish(self, recording: &Recording, header: &SceneHeader, buttons: &[RequestButton]) -> Solution {
        let mut goals = Goals::new(&self.task, self.start, self.setup_len);
        if let Some((runner, observed)) = &self.winning {
            let names = Names::new(runner.config());
            goals.learn_from(&view_of(runner, &names, observed), &self.task, header);
        }

        let statements = header.buttons.iter().flat_map(|button| &button.statements);
        let offered_requests = statements.filter_map(|statement| match statement {
            Statement::Call { client, call, .. } => Some(Input::call(*client, call.op.clone(), call.to)),
            _ => None,
        });
        // At a fixed speed, a person needs about 50 frames of 40 ms for a click.
        let pause_at_speed = fixed_speed(header).map(|speed| speed.simulated_time(40.0).saturating_mul(50));
        Solution {
            steps: group_into_steps(&self.lines, header, buttons),
            goals,
            first_config: self.first_config,
            recording: recording.clone(),
            start: self.start,
            setup_len: self.setup_len,
            offered_requests: offered_requests.collect(),
            reads: self.reads,
            click_pause: pause_at_speed.map_or(CLICK_PAUSE, |pause| pause.min(CLICK_PAUSE)),
        }
    }
}

fn view_of<'a>(runner: &'a Runner, names: &'a Names, observed: &'a Observations) -> RunView<'a> {
    RunView {
        config: runner.config(),
        names,
        world: runner.world(),
        observed,
        inputs: runner.inputs(),
        operations: runner.history().operations(),
        checked: Some(CheckedRun::so_far(runner)),
    }
}

fn group_into_steps(mut lines: &[ExecutedLine], header: &SceneHeader, buttons: &[RequestButton]) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    while let Some(first) = lines.first() {
        let statements = lines.iter().map(|line| &line.statement);
        let button = find_button(header, &statements).map(|index| &header.buttons[index]);
        let (clicked, rest) = lines.split_at(button.map_or(1, |button| button.statements.len()));
        lines = rest;

        let inputs: Vec<Input> = clicked.iter().flat_map(|line| line.inputs.clone()).collect();
        let duration = clicked.iter().fold(Span::ZERO, |sum, line| sum + line.duration);
        if inputs.is_empty() {
            if let Some(previous) = steps.last_mut() {
                previous.duration += duration;
            }
            continue;
        }

        let control = match button {
            Some(button) => StepControl::Button(button.label.clone().unwrap_or_default()),
            None => find_control(&first.statement, &inputs[0], header, buttons),
        };
        let awaited = clicked.iter().rev().find_map(|line| match &line.statement {
            Statement::Call { client, expect, .. } => expect.as_ref().map(|_| *client),
            _ => None,
        });
        steps.push(Step {
            statements: clicked
                .iter()
                .map(|line| without_expectation(&line.statement))
                .collect(),
            inputs,
            control,
            duration,
            awaited,
        });
    }
    steps
}

/// Returns the index of a button below the picture that executes the first of these statements.
pub(crate) fn find_button<'a>(
    header: &SceneHeader,
    statements: &(impl ExactSizeIterator<Item = &'a Statement> + Clone),
) -> Option<usize> {
    let executes_first = |button: &SceneButton| {
        let mut pairs = zip(&button.statements, statements.clone());
        button.statements.len() <= statements.len() && pairs.all(|(own, wanted)| *own == without_expectation(wanted))
    };
    let mut buttons = header.buttons.iter();
    buttons.position(|button| !button.is_single_request() && executes_first(button))
}

fn find_control(statement: &Statement, input: &Input, header: &SceneHeader, buttons: &[RequestButton]) -> StepControl {
    for control in &header.controls {
        if let Control::Slider(slider) = control
            && let Some((number, _)) = slider.positions.iter().find(|(_, effect)| effect == statement)
        {
            return StepControl::Slider(*number);
        }
    }

    let first_request = |button: &RequestButton| Input::call(button.client, button.call.op.clone(), button.call.to);
    let exact = buttons.iter().find(|button| first_request(button) == *input);
    // The solution may press a button that counts up several times.
    let counts_up_to_it = |button: &&RequestButton| button.label.is_none() && takes_step(input, &first_request(button));
    let Some(button) = exact.or_else(|| buttons.iter().find(counts_up_to_it)) else {
        return StepControl::Stage;
    };

    // "Let Bob read" is plainer than the label of his only read.
    let is_own_read = |other: &&RequestButton| other.client == button.client && !other.call.op.is_write();
    if !button.call.op.is_write() && buttons.iter().filter(is_own_read).count() == 1 {
        return StepControl::Stage;
    }
    StepControl::Request(button.clone())
}

fn without_expectation(statement: &Statement) -> Statement {
    let mut statement = statement.clone();
    if let Statement::Call { expect, .. } = &mut statement {
        *expect = None;
    }
    statement
}

/// Returns the playback speed while the reader controls the run, if the scene sets one with a `speed` line.
pub(crate) fn fixed_speed(header: &SceneHeader) -> Option<Speed> {
    Speed::all().find(|speed| speed.label().strip_suffix('×') == header.speed)
}
