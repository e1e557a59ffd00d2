//! Replicas that execute the same random log stay equal, whatever else happens to them.

use kvs_core::storage::smr::KVStoreSMR;
use kvs_process::model::{BatchResult, KVSOperation, StateMachine};
use kvs_process::time::Time;
use proptest::prelude::*;

use super::strategies::{Slot, any_config, any_log};
use super::{at_ms, key, store, subscribe, take_notifications};

/// Executes a slot while the replica's own clock shows `local_time`. Returns the results of each batch.
fn execute(replica: &mut KVStoreSMR, number: u64, slot: &Slot, local_time: Time) -> Vec<Vec<BatchResult>> {
    replica.begin_slot(number, slot.time, local_time);
    slot.batches.iter().map(|batch| replica.apply_commands(batch)).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn local_clocks_and_local_reads_have_no_effect(log in any_log(), config in any_config()) {
        let mut one = store(config);
        let mut other = store(config);
        let subscriber = subscribe(&mut one);
        let other_subscriber = subscribe(&mut other);

        for (number, slot) in (1..).zip(&log) {
            one.begin_slot(number, slot.time, Time::ZERO);
            other.begin_slot(number, slot.time, at_ms(1_000_000));
            for batch in &slot.batches {
                other.read_locally(&KVSOperation::Get(key("k0")));
                prop_assert_eq!(one.apply_commands(batch), other.apply_commands(batch));
            }

            prop_assert_eq!(one.state(), other.state());
            prop_assert_eq!(one.serialize_state().unwrap(), other.serialize_state().unwrap());
        }
        prop_assert_eq!(take_notifications(&mut one, subscriber), take_notifications(&mut other, other_subscriber));
    }

    #[test]
    fn replica_that_is_restored_before_each_slot_equals_the_original(
        log in any_log(),
        config in any_config(),
        missed_slots in 0..30_usize,
    ) {
        let mut original = store(config);
        let mut slots = (1..).zip(&log);
        for (number, slot) in slots.by_ref().take(missed_slots) {
            execute(&mut original, number, slot, Time::ZERO);
        }
        let mut snapshot = original.serialize_state().unwrap();
        let mut restored = store(config);

        for (number, slot) in slots {
            restored.deserialize_state(&snapshot).unwrap();
            let results = execute(&mut restored, number, slot, at_ms(5));
            snapshot = restored.serialize_state().unwrap();

            prop_assert_eq!(results, execute(&mut original, number, slot, Time::ZERO));
            prop_assert_eq!(&snapshot, &original.serialize_state().unwrap());
        }
    }
}
