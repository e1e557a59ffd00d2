//! Decides when a key is a shortcut, and what it does to the run. [`keymap`] maps the keys to actions.

use std::cell::Cell;
use std::rc::Rc;

use gloo_events::{EventListener, EventListenerOptions};
use kvs_draw::Selection;
use kvs_draw::stage::menu;
use kvs_player::{Command, Player};
use wasm_bindgen::JsCast;
use web_sys::{Element, EventTarget, HtmlElement};
use yew::prelude::*;

use super::{App, Msg};
use crate::model::keymap::{self, KeyAction};
use crate::ui::document;
use crate::ui::gesture::{InputDevice, is_inside};

const TEXT_FIELDS: &str = "input:not([type=range]), textarea";
/// The parts of a scene that can have the focus, and don't use the arrow keys themselves.
const WITHOUT_ARROW_KEYS: &str = ".root, .scene, .scene-said, .scene-bar button";
/// The same for Space, which presses a button.
const WITHOUT_SPACE: &str = ".root, .scene, .scene-said";
/// The parts that use Page Up and Page Down.
const WITH_PAGE_KEYS: &str = "input, textarea, select, kvs-editor";

pub(super) fn listen_for_shortcuts(ctx: &Context<App>, target: &EventTarget) -> Vec<EventListener> {
    let focused_by = Rc::new(Cell::new(InputDevice::Key));
    let on_pointer = EventListener::new(target, "pointerdown", {
        let focused_by = focused_by.clone();
        move |_| focused_by.set(InputDevice::Pointer)
    });

    let link = ctx.link().clone();
    // Listeners are passive by default, and then can't stop a key such as Space from scrolling the page.
    let options = EventListenerOptions::enable_prevent_default();
    let on_key = EventListener::new_with_options(target, "keydown", options, move |event| {
        let Some(event) = event.dyn_ref::<KeyboardEvent>() else {
            return;
        };
        if event.key() == "Tab" {
            focused_by.set(InputDevice::Key);
        }
        if let Some(button) = link.get_component().and_then(|app| step_button(event, &app)) {
            event.prevent_default();
            event.stop_propagation();
            button.click();
        } else if let Some(action) = shortcut(event, focused_by.get())
            && link.get_component().is_some_and(|app| applies(action, &app))
        {
            event.prevent_default();
            event.stop_propagation();
            link.send_message(Msg::Key(action));
        }
    });
    vec![on_pointer, on_key]
}

/// Returns the button of a scene that a key stands for, unless the focused part has its own use for the key.
fn step_button(event: &KeyboardEvent, app: &App) -> Option<HtmlElement> {
    let target = event.target_dyn_into::<Element>()?;
    if event.alt_key() || event.ctrl_key() || event.meta_key() || event.shift_key() {
        return None;
    }

    // At either end of the scene, a presenter's remote control goes on to the slides.
    let is = |selector| target.matches(selector) == Ok(true);
    let button = match event.key().as_str() {
        "ArrowRight" if is(WITHOUT_ARROW_KEYS) => "[data-testid=scene-next]",
        "ArrowLeft" if is(WITHOUT_ARROW_KEYS) => "[data-testid=scene-previous]",
        " " if is(WITHOUT_SPACE) => "[data-testid=scene-next]:enabled",
        "PageDown" if !is_inside(&target, WITH_PAGE_KEYS) => "[data-testid=scene-next]:enabled",
        "PageUp" if !is_inside(&target, WITH_PAGE_KEYS) => "[data-testid=scene-previous]:enabled",
        _ => return None,
    };

    // A scene with code has several frames, of which only one is shown.
    let frames = [".scene-failure", ".bench-run", ".scene"].into_iter();
    let mut buttons = frames.filter_map(|frame| app.find(&format!("{frame} {button}"))?.dyn_into::<HtmlElement>().ok());
    buttons.find(|button| button.offset_parent().is_some())
}

/// Returns the action of a key press, unless the browser or the focused control needs it.
fn shortcut(event: &KeyboardEvent, focused_by: InputDevice) -> Option<KeyAction> {
    if event.alt_key() || event.default_prevented() {
        return None;
    }
    if event.ctrl_key() || event.meta_key() {
        let is_editing = event
            .target_dyn_into()
            .is_some_and(|target| is_inside(&target, TEXT_FIELDS));
        return keymap::lookup_with_control(&event.key(), event.shift_key()).filter(|_| !is_editing);
    }
    keymap::lookup(&event.key()).filter(|_| is_left_by_focused_control(event, focused_by))
}

fn is_left_by_focused_control(event: &KeyboardEvent, focused_by: InputDevice) -> bool {
    let Some(target) = event.target_dyn_into::<Element>() else {
        return true;
    };

    let key = event.key();
    let needed_by = match focused_by {
        _ if key == "Escape" => return true,
        // A control keeps the focus after a click, but the user isn't thinking of it anymore.
        InputDevice::Pointer => TEXT_FIELDS,
        InputDevice::Key if key == " " => "input, textarea, select, button, summary, [role=button]",
        // A letter on a link or a button was probably typed by mistake, and `c`, for example, crashes a server.
        InputDevice::Key if key.len() == 1 && key.starts_with(char::is_alphabetic) => {
            "input, textarea, select, a, button, summary"
        }
        InputDevice::Key => "input, textarea, select",
    };
    !is_inside(&target, needed_by)
}

/// Whether a shortcut currently applies. If it doesn't, its key is left to the browser.
fn applies(action: KeyAction, app: &App) -> bool {
    match action {
        // The browser needs Escape to close an open menu.
        KeyAction::Escape => app.find("[popover=auto]:popover-open").is_none(),
        KeyAction::FullScreen => app.find(".full-screen").is_some(),
        KeyAction::Heal
        | KeyAction::TogglePlay
        | KeyAction::SelectServer(_)
        | KeyAction::Crash
        | KeyAction::Isolate
        | KeyAction::Wall => true,
        // A scene has no time controls and no drawers.
        _ => !app.player.has_scene(),
    }
}

/// Translates a shortcut into a command for the player. Crashing and isolating need a selected server.
pub(super) fn command_for(action: KeyAction, player: &Player, selection: Selection) -> Option<Command> {
    let server = match selection {
        Selection::Node(node) if player.config().is_server(node) => Some(node),
        _ => None,
    };
    match action {
        KeyAction::ToHorizon => Some(Command::Seek(player.horizon())),
        KeyAction::Faster => Some(Command::SetSpeed(player.speed().faster())),
        KeyAction::Slower => Some(Command::SetSpeed(player.speed().slower())),
        KeyAction::Crash => Some(Command::input(menu::toggle_crash(player, server?))),
        KeyAction::Isolate if player.config().servers > 1 => {
            Some(Command::Inputs(menu::toggle_isolation(player, server?)))
        }
        _ => action.command(),
    }
}

/// Enters or leaves full screen. Returns `None` if the browser doesn't allow it.
pub(super) fn toggle_full_screen() -> Option<()> {
    let document = document().filter(web_sys::Document::fullscreen_enabled)?;
    if document.fullscreen_element().is_some() {
        document.exit_fullscreen();
        return Some(());
    }
    document.document_element()?.request_fullscreen().ok()
}
