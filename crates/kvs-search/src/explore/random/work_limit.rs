//! Cuts a random run short if the store's code is too slow to finish it.

use alloc::string::String;
use alloc::sync::Arc;
use core::fmt;

use kvs_sim::check::Violation;

/// The name of the violation that stops a run. It is no fault of the store, so it is never reported.
const OUT_OF_WORK: &str = "work limit";

/// The work that a store's code may do for one seed. A run that exceeds it neither passes nor fails.
#[derive(Clone)]
pub struct WorkLimit {
    meter: Arc<dyn Fn() -> u64 + Send + Sync>,
    per_seed: u64,
    /// The meter's reading when the seed began.
    start: u64,
}

impl WorkLimit {
    /// Creates a limit. `meter` returns the total work of the store's code so far, in the same unit as `per_seed`.
    ///
    /// Only one thread may run that code, or a run would be charged for the work of others.
    pub fn new(per_seed: u64, meter: impl Fn() -> u64 + Send + Sync + 'static) -> Self {
        Self {
            start: meter(),
            meter: Arc::new(meter),
            per_seed,
        }
    }

    /// Returns the limit for a seed that begins now.
    pub(super) fn restarted(&self) -> Self {
        Self {
            start: (self.meter)(),
            ..self.clone()
        }
    }

    pub(super) fn check(&self) -> Result<(), Violation> {
        if (self.meter)() - self.start > self.per_seed {
            return Err(Violation::invariant(OUT_OF_WORK, String::new()));
        }
        Ok(())
    }

    pub(super) fn has_caused(violation: &Violation) -> bool {
        violation.name() == OUT_OF_WORK && !violation.is_user_written()
    }
}

impl fmt::Debug for WorkLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("WorkLimit").field(&self.per_seed).finish()
    }
}
