//! The acceptor's journal: writing it, and recovering from it after a crash.
//!
//! Every record repeats the promised ballot and the last slot voted on. So an acceptor whose journal is damaged can
//! keep its promise, and knows in which slots it may have lost votes. It still accepts proposals, but makes no promise
//! to a new leader until those slots are truncated. As in Alagappan et al., *Protocol-Aware Recovery for
//! Consensus-Based Storage*, FAST 2018, a node can recover data from others, but not its own promises.

use kvs_process::process::{Context, StoreContext};

use super::{Acceptor, Durable, LOST_VOTES, Record};
use crate::stores::paxos::{Ballot, Rule};

/// The minimum number of journal records between checkpoints, unless the `limits` option lowers it.
const CHECKPOINT_AFTER_RECORDS: u32 = 64;

impl Acceptor {
    /// Recovers the promises and votes from the journal. If the journal is so damaged that even the promised ballot is
    /// lost, the acceptor refuses to start.
    pub(in crate::stores::paxos) fn recover(&mut self, cx: &mut Context<'_, Self>) {
        // With this safety rule switched off, a restarted acceptor has forgotten everything.
        if cx.incarnation() > 0 && !cx.rule(Rule::AcceptorJournal, true) {
            return;
        }

        let (recovered, salvaged_hard_state) = match self.journal.recover(cx.disk()) {
            Ok(recovered) => (recovered, None),
            Err(damaged) => match damaged.promise {
                Some(promise) => (damaged.before, Some(promise)),
                None => return cx.refuse_to_start(damaged.fault),
            },
        };
        let (snapshot, records) = recovered.unwrap_or_default();
        self.durable = snapshot;
        for record in records {
            self.durable.apply(record);
        }

        // The journal is damaged, but a copy of `Durable::hard_state` has survived. So the acceptor can keep its
        // promise, and knows in which slots it may have lost votes.
        if let Some([num, proposer_id, next_slot]) = salvaged_hard_state {
            self.durable.promised = Ballot {
                num: u32::try_from(num).unwrap_or(u32::MAX),
                proposer_id: u32::try_from(proposer_id).unwrap_or(u32::MAX),
            };
            self.durable.lost_before = next_slot;
            cx.mark(LOST_VOTES, next_slot);
        }
        self.checkpoint(cx);
    }

    /// Applies a change in memory, and appends it to the journal.
    pub(super) fn persist(&mut self, record: &Record, cx: &mut Context<'_, Self>) {
        self.durable.apply(record.clone());
        if self.config.rules.is_on(Rule::AcceptorJournal) {
            self.journal.promise(self.durable.hard_state());
            self.journal.append(cx.disk(), record);
        }

        // A checkpoint rewrites every accepted slot. Put it off until the journal has at least that many records, so
        // that it costs no more than writing the records did.
        let accepted = u32::try_from(self.durable.accepted.len()).unwrap_or(u32::MAX);
        let min_records = accepted.max(self.config.limits.records(CHECKPOINT_AFTER_RECORDS));
        if self.journal.is_checkpoint_due(min_records, cx.disk()) {
            self.checkpoint(cx);
        }
    }

    fn checkpoint(&mut self, cx: &mut Context<'_, Self>) {
        if self.config.rules.is_on(Rule::AcceptorJournal) {
            self.journal.promise(self.durable.hard_state());
            self.journal.checkpoint(cx.disk(), &self.durable);
        }
    }
}

impl Durable {
    /// Whether disk damage may have destroyed votes for slots that are not truncated yet.
    pub(super) fn has_lost_votes(&self) -> bool {
        self.truncated < self.lost_before
    }

    /// Returns the promised ballot's number and proposer, and [`next_slot`](Self::next_slot). Every journal record
    /// repeats these three numbers, so that they survive even if some records are damaged.
    fn hard_state(&self) -> [u64; 3] {
        [
            self.promised.num.into(),
            self.promised.proposer_id.into(),
            self.next_slot(),
        ]
    }

    /// Returns the slot after the last one in which the acceptor may have voted.
    fn next_slot(&self) -> u64 {
        let last = self.accepted.last_key_value();
        last.map_or(self.truncated, |(slot, _)| slot + 1).max(self.lost_before)
    }
}
