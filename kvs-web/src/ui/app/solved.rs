//! The methods with which the [`App`] notifies the embedding page that a scene has been solved.
//!
//! The app dispatches a DOM event on its root element, and `embed/kvs-zoo.js` forwards it. The event's `detail` says
//! whether the reader found the solution, or asked to see the author's.

use kvs_lesson::playthrough::Success;
use wasm_bindgen::JsValue;
use web_sys::{CustomEvent, Element};
use yew::Context;

use super::App;

const EVENT: &str = "kvs-zoo:solved";

impl App {
    /// Notifies the page if the scene has just been solved. A scene with a workbench is skipped, since the workbench
    /// sends [`Msg::Solved`](super::Msg::Solved) itself.
    pub(super) fn report_if_solved(&mut self, ctx: &Context<Self>) {
        let should_report = self.player.guided(|run| {
            run.playthrough
                .as_ref()
                .is_some_and(|playthrough| !playthrough.scene().header.has_workbench())
        });
        if should_report {
            let solved_by = self.player.guided(|run| run.playthrough.as_ref()?.solved_by());
            self.report_solved(ctx, solved_by);
        }
    }

    /// Dispatches the `kvs-zoo:solved` event to the embedding page, if the scene is solved and `solved_by` has changed
    /// since the last call.
    pub(super) fn report_solved(&mut self, ctx: &Context<Self>, solved_by: Option<Success>) {
        if self.solved_by == solved_by {
            return;
        }
        self.solved_by = solved_by;

        if let Some(solver) = solved_by
            && let Some(embedding) = ctx.props().embedding()
        {
            let sent = dispatch_event(solver, &embedding.root);
            debug_assert!(sent.is_ok(), "a new event can be sent");
        }
    }
}

/// Returns the string that tells scripts and style sheets who solved a scene.
pub(super) fn solver_name(solver: Success) -> &'static str {
    match solver {
        Success::Reader => "reader",
        Success::Author => "author",
    }
}

fn dispatch_event(solver: Success, root: &Element) -> Result<bool, JsValue> {
    let detail = solver_name(solver);
    let event = CustomEvent::new(EVENT)?;
    event.init_custom_event_with_can_bubble_and_cancelable_and_detail(EVENT, false, false, &detail.into());
    root.dispatch_event(&event)
}
