//! Operations on several keys: how the state machine runs them, how schedules express them, and how their
//! linearizability is checked.

use std::sync::Arc;

use kvs_check::{Budget, Verdict};
use kvs_core::consensus::FOREIGN_SNAPSHOT;
use kvs_core::storage::Machine;
use kvs_core::storage::smr::{Batches, Eviction, KVStoreConfig, KVStoreSMR};
use kvs_process::data::encode;
use kvs_process::message::{Message, Return};
use kvs_process::model::{
    BatchOperation, BatchResult, ClientId, CustomOp, KVSOperation, KVSResponse, KVStoreError, Key, KeyValue,
    MachineState, OperationKind, Outcome, Request, RequestId, Seen, StateMachine, Value, VectorClock, from_op,
};
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId};
use kvs_process::random::{Random, Stream, StreamPurpose};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee, Role};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{CheckedRun, Judge, play};
use kvs_sim::world::Observer;
use kvs_sim::{History, Input, Runner, Sim};
use proptest::prelude::*;
use serde::{Deserialize, Serialize};

use crate::support::{catalog, parse_schedule};

fn key(name: &str) -> Key {
    Key::new(name).expect("short")
}

fn value(text: &str) -> Value {
    Value::new(text).expect("short")
}

fn put(name: &str, text: &str) -> KVSOperation {
    KVSOperation::Put(key(name), value(text))
}

fn set(name: &str, text: &str) -> BatchOperation {
    BatchOperation::Put(key(name), value(text))
}

fn batch(commands: &[BatchOperation]) -> KVSOperation {
    KVSOperation::Batch(commands.into())
}

fn found(text: &str) -> KVSResponse {
    let values = if text.is_empty() { Vec::new() } else { vec![value(text)] };
    KVSResponse::GetResult {
        values,
        context: VectorClock::default(),
    }
}

fn request(client: u32, sequence: u32, op: KVSOperation) -> Request {
    Request {
        called: Time::ZERO,
        id: RequestId {
            client: ClientId {
                node: NodeId(client),
                session: 0,
            },
            sequence,
        },
        op,
        context: VectorClock::default(),
        seen: Seen::default(),
        epoch: 1,
    }
}

// ---- the state machine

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
        assert_eq!(machine.execute(&request), Some(answer), "a retry gets the same reply");
        assert_eq!(machine.snapshot(), before);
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
    assert!(other.install(&machine(KVStoreConfig::default()).snapshot()));
    assert_eq!(other.storage().keys(), []);
}

#[test]
fn server_refuses_to_start_on_the_disk_of_another_machine() {
    for store in [
        "raft snapshot-every=4",
        "paxos checkpoint-frequency=2",
        "rabia",
        "primary-backup journal=on",
    ] {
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
        let mut nodes = other.build();
        let me = other
            .server_ids()
            .find(|server| matches!(other.role(*server), Role::Server | Role::Replica))
            .expect(store);
        let before = runner.world().disk(me);
        let (mut effects, mut disk, mut luck) = (Vec::new(), before.clone(), Stream::new(1, StreamPurpose::Workload));
        let host = Host {
            me,
            incarnation: 1,
            clocks: ClockReadings::default(),
            effects: &mut effects,
            disk: &mut disk,
            choices: &mut luck,
        };
        nodes[me.index()].step(Event::Boot, host);
        effects.retain(|effect| !matches!(effect, Effect::RuleApplied(_)));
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
    assert_eq!(
        (from_op::<Switch>(&op(1)), from_op::<Switch>(&op(7))),
        (Some(true), None)
    );
}

// ---- schedules

#[test]
fn simple_stores_refuse_state_machine_operations() {
    let config = catalog().find("local").expect("a store").config();
    let sim = Sim::new(&config, 1, &mut ());
    for op in [
        KVSOperation::Size,
        KVSOperation::Clear,
        batch(&[set("a", "1")]),
        KVSOperation::Exists(key("a")),
    ] {
        let call = kvs_process::message::Call { op, to: None };
        assert!(
            sim.check(&Input::Call {
                client: NodeId(1),
                call: call.into()
            })
            .is_err()
        );
    }
    let problem = parse_schedule("zoo local\nput a=1 ttl=2s expect ok")
        .expect("a valid schedule")
        .run(&mut ())
        .failure;
    assert!(
        problem
            .expect("it is refused")
            .problem
            .to_string()
            .contains("only put, get and delete")
    );
}

#[test]
fn commands_in_schedules_round_trip() {
    let text = "zoo local\nseed 1\n\
        C1: put k=x ttl=2s expect ok\nC1: exists k expect yes\nC1: keys expect {k, l}\nC1: size expect 2\nC1: clear \
        expect ok\n\
        C1: batch { put a=1 ttl=5ms, put \"\"=\"b c\", get a, delete b, exists c, keys, size, clear } expect \
        refused\n\
        C1: batch { get a, exists a } expect batch { 1, yes }\nC1: batch { put batch=\"refused\" } -> S1 expect ok\n";
    let schedule = parse_schedule(text).expect("a valid schedule");
    let printed = schedule.to_string();
    assert_eq!(
        parse_schedule(&printed).expect("it parses again"),
        schedule,
        "{printed}"
    );
    for line in text.lines().skip(2).take(6) {
        assert!(printed.contains(line), "{line}\n{printed}");
    }
    let text = "zoo smr\nseed 1\nC2: subscribe k -> N1\nC2: subscribe -> N1\nC2: unsubscribe \"a b\" -> N1\n\
        expect heard C2 \"k = 1\" \"too slow: 2 changes lost\"\nexpect heard C2 nothing\n";
    assert_eq!(parse_schedule(text).expect("a valid schedule").to_string(), text);
    for wrong in [
        "subscribe k",
        "C1: subscribe k -> C2",
        "expect heard N1 nothing",
        "expect heard C1",
        "expect heard C1 k",
    ] {
        assert!(parse_schedule(&format!("zoo smr\n{wrong}")).is_err(), "{wrong}");
    }
    for wrong in [
        "batch put a=1",
        "batch { put a=1 delete b }",
        "batch { mget a }",
        "batch { get a",
        "put a=1 ttl=x",
    ] {
        assert!(parse_schedule(wrong).is_err(), "{wrong}");
    }
    let long = format!("batch {{ {} }}", vec!["size"; 17].join(", "));
    assert!(parse_schedule(&long).is_err());
}

#[test]
fn stores_without_notifications_refuse_subscriptions() {
    for head in [
        "zoo local\nsubscribe k -> S1",
        "zoo smr notifications=off\nsubscribe k -> N1",
    ] {
        let problem = parse_schedule(head)
            .expect("a valid schedule")
            .run(&mut ())
            .failure
            .expect("it is refused");
        assert!(problem.to_string().contains("can't subscribe to changes"), "{problem}");
    }
    assert_eq!(
        parse_schedule("zoo smr\nsubscribe k -> N1")
            .expect("a valid schedule")
            .run(&mut ())
            .failure,
        None
    );
}

#[test]
fn contradictory_options_get_clear_errors() {
    let refusals = [
        (
            "expiry=local expiration=off",
            "`expiry` has no effect without `expiration=on`",
        ),
        (
            "touches=local reads=local",
            "`touches` has no effect without `eviction=lru`",
        ),
        (
            "touches=local eviction=lru",
            "`touches` has no effect without `reads=local`",
        ),
        ("reads=lease", "reads must be log or local"),
    ];
    for (options, sentence) in refusals {
        let error = parse_schedule(&format!("zoo smr {options}"))
            .expect_err(options)
            .to_string();
        assert!(error.contains(sentence), "{error}");
    }
    for options in [
        "reads=local touches=local eviction=lru",
        "expiry=local",
        "max-entries=1 eviction=lru",
    ] {
        assert!(parse_schedule(&format!("zoo smr {options}")).is_ok(), "{options}");
    }
}

#[test]
fn snapshots_round_trip_with_and_without_compression() {
    let sizes = [false, true].map(|snapshot_compression| {
        let mut one = machine(KVStoreConfig {
            snapshot_compression,
            ..KVStoreConfig::default()
        });
        one.begin_slot(Time::from_us(7), Time::ZERO);
        for sequence in 1..20 {
            one.execute(&request(0, sequence, put(&format!("key {sequence}"), &"x".repeat(200))));
        }
        let bytes = postcard::to_allocvec(&one.snapshot()).expect("plain data");
        assert_eq!(postcard::from_bytes(&bytes), Ok(one.snapshot()));
        let mut damaged = bytes.clone();
        damaged[40] ^= 1;
        assert_ne!(postcard::from_bytes(&damaged).ok(), Some(one.snapshot()));
        bytes.len()
    });
    assert!(sizes[1] * 2 < sizes[0], "{sizes:?}");
}

// ---- the linearizability checker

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

/// M35: a batch stops at its first error without rolling back. The checker detects that.
#[test]
fn partially_executed_batch_is_detected() {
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
        assert_eq!(HistoryBuilder::of(&steps).holds(), batches == Batches::Atomic);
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

#[test]
fn only_values_with_a_ttl_may_expire() {
    let gone =
        |op: KVSOperation| HistoryBuilder::of(&[(op, KVSResponse::PutOk), (KVSOperation::Get(key("k")), found(""))]);
    assert!(gone(KVSOperation::PutFor(key("k"), value("x"), Span::from_ms(1))).holds());
    assert!(!gone(put("k", "x")).holds());
    let evicts = KVStoreConfig {
        eviction: Eviction::LruLogged,
        ..KVStoreConfig::default()
    };
    assert_eq!(
        gone(put("k", "x")).judge(evicts),
        Verdict::Holds,
        "the value may have been evicted"
    );
    let back = [
        (
            KVSOperation::PutFor(key("k"), value("x"), Span::from_ms(1)),
            KVSResponse::PutOk,
        ),
        (KVSOperation::Get(key("k")), found("")),
        (KVSOperation::Get(key("k")), found("x")),
    ];
    assert!(!HistoryBuilder::of(&back).holds(), "an expired value must not reappear");
}

// ---- random histories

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
        let verdicts = [false, true].map(|as_one| {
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
                let response = if *luck == 0 && !is_good {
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
        prop_assert_eq!(&verdicts[0], &verdicts[1]);
        prop_assert!(!is_good || verdicts[0] == Verdict::Holds);
    }
}
