//! Invalid and unusual input: links, options, keys, values and schedules.

use serde_json::Value;

use crate::harness::run::seek;
use crate::harness::scene::{open_scene, write_schedule};
use crate::harness::{Page, WIDE, browse, read_empty};

#[test]
fn a_damaged_link_shows_an_error_and_the_default_run() {
    let page = browse(WIDE);
    page.visit("replicated?v=1&seed=5&run=AQIDBA&sum=zzzz");

    let notice = page.text("[data-testid=notice] span");
    assert!(notice.contains("This link is damaged"), "{notice}");
    assert_eq!(page.count(".node.server"), 3);

    page.click("[data-testid=notice] button");
    page.lacks("[data-testid=notice]");
}

fn set_replicas(page: &Page, count: u32) {
    page.script(&format!(
        "const field = document.getElementById('option-replicas'); field.value = '{count}';
         field.dispatchEvent(new Event('change', {{ bubbles: true }})); return true"
    ));
}

#[test]
fn invalid_options_show_an_error_at_the_field() {
    let page = read_empty(WIDE, "replicated");
    page.click("[data-testid=open-options]");

    set_replicas(&page, 9000);
    page.shows(".options .trouble");
    let sentence = page.text(".options .trouble");
    assert!(sentence.contains("must be a number from 1 to 1000"), "{sentence}");
    assert_eq!(page.count(".node.server"), 3);

    set_replicas(&page, 5);
    page.until(
        "five replicas",
        "return document.querySelectorAll('.node.server').length === 5",
    );

    page.choose("#option-values", "lww");
    page.until("the address has it", "return location.hash.includes('values=lww')");
}

/// Returns a script that puts a text into a field. Quotes in the text must be escaped.
fn set_field(id: &str, text: &str) -> String {
    format!(
        "{{ const field = document.querySelector('[data-testid={id}]');
            field.value = \"{text}\"; field.dispatchEvent(new InputEvent('input', {{ bubbles: true }})); }}"
    )
}

#[test]
fn special_characters_in_keys_and_values_are_escaped() {
    let page = read_empty(WIDE, "local");
    for (key, value) in [("", ""), ("🦓", "שלום"), ("<b>", "\\\"&\\\"")] {
        page.script(&format!(
            "{} {} return true",
            set_field("key", key),
            set_field("value", value)
        ));
        page.click("[data-testid=put]");
    }
    seek(&page, 3_000_000);

    let table = page.text("[data-testid=holdings]");
    for shown in ["🦓", "שלום", "<b>", r#""\"&\"""#] {
        assert!(table.contains(shown), "{shown} in {table}");
    }

    let long = "x".repeat(65);
    page.fill("[data-testid=key]", &long);
    page.shows(".operations .trouble");
    let sentence = page.text(".operations .trouble");
    assert!(
        sentence.contains("A key has at most 64 characters, but this one has 65."),
        "{sentence}"
    );
    assert_eq!(
        page.script("return document.querySelector('[data-testid=put]').disabled"),
        Value::Bool(true)
    );
}

#[test]
fn a_schedule_opens_as_a_scene_with_an_address_unless_it_fails() {
    let page = read_empty(WIDE, "replicated");
    write_schedule(&page, "put alpha=a3 -> Berlin expect ok\nget alpha -> Berlin expect a4");
    page.says(
        "[data-testid=scene-mistake]",
        "line 2 of the schedule: expected a4, found a3",
    );
    write_schedule(&page, "put k=x -> Berlin\nfrob");
    page.says(
        "[data-testid=scene-mistake]",
        "line 2 of the schedule: expected a statement",
    );

    open_scene(&page, "title \"My own\"\nput alpha=a5 -> Berlin expect ok");
    page.shows("[data-testid=scene]");
    let address = page.address();
    page.go("about:blank");
    page.go(&address);
    page.says("[data-testid=scene] [data-node=Berlin]", "a5");
    assert_eq!(page.script("return document.title"), "My own – KVS Zoo");
}
