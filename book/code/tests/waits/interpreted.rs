//! A server reports what it is doing in the same way, whether its code is interpreted or compiled.

use kvs_process::process::Mark;
use kvs_sim::{Recording, Runner, Trace, TraceEvent};
use kvs_zoo::NodeId;
use kvs_zoo::catalog::StoreInfo;

use super::{ROUND_TRIP, SETTLED, relay, waits_in, write_with};

const CONTACT: NodeId = NodeId(0);
const CRASHED: NodeId = NodeId(2);

/// Returns a run in which a write waits for a crashed server, first in the interpreted store and then in the compiled.
fn stuck_writes() -> [Recording; 2] {
    let interpreted = kvs_interpreter::load("relay", include_str!("relay.rs")).unwrap();
    let compiled = relay::server().into_store(StoreInfo::named("relay")).unwrap();
    let others_up = 1;
    [interpreted, compiled].map(|store| write_with(&store.config(), CONTACT, others_up))
}

/// Returns the marks in the trace of a run. Each call of `Context::explain` leaves one.
fn marks_in(recording: Recording) -> Vec<Mark> {
    let mut trace = Trace::default();
    let mut runner = Runner::new(recording, &mut trace);
    while runner.has_step_by(SETTLED + ROUND_TRIP) {
        runner.step(&mut trace);
    }

    let mut marks = Vec::new();
    for entry in trace.entries() {
        if let TraceEvent::Marked { mark, .. } = &entry.event {
            marks.push(*mark);
        }
    }
    marks
}

#[test]
fn interpreted_server_reports_the_same_waits_as_the_compiled_one() {
    let [interpreted, compiled] = stuck_writes().map(|recording| waits_in(recording, CONTACT));

    assert_eq!(compiled.first().unwrap().missing(), [CRASHED]);
    assert_eq!(interpreted, compiled);
}

#[test]
fn explanation_of_either_server_reaches_the_trace() {
    let [interpreted, compiled] = stuck_writes().map(marks_in);

    assert!(interpreted.contains(&Mark("asks the others")), "{interpreted:?}");
    assert!(compiled.contains(&Mark("asks the others")), "{compiled:?}");
}
