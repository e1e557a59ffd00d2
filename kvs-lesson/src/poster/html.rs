//! The pieces of a poster's HTML. Its blocks are all `div` elements, because a page's styles leave those alone.

use kvs_draw::markup::{Element, escape};

use crate::emphasis::{InlineStyle, spans};

/// The width of a picture on a phone, or beside another one, in pixels.
pub(super) const NARROW: u32 = 350;
/// The width of a picture that fills a column of text, in pixels.
pub(super) const WIDE: u32 = 720;
/// Both widths, each with the class by which the style sheet shows it.
pub(super) const WIDTHS: [(&str, u32); 2] = [("kvs-narrow", NARROW), ("kvs-wide", WIDE)];

pub(super) fn div(class: &str, content: &str) -> String {
    format!(r#"<div class="{class}">{content}</div>"#)
}

/// Draws something in both widths. The style sheet shows the one that suits the page.
pub(super) fn responsive(draw: &dyn Fn(u32) -> String) -> String {
    WIDTHS.map(|(class, width)| div(class, &draw(width))).concat()
}

/// Converts the inline Markdown of a scene's text.
pub(super) fn text(markdown: &str) -> String {
    let mut html = String::new();
    for (style, content) in spans(markdown) {
        html += &match style {
            InlineStyle::Plain => escape(content),
            InlineStyle::Term => format!("<b>{}</b>", text(content)),
            InlineStyle::Name => format!("<i>{}</i>", escape(content)),
            InlineStyle::Code => format!("<code>{}</code>", escape(content)),
        };
    }
    html
}

/// Prints a picture as an image, without the parts that take clicks and keys.
pub(super) fn image(mut svg: Element) -> String {
    remove_controls(&mut svg.children);
    print_image(svg)
}

/// Like [`image`], but each control stays, with its label in `data-tap`. By that label, `kvs-web/embed/early-taps.js`
/// passes a tap on to the live scene.
pub(super) fn image_for_taps(mut svg: Element) -> String {
    name_controls(&mut svg.children);
    print_image(svg)
}

fn name_controls(elements: &mut [Element]) {
    for element in elements {
        let is_control = attribute(element, "role") == Some("button");
        let label = attribute(element, "aria-label").map(String::from);
        element.attributes.retain(|(name, _)| is_visual(name));
        if is_control && let Some(label) = label {
            element.attributes.push(("data-tap".into(), label));
        }
        name_controls(&mut element.children);
    }
}

fn attribute<'a>(element: &'a Element, wanted: &str) -> Option<&'a str> {
    let (_, value) = element.attributes.iter().find(|(name, _)| name == wanted)?;
    Some(value)
}

fn print_image(mut svg: Element) -> String {
    svg.attributes.retain(|(name, _)| name != "role");

    let mut html = String::new();
    svg.with("role", "img").print(&mut html);
    html
}

fn remove_controls(elements: &mut Vec<Element>) {
    elements.retain(|element| !is_click_target(element));
    for element in elements {
        element.attributes.retain(|(name, _)| is_visual(name));
        remove_controls(&mut element.children);
    }
}

fn is_click_target(element: &Element) -> bool {
    matches!(attribute(element, "class"), Some("reach" | "f-reach" | "f-target"))
}

fn is_visual(attribute: &str) -> bool {
    !matches!(attribute.split('-').next(), Some("aria" | "data" | "role" | "tabindex"))
}
