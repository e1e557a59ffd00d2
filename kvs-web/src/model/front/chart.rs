//! Places each store in the front page's chart: in a row for its consistency, and a column for its availability.

use kvs_process::store::{Guarantee, Store};

/// The rows of the chart, each with a title and a list of guarantees. A store goes into the first row that lists one of
/// the store's guarantees.
pub const ROWS: [(&str, &[Guarantee]); 4] = [
    ("Transactions", &[Guarantee::SnapshotIsolation]),
    ("Linearizable", &[Guarantee::Linearizability]),
    ("Causal", &[Guarantee::CausalConvergence, Guarantee::CausalConsistency]),
    ("Eventual", &[Guarantee::Convergence, Guarantee::ReadYourWrites]),
];

/// The built-in stores that serve the clients on both sides of a partition. The test below verifies this list.
const ALWAYS_AVAILABLE: [&str; 3] = ["replicated", "sharded-replicated", "sharded-causal"];

/// The position of a store in the chart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChartCell {
    /// The title of one of the [`ROWS`].
    pub row: &'static str,
    /// Whether the store serves the clients on both sides of a partition.
    pub serves_both_sides: bool,
}

/// Returns the cell of a built-in store, or `None` if the store claims none of the chart's guarantees.
pub fn cell_of(store: &Store) -> Option<ChartCell> {
    let claims = store.config().claims();
    let (row, _) = ROWS
        .iter()
        .find(|(_, row)| claims.iter().any(|claim| row.contains(&claim.guarantee)))?;
    Some(ChartCell {
        row,
        serves_both_sides: ALWAYS_AVAILABLE.contains(&store.name),
    })
}

#[cfg(test)]
mod tests {
    use kvs_sim::explore::FaultScenario;
    use kvs_sim::explore::survey::run_scenario;

    use super::*;

    #[test]
    fn every_store_is_in_the_column_that_a_run_with_a_partition_shows() {
        for store in kvs_core::catalog::built_in().stores() {
            let ChartCell { row, serves_both_sides } =
                cell_of(store).unwrap_or_else(|| panic!("{} has no cell", store.name));
            let sides = run_scenario(&store.config(), FaultScenario::Cut, 1).served;
            let was_served = sides.iter().all(|side| side.per_mille() >= Some(900));
            assert_eq!(serves_both_sides, was_served, "{}: {sides:?}", store.name);
            assert_ne!(
                (row, serves_both_sides),
                ("Linearizable", true),
                "{} refutes the CAP theorem",
                store.name
            );
        }
    }
}
