//! Simulates a run from a client's call on, and notes what each step does for that request.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::ClientId;
use kvs_process::time::{Span, Time};
use kvs_sim::world::World;
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use super::graph::{CallEnd, CausalGraph};
use super::progress::ProgressTracker;
use crate::events::{ClientReport, EventLog, MessageOutcome, Obstacle, Recorder, Step, Trigger, WORK_MAX};

/// How long the simulation waits for the reply to the traced request. The built-in clients time out sooner than this.
const REPLY_WAIT_MAX: Span = Span::from_secs(30);
/// How long the run is simulated after the reply, if a replica still lacks the write.
pub(super) const SPREAD_WAIT_MAX: Span = Span::from_secs(10);
/// The maximum number of events to simulate. The playground has to get through them between two animation frames.
const EVENTS_MAX: u32 = 10_000;

/// Simulates the run until the request has ended, and for up to `spread_wait` longer, until all replicas have its
/// write.
///
/// Returns `None` unless the next step of the replay is a call, or if `work` exceeds [`WORK_MAX`].
pub(crate) fn record<'a>(
    mut replay: Replay,
    recording: &'a Recording,
    spread_wait: Span,
    work: &mut WorkMeter,
) -> Option<CausalGraph<'a>> {
    if work.spent() > WORK_MAX {
        return None;
    }
    let (moment, Input::Call { client, call }) = replay.next_input(recording)? else {
        return None;
    };
    let world = replay.sim().world();
    let mut queue = CallQueue {
        ahead: world.node(*client).as_client().map_or(0, ClientNode::waiting_count),
        behind: 0,
        is_busy: false,
    };
    let mut graph = CausalGraph {
        config: &recording.config,
        client: *client,
        op: call.op.clone(),
        called: moment.time,
        log: EventLog::default(),
        progress: Vec::new(),
        root: None,
        end: None,
        obstacle: None,
        tracker: ProgressTracker::new(&call.op, &recording.config, world),
        world: world.clone(),
        is_by_hand: replay.sim().is_by_hand(),
        until: moment.time,
    };

    let mut recorder = Recorder::new(replay, recording);
    for _ in 0..EVENTS_MAX {
        let Some(deadline) = deadline(&graph, &recorder.log, spread_wait) else {
            break;
        };
        if !recorder.has_step_by(deadline) {
            graph.until = deadline;
            break;
        }
        let is_later_call = matches!(
            recorder.replay.next_input(recording),
            Some((_, Input::Call { client: caller, .. })) if caller == client && !graph.progress.is_empty()
        );
        queue.behind += usize::from(is_later_call);

        for index in recorder.advance_within(work)? {
            queue.note_step(index, &recorder.log.steps[index], recorder.world(), &mut graph);
            note_progress(index, &mut recorder, &mut graph);
        }
        graph.until = recorder.world().now();
    }

    graph.obstacle = last_obstacle(&recorder, &graph);
    graph.world = recorder.world().clone();
    graph.log = recorder.log;
    Some(graph)
}

/// Returns the time up to which the run should be simulated, or `None` if there is nothing left to wait for.
fn deadline(graph: &CausalGraph<'_>, log: &EventLog, spread_wait: Span) -> Option<Time> {
    let has_copy_in_flight = || log.duplicates().any(|copy| copy.outcome == MessageOutcome::Outstanding);
    match &graph.end {
        None => Some(graph.called + REPLY_WAIT_MAX),
        Some(end) if graph.tracker.is_spreading() || has_copy_in_flight() => Some(end.at + spread_wait),
        Some(_) => None,
    }
}

fn note_progress(index: usize, recorder: &mut Recorder<'_>, graph: &mut CausalGraph<'_>) {
    let node = recorder.log.steps[index].node;
    if matches!(recorder.log.steps[index].trigger, Trigger::Sync) {
        // One sync covers the writes of several steps. Of these, we care about the one that the request has caused.
        let is_ours =
            |step: &usize| recorder.log.steps[*step].node == node && graph.progress[*step].is_caused_by_request;
        recorder.log.steps[index].ancestry.cause = (0..index).rfind(is_ours);
    }

    let cause = recorder.log.steps[index].ancestry.cause;
    let is_caused = graph.root == Some(index) || cause.is_some_and(|cause| graph.progress[cause].is_caused_by_request);
    let progress = graph.tracker.after_step(node, is_caused, recorder.world());
    graph.progress.push(progress);
}

/// Returns the best and latest explanation for the client's failed attempts since the faults last changed.
fn last_obstacle(recorder: &Recorder<'_>, graph: &CausalGraph<'_>) -> Option<Obstacle> {
    let steps = &recorder.log.steps;
    let end = graph.end.as_ref().map_or(steps.len(), |end| end.step + 1);
    let attempts = steps.get(graph.root? + 1..end)?.rsplit(Step::is_intervention).next()?;

    let current = graph
        .end
        .is_none()
        .then(|| recorder.obstacle(graph.client, end))
        .flatten();
    let mut earlier = attempts.iter().filter(|step| step.node == graph.client);
    let mut obstacles: Vec<&Obstacle> = earlier.clone().filter_map(|step| step.obstacle.as_ref()).collect();
    obstacles.extend(&current);

    // A client that has failed over to a server that makes it wait doesn't depend on the servers that it can't reach.
    let is_wait = |obstacle: &&Obstacle| matches!(obstacle, Obstacle::Wait(_));
    if earlier.any(Step::fails_over) && obstacles.iter().any(is_wait) {
        obstacles.retain(is_wait);
    }
    let mut obstacle = Obstacle::weightiest(obstacles.into_iter().rev())?;

    if let Obstacle::Unreachable { to, is_sticky, .. } = &mut obstacle {
        let mut requests = recorder.log.messages.iter().filter(|sent| sent.from == graph.client);
        *is_sticky = graph.config.sites() > 1 && requests.all(|sent| sent.to == *to);
    }
    Some(obstacle)
}

/// The place of the traced call among the calls of its client, which runs them in order.
struct CallQueue {
    ahead: usize,
    behind: usize,
    /// Whether the client has begun an operation, and has not reported its outcome.
    is_busy: bool,
}

impl CallQueue {
    /// Notes in `graph` if this step begins or ends the traced call.
    fn note_step(&mut self, index: usize, step: &Step, world: &World, graph: &mut CausalGraph<'_>) {
        if step.node != graph.client {
            return;
        }
        // Open-loop traffic has sessions of its own.
        let is_call = |client: ClientId| client.session < ClientId::FIRST_OPEN_SESSION;

        let mut last_outcome = None;
        for report in &step.reports {
            match report {
                ClientReport::Called(request) if is_call(request.id.client) => {
                    self.is_busy = true;
                    if self.ahead > 0 {
                        self.ahead -= 1;
                    } else if graph.root.is_none() {
                        graph.root = Some(index);
                        graph.tracker.follow(request.id);
                    }
                }
                ClientReport::Returned(id, outcome) if is_call(id.client) => {
                    self.is_busy = false;
                    last_outcome = Some(outcome.clone());
                }
                _ => {}
            }
        }

        // A client library can turn one call into several operations, so ours is over once only later calls remain.
        let queued = world
            .node(graph.client)
            .as_client()
            .map_or(0, ClientNode::waiting_count);
        let is_over = graph.root.is_some() && queued + usize::from(self.is_busy) <= self.behind;
        if is_over && let Some(outcome) = last_outcome {
            graph.end.get_or_insert(CallEnd {
                step: index,
                at: step.at.time,
                outcome,
            });
        }
    }
}
