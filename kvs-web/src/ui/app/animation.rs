//! The methods with which the [`App`] advances its run in each animation frame.
//!
//! A frame has three jobs: to simulate, to paint the stage, and to render the panels. To keep frames short, the
//! simulation gets a time budget, and only some frames render panels. Such a frame renders just one *batch* of them,
//! and the [batches take turns](super::panel_cache).

use kvs_draw::player::{Changes, CommandError, Player};
use yew::Context;

use super::panel_cache::{BATCHES, PanelGroup};
use super::{App, Msg, report_changes};
use crate::model::guide::GuidedPlayer;
use crate::ui::frame::elapsed_ms;

/// The minimum time between two updates of a panel while the run plays.
const PANELS_EVERY_MS: f64 = 120.0;
/// Replaces [`PANELS_EVERY_MS`] above real-time speed, where the panels change too fast to be read anyway.
const FAST_PANELS_EVERY_MS: f64 = 300.0;

/// How long a frame may simulate. The rest of the frame is for drawing.
const BUDGET_MS: f64 = 12.0;
/// How long a frame may simulate if it also has to render panels.
const BUDGET_WITH_PANELS_MS: f64 = 2.0;

impl App {
    /// Whether the run needs another frame.
    pub(super) fn is_moving(&self) -> bool {
        self.player.read(|player| player.is_playing() || player.is_seeking())
    }

    /// Requests an animation frame if the run is moving and visible, and suspends the animation otherwise.
    pub(super) fn update_animation(&mut self, ctx: &Context<Self>) {
        if !self.is_moving() {
            self.frames.pause();
        } else if self.is_in_sight {
            self.request_frame(ctx);
        } else {
            self.frames.stop();
        }
    }

    fn request_frame(&mut self, ctx: &Context<Self>) {
        if self.player.guided_mut(GuidedPlayer::is_dormant) {
            self.frames.stop();
            return;
        }
        let idle_ms = self.player.guided_mut(GuidedPlayer::idle_ms).unwrap_or_default();
        self.frames.request_after(idle_ms, ctx.link().callback(Msg::Frame));
    }

    /// Handles the frame with the timestamp `now_ms`. Returns whether the app must render again.
    pub(super) fn handle_frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let renders_batch = now_ms - self.panels_rendered_ms >= self.batch_interval_ms();
        if renders_batch {
            self.panels.next_batch();
        }

        let budget_ms = if renders_batch {
            BUDGET_WITH_PANELS_MS
        } else {
            BUDGET_MS
        };
        let changes = match self.simulate(now_ms, budget_ms) {
            Ok(changes) => changes,
            Err(error) => {
                self.show_error(&error);
                return true;
            }
        };
        if self.is_moving() && self.is_in_sight {
            self.request_frame(ctx);
        }
        if self.player.read(Player::is_seeking) && !changes.playback {
            // Nothing is drawn until the seek has finished.
            return false;
        }

        // If the run has paused, render all panels now, because no more frames will come in which they could take
        // turns. Do the same if playback has started or changed its speed.
        let has_paused = !self.player.read(Player::is_playing);
        if has_paused || changes.playback {
            self.invalidate_all();
        }
        if changes.playback || (changes.any() && has_paused) {
            // A guarantee broke, a seek has finished, or a scene has moved on.
            self.after_change(ctx, changes);
            return true;
        }

        if changes.any() {
            // Computing the figure's SVG and putting it into the document are done in consecutive frames, so that
            // neither frame takes long.
            if renders_batch && self.panels.is_due(PanelGroup::Figure) {
                self.prepare_figure();
            } else {
                self.show_figure();
            }
            self.paint_stage();
            report_changes(ctx, changes);
        }

        let needs_render = renders_batch || has_paused;
        if needs_render {
            self.refresh_panels(now_ms);
        }
        needs_render
    }

    /// Returns the minimum time between two frames that render panels.
    fn batch_interval_ms(&self) -> f64 {
        let is_fast = self.player.read(|player| player.speed().factor() > 1.0);
        let panel_interval_ms = if is_fast { FAST_PANELS_EVERY_MS } else { PANELS_EVERY_MS };
        panel_interval_ms / f64::from(BATCHES)
    }

    /// Advances the run by the time since the previous frame, but stops computing after `budget_ms` of real time.
    fn simulate(&mut self, now_ms: f64, budget_ms: f64) -> Result<Changes, CommandError> {
        let frame_ms = self.frames.begin_frame(now_ms);
        let advance_ms = if self.stage.freezes_time() { 0.0 } else { frame_ms };
        let deadline_ms = elapsed_ms() + budget_ms;
        self.player
            .guided_mut(|run| run.advance(advance_ms, || elapsed_ms() < deadline_ms))
    }

    /// Marks the player as changed, so that the panels in this frame's batch render again. Also checks the memory
    /// usage.
    fn refresh_panels(&mut self, now_ms: f64) {
        self.panels_rendered_ms = now_ms;
        // The memory needn't be checked with every batch, so only do it with the batch that has the time controls.
        if self.panels.is_due(PanelGroup::Time) {
            let warning = self.player.write(|player| self.memory.check(player));
            if let Some(warning) = warning {
                self.notice = Some(warning.into());
            }
        }
        self.player.touch();
    }
}
