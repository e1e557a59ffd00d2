//! Reports a panic as an uncaught error. The program can't do anything afterward, so `embed/crash.js` tells the user.

use js_sys::{Error, Function, Reflect};
use wasm_bindgen::{JsCast, JsValue};

/// The name of the error. `embed/crash.js` uses it to tell panics from other errors.
const NAME: &str = "KvsZooPanic";

/// Reports all panics from now on.
pub(super) fn report_panics() {
    // Yew would overwrite a hook that was installed with `std::panic::set_hook`.
    yew::set_custom_panic_hook(Box::new(|panic| {
        let error = Error::new(&panic.to_string());
        error.set_name(NAME);

        let report = Reflect::get(&js_sys::global(), &"reportError".into()).and_then(JsCast::dyn_into::<Function>);
        let is_reported = report
            .and_then(|report| report.call1(&JsValue::UNDEFINED, &error))
            .is_ok();
        if !is_reported {
            // Node.js has no `reportError`.
            web_sys::console::error_1(&error);
        }
    }));
}
