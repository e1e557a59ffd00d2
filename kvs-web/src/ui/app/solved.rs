//! Tells the page around a scene who has solved it. `embed/kvs-zoo.js` passes the event on.

use kvs_lesson::playthrough::Success;
use wasm_bindgen::JsValue;
use web_sys::{CustomEvent, Element};
use yew::Context;

use super::App;

const EVENT: &str = "kvs-zoo:solved";

impl App {
    /// Reports on the scene, unless its workbench does.
    pub(super) fn report_scene(&mut self, ctx: &Context<Self>) {
        let report = self.store.guided(|run| match &run.playthrough {
            Some(reading) if !reading.scene().header.has_workbench() => Some(reading.solved_by()),
            _ => None,
        });
        if let Some(solved_by) = report {
            self.report_solved(ctx, solved_by);
        }
    }

    /// Sends the event once for each solution.
    pub(super) fn report_solved(&mut self, ctx: &Context<Self>, solved_by: Option<Success>) {
        if std::mem::replace(&mut self.solved_by, solved_by) != solved_by
            && let (Some(by), Some(embedded)) = (solved_by, ctx.props().embedded())
        {
            let sent = send(by, &embedded.root);
            debug_assert!(sent.is_ok(), "a new event can be sent");
        }
    }
}

fn send(by: Success, root: &Element) -> Result<bool, JsValue> {
    let detail = if by == Success::Reader { "reader" } else { "author" };
    let event = CustomEvent::new(EVENT)?;
    event.init_custom_event_with_can_bubble_and_cancelable_and_detail(EVENT, false, false, &detail.into());
    root.dispatch_event(&event)
}
