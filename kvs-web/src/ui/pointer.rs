//! Converts positions in the window to the pixels in which we lay out and draw.
//!
//! The two differ if the surrounding page scales us with `transform` or `zoom`, as slides do. Events and bounding
//! rectangles are then scaled, while styles and sizes such as `clientWidth` are not.

use kvs_draw::stage::Point;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, MouseEvent};

/// Returns the position of the pointer in an element's own pixels, from its top left corner. `None` if the element is
/// hidden.
pub(super) fn position_in(element: &Element, event: &MouseEvent) -> Option<Point> {
    let bounds = element.get_bounding_client_rect();
    if bounds.width() <= 0.0 || bounds.height() <= 0.0 {
        return None;
    }

    // The bounds include borders and scroll bars, which our SVG elements don't have.
    let (width, height) = match element.dyn_ref::<HtmlElement>() {
        Some(element) => (element.offset_width(), element.offset_height()),
        None => (element.client_width(), element.client_height()),
    };
    Some(Point {
        x: (f64::from(event.client_x()) - bounds.left()) * f64::from(width) / bounds.width(),
        y: (f64::from(event.client_y()) - bounds.top()) * f64::from(height) / bounds.height(),
    })
}

/// Like [`position_in`], for the picture in a canvas. A tall one scrolls.
pub(super) fn position_in_picture(canvas: &Element, event: &MouseEvent) -> Option<Point> {
    let mut position = position_in(canvas, event)?;
    position.y += f64::from(canvas.scroll_top());
    Some(position)
}

/// Returns the `left` and `top` that put a native popover at the lower left corner of its button.
pub(super) fn popover_position_below(button: &Element) -> Point {
    // A popover is in the top layer, where it escapes the transforms around it, but not the zoom.
    let zoom = js_sys::Reflect::get(button, &"currentCSSZoom".into()).ok();
    let zoom = zoom.and_then(|zoom| zoom.as_f64()).unwrap_or(1.0);
    let bounds = button.get_bounding_client_rect();
    Point {
        x: bounds.left() / zoom,
        y: bounds.bottom() / zoom,
    }
}
