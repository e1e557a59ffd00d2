//! Retells a failing run with the setup, the people, the keys and the values of the reader's scene.
//!
//! A failure may come from a random run or from another scene, and shrinking removes all that it doesn't need, such as
//! the money in a bank. Any change can make the failure go away, so each one is replayed before it is kept.

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Names};
use kvs_search::explore::{RunCheck, replay_checked};
use kvs_search::moves::{Move, MoveInput, Play, needed_moves};
use kvs_sim::edit::renumbered;
use kvs_sim::{Input, Recording};

use super::failure::FailingRun;
use super::scene_run::scene_requests;
use crate::scene::Scene;

/// The names of the clients that a run needs beyond those of its scene.
const SPARE_PEOPLE: [&str; 5] = ["Bob", "Carol", "Dave", "Erin", "Frank"];

/// A client and the operation that it requests.
type ClientCall = (NodeId, KVSOperation);

impl FailingRun {
    /// Brings the run as close to the story of `scene` as its failure allows. A stall can't be replayed in this way.
    pub(super) fn retell(&mut self, scene: &Scene) {
        self.take_names(scene);
        let story = story_calls(scene, self.config());
        self.take_keys(&story);
        if !self.has_only_other_keys(scene) {
            self.take_setup(scene);
        }
        self.take_roles(&story);
        self.take_values(&story);
        self.take_roles(&story);
    }

    /// Whether the run has keys, and the scene has none of them.
    pub(super) fn has_only_other_keys(&self, scene: &Scene) -> bool {
        let story = story_calls(scene, self.config());
        let used = keys(&self.calls());
        !used.is_empty() && !keys(&story).iter().any(|key| used.contains(key))
    }

    fn config(&self) -> &ClusterConfig {
        &self.counterexample.recording.config
    }

    fn calls(&self) -> Vec<ClientCall> {
        calls_in(&self.counterexample.recording)
    }

    /// Names the nodes as the scene does, and gives further clients a name, too.
    pub(super) fn take_names(&mut self, scene: &Scene) {
        let mut config = self.config().clone();
        // `give` refuses a node or a name that is taken, so the first offer wins.
        config.names = scene.config().names.clone();
        for (node, name) in self.config().names.iter() {
            let _ = config.names.give(node, name);
        }
        for number in 2..=config.clients {
            for name in SPARE_PEOPLE {
                let _ = config.names.give(&format!("C{number}"), name);
            }
        }

        if self.is_stall() {
            let violation = &mut self.counterexample.violation;
            violation.what = Names::new(&config).replace_standard(&violation.what);
            self.counterexample.recording.config = config;
        } else {
            self.try_change(&config, &|node| node, &|_| {});
        }
    }

    fn take_keys(&mut self, story: &[ClientCall]) {
        let known = keys(story);
        for old in keys(&self.calls()).iter().filter(|key| !known.contains(key)) {
            let calls = self.calls();
            let used = keys(&calls);
            let (taken, free): (Vec<_>, Vec<_>) = known.iter().partition(|key| used.contains(key));
            for new in free.into_iter().chain(taken) {
                // Another scene's words only make sense with their own key, so there must be enough to replace them.
                if count_words(&calls, old) + count_words(&calls, new) > values_of(story, new).count() {
                    continue;
                }
                let rename = |op: &mut KVSOperation| {
                    if let KVSOperation::Put(key, _) | KVSOperation::Get(key) | KVSOperation::Delete(key) = op
                        && key == old
                    {
                        key.clone_from(new);
                    }
                };
                if self.try_change(&self.config().clone(), &|node| node, &rename) {
                    break;
                }
            }
        }
    }

    /// Puts the scene's setup in front of a run of moves, and removes the moves that it makes needless.
    fn take_setup(&mut self, scene: &Scene) {
        let Some(play) = &self.play else { return };
        let setup = setup_of(scene);
        if setup_length(play, scene) == setup.len() || self.config().servers != scene.config().servers {
            return;
        }

        let mut longer = play.restarted();
        let first_id = play.moves().map(|made| made.id + 1).max().unwrap_or(1);
        for (id, action) in (first_id..).zip(setup) {
            if !longer.make(&Move { id, action }, &mut ()) {
                return;
            }
        }
        let length = longer.moves().len();
        let written = calls_in(longer.runner().recording());
        let is_repeated = |made: &Move| match &made.action {
            MoveInput::Input(Input::Call { call, .. }) => {
                matches!(call.op, KVSOperation::Put(..)) && has(&written, &call.op)
            }
            _ => false,
        };
        let longer = longer.after(play.moves().filter(|made| !is_repeated(made)));
        if let Some((play, counterexample)) = needed_moves(&longer, length, &self.counterexample.violation) {
            *self = Self::from_moves(play, counterexample);
        }
    }

    /// Swaps two clients wherever that gives more requests to the people who send them in the scene.
    fn take_roles(&mut self, story: &[ClientCall]) {
        let config = self.config().clone();
        for one in config.client_ids() {
            for other in config.client_ids().filter(|other| *other > one) {
                let swap = |node| match node {
                    _ if node == one => other,
                    _ if node == other => one,
                    _ => node,
                };
                let calls = self.calls();
                if likeness(&calls, &swap, story) > likeness(&calls, &|node| node, story) {
                    self.try_change(&config, &swap, &|_| {});
                }
            }
        }
    }

    fn take_values(&mut self, story: &[ClientCall]) {
        let config = self.config().clone();
        let names = Names::new(&config);
        for (writer, old) in self.calls().iter().filter(|(_, op)| !has(story, op)) {
            let KVSOperation::Put(key, value) = old else { continue };
            let mut choices = Vec::new();
            for (author, op) in story {
                match op {
                    // It would be confusing if Bob wrote `seat=Alice`.
                    KVSOperation::Put(known, name) if known == key && names.node(name.as_str()).is_some() => {
                        if name.as_str() == names.name(*author) {
                            choices.push(Value::abridged(names.name(*writer)));
                        }
                    }
                    KVSOperation::Put(known, value) if known == key => choices.push(value.clone()),
                    _ => {}
                }
            }
            let calls = self.calls();
            // Random runs write values such as `v19` and `w13`.
            if value
                .as_str()
                .strip_prefix(['v', 'w'])
                .is_some_and(|rest| rest.parse::<u32>().is_ok())
            {
                choices.extend((1..=calls.len()).map(|number| Value::abridged(&number.to_string())));
            }

            let mut puts = choices.into_iter().map(|value| KVSOperation::Put(key.clone(), value));
            let Some(new) = puts.find(|put| !has(&calls, put)) else {
                continue;
            };
            self.try_change(&config, &|node| node, &|op| {
                if op == old {
                    op.clone_from(&new);
                }
            });
        }
    }

    /// Replays the run with other nodes and operations. If it fails in the same way, keeps it and returns true.
    fn try_change(
        &mut self,
        config: &ClusterConfig,
        new_id: &dyn Fn(NodeId) -> NodeId,
        edit: &dyn Fn(&mut KVSOperation),
    ) -> bool {
        let change = |input: &Input| match input {
            Input::Call { client, call } => {
                let mut op = call.op.clone();
                edit(&mut op);
                Input::call(new_id(*client), op, call.to)
            }
            _ => renumbered(input, &|node| Some(new_id(node))).unwrap_or_else(|| input.clone()),
        };

        let old = &self.counterexample;
        let mut recording = Recording::new(config.clone(), old.recording.seed);
        let mut new_play = None;
        if let Some(play) = &self.play {
            let changed = new_play.insert(Play::new(config, recording.seed, play.network().clone()));
            for mut made in play.moves().cloned() {
                match &mut made.action {
                    MoveInput::Input(input) => *input = change(input),
                    MoveInput::Message(_, name) => {
                        name.from = new_id(name.from);
                        name.to = new_id(name.to);
                    }
                    MoveInput::Reboot(_) => {}
                }
                changed.make(&made, &mut ());
            }
            recording = changed.runner().recording().clone();
        } else {
            for (moment, input) in old.recording.inputs() {
                recording.record(*moment, change(input));
            }
        }

        let mut check = RunCheck::for_property(old.violation.property, config);
        match replay_checked(&mut check, &recording, old.at) {
            Some(found) if found.at == old.at && found.violation.is_same_failure(&old.violation) => {
                self.counterexample = found;
                self.play = new_play;
                true
            }
            _ => false,
        }
    }
}

/// Returns how many moves at the start of `play` are those of the scene's setup.
pub(super) fn setup_length(play: &Play, scene: &Scene) -> usize {
    let is_same = |(made, planned): &(&Move, MoveInput)| match (&made.action, planned) {
        // The content of a message may depend on the reader's code.
        (MoveInput::Message(_, one), MoveInput::Message(_, other)) => (one.origin, one.to) == (other.origin, other.to),
        (one, other) => one == other,
    };
    play.moves().zip(setup_of(scene)).take_while(is_same).count()
}

/// Returns the moves that come before the reader's turn in a puzzle, or else the transaction that opens the scene.
fn setup_of(scene: &Scene) -> Vec<MoveInput> {
    if let Some(puzzle) = &scene.puzzle {
        return puzzle.setup.iter().map(|made| made.action.clone()).collect();
    }
    let mut setup = Vec::new();
    for (client, op) in calls_in(scene.first_run().0) {
        let is_commit = op == KVSOperation::Transaction(TransactionOp::Commit);
        setup.push(MoveInput::Input(Input::call(client, op, Some(NodeId(0)))));
        if is_commit {
            return setup;
        }
    }
    Vec::new()
}

/// Returns the requests of the scene's run, followed by those of its buttons, for the clients of `config`.
fn story_calls(scene: &Scene, config: &ClusterConfig) -> Vec<ClientCall> {
    let mut calls = calls_in(scene.first_run().0);
    for (client, _) in &mut calls {
        client.0 = client.0 - scene.config().servers + config.servers;
    }
    let mut buttons = scene_requests(scene, config);
    buttons.retain(|call| !calls.contains(call));
    calls.extend(buttons);
    calls
}

fn calls_in(recording: &Recording) -> Vec<ClientCall> {
    let mut calls = Vec::new();
    for (_, input) in recording.inputs() {
        if let Input::Call { client, call } = input {
            calls.push((*client, call.op.clone()));
        }
    }
    calls
}

fn has(calls: &[ClientCall], op: &KVSOperation) -> bool {
    calls.iter().any(|(_, known)| known == op)
}

fn values_of<'a>(calls: &'a [ClientCall], key: &'a Key) -> impl Iterator<Item = &'a Value> {
    calls.iter().filter_map(move |(_, op)| match op {
        KVSOperation::Put(written, value) if written == key => Some(value),
        _ => None,
    })
}

/// Counts the values of `key` that are words, unlike the numbered values of a random run.
fn count_words(calls: &[ClientCall], key: &Key) -> usize {
    values_of(calls, key)
        .filter(|value| !value.as_str().ends_with(char::is_numeric))
        .count()
}

/// Returns the distinct keys of some requests, in order.
fn keys(calls: &[ClientCall]) -> Vec<Key> {
    let mut keys = Vec::new();
    for key in calls.iter().filter_map(|(_, op)| op.key()) {
        if !keys.contains(key) {
            keys.push(key.clone());
        }
    }
    keys
}

/// Rates a cast of clients. It counts the puts that come from their writer in `story`, then all requests that come
/// from their sender there, and then prefers the first clients.
fn likeness(calls: &[ClientCall], cast: &dyn Fn(NodeId) -> NodeId, story: &[ClientCall]) -> [usize; 3] {
    let mut counts = [0, 0, usize::MAX];
    for (client, op) in calls {
        let client = cast(*client);
        let is_in_story = story.contains(&(client, op.clone()));
        counts[0] += usize::from(is_in_story && matches!(op, KVSOperation::Put(..)));
        counts[1] += usize::from(is_in_story);
        counts[2] -= client.index();
    }
    counts
}
