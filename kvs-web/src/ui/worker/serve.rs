//! The code that runs inside a worker: it executes jobs from the main thread, and reports their progress. A job can't
//! be interrupted, so the main thread cancels it by terminating the worker.

use kvs_lesson::work::JobReport;
use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use super::{REPORT_EVERY_MS, WorkerError, decode, encode};
use crate::model::work::{IncrementalChecker, WorkerJob, WorkerReport};
use crate::ui::frame::elapsed_ms;
use crate::ui::library;

/// Starts listening for jobs. `embed/worker.js` calls this.
#[wasm_bindgen(skip_typescript)]
pub fn serve(scope: &DedicatedWorkerGlobalScope) {
    let on_job = Closure::<dyn FnMut(MessageEvent)>::new({
        let scope = scope.clone();
        // The checker is kept between jobs, so that it only has to process the new part of a growing run.
        let mut checker = None;
        move |event: MessageEvent| execute(&scope, &event, &mut checker)
    });
    scope.set_onmessage(Some(on_job.as_ref().unchecked_ref()));
    // Leaks the closure on purpose: it is needed until the worker ends.
    on_job.forget();

    // The main thread sends no job before it gets this report.
    send_report(scope, &WorkerReport::Ready);
}

/// Executes the job in a message. Progress reports are throttled, and all other reports are sent at once.
fn execute(scope: &DedicatedWorkerGlobalScope, event: &MessageEvent, checker: &mut Option<IncrementalChecker>) {
    let mut last_report_ms = elapsed_ms();
    let mut report = |report: WorkerReport| {
        let now_ms = elapsed_ms();
        let is_progress = matches!(
            report,
            WorkerReport::Lesson(JobReport::Searching(_) | JobReport::Shrinking { .. })
        );
        if !is_progress || now_ms - last_report_ms >= REPORT_EVERY_MS {
            last_report_ms = now_ms;
            send_report(scope, &report);
        }
    };

    match decode::<WorkerJob>(&event.data()) {
        Some(job) => job.execute(library(), checker, &mut report),
        None => report(WorkerError::InvalidJob.into()),
    }
}

fn send_report(scope: &DedicatedWorkerGlobalScope, report: &WorkerReport) {
    // Fails only if the page is gone, and then the worker ends, too.
    let _gone = scope.post_message(&encode(report));
}
