//! The methods of [`App`] for keyboard shortcuts: when they apply, and what they do. [`crate::model::keymap`] maps the
//! keys to actions.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use web_sys::Element;
use yew::prelude::*;

use super::{App, Drawer};
use crate::model::keymap::KeyAction;
use crate::ui::gesture::is_inside;
use crate::ui::panels::popover;

impl App {
    /// Whether a shortcut currently applies. If it doesn't, its key is left to the browser.
    pub(super) fn accepts_key(&self, action: KeyAction) -> bool {
        // A scene has no time controls and no drawers, so only these shortcuts work in it.
        let is_for_scene = matches!(
            action,
            KeyAction::TogglePlay
                | KeyAction::SelectServer(_)
                | KeyAction::Crash
                | KeyAction::Isolate
                | KeyAction::Escape
        );
        if self.has_scene() && !is_for_scene {
            return false;
        }

        // The dialog that compares two runs has its own shortcuts.
        if self.find("dialog.fix-dialog").is_some() {
            return false;
        }
        // The browser needs Escape to close an open menu.
        action != KeyAction::Escape || self.find("[popover]:popover-open").is_none()
    }

    /// Executes a shortcut. Returns whether the app must render again.
    pub(super) fn handle_key(&mut self, ctx: &Context<Self>, action: KeyAction) -> bool {
        match action {
            KeyAction::SelectServer(index) => {
                if index < self.player.read(|player| player.config().servers) {
                    self.select(Selection::Node(NodeId(index)));
                }
            }
            KeyAction::Help => self.toggle_drawer(Drawer::Help),
            KeyAction::Escape => self.escape(),
            _ => {
                let Some(command) = self.player.read(|player| self.command_for(action, player)) else {
                    return false;
                };
                self.apply_command(ctx, command);
            }
        }
        true
    }

    /// Translates a shortcut into a command for the player. The shortcuts for crashing and isolating return `None`
    /// unless a server is selected.
    fn command_for(&self, action: KeyAction, player: &Player) -> Option<Command> {
        let server = match self.selection {
            Selection::Node(node) if player.config().is_server(node) => Some(node),
            _ => None,
        };
        match action {
            KeyAction::ToHorizon => Some(Command::Seek(player.horizon())),
            KeyAction::Faster => Some(Command::SetSpeed(player.speed().faster())),
            KeyAction::Slower => Some(Command::SetSpeed(player.speed().slower())),
            KeyAction::Crash => Some(Command::Input(popover::toggle_crash(player, server?))),
            KeyAction::Isolate => popover::toggle_isolation(player, server?).map(Command::Input),
            _ => action.command(),
        }
    }

    /// Handles the Escape key. Closes the focused drawer if there is one. Otherwise clears the selection or, if nothing
    /// is selected, closes the newest drawer. Always dismisses the notice, too.
    fn escape(&mut self) {
        if let Some(drawer) = self.focused_drawer() {
            self.toggle_drawer(drawer);
        } else if self.selection == Selection::Nothing
            && let Some(&newest) = self.drawers.first()
        {
            self.toggle_drawer(newest);
        } else {
            self.select(Selection::Nothing);
        }
        self.notice = None;
    }
}

/// Whether a key press may act as a shortcut, because neither the browser nor the focused control needs it.
pub(super) fn may_be_shortcut(event: &KeyboardEvent) -> bool {
    if event.ctrl_key() || event.meta_key() || event.alt_key() || event.default_prevented() {
        return false;
    }
    let Some(target) = event.target_dyn_into::<Element>() else {
        return true;
    };

    let key = event.key();
    let is_typing = is_inside(&target, "input, textarea, select");
    let presses_button = key == " " && is_inside(&target, "button, summary, [role=button]");
    // Ignore letters while a link or a button has the focus. They were probably typed by mistake, and could change the
    // run: `c`, for example, crashes a server.
    let is_letter = key.len() == 1 && key.starts_with(char::is_alphabetic);
    let is_mistake = is_letter && is_inside(&target, "a, button, summary");
    key == "Escape" || !(is_typing || presses_button || is_mistake)
}
