//! Tests in a real browser: each store makes the same run as natively, and the page renders and takes clicks.
#![cfg(target_arch = "wasm32")]
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

#[path = "support/recordings.rs"]
mod recordings;

use std::time::Duration;

use kvs_core::catalog;
use kvs_draw::command::{Command, Speed};
use kvs_draw::markup;
use kvs_draw::player::Player;
use kvs_draw::stage::{Interaction, Stage, StageOptions};
use kvs_lesson::library::Library;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::{Input, Links, Recording};
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;
use kvs_web::model::zoo::PRESETS;
use kvs_web::ui::app::{App, AppLocation, AppProps, PageVisit};
use kvs_web::ui::painter::Painter;
use wasm_bindgen_test::{wasm_bindgen_test, wasm_bindgen_test_configure};
use web_sys::{Document, Element, MouseEvent};

wasm_bindgen_test_configure!(run_in_browser);

fn document() -> Document {
    web_sys::window()
        .and_then(|window| window.document())
        .expect("a document")
}

/// Creates a new element for each test, so that tests don't affect each other.
fn place() -> Element {
    let place = document().create_element("div").expect("an element");
    document()
        .body()
        .expect("a body")
        .append_child(&place)
        .expect("it is added");
    place
}

#[wasm_bindgen_test]
fn each_store_makes_the_same_run_as_natively() {
    for fixed in recordings::all() {
        assert_eq!(recordings::hash(&fixed.recording), fixed.hash, "{}", fixed.name);
    }
}

fn stage(player: &Player) -> markup::Element {
    Stage::new(player, &StageOptions::for_free_play(player), 800.0, 500.0).draw(&Interaction::default())
}

#[wasm_bindgen_test]
fn the_painter_changes_only_what_differs() {
    let mut player = Player::new(Recording::new(catalog::built_in().stores()[1].config(), 1));
    let place = place();
    let mut painter = Painter::new(place.clone());
    painter.paint(stage(&player)).expect("it is painted");
    let find = |selector: &str| place.query_selector(selector).expect("a selector");
    let node = find("[data-node=R1]").expect("a node");
    assert_eq!(
        find("[data-link=R1-R2]")
            .and_then(|link| link.get_attribute("aria-pressed"))
            .as_deref(),
        Some("false")
    );

    let cut = Input::Cut(Links::pair(NodeId(0), NodeId(1)));
    let _changes = player.apply(Command::input(cut)).expect("a cut");
    painter.paint(stage(&player)).expect("it is painted");
    assert_eq!(
        find("[data-link=R1-R2]")
            .and_then(|link| link.get_attribute("aria-pressed"))
            .as_deref(),
        Some("true")
    );
    assert!(
        node.is_connected(),
        "a node that has not changed is still the same element"
    );

    let _changes = player.apply(Command::input(Input::Crash(NodeId(0)))).expect("a crash");
    painter.paint(stage(&player)).expect("it is painted");
    assert!(node.get_attribute("class").expect("a class").contains("down"));
}

#[wasm_bindgen_test]
fn the_painted_picture_equals_the_printed_svg() {
    let mut player = Player::new(Recording::new(catalog::built_in().stores()[0].config(), 1));
    let _changes = player.apply(Command::Seek(Time::from_us(1))).expect("a seek");
    let picture = stage(&player);
    let mut printed = String::new();
    picture.print(&mut printed);
    let place = place();
    Painter::new(place.clone()).paint(picture).expect("it is painted");
    let parsed = document().create_element("div").expect("an element");
    parsed.set_inner_html(&printed);
    assert_eq!(place.inner_html(), parsed.inner_html());
}

/// Waits until the page has an element, or has none any more.
async fn until(place: &Element, selector: &str, is_there: bool) {
    for _ in 0..1_000 {
        if place.query_selector(selector).expect("a selector").is_some() == is_there {
            return;
        }
        yew::platform::time::sleep(Duration::from_millis(10)).await;
    }
    panic!(
        "after 10 s, `{selector}` is {}",
        if is_there { "missing" } else { "still there" }
    );
}

fn click(place: &Element, selector: &str) {
    let target = place
        .query_selector(selector)
        .expect("a selector")
        .expect("an element to click");
    let event = MouseEvent::new("click").expect("an event");
    event.init_event_with_bubbles("click", true);
    target.dispatch_event(&event).expect("it is dispatched");
}

/// Draws a loop around an element with a pointer.
fn circle(place: &Element, selector: &str) {
    let script = "const { left, top, right, bottom } = place.querySelector(selector).getBoundingClientRect();
        const fire = (type, [clientX, clientY]) => place.querySelector('.canvas')
            .dispatchEvent(new PointerEvent(type, { clientX, clientY, isPrimary: true, bubbles: true }));
        fire('pointerdown', [left, top]);
        for (const corner of [[right, top], [right, bottom], [left, bottom], [left, top]]) fire('pointermove', corner);
        fire('pointerup', [left, top])";
    js_sys::Function::new_with_args("place, selector", script)
        .call2(place, place, &selector.into())
        .expect("the script runs");
}

#[wasm_bindgen_test]
async fn a_drawn_wall_stops_a_write_until_it_heals_in_each_store_of_the_seeds() {
    place().set_inner_html("<style>.canvas { width: 900px; height: 480px }</style>");
    let library = Library::from(catalog::built_in()).with_plain_names();
    for store in PRESETS
        .into_iter()
        .chain(["smr", "versioned", "primary-backup", "sharded-causal"])
    {
        let Ok(PageRoute::Run(start)) = PageRoute::parse(&format!("{store}?seed=1&at=3s&retries=50"), &library) else {
            panic!("{store} is no run")
        };
        let start = Start {
            speed: Speed::REAL_TIME,
            ..Start::clone(&start)
        };
        let location = AppLocation::Page(PageVisit {
            start: start.into(),
            ..PageVisit::default()
        });
        let place = place();
        let app = yew::Renderer::<App>::with_root_and_props(place.clone(), AppProps { location }).render();
        until(&place, "[data-node=Alice]", true).await;

        circle(&place, "[data-node=Alice] > .reach");
        until(&place, "[data-wall][aria-label*='apart from Alice.']", true).await;
        click(&place, "[data-button='0']");
        until(&place, ".request .cross", true).await;
        until(&place, "[data-node=Alice] .waits", true).await;

        click(&place, "[data-wall]");
        until(&place, ".wall", false).await;
        until(&place, ".server[aria-label*='It stores x']", true).await;
        app.destroy();
        until(&place, "[data-node]", false).await;
    }
}
