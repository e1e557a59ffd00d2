//! Snapshots of a replica's state machine.

use kvs_core::storage::Machine;
use kvs_core::storage::smr::KVStoreConfig;
use kvs_process::model::KVSOperation;
use kvs_process::time::Time;

use super::machine::machine;
use super::{put, request};

const ALICE: u32 = 0;
const BOB: u32 = 1;

// The timestamps of two slots in the log.
const FIRST_SLOT: Time = Time::from_us(7);
const SECOND_SLOT: Time = Time::from_us(9);

/// Returns a machine that has executed the first request of a client.
fn machine_after(client: u32, op: KVSOperation) -> Machine {
    let mut machine = machine(KVStoreConfig::default());
    machine.begin_slot(FIRST_SLOT, Time::ZERO);
    machine.execute(&request(client, 1, op));
    machine
}

#[test]
fn installing_a_snapshot_makes_machines_equal() {
    let source = machine_after(ALICE, put("a", "1"));
    let mut target = machine_after(BOB, put("b", "1"));

    assert!(target.install(&source.snapshot()));

    assert_eq!(target.snapshot(), source.snapshot());
}

#[test]
fn machine_continues_like_the_source_of_its_snapshot() {
    let mut source = machine_after(ALICE, put("a", "1"));
    let mut target = machine_after(BOB, put("b", "1"));
    assert!(target.install(&source.snapshot()));

    for machine in [&mut source, &mut target] {
        machine.begin_slot(SECOND_SLOT, Time::ZERO);
        machine.execute(&request(BOB, 2, put("c", "1")));
    }

    assert_eq!(target.snapshot(), source.snapshot());
}

#[test]
fn installing_an_empty_snapshot_removes_all_keys() {
    let empty = machine(KVStoreConfig::default());
    let mut filled = machine_after(ALICE, put("a", "1"));

    assert!(filled.install(&empty.snapshot()));

    assert_eq!(filled.storage().keys(), []);
}

fn snapshot_bytes(machine: &Machine) -> Vec<u8> {
    postcard::to_allocvec(&machine.snapshot()).expect("plain data")
}

#[test]
fn small_snapshot_round_trips() {
    let machine = machine_after(ALICE, put("a", "1"));

    let decoded = postcard::from_bytes(&snapshot_bytes(&machine));

    assert_eq!(decoded, Ok(machine.snapshot()));
}

const PLAIN: bool = false;
const COMPRESSED: bool = true;

/// Returns a machine whose values compress well.
fn repetitive_machine(snapshot_compression: bool) -> Machine {
    let mut machine = machine(KVStoreConfig {
        snapshot_compression,
        ..KVStoreConfig::default()
    });
    machine.begin_slot(FIRST_SLOT, Time::ZERO);
    for sequence in 1..20 {
        machine.execute(&request(
            ALICE,
            sequence,
            put(&format!("key {sequence}"), &"x".repeat(200)),
        ));
    }
    machine
}

#[test]
fn large_snapshots_round_trip_with_and_without_compression() {
    for compression in [PLAIN, COMPRESSED] {
        let machine = repetitive_machine(compression);

        let decoded = postcard::from_bytes(&snapshot_bytes(&machine));

        assert_eq!(decoded, Ok(machine.snapshot()), "compression: {compression}");
    }
}

#[test]
fn damaged_snapshot_does_not_decode_to_the_original() {
    const DAMAGED_BYTE: usize = 40;
    for compression in [PLAIN, COMPRESSED] {
        let machine = repetitive_machine(compression);
        let mut bytes = snapshot_bytes(&machine);
        bytes[DAMAGED_BYTE] ^= 1;

        let decoded = postcard::from_bytes(&bytes);

        assert_ne!(decoded, Ok(machine.snapshot()), "compression: {compression}");
    }
}

#[test]
fn compression_halves_a_snapshot_of_repetitive_values() {
    let plain = snapshot_bytes(&repetitive_machine(PLAIN)).len();
    let compressed = snapshot_bytes(&repetitive_machine(COMPRESSED)).len();

    assert!(compressed * 2 < plain, "{compressed} of {plain} bytes");
}
