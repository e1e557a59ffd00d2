//! Manages the keyboard focus.
//!
//! When the focused element is removed or disabled, browsers send the user back to the top of the page. A
//! [`FocusKeeper`] prevents that: whenever the focus moves, the keeper records a *trail* of nearby elements to fall
//! back on if the focused element goes away. This module also has helpers for moving the focus explicitly.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use js_sys::{Array, Reflect};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;
use web_sys::{
    Element, Event, FocusOptions, HtmlElement, MouseEvent, MutationObserver, MutationObserverInit,
    ScrollIntoViewOptions, ScrollLogicalPosition, SvgElement,
};
use yew::TargetCast;

/// The containers that take over the focus when a control inside them goes away.
const PANELS: &str = "section, article, main, dialog, [role=group], [popover]";
/// Dialogs, menus and other parts that open over the page. When one closes, the focus returns to where it was.
const OVERLAYS: &str = "dialog, [popover], .popover, .drawer, .bench-drawer";

/// The focused element, followed by its fallbacks in order of preference.
type FocusTrail = Rc<RefCell<Vec<Element>>>;

/// Watches the focus in a part of the page until it is dropped.
pub struct FocusKeeper {
    observer: Option<MutationObserver>,
    _on_change: Closure<dyn Fn()>,
    _on_focus: EventListener,
}

impl FocusKeeper {
    /// Starts to watch the focus inside an element.
    pub fn new(root: &Element) -> Self {
        let trail = FocusTrail::default();
        let on_focus = EventListener::new(root, "focusin", {
            let trail = trail.clone();
            move |event: &Event| {
                if let Some(target) = event.target_dyn_into::<Element>() {
                    let new_trail = trail_from(target, &trail.borrow());
                    *trail.borrow_mut() = new_trail;
                }
            }
        });
        let on_change = Closure::<dyn Fn()>::new({
            let root = root.clone();
            move || restore_focus(&root, &trail)
        });
        let observer = observe_changes(root, &on_change);
        Self {
            observer,
            _on_change: on_change,
            _on_focus: on_focus,
        }
    }
}

impl Drop for FocusKeeper {
    fn drop(&mut self) {
        if let Some(observer) = &self.observer {
            observer.disconnect();
        }
    }
}

/// Calls `on_change` whenever an element inside `root` is added, removed, enabled or disabled.
fn observe_changes(root: &Element, on_change: &Closure<dyn Fn()>) -> Option<MutationObserver> {
    let options = MutationObserverInit::new();
    options.set_child_list(true);
    options.set_subtree(true);
    options.set_attribute_filter(&Array::of1(&"disabled".into()));

    let observer = MutationObserver::new(on_change.as_ref().unchecked_ref()).ok()?;
    observer.observe_with_options(root, &options).ok()?;
    Some(observer)
}

/// Returns `target`, followed by the elements to focus if it goes away. These fallbacks are its enclosing panels,
/// innermost first. If `target` is in an overlay such as a dialog, the panels outside the overlay are replaced by the
/// control that opened the overlay, and that control's own fallbacks.
fn trail_from(target: Element, old_trail: &[Element]) -> Vec<Element> {
    let overlay = target.closest(OVERLAYS).ok().flatten();
    let is_overlay = |element: &Element| Some(element) == overlay.as_ref();
    let opener = match old_trail.iter().position(is_overlay) {
        // The focus was already inside this overlay.
        Some(index) => &old_trail[index + 1..],
        None => old_trail,
    };

    let mut trail = vec![target.clone()];
    for element in std::iter::successors(Some(target), |element| element.parent_element()) {
        if element != trail[0] && element.matches(PANELS).unwrap_or(false) {
            trail.push(element.clone());
        }
        if is_overlay(&element) && !opener.is_empty() {
            trail.extend_from_slice(opener);
            break;
        }
    }
    trail
}

/// If the focused element has been removed or disabled, focuses the first fallback in `trail` that accepts the focus.
/// If none does, for example while a page is loading, the next change to the document triggers another attempt.
fn restore_focus(root: &Element, trail: &FocusTrail) {
    let Some(focused) = trail.borrow().first().cloned() else {
        return;
    };
    if !focused.is_connected() || focused.matches(":disabled").unwrap_or(false) {
        // Focusing an element runs the `focusin` listener, so the trail must not stay borrowed.
        let fallbacks = trail.borrow()[1..].to_vec();
        let is_restored = fallbacks.iter().any(try_focus);
        if !is_restored && let Ok(Some(heading)) = root.query_selector("h1") {
            try_focus(&heading);
        }
    } else if !has_focus(&focused) {
        // The user has moved the focus away, so don't take it back if this element is removed later.
        trail.borrow_mut().clear();
    }
}

/// Focuses an element without scrolling. Returns false if it can't have the focus, because it is hidden, disabled or
/// gone.
fn try_focus(element: &Element) -> bool {
    let element: &HtmlElement = element.unchecked_ref();
    if element.tab_index() < 0 {
        // Headings and panels need a `tabindex` to be focusable. Yew won't remove it, because it ignores attributes
        // that it didn't set.
        let _never_fails = element.set_attribute("tabindex", "-1");
    }
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    element.focus_with_options(&options).is_ok() && has_focus(element)
}

/// Focuses an element. The page scrolls to it only if it is an SVG element.
pub fn focus_on(element: &Element) {
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    // If the element is not focusable, the focus stays where it is.
    let _stays = match element.dyn_ref::<HtmlElement>() {
        Some(element) => element.focus_with_options(&options),
        None => element.dyn_ref::<SvgElement>().map_or(Ok(()), SvgElement::focus),
    };
}

/// Moves the focus from a clicked button to another control of the same run.
pub fn focus_near(click: &MouseEvent, selector: &str) {
    if let Some(button) = click.target_dyn_into::<Element>()
        && let Some(control) = find_near(&button, selector)
    {
        focus_on(&control);
    }
}

/// Finds the first match for `selector` within the same playground as `element`. Other playgrounds on the page are
/// ignored.
pub fn find_near(element: &Element, selector: &str) -> Option<Element> {
    element.closest(".page").ok()??.query_selector(selector).ok()?
}

/// Scrolls to an element if it is out of sight.
pub fn scroll_to(element: &Element, position: ScrollLogicalPosition) {
    let options = ScrollIntoViewOptions::new();
    options.set_block(position);
    element.scroll_into_view_with_scroll_into_view_options(&options);
}

/// Whether an element has the focus in its document or shadow tree.
fn has_focus(element: &Element) -> bool {
    Reflect::get(&element.get_root_node(), &"activeElement".into())
        .is_ok_and(|active| Some(element) == active.dyn_ref())
}
