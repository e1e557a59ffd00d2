//! Connects a [`Painter`] to a Yew component. The component renders an empty element, and the painter fills it.

use kvs_draw::markup::Element;
use wasm_bindgen::JsValue;
use web_sys::Element as Node;
use yew::NodeRef;

use super::painter::Painter;

/// An element that shows an SVG picture, which is drawn to fit the element's size.
#[derive(Default)]
pub(crate) struct DomCanvas {
    /// The element. Any render may remove, hide or replace it.
    pub(crate) node: NodeRef,
    painter: Option<Painter>,
    /// The picture that `prepare` has drawn, and that `show` will put into the document.
    next: Option<Element>,
}

impl DomCanvas {
    /// Calls `draw` with the element's width and height in pixels, and shows the resulting picture. Does nothing if the
    /// element is hidden.
    pub(crate) fn paint(&mut self, draw: impl FnOnce(f64, f64) -> Element) -> Result<(), JsValue> {
        self.prepare(draw);
        self.show()
    }

    /// Shows a picture that has been drawn for the element's [`size`](Self::size).
    pub(crate) fn paint_picture(&mut self, picture: Element) -> Result<(), JsValue> {
        self.next = Some(picture);
        self.show()
    }

    /// Replaces some layers of the picture that is shown, and keeps all others.
    pub(crate) fn paint_layers(&mut self, layers: impl IntoIterator<Item = Element>) -> Result<(), JsValue> {
        let Some(painter) = &mut self.painter else {
            return Ok(());
        };
        layers.into_iter().try_for_each(|layer| painter.paint_layer(layer))
    }

    /// Draws the next picture without touching the document. [`show`](Self::show) then displays it.
    pub(crate) fn prepare(&mut self, draw: impl FnOnce(f64, f64) -> Element) {
        self.next = self.size().map(|(width, height)| draw(width, height));
    }

    /// Returns the element's width and height in pixels, or `None` if it is missing or hidden.
    pub(crate) fn size(&self) -> Option<(f64, f64)> {
        let node = self.node.cast::<Node>().filter(|node| node.client_width() > 0)?;
        Some((node.client_width().into(), node.client_height().into()))
    }

    /// Shows the prepared picture, if there is one.
    pub(crate) fn show(&mut self) -> Result<(), JsValue> {
        let Some(picture) = self.next.take() else { return Ok(()) };
        let Some(node) = self.node.cast::<Node>() else {
            return Ok(());
        };

        // If Yew has replaced the element, the old picture is gone, so start over.
        self.painter.take_if(|painter| *painter.root() != node);
        self.painter.get_or_insert_with(|| Painter::new(node)).paint(picture)
    }
}
