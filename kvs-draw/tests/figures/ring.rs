//! The figure of the hash ring: how many keys each server holds, and how many move.

use kvs_draw::figure::Drawing;
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;

use super::{between, roomy, wide};
use crate::drawing::texts;
use crate::runs::run;

/// Returns the keys that each of the first four servers holds.
fn keys(player: &Player) -> [Vec<String>; 4] {
    [0, 1, 2, 3].map(|server| player.world().node(NodeId(server)).as_server().unwrap().lines())
}

/// Where the keys of a server have come from.
struct KeyCounts {
    stayed: usize,
    moved_in: usize,
}

/// Adds a fourth server to a store with 60 keys. Returns the counts of each server, and the figure.
fn grow(router: &str) -> (Vec<KeyCounts>, Drawing) {
    let start = format!("zoo sharded routing=sticky router={router}\nfill 60\nsettle\n");
    let before = run(&start);
    let after = run(&format!("{start}join S4\nsettle"));

    let mut counts = Vec::new();
    for (old, new) in keys(&before).iter().zip(keys(&after)) {
        let stayed = new.iter().filter(|key| old.contains(key)).count();
        let moved_in = new.len() - stayed;
        counts.push(KeyCounts { stayed, moved_in });
    }
    (counts, roomy(Figure::Ring, &after))
}

fn moved(counts: &[KeyCounts]) -> f64 {
    counts.iter().map(|count| count.moved_in as f64).sum()
}

#[test]
fn the_ring_counts_the_keys_that_stay_and_move_and_those_that_would_with_the_other_placement() {
    let (on_ring, ring) = grow("ring");
    let (by_modulo, modulo) = grow("modulo");

    for (counts, drawing) in [(&on_ring, &ring), (&by_modulo, &modulo)] {
        let said = texts(drawing, "")
            .into_iter()
            .filter(|text| text.ends_with(" stay") || text.ends_with(" move in"));
        let expected = counts
            .iter()
            .flat_map(|KeyCounts { stayed, moved_in }| [format!("{stayed} stay"), format!("{moved_in} move in")]);

        assert_eq!(said.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    }
    assert_eq!(between(&ring, "With hash mod n, ", " would"), moved(&by_modulo));
    assert_eq!(between(&modulo, "On a ring, ", " would"), moved(&on_ring));
    assert_eq!(
        between(&modulo, "With hash mod n, ", " of 60 keys move"),
        moved(&by_modulo)
    );
}

#[test]
fn the_ring_gives_no_count_for_a_server_that_is_down() {
    let drawing = roomy(
        Figure::Ring,
        &run("zoo sharded routing=sticky journal=on\nfill 60\nsettle\ncrash S2"),
    );

    let said = texts(&drawing, "");
    let counts = said.iter().filter(|text| text.ends_with(" keys")).count();
    assert_eq!(counts, 2, "only S1 and S3 are up: {said:?}");
}

#[test]
fn the_ring_counts_the_keys_that_servers_have_handed_over() {
    let start = "zoo sharded routing=sticky virtual-nodes=4\nfill 60\nsettle\n";
    let [.., held_before] = keys(&run(start));
    assert_eq!(held_before, [""; 0]);

    let player = run(&format!("{start}join S4\nsettle"));

    let [.., held] = keys(&player);
    assert!(!held.is_empty(), "S4 has received no keys");
    let description = wide(Figure::Ring, &player).description;
    let expected = format!("On the ring, {} of 60 keys move", held.len());
    assert!(description.contains(&expected), "{description}");
}
