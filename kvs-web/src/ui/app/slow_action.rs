//! Tells the reader that a scene's button takes a while, before the page is too busy to say so.
//!
//! A scene that goes back or shows its solution simulates its run again, in one piece. With traffic, that takes seconds
//! on a phone.

use gloo_timers::callback::Timeout;
use kvs_lesson::playthrough::SceneAction;
use kvs_player::Player;
use yew::prelude::*;

/// A phone simulates about this many steps in a tenth of a second.
const QUICK_STEPS_MAX: u64 = 5_000;
/// The time that the browser gets to paint the note.
const PAINT_MS: u32 = 50;

/// An action that waits until the note about it is on the screen. Dropping it cancels the wait.
pub(super) struct SlowAction {
    pub(super) action: SceneAction,
    _timer: Timeout,
}

impl SlowAction {
    /// Whether an action would simulate a long run again.
    pub(super) fn is_slow(action: &SceneAction, player: &Player) -> bool {
        use SceneAction::{Again, Back, Previous, ShowMe};
        matches!(action, Previous | Back | Again | ShowMe) && player.progress() > QUICK_STEPS_MAX
    }

    pub(super) fn new(action: SceneAction, on_shown: Callback<()>) -> Self {
        Self {
            action,
            _timer: Timeout::new(PAINT_MS, move || on_shown.emit(())),
        }
    }

    pub(super) fn note() -> Html {
        html! { <p class="scene-busy" role="status" data-testid="scene-busy">{ "Simulating the run again…" }</p> }
    }
}
