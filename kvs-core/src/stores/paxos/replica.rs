//! The replica of Multi-Paxos, which holds the data.
//!
//! The leader tells the replica which command was chosen for each slot of the log. These messages can be lost or
//! reordered, so the replica buffers early slots, and [asks for missing ones](catch_up). It doesn't write commands to
//! disk, only an occasional [`Checkpoint`]. After a crash, it fetches the slots after that checkpoint again.

mod catch_up;
mod disk;
mod show;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Event, Mark, NodeId, Protocol, StoreContext};
use kvs_process::replication::{LogCommand, READ_LOCALLY};
use kvs_process::status::{ServerStatus, Wait};
use serde::Serialize;

pub use self::catch_up::{BEHIND, CAUGHT_UP};
pub use self::disk::{CHECKPOINT, LOST_SNAPSHOT};
use self::disk::{Checkpoint, FILE_PREFIX};
use super::{Ballot, Message, PaxosConfig, PaxosGroup, PaxosNodes, SlotOrderEnforcer, Timer};
use crate::consensus::{Agreement, AgreementProgress, ReplicaContext, ReplyRoute};

/// A client contacted the replica directly; it forwards the request to the proxy.
pub const FORWARDED_TO_PROXY: Mark = Mark("leaves the request to a proxy");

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
    /// Whether the timer that checks for missing slots is set.
    is_gap_timer_set: bool,
    /// The round-robin position that picks the next node to ask for missing slots.
    peer_cursor: u32,
}

impl Replica {
    /// Creates a replica that has not booted.
    pub(super) fn new(PaxosGroup { config, cluster }: &PaxosGroup) -> Self {
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            journal: Journal::with_prefix(FILE_PREFIX),
            checkpoint_slot: 0,
            buffer: SlotOrderEnforcer::default(),
            executed: SortedMap::new(),
            commit: 0,
            leader_ballot: Ballot::default(),
            is_gap_timer_set: false,
            peer_cursor: 0,
        }
    }

    /// Takes a chosen command. It is executed after all earlier slots.
    fn on_decide(&mut self, slot: u64, command: LogCommand, cx: &mut ReplicaContext<'_, Self>) {
        self.buffer.push(slot, command);
        self.execute_ready(cx);
        self.set_gap_timer_if_behind(cx);
    }

    /// Executes the commands that are next in order, and writes a checkpoint if one is due.
    fn execute_ready(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        while let Some((slot, command)) = self.buffer.pop() {
            cx.execute(&command);
            self.executed.insert(slot, command);
        }

        if self.next_slot() >= self.checkpoint_slot + u64::from(self.config.checkpoint_frequency.max(1)) {
            self.write_checkpoint(cx);
        }
    }

    /// Answers a read from this replica's state. A read that must go through the log, such as that of an expired value,
    /// is sent to the leader instead. If no leader is known yet, such a read is dropped and has to be retried.
    fn read(&self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if !cx.machine.needs_slot(request) {
            cx.mark(READ_LOCALLY, u64::from(request.id.sequence));
            cx.read(request);
        } else if let Some(leader) = self.leader() {
            let request = request.clone();
            cx.send(leader, Message::Propose { request });
        }
    }

    /// Passes on a request that a client has sent to this replica directly.
    fn forward_to_proxy(&self, request: Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        cx.mark(FORWARDED_TO_PROXY, u64::from(request.id.sequence));
        // Spread the load: the first replica uses the first proxy, the second uses the second, and so on.
        let PaxosNodes { replicas, proxies, .. } = &*self.cluster;
        let index = replicas.iter().take_while(|replica| **replica != cx.me()).count();
        cx.send(proxies[index % proxies.len()], Message::Propose { request });
    }

    /// Returns the proposer with the highest ballot in a heartbeat so far.
    fn leader(&self) -> Option<NodeId> {
        self.cluster.proposer(self.leader_ballot.proposer_id)
    }

    /// Returns the first slot that is not executed.
    pub(super) fn next_slot(&self) -> u64 {
        self.buffer.next_slot()
    }
}

impl Protocol for Replica {
    type Message = Message;
    type Timer = Timer;
}

impl Agreement for Replica {
    fn step(&mut self, event: Event<Message, Timer>, cx: &mut ReplicaContext<'_, Self>) {
        match event {
            Event::Boot => self.recover(cx),
            Event::Timer(Timer::Gap) => self.on_gap_timer(cx),
            Event::Timer(_) => {}
            Event::Receive { from, message } => match message {
                Message::Decide { slot, command } => self.on_decide(slot, command, cx),
                Message::IAmLeader { ballot, commit } => self.on_i_am_leader(from, ballot, commit, cx),
                Message::Learn { from: slot } => self.on_learn(from, slot, cx),
                Message::LearnReply { snapshot, decisions } => {
                    self.on_learn_reply(snapshot, &decisions, cx);
                }
                Message::LocalRead { request } => self.read(&request, cx),
                // Messages for other roles.
                _ => {}
            },
        }
    }

    fn submit(&mut self, request: &Arc<Request>, cx: &mut ReplicaContext<'_, Self>) {
        if self.config.is_local_read(request) {
            self.read(request, cx);
        } else {
            self.forward_to_proxy(request.clone(), cx);
        }
    }

    fn waits(&self, me: NodeId) -> Vec<Wait> {
        self.server_waits(me)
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
        self.server_status()
    }

    fn applied(&self) -> Option<u64> {
        Some(self.next_slot())
    }

    fn reply_route(&self) -> ReplyRoute<'_> {
        ReplyRoute::Proxies(&self.cluster.proxies)
    }
}
