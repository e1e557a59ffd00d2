//! The game of orders: how a schedule sets it up, its moves, and its verdicts, which are compared with brute force.

use std::collections::{BTreeMap, BTreeSet};

use kvs_draw::figure::order::draw_with_sliders;
use kvs_draw::order::{OrderGame, OrderMove, OrderStatus};
use kvs_draw::player::Player;
use kvs_lesson::scene::{Moments, Scene, Still, StillKind};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::store::Guarantee;
use kvs_sim::schedule::OrderTask;
use kvs_sim::{History, HistoryEvent, Operation};

use crate::drawing::attribute;
use crate::support::parse_schedule;

/// The number of operations in a random history.
const OPERATIONS: usize = 6;

/// A linear congruential generator, with the constants of Knuth's MMIX.
struct Dice(u64);

impl Dice {
    fn roll(&mut self, sides: usize) -> usize {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % sides
    }
}

/// Returns a script with all three games, and its history. Three clients each send two requests to a replica of their
/// choice, and the links between the replicas are slow.
fn random_scene(seed: u64) -> (Scene, History) {
    let mut dice = Dice(seed);
    let mut lines = vec![
        format!("seed {seed}"),
        "zoo replicated values=lww clients=3 direct-mail=on rumors=off anti-entropy=off latency-max=200ms".into(),
    ];
    lines.extend(OrderTask::GUARANTEES.map(|guarantee| format!("order {} \"Find it.\": \"Yes.\"", guarantee.name())));
    lines.push("links R1 | R3 latency-max=2s".into());
    for number in 0..OPERATIONS {
        let key = ["x", "x", "y"][dice.roll(3)];
        let request = if dice.roll(5) < 2 {
            format!("put {key}={number}")
        } else {
            format!("get {key}")
        };
        lines.push(format!("C{}: {request} -> R{}", number % 3 + 1, dice.roll(3) + 1));
        // After each round, wait longer than a round trip, so that all clients have their replies.
        lines.push(format!(
            "run {}ms",
            if number % 3 == 2 { 410 } else { 1 + dice.roll(250) }
        ));
    }
    let scene = scene(&lines.join("\n")).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
    let (recording, end) = scene.first_run();
    let mut player = Player::at(recording.clone(), end);
    player.finish_seek();
    let history = player.history().whole().unwrap().clone();
    (scene, history)
}

fn scene(text: &str) -> Result<Scene, String> {
    Scene::new(&parse_schedule(text).unwrap(), crate::library()).map_err(|failure| failure.to_string())
}

/// Returns the value that an operation wrote or read.
fn value(operation: &Operation) -> Option<String> {
    match (operation.op(), &operation.ended.as_ref().unwrap().outcome) {
        (KVSOperation::Put(_, value), _) => Some(value.to_string()),
        (_, Outcome::Ok(response)) => response.values().unwrap().first().map(ToString::to_string),
        _ => panic!("no reply"),
    }
}

/// Whether no two operations stand in an order that the guarantee forbids.
fn keeps_rules(guarantee: Guarantee, history: &History, order: &[usize]) -> bool {
    let when = |event| history.events().iter().position(|each| *each == event);
    let must_precede = |first: usize, second: usize| {
        let one = &history.operations()[first];
        let other = &history.operations()[second];
        let in_session = one.client() == other.client() && first < second;
        match guarantee {
            Guarantee::Linearizability => when(HistoryEvent::Returned(first)) < when(HistoryEvent::Called(second)),
            Guarantee::SequentialConsistency => in_session,
            _ => in_session || (one.op().is_write() && value(one) == value(other)),
        }
    };
    (0..order.len()).all(|position| {
        order[..position]
            .iter()
            .all(|earlier| !must_precede(order[position], *earlier))
    })
}

/// Whether a single copy gives the same replies in this order: to all clients, or to that of one operation.
fn explains(history: &History, order: &[usize], reader: Option<&Operation>) -> bool {
    let mut copy = BTreeMap::new();
    for operation in order.iter().map(|index| &history.operations()[*index]) {
        let held = copy.entry(operation.op().key()).or_insert(None);
        if operation.op().is_write() {
            *held = value(operation);
        } else if reader.is_none_or(|reader| reader.client() == operation.client()) && *held != value(operation) {
            return false;
        }
    }
    true
}

fn permutations(count: usize) -> Vec<Vec<usize>> {
    let Some(last) = count.checked_sub(1) else {
        return vec![Vec::new()];
    };
    let mut all = Vec::new();
    for shorter in permutations(last) {
        all.extend((0..count).map(|position| [&shorter[..position], &[last], &shorter[position..]].concat()));
    }
    all
}

/// Checks that the points stand apart from left to right, and inside the picture.
fn assert_shows_order(game: &OrderGame) {
    let root = draw_with_sliders(game, 360.0);
    let sliders = &root.children[root.children.len() - game.order().len()..];
    let places: Vec<f64> = game
        .order()
        .iter()
        .map(|bar| attribute(&sliders[*bar], "cx").parse().unwrap())
        .collect();
    assert!(places.is_sorted(), "{places:?}");
    // The names take the first 46 pixels.
    assert!(places.iter().all(|x| (46.0..360.0).contains(x)), "{places:?}");
}

fn holds_by_brute_force(guarantee: Guarantee, history: &History, orders: &[Vec<usize>]) -> bool {
    let allowed: Vec<_> = orders
        .iter()
        .filter(|order| keeps_rules(guarantee, history, order))
        .collect();
    let exists = |reader| allowed.iter().any(|order| explains(history, order, reader));
    match guarantee {
        Guarantee::CausalMemory => history.operations().iter().all(|operation| exists(Some(operation))),
        _ => exists(None),
    }
}

#[test]
fn the_game_the_checker_and_brute_force_agree() {
    let all = permutations(OPERATIONS);
    let mut kinds = BTreeSet::new();
    for seed in 0..300 {
        let (scene, history) = random_scene(seed);

        for game in &scene.games {
            let holds = holds_by_brute_force(game.task().guarantee, &history, &all);

            let mut denied = game.clone();
            denied.play(OrderMove::ClaimNoOrder);
            let expected = if holds {
                OrderStatus::Refuted
            } else {
                OrderStatus::Solved
            };
            assert_eq!(denied.status(), expected, "seed {seed}");

            let mut shown = game.clone();
            shown.play(OrderMove::ShowSolution);
            assert_eq!(shown.is_valid(), holds, "seed {seed}");
            assert_eq!(shown.status(), OrderStatus::SolutionShown, "seed {seed}");
            assert_shows_order(&shown);
        }
        kinds.insert(scene.games.iter().filter(|game| game.has_order()).count());
    }

    assert_eq!(
        kinds.len(),
        4,
        "some histories keep no guarantee, some one, some two, and some all: {kinds:?}"
    );
}

fn random_move(dice: &mut Dice) -> OrderMove {
    let bar = dice.roll(OPERATIONS);
    // A drag can overshoot by a tenth at either end.
    let fraction = dice.roll(120) as f64 / 100.0 - 0.1;
    match dice.roll(3) {
        0 => OrderMove::Drag(bar, fraction),
        1 => OrderMove::Earlier(bar),
        _ => OrderMove::Later(bar),
    }
}

fn arrange_with_keys(game: &mut OrderGame, goal: &[usize]) {
    for (position, bar) in goal.iter().enumerate() {
        for _ in position..game.order().iter().position(|other| other == bar).unwrap() {
            game.play(OrderMove::Earlier(*bar));
        }
    }
}

#[test]
fn no_move_breaks_the_rules_and_the_keys_reach_every_order() {
    let all = permutations(OPERATIONS);
    for seed in 0..30 {
        let (scene, history) = random_scene(seed);
        let mut dice = Dice(seed);

        for mut game in scene.games {
            let guarantee = game.task().guarantee;
            for _ in 0..40 {
                game.play(random_move(&mut dice));

                assert!(keeps_rules(guarantee, &history, game.order()), "seed {seed}: {game:?}");
                assert_shows_order(&game);
                if guarantee != Guarantee::CausalMemory {
                    assert_eq!(
                        game.describe_wrong_read().is_none(),
                        explains(&history, game.order(), None),
                        "seed {seed}"
                    );
                }
                assert!(game.is_over() || !game.is_valid(), "seed {seed}: {game:?}");
            }

            for goal in all.iter().filter(|order| keeps_rules(guarantee, &history, order)) {
                arrange_with_keys(&mut game, goal);
                assert_eq!(game.order(), goal, "seed {seed}");
            }
        }
    }
}

const STALE: &str = r#"zoo replicated values=lww
order linearizable "Find it.": "None."
order sequentially-consistent "Find it.": "Found."
isolate R3
C1: put x=1 -> R1  expect ok
C2: get x -> R3    expect none
"#;

#[test]
fn a_point_leaves_its_bar_only_without_real_time() {
    let games = scene(STALE).unwrap().games;
    for (mut game, outcome) in games.into_iter().zip([OrderStatus::Open, OrderStatus::Solved]) {
        assert_eq!(
            game.describe_wrong_read().as_deref(),
            Some("C2 got nothing, but at that point x holds 1.")
        );

        game.play(OrderMove::Drag(1, 0.0));
        game.play(OrderMove::Drag(0, 1.0));
        assert_eq!(game.status(), outcome);
    }
}

#[test]
fn a_key_pushes_the_points_that_must_stay_ahead() {
    let mut scene = scene(&format!("{STALE}C2: get y -> R3 expect none")).unwrap();
    let game = &mut scene.games[1];

    game.play(OrderMove::Earlier(2));
    assert_eq!(game.order(), [1, 2, 0]);

    game.play(OrderMove::Later(1));
    assert_eq!(game.order(), [0, 1, 2]);
}

#[test]
fn the_still_picture_has_the_solution_of_the_last_game() {
    let scene = scene(STALE).unwrap();
    let svg = Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End);
    assert!(
        svg.contains("The order: C2 reads x = nothing. C1 writes x = 1."),
        "{svg}"
    );
}

#[test]
fn a_history_that_the_board_cannot_show_is_an_error() {
    for more in ["delete x expect ok", "C2: get x", "fill 9\nrun 5s"] {
        let problem = scene(&format!("{STALE}{more}")).expect_err(more);
        assert!(problem.contains("2 to 8 puts"), "{problem}");
    }
}

#[test]
fn the_lines_of_the_games_are_printed() {
    let schedule = parse_schedule(STALE).unwrap();
    assert_eq!(parse_schedule(&schedule.to_string()).unwrap().header, schedule.header);
}

#[test]
fn a_guarantee_that_is_not_about_order_has_no_game() {
    assert!(parse_schedule(&STALE.replace("linearizable", "durable")).is_err());
}
