//! Downloads parts of the playground on demand: the scripts of the code viewer and the editor, and the *attacks*, which
//! are schedules that a reader's store is tested against. These files are served from the program's own directory.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use js_sys::{Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Event, HtmlScriptElement, Node, Response};

#[wasm_bindgen]
extern "C" {
    /// The URL of the script that starts this program.
    #[wasm_bindgen(thread_local_v2, js_namespace = ["import", "meta"], js_name = url)]
    static PROGRAM: String;

    /// Returns the class of a custom element, or undefined.
    #[wasm_bindgen(js_namespace = customElements, js_name = get)]
    fn custom_element(name: &str) -> JsValue;
}

thread_local! {
    /// How many times the script of a `LazyElement` has failed to load.
    static FAILURES: Cell<u32> = const { Cell::new(0) };
    /// The schedules from `attacks.txt`, which a reader's store is tested against. Empty until the download has
    /// succeeded.
    static ATTACKS: RefCell<Rc<[String]>> = RefCell::default();
}

/// The form feed between the schedules in `attacks.txt`.
const ATTACK_TERMINATOR: char = '\x0c';

/// The script of a [`LazyElement`] could not be loaded.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("The code could not be loaded. Check your connection, or reload the page.")]
pub(crate) struct ScriptError;

/// A custom element `<kvs-NAME>` whose script, `NAME.js`, is loaded only when the element is needed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct LazyElement(&'static str);

/// The code viewer. Its script also defines `<kvs-listing>`, and contains the source code of the stores.
pub(crate) const CODE: LazyElement = LazyElement("code");
/// The code editor.
pub(crate) const EDITOR: LazyElement = LazyElement("editor");

/// Returns the URL of a file that ships with this program. For example, if the program is `NAME.js`, then `worker.js`
/// is at `NAME_worker.js`. `NAME` contains a checksum of all these files, so a program never loads a file from another
/// release.
pub(super) fn url_of(part: &str) -> String {
    packed_url_of(part).unwrap_or_else(|| PROGRAM.with(|program| format!("{}_{part}", program.trim_end_matches(".js"))))
}

/// Like [`url_of`], in a page that has all files packed into it: see `package/unpack.js`. `None` in any other page.
pub(super) fn packed_url_of(part: &str) -> Option<String> {
    let urls = Reflect::get(&js_sys::global(), &"kvsZooFiles".into()).ok()?;
    Reflect::get(&urls, &format!("playground_{part}").into())
        .ok()?
        .as_string()
}

/// Tells `embed/release.js` that a download has failed. It offers a reload if the cause is a new release.
pub(super) fn report_missing_file() {
    if let Some(window) = web_sys::window() {
        let sent = Event::new("kvs-zoo:missing-file").and_then(|event| window.dispatch_event(&event));
        debug_assert!(sent.is_ok(), "a new event can always be dispatched");
    }
}

/// Fetches the schedules of the book's scenes that break a store. Returns an empty list if the download fails, and
/// tries again on the next call.
pub(super) async fn attacks() -> Rc<[String]> {
    if ATTACKS.with_borrow(|attacks| attacks.is_empty()) {
        let text = download("attacks.txt").await.unwrap_or_default();
        if text.is_empty() {
            report_missing_file();
        }
        ATTACKS.set(text.split_terminator(ATTACK_TERMINATOR).map(String::from).collect());
    }
    ATTACKS.with_borrow(Rc::clone)
}

async fn download(part: &str) -> Option<String> {
    let request = web_sys::window()?.fetch_with_str(&url_of(part));
    let response: Response = JsFuture::from(request).await.ok()?.dyn_into().ok()?;
    if !response.ok() {
        return None;
    }
    JsFuture::from(response.text().ok()?).await.ok()?.as_string()
}

/// Whether the script of an element has already run.
pub(crate) fn is_defined(LazyElement(name): LazyElement) -> bool {
    !custom_element(&format!("kvs-{name}")).is_undefined()
}

/// Loads the script that defines an element.
pub(crate) async fn define(element: LazyElement) -> Result<(), ScriptError> {
    let loaded = Promise::new(&mut |resolve, reject| {
        let script = add_script(element, &resolve, &reject);
        if script.is_none() {
            // Rejecting a promise doesn't throw.
            let _undefined = reject.call0(&JsValue::NULL);
        }
    });
    if JsFuture::from(loaded).await.is_err() {
        FAILURES.set(FAILURES.get() + 1);
        report_missing_file();
        return Err(ScriptError);
    }
    Ok(())
}

/// Adds a `<script>` for an element to the document, and returns it.
fn add_script(LazyElement(name): LazyElement, on_load: &Function, on_error: &Function) -> Option<Node> {
    // Browsers remember that a module has failed to load, so each retry needs a new URL.
    let query = match FAILURES.get() {
        0 => String::new(),
        failures => format!("?{failures}"),
    };

    let document = super::document()?;
    let script: HtmlScriptElement = document.create_element("script").ok()?.dyn_into().ok()?;
    script.set_src(&url_of(&format!("{name}.js{query}")));
    script.set_type("module");
    script.set_onload(Some(on_load));
    script.set_onerror(Some(on_error));
    document.head()?.append_child(&script).ok()
}
