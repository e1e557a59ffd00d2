//! Invariants of primary-backup replication: completed operations are on all servers that need them, and are never
//! lost.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_core::op::{ClientId, KVSOperation, RequestId};
use kvs_core::process::NodeId;
use kvs_core::request::{Request, Response};
use kvs_core::server::Server;
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::storage::MachineSnapshot;
use kvs_core::stores::primary_backup::{Form, Member, PrimaryBackup, Reads, ViewService};
use kvs_core::time::go_alike;
use kvs_core::zoo::Architecture;

use super::{Facts, Found, FoundAt, Invariant, PreviousStates, SteppedNode, check};
use crate::world::World;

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
    /// The last answered request of each client. A crash may erase writes that were not answered.
    complete: SortedMap<ClientId, u32>,
    /// All answers so far, and those of the present step.
    answers: SortedMap<RequestId, Arc<Response>>,
    new: Vec<(NodeId, Arc<Response>)>,
}

impl Invariant for PrimaryBackupInvariants {
    /// Checks that all answers to one request are equal (A5). Skips reads that a server may answer without asking the
    /// others.
    fn answered(&mut self, server: NodeId, request: &Request, response: &Arc<Response>) -> Found {
        // A shard executes these requests anew each time.
        let is_repeatable = request.op.is_asked_in_parts() || matches!(request.op, KVSOperation::Transaction(_));
        if (!request.op.is_write() && self.reads_alone) || (self.is_shard && is_repeatable) {
            return Ok(());
        }
        self.new.push((server, response.clone()));
        let known = self.answers.entry(response.id).or_insert_with(|| response.clone());
        check(known.result == response.result || !self.dedupe, "A5", || {
            format!("{} was answered {} and then {}", response.id, known.result, response.result)
        })
    }

    fn look(&mut self, change: &SteppedNode<'_>) -> Found {
        let Some(server) = change.server() else { return Ok(()) };
        let Some(part) = server.primary_backup() else { return Ok(()) };
        let now = ServerState::of(part);
        let before = self.past.replace(change, now);
        if let Some(was) = before.filter(|was| was.applied != now.applied) {
            check_order(was.applied, part)?;
        }
        self.check_state(change.node, server, part)?;
        let in_this_view = before.filter(|was| was.view == now.view);
        if now.is_in_place && !in_this_view.is_some_and(|was| was.is_in_place) {
            self.in_place.insert(part.view().number);
            self.check_new_primary(server, part)?;
            check_members(part, change.world, &self.servers)?;
        }
        if now.completes && in_this_view.is_some_and(|was| was.completes && part.last_op() > was.applied.1) {
            self.check_completed(change.node, part, change.world)?;
        }
        Ok(())
    }

    fn after_step(&mut self, world: &World, _facts: &Facts) -> FoundAt {
        self.check_answers(world)?;
        self.check_leases(world)?;
        self.check_tail(world)?;
        self.check_service(world)
    }

    fn when_quiet(&self, world: &World, _facts: &Facts) -> FoundAt {
        self.check_backups(world)
    }
}

impl PrimaryBackupInvariants {
    pub(super) fn new(architecture: &Architecture, servers: &Range<u32>) -> Option<Self> {
        architecture.primary_backup().map(|options| Self {
            servers: servers.clone(),
            is_shard: architecture.has_groups(),
            dedupe: architecture.server.dedupe,
            is_chain: options.form == Form::Chain,
            reads_alone: options.reads == Reads::Lease
                || options.form == Form::Chain && options.reads != Reads::InOrder,
            trusts_clocks: options.reads == Reads::Lease,
            // The first view has no earlier state to take over.
            in_place: [FIRST_VIEW].into(),
            service: architecture.view_service(NodeId(servers.start)),
            ..Self::default()
        })
    }

    /// Checks that the newest active primary knows every request that was answered in this step (A1), unless its view
    /// is older than the one in which the operation was completed. The answering server may have waited for its disk
    /// and moved on to a view that isn't active yet.
    fn check_answers(&mut self, world: &World) -> FoundAt {
        self.check_clocks(world);
        for (node, response) in core::mem::take(&mut self.new) {
            let last = self.complete.entry(response.id.client).or_insert(0);
            *last = response.id.sequence.max(*last);
            let Some((newest, server, part)) = newest_primary(world, &self.servers).filter(|_| self.dedupe) else {
                continue;
            };
            let view = part.view().number;
            let is_unknown = server.last_served(response.id.client) < response.id.sequence;
            if newest != node && is_unknown && view >= completed_in(world, node, response.id) {
                let what = format!("{} is answered, but the primary of view {view} doesn't know it", response.id);
                return Err(("A1", node, what));
            }
        }
        Ok(())
    }

    /// In a chain: checks that the tail has every operation that a server before it no longer waits for (A9).
    fn check_tail(&self, world: &World) -> FoundAt {
        // A server that has restarted may have the state of the view on its disk, but is not a member any more.
        let is_complete = |part: &PrimaryBackup| part.is_member() && part.complete_in() == part.view().number;
        for (node, _, part) in parts(world, &self.servers).filter(|(_, _, part)| self.is_chain && is_complete(part)) {
            let last = part.view().members().last();
            let tail = parts(world, &self.servers)
                .find(|(other, ..)| last.is_some_and(|last| last.node == *other && last.node != node));
            let Some((tail, _, has)) = tail.filter(|(.., tail)| is_complete(tail) && tail.view() == part.view()) else {
                continue;
            };
            if has.last_op() < part.finished() {
                let (finished, has) = (part.finished(), has.last_op());
                return Err((
                    "A9",
                    node,
                    format!("it treats operation {finished} as complete, but the tail {tail} has only {has}"),
                ));
            }
        }
        Ok(())
    }

    /// Checks that the primary of an acknowledged view was active (A8). The view service continues from such a view and
    /// assumes that its members have the state, so an acknowledgment from another server or an earlier incarnation must
    /// not count.
    fn check_service(&self, world: &World) -> FoundAt {
        let Some(node) = self.service.filter(|node| world.is_up(*node)) else { return Ok(()) };
        let view = world
            .node(node)
            .get::<ViewService>()
            .filter(|service| service.acked())
            .map(|service| service.view().number);
        match view.filter(|view| !self.in_place.contains(view)) {
            None => Ok(()),
            Some(view) => {
                Err(("A8", node, format!("it counts view {view} as acknowledged, but the primary was never active")))
            }
        }
    }

    /// Stops checking leases once clocks run at different speeds, since leases rely on clocks.
    fn check_clocks(&mut self, world: &World) {
        if self.trusts_clocks {
            self.trusts_clocks = go_alike(world.node_ids().map(|node| world.clock_speed(node)));
        }
    }

    /// Checks that servers that have applied the same operation of the same view have equal states (A3).
    fn check_state(&mut self, node: NodeId, server: &Server, part: &PrimaryBackup) -> Found {
        let Some(log) = server.as_replicated_log().filter(|_| part.complete_in() > 0) else { return Ok(()) };
        let (view, opn) = (part.complete_in(), part.last_op());
        let machine = log.machine().snapshot();
        let (other, known) = self.states.entry((view, opn)).or_insert_with(|| (node, Arc::new(machine.clone())));
        check(**known == machine, "A3", || {
            format!("operation {view}.{opn} has led to a different state than at {other}")
        })
    }

    /// Checks that a primary that becomes active knows every request that was ever answered (A4).
    fn check_new_primary(&self, server: &Server, part: &PrimaryBackup) -> Found {
        let missing = |(client, sequence): &(&ClientId, &u32)| server.last_served(**client) < **sequence;
        match self.complete.iter().find(missing).filter(|_| self.dedupe) {
            None => Ok(()),
            Some((client, sequence)) => {
                let view = part.view().number;
                Err(("A4", format!("it leads view {view} without request {sequence} of {}", client.node)))
            }
        }
    }

    /// Checks that as long as a server has a lease, no newer view is active, and the view service announces no view
    /// without the server (A7).
    fn check_leases(&self, world: &World) -> FoundAt {
        if !self.trusts_clocks {
            return Ok(());
        }
        let newest = self.in_place.last().copied().unwrap_or(FIRST_VIEW);
        let service =
            self.service.filter(|node| world.is_up(*node)).and_then(|node| world.node(node).get::<ViewService>());
        for (node, _, part) in
            parts(world, &self.servers).filter(|(node, _, part)| part.has_lease(world.stopwatch(*node)))
        {
            let view = part.view().number;
            if view < newest {
                return Err(("A7", node, format!("it has a lease in view {view}, but view {newest} is active")));
            }
            let is_me = |member: &Member| member.node == node && member.incarnation == world.incarnation(node);
            if let Some(next) =
                service.map(ViewService::view).filter(|next| !next.members().any(|member| is_me(&member)))
            {
                return Err(("A7", node, format!("it has a lease, but view {} leaves it out", next.number)));
            }
        }
        Ok(())
    }

    /// Checks that only one server completes operations in a view, and that all its backups have applied them (A1, A2).
    fn check_completed(&mut self, node: NodeId, part: &PrimaryBackup, world: &World) -> Found {
        let view = part.view().number;
        let primary = *self.primaries.entry(view).or_insert(node);
        check(primary == node, "A1", || format!("it completes operations in view {view}, and so did {primary}"))?;
        for (other, _, backup) in parts(world, &self.servers).filter(|(_, _, part)| part.is_member()) {
            let is_of_view = backup.view().number == view && backup.complete_in() == view;
            if is_of_view && backup.last_op() < part.last_op() {
                let opn = part.last_op();
                return Err(("A2", format!("operation {view}.{opn} is complete, but {other} lacks it")));
            }
        }
        Ok(())
    }

    /// Checks that all backups have the same operations as their primary (A2).
    fn check_backups(&self, world: &World) -> FoundAt {
        let Some((primary, _, leads)) = newest_primary(world, &self.servers) else { return Ok(()) };
        for (node, _, part) in parts(world, &self.servers).filter(|(_, _, part)| part.follows()) {
            if part.view().number == leads.view().number && part.last_op() != leads.last_op() {
                let (has, all) = (part.last_op(), leads.last_op());
                return Err((
                    "A2",
                    node,
                    format!("it has applied {has} operations, but its primary {primary} has applied {all}"),
                ));
            }
        }
        Ok(())
    }
}

/// Checks that a server applies the operations of a view in order and without gaps, and never returns to the state of
/// an older view (A6).
fn check_order((complete_in, last_op): (u32, u64), now: &PrimaryBackup) -> Found {
    let (view, has) = (now.complete_in(), now.last_op());
    check(view >= complete_in, "A6", || format!("its state went back from view {complete_in} to view {view}"))?;
    check(view > complete_in || has >= last_op, "A6", || {
        format!("its state went back from operation {view}.{last_op} to {view}.{has}")
    })?;
    let gap = now.recent().windows(2).find(|pair| pair[0].0 + 1 != pair[1].0);
    match gap {
        None => Ok(()),
        Some(pair) => Err(("A6", format!("it has applied operation {} after operation {}", pair[1].0, pair[0].0))),
    }
}

/// Checks that the members of a view that becomes active have the state with which it starts (A10).
fn check_members(primary: &PrimaryBackup, world: &World, servers: &Range<u32>) -> Found {
    let view = primary.view();
    let lacks_state = |part: &PrimaryBackup| part.follows() && part.view() == view && part.complete_in() < view.number;
    match parts(world, servers).find(|(_, _, part)| lacks_state(part)) {
        None => Ok(()),
        Some((node, ..)) => Err(("A10", format!("it leads view {}, whose state {node} lacks", view.number))),
    }
}

/// Returns those of the servers that are up.
fn parts<'a>(
    world: &'a World,
    servers: &Range<u32>,
) -> impl Iterator<Item = (NodeId, &'a Server, &'a PrimaryBackup)> + use<'a> {
    let up = servers.clone().map(NodeId).filter(|node| world.is_up(*node));
    up.filter_map(|node| {
        let server = world.node(node).as_server()?;
        Some((node, server, server.primary_backup()?))
    })
}

/// Returns the view in which a server has applied a request. If that was too long ago to be recorded, returns the
/// server's present view.
fn completed_in(world: &World, node: NodeId, id: RequestId) -> u32 {
    let part = world.node(node).as_server().and_then(|server| server.primary_backup());
    part.map_or(0, |part| {
        let applied = part.recent().iter().rev().find(|(_, _, request)| request.id == id);
        applied.map_or(part.view().number, |(_, view, _)| *view)
    })
}

/// Returns the active primary with the newest view.
fn newest_primary<'a>(world: &'a World, servers: &Range<u32>) -> Option<(NodeId, &'a Server, &'a PrimaryBackup)> {
    parts(world, servers).filter(|(_, _, part)| part.is_in_place()).max_by_key(|(_, _, part)| part.view().number)
}

/// Whether a group of servers has stopped by design, because crashes have erased the state on all servers that may
/// lead.
///
/// This doesn't rely on what the view service or the servers claim: it looks for the state in the servers themselves.
/// Only a server that has crashed may lack it. A member that has been up since it was named must have it.
pub(super) fn is_stuck(architecture: &Architecture, world: &World, servers: &Range<u32>) -> bool {
    if architecture.primary_backup().is_none() {
        return false;
    }
    let part = |node: NodeId| parts(world, servers).find(|(other, ..)| *other == node).map(|(.., part)| part);
    if let Some(service) =
        architecture.view_service(NodeId(servers.start)).and_then(|node| world.node(node).get::<ViewService>())
    {
        let view = service.view();
        let (needed, candidates) = if service.acked() { (view.number, usize::MAX) } else { (view.from, 1) };
        // With a journal, a later incarnation may also have the state.
        return view.members().take(candidates).all(|member| {
            let has_crashed = world.incarnation(member.node) > member.incarnation;
            has_crashed && part(member.node).is_none_or(|part| part.complete_in() < needed)
        });
    }
    // If views are set from outside, servers go through them one by one. Here they are stuck at a view whose primary
    // has crashed since.
    let newest = parts(world, servers).map(|(_, _, part)| part.view().number).max().unwrap_or(0);
    let complete_in = parts(world, servers).map(|(_, _, part)| part.has_all_until()).max().unwrap_or(0);
    let next = parts(world, servers).find_map(|(_, _, part)| part.known(complete_in + 1).cloned());
    complete_in < newest
        && next.and_then(|view| view.primary).is_none_or(|primary| {
            let was_there = part(primary.node).is_some_and(|part| part.was_there_before(complete_in + 1));
            !was_there && world.incarnation(primary.node) > 0
        })
}
