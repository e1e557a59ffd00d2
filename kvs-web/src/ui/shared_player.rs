//! Shares one player between the components that show its run.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_draw::player::Player;

use crate::model::guide::GuidedPlayer;

/// A handle to a [`GuidedPlayer`] that can be passed as a Yew property.
///
/// Panels borrow the player while they render, and keep no copy. Yew can't see changes behind the `RefCell`, so the
/// owner calls [`touch`](Self::touch) when the panels should render again.
#[derive(Clone)]
pub struct SharedPlayer {
    run: Rc<RefCell<GuidedPlayer>>,
    revision: u64,
}

/// Handles are equal if they have the same player and revision. Yew then skips rendering the panel.
impl PartialEq for SharedPlayer {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.run, &other.run) && self.revision == other.revision
    }
}

impl SharedPlayer {
    /// Wraps a player.
    pub fn new(run: GuidedPlayer) -> Self {
        Self {
            run: Rc::new(RefCell::new(run)),
            revision: 0,
        }
    }

    /// Reads the player.
    pub fn read<T>(&self, look: impl FnOnce(&Player) -> T) -> T {
        look(&self.run.borrow().player)
    }

    /// Changes the player directly. Its scene, if it has one, is not notified.
    pub fn write<T>(&self, change: impl FnOnce(&mut Player) -> T) -> T {
        change(&mut self.run.borrow_mut().player)
    }

    /// Calls `look` with the whole `GuidedPlayer`, which includes the scene as well as the player.
    pub fn guided<T>(&self, look: impl FnOnce(&GuidedPlayer) -> T) -> T {
        look(&self.run.borrow())
    }

    /// Calls `change` with mutable access to the whole `GuidedPlayer`, which includes the scene as well as the player.
    pub fn guided_mut<T>(&self, change: impl FnOnce(&mut GuidedPlayer) -> T) -> T {
        change(&mut self.run.borrow_mut())
    }

    /// Bumps the revision so that panels render again.
    pub fn touch(&mut self) {
        self.revision += 1;
    }
}
