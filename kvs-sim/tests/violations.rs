//! Which runs count as violations of a guarantee.

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{StoreModel, StoreOp};
use kvs_check::{Budget, Verdict};
use kvs_process::model::{KVSOperation, KVSResponse, Outcome};
use kvs_process::store::{Fault, Faults};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::explore::{RandomRun, RandomRuns, first_violation};
use kvs_sim::{History, HistoryEvent, Runner};

use crate::helpers::{config, run};
use crate::support::parse_schedule;

fn judge_after_each_event(judge: &mut Judge, runner: &mut Runner, until: Time) {
    let mut seen = 0;
    while runner.has_step_by(until) {
        runner.step(&mut ());
        let events = runner.history().events().len();
        if events > seen {
            seen = events;
            let _so_far = judge.judge(&CheckedRun::so_far(runner), Budget::LIVE);
        }
    }
}

/// Checking the guarantees after every return gives the same verdicts as checking once at the end.
#[test]
fn incremental_and_final_verdicts_agree() {
    for (name, options) in [
        ("local", &[("dedupe", "off"), ("duplication", "25%")][..]),
        ("replicated", &[]),
        ("local", &[]),
    ] {
        for seed in 0..30 {
            let config = config(name, options);
            let mut hunt = RandomRuns::new(config.clone());
            // With hundreds of requests, judging after each return takes minutes.
            hunt.faults = hunt.faults.without(&[Fault::Overload]);
            let mut observer = ();
            let mut run = RandomRun::new(&hunt, seed, &mut observer);
            let _breach = run.play_fault_phase();
            let recording = run.runner().recording().clone();
            let until = run.runner().now();

            let mut runner = Runner::new(recording, &mut ());
            let mut follows = Judge::new(&config);
            judge_after_each_event(&mut follows, &mut runner, until);

            let run = CheckedRun::so_far(&runner);
            let late = Judge::new(&config).judge(&run, Budget::PATIENT);
            for (followed, late) in follows.judge(&run, Budget::LIVE).into_iter().zip(late) {
                assert_eq!(followed.guarantee, late.guarantee, "{name} {seed}");
                let kind = |verdict: &Verdict<_>| match verdict {
                    Verdict::Holds => "holds",
                    Verdict::Broken(_) => "broken",
                    Verdict::Undecided(_) => "undecided",
                };
                assert_eq!(
                    kind(&followed.verdict),
                    kind(&late.verdict),
                    "{name} {seed} {:?}",
                    followed.guarantee
                );
            }
        }
    }
}

/// Checks linearizability as if operations with an unknown outcome had never happened.
fn is_broken_without_unknown_outcomes(history: &History) -> bool {
    let mut mistaken = Linearizability::new(StoreModel { has_one_key: true });
    let mut numbers = vec![None; history.operations().len()];
    let hash = |text: &str| {
        text.bytes()
            .fold(7, |sum: u32, byte| sum.wrapping_mul(31) + u32::from(byte))
    };
    for event in history.events() {
        let (HistoryEvent::Called(place) | HistoryEvent::Returned(place)) = *event;
        let operation = &history.operations()[place];
        let outcome = operation.ended.as_ref().map(|ended| &ended.outcome);
        let op = match (operation.op(), outcome) {
            (_, None | Some(Outcome::Maybe | Outcome::Unavailable)) => continue,
            (KVSOperation::Put(_, value), _) => StoreOp::write(0, Some(hash(value.as_str()).into())),
            (KVSOperation::Delete(_), _) => StoreOp::write(0, None),
            (KVSOperation::Get(_), Some(Outcome::Ok(KVSResponse::GetResult { values, .. }))) => {
                StoreOp::read(0, values.first().map(|value| hash(value.as_str()).into()))
            }
            _ => panic!("an answer of another kind"),
        };
        match event {
            HistoryEvent::Called(_) => {
                let part = hash(operation.op().key().expect("one key").as_str()) % 100;
                numbers[place] = Some(mistaken.call(part, op));
            }
            HistoryEvent::Returned(_) => {
                if let Some(number) = numbers[place] {
                    mistaken.returned(number, op);
                }
            }
        }
    }
    mistaken.judge(Budget::LIVE).is_broken()
}

/// If the checker treats operations with an unknown outcome as failed, it accuses a correct store.
#[test]
fn an_unknown_outcome_is_not_a_failure() {
    let hunt = RandomRuns {
        faults: Faults::INJECTABLE.without(&[Fault::Crash, Fault::Wipe, Fault::FlippedBit, Fault::DamagedFile]),
        ..RandomRuns::new(config("local", &[("retries", "1"), ("loss", "25%")]))
    };

    let mut accused = 0;
    for seed in 0..60 {
        let mut observer = ();
        let mut run = RandomRun::new(&hunt, seed, &mut observer);
        assert_eq!(
            run.play_fault_phase().map_err(|violation| violation.to_string()),
            Ok(()),
            "seed {seed}"
        );
        accused += u32::from(is_broken_without_unknown_outcomes(run.runner().history()));
    }

    assert!(accused > 0, "the mistake was never noticed");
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
    let outcome = parse_schedule(text)
        .unwrap_or_else(|error| panic!("{error}"))
        .run(&mut ());
    assert_eq!(outcome.failure, None);

    let found = first_violation(&outcome.recording, outcome.end, true);
    assert!(found.is_none(), "{found:?}");
}

/// A client reads an answer but not the question that it replies to. That breaks causal
/// consistency.
#[test]
fn missing_dependency_breaks_causal_consistency() {
    let schedule = parse_schedule(include_str!("schedules/effect_without_cause.kvs")).expect("a valid schedule");
    let broken = schedule.parts().map(|half| {
        let outcome = half.run(&mut ());
        first_violation(&outcome.recording, outcome.end, false).map(|found| found.violation)
    });

    let broken: Vec<_> = broken.collect();
    let [Some(violation), None] = &broken[..] else {
        panic!("must break without causal delivery, and only then: {broken:?}")
    };
    assert!(
        matches!(violation.name(), "Causal, converging" | "Causal")
            || violation.to_string().contains("had seen something that depends on"),
        "{violation}"
    );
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
