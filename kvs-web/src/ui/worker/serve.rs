//! The worker's main loop: executes jobs from the page and reports progress. To cancel a job, the page terminates the
//! worker.

use kvs_lesson::work::JobReport;
use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use super::{decode, encode};
use crate::model::work::{IncrementalChecker, WorkerJob, WorkerReport};
use crate::ui::frame::elapsed_ms;
use crate::ui::library;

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
    send_report(scope, &WorkerReport::Ready);
}

/// Executes a job.
fn execute(scope: &DedicatedWorkerGlobalScope, event: &MessageEvent, checker: &mut Option<IncrementalChecker>) {
    let mut told_ms = elapsed_ms();
    let mut report = |report: WorkerReport| {
        let now_ms = elapsed_ms();
        let is_on_the_way =
            matches!(report, WorkerReport::Lesson(JobReport::Searching(_) | JobReport::Shrinking { .. }));
        if !is_on_the_way || now_ms - told_ms >= REPORT_EVERY_MS {
            told_ms = now_ms;
            send_report(scope, &report);
        }
    };
    match decode::<WorkerJob>(&event.data()) {
        Some(job) => job.execute(library(), checker, &mut report),
        None => report(WorkerReport::Refused("the background worker doesn't know this task".into())),
    }
}

fn send_report(scope: &DedicatedWorkerGlobalScope, report: &WorkerReport) {
    // Fails only if the page is gone, and then the worker ends, too.
    let _gone = scope.post_message(&encode(report));
}
