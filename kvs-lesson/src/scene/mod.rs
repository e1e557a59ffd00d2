//! Scenes: the interactive figures of the book, which a reader watches, answers questions about, and acts in.
//!
//! An author writes a scene as a [schedule](kvs_sim::schedule). [`Scene::new`] runs the schedule in advance, and
//! records each of its runs as a [`ScenePart`], divided into [`Passage`]s and with a [`Pace`] for playback. A
//! [`Playthrough`](crate::playthrough::Playthrough) then takes a reader through the scene, and a [`Still`] draws it as
//! a static picture.

mod freeze_frame;
mod pace;
mod passage;
mod still;
mod still_kind;
mod subject;

use std::rc::Rc;
use std::sync::Arc;

use kvs_draw::figure::{self, Drawing};
use kvs_draw::stage::{RequestButton, StageOptions, Story, StoryRun};
use kvs_player::Player;
use kvs_player::order::{self, OrderGame, OrderMove};
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Figure, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::{LineError, LineProblem, SceneButton, SceneHeader, Schedule, Statement};

pub(crate) use self::freeze_frame::{FreezeFrame, notes_until};
pub use self::pace::Pace;
pub(crate) use self::passage::FIRST_PASSAGE;
pub use self::passage::{Cue, CueEffect, Passage, PassageText, Question, ScenePart};
pub use self::still::{Moments, Still};
pub use self::still_kind::{StillKind, UnknownStillKind};
use self::subject::Subject;
use crate::emphasis::without_markup;
use crate::library::Library;
use crate::puzzle::Puzzle;
use crate::task::Solution;

/// Everything about a scene that doesn't depend on the reader.
#[derive(Debug, PartialEq)]
pub struct Scene {
    /// The title, the display options and the controls.
    pub header: SceneHeader,
    subject: Subject,
    /// The runs and the notes, as the stage needs them.
    story: Arc<Story>,
    /// The author's runs, of which there are one or two. The second shows a fix or an alternative ending.
    pub parts: Vec<ScenePart>,
    /// The initial state of each ordering game. In such a game, the reader puts the client operations of the first run
    /// in order.
    pub games: Vec<OrderGame>,
    /// The puzzle, which is shown in place of the stage.
    pub puzzle: Option<Rc<Puzzle>>,
    /// The requests that clients send in this scene. If a search finds a failing run, that run is rewritten to use
    /// these requests, which the reader already knows.
    pub requests: Vec<(NodeId, KVSOperation)>,
    /// The guarantees that its expectations, goals and ordering games name.
    pub guarantees: Vec<Guarantee>,
    /// The schedule as text, if the reader edits code in this scene. It is sent to workers along with that code.
    pub text: Option<String>,
    /// The stores and files that the scene can refer to.
    pub library: Library,
}

impl Scene {
    /// Builds a scene by simulating each of the runs that `schedule` describes.
    ///
    /// # Errors
    ///
    /// Returns the first line that fails.
    pub fn new(schedule: &Schedule, library: &Library) -> Result<Self, LineError> {
        let mut parts = Vec::new();
        for part in schedule.parts() {
            parts.push(ScenePart::new(part, &schedule.header, schedule.config.servers)?);
        }
        let games = order_games(schedule, parts[0].last())?;
        let puzzle = Puzzle::new(schedule)?.map(Rc::new);
        let text = schedule.header.has_workbench().then(|| schedule.to_string());

        Ok(Self {
            header: schedule.header.clone(),
            subject: Subject::new(schedule, &parts),
            story: Arc::new(story_of(&parts)),
            parts,
            games,
            puzzle,
            requests: distinct_requests(schedule),
            guarantees: stated_guarantees(schedule),
            text,
            library: library.clone(),
        })
    }

    /// Draws the solution of the last ordering game, if there is one. `width` is in pixels.
    pub fn solved_game(&self, width: f64) -> Option<Drawing> {
        let mut game = self.games.last()?.clone();
        game.play(OrderMove::ShowSolution);
        Some(figure::order::draw(&game, width))
    }

    /// Returns the store's configuration as the author has set it, without the changes that a puzzle's run makes to the
    /// links and disks.
    pub fn config(&self) -> &ClusterConfig {
        self.puzzle
            .as_ref()
            .map_or(self.parts[0].config(), |puzzle| &puzzle.config)
    }

    /// Returns the recording of the author's first run, and the time at which that run ends.
    pub fn first_run(&self) -> (&Recording, Time) {
        let last = self.parts[0].last();
        (&last.recording, last.to)
    }

    /// Returns the options for drawing the stage after `cues` have taken effect.
    pub fn stage_options(&self, player: &Player, cues: &mut dyn Iterator<Item = &Cue>) -> StageOptions {
        StageOptions {
            hidden: self.header.hidden.clone(),
            buttons: request_buttons(&self.header, self.parts[0].config().servers, player.config()),
            notes: latest_notes(cues),
            shows_quorums: self.header.shows_quorums,
            shows_clocks: self.header.shows_clocks,
            cards: self.header.cards.clone(),
            key: self.subject.implied_key().cloned(),
            words: self.header.words.clone(),
            story: Some(self.story.clone()),
            idle_fields: self.subject.idle_fields.clone(),
            is_scene: true,
            ..StageOptions::default()
        }
    }

    /// Returns the index of the run that a passage belongs to.
    fn part_of(&self, passage: &Passage) -> usize {
        let has_it = |part: &ScenePart| part.passages.iter().any(|own| std::ptr::eq(own, passage));
        self.parts.iter().position(has_it).unwrap_or(0)
    }

    /// Returns the height in pixels beyond which the live stage leaves out detail, so that its frame fits a phone.
    pub(crate) fn stage_height_max(&self) -> u16 {
        /// The room on a phone, and the height of a row of controls there.
        const ROOM: u16 = 480;
        const ROW: u16 = 46;
        let header = &self.header;
        let has_tabs = header.figure.is_some() || header.code.is_some() || header.listing.is_some();
        let rows = u16::from(has_tabs) + u16::from(self.has_controls());
        ROOM - ROW * rows
    }

    /// Whether the frame has a row of settings or buttons below its picture.
    pub(crate) fn has_controls(&self) -> bool {
        !self.header.controls.is_empty() || !self.header.buttons.iter().all(SceneButton::is_single_request)
    }

    /// Returns the title as plain text, if the scene has one.
    pub fn title(&self) -> Option<String> {
        self.header.title.as_deref().map(without_markup)
    }

    /// Returns the picture that stands for the scene if there is room for only one.
    pub fn main_picture(&self) -> StillKind {
        let puzzle_figure = self.puzzle.as_deref().map(Puzzle::figure);
        puzzle_figure
            .or(self.header.figure)
            .map_or(StillKind::Stage, StillKind::Figure)
    }

    /// Returns the pictures that the scene has on a page: its puzzle, or else the stage and its figure.
    pub fn pictures(&self) -> Vec<StillKind> {
        if self.puzzle.is_some() {
            return vec![self.main_picture()];
        }
        match self.header.figure {
            Some(figure) if self.header.hides_stage() => vec![StillKind::Figure(figure)],
            Some(figure) => vec![StillKind::Stage, StillKind::Figure(figure)],
            None => vec![StillKind::Stage],
        }
    }

    /// Whether the scene has a second run that shows an alternative ending. Unlike a fix, an alternative ending has the
    /// same configuration as the first run.
    pub fn has_other_ending(&self) -> bool {
        self.parts
            .get(1)
            .is_some_and(|part| part.config() == self.parts[0].config())
    }

    /// Whether the scene has a task for the reader in any of its runs.
    pub fn has_task(&self) -> bool {
        self.parts.iter().any(|part| part.task().is_some())
    }

    /// Whether the reader has to press "Next" anywhere in the scene.
    pub fn has_stops(&self) -> bool {
        let first = &self.parts[0];
        self.parts.len() > 1 || (FIRST_PASSAGE..first.last_index()).any(|index| first.waits_after(index))
    }

    /// Returns the keys of the scene's requests, unless some requests are generated or name no key.
    pub fn keys(&self) -> Option<&[Key]> {
        self.subject.keys.as_deref()
    }

    /// Returns how much height the scene's pictures get, unless its stage needs more.
    pub fn picture_size(&self) -> PictureSize {
        let config = self.config();
        let has_requests = self.header.buttons.iter().any(SceneButton::is_single_request);
        match self.header.figure {
            _ if self.header.code.is_some() => PictureSize::Tall,
            None => PictureSize::Content,
            Some(figure) if figure != Figure::Time || config.servers > 1 => PictureSize::Tall,
            _ if has_requests => PictureSize::Low,
            _ => PictureSize::Lower,
        }
    }
}

/// The height of a scene's pictures. The style sheets of the frame and of the poster turn it into pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum PictureSize {
    /// Only a stage, which is as high as its content.
    Content,
    /// The timeline of one server, and of people without buttons.
    Lower,
    /// The same with buttons.
    Low,
    /// Any other figure, or code.
    Tall,
}

fn story_of(parts: &[ScenePart]) -> Story {
    let mut story = Story::default();
    for part in parts {
        let stops = part
            .passages
            .iter()
            .map(|passage| (passage.to, passage.recording.clone()));
        story.runs.push(StoryRun::new(stops.collect()));
        story.solutions.extend(part.solution.iter().flat_map(Solution::inputs));
        for Passage { cues, .. } in &part.passages {
            story
                .notes
                .extend((1..=cues.len()).map(|count| latest_notes(&mut cues[..count].iter())));
        }
    }
    story.notes.dedup();
    story
}

/// Returns the buttons that send a single request. Only these are drawn on the stage.
///
/// Clients are numbered after the servers, so their IDs shift if `config` has other than `first_servers` servers.
fn request_buttons(header: &SceneHeader, first_servers: u32, config: &ClusterConfig) -> Vec<RequestButton> {
    let mut buttons = Vec::new();
    for button in &header.buttons {
        if let [Statement::Call { client, call, .. }] = &button.statements[..] {
            buttons.push(RequestButton {
                client: NodeId(client.0 - first_servers + config.servers),
                call: call.clone(),
                label: button.label.clone(),
            });
        }
    }
    buttons
}

/// Creates a game for each `order` line, from the operations that clients have made by the end of `passage`.
fn order_games(schedule: &Schedule, passage: &Passage) -> Result<Vec<OrderGame>, LineError> {
    let mut games = Vec::new();
    if schedule.header.orders.is_empty() {
        return Ok(games);
    }
    let mut player = Player::at(passage.recording.clone(), passage.to);
    player.finish_seek();
    for order in &schedule.header.orders {
        let Some(puzzle) = order::OrderPuzzle::new(order, &player) else {
            let expected = "2 to 8 puts of different values and gets of one value, for `order`".into();
            let problem = LineProblem::Mismatch {
                expected,
                found: "another history".into(),
            };
            return Err(LineError {
                line: schedule.lines.last().map_or(1, |line| line.number),
                problem,
            });
        };
        games.push(OrderGame::new(puzzle));
    }
    Ok(games)
}

fn stated_guarantees(schedule: &Schedule) -> Vec<Guarantee> {
    let mut guarantees: Vec<Guarantee> = schedule.header.orders.iter().map(|order| order.guarantee).collect();
    for line in schedule.parts().flat_map(|part| &part.lines) {
        let statements = match &line.statement {
            Statement::Task(task) => &task.goals[..],
            statement => std::slice::from_ref(statement),
        };
        for statement in statements {
            if let Statement::ExpectVerdict { guarantee, .. } = statement {
                guarantees.push(*guarantee);
            }
        }
    }
    guarantees
}

/// Returns the most recent note at each node.
fn latest_notes(cues: &mut dyn Iterator<Item = &Cue>) -> Vec<(NodeId, String)> {
    let mut notes: Vec<(NodeId, Time, String)> = Vec::new();
    for cue in cues {
        let CueEffect::Note(node, text) = &cue.effect else {
            continue;
        };
        let earlier = notes.extract_if(.., |(other, ..)| other == node).next();
        let text = match earlier {
            // Nobody would ever see the earlier one.
            Some((_, at, earlier)) if at == cue.at => format!("{earlier} · {text}"),
            _ => text.clone(),
        };
        notes.push((*node, cue.at, text));
    }
    notes.into_iter().map(|(node, _, text)| (node, text)).collect()
}

/// Returns the distinct operations that are requested by the scene's buttons or in its first run. Each comes with the
/// first client that requests it.
fn distinct_requests(schedule: &Schedule) -> Vec<(NodeId, KVSOperation)> {
    let author_statements = schedule.lines.iter().map(|line| &line.statement);
    let mut requests: Vec<(NodeId, KVSOperation)> = Vec::new();
    for statement in button_statements(schedule).chain(author_statements) {
        if let Statement::Call { client, call, .. } = statement
            && requests.iter().all(|(_, known)| *known != call.op)
        {
            requests.push((*client, call.op.clone()));
        }
    }

    // Drop writes to keys that the scene never reads, such as filler entries in a log. They would only distract.
    let read_keys: Vec<Key> = requests
        .iter()
        .filter(|(_, op)| !op.is_write())
        .filter_map(|(_, op)| op.key().cloned())
        .collect();
    if !read_keys.is_empty() {
        requests.retain(|(_, op)| op.key().is_none_or(|key| read_keys.contains(key)));
    }
    requests
}

fn button_statements(schedule: &Schedule) -> impl Iterator<Item = &Statement> {
    schedule.header.buttons.iter().flat_map(|button| &button.statements)
}
