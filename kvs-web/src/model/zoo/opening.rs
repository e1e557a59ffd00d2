//! The run with which the page of a built-in store opens, so that it shows what the store is about.
//!
//! Each is a schedule in `kvs-web/openings`, with the buttons of its story and one `say`. The page opens at that line,
//! and the run is the reader's from there on. The lines after it are for tests: they check what the caption says.

use kvs_core::catalog;
use kvs_draw::stage::{Button, Direction};
use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, StorageOptions};
use kvs_sim::check::play_within;
use kvs_sim::schedule::{Front, RunLimits, Schedule, Statement};
use kvs_sim::{Input, Recording};

use super::retell::{name_by_site, request};
use crate::model::embed::Start;

/// The name of each built-in store, and the schedule of its opening.
pub const OPENINGS: [(&str, &str); 13] = [
    ("abd", include_str!("../../../openings/abd.kvs")),
    ("linearizable", include_str!("../../../openings/linearizable.kvs")),
    ("local", include_str!("../../../openings/local.kvs")),
    ("primary-backup", include_str!("../../../openings/primary-backup.kvs")),
    ("raft", include_str!("../../../openings/raft.kvs")),
    ("replicated", include_str!("../../../openings/replicated.kvs")),
    ("sharded", include_str!("../../../openings/sharded.kvs")),
    ("sharded-causal", include_str!("../../../openings/sharded-causal.kvs")),
    ("sharded-raft", include_str!("../../../openings/sharded-raft.kvs")),
    ("sharded-replicated", include_str!("../../../openings/sharded-replicated.kvs")),
    ("smr", include_str!("../../../openings/smr.kvs")),
    ("transactions", include_str!("../../../openings/transactions.kvs")),
    ("versioned", include_str!("../../../openings/versioned.kvs")),
];

/// The opening of a store's page.
pub struct Opening {
    start: Start,
    front: Front,
    caption: String,
}

impl Opening {
    /// Plays the opening of a store up to its caption. None if the store has none.
    pub fn of(store: &str) -> Option<Self> {
        let (_, text) = OPENINGS.iter().find(|(name, _)| *name == store)?;
        // In a user's catalog, the name can stand for a store that the schedule doesn't fit.
        let mut schedule = Schedule::parse(text).ok()?;
        let caption = loop {
            if let Statement::Say(caption) = schedule.lines.pop()?.statement {
                break caption;
            }
        };
        name_by_site(&mut schedule.config);
        let outcome = play_within(RunLimits::PAGE, &schedule, &mut ());
        if outcome.failure.is_some() {
            return None;
        }
        let start =
            Start { figure: schedule.front.figure, autoplay: true, ..Start::new(outcome.recording, outcome.end) };
        Some(Self { start, front: schedule.front, caption })
    }

    /// Returns the opening whose story a run tells: that of its store or of the default store, if the run has its first
    /// write. So a run keeps its buttons after a reload and in a link, also with other parts and options.
    pub fn told_by(run: &Recording) -> Option<Self> {
        writes(run).next()?;
        [run.config.name(), catalog::default_store().name].into_iter().filter_map(Self::of).find(|opening| {
            let own = &opening.start.recording;
            let first = writes(own).next().map(|(client, op)| request(op, client, &own.config, &run.config));
            writes(run).any(|(_, op)| Some(op) == first.as_ref())
        })
    }

    /// Returns the run at the moment at which the page opens.
    pub fn into_start(self) -> Start {
        self.start
    }

    /// Returns the caption, unless the reader has changed the run.
    pub fn caption(&self, run: &Recording) -> Option<&str> {
        (*run == self.start.recording).then_some(&self.caption)
    }

    /// Returns the direction of the stage, with the buttons translated to the values of a store.
    pub fn direction(&self, config: &ClusterConfig) -> Direction {
        let own = &self.start.recording.config;
        let mut buttons = Vec::new();
        for button in &self.front.buttons {
            if let [Statement::Call { client, call, .. }] = &button.statements[..] {
                let op = request(&call.op, *client, own, config);
                let label = if op == call.op { button.label.clone() } else { None };
                // Clients are numbered after the servers, whose number the reader can change.
                let client = NodeId(client.0 - own.servers + config.servers);
                buttons.push(Button { client, call: Call { op, to: None }.into(), label });
            }
        }
        let mut keys: Vec<_> = buttons.iter().map(|button| button.call.op.key()).collect();
        keys.dedup();
        let key = match (&keys[..], config.storage) {
            ([None], StorageOptions::Lattice(values)) => values.only_key(),
            ([only], _) => only.cloned(),
            _ => None,
        };
        Direction { buttons, key, shows_quorums: self.front.shows_quorums, ..Direction::default() }
    }
}

fn writes(run: &Recording) -> impl Iterator<Item = (NodeId, &KVSOperation)> {
    run.inputs().iter().filter_map(|(_, input)| match input {
        Input::Call { client, call } if call.op.is_write() => Some((*client, &call.op)),
        _ => None,
    })
}
