//! A button with a menu below it. The browser closes the menu on Escape, and on a click beside it.

use wasm_bindgen::JsCast;
use web_sys::{Element, EventTarget, HtmlElement};
use yew::prelude::*;

/// Returns a button and its menu. `id` names the menu, and `open-ID` the button in tests. A click on a link or a button
/// in the menu closes it.
pub fn menu(id: &'static str, class: &'static str, label: Html, items: Html) -> Html {
    html! { <>
        <button {class} popovertarget={id} data-testid={format!("open-{id}")}
            onclick={|event: MouseEvent| _ = place(&event)}>{ label }</button>
        <div {id} class="menu" popover="auto" onclick={|event: MouseEvent| _ = close_when_chosen(&event)}
            onfocusout={|event: FocusEvent| _ = close_when_left(&event)}>{ items }</div>
    </> }
}

fn closest(target: Option<EventTarget>, selector: &str) -> Option<Element> {
    target?.dyn_into::<Element>().ok()?.closest(selector).ok()?
}

/// Tells the menu's styles where its button is. Not all browsers can anchor one element to another.
fn place(event: &MouseEvent) -> Option<()> {
    let button = closest(event.target(), "button")?;
    let area = button.get_bounding_client_rect();
    // A strict content security policy forbids style attributes.
    let style = button.next_element_sibling()?.unchecked_ref::<HtmlElement>().style();
    style.set_property("--left", &format!("{}px", area.left())).ok()?;
    style.set_property("--top", &format!("{}px", area.bottom())).ok()
}

fn close_when_chosen(event: &MouseEvent) -> Option<()> {
    closest(event.target(), "a, button:not([aria-disabled=true])")?;
    closest(event.target(), "[popover]")?.unchecked_ref::<HtmlElement>().hide_popover().ok()
}

fn close_when_left(event: &FocusEvent) -> Option<()> {
    let (menu, next) = (closest(event.target(), "[popover]")?, closest(event.related_target(), "*")?);
    if menu.contains(Some(&next)) || menu.previous_element_sibling() == Some(next) {
        return None;
    }
    menu.unchecked_ref::<HtmlElement>().hide_popover().ok()
}
