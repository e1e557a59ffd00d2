//! The run with which the page of a store opens, so that it shows what the store is about.
//!
//! It is the store's [`opening`](kvs_process::store::StoreInfo::opening), up to its captions. From there on, the run is
//! the reader's.

use kvs_draw::player::Player;
use kvs_draw::stage::{RequestButton, StageOptions};
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, ObjectType, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, Names, Store};
use kvs_sim::check::play_within;
use kvs_sim::schedule::{RunLimits, SceneHeader, Schedule, Statement};
use kvs_sim::{Input, Recording};

use super::retell::request;
use crate::model::embed::Start;

/// A button that puts one of these offers the next one after each press, so that each put changes the cart.
const GROCERIES: [[&str; 4]; 2] = [["milk", "tea", "jam", "oats"], ["eggs", "rice", "figs", "nuts"]];

/// The opening of a store's page.
pub struct Opening {
    start: Start,
    front: SceneHeader,
    caption: String,
    /// The inputs after the captions. They do what the captions ask for.
    solution: Vec<Input>,
}

/// A button of an opening that is no single request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Experiment {
    /// Its text.
    pub label: String,
    /// Its statements, one in each line.
    pub statements: String,
}

impl Opening {
    /// Plays the opening of a store up to its caption. None if the store has none.
    pub fn of(store: &Store, catalog: &Catalog) -> Option<Self> {
        let mut schedule = Schedule::parse(store.opening, catalog).ok()?;
        let first = schedule.lines.iter().position(|line| matches!(line.statement, Statement::Say(_)))?;
        let mut captions = Vec::new();
        let mut solution = Vec::new();
        for line in schedule.lines.split_off(first) {
            match line.statement {
                Statement::Say(caption) => captions.push(caption),
                Statement::Act(input) => solution.push(input),
                Statement::Call { client, call, .. } => solution.push(Input::Call { client, call }),
                _ => {}
            }
        }
        schedule.config.name_by_site();
        let outcome = play_within(RunLimits::PAGE, &schedule, &mut ());
        if outcome.failure.is_some() {
            return None;
        }
        let start =
            Start { figure: schedule.header.figure, autoplay: true, ..Start::new(outcome.recording, outcome.end) };
        Some(Self { start, front: schedule.header, caption: captions.join(" "), solution })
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

    /// Returns the caption, unless the reader has changed the run. If it asks for several faults, it stays while she is
    /// halfway through them.
    pub fn caption(&self, run: &Recording) -> Option<&str> {
        let own = &self.start.recording;
        if run.config != own.config || run.seed != own.seed {
            return None;
        }
        let added = run.inputs().strip_prefix(own.inputs())?;
        let is_asked_for = added
            .iter()
            .zip(&self.solution)
            .all(|((_, input), wanted)| input == wanted && !matches!(input, Input::Call { .. }));
        let is_halfway = is_asked_for && added.len() < self.solution.len();
        (added.is_empty() || is_halfway).then_some(&self.caption)
    }

    /// Whether a run is this opening, without a change.
    pub fn is_unchanged(&self, run: &Recording) -> bool {
        *run == self.start.recording
    }

    /// Returns the experiments. A run of another store has none, because they need what this one can do.
    pub fn experiments(&self, run: &Recording) -> Vec<Experiment> {
        let own = &self.start.recording.config;
        if own.name() != run.config.name() {
            return Vec::new();
        }
        let names = Names::new(own);
        let mut experiments = Vec::new();
        for button in &self.front.buttons {
            if let Some(label) = button.label.clone()
                && !matches!(button.statements[..], [Statement::Call { .. }])
            {
                let lines: Vec<String> = button.statements.iter().map(|statement| statement.text(&names)).collect();
                experiments.push(Experiment { label, statements: lines.join("\n") });
            }
        }
        experiments
    }

    /// Returns the direction of the stage, with the buttons translated to the values of the player's store.
    pub fn direction(&self, player: &Player) -> StageOptions {
        let own = &self.start.recording.config;
        let config = player.config();
        let mut buttons = Vec::new();
        for button in &self.front.buttons {
            let [Statement::Call { client: own_client, call, .. }] = &button.statements[..] else { continue };
            // Clients are numbered after the servers, whose number the reader can change.
            let client = NodeId(own_client.0 - own.servers + config.servers);
            let (own_op, own_label) = match next_grocery(&call.op, client, player) {
                Some((op, grocery)) => (op, Some(format!("put {grocery}"))),
                None => (call.op.clone(), button.label.clone()),
            };
            let op = request(&own_op, *own_client, own, config);
            let label = if op == own_op { own_label } else { None };
            buttons.push(RequestButton { client, call: Call { op, to: None }.into(), label });
        }
        let mut keys: Vec<_> = buttons.iter().map(|button| button.call.op.key()).collect();
        keys.dedup();
        let key = match &keys[..] {
            [None] => config.workload().object().map(ObjectType::key),
            [only] => only.cloned(),
            _ => None,
        };
        StageOptions { buttons, key, shows_quorums: self.front.shows_quorums, ..StageOptions::default() }
    }
}

/// If a request puts a grocery, returns the one that its client puts next, with the request for that.
fn next_grocery(op: &KVSOperation, client: NodeId, player: &Player) -> Option<(KVSOperation, &'static str)> {
    let KVSOperation::Put(key, value) = op else { return None };
    let list = GROCERIES.iter().find(|list| list[0] == value.as_str())?;
    let done = &player.recording().inputs()[..player.inputs_done()];
    let is_own_put = |input: &Input| match input {
        Input::Call { client: caller, call } => {
            // The request of a set or a counter has no key.
            *caller == client && call.op.is_write() && call.op.key().is_none_or(|written| written == key)
        }
        _ => false,
    };
    let grocery = list[done.iter().filter(|(_, input)| is_own_put(input)).count() % list.len()];
    Some((KVSOperation::Put(key.clone(), Value::abridged(grocery)), grocery))
}

fn writes(run: &Recording) -> impl Iterator<Item = (NodeId, &KVSOperation)> {
    run.inputs().iter().filter_map(|(_, input)| match input {
        Input::Call { client, call } if call.op.is_write() => Some((*client, &call.op)),
        _ => None,
    })
}
