//! The picture of a puzzle: a card with each server's state, an arrow for each message, and a circle around the move
//! that is to blame.
//!
//! In a puzzle, the reader breaks a store move by move, by delivering messages and firing timers.

use kvs_core::server::ReplicatedLog;
use kvs_core::stores::raft::Raft;
use kvs_draw::board::Board;
use kvs_draw::figure::Drawing;
use kvs_draw::markup::Element;
use kvs_lesson::puzzle::{Attempt, Puzzle};
use kvs_lesson::scene::Scene;
use kvs_process::process::NodeId;
use kvs_search::moves::MoveInput;

use super::{RandomMove, begin, random_moves, still};
use crate::drawing::{attribute, misfits_in, parts};
use crate::support::parse_schedule;

const SERVERS: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];
const S2: NodeId = NodeId(1);
const PHONE_WIDTH: f64 = 340.0;
const HEIGHT: f64 = 480.0;

#[derive(Debug, PartialEq)]
struct Delivery {
    from: NodeId,
    to: NodeId,
}

/// Returns the server whose card stands nearest to a height.
fn server_at(drawing: &Drawing, y: f64) -> NodeId {
    let cards: Vec<&Element> = parts(drawing)
        .filter(|part| attribute(part, "class").starts_with("node server"))
        .collect();
    let distance = |server: &NodeId| {
        let name = format!("S{}", server.index() + 1);
        let card = cards
            .iter()
            .find(|card| texts_within(card).first() == Some(&name))
            .unwrap();
        let body = &card.children[0];
        let [top, height] = ["y", "height"].map(|name| attribute(body, name).parse::<f64>().unwrap());
        (top + height / 2.0 - y).abs()
    };
    SERVERS
        .into_iter()
        .min_by(|one, other| distance(one).total_cmp(&distance(other)))
        .unwrap()
}

/// Returns the texts in the rows of cards that are about a topic.
fn card_texts(element: &Element, topic: &str) -> Vec<String> {
    if attribute(element, "data-topic") == topic {
        return texts_within(element);
    }
    element
        .children
        .iter()
        .flat_map(|child| card_texts(child, topic))
        .collect()
}

fn texts_within(element: &Element) -> Vec<String> {
    let own = (element.tag == "text").then(|| element.text.clone());
    own.into_iter()
        .chain(element.children.iter().flat_map(texts_within))
        .collect()
}

fn terms(attempt: &Attempt) -> [String; 3] {
    let world = attempt.play().runner().world();
    SERVERS.map(|server| {
        let log = world.node(server).get::<ReplicatedLog<Raft>>().unwrap();
        serde_json::to_value(log.agreement()).unwrap()["term"].to_string()
    })
}

/// Returns the sender and receiver of each arrow, in the order of arrival.
fn drawn_arrows(drawing: &Drawing) -> Vec<Delivery> {
    let mut arrows = Vec::new();
    for arrow in parts(drawing).filter(|part| attribute(part, "class").starts_with("f-arrow")) {
        let path: Vec<f64> = attribute(arrow, "d")
            .split(['M', 'L', ' '])
            .flat_map(str::parse)
            .collect();
        let [from_x, from_y, to_x, to_y] = *path.first_chunk().unwrap();
        assert!(from_x < to_x, "a message arrives after it is sent");
        let from = server_at(drawing, from_y);
        let to = server_at(drawing, to_y);
        arrows.push((to_x, Delivery { from, to }));
    }
    arrows.sort_by(|(one, _), (other, _)| one.total_cmp(other));
    arrows.into_iter().map(|(_, link)| link).collect()
}

/// Returns the sender and receiver of each delivered message.
fn deliveries(attempt: &Attempt) -> Vec<Delivery> {
    let mut delivered = Vec::new();
    for made in attempt.play().moves() {
        if let MoveInput::Message(_, name) = &made.action {
            delivered.push(Delivery {
                from: name.from,
                to: name.to,
            });
        }
    }
    delivered
}

#[test]
fn picture_matches_the_run_after_any_move() {
    for RandomMove { case, after, .. } in random_moves() {
        let drawing = still(&after);

        assert_eq!(
            card_texts(&drawing.root, "term"),
            terms(&after).map(|term| format!("term {term}")),
            "{case}: the terms on the cards"
        );
        assert_eq!(drawn_arrows(&drawing), deliveries(&after), "{case}: the arrows");
    }
}

#[test]
fn card_with_a_long_log_numbers_the_entries_that_it_shows() {
    let puts = "C1: put x=1 expect ok\n".repeat(20);
    let text = format!(
        "zoo raft replicas=1
        card log
        run 2s
        {puts}"
    );
    let scene = Scene::new(&parse_schedule(&text).unwrap(), crate::library()).unwrap();
    let (recording, end) = scene.first_run();

    let board = Board::from_timed_steps(recording.clone(), vec![end], 1).with_header(&scene.header);

    let labels = card_texts(&board.draw(1_000.0, 440.0).root, "log");
    // The leader begins with a no-op.
    assert_eq!(labels.last().unwrap(), "entry 21");
}

#[test]
fn no_text_overlaps_another_after_any_move() {
    for RandomMove { case, after, .. } in random_moves() {
        for width in [PHONE_WIDTH, 720.0, 1_000.0] {
            let misfits = misfits_in(&after.board().draw(width, HEIGHT), width);

            assert!(misfits.is_empty(), "{case}, {width} px: {misfits:?}");
        }
    }
}

#[test]
fn circle_marks_the_second_vote_rather_than_the_second_leader() {
    let drawing = still(&Attempt::solved(begin().puzzle().clone()));
    let circle = parts(&drawing)
        .find(|part| part.tag == "circle" && attribute(part, "class").contains("f-bad"))
        .unwrap();
    // An exchange takes two moves, so S3's request reaches S2 in the fifth.
    let fifth = parts(&drawing).find(|part| part.text == "5").unwrap();

    assert_eq!(server_at(&drawing, attribute(circle, "cy").parse().unwrap()), S2);
    assert_eq!(attribute(circle, "cx"), attribute(fifth, "x"));
}

#[test]
fn solved_puzzle_fits_on_a_phone_and_describes_the_mistake() {
    let attempt = Attempt::solved(begin().puzzle().clone());

    let drawing = attempt.board().draw(PHONE_WIDTH, HEIGHT);

    let mistake = format!("S2 {}", attempt.culprit().unwrap().action.unwrap());
    assert!(drawing.description.contains(&mistake), "{}", drawing.description);
    assert_eq!(drawing.height, HEIGHT);
}

#[test]
fn stale_read_is_blamed_even_if_its_store_allows_stale_reads() {
    let text = "zoo replicated
        puzzle \"Miss it.\"
        goal linearizable broken
        put x=1 -> R1
        get x -> R2";
    let attempt = Attempt::solved(Puzzle::new(&parse_schedule(text).unwrap()).unwrap().unwrap().into());

    let culprit = attempt.culprit().unwrap();
    assert_eq!(culprit.step, 1, "the get");
    assert_eq!(culprit.node, NodeId(1), "R2");
}
