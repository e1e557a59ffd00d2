//! The page explains an anomaly, such as a stale read, with arrows between nodes. An arrow is labeled like `C1 → R1:
//! request`, or like `R1 → R2: missing` if no such message has arrived.

use std::collections::BTreeSet;

use kvs_player::{Player, violations};
use kvs_sim::TraceEvent;
use kvs_web::model::anomaly::AnomalyExplanation;

use crate::players::player_after;

/// Plays random requests while `server` is first cut off from `peer`, and later crashes.
fn run_with_faults(store: &str, server: &str, peer: &str) -> Player {
    player_after(&format!(
        "zoo {store}
         traffic every 50ms keys 2 reads 50%
         run 1s
         cut {server} | {peer}
         run 2s
         heal
         crash {server}
         run 2s
         restart {server}
         run 5s"
    ))
}

fn arrows_of_all_anomalies(player: &Player) -> Vec<String> {
    violations(player.recording(), player.now())
        .iter()
        .flat_map(|anomaly| AnomalyExplanation::new(player, anomaly).hop_labels)
        .map(|label| label.text)
        .collect()
}

/// Returns the links on which a message was delivered, such as `C1 → R1`.
fn used_links(player: &Player) -> BTreeSet<String> {
    let names = player.names();
    let mut links = BTreeSet::new();
    for entry in player.trace() {
        if let TraceEvent::Delivered { from, to, .. } = &entry.event {
            links.insert(format!("{} → {}", names.name(*from), names.name(*to)));
        }
    }
    links
}

#[test]
fn each_arrow_follows_a_delivered_message_unless_it_is_labeled_missing() {
    for (store, server, peer) in [("replicated", "R1", "R2"), ("local journal=off", "S1", "C1")] {
        let player = run_with_faults(store, server, peer);
        let links = used_links(&player);

        let arrows = arrows_of_all_anomalies(&player);

        assert!(!arrows.is_empty(), "{store}: no arrows to check");
        for arrow in arrows.iter().filter(|arrow| !arrow.ends_with(": missing")) {
            let (link, _) = arrow.split_once(": ").expect(arrow);
            assert!(links.contains(link), "{store}: `{arrow}` is on none of {links:?}");
        }
    }
}
