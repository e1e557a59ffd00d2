use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_events::EventListener;
use js_sys::Array;
use kvs_lesson::work::{Job, JobReport};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, BlobPropertyBag, ErrorEvent, Event, MessageEvent, Url, WorkerOptions, WorkerType};

use super::{decode, encode};
use crate::model::work::{WorkerJob, WorkerReport};
use crate::ui::fetch::address_of;
use crate::ui::library;

thread_local! {
    static SCRIPT: Result<String, JsValue> = script();
}

/// A web worker. It is terminated when this is dropped.
pub struct Worker {
    worker: web_sys::Worker,
    /// The number of authors' files that it has got.
    files: Rc<Cell<usize>>,
    _listeners: [EventListener; 2],
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.worker.terminate();
    }
}

impl Worker {
    /// Starts a worker, sends it the order once it is ready, and passes its reports to `report`.
    pub fn start(order: WorkerJob, report: impl Fn(WorkerReport) + 'static) -> Result<Self, String> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        let refused = |_| String::from("this browser can't start a background worker");
        let script = SCRIPT.with(Clone::clone).map_err(refused)?;
        let worker = web_sys::Worker::new_with_options(&script, &options).map_err(refused)?;
        // The worker gets the compiled program, so that it neither downloads nor compiles it again.
        worker.post_message(&wasm_bindgen::module()).map_err(refused)?;
        let (report, files) = (Rc::new(report), Rc::new(Cell::new(0)));
        let order = RefCell::new(Some(order));
        let on_message = {
            let (worker, report, files) = (worker.clone(), report.clone(), files.clone());
            move |event: &Event| {
                let Some(event) = event.dyn_ref::<MessageEvent>() else { return };
                match decode(&event.data()) {
                    Some(WorkerReport::Ready) => {
                        if let Some(order) = order.borrow_mut().take()
                            && !send(&worker, &files, &order)
                        {
                            report(WorkerReport::Refused("the background worker doesn't accept the task".into()));
                        }
                    }
                    Some(said) => report(said),
                    None => report(WorkerReport::Refused("the background worker sent an unknown message".into())),
                }
            }
        };
        // An error of the program has a message; a script that can't be loaded gives none.
        let on_error = move |event: &Event| {
            let has_crashed = event.dyn_ref::<ErrorEvent>().is_some_and(|error| !error.message().is_empty());
            let why = if has_crashed { "has crashed" } else { "didn't start" };
            report(WorkerReport::Refused(format!("the background worker {why}")));
        };
        let listeners =
            [EventListener::new(&worker, "message", on_message), EventListener::new(&worker, "error", on_error)];
        Ok(Self { worker, files, _listeners: listeners })
    }

    /// Like [`start`](Self::start), for a job of a lesson.
    pub fn start_lesson(job: Job, report: impl Fn(JobReport) + 'static) -> Result<Self, String> {
        Self::start(WorkerJob::Lesson(job), move |said| match said {
            WorkerReport::Lesson(said) => report(said),
            WorkerReport::Refused(why) => report(JobReport::Refused(why)),
            other => debug_assert!(false, "{other:?} is no report of a lesson"),
        })
    }

    /// Sends another order, which runs after the one before. Returns false if it can't be sent.
    pub fn send(&self, order: &WorkerJob) -> bool {
        send(&self.worker, &self.files, order)
    }
}

/// Sends the authors' files that the worker lacks, and then the order.
fn send(worker: &web_sys::Worker, known_files: &Cell<usize>, order: &WorkerJob) -> bool {
    let post = |job: &WorkerJob| worker.post_message(&encode(job)).is_ok();
    let files = library().files_from(known_files.get());
    known_files.set(known_files.get() + files.len());
    files.into_iter().all(|file| post(&WorkerJob::Lesson(Job::Learn(file.clone())))) && post(order)
}

/// Returns the address of a worker's script. That must have the page's origin, but it can import one from a CDN.
fn script() -> Result<String, JsValue> {
    let address = address_of("worker.js");
    if Url::new(&address)?.origin() == web_sys::window().ok_or(JsValue::NULL)?.location().origin()? {
        return Ok(address);
    }
    let (text, options) = (Array::of1(&format!("import {address:?};").into()), BlobPropertyBag::new());
    options.set_type("text/javascript");
    Url::create_object_url_with_blob(&Blob::new_with_str_sequence_and_options(&text, &options)?)
}
