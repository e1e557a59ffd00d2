//! Event handlers for form fields.

use wasm_bindgen::JsCast;
use web_sys::{
    Event, HtmlElement, HtmlInputElement, HtmlSelectElement, HtmlTextAreaElement, InputEvent, KeyboardEvent,
};
use yew::{Callback, FocusEvent, TargetCast, UseStateHandle};

/// Handles `keydown` on a `<select>` whose choice takes effect immediately, by opening its list.
///
/// Otherwise, some browsers would change the value on every key press while the list is closed. A user who steps to an
/// option with the arrow keys would then apply each option along the way.
#[expect(clippy::needless_pass_by_value, reason = "Yew passes events by value")]
pub fn open_list(event: KeyboardEvent) {
    let key = event.key();
    let navigates = key.starts_with("Arrow") || key.starts_with("Page") || matches!(&*key, "Home" | "End");
    let searches = key.chars().count() == 1 && !event.ctrl_key() && !event.meta_key();
    if !navigates && !searches {
        return;
    }

    // The target is a `<select>`, but the cast works because it has the same `showPicker` method as an `<input>`. If
    // the browser lacks that method, the key keeps its default behavior.
    let Some(target) = event.target() else { return };
    let has_opened = target.unchecked_ref::<HtmlInputElement>().show_picker().is_ok();
    if has_opened {
        event.prevent_default();
    }
}

/// Returns the value of the form field that an event comes from.
pub fn field_value(event: &Event) -> String {
    let Some(target) = event.target() else {
        return String::new();
    };
    if let Some(input) = target.dyn_ref::<HtmlInputElement>() {
        return input.value();
    }
    if let Some(select) = target.dyn_ref::<HtmlSelectElement>() {
        return select.value();
    }
    target
        .dyn_ref::<HtmlTextAreaElement>()
        .map(HtmlTextAreaElement::value)
        .unwrap_or_default()
}

/// Returns an `oninput` handler that copies the field's text into `state`.
pub(super) fn bind(state: &UseStateHandle<String>) -> Callback<InputEvent> {
    let state = state.clone();
    Callback::from(move |event: InputEvent| state.set(field_value(&event)))
}

/// Handles `focusin` by selecting a field's text, so that typing replaces the suggestion in it.
#[expect(clippy::needless_pass_by_value, reason = "Yew passes events by value")]
pub(super) fn select_text(event: FocusEvent) {
    if let Some(field) = event.target_dyn_into::<HtmlInputElement>() {
        field.select();
    }
}

/// Handles `keydown` in a group of fields. Enter presses the group's own button, or else the form's main button.
pub(super) fn submit_on_enter(event: &KeyboardEvent) -> Option<()> {
    if event.key() != "Enter" {
        return None;
    }
    let field = event.target_dyn_into::<HtmlInputElement>()?;
    let find = |around, button| field.closest(around).ok()??.query_selector(button).ok()?;
    let button = find(".fields", "button").or_else(|| find(".operations", "button.primary"))?;
    event.prevent_default();
    button.unchecked_ref::<HtmlElement>().click();
    Some(())
}
