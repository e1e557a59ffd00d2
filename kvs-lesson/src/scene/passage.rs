//! Divides an author's run into passages.
//!
//! Each caption, question or task in a schedule starts a new [`Passage`]. The statements before the first of them form
//! the setup, which the reader doesn't watch. Every passage keeps a recording of the run up to its own end, so a scene
//! can jump to any passage without revealing what comes later.

use std::mem;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_search::explore::missing_violation;
use kvs_sim::check::play_lines;
use kvs_sim::schedule::{
    Control, LineError, Observations, QuizAnswer, RunLimits, SceneHeader, Schedule, ScheduleOutcome, Statement, Task,
};
use kvs_sim::{Recording, Runner};

use super::{Pace, request_buttons};
use crate::task::{Solution, SolutionBuilder};

/// The index of the first passage that the reader sees. Passage 0 is the setup.
pub(crate) const FIRST_PASSAGE: usize = 1;

/// One of a scene's runs, divided into passages. A second run, if there is one, shows a fix or an alternative ending.
#[derive(Debug, PartialEq)]
pub struct ScenePart {
    /// The setup, followed by at least one passage that the reader sees.
    pub passages: Vec<Passage>,
    /// The question that is asked once the task is completed.
    pub last_question: Option<Question>,
    /// How fast each stretch of the run plays.
    pub pace: Pace,
    /// The clients that make a request anywhere in the run.
    pub requesting_clients: Vec<NodeId>,
    /// The solution to the task, unless there is none, or it is a puzzle.
    pub(crate) solution: Option<Solution>,
}

/// A caption, a question or a task, together with the statements up to the next one.
#[derive(Debug, PartialEq)]
pub struct Passage {
    /// What the reader is told or asked.
    pub text: PassageText,
    /// The simulated time at which the passage begins.
    pub from: Time,
    /// Where playback starts: at the passage's last `set` statement if it has one, and otherwise at `from`.
    pub plays_from: Time,
    /// The simulated time at which the passage ends.
    pub to: Time,
    /// The run without the inputs of later passages.
    pub recording: Recording,
    /// The passage's notes and slider movements, in order.
    pub cues: Vec<Cue>,
}

/// The text of a passage.
#[derive(Debug, PartialEq)]
pub enum PassageText {
    /// No text. This is the case for the hidden passage that sets up the run, and in a schedule without captions,
    /// questions or tasks.
    None,
    /// A caption.
    Say(String),
    /// A question.
    Ask(Question),
    /// A task.
    Task(Task),
}

impl PassageText {
    /// Returns the caption, the question or the task's instruction, as Markdown.
    pub(crate) fn as_str(&self) -> Option<&str> {
        match self {
            Self::None => None,
            Self::Say(text) => Some(text),
            Self::Ask(question) => Some(&question.text),
            Self::Task(task) => Some(&task.text),
        }
    }
}

/// A question with its answers.
#[derive(Debug, PartialEq)]
pub struct Question {
    /// The question.
    pub text: String,
    /// The answers to choose from, one of which is right.
    pub answers: Vec<QuizAnswer>,
}

/// A change of the picture or of a control during a passage.
#[derive(Debug, PartialEq)]
pub struct Cue {
    /// The time of the change.
    pub at: Time,
    /// Whether the cue is at the very start of its passage, before any input. Such a cue applies even before the
    /// author's statements play, for example while a question waits for its answer.
    pub is_initial: bool,
    /// The change.
    pub effect: CueEffect,
}

/// The change that a cue makes.
#[derive(Debug, PartialEq)]
pub enum CueEffect {
    /// A note appears at a node.
    Note(NodeId, String),
    /// A slider moves.
    Slider {
        /// The index of the slider among the header's controls.
        control: usize,
        /// The index of its new value.
        position: usize,
    },
}

impl ScenePart {
    /// Simulates one of a scene's runs, and starts a new passage at each caption, question or task.
    ///
    /// `first_servers` is the number of servers for which the header was written.
    pub(super) fn new(schedule: &Schedule, header: &SceneHeader, first_servers: u32) -> Result<Self, LineError> {
        let mut builder = PartBuilder::new(schedule, header);
        let mut after_line = |statement: &Statement, runner: &Runner, observed: &Observations| {
            builder.add(statement, runner, observed);
        };
        let outcome = play_lines(RunLimits::BROWSER, schedule, &mut (), &mut after_line);
        if let Some(failure) = outcome.failure {
            return Err(failure);
        }
        match missing_violation(schedule, &outcome) {
            Some(failure) => Err(failure),
            None => Ok(builder.finish(&outcome, first_servers)),
        }
    }

    /// Returns the last passage.
    pub fn last(&self) -> &Passage {
        &self.passages[self.last_index()]
    }

    pub(crate) fn last_index(&self) -> usize {
        self.passages.len() - 1
    }

    /// Returns the store's configuration at the end of the part.
    pub(super) fn config(&self) -> &ClusterConfig {
        &self.last().recording.config
    }

    /// Returns the task with which the part ends, if any.
    pub fn task(&self) -> Option<&Task> {
        if let PassageText::Task(task) = &self.last().text {
            Some(task)
        } else {
            None
        }
    }

    /// Whether the reader has to press "Next" after the passage at `index`, which must not be the last one. A caption
    /// leads into a question or a task without stopping.
    pub fn waits_after(&self, index: usize) -> bool {
        matches!(self.passages[index].text, PassageText::Ask(_))
            || matches!(self.passages[index + 1].text, PassageText::Say(_))
    }
}

/// Collects the passages of a [`ScenePart`] while its schedule runs.
struct PartBuilder<'a> {
    schedule: &'a Schedule,
    header: &'a SceneHeader,
    finished: Vec<Passage>,
    /// The passage that statements are added to. Until it is finished, its recording ends where the passage begins.
    current: Passage,
    last_question: Option<Question>,
    solution: Option<SolutionBuilder>,
}

impl<'a> PartBuilder<'a> {
    fn new(schedule: &'a Schedule, header: &'a SceneHeader) -> Self {
        Self {
            schedule,
            header,
            finished: Vec::new(),
            current: Passage::empty_setup(schedule),
            last_question: None,
            solution: None,
        }
    }

    /// Adds a statement that `runner` has just executed.
    fn add(&mut self, statement: &Statement, runner: &Runner, observed: &Observations) {
        if let Some(solution) = &mut self.solution {
            solution.add(statement, runner, observed);
        }
        match statement.clone() {
            Statement::Say(caption) => self.start_passage(PassageText::Say(caption), runner),
            Statement::Task(task) => {
                self.solution = (!task.is_puzzle).then(|| SolutionBuilder::new(&task, runner));
                self.start_passage(PassageText::Task(task), runner);
            }
            Statement::Ask { question, answers } => {
                let question = Question {
                    text: question,
                    answers,
                };
                // A task is always the last passage, so a question after it doesn't start another one.
                if matches!(self.current.text, PassageText::Task(_)) {
                    self.last_question = Some(question);
                } else {
                    self.start_passage(PassageText::Ask(question), runner);
                }
            }
            _ => self.current.add(statement, runner, self.header),
        }
    }

    fn start_passage(&mut self, text: PassageText, runner: &Runner) {
        self.current.recording.clone_from(runner.recording());
        let next = Passage::new(text, runner.now(), runner.recording());
        self.finished.push(mem::replace(&mut self.current, next));
    }

    fn finish(mut self, outcome: &ScheduleOutcome, first_servers: u32) -> ScenePart {
        self.current.recording.clone_from(&outcome.recording);
        if self.finished.is_empty() {
            // The schedule has no captions, questions or tasks, so the whole run is in passage 0, which is never shown.
            // Insert an empty passage before it, and show everything from the first input on.
            self.finished.push(Passage::empty_setup(self.schedule));
            let first_input = outcome.recording.inputs().first();
            self.current.from = first_input.map_or(Time::ZERO, |(moment, _)| moment.time);
            self.current.plays_from = self.current.from;
        }
        self.finished.push(self.current);
        let buttons = request_buttons(self.header, first_servers, &outcome.recording.config);
        let solution = self.solution;
        ScenePart {
            solution: solution.map(|solution| solution.finish(&outcome.recording, self.header, &buttons)),
            passages: self.finished,
            requesting_clients: outcome.recording.requesting_clients(),
            last_question: self.last_question,
            pace: Pace::new(outcome),
        }
    }
}

impl Passage {
    fn empty_setup(schedule: &Schedule) -> Self {
        let recording = Recording::new(schedule.config.clone(), schedule.seed);
        Self::new(PassageText::None, Time::ZERO, &recording)
    }

    /// Creates an empty passage that continues `recording`.
    fn new(text: PassageText, from: Time, recording: &Recording) -> Self {
        Self {
            text,
            from,
            plays_from: from,
            to: from,
            recording: recording.clone(),
            cues: Vec::new(),
        }
    }

    /// Adds a statement that has just been executed.
    fn add(&mut self, statement: &Statement, runner: &Runner, header: &SceneHeader) {
        self.to = runner.now();
        let effect = match statement {
            Statement::Note { node, text } => Some(CueEffect::Note(*node, text.clone())),
            Statement::Set { .. } => {
                self.plays_from = self.to;
                None
            }
            _ => slider_effect(statement, header),
        };

        if let Some(effect) = effect {
            let is_initial = self.to == self.from && runner.inputs().len() == self.recording.inputs().len();
            self.cues.push(Cue {
                at: self.to,
                is_initial,
                effect,
            });
        }
    }
}

/// If some position of a slider executes `statement`, returns the cue effect that moves the slider there.
fn slider_effect(statement: &Statement, header: &SceneHeader) -> Option<CueEffect> {
    for (index, control) in header.controls.iter().enumerate() {
        if let Control::Slider(slider) = control
            && let Some(position) = slider
                .positions
                .iter()
                .position(|(_, candidate)| candidate == statement)
        {
            return Some(CueEffect::Slider {
                control: index,
                position,
            });
        }
    }
    None
}
