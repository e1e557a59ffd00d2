//! The states that servers go through around the current moment, for figures that show how they change.
//!
//! Describing a server costs more than simulating a step, so the player's own replay doesn't do it. Instead, a
//! [`StateRecorder`] runs a second replay, which only catches up when a figure asks for the states.

use kvs_process::process::NodeId;
use kvs_process::status::{Field, ServerRole, StatusSnapshot, Term};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;
use kvs_sim::{Recording, Replay};

use super::keyframes::Keyframes;
use super::replay_state::ReplayState;
use super::stamp::Stamp;
use super::stats::TRACKED_SERVERS_MAX;
use super::stored_value::StoredValue;

/// When the recorder starts over, it tries to begin this many steps before the current one, so that figures have some
/// history to show.
const LOOK_BACK_STEPS: u64 = 2_000;
/// How many steps the recorder looks past the current one. It only does so after a rewind, through steps that the
/// player has already simulated.
const LOOK_AHEAD_STEPS: u64 = 1_000;
/// The most steps that the recorder replays to catch up with the player. If it is further behind, it starts over.
const CATCH_UP_STEPS_MAX: u64 = 3_000;
/// In a heavy run, the recorder replays fewer steps, so that it stays within this much work.
const WORK_MAX: u64 = 30_000;
/// The recorder starts over once it holds more states than this. The limit must exceed the number of states that one
/// call of `catch_up` can add.
const STATES_MAX: usize = 6_000;

/// The state of a server after a step that changed it.
#[derive(Debug)]
pub struct RecordedState {
    /// The number of steps so far, including this one.
    pub step: u64,
    /// When the step happened.
    pub time: Time,
    /// The number of inputs up to this step.
    inputs: usize,
    /// The server.
    pub node: NodeId,
    /// The sender of the message that caused the change.
    pub from: Option<NodeId>,
    /// Whether the server is running.
    pub is_up: bool,
    /// The server's keys and values. Empty while the server is down.
    pub values: Vec<StoredValue>,
    /// The server's role, term and log. `None` while the server is down, or if it reports no status.
    pub status: Option<StatusSnapshot>,
    /// The variables that the server reports for display, such as whom it voted for.
    pub fields: Vec<Field>,
}

impl RecordedState {
    fn capture(replay: &Replay, node: NodeId, from: Option<NodeId>) -> Self {
        let world = replay.sim().world();
        let is_up = world.is_up(node);
        let running = is_up.then(|| world.node(node));
        Self {
            step: replay.progress(),
            time: world.now(),
            inputs: replay.inputs_done(),
            node,
            from,
            is_up,
            values: running
                .map(|server| StoredValue::per_sibling(server))
                .unwrap_or_default(),
            status: running.and_then(|server| server.status().snapshot()),
            fields: running.map(|server| server.status().into_fields()).unwrap_or_default(),
        }
    }

    /// Returns the moment of the step.
    pub fn stamp(&self) -> Stamp {
        Stamp {
            time: self.time,
            inputs: self.inputs,
        }
    }

    /// Returns the server's term, or None if it is down or its protocol has no terms.
    pub fn term(&self) -> Option<Term> {
        self.status.as_ref()?.term
    }

    /// Returns the server's role, or None if it is down or reports no status.
    pub fn role(&self) -> Option<ServerRole> {
        self.status.as_ref().map(|status| status.role)
    }

    /// Whether the server is up, and considers itself the leader.
    pub fn is_leader(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.leads)
    }

    /// Whether both states have the same role, and either both or neither lead.
    pub fn has_same_role(&self, other: &Self) -> bool {
        self.role() == other.role() && self.is_leader() == other.is_leader()
    }

    /// Whether both states have the same keys and values, whatever their versions.
    pub fn has_same_values(&self, other: &Self) -> bool {
        self.values.len() == other.values.len()
            && self
                .values
                .iter()
                .zip(&other.values)
                .all(|(a, b)| a.key == b.key && a.value == b.value)
    }

    fn has_same_contents(&self, other: &Self) -> bool {
        self.is_up == other.is_up
            && self.values == other.values
            && self.status == other.status
            && self.fields == other.fields
    }
}

/// Replays a part of the run, and records each change of a server.
#[derive(Default)]
pub(super) struct StateRecorder {
    /// The recorder's own replay of the run, or `None` if the next call of `catch_up` has to start a new one.
    replay: Option<Replay>,
    /// The step at which the replay started.
    first_step: u64,
    states: Vec<RecordedState>,
}

impl StateRecorder {
    /// The states of all servers, oldest first.
    pub(super) fn states(&self) -> &[RecordedState] {
        &self.states
    }

    /// Records the states around the moment of `current`, looking ahead no further than `last_step`. Afterward, each
    /// tracked server has at least one state at or before that moment.
    pub(super) fn catch_up(
        &mut self,
        recording: &Recording,
        keyframes: &Keyframes,
        current: &ReplayState,
        last_step: u64,
        is_playing: bool,
    ) {
        let mut replay = self.resume_or_start_over(recording, keyframes, current, is_playing);
        let now = current.progress();
        let end = last_step.clamp(now, now + LOOK_AHEAD_STEPS.min(WORK_MAX / current.weight()));
        while replay.progress() < end {
            let mut actor = StepActor::default();
            let has_stepped = replay.step(recording, &mut actor);
            if !has_stepped {
                break;
            }
            if let Some(node) = actor.node
                && recording.config.is_server(node)
            {
                self.record_if_changed(&replay, node, actor.sender);
            }
        }
        self.replay = Some(replay);
    }

    /// Returns the replay to continue recording with. That is the one in `self.replay`, if it is still usable.
    /// Otherwise, discards the recorded states, and returns a new replay that starts at or before `current`.
    fn resume_or_start_over(
        &mut self,
        recording: &Recording,
        keyframes: &Keyframes,
        current: &ReplayState,
        is_playing: bool,
    ) -> Replay {
        let now = current.progress();
        let steps_max = CATCH_UP_STEPS_MAX.min(WORK_MAX / current.weight());
        let has_fallen_behind = self
            .replay
            .as_ref()
            .is_some_and(|replay| replay.progress() + steps_max < now);
        let must_start_over = has_fallen_behind || now < self.first_step || self.states.len() > STATES_MAX;
        let previous = self.replay.take();
        if !must_start_over && let Some(replay) = previous {
            return replay;
        }

        let keyframe = keyframes.at_or_before(now.saturating_sub(LOOK_BACK_STEPS));
        // Start at an earlier keyframe if possible, so that figures have some history. Don't if the run plays faster
        // than the recorder can follow, because the recorder then starts over in every frame, and replaying the history
        // each time would be too slow.
        let is_outpaced = is_playing && has_fallen_behind;
        let can_look_back = !is_outpaced
            && now - keyframe.progress() <= steps_max
            && current.work.spent() <= keyframe.work.spent() + WORK_MAX;
        let start = if can_look_back {
            &keyframe.replay
        } else {
            &current.replay
        };
        self.start_over(recording, start);
        start.clone()
    }

    /// Tells the recorder that the run has changed after `step`. If the recorder's replay has already gone past that
    /// step, it is discarded.
    pub(super) fn invalidate_after(&mut self, step: u64) {
        self.replay.take_if(|replay| replay.progress() > step);
    }

    fn start_over(&mut self, recording: &Recording, start: &Replay) {
        self.first_step = start.progress();
        self.states.clear();
        for node in recording.config.server_ids() {
            self.record_if_changed(start, node, None);
        }
    }

    fn record_if_changed(&mut self, replay: &Replay, node: NodeId, from: Option<NodeId>) {
        if node.index() >= TRACKED_SERVERS_MAX {
            return;
        }
        let state = RecordedState::capture(replay, node, from);
        let previous = self.states.iter().rfind(|earlier| earlier.node == node);
        if previous.is_none_or(|previous| !previous.has_same_contents(&state)) {
            self.states.push(state);
        }
    }
}

/// Observes a single step to find out which node takes it.
#[derive(Default)]
struct StepActor {
    node: Option<NodeId>,
    /// The sender of the message that the node handles, if the step is a delivery.
    sender: Option<NodeId>,
}

impl Observer for StepActor {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Delivered { from, to, .. } => {
                self.node = Some(to);
                self.sender = Some(from);
            }
            WorldEvent::Sent { .. } | WorldEvent::Lost { .. } | WorldEvent::Synced { .. } => {}
            _ => {
                self.node.get_or_insert(event.node());
            }
        }
    }
}

/// Returns a server's term as text. If the server has no term, returns its current activity instead, such as `slot 3`.
pub fn term_or_activity(status: &StatusSnapshot) -> Option<String> {
    match status.term {
        Some(term) => Some(term.to_string()),
        None => status.activity.map(|activity| activity.to_string()),
    }
}
