//! State that survives a crash, and truncation of past decisions.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::StoreContext;
use kvs_process::replication::majority;
use serde::{Deserialize, Serialize};

use super::agreement::{Parameters, Said, SlotAgreement};
use super::{COMPACTED, Cx, LogCommand, Message, RESUMED, Rabia, Rule, SILENT};
use crate::storage::MachineSnapshot;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    /// A message that the replica is about to send.
    Said {
        slot: u64,
        said: Said,
    },
    /// The request that a majority has proposed, stored with the replica's first message after it knows that.
    Held {
        slot: u64,
        command: LogCommand,
    },
    Decided {
        slot: u64,
        command: LogCommand,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// The first slot that is not executed.
    slot: u64,
    machine: MachineSnapshot,
    decided: SortedMap<u64, LogCommand>,
    said: Vec<Said>,
    held: Option<LogCommand>,
    silent_until: u64,
}

impl Rabia {
    /// Recovers the decisions and this replica's own messages from disk.
    pub(super) fn on_boot(&mut self, cx: &mut Cx<'_>) {
        let recovered = match self.journal.recover(cx.disk()) {
            Ok(recovered) => recovered,
            // The replica may have lost messages that it has sent, and must not contradict them. So it only listens
            // until the others have decided the slot that it was working on.
            Err(damaged) => match damaged.promise {
                Some([slot]) => {
                    self.silent_until = slot + 1;
                    cx.mark(SILENT, slot);
                    damaged.before
                }
                None => return cx.refuse_to_start(damaged.fault),
            },
        };
        let mut held = None;
        if let Some((snapshot, records)) = recovered {
            if !cx.restore(&snapshot.machine) {
                return;
            }
            (self.slot, self.decided, self.said) = (snapshot.slot, snapshot.decided, snapshot.said);
            held = snapshot.held;
            self.silent_until = self.silent_until.max(snapshot.silent_until);
            for record in records {
                match record {
                    Record::Said { slot, said } if slot == self.slot => self.said.push(said),
                    Record::Held { slot, command } if slot == self.slot => held = Some(command),
                    Record::Decided { slot, command } if slot == self.slot => {
                        held = None;
                        self.execute(command, cx);
                    }
                    Record::Said { .. } | Record::Held { .. } | Record::Decided { .. } => {}
                }
            }
        }
        if self.is_silent() {
            self.said.clear();
        }
        if let Some(Said::Proposal(mine)) = self.said.first() {
            cx.mark(RESUMED, self.slot);
            self.pending.add(mine, cx.machine);
            let rules = Parameters { options: &self.options, ..self.rules() };
            self.agreement = SlotAgreement::restored(self.me, &self.said, held, rules);
        }
        self.checkpoint(cx);
        // Messages written before the crash may not have been sent.
        self.resend_messages(cx);
        if cx.incarnation() > 0 {
            self.send_to_all(&Message::CatchUp { from: self.slot }, cx);
        } else {
            self.levels = self.others().map(|other| (other, 0)).collect();
        }
    }

    /// Whether the replica may have sent messages about the open slot that it has lost.
    pub(super) fn is_silent(&self) -> bool {
        self.slot < self.silent_until
    }

    /// Repeats in the journal which slot the replica is working on.
    pub(super) fn promise_slot(&mut self) {
        self.journal.promise([self.slot.max(self.silent_until.saturating_sub(1))]);
    }

    pub(super) fn checkpoint(&mut self, cx: &mut Cx<'_>) {
        let (said, held) = if self.options.rules.is_on(Rule::PersistVotes) {
            (self.said.clone(), self.agreement.most_proposed(self.rules()).cloned())
        } else {
            (Vec::new(), None)
        };
        let (slot, decided) = (self.slot, self.decided.clone());
        let snapshot =
            Checkpoint { slot, machine: cx.machine.snapshot(), decided, said, held, silent_until: self.silent_until };
        self.promise_slot();
        self.journal.checkpoint(cx.disk(), &snapshot);
    }

    /// Writes a snapshot every `snapshot_every` slots, and deletes decisions that a majority has executed. A replica
    /// that lacks one of them can get a snapshot from that majority.
    pub(super) fn compact(&mut self, cx: &mut Cx<'_>) {
        if !self.slot.is_multiple_of(u64::from(self.options.snapshot_every)) {
            return;
        }
        let kept = self.decided.split_off(&self.level_of_quorum());
        if !self.decided.is_empty() {
            cx.mark(COMPACTED, self.slot);
        }
        self.decided = kept;
        self.checkpoint(cx);
    }

    /// Returns the first slot that is not known to be decided at a majority. Any `n - f` replicas include one of that
    /// majority.
    fn level_of_quorum(&self) -> u64 {
        let mut levels: Vec<u64> = self.levels.values().copied().chain([self.slot]).collect();
        levels.sort_unstable();
        let quorum = majority(self.rules().replicas);
        levels.into_iter().rev().nth(quorum.saturating_sub(1) as usize).unwrap_or(0)
    }
}
