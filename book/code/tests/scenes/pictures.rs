//! The picture of a scene shows what the scene is about.

use kvs_lesson::scene::{Moments, Still, StillKind};

use super::{parse_scene, text_of, words_in};

#[test]
fn the_last_picture_of_a_scene_has_the_state_that_it_is_about() {
    for (name, words, servers) in [
        // Alice writes after 6 s, and Bob 250 ms later, by a clock that is 2 s slow.
        ("time/slow_clock", "draft 6.06 s, final 4.31 s", 2),
        // The tea was Berlin's first write.
        ("time/dots", "Berlin 2, Berlin 3", 2),
        ("quorums/slow_clock", "10.22 s", 3),
        ("shards/power_cut", "shard 4: cart", 2),
        ("shards/all_rules", "shard 4: cart", 1),
    ] {
        let scene = parse_scene(&text_of(name));
        let svg = Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End);
        assert_eq!(words_in(&svg).matches(words).count(), servers, "{name}");
    }
}

#[test]
fn each_server_shows_both_siblings() {
    let scene = parse_scene(include_str!("../../../src/scenes/time/dots.kvs"));
    let stage = Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End);

    for cart in [">tea+milk<", ">tea+eggs<"] {
        assert_eq!(stage.matches(cart).count(), 2, "{cart}");
    }
}

#[test]
fn only_the_second_value_that_is_chosen_in_a_slot_is_red() {
    let text = "zoo small-paxos ask-first=off clients=2\nfigure votes\nC1: put seat=Alice -> S1 expect ok\ncrash S1\n\
                C2: put seat=Bob -> S2 expect ok";
    let scene = parse_scene(text);
    let votes = Still::new(&[scene.main_picture()]).draw_scene(&scene, &scene.parts[0], Moments::End);

    let tag_of = |words: &str| votes.split("<text").find(|tag| tag.contains(&format!(">{words}<"))).unwrap();
    assert!(tag_of("Alice chosen").contains("f-good"));
    assert!(tag_of("Bob chosen").contains("f-bad"));
}
