//! Runs the library raft-rs as a store in the simulator.
//!
//! The library does no I/O itself. The adapter passes each request, message and tick to a [`RawNode`], and then saves,
//! sends and executes whatever the node has ready. Writes go through the log. A read gets a read index from the
//! library, and waits until the log is applied up to that index.
//!
//! Errors are unwrapped on purpose: the simulator reports a panic as a failed run.

use std::fmt;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, LogEntry, ServerRole, ServerStatus};
use protobuf::Message as _;
use raft::prelude::{ConfState, Config, Entry, HardState, Message, MessageType, RawNode};
use raft::storage::{GetEntriesContext, MemStorage};
use raft::{ReadOnlyOption, StateRole};

/// The interval of the library's logical clock.
const TICK: Span = Span::from_ms(30);
/// The shortest election timeout. The randomized timeout is up to twice as long.
const ELECTION_TICKS: u32 = 10;
const HEARTBEAT_TICKS: usize = 3;

rules! {
    pub enum Rule {
        /// On: a leader asks a majority before a read. Off: it trusts its lease, which it counts in ticks.
        ConfirmReads = ("confirm-reads", "Confirm reads", "trusted its lease"),
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Timer {
    Tick,
    /// An operator tells the leader to make the next server its successor.
    HandOver,
}

/// One server: a Raft node, and the data that its log is applied to.
pub struct RaftRs {
    node: RawNode<MemStorage>,
    /// The pending reads: the log index that each one waits for, and its encoded request.
    reads: Vec<(u64, Vec<u8>)>,
    data: KeyValue,
}

/// Configures three servers, with clients that look for the leader.
pub fn store() -> Servers<RaftRs> {
    Servers::minimal(3).routing(Leader)
}

impl Process for RaftRs {
    type Message = Message;
    type Timer = Timer;
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        // The library reads its state from memory, so restore that state from the simulated disk.
        let voters = cx.servers().iter().map(|server| raft_id(*server));
        let storage = MemStorage::new_with_conf_state(ConfState::from((voters, [])));
        let (state, entries): (Vec<u8>, Vec<Vec<u8>>) = cx.load().unwrap_or_default();
        let entries: Vec<Entry> = entries
            .iter()
            .map(|bytes| Entry::parse_from_bytes(bytes).unwrap())
            .collect();
        storage.wl().append(&entries).unwrap();
        storage.wl().set_hardstate(HardState::parse_from_bytes(&state).unwrap());

        let mut config = Config {
            heartbeat_tick: HEARTBEAT_TICKS,
            election_tick: ELECTION_TICKS as usize,
            max_size_per_msg: u64::MAX,
            check_quorum: true,
            pre_vote: true,
            ..Config::new(raft_id(cx.me()))
        };
        if !cx.rule(Rule::ConfirmReads, true) {
            config.read_only_option = ReadOnlyOption::LeaseBased;
        }

        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = RawNode::new(&config, storage, &logger).unwrap();
        cx.set_timer(Timer::Tick, TICK);
        Self {
            node,
            reads: Vec::new(),
            data: KeyValue::default(),
        }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let bytes = postcard::to_allocvec(&(id, &op)).unwrap();
        if self.node.raft.state != StateRole::Leader {
            cx.refuse(id);
        } else if !op.is_write() {
            self.node.read_index(bytes);
        } else if self.node.propose(Vec::new(), bytes).is_err() {
            cx.refuse(id);
        }
        self.handle_ready(cx);
    }

    fn on_message(&mut self, _from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        self.node.step(message).unwrap();
        self.handle_ready(cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        if timer == Timer::HandOver {
            let next_server = raft_id(cx.me()) % cx.servers().len() as u64 + 1;
            self.node.transfer_leader(next_server);
        } else {
            // The library draws its election timeout from `thread_rng`. Override it to keep runs reproducible.
            let timeout = ELECTION_TICKS + cx.random_below(ELECTION_TICKS);
            self.node.raft.set_randomized_election_timeout(timeout as usize);
            self.node.tick();
            cx.set_timer(Timer::Tick, TICK);
        }
        self.handle_ready(cx);
    }

    fn actions(&self) -> Vec<Timer> {
        // A handover doesn't wait for the leader's lease to expire, so offer it only if reads don't rely on leases.
        let is_safe = self.node.raft.read_only.option == ReadOnlyOption::Safe;
        if is_safe && self.node.raft.state == StateRole::Leader {
            vec![Timer::HandOver]
        } else {
            Vec::new()
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let role = match self.node.raft.state {
            StateRole::Follower => ServerRole::Follower,
            StateRole::PreCandidate => ServerRole::PreCandidate,
            StateRole::Candidate => ServerRole::Candidate,
            StateRole::Leader => ServerRole::Leader,
        };

        let log = &self.node.raft.raft_log;
        let entries = (0..log.last_index() as usize).map(|offset| {
            let index = offset as u64 + 1;
            let context = GetEntriesContext::empty(false);
            let entry = log.slice(index, index + 1, None, context).unwrap().remove(0);
            decode(&entry.data)
                .map_or_else(LogEntry::no_op, |(id, op)| LogEntry::of(id, op))
                .in_term(entry.term)
        });
        ServerStatus::new(role)
            .in_term(self.node.raft.term)
            .with_log(entries, log.applied as usize)
    }

    fn describe(message: &Message) -> Label<'_> {
        let label = Label::debug(&message.msg_type, "Message");
        let is_idle = matches!(
            message.msg_type,
            MessageType::MsgHeartbeat | MessageType::MsgHeartbeatResponse
        );
        // A heartbeat with a context confirms a read, so it isn't idle traffic.
        if is_idle && message.context.is_empty() {
            label.idle()
        } else {
            label
        }
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        match timer {
            Timer::Tick => Label::new("Tick", "a tick").idle(),
            Timer::HandOver => Label::new("HandOver", "hands its leadership over"),
        }
    }
}

impl RaftRs {
    /// Saves, sends and executes whatever the library has ready. Messages leave only after the disk has synced.
    fn handle_ready(&mut self, cx: &mut Context<'_, Self>) {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            self.node.store().wl().append(ready.entries()).unwrap();
            if ready.must_sync() {
                let log = self.node.raft.raft_log.all_entries();
                let log: Vec<Vec<u8>> = log.iter().map(|entry| entry.write_to_bytes().unwrap()).collect();
                cx.save(&(self.node.raft.hard_state().write_to_bytes().unwrap(), log));
            }

            self.reads.extend(
                ready
                    .take_read_states()
                    .into_iter()
                    .map(|read| (read.index, read.request_ctx)),
            );
            let messages = ready.take_messages();
            let committed = ready.take_committed_entries();
            let persisted = ready.take_persisted_messages();
            let mut rest = self.node.advance(ready);

            for message in [messages, persisted, rest.take_messages()].concat() {
                cx.durably().send(NodeId(message.to as u32 - 1), message);
            }
            for entry in [committed, rest.take_committed_entries()].concat() {
                self.execute(&entry.data, cx);
            }
            self.node.advance_apply();
        }

        // Answer the reads whose read index has now been applied.
        let applied = self.node.raft.raft_log.applied;
        let due_reads: Vec<_> = self.reads.extract_if(.., |(index, _)| *index <= applied).collect();
        for (_, read) in due_reads {
            self.execute(&read, cx);
        }
    }

    /// Applies an encoded request to the data. Only the leader replies to the client.
    fn execute(&mut self, request: &[u8], cx: &mut Context<'_, Self>) {
        let Some((id, op)) = decode(request) else { return };
        let response = self.data.apply_command(&op);
        if self.node.raft.state == StateRole::Leader {
            cx.durably().reply(id, response);
        }
    }
}

impl fmt::Debug for RaftRs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RaftRs")
            .field("state", &self.node.raft.hard_state())
            .field("data", &self.data)
            .finish()
    }
}

/// Converts a server's ID to the library's numbering, which starts at 1.
fn raft_id(server: NodeId) -> u64 {
    u64::from(server.0) + 1
}

/// Decodes a request. Returns `None` for the empty entry that a new leader appends.
fn decode(bytes: &[u8]) -> Option<(RequestId, KVSOperation)> {
    postcard::from_bytes(bytes).ok()
}
