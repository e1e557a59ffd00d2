//! The `Painter` puts the picture of a cluster into the DOM, and later changes only what differs.

use kvs_core::catalog;
use kvs_draw::markup;
use kvs_draw::stage::{Interaction, Stage, StageOptions};
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::{Input, Links, Recording};
use kvs_web::ui::painter::Painter;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::Element;

use crate::{document, find, new_root};

const R1: NodeId = NodeId(0);
const R2: NodeId = NodeId(1);

/// A run, and the element into which it is painted.
struct Canvas {
    player: Player,
    painter: Painter,
    root: Element,
}

impl Canvas {
    fn painted(player: Player) -> Self {
        let root = new_root();
        let mut painter = Painter::new(root.clone());
        painter.paint(picture(&player)).unwrap();
        Self { player, painter, root }
    }

    fn repaint_after(&mut self, input: Input) {
        let _changes = self.player.apply(Command::input(input)).unwrap();
        self.painter.paint(picture(&self.player)).unwrap();
    }

    fn attribute(&self, selector: &str, name: &str) -> String {
        find(&self.root, selector).get_attribute(name).expect(name)
    }
}

fn player_of(store: &str) -> Player {
    let seed = 1;
    Player::new(Recording::new(catalog::built_in().get(store).config(), seed))
}

fn picture(player: &Player) -> markup::Element {
    let width = 800.0;
    let height = 500.0;
    Stage::new(player, &StageOptions::for_free_play(player), width, height).draw(&Interaction::default())
}

#[wasm_bindgen_test]
fn first_paint_equals_the_printed_svg() {
    let mut player = player_of("local");
    let _changes = player.apply(Command::Seek(Time::from_us(1))).unwrap();
    let mut printed = String::new();
    picture(&player).print(&mut printed);
    let parsed = document().create_element("div").unwrap();
    parsed.set_inner_html(&printed);

    let canvas = Canvas::painted(player);

    assert_eq!(canvas.root.inner_html(), parsed.inner_html());
}

#[wasm_bindgen_test]
fn repaint_updates_a_link_that_was_cut() {
    let mut canvas = Canvas::painted(player_of("replicated"));
    assert_eq!(canvas.attribute("[data-link=R1-R2]", "aria-pressed"), "false");

    canvas.repaint_after(Input::Cut(Links::pair(R1, R2)));

    assert_eq!(canvas.attribute("[data-link=R1-R2]", "aria-pressed"), "true");
}

#[wasm_bindgen_test]
fn repaint_keeps_the_element_of_an_unchanged_server() {
    let mut canvas = Canvas::painted(player_of("replicated"));
    let server = find(&canvas.root, "[data-node=R1]");

    canvas.repaint_after(Input::Cut(Links::pair(R1, R2)));

    assert!(server.is_connected(), "the element was replaced");
}

#[wasm_bindgen_test]
fn repaint_changes_the_element_of_a_crashed_server_in_place() {
    let mut canvas = Canvas::painted(player_of("replicated"));
    let server = find(&canvas.root, "[data-node=R1]");

    canvas.repaint_after(Input::Crash(R1));

    let classes = server.get_attribute("class").unwrap();
    assert!(classes.contains("down"), "{classes}");
}
