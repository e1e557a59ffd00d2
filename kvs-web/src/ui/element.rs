//! Mounts the playground in a book's chapter: the same app as on its own page, in a narrow frame.

use std::cell::RefCell;
use std::rc::Rc;

use js_sys::{Function, Reflect};
use wasm_bindgen::prelude::*;
use web_sys::Element;
use yew::{AppHandle, Renderer};

use crate::ui::app::{App, AppLocation, AppProps, Embedding};
use crate::ui::focus::FocusKeeper;

/// An app that is embedded in another page.
pub struct MountedApp {
    /// The handle for sending messages to the app.
    pub app: AppHandle<App>,
    container: Container,
    _focus: FocusKeeper,
}

impl MountedApp {
    /// Renders the app inside `embedding.root`.
    pub fn new(embedding: Embedding) -> Result<Self, JsValue> {
        let container = Container::inside(&embedding.root)?;
        let focus = FocusKeeper::new(&embedding.root);

        let props = AppProps {
            location: AppLocation::Chapter(embedding.into()),
        };
        let app = Renderer::<App>::with_root_and_props(container.element.clone(), props).render();
        Ok(Self {
            app,
            container,
            _focus: focus,
        })
    }

    /// Destroys the app, and removes it from the document.
    pub fn unmount(self) {
        self.app.destroy();
        self.container.remove();
    }
}

/// The element that Yew renders into.
///
/// Yew never removes the listeners that it adds to that element, and they refer to the element, so none of them would
/// ever be freed. A container wraps its `addEventListener` to record them.
struct Container {
    element: Element,
    /// Yew's listeners, each with the type of its events.
    listeners: Rc<RefCell<Vec<(String, Function)>>>,
}

/// The signature of `addEventListener`.
type AddListener = dyn Fn(String, Function, JsValue) -> Result<JsValue, JsValue>;

impl Container {
    fn inside(parent: &Element) -> Result<Self, JsValue> {
        let element = parent.owner_document().ok_or(JsValue::NULL)?.create_element("div")?;
        parent.append_child(&element)?;

        let method = JsValue::from("addEventListener");
        let original: Function = Reflect::get(&element, &method)?.unchecked_into();
        let listeners = Rc::new(RefCell::new(Vec::new()));
        let add_listener = Closure::<AddListener>::new({
            let element = element.clone();
            let listeners = listeners.clone();
            move |event: String, listener: Function, options: JsValue| {
                // Yew listens in the capture phase. The editor's listeners don't, and it removes them itself.
                if Reflect::get(&options, &"capture".into()).is_ok_and(|capture| capture.is_truthy()) {
                    listeners.borrow_mut().push((event.clone(), listener.clone()));
                }
                original.call3(&element, &event.into(), &listener, &options)
            }
        });
        Reflect::set(&element, &method, &add_listener.into_js_value())?;
        Ok(Self { element, listeners })
    }

    fn remove(self) {
        for (event, listener) in self.listeners.take() {
            let removed = self
                .element
                .remove_event_listener_with_callback_and_bool(&event, &listener, true);
            debug_assert!(removed.is_ok(), "a listener can always be removed");
        }
        self.element.remove();
    }
}
