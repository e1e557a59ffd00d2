//! Finds out what clients can do after a fault, by trying their requests in copies of the run.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::routing::RoutingOptions;
use kvs_process::status::Blocked;
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use super::{Access, Coping};
use crate::events::{Absence, Obstacle, Recorder, Shortfall, WORK_MAX, waits_of};
use crate::lesson::request::{Basis, Blocker, Circumstance, Reply, RequestWatch};

/// Copying the run for a trial takes as long as this many events.
const SETUP_EVENTS: u64 = 10;
/// A key and a value that a reader is unlikely to have used. A new key has no version that a write could conflict with.
const UNUSED: &str = "…";

/// Replaces the goal of a wait that only a trial has. Its own would name a request or a slot that doesn't exist.
const ANY_REQUEST: &str = "complete a request";

/// Tries requests, and remembers what explains their outcomes.
pub(super) struct Trials<'a> {
    replay: &'a Replay,
    recording: &'a Recording,
    /// The work for the look ahead and all trials. Once it reaches its limit, they no longer tell anything.
    work: WorkMeter,
    pub(super) access: Vec<Access>,
    /// The clients for which a trial doesn't tell.
    pub(super) untried: Vec<NodeId>,
    /// The obstacles of the requests that got no reply.
    blockers: Vec<Blocker>,
    /// How the writes that got a reply have got around the faults.
    copings: Vec<Coping>,
}

/// A request that was tried, with the copy of the run in which it has ended.
struct Trial {
    result: Result<Reply, Blocker>,
    replay: Replay,
    recording: Recording,
}

impl<'a> Trials<'a> {
    /// Tries a write and a read for each client and each group of keys, at the current moment of `replay`.
    pub(super) fn run(replay: &'a Replay, recording: &'a Recording, groups: &[Vec<Key>], work: WorkMeter) -> Self {
        let mut trials = Self {
            replay,
            recording,
            work,
            access: Vec::new(),
            untried: Vec::new(),
            blockers: Vec::new(),
            copings: Vec::new(),
        };
        for client in recording.config.client_ids() {
            for keys in groups {
                match trials.try_keys(client, keys) {
                    Some(access) => trials.access.push(access),
                    None => trials.untried.push(client),
                }
            }
        }
        trials.untried.dedup();
        trials
    }

    /// Tries the first of some keys that fare alike. Returns `None` if the trials don't tell.
    fn try_keys(&mut self, client: NodeId, keys: &[Key]) -> Option<Access> {
        let config = &self.recording.config;
        // In a transaction, a write may only go into the client's buffer.
        let is_in_transaction = self.replay.sim().world().node(client).as_client()?.is_in_transaction();
        if is_in_transaction || config.servers_run_transactions() || self.work.spent() > WORK_MAX {
            return None;
        }
        let workload = config.workload();
        let (write, read) = if workload.has_keys() {
            let key = keys.first().cloned().unwrap_or_else(|| Key::abridged(UNUSED));
            (
                KVSOperation::Put(key.clone(), Value::abridged(UNUSED)),
                KVSOperation::Get(key),
            )
        } else {
            (workload.request(false, 1)?, workload.request(true, 1)?)
        };

        let mut trial = self.try_request(self.replay.clone(), self.recording.clone(), client, write.clone())?;
        let mut must_fail_over = false;
        if let Err(first) = &trial.result
            && (config.routing == RoutingOptions::Failover
                || matches!(first.circumstance, Some(Circumstance::OnlyServerForWrite { .. })))
        {
            let failover = Coping::Failover(client, first.obstacle.clone());
            trial = self.try_request(trial.replay, trial.recording, client, write)?;
            must_fail_over = trial.result.is_ok();
            self.copings.extend(must_fail_over.then_some(failover));
        }
        let can_write = trial.result.is_ok();
        match trial.result {
            Ok(reply) => self.copings.extend(self.coping_of(&reply)),
            Err(blocker) => self.blockers.push(blocker),
        }

        let read = self.try_request(self.replay.clone(), self.recording.clone(), client, read)?;
        let can_read = read.result.is_ok();
        self.blockers.extend(read.result.err());
        Some(Access {
            client,
            keys: keys.to_vec(),
            can_read,
            can_write,
            must_fail_over,
        })
    }

    /// Returns `None` if the trial takes too much work, or fails for no known reason, which may be bad luck.
    fn try_request(
        &mut self,
        replay: Replay,
        mut recording: Recording,
        client: NodeId,
        op: KVSOperation,
    ) -> Option<Trial> {
        self.work.add_events(SETUP_EVENTS, replay.sim().world());
        let call = (replay.moment(), Input::call(client, op, None));
        recording.swap_tail(replay.inputs_done(), vec![call]);

        let mut recorder = Recorder::new(replay, &recording);
        let watch = RequestWatch::run_to_end(&mut recorder, &recording, &mut self.work)?;
        let result = match watch.reply(&recorder, None) {
            Some(reply) if reply.outcome.is_success() => Ok(reply),
            _ => Err(watch.blocker(&recorder, &mut self.work)?),
        };
        let replay = recorder.replay;
        Some(Trial {
            result,
            replay,
            recording,
        })
    }

    /// Finds out how a write has succeeded although servers are absent, if any are.
    fn coping_of(&self, reply: &Reply) -> Option<Coping> {
        let world = self.replay.sim().world();
        if let Some(Basis::Wait(server, wait)) = &reply.basis {
            let quorum = Shortfall::new(*server, wait, world);
            return (!quorum.absent.is_empty() && !quorum.is_hopeless()).then_some(Coping::Quorum(quorum));
        }

        let config = &self.recording.config;
        let server = reply
            .first_copy
            .filter(|server| world.node(*server).status().trade_off.is_some())?;
        let is_peer = |other: &NodeId| config.shard_index(*other) == config.shard_index(server);
        let peers: Vec<NodeId> = config.server_ids().filter(is_peer).collect();
        let absent = Absence::among(&peers, server, world);
        (!absent.is_empty()).then_some(Coping::Alone(server, absent))
    }

    /// Returns the way of coping that costs the clients the most.
    pub(super) fn coping(&self) -> Option<Coping> {
        let rank = |coping: &&Coping| {
            (
                !matches!(coping, Coping::Failover(..)),
                matches!(coping, Coping::Alone(..)),
            )
        };
        self.copings.iter().min_by_key(rank).cloned()
    }

    /// Returns the weightiest blocker, followed by one of a request that fails to reach another server.
    pub(super) fn main_blockers(&self) -> Vec<Blocker> {
        let Some(mut first) = Blocker::weightiest(&self.blockers).cloned() else {
            return Vec::new();
        };
        let is_isolated = |blocker: &Blocker| matches!(blocker.circumstance, Some(Circumstance::Isolated(_)));
        let second = match &mut first.obstacle {
            Obstacle::Wait(shortfall) => {
                self.prefer_real_wait(shortfall);
                None
            }
            &mut Obstacle::Unreachable { to: server, .. } => self.blockers.iter().find(|other| {
                let is_elsewhere = matches!(other.obstacle, Obstacle::Unreachable { to, .. } if to != server);
                is_elsewhere && !is_isolated(other) && !is_isolated(&first)
            }),
        };
        [first].into_iter().chain(second.cloned()).collect()
    }

    /// If a server is already stuck in the same way with a real request, takes that wait, which is on the screen, in
    /// place of the trial's. Otherwise, leaves the trial's request out of the goal.
    fn prefer_real_wait(&self, trial: &mut Shortfall) {
        let world = self.replay.sim().world();
        let waits = waits_of(trial.server, world);
        let alike = waits.iter().filter(|wait| wait.reason == trial.wait.reason);
        let mut shortfalls = alike.map(|wait| Shortfall::new(trial.server, wait, world));
        // An answer from before the fault no longer counts once the server tries again.
        if let Some(real) = shortfalls.find(|real| real.is_hopeless() == trial.is_hopeless() && !real.has_lost_voter) {
            *trial = real;
        } else if trial.wait.blocked != Blocked::All {
            trial.wait.goal = ANY_REQUEST.into();
        }
    }
}
