//! Counts the verdicts of a comparison with brute force, which proves little unless both verdicts are common.

#[derive(Debug, Default)]
pub(crate) struct Tally {
    held: u64,
    broken: u64,
}

impl Tally {
    pub(crate) fn record(&mut self, holds: bool) {
        if holds {
            self.held += 1;
        } else {
            self.broken += 1;
        }
    }

    /// Returns how often the less common verdict occurred.
    pub(crate) fn rarer_count(&self) -> u64 {
        self.held.min(self.broken)
    }
}
