//! Advances a run in each animation frame.
//!
//! A frame has three jobs: to simulate, to paint the stage, and to render the panels. To keep frames short, the
//! simulation gets a time budget, and only some frames render panels. Such a frame renders just one *batch* of them,
//! and the [batches take turns](super::panel_cache).

use kvs_player::{Changes, CommandError, Player};
use yew::Context;

use super::panel_cache::BATCHES;
use super::{App, Msg};
use crate::model::compare::{Runs, Side};
use crate::ui::frame::{FrameLoop, elapsed_ms};

/// The minimum time between two updates of a panel while the run plays.
const PANELS_EVERY_MS: f64 = 120.0;
/// Replaces [`PANELS_EVERY_MS`] above real-time speed, where the panels change too fast to be read anyway.
const FAST_PANELS_EVERY_MS: f64 = 300.0;

/// How long a frame may simulate. The rest of the frame is for drawing.
const BUDGET_MS: f64 = 12.0;
/// How long a frame may simulate if it also has to render panels.
const BUDGET_WITH_PANELS_MS: f64 = 2.0;

/// Decides when the next frame comes, and what it has time for.
#[derive(Default)]
pub(super) struct Animation {
    pub(super) frames: FrameLoop,
    /// Whether the app has been scrolled out of the viewport, where its run doesn't advance.
    pub(super) is_out_of_sight: bool,
    /// The timestamp of the last frame that rendered panels.
    pub(super) panels_rendered_ms: f64,
}

impl Animation {
    /// Requests a frame if the run is moving and visible, and suspends the animation otherwise.
    pub(super) fn update(&mut self, ctx: &Context<App>, runs: &mut Runs) {
        if !runs.is_moving() {
            self.frames.pause();
        } else if self.is_out_of_sight || runs.side_mut(Side::First).is_dormant() {
            self.frames.stop();
        } else {
            self.frames
                .request_after(runs.idle_ms().unwrap_or_default(), ctx.link().callback(Msg::Frame));
        }
    }

    /// Whether the frame with the timestamp `now_ms` renders a batch of panels.
    pub(super) fn is_batch_due(&self, player: &Player, now_ms: f64) -> bool {
        let interval_ms = if player.speed().factor() > 1.0 {
            FAST_PANELS_EVERY_MS
        } else {
            PANELS_EVERY_MS
        };
        now_ms - self.panels_rendered_ms >= interval_ms / f64::from(BATCHES)
    }

    /// Advances the run by the time since the previous frame, as far as this frame's budget allows. If time
    /// `is_frozen`, only a seek goes on.
    pub(super) fn simulate(&mut self, runs: &mut Runs, now_ms: f64, is_frozen: bool) -> Result<Changes, CommandError> {
        // No panels are rendered during a seek.
        let budget_ms = if !runs.is_seeking() && self.is_batch_due(&runs.side(Side::First).player, now_ms) {
            BUDGET_WITH_PANELS_MS
        } else {
            BUDGET_MS
        };
        let deadline_ms = elapsed_ms() + budget_ms;
        let frame_ms = self.frames.begin_frame(now_ms);
        runs.advance(if is_frozen { 0.0 } else { frame_ms }, || elapsed_ms() < deadline_ms)
    }
}
