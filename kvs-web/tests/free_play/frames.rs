//! Looks at every frame of random play: a pill keeps its text, never jumps, and no route passes through a card.
//!
//! `KVS_EFFORT=long` plays almost four times as long.

use std::collections::BTreeMap;

use kvs_draw::markup::Element;
use kvs_draw::stage::{Point, StagePart};
use kvs_player::Command;
use kvs_process::random::{Choose, Stream, StreamPurpose};

use super::layout::{PHONE, act_randomly};
use super::{LAPTOP, User};
use crate::drawing::attribute;
use crate::effort::effort;
use crate::picture::{find, points_along, texts};

const STORES: [&str; 9] = [
    "local",
    "replicated",
    "sharded",
    "sharded-replicated",
    "linearizable",
    "raft?replicas=5",
    "raft?replicas=7",
    "smr",
    "primary-backup",
];
const FRAME_MS: f64 = 1_000.0 / 60.0;
/// On average, the user acts once in this many frames, so most actions interrupt a round.
const FRAMES_PER_ACTION: u32 = 180;
/// A pill that moves farther than this in one frame jumps. The fastest ones cross the whole stage in half a second.
const STEP_MAX: f64 = 45.0;

/// Returns the place and the text of each pill, by the ID of its message.
fn pills(picture: &Element) -> BTreeMap<String, (Point, Vec<String>)> {
    let mut pills = BTreeMap::new();
    for message in find(picture, "g", "message") {
        let id = attribute(message.element, "data-flight");
        let words = texts(message.element, "pill");
        if !id.is_empty() && !words.is_empty() {
            pills.insert(id.to_owned(), (message.origin, words));
        }
    }
    pills
}

/// Returns a point of a link or a trail that is inside a card.
fn point_in_card(picture: &Element) -> Option<Point> {
    let bodies = find(picture, "rect", "node body").into_iter();
    let cards: Vec<_> = bodies.map(|card| card.extent().shrunk(1.0)).collect();
    let mut lines = find(picture, "path", "link wire");
    lines.extend(find(picture, "path", "trail"));
    // The head of an arrow is drawn around the origin, and then moved.
    lines.retain(|line| attribute(line.element, "transform").is_empty());

    let mut points = lines.iter().flat_map(|line| points_along(attribute(line.element, "d")));
    points.find(|at| cards.iter().any(|card| card.contains(*at)))
}

#[test]
fn no_frame_of_random_play_has_a_jumping_pill_or_a_route_through_a_card() {
    let cases = STORES
        .into_iter()
        .flat_map(|store| [PHONE, LAPTOP].map(|size| (store, size)));
    for (seed, (store, size)) in (0..).zip(cases) {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let mut user = User::with_size(store, size);
        user.click(StagePart::Button(0));
        let mut previous = BTreeMap::new();
        let mut moves = 0;

        for frame in 0..effort(400, 1_500) {
            if random.choose(FRAMES_PER_ACTION) == 0 {
                act_randomly(&mut user, &mut random);
            }
            user.page.apply(Command::Play);
            let _changes = user.page.run.advance(FRAME_MS, || true).unwrap();

            let case = format!("{store} at {size:?}, frame {frame}");
            let picture = user.picture();
            assert_eq!(point_in_card(&picture), None, "{case}");
            let current = pills(&picture);
            for (id, (at, words)) in &current {
                let Some((before, earlier_words)) = previous.get(id) else {
                    continue;
                };
                assert_eq!(words, earlier_words, "{case}");
                assert!(
                    at.distance(*before) <= STEP_MAX,
                    "{case}: {words:?} jumps from {before:?} to {at:?}"
                );
                moves += 1;
            }
            previous = current;
        }
        assert!(moves > effort(30, 100), "{store} at {size:?} has hardly any pills");
    }
}

#[test]
fn a_leader_of_seven_shows_its_tally_on_a_phone() {
    let mut user = User::with_size("raft?replicas=7", PHONE);
    user.click(StagePart::Button(0));

    let mut has_tally = false;
    while user.page.run.player.round().is_some() {
        user.page.apply(Command::Play);
        let _changes = user.page.run.advance(100.0, || true).unwrap();
        has_tally |= texts(&user.picture(), "server leads").contains(&"1 of 4".into());
    }

    assert!(has_tally);
}
