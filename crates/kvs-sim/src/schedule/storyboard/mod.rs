//! Turns a run that an author has played into the steps of a scene, with the replies that she has seen as expectations.
//!
//! A recording has absolute times, so it breaks when an author adds a line. A storyboard instead waits for a reply or
//! a message, or else for a round span of time. Rounding makes it a slightly different run. So it is rehearsed, and
//! a wait is only rounded if the cluster then looks the same after each step as it did to the author.

mod introduction;

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::client::ClientNode;
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::time::{Span, Time};

use crate::schedule::arrivals::Arrivals;
use crate::schedule::{ExpectedOutcome, Interpreter, Line, RunLimits, Schedule, Statement, actual_outcome};
use crate::{Input, Operation, Recording, Runner};

/// The ways to write a wait that read better than its exact length, best first.
const ROUNDINGS: [Precision; 4] = [
    Precision::UntilMessage,
    Precision::Rounded(1),
    Precision::Rounded(2),
    Precision::Rounded(3),
];
/// A longer wait than this is about time, and not about a message.
const AWAIT_MAX: Span = Span::from_secs(1);
/// The most events in all rehearsals of rounded waits together. The author is waiting.
const ROUNDING_EVENTS_MAX: u64 = 200_000;

/// How the time between two actions is written, after any reply that the first has waited for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Precision {
    /// As the last message that arrives in it.
    UntilMessage,
    /// With this many significant digits.
    Rounded(u32),
    Exact,
    /// As the moment at which it ends. Only that can put an action between two events of one instant.
    Absolute,
}

/// A run as captioned steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Storyboard {
    /// The store, and the statements before the first step.
    setup: Schedule,
    /// The steps, in order.
    pub steps: Vec<StoryboardStep>,
    /// The run that the statements produce.
    pub recording: Recording,
}

/// The requests, the faults or the move of one instant, with the time until the next step. It may only wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryboardStep {
    /// The caption, as Markdown. A step with an empty caption plays under the previous step's caption.
    pub caption: String,
    /// The action, the wait after it, and the expectations that hold then.
    pub statements: Vec<Statement>,
    /// The indices of its inputs in the [recording](Storyboard::recording).
    pub inputs: Range<usize>,
    /// When it ends.
    pub end: Time,
}

impl Storyboard {
    /// Divides a run up to `end` into steps without captions: at its actions, and at the times in `stops`. Returns
    /// `None` if it exceeds [`RunLimits::BROWSER`].
    pub fn new(recording: &Recording, stops: &[Time], end: Time) -> Option<Self> {
        let store = Schedule::new(recording.config.clone(), recording.seed);
        let takes = takes(recording, stops, end);
        let played = rehearse(&store, &takes.iter().map(Take::exact).collect::<Vec<_>>())?;

        let script = |index: usize, precision| takes[index].script(&played[index], &played[index + 1], precision);
        let rehearse_faithfully = |scripts: &[Vec<Statement>]| {
            let states = rehearse(&store, scripts)?;
            let is_same = played.iter().zip(&states).all(|(one, other)| looks_same(one, other));
            is_same.then_some(states)
        };

        let (mut scripts, mut states) = [Precision::Exact, Precision::Absolute]
            .into_iter()
            .find_map(|precision| {
                let scripts: Vec<_> = (0..takes.len()).map(|index| script(index, precision)).collect();
                rehearse_faithfully(&scripts).map(|states| (scripts, states))
            })?;

        // The last steps are those that readers see, so they get the first chance.
        let mut rehearsals_left = ROUNDING_EVENTS_MAX / (1 + played[takes.len()].world().events());
        for index in (0..takes.len()).rev() {
            for precision in ROUNDINGS {
                if rehearsals_left == 0 {
                    break;
                }
                let rounded_script = script(index, precision);
                if rounded_script == scripts[index] {
                    continue;
                }
                rehearsals_left -= 1;
                let mut rounded = scripts.clone();
                rounded[index] = rounded_script;
                if let Some(rehearsed) = rehearse_faithfully(&rounded) {
                    (scripts, states) = (rounded, rehearsed);
                    break;
                }
            }
        }
        Some(Self::from_scripts(store, scripts, &states))
    }

    /// `states` has the run before each script, and after the last.
    fn from_scripts(mut setup: Schedule, mut scripts: Vec<Vec<Statement>>, states: &[Runner]) -> Self {
        // The first script only waits for the first action.
        append(&mut setup, scripts.remove(0));

        let step = |(statements, states): (Vec<Statement>, &[Runner])| StoryboardStep {
            caption: String::new(),
            statements,
            inputs: states[0].inputs().len()..states[1].inputs().len(),
            end: states[1].now(),
        };
        let steps = scripts.into_iter().zip(states[1..].windows(2)).map(step);
        Self {
            setup,
            // A stop right before an action leaves no time to wait.
            steps: steps.filter(|step| !step.statements.is_empty()).collect(),
            recording: states[states.len() - 1].recording().clone(),
        }
    }

    /// Returns the names of the nodes.
    pub fn names(&self) -> Names {
        self.setup.names()
    }

    /// Suggests a caption for the state before the step at the index `first_step`. It may be empty.
    pub fn introduction(&self, first_step: usize) -> String {
        let mut setup = self.setup.clone();
        for step in &self.steps[..first_step] {
            append(&mut setup, step.statements.iter().cloned());
        }
        let mut interpreter = Interpreter::new(&setup, &mut ());
        while interpreter.execute_next_line(&mut ()) {}
        introduction::describe(interpreter.runner())
    }

    /// Returns the scene that begins with the step at the index `first_step`. The earlier steps become its setup, whose
    /// result is shown with the caption `introduction` unless that is empty.
    pub fn schedule(&self, first_step: usize, introduction: &str) -> Schedule {
        let say = |text: &str| (!text.trim().is_empty()).then(|| Statement::Say(text.trim().into()));
        let mut schedule = self.setup.clone();
        for (index, step) in self.steps.iter().enumerate() {
            if index == first_step {
                append(&mut schedule, say(introduction));
            }
            if index >= first_step {
                append(&mut schedule, say(&step.caption));
            }
            append(&mut schedule, step.statements.iter().cloned());
        }
        schedule
    }
}

fn append(schedule: &mut Schedule, statements: impl IntoIterator<Item = Statement>) {
    for statement in statements {
        let number = schedule.lines.last().map_or(1, |line| line.number + 1);
        schedule.lines.push(Line { number, statement });
    }
}

/// The requests or the faults of one instant, and the time until the next action.
#[derive(Default)]
struct Take {
    actions: Vec<Statement>,
    /// The `at` statement that leads to the next action. `None` if that follows at once.
    advance: Option<Statement>,
}

/// Divides a run at its actions, and at `stops`, which must be in order. The first take has no actions.
fn takes(recording: &Recording, stops: &[Time], end: Time) -> Vec<Take> {
    let is_call = |statement: &Statement| matches!(statement, Statement::Call { .. });
    let at = |time| Statement::At { time, events: None };
    let mut takes = Vec::new();
    let mut current = Take::default();
    let mut stops = stops.iter().copied().peekable();
    let lines = Schedule::from_recording(recording).lines.into_iter();
    for statement in lines.map(|line| line.statement).chain([at(end)]) {
        if let Statement::At { time, .. } = statement {
            while let Some(stop) = stops.next_if(|stop| *stop < time) {
                current.advance = Some(at(stop));
                takes.push(core::mem::take(&mut current));
            }
            current.advance = Some(statement);
            continue;
        }
        let is_same_kind = current.actions.last().map(is_call) == Some(is_call(&statement));
        if current.advance.is_some() || !is_same_kind {
            takes.push(core::mem::take(&mut current));
        }
        current.actions.push(statement);
    }
    takes.push(current);
    takes
}

impl Take {
    /// Returns the statements that repeat this part of the recording exactly.
    fn exact(&self) -> Vec<Statement> {
        self.actions.iter().chain(&self.advance).cloned().collect()
    }

    /// Returns the statements that lead from `before` to `after`, or to about that if they round the wait.
    fn script(&self, before: &Runner, after: &Runner, precision: Precision) -> Vec<Statement> {
        let mut statements = self.actions.clone();
        let mut waits_from = before.now();
        let mut to_check = changed_requests(before, after);

        if let [Statement::Call { client, expect, .. }] = &mut statements[..]
            && precision != Precision::Absolute
            && before
                .world()
                .node(*client)
                .as_client()
                .is_some_and(ClientNode::is_idle)
            && let Some(request) = to_check.iter().find(|request| request.client() == *client)
            && let Some(ended) = &request.ended
        {
            *expect = Some(actual_outcome(request));
            waits_from = ended.at;
            to_check.retain(|request| request.client() != *client);
        }

        statements.extend(self.wait(waits_from, before, after, precision));

        // Whether a request is still pending at some instant is too brittle to expect.
        to_check.retain(|request| request.ended.is_some());
        statements.extend(to_check.into_iter().map(|request| Statement::ExpectLast {
            client: request.client(),
            expected: actual_outcome(request),
        }));
        statements
    }

    /// Returns the statement that waits from the time `start` until `after`, if any time passes.
    fn wait(&self, start: Time, before: &Runner, after: &Runner, precision: Precision) -> Option<Statement> {
        let mut span = after.now().since(start);
        if let Some(Statement::At { events: Some(_), .. }) = self.advance {
            // The next action comes before an event of its instant, such as the arrival of the message that it drops.
            span = Span::from_us(span.as_us().saturating_sub(1));
        }
        match precision {
            Precision::Absolute => return self.advance.clone(),
            // Between two moves by hand, any other time would let other timers expire.
            _ if after.sim().is_by_hand() => {}
            Precision::UntilMessage if span <= AWAIT_MAX => {
                if let Some(statement) = arrivals(before, after).await_last(start) {
                    return Some(statement);
                }
            }
            Precision::Rounded(digits) => span = round_up(span, digits),
            Precision::UntilMessage | Precision::Exact => {}
        }
        (span > Span::ZERO).then_some(Statement::Run(span))
    }
}

fn arrivals(before: &Runner, after: &Runner) -> Arrivals {
    let mut arrivals = Arrivals::default();
    let mut replay = before.replay().clone();
    replay.advance_to(after.now(), after.recording(), &mut arrivals);
    arrivals
}

/// Returns the last request of each client, if the user has made it, and it has begun or ended since `before`.
fn changed_requests<'a>(before: &Runner, after: &'a Runner) -> Vec<&'a Operation> {
    let is_users = |request: &&Operation| {
        let is_its_call = |input: &Input| matches!(input, Input::Call { call, .. } if call.op == *request.op());
        after.inputs().iter().any(|(_, input)| is_its_call(input))
    };
    let latest = after
        .config()
        .client_ids()
        .filter_map(|client| after.history().last_of(client));
    latest
        .filter(is_users)
        .filter(|request| before.history().last_of(request.client()) != Some(request))
        .collect()
}

fn round_up(span: Span, significant_digits: u32) -> Span {
    let digits = span.as_us().max(1).ilog10() + 1;
    let unit = 10_u64.pow(digits.saturating_sub(significant_digits));
    Span::from_us(span.as_us().div_ceil(unit) * unit)
}

/// Plays the scripts one after the other. Returns the run before each and after the last, or `None` if a line fails.
fn rehearse(store: &Schedule, scripts: &[Vec<Statement>]) -> Option<Vec<Runner>> {
    let mut schedule = store.clone();
    append(&mut schedule, scripts.concat());

    let mut interpreter = Interpreter::new(&schedule, &mut ()).with_limits(RunLimits::BROWSER);
    let mut states = vec![interpreter.runner().clone()];
    for script in scripts {
        for _ in script {
            if !interpreter.execute_next_line(&mut ()) {
                return None;
            }
        }
        states.push(interpreter.runner().clone());
    }
    Some(states)
}

fn looks_same(one: &Runner, other: &Runner) -> bool {
    outcomes(one) == outcomes(other) && one.sim().looks_like(other.sim())
}

fn outcomes(run: &Runner) -> Vec<(NodeId, ExpectedOutcome)> {
    let requests = run.history().operations().iter();
    requests
        .map(|request| (request.client(), actual_outcome(request)))
        .collect()
}
