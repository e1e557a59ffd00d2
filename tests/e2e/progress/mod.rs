//! The book remembers a reader's progress in the browser's storage.

mod answers;
pub(crate) mod holes;
pub(crate) mod storage;

use serde_json::{Value, json};

use crate::harness::element::Element;
use crate::harness::{Page, site};

pub(crate) fn book_address(file: &str) -> String {
    format!("{}book/{file}", site())
}

/// Scrolls to a scene of the open chapter, and waits until it runs.
pub(crate) fn scroll_to_scene<'a>(page: &'a Page, name: &str) -> Element<'a> {
    let scene = page.assign_id(&format!("[src$='/{name}.kvs']"), name);
    // The page holds its place after a reload, until the reader acts.
    page.script("dispatchEvent(new Event('wheel'))");
    scene.wait_until("the scene runs", "element.scrollIntoView(), run !== undefined");
    scene
}

/// Scrolls to a scene, and presses the buttons with these labels.
pub(crate) fn press_buttons<'a>(page: &'a Page, scene: &str, labels: &[&str]) -> Element<'a> {
    let scene = scroll_to_scene(page, scene);
    let buttons = "[...element.shadowRoot.querySelectorAll('button:enabled, [role=button]')]";
    let click = "new MouseEvent('click', { bubbles: true, composed: true })";
    for label in labels {
        let button = format!(
            "{buttons}.find((button) => button.textContent.trim() === {})",
            json!(label)
        );
        scene.wait_until(label, &format!("{button}?.dispatchEvent({click}) !== undefined"));
    }
    scene
}

/// Waits until the answer below a scene is unfolded. Returns the scene's "Solved" badge, or null.
fn badge_once_answered(page: &Page, scene: &str) -> Value {
    let scene = scroll_to_scene(page, scene);
    scene.wait_until("the answer is open", "element.nextElementSibling.open");
    scene.eval("element.dataset.solved")
}

pub(crate) fn local_storage(page: &Page) -> Value {
    page.script("return { ...localStorage }")
}
