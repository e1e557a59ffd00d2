//! Random operations of concurrent clients.

use kvs_process::model::{BatchOperation, KVSOperation};
use proptest::prelude::*;

use super::{key, set, value};

fn any_operation() -> impl Strategy<Value = KVSOperation> {
    let name = || (0..3_u8).prop_map(|number| key(["a", "b", "c"][usize::from(number)]));
    let text = || (0..200_u8).prop_map(|number| value(&format!("{number}")));
    let command = prop_oneof![
        3 => (name(), text()).prop_map(|(key, value)| BatchOperation::Put(key, value)),
        2 => name().prop_map(BatchOperation::Get),
        1 => name().prop_map(BatchOperation::Delete),
        1 => name().prop_map(BatchOperation::Exists),
        // The empty key makes a batch fail.
        1 => Just(set("", "x")),
    ];
    prop_oneof![
        4 => (name(), text()).prop_map(|(key, value)| KVSOperation::Put(key, value)),
        4 => name().prop_map(KVSOperation::Get),
        1 => name().prop_map(KVSOperation::Delete),
        1 => name().prop_map(KVSOperation::Exists),
        3 => proptest::collection::vec(command, 1..3).prop_map(|commands| KVSOperation::Batch(commands.into())),
    ]
}

const CLIENTS: u32 = 3;

#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) client: u32,
    pub(super) op: KVSOperation,
    /// Otherwise, the reply arrives just before the client's next call, or never.
    pub(super) is_answered_at_once: bool,
    /// Whether the store replies, but forgets the effect.
    pub(super) is_lost: bool,
}

pub(super) fn any_steps(loss_probability: f64) -> impl Strategy<Value = Vec<Step>> {
    let fields = (
        1..=CLIENTS,
        any_operation(),
        any::<bool>(),
        prop::bool::weighted(loss_probability),
    );
    let step = fields.prop_map(|(client, op, is_answered_at_once, is_lost)| Step {
        client,
        op,
        is_answered_at_once,
        is_lost,
    });
    proptest::collection::vec(step, 1..16)
}
