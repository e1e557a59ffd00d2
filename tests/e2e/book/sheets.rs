//! A browser confirms that the texts of the stages in the book's posters fit, with the real geometry of its fonts.

use serde_json::json;

use crate::harness::book::{chapters, html, open_book};
use crate::harness::{LAPTOP, browse};

/// Puts `sheets` on the page, and returns the texts that are small, leave their panel, or overlap another.
const FIND_FLAWS: &str = "
    const poster = document.body.appendChild(document.createElement('div'));
    poster.className = 'kvs-poster';
    poster.innerHTML = sheets.join('');
    const shared = (a, b, start, size) =>
        Math.min(a[start] + a[size], b[start] + b[size]) - Math.max(a[start], b[start]);
    const boxOf = (element) => element.getBoundingClientRect();
    const flaws = [];
    for (const sheet of poster.children) {
        sheet.style.width = sheet.viewBox.baseVal.width + 'px';
        const texts = [...sheet.querySelectorAll('text')].map((text) => ({ text, box: boxOf(text) }));
        for (const [index, { text, box }] of texts.entries()) {
            const panel = boxOf(text.parentNode.querySelector(':scope > .body') ?? sheet);
            const isInside = shared(box, panel, 'x', 'width') > box.width - 0.5
                && shared(box, panel, 'y', 'height') > box.height - 0.5;
            const overlaps = texts.slice(0, index).some((other) =>
                shared(box, other.box, 'x', 'width') > 0.5 && shared(box, other.box, 'y', 'height') > 1.5);
            const isSmall = parseFloat(getComputedStyle(text).fontSize) < 13;
            if (box.width === 0 || !isInside || overlaps || isSmall) flaws.push(text.textContent);
        }
    }
    return flaws;";

#[test]
fn no_text_of_a_printed_stage_is_small_or_leaves_its_place() {
    let mut sheets = Vec::new();
    for chapter in chapters() {
        for rest in html(&chapter).split(r#"<svg class="cluster"#).skip(1) {
            let (inner, _) = rest.split_once("</svg>").expect("the end of the picture");
            sheets.push(format!(r#"<svg class="cluster{inner}</svg>"#));
        }
    }
    assert!(sheets.len() > 100, "the book has only {} sheets", sheets.len());
    let page = browse(LAPTOP);
    open_book(&page, "five-stores.html");

    let flaws = page.strings(&format!("const sheets = {}; {FIND_FLAWS}", json!(sheets)));

    assert!(flaws.is_empty(), "{flaws:#?}");
}
