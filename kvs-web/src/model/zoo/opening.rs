//! The run with which the page of a store opens, so that it shows what the store is about.
//!
//! It is the store's [`opening`](kvs_process::store::StoreInfo::opening), up to its captions. From there on, the run is
//! the reader's.

use kvs_draw::stage::{Button, Direction};
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, ObjectType};
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, Store};
use kvs_sim::check::play_within;
use kvs_sim::schedule::{Front, RunLimits, Schedule, Statement};
use kvs_sim::{Input, Recording};

use super::retell::request;
use crate::model::embed::Start;

/// The opening of a store's page.
pub struct Opening {
    start: Start,
    front: Front,
    caption: String,
}

impl Opening {
    /// Plays the opening of a store up to its caption. None if the store has none.
    pub fn of(store: &Store, catalog: &Catalog) -> Option<Self> {
        let mut schedule = Schedule::parse(store.opening, catalog).ok()?;
        let first = schedule.lines.iter().position(|line| matches!(line.statement, Statement::Say(_)))?;
        let mut captions = Vec::new();
        for line in schedule.lines.split_off(first) {
            if let Statement::Say(caption) = line.statement {
                captions.push(caption);
            }
        }
        schedule.config.name_by_site();
        let outcome = play_within(RunLimits::PAGE, &schedule, &mut ());
        if outcome.failure.is_some() {
            return None;
        }
        let start =
            Start { figure: schedule.front.figure, autoplay: true, ..Start::new(outcome.recording, outcome.end) };
        Some(Self { start, front: schedule.front, caption: captions.join(" ") })
    }

    /// Returns the opening whose story a run tells: that of its store or of the default store, if the run has its first
    /// write. So a run keeps its buttons after a reload and in a link, also with other parts and options.
    pub fn told_by(run: &Recording, catalog: &Catalog) -> Option<Self> {
        writes(run).next()?;
        let stores = run.config.store.clone().into_iter().chain([catalog.default_store()]);
        stores.filter_map(|store| Self::of(&store, catalog)).find(|opening| {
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
        let key = match &keys[..] {
            [None] => config.workload().object().map(ObjectType::key),
            [only] => only.cloned(),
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
