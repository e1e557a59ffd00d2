//! Shares the runs of a page between the components that show them.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_player::Player;

use crate::model::compare::{Runs, Side};
use crate::model::guide::GuidedPlayer;

/// A handle to a [`GuidedPlayer`] that can be passed as a Yew property. In a comparison, it is one of two.
///
/// Panels borrow the player while they render, and keep no copy. Yew can't see changes behind the `RefCell`, so the
/// owner calls [`touch`](Self::touch) when the panels should render again.
#[derive(Clone)]
pub struct SharedPlayer {
    runs: Rc<RefCell<Runs>>,
    pub(super) side: Side,
    revision: u64,
}

/// Handles are equal if they have the same player and revision. Yew then skips rendering the panel.
impl PartialEq for SharedPlayer {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.runs, &other.runs) && self.side == other.side && self.revision == other.revision
    }
}

impl SharedPlayer {
    /// Wraps a player.
    pub fn new(run: GuidedPlayer) -> Self {
        Self {
            runs: Rc::new(RefCell::new(Runs::new(run))),
            side: Side::First,
            revision: 0,
        }
    }

    /// Returns a handle to the player on a side.
    #[must_use]
    pub fn on(&self, side: Side) -> Self {
        Self { side, ..self.clone() }
    }

    /// Reads the runs of both sides.
    pub fn runs<T>(&self, look: impl FnOnce(&Runs) -> T) -> T {
        look(&self.runs.borrow())
    }

    /// Changes the runs of both sides.
    pub fn runs_mut<T>(&self, change: impl FnOnce(&mut Runs) -> T) -> T {
        change(&mut self.runs.borrow_mut())
    }

    /// Reads the player.
    pub fn read<T>(&self, look: impl FnOnce(&Player) -> T) -> T {
        self.guided(|run| look(&run.player))
    }

    /// Changes the player directly. Its scene, if it has one, is not notified.
    pub fn write<T>(&self, change: impl FnOnce(&mut Player) -> T) -> T {
        self.guided_mut(|run| change(&mut run.player))
    }

    /// Calls `look` with the whole `GuidedPlayer`, which includes the scene as well as the player.
    pub fn guided<T>(&self, look: impl FnOnce(&GuidedPlayer) -> T) -> T {
        look(self.runs.borrow().side(self.side))
    }

    /// Calls `change` with mutable access to the whole `GuidedPlayer`, which includes the scene as well as the player.
    pub fn guided_mut<T>(&self, change: impl FnOnce(&mut GuidedPlayer) -> T) -> T {
        change(self.runs.borrow_mut().side_mut(self.side))
    }

    /// Whether the player plays a scene.
    pub fn has_scene(&self) -> bool {
        self.guided(|run| run.playthrough().is_some())
    }

    /// Bumps the revision so that panels render again.
    pub fn touch(&mut self) {
        self.revision += 1;
    }
}
