//! Finds the keys and the fields that a scene is about, so that its cards need no rows for others.

use kvs_process::model::Key;
use kvs_process::status::Field;
use kvs_sim::schedule::{Schedule, Statement};
use kvs_sim::{Input, Runner};

use super::ScenePart;

/// Keys of at most this many bytes always appear in the stage's labels. A longer key is left out if all requests use
/// it, but a label such as `x=1` is short anyway, and `1` alone would say little.
const SHORT_KEY_LEN: usize = 2;
/// A run is searched for changes to its fields until the fields of this many servers have been read.
const READINGS_MAX: u32 = 3_000;

/// The keys and the fields of a scene.
#[derive(Debug, PartialEq)]
pub(super) struct Subject {
    /// The keys of all requests. `None` if some requests are generated, or don't name their keys.
    pub(super) keys: Option<Vec<Key>>,
    /// The fields that have the same value throughout the author's runs.
    pub(super) idle_fields: Vec<&'static str>,
}

impl Subject {
    pub(super) fn new(schedule: &Schedule, parts: &[ScenePart]) -> Self {
        // In free play, the author's run says little about the reader's.
        let is_free_play = !schedule.header.buttons.is_empty() && parts[0].task().is_none();
        let mut idle = None;
        if !is_free_play && schedule.header.cards.fields.is_empty() {
            idle = parts.iter().map(idle_fields).reduce(|mut common, others| {
                common.retain(|name| others.contains(name));
                common
            });
        }
        Self {
            keys: keys(schedule, parts),
            idle_fields: idle.unwrap_or_default(),
        }
    }

    /// Returns the key that all requests use, unless there are several or the key is [short](SHORT_KEY_LEN).
    pub(super) fn implied_key(&self) -> Option<&Key> {
        match self.keys.as_deref()? {
            [only] if only.as_str().len() > SHORT_KEY_LEN => Some(only),
            _ => None,
        }
    }
}

fn keys(schedule: &Schedule, parts: &[ScenePart]) -> Option<Vec<Key>> {
    let mut calls = Vec::new();
    for (_, input) in parts.iter().flat_map(|part| part.last().recording.inputs()) {
        match input {
            Input::Call { call, .. } => calls.push(call),
            _ if input.makes_requests() => return None,
            _ => {}
        }
    }
    for statement in schedule.header.buttons.iter().flat_map(|button| &button.statements) {
        match statement {
            Statement::Call { call, .. } => calls.push(call),
            Statement::Act(input) if input.makes_requests() => return None,
            _ => {}
        }
    }

    let mut keys = Vec::new();
    for call in calls {
        keys.push(call.op.key()?.clone());
    }
    keys.sort();
    keys.dedup();
    Some(keys)
}

/// Returns the fields that no server changes. Returns none if the run is too long to tell.
fn idle_fields(part: &ScenePart) -> Vec<&'static str> {
    let last = part.last();
    let mut runner = Runner::new(last.recording.clone(), &mut ());
    let first = fields(&runner);
    let mut idle: Vec<&str> = first.iter().flatten().map(|field| field.name).collect();

    for _ in 0..READINGS_MAX / last.recording.config.servers {
        if idle.is_empty() || !runner.has_step_by(last.to) {
            return idle;
        }
        runner.step(&mut ());
        for (now, first) in fields(&runner).iter().zip(&first) {
            idle.retain(|name| now.iter().all(|field| field.name != *name || first.contains(field)));
        }
    }
    Vec::new()
}

/// Returns the fields of each server.
fn fields(runner: &Runner) -> Vec<Vec<Field>> {
    let nodes = runner.config().server_ids().map(|server| runner.world().node(server));
    nodes.map(|node| node.status().into_fields()).collect()
}
