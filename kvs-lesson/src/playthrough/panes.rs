//! The parts of a frame that share its room. On a phone, only one of them is in front.

use kvs_process::store::Figure;
use kvs_sim::schedule::Statement;

use super::{PassageState, Playthrough};

/// A part of a frame that has a tab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pane {
    /// The stage, or the puzzle in its place.
    Stage,
    /// The second picture.
    Figure(Figure),
    /// The listing, or the code that has just run.
    Code,
    /// The failure that the search of a listing has found.
    Failure,
}

impl Playthrough {
    /// Returns the panes of the frame, in the order of their tabs.
    pub fn panes(&self, figure: Option<Figure>, shows_code: bool) -> Vec<Pane> {
        let panes = match self.trial() {
            Some(trial) => [Some(Pane::Code), Some(Pane::Stage), trial.failure().map(|_| Pane::Failure)],
            None if self.scene.header.listing.is_some() || self.sheet().is_some() || self.game.is_some() => [None; 3],
            None => [Some(Pane::Stage), figure.map(Pane::Figure), shows_code.then_some(Pane::Code)],
        };
        panes.into_iter().flatten().collect()
    }

    /// Returns the pane in front: the reader's choice, or else the one in which she acts, or which shows the result.
    pub fn front_pane(&self, panes: &[Pane], chosen: Option<Pane>) -> Pane {
        match (chosen, panes) {
            (Some(chosen), _) if panes.contains(&chosen) => chosen,
            (_, [.., Pane::Failure]) => Pane::Failure,
            (_, [Pane::Code, ..]) if self.sheet().is_none() => Pane::Code,
            (_, [_, Pane::Figure(figure)]) if self.is_told_by(*figure) => Pane::Figure(*figure),
            _ => Pane::Stage,
        }
    }

    /// Whether a figure matters more than the stage at present.
    fn is_told_by(&self, figure: Figure) -> bool {
        let has_buttons =
            self.scene.header.buttons.iter().any(|button| matches!(button.statements[..], [Statement::Call { .. }]));
        match figure {
            // The controls below the picture drive these, unless people have buttons on the stage.
            Figure::Lanes | Figure::Load | Figure::Ring if !has_buttons => true,
            _ if self.has_task() => self.success.is_some() && self.phase != PassageState::Playing,
            // A scene with a single caption and buttons is for free play.
            _ if has_buttons && self.current_part().passages.len() <= 2 && self.head().question.is_none() => false,
            // It sums up the messages that have crossed the stage.
            Figure::Time => self.phase == PassageState::End,
            _ => true,
        }
    }
}
