//! Measures each column of the original KVS Zoo's tables “Architecture Decision Matrix” and “Consistency Spectrum”.
//!
//! A comment quotes the original's entry. Where our store differs from it, the test asserts what our store does, and
//! `book/src/reference/origins.md` says so.

use super::measure::{self, DELAY, KEYS, PROXY, Service};
use super::{linearizable, local, replicated, sharded, sharded_replicated};

mod consistency {
    use kvs_zoo::prelude::*;
    use kvs_zoo::{Hunt, Testable};

    use super::*;
    use crate::{assert_passes, failure_of};

    const RUNS: u32 = 20;

    /// The first four stores keep their data in memory, so a crash can break any guarantee about reads.
    fn hunt_without_crashes(store: &impl Testable) -> Hunt {
        hunt(store).runs(RUNS).without(Fault::Crash)
    }

    // “Strong”
    #[test]
    fn local_is_linearizable() {
        assert_passes(hunt_without_crashes(&local::store()).check(Guarantee::Linearizability));
    }

    // “Eventual”, and in the other table “Eventually consistent (causal)”
    #[test]
    fn replicated_is_eventually_consistent_but_not_causal() {
        let store = replicated::store();

        assert_passes(hunt(&store).runs(RUNS).check(Guarantee::Convergence));
        failure_of(hunt_without_crashes(&store).check(Guarantee::CausalConsistency));
    }

    #[test]
    fn replicated_is_causal_with_causal_delivery() {
        let store = replicated::store().option("delivery", "causal");

        assert_passes(hunt_without_crashes(&store).check(Guarantee::CausalConsistency));
    }

    // “Per-shard strong, global eventual”, “Per-Key”
    #[test]
    fn sharded_is_linearizable_even_across_shards() {
        assert_passes(hunt_without_crashes(&sharded::store()).check(Guarantee::Linearizability));
    }

    // “Causal”, “Eventually consistent (causal)”
    #[test]
    fn sharded_replicated_is_causal_but_not_sequentially_consistent() {
        let search = hunt_without_crashes(&sharded_replicated::store());

        assert_passes(search.check(Guarantee::CausalConsistency));
        failure_of(search.check(Guarantee::SequentialConsistency));
    }

    // “Linearizable”
    #[test]
    fn linearizable_stays_so_even_with_crashes() {
        assert_passes(
            hunt(&linearizable::store())
                .runs(RUNS)
                .check(Guarantee::Linearizability),
        );
    }
}

mod coordination {
    use super::measure::answers_alone;
    use super::*;

    // “None” or “Coordination-free”, with “Gossip” and “Hash routing”
    #[test]
    fn the_first_four_answer_without_asking_another_replica_or_shard() {
        assert!(answers_alone(&local::store()));
        assert!(answers_alone(&replicated::store()));
        assert!(answers_alone(&sharded::store()));
        assert!(answers_alone(&sharded_replicated::store()));
    }

    // “Paxos Consensus”
    #[test]
    fn linearizable_waits_for_other_servers() {
        assert!(!answers_alone(&linearizable::store()));
    }
}

mod convergence {
    use super::measure::reads_around_healing;
    use super::*;

    // “Guaranteed”
    #[test]
    fn replicated_converges_on_all_concurrent_writes() {
        let [before, after] = reads_around_healing(&replicated::store());

        assert_eq!(before, [["milk"], ["eggs"], ["tea"]]);
        assert_eq!(after, [["eggs", "milk", "tea"]; 3]);
    }

    // “Guaranteed”
    #[test]
    fn sharded_replicated_converges_on_one_of_them() {
        let [before, after] = reads_around_healing(&sharded_replicated::store());

        assert_eq!(before, [["milk"], ["eggs"], ["tea"]]);
        assert!(before.contains(&after[0]), "{after:?}");
        assert!(after.iter().all(|read| *read == after[0]), "{after:?}");
    }

    // “N/A”
    #[test]
    fn local_and_sharded_have_no_copies_that_could_differ() {
        assert_eq!(reads_around_healing(&local::store()), [[["tea"]; 3]; 2]);
        assert_eq!(reads_around_healing(&sharded::store()), [[["tea"]; 3]; 2]);
    }
}

mod latency {
    use super::measure::message_delays;
    use super::*;

    // “Lowest”, “Low” and “Medium”
    #[test]
    fn local_and_the_stores_that_gossip_take_one_round_trip() {
        assert_eq!(message_delays(&local::store().latency(DELAY, DELAY)), [2, 2]);
        assert_eq!(message_delays(&replicated::store().latency(DELAY, DELAY)), [2, 2]);
        assert_eq!(
            message_delays(&sharded_replicated::store().latency(DELAY, DELAY)),
            [2, 2]
        );
    }

    // “Low”
    #[test]
    fn the_proxy_of_sharded_adds_a_round_trip() {
        assert_eq!(message_delays(&sharded::store().latency(DELAY, DELAY)), [4, 4]);
    }

    // “Higher”
    #[test]
    fn linearizable_takes_seven_messages_in_a_row() {
        assert_eq!(message_delays(&linearizable::store().latency(DELAY, DELAY)), [7, 7]);
    }
}

mod fault_tolerance {
    use super::Service::{AllKeys, NoKey, SomeKeys};
    use super::measure::{service_without, weak_points};
    use super::*;

    // “None”
    #[test]
    fn local_stops_with_its_server() {
        assert_eq!(weak_points(&local::store()), [("S1".into(), NoKey)]);
    }

    // “High”
    #[test]
    fn replicated_needs_only_one_replica() {
        let store = replicated::store();

        assert_eq!(weak_points(&store), []);
        assert_eq!(service_without(&store, &["R1", "R2"]), AllKeys);
    }

    // “Medium”
    #[test]
    fn sharded_loses_some_keys_with_a_shard_and_all_with_its_proxy() {
        let expected = [("S1", SomeKeys), ("S2", SomeKeys), ("S3", SomeKeys), (PROXY, NoKey)];

        assert_eq!(
            weak_points(&sharded::store()),
            expected.map(|(name, left)| (name.into(), left))
        );
    }

    // “High”
    #[test]
    fn sharded_replicated_needs_only_one_replica_of_each_shard() {
        let store = sharded_replicated::store();

        assert_eq!(weak_points(&store), []);
        assert_eq!(
            service_without(&store, &["A1", "A2", "B2", "B3", "CR1", "CR3"]),
            AllKeys
        );
        assert_eq!(service_without(&store, &["A1", "A2", "A3"]), SomeKeys);
    }

    // “Configurable”
    #[test]
    fn linearizable_can_lose_any_server_but_its_only_proxy() {
        assert_eq!(weak_points(&linearizable::store()), [(PROXY.into(), NoKey)]);
        assert_eq!(weak_points(&linearizable::store().option("proxies", 2)), []);
    }

    #[test]
    fn linearizable_can_lose_f_of_its_2f_plus_1_acceptors() {
        let acceptors = ["A1", "A2", "A3"];
        for f in [1, 2] {
            let store = linearizable::store().option("f", f);

            assert_eq!(service_without(&store, &acceptors[..f]), AllKeys, "f = {f}");
            assert_eq!(service_without(&store, &acceptors[..=f]), NoKey, "f = {f}");
        }
    }
}

mod scalability {
    use super::measure::{most_keys_stored, most_writes_taken};
    use super::*;

    // “Low”
    #[test]
    fn local_has_all_requests_and_all_keys_on_one_server() {
        assert_eq!(most_writes_taken(&local::store()), KEYS);
        assert_eq!(most_keys_stored(&local::store()), KEYS);
    }

    // “Medium”
    #[test]
    fn replicated_divides_the_requests_but_not_the_keys() {
        assert_eq!(most_writes_taken(&replicated::store()), KEYS / 3);
        assert_eq!(most_keys_stored(&replicated::store()), KEYS);
    }

    // “High”. A hash doesn't divide the keys into exact thirds.
    #[test]
    fn sharded_divides_both_among_its_shards() {
        assert!((KEYS / 3..KEYS / 2).contains(&most_writes_taken(&sharded::store())));
        assert!((KEYS / 3..KEYS / 2).contains(&most_keys_stored(&sharded::store())));
    }

    // “High”
    #[test]
    fn sharded_replicated_also_divides_the_requests_of_each_shard() {
        assert!((KEYS / 9..KEYS / 4).contains(&most_writes_taken(&sharded_replicated::store())));
        assert!((KEYS / 3..KEYS / 2).contains(&most_keys_stored(&sharded_replicated::store())));
    }

    // The original doesn't rate it.
    #[test]
    fn linearizable_has_all_keys_on_each_replica() {
        assert_eq!(most_keys_stored(&linearizable::store()), KEYS);
    }
}
