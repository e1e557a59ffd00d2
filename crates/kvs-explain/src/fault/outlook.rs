//! Finds out what clients can do after a fault, by trying their requests in copies of the run.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::routing::RoutingOptions;
use kvs_process::routing::map::ShardMap;
use kvs_process::store::Role;
use kvs_process::time::Span;
use kvs_sim::words::list;
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use crate::Conclusion;
use crate::events::{Absence, Obstacle, Shortfall, WORK_MAX, waits_of};
use crate::narrator::{Narrator, waits};
use crate::path::{self, CausalGraph};

/// The most clients whose requests are tried.
const CLIENTS_MAX: usize = 3;
/// The most shards for which a key is tried.
const SHARDS_MAX: usize = 4;
/// A key and a value that a reader is unlikely to have used.
const UNUSED: &str = "…";

/// What a client can do with a key.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Access {
    can_read: bool,
    can_write: bool,
}

impl Access {
    fn words(self, names_keys: bool) -> &'static str {
        match (self.can_read, self.can_write) {
            (true, true) => "can read and write",
            (true, false) => "can read but not write",
            (false, true) => "can write but not read",
            // A write may still take effect, if only its reply is lost.
            (false, false) if names_keys => "can't get a reply for keys such as",
            (false, false) => "can't get a reply",
        }
    }
}

/// The end of a [`FaultStory`](super::FaultStory), which documents the fields.
pub(super) struct Outlook {
    pub(super) conclusion: Conclusion,
    pub(super) reason: String,
    pub(super) blocks_requests: bool,
}

/// Finds out what clients can do at the current moment of `replay`. `trade_off` is the one that servers have stated
/// before the fault.
pub(super) fn conclude(
    replay: &Replay,
    recording: &Recording,
    trade_off: Option<&'static str>,
    lasting_wait: Option<Shortfall>,
    narrator: &Narrator<'_>,
    work: WorkMeter,
) -> Outlook {
    let keys = sample_keys(replay, recording);
    let mut trials = Trials {
        replay,
        recording,
        work,
        obstacles: Vec::new(),
        bypassed: None,
        quorum: None,
        has_written: false,
        left_behind: None,
        trade_off,
    };

    // Clients with the same access to all keys share their sentences.
    let mut sides: Vec<(Vec<NodeId>, Vec<Option<Access>>)> = Vec::new();
    for client in recording.config.client_ids().take(CLIENTS_MAX) {
        let access: Vec<_> = keys.iter().map(|key| trials.access(client, key)).collect();
        match sides.iter_mut().find(|(_, other)| *other == access) {
            Some((clients, _)) => clients.push(client),
            None => sides.push((vec![client], access)),
        }
    }

    let mut result = narrator.paragraph();
    let names_keys = keys.iter().all(|key| key.as_str() != UNUSED);
    for (clients, access) in &sides {
        let abilities = describe_access(access, &keys, names_keys);
        if !abilities.is_empty() {
            result.sentence(format!("{} {abilities}.", narrator.name_all(clients)));
        }
    }
    let is_stuck = !trials.obstacles.is_empty();
    if !is_stuck {
        trials.obstacles.extend(lasting_wait.map(Box::new).map(Obstacle::Wait));
    }
    let (explanation, reason) = trials.explain(narrator);
    let mut cause = narrator.paragraph();
    cause.sentence(explanation);

    let mut reasons = vec![reason];
    let config = &recording.config;
    let world = replay.sim().world();
    let failover = config.protocol.vocabulary().failover;
    match config.view_service(NodeId(0)).filter(|_| config.sharding.is_none()) {
        Some(service) if !world.is_up(service) => {
            cause.sentence(format!(
                "While {} is down, the view can't change.",
                narrator.name(service)
            ));
            reasons.push(failover);
        }
        Some(service) if is_stuck => {
            reasons.push(waits_of(service, world).first().map_or(failover, |wait| wait.reason));
        }
        None if is_stuck => reasons.push(failover),
        _ => {}
    }
    reasons.dedup();
    Outlook {
        conclusion: Conclusion {
            result: result.finish(),
            cause: cause.finish(),
            lag: String::new(),
            cost: String::new(),
        },
        reason: reasons.join(" ").trim().into(),
        blocks_requests: is_stuck,
    }
}

/// Returns a clause such as "can read and write `pin`, and can read but not write `cart`".
fn describe_access(access: &[Option<Access>], keys: &[Key], names_keys: bool) -> String {
    let mut clauses = Vec::new();
    for (can_read, can_write) in [(true, true), (true, false), (false, true), (false, false)] {
        let level = Access { can_read, can_write };
        let words = level.words(names_keys);
        let matching = keys.iter().zip(access).filter(|(_, access)| **access == Some(level));
        let matching: Vec<String> = matching.map(|(key, _)| format!("`{key}`")).collect();
        if matching.is_empty() {
            continue;
        }
        clauses.push(if names_keys {
            format!("{words} {}", list(matching))
        } else {
            words.into()
        });
    }
    let has_but = clauses.iter().any(|clause: &String| clause.contains(" but "));
    clauses.join(if has_but { ", and " } else { ", but " })
}

/// Returns the most recently used key of each shard. Without shards, returns a new key, which has no version that a
/// write could conflict with.
fn sample_keys(replay: &Replay, recording: &Recording) -> Vec<Key> {
    let Some((shards, view)) = recording.config.sharding.as_ref().zip(replay.sim().newest_view()) else {
        return vec![Key::abridged(UNUSED)];
    };
    let map = ShardMap::new(shards.options.placement, view.clone());

    let mut keys: Vec<Key> = Vec::new();
    for (_, input) in recording.inputs().iter().rev() {
        if let Input::Call { call, .. } = input
            && let Some(key) = call.op.key()
            && keys.len() < SHARDS_MAX
            && keys.iter().all(|other| map.owner(other) != map.owner(key))
        {
            keys.push(key.clone());
        }
    }
    if keys.is_empty() {
        keys.push(Key::abridged("x"));
    }
    keys
}

/// Tries requests, and remembers what explains their outcomes.
struct Trials<'a> {
    replay: &'a Replay,
    recording: &'a Recording,
    /// The work for the whole story. Once it reaches its limit, trials no longer tell anything.
    work: WorkMeter,
    /// What has stopped the requests that got no reply.
    obstacles: Vec<Obstacle>,
    /// A client that has had to fail over, and the obstacle at its own replica.
    bypassed: Option<(NodeId, Obstacle)>,
    /// Whether any write has succeeded.
    has_written: bool,
    /// The wait of a successful write that did without some servers.
    quorum: Option<Shortfall>,
    /// A server that has confirmed a write alone, with the replicas that it can't reach.
    left_behind: Option<(NodeId, Vec<(NodeId, Absence)>)>,
    trade_off: Option<&'static str>,
}

impl Trials<'_> {
    /// Returns `None` if the trial doesn't tell.
    fn access(&mut self, client: NodeId, key: &Key) -> Option<Access> {
        // In a transaction, a write may only go into the client's buffer.
        let is_in_transaction = self.replay.sim().world().node(client).as_client()?.is_in_transaction();
        if is_in_transaction || self.recording.config.servers_run_transactions() {
            return None;
        }
        let workload = self.recording.config.workload();
        let (write, read) = if workload.has_keys() {
            (
                KVSOperation::Put(key.clone(), Value::abridged(UNUSED)),
                KVSOperation::Get(key.clone()),
            )
        } else {
            (workload.request(false, 1)?, workload.request(true, 1)?)
        };

        let can_write = self.succeeds(client, write.clone())? || self.succeeds_after_failover(client, write)?;
        Some(Access {
            can_write,
            can_read: self.succeeds(client, read)?,
        })
    }

    fn succeeds(&mut self, client: NodeId, op: KVSOperation) -> Option<bool> {
        self.succeeds_from(self.replay.clone(), self.recording.clone(), client, op)
    }

    /// Tries a write again that has just failed, once its client has failed over. If that works, the obstacle of the
    /// first write stops no client for good.
    fn succeeds_after_failover(&mut self, client: NodeId, write: KVSOperation) -> Option<bool> {
        if self.recording.config.routing != RoutingOptions::Failover {
            return Some(false);
        }
        let mut replay = self.replay.clone();
        let mut recording = self.recording.clone();
        let call = Input::call(client, write.clone(), None);
        replay.act(&mut recording, call, &mut ()).ok()?;
        while !replay.sim().world().node(client).as_client()?.is_idle() {
            self.work.add_step(None, replay.sim().world());
            if self.work.spent() > WORK_MAX || !replay.step(&recording, &mut ()) {
                return None;
            }
        }

        let first_obstacle = self.obstacles.pop()?;
        let succeeds = self.succeeds_from(replay, recording, client, write)?;
        if succeeds {
            self.bypassed.get_or_insert((client, first_obstacle));
        }
        Some(succeeds)
    }

    fn succeeds_from(
        &mut self,
        replay: Replay,
        mut recording: Recording,
        client: NodeId,
        op: KVSOperation,
    ) -> Option<bool> {
        let is_write = op.is_write();
        let call = Input::call(client, op, None);
        recording.swap_tail(replay.inputs_done(), vec![(replay.moment(), call)]);

        let graph = path::record(replay, &recording, Span::ZERO, &mut self.work)?;
        if graph.end.as_ref().is_some_and(|end| end.outcome.is_success()) {
            if is_write {
                self.note_success(&graph);
            }
            return Some(true);
        }
        // Without an obstacle, the request may only have had bad luck.
        self.obstacles.push(graph.obstacle?);
        Some(false)
    }

    fn note_success(&mut self, graph: &CausalGraph<'_>) {
        self.has_written = true;
        if let Some((server, wait)) = graph.main_wait() {
            let mut quorum = Shortfall::new(server, wait, &graph.world);
            // The trial's own goal would name a log entry that the reader's run doesn't have.
            quorum.wait.goal = "complete a write".into();
            if !quorum.absent.is_empty() && !quorum.is_hopeless() {
                self.quorum.get_or_insert(quorum);
            }
        } else if let Some(trade_off) = graph.trade_off()
            && let Some(server) = graph.first_to_store()
        {
            self.trade_off = Some(trade_off);
            let config = &self.recording.config;
            let is_peer = |other: &NodeId| config.shard_index(*other) == config.shard_index(server);
            let peers: Vec<NodeId> = config.server_ids().filter(is_peer).collect();
            let absent = Absence::among(&peers, server, &graph.world);
            if !absent.is_empty() {
                self.left_behind.get_or_insert((server, absent));
            }
        }
    }

    /// If a server already waits in the same way for a real request, names the goal of that wait, which is on the
    /// screen, instead of the trial's.
    fn prefer_real_goal(&self, shortfall: &mut Shortfall) {
        let waits = waits_of(shortfall.server, self.replay.sim().world());
        if let Some(real) = waits.into_iter().find(|wait| wait.reason == shortfall.wait.reason) {
            shortfall.wait.goal = real.goal;
        }
    }

    fn explain_obstacle(&self, obstacle: &Obstacle, narrator: &Narrator<'_>) -> (String, &'static str) {
        let config = &self.recording.config;
        let mut text = waits::obstacle(obstacle, narrator);
        let reason = obstacle.reason(config, self.replay.sim().world());
        let Obstacle::Unreachable { to: server, .. } = *obstacle else {
            return (text, reason);
        };

        // Another client may fail elsewhere.
        let is_elsewhere = |other: &&Obstacle| matches!(other, Obstacle::Unreachable { to, .. } if *to != server);
        if let Some(other) = self.obstacles.iter().find(is_elsewhere) {
            text += &format!(" {}", waits::obstacle(other, narrator));
        }

        let is_down_too =
            |other: &NodeId| config.role(*other) == config.role(server) && !self.replay.sim().world().is_up(*other);
        let down: Vec<NodeId> = config.server_ids().filter(is_down_too).collect();
        if down.len() > 1 {
            text += &format!(" In all, {} are down.", narrator.name_all(&down));
        }

        if !reason.is_empty() {
            return (text, reason);
        }
        let has_only_copy = config.sites() == 1 && matches!(config.role(server), Role::Server | Role::Replica);
        (text, self.trade_off.filter(|_| has_only_copy).unwrap_or_default())
    }

    /// Names the servers that are down although requests succeed, other than those that have been `mentioned`.
    fn unneeded(&self, mentioned: &[NodeId], narrator: &Narrator<'_>) -> Option<String> {
        let config = &self.recording.config;
        let is_down = |server: &NodeId| !self.replay.sim().world().is_up(*server) && !mentioned.contains(server);
        let down: Vec<NodeId> = config.server_ids().filter(is_down).collect();
        // With shards, only some keys have been tried.
        let is_known = self.has_written && config.sharding.is_none();
        (is_known && !down.is_empty()).then(|| format!("For now, requests don't need {}.", narrator.name_all(&down)))
    }

    /// Returns a few sentences about the outcomes, and the store's reason.
    fn explain(&self, narrator: &Narrator<'_>) -> (String, &'static str) {
        let trade_off = self.trade_off.unwrap_or_default();
        if let Some(mut obstacle) = Obstacle::weightiest(&self.obstacles) {
            if let Obstacle::Wait(shortfall) = &mut obstacle {
                self.prefer_real_goal(shortfall);
            }
            return self.explain_obstacle(&obstacle, narrator);
        }
        if let Some((client, obstacle)) = &self.bypassed {
            let mut obstacle = obstacle.clone();
            if let Obstacle::Unreachable { is_sticky, .. } = &mut obstacle {
                *is_sticky = false;
            }
            let text = format!(
                "{} After a timeout, {} switches to another replica. A write that times out has an unknown outcome.",
                waits::obstacle(&obstacle, narrator),
                narrator.name(*client)
            );
            return (
                text,
                "Any replica can serve a request, but a write that goes to two could take effect twice.",
            );
        }
        if let Some(quorum) = &self.quorum {
            let mut sentences = vec![waits::enough(quorum, narrator)];
            sentences.extend(self.unneeded(&quorum.wait.among, narrator));
            return (sentences.join(" "), quorum.wait.reason);
        }
        let Some((server, absent)) = &self.left_behind else {
            return (self.unneeded(&[], narrator).unwrap_or_default(), "");
        };

        let mut text = format!(
            "{} confirms a write without waiting for other replicas.",
            narrator.name(*server)
        );
        if self.recording.config.replication().gossips()
            && let Some(absence) = waits::common_absence(absent, narrator)
        {
            text += &format!(" {absence}, so the replicas can drift apart.");
        }
        (text, trade_off)
    }
}
