//! Invariants of primary-backup and chain replication.
//!
//! - **equal replies**: all servers give the same reply to a request, also to a read.
//! - **one primary per view**: one server completes the operations of a view, and every later primary knows them.
//! - **complete backups**: every backup has applied all completed operations.
//! - **equal backups**: servers that have applied a view up to the same operation have equal states.
//! - **primary completeness**: a primary that takes over knows every request that an earlier view has answered.
//! - **operations in order**: a server applies the operations of a view in order and without gaps.
//! - **primary lease** (with leases): as long as a server has a lease, every new view includes it, and none is active
//!   without it, if clocks run alike.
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
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, check, violated, violated_at,
};

use super::{Form, Member, Options, PrimaryBackup, Reads, ViewService};
use crate::server::ReplicatedLog;
use crate::storage::{Machine, MachineSnapshot};
use crate::stores::shared_invariants::{Decided, LogProtocol, agreement};

/// The number of the view in which the store starts.
const FIRST_VIEW: u32 = 1;

/// A server after a step.
#[derive(Clone, Copy)]
struct ServerState {
    view: u32,
    /// The last operation that it has applied: the view and the number.
    applied: (u32, u64),
    is_in_place: bool,
    completes: bool,
}

impl ServerState {
    fn of(part: &PrimaryBackup) -> Self {
        Self {
            view: part.view().number,
            applied: (part.complete_in(), part.last_op()),
            is_in_place: part.is_in_place(),
            completes: part.completes(),
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct PrimaryBackupInvariants {
    /// The nodes of the group, and whether there are other groups.
    servers: Range<u32>,
    is_shard: bool,
    past: PreviousStates<ServerState>,
    /// Whether servers remember requests.
    dedupe: bool,
    /// Whether operations go along a chain.
    is_chain: bool,
    /// Whether one server can answer reads without the others, and whether reads use leases and all clocks have always
    /// run at nearly the same speed.
    reads_alone: bool,
    trusts_clocks: bool,
    /// The server that completed operations in each view.
    primaries: SortedMap<u32, NodeId>,
    /// The views whose primary was active, that is, had brought all backups up to date; and the view service, if there
    /// is one.
    in_place: SortedSet<u32>,
    service: Option<NodeId>,
    /// By view and operation: the state after that operation on the first server that had applied it.
    states: SortedMap<(u32, u64), (NodeId, Arc<MachineSnapshot>)>,
    /// The last answered request of each client, for each view that has completed one. A crash may erase writes that
    /// were not answered.
    complete: SortedMap<(u32, ClientId), u32>,
    /// All answers so far, and those of the present step.
    answers: SortedMap<RequestId, Arc<Response>>,
    new: Vec<(NodeId, Arc<Response>)>,
}

impl Invariant for PrimaryBackupInvariants {
    /// Checks that all answers to one request are equal. Skips reads that a server may answer without asking the
    /// others.
    fn on_reply(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> Checked {
        // A shard executes these requests anew each time.
        let is_repeatable = request.op.is_asked_in_parts() || matches!(request.op, KVSOperation::Transaction(_));
        if (!request.op.is_write() && self.reads_alone) || (self.is_shard && is_repeatable) {
            return Ok(());
        }
        self.new.push((server, response.clone()));
        let known = self.answers.entry(response.id).or_insert_with(|| response.clone());
        check(known.result == response.result || !self.dedupe, "equal replies", || {
            format!("{} was answered {} and then {}", response.id, known.result, response.result)
        })
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(log) = step.state.get::<ReplicatedLog<PrimaryBackup>>() else { return Ok(()) };
        let (machine, part) = (log.machine(), log.agreement());
        let now = ServerState::of(part);
        let before = self.past.replace(step, now);
        if let Some(was) = before.filter(|was| was.applied != now.applied) {
            check_order(was.applied, part)?;
        }
        self.check_state(step.node, machine, part)?;
        let in_this_view = before.filter(|was| was.view == now.view);
        if now.is_in_place && !in_this_view.is_some_and(|was| was.is_in_place) {
            self.in_place.insert(part.view().number);
            self.check_new_primary(machine, part)?;
            check_members(part, step.cluster, &self.servers)?;
        }
        if now.completes && in_this_view.is_some_and(|was| was.completes && part.last_op() > was.applied.1) {
            self.check_completed(step.node, part, step.cluster)?;
        }
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        self.check_answers(cluster)?;
        self.check_leases(cluster)?;
        self.check_tail(cluster)?;
        self.check_service(cluster)
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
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
            reads_alone: options.reads == Reads::Lease
                || options.form == Form::Chain && options.reads != Reads::InOrder,
            trusts_clocks: options.reads == Reads::Lease,
            // The first view has no earlier state to take over.
            in_place: [FIRST_VIEW].into(),
            service: config.view_service(NodeId(servers.start)),
            ..Self::default()
        }
    }

    /// Checks that the newest active primary knows every request that was answered in this step, unless its view
    /// is older than the one in which the operation was completed. The answering server may have waited for its disk
    /// and moved on to a view that isn't active yet.
    fn check_answers(&mut self, cluster: &dyn ClusterView) -> Checked {
        self.check_clocks(cluster);
        for (node, response) in core::mem::take(&mut self.new) {
            let completing_view = completed_in(cluster, node, response.id);
            let last = self.complete.entry((completing_view, response.id.client)).or_insert(0);
            *last = response.id.sequence.max(*last);
            let Some((newest, machine, part)) = newest_primary(cluster, &self.servers).filter(|_| self.dedupe) else {
                continue;
            };
            let view = part.view().number;
            let is_unknown = machine.served.last_sequence(response.id.client) < response.id.sequence;
            if newest != node && is_unknown && view >= completing_view {
                let what = format!("{} is answered, but the primary of view {view} doesn't know it", response.id);
                return violated_at("one primary per view", node, what);
            }
        }
        Ok(())
    }

    /// In a chain: checks that the tail has every operation that a server before it no longer waits for.
    fn check_tail(&self, cluster: &dyn ClusterView) -> Checked {
        // A server that has restarted may have the state of the view on its disk, but is not a member any more.
        let is_complete = |part: &PrimaryBackup| part.is_member() && part.complete_in() == part.view().number;
        for (node, _, part) in parts(cluster, &self.servers).filter(|(_, _, part)| self.is_chain && is_complete(part)) {
            let last = part.view().members().last();
            let tail = parts(cluster, &self.servers)
                .find(|(other, ..)| last.is_some_and(|last| last.node == *other && last.node != node));
            let Some((tail, _, has)) = tail.filter(|(.., tail)| is_complete(tail) && tail.view() == part.view()) else {
                continue;
            };
            if has.last_op() < part.finished() {
                let (finished, has) = (part.finished(), has.last_op());
                return violated_at(
                    "complete tail",
                    node,
                    format!("it treats operation {finished} as complete, but the tail {tail} has only {has}"),
                );
            }
        }
        Ok(())
    }

    /// Checks that the primary of an acknowledged view was active. The view service continues from such a view and
    /// assumes that its members have the state, so an acknowledgment from another server or an earlier incarnation must
    /// not count.
    fn check_service(&self, cluster: &dyn ClusterView) -> Checked {
        let Some(node) = self.service.filter(|node| cluster.is_up(*node)) else { return Ok(()) };
        let view = cluster
            .node(node)
            .get::<ViewService>()
            .filter(|service| service.acked())
            .map(|service| service.view().number);
        match view.filter(|view| !self.in_place.contains(view)) {
            None => Ok(()),
            Some(view) => violated_at(
                "acknowledged views",
                node,
                format!("it counts view {view} as acknowledged, but the primary was never active"),
            ),
        }
    }

    /// Stops checking leases once clocks run at different speeds, since leases rely on clocks.
    fn check_clocks(&mut self, cluster: &dyn ClusterView) {
        if self.trusts_clocks {
            self.trusts_clocks = cluster.has_bounded_drift();
        }
    }

    /// Checks that servers that have applied the same operation of the same view have equal states.
    fn check_state(&mut self, node: NodeId, machine: &Machine, part: &PrimaryBackup) -> Checked {
        if part.complete_in() == 0 {
            return Ok(());
        }
        let (view, opn) = (part.complete_in(), part.last_op());
        let machine = machine.snapshot();
        let (other, known) = self.states.entry((view, opn)).or_insert_with(|| (node, Arc::new(machine.clone())));
        check(**known == machine, "equal backups", || {
            format!("operation {view}.{opn} has led to a different state than at {other}")
        })
    }

    /// Checks that a primary that becomes active knows every request that its view or an earlier one has answered. If a
    /// late acknowledgment makes it active after a later view has begun, it can't complete anything any more.
    fn check_new_primary(&self, machine: &Machine, part: &PrimaryBackup) -> Checked {
        let view = part.view().number;
        for ((completing_view, client), sequence) in &self.complete {
            if self.dedupe && *completing_view <= view && machine.served.last_sequence(*client) < *sequence {
                let what = format!("it leads view {view} without request {sequence} of {}", client.node);
                return violated("primary completeness", what);
            }
        }
        Ok(())
    }

    /// Checks that as long as a server has a lease, no newer view is active, and the view service announces no view
    /// without the server.
    fn check_leases(&self, cluster: &dyn ClusterView) -> Checked {
        if !self.trusts_clocks {
            return Ok(());
        }
        let newest = self.in_place.last().copied().unwrap_or(FIRST_VIEW);
        let service =
            self.service.filter(|node| cluster.is_up(*node)).and_then(|node| cluster.node(node).get::<ViewService>());
        for (node, _, part) in
            parts(cluster, &self.servers).filter(|(node, _, part)| part.has_lease(cluster.stopwatch(*node)))
        {
            let view = part.view().number;
            if view < newest {
                return violated_at(
                    "primary lease",
                    node,
                    format!("it has a lease in view {view}, but view {newest} is active"),
                );
            }
            let is_me = |member: &Member| member.node == node && member.incarnation == cluster.incarnation(node);
            if let Some(next) =
                service.map(ViewService::view).filter(|next| !next.members().any(|member| is_me(&member)))
            {
                return violated_at(
                    "primary lease",
                    node,
                    format!("it has a lease, but view {} leaves it out", next.number),
                );
            }
        }
        Ok(())
    }

    /// Checks that only one server completes operations in a view, and that all its backups have applied them.
    fn check_completed(&mut self, node: NodeId, part: &PrimaryBackup, cluster: &dyn ClusterView) -> Checked {
        let view = part.view().number;
        let primary = *self.primaries.entry(view).or_insert(node);
        check(primary == node, "one primary per view", || {
            format!("it completes operations in view {view}, and so did {primary}")
        })?;
        for (other, _, backup) in parts(cluster, &self.servers).filter(|(_, _, part)| part.is_member()) {
            let is_of_view = backup.view().number == view && backup.complete_in() == view;
            if is_of_view && backup.last_op() < part.last_op() {
                let opn = part.last_op();
                return violated(
                    "complete backups",
                    format!("operation {view}.{opn} is complete, but {other} lacks it"),
                );
            }
        }
        Ok(())
    }

    /// Checks that all backups have the same operations as their primary.
    fn check_backups(&self, cluster: &dyn ClusterView) -> Checked {
        let Some((primary, _, leads)) = newest_primary(cluster, &self.servers) else { return Ok(()) };
        for (node, _, part) in parts(cluster, &self.servers).filter(|(_, _, part)| part.follows()) {
            if part.view().number == leads.view().number && part.last_op() != leads.last_op() {
                let (has, all) = (part.last_op(), leads.last_op());
                return violated_at(
                    "complete backups",
                    node,
                    format!("it has applied {has} operations, but its primary {primary} has applied {all}"),
                );
            }
        }
        Ok(())
    }
}

/// Checks that a server applies the operations of a view in order and without gaps, and never returns to the state of
/// an older view.
fn check_order((complete_in, last_op): (u32, u64), now: &PrimaryBackup) -> Checked {
    let (view, has) = (now.complete_in(), now.last_op());
    check(view >= complete_in, "operations in order", || {
        format!("its state went back from view {complete_in} to view {view}")
    })?;
    check(view > complete_in || has >= last_op, "operations in order", || {
        format!("its state went back from operation {view}.{last_op} to {view}.{has}")
    })?;
    let gap = now.recent().windows(2).find(|pair| pair[0].0 + 1 != pair[1].0);
    match gap {
        None => Ok(()),
        Some(pair) => violated(
            "operations in order",
            format!("it has applied operation {} after operation {}", pair[1].0, pair[0].0),
        ),
    }
}

/// Checks that the members of a view that becomes active have the state with which it starts.
fn check_members(primary: &PrimaryBackup, cluster: &dyn ClusterView, servers: &Range<u32>) -> Checked {
    let view = primary.view();
    let lacks_state = |part: &PrimaryBackup| part.follows() && part.view() == view && part.complete_in() < view.number;
    match parts(cluster, servers).find(|(_, _, part)| lacks_state(part)) {
        None => Ok(()),
        Some((node, ..)) => {
            violated("state transfer", format!("it leads view {}, whose state {node} lacks", view.number))
        }
    }
}

/// Returns those of the servers that are up.
fn parts<'a>(
    cluster: &'a dyn ClusterView,
    servers: &Range<u32>,
) -> impl Iterator<Item = (NodeId, &'a Machine, &'a PrimaryBackup)> + use<'a> {
    let up = servers.clone().map(NodeId).filter(|node| cluster.is_up(*node));
    up.filter_map(|node| {
        let log = cluster.node(node).get::<ReplicatedLog<PrimaryBackup>>()?;
        Some((node, log.machine(), log.agreement()))
    })
}

/// Returns the view in which a server has applied a request. If that was too long ago to be recorded, returns the
/// server's present view.
fn completed_in(cluster: &dyn ClusterView, node: NodeId, id: RequestId) -> u32 {
    let part = cluster.server(node).and_then(agreement::<PrimaryBackup>);
    part.map_or(0, |part| {
        let applied = part.recent().iter().rev().find(|(_, _, request)| request.id == id);
        applied.map_or(part.view().number, |(_, view, _)| *view)
    })
}

/// Returns the active primary with the newest view.
fn newest_primary<'a>(
    cluster: &'a dyn ClusterView,
    servers: &Range<u32>,
) -> Option<(NodeId, &'a Machine, &'a PrimaryBackup)> {
    parts(cluster, servers).filter(|(_, _, part)| part.is_in_place()).max_by_key(|(_, _, part)| part.view().number)
}

/// Whether a group of servers has stopped by design, because crashes have erased the state on all servers that may
/// lead.
///
/// This doesn't rely on what the view service or the servers claim: it looks for the state in the servers themselves.
/// Only a server that has crashed may lack it. A member that has been up since it was named must have it.
pub(super) fn is_stuck(config: &ClusterConfig, servers: &Range<u32>, cluster: &dyn ClusterView) -> bool {
    let part = |node: NodeId| parts(cluster, servers).find(|(other, ..)| *other == node).map(|(.., part)| part);
    if let Some(service) =
        config.view_service(NodeId(servers.start)).and_then(|node| cluster.node(node).get::<ViewService>())
    {
        let view = service.view();
        let (needed, candidates) = if service.acked() { (view.number, usize::MAX) } else { (view.from, 1) };
        // With a journal, a later incarnation may also have the state.
        return view.members().take(candidates).all(|member| {
            let has_crashed = cluster.incarnation(member.node) > member.incarnation;
            has_crashed && part(member.node).is_none_or(|part| part.complete_in() < needed)
        });
    }
    // If views are set from outside, servers go through them one by one. Here they are stuck at a view whose primary
    // has crashed since.
    let newest = parts(cluster, servers).map(|(_, _, part)| part.view().number).max().unwrap_or(0);
    let complete_in = parts(cluster, servers).map(|(_, _, part)| part.has_all_until()).max().unwrap_or(0);
    let next = parts(cluster, servers).find_map(|(_, _, part)| part.known(complete_in + 1).cloned());
    complete_in < newest
        && next.and_then(|view| view.primary).is_none_or(|primary| {
            let was_there = part(primary.node).is_some_and(|part| part.was_there_before(complete_in + 1));
            !was_there && cluster.incarnation(primary.node) > 0
        })
}

impl LogProtocol for Options {
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog> {
        Some(server.get::<ReplicatedLog<PrimaryBackup>>()?)
    }

    fn needs_no_majority(&self) -> bool {
        true
    }

    fn view(&self, server: &Server) -> u32 {
        agreement(server).map_or(0, PrimaryBackup::complete_in)
    }

    fn decided(&self, server: &Server) -> Option<Decided> {
        let part = agreement::<PrimaryBackup>(server).filter(|part| part.completes())?;
        Some(Decided { view: part.view().number, slots: part.last_op() })
    }
}
