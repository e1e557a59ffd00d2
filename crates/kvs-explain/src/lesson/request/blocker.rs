//! Finds out why a request gets no reply.
//!
//! Each attempt of the client meets an [`Obstacle`]. One counts only if it is still there when the client gives up, so
//! that the obstacle of an earlier attempt isn't told as the present one.

use alloc::vec::Vec;
use core::cmp::Reverse;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, Need};
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;
use kvs_sim::world::World;
use kvs_sim::{History, Input, Sim, WorkMeter};

use super::watch::RequestWatch;
use crate::events::{Absence, Obstacle, Recorder, Shortfall, Step, WORK_MAX, When, waits_of};
use crate::lesson::owners::Owners;

/// How long a store gets to recover from its faults, before a request is tried again.
const RECOVERY: Span = Span::from_secs(10);

/// Why a client gets no reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Blocker {
    /// The moment at which all of this holds: when the client gives up, or else when the look ahead ends.
    pub when: When,
    /// The client.
    pub client: NodeId,
    /// The obstacle of its request.
    pub obstacle: Obstacle,
    /// Why the client doesn't get around that, if there is more to say.
    pub circumstance: Option<Circumstance>,
    /// If the client is behind a wall: why a server on its side doesn't serve it either.
    pub nearby: Option<Shortfall>,
    /// The view service, if it is down, so that it can't replace a server.
    pub lost_view_service: Option<NodeId>,
    /// Why the store works that way.
    pub principle: Principle,
}

/// Why a client doesn't get around an [`Obstacle`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Circumstance {
    /// The client tries only one of several replicas.
    OnlyServer,
    /// The client tries only one replica with a write, although a read would move on.
    OnlyServerForWrite {
        /// Whether its next write goes elsewhere.
        fails_over: bool,
    },
    /// All servers are out of the client's reach, for these reasons.
    Isolated(Vec<(NodeId, Absence)>),
    /// The request gets no reply even if all faults end, as when a crash has erased a write that it depends on.
    BeyondRepair,
}

/// Why a store works the way that it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Principle {
    /// The store says so itself. Its words may be empty.
    Stated(&'static str),
    /// All requests go through one proxy.
    OnlyProxy,
    /// A client keeps using its shard map.
    OldShardMap,
    /// A client that fails over sends each write to one replica.
    Failover,
}

impl Blocker {
    /// Returns the blocker that explains the most. In a tie, returns the first.
    pub(in crate::lesson) fn weightiest(blockers: &[Self]) -> Option<&Self> {
        blockers.iter().min_by_key(|blocker| Reverse(blocker.obstacle.weight()))
    }
}

impl RequestWatch<'_> {
    /// Finds out why the attempts of the client have failed since the faults last changed.
    pub(in crate::lesson) fn blocker(&self, recorder: &Recorder<'_>, work: &mut WorkMeter) -> Option<Blocker> {
        let replay = self.end.as_ref().map_or(&recorder.replay, |end| &end.replay);
        let world = replay.sim().world();
        let obstacle = self.obstacle(recorder, world)?;

        let circumstance = match &obstacle {
            Obstacle::Unreachable {
                outdated_map: Some(_), ..
            }
            | Obstacle::Unreachable { why: Absence::Held, .. } => None,
            Obstacle::Unreachable { from, to, .. } if *from == self.client => self.why_no_other_server(*to, recorder),
            Obstacle::Wait(shortfall) if matches!(shortfall.wait.need, Need::Other(_)) => {
                let is_served = is_served_after_repair(replay.sim().clone(), self.client, &self.op, work);
                (is_served == Some(false)).then_some(Circumstance::BeyondRepair)
            }
            _ => None,
        };
        let is_unreachable = matches!(obstacle, Obstacle::Unreachable { .. });
        Some(Blocker {
            when: When::after(replay),
            client: self.client,
            lost_view_service: view_service(&self.recording.config).filter(|service| !world.is_up(*service)),
            principle: principle(&obstacle, &self.recording.config, world),
            nearby: is_unreachable
                .then(|| self.hopeless_wait_nearby(replay.sim()))
                .flatten(),
            obstacle,
            circumstance,
        })
    }

    fn obstacle(&self, recorder: &Recorder<'_>, world: &World) -> Option<Obstacle> {
        let steps = self.steps(&recorder.log).rsplit(Step::is_intervention).next()?;
        let attempts = || steps.iter().filter(|step| step.node == self.client);
        let mut obstacles: Vec<Obstacle> = attempts().filter_map(|step| step.obstacle.clone()).collect();
        match &self.end {
            None => obstacles.extend(
                self.root
                    .and_then(|_| recorder.obstacle(self.client, recorder.log.steps.len())),
            ),
            // A server that refuses the request has given up its wait, which is still the reason.
            Some(end) if end.outcome.is_refused() => return Obstacle::weightiest(obstacles.iter().rev()),
            Some(_) => {}
        }
        let mut obstacles: Vec<Obstacle> = obstacles.into_iter().filter_map(|old| as_of(old, world)).collect();

        // A client that has failed over to a server that makes it wait doesn't depend on those that it can't reach.
        let is_wait = |obstacle: &Obstacle| matches!(obstacle, Obstacle::Wait(_));
        if attempts().any(Step::fails_over) && obstacles.iter().any(is_wait) {
            obstacles.retain(is_wait);
        }
        Obstacle::weightiest(obstacles.iter().rev())
    }

    /// Finds out why the client is stuck with a `server` that it can't reach.
    fn why_no_other_server(&self, server: NodeId, recorder: &Recorder<'_>) -> Option<Circumstance> {
        let config = &self.recording.config;
        let log = &recorder.log;
        let root = &log.steps[self.root?];
        let own_steps = || {
            [root]
                .into_iter()
                .chain(self.steps(log))
                .filter(|step| step.node == self.client)
        };
        let mut sent = own_steps().flat_map(|step| &step.sent);

        if config.sites() > 1 && sent.all(|sent| log.messages[*sent].to == server) {
            let router = recorder.world().node(self.client).as_client()?.router();
            let is_chosen_by_user = false;
            let is_write = false;
            let read_moves_on = router.retry_target(server, is_chosen_by_user, is_write) != server;
            return Some(if self.op.is_write() && read_moves_on {
                let fails_over = self
                    .steps(log)
                    .iter()
                    .any(|step| step.node == self.client && step.fails_over());
                Circumstance::OnlyServerForWrite { fails_over }
            } else {
                Circumstance::OnlyServer
            });
        }

        let servers: Vec<NodeId> = config.server_ids().collect();
        let absent = Absence::among(&servers, self.client, recorder.world());
        (servers.len() > 1 && absent.len() == servers.len()).then_some(Circumstance::Isolated(absent))
    }

    /// If a wall cuts the client off, finds a server on its side that could have its key, but can't serve any request
    /// while the faults last.
    fn hopeless_wait_nearby(&self, sim: &Sim) -> Option<Shortfall> {
        let world = sim.world();
        let owners = Owners::new(&self.recording.config, sim);
        let mut servers: Vec<NodeId> = self.recording.config.server_ids().collect();
        servers.retain(|server| self.op.key().is_none_or(|key| owners.may_serve(*server, key)));
        let absent = Absence::among(&servers, self.client, world);
        absent.iter().find(|(_, why)| *why == Absence::BehindWall)?;

        servers.retain(|server| absent.iter().all(|(other, _)| other != server));
        servers.into_iter().find_map(|server| {
            let waits = waits_of(server, world);
            let blocking = waits
                .iter()
                .filter(|wait| wait.blocked == Blocked::All && wait.among.len() > 1);
            blocking
                .map(|wait| Shortfall::new(server, wait, world))
                .find(Shortfall::is_hopeless)
        })
    }
}

/// Brings the obstacle of an earlier attempt up to date. Returns `None` if the store has got past it. The faults must
/// not have changed since.
fn as_of(obstacle: Obstacle, world: &World) -> Option<Obstacle> {
    let Obstacle::Wait(old) = &obstacle else {
        return Some(obstacle);
    };
    let waits = waits_of(old.server, world);
    let mut shortfalls = waits.iter().map(|wait| Shortfall::new(old.server, wait, world));
    if let Some(same) = shortfalls.clone().find(|new| new.wait.goal == old.wait.goal) {
        return Some(Obstacle::Wait(same.into()));
    }
    // A leader that has stepped down, for example, still lacks the same servers.
    let is_still_stuck = old.is_hopeless() && shortfalls.any(|new| new.is_hopeless());
    is_still_stuck.then_some(obstacle)
}

/// Ends all faults, and tries a request again. Returns `None` if that takes too much `work`.
fn is_served_after_repair(mut sim: Sim, client: NodeId, op: &KVSOperation, work: &mut WorkMeter) -> Option<bool> {
    let nodes = sim.world().node_ids();
    let repairs = nodes.flat_map(|node| [Input::Restart(node), Input::Resume(node)]);
    let releases: Vec<Input> = sim.hold_rules().cloned().map(Input::Release).collect();
    for repair in repairs.chain(releases).chain([Input::HealAll]) {
        // A node that is running refuses its repair.
        let _refused = sim.apply(&repair, &mut ());
    }

    let recovered = sim.world().now() + RECOVERY;
    let mut history = History::default();
    let mut step = |sim: &mut Sim, history: &mut History| {
        work.add_step(None, sim.world());
        (work.spent() <= WORK_MAX).then(|| sim.step(history))
    };
    while sim.next_moment().is_some_and(|next| next.time <= recovered) {
        step(&mut sim, &mut History::default())?;
    }

    sim.apply(&Input::call(client, op.clone(), None), &mut history).ok()?;
    while !sim.world().node(client).as_client()?.is_idle() && step(&mut sim, &mut history)? {}
    let mut operations = history.operations().iter();
    let outcome = &operations
        .rfind(|operation| operation.client() == client)?
        .ended
        .as_ref()?
        .outcome;
    Some(matches!(outcome, Outcome::Ok(_)))
}

/// Returns the view service, if the store has one for all its keys.
pub(in crate::lesson) fn view_service(config: &ClusterConfig) -> Option<NodeId> {
    if config.sharding.is_some() {
        return None;
    }
    config.view_service(NodeId(0))
}

fn principle(obstacle: &Obstacle, config: &ClusterConfig, world: &World) -> Principle {
    match obstacle {
        _ if is_loss_of_only_proxy(obstacle, config, world) => Principle::OnlyProxy,
        Obstacle::Wait(shortfall) => Principle::Stated(shortfall.wait.reason),
        Obstacle::Unreachable { outdated_map: None, .. } => Principle::Stated(""),
        Obstacle::Unreachable { .. } => Principle::OldShardMap,
    }
}

/// Whether the store's only proxy is out of a client's reach, or is cut off from all other servers.
fn is_loss_of_only_proxy(obstacle: &Obstacle, config: &ClusterConfig, world: &World) -> bool {
    let Some(proxy) = config.only_proxy() else {
        return false;
    };
    if let Obstacle::Unreachable { from, to, why, .. } = *obstacle
        && (!config.is_server(from) || !config.is_server(to))
    {
        return why != Absence::Held && (from == proxy || to == proxy);
    }
    let mut others = config.server_ids().filter(|server| *server != proxy);
    others.all(|server| world.is_cut(proxy, server) || world.is_cut(server, proxy))
}
