//! Decides whether a search that has found no violation has tested anything.

use super::tally::Occurrence;
use super::{CheckTarget, RandomRuns, Tally};

/// A search fails if no read ever returns a value, and more than this many reads have missed an acknowledged write. The
/// threshold is needed because in a short search, faults alone can leave every read empty.
const EMPTY_READS_MAX: u64 = 30;

/// The reason why a search doesn't pass even though none of its runs has failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum VacuousSearch {
    #[error("there was no run, so nothing was tested: ask for 1 or more")]
    NoRuns,
    #[error("no random run has failed, but the code was too slow to finish any of them")]
    TooSlow,
    #[error(
        "there is no invariant to check: use `Servers::invariant`, or give the process a `status` with a term or a \
         log. If its steps check themselves with `assert!`, use `check_assertions`"
    )]
    NoInvariants,
    #[error("{reason}, so the invariants have tested nothing")]
    InvariantsUntested { reason: &'static str },
    #[error("{reason}, so nothing was tested")]
    GuaranteesUntested { reason: &'static str },
}

impl Tally {
    /// Checks that the runs have tested something, so that they could have failed.
    pub(crate) fn check(&self, settings: &RandomRuns) -> Result<(), VacuousSearch> {
        if self.runs == 0 && self.cut_short > 0 {
            Err(VacuousSearch::TooSlow)
        } else if self.runs == 0 {
            Err(VacuousSearch::NoRuns)
        } else if !settings.guarantees().is_empty() {
            self.check_guarantees_tested()
        } else if settings.target == CheckTarget::Assertions {
            Ok(())
        } else {
            self.check_invariants_tested(settings)
        }
    }

    /// Whether any invariants were checked: the store's own, or the standard ones about terms and logs.
    pub(crate) fn has_invariants(&self, settings: &RandomRuns) -> bool {
        let has_term_or_log = self.leader != Occurrence::NotExpected || self.commit != Occurrence::NotExpected;
        settings.checks_invariants && (has_term_or_log || settings.config.testability().has_invariants)
    }

    fn check_invariants_tested(&self, settings: &RandomRuns) -> Result<(), VacuousSearch> {
        if !self.has_invariants(settings) {
            return Err(VacuousSearch::NoInvariants);
        }
        if self.messages == 0 && settings.config.servers > 1 {
            return Err(VacuousSearch::InvariantsUntested {
                reason: "no server ever got a message",
            });
        }

        let lacks_leader = self.leader == Occurrence::Missing && self.coverage.elections().is_none();
        let lacks_progress = self.answered == 0 && self.with_progress == 0;
        let reason = match self.commit {
            Occurrence::Missing if lacks_leader => "no server ever led, and no entry was ever committed",
            Occurrence::Missing => "no entry was ever committed",
            Occurrence::NotExpected if lacks_leader && lacks_progress => "no server ever led",
            Occurrence::NotExpected | Occurrence::Seen => return Ok(()),
        };
        Err(VacuousSearch::InvariantsUntested { reason })
    }

    fn check_guarantees_tested(&self) -> Result<(), VacuousSearch> {
        let reason = if self.answered_read == Occurrence::Missing {
            "no read was answered in any run"
        } else if self.answered_write == Occurrence::Missing {
            "no write was answered in any run"
        } else if self.answered == 0 {
            "no request was answered in any run"
        } else if !self.has_read_value && self.empty_reads > EMPTY_READS_MAX {
            "no read returned a value in any run"
        } else if self.unclaimed == self.runs {
            "a fault voided the guarantee in every run"
        } else if self.counted() == 0 {
            "the guarantee could not be decided in any run"
        } else {
            return Ok(());
        };
        Err(VacuousSearch::GuaranteesUntested { reason })
    }
}
