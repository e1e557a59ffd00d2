//! The page of a sharded store shows which keys move when its servers change.

use crate::harness::run::seek_ms;
use crate::harness::scene::open_scene;
use crate::harness::text::{assert_starts_with, fragment_of};
use crate::harness::{LAPTOP, WIDE, browse, open_empty_store};

/// A sentence such as "Shard map 2: 30 of 120 …".
const STATUS: &str = "[data-testid=moves]";
const FOURTH_SERVER: &str = ".server[data-id='3']";

/// Counts the keys that the hash ring marks as moved. Each is drawn as `h0`, a line of length 0.
const COUNT_MOVED_KEYS: &str = "return [...document.querySelectorAll('.own .f-moved')]
    .reduce((sum, dots) => sum + (dots.getAttribute('d') ?? '').split('h0').length - 1, 0)";

#[test]
fn fourth_server_owns_about_a_quarter_of_the_keys_until_it_leaves() {
    let page = open_empty_store(WIDE, "sharded?seed=1&routing=sticky");
    page.click("[data-testid=fill]");
    seek_ms(&page, 12_000);
    assert_eq!(page.text(STATUS), "120 keys, each with one owner.");

    page.click("[data-testid=join-S4]");
    seek_ms(&page, 16_000);
    let status = page.text(STATUS);
    let moved = page.script(COUNT_MOVED_KEYS).as_u64().expect("a number");
    assert_starts_with(&status, &format!("Shard map 2: {moved} "));
    assert!((15..=45).contains(&moved), "{status}");

    page.click(FOURTH_SERVER);
    assert_eq!(page.text("[data-testid=membership]"), "Leave");
    page.click("[data-testid=membership]");
    seek_ms(&page, 20_000);
    assert_starts_with(&page.text(STATUS), &format!("Shard map 3: {moved} of 120"));

    // The address records both changes.
    page.wait_for_fragment("at=20s");
    let address = page.address();
    page.open("replicated");
    page.open(fragment_of(&address));
    assert_starts_with(&page.text(STATUS), "Shard map 3: ");
}

#[test]
fn message_to_a_new_shard_names_the_key_that_moves() {
    let page = browse(LAPTOP);
    page.visit("sharded");

    page.click("[data-testid=add-shard]");

    page.wait_for_text("svg .messages", "pin");
    page.wait_for_text("[data-node=Oslo]", "pin = 1234");
}

/// A hash ring with 20 keys. The task only serves to hand control to the reader.
const RING_SCENE: &str = r#"zoo sharded routing=sticky router=ring
figure ring first
fill 20
settle
task "Add it."
goal Berlin down
crash Berlin"#;

#[test]
fn spare_server_joins_when_it_is_dragged_onto_the_ring() {
    let page = browse(WIDE);
    open_scene(&page, RING_SCENE);

    let [x, y] = page.middle("[data-spare]");
    page.drag(&[[x, y], [x + 30.0, y], [x + 90.0, y]]);

    page.wait_for_text(".own", "keys move");
    page.wait_for("[data-node=Oslo]:not(.outside)");
}
