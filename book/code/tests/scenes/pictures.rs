//! The picture of a scene shows what the scene is about.

use kvs_lesson::scene::{Moments, Scene, Still, StillKind};

use super::{parse_scene, text_of, words_in};

fn last_picture(scene: &Scene, kind: StillKind) -> String {
    Still::new(&[kind]).draw_scene(scene, &scene.parts[0], Moments::End)
}

#[test]
fn servers_show_their_timestamps_or_shards_in_the_last_picture() {
    for (name, words, servers_showing_them) in [
        // Alice writes after 6 s, and Bob 250 ms later, by a clock that is 2 s slow.
        ("time/slow_clock", "draft 6.06 s, final 4.31 s", 2),
        ("quorums/slow_clock", "10.22 s", 3),
        ("shards/power_cut", "shard 4: cart", 2),
        ("shards/all_rules", "shard 4: cart", 1),
    ] {
        let shown = words_in(&last_picture(&parse_scene(&text_of(name)), StillKind::Stage));

        assert_eq!(shown.matches(words).count(), servers_showing_them, "{name}: `{words}` in: {shown}");
    }
}

#[test]
fn both_servers_show_both_concurrent_values_with_their_dots() {
    let stage = last_picture(&parse_scene(include_str!("../stories/dots.kvs")), StillKind::Stage);

    // The tea was Berlin's first write.
    assert_eq!(words_in(&stage).matches("Berlin 2, Berlin 3").count(), 2);
    assert_eq!(words_in(&stage).matches("cart = tea+milk and tea+eggs").count(), 2, "{}", words_in(&stage));
}

#[test]
fn only_the_second_value_that_is_chosen_in_a_slot_is_red() {
    // Without the first phase of Paxos, Bob's proposer doesn't learn of Alice's value.
    let text = "zoo small-paxos ask-first=off clients=2
        figure votes
        C1: put seat=Alice -> S1 expect ok
        crash S1
        C2: put seat=Bob -> S2 expect ok";
    let scene = parse_scene(text);

    let votes = last_picture(&scene, scene.main_picture());

    for (words, class) in [("Alice chosen", "f-good"), ("Bob chosen", "f-bad")] {
        let tag = votes.split("<text").find(|tag| tag.contains(&format!(">{words}<")));
        let tag = tag.unwrap_or_else(|| panic!("no `{words}` in: {}", words_in(&votes)));
        assert!(tag.contains(class), "no `{class}` in: {tag}");
    }
}
