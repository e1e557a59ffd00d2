//! How a fault or a repair ends: who leads once the store has settled, and what clients can do then.
//!
//! `trials` finds out the latter, by trying their requests in copies of the run, with one key of each group
//! that `keys` forms.

mod keys;
mod trials;

use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, Need, Wait};
use kvs_process::store::{ClusterConfig, Role};
use kvs_sim::world::World;
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use self::keys::KeyGroups;
use self::trials::Trials;
use super::request::{Blocker, Principle, view_service};
use super::stakes::Stakes;
use crate::events::{Absence, Change, Obstacle, Recorder, Shortfall, When, waits_of};

/// The state of a store once it has settled after a fault or a repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultEnding {
    /// The moment at which it has settled.
    pub when: When,
    /// The server that has become the leader since the fault.
    pub new_leader: Option<NodeId>,
    /// The access of each client to all keys in use, client by client.
    pub access: Vec<Access>,
    /// The clients whose `access` is incomplete, because a trial doesn't tell.
    pub untried: Vec<NodeId>,
    /// Whether a shard has no key in use, so that `access` says nothing about it.
    pub has_unused_shard: bool,
    /// Why some requests get no reply: the weightiest reason, and maybe one for a request that fails elsewhere. Their
    /// moments are those of the trials.
    pub blockers: Vec<Blocker>,
    /// If all requests get a reply: how the store manages that.
    pub coping: Option<Coping>,
    /// The servers that are down, although all requests get a reply, and that `coping` doesn't name.
    pub unneeded: Vec<NodeId>,
    /// The view service, if it is down.
    pub lost_view_service: Option<NodeId>,
    /// Why the store works that way.
    pub principles: Vec<Principle>,
    /// What the faults may have cost.
    pub(crate) stakes: Stakes,
}

/// The kinds of request that a client can make for some keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Access {
    /// The client.
    pub client: NodeId,
    /// The keys. If there are none, this is about all keys for which the client has no other access.
    pub keys: Vec<Key>,
    /// Whether a read succeeds.
    pub can_read: bool,
    /// Whether a write succeeds, maybe only the second.
    pub can_write: bool,
    /// Whether the first write times out, and the second succeeds at another replica.
    pub must_fail_over: bool,
}

/// How a store serves all requests in spite of its faults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Coping {
    /// A server goes on waiting for something that holds up no request, such as the cause of a hidden write.
    Backlog(Shortfall),
    /// A client leaves a replica, because of this obstacle.
    Failover(NodeId, Obstacle),
    /// A server completes this wait for a write, without the servers that are absent.
    Quorum(Shortfall),
    /// A server confirms a write alone, while these replicas are out of its reach.
    Alone(NodeId, Vec<(NodeId, Absence)>),
}

impl FaultEnding {
    /// Whether an input has such an ending: it takes servers or links out of service, or brings them back.
    pub fn follows(input: &Input) -> bool {
        use Input::{Connect, Crash, Cut, Heal, HealAll, Pause, Restart, Resume, Wipe};
        matches!(
            input,
            Crash(_) | Restart(_) | Wipe(_) | Pause(_) | Resume(_) | Cut(_) | Heal(_) | HealAll | Connect { .. }
        )
    }

    /// Whether some requests get no reply.
    pub fn blocks_requests(&self) -> bool {
        !self.blockers.is_empty()
    }
}

/// Follows a replay from a fault on.
pub(super) struct FaultWatch {
    /// The run right before the fault.
    before: Replay,
    /// The run after the last fault, or after the latest step that has made progress.
    settled: Replay,
    last_elected: Option<NodeId>,
    /// The store's reason for what the latest server with a new role has had to wait for.
    election_reason: &'static str,
}

impl FaultWatch {
    /// Watches the fault that is the recorder's next step.
    pub(super) fn new(recorder: &Recorder<'_>) -> Self {
        Self {
            before: recorder.replay.clone(),
            settled: recorder.replay.clone(),
            last_elected: None,
            election_reason: "",
        }
    }

    pub(super) fn note_step(&mut self, index: usize, recorder: &Recorder<'_>, makes_progress: bool) {
        let step = &recorder.log.steps[index];
        if makes_progress || step.is_intervention() {
            self.settled = recorder.replay.clone();
        }
        if step.changes.iter().any(Change::is_election) {
            self.last_elected = Some(step.node);
        }
        if let Some(wait) = &step.completed_wait
            && step.changes.iter().any(Change::is_about_role)
        {
            self.election_reason = wait.reason;
        }
    }

    pub(super) fn finish(
        self,
        recorder: &Recorder<'_>,
        recording: &Recording,
        work: WorkMeter,
        stakes: Stakes,
    ) -> FaultEnding {
        let config = &recording.config;
        let before = self.before.sim().world();
        let world = self.settled.sim().world();
        let inputs = &recording.inputs()[..self.settled.inputs_done()];
        let keys = KeyGroups::find(inputs, config, self.settled.sim());
        let trials = Trials::run(&self.settled, recording, &keys.groups, work);

        let blockers = trials.main_blockers();
        let coping = if !blockers.is_empty() {
            None
        } else if !recording.has_traffic(before.now())
            && let Some(wait) = lasting_wait(recorder)
        {
            Some(Coping::Backlog(wait))
        } else {
            trials.coping()
        };

        let leads = |leader: NodeId, world: &World| world.is_up(leader) && world.node(leader).status().leads;
        let mut ending = FaultEnding {
            when: When::after(&self.settled),
            new_leader: self
                .last_elected
                .filter(|leader| leads(*leader, world) && !leads(*leader, before)),
            access: trials.access,
            untried: trials.untried,
            has_unused_shard: keys.has_unused_shard,
            blockers,
            coping,
            unneeded: Vec::new(),
            lost_view_service: view_service(config).filter(|service| !world.is_up(*service)),
            principles: Vec::new(),
            stakes,
        };
        ending.unneeded = unneeded(&ending, config, world);
        ending.principles = self.principles(&ending, config);
        ending
    }

    fn principles(&self, ending: &FaultEnding, config: &ClusterConfig) -> Vec<Principle> {
        let before = self.before.sim().world();
        let world = self.settled.sim().world();
        // A server that is down states nothing.
        let stated_in = |world: &World| {
            config
                .server_ids()
                .find_map(|server| world.node(server).status().trade_off)
        };
        let trade_off = Principle::Stated(stated_in(before).or(stated_in(world)).unwrap_or_default());

        let has_only_copy = |server| config.sites() == 1 && matches!(config.role(server), Role::Server | Role::Replica);
        let mut principles = vec![match (ending.blockers.first(), &ending.coping) {
            (Some(blocker), _) => match (blocker.principle, &blocker.obstacle) {
                (Principle::Stated(_), Obstacle::Unreachable { to, .. }) if has_only_copy(*to) => trade_off,
                (principle, _) => principle,
            },
            (None, Some(Coping::Backlog(shortfall) | Coping::Quorum(shortfall))) => {
                Principle::Stated(shortfall.wait.reason)
            }
            (None, Some(Coping::Failover(..))) => Principle::Failover,
            (None, Some(Coping::Alone(..))) => trade_off,
            (None, None) => Principle::Stated(""),
        }];

        if ending.blocks_requests() || ending.lost_view_service.is_some() {
            let running_service = view_service(config).filter(|service| world.is_up(*service));
            let wait = running_service.and_then(|service| waits_of(service, world).into_iter().next());
            let failover = config.protocol.vocabulary().failover;
            principles.push(Principle::Stated(wait.map_or(failover, |wait| wait.reason)));
        }
        principles.dedup();
        principles.retain(|principle| *principle != Principle::Stated(""));
        if principles.is_empty() {
            principles.push(Principle::Stated(self.election_reason));
        }
        principles
    }
}

/// Returns the servers that are down although requests succeed, unless the ending has a better explanation.
fn unneeded(ending: &FaultEnding, config: &ClusterConfig, world: &World) -> Vec<NodeId> {
    let named = match &ending.coping {
        Some(Coping::Quorum(quorum)) => &quorum.wait.among[..],
        Some(_) => return Vec::new(),
        None => &[],
    };
    // With shards, only the keys in use have been tried.
    let is_known = ending.untried.is_empty() && !ending.blocks_requests() && config.sharding.is_none();
    let down = config.server_ids().filter(|server| !world.is_up(*server));
    down.filter(|server| is_known && !named.contains(server)).collect()
}

/// Returns a wait for something other than answers that is still open when the look ahead ends.
fn lasting_wait(recorder: &Recorder<'_>) -> Option<Shortfall> {
    recorder.servers.iter().find_map(|server| {
        let is_background = |wait: &&Wait| matches!(wait.need, Need::Other(_)) && wait.blocked != Blocked::All;
        let wait = server.waits.iter().find(is_background)?;
        Some(Shortfall::new(server.id, wait, recorder.world()))
    })
}
