//! Replays a request with one of its messages delayed.

use std::collections::BTreeSet;

use kvs_explain::path::{PathEnd, PathStep, RequestPath, Urgency};
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Recording, Runner};

use super::{follow_last_call, just_before, record};

/// So short that no other message overtakes the one that is delayed.
const DELAY: Span = Span::from_us(2);

fn run_to_the_last_call(recording: &Recording) -> Runner {
    let (called, _) = recording.inputs().last().unwrap();
    Runner::until(recording.clone(), called.time)
}

/// Goes on until the last call ends, and returns that time.
fn await_reply(mut runner: Runner) -> Time {
    loop {
        if let Some(ended) = &runner.history().operations().last().unwrap().ended {
            return ended.at;
        }
        assert!(runner.step(&mut ()), "the call never ends");
    }
}

/// A run whose last call is under test.
pub(super) struct Experiment {
    pub(super) case: String,
    recording: Recording,
    path: RequestPath,
    /// When the reply arrives if nothing is delayed.
    pub(super) reply: Time,
}

impl Experiment {
    pub(super) fn new(store: &str, seed: u64, statements: &str) -> Self {
        let recording = record(store, seed, statements);
        Self {
            case: format!("{store}, seed {seed}, {statements}"),
            path: follow_last_call(&recording),
            reply: await_reply(run_to_the_last_call(&recording)),
            recording,
        }
    }

    /// Returns when the reply arrives if the message that is due at `arrival` takes `DELAY` longer.
    pub(super) fn reply_after_delaying(&self, id: Sequence, arrival: Time) -> Time {
        let mut runner = run_to_the_last_call(&self.recording);
        for (time, fate) in [(just_before(arrival), Fate::Hold), (arrival + DELAY, Fate::Deliver)] {
            runner.advance_to(time, &mut ());
            runner.act(Input::Message { id, fate }, &mut ()).unwrap();
        }
        await_reply(runner)
    }

    /// A message that is lost, or that a server sends to itself, has no flight that could be longer.
    fn delayable_steps(&self) -> impl Iterator<Item = &PathStep> {
        self.path
            .steps_before_reply()
            .filter(|step| step.loss.is_none() && step.sent < step.end)
    }

    pub(super) fn count(&self, urgency: Urgency) -> usize {
        self.delayable_steps().filter(|step| step.urgency == urgency).count()
    }

    /// Returns the messages that aren't on the path but arrive before the reply, with their arrival times.
    pub(super) fn other_messages(&self) -> BTreeSet<(Sequence, Time)> {
        let mut runner = Runner::until(self.recording.clone(), self.path.called);
        let mut others = BTreeSet::new();
        while runner.has_step_by(self.reply) {
            for (id, status, _) in runner.world().in_flight() {
                if let MessageStatus::Traveling(arrival) = status
                    && runner.now() < arrival
                    && arrival < self.reply
                    && self.path.steps.iter().all(|step| step.id != id)
                {
                    others.insert((id, arrival));
                }
            }
            runner.step(&mut ());
        }
        others
    }

    pub(super) fn assert_path_spans_from_call_to_reply(&self) {
        let case = &self.case;
        let mut time = self.path.called;
        for step in self.path.steps_before_reply() {
            assert_eq!(step.start, time, "{case}: the steps have a gap");
            time = step.end;
        }
        assert_eq!(time, self.reply, "{case}: the steps don't add up to the latency");
        assert_eq!(self.path.ending, PathEnd::Reply(self.reply), "{case}");
    }

    pub(super) fn assert_exactly_the_critical_steps_delay_the_reply(&self) {
        for step in self.delayable_steps() {
            let expected = match step.urgency {
                Urgency::Critical => DELAY,
                Urgency::Slack | Urgency::Background => Span::ZERO,
            };
            let moved_by = self.reply_after_delaying(step.id, step.end).since(self.reply);
            assert_eq!(moved_by, expected, "{}: {step:?}", self.case);
        }
    }
}
