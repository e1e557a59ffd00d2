//! The replica of Multi-Paxos, which holds the data.
//!
//! The leader tells it which command was chosen for each slot of the log. These messages can be lost or reordered, so
//! the replica buffers early slots, and asks the leader or another replica for missing ones. It writes only snapshots
//! to disk: after a crash, it learns the later slots again.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::Disk;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::{Request, Sender};
use kvs_process::process::{Event, Mark, NodeId, Protocol, StoreContext};
use kvs_process::replication::{LogCommand, READ_LOCALLY, ReadMode};
use kvs_process::status::{EntryState, LogEntry, ServerRole, ServerStatus};
use serde::{Deserialize, Serialize};

use super::message::SLOTS_AT_ONCE;
use super::options::LOST_ORDER;
use super::{Ballot, GapBuffer, Message, PaxosConfig, PaxosGroup, PaxosNodes, Rule, SlotOrderEnforcer, Timer};
use crate::consensus::{Agreement, AgreementProgress, ReplicaContext, ReplyRoute};
use crate::storage::MachineSnapshot;

/// A replica lacks chosen slots and asks for them.
pub const BEHIND: Mark = Mark("slots are missing: asks for them");
/// A replica has installed another replica's snapshot.
pub const CAUGHT_UP: Mark = Mark("installs another replica's snapshot");
/// A replica has written a snapshot to disk.
pub const CHECKPOINT: Mark = Mark("writes a snapshot to disk");
/// A replica's disk is damaged.
pub const LOST_SNAPSHOT: Mark = Mark("its snapshot is damaged: asks another replica");
/// A client contacted the replica directly; it forwards the request to the proxy.
pub const ASKED: Mark = Mark("direct request: forwards it to the proxy");

/// The prefix of the names of snapshot files.
const FILE_PREFIX: &str = "journal-snapshot-";

/// A snapshot of the state after all slots before `slot_out`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Checkpoint {
    /// The first slot that has not been executed.
    slot_out: u64,
    machine: MachineSnapshot,
}

/// A replica: executes the chosen commands in slot order and answers clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Replica {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    #[serde(skip)]
    cluster: Arc<PaxosNodes>,

    // On disk: a snapshot of the machine.
    snapshots: Journal<Checkpoint, ()>,
    /// The first slot that the snapshot does not cover.
    snapshot: u64,

    // In memory.
    enforcer: SlotOrderEnforcer,
    /// The commands executed since the snapshot, for replicas that lack them.
    executed: SortedMap<u64, LogCommand>,
    /// The leader's commit index: all slots before it are chosen.
    commit: u64,
    /// The highest ballot in a heartbeat so far.
    leader: Ballot,
    /// Each client's waiting read, with the number of slots that must be executed before it is answered.
    reads: SortedMap<Sender, (u64, Arc<Request>)>,
    /// Whether the timer that checks for missing slots is set.
    is_looking: bool,
    /// The round-robin position that picks the next node to ask for missing slots.
    turn: u32,
}

impl Protocol for Replica {
    type Message = Message;
    type Timer = Timer;
}

impl Agreement for Replica {
    fn step(&mut self, event: Event<Message, Timer>, cx: &mut ReplicaContext<'_, Self>) {
        match event {
            Event::Boot => self.on_boot(cx),
            Event::Timer(Timer::Gap) => self.on_gap(cx),
            Event::Timer(_) => {}
            Event::Receive { from, message } => match message {
                Message::Decide { slot, command } => self.on_decide(slot, command, cx),
                Message::IAmLeader { ballot, commit } => self.on_i_am_leader(from, ballot, commit, cx),
                Message::Learn { from: slot } => self.on_learn(from, slot, cx),
                Message::LearnReply { snapshot, decisions } => {
                    self.on_learn_reply(snapshot, &decisions, cx);
                }
                Message::ReadAt { slot, request } => self.on_read_at(slot, &request, cx),
                // Messages for other roles.
                _ => {}
            },
        }
    }

    fn submit(&mut self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if !request.op.is_write() && self.config.reads == ReadMode::Local {
            self.read(request, cx);
            return;
        }

        cx.mark(ASKED, u64::from(request.id.sequence));
        // Each replica uses the proxy at its own position, which spreads the replicas over the proxies.
        let proxies = &self.cluster.proxies;
        let index = self
            .cluster
            .replicas
            .iter()
            .take_while(|replica| **replica != cx.me())
            .count();
        cx.send(
            proxies[index % proxies.len()],
            Message::Propose {
                request: request.clone(),
            },
        );
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl AgreementProgress for Replica {
    fn status(&self) -> ServerStatus<'_> {
        let executed = self
            .executed
            .iter()
            .map(|(slot, command)| LogEntry::new(*slot, command, None, EntryState::Applied));
        let waiting = self
            .enforcer
            .waiting()
            .iter()
            .map(|(slot, command)| LogEntry::new(*slot, command, None, EntryState::Chosen));
        let missing = self.enforcer.next();
        let has_hole = self.enforcer.has_gap() && self.config.gap_buffer == GapBuffer::Kept;
        let hole = has_hole.then_some(LogEntry {
            index: missing,
            command: None,
            term: None,
            state: EntryState::Hole,
        });

        ServerStatus {
            term: self.leader.as_term(),
            log: Some(Box::new(executed.chain(hole).chain(waiting))),
            next_to_apply: missing,
            ..ServerStatus::new(ServerRole::Replica)
        }
    }

    fn applied(&self) -> Option<u64> {
        Some(Self::applied(self))
    }

    fn reply_route(&self) -> ReplyRoute<'_> {
        ReplyRoute::Proxies(&self.cluster.proxies)
    }
}

impl Replica {
    /// Creates a replica that has not booted.
    pub(super) fn new(PaxosGroup { config, cluster }: &PaxosGroup) -> Self {
        let enforcer = SlotOrderEnforcer::new(config.gap_buffer);
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            snapshots: Journal::with_prefix(FILE_PREFIX),
            snapshot: 0,
            enforcer,
            executed: SortedMap::new(),
            commit: 0,
            leader: Ballot::default(),
            reads: SortedMap::new(),
            is_looking: false,
            turn: 0,
        }
    }

    fn on_boot(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        // A replica casts no votes, so it can safely start empty if its snapshot is damaged. It can catch up from the
        // others, because acceptors delete only slots that `f + 1` replicas have in snapshots.
        let recovered = self.snapshots.recover(cx.disk()).unwrap_or_else(|_| {
            cx.mark(LOST_SNAPSHOT, 0);
            None
        });
        let (snapshot, _) = recovered.unwrap_or_default();
        if !cx.restore(&snapshot.machine) {
            return;
        }

        self.snapshots.checkpoint(cx.disk(), &snapshot);
        if snapshot.slot_out > 0 {
            self.enforcer.skip_to(snapshot.slot_out);
            self.snapshot = snapshot.slot_out;
        }
    }

    /// Takes a chosen command. It is executed after all earlier slots.
    fn on_decide(&mut self, slot: u64, command: LogCommand, cx: &mut ReplicaContext<'_, Self>) {
        self.enqueue(slot, command, cx);
        self.execute_ready(cx);
        self.check_for_gaps(cx);
    }

    fn enqueue(&mut self, slot: u64, command: LogCommand, cx: &mut ReplicaContext<'_, Self>) {
        let is_order_kept = self.enforcer.push(slot, command);
        if !is_order_kept {
            cx.mark(LOST_ORDER, slot);
        }
    }

    /// Executes the commands that are next in order, answers the reads that waited for them, and writes a snapshot if
    /// one is due.
    fn execute_ready(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        while let Some((slot, command)) = self.enforcer.pop() {
            cx.execute(&command);
            self.executed.insert(slot, command);
        }

        let next = self.enforcer.next();
        let (ready, waiting): (SortedMap<_, _>, _) = core::mem::take(&mut self.reads)
            .into_iter()
            .partition(|(_, (slot, _))| *slot <= next);
        self.reads = waiting;
        for (_, request) in ready.values() {
            self.read(request, cx);
        }

        if next >= self.snapshot + u64::from(self.config.checkpoint_frequency.max(1)) {
            self.write_snapshot(cx);
        }
    }

    fn write_snapshot(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        cx.mark(CHECKPOINT, self.enforcer.next());
        self.snapshot = self.enforcer.next();
        self.executed = self.executed.split_off(&self.snapshot);
        let machine = Self::machine_snapshot(cx);
        self.snapshots.checkpoint(
            cx.disk(),
            &Checkpoint {
                slot_out: self.snapshot,
                machine,
            },
        );
    }

    /// Returns a snapshot of the machine, which normally includes the last response to each client.
    fn machine_snapshot(cx: &mut ReplicaContext<'_, Self>) -> MachineSnapshot {
        let snapshot = cx.machine.snapshot();
        if cx.rule(Rule::TableInSnapshot, true) {
            snapshot
        } else {
            MachineSnapshot {
                state: snapshot.state,
                origin: snapshot.origin,
                ..MachineSnapshot::default()
            }
        }
    }

    fn on_i_am_leader(&mut self, from: NodeId, ballot: Ballot, commit: u64, cx: &mut ReplicaContext<'_, Self>) {
        self.leader = self.leader.max(ballot);
        self.commit = self.commit.max(commit);
        // The message leaves once the snapshot is on disk. Acceptors must not delete slots because of a snapshot that
        // is only in memory.
        let applied = Message::Applied {
            slot_out: self.enforcer.next(),
            snapshot: self.snapshot,
        };
        cx.durably().send(from, applied);
        self.check_for_gaps(cx);
    }

    fn is_behind(&self) -> bool {
        self.enforcer.has_gap() || self.enforcer.next() < self.commit
    }

    /// Sets a timer if slots are missing. They may still be in flight, so the replica doesn't ask for them at once.
    fn check_for_gaps(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        if self.is_behind() && !self.is_looking {
            self.is_looking = true;
            cx.set_timer(Timer::Gap, self.config.i_am_leader_send_timeout);
        }
    }

    /// Asks another node for the missing slots if they are still missing. Each attempt asks a different node.
    fn on_gap(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        self.is_looking = false;
        if !self.is_behind() {
            return;
        }

        cx.mark(BEHIND, self.enforcer.next());
        let leader = self.cluster.proposer(self.leader.proposer_id);
        let others = self
            .cluster
            .replicas
            .iter()
            .copied()
            .filter(|replica| *replica != cx.me());
        let others: Vec<NodeId> = leader.into_iter().chain(others).collect();
        if let Some(other) = super::next_in_turn(&others, &mut self.turn) {
            cx.send(
                other,
                Message::Learn {
                    from: self.enforcer.next(),
                },
            );
        }
        self.check_for_gaps(cx);
    }

    /// Sends the commands from a slot on, or a snapshot if they are no longer available.
    fn on_learn(&self, from: NodeId, slot: u64, cx: &mut ReplicaContext<'_, Self>) {
        if slot >= self.enforcer.next() {
            return;
        }
        if slot < self.snapshot {
            let snapshot = Some((self.enforcer.next(), Arc::new(Self::machine_snapshot(cx))));
            cx.send(
                from,
                Message::LearnReply {
                    snapshot,
                    decisions: Arc::default(),
                },
            );
            return;
        }

        let executed = self
            .executed
            .range(slot..)
            .take(self.config.limits.records(SLOTS_AT_ONCE) as usize);
        let decisions = executed.map(|(slot, command)| (*slot, command.clone())).collect();
        cx.send(
            from,
            Message::LearnReply {
                snapshot: None,
                decisions,
            },
        );
    }

    fn on_learn_reply(
        &mut self,
        snapshot: Option<(u64, Arc<MachineSnapshot>)>,
        decisions: &[(u64, LogCommand)],
        cx: &mut ReplicaContext<'_, Self>,
    ) {
        if let Some((slot, machine)) = snapshot
            && slot > self.enforcer.next()
            && cx.install(&machine)
        {
            cx.mark(CAUGHT_UP, slot);
            self.enforcer.skip_to(slot);
            self.write_snapshot(cx);
        }

        for (slot, command) in decisions {
            self.enqueue(*slot, command.clone(), cx);
        }
        self.execute_ready(cx);
        self.check_for_gaps(cx);
    }

    /// Answers a read once all slots before `slot` are executed.
    fn on_read_at(&mut self, slot: u64, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if slot <= self.enforcer.next() {
            self.read(request, cx);
        } else {
            self.reads.insert(request.id.client.sender(), (slot, request.clone()));
        }
    }

    /// Answers a read from this replica's state. If the state machine requires the read to go through the log, sends it
    /// to the leader instead.
    fn read(&self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if !cx.machine.needs_slot(request) {
            if self.config.reads == ReadMode::Local {
                cx.mark(READ_LOCALLY, u64::from(request.id.sequence));
            }
            cx.read(request);
        } else if let Some(leader) = self.cluster.proposer(self.leader.proposer_id) {
            cx.send(
                leader,
                Message::NeedsSlot {
                    request: request.clone(),
                },
            );
        }
    }

    /// Returns the first slot that is not executed.
    pub(super) fn applied(&self) -> u64 {
        self.enforcer.next()
    }

    /// Returns the slot after the last one that the replica knows to be chosen.
    pub(super) fn end(&self) -> u64 {
        self.enforcer
            .waiting()
            .last_key_value()
            .map_or(self.enforcer.next(), |(slot, _)| slot + 1)
    }

    /// Returns the first slot that the snapshot on a disk does not cover; 0 if there is no snapshot.
    pub(super) fn durable_slot(disk: &Disk) -> u64 {
        let kept = Journal::<Checkpoint, ()>::with_prefix(FILE_PREFIX)
            .recover(disk)
            .ok()
            .flatten();
        kept.map_or(0, |(snapshot, _)| snapshot.slot_out)
    }
}
