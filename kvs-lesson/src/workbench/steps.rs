//! Replays a run with tracing turned on, to record what the reader's code does in each step.
//!
//! An interpreted server only keeps the record of its latest step. So the replay advances one event at a time, and
//! collects the new records after each event.

use kvs_draw::figure::CursorStop;
use kvs_explain::describe;
use kvs_interpreter::{Program, StepId, StepRecord, last_step};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::time::Time;
use kvs_sim::{Recording, Runner, Trace, TraceEntry, TraceEvent};
use serde::{Deserialize, Serialize};

use super::Tester;

/// Where a step is in its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StepPosition {
    /// The number of events and inputs that the simulator has processed by the end of the step.
    pub(super) progress: u64,
    /// Where the cursor of the diagram stops for this step.
    pub(super) stop: CursorStop,
}

/// A step in which a server has run the reader's lines, differed from the book's answer, or stopped with an error.
pub(super) struct RecordedStep {
    pub(super) server: NodeId,
    pub(super) record: StepRecord,
    pub(super) position: StepPosition,
    /// The message or the timer that has caused the step. `None` when the server starts.
    trigger: Option<TraceEntry>,
}

impl RecordedStep {
    pub(super) fn time(&self) -> Time {
        self.position.stop.at
    }

    /// Describes the cause of the step in a sentence.
    pub(super) fn describe(&self, names: &Names) -> String {
        match self.trigger.as_ref().and_then(|trigger| describe(trigger, names)) {
            Some(sentence) => sentence + ".",
            None => format!("{} starts.", names.name(self.server)),
        }
    }
}

/// Replays `recording` with the reader's code, up to `until` or until the code stops with an error.
///
/// Returns no steps for a lattice, because its servers aren't interpreted.
pub(super) fn record_steps(recording: &Recording, until: Time, tester: &Tester) -> Vec<RecordedStep> {
    let Some(programs) = &tester.programs else {
        return Vec::new();
    };
    let mut trace = Trace::default();
    let mut runner = Runner::new(
        with_program(recording, &programs.compared.recording_steps()),
        &mut trace,
    );
    let mut last_seen: Vec<(NodeId, Option<StepId>)> = runner.config().server_ids().map(|id| (id, None)).collect();
    let mut steps = Vec::new();

    loop {
        for (server, last_id) in &mut last_seen {
            let Some(record) = runner.world().node(*server).as_server().and_then(last_step) else {
                continue;
            };
            if *last_id == Some(record.id) {
                continue;
            }
            *last_id = Some(record.id);

            if record.ran_own_lines || record.differs() || record.trap.is_some() {
                let stop = CursorStop {
                    at: runner.now(),
                    inputs: runner.inputs().len(),
                    marked: Some(*server),
                };
                steps.push(RecordedStep {
                    server: *server,
                    record: record.clone(),
                    position: StepPosition {
                        progress: runner.replay().progress(),
                        stop,
                    },
                    trigger: find_trigger(&trace),
                });
            }
        }

        let has_stopped = steps.last().is_some_and(|step| step.record.trap.is_some());
        if has_stopped || !runner.has_step_by(until) {
            return steps;
        }
        // Start a fresh trace, so that `find_trigger` only sees the events of the next step.
        trace = Trace::default();
        runner.step(&mut trace);
    }
}

fn find_trigger(trace: &Trace) -> Option<TraceEntry> {
    trace
        .entries()
        .iter()
        .find(|entry| matches!(entry.event, TraceEvent::Delivered { .. } | TraceEvent::Fired { .. }))
        .cloned()
}

/// Returns a copy of `recording` whose servers run `program`.
pub(super) fn with_program(recording: &Recording, program: &Program) -> Recording {
    let mut recording = recording.clone();
    recording.config = program.install(&recording.config);
    recording
}
