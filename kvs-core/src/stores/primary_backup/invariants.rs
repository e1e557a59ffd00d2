//! Invariants of primary-backup and chain replication.
//!
//! A view is *active*, or *in place*, once its primary has transferred the state to all backups. An operation is
//! *complete* once the last server has applied it: the primary, or the tail of a chain.
//!
//! - **equal replies**: all servers give the same reply to a request, even to a read.
//! - **one primary per view**: one server completes the operations of a view, and every later primary knows them.
//! - **complete backups**: every backup has applied all completed operations.
//! - **equal backups**: servers that have applied a view up to the same operation have equal states.
//! - **primary completeness**: a primary that takes over knows every request that an earlier view has answered.
//! - **operations in order**: a server applies the operations of a view in order and without gaps.
//! - **state transfer**: a view becomes active only when all its members have the state with which it starts.
//! - **complete tail** (in a chain): the tail has every operation that another server treats as complete.
//! - **acknowledged views**: the view service counts a view as acknowledged only if its primary was active.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::{ClientId, KVSOperation, Request, RequestId, Response};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, check, violated, violated_at,
};

use super::{Form, Member, Options, PrimaryBackup, PrimaryView, Reads, ViewService};
use crate::server::ReplicatedLog;
use crate::storage::{Machine, MachineSnapshot};
use crate::stores::shared_invariants::{DecidedPosition, LogProtocol, agreement};

/// The number of the view in which the store starts.
const FIRST_VIEW: u32 = 1;

/// The part of a replica's state that is compared from one step to the next.
#[derive(Clone, Copy)]
struct ObservedReplica {
    view: u32,
    state_view: u32,
    last_op: u64,
    is_active_primary: bool,
    applies_last: bool,
}

impl ObservedReplica {
    fn new(replica: &PrimaryBackup) -> Self {
        Self {
            view: replica.view.number,
            state_view: replica.state_view,
            last_op: replica.last_op,
            is_active_primary: replica.is_active_primary(),
            applies_last: replica.applies_last(),
        }
    }
}

/// The invariant checker for one primary-backup group, with the history that it collects during a run.
#[derive(Clone, Default)]
pub(super) struct PrimaryBackupInvariants {
    /// The node IDs of the group.
    servers: Range<u32>,
    /// Whether the group is one shard of a larger store.
    is_shard: bool,
    previous: PreviousStates<ObservedReplica>,
    /// Whether servers recognize retries by their client table.
    dedupe: bool,
    /// Whether operations go along a chain.
    is_chain: bool,
    /// Whether a server can answer reads without asking the others.
    has_local_reads: bool,
    /// The server that completed operations in each view.
    primaries: SortedMap<u32, NodeId>,
    /// The views that have been active.
    active_views: SortedSet<u32>,
    /// The view service, if there is one.
    service: Option<NodeId>,
    /// The state after each operation, keyed by view and operation number. It comes from the first server that applied
    /// the operation, and the other servers are compared with it.
    states: SortedMap<(u32, u64), (NodeId, Arc<MachineSnapshot>)>,
    /// The sequence number of each client's last answered request, by the view that completed it.
    last_answered: SortedMap<(u32, ClientId), u32>,
    /// The first reply to each request.
    answers: SortedMap<RequestId, Arc<Response>>,
    /// The replies of the current step, each with its server.
    new_answers: Vec<(NodeId, Arc<Response>)>,
}

impl Invariant for PrimaryBackupInvariants {
    /// Checks that all answers to one request are equal. Skips reads that a server may answer without asking the
    /// others.
    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> InvariantResult {
        // A shard executes these requests again on each retry, so their replies may differ.
        let is_repeatable = request.op.is_splittable() || matches!(request.op, KVSOperation::Transaction(_));
        if (!request.op.is_write() && self.has_local_reads) || (self.is_shard && is_repeatable) {
            return Ok(());
        }
        self.new_answers.push((server, response.clone()));
        let known = self.answers.entry(response.id).or_insert_with(|| response.clone());
        check(known.result == response.result || !self.dedupe, "equal replies", || {
            format!(
                "{} was answered {} and then {}",
                response.id, known.result, response.result
            )
        })
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(log) = step.state.get::<ReplicatedLog<PrimaryBackup>>() else {
            return Ok(());
        };
        let machine = log.machine();
        let replica = log.agreement();
        let now = ObservedReplica::new(replica);
        let before = self.previous.replace(step, now);

        if let Some(before) = before
            && (before.state_view != now.state_view || before.last_op != now.last_op)
        {
            check_order(before, replica)?;
        }
        self.check_state(step.node, machine, replica)?;

        let in_this_view = before.filter(|before| before.view == now.view);
        if now.is_active_primary && !in_this_view.is_some_and(|before| before.is_active_primary) {
            self.active_views.insert(replica.view.number);
            self.check_new_primary(machine, replica)?;
            check_members(replica, step.cluster, &self.servers)?;
        }
        if now.applies_last
            && in_this_view.is_some_and(|before| before.applies_last && replica.last_op > before.last_op)
        {
            self.check_completed(step.node, replica, step.cluster)?;
        }
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        self.check_answers(cluster)?;
        self.check_tail(cluster)?;
        self.check_service(cluster)
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        self.check_backups(cluster)
    }
}

impl PrimaryBackupInvariants {
    pub(super) fn new(options: &Options, config: &ClusterConfig, servers: &Range<u32>) -> Self {
        Self {
            servers: servers.clone(),
            is_shard: config.has_groups(),
            dedupe: config.server.dedupe,
            is_chain: options.form == Form::Chain,
            has_local_reads: options.form == Form::Chain && options.reads == Reads::Local,
            // The first view is active from the start, because it needs no state transfer.
            active_views: [FIRST_VIEW].into(),
            service: config.view_service(NodeId(servers.start)),
            ..Self::default()
        }
    }

    /// Checks that the newest active primary knows every request that was answered in this step.
    ///
    /// The check is skipped if that primary's view is older than the view that completed the request. This can happen
    /// because replies wait for the disk. By the time a reply is sent, its sender may have entered a view that isn't
    /// active yet. The newest active primary may then be one that was already replaced.
    fn check_answers(&mut self, cluster: &dyn ClusterView) -> InvariantResult {
        for (node, response) in core::mem::take(&mut self.new_answers) {
            let completing_view = completed_in(cluster, node, response.id);
            let last = self
                .last_answered
                .entry((completing_view, response.id.client))
                .or_insert(0);
            *last = response.id.sequence.max(*last);

            if !self.dedupe {
                continue;
            }
            let Some(primary) = newest_primary(cluster, &self.servers) else {
                continue;
            };
            let view = primary.replica.view.number;
            let is_unknown = primary.machine.served.last_sequence(response.id.client) < response.id.sequence;
            if primary.node != node && is_unknown && view >= completing_view {
                let what = format!(
                    "{} is answered, but the primary of view {view} doesn't know it",
                    response.id
                );
                return violated_at("one primary per view", node, what);
            }
        }
        Ok(())
    }

    /// In a chain, checks that the tail has every operation that any other server treats as complete.
    fn check_tail(&self, cluster: &dyn ClusterView) -> InvariantResult {
        if !self.is_chain {
            return Ok(());
        }

        // A server that has restarted may have the state of the view on its disk, but is not a member any more.
        let has_view_state = |replica: &PrimaryBackup| replica.is_member() && replica.state_view == replica.view.number;
        for LiveReplica { node, replica, .. } in live_replicas(cluster, &self.servers) {
            let Some(Member { node: tail, .. }) = replica.view.members().last() else {
                continue;
            };
            if tail == node || !has_view_state(replica) {
                continue;
            }
            let Some(tail_state) = find_replica(cluster, &self.servers, tail) else {
                continue;
            };

            let finished = replica.last_op_at_tail();
            let applied = tail_state.last_op;
            if has_view_state(tail_state) && tail_state.view == replica.view && applied < finished {
                let what =
                    format!("it treats operation {finished} as complete, but the tail {tail} has only {applied}");
                return violated_at("complete tail", node, what);
            }
        }
        Ok(())
    }

    /// Checks that the view service counts a view as acknowledged only if the view's primary has been active. The
    /// service assumes that all members of such a view have the state, so it must ignore acknowledgments from other
    /// servers or from earlier incarnations.
    fn check_service(&self, cluster: &dyn ClusterView) -> InvariantResult {
        let Some(node) = self.service.filter(|node| cluster.is_up(*node)) else {
            return Ok(());
        };
        let Some(service) = cluster.node(node).get::<ViewService>() else {
            return Ok(());
        };
        let view = service.view().number;
        if service.acked() && !self.active_views.contains(&view) {
            let what = format!("it counts view {view} as acknowledged, but the primary was never active");
            return violated_at("acknowledged views", node, what);
        }
        Ok(())
    }

    /// Checks that servers that have applied the same operation of the same view have equal states.
    fn check_state(&mut self, node: NodeId, machine: &Machine, replica: &PrimaryBackup) -> InvariantResult {
        if replica.state_view == 0 {
            return Ok(());
        }
        let view = replica.state_view;
        let opn = replica.last_op;
        let machine = machine.snapshot();
        let (other, known) = self
            .states
            .entry((view, opn))
            .or_insert_with(|| (node, Arc::new(machine.clone())));
        check(**known == machine, "equal backups", || {
            format!("its data after entry {opn} of view {view} differs from that of {other}")
        })
    }

    /// Checks that a primary that becomes active knows every request that its view or an earlier one has answered.
    ///
    /// Requests that later views have answered are exempt. A delayed acknowledgment can activate a primary that has
    /// already been replaced, but that is harmless, because such a primary can't complete any operation.
    fn check_new_primary(&self, machine: &Machine, replica: &PrimaryBackup) -> InvariantResult {
        let view = replica.view.number;
        for ((completing_view, client), sequence) in &self.last_answered {
            if self.dedupe && *completing_view <= view && machine.served.last_sequence(*client) < *sequence {
                let what = format!("it leads view {view} without request {sequence} of {}", client.node);
                return violated("primary completeness", what);
            }
        }
        Ok(())
    }

    /// Checks that only one server completes operations in a view, and that all its backups have applied them.
    fn check_completed(&mut self, node: NodeId, replica: &PrimaryBackup, cluster: &dyn ClusterView) -> InvariantResult {
        let view = replica.view.number;
        let primary = *self.primaries.entry(view).or_insert(node);
        check(primary == node, "one primary per view", || {
            format!("it completes operations in view {view}, and so did {primary}")
        })?;

        for LiveReplica {
            node: other,
            replica: backup,
            ..
        } in live_replicas(cluster, &self.servers)
        {
            let is_of_view = backup.is_member() && backup.view.number == view && backup.state_view == view;
            if is_of_view && backup.last_op < replica.last_op {
                let opn = replica.last_op;
                return violated(
                    "complete backups",
                    format!("operation {view}.{opn} is complete, but {other} lacks it"),
                );
            }
        }
        Ok(())
    }

    /// Checks that all backups have the same operations as their primary.
    fn check_backups(&self, cluster: &dyn ClusterView) -> InvariantResult {
        let Some(primary) = newest_primary(cluster, &self.servers) else {
            return Ok(());
        };
        let expected = primary.replica.last_op;
        for LiveReplica { node, replica, .. } in live_replicas(cluster, &self.servers) {
            let applied = replica.last_op;
            if replica.follows() && replica.view.number == primary.replica.view.number && applied != expected {
                let what = format!(
                    "it has applied {applied} operations, but its primary {} has applied {expected}",
                    primary.node
                );
                return violated_at("complete backups", node, what);
            }
        }
        Ok(())
    }
}

/// Checks that a server applies the operations of a view in order and without gaps, and never returns to the state of
/// an older view.
fn check_order(before: ObservedReplica, now: &PrimaryBackup) -> InvariantResult {
    let ObservedReplica {
        state_view, last_op, ..
    } = before;
    let view = now.state_view;
    let opn = now.last_op;
    check(view >= state_view, "operations in order", || {
        format!("its state went back from view {state_view} to view {view}")
    })?;
    check(view > state_view || opn >= last_op, "operations in order", || {
        format!("its state went back from operation {view}.{last_op} to {view}.{opn}")
    })?;

    for (earlier, later) in now.recent.iter().zip(now.recent.iter().skip(1)) {
        check(earlier.opn + 1 == later.opn, "operations in order", || {
            format!("it has applied operation {} after operation {}", later.opn, earlier.opn)
        })?;
    }
    Ok(())
}

/// Checks that the members of a view that becomes active have the state with which it starts.
fn check_members(primary: &PrimaryBackup, cluster: &dyn ClusterView, servers: &Range<u32>) -> InvariantResult {
    let view = &primary.view;
    for LiveReplica { node, replica, .. } in live_replicas(cluster, servers) {
        if replica.follows() && replica.view == *view && replica.state_view < view.number {
            return violated(
                "state transfer",
                format!("it leads view {}, whose state {node} lacks", view.number),
            );
        }
    }
    Ok(())
}

/// A replica that is up.
struct LiveReplica<'a> {
    node: NodeId,
    machine: &'a Machine,
    replica: &'a PrimaryBackup,
}

fn live_replicas<'a>(
    cluster: &'a dyn ClusterView,
    servers: &Range<u32>,
) -> impl Iterator<Item = LiveReplica<'a>> + use<'a> {
    let up = servers.clone().map(NodeId).filter(|node| cluster.is_up(*node));
    up.filter_map(|node| {
        let log = cluster.node(node).get::<ReplicatedLog<PrimaryBackup>>()?;
        Some(LiveReplica {
            node,
            machine: log.machine(),
            replica: log.agreement(),
        })
    })
}

/// Returns the state of `node`, if it is one of `servers` and is up.
fn find_replica<'a>(cluster: &'a dyn ClusterView, servers: &Range<u32>, node: NodeId) -> Option<&'a PrimaryBackup> {
    live_replicas(cluster, servers)
        .find(|live| live.node == node)
        .map(|live| live.replica)
}

/// Returns the view in which a server has applied a request. If that was too long ago to be recorded, returns the
/// server's current view.
fn completed_in(cluster: &dyn ClusterView, node: NodeId, id: RequestId) -> u32 {
    let Some(replica) = cluster.server(node).and_then(agreement::<PrimaryBackup>) else {
        return 0;
    };
    let applied = replica.recent.iter().rev().find(|applied| applied.request.id == id);
    applied.map_or(replica.view.number, |applied| applied.view)
}

/// Returns the active primary with the newest view.
fn newest_primary<'a>(cluster: &'a dyn ClusterView, servers: &Range<u32>) -> Option<LiveReplica<'a>> {
    live_replicas(cluster, servers)
        .filter(|live| live.replica.is_active_primary())
        .max_by_key(|live| live.replica.view.number)
}

/// Whether a group of servers has stopped by design, because crashes have erased the state on all servers that may
/// lead.
///
/// This inspects the servers directly, instead of trusting what they or the view service report. Only a crash excuses a
/// missing state: a member that has been up since it joined the view is expected to have the state.
pub(super) fn is_stuck(config: &ClusterConfig, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
    let service = config
        .view_service(NodeId(servers.start))
        .and_then(|node| cluster.node(node).get::<ViewService>());
    match service {
        Some(service) => is_stuck_with_service(service, servers, cluster),
        None => is_stuck_with_external_views(servers, cluster),
    }
}

fn is_stuck_with_service(service: &ViewService, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
    // A crash alone doesn't mean that the state is lost, because a server with a journal recovers it.
    let has_lost_state = |member: Member, view: u32| {
        let has_crashed = cluster.incarnation(member.node) > member.incarnation;
        has_crashed && find_replica(cluster, servers, member.node).is_none_or(|replica| replica.state_view < view)
    };

    let view = service.view();
    if service.acked() {
        view.members().all(|member| has_lost_state(member, view.number))
    } else {
        // Until a view is acknowledged, only its primary may lead the next view.
        view.members()
            .next()
            .is_none_or(|primary| has_lost_state(primary, view.from))
    }
}

/// Whether servers that get their views from an administrator are stuck. Such servers go through the views one by one.
/// They are stuck if the next view to start has a primary that crashed after that view was announced.
fn is_stuck_with_external_views(servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
    let replicas = || live_replicas(cluster, servers).map(|live| live.replica);
    let newest = replicas().map(|replica| replica.view.number).max().unwrap_or(0);
    let up_to_date_view = replicas().map(PrimaryBackup::up_to_date_view).max().unwrap_or(0);
    if up_to_date_view >= newest {
        return false;
    }

    let next = up_to_date_view + 1;
    let next_view = replicas().find_map(|replica| replica.known_view(next));
    let Some(primary) = next_view.and_then(|view| view.primary) else {
        return true;
    };
    let has_stayed_up = find_replica(cluster, servers, primary.node).is_some_and(|replica| replica.was_up_before(next));
    !has_stayed_up && cluster.incarnation(primary.node) > 0
}

impl LogProtocol for Options {
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog> {
        Some(server.get::<ReplicatedLog<PrimaryBackup>>()?)
    }

    fn needs_no_majority(&self) -> bool {
        true
    }

    fn view(&self, server: &Server) -> u32 {
        agreement(server).map_or(0, |replica: &PrimaryBackup| replica.state_view)
    }

    fn decided(&self, server: &Server) -> Option<DecidedPosition> {
        let replica = agreement::<PrimaryBackup>(server).filter(|replica| replica.applies_last())?;
        Some(DecidedPosition {
            view: replica.view.number,
            slots: replica.last_op,
        })
    }
}

impl PrimaryBackup {
    /// Returns the view that an administrator has announced under this number, if the server knows it.
    fn known_view(&self, number: u32) -> Option<&PrimaryView> {
        self.external_views
            .known
            .iter()
            .find(|view| view.number == number)
            .map(|view| &**view)
    }
}
