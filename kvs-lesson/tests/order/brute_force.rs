//! Compares the ordering game with brute force, on random histories.
//!
//! In the ordering game, the reader puts the operations of a history into an order that a guarantee allows and that
//! explains each read, or claims that there is none.

use std::collections::BTreeSet;

use kvs_draw::figure::order::draw_with_sliders;
use kvs_player::order::{OrderGame, OrderMove, OrderStatus};
use kvs_process::store::Guarantee;
use kvs_sim::History;

use super::oracle::{explains, holds_by_brute_force, is_allowed, permutations};
use super::random::{Dice, OPERATIONS, random_move, random_scene};
use crate::drawing::attribute;

/// Asserts that the picture has the point of each operation, from left to right in the game's order.
fn assert_shows_order(game: &OrderGame, case: &str) {
    const WIDTH: f64 = 360.0;
    const WIDTH_OF_NAMES: f64 = 46.0;
    let root = draw_with_sliders(game, WIDTH);
    let sliders = &root.children[root.children.len() - game.order().len()..];
    let places: Vec<f64> = game
        .order()
        .iter()
        .map(|operation| attribute(&sliders[*operation], "cx").parse().unwrap())
        .collect();

    assert!(places.is_sorted(), "{case}: {places:?}");
    assert!(
        places.iter().all(|x| (WIDTH_OF_NAMES..WIDTH).contains(x)),
        "{case}: {places:?}"
    );
}

fn assert_claim_of_no_order_is_judged(mut game: OrderGame, has_order: bool, case: &str) {
    game.play(OrderMove::ClaimNoOrder);

    let expected = if has_order {
        OrderStatus::Refuted
    } else {
        OrderStatus::Solved
    };
    assert_eq!(game.status(), expected, "{case}");
}

fn assert_solution_is_shown(mut game: OrderGame, has_order: bool, case: &str) {
    game.play(OrderMove::ShowSolution);

    assert_eq!(game.status(), OrderStatus::SolutionShown, "{case}");
    assert_eq!(game.is_valid(), has_order, "{case}: whether the shown order is valid");
    assert_shows_order(&game, case);
}

#[test]
fn game_has_a_solution_exactly_if_brute_force_finds_one() {
    let orders = permutations(OPERATIONS);
    let mut guarantees_kept = BTreeSet::new();
    for seed in 0..300 {
        let (scene, history) = random_scene(seed);

        for game in &scene.games {
            let guarantee = game.task().guarantee;
            let case = format!("{guarantee:?}, seed {seed}");
            let has_order = holds_by_brute_force(guarantee, &history, &orders);

            assert_claim_of_no_order_is_judged(game.clone(), has_order, &case);
            assert_solution_is_shown(game.clone(), has_order, &case);
        }
        guarantees_kept.insert(scene.games.iter().filter(|game| game.has_order()).count());
    }

    assert_eq!(
        guarantees_kept,
        BTreeSet::from([0, 1, 2, 3]),
        "the histories should range from keeping no guarantee to keeping all"
    );
}

fn arrange_step_by_step(game: &mut OrderGame, goal: &[usize]) {
    for (position, operation) in goal.iter().enumerate() {
        for _ in position..game.order().iter().position(|other| other == operation).unwrap() {
            game.play(OrderMove::Earlier(*operation));
        }
    }
}

fn assert_current_order_is_judged(game: &OrderGame, history: &History, case: &str) {
    // Under causal memory, one order needn't explain the reads of all clients.
    if game.task().guarantee != Guarantee::CausalMemory {
        let wrong_read = game.describe_wrong_read();
        assert_eq!(
            wrong_read.is_none(),
            explains(history, game.order(), None),
            "{case}: {wrong_read:?}"
        );
    }
    if game.is_valid() {
        assert!(game.is_over(), "{case}: a valid order doesn't end {game:?}");
    }
}

#[test]
fn moves_reach_exactly_the_orders_that_the_guarantee_allows() {
    let orders = permutations(OPERATIONS);
    for seed in 0..30 {
        let (scene, history) = random_scene(seed);
        let mut dice = Dice { state: seed };

        for mut game in scene.games {
            let guarantee = game.task().guarantee;
            let case = format!("{guarantee:?}, seed {seed}");

            // No move leads to a forbidden order.
            for _ in 0..40 {
                game.play(random_move(&mut dice));

                assert!(is_allowed(guarantee, &history, game.order()), "{case}: {game:?}");
                assert_shows_order(&game, &case);
                assert_current_order_is_judged(&game, &history, &case);
            }

            // Each allowed order can be reached.
            for goal in orders.iter().filter(|order| is_allowed(guarantee, &history, order)) {
                arrange_step_by_step(&mut game, goal);

                assert_eq!(game.order(), goal, "{case}");
            }
        }
    }
}
