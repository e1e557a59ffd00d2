//! The main thread's handle to a web worker.
//!
//! A worker starts in three steps: the main thread posts the compiled program, the worker instantiates it and reports
//! that it is ready, and the main thread sends the first job.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_events::EventListener;
use js_sys::Array;
use kvs_lesson::work::{Job, JobReport};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, BlobPropertyBag, ErrorEvent, Event, MessageEvent, Url, WorkerOptions, WorkerType};
use yew::Callback;

use super::{WorkerError, decode, encode};
use crate::model::work::{WorkerJob, WorkerReport};
use crate::ui::fetch::{packed_url_of, report_missing_file, url_of};
use crate::ui::library;

thread_local! {
    static SCRIPT_URL: Result<String, JsValue> = script_url();
}

/// A web worker. It is terminated when this is dropped.
pub struct Worker {
    sender: Rc<JobSender>,
    on_report: Rc<RefCell<Callback<WorkerReport>>>,
    _listeners: [EventListener; 2],
}

impl Worker {
    /// Starts a worker, and sends it `job` once it is ready. `on_report` gets its reports, and any later errors.
    pub fn start(job: WorkerJob, on_report: impl Fn(WorkerReport) + 'static) -> Result<Self, WorkerError> {
        let worker = spawn().map_err(|_| WorkerError::Unsupported)?;
        let sender = Rc::new(JobSender {
            worker,
            files_sent: Cell::new(0),
        });
        let callback = Rc::new(RefCell::new(Callback::from(on_report)));
        let on_report = {
            let callback = callback.clone();
            move |report| {
                // The callback may replace itself.
                let current = callback.borrow().clone();
                current.emit(report);
            }
        };

        let on_message = EventListener::new(&sender.worker, "message", {
            let sender = sender.clone();
            let on_report = on_report.clone();
            let mut first_job = Some(job);
            move |event: &Event| {
                let Some(event) = event.dyn_ref::<MessageEvent>() else {
                    return;
                };
                match decode(&event.data()) {
                    Some(WorkerReport::Ready) => {
                        let Some(job) = first_job.take() else { return };
                        if let Err(error) = sender.send(&job) {
                            on_report(error.into());
                        }
                    }
                    Some(report) => on_report(report),
                    None => on_report(WorkerError::InvalidReport.into()),
                }
            }
        });
        let on_error = EventListener::new(&sender.worker, "error", move |event: &Event| {
            // The event has a message if the program threw an error, but not if the script failed to load.
            let has_message = event
                .dyn_ref::<ErrorEvent>()
                .is_some_and(|error| !error.message().is_empty());
            let error = if has_message {
                WorkerError::Crashed
            } else {
                report_missing_file();
                WorkerError::LoadFailed
            };
            on_report(error.into());
        });
        Ok(Self {
            sender,
            on_report: callback,
            _listeners: [on_message, on_error],
        })
    }

    /// Like [`start`](Self::start), for the jobs and reports that `kvs_lesson` defines.
    pub fn start_lesson(job: Job, on_report: impl Fn(JobReport) + 'static) -> Result<Self, WorkerError> {
        Self::start(WorkerJob::Lesson(job), for_lesson(on_report))
    }

    /// Gives a job to a worker that has finished all others. From now on, its reports go to `on_report`.
    pub(super) fn take_over(self, job: Job, on_report: impl Fn(JobReport) + 'static) -> Result<Self, WorkerError> {
        self.on_report.replace(for_lesson(on_report).into());
        self.sender.send(&WorkerJob::Lesson(job))?;
        Ok(self)
    }

    /// Sends another job, which runs after the previous one. Returns false if it can't be sent.
    pub fn send(&self, job: &WorkerJob) -> bool {
        self.sender.send(job).is_ok()
    }
}

fn for_lesson(on_report: impl Fn(JobReport)) -> impl Fn(WorkerReport) {
    move |report| match report {
        WorkerReport::Lesson(report) => on_report(report),
        WorkerReport::Refused(reason) => on_report(JobReport::Refused(reason)),
        other => debug_assert!(false, "{other:?} is not a report of a lesson"),
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.sender.worker.terminate();
    }
}

/// Sends jobs to a worker, and keeps the worker's library in sync with the main thread's.
struct JobSender {
    worker: web_sys::Worker,
    /// How many of the library's files the worker already has.
    files_sent: Cell<usize>,
}

impl JobSender {
    fn send(&self, job: &WorkerJob) -> Result<(), WorkerError> {
        // The job may refer to a store whose file was loaded at run time, so send any new files first.
        let new_files = library().files_from(self.files_sent.get());
        self.files_sent.set(self.files_sent.get() + new_files.len());
        for file in new_files {
            self.post(&WorkerJob::Lesson(Job::LoadFile(file.clone())))?;
        }
        self.post(job)
    }

    fn post(&self, job: &WorkerJob) -> Result<(), WorkerError> {
        self.worker
            .post_message(&encode(job))
            .map_err(|_| WorkerError::SendFailed)
    }
}

fn spawn() -> Result<web_sys::Worker, JsValue> {
    let worker = if let Some(url) = packed_url_of("worker.js") {
        // A page that is opened from a file can't start a module as a worker, so the packed script is a classic one.
        web_sys::Worker::new(&url)?
    } else {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        web_sys::Worker::new_with_options(&SCRIPT_URL.with(Clone::clone)?, &options)?
    };

    // The worker gets the compiled program, so that it neither downloads nor compiles it again.
    worker.post_message(&wasm_bindgen::module())?;
    Ok(worker)
}

fn script_url() -> Result<String, JsValue> {
    let url = url_of("worker.js");
    let page_origin = web_sys::window().ok_or(JsValue::NULL)?.location().origin()?;
    if Url::new(&url)?.origin() == page_origin {
        return Ok(url);
    }

    // A worker's script must have the page's origin. To load ours from a CDN, create a local script that imports it.
    let source = Array::of1(&format!("import {url:?};").into());
    let options = BlobPropertyBag::new();
    options.set_type("text/javascript");
    let blob = Blob::new_with_str_sequence_and_options(&source, &options)?;
    Url::create_object_url_with_blob(&blob)
}
