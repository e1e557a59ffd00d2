use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use wasm_bindgen::prelude::*;
use web_sys::{ErrorEvent, Event, MessageEvent, WorkerOptions, WorkerType};

use super::{decode, encode};
use crate::model::work::{Job, Report};
use crate::ui::fetch::address_of;

/// A web worker. It is terminated when this is dropped.
pub struct Worker {
    worker: web_sys::Worker,
    _listeners: [EventListener; 2],
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.worker.terminate();
    }
}

impl Worker {
    /// Starts a worker, sends it the order once it is ready, and passes its reports to `report`.
    pub fn start(order: Job, report: impl Fn(Report) + 'static) -> Result<Self, String> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        let refused = |_| String::from("this browser can't start a background worker");
        let worker = web_sys::Worker::new_with_options(&address_of("worker.js"), &options).map_err(refused)?;
        // The worker gets the compiled program, so that it neither downloads nor compiles it again.
        worker.post_message(&wasm_bindgen::module()).map_err(refused)?;
        let report = Rc::new(report);
        let order = RefCell::new(Some(order));
        let on_message = {
            let (worker, report) = (worker.clone(), report.clone());
            move |event: &Event| {
                let Some(event) = event.dyn_ref::<MessageEvent>() else { return };
                match decode(&event.data()) {
                    Some(Report::Ready) => {
                        if let Some(order) = order.borrow_mut().take()
                            && !send(&worker, &order)
                        {
                            report(Report::Refused("the background worker doesn't accept the task".into()));
                        }
                    }
                    Some(said) => report(said),
                    None => report(Report::Refused("the background worker sent an unknown message".into())),
                }
            }
        };
        // An error of the program has a message; a script that can't be loaded gives none.
        let on_error = move |event: &Event| {
            let has_crashed = event.dyn_ref::<ErrorEvent>().is_some_and(|error| !error.message().is_empty());
            let why = if has_crashed { "has crashed" } else { "didn't start" };
            report(Report::Refused(format!("the background worker {why}")));
        };
        let listeners =
            [EventListener::new(&worker, "message", on_message), EventListener::new(&worker, "error", on_error)];
        Ok(Self { worker, _listeners: listeners })
    }

    /// Sends another order, which runs after the one before. Returns false if it can't be sent.
    pub fn send(&self, order: &Job) -> bool {
        send(&self.worker, order)
    }
}

fn send(worker: &web_sys::Worker, order: &Job) -> bool {
    worker.post_message(&encode(order)).is_ok()
}
