//! Advances the run in each animation frame.
//!
//! A frame has three jobs: to simulate, to paint the stage, and to render the panels. To keep frames short, the
//! simulation gets a time budget, and only some frames render panels, [a few at a time](super::panel_cache).

use kvs_draw::player::{Changes, CommandError, Player};
use yew::Context;

use super::panel_cache::{PanelGroup, TURNS};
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
        let rest_ms = self.player.guided_mut(GuidedPlayer::rest_ms).unwrap_or_default();
        self.frames.request_after(rest_ms, ctx.link().callback(Msg::Frame));
    }

    /// Handles the frame with the timestamp `now_ms`. Returns whether the app must render again.
    pub(super) fn handle_frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let is_new_turn = now_ms - self.panels_drawn_ms >= self.turn_length_ms();
        if is_new_turn {
            self.panels.next_turn();
        }

        let budget_ms = if is_new_turn { BUDGET_WITH_PANELS_MS } else { BUDGET_MS };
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

        // A paused run gets no more frames, so no panel can wait for its turn.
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
            // A figure is drawn in one frame and shown in the next, so that neither frame takes long.
            if is_new_turn && self.panels.is_due(PanelGroup::Figure) {
                self.prepare_figure();
            } else {
                self.show_figure();
            }
            self.paint_stage();
            report_changes(ctx, changes);
        }

        let needs_render = is_new_turn || has_paused;
        if needs_render {
            self.refresh_panels(now_ms);
        }
        needs_render
    }

    /// Returns the minimum time between two frames that render panels.
    fn turn_length_ms(&self) -> f64 {
        let is_fast = self.player.read(|player| player.speed().factor() > 1.0);
        let round_ms = if is_fast { FAST_PANELS_EVERY_MS } else { PANELS_EVERY_MS };
        round_ms / f64::from(TURNS)
    }

    /// Advances the run by the time since the previous frame, but stops computing after `budget_ms` of real time.
    fn simulate(&mut self, now_ms: f64, budget_ms: f64) -> Result<Changes, CommandError> {
        let frame_ms = self.frames.begin_frame(now_ms);
        let advance_ms = if self.stage.freezes_time() { 0.0 } else { frame_ms };
        let deadline_ms = elapsed_ms() + budget_ms;
        self.player
            .guided_mut(|run| run.advance(advance_ms, || elapsed_ms() < deadline_ms))
    }

    fn refresh_panels(&mut self, now_ms: f64) {
        self.panels_drawn_ms = now_ms;
        // Check the memory once in each round of turns.
        if self.panels.is_due(PanelGroup::Time) {
            let warning = self.player.write(|player| self.memory.check(player));
            if let Some(warning) = warning {
                self.notice = Some(warning.into());
            }
        }
        self.player.touch();
    }
}
