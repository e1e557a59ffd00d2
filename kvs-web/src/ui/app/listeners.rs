//! Listens for events outside of the app's own elements: keys, resizing, scrolling, the visibility of the tab, and the
//! user's preference for reduced motion.

use gloo_events::EventListener;
use web_sys::EventTarget;
use yew::Context;

use super::keys::listen_for_shortcuts;
use super::{App, AppLocation, Msg};
use crate::ui::document;
use crate::ui::frame::reduced_motion_query;

/// Registers the app's listeners. Dropping a listener removes it.
pub(super) fn listeners(ctx: &Context<App>) -> Vec<EventListener> {
    let Some(window) = web_sys::window() else {
        return Vec::new();
    };

    let mut listeners = vec![forward(ctx, &window, "resize", || Msg::DisplayChanged)];
    if let Some(query) = reduced_motion_query() {
        listeners.push(forward(ctx, &query, "change", || Msg::DisplayChanged));
    }
    if let Some(document) = document() {
        listeners.push(forward(ctx, &document, "visibilitychange", || Msg::VisibilityChanged));
    }

    listeners.extend(match &ctx.props().location {
        // An embedded run only gets the keys that are pressed inside it.
        AppLocation::Chapter(embedding) => listen_for_shortcuts(ctx, &embedding.root),
        AppLocation::Page(_) => listen_for_shortcuts(ctx, &window),
        // The front page has no shortcuts, because it needs the keys for scrolling. It only tracks whether its puzzle
        // is in view.
        AppLocation::Front => vec![forward(ctx, &window, "scroll", || {
            Msg::InSight(is_puzzle_in_sight().unwrap_or(true))
        })],
    });
    listeners
}

/// Sends a message to the app whenever `event` fires on `target`.
fn forward(ctx: &Context<App>, target: &EventTarget, event: &'static str, message: fn() -> Msg) -> EventListener {
    let link = ctx.link().clone();
    EventListener::new(target, event, move |_| link.send_message(message()))
}

/// Whether the front page's puzzle is in the viewport. It is at the top of the page, so only its bottom edge matters.
fn is_puzzle_in_sight() -> Option<bool> {
    let puzzle = document()?.query_selector(".front-puzzle .scene-box").ok()??;
    Some(puzzle.get_bounding_client_rect().bottom() > 0.0)
}
