//! Invariants of Viewstamped Replication: a view has one log, committed requests stay, and a replica never returns to
//! an older view.

use core::ops::Range;

use kvs_core::consensus::LogCommand;
use kvs_core::op::RequestId;
use kvs_core::process::NodeId;
use kvs_core::quorum::majority;
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::stores::vr::{Message as VrMessage, Vr};
use kvs_core::zoo::Architecture;

use super::reference::Reference;
use super::{Facts, Found, Invariant, PreviousStates, SteppedNode, check};
use crate::world::{World, WorldEvent};

/// A replica after a step.
#[derive(Clone, Copy)]
struct VrState {
    /// The view, if the replica takes part in it.
    normal_in: Option<u32>,
    length: usize,
    /// The number of requests that it has executed, unless it recovers.
    applied: u64,
}

impl VrState {
    fn of(vr: &Vr) -> Self {
        Self {
            normal_in: vr.is_normal().then(|| vr.view()),
            length: vr.log().len(),
            applied: if vr.is_recovering() { 0 } else { vr.applied() },
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct VrInvariants {
    past: PreviousStates<VrState>,
    /// By view and op-number: the request in the log of the first replica that had one there.
    logs: SortedMap<(u32, u64), (NodeId, RequestId)>,
    /// By op-number: the request that some replica has executed, and the earliest view in which one did.
    committed: SortedMap<u64, (NodeId, RequestId, u32)>,
    /// The highest view that a replica has announced to others.
    told: SortedMap<NodeId, u32>,
    /// By replica and view: the others that have asked it for that view, and those that have sent it their logs.
    wanted_by: SortedMap<(NodeId, u32), SortedSet<NodeId>>,
    offered_by: SortedMap<(NodeId, u32), SortedSet<NodeId>>,
    /// By backup and view: how much of the primary's log it has acknowledged.
    acknowledged: SortedMap<(NodeId, u32), u64>,
    /// By replica and nonce: the others that have answered its request for their state.
    answered_by: SortedMap<(NodeId, u32), SortedSet<NodeId>>,
    /// The replicas that recovered their state after their last step.
    recovering: PreviousStates<bool>,
    /// `f`: how many other replicas each decision needs.
    others: usize,
    /// The state after executing these requests.
    reference: Reference,
    /// The replicas, as numbers of nodes.
    servers: Range<u32>,
}

impl Invariant for VrInvariants {
    fn saw(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Found {
        match event {
            WorldEvent::Delivered { from, to, message, .. }
                if let Some(VrMessage::StartViewChange { view }) = message.get() =>
            {
                self.wanted_by.entry((*to, *view)).or_default().insert(*from);
            }
            WorldEvent::Delivered { from, to, message, .. }
                if let Some(VrMessage::DoViewChange { view, .. }) = message.get() =>
            {
                self.offered_by.entry((*to, *view)).or_default().insert(*from);
            }
            WorldEvent::Delivered { from, to, message, .. }
                if let Some(VrMessage::RecoveryResponse { nonce, .. }) = message.get() =>
            {
                self.answered_by.entry((*to, *nonce)).or_default().insert(*from);
            }
            WorldEvent::Sent { from, message, .. } if let Some(message) = message.get::<VrMessage>() => {
                if let Some(view) = message.promised_view() {
                    let told = self.told.entry(*from).or_default();
                    *told = view.max(*told);
                }
                match message {
                    VrMessage::DoViewChange { view, .. } => return self.check_offer(*from, *view),
                    VrMessage::PrepareOk { view, op } => {
                        let known = self.acknowledged.entry((*from, *view)).or_default();
                        *known = (*known).max(*op);
                    }
                    _ => {}
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn look(&mut self, change: &SteppedNode<'_>) -> Found {
        let Some(server) = change.server() else { return Ok(()) };
        let Some(vr) = server.vr() else { return Ok(()) };
        let before = self.past.replace(change, VrState::of(vr));
        if self.recovering.replace(change, vr.is_recovering()) == Some(true) && !vr.is_recovering() {
            self.check_recovery(change.node, change.world.incarnation(change.node))?;
        }
        self.check_replica(change.node, before, vr, change.world)?;
        self.reference.look(server)
    }
}

impl VrInvariants {
    pub(super) fn new(architecture: &Architecture, servers: &Range<u32>) -> Option<Self> {
        architecture.vr().map(|_| Self {
            servers: servers.clone(),
            others: majority(servers.end - servers.start) as usize - 1,
            reference: Reference::new(architecture.first_group(NodeId(servers.start))),
            ..Self::default()
        })
    }

    fn check_replica(&mut self, node: NodeId, before: Option<VrState>, now: &Vr, world: &World) -> Found {
        if !now.is_normal() {
            return Ok(());
        }
        check_backups(world, now.view(), &self.servers)?;
        let view = now.view();
        let told = self.told.get(&node).copied().unwrap_or(0);
        check(view >= told, "VR3", || format!("it takes part in view {view}, but has already announced view {told}"))?;
        let was_here = before.filter(|before| before.normal_in == Some(view));
        let known = was_here.map_or(0, |before| before.length);
        let new = (1..).zip(now.log()).skip(known);
        for (op, request) in new {
            let (first, id) = *self.logs.entry((view, op)).or_insert((node, request.id));
            check(id == request.id, "VR1", || {
                format!("slot {op} of view {view} contains {} here, but {id} at {first}", request.id)
            })?;
        }
        let done = before.map_or(0, |before| before.applied);
        let until = usize::try_from(now.applied()).unwrap_or(usize::MAX);
        for (op, request) in (1_u64..).zip(now.log()).take(until).filter(|(op, _)| *op > done) {
            let (first, id, since) = self.committed.entry(op).or_insert((node, request.id, view));
            *since = view.min(*since);
            check(*id == request.id, "VR2", || {
                format!("slot {op} was executed as {} here, but as {id} at {first}", request.id)
            })?;
            if op == self.reference.executed() + 1 {
                self.reference.execute(&LogCommand::Op(request.clone()));
            }
        }
        if now.leads() && was_here.is_none() {
            self.check_primary(now)?;
            self.check_offers(node, view, before.is_none())?;
        } else if now.leads() && now.applied() > done {
            self.check_acknowledged(node, view, now.applied())?;
        }
        Ok(())
    }

    /// Checks that a majority has answered a replica since its last crash before it takes part again (VR7).
    fn check_recovery(&self, node: NodeId, nonce: u32) -> Found {
        let answered = self.answered_by.get(&(node, nonce)).map_or(0, SortedSet::len);
        check(answered > self.others, "VR7", || format!("it has recovered with the answers of only {answered} others"))
    }

    /// Checks that a replica sends its log to the next primary only after `f` others have asked for the view (VR5).
    fn check_offer(&self, node: NodeId, view: u32) -> Found {
        let wanted = self.wanted_by.get(&(node, view)).map_or(0, SortedSet::len);
        check(wanted >= self.others, "VR5", || {
            format!("it leaves its view for view {view}, but only {wanted} others have asked for that")
        })
    }

    /// Checks that a view starts with the logs of `f` other replicas (VR5). All replicas start in the first view.
    fn check_offers(&self, node: NodeId, view: u32, has_started: bool) -> Found {
        let offered = self.offered_by.get(&(node, view)).map_or(0, SortedSet::len);
        check(offered >= self.others || has_started, "VR5", || {
            format!("it leads view {view} with the logs of only {offered} others")
        })
    }

    /// Checks that `f` backups have acknowledged what a primary executes in its view (VR6).
    fn check_acknowledged(&self, primary: NodeId, view: u32, op: u64) -> Found {
        let of_view = self.acknowledged.iter().filter(|((node, of), _)| *node != primary && *of == view);
        let holders = of_view.filter(|(_, known)| **known >= op).count();
        check(holders >= self.others, "VR6", || {
            format!("it executes slot {op}, which only {holders} backups have acknowledged in view {view}")
        })
    }

    /// Checks that a new primary has all requests that were committed in earlier views (VR2). A replica that was away
    /// may begin to lead a view that the others have already left.
    fn check_primary(&self, now: &Vr) -> Found {
        let at = |op: u64| usize::try_from(op).ok()?.checked_sub(1).and_then(|index| now.log().get(index));
        let mut earlier = self.committed.iter().filter(|(_, (.., since))| *since < now.view());
        match earlier.find(|(op, (_, id, _))| at(**op).is_none_or(|request| request.id != *id)) {
            None => Ok(()),
            Some((op, (first, id, _))) => {
                let view = now.view();
                Err(("VR2", format!("it leads view {view} without slot {op}, {id}, which {first} has executed")))
            }
        }
    }
}

/// Checks that each backup in the view has all log entries that the primary counts as acknowledged by it.
fn check_backups(world: &World, view: u32, servers: &Range<u32>) -> Found {
    let replica = |node: NodeId| world.node(node).as_server().filter(|_| world.is_up(node))?.vr();
    let primaries = servers.clone().map(NodeId).filter_map(replica).filter(|vr| vr.leads() && vr.view() == view);
    for (node, op) in primaries.flat_map(Vr::acknowledged) {
        let has = replica(node).filter(|vr| vr.is_normal() && vr.view() == view).map(|vr| vr.log().len() as u64);
        if let Some(has) = has.filter(|has| *has < op) {
            let what =
                format!("in view {view}, slot {op} counts as acknowledged by {node}, which has only {has} slots");
            return Err(("VR4", what));
        }
    }
    Ok(())
}

/// Whether so many replicas have lost their state that no majority is left that has it. The store then stops by design.
pub(super) fn is_stuck(world: &World, servers: &Range<u32>) -> bool {
    let replicas = || servers.clone().map(NodeId).filter_map(|node| Some((node, world.node(node).as_server()?.vr()?)));
    let with_memory = replicas().filter(|(node, vr)| world.is_up(*node) && !vr.is_recovering()).count();
    let all = replicas().count();
    all > 0 && 2 * with_memory <= all
}
