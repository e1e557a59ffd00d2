//! The picture of the cluster stays readable on every screen, whatever a user does.

use kvs_draw::markup::Element;
use kvs_draw::stage::{Point, StagePart};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::Span;

use super::{LAPTOP, Size, User};
use crate::page::library;
use crate::picture::{center, find, misfits_in, texts};

/// The stage on a screen of 390 × 700 pixels.
pub(super) const PHONE: Size = Size {
    width: 369.0,
    height: 444.0,
};
/// The stage on a screen of 1920 × 1080 pixels.
const DESKTOP: Size = Size {
    width: 1458.0,
    height: 740.0,
};

const LARGER_STORES: [&str; 4] = [
    "linearizable?replicas=5&f=2",
    "replicated?replicas=12",
    "raft?replicas=5&clients=3",
    "sharded-replicated?shards=4",
];

const STEPS: u32 = 60;
/// How often in those steps the cards may need more room than the stage had kept.
const GROWTHS_MAX: usize = 3;
const BUTTONS: u32 = 4;
/// How far from a server the user draws a wall, which partitions the network.
const WALL_DISTANCE: f64 = 9.0;

/// Usually presses Next. One time in five, does something on the stage instead.
fn take_random_step(user: &mut User, random: &mut Stream) {
    match random.choose(50) {
        0 => user.page.wait(Span::from_ms(random.choose(3_000).into())),
        1..10 => act_randomly(user, random),
        _ => user.press_next(),
    }
}

/// Draws a wall, moves a person, crashes or restarts a server, heals a wall, or makes a request.
pub(super) fn act_randomly(user: &mut User, random: &mut Stream) {
    let player = &user.page.run.player;
    let config = player.config();
    let server = NodeId(random.choose(config.servers));
    let client = NodeId(config.servers + random.choose(config.clients));
    let picture = user.picture();
    let client_to_server = [client, server].map(|node| center(&picture, player.names().name(node)));
    let server_box = find(&picture, "rect", player.names().name(server))[0].extent();
    let around_server = server_box.outline(WALL_DISTANCE);
    let [_, top_right, bottom_right, ..] = around_server;

    match random.choose(9) {
        0 => user.drag(StagePart::Ground, &around_server),
        1 => user.drag(StagePart::Ground, &[top_right, bottom_right]),
        2 => user.drag(StagePart::Node(client), &client_to_server),
        3 => user.click(StagePart::Power(server)),
        4 => user.click(StagePart::Wall(0)),
        _ => user.click(StagePart::Button(random.choose(BUTTONS) as usize)),
    }
}

fn server_positions(picture: &Element) -> Vec<Point> {
    let names = texts(picture, "server name");
    names.iter().map(|name| center(picture, name)).collect()
}

#[test]
fn random_play_never_obscures_a_text_and_rarely_outgrows_the_places() {
    let built_in = library().catalog().stores().iter().map(|store| store.name);
    let stores = built_in.chain(LARGER_STORES);
    let cases = stores.flat_map(|store| [PHONE, LAPTOP, DESKTOP].map(|size| (store, size)));

    for (seed, (store, size)) in (0..).zip(cases) {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let mut user = User::with_size(store, size);
        let mut positions = vec![server_positions(&user.picture())];

        for step in 0..STEPS {
            take_random_step(&mut user, &mut random);

            let picture = user.picture();
            positions.push(server_positions(&picture));
            let obscured = misfits_in(&picture);
            assert!(obscured.is_empty(), "{store} at {size:?}, step {step}: {obscured:?}");
        }
        positions.dedup();
        assert!(positions.len() <= 1 + GROWTHS_MAX, "{store} at {size:?}: {positions:?}");
    }
}
