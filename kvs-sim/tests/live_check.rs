//! The incremental checker finds wrong replies and lost writes as they happen, and agrees with a full search.

#![allow(clippy::cast_possible_truncation, reason = "a few hundred")]

use std::collections::BTreeMap;

use kvs_check::Budget;
use kvs_check::linearizable::Linearizability;
use kvs_check::model::{Access, Modification, Observed, StoreModel, StoreOp};
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::{Anomaly, AnomalyKind, LiveCheck};
use kvs_sim::explore::RandomRuns;
use kvs_sim::world::Observer;
use kvs_sim::{History, HistoryEvent, Replay};

use crate::helpers::config;
use crate::support::parse_schedule;

/// Runs both checkers, and records the operation at which each of them first finds a wrong reply.
struct Both {
    live: LiveCheck,
    history: History,
    fed: usize,
    whole: Linearizability<StoreModel>,
    keys: BTreeMap<Key, u32>,
    values: BTreeMap<Value, u64>,
    numbers: Vec<u32>,
    found_live: Option<usize>,
    found_whole: Option<usize>,
}

impl Both {
    fn new(config: &ClusterConfig) -> Self {
        Self {
            live: LiveCheck::new(config),
            history: History::default(),
            fed: 0,
            whole: Linearizability::new(StoreModel { has_one_key: true }),
            keys: BTreeMap::new(),
            values: BTreeMap::new(),
            numbers: Vec::new(),
            found_live: None,
            found_whole: None,
        }
    }

    fn value(&mut self, value: &Value) -> u64 {
        let next = self.values.len() as u64;
        *self.values.entry(value.clone()).or_insert(next)
    }

    fn follow(&mut self, event: HistoryEvent) {
        let (HistoryEvent::Called(place) | HistoryEvent::Returned(place)) = event;
        let operation = self.history.operations()[place].clone();
        // Reads of several keys are tested elsewhere.
        let Some(key) = operation.op().key().cloned() else {
            if let HistoryEvent::Called(_) = event {
                self.numbers.push(u32::MAX);
            }
            return;
        };
        let write = match operation.op() {
            KVSOperation::Put(_, value) => Some(StoreOp::write(0, Some(self.value(value)))),
            KVSOperation::Delete(_) => Some(StoreOp::write(0, None)),
            _ => None,
        };
        if let HistoryEvent::Called(_) = event {
            let next = self.keys.len() as u32;
            let key = *self.keys.entry(key).or_insert(next);
            self.numbers
                .push(self.whole.call(key, write.unwrap_or_else(StoreOp::nothing)));
            return;
        }
        let Some(Outcome::Ok(response)) = operation.ended.map(|ended| ended.outcome) else {
            return;
        };
        let op = write.unwrap_or_else(|| {
            let found = match response.values() {
                Some([]) => Observed::Nothing,
                Some([value]) => Observed::Value(self.value(value)),
                _ => Observed::Impossible,
            };
            StoreOp::One(Access {
                key: 0,
                found,
                change: Modification::None,
            })
        });
        self.whole.returned(self.numbers[place], op);
        if self.found_whole.is_none() && self.whole.judge(Budget::LIVE).is_broken() {
            self.found_whole = Some(place);
        }
    }
}

impl Observer for Both {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.history.on_event(now, event);
        self.live.on_event(now, event);
        for place in self.fed..self.history.events().len() {
            self.follow(self.history.events()[place]);
            self.fed += 1;
        }
        if let Some(anomaly) = self.live.take() {
            assert_eq!(anomaly.kind, AnomalyKind::WrongAnswer);
            assert_eq!(anomaly.at, now);
            assert!(anomaly.operations.contains(&anomaly.subject), "{anomaly:?}");
            self.found_live.get_or_insert(anomaly.subject);
        }
    }
}

#[test]
fn finds_the_same_first_wrong_reply_as_a_full_search() {
    const RUNS: u64 = 300;
    let mut broken = 0;
    for (store, options) in [
        ("local", &[][..]),
        ("replicated", &[]),
        ("replicated", &[("values", "lww")]),
        (
            "replicated",
            &[("values", "lww"), ("replicas", "2"), ("latency-max", "400ms")],
        ),
    ] {
        let config = config(store, options);
        let hunt = RandomRuns {
            checks_invariants: false,
            ..RandomRuns::new(config.clone())
        };
        for seed in 1..=RUNS {
            let mut both = Both::new(&config);
            let _finding = hunt.run_with_observer(seed, &mut both);
            assert_eq!(both.found_live, both.found_whole, "{store} {options:?}, seed {seed}");
            broken += usize::from(both.found_live.is_some());
        }
    }
    assert!(broken > 50, "only {broken} runs had a wrong reply");
}

/// Runs a schedule and returns the anomalies that were found.
fn found(text: &str) -> Vec<Anomaly> {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}"));
    let outcome = schedule.run(&mut ());
    assert_eq!(outcome.failure, None);
    let recording = outcome.recording;
    let mut live = LiveCheck::new(&recording.config);
    let mut replay = Replay::new(&recording, &mut live);
    let mut found = Vec::new();
    while replay.moment().time < outcome.end && replay.step(&recording, &mut live) {
        let inputs = &recording.inputs()[..replay.inputs_done()];
        let last = inputs.last().map_or(Time::ZERO, |(moment, _)| moment.time);
        live.look_for_missing_values(replay.sim().world(), inputs);
        live.look_for_lost_writes(10, &recording.config, replay.sim().world(), last);
        found.extend(live.take());
    }
    found
}

#[test]
fn every_stale_read_is_found_with_what_it_contradicts() {
    let found = found(
        "zoo replicated
         cut R1 | R2 R3
         C1: put x=1 -> R1 expect ok
         C2: get x -> R2 expect none
         C2: get x -> R1 expect 1
         C2: get x -> R3 expect none
         C1: get x -> R2 expect none",
    );

    assert_eq!(found.len(), 3, "{found:?}");
    assert_eq!(found[0].guarantee, Guarantee::Linearizability);
    assert_eq!(found[0].operations, vec![0, 1]);
    assert_eq!(found[2].guarantee, Guarantee::ReadYourWrites);
}

#[test]
fn write_is_lost_with_its_last_copy() {
    let found = found("zoo local journal=off\nput x=1 expect ok\nrun 1s\ncrash S1\nrun 1s\nrestart S1\nrun 1s");

    let [lost] = found.as_slice() else { panic!("{found:?}") };
    assert_eq!(lost.kind, AnomalyKind::LostWrite);
    assert_eq!(lost.guarantee, Guarantee::Durability);
    assert_eq!(lost.operations, [0]);
    assert!(lost.at > Time::from_us(1_000_000), "{lost:?}");
    assert!(lost.at < Time::from_us(1_200_000), "{lost:?}");
}

#[test]
fn late_write_makes_no_wrong_reply() {
    // The client times out. Its request arrives later, after another write.
    let found = found(
        "zoo local dedupe=off retries=0 retry-after=500ms clients=2 journal=on
         hold Request
         C1: put x=1 expect unknown
         release Request
         run 1s
         C2: get x expect 1",
    );

    assert!(found.is_empty(), "{found:?}");
}
