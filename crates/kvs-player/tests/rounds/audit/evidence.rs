//! Plain replays: of the latest request, or of the requests that clients could make after a fault.

use std::collections::BTreeSet;

use kvs_player::Player;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::Operation;
use kvs_sim::{Input, Runner, Sim, Trace, TraceEntry};

/// Longer than a client takes to give up on all requests of a run.
const PATIENCE: Span = Span::from_secs(90);

#[derive(Default)]
pub(super) struct Evidence {
    /// The latest request, if the sentences are about that.
    pub request: Option<Attempt>,
    /// The requests that were tried after a fault.
    pub trials: Vec<Trial>,
}

/// The course of one request, from when its client sends it until it ends.
pub(super) struct Attempt {
    pub client: NodeId,
    pub op: KVSOperation,
    pub outcome: Outcome,
    pub began: Time,
    pub ended: Time,
    /// Whether it had to wait for an earlier request of its client.
    pub was_queued: bool,
    /// The run after each step.
    pub states: Vec<Sim>,
    pub events: Vec<TraceEntry>,
    /// The run at the end.
    pub runner: Runner,
}

pub(super) struct Trial {
    pub key: Key,
    pub read: Attempt,
    pub write: Attempt,
    /// The same write again, if the first has failed.
    pub second_write: Option<Attempt>,
}

impl Evidence {
    pub(super) fn of_request(player: &Player) -> Self {
        let inputs = player.recording().inputs();
        let index = inputs
            .iter()
            .rposition(|(_, input)| matches!(input, Input::Call { .. }))
            .unwrap();
        let mut runner = Runner::new(player.recording().clone(), &mut ());
        while runner.replay().inputs_done() < index || runner.next_input().is_none() {
            runner.step(&mut ());
        }
        Self {
            request: Some(Attempt::of_next_input(runner)),
            trials: Vec::new(),
        }
    }

    pub(super) fn of_trials(player: &Player) -> Self {
        let now = Runner::until(player.recording().clone(), player.now());
        let mut trials = Vec::new();
        for client in player.config().client_ids() {
            for key in keys_to_try(player) {
                let put = KVSOperation::Put(key.clone(), Value::abridged("trial"));
                let write = Attempt::of_call(&now, client, put.clone());
                trials.push(Trial {
                    read: Attempt::of_call(&now, client, KVSOperation::Get(key.clone())),
                    second_write: (!write.outcome.is_success()).then(|| Attempt::of_call(&write.runner, client, put)),
                    write,
                    key,
                });
            }
        }
        Self { request: None, trials }
    }

    pub(super) fn attempts(&self) -> impl Iterator<Item = &Attempt> + Clone {
        let trials = self.trials.iter();
        let tried = trials.flat_map(|trial| [&trial.read, &trial.write].into_iter().chain(&trial.second_write));
        self.request.iter().chain(tried)
    }

    pub(super) fn failures(&self) -> impl Iterator<Item = &Attempt> + Clone {
        self.attempts().filter(|attempt| !attempt.outcome.is_success())
    }
}

/// Returns each key that a client has used. Without shards, a new key stands for those that can't differ from it.
fn keys_to_try(player: &Player) -> BTreeSet<Key> {
    let config = player.config();
    let mut keys = BTreeSet::new();
    if config.sharding.is_some() || config.values.merging().is_some() {
        let operations = player.history().latest(player.now()).map(Operation::op);
        let calls = player.past_inputs().iter().filter_map(|(_, input)| match input {
            Input::Call { call, .. } => Some(&call.op),
            _ => None,
        });
        keys.extend(operations.chain(calls).filter_map(KVSOperation::key).cloned());
    }
    if config.sharding.is_none() {
        keys.insert(Key::abridged("other"));
    }
    keys
}

impl Attempt {
    pub(super) fn of_call(runner: &Runner, client: NodeId, op: KVSOperation) -> Self {
        let mut recording = runner.recording().clone();
        let call = (runner.replay().moment(), Input::call(client, op, None));
        recording.swap_tail(runner.replay().inputs_done(), vec![call]);
        let mut runner = runner.clone();
        assert!(runner.follow(&recording));
        Self::of_next_input(runner)
    }

    /// Follows the call that is the next step of a run. Its client must make no later one.
    fn of_next_input(mut runner: Runner) -> Self {
        let Some((called, Input::Call { client, call })) = runner.next_input() else {
            panic!("the next step is no call");
        };
        let client_in = |runner: &Runner| runner.world().node(client).as_client().unwrap().clone();
        let own = |runner: &Runner| {
            let operations = runner.history().operations().iter();
            operations
                .filter(|operation| operation.client() == client)
                .cloned()
                .collect::<Vec<_>>()
        };
        let earlier = own(&runner).len() + client_in(&runner).waiting_count();

        let mut states = Vec::new();
        let mut trace = Trace::default();
        runner.step(&mut trace);
        while !runner.world().node(client).as_client().unwrap().is_idle() {
            states.push(runner.sim().clone());
            assert!(
                runner.now() < called.time + PATIENCE && runner.step(&mut trace),
                "the call never ends"
            );
        }
        states.push(runner.sim().clone());

        let operations = own(&runner);
        let began = operations[earlier].called;
        let end = operations.last().unwrap().ended.clone().unwrap();
        states.retain(|state| state.world().now() >= began);
        Self {
            client,
            op: call.op.clone(),
            outcome: end.outcome,
            began,
            ended: end.at,
            was_queued: began > called.time,
            states,
            events: trace
                .entries()
                .iter()
                .filter(|entry| entry.time >= began)
                .cloned()
                .collect(),
            runner,
        }
    }
}
