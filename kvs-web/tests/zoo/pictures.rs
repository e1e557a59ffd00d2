//! The stage and the figure on the zoo's page.

use kvs_draw::command::Command;
use kvs_draw::figure::{self, FigureOptions};
use kvs_draw::stage::{Gestures, Intent, Point, Stage, StagePart, to_bare_svg};
use kvs_process::time::{Span, Time};
use kvs_sim::Input;

use crate::page::{ALICE_PUTS, Page};
use crate::picture::drag;

#[test]
fn a_run_rests_until_a_message_is_sent() {
    let mut page = Page::open("local");
    let idle_ms = page.run.idle_ms();
    assert!(idle_ms.is_some_and(|ms| ms > 1_000.0), "{idle_ms:?}");

    page.apply(Command::input(
        page.run.stage_options().buttons[ALICE_PUTS].input(&page.run.player),
    ));
    assert_eq!(page.run.idle_ms(), None);
}

#[test]
fn one_stroke_cuts_off_a_site_of_all_shards() {
    for parts in [&[][..], &["4 shards", "Raft"], &["MultiPaxos"], &["Chain"], &["5"]] {
        let mut page = Page::open("sharded-replicated");
        parts.iter().for_each(|part| page.choose(part));
        let player = &page.run.player;
        let options = page.run.stage_options();
        let wall = player
            .recording()
            .inputs()
            .iter()
            .map(|(_, input)| input)
            .find(|input| matches!(input, Input::Cut(_)));

        for (width, height) in [(940.0, 440.0), (370.0, 420.0)] {
            let stage = Stage::new(player, &options, width, height);
            let upwards = |x| {
                drag(
                    &mut Gestures::default(),
                    &stage,
                    StagePart::Ground,
                    &[height, 0.0].map(|y| Point { x, y }),
                )
            };
            // Try vertical strokes all over the right half of the stage.
            let mut strokes = (50..100).map(|percent| upwards(width * f64::from(percent) / 100.0));
            assert!(
                strokes.any(|intent| matches!(intent, Some(Intent::Apply(inputs)) if inputs.last() == wall)),
                "{parts:?} at {width}"
            );
        }
    }
}

fn picture(page: &Page) -> String {
    to_bare_svg(&page.run.player, &page.run.stage_options(), 940.0, 440.0)
}

#[test]
fn rumors_go_cold_and_values_stay() {
    let mut page = Page::open("zoo");
    let fresh = picture(&page);
    assert!(fresh.contains("hot rumor"), "{fresh}");
    assert!(fresh.contains("token solid"), "{fresh}");

    page.act(Input::HealAll);
    page.apply(Command::Seek(page.run.player.now() + Span::from_secs(60)));
    let later = picture(&page);
    assert!(!later.contains("hot rumor"), "{later}");
    assert!(later.contains("token solid"), "{later}");
}

fn values(page: &Page) -> Vec<Vec<String>> {
    let world = page.run.player.world();
    world
        .node_ids()
        .filter_map(|node| Some(world.node(node).as_server()?.lines()))
        .collect()
}

#[test]
fn no_value_reaches_a_replica_without_words_on_its_message() {
    let mut page = Page::open("zoo");
    page.apply(Command::input(Input::HealAll));
    let mut arrivals = 0;
    for _ in 0..200 {
        let next = page.run.player.next_instant().unwrap();
        page.apply(Command::Seek(Time::from_us(next.as_us() - 1)));
        let picture = picture(&page);
        let before = values(&page);
        page.apply(Command::Seek(next));
        if values(&page) != before {
            assert!(
                picture.contains(">Rumor: ")
                    || picture.contains(">MissingData: ")
                    || picture.contains(">DigestReply: "),
                "at {next}: {picture}"
            );
            arrivals += 1;
        }
    }

    assert_eq!(arrivals, 3, "each replica gets the value that it lacks");
}

#[test]
fn the_figure_says_who_has_sent_a_write_and_who_holds_it_back() {
    let page = Page::open("sharded-causal");
    let figure = figure::draw(
        page.run.shown_figure(),
        &page.run.player,
        &FigureOptions::new(600.0, 400.0),
    )
    .into_svg();

    assert!(figure.contains(">from BerlinB<"), "{figure}");
    assert!(figure.contains(">holds it back<"), "{figure}");
    assert!(!figure.contains("from BerlinA"), "{figure}");
    assert!(!figure.contains("from LimaA"), "{figure}");
}
