//! The picture that the reader steps through in a puzzle, or in a failing run that a search has found.
//!
//! A [`Board`] holds a recording, the instants at which its steps end, and how many of the steps are shown. To draw
//! itself, it replays the recording up to that step and passes the result to a figure, usually the space-time diagram.

use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::SceneHeader;
use kvs_sim::story::{Culprit, Report};

use crate::command::Command;
use crate::figure::{self, Circle, CircleTone, Controls, DisplayMode, Drawing, FigureOptions, MoveOptions};
use crate::player::Player;

/// The label for the step where a run goes wrong, if it isn't known what the server did wrong.
const DEFAULT_CULPRIT_LABEL: &str = "fails the check here";

/// A run that is divided into steps, and shown up to one of them.
#[derive(Clone, Debug, PartialEq)]
pub struct Board {
    recording: Recording,
    figure: Figure,
    /// The instant at which each step ends.
    instants: Vec<Time>,
    /// The number of steps that are shown.
    shown: usize,
    /// The names of the fields of the servers' state to show.
    card_fields: Vec<String>,
    /// The names of the nodes and of the kinds of messages to leave out.
    hidden: Vec<String>,
    /// The circle that the figure draws around the decisive step. See [`Self::with_culprit`].
    circle: Option<Circle>,
    /// The options for drawing a run that consists of moves, such as "deliver this message". `None` if the run is
    /// driven by a clock instead.
    moves: Option<MoveOptions>,
}

impl Board {
    /// Creates a board that shows the first `shown` steps of a run that is driven by a clock, as opposed to a puzzle's
    /// moves. The steps end at `instants`.
    pub fn from_steps(recording: Recording, instants: Vec<Time>, culprit: Option<Culprit>, shown: usize) -> Self {
        let circle = culprit.and_then(|culprit| failure_circle(culprit, &instants));
        Self {
            recording,
            figure: Figure::Time,
            instants,
            shown,
            card_fields: Vec::new(),
            hidden: Vec::new(),
            circle,
            moves: None,
        }
    }

    /// Creates a board that shows the first `shown` moves of a puzzle. Each move, such as a delivery, is one step.
    pub fn from_moves(recording: Recording, moves: MoveOptions, shown: usize) -> Self {
        Self {
            moves: Some(moves.clone()),
            ..Self::from_steps(recording, moves.instants, None, shown)
        }
    }

    /// Creates a board that shows the first `shown` steps of a report's failing run. The steps come from
    /// `report.story`, so this returns `None` if the report has no story.
    pub fn from_report(report: &Report, shown: usize) -> Option<Self> {
        let recording = &report.counterexample.recording;
        let story = report.story.as_ref()?;
        let instants: Vec<Time> = story.steps.iter().map(|step| step.at.time).collect();
        let moves = report.play.as_ref().map(|play| MoveOptions {
            instants: instants.clone(),
            shows_people: play.network().holds_clients(&recording.config),
            ..MoveOptions::default()
        });
        Some(Self {
            moves,
            ..Self::from_steps(recording.clone(), instants, story.culprit.clone(), shown)
        })
    }

    /// Sets the figure to draw, and copies two settings from a scene's header: which state fields to show, and which
    /// nodes and messages to hide.
    #[must_use]
    pub fn with_header(self, header: &SceneHeader, figure: Figure) -> Self {
        Self {
            figure,
            card_fields: header.card.clone(),
            hidden: header.hidden.clone(),
            ..self
        }
    }

    /// Circles the step where the run goes wrong.
    ///
    /// Set `is_prevented` if one of the store's safety rules now prevents the failure at that step. The circle is then
    /// drawn as a success, without a label.
    #[must_use]
    pub fn with_culprit(self, culprit: Option<Culprit>, is_prevented: bool) -> Self {
        let mut circle = culprit.and_then(|culprit| failure_circle(culprit, &self.instants));
        if is_prevented && let Some(circle) = &mut circle {
            circle.label = None;
            circle.tone = CircleTone::Good;
        }
        Self { circle, ..self }
    }

    /// Returns the figure that the board draws.
    pub fn figure(&self) -> Figure {
        self.figure
    }

    /// Returns the number of steps that are shown, and the total number of steps.
    pub fn progress(&self) -> (usize, usize) {
        (self.shown, self.instants.len())
    }

    /// Returns the number of steps that have ended by an instant.
    pub fn steps_ended_by(&self, time: Time) -> usize {
        self.instants.partition_point(|instant| *instant <= time)
    }

    /// Returns the moves that the reader can make.
    pub fn controls(&self) -> Option<&Controls> {
        self.moves.as_ref()?.controls.as_ref()
    }

    /// Shows the next page of a node's inbox.
    pub fn turn_inbox(&mut self, node: NodeId) {
        let Some(controls) = self.moves.as_mut().and_then(|moves| moves.controls.as_mut()) else {
            return;
        };
        controls.turn_page(node);
    }

    /// Draws the board in an area of this size, in pixels. The drawing is taller if its contents need more room.
    pub fn draw(&self, width: f64, height: f64) -> Drawing {
        self.draw_with(FigureOptions::new(width, height))
    }

    /// Draws the whole board without controls, for export to a file.
    pub fn draw_still(&self, width: f64, height: f64) -> Drawing {
        let moves = self.moves.clone().map(|moves| MoveOptions {
            controls: None,
            ..moves
        });
        Self { moves, ..self.clone() }.draw_with(FigureOptions {
            mode: DisplayMode::File,
            ..FigureOptions::new(width, height)
        })
    }

    fn draw_with(&self, options: FigureOptions<'_>) -> Drawing {
        // Play to the end first, so that the time axis is the same whichever step is shown.
        let mut player = Player::at(self.recording.clone(), self.time_after(self.instants.len()));
        player.finish_seek();

        let result = player.apply(Command::Seek(self.time_after(self.shown)));
        debug_assert!(result.is_ok(), "a player can go to any moment of its run");
        player.finish_seek();

        let options = FigureOptions {
            card_fields: &self.card_fields,
            hidden: &self.hidden,
            circle: self.circle.as_ref(),
            moves: self.moves.as_ref(),
            ..options
        };
        figure::draw(self.figure, &player, &options)
    }

    fn time_after(&self, steps: usize) -> Time {
        steps
            .checked_sub(1)
            .and_then(|last| self.instants.get(last).copied())
            .unwrap_or(Time::ZERO)
    }
}

fn failure_circle(Culprit { step, node, action }: Culprit, instants: &[Time]) -> Option<Circle> {
    let label = action.unwrap_or_else(|| DEFAULT_CULPRIT_LABEL.into());
    Some(Circle {
        at: *instants.get(step)?,
        node,
        label: Some(label),
        tone: CircleTone::Bad,
    })
}
