//! Which runs count as violations of a guarantee.

use std::collections::BTreeMap;

use kvs_check::Budget;
use kvs_check::linearizable::Linearizability;
use kvs_check::model::{StoreModel, StoreOp};
use kvs_process::model::{KVSOperation, KVSResponse, Outcome};
use kvs_process::store::{Fault, Faults};
use kvs_search::explore::{RandomRun, RandomRuns, first_violation};
use kvs_sim::{History, HistoryEvent, Operation};

use crate::helpers::{WITHOUT_INVARIANTS, config, parse, run, violation_in};

/// Numbers distinct texts in the order of their first appearance.
#[derive(Default)]
struct Numbering {
    numbers: BTreeMap<String, u32>,
}

impl Numbering {
    fn of(&mut self, text: &str) -> u32 {
        let next = u32::try_from(self.numbers.len()).expect("few texts");
        *self.numbers.entry(text.to_owned()).or_insert(next)
    }
}

/// Translates an operation for the model of a single key. Returns `None` if it got no reply.
fn answered_op(operation: &Operation, values: &mut Numbering) -> Option<StoreOp> {
    const ONLY_KEY: u64 = 0;
    match (operation.op(), &operation.ended.as_ref()?.outcome) {
        (_, Outcome::Maybe | Outcome::Unavailable) => None,
        (KVSOperation::Put(_, value), _) => Some(StoreOp::write(ONLY_KEY, Some(values.of(value.as_str()).into()))),
        (KVSOperation::Delete(_), _) => Some(StoreOp::write(ONLY_KEY, None)),
        (KVSOperation::Get(_), Outcome::Ok(KVSResponse::GetResult { values: found, .. })) => {
            let found = found.first().map(|value| u64::from(values.of(value.as_str())));
            Some(StoreOp::read(ONLY_KEY, found))
        }
        _ => panic!("an unexpected operation: {operation:?}"),
    }
}

/// Checks linearizability as if operations with an unknown outcome had never happened.
fn is_broken_without_unknown_outcomes(history: &History) -> bool {
    let mut checker = Linearizability::new(StoreModel { has_one_key: true });
    let mut keys = Numbering::default();
    let mut values = Numbering::default();
    let mut calls = BTreeMap::new();
    for event in history.events() {
        let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = *event;
        let operation = &history.operations()[index];
        let Some(op) = answered_op(operation, &mut values) else {
            continue;
        };
        match event {
            HistoryEvent::Called(_) => {
                let key = keys.of(operation.op().key().expect("one key").as_str());
                calls.insert(index, checker.call(key, op));
            }
            HistoryEvent::Returned(_) => checker.returned(calls[&index], op),
        }
    }
    checker.judge(Budget::LIVE).is_broken()
}

/// As a control, some of these runs must look broken if such writes are left out.
#[test]
fn write_with_an_unknown_outcome_may_take_effect() {
    let search = RandomRuns {
        faults: Faults::INJECTABLE.without(&[Fault::Crash, Fault::Wipe, Fault::FlippedBit, Fault::DamagedFile]),
        ..RandomRuns::new(config("local", &[("retries", "1"), ("loss", "25%")]))
    };

    let mut relevant_runs = 0;
    for seed in 0..60 {
        let mut observer = ();
        let mut run = RandomRun::new(&search, seed, &mut observer);

        let result = run.play_fault_phase();

        assert_eq!(result, Ok(()), "seed {seed}");
        relevant_runs += u32::from(is_broken_without_unknown_outcomes(run.runner().history()));
    }

    assert!(relevant_runs > 0, "no read has seen a write with an unknown outcome");
}

/// Without a journal, a crash erases the server's memory of finished requests. A late copy of a request then runs again
/// and overwrites a newer value. The guarantee has ended with the crash, so this is no violation.
#[test]
fn late_duplicate_after_a_crash_is_no_violation() {
    let text = "zoo local clients=2 latency-min=1ms latency-max=1ms
                hold Request C1->S1
                C1: put k=old
                run 1ms
                release Request C1->S1
                duplicate Request C1->S1
                hold Request C1->S1 #1
                run 1s
                crash S1
                restart S1
                C2: put k=new expect ok
                release Request C1->S1 #1
                run 1s
                expect S1 k = old";

    assert_eq!(violation_in(&run(text)), None);
}

/// A client reads an answer but not the question that it replies to. The file's second part fixes the store.
#[test]
fn missing_dependency_breaks_causal_consistency() {
    let schedule = parse(include_str!("schedules/effect_without_cause.kvs"));
    let broken = schedule.run(&mut ());
    let fixed = schedule.second_part.expect("a fix").run(&mut ());

    let before_fix = first_violation(&broken.recording, broken.end, WITHOUT_INVARIANTS);
    let after_fix = first_violation(&fixed.recording, fixed.end, WITHOUT_INVARIANTS);

    let violation = before_fix.expect("a violation").violation;
    let is_causal = matches!(violation.name(), "Causal, converging" | "Causal")
        || violation.to_string().contains("had seen something that depends on");
    assert!(is_causal, "{violation}");
    assert_eq!(after_fix, None);
}

#[test]
fn an_unanswered_read_does_not_break_sequential_consistency() {
    run("zoo raft reads=local
         fire Election S1
         run 250ms
         C1: put x=1 -> S1 expect ok
         run 200ms
         cut C2 | S1 S2 S3
         C2: get x expect unavailable
         heal
         run 100ms
         isolate S1
         run 2s
         C1: put x=2 -> S2 expect ok
         C2: get x -> S1 expect 1
         expect linearizable broken
         expect sequentially-consistent holds");
}
