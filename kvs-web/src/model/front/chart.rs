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
    use kvs_process::message::Traffic;
    use kvs_process::model::Outcome;
    use kvs_process::store::Sites;
    use kvs_process::time::Span;
    use kvs_sim::{Input, Links, Operation, Recording, Runner};

    use super::*;

    /// Whether all requests are answered while one of three sites is cut off, together with its client.
    fn answers_in_a_partition(store: &Store) -> bool {
        let mut config = store.config();
        config.clients = 3;
        let mut sites = Sites::new(&config, 3).servers().to_vec();
        for (site, client) in sites.iter_mut().zip(config.client_ids()) {
            site.push(client);
        }
        let cut_off = sites.remove(0);
        let traffic = Traffic {
            every: Span::from_ms(100),
            keys: 12,
            reads_percent: 50,
        };

        let mut runner = Runner::new(Recording::new(config, 1), &mut ());
        for (input, seconds) in [
            (Input::Traffic(Some(traffic)), 4),
            (Input::Cut(Links::Between(vec![cut_off, sites.concat()])), 5),
            (Input::Traffic(None), 1),
        ] {
            runner.act(input, &mut ()).unwrap();
            runner.advance_to(runner.now() + Span::from_secs(seconds), &mut ());
        }
        // A refusal, such as that of a conflicting write, also shows that the store is available.
        let has_reply = |operation: &Operation| {
            let outcome = operation.ended.as_ref().map(|ended| &ended.outcome);
            matches!(outcome, Some(Outcome::Ok(_)))
        };
        runner.history().operations().iter().all(has_reply)
    }

    #[test]
    fn every_store_is_in_the_column_that_a_run_with_a_partition_shows() {
        for store in kvs_core::catalog::built_in().stores() {
            let ChartCell { row, serves_both_sides } =
                cell_of(store).unwrap_or_else(|| panic!("{} has no cell", store.name));
            assert_eq!(serves_both_sides, answers_in_a_partition(store), "{}", store.name);
            assert_ne!(
                (row, serves_both_sides),
                ("Linearizable", true),
                "{} refutes the CAP theorem",
                store.name
            );
        }
    }
}
