//! A hash of how a run has gone, with which a link notices that another release plays its run differently.

use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;

use kvs_process::message::Message;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;
use xxhash_rust::xxh64::xxh64;

/// A hash of the replies that clients have got, with their times, and of the number of steps. It doesn't depend on the
/// platform, or on any wording.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fingerprint(u64);

impl Fingerprint {
    /// Adds the number of events and inputs, which tells runs apart in which only the servers behave differently.
    pub(super) fn with_steps(self, steps: u64) -> Self {
        Self(xxh64(&steps.to_le_bytes(), self.0))
    }
}

impl Observer for Fingerprint {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::ToOutside {
            message: Message::Returned(returned),
            ..
        } = event
        {
            // Serializing plain data into memory can't fail.
            let reply = postcard::to_allocvec(&(now, &returned.outcome)).unwrap_or_default();
            self.0 = xxh64(&reply, self.0);
        }
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}", self.0)
    }
}

impl FromStr for Fingerprint {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        u64::from_str_radix(text, 16).map(Self)
    }
}
