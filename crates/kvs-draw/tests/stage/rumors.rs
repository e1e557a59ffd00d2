//! The three looks of a replica in a rumor: it hasn't heard it, spreads it, or has stopped.

use kvs_draw::markup::Element;
use kvs_draw::stage::StageOptions;
use kvs_player::Player;

use super::{drawn, drawn_on_phone, stage_after};
use crate::drawing::attribute;
use crate::picture::{assert_shows, find, misfits_in, texts};
use crate::runs::run;
use crate::support::parse_schedule;

/// R1 has stopped spreading `x=1`, and R3 is cut off from it.
const RUMOR_HAS_DIED: &str = "
    zoo replicated anti-entropy=off
    isolate R3
    put x=1 -> R1 expect ok
    run 60s
";

/// Returns the replicas that haven't heard of the run's only write, those that spread it, and those that have stopped.
fn replicas_by_state(player: &Player) -> [Vec<&str>; 3] {
    let mut states = [Vec::new(), Vec::new(), Vec::new()];
    for id in player.config().server_ids() {
        let server = player.world().node(id).as_server().unwrap();
        let index = match (server.lines().len(), server.status().spreading) {
            (0, _) => 0,
            (_, 1..) => 1,
            (_, 0) => 2,
        };
        states[index].push(player.names().name(id));
    }
    states
}

fn spoken(stage: &Element, server: &str) -> String {
    let groups = find(stage, "g", server);
    let labels = groups.iter().map(|group| attribute(group.element, "aria-label"));
    labels.collect()
}

#[test]
fn each_dot_has_the_shape_and_the_words_of_its_state() {
    let mut has_seen_all_states = false;
    for ms in (0..12_000).step_by(500) {
        let player = run(&format!(
            "
            zoo replicated replicas=25 clients=1 anti-entropy=off cooling=coin tombstone-prob=50%
            put x=1 -> R1 expect ok
            run {ms}ms
            "
        ));
        let states = replicas_by_state(&player);
        has_seen_all_states |= states.iter().all(|replicas| !replicas.is_empty());

        let stage = drawn_on_phone(&player);

        let looks = [
            (1, 0, "hasn't heard the"),
            (0, 1, "spreads the"),
            (0, 0, "has stopped spreading the"),
        ];
        let legend = texts(&stage, "ground");
        assert_eq!(legend.len(), 7, "three counts with their words, and the copies");
        for ((replicas, (rings, rays, words)), entry) in states.iter().zip(looks).zip(legend.chunks(2)) {
            assert_eq!(entry[0], replicas.len().to_string(), "{ms} ms: {entry:?}");
            for name in replicas {
                assert_eq!(find(&stage, "circle", &format!("{name} hollow")).len(), rings, "{name}");
                assert_eq!(find(&stage, "path", &format!("{name} rays")).len(), rays, "{name}");
                assert!(spoken(&stage, name).contains(words), "{ms} ms: {name}");
            }
        }
    }
    assert!(has_seen_all_states);
}

#[test]
fn the_legend_fits_a_phone() {
    let stage = drawn_on_phone(&run("zoo replicated replicas=400\nput x=1 -> R1 expect ok"));

    assert_eq!(
        texts(&stage, "ground").join(" "),
        "399 haven't heard 1 spreads it 0 have stopped 1 of 400 have x = 1"
    );
    assert_eq!(misfits_in(&stage), [""; 0]);
}

#[test]
fn cards_say_their_states() {
    let fresh = stage_after("zoo replicated\nisolate R2\nput x=1 -> R1 expect ok");
    let dead = stage_after(RUMOR_HAS_DIED);

    assert_shows(&fresh, "R1", "spreads the rumor");
    assert_shows(&fresh, "R2", "hasn't heard");
    assert_shows(&dead, "R1", "stopped spreading");
}

#[test]
fn a_rumor_about_another_key_does_not_count() {
    let stage = stage_after(&format!(
        "{RUMOR_HAS_DIED}
        put y=1 -> R1 expect ok
        get x -> R1 expect 1"
    ));

    assert_shows(&stage, "R1", "stopped spreading");
}

#[test]
fn a_replica_that_never_had_the_key_has_not_heard_of_its_delete() {
    let stage = stage_after(&format!("{RUMOR_HAS_DIED}delete x -> R1 expect ok"));

    assert_shows(&stage, "R1", "spreads the rumor");
    assert_shows(&stage, "R3", "hasn't heard");
}

fn count_signs(stage: &Element) -> usize {
    let is_about_rumor = |words: &&String| words.contains("spread") || words.contains("heard");
    texts(stage, "server").iter().filter(is_about_rumor).count()
}

#[test]
fn only_the_replicas_of_the_keys_shard_take_part() {
    for routing in ["sticky", "proxy"] {
        let stage = stage_after(&format!(
            "zoo sharded-replicated shards=2 replicas=2 spares=0 routing={routing}\nput x=1 expect ok"
        ));

        assert_eq!(count_signs(&stage), 2, "{routing}");
    }
}

#[test]
fn a_store_without_rumors_shows_none_and_refuses_their_field() {
    let stage = stage_after("zoo replicated rumors=off\nput x=1 expect ok");

    assert_eq!(count_signs(&stage), 0);
    assert!(parse_schedule("zoo replicated rumors=off\ncard rumors").is_err());
}

#[test]
fn an_author_can_choose_the_field() {
    let schedule = parse_schedule("zoo replicated\ncard rumors").unwrap();
    let options = StageOptions {
        cards: schedule.header.cards,
        ..StageOptions::default()
    };

    let stage = drawn(&run(RUMOR_HAS_DIED), &options);

    assert_shows(&stage, "R1", "rumor: stopped");
    assert_shows(&stage, "R3", "rumor: not heard");
}
