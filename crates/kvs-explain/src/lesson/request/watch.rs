//! Follows one request through a replay, and notes what each step does for it.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::iter::successors;

use kvs_process::client::ClientNode;
use kvs_process::model::{ClientId, KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use super::progress::{ProgressTracker, StepProgress};
use super::{RequestEnd, RequestEnding};
use crate::events::{ClientReport, EventLog, Recorder, Step, Trigger};
use crate::lesson::stakes::Stakes;

/// How long a simulation waits for a reply. The built-in clients time out sooner than this.
const REPLY_WAIT_MAX: Span = Span::from_secs(30);

/// The part that each step of a log plays for one request. Steps are indices into that log.
pub(in crate::lesson) struct RequestWatch<'a> {
    pub(super) recording: &'a Recording,
    pub(super) client: NodeId,
    pub(super) op: KVSOperation,
    called: Time,
    /// Whether the user is the network at the time of the call.
    pub(super) is_by_hand: bool,
    /// The number of the client's calls that have yet to begin before this one.
    calls_ahead: usize,
    /// The step in which the client begins the operation.
    pub(super) root: Option<usize>,
    /// How the call ends, or `None` if the client is still waiting.
    pub(super) end: Option<CallEnd>,
    /// The part that each step of the log plays for the request.
    pub(super) progress: Vec<StepProgress>,
    pub(super) tracker: ProgressTracker,
    /// The index of the call among the inputs.
    input: usize,
}

pub(super) struct CallEnd {
    /// The step in which the client reports the outcome.
    pub(super) step: usize,
    pub(super) outcome: Outcome,
    /// The run after that step.
    pub(super) replay: Replay,
}

impl<'a> RequestWatch<'a> {
    /// Watches the call that is the recorder's next step. Returns `None` if that is no call.
    pub(in crate::lesson) fn new(recorder: &mut Recorder<'_>, recording: &'a Recording) -> Option<Self> {
        let (moment, Input::Call { client, call }) = recorder.replay.next_input(recording)? else {
            return None;
        };
        let world = recorder.world();
        Some(Self {
            recording,
            client: *client,
            op: call.op.clone(),
            called: moment.time,
            is_by_hand: recorder.replay.sim().is_by_hand(),
            calls_ahead: world.node(*client).as_client().map_or(0, ClientNode::waiting_count),
            root: None,
            end: None,
            progress: vec![StepProgress::default(); recorder.log.steps.len()],
            tracker: ProgressTracker::new(&call.op, &recording.config, world),
            input: recorder.replay.inputs_done(),
        })
    }

    /// Like [`new`](Self::new), and goes on until the call has ended. Returns `None` if that takes too much `work`.
    pub(in crate::lesson) fn run_to_end(
        recorder: &mut Recorder<'_>,
        recording: &'a Recording,
        work: &mut WorkMeter,
    ) -> Option<Self> {
        let mut watch = Self::new(recorder, recording)?;
        while watch.end.is_none() && recorder.has_step_by(watch.called + REPLY_WAIT_MAX) {
            for index in recorder.advance_within(work)? {
                watch.note_step(index, recorder);
            }
        }
        Some(watch)
    }

    pub(in crate::lesson) fn note_step(&mut self, index: usize, recorder: &Recorder<'_>) {
        let step = &recorder.log.steps[index];
        if step.node == self.client && self.end.is_none() {
            self.note_reports(index, recorder);
        }

        let cause = match step.trigger {
            Trigger::Sync => self.reacts_to(index, &recorder.log),
            _ => step.ancestry.cause,
        };
        let is_caused = self.root == Some(index) || cause.is_some_and(|cause| self.is_caused(cause));
        let progress = self.tracker.after_step(step.node, is_caused, recorder.world());
        self.progress.push(progress);
    }

    /// Notes if a step of the client begins or ends the call. A client runs its calls in order.
    fn note_reports(&mut self, index: usize, recorder: &Recorder<'_>) {
        // Open-loop traffic has sessions of its own.
        let is_call = |client: ClientId| client.session < ClientId::FIRST_OPEN_SESSION;

        let mut is_busy = false;
        let mut last_outcome = None;
        for report in &recorder.log.steps[index].reports {
            match report {
                ClientReport::Called(request) if is_call(request.id.client) => {
                    is_busy = true;
                    if self.calls_ahead > 0 {
                        self.calls_ahead -= 1;
                    } else if self.root.is_none() {
                        self.root = Some(index);
                        self.tracker.follow(request.id);
                    }
                }
                ClientReport::Returned(id, outcome) if is_call(id.client) && self.root.is_some() => {
                    is_busy = false;
                    last_outcome = Some(outcome.clone());
                }
                _ => {}
            }
        }

        // A client library can turn one call into several operations, so ours is over once only later calls remain.
        let client = recorder.world().node(self.client).as_client();
        let remaining = client.map_or(0, ClientNode::waiting_count) + usize::from(is_busy);
        if let Some(outcome) = last_outcome
            && remaining <= self.later_calls(recorder.replay.inputs_done())
        {
            self.end = Some(CallEnd {
                step: index,
                outcome,
                replay: recorder.replay.clone(),
            });
        }
    }

    /// Counts the client's calls after this one, among the first `inputs_done` inputs.
    fn later_calls(&self, inputs_done: usize) -> usize {
        let later = self.recording.inputs()[self.input + 1..inputs_done].iter();
        let calls = later.filter(|(_, input)| matches!(input, Input::Call { client, .. } if *client == self.client));
        calls.count()
    }

    /// Whether the call has ended by `time`, at which the user does something else.
    pub(in crate::lesson) fn is_over_by_later_action(&self, time: Time) -> bool {
        let is_last_input = self.input + 1 == self.recording.inputs().len();
        !is_last_input && self.end.as_ref().is_some_and(|end| end.replay.moment().time <= time)
    }

    /// Returns how the request ends. `settled` is the time up to which nothing more happens. If that is `None`, the
    /// simulation was cut short, and nothing is known about a request that hasn't ended.
    pub(in crate::lesson) fn finish(
        self,
        recorder: &Recorder<'_>,
        settled: Option<Time>,
        stakes: Stakes,
    ) -> Option<RequestEnding> {
        let end = match self.reply(recorder, settled) {
            Some(reply) => RequestEnd::Reply(Box::new(reply)),
            None if self.end.is_none() && settled.is_none() => return None,
            None => RequestEnd::Silence {
                timeout: self
                    .end
                    .as_ref()
                    .map(|end| (end.replay.moment().time, end.outcome.clone())),
                blocker: self.blocker(recorder, &mut WorkMeter::default()).map(Box::new),
            },
        };
        Some(RequestEnding {
            client: self.client,
            op: self.op,
            called: self.called,
            began: self.root.map_or(self.called, |root| recorder.log.steps[root].at.time),
            end,
            stakes,
        })
    }

    /// Whether the request has caused a step, directly or through other steps.
    fn is_caused(&self, step: usize) -> bool {
        self.progress[step].is_caused_by_request
    }

    /// Returns the step that another reacts to. One sync covers the writes of several steps, and of these, only the one
    /// that the request has caused counts.
    fn reacts_to(&self, index: usize, log: &EventLog) -> Option<usize> {
        let step = &log.steps[index];
        match step.trigger {
            Trigger::Sync => (0..index).rfind(|other| log.steps[*other].node == step.node && self.is_caused(*other)),
            _ => step.reacts_to(),
        }
    }

    /// Iterates backward over the chain of reactions that has ended the call.
    pub(super) fn chain(&self, log: &EventLog) -> impl Iterator<Item = usize> {
        let last = self.end.as_ref().map(|end| end.step);
        successors(last, move |step| {
            if Some(*step) <= self.root {
                return None;
            }
            self.reacts_to(*step, log)
        })
    }

    /// Returns the steps after the one that begins the request, up to the one that ends it. That first step may still
    /// be about the request before.
    pub(super) fn steps<'l>(&self, log: &'l EventLog) -> &'l [Step] {
        let end = self.end.as_ref().map_or(log.steps.len(), |end| end.step + 1);
        self.root
            .and_then(|root| log.steps.get(root + 1..end))
            .unwrap_or_default()
    }
}
