//! The worker's main loop: executes jobs from the page and reports progress. To cancel a job, the page terminates the
//! worker.

use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use super::{decode, encode};
use crate::model::work::{Checker, Job, Report};
use crate::ui::frame::elapsed_ms;

/// The least time between two progress reports.
pub(super) const REPORT_EVERY_MS: f64 = 100.0;

/// Starts listening for jobs. `embed/worker.js` calls this.
#[wasm_bindgen(skip_typescript)]
pub fn serve(scope: &DedicatedWorkerGlobalScope) {
    let on_order = Closure::<dyn FnMut(MessageEvent)>::new({
        let (scope, mut checker) = (scope.clone(), None);
        move |event: MessageEvent| execute(&scope, &event, &mut checker)
    });
    scope.set_onmessage(Some(on_order.as_ref().unchecked_ref()));
    // Leaks the closure on purpose: it is needed until the worker ends.
    on_order.forget();
    // The page sends no job before it gets this report.
    send_report(scope, &Report::Ready);
}

/// Executes a job.
fn execute(scope: &DedicatedWorkerGlobalScope, event: &MessageEvent, checker: &mut Option<Checker>) {
    let mut told_ms = elapsed_ms();
    let mut report = |report: Report| {
        let now_ms = elapsed_ms();
        let is_on_the_way = matches!(report, Report::Searching(_) | Report::Shrinking { .. });
        if !is_on_the_way || now_ms - told_ms >= REPORT_EVERY_MS {
            told_ms = now_ms;
            send_report(scope, &report);
        }
    };
    match decode::<Job>(&event.data()) {
        Some(job) => job.execute(checker, &mut report),
        None => report(Report::Refused("the background worker doesn't know this task".into())),
    }
}

fn send_report(scope: &DedicatedWorkerGlobalScope, report: &Report) {
    // Fails only if the page is gone, and then the worker ends, too.
    let _gone = scope.post_message(&encode(report));
}
