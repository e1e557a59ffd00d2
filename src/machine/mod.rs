//! Support for a user's [`StateMachine`], which has two roles.
//!
//! As a specification, the machine defines the commands that clients send, and the responses that are correct;
//! [`one_copy`] checks a run against it. As an implementation, it runs on the replicas of a built-in backend;
//! `replicated` installs it there.

mod one_copy;
#[cfg(feature = "stores")]
pub(crate) mod replicated;

use kvs_process::data::fail;
use kvs_process::model::{KVSOperation as Op, takes_operations};
pub(crate) use kvs_process::model::{from_response, to_op};
use kvs_search::explore::specification;

use self::one_copy::OneCopyCheck;
use crate::erased_store::ErasedStore;
use crate::{Guarantee, Random};

/// Your own state machine, for [`Raft`](crate::backend::Raft), [`MultiPaxos`](crate::backend::MultiPaxos),
/// [`Rabia`](crate::backend::Rabia) and the other backends that order requests.
///
/// Each replica starts with `Default`, and executes the same commands in the same order. The backend takes care of
/// retries, journals and snapshots. Schneider, *Implementing Fault-Tolerant Services Using the State Machine Approach*,
/// ACM Computing Surveys 1990.
///
/// `hunt(&store).check(Guarantee::Linearizability)` checks:
///
/// - A single, unreplicated copy of the machine could have produced all the responses. In other words, the machine
///   serves as its own specification. The same check applies if your own [`Process`](crate::Process) handles the
///   commands.
/// - The machine is deterministic: it doesn't depend on a clock, on random numbers or on the iteration order of a
///   `HashMap`.
/// - Its state survives serialization.
/// - The machine doesn't panic, and its [`invariant`](StateMachine::invariant) holds. **Only these two checks can find
///   a mistake in the machine's own logic.** The responses are compared with another copy of the same machine, which
///   would make the same mistake.
///
/// ```
/// use kvs_zoo::backend::Raft;
/// use kvs_zoo::prelude::*;
///
/// #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
/// struct Seats { taken: u32 }
///
/// #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
/// struct Book(u32);
///
/// impl StateMachine for Seats {
///     type Command = Book;
///     type Response = bool;
///
///     fn apply_command(&mut self, Book(seats): &Book) -> bool {
///         let has_room = self.taken < 4; // The fix: `self.taken + seats <= 4`.
///         self.taken += if has_room { *seats } else { 0 };
///         has_room
///     }
///
///     fn random_command(random: &mut Random<'_>) -> Book {
///         Book(1 + random.below(3))
///     }
///
///     fn invariant(&self) -> Result<(), String> {
///         if self.taken <= 4 { Ok(()) } else { Err("overbooked".into()) }
///     }
/// }
///
/// let store = KVSServer::<Seats, _, _>::new(Raft, Leader);
/// assert!(Cluster::new(&store, Seed(1))?.client("Alice").call(Book(2))?);
///
/// let error = hunt(&store).check(Guarantee::Linearizability).unwrap_err();
/// assert!(error.failure().unwrap().reason().contains("overbooked"));
/// # Ok::<(), Error>(())
/// ```
#[doc(inline)]
pub use kvs_process::model::StateMachine;

/// Makes `M` the store's specification: clients send random commands of `M`, and the responses are checked against a
/// single copy of `M`.
pub(crate) fn set_specification<M: StateMachine>(mut store: ErasedStore) -> ErasedStore {
    // If the commands are the standard key-value operations, the built-in workload and checkers already cover them.
    if !takes_operations::<M>() {
        store.config.custom.specification =
            Some(specification(random_request::<M>, Guarantee::Linearizability, || {
                Box::new(OneCopyCheck::<M>::new())
            }));
    }
    store
}

fn random_request<M: StateMachine>(random: &mut Random<'_>) -> Op {
    to_op::<M>(M::random_command(random)).unwrap_or_else(|error| fail(error.to_string()))
}
