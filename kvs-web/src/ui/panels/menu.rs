//! A button with a drop-down menu.
//!
//! The menu is a native popover, so the browser closes it on Escape and on a click outside. The event handlers in this
//! module also close it when an item is chosen or the focus leaves. They return an `Option` only so that they can use
//! `?`.

use wasm_bindgen::JsCast;
use web_sys::{Element, EventTarget, HtmlElement};
use yew::prelude::*;

use crate::ui::pointer::popover_position_below;

/// Renders a button and its menu. `id` is the menu's element ID, and the button gets the test ID `open-{id}`.
pub fn menu(id: impl Into<AttrValue>, class: &'static str, label: Html, items: Html) -> Html {
    let id = id.into();
    let on_open = |event: MouseEvent| _ = position_menu(&event);
    let onclick = |event: MouseEvent| _ = close_when_chosen(&event);
    let onfocusout = |event: FocusEvent| _ = close_when_left(&event);
    html! { <>
        <button {class} popovertarget={id.clone()} data-testid={format!("open-{id}")} onclick={on_open}>
            { label }
        </button>
        <div {id} class="menu" popover="auto" {onclick} {onfocusout}>{ items }</div>
    </> }
}

/// Tells the menu's CSS where its button is, through the custom properties `--left` and `--top`. This replaces CSS
/// anchor positioning, which not all browsers support.
fn position_menu(event: &MouseEvent) -> Option<()> {
    let button = closest(event.target(), "button")?;
    let corner = popover_position_below(&button);
    // Use the DOM API, because a strict content security policy forbids `style` attributes.
    let style = button.next_element_sibling()?.unchecked_ref::<HtmlElement>().style();
    style.set_property("--left", &format!("{}px", corner.x)).ok()?;
    style.set_property("--top", &format!("{}px", corner.y)).ok()
}

fn close_when_chosen(event: &MouseEvent) -> Option<()> {
    // Only a click on a link or an enabled button chooses an item.
    closest(event.target(), "a, button:not([aria-disabled=true])")?;
    closest(event.target(), "[popover]")?
        .unchecked_ref::<HtmlElement>()
        .hide_popover()
        .ok()
}

fn close_when_left(event: &FocusEvent) -> Option<()> {
    let menu = closest(event.target(), "[popover]")?;
    let focused = closest(event.related_target(), "*")?;
    let button = menu.previous_element_sibling();
    if menu.contains(Some(&focused)) || button == Some(focused) {
        return None;
    }
    menu.unchecked_ref::<HtmlElement>().hide_popover().ok()
}

fn closest(target: Option<EventTarget>, selector: &str) -> Option<Element> {
    target?.dyn_into::<Element>().ok()?.closest(selector).ok()?
}
