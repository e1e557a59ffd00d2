//! Reports a panic as an uncaught error. The program can't do anything afterwards, so `embed/crash.js` tells the user.

use js_sys::{Error, Function, Reflect};
use wasm_bindgen::{JsCast, JsValue};

/// The name of the error. `embed/crash.js` recognises it.
const NAME: &str = "KvsZooPanic";

/// Reports all panics from now on.
pub(super) fn report_panics() {
    // Yew replaces a hook that it doesn't know.
    yew::set_custom_panic_hook(Box::new(|panic| {
        let error = Error::new(&panic.to_string());
        error.set_name(NAME);
        let report = Reflect::get(&js_sys::global(), &"reportError".into()).and_then(JsCast::dyn_into::<Function>);
        let is_reported = report.and_then(|report| report.call1(&JsValue::UNDEFINED, &error)).is_ok();
        if !is_reported {
            // Node.js has no `reportError`.
            web_sys::console::error_1(&error);
        }
    }));
}
