//! The methods of [`App`] that change the runs, and bring the interface and the URL up to date afterward.

use kvs_lesson::words::sentence;
use kvs_player::{Changes, Command, CommandError, Player};
use yew::prelude::*;

use super::App;
use crate::model::anomaly::Evidence;
use crate::model::compare::{Runs, Side};

impl App {
    pub(super) fn apply_command(&mut self, ctx: &Context<Self>, command: Command) {
        self.stages[self.player.side].close_menu();
        if matches!(command, Command::ShowRound(_)) {
            self.bring_into_view(".stage");
        }
        if matches!(command, Command::Reconfigure(_) | Command::SetOption { .. }) {
            self.change_stores(ctx, |runs, side| runs.apply(side, command));
        } else {
            self.change_runs(ctx, |runs, side| runs.apply(side, command));
        }
    }

    /// Like [`change_runs`](Self::change_runs), for a change of the stores, which the browser's Back button undoes.
    pub(super) fn change_stores(
        &mut self,
        ctx: &Context<Self>,
        change: impl FnOnce(&mut Runs, Side) -> Result<Changes, CommandError>,
    ) {
        let old_link = self.player.runs(Runs::checked_link);
        self.change_runs(ctx, change);
        if !self.player.has_scene()
            && let Ok(old_link) = old_link
            && let Some(address) = &mut self.address
            && self.player.runs(Runs::link) != old_link
        {
            address.add_entry(&old_link, &self.player);
        }
    }

    /// Changes the runs, and shows either the result or the error. `change` also gets the side that the reader uses.
    pub(super) fn change_runs(
        &mut self,
        ctx: &Context<Self>,
        change: impl FnOnce(&mut Runs, Side) -> Result<Changes, CommandError>,
    ) {
        match self.player.runs_mut(|runs| change(runs, self.player.side)) {
            Ok(changes) => {
                if changes.any() {
                    self.notice = self.player.runs_mut(Runs::take_remark).map(AttrValue::from);
                }
                self.after_change(ctx, changes);
            }
            Err(error) => self.show_error(&error),
        }
    }

    /// Updates everything that depends on the run: the selection, the animation, the URL and the panels.
    pub(super) fn after_change(&mut self, ctx: &Context<Self>, changes: Changes) {
        // The selection and the evidence may refer to nodes or operations that no longer exist.
        if changes.run {
            self.stages.reset();
        }
        if changes.any() {
            self.explained_term = None;
        }
        if changes.recording {
            self.figure.evidence = Evidence::default();
        }

        self.update_animation(ctx);
        let is_playing = self.player.read(Player::is_playing);
        // Back should lead to the round that the reader has seen last, and not to the beginning of her action.
        let shows_own_round = changes.playback && self.player.read(Player::can_undo);
        if changes.recording || shows_own_round || (changes.any() && !is_playing) {
            self.sync_address();
        }
        // `touch` makes the panels render again. Wait with that until a long seek has reached its destination.
        if !self.player.read(Player::is_seeking) {
            self.player.touch();
        }
        report_changes(ctx, changes);
    }

    pub(super) fn show_error(&mut self, error: &CommandError) {
        self.notice = Some(sentence(&error.to_string()).into());
    }

    pub(super) fn sync_address(&mut self) {
        if let Some(address) = &mut self.address {
            address.sync(&self.player);
        }
    }

    pub(super) fn preserve_address(&mut self, is_preserved: bool) {
        if let Some(address) = &mut self.address {
            address.preserve(is_preserved, &self.player);
        }
    }
}

/// Reports changes to the page that embeds the run.
pub(super) fn report_changes(ctx: &Context<App>, changes: Changes) {
    if let Some(embedding) = ctx.props().embedding() {
        embedding.on_change.emit(changes);
    }
}
