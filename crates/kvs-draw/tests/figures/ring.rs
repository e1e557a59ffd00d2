//! The figure of the hash ring: how many keys each server holds, and how many move.

use kvs_draw::figure::{FigureOptions, draw};
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;

use super::{all_texts, draw_large, draw_medium, number_in};
use crate::runs::{SixKeys, run};

/// The server that joins.
const S4: NodeId = NodeId(3);
const SERVERS: [NodeId; 4] = [NodeId(0), NodeId(1), NodeId(2), S4];

fn keys(player: &Player, server: NodeId) -> Vec<String> {
    player.world().node(server).as_server().unwrap().lines()
}

/// A store with 60 keys, before and after a fourth server joins.
struct Join {
    before: Player,
    after: Player,
}

impl Join {
    fn with_options(options: &str) -> Self {
        let start = format!(
            "
            zoo sharded routing=sticky {options}
            fill 60
            settle
            "
        );
        let join = "
            join S4
            settle
        ";
        Self {
            before: run(&start),
            after: run(&[start.as_str(), join].join("\n")),
        }
    }

    fn keys_moved_to(&self, server: NodeId) -> usize {
        let old = keys(&self.before, server);
        keys(&self.after, server)
            .iter()
            .filter(|key| !old.contains(key))
            .count()
    }

    fn keys_moved(&self) -> f64 {
        SERVERS.iter().map(|server| self.keys_moved_to(*server) as f64).sum()
    }
}

#[test]
fn each_server_shows_how_many_keys_stay_and_move_in() {
    for router in ["router=ring", "router=modulo"] {
        let join = Join::with_options(router);
        let mut expected = Vec::new();
        for server in SERVERS {
            let moved = join.keys_moved_to(server);
            let stayed = keys(&join.after, server).len() - moved;
            expected.extend([format!("{stayed} stay"), format!("{moved} move in")]);
        }

        let drawing = draw_large(Figure::Ring, &join.after);

        let mut counts = all_texts(&drawing);
        counts.retain(|text| text.ends_with(" stay") || text.ends_with(" move in"));
        assert_eq!(counts, expected, "{router}");
    }
}

#[test]
fn figure_compares_the_moved_keys_with_those_of_the_other_placement() {
    let on_ring = Join::with_options("router=ring");
    let by_modulo = Join::with_options("router=modulo");

    let ring = draw_large(Figure::Ring, &on_ring.after);
    let modulo = draw_large(Figure::Ring, &by_modulo.after);

    assert_eq!(number_in(&ring, "With hash mod n, # would"), by_modulo.keys_moved());
    assert_eq!(number_in(&modulo, "On a ring, # would"), on_ring.keys_moved());
    assert_eq!(
        number_in(&modulo, "With hash mod n, # of 60 keys move"),
        by_modulo.keys_moved()
    );
}

#[test]
fn the_ring_gives_no_count_for_a_server_that_is_down() {
    let player = run("
        zoo sharded routing=sticky journal=on
        fill 60
        settle
        crash S2
    ");

    let drawing = draw_large(Figure::Ring, &player);

    let labels = all_texts(&drawing);
    let counts = labels.iter().filter(|text| text.ends_with(" keys")).count();
    assert_eq!(counts, 2, "only S1 and S3 are up: {labels:?}");
}

#[test]
fn description_counts_the_keys_that_the_new_server_has_received() {
    let join = Join::with_options("virtual-nodes=4");
    assert_eq!(keys(&join.before, S4), [""; 0]);
    let received = keys(&join.after, S4).len();
    assert_ne!(received, 0);

    let description = draw_medium(Figure::Ring, &join.after).description;

    let expected = format!("On the ring, {received} of 60 keys move");
    assert!(description.contains(&expected), "{description}");
}

#[test]
fn few_keys_are_listed_with_their_old_owners() {
    for router in ["modulo", "ring"] {
        let join = SixKeys::with_router(router);

        let drawing = draw(Figure::Ring, &join.after, &FigureOptions::new(368.0, 440.0));

        for (key, from, to) in join.moves() {
            let mut sentences = drawing.description.split(". ");
            let sentence = sentences.find(|sentence| sentence.contains(&key)).unwrap();
            assert!(sentence.starts_with(&format!("{to} gets ")), "{sentence}");
            assert!(sentence.ends_with(&format!(" from {from}")), "{sentence}");
            assert!(all_texts(&drawing).contains(&&*format!("from {from}")), "{router}");
        }
    }
}

#[test]
fn each_of_few_keys_is_named_on_the_ring_and_in_its_row() {
    let join = SixKeys::with_router("ring");

    for width in [350.0, 368.0, 720.0] {
        let drawing = draw(Figure::Ring, &join.after, &FigureOptions::new(width, 300.0));

        for key in ["apple", "banana", "cherry", "date", "elder", "fig"] {
            let count = all_texts(&drawing).iter().filter(|text| **text == key).count();
            assert_eq!(count, 2, "{key} at {width} px");
        }
    }
}
