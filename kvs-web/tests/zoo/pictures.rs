//! What the zoo's page draws. The link `zoo` opens a gossip store whose replicas have taken different writes during a
//! partition.

use kvs_draw::figure::{self, FigureOptions};
use kvs_draw::stage::{Gestures, Intent, Point, Stage, StagePart, to_bare_svg};
use kvs_player::Command;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Links};

use crate::page::{ALICE_PUTS, Page};
use crate::picture::drag;

const WIDTH: f64 = 940.0;
const HEIGHT: f64 = 440.0;
const PHONE_WIDTH: f64 = 370.0;
const PHONE_HEIGHT: f64 = 420.0;

#[test]
fn the_picture_needs_no_new_frames_until_a_message_is_sent() {
    let mut page = Page::open("local");
    let idle_ms = page.run.idle_ms();
    assert!(idle_ms.is_some_and(|ms| ms > 1_000.0), "{idle_ms:?}");

    page.send(ALICE_PUTS);

    assert_eq!(page.run.idle_ms(), None);
}

/// Tries vertical and horizontal strokes all over the stage, and returns the inputs that they cause.
fn inputs_of_straight_strokes(page: &Page, width: f64, height: f64) -> Vec<Input> {
    let options = page.run.stage_options();
    let stage = Stage::new(&page.run.player, &options, width, height);
    let mut inputs = Vec::new();
    for percent in 1..100 {
        let x = width * f64::from(percent) / 100.0;
        let y = height * f64::from(percent) / 100.0;
        let vertical = [Point { x, y: height }, Point { x, y: 0.0 }];
        let horizontal = [Point { x: width, y }, Point { x: 0.0, y }];
        for stroke in [vertical, horizontal] {
            if let Some(Intent::Apply(caused)) = drag(&mut Gestures::default(), &stage, StagePart::Ground, &stroke) {
                inputs.extend(caused.last().cloned());
            }
        }
    }
    inputs
}

fn first_partition(page: &Page) -> &Input {
    let mut inputs = page.run.player.recording().inputs().iter().map(|(_, input)| input);
    inputs.find(|input| matches!(input, Input::Cut(_))).unwrap()
}

#[test]
fn the_servers_of_a_site_are_drawn_so_that_one_straight_stroke_cuts_them_off() {
    for parts in [&[][..], &["4 shards", "Raft"], &["MultiPaxos"], &["Chain"], &["5"]] {
        let mut page = Page::open("sharded-replicated");
        let site = ["TokyoA", "TokyoB", "TokyoC", "Bob"].map(|name| page.node(name));
        let others = page.run.player.world().node_ids().filter(|node| !site.contains(node));
        page.act(Input::Cut(Links::Between(vec![others.collect(), site.into()])));
        for part in parts {
            page.choose(part);
        }

        for (width, height) in [(WIDTH, HEIGHT), (PHONE_WIDTH, PHONE_HEIGHT)] {
            let inputs = inputs_of_straight_strokes(&page, width, height);

            assert!(
                inputs.contains(first_partition(&page)),
                "{parts:?} at width {width}: {inputs:?}"
            );
        }
    }
}

fn picture(page: &Page) -> String {
    to_bare_svg(&page.run.player, &page.run.stage_options(), WIDTH, HEIGHT)
}

#[test]
fn a_value_is_drawn_as_a_hot_rumor_only_while_it_spreads() {
    let mut page = Page::open("replicated");
    let fresh = picture(&page);
    assert!(fresh.contains("hot rumor"), "{fresh}");

    page.act(Input::HealAll);
    page.wait(Span::from_secs(60));

    let later = picture(&page);
    assert!(!later.contains("hot rumor"), "{later}");
    assert!(later.contains("eggs"), "{later}");
}

fn stored_values(page: &Page) -> Vec<Vec<String>> {
    let world = page.run.player.world();
    world
        .node_ids()
        .filter_map(|node| Some(world.node(node).as_server()?.lines()))
        .collect()
}

/// Steps through 200 instants, and returns the picture just before each one in which a replica's values change.
fn pictures_before_arrivals(page: &mut Page) -> Vec<String> {
    let mut pictures = Vec::new();
    for _ in 0..200 {
        let next = page.run.player.next_instant().unwrap();
        page.apply(Command::Seek(Time::from_us(next.as_us() - 1)));
        let picture_before = picture(page);
        let values_before = stored_values(page);
        page.apply(Command::Seek(next));
        if stored_values(page) != values_before {
            pictures.push(picture_before);
        }
    }
    pictures
}

#[test]
fn a_message_that_brings_a_replica_a_new_value_is_labeled() {
    let mut page = Page::open("replicated");
    page.apply(Command::input(Input::HealAll));

    let pictures = pictures_before_arrivals(&mut page);

    assert_eq!(pictures.len(), 3, "each replica gets the value that it lacks");
    for picture in pictures {
        assert!(picture.contains("pill s-flying-pill"), "{picture}");
    }
}

#[test]
fn the_causal_figure_labels_only_the_write_that_is_held_back() {
    let page = Page::open("sharded-causal");
    let options = FigureOptions::new(600.0, 400.0);

    let figure = figure::draw(page.run.shown_figure(), &page.run.player, &options).into_svg();

    assert!(figure.contains(">from BerlinB<"), "{figure}");
    assert!(figure.contains(">holds it back<"), "{figure}");
    assert!(!figure.contains("from BerlinA"), "{figure}");
    assert!(!figure.contains("from LimaA"), "{figure}");
}
