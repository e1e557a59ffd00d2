//! Runs schedules and judges their outcomes, for the tests of several topics.

use std::collections::BTreeMap;

use kvs_check::Budget;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_search::explore::first_violation;
use kvs_sim::check::{CheckedRun, Judge, Judgment, Violation, play};
use kvs_sim::schedule::{Schedule, ScheduleOutcome, message_kinds};
use kvs_sim::world::{Observer, World};
use kvs_sim::{Recording, Replay, TraceHash};

use crate::support::{catalog, parse_schedule};

// The values of the last argument of `first_violation`.
pub(crate) const WITH_INVARIANTS: bool = true;
pub(crate) const WITHOUT_INVARIANTS: bool = false;

pub(crate) fn config(name: &str, options: &[(&str, &str)]) -> ClusterConfig {
    let mut config = catalog().find(name).expect("it is in the catalog").config();
    for (name, value) in options {
        config.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    }
    config
}

pub(crate) fn parse(text: &str) -> Schedule {
    parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Parses a schedule that must be invalid, and returns the message.
pub(crate) fn parse_error(text: &str) -> String {
    parse_schedule(text).expect_err(text).to_string()
}

/// Runs a schedule, in which all expectations must hold.
pub(crate) fn run(text: &str) -> ScheduleOutcome {
    let outcome = play(&parse(text), &mut ());
    assert_eq!(outcome.failure, None, "{text}");
    outcome
}

/// Runs a schedule that must fail, and returns the message.
pub(crate) fn failure_of(text: &str) -> String {
    play(&parse(text), &mut ()).failure.expect(text).to_string()
}

/// Returns the first violation of an invariant or of a guarantee that the store claims.
pub(crate) fn violation_in(outcome: &ScheduleOutcome) -> Option<Violation> {
    first_violation(&outcome.recording, outcome.end, WITH_INVARIANTS).map(|found| found.violation)
}

/// Replays a recording, and returns a hash of its events.
pub(crate) fn trace_hash(recording: &Recording, until: Time) -> u64 {
    let mut hash = TraceHash::default();
    let mut replay = Replay::new(recording, &mut hash);
    replay.advance_to(until, recording, &mut hash);
    hash.digest()
}

/// Returns the state of the cluster at the end of a run.
pub(crate) fn world_of(outcome: &ScheduleOutcome) -> World {
    let mut replay = Replay::new(&outcome.recording, &mut ());
    replay.advance_to(outcome.end, &outcome.recording, &mut ());
    replay.sim().world().clone()
}

/// Judges all guarantees at the end of a run.
pub(crate) fn judgments(judge: &mut Judge, outcome: &ScheduleOutcome) -> Vec<Judgment> {
    let ScheduleOutcome { recording, history, .. } = outcome;
    let world = world_of(outcome);
    let events = history.events().len();
    let run = CheckedRun::new(&recording.config, &world, history, events, recording.inputs());
    judge.judge(&run, Budget::PATIENT)
}

pub(crate) fn judgment(outcome: &ScheduleOutcome, guarantee: Guarantee) -> Judgment {
    judgments(&mut Judge::new(&outcome.recording.config), outcome)
        .into_iter()
        .find(|judgment| judgment.guarantee == guarantee)
        .expect("it is judged")
}

/// Runs a schedule, and counts the sent messages of each kind that its store lists.
pub(crate) fn sent_messages(text: &str) -> BTreeMap<&'static str, u32> {
    let schedule = parse(text);
    let kinds = message_kinds(&schedule.config);
    let mut sent = Sent(kinds.iter().map(|kind| (kind.name, 0)).collect());
    assert_eq!(schedule.run(&mut sent).failure, None, "{text}");
    sent.0
}

struct Sent(BTreeMap<&'static str, u32>);

impl Observer for Sent {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent { message, .. } = event {
            *self.0.get_mut(&*message.kind()).expect("a listed kind") += 1;
        }
    }
}
