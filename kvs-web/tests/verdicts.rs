//! The page, its worker and a schedule agree on the same run.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_process::store::Guarantee;
use kvs_sim::Recording;
use kvs_sim::check::{Judge, play};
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
fn page_worker_and_schedule_give_the_same_verdict_for_a_quiet_store() {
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
        let report = IncrementalChecker::check(&mut None, &check, crate::library().catalog());
        let WorkerReport::Checked(checked) = report else {
            panic!("{text}: {report:?}")
        };
        assert_eq!(
            checked.get(guarantee).expect("it is judged").holds,
            Some(holds),
            "{text}"
        );
    }
}
