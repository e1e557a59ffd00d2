//! Detects a leader that lacks committed entries. Raft rules that out, unless an operator restores an old copy of a
//! server's disk: that server and one that has missed the entries can then form a majority.
//!
//! A server keeps its newest committed request in the [memo](kvs_process::disk::Disk::memo) of its disk. It accepts
//! nothing from a new leader until that leader has sent this request, and halts if the leader can't. Comparing terms is
//! not enough, because the restored server can elect a second leader in a term that it has forgotten.
//!
//! The simulator keeps no memos, so its servers show what such a loss does to Raft as the paper describes it.

use kvs_process::data::to_bytes;
use kvs_process::disk::frame::decode_record;
use kvs_process::disk::{Disk, StorageFault};
use kvs_process::model::RequestId;
use kvs_process::process::{NodeId, StoreContext};
use serde::{Deserialize, Serialize};

use super::log::Entry;
use super::{AppendResult, Cx, Message, Raft};
use crate::storage::{MachineSnapshot, RequestStatus};

/// A request in a committed entry. Request IDs are unique, so a log that has it there has all earlier entries, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct CommittedRequest {
    index: u64,
    id: RequestId,
    /// Whether the client table shows that the request was executed. If not, a snapshot has no trace of it.
    is_in_client_table: bool,
}

/// Whether a leader has a [`CommittedRequest`], as far as one of its messages shows.
enum Evidence {
    Present,
    Missing,
    /// The message is about another part of the log.
    Unknown,
}

impl CommittedRequest {
    /// Looks for the request in the entries that follow the index `prev`.
    fn find_in_entries(&self, prev: u64, entries: &[Entry]) -> Evidence {
        let mut numbered = (prev.saturating_add(1)..).zip(entries);
        match numbered.find(|(index, _)| *index == self.index) {
            Some((_, entry)) if entry.command.requests().iter().any(|request| request.id == self.id) => {
                Evidence::Present
            }
            Some(_) => Evidence::Missing,
            // A leader sends no entries only if its log ends at `prev`.
            None if entries.is_empty() && prev < self.index => Evidence::Missing,
            None => Evidence::Unknown,
        }
    }

    /// Looks for the request in a snapshot of all entries up to the index `last`.
    fn find_in_snapshot(&self, last: u64, snapshot: &MachineSnapshot) -> Evidence {
        if last < self.index {
            Evidence::Unknown
        } else if self.is_in_client_table && snapshot.served.status(self.id) == RequestStatus::New {
            Evidence::Missing
        } else {
            Evidence::Present
        }
    }
}

/// The state with which a server checks that each new leader has its committed entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RollbackGuard {
    newest: Option<CommittedRequest>,
    /// The last term whose leader has passed the check.
    checked_term: u64,
}

impl RollbackGuard {
    /// Reads the newest committed request from the memo. Returns None if the disk keeps no memo.
    pub(super) fn recover(disk: &Disk) -> Result<Option<Self>, StorageFault> {
        let newest = match disk.memo() {
            None => return Ok(None),
            Some([]) => None,
            Some(memo) => Some(decode_record("memo", 1, memo)?),
        };
        Ok(Some(Self {
            newest,
            checked_term: 0,
        }))
    }

    /// Remembers the entry at `index`, which is committed, if it has the newest request.
    pub(super) fn remember(&mut self, index: u64, entry: &Entry, cx: &mut Cx<'_>) {
        let Some(request) = entry.command.requests().last() else {
            return;
        };
        if self.newest.is_some_and(|newest| newest.index >= index) {
            return;
        }
        let newest = CommittedRequest {
            index,
            id: request.id,
            is_in_client_table: cx.machine.will_remember(request),
        };
        cx.disk().set_memo(to_bytes(&newest));
        self.newest = Some(newest);
    }
}

impl Raft {
    /// Checks that the sender of `message`, which leads the current term, has this server's committed entries. Returns
    /// false if the server must not act on the message. It has then asked the leader for evidence, or halted.
    pub(super) fn check_leader(&mut self, leader: NodeId, message: &Message, cx: &mut Cx<'_>) -> bool {
        let Some(guard) = &mut self.rollback_guard else {
            return true;
        };
        let Some(request) = guard.newest.filter(|_| guard.checked_term != self.term) else {
            guard.checked_term = self.term;
            return true;
        };

        let (evidence, round) = match message {
            Message::AppendEntries {
                prev, entries, round, ..
            } => (request.find_in_entries(prev.index, entries), *round),
            Message::InstallSnapshot {
                last, machine, round, ..
            } => (request.find_in_snapshot(last.index, machine), *round),
            _ => return true,
        };
        match evidence {
            Evidence::Present => {
                guard.checked_term = self.term;
                true
            }
            Evidence::Missing => {
                cx.refuse_to_start(lost_entry(request.index));
                false
            }
            Evidence::Unknown => {
                // This reply makes the leader continue at that index.
                let result = AppendResult::Refused {
                    term: None,
                    index: request.index,
                };
                self.send_append_reply(leader, round, result, cx);
                false
            }
        }
    }

    /// Remembers the entry at `index`, which this follower has just accepted, if that has committed it. That is so if
    /// the leader and this server are a majority, and the entry is of the leader's own term. The leader would only say
    /// so in its next message, long after it has confirmed the write.
    pub(super) fn remember_if_committed(&mut self, leader: NodeId, index: u64, cx: &mut Cx<'_>) {
        let Some(guard) = &mut self.rollback_guard else {
            return;
        };
        let members = self.log.members();
        let is_majority = members.majority() <= 2 && members.contains(leader) && members.contains(self.me);
        if is_majority
            && let Some(entry) = self.log.get(index)
            && entry.term == self.term
        {
            guard.remember(index, entry, cx);
        }
    }
}

fn lost_entry(index: u64) -> StorageFault {
    StorageFault::Io {
        file: "journal-*".into(),
        why: format!(
            "this member has committed entry {index}, but the cluster's leader lacks it, so confirmed writes may be \
             lost. Does another member run on an older copy of its folder? This member stops, and keeps its files. \
             Put the other member's newest files back, or run the cluster without this one"
        ),
    }
}
