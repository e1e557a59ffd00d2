//! The lock as a state machine, which any protocol can replicate.

use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;

use super::Lock;

/// A request for the lock, with the time at which the leader got it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Acquire(pub Time);

impl StateMachine for Lock {
    type Command = Acquire;
    type Response = Option<u32>;

    fn apply_command(&mut self, &Acquire(now): &Acquire) -> Option<u32> {
        self.acquire(now)
    }

    fn random_command(random: &mut Random<'_>) -> Acquire {
        Acquire(Time::ZERO + Span::from_ms(random.below(5000).into()))
    }
}
