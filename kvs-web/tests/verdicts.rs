//! After a long time without requests, the page and its web worker give a run the verdict that its schedule expects.

use kvs_lesson::share;
use kvs_player::{Command, Player};
use kvs_process::store::Guarantee;
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::check::{Judge, play};
use kvs_web::model::work::{CheckJob, CheckResults, IncrementalChecker, WorkerReport};

use crate::players::apply;
use crate::support::parse_schedule;

struct Run {
    recording: Recording,
    end: Time,
}

impl Run {
    /// Plays a schedule whose expectations must hold.
    #[track_caller]
    fn of(schedule: &str) -> Self {
        let outcome = play(&parse_schedule(schedule).unwrap(), &mut ());
        assert_eq!(outcome.failure, None, "{schedule}");
        Self {
            recording: outcome.recording,
            end: outcome.end,
        }
    }

    fn holds_on_page(&self, guarantee: Guarantee) -> Option<bool> {
        let mut player = Player::new(Recording::new(self.recording.config.clone(), 1));
        apply(&mut player, Command::Load(Box::new(self.recording.clone()), self.end));
        let results = CheckResults::check_if_short(&player, &mut Judge::new(player.config())).unwrap();
        results.get(guarantee).unwrap().holds
    }

    fn holds_in_worker(&self, guarantee: Guarantee) -> Option<bool> {
        let job = CheckJob {
            run: share::encode(&self.recording, self.end),
            events: u32::MAX,
            retries: 0,
        };
        match IncrementalChecker::check(&mut None, &job, crate::library().catalog()) {
            WorkerReport::Checked(results) => results.get(guarantee).unwrap().holds,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn an_idle_store_that_keeps_its_write_is_judged_durable() {
    for store in ["abd", "smr"] {
        let run = Run::of(&format!(
            "zoo {store}
             put x=1 expect ok
             run 1000s
             expect durable holds"
        ));

        assert_eq!(run.holds_on_page(Guarantee::Durability), Some(true), "{store}");
        assert_eq!(run.holds_in_worker(Guarantee::Durability), Some(true), "{store}");
    }
}

#[test]
fn idle_replicas_that_never_exchange_a_write_are_judged_not_to_converge() {
    let run = Run::of(
        "zoo replicated rumors=off anti-entropy=off
         cut R1 | R2 R3
         put x=1 -> R1
         run 1s
         heal
         run 1000s
         expect convergent broken",
    );

    assert_eq!(run.holds_on_page(Guarantee::Convergence), Some(false));
    assert_eq!(run.holds_in_worker(Guarantee::Convergence), Some(false));
}
