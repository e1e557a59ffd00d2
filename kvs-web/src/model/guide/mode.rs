//! The states of a [`GuidedPlayer`](super::GuidedPlayer) that exclude each other.

use std::rc::Rc;

use kvs_lesson::playthrough::Playthrough;
use kvs_player::{Command, Player};
use kvs_sim::{Input, Recording};

use super::swap::Swap;
use crate::model::anomaly::AnomalyExplanation;
use crate::model::zoo::guarantees::Example;

/// How a run is presented, and who decides what happens in it.
pub(super) enum Mode {
    /// Free play in a chapter, with a fixed store.
    Plain,
    /// Free play with the controls for choosing and composing a store.
    Zoo(ZooMode),
    /// One side of a comparison, which must not pause by itself.
    Compared,
    /// An author's script.
    Scene(Box<Playthrough>),
}

/// The reader's latest wish in the zoo. It only counts as long as the run stays the same.
pub(super) enum ZooMode {
    Free,
    /// A run that breaks a guarantee, in place of the reader's.
    Example(Box<Example>),
    /// The same run with another part or option.
    Swapped(Box<Swap>),
    /// Such a run, in which the reader is the network, and which has lost this many of her moves.
    Shortened(Box<Recording>, usize),
}

/// Whether the reader has stopped the run herself. Unlike an automatic pause, hers outlasts her actions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    Running,
    Paused,
    /// She has stopped at a single event, which the caption then tells.
    Stepping,
}

impl Pace {
    /// Returns the pace after a command in free play, which `player` has yet to execute.
    pub(super) fn after(self, command: &Command, player: &Player) -> Self {
        let has_rounds = player.followed().is_some();
        match command {
            Command::Play => Self::Running,
            Command::TogglePlay if !player.is_playing() => Self::Running,
            Command::Pause | Command::TogglePlay | Command::ShowRound(_) => Self::Paused,
            _ if player.is_by_hand() => self,
            Command::StepForward | Command::StepBack => Self::Stepping,
            _ if self == Self::Running => Self::Running,
            Command::Inputs(inputs) if matches!(inputs[..], [Input::Message { .. }]) && !has_rounds => Self::Stepping,
            _ => Self::Paused,
        }
    }

    /// Like [`after`](Self::after), for a scene. There, a step asks to see something play.
    pub(super) fn after_in_scene(self, command: &Command, player: &Player) -> Self {
        match command {
            Command::StepForward | Command::StepBack | Command::ShowRound(_) => Self::Running,
            _ => self.after(command, player),
        }
    }
}

/// Whether the run stands at an anomaly.
pub(super) enum AnomalyState {
    Clear,
    /// A newly opened run is still seeking to its first moment, which may be that of an anomaly.
    SeekingStart,
    /// The reader has played the run up to this anomaly.
    Reached(Rc<AnomalyExplanation>),
    /// A link has opened the run at this anomaly.
    Linked(Rc<AnomalyExplanation>),
}

impl AnomalyState {
    pub(super) fn explanation(&self) -> Option<&Rc<AnomalyExplanation>> {
        match self {
            Self::Reached(explanation) | Self::Linked(explanation) => Some(explanation),
            Self::Clear | Self::SeekingStart => None,
        }
    }
}
