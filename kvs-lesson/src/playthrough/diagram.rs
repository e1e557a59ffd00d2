//! Presents a puzzle, or a failing run that a search has found, as a diagram that the reader steps through.
//!
//! Besides the picture, a [`RunDiagram`] provides a caption for each step and a status line. At the end of a failing
//! run, the status line points to the [`Culprit`]: the step in which the run went wrong.

use kvs_draw::board::Board;
use kvs_explain::story::{Culprit, StoryStep};
use kvs_process::store::{Catalog, Figure, Names};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::SceneHeader;
use kvs_sim::words::list;

use crate::puzzle::{Attempt, Hint, Turn};
use crate::share::{self, ShareError};
use crate::words::source_location;
use crate::work::FoundRun;

/// A run as a space-time diagram, with the step that the reader looks at.
#[derive(Clone)]
pub enum RunDiagram {
    /// A run that is made of moves, to which the reader can add more.
    Moves(Box<Attempt>),
    /// A failing run that depends on timing, so it can't be expressed as moves. The reader can only step through it.
    Steps {
        /// The failing run.
        recording: Box<Recording>,
        /// The search's description of the run, step by step.
        found: Box<FoundRun>,
        /// The number of steps that are shown.
        shown: usize,
    },
}

impl RunDiagram {
    /// Creates the diagram of a failing run, positioned at its last step. `header` provides the display options.
    pub fn from_failure(found: &FoundRun, header: &SceneHeader, catalog: &Catalog) -> Result<Self, ShareError> {
        let (recording, _) = share::decode(&found.run, catalog)?;
        Ok(match &found.attack {
            Some(attack) => Self::Moves(Attempt::solved(attack.puzzle(&recording, header).into()).into()),
            None => Self::Steps {
                recording: recording.into(),
                found: found.clone().into(),
                shown: found.steps.len(),
            },
        })
    }

    /// Returns the attempt, if the run is made of moves.
    pub fn attempt(&self) -> Option<&Attempt> {
        if let Self::Moves(attempt) = self {
            Some(attempt)
        } else {
            None
        }
    }

    /// Returns the run up to the position that is shown, and the instant of that.
    pub fn run_so_far(&self) -> (Recording, Time) {
        match self {
            Self::Moves(attempt) => {
                let runner = attempt.shown().runner();
                (runner.recording().clone(), runner.now())
            }
            Self::Steps {
                recording,
                found,
                shown,
            } => {
                let last = found.steps[..*shown].last();
                (Recording::clone(recording), last.map_or(Time::ZERO, |step| step.at))
            }
        }
    }

    /// Whether the picture is a space-time diagram rather than a server's disk.
    pub fn is_space_time(&self) -> bool {
        self.attempt()
            .is_none_or(|attempt| attempt.puzzle().figure() == Figure::Time)
    }

    /// Returns the picture.
    pub fn board(&self) -> Board {
        match self {
            Self::Moves(attempt) => attempt.board(),
            Self::Steps {
                recording,
                found,
                shown,
            } => {
                let instants = found.steps.iter().map(|step| step.at).collect();
                let mut board = Board::from_timed_steps(Recording::clone(recording), instants, *shown);
                if let Some(culprit) = &found.culprit {
                    board.circle_failure(culprit);
                }
                board
            }
        }
    }

    /// Carries out the reader's turn. A run that depends on timing can only be stepped through.
    pub fn take(&mut self, turn: Turn) {
        match (self, turn) {
            (Self::Moves(attempt), turn) => attempt.take(turn),
            (Self::Steps { found, shown, .. }, Turn::Show(steps)) => *shown = steps.min(found.steps.len()),
            (Self::Steps { found, shown, .. }, Turn::Step(offset)) => {
                *shown = shown.saturating_add_signed(offset).min(found.steps.len());
            }
            (Self::Steps { found, shown, .. }, Turn::Next) => *shown = (*shown + 1).min(found.steps.len()),
            (Self::Steps { shown, .. }, Turn::Previous) => *shown = shown.saturating_sub(1),
            (Self::Steps { .. }, _) => {}
        }
    }

    /// Returns the caption of each step, including the setup.
    pub fn captions(&self) -> Vec<&str> {
        match self {
            Self::Moves(attempt) => attempt
                .story()
                .steps
                .iter()
                .map(StoryStep::text_without_rules)
                .collect(),
            Self::Steps { found, .. } => found.steps.iter().map(|step| step.text.as_str()).collect(),
        }
    }

    /// Returns the number of steps that lead to the puzzle's starting position.
    pub fn setup_len(&self) -> usize {
        self.attempt().map_or(0, Attempt::setup_len)
    }

    /// Returns the `FILE:LINE` of a disabled rule that would have acted in the step that the status line describes.
    pub fn missing_rule(&self) -> Option<String> {
        let step = match self.revealed_culprit() {
            Some(culprit) => culprit.step,
            None => self.shown_len().checked_sub(1)?,
        };
        match self {
            Self::Moves(attempt) => attempt.story().steps[step].missed_rule_line.and_then(source_location),
            Self::Steps { found, .. } => found.steps[step].rule.clone(),
        }
    }

    /// Returns the status line beside the picture: a hint, the culprit, an instruction, or the current step's caption.
    pub fn status(&self) -> String {
        if let Some(attempt) = self.attempt() {
            if let Some(hint) = attempt.hint() {
                return describe_hint(hint);
            }
            // Show no status while the author's captions are explaining the puzzle's starting position.
            if attempt.caption().is_some() {
                return String::new();
            }
        }
        if let Some(culprit) = self.revealed_culprit() {
            return self.describe_culprit(&culprit);
        }

        if let Some(attempt) = self.attempt()
            && attempt.can_move()
            && self.shown_len() == self.setup_len()
        {
            return attempt.puzzle().instruction().into();
        }

        match self.shown_len().checked_sub(1) {
            Some(step) => format!("**In {}:** {}", self.step_name(step), self.captions()[step]),
            None => "Nothing has happened yet.".into(),
        }
    }

    /// Returns how many steps are shown.
    fn shown_len(&self) -> usize {
        match self {
            Self::Moves(attempt) => attempt.shown().moves().len(),
            Self::Steps { shown, .. } => *shown,
        }
    }

    /// Returns the step in which the run went wrong, or `None` unless the diagram is showing the run to its end.
    fn revealed_culprit(&self) -> Option<Culprit> {
        if self.shown_len() != self.captions().len() {
            return None;
        }
        match self {
            Self::Moves(attempt) => attempt.culprit(),
            Self::Steps { found, .. } => found.culprit.clone(),
        }
    }

    fn describe_culprit(&self, culprit: &Culprit) -> String {
        let place = self.step_name(culprit.step);
        if let Some(attempt) = self.attempt().filter(|attempt| attempt.is_repelled()) {
            return self.describe_repair(culprit, &attempt.story().steps[culprit.step]);
        }
        let Some(action) = &culprit.action else {
            let shows_up = format!("**The failure shows up in {place}:**");
            return match &culprit.broken {
                Some(property) => format!("{shows_up} {} breaks {property}.", self.names().name(culprit.node)),
                None => format!("{shows_up} {}", self.captions()[culprit.step]),
            };
        };

        let mistake = format!(
            "**The mistake is in {place}:** {} {action}.",
            self.names().name(culprit.node)
        );
        let repeats = self.mistakes_after(culprit.step);
        if repeats.is_empty() {
            mistake
        } else {
            format!("{mistake} It is repeated in {}.", list(repeats))
        }
    }

    /// Says what a changed store does in the `step` that used to go wrong.
    fn describe_repair(&self, culprit: &Culprit, step: &StoryStep) -> String {
        let place = self.step_name(culprit.step);
        let names = self.names();
        let name = names.name(culprit.node);
        let decision = step.decisions.iter().find(|(node, _)| *node == culprit.node);
        match (decision, &culprit.action) {
            (Some((_, mark)), _) => format!("**Now, in {place}:** {name} {}.", mark.0),
            (None, Some(action)) if step.missed_rule_line.is_none() => {
                format!("**Now {place} does no harm.** Before the change, {name} {action}.")
            }
            (None, _) => format!("**Now, in {place}:** {}", self.captions()[culprit.step]),
        }
    }

    /// Returns the names, such as "move 3", of the moves after `step` in which a disabled safety rule would have made a
    /// difference. Moves that set up the puzzle are left out.
    fn mistakes_after(&self, step: usize) -> Vec<String> {
        let Some(attempt) = self.attempt() else {
            return Vec::new();
        };
        let steps = &attempt.story().steps;
        let first = self.setup_len().max(step + 1);
        (first..steps.len())
            .filter(|&later| steps[later].missed_rule_line.is_some())
            .map(|later| self.step_name(later))
            .collect()
    }

    /// Returns a name for `step`, such as "move 3". The moves that set up the puzzle aren't counted, and are all called
    /// "the setup".
    fn step_name(&self, step: usize) -> String {
        let Some(index) = step.checked_sub(self.setup_len()) else {
            return "the setup".into();
        };
        let noun = if self.attempt().is_some() { "move" } else { "step" };
        format!("{noun} {}", index + 1)
    }

    fn names(&self) -> Names {
        match self {
            Self::Moves(attempt) => Names::new(attempt.play().runner().config()),
            Self::Steps { recording, .. } => Names::new(&recording.config),
        }
    }
}

fn describe_hint(hint: &Hint) -> String {
    match hint {
        Hint::Move { moves_to_win: 1, .. } => "The marked move wins.".into(),
        Hint::Move { moves_to_win, .. } => {
            format!("Try the marked move. You can win in {moves_to_win} moves.")
        }
        Hint::GoBack(1) => "This looks like a dead end. Take back your last move.".into(),
        Hint::GoBack(moves) => format!("This looks like a dead end. Take back {moves} moves."),
        Hint::NoWay => "There is no known way to break this store.".into(),
    }
}
