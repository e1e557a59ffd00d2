//! Checks histories of one register, from the events to the verdict.
//!
//! The histories have few clients, because the peers' time grows exponentially with their number.

use kvs_check::Budget;
use kvs_peers::checkers;
use kvs_peers::histories::{Event, Recipe};

use crate::table::{Figures, Row};
use crate::timing::{compare, processor_time};

pub fn rows() -> Vec<Row> {
    vec![
        Row::new(
            "check 1,000 operations of 2 clients",
            "stateright",
            check(2, true, checkers::stateright),
        ),
        Row::new(
            "find a stale read in 1,000 operations of 5 clients",
            "todc-utils",
            check(5, false, checkers::todc),
        ),
    ]
}

fn check(clients: u32, is_legal: bool, peer: fn(&[Event]) -> bool) -> Figures {
    let histories = [1, 2, 3].map(|seed| {
        Recipe {
            clients,
            operations: 1_000,
            is_legal,
            seed,
        }
        .history()
    });
    let measure = |is_linearizable: fn(&[Event]) -> bool| {
        processor_time(|| assert!(histories.iter().all(|history| is_linearizable(history) == is_legal)))
    };
    compare(histories.len(), || measure(ours), || measure(peer))
}

fn ours(history: &[Event]) -> bool {
    checkers::ours(history, Budget::PATIENT).expect("the budget is enough")
}
