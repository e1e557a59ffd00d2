//! The state of a run at one moment: the simulation, along with the counters and checks that observe it.
//!
//! These are kept together so that restoring a copy (a keyframe) rewinds all of them at once. The trace is too large to
//! copy, so it goes into a separate [`TraceWindow`].

use kvs_process::message::Message;
use kvs_process::process::SourceLine;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::check::LiveCheck;
use kvs_sim::world::{Moment, Observer};
use kvs_sim::{Input, Operation, OperationEnd, Recording, Refusal, Replay, WorkMeter};

use super::cohorts::Cohorts;
use super::fingerprint::Fingerprint;
use super::recent_writes::is_open_traffic;
use super::stats::RequestCounts;
use super::window::TraceWindow;

/// How many keys are checked for a lost write after an event. The keys take turns, so that a step stays cheap.
const KEYS_CHECKED_PER_EVENT: usize = 1;
/// How many keys are checked for a lost write after an input, such as a crash.
const KEYS_CHECKED_PER_INPUT: usize = 64;

/// A replay at one moment, with its counters. Cheap to clone: copies share unchanged state.
#[derive(Clone)]
pub(super) struct ReplayState {
    pub(super) replay: Replay,
    pub(super) totals: Totals,
    pub(super) work: WorkMeter,
}

/// Counters and checks that cover the run from its beginning.
#[derive(Clone)]
pub(super) struct Totals {
    /// Looks for anomalies, such as stale reads and lost writes.
    pub(super) check: LiveCheck,
    /// The number of trace entries.
    pub(super) entries: usize,
    /// The number of operations that clients have called.
    pub(super) operations: usize,
    /// Each client's latest operation apart from open traffic, with its number. Under load, the history soon drops it.
    pub(super) own_operations: Vec<(usize, Operation)>,
    pub(super) requests: RequestCounts,
    pub(super) cohorts: Cohorts,
    pub(super) fingerprint: Fingerprint,
    last_input: Time,
}

impl Totals {
    /// Takes note of a client's call or return.
    fn track_operation(&mut self, now: Time, message: &Message) {
        match message {
            Message::Called(request) => {
                if !is_open_traffic(request.id) {
                    let operation = Operation {
                        id: request.id,
                        request: request.clone(),
                        called: now,
                        ended: None,
                    };
                    self.own_operations
                        .retain(|(_, own)| own.client() != operation.client());
                    self.own_operations.push((self.operations, operation));
                }
                self.operations += 1;
            }
            Message::Returned(returned) => {
                if let Some((_, own)) = self.own_operations.iter_mut().find(|(_, own)| own.id == returned.id) {
                    let outcome = returned.outcome.clone();
                    own.ended = Some(OperationEnd { at: now, outcome });
                }
            }
            _ => {}
        }
    }
}

impl ReplayState {
    /// Boots the cluster of a recording, and records the resulting events in `window`.
    pub(super) fn new(recording: &Recording, window: &mut TraceWindow) -> Self {
        let mut totals = Totals {
            check: LiveCheck::new(&recording.config),
            entries: 0,
            operations: 0,
            own_operations: Vec::new(),
            requests: RequestCounts::default(),
            cohorts: Cohorts::default(),
            fingerprint: Fingerprint::default(),
            last_input: Time::ZERO,
        };
        let replay = Replay::new(
            recording,
            &mut ReplayObserver {
                totals: &mut totals,
                window: Some(window),
            },
        );
        window.finish_step();
        Self {
            replay,
            totals,
            work: WorkMeter::default(),
        }
    }

    /// The number of events and inputs executed so far.
    pub(super) fn progress(&self) -> u64 {
        self.replay.progress()
    }

    /// The work of one event at this moment.
    pub(super) fn weight(&self) -> u64 {
        self.work.weight(self.replay.sim().world())
    }

    pub(super) fn moment(&self) -> Moment {
        self.replay.moment()
    }

    /// Executes the next event or input, and records it in `window`, if any. Returns false if the run has ended.
    pub(super) fn step(&mut self, recording: &Recording, mut window: Option<&mut TraceWindow>) -> bool {
        let input = self.replay.next_input(recording);
        let keys_to_check = if input.is_some() {
            KEYS_CHECKED_PER_INPUT
        } else {
            KEYS_CHECKED_PER_EVENT
        };

        let mut observer = ReplayObserver {
            totals: &mut self.totals,
            window: window.as_deref_mut(),
        };
        if let Some((at, input)) = input {
            observer.record_input(at.time, input);
        }
        let has_stepped = self.replay.step(recording, &mut observer);

        if has_stepped {
            self.work
                .add_step(input.map(|(_, input)| input), self.replay.sim().world());
            self.finish_step(keys_to_check, recording, window);
        }
        has_stepped
    }

    /// Applies a new input now, and records it in place of all later inputs.
    ///
    /// The caller must first check on a copy of the simulation that the input is accepted, because even a refused input
    /// is added to `window`.
    pub(super) fn apply_input(
        &mut self,
        recording: &mut Recording,
        input: Input,
        window: &mut TraceWindow,
    ) -> Result<(), Refusal> {
        let now = self.moment().time;
        let mut observer = ReplayObserver {
            totals: &mut self.totals,
            window: Some(window),
        };
        observer.record_input(now, &input);
        self.work.add_step(Some(&input), self.replay.sim().world());
        self.replay.act(recording, input, &mut observer)?;
        self.finish_step(KEYS_CHECKED_PER_INPUT, recording, Some(window));
        Ok(())
    }

    fn finish_step(&mut self, keys_to_check: usize, recording: &Recording, window: Option<&mut TraceWindow>) {
        let world = self.replay.sim().world();
        let inputs = recording.inputs().get(..self.replay.inputs_done()).unwrap_or_default();
        self.totals.check.look_for_missing_values(world, inputs);
        self.totals
            .check
            .look_for_lost_writes(keys_to_check, &recording.config, world, self.totals.last_input);
        if let Some(window) = window {
            window.finish_step();
        }
    }
}

/// Passes the events of a step on to the totals and the trace.
struct ReplayObserver<'a> {
    totals: &'a mut Totals,
    window: Option<&'a mut TraceWindow>,
}

impl ReplayObserver<'_> {
    fn record_input(&mut self, now: Time, input: &Input) {
        self.totals.entries += 1;
        self.totals.last_input = now;
        if let Some(window) = &mut self.window {
            window.record_input(now, input.clone());
        }
    }
}

impl Observer for ReplayObserver<'_> {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.totals.entries += 1;
        if let WorldEvent::ToOutside { message, .. } = event {
            self.totals.track_operation(now, message);
        }
        self.totals.requests.on_event(now, event);
        self.totals.cohorts.on_event(now, event);
        self.totals.fingerprint.on_event(now, event);
        self.totals.check.on_event(now, event);
        if let Some(window) = &mut self.window {
            window.on_event(now, event);
        }
    }

    fn on_source_line(&mut self, line: SourceLine) {
        if let Some(window) = &mut self.window {
            window.on_source_line(line);
        }
    }
}
