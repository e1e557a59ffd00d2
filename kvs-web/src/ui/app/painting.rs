//! The methods of [`App`] that handle animation frames, and paint the stage and the figure.

use kvs_player::Player;
use wasm_bindgen::JsValue;
use yew::Context;

use super::changes::report_changes;
use super::panel_cache::PanelGroup;
use super::{App, AppLocation, Msg, scene};
use crate::model::compare::{Runs, Side};
use crate::model::front;

impl App {
    /// Handles the frame with the timestamp `now_ms`. Returns whether the app must render again.
    pub(super) fn handle_frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let renders_batch = self.player.read(|player| self.animation.is_batch_due(player, now_ms));
        if renders_batch {
            self.panels.next_batch(self.player.runs(Runs::strides));
        }
        let was_seeking = self.player.runs(Runs::is_seeking);
        let simulated = self
            .player
            .runs_mut(|runs| self.animation.simulate(runs, now_ms, self.stages.freezes_time()));
        let changes = match simulated {
            Ok(changes) => changes,
            Err(error) => {
                self.show_error(&error);
                return true;
            }
        };
        self.update_animation(ctx);
        if self.player.runs(Runs::is_seeking) && !changes.playback {
            // Nothing but its progress is drawn until the seek has finished.
            return !was_seeking;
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
                self.player.guided(|run| self.figure.prepare(run));
            } else {
                self.show_figure();
            }
            if self.player.guided(|run| scene::shows_stage(run, self.pane))
                && let Err(error) = self.player.runs(|runs| self.stages.animate(runs))
            {
                self.show_paint_error(&error);
            }
            report_changes(ctx, changes);
        }
        if !renders_batch && !has_paused {
            return false;
        }
        self.refresh_panels(now_ms);
        has_paused || self.panels.has_news(self.figure.canvas.node.get().is_some())
    }

    /// Marks the player as changed, so that the panels in this frame's batch render again.
    fn refresh_panels(&mut self, now_ms: f64) {
        self.animation.panels_rendered_ms = now_ms;
        // The memory needn't be checked with every batch, so only do it with the batch that has the time controls.
        if self.panels.is_due(PanelGroup::Time)
            && let Some(warning) = self.player.write(|player| self.memory.check(player))
        {
            self.notice = Some(warning.into());
        }
        self.player.touch();
    }

    pub(super) fn update_animation(&mut self, ctx: &Context<Self>) {
        self.player.runs_mut(|runs| self.animation.update(ctx, runs));
    }

    /// Makes the next render update all panels and pictures.
    pub(super) fn invalidate_all(&mut self) {
        self.panels.invalidate_all();
        self.needs_paint = true;
    }

    /// Paints the stage and the figure.
    pub(super) fn paint_pictures(&mut self, ctx: &Context<Self>) {
        let size = self.stages[self.player.side].canvas.size();
        self.player.guided(|run| self.figure.prepare(run));
        if ctx.props().location == AppLocation::Front {
            self.stages[Side::First].highlight = self.player.guided(front::target);
        }
        self.paint_stage();
        self.show_figure();

        // A scene's stage is as high as its content. So painting can resize it, and it then has to be painted again.
        if self.player.has_scene() && self.stages[self.player.side].canvas.size() != size {
            ctx.link().send_message(Msg::Redraw);
        }
    }

    pub(super) fn paint_stage(&mut self) {
        if let Err(error) = self.player.runs(|runs| self.stages.paint(runs, self.player.side)) {
            self.show_paint_error(&error);
        }
    }

    /// Shows the figure that was last prepared, unless it is already shown.
    fn show_figure(&mut self) {
        if let Err(error) = self.figure.canvas.show() {
            self.show_paint_error(&error);
        }
    }

    fn show_paint_error(&mut self, error: &JsValue) {
        self.notice = Some(format!("The picture cannot be drawn: {error:?}.").into());
    }
}
