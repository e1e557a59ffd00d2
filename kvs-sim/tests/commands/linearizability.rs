//! The linearizability checker on histories with batches, key lists and values that expire.

use std::sync::Arc;

use kvs_check::{Budget, Verdict};
use kvs_core::storage::smr::{Batches, Eviction, KVStoreConfig, KVStoreSMR};
use kvs_process::message::{Message, Return};
use kvs_process::model::{
    BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, Outcome, RequestId, StateMachine,
};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::world::Observer;
use kvs_sim::{History, Sim};
use proptest::prelude::*;

use super::{batch, found, key, put, request, set, value};
use crate::support::catalog;

fn cluster_with(smr: KVStoreConfig) -> ClusterConfig {
    let local = catalog().find("local").expect("a store").config();
    ClusterConfig {
        clients: 4,
        ..local.with_values(smr)
    }
}

/// A history under construction, with its clock.
#[derive(Default)]
struct HistoryBuilder {
    history: History,
    events: usize,
    now: u64,
}

impl HistoryBuilder {
    fn record(&mut self, message: &Message) {
        self.now += 1;
        self.events += 1;
        self.history.on_event(
            Time::from_us(self.now),
            WorldEvent::ToOutside {
                node: NodeId(1),
                message,
            },
        );
    }

    fn call(&mut self, client: u32, sequence: u32, op: KVSOperation) -> RequestId {
        let request = request(client, sequence, op);
        let id = request.id;
        self.record(&Message::Called(request.into()));
        id
    }

    fn reply(&mut self, id: RequestId, response: KVSResponse) {
        self.record(&Message::Returned(
            Return {
                id,
                outcome: Outcome::Ok(response),
            }
            .into(),
        ));
    }

    /// Creates a history in which each operation ends before the next begins.
    fn of(steps: &[(KVSOperation, KVSResponse)]) -> Self {
        let mut builder = Self::default();
        for (sequence, (op, response)) in (1..).zip(steps) {
            let id = builder.call(1, sequence, op.clone());
            builder.reply(id, response.clone());
        }
        builder
    }

    fn judge(&self, smr: KVStoreConfig) -> Verdict<()> {
        let config = cluster_with(smr);
        let mut sim = Sim::new(&config, 1, &mut ());
        while sim.world().now() < Time::from_us(self.now) && sim.step(&mut ()) {}
        let run = CheckedRun::new(&config, sim.world(), &self.history, self.events, &[]);
        let judgments = Judge::new(&config).judge(&run, Budget::PATIENT);
        let of = |guarantee| {
            judgments
                .iter()
                .find(|judgment| judgment.guarantee == guarantee)
                .expect("it is judged")
        };
        let linearizable = of(Guarantee::Linearizability).verdict.clone();
        if linearizable == Verdict::Holds {
            for implied in Guarantee::Linearizability.implied() {
                assert_eq!(of(*implied).verdict, Verdict::Holds, "{implied:?}");
            }
        }
        linearizable.map(|_| ())
    }

    fn holds(&self) -> bool {
        self.judge(KVStoreConfig::default()) == Verdict::Holds
    }
}

#[test]
fn batches_must_become_visible_at_once() {
    let both = batch(&[set("a", "1"), set("b", "1")]);
    let done = KVSResponse::Batch([BatchResult::DONE, BatchResult::DONE].into());
    let mut builder = HistoryBuilder::default();
    let id = builder.call(1, 1, both);
    for (sequence, (name, text)) in (1..).zip([("a", "1"), ("b", "")]) {
        let read = builder.call(2, sequence, KVSOperation::Get(key(name)));
        builder.reply(read, found(text));
    }

    assert!(!builder.holds(), "a read saw half of the batch");
    builder.reply(id, done);
    assert!(!builder.holds());
}

#[test]
fn refused_commands_have_no_effect() {
    let refused = |op: KVSOperation, error| (op, KVSResponse::Refused(error));
    let steps = [
        (put("a", "1"), KVSResponse::PutOk),
        refused(put("a", "2"), KVStoreError::StoreFull),
        (KVSOperation::Get(key("a")), found("1")),
    ];
    assert!(HistoryBuilder::of(&steps).holds());

    let seen = [
        steps[0].clone(),
        steps[1].clone(),
        (KVSOperation::Get(key("a")), found("2")),
    ];
    assert!(!HistoryBuilder::of(&seen).holds());
}

/// The empty key makes the batch's second command fail.
#[test]
fn failed_batch_is_linearizable_only_if_it_is_rolled_back() {
    let op = batch(&[set("a", "2"), set("", "2"), set("b", "2")]);
    for batches in [Batches::Atomic, Batches::StopAtError] {
        let mut store = KVStoreSMR::new(
            KVStoreConfig {
                batches,
                ..KVStoreConfig::default()
            }
            .into(),
        );
        let ops = [
            put("a", "1"),
            op.clone(),
            KVSOperation::Get(key("a")),
            KVSOperation::Size,
        ];
        let steps: Vec<_> = ops
            .into_iter()
            .map(|op| (op.clone(), store.apply_command(&op)))
            .collect();

        assert_eq!(
            HistoryBuilder::of(&steps).holds(),
            batches == Batches::Atomic,
            "{batches:?}"
        );
    }
}

#[test]
fn key_lists_and_sizes_must_match_the_writes() {
    let steps = |keys: &[&str], size| {
        let keys: Vec<Key> = keys.iter().map(|name| key(name)).collect();
        [
            (put("b", "1"), KVSResponse::PutOk),
            (put("a", "1"), KVSResponse::PutOk),
            (KVSOperation::ListKeys, KVSResponse::Keys(keys.into())),
            (KVSOperation::Size, KVSResponse::Size(size)),
            (KVSOperation::Clear, KVSResponse::Cleared),
            (KVSOperation::Exists(key("a")), KVSResponse::Exists(false)),
        ]
    };

    assert!(HistoryBuilder::of(&steps(&["a", "b"], 2)).holds());
    assert!(!HistoryBuilder::of(&steps(&["a"], 2)).holds());
    assert!(!HistoryBuilder::of(&steps(&["a", "b"], 1)).holds());
}

/// Returns a history in which a read finds no value after a write of `k`.
fn gone(write: KVSOperation) -> HistoryBuilder {
    HistoryBuilder::of(&[(write, KVSResponse::PutOk), (KVSOperation::Get(key("k")), found(""))])
}

#[test]
fn only_values_with_a_ttl_may_expire() {
    assert!(gone(KVSOperation::PutFor(key("k"), value("x"), Span::from_ms(1))).holds());
    assert!(!gone(put("k", "x")).holds());
}

#[test]
fn any_value_may_disappear_from_a_store_that_evicts() {
    let evicts = KVStoreConfig {
        eviction: Eviction::LruLogged,
        ..KVStoreConfig::default()
    };
    assert_eq!(
        gone(put("k", "x")).judge(evicts),
        Verdict::Holds,
        "the value may have been evicted"
    );
}

#[test]
fn expired_value_must_not_reappear() {
    let back = [
        (
            KVSOperation::PutFor(key("k"), value("x"), Span::from_ms(1)),
            KVSResponse::PutOk,
        ),
        (KVSOperation::Get(key("k")), found("")),
        (KVSOperation::Get(key("k")), found("x")),
    ];

    assert!(!HistoryBuilder::of(&back).holds());
}

fn any_operation() -> impl Strategy<Value = KVSOperation> {
    let name = || (0..3_u8).prop_map(|number| key(["a", "b", "c"][usize::from(number)]));
    let text = || (0..200_u8).prop_map(|number| value(&format!("{number}")));
    let command = prop_oneof![
        3 => (name(), text()).prop_map(|(key, value)| BatchOperation::Put(key, value)),
        2 => name().prop_map(BatchOperation::Get),
        1 => name().prop_map(BatchOperation::Delete),
        1 => name().prop_map(BatchOperation::Exists),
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

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, failure_persistence: None, ..ProptestConfig::default() })]

    /// The checker returns the same verdict whether it splits the history by key or checks it as a whole. A store that
    /// loses no writes is never accused.
    #[test]
    fn checking_each_key_alone_gives_the_same_verdict(
        steps in proptest::collection::vec((0..3_u32, any_operation(), any::<bool>(), 0..12_u8), 1..16),
        is_good in any::<bool>(),
    ) {
        let [split, whole] = [false, true].map(|as_one| {
            let mut store = KVStoreSMR::new(Arc::new(KVStoreConfig::default()));
            let mut builder = HistoryBuilder::default();
            if as_one {
                // This open operation reads all keys, so the history cannot be split.
                builder.call(9, 1, KVSOperation::Size);
            }

            let mut open: [Option<(RequestId, KVSResponse)>; 3] = [None, None, None];
            for (sequence, (client, op, at_once, luck)) in (1..).zip(&steps) {
                let slot = &mut open[*client as usize];
                if let Some((id, response)) = slot.take() {
                    builder.reply(id, response);
                }
                let id = builder.call(*client + 1, sequence, op.clone());
                let is_lost = *luck == 0 && !is_good;
                let response = if is_lost {
                    store.clone().apply_command(op)
                } else {
                    store.apply_command(op)
                };
                if *at_once {
                    builder.reply(id, response);
                } else {
                    *slot = Some((id, response));
                }
            }
            builder.judge(KVStoreConfig::default())
        });

        prop_assert_eq!(&split, &whole);
        if is_good {
            prop_assert_eq!(&split, &Verdict::Holds);
        }
    }
}
