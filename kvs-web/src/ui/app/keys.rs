//! The keyboard: which keys the run handles, what they do, and where the focus is.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_process::process::NodeId;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::{App, Drawer};
use crate::model::keymap::KeyAction;
use crate::ui::focus::focus_on;
use crate::ui::panels::popover;

impl App {
    /// Whether the run handles the key of an action now.
    pub(super) fn takes(&self, action: KeyAction) -> bool {
        // A scene has no time controls and no drawers.
        let is_for_scene = matches!(
            action,
            KeyAction::TogglePlay | KeyAction::Pick(_) | KeyAction::Crash | KeyAction::Isolate | KeyAction::Escape
        );
        if self.has_scene() && !is_for_scene {
            return false;
        }
        // While a comparison is open, keys belong to it. The browser closes it, and menus, with Escape.
        let is_menu_open = || self.find("[popover]:popover-open").is_some();
        self.find("dialog.twin").is_none() && !(action == KeyAction::Escape && is_menu_open())
    }

    pub(super) fn key(&mut self, ctx: &Context<Self>, action: KeyAction) -> bool {
        if let Some(command) = action.command() {
            return self.command(ctx, command);
        }
        let (horizon, speed) = self.store.read(|player| (player.horizon(), player.speed()));
        match action {
            KeyAction::ToHorizon => self.command(ctx, Command::Seek(horizon)),
            KeyAction::Faster => self.command(ctx, Command::SetSpeed(speed.faster())),
            KeyAction::Slower => self.command(ctx, Command::SetSpeed(speed.slower())),
            KeyAction::Pick(index) => {
                let is_there = self.store.read(|player| index < player.config().servers);
                if is_there {
                    self.select(Selection::Node(NodeId(index)), false);
                }
                true
            }
            KeyAction::Crash | KeyAction::Isolate => {
                let Selection::Node(node) = self.selection else { return false };
                let input = self.store.read(|player| match action {
                    _ if !player.config().is_server(node) => None,
                    KeyAction::Crash => Some(popover::crash(player, node)),
                    _ => popover::isolate(player, node),
                });
                input.is_some_and(|input| self.command(ctx, Command::Input(input)))
            }
            KeyAction::Help => {
                self.toggle(Drawer::Help);
                true
            }
            KeyAction::Escape => {
                let newest = self.drawers.first().copied().filter(|_| self.selection == Selection::Nothing);
                match self.focused_drawer().or(newest) {
                    Some(drawer) => self.toggle(drawer),
                    None => _ = self.select(Selection::Nothing, false),
                }
                self.notice = None;
                true
            }
            KeyAction::TogglePlay
            | KeyAction::StepForward
            | KeyAction::StepBack
            | KeyAction::ToStart
            | KeyAction::Undo
            | KeyAction::Redo => false,
        }
    }

    /// Focuses an element without scrolling. If there is none, the focus doesn't move.
    pub(super) fn focus(&self, selector: &str) {
        if let Some(element) = self.find(selector) {
            focus_on(&element);
        }
    }
}

/// Whether a key isn't needed by an input field, a button or the browser.
pub(super) fn is_free(event: &KeyboardEvent) -> bool {
    if event.ctrl_key() || event.meta_key() || event.alt_key() || event.default_prevented() {
        return false;
    }
    let Some(target) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) else { return true };
    let key = event.key();
    let is_in = |what: &str| target.closest(what).ok().flatten().is_some();
    let wants_text = is_in("input, textarea, select");
    let wants_press = key == " " && is_in("button, summary, [role=button]");
    // Letters change the run, such as `c`, which crashes a server. On a control outside of the picture, they are typed
    // by mistake.
    let changes_run = key.len() == 1 && key.starts_with(char::is_alphabetic);
    let is_mistake = changes_run && is_in("a, button, summary");
    key == "Escape" || !(wants_text || wants_press || is_mistake)
}
