//! The replica of Multi-Paxos, which holds the data.
//!
//! The leader tells the replica which command was chosen for each slot of the log. These messages can be lost or
//! reordered, so the replica buffers early slots, and asks the leader or another replica for missing ones. The replica
//! doesn't write commands to disk, only an occasional [`Checkpoint`]. After a crash, it fetches the slots after that
//! checkpoint again.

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
use kvs_process::status::{EntryState, LogEntry, ServerRole, ServerStatus, Wait};
use serde::{Deserialize, Serialize};

use super::message::SLOTS_AT_ONCE;
use super::options::LOST_ORDER;
use super::waits::WHY_SLOT_ORDER;
use super::{Ballot, GapBuffer, Message, PaxosConfig, PaxosGroup, PaxosNodes, Rule, SlotOrderEnforcer, Timer};
use crate::consensus::{Agreement, AgreementProgress, ReplicaContext, ReplyRoute};
use crate::storage::MachineSnapshot;

/// A replica lacks chosen slots and asks for them.
pub const BEHIND: Mark = Mark("asks for the slots that it has missed");
/// A replica has installed another replica's snapshot.
pub const CAUGHT_UP: Mark = Mark("installs another replica's snapshot");
/// A replica has written a snapshot to disk.
pub const CHECKPOINT: Mark = Mark("writes a snapshot to disk");
/// A replica's disk is damaged.
pub const LOST_SNAPSHOT: Mark = Mark("starts without its snapshot, because its disk is damaged");
/// A client contacted the replica directly; it forwards the request to the proxy.
pub const FORWARDED_TO_PROXY: Mark = Mark("leaves the request to a proxy");

/// The prefix of the names of checkpoint files.
const FILE_PREFIX: &str = "journal-snapshot-";

/// A replica's durable state: a snapshot of its state machine, and the place in the log where it was taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Checkpoint {
    /// The first slot that has not been executed.
    next_slot: u64,
    machine: MachineSnapshot,
}

/// A read that has to wait until the replica has executed more of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct WaitingRead {
    /// The read must see the effects of all slots before this one.
    slot: u64,
    request: Arc<Request>,
}

/// A replica: executes the chosen commands in slot order and answers clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Replica {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    #[serde(skip)]
    cluster: Arc<PaxosNodes>,

    // On disk.
    journal: Journal<Checkpoint, ()>,
    /// The first slot that the latest checkpoint does not cover.
    checkpoint_slot: u64,

    // In memory.
    /// Chosen commands that wait for earlier slots. The buffer also tracks which slot is executed next.
    buffer: SlotOrderEnforcer,
    /// The commands executed since the latest checkpoint, kept for replicas that lack them.
    executed: SortedMap<u64, LogCommand>,
    /// The leader's commit index: all slots before it are chosen.
    commit: u64,
    /// The highest ballot in a heartbeat so far.
    leader_ballot: Ballot,
    /// The waiting read of each client.
    reads: SortedMap<Sender, WaitingRead>,
    /// Whether the timer that checks for missing slots is set.
    is_gap_timer_set: bool,
    /// The round-robin position that picks the next node to ask for missing slots.
    peer_cursor: u32,
}

impl Protocol for Replica {
    type Message = Message;
    type Timer = Timer;
}

impl Agreement for Replica {
    fn step(&mut self, event: Event<Message, Timer>, cx: &mut ReplicaContext<'_, Self>) {
        match event {
            Event::Boot => self.on_boot(cx),
            Event::Timer(Timer::Gap) => self.on_gap_timer(cx),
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

        cx.mark(FORWARDED_TO_PROXY, u64::from(request.id.sequence));
        // Spread the load: the first replica uses the first proxy, the second uses the second, and so on.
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

    fn waits(&self, me: NodeId) -> Vec<Wait> {
        let lacks_slot = self.is_behind() || !self.reads.is_empty();
        // Only `GapBuffer::Kept` keeps track of which slot is missing.
        if !lacks_slot || self.config.gap_buffer != GapBuffer::Kept {
            return Vec::new();
        }

        let mut sources = self.cluster.replicas.to_vec();
        if let Some(leader) = self.cluster.proposer(self.leader_ballot.proposer_id)
            && !sources.contains(&leader)
        {
            sources.push(leader);
        }
        sources.retain(|source| *source != me);

        let buffered = self.buffer.waiting().values().flat_map(LogCommand::requests);
        let blocked = buffered.chain(self.reads.values().map(|read| &read.request));
        let goal = format!("execute slot {}", self.next_slot());
        let wait = Wait::needing(goal, "the command for that slot", &sources).because(WHY_SLOT_ORDER);
        vec![wait.blocking(blocked.map(|request| request.id))]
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
            .buffer
            .waiting()
            .iter()
            .map(|(slot, command)| LogEntry::new(*slot, command, None, EntryState::Chosen));

        // Show the first missing slot as a gap in the log. Only `GapBuffer::Kept` keeps track of which slot that is.
        let has_hole = self.buffer.has_gap() && self.config.gap_buffer == GapBuffer::Kept;
        let hole = has_hole.then_some(LogEntry {
            index: self.next_slot(),
            command: None,
            term: None,
            state: EntryState::Hole,
        });

        ServerStatus {
            term: self.leader_ballot.as_term(),
            log: Some(Box::new(executed.chain(hole).chain(waiting))),
            next_to_apply: self.next_slot(),
            ..ServerStatus::new(ServerRole::Replica)
        }
    }

    fn applied(&self) -> Option<u64> {
        Some(self.next_slot())
    }

    fn reply_route(&self) -> ReplyRoute<'_> {
        ReplyRoute::Proxies(&self.cluster.proxies)
    }
}

impl Replica {
    /// Creates a replica that has not booted.
    pub(super) fn new(PaxosGroup { config, cluster }: &PaxosGroup) -> Self {
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            journal: Journal::with_prefix(FILE_PREFIX),
            checkpoint_slot: 0,
            buffer: SlotOrderEnforcer::new(config.gap_buffer),
            executed: SortedMap::new(),
            commit: 0,
            leader_ballot: Ballot::default(),
            reads: SortedMap::new(),
            is_gap_timer_set: false,
            peer_cursor: 0,
        }
    }

    /// Restores the latest checkpoint, or starts empty at slot 0 if there is none. The leader's next heartbeat reveals
    /// which slots have been chosen since, and the replica then asks for them.
    fn on_boot(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        // A replica casts no votes, so it can safely start empty if its checkpoint is damaged. It can catch up from the
        // others, because acceptors delete only slots that `f + 1` replicas have in checkpoints.
        let recovered = self.journal.recover(cx.disk()).unwrap_or_else(|_| {
            cx.mark(LOST_SNAPSHOT, 0);
            None
        });
        let (checkpoint, _) = recovered.unwrap_or_default();
        let is_restored = cx.restore(&checkpoint.machine);
        if !is_restored {
            // The snapshot can't be decoded, so `restore` has made the server refuse to start.
            return;
        }

        // A journal must begin a new file after recovery, because the old one may be torn or damaged.
        self.journal.checkpoint(cx.disk(), &checkpoint);
        self.buffer.skip_to(checkpoint.next_slot);
        self.checkpoint_slot = checkpoint.next_slot;
    }

    /// Takes a chosen command. It is executed after all earlier slots.
    fn on_decide(&mut self, slot: u64, command: LogCommand, cx: &mut ReplicaContext<'_, Self>) {
        self.enqueue(slot, command, cx);
        self.execute_ready(cx);
        self.set_gap_timer_if_behind(cx);
    }

    fn enqueue(&mut self, slot: u64, command: LogCommand, cx: &mut ReplicaContext<'_, Self>) {
        let is_order_kept = self.buffer.push(slot, command);
        if !is_order_kept {
            cx.mark(LOST_ORDER, slot);
        }
    }

    /// Executes the commands that are next in order, answers the reads that waited for them, and writes a checkpoint if
    /// one is due.
    fn execute_ready(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        while let Some((slot, command)) = self.buffer.pop() {
            cx.execute(&command);
            self.executed.insert(slot, command);
        }

        let next_slot = self.next_slot();
        let (ready, waiting): (SortedMap<_, _>, _) = core::mem::take(&mut self.reads)
            .into_iter()
            .partition(|(_, read)| read.slot <= next_slot);
        self.reads = waiting;
        for read in ready.values() {
            self.read(&read.request, cx);
        }

        if next_slot >= self.checkpoint_slot + u64::from(self.config.checkpoint_frequency.max(1)) {
            self.write_checkpoint(cx);
        }
    }

    fn write_checkpoint(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        cx.mark(CHECKPOINT, self.next_slot());
        self.checkpoint_slot = self.next_slot();
        self.executed = self.executed.split_off(&self.checkpoint_slot);
        let machine = Self::machine_snapshot(cx);
        self.journal.checkpoint(
            cx.disk(),
            &Checkpoint {
                next_slot: self.checkpoint_slot,
                machine,
            },
        );
    }

    /// Returns a snapshot of the state machine. If [`Rule::TableInSnapshot`] is switched off, the snapshot lacks the
    /// last response to each client. That is a deliberate bug: whoever restores it can execute a retry again.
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

    /// Handles the leader's heartbeat, and answers with this replica's progress.
    fn on_i_am_leader(&mut self, from: NodeId, ballot: Ballot, commit: u64, cx: &mut ReplicaContext<'_, Self>) {
        self.leader_ballot = self.leader_ballot.max(ballot);
        self.commit = self.commit.max(commit);
        // The leader lets acceptors delete the slots that checkpoints cover, so this report must not leave before the
        // checkpoint is on disk.
        let applied = Message::Applied {
            slot_out: self.next_slot(),
            snapshot: self.checkpoint_slot,
        };
        cx.durably().send(from, applied);
        self.set_gap_timer_if_behind(cx);
    }

    fn is_behind(&self) -> bool {
        self.buffer.has_gap() || self.next_slot() < self.commit
    }

    /// Sets a timer if slots are missing. They may still be in flight, so the replica doesn't ask for them at once.
    fn set_gap_timer_if_behind(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        if self.is_behind() && !self.is_gap_timer_set {
            self.is_gap_timer_set = true;
            cx.set_timer(Timer::Gap, self.config.i_am_leader_send_timeout);
        }
    }

    /// Asks another node for the missing slots if they are still missing. Each attempt asks a different node.
    fn on_gap_timer(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        self.is_gap_timer_set = false;
        if !self.is_behind() {
            return;
        }

        cx.mark(BEHIND, self.next_slot());
        let leader = self.cluster.proposer(self.leader_ballot.proposer_id);
        let others = self
            .cluster
            .replicas
            .iter()
            .copied()
            .filter(|replica| *replica != cx.me());
        let others: Vec<NodeId> = leader.into_iter().chain(others).collect();
        if let Some(other) = super::next_round_robin(&others, &mut self.peer_cursor) {
            cx.send(other, Message::Learn { from: self.next_slot() });
        }
        self.set_gap_timer_if_behind(cx);
    }

    /// Helps another replica catch up: sends the commands from `slot` on, or a snapshot if they have been discarded.
    fn on_learn(&self, from: NodeId, slot: u64, cx: &mut ReplicaContext<'_, Self>) {
        if slot >= self.next_slot() {
            // This replica is no further along. The sender will ask another node when its timer fires.
            return;
        }
        if slot < self.checkpoint_slot {
            let snapshot = Some((self.next_slot(), Arc::new(Self::machine_snapshot(cx))));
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
            && slot > self.next_slot()
        {
            self.install_snapshot(slot, &machine, cx);
        }

        for (slot, command) in decisions {
            self.enqueue(*slot, command.clone(), cx);
        }
        self.execute_ready(cx);
        self.set_gap_timer_if_behind(cx);
    }

    /// Installs another replica's snapshot of all slots before `slot`, and continues from there. Does nothing if the
    /// snapshot can't be decoded.
    fn install_snapshot(&mut self, slot: u64, snapshot: &MachineSnapshot, cx: &mut ReplicaContext<'_, Self>) {
        let is_installed = cx.install(snapshot);
        if is_installed {
            cx.mark(CAUGHT_UP, slot);
            self.buffer.skip_to(slot);
            self.write_checkpoint(cx);
        }
    }

    /// Answers a read once all slots before `slot` are executed.
    fn on_read_at(&mut self, slot: u64, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if slot <= self.next_slot() {
            self.read(request, cx);
        } else {
            self.reads.insert(
                request.id.client.sender(),
                WaitingRead {
                    slot,
                    request: request.clone(),
                },
            );
        }
    }

    /// Answers a read from this replica's state. A read that must go through the log, such as that of an expired value,
    /// is sent to the leader instead. If no leader is known yet, such a read is dropped and has to be retried.
    fn read(&self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if !cx.machine.needs_slot(request) {
            if self.config.reads == ReadMode::Local {
                cx.mark(READ_LOCALLY, u64::from(request.id.sequence));
            }
            cx.read(request);
        } else if let Some(leader) = self.cluster.proposer(self.leader_ballot.proposer_id) {
            cx.send(
                leader,
                Message::NeedsSlot {
                    request: request.clone(),
                },
            );
        }
    }

    /// Returns the first slot that is not executed.
    pub(super) fn next_slot(&self) -> u64 {
        self.buffer.next_slot()
    }

    /// Returns the slot after the last one that the replica knows to be chosen.
    pub(super) fn chosen_end(&self) -> u64 {
        self.buffer
            .waiting()
            .last_key_value()
            .map_or(self.next_slot(), |(slot, _)| slot + 1)
    }

    /// Returns the first slot that the checkpoint on a disk does not cover, or 0 if there is no intact checkpoint.
    pub(super) fn durable_slot(disk: &Disk) -> u64 {
        let recovered = Journal::<Checkpoint, ()>::with_prefix(FILE_PREFIX)
            .recover(disk)
            .ok()
            .flatten();
        recovered.map_or(0, |(checkpoint, _)| checkpoint.next_slot)
    }
}
