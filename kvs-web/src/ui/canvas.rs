//! An element whose contents the painter owns. Yew never changes them.

use kvs_draw::markup::Element;
use wasm_bindgen::JsValue;
use web_sys::Element as Node;
use yew::NodeRef;

use super::painter::Painter;

/// An element that shows a picture of its own size.
#[derive(Default)]
pub(crate) struct Canvas {
    /// The element. It may be missing, hidden, or replaced by another one.
    pub(crate) node: NodeRef,
    painter: Option<(Node, Painter)>,
    /// The picture that is drawn, but not shown yet.
    next: Option<Element>,
}

impl Canvas {
    /// Paints what `draw` returns for the element's width and height, in pixels. Does nothing while it isn't shown.
    pub(crate) fn paint(&mut self, draw: impl FnOnce(f64, f64) -> Element) -> Result<(), JsValue> {
        self.prepare(draw);
        self.show()
    }

    /// Does the first half of [`paint`](Self::paint), which changes nothing in the document.
    pub(crate) fn prepare(&mut self, draw: impl FnOnce(f64, f64) -> Element) {
        self.next = self.size().map(|(width, height)| draw(width, height));
    }

    /// Returns the element's width and height in pixels. None while it isn't shown.
    pub(crate) fn size(&self) -> Option<(f64, f64)> {
        let node = self.node.cast::<Node>().filter(|node| node.client_width() > 0)?;
        Some((node.client_width().into(), node.client_height().into()))
    }

    /// Shows the prepared picture, if there is one.
    pub(crate) fn show(&mut self) -> Result<(), JsValue> {
        let Some((picture, node)) = self.next.take().zip(self.node.cast::<Node>()) else { return Ok(()) };
        self.painter.take_if(|(painted, _)| *painted != node);
        self.painter.get_or_insert_with(|| (node.clone(), Painter::new(node))).1.paint(picture)
    }
}
