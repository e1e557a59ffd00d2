//! The stage of a scene shows what its author has chosen.

use kvs_draw::markup::Element;
use kvs_draw::stage::{Stage, StageOptions};
use kvs_draw::{Selection, figure};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Input, Links};

use super::drawn;
use crate::picture::{card, misfits_in, texts};
use crate::runs::run;

fn options_of(scene: &str) -> StageOptions {
    let header = Schedule::parse(scene, &kvs_core::catalog::built_in()).unwrap().header;
    StageOptions {
        hidden: header.hidden,
        cards: header.cards,
        is_scene: true,
        ..StageOptions::default()
    }
}

fn stage_of(scene: &str) -> Element {
    let stage = drawn(&run(scene), &options_of(scene));
    assert_eq!(misfits_in(&stage), [""; 0]);
    stage
}

#[test]
fn a_crashed_server_shows_what_it_has_synced_and_nothing_else() {
    let durable = stage_of("zoo local journal=on\nput x=1 expect ok\ncrash S1");
    let in_memory = stage_of("zoo local\nput x=1 expect ok\ncrash S1");
    let wiped = stage_of("zoo local journal=on\nput x=1 expect ok\nwipe S1");

    assert_eq!(card(&durable, "S1"), "S1 x = 1 this is on its disk crashed");
    for stage in [in_memory, wiped] {
        assert_eq!(card(&stage, "S1"), "S1 its data is gone crashed");
    }
}

#[test]
fn a_card_has_only_the_chosen_keys_in_their_order() {
    let stage = stage_of(
        "zoo local
        show keys c a
        put a=1 expect ok
        put c=3 expect ok
        put b=2 expect ok",
    );

    assert_eq!(card(&stage, "S1"), "S1 c = 3 a = 1");
}

#[test]
fn the_clock_of_two_siblings_has_both_writes() {
    let stage = stage_of(
        "zoo replicated replicas=2 values=mv-register
        card values clock
        cut R1 | R2
        C1: put x=1 -> R1 expect ok
        C2: put x=2 -> R2 expect ok
        heal
        settle",
    );

    let clocks = texts(&stage, "server").into_iter().filter(|text| text == "R1:1 R2:1");
    assert_eq!(clocks.count(), 2);
}

#[test]
fn the_stage_and_the_timeline_have_the_same_order_of_servers() {
    let scene = "zoo raft\narrange S3 S1\nput x=1 expect ok";
    let (player, options) = (run(scene), options_of(scene));

    let stage = Stage::new(&player, &options, 748.0, 380.0);
    let left_of = |server| stage.place_of(Selection::Node(NodeId(server))).unwrap().0.x;
    let figure_options = figure::FigureOptions {
        cards: &options.cards,
        ..figure::FigureOptions::new(700.0, 400.0)
    };
    let mut names = texts(&figure::draw(Figure::Time, &player, &figure_options).root, "f-strong");
    names.retain(|name| ["S1", "S2", "S3"].contains(&name.as_str()));

    assert!(left_of(2) < left_of(0), "S3 isn't left of S1");
    assert_eq!(names, ["S3", "S1", "S2"]);
}

#[test]
fn a_hidden_no_op_is_named_nowhere() {
    let scene = "zoo raft\nhide no-op\nput x=1 expect ok";

    let shown = texts(&stage_of(&scene.replace("hide no-op\n", "")), "server");
    let hidden = texts(&stage_of(scene), "cluster");

    assert!(shown.iter().any(|text| text.contains("no-op")), "{shown:?}");
    assert!(!hidden.iter().any(|text| text.contains("no-op")), "{hidden:?}");
}

#[test]
fn the_buttons_for_faults_do_not_say_where_the_author_uses_them() {
    let options = StageOptions {
        authors_moves: vec![Input::Cut(Links::pair(NodeId(0), NodeId(1))), Input::Crash(NodeId(0))],
        ..StageOptions::default()
    };

    let stage = drawn(&run("zoo replicated"), &options);

    assert_eq!(texts(&stage, "offer"), ["Cut", "Cut", "Cut", "Crash", "Crash", "Crash"]);
}
