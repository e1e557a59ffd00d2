//! Mounts the playground in a book's chapter: the same app as on its own page, in a narrow frame.

use web_sys::Element;
use yew::{AppHandle, Renderer};

use crate::ui::app::{App, AppLocation, AppProps, Embedding};
use crate::ui::focus::FocusKeeper;

/// An app that is embedded in another page.
pub struct MountedApp {
    /// The handle for sending messages to the app.
    pub app: AppHandle<App>,
    container: Element,
    _focus: FocusKeeper,
}

impl MountedApp {
    /// Renders the app inside `embedding.root`.
    pub fn new(embedding: Embedding) -> Self {
        // Yew never releases the element that it renders into, which would keep that element's ancestors alive, too.
        // So the app gets a container of its own, which `unmount` detaches.
        let container = append_div(&embedding.root).unwrap_or_else(|| embedding.root.clone());
        let focus = FocusKeeper::new(&container);

        let props = AppProps {
            location: AppLocation::Chapter(embedding.into()),
        };
        let app = Renderer::<App>::with_root_and_props(container.clone(), props).render();
        Self {
            app,
            container,
            _focus: focus,
        }
    }

    /// Destroys the app, and removes it from the document.
    pub fn unmount(self) {
        self.app.destroy();
        self.container.remove();
    }
}

fn append_div(parent: &Element) -> Option<Element> {
    let div = parent.owner_document()?.create_element("div").ok()?;
    parent.append_child(&div).ok()?;
    Some(div)
}
