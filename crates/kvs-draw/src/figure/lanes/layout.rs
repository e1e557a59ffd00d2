//! Chooses the clients and keys that the lanes figure shows, and places them across its time axis.
//!
//! The clients' lanes come first, followed by a strip for each key: from top to bottom if time runs to the right, and
//! from left to right if it runs down. All lengths are in pixels.

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key};
use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::axis::{StepAxis, TWO_SIDED_LANES_MAX};
use super::steps::{LaneStep, LaneStepKind};
use crate::figure::canvas::{Canvas, MARGIN};
use crate::figure::{RunView, SEARCH_LIMIT};

/// The dimensions for lanes that run to the right.
mod horizontal {
    pub(super) const LANES_MAX: usize = 4;
    pub(super) const KEYS_MAX: usize = 4;
    pub(super) const FIRST_LANE: f64 = 46.0;
    /// The total room for the labels above the first lane and below the last.
    pub(super) const LABEL_ROOM: f64 = 82.0;
    pub(super) const LANE_PITCH_MIN: f64 = 54.0;
    /// The least distance between lanes that have labels on both sides.
    pub(super) const TWO_SIDED_PITCH_MIN: f64 = 86.0;
    pub(super) const LANE_PITCH_MAX: f64 = 120.0;
    /// The distance from the last lane to the first key's strip.
    pub(super) const KEYS_OFFSET: f64 = 62.0;
    pub(super) const KEY_PITCH: f64 = 26.0;
    /// The room for the heading above the keys, and for the figure's bottom margin.
    pub(super) const HEADING_ROOM: f64 = 30.0;
    pub(super) const VERDICT_HEIGHT: f64 = 20.0;
}

/// The dimensions for lanes that run down.
mod vertical {
    pub(super) const LANES_MAX: usize = 2;
    pub(super) const KEYS_MAX: usize = 2;
    pub(super) const FIRST_LANE: f64 = 80.0;
    /// The total room for the labels to the left of the first lane and to the right of the last.
    pub(super) const LABEL_ROOM: f64 = 172.0;
    pub(super) const KEY_PITCH: f64 = 52.0;
}

/// The y coordinate of the clients' and keys' names when time runs down.
pub(super) const NAMES_Y: f64 = 10.0;

pub(super) struct LaneLayout<'a> {
    pub(super) axis: StepAxis,
    /// The clients that have a lane, in order.
    pub(super) clients: Vec<NodeId>,
    /// The position of the first lane across the axis.
    first_lane: f64,
    /// The distance between neighboring lanes.
    lane_pitch: f64,
    /// The keys whose values and locks are shown next to the clients' lanes, in order.
    pub(super) keys: Vec<&'a Key>,
    /// The position across the axis at which the keys' strips begin.
    pub(super) keys_start: f64,
    /// The distance between the strips of neighboring keys.
    pub(super) key_pitch: f64,
    /// Whether any step that is shown is part of the proof of an anomaly.
    pub(super) shows_anomaly: bool,
}

impl<'a> LaneLayout<'a> {
    /// Lays out the figure, with `start_padding` of free room before the first step.
    pub(super) fn new(run: RunView<'_>, canvas: &Canvas, steps: &[LaneStep<'a>], start_padding: f64) -> Self {
        let setup_steps = count_setup_steps(run, steps);
        let axis = StepAxis::new(run, canvas, steps, setup_steps, start_padding);
        let clients = clients_with_lanes(run, steps, &axis, setup_steps);
        let shows_anomaly = steps[axis.first_shown..].iter().any(|step| step.is_evidence);
        if axis.runs_down {
            Self::vertical(canvas.width, steps, axis, clients, shows_anomaly)
        } else {
            Self::horizontal(run.options.height, steps, axis, clients, shows_anomaly)
        }
    }

    fn vertical(width: f64, steps: &[LaneStep<'a>], axis: StepAxis, clients: Vec<NodeId>, shows_anomaly: bool) -> Self {
        let gaps = clients.len() as f64 - 1.0;
        let keys = latest_locked_keys(steps, vertical::KEYS_MAX);
        let keys_start = width - vertical::KEY_PITCH * keys.len() as f64;
        Self {
            axis,
            clients,
            first_lane: vertical::FIRST_LANE,
            lane_pitch: (keys_start - vertical::LABEL_ROOM) / gaps.max(1.0),
            keys,
            keys_start,
            key_pitch: vertical::KEY_PITCH,
            shows_anomaly,
        }
    }

    fn horizontal(
        height: f64,
        steps: &[LaneStep<'a>],
        axis: StepAxis,
        clients: Vec<NodeId>,
        shows_anomaly: bool,
    ) -> Self {
        let gaps = clients.len() as f64 - 1.0;
        let keys = latest_locked_keys(steps, horizontal::KEYS_MAX);
        let keys_height = horizontal::KEY_PITCH * keys.len() as f64;
        let verdict_height = if shows_anomaly { horizontal::VERDICT_HEIGHT } else { 0.0 };
        let text_height = horizontal::HEADING_ROOM + verdict_height;
        let room = height - text_height - keys_height - horizontal::LABEL_ROOM;

        let pitch_min = if axis.alternates_labels {
            horizontal::TWO_SIDED_PITCH_MIN
        } else {
            horizontal::LANE_PITCH_MIN
        };
        let lane_pitch = (room / gaps.max(1.0)).clamp(pitch_min, horizontal::LANE_PITCH_MAX);
        Self {
            axis,
            clients,
            first_lane: horizontal::FIRST_LANE,
            lane_pitch,
            keys,
            keys_start: horizontal::FIRST_LANE + lane_pitch * gaps + horizontal::KEYS_OFFSET,
            key_pitch: horizontal::KEY_PITCH,
            shows_anomaly,
        }
    }

    /// Returns the position of a client's lane across the axis, or None if the client has no lane.
    pub(super) fn lane(&self, client: NodeId) -> Option<f64> {
        let index = self.clients.iter().position(|other| *other == client)?;
        Some(self.first_lane + self.lane_pitch * index as f64)
    }

    pub(super) fn has_first_lane(&self, client: NodeId) -> bool {
        self.clients.first() == Some(&client)
    }

    /// Returns the position, across the time axis, at which the room for the key with this index begins.
    pub(super) fn key_start(&self, index: usize) -> f64 {
        self.keys_start + self.key_pitch * index as f64
    }

    /// Returns the height of the figure, not counting the sentence below it that names an anomaly.
    pub(super) fn height(&self) -> f64 {
        let keys_end = self.key_start(self.keys.len());
        let bottom = if self.axis.runs_down {
            self.axis.extent.end
        } else {
            keys_end
        };
        bottom + MARGIN
    }
}

/// Returns the client and the operation of each call in the recording, including calls that haven't been played yet.
/// Only the first `SEARCH_LIMIT` inputs are searched.
pub(super) fn recorded_calls(run: RunView<'_>) -> impl Iterator<Item = (NodeId, &KVSOperation)> {
    run.player
        .recording()
        .inputs()
        .iter()
        .take(SEARCH_LIMIT)
        .filter_map(|(_, input)| match input {
            Input::Call { client, call } => Some((*client, &call.op)),
            _ => None,
        })
}

/// Returns the number of steps in the first transaction if it only stores initial values, and so isn't worth showing.
/// Otherwise, returns 0.
///
/// The first transaction counts as such a setup if it has ended without reading anything, and another transaction
/// follows.
fn count_setup_steps(run: RunView<'_>, steps: &[LaneStep<'_>]) -> usize {
    let count = steps
        .iter()
        .take_while(|step| step.transaction == steps[0].transaction)
        .count();
    let (first, later) = steps.split_at(count);

    let has_ended = first.iter().any(LaneStep::is_end);
    let has_read = first.iter().any(|step| matches!(step.kind, LaneStepKind::Read { .. }));
    let another_follows = later.iter().any(|step| step.kind == LaneStepKind::Begin)
        || run.options.expected_clients.len() > 1
        || recorded_calls(run)
            .skip(1)
            .any(|(_, op)| matches!(op, KVSOperation::Transaction(TransactionOp::Begin)));
    if has_ended && !has_read && another_follows {
        count
    } else {
        0
    }
}

fn clients_with_lanes(run: RunView<'_>, steps: &[LaneStep<'_>], axis: &StepAxis, setup_steps: usize) -> Vec<NodeId> {
    let lanes_max = if axis.runs_down {
        vertical::LANES_MAX
    } else if axis.alternates_labels {
        TWO_SIDED_LANES_MAX
    } else {
        horizontal::LANES_MAX
    };

    // As long as the whole run fits, any spare lanes go to clients that will act later.
    let shows_whole_run = axis.first_shown == setup_steps;
    let mut spare_lanes = if shows_whole_run {
        lanes_max.saturating_sub(axis.count_clients(run, steps))
    } else {
        0
    };

    let will_act = |client: NodeId| {
        run.options.expected_clients.contains(&client) || recorded_calls(run).any(|(caller, _)| caller == client)
    };
    let mut clients = Vec::new();
    for client in run.config.client_ids() {
        if axis.shows_client(steps, client) {
            clients.push(client);
        } else if spare_lanes > 0 && !run.hides(client) && will_act(client) {
            clients.push(client);
            spare_lanes -= 1;
        }
    }
    clients.truncate(lanes_max);
    clients
}

/// Returns up to `limit` of the most recently locked keys, in sorted order.
fn latest_locked_keys<'a>(steps: &[LaneStep<'a>], limit: usize) -> Vec<&'a Key> {
    let mut keys = Vec::new();
    for step in steps.iter().rev() {
        if let LaneStepKind::Lock { key, .. } = step.kind
            && keys.len() < limit
            && let Err(index) = keys.binary_search(&key)
        {
            keys.insert(index, key);
        }
    }
    keys
}
