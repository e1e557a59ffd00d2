//! The picture of a puzzle, or of a failure that the search has found, at one of its steps: the space-time diagram, or
//! a server's memory and files.

use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::SceneHeader;
use kvs_sim::story::{Culprit, Report};

use crate::command::Command;
use crate::figure::{self, Circle, Controls, Drawing, FigureOptions, MoveOptions, Tone};
use crate::player::Player;

/// The words at a circle if no rule is known to be missing.
const WITHOUT_DEED: &str = "fails the check here";

/// A run in steps, one of which is shown.
#[derive(Clone, Debug, PartialEq)]
pub struct Board {
    recording: Recording,
    figure: Figure,
    /// The instant at which each step ends.
    instants: Vec<Time>,
    /// The number of steps that are shown.
    shown: usize,
    card: Vec<String>,
    hidden: Vec<String>,
    circle: Option<Circle>,
    /// None if durations matter.
    moves: Option<MoveOptions>,
}

impl Board {
    /// Returns the board of a run in real time, after `shown` of its steps, which end at these instants.
    pub fn of_steps(recording: Recording, instants: Vec<Time>, culprit: Option<Culprit>, shown: usize) -> Self {
        let circle = culprit.and_then(|culprit| circle(culprit, &instants, false));
        Self {
            recording,
            figure: Figure::Time,
            instants,
            shown,
            card: Vec::new(),
            hidden: Vec::new(),
            circle,
            moves: None,
        }
    }

    /// Returns the board of a run that is made of moves, after `shown` of them.
    pub fn of_moves(recording: Recording, moves: MoveOptions, shown: usize) -> Self {
        Self { moves: Some(moves.clone()), ..Self::of_steps(recording, moves.instants, None, shown) }
    }

    /// Returns it as the header of a scene directs, on this figure.
    #[must_use]
    pub fn directed_by(self, front: &SceneHeader, figure: Figure) -> Self {
        Self { figure, card: front.card.clone(), hidden: front.hidden.clone(), ..self }
    }

    /// Returns it with a circle at the step in which the run goes wrong, or in which a rule now prevents that.
    #[must_use]
    pub fn circling(self, culprit: Option<Culprit>, is_prevented: bool) -> Self {
        Self { circle: culprit.and_then(|culprit| circle(culprit, &self.instants, is_prevented)), ..self }
    }

    /// Returns the board of a report after `shown` of its steps. None if it has no steps.
    pub fn of_report(report: &Report, shown: usize) -> Option<Self> {
        let (recording, story) = (&report.counterexample.recording, report.story.as_ref()?);
        let instants: Vec<Time> = story.steps.iter().map(|step| step.at.time).collect();
        let moves = report.play.as_ref().map(|play| MoveOptions {
            instants: instants.clone(),
            shows_people: play.network().holds_clients(&recording.config),
            ..MoveOptions::default()
        });
        Some(Self { moves, ..Self::of_steps(recording.clone(), instants, story.culprit.clone(), shown) })
    }

    /// Returns the figure that it draws.
    pub fn figure(&self) -> Figure {
        self.figure
    }

    /// Returns the number of steps that are shown, and of all steps.
    pub fn progress(&self) -> (usize, usize) {
        (self.shown, self.instants.len())
    }

    /// Returns the number of steps that have ended by an instant.
    pub fn steps_by(&self, time: Time) -> usize {
        self.instants.partition_point(|instant| *instant <= time)
    }

    /// Returns the moves that the reader can make.
    pub fn controls(&self) -> Option<&Controls> {
        self.moves.as_ref()?.controls.as_ref()
    }

    /// Shows the next page of a node's inbox.
    pub fn turn_inbox(&mut self, node: NodeId) {
        if let Some(Controls { turned, .. }) = self.moves.as_mut().and_then(|moves| moves.controls.as_mut()) {
            *turned = Some((node, turned.filter(|(other, _)| *other == node).map_or(0, |(_, turns)| turns) + 1));
        }
    }

    /// Draws it in a room of this size, in pixels. With many lines, it is higher.
    pub fn draw(&self, width: f64, height: f64) -> Drawing {
        self.draw_in(FigureOptions::new(width, height))
    }

    /// Draws it for a file: whole, and without anything to press.
    pub fn draw_still(&self, width: f64, height: f64) -> Drawing {
        let moves = self.moves.clone().map(|moves| MoveOptions { controls: None, ..moves });
        Self { moves, ..self.clone() }.draw_in(FigureOptions { is_file: true, ..FigureOptions::new(width, height) })
    }

    fn draw_in(&self, view: FigureOptions<'_>) -> Drawing {
        let instant = |steps: usize| steps.checked_sub(1).and_then(|last| self.instants.get(last).copied());
        // The player first goes to the end, so that all steps share the axis of time.
        let mut player = Player::at(self.recording.clone(), instant(self.instants.len()).unwrap_or(Time::ZERO));
        player.finish_seek();
        let sought = player.apply(Command::Seek(instant(self.shown).unwrap_or(Time::ZERO)));
        debug_assert!(sought.is_ok(), "a player can go to any moment of its run");
        player.finish_seek();
        let (circle, moves) = (self.circle.as_ref(), self.moves.as_ref());
        figure::draw(
            self.figure,
            &player,
            &FigureOptions { card: &self.card, hidden: &self.hidden, circle, moves, ..view },
        )
    }
}

fn circle(Culprit { step, node, action: deed }: Culprit, instants: &[Time], is_prevented: bool) -> Option<Circle> {
    Some(Circle {
        at: *instants.get(step)?,
        node,
        words: if is_prevented { None } else { deed.or(Some(WITHOUT_DEED.into())) },
        tone: if is_prevented { Tone::Good } else { Tone::Bad },
    })
}
