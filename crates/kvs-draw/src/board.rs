//! The picture that the reader steps through in a puzzle, or in a failing run that a search has found.
//!
//! A [`Board`] holds a recording, the instants at which its steps end, and how many of the steps are shown. To draw
//! itself, it replays the recording up to that step and passes the result to a figure, usually the space-time diagram.

use kvs_explain::story::Culprit;
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_search::Report;
use kvs_sim::Recording;
use kvs_sim::schedule::{CardChoices, SceneHeader};

use crate::figure::{self, Circle, CircleTone, Controls, DisplayMode, Drawing, FigureOptions, MoveOptions};

/// On a board that is narrower than this, more than a few servers leave no room for larger type.
const CROWDED_WIDTH_MAX: f64 = 530.0;
const UNCROWDED_SERVERS_MAX: u32 = 3;

/// A run that is divided into steps, and shown up to one of them.
#[derive(Clone, Debug, PartialEq)]
pub struct Board {
    recording: Recording,
    figure: Figure,
    steps: Steps,
    /// The number of steps that are shown.
    shown: usize,
    cards: CardChoices,
    /// The names of the nodes and of the kinds of messages to leave out.
    hidden: Vec<String>,
    /// The circle around the step where the run goes wrong, or would have gone wrong.
    circle: Option<Circle>,
}

/// How a run is divided into steps.
#[derive(Clone, Debug, PartialEq)]
enum Steps {
    /// The run is driven by a clock, and its steps end at these instants.
    Timed(Vec<Time>),
    /// The run has no clock. Each step is one *move*: a choice such as "deliver this message" or "fire this timer".
    Moves(Box<MoveOptions>),
}

impl Steps {
    /// Returns the instant at which each step ends.
    fn instants(&self) -> &[Time] {
        match self {
            Self::Timed(instants) => instants,
            Self::Moves(options) => &options.instants,
        }
    }

    fn move_options(&self) -> Option<&MoveOptions> {
        match self {
            Self::Timed(_) => None,
            Self::Moves(options) => Some(options),
        }
    }
}

impl Board {
    fn new(recording: Recording, steps: Steps, shown: usize) -> Self {
        Self {
            recording,
            figure: Figure::Time,
            steps,
            shown,
            cards: CardChoices::default(),
            hidden: Vec::new(),
            circle: None,
        }
    }

    /// Creates a board that shows the first `shown` steps of a run that is driven by a clock. The steps end at
    /// `instants`.
    pub fn from_timed_steps(recording: Recording, instants: Vec<Time>, shown: usize) -> Self {
        Self::new(recording, Steps::Timed(instants), shown)
    }

    /// Creates a board that shows the first `shown` moves of a puzzle. Each move, such as a delivery, is one step.
    pub fn from_moves(recording: Recording, options: MoveOptions, shown: usize) -> Self {
        Self::new(recording, Steps::Moves(Box::new(options)), shown)
    }

    /// Creates a board that shows the first `shown` steps of a report's failing run. The steps come from
    /// `report.story`, so this returns `None` if the report has no story.
    pub fn from_report(report: &Report, shown: usize) -> Option<Self> {
        let recording = &report.counterexample.recording;
        let story = report.story.as_ref()?;
        let instants: Vec<Time> = story.steps.iter().map(|step| step.at.time).collect();
        let steps = match &report.play {
            Some(play) => Steps::Moves(Box::new(MoveOptions {
                instants,
                shows_people: play.network().holds_clients(&recording.config),
                ..MoveOptions::default()
            })),
            None => Steps::Timed(instants),
        };

        let mut board = Self::new(recording.clone(), steps, shown);
        if let Some(culprit) = &story.culprit {
            board.circle_failure(culprit);
        }
        Some(board)
    }

    /// Sets the figure to draw. The default is the space-time diagram.
    #[must_use]
    pub fn with_figure(self, figure: Figure) -> Self {
        Self { figure, ..self }
    }

    /// Copies from a scene's header what the cards show, and which nodes and messages to hide.
    #[must_use]
    pub fn with_header(self, header: &SceneHeader) -> Self {
        Self {
            cards: header.cards.clone(),
            hidden: header.hidden.clone(),
            ..self
        }
    }

    /// Circles the step where the run goes wrong. Its label says what the server did, or which property it breaks.
    pub fn circle_failure(&mut self, culprit: &Culprit) {
        let broken = culprit.broken.as_ref();
        let label = culprit
            .action
            .clone()
            .or(broken.map(|property| format!("breaks {property}")));
        self.circle = self.end_of_step(culprit.step).map(|at| Circle {
            at,
            node: culprit.node,
            label,
            tone: CircleTone::Bad,
        });
    }

    /// Circles a step as a success: the run used to go wrong there, but the store now prevents that failure.
    pub fn circle_prevented_failure(&mut self, culprit: &Culprit) {
        self.circle = self.end_of_step(culprit.step).map(|at| Circle {
            at,
            node: culprit.node,
            label: None,
            tone: CircleTone::Good,
        });
    }

    /// Returns the figure that the board draws.
    pub fn figure(&self) -> Figure {
        self.figure
    }

    /// Returns the number of steps that are shown, and the total number of steps.
    pub fn progress(&self) -> (usize, usize) {
        (self.shown, self.steps.instants().len())
    }

    /// Returns the number of steps that have ended by an instant.
    pub fn steps_ended_by(&self, time: Time) -> usize {
        self.steps.instants().partition_point(|instant| *instant <= time)
    }

    /// Returns the waiting messages and the buttons from which the reader picks the next move in a puzzle, or `None` if
    /// the board offers no moves.
    pub fn move_controls(&self) -> Option<&Controls> {
        self.steps.move_options()?.controls.as_ref()
    }

    /// Shows the next page of the messages that are waiting for delivery to `node`, or the first page after the last.
    /// Does nothing if the board has no [controls](Self::move_controls).
    pub fn show_next_inbox_page(&mut self, node: NodeId) {
        if let Steps::Moves(options) = &mut self.steps
            && let Some(controls) = &mut options.controls
        {
            controls.turn_page(node);
        }
    }

    /// Draws the board in an area of this size, in pixels. The drawing is taller if its contents need more room.
    pub fn draw(&self, width: f64, height: f64) -> Drawing {
        self.draw_with(FigureOptions::new(width, height))
    }

    /// Draws the board for export to a file, without animations or [controls](Self::move_controls).
    pub fn draw_for_export(&self, width: f64, height: f64) -> Drawing {
        let mut board = self.clone();
        if let Steps::Moves(options) = &mut board.steps {
            options.controls = None;
        }
        board.draw_with(FigureOptions {
            mode: DisplayMode::File,
            ..FigureOptions::new(width, height)
        })
    }

    fn draw_with(&self, options: FigureOptions<'_>) -> Drawing {
        // Play to the end first, so that the time axis is the same whichever step is shown.
        let mut player = Player::at(self.recording.clone(), self.time_after(self.steps.instants().len()));
        player.finish_seek();

        let result = player.apply(Command::Seek(self.time_after(self.shown)));
        debug_assert!(result.is_ok(), "a player can go to any moment of its run");
        player.finish_seek();

        let options = FigureOptions {
            cards: &self.cards,
            hidden: &self.hidden,
            circle: self.circle.as_ref(),
            moves: self.steps.move_options(),
            ..options
        };
        let is_crowded = options.width < CROWDED_WIDTH_MAX && player.config().servers > UNCROWDED_SERVERS_MAX;
        if is_crowded || matches!(options.mode, DisplayMode::File) {
            figure::draw(self.figure, &player, &options)
        } else {
            figure::draw_enlarged(self.figure, &player, &options)
        }
    }

    fn time_after(&self, steps: usize) -> Time {
        steps
            .checked_sub(1)
            .and_then(|last| self.end_of_step(last))
            .unwrap_or(Time::ZERO)
    }

    fn end_of_step(&self, index: usize) -> Option<Time> {
        self.steps.instants().get(index).copied()
    }
}
