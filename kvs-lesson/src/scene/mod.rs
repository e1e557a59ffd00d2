//! A scene: the author's runs, divided at each text. The page plays it, and a [`Still`] prints it.

mod pace;
mod still;

use std::rc::Rc;

use kvs_draw::figure::{self, Drawing};
use kvs_draw::order::{self, OrderGame, OrderMove};
use kvs_draw::player::Player;
use kvs_draw::player::statements::{Highlight, lit};
use kvs_draw::stage::{RequestButton, StageOptions};
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::check::play_lines;
use kvs_sim::schedule::{Control, LineError, Problem, QuizAnswer, RunLimits, SceneHeader, Schedule, Statement, Task};
use kvs_sim::{Input, Recording, Runner};
pub use pace::Pace;
pub use still::{Moments, Still, StillKind};

use crate::library::Library;
use crate::puzzle::{Puzzle, requests_of};

/// Everything about a scene that doesn't depend on the reader.
#[derive(Debug, PartialEq)]
pub struct Scene {
    /// The title, the direction and the controls.
    pub header: SceneHeader,
    /// The only key that the author and the buttons use, if there is just one.
    key: Option<Key>,
    /// One part, or one with a bug and one with the fix, or two with different endings.
    pub parts: Vec<ScenePart>,
    /// The games about the history of the first part, as they begin.
    pub games: Vec<OrderGame>,
    /// The puzzle, which is shown in place of the stage.
    pub puzzle: Option<Rc<Puzzle>>,
    /// The requests of its people, with which a failure of its listing is told.
    pub requests: Vec<(NodeId, KVSOperation)>,
    /// The schedule as text, if the scene has a hole. Workers get it with the reader's code.
    pub text: Option<String>,
    /// The stores and files that it can name.
    pub library: Library,
}

/// One run of the author.
#[derive(Debug, PartialEq)]
pub struct ScenePart {
    /// The set-up, and then at least one passage for the reader.
    pub passages: Vec<Passage>,
    /// The question that is put when the task is done.
    pub last_question: Option<Question>,
    /// Its playback speeds.
    pub pace: Pace,
}

/// A text, and the statements up to the next one.
#[derive(Debug, PartialEq)]
pub struct Passage {
    /// The text.
    pub text: PassageText,
    /// The time at which it begins.
    pub from: Time,
    /// The time from which the statements play: that of the last `set`, or else `from`.
    pub plays_from: Time,
    /// The time at which it ends.
    pub to: Time,
    /// The run without the inputs of later passages.
    pub recording: Recording,
    /// Its notes, highlights and dials, in order.
    pub cues: Vec<Cue>,
}

/// The text of a passage.
#[derive(Debug, PartialEq)]
pub enum PassageText {
    /// The set-up, or a schedule without texts.
    None,
    /// A caption.
    Say(String),
    /// A question.
    Ask(Question),
    /// A task.
    Task(Task),
}

/// A question with its answers.
#[derive(Debug, PartialEq)]
pub struct Question {
    /// The question.
    pub text: String,
    /// Its answers, in order. One is right.
    pub answers: Vec<QuizAnswer>,
}

/// A change of the picture or of a control during a passage.
#[derive(Debug, PartialEq)]
pub struct Cue {
    /// The time of the change.
    pub at: Time,
    /// Whether it comes before the passage's first input, so that it is also true of the reader's own run.
    pub is_opening: bool,
    /// The change.
    pub effect: CueEffect,
}

/// The change that a cue makes.
#[derive(Debug, PartialEq)]
pub enum CueEffect {
    /// A note appears at a node.
    Note(NodeId, String),
    /// A part of the picture is highlighted.
    Highlight(Highlight),
    /// The dial with this index among the controls goes to a position.
    Dial {
        /// The index of the dial.
        control: usize,
        /// The index of its new value.
        position: usize,
    },
}

impl Scene {
    /// Runs the parts of a schedule. Returns the first line that fails, if any.
    pub fn new(schedule: &Schedule, library: &Library) -> Result<Self, LineError> {
        let mut parts = Vec::new();
        for part in schedule.halves() {
            parts.push(ScenePart::new(part, &schedule.header)?);
        }
        let games = games(schedule, parts[0].last())?;
        let (puzzle, requests) = (Puzzle::new(schedule)?.map(Rc::new), requests_of(schedule));
        let text = schedule.header.has_workbench().then(|| schedule.to_string());
        Ok(Self {
            header: schedule.header.clone(),
            key: only_key(schedule),
            parts,
            games,
            puzzle,
            requests,
            text,
            library: library.clone(),
        })
    }

    /// Draws the solution of the last game, if there is one, in a width in pixels.
    pub fn solved_game(&self, width: f64) -> Option<Drawing> {
        let mut game = self.games.last()?.clone();
        game.play(OrderMove::Show);
        Some(figure::order::draw(&game, width))
    }

    /// Returns the store as the author has set it. The run of a puzzle has other links and disks.
    pub fn config(&self) -> &ClusterConfig {
        self.puzzle.as_ref().map_or(&self.first_run().0.config, |puzzle| &puzzle.config)
    }

    /// Returns the author's run of the first part, and its end.
    pub fn first_run(&self) -> (&Recording, Time) {
        let last = self.parts[0].last();
        (&last.recording, last.to)
    }

    /// Returns the direction of the stage after these cues. It has the buttons that send one request. A later note
    /// replaces an earlier one at the same node.
    pub fn direction(&self, player: &Player, cues: &mut dyn Iterator<Item = &Cue>) -> StageOptions {
        let mut buttons = Vec::new();
        for button in &self.header.buttons {
            if let [Statement::Call { client, call, .. }] = &button.statements[..] {
                // A fix or a setting may have changed the number of servers, after which clients are numbered.
                let client = NodeId(client.0 - self.first_run().0.config.servers + player.config().servers);
                buttons.push(RequestButton { client, call: call.clone(), label: button.label.clone() });
            }
        }
        let mut notes: Vec<(NodeId, String)> = Vec::new();
        for cue in cues {
            if let CueEffect::Note(node, text) = &cue.effect {
                notes.retain(|(other, _)| other != node);
                notes.push((*node, text.clone()));
            }
        }
        StageOptions {
            hidden: self.header.hidden.clone(),
            buttons,
            notes,
            shows_quorums: self.header.shows_quorums,
            shows_sites: false,
            shows_latency: self.header.shows_path,
            shows_rumors: false,
            shows_clocks: self.header.shows_clocks,
            card: self.header.card.clone(),
            key: self.key.clone(),
            is_locked: false,
        }
    }

    /// Returns the picture that stands for the scene if there is room for only one.
    pub fn main_picture(&self) -> StillKind {
        let of_puzzle = self.puzzle.as_deref().map(Puzzle::figure);
        of_puzzle.or(self.header.figure).map_or(StillKind::Stage, StillKind::Figure)
    }

    /// Returns the pictures that the scene has on a page: its puzzle, or else the stage and its figure.
    pub fn pictures(&self) -> Vec<StillKind> {
        if self.puzzle.is_some() {
            return vec![self.main_picture()];
        }
        [StillKind::Stage].into_iter().chain(self.header.figure.map(StillKind::Figure)).collect()
    }

    /// Whether the second part is another ending of the first, and no fix.
    pub fn has_other_ending(&self) -> bool {
        self.parts.get(1).is_some_and(|part| part.last().recording.config == self.first_run().0.config)
    }

    /// Whether a part has a task.
    pub fn has_task(&self) -> bool {
        self.parts.iter().any(|part| part.task().is_some())
    }

    /// Whether the scene waits for Next anywhere.
    pub fn has_stops(&self) -> bool {
        let passages = &self.parts[0].passages;
        self.parts.len() > 1 || (1..passages.len() - 1).any(|index| self.parts[0].waits_after(index))
    }
}

impl ScenePart {
    fn new(schedule: &Schedule, front: &SceneHeader) -> Result<Self, LineError> {
        let empty = Recording::new(schedule.config.clone(), schedule.seed);
        let (mut passages, mut last_question) = (vec![Passage::new(PassageText::None, Time::ZERO, &empty)], None);
        let mut after_line = |statement: &Statement, runner: &Runner| {
            let last = passages.len() - 1;
            let text = match statement.clone() {
                Statement::Say(caption) => PassageText::Say(caption),
                Statement::Task(task) => PassageText::Task(task),
                Statement::Ask { question: text, answers } if matches!(passages[last].text, PassageText::Task(_)) => {
                    last_question = Some(Question { text, answers });
                    return;
                }
                Statement::Ask { question: text, answers } => PassageText::Ask(Question { text, answers }),
                _ => return passages[last].add(statement, runner, front),
            };
            passages[last].recording.clone_from(runner.recording());
            passages.push(Passage::new(text, runner.now(), runner.recording()));
        };
        let outcome = play_lines(RunLimits::PAGE, schedule, &mut (), &mut after_line);
        if let Some(failure) = outcome.failure {
            return Err(failure);
        }
        let last = passages.len() - 1;
        passages[last].recording.clone_from(&outcome.recording);
        if last == 0 {
            // Without texts, the set-up ends with the first input.
            let from = outcome.recording.inputs().first().map_or(Time::ZERO, |(at, _)| at.time);
            (passages[0].from, passages[0].plays_from) = (from, from);
            passages.insert(0, Passage::new(PassageText::None, Time::ZERO, &empty));
        }
        Ok(Self { passages, last_question, pace: Pace::new(&outcome) })
    }

    /// Returns the last passage.
    pub fn last(&self) -> &Passage {
        &self.passages[self.passages.len() - 1]
    }

    /// Returns the task with which the part ends, if any.
    pub fn task(&self) -> Option<&Task> {
        if let PassageText::Task(task) = &self.last().text { Some(task) } else { None }
    }

    /// Whether the reader has to press Next after a passage that is not the last one. A caption leads to a question or
    /// a task by itself.
    pub fn waits_after(&self, index: usize) -> bool {
        matches!(self.passages[index].text, PassageText::Ask(_))
            || matches!(self.passages[index + 1].text, PassageText::Say(_))
    }
}

impl Passage {
    /// Begins a passage after this run.
    fn new(text: PassageText, from: Time, recording: &Recording) -> Self {
        Self { text, from, plays_from: from, to: from, recording: recording.clone(), cues: Vec::new() }
    }

    /// Adds a statement that has just been executed.
    fn add(&mut self, statement: &Statement, runner: &Runner, front: &SceneHeader) {
        self.to = runner.now();
        let effect = match statement {
            Statement::Note { node, text } => Some(CueEffect::Note(*node, text.clone())),
            Statement::Highlight(part) => {
                let found = lit(&Player::new(self.recording.clone()), part);
                debug_assert!(found.is_ok(), "the parser has accepted `{part}`");
                found.ok().map(CueEffect::Highlight)
            }
            Statement::Set { .. } => {
                self.plays_from = self.to;
                None
            }
            _ => turned_dial(statement, front),
        };
        if let Some(effect) = effect {
            let is_opening = self.to == self.from && runner.inputs().len() == self.recording.inputs().len();
            self.cues.push(Cue { at: self.to, is_opening, effect });
        }
    }
}

/// Makes a game for each `order` line, of the history at the end of a passage.
fn games(schedule: &Schedule, passage: &Passage) -> Result<Vec<OrderGame>, LineError> {
    let mut games = Vec::new();
    for order in &schedule.header.orders {
        let mut player = Player::at(passage.recording.clone(), passage.to);
        player.finish_seek();
        let Some(puzzle) = order::OrderPuzzle::new(order, &player) else {
            let expected = "2 to 8 puts of different values and gets of one value, for `order`".into();
            let problem = Problem::Expected { expected, found: "another history".into() };
            return Err(LineError { line: schedule.lines.last().map_or(1, |line| line.number), problem });
        };
        games.push(OrderGame::new(puzzle));
    }
    Ok(games)
}

/// Finds the position of a dial that executes this statement.
fn turned_dial(statement: &Statement, front: &SceneHeader) -> Option<CueEffect> {
    for (control, each) in front.controls.iter().enumerate() {
        if let Control::Dial(dial) = each
            && let Some(position) = dial.positions.iter().position(|(_, own)| own == statement)
        {
            return Some(CueEffect::Dial { control, position });
        }
    }
    None
}

fn only_key(schedule: &Schedule) -> Option<Key> {
    let of_author = schedule.halves().flat_map(|part| &part.lines).map(|line| &line.statement);
    let mut keys: Vec<&Key> = Vec::new();
    for statement in of_author.chain(schedule.header.buttons.iter().flat_map(|button| &button.statements)) {
        match statement {
            Statement::Call { call, .. } => keys.extend(call.op.keys()),
            Statement::Act(Input::Fill(_) | Input::Traffic(_) | Input::OpenTraffic(_)) => return None,
            _ => {}
        }
    }
    keys.dedup();
    // A value such as 1 says little without its `x=`.
    if let [key] = keys[..]
        && key.as_str().len() > 2
    {
        Some(key.clone())
    } else {
        None
    }
}
