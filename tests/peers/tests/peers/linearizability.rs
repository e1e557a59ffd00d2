//! The linearizability checkers of the crates `stateright` and `todc-utils` give the same verdicts as ours.

use kvs_check::Budget;
use kvs_peers::checkers;
use kvs_peers::histories::{Event, Op, Recipe};

/// Makes the last read return `value`, along with all reads of the same client that had the same result.
fn falsify_last_read(history: &mut [Event], value: u32) {
    let Some(&last) = history
        .iter()
        .rfind(|event| matches!(event.op, Op::Read(_)) && !event.is_call)
    else {
        return;
    };
    for event in history {
        if event.client == last.client && event.op == last.op {
            event.op = Op::Read(value);
        }
    }
}

/// Returns a history whose last read may return a stale or unwritten value. Consecutive seeds go through all
/// combinations of 2 to 5 clients with the values 0 to 7.
fn short_history(seed: u32) -> Vec<Event> {
    let recipe = Recipe {
        clients: 2 + seed % 4,
        operations: 8,
        is_legal: true,
        seed: seed.into(),
    };
    let mut history = recipe.history();
    falsify_last_read(&mut history, seed / 4 % 8);
    history
}

#[test]
fn stateright_and_todc_agree_with_us_on_short_histories() {
    let mut accepted = 0;
    let mut rejected = 0;
    for seed in 0..4_000 {
        let history = short_history(seed);

        let is_linearizable = checkers::ours(&history, Budget::LIVE).expect("the budget suffices");

        assert_eq!(
            checkers::stateright(&history),
            is_linearizable,
            "seed {seed}: {history:#?}"
        );
        assert_eq!(checkers::todc(&history), is_linearizable, "seed {seed}: {history:#?}");
        if is_linearizable {
            accepted += 1;
        } else {
            rejected += 1;
        }
    }

    assert!(accepted > 500, "only {accepted} histories were accepted");
    assert!(rejected > 500, "only {rejected} histories were rejected");
}

fn long_recipe(seed: u64) -> Recipe {
    Recipe {
        clients: 4,
        operations: 300,
        is_legal: true,
        seed,
    }
}

#[test]
fn todc_agrees_with_us_that_long_correct_histories_are_linearizable() {
    for seed in 0..40 {
        let history = long_recipe(seed).history();

        assert_eq!(checkers::ours(&history, Budget::LIVE), Some(true), "seed {seed}");
        assert!(checkers::todc(&history), "seed {seed}: {history:#?}");
    }
}

#[test]
fn todc_agrees_with_us_on_long_histories_with_a_stale_read() {
    for seed in 0..40 {
        let with_stale_read = Recipe {
            is_legal: false,
            ..long_recipe(seed)
        };
        let history = with_stale_read.history();

        let is_linearizable = checkers::ours(&history, Budget::LIVE).expect("the budget suffices");

        assert_eq!(checkers::todc(&history), is_linearizable, "seed {seed}: {history:#?}");
    }
}
