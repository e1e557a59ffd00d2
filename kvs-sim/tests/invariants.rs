//! Invariants of rules that no option switches off. Each test shows the invariants a run as a faulty store would have
//! played it, and as it really was.

use kvs_process::message::Message;
use kvs_process::model::KVSOperation;
use kvs_process::model::transaction::{ShardAction, TransactionOp};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::Runner;
use kvs_sim::check::invariants::Invariants;
use kvs_sim::world::Observer;

use crate::helpers::parse;

const ORDERINGS: [&str; 3] = ["raft", "primary-backup", "chain"];

/// A run at its beginning, with its end.
fn start(text: &str, observer: &mut dyn Observer) -> (Runner, Time) {
    let run = parse(text).run(&mut ());
    assert_eq!(run.failure, None, "{text}");
    (Runner::new(run.recording, observer), run.end)
}

/// How many times the invariants see an event.
type Distortion = fn(&WorldEvent<'_>) -> usize;

const AS_IT_WAS: Distortion = |_| 1;

/// Invariants that miss some events, or see them twice.
struct Watch {
    invariants: Invariants,
    distortion: Distortion,
}

impl Observer for Watch {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        for _ in 0..(self.distortion)(&event) {
            self.invariants.on_event(now, event);
        }
    }
}

/// Hides the commands that commit a transaction.
fn without_commits(event: &WorldEvent<'_>) -> usize {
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

/// Returns the invariants of the store `expected` that a run violates.
fn violations(text: &str, expected: &str, distortion: Distortion) -> Vec<&'static str> {
    let mut watch = Watch {
        invariants: Invariants::new(&parse(expected).config),
        distortion,
    };
    let (mut runner, end) = start(text, &mut watch);
    let mut violated = Vec::new();
    while runner.has_step_by(end) {
        runner.step(&mut watch);
        violated.extend(
            watch
                .invariants
                .after_step(runner.world())
                .err()
                .map(|violation| violation.name()),
        );
    }
    violated
}

#[test]
fn a_lock_that_ends_without_a_command_violates_lock_ownership() {
    for ordering in ORDERINGS {
        let store = format!("zoo transactions shards=1 replicas=3 ordering={ordering}");
        let text = format!("{store}\nrun 3s\nC1: put a=1 expect ok\nrun 1s");
        assert_eq!(violations(&text, &store, AS_IT_WAS).first(), None, "{text}");
        let found = violations(&text, &store, without_commits);
        assert!(found.contains(&"lock ownership"), "{ordering}: {found:?}");
    }
}

/// Returns the first violation in a run whose servers are swapped for those of `twin` when `put c` begins.
fn violation_after_swap(text: &str, twin: &str) -> Option<&'static str> {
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

#[test]
fn a_key_that_forgets_a_rollback_is_caught() {
    for ordering in ORDERINGS {
        // C1 locks a, finds that b has changed, and rolls back. Then the servers get something else to do.
        let text = |notes: &str| {
            format!(
                "zoo transactions shards=1 replicas=3 ordering={ordering} note-rollbacks={notes}\nrun 3s\n\
                 C1: begin expect ok\nC1: put a=1\nC1: put b=1\nC2: put b=2 expect ok\nC1: commit expect refused\n\
                 run 2s\nC2: put c=3 expect ok"
            )
        };

        assert_eq!(violation_after_swap(&text("on"), &text("on")), None, "{ordering}");
        assert_eq!(
            violation_after_swap(&text("on"), &text("off")),
            Some("rollbacks stay"),
            "{ordering}"
        );
    }
}

#[test]
fn a_snapshot_with_a_member_that_was_never_added_is_caught() {
    let text = "zoo raft replicas=4 snapshot-every=1\nrun 3s\nC1: put x=1 expect ok\nrun 1s";
    assert_eq!(violations(text, "zoo raft replicas=4", AS_IT_WAS).first(), None);
    assert_eq!(
        violations(text, "zoo raft replicas=3 spares=1", AS_IT_WAS).first(),
        Some(&"snapshot members")
    );
}

#[test]
fn an_operation_that_ends_twice_is_caught() {
    let text = "zoo local\nrun 1s\nput x=1 expect ok";
    let twice: Distortion = |event| match event {
        WorldEvent::ToOutside {
            message: Message::Returned(_),
            ..
        } => 2,
        _ => 1,
    };
    assert_eq!(violations(text, "zoo local", AS_IT_WAS).first(), None);
    assert_eq!(violations(text, "zoo local", twice).first(), Some(&"valid replies"));
}

#[test]
fn a_read_of_a_value_that_no_client_has_written_is_caught() {
    let text = "zoo local\nrun 1s\nput x=1 expect ok\nget x expect 1";
    let without_puts: Distortion = |event| match event {
        WorldEvent::ToOutside {
            message: Message::Called(request),
            ..
        } if request.op.is_write() => 0,
        _ => 1,
    };
    let real = violations(text, "zoo local", AS_IT_WAS);
    let distorted = violations(text, "zoo local", without_puts);
    assert!(!real.contains(&"reads return written values"), "{real:?}");
    assert!(distorted.contains(&"reads return written values"), "{distorted:?}");
}

#[test]
fn a_register_that_forgets_a_tag_which_it_has_shown_is_caught() {
    let text =
        |disk| format!("zoo abd disk={disk}\nput x=1 -> R1 expect ok\nrun 50ms\ncrash R2\nrestart R2\nrun 1s\nget x");
    assert_eq!(violations(&text("honest"), "zoo abd", AS_IT_WAS).first(), None);
    assert_eq!(
        violations(&text("lying"), "zoo abd", AS_IT_WAS).first(),
        Some(&"monotonic tags")
    );
}
