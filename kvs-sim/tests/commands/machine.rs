//! How the state machine executes commands and restores their effects from snapshots.

use std::sync::Arc;

use kvs_core::consensus::FOREIGN_SNAPSHOT;
use kvs_core::storage::Machine;
use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::data::encode;
use kvs_process::disk::Disk;
use kvs_process::model::{
    BatchOperation, BatchResult, CustomOp, KVSOperation, KVSResponse, KVStoreError, KeyValue, MachineState,
    OperationKind, StateMachine, from_op,
};
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId};
use kvs_process::random::{Random, Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, Role};
use kvs_process::time::{Span, Time};
use kvs_sim::Runner;
use kvs_sim::check::play;
use serde::{Deserialize, Serialize};

use super::{batch, found, key, put, request, set, value};
use crate::support::parse_schedule;

fn machine(smr: KVStoreConfig) -> Machine {
    Machine::new(MachineState::new(KVStoreSMR::new(smr.into())), true, None)
}

#[test]
fn every_operation_is_executed_once() {
    let mut machine = machine(KVStoreConfig {
        max_value_bytes: 4,
        ..KVStoreConfig::default()
    });
    let refused = KVSResponse::Refused(KVStoreError::ValueTooLarge);
    let [rolled_back, too_large] = [KVStoreError::RolledBack, KVStoreError::ValueTooLarge].map(BatchResult::Error);
    let results = |results: &[BatchResult]| KVSResponse::Batch(results.into());
    let cases = [
        (put("a", "1"), KVSResponse::PutOk),
        (put("a", "12345"), refused),
        (
            KVSOperation::PutFor(key("t"), value("2"), Span::from_ms(5)),
            KVSResponse::PutOk,
        ),
        (KVSOperation::Exists(key("t")), KVSResponse::Exists(true)),
        (KVSOperation::Size, KVSResponse::Size(2)),
        (KVSOperation::ListKeys, KVSResponse::Keys([key("a"), key("t")].into())),
        (
            batch(&[set("b", "1"), BatchOperation::Get(key("b"))]),
            results(&[BatchResult::DONE, BatchResult::success(value("1"))]),
        ),
        (
            batch(&[set("a", "9"), set("b", "12345")]),
            results(&[rolled_back, too_large]),
        ),
        (KVSOperation::Get(key("a")), found("1")),
        (KVSOperation::Delete(key("a")), KVSResponse::DeleteOk),
        (KVSOperation::Delete(key("a")), KVSResponse::DeleteOk),
        (KVSOperation::Get(key("a")), found("")),
        (KVSOperation::Clear, KVSResponse::Cleared),
        (KVSOperation::Size, KVSResponse::Size(0)),
    ];

    for (sequence, (op, expected)) in (1..).zip(cases) {
        machine.begin_slot(Time::from_us(u64::from(sequence)), Time::ZERO);
        let request = request(0, sequence, op);
        let answer = machine.execute(&request).expect("it is new");
        assert_eq!(answer.result, expected, "{}", request.op);

        let before = machine.snapshot();
        assert_eq!(machine.execute(&request), Some(answer), "a retry of {}", request.op);
        assert_eq!(machine.snapshot(), before, "a retry of {}", request.op);
    }
}

#[test]
fn installing_a_snapshot_makes_machines_equal() {
    let mut one = machine(KVStoreConfig::default());
    one.begin_slot(Time::from_us(7), Time::ZERO);
    one.execute(&request(0, 1, put("a", "1")));
    let mut other = machine(KVStoreConfig::default());
    other.begin_slot(Time::from_us(7), Time::ZERO);
    other.execute(&request(1, 1, put("b", "1")));

    assert!(other.install(&one.snapshot()));
    assert_eq!(other.snapshot(), one.snapshot());
    let bytes = postcard::to_allocvec(&one.snapshot()).expect("plain data");
    assert_eq!(postcard::from_bytes(&bytes), Ok(one.snapshot()));

    for machine in [&mut one, &mut other] {
        machine.begin_slot(Time::from_us(9), Time::ZERO);
        machine.execute(&request(1, 2, put("c", "1")));
    }
    assert_eq!(other.snapshot(), one.snapshot());
}

#[test]
fn installing_an_empty_snapshot_removes_all_keys() {
    let empty = machine(KVStoreConfig::default());
    let mut filled = machine(KVStoreConfig::default());
    filled.begin_slot(Time::from_us(7), Time::ZERO);
    filled.execute(&request(0, 1, put("a", "1")));

    assert!(filled.install(&empty.snapshot()));

    assert_eq!(filled.storage().keys(), []);
}

/// Boots a server from `disk`. Returns its effects, without the notes on applied rules.
fn boot(config: &ClusterConfig, me: NodeId, disk: &mut Arc<Disk>) -> Vec<Effect> {
    let mut effects = Vec::new();
    let host = Host {
        me,
        incarnation: 1,
        clocks: ClockReadings::default(),
        effects: &mut effects,
        disk,
        choices: &mut Stream::new(1, StreamPurpose::Workload),
    };
    config.build()[me.index()].step(Event::Boot, host);
    effects.retain(|effect| !matches!(effect, Effect::RuleApplied(_)));
    effects
}

#[test]
fn server_refuses_to_start_on_the_disk_of_another_machine() {
    for store in [
        "raft snapshot-every=4",
        "paxos checkpoint-frequency=2",
        "rabia",
        "primary-backup journal=on",
    ] {
        // Enough writes and time for each store to put a snapshot on its disk.
        let puts = "C1: put x=1 expect ok\nrun 1s\n".repeat(8);
        let schedule = parse_schedule(&format!("zoo {store}\n{puts}")).expect(store);
        let outcome = play(&schedule, &mut ());
        let mut runner = Runner::new(outcome.recording, &mut ());
        runner.advance_to(outcome.end, &mut ());

        let other = if schedule.config.supports(OperationKind::Command) {
            schedule.config.with_values(KeyValue::default())
        } else {
            schedule.config.with_values(KVStoreConfig::default())
        };
        let me = other
            .server_ids()
            .find(|server| matches!(other.role(*server), Role::Server | Role::Replica))
            .expect(store);
        let before = runner.world().disk(me);
        let mut disk = before.clone();

        let effects = boot(&other, me, &mut disk);

        assert!(
            matches!(
                effects[0],
                Effect::Mark {
                    mark: FOREIGN_SNAPSHOT,
                    ..
                }
            ),
            "{store}: {effects:?}"
        );
        assert!(
            effects.iter().any(|effect| matches!(effect, Effect::Halt(_))),
            "{store}: {effects:?}"
        );
        assert_eq!(disk.last_write(), before.last_write(), "{store}");
    }
}

#[test]
fn command_that_cannot_be_decoded_is_refused() {
    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Switch;

    impl StateMachine for Switch {
        type Command = bool;
        type Response = ();

        fn apply_command(&mut self, _is_on: &bool) {}

        fn random_command(_random: &mut Random<'_>) -> bool {
            true
        }
    }

    let op = |byte: u8| {
        KVSOperation::Custom(Arc::new(CustomOp {
            key: key("k"),
            is_write: true,
            data: encode(&byte),
        }))
    };
    assert_eq!(from_op::<Switch>(&op(1)), Some(true));
    assert_eq!(from_op::<Switch>(&op(7)), None, "only 0 and 1 encode a bool");
}

/// Returns a machine whose values compress well.
fn repetitive_machine(snapshot_compression: bool) -> Machine {
    let mut machine = machine(KVStoreConfig {
        snapshot_compression,
        ..KVStoreConfig::default()
    });
    machine.begin_slot(Time::from_us(7), Time::ZERO);
    for sequence in 1..20 {
        machine.execute(&request(0, sequence, put(&format!("key {sequence}"), &"x".repeat(200))));
    }
    machine
}

fn snapshot_bytes(machine: &Machine) -> Vec<u8> {
    postcard::to_allocvec(&machine.snapshot()).expect("plain data")
}

#[test]
fn snapshots_round_trip_with_and_without_compression() {
    for compression in [false, true] {
        let machine = repetitive_machine(compression);

        let decoded = postcard::from_bytes(&snapshot_bytes(&machine));

        assert_eq!(decoded, Ok(machine.snapshot()), "compression: {compression}");
    }
}

#[test]
fn damaged_snapshot_does_not_decode_to_the_original() {
    const DAMAGED_BYTE: usize = 40;
    for compression in [false, true] {
        let machine = repetitive_machine(compression);
        let mut bytes = snapshot_bytes(&machine);
        bytes[DAMAGED_BYTE] ^= 1;

        let decoded = postcard::from_bytes(&bytes);

        assert_ne!(decoded, Ok(machine.snapshot()), "compression: {compression}");
    }
}

#[test]
fn compression_halves_a_snapshot_of_repetitive_values() {
    let plain = snapshot_bytes(&repetitive_machine(false)).len();
    let compressed = snapshot_bytes(&repetitive_machine(true)).len();

    assert!(compressed * 2 < plain, "{compressed} of {plain} bytes");
}
