//! The proposer's journal, which only holds the number of its last ballot.

use kvs_process::disk::StorageFault;
use kvs_process::process::Context;

use super::Proposer;
use crate::stores::paxos::Rule;

impl Proposer {
    /// Reads the last ballot number. Fails if damage has destroyed it.
    pub(super) fn recover(&mut self, cx: &mut Context<'_, Self>) -> Result<(), StorageFault> {
        if !self.config.rules.is_on(Rule::BallotJournal) {
            return Ok(());
        }
        self.last_ballot_num = match self.journal.recover(cx.disk()) {
            Ok(recovered) => recovered.map_or(0, |(num, _)| num),
            // The journal keeps a second copy of the number, which may have survived the damage.
            Err(damaged) => damaged
                .promise
                .and_then(|[num]| u32::try_from(num).ok())
                .ok_or(damaged.fault)?,
        };
        self.persist_ballot(cx);
        Ok(())
    }

    pub(super) fn persist_ballot(&mut self, cx: &mut Context<'_, Self>) {
        self.journal.promise([self.last_ballot_num.into()]);
        self.journal.checkpoint(cx.disk(), &self.last_ballot_num);
    }
}
