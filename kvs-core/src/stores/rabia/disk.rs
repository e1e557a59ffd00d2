//! State of a Rabia replica that survives a crash, and the deletion of old decisions.
//!
//! A replica must never contradict itself. So besides its decisions, it stores each message that it sends about its
//! *open slot*, the first slot of the log that it has not decided. The journal holds a [`Checkpoint`], followed by a
//! [`Record`] for each later change.
//!
//! This module gives [`Rabia`] its methods for writing and recovering the journal.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::StoreContext;
use kvs_process::replication::majority;
use serde::{Deserialize, Serialize};

use super::agreement::{Parameters, SlotAgreement, SlotMessage};
use super::{COMPACTED, Cx, LogCommand, Message, RESUMED, Rabia, Rule, SILENT};
use crate::storage::MachineSnapshot;

/// A change since the last checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    /// A message that the replica is about to send.
    Sent { slot: u64, message: SlotMessage },
    /// The request that a majority has proposed. A replica that has learned this request stores it before sending its
    /// next message.
    MajorityRequest { slot: u64, command: LogCommand },
    /// The final content of a slot.
    Decided { slot: u64, command: LogCommand },
}

/// All of a replica's state on disk at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// The first slot that is not executed.
    slot: u64,
    machine: MachineSnapshot,
    /// Past decisions, kept for replicas that lack them.
    decided: SortedMap<u64, LogCommand>,
    /// The replica's own messages about the open slot.
    sent: Vec<SlotMessage>,
    /// The request that a majority has proposed for the open slot, if known.
    majority_request: Option<LogCommand>,
    /// After damage to its disk, the replica takes no part in slots before this one.
    silent_until: u64,
}

impl Rabia {
    /// Recovers the decisions and this replica's own messages from disk.
    pub(super) fn on_boot(&mut self, cx: &mut Cx<'_>) {
        let recovered = match self.journal.recover(cx.disk()) {
            Ok(recovered) => recovered,
            // The damaged journal may be missing messages that the replica has sent. To avoid contradicting them, the
            // replica only listens until the others have decided the slot that it was working on.
            Err(damaged) => match damaged.promise {
                Some([slot]) => {
                    self.silent_until = slot + 1;
                    cx.mark(SILENT, slot);
                    damaged.before
                }
                None => return cx.refuse_to_start(damaged.fault),
            },
        };

        let mut majority_request = None;
        if let Some((checkpoint, records)) = recovered {
            let is_restored = cx.restore(&checkpoint.machine);
            if !is_restored {
                return;
            }
            majority_request = self.replay(checkpoint, records, cx);
        }

        if self.is_silent() {
            // The recovered messages may be incomplete, so the replica must not continue from them.
            self.sent.clear();
        }
        self.resume_open_slot(majority_request, cx);
        self.checkpoint(cx);

        // Messages written before the crash may not have been sent.
        self.resend_messages(cx);
        if cx.incarnation() > 0 {
            self.send_to_all(&Message::CatchUp { from: self.slot }, cx);
        } else {
            // This is the first boot, so assume that the others start at slot 0 too.
            self.peer_slots = self.others().map(|other| (other, 0)).collect();
        }
    }

    /// Continues the agreement on the open slot, if the replica had made a proposal for it before the crash.
    fn resume_open_slot(&mut self, majority_request: Option<LogCommand>, cx: &mut Cx<'_>) {
        if let Some(SlotMessage::Proposal(mine)) = self.sent.first() {
            cx.mark(RESUMED, self.slot);
            self.pending.add(mine, cx.machine);
            let parameters = Parameters {
                options: &self.options,
                ..self.parameters()
            };
            self.agreement = SlotAgreement::restore(self.me, &self.sent, majority_request, parameters);
        }
    }

    /// Loads a checkpoint and applies the records after it. Returns the request that a majority has proposed for the
    /// open slot, if the journal has it.
    fn replay(&mut self, checkpoint: Checkpoint, records: Vec<Record>, cx: &mut Cx<'_>) -> Option<LogCommand> {
        self.slot = checkpoint.slot;
        self.decided = checkpoint.decided;
        self.sent = checkpoint.sent;
        self.silent_until = self.silent_until.max(checkpoint.silent_until);

        let mut majority_request = checkpoint.majority_request;
        for record in records {
            match record {
                Record::Sent { slot, message } if slot == self.slot => self.sent.push(message),
                Record::MajorityRequest { slot, command } if slot == self.slot => majority_request = Some(command),
                Record::Decided { slot, command } if slot == self.slot => {
                    majority_request = None;
                    self.execute(command, cx);
                }
                Record::Sent { .. } | Record::MajorityRequest { .. } | Record::Decided { .. } => {}
            }
        }
        majority_request
    }

    /// Whether the replica must stay out of the open slot, because its damaged disk may have lost messages that it has
    /// already sent.
    pub(super) fn is_silent(&self) -> bool {
        self.slot < self.silent_until
    }

    /// Makes all later journal records repeat the highest slot that the replica may have worked on, so that this number
    /// survives damage to any one record.
    pub(super) fn promise_slot(&mut self) {
        self.journal
            .promise([self.slot.max(self.silent_until.saturating_sub(1))]);
    }

    /// Writes a message about the open slot to the journal.
    #[track_caller]
    pub(super) fn persist_message(&mut self, message: &SlotMessage, cx: &mut Cx<'_>) {
        // Also store the request that a majority has proposed. After a crash, this replica may have to attach that
        // request to a `State` message, and every other replica that knows the request may be down.
        if !self.has_stored_request
            && let Some(command) = self.agreement.majority_request(self.parameters()).cloned()
        {
            self.journal.append(
                cx.disk(),
                &Record::MajorityRequest {
                    slot: self.slot,
                    command,
                },
            );
            self.has_stored_request = true;
        }
        self.journal.append(
            cx.disk(),
            &Record::Sent {
                slot: self.slot,
                message: message.clone(),
            },
        );
    }

    pub(super) fn checkpoint(&mut self, cx: &mut Cx<'_>) {
        let mut checkpoint = Checkpoint {
            slot: self.slot,
            machine: cx.machine.snapshot(),
            decided: self.decided.clone(),
            sent: Vec::new(),
            majority_request: None,
            silent_until: self.silent_until,
        };
        if self.options.rules.is_on(Rule::PersistVotes) {
            checkpoint.sent = self.sent.clone();
            checkpoint.majority_request = self.agreement.majority_request(self.parameters()).cloned();
        }

        self.promise_slot();
        self.journal.checkpoint(cx.disk(), &checkpoint);
    }

    /// Writes a snapshot every `snapshot_every` slots, and deletes decisions that a majority has executed. A replica
    /// that lacks one of them can get a snapshot from that majority.
    pub(super) fn compact(&mut self, cx: &mut Cx<'_>) {
        if !self.slot.is_multiple_of(u64::from(self.options.snapshot_every)) {
            return;
        }

        let kept = self.decided.split_off(&self.slot_reached_by_majority());
        if !self.decided.is_empty() {
            cx.mark(COMPACTED, self.slot);
        }
        self.decided = kept;
        self.checkpoint(cx);
    }

    /// Returns the highest slot that a majority of the replicas is known to have reached.
    fn slot_reached_by_majority(&self) -> u64 {
        let mut slots: Vec<u64> = self.peer_slots.values().copied().chain([self.slot]).collect();
        slots.sort_unstable();
        let quorum = majority(self.parameters().replicas);
        slots
            .into_iter()
            .rev()
            .nth(quorum.saturating_sub(1) as usize)
            .unwrap_or(0)
    }
}
