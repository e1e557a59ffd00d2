//! Event listeners of the root component outside its own elements: keys, window size, sight, reduced motion.

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{Event, KeyboardEvent};
use yew::Context;

use super::keys::is_free;
use super::{App, Msg, Place};
use crate::model::keymap;
use crate::ui::frame::reduced_motion_query;

pub(super) fn listeners(ctx: &Context<App>) -> Vec<EventListener> {
    let Some(window) = web_sys::window() else { return Vec::new() };
    let link = ctx.link().clone();
    let on_key = move |event: &Event| {
        if let Some(event) = event.dyn_ref::<KeyboardEvent>()
            && is_free(event)
            && let Some(action) = keymap::lookup(&event.key())
            && link.get_component().is_some_and(|app| app.takes(action))
        {
            event.prevent_default();
            event.stop_propagation();
            link.send_message(Msg::Key(action));
        }
    };
    // Not passive: keys that have a function here must not scroll the page.
    let options = gloo_events::EventListenerOptions::enable_prevent_default();
    let (resized, stilled, hidden) = (ctx.link().clone(), ctx.link().clone(), ctx.link().clone());
    let still = reduced_motion_query()
        .map(|query| EventListener::new(&query, "change", move |_| stilled.send_message(Msg::Resized)));
    let sight =
        document().map(|page| EventListener::new(&page, "visibilitychange", move |_| hidden.send_message(Msg::Hidden)));
    let mut listeners = vec![EventListener::new(&window, "resize", move |_| resized.send_message(Msg::Resized))];
    match &ctx.props().place {
        // An embedded run gets only keys that are pressed inside it.
        Place::Chapter(embedded) => {
            listeners.push(EventListener::new_with_options(&embedded.root, "keydown", options, on_key));
        }
        Place::Page(_) => {
            listeners.push(EventListener::new_with_options(&window, "keydown", options, on_key));
        }
        // On the front page, keys scroll the page.
        Place::Front => {
            let link = ctx.link().clone();
            listeners.push(EventListener::new(&window, "scroll", move |_| {
                link.send_message(Msg::InSight(is_dare_in_sight().unwrap_or(true)));
            }));
        }
    }
    listeners.extend(still.into_iter().chain(sight));
    listeners
}

/// Whether the front page's scene reaches into the window. It is at the top of that page.
fn is_dare_in_sight() -> Option<bool> {
    Some(document()?.query_selector(".dare .scene-box").ok()??.get_bounding_client_rect().bottom() > 0.0)
}

fn document() -> Option<web_sys::Document> {
    web_sys::window().and_then(|window| window.document())
}
