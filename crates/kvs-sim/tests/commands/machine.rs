//! How a replica's state machine executes commands.

use std::sync::Arc;

use kvs_core::storage::Machine;
use kvs_core::storage::smr::{KVStoreConfig, KVStoreSMR};
use kvs_process::data::encode;
use kvs_process::model::{
    BatchOperation, BatchResult, CustomOp, KVSOperation, KVSResponse, KVStoreError, MachineState, StateMachine, from_op,
};
use kvs_process::random::Random;
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use super::{batch, found, get, key, not_found, put, request, set, value};

pub(super) fn machine(smr: KVStoreConfig) -> Machine {
    let dedupe = true;
    let shard_group = None;
    Machine::new(MachineState::new(KVStoreSMR::new(smr.into())), dedupe, shard_group)
}

const CLIENT: u32 = 0;

fn machine_with_small_values() -> Machine {
    machine(KVStoreConfig {
        max_value_bytes: 4,
        ..KVStoreConfig::default()
    })
}

/// Returns a sequence with every kind of operation, each with its expected response. `12345` is too large a value.
fn operations() -> Vec<(KVSOperation, KVSResponse)> {
    let refused = KVSResponse::Refused(KVStoreError::ValueTooLarge);
    let rolled_back = BatchResult::Error(KVStoreError::RolledBack);
    let too_large = BatchResult::Error(KVStoreError::ValueTooLarge);
    let results = |results: &[BatchResult]| KVSResponse::Batch(results.into());
    vec![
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
        (get("a"), found("1")),
        (KVSOperation::Delete(key("a")), KVSResponse::DeleteOk),
        (KVSOperation::Delete(key("a")), KVSResponse::DeleteOk),
        (get("a"), not_found()),
        (KVSOperation::Clear, KVSResponse::Cleared),
        (KVSOperation::Size, KVSResponse::Size(0)),
    ]
}

#[test]
fn each_operation_gets_its_response() {
    let mut machine = machine_with_small_values();
    for (sequence, (op, expected)) in (1..).zip(operations()) {
        let request = request(CLIENT, sequence, op);
        machine.begin_slot(Time::from_us(u64::from(sequence)), Time::ZERO);

        let response = machine.execute(&request).expect("a new request");

        assert_eq!(response.result, expected, "{}", request.op);
    }
}

#[test]
fn retry_gets_the_same_response_without_a_second_execution() {
    let mut machine = machine_with_small_values();
    for (sequence, (op, _)) in (1..).zip(operations()) {
        let request = request(CLIENT, sequence, op);
        machine.begin_slot(Time::from_us(u64::from(sequence)), Time::ZERO);
        let first_response = machine.execute(&request).expect("a new request");
        let before = machine.snapshot();

        let second_response = machine.execute(&request);

        assert_eq!(second_response, Some(first_response), "{}", request.op);
        assert_eq!(machine.snapshot(), before, "{}", request.op);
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
