//! The traces of earlier messages tell how a request has got its reply.

use kvs_draw::stage::{Stage, StageOptions};
use kvs_layout::{Item, LineKind};

use crate::runs::run;

/// Lists the arrows of a schedule's last picture that have arrived, such as `C1 → R1`.
fn arrows_after(schedule: &str) -> Vec<String> {
    let player = run(schedule);
    let options = StageOptions::default().for_paper();
    let sheet = Stage::new(&player, &options, 720.0, 0.0).sheet();
    let name_of = |node: usize| {
        let title = sheet.items.iter().find_map(|item| match item {
            Item::Panel(card) if card.nodes == [node] => card.children.iter().find_map(words_of),
            _ => None,
        });
        title.unwrap()
    };

    let arrows = sheet.items.iter().filter_map(|item| match item {
        Item::Line(line) if line.kind == LineKind::Arrow && line.has_head => Some(line),
        _ => None,
    });
    let mut arrows: Vec<String> = arrows
        .map(|line| format!("{} → {}", name_of(line.nodes[0]), name_of(line.nodes[1])))
        .collect();
    arrows.sort();
    arrows
}

fn words_of(item: &Item) -> Option<&str> {
    match item {
        Item::Text(text) => Some(&text.words),
        _ => None,
    }
}

#[test]
fn a_write_that_waits_for_all_replicas_shows_each_answer() {
    let arrows = arrows_after("zoo abd write-quorum=3 retry-after=60s\nC1: put x=1 -> R1 expect ok");

    assert_eq!(
        arrows,
        ["C1 → R1", "R1 → C1", "R1 → R2", "R1 → R3", "R2 → R1", "R3 → R1"]
    );
}

#[test]
fn a_client_who_runs_her_own_transaction_shows_her_last_exchange() {
    let arrows = arrows_after("zoo transactions shards=1 spares=0\nC1: get x expect none");

    assert_eq!(arrows, ["C1 → S1", "S1 → C1"]);
}

#[test]
fn a_request_that_is_lost_at_a_crashed_leader_shows_its_way_to_the_next() {
    let arrows = arrows_after(
        "zoo linearizable clients=1
        run 1s
        C1: put x=1 expect ok
        crash L1
        C1: put x=2 expect ok",
    );

    assert!(arrows.iter().any(|arrow| arrow.starts_with("P1 → L")), "{arrows:?}");
}
