//! Puzzles: which schedules make one, what its board shows, and how Undo and hints work.

use kvs_core::server::ReplicatedLog;
use kvs_core::stores::raft::Raft;
use kvs_draw::board::Board;
use kvs_draw::figure::Drawing;
use kvs_lesson::puzzle::{Attempt, Hint, Puzzle, Turn};
use kvs_lesson::scene::Scene;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_sim::Fate;
use kvs_sim::moves::MoveInput;

use crate::drawing::{attribute, misfits_in, parts, texts};
use crate::support::parse_schedule;

const TWO_VOTES: &str = r#"
zoo raft pre-vote=off vote-once=off
card term voted-for
allow fire Election "time out"
allow reboot
puzzle "Get a second vote."
goal invariant "one vote per term" broken
fire Election S1
exchange RequestVote from S1 to S2
fire Election S3
exchange RequestVote from S3 to S2
expect invariant "one vote per term" broken"#;

fn begin() -> Attempt {
    Attempt::new(
        Puzzle::new(&parse_schedule(TWO_VOTES).unwrap())
            .unwrap()
            .unwrap()
            .into(),
    )
}

/// Returns the positions of some random games, each with the position before it.
fn random_positions() -> Vec<(Attempt, Attempt)> {
    let mut positions = Vec::new();
    for seed in 1..=12 {
        let mut attempt = begin();
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        while attempt.can_move() && attempt.play().moves().len() < 12 {
            let mut actions: Vec<_> = attempt.offers().into_iter().map(|offer| offer.action).collect();
            if !attempt.inbox().is_empty() && random.choose(3) > 0 {
                actions = attempt
                    .inbox()
                    .into_iter()
                    .map(|message| MoveInput::Message(Fate::Deliver, message.name))
                    .collect();
            }
            let before = attempt.clone();
            attempt.take(Turn::Move(
                actions[random.choose(actions.len().try_into().unwrap()) as usize].clone(),
            ));
            assert_eq!(
                attempt.play().moves().len(),
                before.play().moves().len() + 1,
                "what is offered is possible"
            );
            positions.push((before, attempt.clone()));
        }
    }
    positions
}

fn still(attempt: &Attempt) -> Drawing {
    attempt.board().draw_for_export(1_000.0, 440.0)
}

/// Returns the server whose name stands nearest to a height.
fn server_at(drawing: &Drawing, y: f64) -> u32 {
    let distance = |server: &u32| {
        let name = parts(drawing)
            .find(|part| part.text == format!("S{}", server + 1))
            .unwrap();
        (attribute(name, "y").parse::<f64>().unwrap() - y).abs()
    };
    (0..3)
        .min_by(|one, other| distance(one).total_cmp(&distance(other)))
        .unwrap()
}

fn terms(attempt: &Attempt) -> [String; 3] {
    let world = attempt.play().runner().world();
    [0, 1, 2].map(|server| {
        let log = world.node(NodeId(server)).get::<ReplicatedLog<Raft>>().unwrap();
        serde_json::to_value(log.agreement()).unwrap()["term"].to_string()
    })
}

/// Returns the sender and receiver of each arrow, in the order of arrival.
fn drawn_arrows(drawing: &Drawing) -> Vec<(u32, u32)> {
    let mut arrows = Vec::new();
    for arrow in parts(drawing).filter(|part| attribute(part, "class").starts_with("f-arrow")) {
        let path: Vec<f64> = attribute(arrow, "d")
            .split(['M', 'L', ' '])
            .flat_map(str::parse)
            .collect();
        let [from_x, from_y, to_x, to_y] = *path.first_chunk().unwrap();
        assert!(from_x < to_x, "a message arrives after it is sent");
        arrows.push((to_x, (server_at(drawing, from_y), server_at(drawing, to_y))));
    }
    arrows.sort_by(|(one, _), (other, _)| one.total_cmp(other));
    arrows.into_iter().map(|(_, link)| link).collect()
}

/// Returns the sender and receiver of each delivered message.
fn deliveries(attempt: &Attempt) -> Vec<(u32, u32)> {
    let mut delivered = Vec::new();
    for made in attempt.play().moves() {
        if let MoveInput::Message(_, name) = &made.action {
            delivered.push((name.from.0, name.to.0));
        }
    }
    delivered
}

#[test]
fn cards_have_the_terms_of_raft_and_each_delivery_has_its_arrow() {
    for (_, attempt) in random_positions() {
        let drawing = still(&attempt);

        assert_eq!(texts(&drawing, "f-large"), terms(&attempt));
        assert_eq!(drawn_arrows(&drawing), deliveries(&attempt));
    }
}

#[test]
fn a_card_counts_all_entries_that_it_has_no_room_for() {
    let puts = "C1: put x=1 expect ok\n".repeat(20);
    let scene = Scene::new(
        &parse_schedule(&format!("zoo raft replicas=1\nrun 2s\n{puts}")).unwrap(),
        crate::library(),
    )
    .unwrap();
    let (recording, end) = scene.first_run();
    let drawing = Board::from_timed_steps(recording.clone(), vec![end], 1).draw(1_000.0, 440.0);
    let small = texts(&drawing, "f-small");
    let shown = small.iter().filter(|text| **text == "term 1").count();
    // The leader begins with a no-op.
    assert!(
        small.iter().any(|text| text.ends_with(&format!("last {shown} of 21"))),
        "{small:?}"
    );
}

#[test]
fn no_text_overlaps_another_in_any_position() {
    for (_, attempt) in random_positions() {
        for width in [340.0, 720.0, 1_000.0] {
            assert_eq!(
                misfits_in(&attempt.board().draw(width, 480.0), width),
                [""; 0],
                "{width} px"
            );
        }
    }
}

#[test]
fn undo_and_dragging_now_lead_to_the_position_before() {
    for (before, mut attempt) in random_positions() {
        let mut dragged = attempt.clone();
        dragged.take(Turn::Show(before.play().moves().len()));
        assert_eq!(
            still(&dragged).description.split_once("S1:"),
            still(&before).description.split_once("S1:")
        );

        attempt.take(Turn::Undo(1));
        assert_eq!(attempt.board(), before.board());
    }
}

#[test]
fn hints_win_from_any_position_and_the_rule_repels_each_of_these_attacks() {
    for (mut attempt, _) in random_positions().into_iter().step_by(11) {
        for _ in 0..8 {
            attempt.take(Turn::Hint);
            match attempt.hint().cloned() {
                Some(Hint::Move { action, .. }) => attempt.take(Turn::Move(action)),
                Some(Hint::GoBack(moves)) => attempt.take(Turn::Undo(moves)),
                Some(Hint::NoWay) | None => break,
            }
        }
        assert!(attempt.is_won(), "{}", still(&attempt).description);

        let mut store = attempt.puzzle().config.clone();
        store.set("vote-once", "on").unwrap();
        attempt.replay_with(&store);
        assert!(attempt.is_repelled(), "{}", still(&attempt).description);
    }
}

#[test]
fn the_second_vote_is_circled_and_not_the_second_leader() {
    let drawing = still(&Attempt::solved(begin().puzzle().clone()));
    let circle = parts(&drawing)
        .find(|part| part.tag == "circle" && attribute(part, "class").contains("f-bad"))
        .unwrap();
    // An exchange takes two moves, so S3's request reaches S2 in the fifth.
    let fifth = parts(&drawing).find(|part| part.text == "5").unwrap();

    assert_eq!(server_at(&drawing, attribute(circle, "cy").parse().unwrap()), 1);
    assert_eq!(attribute(circle, "cx"), attribute(fifth, "x"));
}

#[test]
fn a_phone_says_what_the_culprit_does_without_growing() {
    let attempt = Attempt::solved(begin().puzzle().clone());
    let drawing = attempt.board().draw(340.0, 480.0);

    assert_eq!(
        texts(&drawing, "f-bad").join(" "),
        format!("S2 {}", attempt.culprit().unwrap().action.unwrap())
    );
    assert_eq!(drawing.height, 480.0);
}

#[test]
fn a_stale_read_is_circled_also_if_its_store_allows_it() {
    let text = "zoo replicated\npuzzle \"Miss it.\"\ngoal linearizable broken\nput x=1 -> R1\nget x -> R2";
    let attempt = Attempt::solved(Puzzle::new(&parse_schedule(text).unwrap()).unwrap().unwrap().into());

    let culprit = attempt.culprit().unwrap();
    assert_eq!(culprit.step, 1);
    assert_eq!(culprit.node, NodeId(1));
}

#[test]
fn a_puzzle_whose_solution_misses_its_goal_is_refused() {
    let schedule = parse_schedule(&TWO_VOTES.replace("vote-once=off", "")).unwrap();
    assert_eq!(Puzzle::new(&schedule).unwrap_err().line, 6, "the line with `puzzle`");
}

#[test]
fn a_puzzle_in_which_time_would_pass_is_refused() {
    for line in ["run 1s", "put x=1 expect ok"] {
        let error = parse_schedule(&format!("{TWO_VOTES}\n{line}")).unwrap_err().to_string();
        assert!(error.contains("time stands still"), "{error}");
    }
}

#[test]
fn allowed_moves_need_a_puzzle() {
    let error = parse_schedule("zoo raft\nallow reboot\nrun 1s").unwrap_err();
    assert!(error.to_string().contains("need a `puzzle`"), "{error}");
}

#[test]
fn an_unknown_field_of_a_card_is_refused_with_a_known_one() {
    let error = parse_schedule("zoo raft\ncard vote").unwrap_err();
    assert!(error.to_string().contains("voted-for"), "{error}");
}
