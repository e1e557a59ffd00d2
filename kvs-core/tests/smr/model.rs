//! On random logs, a store without eviction behaves like a simple reference model.

use std::collections::BTreeMap;

use kvs_core::storage::smr::{Eviction, KVStoreConfig};
use kvs_process::time::Time;
use proptest::prelude::*;

use super::reference_model::{Model, entries};
use super::strategies::{any_config, any_log};
use super::{begin_slot, store};

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn store_behaves_like_the_reference_model(log in any_log(), config in any_config()) {
        let config = KVStoreConfig { eviction: Eviction::None, ..config };
        let mut store = store(config);
        let mut model = Model { config, data: BTreeMap::new(), log_time: Time::ZERO };

        for (number, slot) in (1..).zip(&log) {
            begin_slot(&mut store, number, slot.time);
            model.begin_slot(slot.time);
            for batch in &slot.batches {
                let before = store.serialize_state().unwrap();

                let results = store.apply_commands(batch);

                prop_assert_eq!(&results, &model.apply_commands(batch));
                if results.iter().any(|result| result.error().is_some()) {
                    prop_assert_eq!(store.serialize_state().unwrap(), before, "the rollback is incomplete");
                }
            }
            prop_assert_eq!(&entries(&store), &model.data);
        }
    }
}
