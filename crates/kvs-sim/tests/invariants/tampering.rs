//! Checks invariants against a distorted view of a run.

use kvs_process::message::{Message, sharding};
use kvs_process::model::KVSOperation;
use kvs_process::model::transaction::{ShardAction, TransactionOp};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::Runner;
use kvs_sim::check::invariants::Invariants;
use kvs_sim::world::Observer;

use crate::helpers::parse;

/// Returns a runner that is about to replay a schedule, and the time at which the schedule ends.
fn start(text: &str, observer: &mut dyn Observer) -> (Runner, Time) {
    let run = parse(text).run(&mut ());
    assert_eq!(run.failure, None, "{text}");
    (Runner::new(run.recording, observer), run.end)
}

/// Returns how many times the invariants get to see an event.
pub(super) type Distortion = fn(&WorldEvent<'_>) -> usize;

pub(super) fn undistorted(_event: &WorldEvent<'_>) -> usize {
    1
}

/// Returns the message that the invariants see in place of one that a node sends, or `None` to leave it as it is.
pub(super) type Forgery = fn(NodeId, &Message) -> Option<Message>;

/// Invariants that miss some events, see them twice, or see forged messages.
struct DistortedInvariants {
    invariants: Invariants,
    distortion: Distortion,
    forgery: Forgery,
}

impl Observer for DistortedInvariants {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent {
            id,
            from,
            to,
            due,
            message,
        } = event
            && let Some(message) = &(self.forgery)(from, message)
        {
            let forged = WorldEvent::Sent {
                id,
                from,
                to,
                due,
                message,
            };
            self.invariants.on_event(now, forged);
            return;
        }
        for _ in 0..(self.distortion)(&event) {
            self.invariants.on_event(now, event);
        }
    }
}

/// Hides the commands that commit a transaction.
pub(super) fn without_commits(event: &WorldEvent<'_>) -> usize {
    if let WorldEvent::Sent {
        message: Message::Request(request),
        ..
    } = event
        && let KVSOperation::Transaction(TransactionOp::Command(command)) = &request.op
        && matches!(command.action, ShardAction::Commit { .. })
    {
        return 0;
    }
    1
}

pub(super) fn with_each_reply_twice(event: &WorldEvent<'_>) -> usize {
    match event {
        WorldEvent::ToOutside {
            message: Message::Returned(_),
            ..
        } => 2,
        _ => 1,
    }
}

pub(super) fn without_puts(event: &WorldEvent<'_>) -> usize {
    match event {
        WorldEvent::ToOutside {
            message: Message::Called(request),
            ..
        } if request.op.is_write() => 0,
        _ => 1,
    }
}

pub(super) fn without_handoff_acks(event: &WorldEvent<'_>) -> usize {
    match event {
        WorldEvent::Sent {
            message: Message::Sharding(sharding::Message::HandoffAck { .. }),
            ..
        } => 0,
        _ => 1,
    }
}

/// Checks a run against the invariants of `assumed_store`. Returns the names of those that it violates.
pub(super) fn violations(text: &str, assumed_store: &str, distortion: Distortion) -> Vec<&'static str> {
    let observer = DistortedInvariants {
        invariants: Invariants::new(&parse(assumed_store).config),
        distortion,
        forgery: |_, _| None,
    };
    violations_seen_by(observer, text)
}

/// Returns the names of the invariants that a run violates with forged messages. The real run must violate none.
pub(super) fn violations_with(text: &str, forgery: Forgery) -> Vec<&'static str> {
    assert_eq!(violations(text, text, undistorted).first(), None, "{text}");
    let observer = DistortedInvariants {
        invariants: Invariants::new(&parse(text).config),
        distortion: undistorted,
        forgery,
    };
    violations_seen_by(observer, text)
}

fn violations_seen_by(mut observer: DistortedInvariants, text: &str) -> Vec<&'static str> {
    let (mut runner, end) = start(text, &mut observer);
    let mut violated = Vec::new();
    while runner.has_step_by(end) {
        runner.step(&mut observer);
        if let Err(violation) = observer.invariants.after_step(runner.world()) {
            violated.push(violation.name());
        }
    }
    violated
}

/// Returns the first violation in a run whose servers are swapped for those of `twin` when `put c` begins.
pub(super) fn violation_after_swap(text: &str, twin: &str) -> Option<&'static str> {
    let mut invariants = Invariants::new(&parse(text).config);
    let (mut runner, end) = start(text, &mut invariants);
    let (mut twin, _) = start(twin, &mut ());
    while runner.has_step_by(end) {
        runner.step(&mut invariants);
        twin.step(&mut ());
        let mut operations = runner.history().operations().iter();
        let is_swapped = operations.any(|operation| operation.op().to_string().starts_with("put c"));
        let world = if is_swapped { twin.world() } else { runner.world() };
        if let Err(violation) = invariants.after_step(world) {
            return Some(violation.name());
        }
    }
    None
}
