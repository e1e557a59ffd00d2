//! Places each store in the chart: by its guarantee, and by the clients that it serves during a partition.

use kvs_process::store::{Guarantee, Store};

/// The rows. A store is in the first one that has a guarantee that it claims.
pub const ROWS: [(&str, &[Guarantee]); 4] = [
    ("Transactions", &[Guarantee::SnapshotIsolation]),
    ("Linearizable", &[Guarantee::Linearizability]),
    ("Causal", &[Guarantee::CausalConvergence, Guarantee::CausalConsistency]),
    ("Eventual", &[Guarantee::Convergence, Guarantee::ReadYourWrites]),
];

/// The built-in stores that serve the clients on both sides of a partition. A test measures this.
const ALWAYS_AVAILABLE: [&str; 3] = ["replicated", "sharded-replicated", "sharded-causal"];

/// Returns the row of a built-in store, and whether it serves both sides of a partition.
pub fn cell_of(store: &Store) -> Option<(&'static str, bool)> {
    let claims = store.config().claims();
    let (row, _) = ROWS.iter().find(|(_, row)| claims.iter().any(|claim| row.contains(&claim.guarantee)))?;
    Some((row, ALWAYS_AVAILABLE.contains(&store.name)))
}

#[cfg(test)]
mod tests {
    use kvs_sim::explore::FaultScenario;
    use kvs_sim::explore::survey::trial;

    use super::*;

    #[test]
    fn every_store_is_in_the_column_that_a_run_with_a_partition_shows() {
        for store in kvs_core::catalog::built_in().stores() {
            let (row, serves_both_sides) = cell_of(store).unwrap_or_else(|| panic!("{} has no cell", store.name));
            let sides = trial(&store.page_config(), FaultScenario::Cut, 1).served;
            let was_served = sides.iter().all(|side| side.per_mille() >= Some(900));
            assert_eq!(serves_both_sides, was_served, "{}: {sides:?}", store.name);
            assert_ne!((row, serves_both_sides), ("Linearizable", true), "{} refutes the CAP theorem", store.name);
        }
    }
}
