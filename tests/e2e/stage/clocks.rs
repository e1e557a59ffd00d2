//! In a scene that shows clocks, the reader can set them.

use serde_json::json;

use crate::harness::run::cut_links;
use crate::harness::scene::open_scene;
use crate::harness::{WIDE, browse};

/// The task only serves to hand control to the reader.
const TASK_WITH_CLOCKS: &str = r#"zoo replicated
show clocks
task "Turn it."
goal Berlin down
crash Berlin"#;

#[test]
fn clock_is_set_back_by_dragging_or_clicking_its_hand() {
    let tokyos_clock = "[data-clock='1']";
    let page = browse(WIDE);
    open_scene(&page, TASK_WITH_CLOCKS);

    // A quarter turn counterclockwise. A full turn is four seconds.
    let [x, y] = page.middle(tokyos_clock);
    page.drag(&[[x, y - 8.0], [x - 30.0, y - 30.0], [x - 50.0, y]]);
    page.wait_for_text("[data-node=Tokyo]", "1 s slow");
    assert_eq!(cut_links(&page), json!([]), "the drag must not draw a wall");

    page.click(tokyos_clock);
    page.wait_for_text("[data-node=Tokyo]", "1.5 s slow");
}
