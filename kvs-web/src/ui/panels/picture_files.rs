//! Saves a picture as an SVG or PNG file.

use js_sys::encode_uri_component;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, HtmlImageElement};
use yew::prelude::*;

use super::file::{download, download_from, warn_unless_saved};

/// PNG files are enlarged by this factor, so that they look sharp on high-density screens.
const PNG_SCALE: u32 = 2;

/// Renders a button for each format. `svg` is the text of an SVG file.
pub(super) fn save_picture_buttons(svg: String) -> Html {
    let save_svg = {
        let svg = svg.clone();
        move |_: MouseEvent| download("scene.svg", &svg)
    };
    let save_png = move |_: MouseEvent| {
        let svg = svg.clone();
        spawn_local(async move { warn_unless_saved(save_as_png(&svg).await) });
    };
    html! { <>
        <button data-testid="save-svg" onclick={save_svg}>{ "Save SVG" }</button>
        <button data-testid="save-png" onclick={save_png}>{ "Save PNG" }</button>
    </> }
}

/// Returns the `data:` URL of an SVG file.
pub(super) fn svg_data_url(svg: &str) -> String {
    format!("data:image/svg+xml,{}", encode_uri_component(svg))
}

/// Rasterizes an SVG picture on an offscreen canvas, and downloads the result.
async fn save_as_png(svg: &str) -> Result<(), JsValue> {
    let image = HtmlImageElement::new()?;
    image.set_src(&svg_data_url(svg));
    JsFuture::from(image.decode()).await?;

    let width = image.natural_width() * PNG_SCALE;
    let height = image.natural_height() * PNG_SCALE;
    let document = image.owner_document().ok_or(JsValue::NULL)?;
    let canvas: HtmlCanvasElement = document.create_element("canvas")?.unchecked_into();
    canvas.set_width(width);
    canvas.set_height(height);

    let context: CanvasRenderingContext2d = canvas.get_context("2d")?.ok_or(JsValue::NULL)?.unchecked_into();
    context.draw_image_with_html_image_element_and_dw_and_dh(&image, 0.0, 0.0, width.into(), height.into())?;
    download_from("scene.png", &canvas.to_data_url()?)
}
