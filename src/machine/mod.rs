//! Checks that the responses of a store are those of one copy of a user's state machine.

#[cfg(feature = "stores")]
pub(crate) mod replicated;

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::Arc;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::Model;
use kvs_check::{Budget, Undecided, Verdict};
/// Your own state machine, for [`Raft`](crate::backend::Raft), [`MultiPaxos`](crate::backend::MultiPaxos),
/// [`Rabia`](crate::backend::Rabia) and the other backends that order requests.
///
/// Each replica starts with `Default`, and executes the same commands in the same order. The backend takes care of
/// retries, journals and snapshots. Schneider, *Implementing Fault-Tolerant Services Using the State Machine Approach*,
/// ACM Computing Surveys 1990.
///
/// `hunt(&store).check(Guarantee::Linearizability)` checks:
///
/// - One copy of the machine could have given all responses. So the machine is its own model, also for a
///   [`Process`](crate::Process) of yours.
/// - The machine is deterministic: it reads no clock, no random number and no order of a `HashMap`.
/// - Its state survives serialization.
/// - It doesn't panic, and its [`invariant`](StateMachine::invariant) holds. **Only these two find a mistake in its
///   logic,** which the model would share.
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
use kvs_process::model::{KVSOperation as Op, KVSResponse as Answer, Key, Outcome, takes_operations};
pub(crate) use kvs_process::model::{from_answer, to_op};
use kvs_sim::check::Proof;
use kvs_sim::explore::{CustomCheck, specification};
use kvs_sim::{HistoryEvent, Runner};

use crate::blueprint::ErasedStore;
use crate::data::{decode, to_bytes};
use crate::guard::fail;
use crate::{Guarantee, Random};

/// Makes clients send the commands of this machine, and makes it the model for their responses.
pub(crate) fn specify<M: StateMachine>(mut blueprint: ErasedStore) -> ErasedStore {
    if !takes_operations::<M>() {
        blueprint.config.custom.specification =
            Some(specification(random_request::<M>, Guarantee::Linearizability, || Box::new(OneCopy::<M>::new())));
    }
    blueprint
}

fn random_request<M: StateMachine>(random: &mut Random<'_>) -> Op {
    to_op::<M>(M::random_command(random)).unwrap_or_else(|why| fail(why.to_string()))
}

#[derive(Clone)]
struct MachineModel<M>(PhantomData<M>);

/// A command, and what is known about its outcome.
#[derive(Clone, Hash)]
enum Step {
    /// It has no response yet, or never gets one.
    Open {
        command: Arc<[u8]>,
        is_read: bool,
    },
    Answered {
        command: Arc<[u8]>,
        is_read: bool,
        response: Arc<[u8]>,
    },
    /// It had no effect.
    Refused,
}

impl<M: StateMachine> Model for MachineModel<M> {
    type State = Arc<[u8]>;
    type Op = Step;

    fn initial(&self) -> Arc<[u8]> {
        to_bytes(&M::default()).into()
    }

    fn step(&self, state: &Arc<[u8]>, step: &Step) -> Option<Arc<[u8]>> {
        let (Step::Open { command, .. } | Step::Answered { command, .. }) = step else { return Some(state.clone()) };
        let mut machine: M = decode(state);
        let found = machine.apply_command(&decode(command));
        match step {
            Step::Answered { response, .. } if found != decode(response) => None,
            _ if self.is_read(step) => Some(state.clone()),
            _ => Some(to_bytes(&machine).into()),
        }
    }

    fn is_read(&self, step: &Step) -> bool {
        match step {
            Step::Open { is_read, .. } | Step::Answered { is_read, .. } => *is_read,
            Step::Refused => true,
        }
    }
}

/// Checks that one copy of a machine could have given all responses.
struct OneCopy<M: StateMachine> {
    search: Linearizability<MachineModel<M>>,
    /// The number of each key's part in the search.
    parts: BTreeMap<Key, u32>,
    /// The number of calls and returns that the search has.
    fed: usize,
    /// Why the search has given up. It doesn't try again, because the history only gets longer.
    undecided: Option<Undecided>,
}

impl<M: StateMachine> OneCopy<M> {
    fn new() -> Self {
        Self {
            search: Linearizability::new(MachineModel(PhantomData)),
            parts: BTreeMap::new(),
            fed: 0,
            undecided: None,
        }
    }

    /// Passes an event to the search. All operations of the run are commands, so their numbers there are the same.
    #[expect(clippy::cast_possible_truncation, reason = "a run has far fewer operations")]
    fn feed(&mut self, event: HistoryEvent, runner: &Runner) {
        let (HistoryEvent::Called(index) | HistoryEvent::Returned(index)) = event;
        let operation = &runner.history().operations()[index];
        let Op::Custom(op) = operation.op() else { return };
        let (command, is_read) = (op.data.bytes.clone(), !op.is_write);
        match (event, operation.ended.as_ref().map(|ended| &ended.outcome)) {
            (HistoryEvent::Called(_), _) => {
                let next = self.parts.len() as u32;
                let part = *self.parts.entry(op.key.clone()).or_insert(next);
                self.search.call(part, Step::Open { command, is_read });
            }
            (_, Some(Outcome::Ok(Answer::Custom(response)))) => {
                self.search
                    .returned(index as u32, Step::Answered { command, is_read, response: response.bytes.clone() });
            }
            (_, Some(Outcome::Ok(_) | Outcome::Unavailable)) => self.search.returned(index as u32, Step::Refused),
            (_, Some(Outcome::MaybeClosed)) => self.search.returned_unknown(index as u32),
            (_, Some(Outcome::Maybe) | None) => {}
        }
    }
}

impl<M: StateMachine> CustomCheck for OneCopy<M> {
    fn judge(&mut self, runner: &Runner) -> Option<Verdict<Proof>> {
        /// Less than usual, because each step decodes and encodes a user's state.
        const BUDGET: Budget = Budget { steps: 10_000, ..Budget::LIVE };
        if let Some(why) = self.undecided {
            return Some(Verdict::Undecided(why));
        }
        let events = runner.history().events();
        events[self.fed..].iter().for_each(|event| self.feed(*event, runner));
        self.fed = events.len();
        let verdict = self.search.judge(BUDGET);
        if let Verdict::Undecided(why) = verdict {
            self.undecided = Some(why);
        }
        Some(verdict.map(|proof| Proof {
            operations: proof.operations.iter().map(|index| *index as usize).collect(),
            what: "one copy of the machine can't give these responses".into(),
        }))
    }
}
