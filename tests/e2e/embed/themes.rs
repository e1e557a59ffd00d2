//! The text of a `<kvs-zoo>` element is readable on any page, whatever `color-scheme` that page declares.

use crate::harness::element::{Element, open_test_chapter};
use crate::harness::{WIDE, browse, site};

/// An expression for the WCAG contrast of a text without a box of its own, against the nearest background.
const CONTRAST: &str = "(() => {
    const channels = (color) => color.match(/[\\d.]+/g).map(Number);
    const luminance = (color) => {
        const [red, green, blue] = channels(color).map((value) => (value / 255) ** 2.2);
        return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
    };
    const text = find('.origin');
    let background = 'rgb(255, 255, 255)';
    for (let box = text; box; box = box.parentElement ?? box.parentNode.host) {
        const color = getComputedStyle(box).backgroundColor;
        if (channels(color)[3] === 0) continue;
        background = color;
        break;
    }
    const ratio = luminance(getComputedStyle(text).color) / luminance(background);
    return Math.max(ratio, 1 / ratio);
})()";

fn wait_until_readable(element: &Element<'_>, place: &str) {
    element.wait_until(
        &format!("the text is readable on `{place}`"),
        &format!("{CONTRAST} >= 4.5"),
    );
}

#[test]
fn element_follows_the_colors_of_its_page() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    for (style, theme) in [
        ("background: #222; color: #ddd", "dark"),
        ("background: white; color: #333", "light"),
        ("background: #002b36; color: oklch(0.65 0.02 200)", "dark"),
        ("background: #fdf6e3; color: #657b83; color-scheme: light dark", "light"),
    ] {
        page.style_body(style);

        let has_theme = format!("getComputedStyle(find('.root')).colorScheme === '{theme}'");
        element.wait_until(&format!("the theme is {theme} on `{style}`"), &has_theme);
        wait_until_readable(&element, style);
    }
}

#[test]
fn element_is_readable_on_a_page_of_the_other_theme() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    for (style, theme) in [
        ("background: #444; color: white", "light"),
        ("background: white", "dark"),
    ] {
        page.style_body(style);
        element.set(&format!("{{ theme: '{theme}' }}"));

        assert_eq!(element.eval("getComputedStyle(find('.root')).colorScheme"), theme);
        wait_until_readable(&element, style);
    }
}

#[test]
fn frame_hides_the_page_behind_it_with_the_background_of_its_theme() {
    let page = browse(WIDE);
    for query in ["store=local", "theme=light", "theme=dark"] {
        page.go(&format!("{}embed.html?{query}", site()));
        page.wait_for("kvs-zoo");
        let element = page.assign_id("kvs-zoo", "framed");
        element.wait_until_live();

        let background = page.string("return getComputedStyle(document.documentElement).backgroundColor");
        assert!(background.starts_with("rgb("), "with {query}, it is {background}");
        wait_until_readable(&element, query);
    }
}
