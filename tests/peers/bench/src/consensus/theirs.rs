//! `raft-rs`, stepped in the same way: a queue of messages, and our own journal, disk and state machine.

use std::collections::VecDeque;
use std::sync::Arc;

use kvs_core::storage::{KVSCore, Machine, MachineSnapshot};
use kvs_process::disk::journal::Journal;
use kvs_process::disk::{Disk, Honesty};
use kvs_process::model::{MachineState, Request, Response};
use raft::eraftpb::{ConfState, Entry, Message};
use raft::storage::MemStorage;
use raft::{Config, GetEntriesContext, RawNode};
use serde::{Deserialize, Serialize};
use slog::{Discard, Logger, o};

use super::{SERVERS, SNAPSHOT_EVERY, Store};

struct Member {
    raft: RawNode<MemStorage>,
    machine: Machine,
    cut: u64,
    /// As in our Raft, each record repeats the term, the vote and the end of the log.
    journal: Journal<(MachineSnapshot, Vec<StoredEntry>), Vec<StoredEntry>, 4>,
    disk: Disk,
}

#[derive(Serialize, Deserialize)]
struct StoredEntry {
    term: u64,
    index: u64,
    data: bytes::Bytes,
}

impl Member {
    /// Writes new entries to the journal. Writes are durable at once.
    fn persist(&mut self, entries: &[Entry]) {
        let raft = &self.raft.raft;
        let log = &raft.raft_log;
        self.journal
            .promise([raft.term, raft.vote, log.last_term(), log.last_index()]);
        self.journal.append(&mut self.disk, &stored(entries));
        self.disk.reach_medium(self.disk.last_write());
    }

    /// Starts a new file of the journal, with a snapshot and the entries after it.
    fn checkpoint(&mut self, applied: u64) {
        let log = &self.raft.raft.raft_log;
        let later = log.entries(applied + 1, None, GetEntriesContext::empty(false));
        let checkpoint = (self.machine.snapshot(), stored(&later.expect("they aren't compacted")));
        self.journal.checkpoint(&mut self.disk, &checkpoint);
        self.disk.reach_medium(self.disk.last_write());
    }
}

fn stored(entries: &[Entry]) -> Vec<StoredEntry> {
    let store = |entry: &Entry| StoredEntry {
        term: entry.term,
        index: entry.index,
        data: entry.data.clone(),
    };
    entries.iter().map(store).collect()
}

pub struct Cluster {
    members: Vec<Member>,
    envelopes: VecDeque<Message>,
    /// The requests that the leader proposes together, once no message is in flight.
    requests: Vec<Request>,
    responses: VecDeque<Arc<Response>>,
}

const LEADER: u64 = 1;

impl Cluster {
    pub fn new(clients: u32) -> Self {
        let ids: Vec<u64> = (1..=u64::from(SERVERS)).collect();
        let logger = Logger::root(Discard, o!());
        let member = |id: &u64| {
            let storage = MemStorage::new_with_conf_state(ConfState::from((ids.clone(), vec![])));
            let (max_size_per_msg, max_inflight_msgs, batch_append) = (1 << 30, 256, clients > 1);
            let config = Config {
                id: *id,
                max_size_per_msg,
                max_inflight_msgs,
                batch_append,
                ..Config::default()
            };
            let raft = RawNode::new(&config, storage, &logger).expect("it is a good configuration");
            Member {
                raft,
                machine: Machine::new(MachineState::new(KVSCore::default()), true, None),
                cut: 0,
                journal: Journal::default(),
                disk: Disk::new(Honesty::Honest),
            }
        };
        let mut cluster = Self {
            members: ids.iter().map(member).collect(),
            envelopes: VecDeque::new(),
            requests: Vec::new(),
            responses: VecDeque::new(),
        };
        cluster.members[0].raft.campaign().expect("there is no leader yet");
        cluster.ready(LEADER);
        while let Some(message) = cluster.envelopes.pop_front() {
            cluster.deliver(message);
        }
        cluster
    }

    fn propose(&mut self) {
        assert!(!self.requests.is_empty(), "a request is lost");
        for request in self.requests.drain(..) {
            let data = postcard::to_allocvec(&request).expect("it is plain data");
            self.members[0].raft.propose(Vec::new(), data).expect("it leads");
        }
        self.ready(LEADER);
    }

    fn deliver(&mut self, message: Message) {
        let to = message.to;
        self.member(to)
            .raft
            .step(message)
            .expect("the message is from a member");
        self.ready(to);
    }

    fn member(&mut self, id: u64) -> &mut Member {
        &mut self.members[usize::try_from(id).expect("few") - 1]
    }

    fn ready(&mut self, id: u64) {
        while self.member(id).raft.has_ready() {
            let member = self.member(id);
            let mut ready = member.raft.ready();
            let store = member.raft.raft.raft_log.store.clone();
            let mut envelopes = ready.take_messages();
            let mut committed = ready.take_committed_entries();
            store.wl().append(ready.entries()).expect("the entries are consecutive");
            if let Some(state) = ready.hs() {
                store.wl().set_hardstate(state.clone());
            }
            if ready.must_sync() {
                member.persist(ready.entries());
            }
            envelopes.extend(ready.take_persisted_messages());
            let mut light = member.raft.advance(ready);
            if let Some(commit) = light.commit_index() {
                store.wl().mut_hard_state().set_commit(commit);
            }
            envelopes.extend(light.take_messages());
            committed.extend(light.take_committed_entries());
            member.raft.advance_apply();
            self.envelopes.extend(envelopes);
            self.apply(id, &committed);
        }
    }

    fn apply(&mut self, id: u64, entries: &[Entry]) {
        let Some(last) = entries.last() else { return };
        let mut answers: Vec<Arc<Response>> = Vec::new();
        let member = self.member(id);
        for entry in entries.iter().filter(|entry| !entry.data.is_empty()) {
            let request: Request = postcard::from_bytes(&entry.data).expect("it was encoded");
            answers.extend(member.machine.execute(&request));
        }
        if last.index > member.cut + SNAPSHOT_EVERY {
            member.cut = last.index - 1;
            member.checkpoint(last.index);
            member
                .raft
                .raft
                .raft_log
                .store
                .wl()
                .compact(member.cut)
                .expect("it is applied");
        }
        if id == LEADER {
            self.responses.extend(answers);
        }
    }
}

impl Store for Cluster {
    fn submit(&mut self, request: Request) {
        self.requests.push(request);
    }

    fn next_response(&mut self) -> Arc<Response> {
        loop {
            if let Some(response) = self.responses.pop_front() {
                return response;
            }
            match self.envelopes.pop_front() {
                Some(message) => self.deliver(message),
                None => self.propose(),
            }
        }
    }
}
