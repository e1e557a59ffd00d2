//! The picture of a puzzle, or of a failure that the search has found, at one of its steps: the space-time diagram, or
//! a server's memory and files.

use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::moves::Action;
use kvs_sim::puzzle::{Attempt, Hint, Puzzle, Turn};
use kvs_sim::story::{Culprit, Report};
use kvs_sim::{Fate, Recording};

use crate::command::Command;
use crate::figure::{self, Circle, Controls, Drawing, Moves, Tone, View};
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
    moves: Option<Moves>,
}

impl Board {
    /// The attributes of the buttons in its picture. The value of each is an index.
    pub const BUTTONS: [&str; 4] = ["data-deliver", "data-exchange", "data-offer", "data-more"];

    /// Returns the figure on which a puzzle is played. That of a disk has no place for messages that wait.
    pub fn figure_of(Puzzle { front, config, .. }: &Puzzle) -> Figure {
        let has_messages = config.servers > 1 || front.network.holds_clients(config);
        if front.figure == Some(Figure::Disk) && !has_messages { Figure::Disk } else { Figure::Time }
    }

    /// Returns the board of a reader's attempt, at the moment that is shown.
    pub fn of_attempt(attempt: &Attempt) -> Self {
        let (front, play) = (&attempt.puzzle().front, attempt.play());
        let instants: Vec<Time> = attempt.story().steps.iter().map(|step| step.at.time).collect();
        let hinted = if let Some(Hint::Move(action, _)) = attempt.hint() { Some(action.clone()) } else { None };
        let is_locked = attempt.caption().is_some();
        let controls = Controls { inbox: attempt.inbox(), offers: attempt.offers(), hinted, turned: None, is_locked };
        let moves = Moves {
            instants: instants.clone(),
            set_up: attempt.set_up(),
            shows_people: front.shows_people || play.network().holds_clients(play.runner().config()),
            controls: (attempt.is_open() || is_locked).then_some(controls),
        };
        Self {
            recording: play.runner().recording().clone(),
            figure: Self::figure_of(attempt.puzzle()),
            circle: attempt.culprit().and_then(|culprit| circle(culprit, &instants, attempt.is_repelled())),
            instants,
            shown: attempt.shown().moves().len(),
            card: front.card.clone(),
            hidden: front.hidden.clone(),
            moves: Some(moves),
        }
    }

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

    /// Returns the board of a report after `shown` of its steps. None if it has no steps.
    pub fn of_report(report: &Report, shown: usize) -> Option<Self> {
        let (recording, story) = (&report.counterexample.recording, report.story.as_ref()?);
        let instants: Vec<Time> = story.steps.iter().map(|step| step.at.time).collect();
        let moves = report.play.as_ref().map(|play| Moves {
            instants: instants.clone(),
            shows_people: play.network().holds_clients(&recording.config),
            ..Moves::default()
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

    /// Returns the turn of one of the [buttons](Self::BUTTONS). That for more messages only changes the picture.
    pub fn press(&mut self, attribute: &str, index: usize) -> Option<Turn> {
        let Controls { inbox, offers, .. } = self.controls()?;
        match attribute {
            "data-deliver" => Some(Turn::Move(Action::Message(Fate::Deliver, inbox.get(index)?.name.clone()))),
            "data-exchange" => Some(Turn::Exchange(inbox.get(index)?.name.clone())),
            "data-offer" => Some(Turn::Move(offers.get(index)?.action.clone())),
            _ => {
                self.turn_inbox(NodeId(u32::try_from(index).ok()?));
                None
            }
        }
    }

    /// Shows the next page of a node's inbox.
    pub fn turn_inbox(&mut self, node: NodeId) {
        if let Some(Controls { turned, .. }) = self.moves.as_mut().and_then(|moves| moves.controls.as_mut()) {
            *turned = Some((node, turned.filter(|(other, _)| *other == node).map_or(0, |(_, turns)| turns) + 1));
        }
    }

    /// Draws it in a room of this size, in pixels. With many lines, it is higher.
    pub fn draw(&self, width: f64, height: f64) -> Drawing {
        self.draw_in(View::new(width, height))
    }

    /// Draws it for a file: whole, and without anything to press.
    pub fn draw_still(&self, width: f64, height: f64) -> Drawing {
        let moves = self.moves.clone().map(|moves| Moves { controls: None, ..moves });
        Self { moves, ..self.clone() }.draw_in(View { is_file: true, ..View::new(width, height) })
    }

    fn draw_in(&self, view: View<'_>) -> Drawing {
        let instant = |steps: usize| steps.checked_sub(1).and_then(|last| self.instants.get(last).copied());
        // The player first goes to the end, so that all steps share the axis of time.
        let mut player = Player::at(self.recording.clone(), instant(self.instants.len()).unwrap_or(Time::ZERO));
        player.finish_seek();
        let sought = player.apply(Command::Seek(instant(self.shown).unwrap_or(Time::ZERO)));
        debug_assert!(sought.is_ok(), "a player can go to any moment of its run");
        player.finish_seek();
        let (circle, moves) = (self.circle.as_ref(), self.moves.as_ref());
        figure::draw(self.figure, &player, &View { card: &self.card, hidden: &self.hidden, circle, moves, ..view })
    }
}

fn circle(Culprit { step, node, deed }: Culprit, instants: &[Time], is_prevented: bool) -> Option<Circle> {
    Some(Circle {
        at: *instants.get(step)?,
        node,
        words: if is_prevented { None } else { deed.or(Some(WITHOUT_DEED.into())) },
        tone: if is_prevented { Tone::Good } else { Tone::Bad },
    })
}
