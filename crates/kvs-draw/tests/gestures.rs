//! Mouse gestures on the stage, the animated picture of the cluster. A stroke on the background cuts links, and a
//! partition that results from it is drawn as a wall. The store `replicated` has the servers R1 to R3, and the
//! clients C1 and C2.

use kvs_draw::Selection;
use kvs_draw::stage::{Intent, Point, Stage, StagePart};
use kvs_player::Command;

use crate::drawing::attribute;
use crate::picture::{center, find, points_along, texts};
use crate::screen::{LAPTOP, PHONE, Screen};
use crate::support::catalog;

#[test]
fn a_loop_or_a_u_cuts_off_exactly_the_node_inside_it() {
    for store in catalog().stores() {
        // Without its fifth point, a loop is a U.
        for (size, corners) in [(LAPTOP, 5), (LAPTOP, 4), (PHONE, 5)] {
            let mut screen = Screen::new(store.name, size);
            let names: Vec<String> = screen.player.names().iter().map(String::from).collect();
            for name in &names {
                let case = format!("{name} of {}, {size:?}, {corners} points", store.name);

                screen.drag(StagePart::Ground, &screen.outline(name)[..corners]);

                assert_eq!(screen.reaches(name), "", "{case}");
                // Each link is cut in both directions.
                let cuts = screen.player.world().cuts().count();
                assert_eq!(cuts, 2 * (names.len() - 1), "{case}");

                // Heal the network for the next node.
                let _changes = screen.player.apply(Command::Undo).unwrap();
            }
        }
    }
}

fn with_walls_around_r1_and_r2() -> Screen {
    let mut screen = Screen::new("replicated", LAPTOP);
    screen.circle("R1");
    screen.circle("R2");
    screen
}

const WALL_AROUND_R1: StagePart = StagePart::Wall(0);

#[test]
fn a_second_wall_keeps_the_first() {
    let screen = with_walls_around_r1_and_r2();

    assert_eq!(screen.reaches("R3"), "C1 C2");
    assert_eq!(find(&screen.picture(), "path", "wall").len(), 2);
}

#[test]
fn a_click_on_a_wall_heals_only_its_partition() {
    let mut screen = with_walls_around_r1_and_r2();

    screen.apply(WALL_AROUND_R1.intent(&screen.player, &screen.options));

    assert_eq!(screen.reaches("R1"), "R3 C1 C2");
    assert_eq!(screen.reaches("R2"), "");
}

#[test]
fn one_undo_brings_a_healed_wall_back() {
    let mut screen = with_walls_around_r1_and_r2();
    screen.apply(WALL_AROUND_R1.intent(&screen.player, &screen.options));

    let _changes = screen.player.apply(Command::Undo).unwrap();

    assert_eq!(screen.reaches("R1"), "");
}

#[test]
fn a_stroke_previews_its_effect_before_the_mouse_is_released() {
    let mut screen = Screen::new("replicated", LAPTOP);
    let outline = screen.outline("R3");
    let stage = Stage::new(&screen.player, &screen.options, LAPTOP.width, LAPTOP.height);

    screen.interaction.gestures.press(&stage, StagePart::Ground, outline[0]);
    for at in outline {
        screen.interaction.gestures.move_to(&stage, at);
    }

    assert_eq!(texts(&screen.picture(), "lit name"), ["R3"]);
    assert_eq!(texts(&screen.picture(), "preview"), ["Cuts off R3"]);
}

#[test]
fn a_client_that_is_dragged_behind_a_wall_is_on_that_side() {
    let mut screen = Screen::new("replicated", LAPTOP);
    screen.circle("R3");

    let way = ["C1", "R3"].map(|name| center(&screen.picture(), name));
    screen.drag(StagePart::Node(screen.id("C1")), &way);

    assert_eq!(
        screen.player.sim().connection_of(screen.id("C1")),
        Some(screen.id("R3"))
    );
    assert_eq!(screen.reaches("C1"), "R3");
    assert_eq!(screen.reaches("R1"), "R2 C2");
    assert_eq!(find(&screen.picture(), "g", "heal").len(), 1);
}

#[test]
fn a_short_stroke_across_a_link_cuts_only_that_link() {
    let mut screen = Screen::new("replicated", LAPTOP);
    let picture = screen.picture();
    let links = find(&picture, "g", "link");
    let link = links
        .iter()
        .find(|link| attribute(link.element, "data-link") == "R1-R2");
    let wire = points_along(attribute(&link.unwrap().element.children[0], "d"));
    let middle = wire[wire.len() / 2];

    screen.drag(StagePart::Ground, &[-20.0, 20.0].map(|y| middle + Point { x: 0.0, y }));

    assert_eq!(screen.reaches("R1"), "R3 C1 C2");
    assert_eq!(screen.player.world().cuts().count(), 2, "one cut in each direction");
}

#[test]
fn a_click_on_a_server_opens_its_menu() {
    let mut screen = Screen::new("replicated replicas=4", LAPTOP);
    let stage = Stage::new(&screen.player, &screen.options, LAPTOP.width, LAPTOP.height);
    let server = screen.id("R1");

    let intent = screen.interaction.gestures.click(&stage, StagePart::Node(server));

    assert_eq!(intent, Some(Intent::OpenMenu(Selection::Node(server))));
}

#[test]
fn a_wall_that_the_reader_has_announced_may_begin_on_a_person() {
    let mut screen = Screen::new("replicated", LAPTOP);
    screen.interaction.gestures.start_picking();

    screen.drag(StagePart::Node(screen.id("C1")), &screen.outline("C1"));

    assert_eq!(screen.reaches("C1"), "");
}

#[test]
fn picked_servers_are_cut_off_unless_they_are_clicked_again() {
    let mut screen = Screen::new("replicated replicas=4", LAPTOP);
    let clicks = ["R1", "R2", "R3", "R2"].map(|name| screen.id(name));
    let stage = Stage::new(&screen.player, &screen.options, LAPTOP.width, LAPTOP.height);
    let gestures = &mut screen.interaction.gestures;

    gestures.start_picking();
    for server in clicks {
        assert_eq!(gestures.click(&stage, StagePart::Node(server)), None, "{server:?}");
    }
    let intent = gestures.finish_picking(&stage);
    screen.apply(intent);

    assert_eq!(screen.reaches("R1"), "R3");
}
