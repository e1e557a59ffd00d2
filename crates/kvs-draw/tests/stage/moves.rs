//! The keys that move when a shard joins, on the cards of their old and their new owners.

use super::{drawn_on_phone, stage_after};
use crate::picture::{card, misfits_in, texts};
use crate::runs::{SixKeys, run};

#[test]
fn a_card_names_each_key_that_has_moved_in_and_its_old_owner() {
    for router in ["modulo", "ring"] {
        let join = SixKeys::with_router(router);
        for stage in [drawn_on_phone(&join.after), stage_after(&join.schedule)] {
            for (key, _, to) in join.moves() {
                let card = card(&stage, &to);
                assert!(card.contains(&key), "{router}: {key} is missing from `{card}`");
            }
            assert_eq!(misfits_in(&stage), [""; 0], "{router}");
        }

        let stage = stage_after(&join.schedule);
        for (key, from, to) in join.moves() {
            let card = card(&stage, &to);
            let (before, after) = card.split_once(&key).unwrap();
            // The old owner is either the heading of a list of keys, or the note after the key's value.
            let source = match before.rsplit_once(':') {
                Some((heading, _)) => heading.rsplit(' ').next(),
                None => after.split("from ").nth(1).and_then(|rest| rest.split(' ').next()),
            };
            assert_eq!(source, Some(&*from), "{router}: {key} in `{card}`");
        }
    }
}

#[test]
fn an_old_owner_says_where_a_key_goes_until_it_is_handed_over() {
    let join = SixKeys::with_router("ring");
    let [(key, from, to)] = &join.moves()[..] else {
        panic!("one key moves on the ring")
    };

    let stage = stage_after(&format!("{}\nisolate S4\njoin S4\nrun 1s", join.start));

    let card = card(&stage, from);
    assert!(card.contains(key) && card.contains(&format!("to {to}")), "{card}");
}

#[test]
fn the_next_request_ends_the_story_of_the_move() {
    let join = SixKeys::with_router("modulo");

    let stage = stage_after(&format!("{}\nget fig expect 6", join.schedule));

    let cards = texts(&stage, "server").join(" ");
    assert!(cards.contains("fig = 6") && !cards.contains("from"), "{cards}");
}

#[test]
fn many_moved_keys_are_counted() {
    let player = run("zoo sharded router=ring\nfill 240\nsettle\njoin S4\nsettle");
    let new_shard = player.names().node("S4").unwrap();
    let received = player.world().node(new_shard).as_server().unwrap().lines().len();

    let lines = texts(&drawn_on_phone(&player), "node S4");

    let count_in = |line: &String| line.split(' ').next().unwrap().parse::<usize>().unwrap_or(0);
    assert_eq!(lines.iter().map(count_in).sum::<usize>(), received, "{lines:?}");
}
