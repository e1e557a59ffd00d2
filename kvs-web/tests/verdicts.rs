//! The page, a schedule and the search agree on the same run.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_lesson::work::{JobReport, SearchJob};
use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::check::{Judge, play};
use kvs_sim::explore::first_violation_of;
use kvs_web::model::work::{CheckJob, CheckResults, IncrementalChecker, WorkerReport};

use crate::support::parse_schedule;

/// Quiet runs, with the verdict at their end.
const QUIET: [(&str, Guarantee, bool); 3] = [
    ("zoo abd\nput x=1 expect ok\nrun 1000s", Guarantee::Durability, true),
    ("zoo smr\nput x=1 expect ok\nrun 1000s", Guarantee::Durability, true),
    (
        "zoo replicated rumors=off anti-entropy=off\ncut R1 | R2 R3\nput x=1 -> R1\nrun 1s\nheal\nrun 1000s",
        Guarantee::Convergence,
        false,
    ),
];

#[test]
fn page_and_schedule_give_the_same_verdict_for_a_quiet_store() {
    for (text, guarantee, holds) in QUIET {
        let word = if holds { "holds" } else { "broken" };
        let schedule = parse_schedule(&format!("{text}\nexpect {} {word}", guarantee.name())).expect("a schedule");
        let outcome = play(&schedule, &mut ());
        assert_eq!(outcome.failure, None, "{text}");

        let mut player = Player::new(Recording::new(schedule.config.clone(), 1));
        let _changes = player
            .apply(Command::Load(Box::new(outcome.recording.clone()), outcome.end))
            .expect("it loads");
        let at_once = CheckResults::check_if_short(&player, &mut Judge::new(player.config())).expect("it is short");
        assert_eq!(
            at_once.get(guarantee).expect("it is judged").holds,
            Some(holds),
            "{text}"
        );

        let run = share::encode(&outcome.recording, outcome.end);
        let check = CheckJob {
            run,
            events: u32::MAX,
            retries: 0,
        };
        let WorkerReport::Checked(checked) = IncrementalChecker::check(&mut None, &check, crate::library().catalog())
        else {
            panic!("{text}")
        };
        assert_eq!(
            checked.get(guarantee).expect("it is judged").holds,
            Some(holds),
            "{text}"
        );
    }
}

/// Raft with local reads no longer claims linearizability, so a search for what it claims finds nothing.
#[test]
fn a_search_can_break_a_guarantee_that_the_store_does_not_give() {
    let mut config = crate::library().catalog().find("raft").expect("a store").config();
    config.set("reads", "local").expect("an option");
    let run = share::encode(&Recording::new(config, 1), Time::ZERO);
    let order = |goal, runs| SearchJob {
        run: run.clone(),
        seed: 1,
        runs,
        goal,
        checks_invariants: false,
        excluded_faults: Vec::new(),
        scene_requests: Vec::new(),
        is_for_stage: true,
        code: None,
        lab: None,
    };
    let last = |order: &SearchJob| {
        let mut last = None;
        order.execute(crate::library(), &mut |report| last = Some(report));
        last.expect("a report")
    };
    let JobReport::NoViolation(20, said) = last(&order(None, 20)) else {
        panic!("it keeps what it claims")
    };
    assert!(said.contains("Checked: Durable, progress"), "{said}");
    assert!(said.ends_with("Not tested: Linearizable."), "{said}");

    let goal = Guarantee::Linearizability;
    let JobReport::Found(found) = last(&order(Some(goal), 200)) else {
        panic!("local reads can be stale")
    };
    assert_eq!(found.name, "Linearizable");
    let (recording, at) = share::decode(&found.run, crate::library().catalog()).expect("it is one of ours");
    assert!(first_violation_of(goal, &recording, at).is_some(), "{found:?}");
}
