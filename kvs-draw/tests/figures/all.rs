//! Every figure can be drawn for every run, and its texts fit.

use std::fs;

use kvs_draw::command::Command;
use kvs_draw::markup::Element;
use kvs_draw::player::Player;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::TraceEvent;

use super::{assert_fits, misfits, wide};
use crate::drawing::{attribute, parts};
use crate::runs::{as_on_page, played, run, run_on_page, saved};
use crate::support::{catalog, parse_schedule};

const SCENES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../book/src/scenes");
const SCHEDULES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../kvs-sim/tests/schedules");

#[test]
fn no_text_overlaps_another_or_leaves_a_figure_in_any_scene_or_scenario() {
    let mut found = Vec::new();
    let entries = [SCENES, SCHEDULES]
        .into_iter()
        .flat_map(|folder| fs::read_dir(folder).unwrap());
    for path in entries.map(|entry| entry.unwrap().path()) {
        if path.extension().is_some_and(|extension| extension == "kvs") {
            let name = path.file_stem().unwrap().to_str().unwrap();
            let schedule = parse_schedule(&fs::read_to_string(&path).unwrap()).unwrap();
            for half in schedule.parts() {
                found.extend(misfits(name, &played(&as_on_page(half)), &schedule.header.hidden));
            }
        }
    }

    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn every_figure_fits_for_every_store_also_when_rewound() {
    for store in catalog().stores() {
        assert_fits(store.name, &run_on_page(&format!("zoo {}", store.name)));

        let mut player = run_on_page(&format!("zoo {}\ntraffic every 100ms\nrun 2s", store.name));
        assert_fits(store.name, &player);

        let _changes = player.apply(Command::Seek(Time::from_us(700_000))).unwrap();
        assert_fits(store.name, &player);
    }
}

#[test]
fn a_figure_depends_on_the_moment_and_not_on_the_way_to_it() {
    let schedule = saved("split_brain");
    let mut rewound = played(&schedule);
    let recording = rewound.recording().clone();
    let at = Time::from_us(1_000_000);
    let _at_the_end = wide(Figure::Logs, &rewound);
    let _changes = rewound.apply(Command::Seek(at)).unwrap();

    for figure in Figure::ALL {
        // Only the space-time diagram may draw a part of what is still to come.
        let [back, forth] = [&rewound, &Player::at(recording.clone(), at)].map(|player| wide(figure, player));
        assert_eq!(back.description, forth.description);
        assert!(figure == Figure::Time || back == forth, "{figure:?}");
    }
}

#[test]
fn a_refusal_is_not_green() {
    let player = run("zoo versioned\nput x=1 @5 expect refused");
    for figure in Figure::ALL {
        assert!(
            !parts(&wide(figure, &player)).any(|part| attribute(part, "class").contains("f-good")),
            "{figure:?}"
        );
    }

    assert!(wide(Figure::Time, &player).description.contains("refused"));
}

#[test]
fn the_messages_of_every_store_have_their_own_look() {
    for store in catalog().stores() {
        let player = run(&format!("zoo {}\ntraffic every 100ms\nrun 2s", store.name));
        for entry in player.trace() {
            if let TraceEvent::Sent { message, .. } = &entry.event
                && message.is_between_nodes()
            {
                let label = message.label();
                assert!(
                    label.is_idle || label.look().name == label.kind,
                    "{}: {}",
                    store.name,
                    label.kind
                );
            }
        }
    }
}

/// The texts of one scene's figure of each kind, from top to bottom, and what a screen reader says.
#[test]
fn figures_match_the_approved_ones() {
    for name in [
        "stale_read",
        "raft_diverged_logs",
        "chosen_value_survives",
        "two_siblings",
        "growing_pains",
        "nobody_on_call",
        "twice_the_servers",
        "ack_before_sync",
    ] {
        let schedule = saved(name);
        let drawing = wide(schedule.header.figure.unwrap(), &played(&schedule));
        let mut found: Vec<&Element> = parts(&drawing).filter(|part| part.tag == "text").collect();
        let place = |text: &Element| ["y", "x"].map(|name| attribute(text, name).parse::<f64>().unwrap());
        found.sort_by(|one, other| place(one).partial_cmp(&place(other)).unwrap());
        let line = |text: &Element| format!("{:.0?} {} | {}\n", place(text), text.text, attribute(text, "class"));
        insta::assert_snapshot!(
            name,
            found.into_iter().map(line).collect::<String>() + &drawing.description
        );
    }
}
