//! Keeps the keyboard focus near its place if the focused element vanishes or is disabled. By default, browsers move it
//! to the top of the page.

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

/// How something in the picture was activated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputDevice {
    /// With a pointer.
    Pointer,
    /// With a key. The focus then moves to the popover.
    Key,
}

impl InputDevice {
    /// Returns how a button was pressed. A click without a pointer has no count of clicks.
    pub fn of(click: &MouseEvent) -> Self {
        if click.detail() == 0 { Self::Key } else { Self::Pointer }
    }
}

/// If a control vanishes, the nearest of these around it gets the focus.
const PANELS: &str = "section, article, main, dialog, [role=group], [popover]";
/// Dialogs, menus and other parts that open over the page. When one closes, the focus returns to where it was.
const OVERLAYS: &str = "dialog, [popover], .popover, .drawer, .bench-drawer";

/// The focused element, and the elements that may take the focus after it, best first.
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
        let focused = trail.clone();
        let on_focus = EventListener::new(root, "focusin", move |event: &Event| {
            if let Some(target) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) {
                let trail = trail_from(target, &focused.borrow());
                *focused.borrow_mut() = trail;
            }
        });
        let on_change = Closure::<dyn Fn()>::new({
            let root = root.clone();
            move || keep(&root, &trail)
        });
        let options = MutationObserverInit::new();
        options.set_child_list(true);
        options.set_subtree(true);
        options.set_attribute_filter(&Array::of1(&"disabled".into()));
        let observer = MutationObserver::new(on_change.as_ref().unchecked_ref()).ok();
        let observer = observer.filter(|observer| observer.observe_with_options(root, &options).is_ok());
        Self { observer, _on_change: on_change, _on_focus: on_focus }
    }
}

impl Drop for FocusKeeper {
    fn drop(&mut self) {
        if let Some(observer) = &self.observer {
            observer.disconnect();
        }
    }
}

/// Returns the trail from a newly focused element: the panels around it, or up to an overlay and then the trail from
/// before it was opened.
fn trail_from(target: Element, before: &[Element]) -> Vec<Element> {
    let overlay = target.closest(OVERLAYS).ok().flatten();
    let is_overlay = |element: &Element| Some(element) == overlay.as_ref();
    let opener = match before.iter().position(is_overlay) {
        Some(index) => &before[index + 1..],
        None => before,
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

/// Called after changes of the document. If nothing takes the focus yet, because a page is loading, the next change
/// tries again.
fn keep(root: &Element, trail: &FocusTrail) {
    let Some(focused) = trail.borrow().first().cloned() else { return };
    if !focused.is_connected() || focused.matches(":disabled").unwrap_or(false) {
        let others = trail.borrow()[1..].to_vec();
        let heading = || root.query_selector("h1").ok()?;
        let _is_kept = others.iter().any(takes_focus) || heading().is_some_and(|heading| takes_focus(&heading));
    } else if !has_focus(&focused) {
        // The user has left it, so nothing is lost when it vanishes later.
        trail.borrow_mut().clear();
    }
}

/// Focuses an element without scrolling. Returns false if it can't have the focus, because it is hidden, disabled or
/// gone.
fn takes_focus(element: &Element) -> bool {
    let element: &HtmlElement = element.unchecked_ref();
    if element.tab_index() < 0 {
        // Headings and panels can have the focus only with this attribute, which Yew doesn't know and therefore keeps.
        let _never_fails = element.set_attribute("tabindex", "-1");
    }
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    element.focus_with_options(&options).is_ok() && has_focus(element)
}

/// Focuses an element. Outside of the picture, the page doesn't scroll to it.
pub fn focus_on(element: &Element) {
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    // An element that can't have the focus leaves it unchanged.
    let _stays = match element.dyn_ref::<HtmlElement>() {
        Some(element) => element.focus_with_options(&options),
        None => element.dyn_ref::<SvgElement>().map_or(Ok(()), SvgElement::focus),
    };
}

/// Moves the focus from a clicked button to another control of the same run.
pub fn focus_near(click: &MouseEvent, selector: &str) {
    let button = click.target().and_then(|target| target.dyn_into::<Element>().ok());
    if let Some(control) = button.and_then(|button| near(&button, selector)) {
        focus_on(&control);
    }
}

/// Finds an element of the same run. The page may contain several runs.
pub fn near(element: &Element, selector: &str) -> Option<Element> {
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
