//! A puzzle or a failure of the search, with its captions.

use kvs_draw::board::Board;
use kvs_process::store::{Catalog, Figure, Names};
use kvs_sim::Recording;
use kvs_sim::schedule::SceneHeader;
use kvs_sim::story::{Culprit, StoryStep};
use kvs_sim::words::list;

use crate::puzzle::{Attempt, Hint, Turn};
use crate::share::{self, ShareError};
use crate::words::place_of;
use crate::work::FoundRun;

const INSTRUCTION: &str = "Time stands still. Tap a button or a waiting message. Any ⇄ also delivers the reply.";
const INSTRUCTION_ON_DISK: &str = "Time stands still. Tap a button below the disk.";

/// A run as a space-time diagram, with the step that the reader looks at.
#[derive(Clone)]
pub enum RunDiagram {
    /// A run that is made of moves, to which the reader can add more.
    Moves(Box<Attempt>),
    /// A failure in which durations matter.
    Steps {
        /// The run.
        recording: Box<Recording>,
        /// Its steps.
        found: Box<FoundRun>,
        /// The number of steps that are shown.
        shown: usize,
    },
}

impl RunDiagram {
    /// Returns a failure at its end. `front` says how it is shown.
    pub fn of_failure(found: &FoundRun, front: &SceneHeader, catalog: &Catalog) -> Result<Self, ShareError> {
        let (recording, _) = share::decode(&found.run, catalog)?;
        Ok(match &found.attack {
            Some(attack) => Self::Moves(Attempt::solved(attack.puzzle(&recording, front).into()).into()),
            None => Self::Steps { recording: recording.into(), found: found.clone().into(), shown: found.steps.len() },
        })
    }

    /// Returns the attempt, if the run is made of moves.
    pub fn attempt(&self) -> Option<&Attempt> {
        if let Self::Moves(attempt) = self { Some(attempt) } else { None }
    }

    /// Whether the picture is the space-time diagram, and not a server's disk.
    pub fn has_diagram(&self) -> bool {
        self.attempt().is_none_or(|attempt| attempt.puzzle().figure() == Figure::Time)
    }

    /// Returns the picture.
    pub fn board(&self) -> Board {
        match self {
            Self::Moves(attempt) => attempt.board(),
            Self::Steps { recording, found, shown } => {
                let instants = found.steps.iter().map(|step| step.at).collect();
                Board::of_steps(Recording::clone(recording), instants, found.culprit.clone(), *shown)
            }
        }
    }

    /// Takes a turn of the reader. In real time, a turn can only go to another step.
    pub fn take(&mut self, turn: Turn) {
        match (self, turn) {
            (Self::Moves(attempt), turn) => attempt.take(turn),
            (Self::Steps { found, shown, .. }, Turn::Show(steps)) => *shown = steps.min(found.steps.len()),
            (Self::Steps { .. }, _) => {}
        }
    }

    /// Returns the caption of each step, and how many of them are the set-up.
    pub fn captions(&self) -> (Vec<&str>, usize) {
        match self {
            Self::Moves(attempt) => (attempt.story().steps.iter().map(StoryStep::event).collect(), attempt.set_up()),
            Self::Steps { found, .. } => (found.steps.iter().map(|step| step.text.as_str()).collect(), 0),
        }
    }

    /// Returns the index of the step that the words are about. At the end of a run that has a culprit, it is that one.
    /// None before the first step.
    fn subject(&self) -> Option<(usize, Option<Culprit>)> {
        let (shown, culprit) = match self {
            Self::Moves(attempt) => (attempt.shown().moves().len(), attempt.culprit()),
            Self::Steps { found, shown, .. } => (*shown, found.culprit.clone()),
        };
        match culprit {
            Some(culprit) if shown == self.captions().0.len() => Some((culprit.step, Some(culprit))),
            _ => Some((shown.checked_sub(1)?, None)),
        }
    }

    fn names(&self) -> Names {
        match self {
            Self::Moves(attempt) => Names::new(attempt.play().runner().config()),
            Self::Steps { recording, .. } => Names::new(&recording.config),
        }
    }

    /// Returns the line at which a rule that is off would have acted in the step of [`status`](Self::status).
    pub fn missing_rule(&self) -> Option<String> {
        let (step, _) = self.subject()?;
        match self {
            Self::Moves(attempt) => attempt.story().steps[step].rule.and_then(place_of),
            Self::Steps { found, .. } => found.steps[step].rule.clone(),
        }
    }

    /// Returns the words beside the picture: a hint, the step that is shown, or the one in which the run goes wrong.
    pub fn status(&self) -> String {
        let (attempt, (captions, set_up)) = (self.attempt(), self.captions());
        if let Some(hint) = attempt.and_then(Attempt::hint) {
            return hint_words(hint);
        }
        let is_fresh = |attempt: &Attempt| attempt.shown().moves().len() == set_up && attempt.is_open();
        let (step, culprit) = match self.subject() {
            _ if attempt.is_some_and(|attempt| attempt.caption().is_some()) => return String::new(),
            Some(subject @ (_, Some(_))) => subject,
            _ if attempt.is_some_and(is_fresh) => {
                return if self.has_diagram() { INSTRUCTION } else { INSTRUCTION_ON_DISK }.into();
            }
            Some(subject) => subject,
            None => return "Nothing has happened yet.".into(),
        };
        let noun = if attempt.is_some() { "move" } else { "step" };
        let name = |step: usize| {
            step.checked_sub(set_up).map_or_else(|| "the setup".into(), |own| format!("{noun} {}", own + 1))
        };
        let place = name(step);
        match culprit {
            None => format!("**In {place}:** {}", captions[step]),
            Some(_) if attempt.is_some_and(Attempt::is_repelled) => format!("**Now, in {place}:** {}", captions[step]),
            Some(Culprit { node, action: Some(deed), .. }) => {
                let steps = attempt.iter().flat_map(|attempt| &attempt.story().steps).enumerate();
                let later = steps.skip(set_up.max(step + 1)).filter(|(_, later)| later.rule.is_some());
                let repeats: Vec<String> = later.map(|(step, _)| name(step)).collect();
                let again =
                    if repeats.is_empty() { String::new() } else { format!(" It is repeated in {}.", list(repeats)) };
                format!("**The mistake is in {place}:** {} {deed}.{again}", self.names().name(node))
            }
            Some(_) => format!("**The failure shows up in {place}:** {}", captions[step]),
        }
    }
}

fn hint_words(hint: &Hint) -> String {
    match hint {
        Hint::Move(_, 1) => "**Hint:** the marked move wins.".into(),
        Hint::Move(_, moves) => format!("**Hint:** try the marked move. You can win in {moves} moves."),
        Hint::GoBack(1) => "**Hint:** this looks like a dead end. Take back your last move.".into(),
        Hint::GoBack(moves) => format!("**Hint:** this looks like a dead end. Take back {moves} moves."),
        Hint::NoWay => "**Hint:** there is no known way to break this store.".into(),
    }
}
