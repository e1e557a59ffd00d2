//! Composes a store with a user's state machine, and checks that machine.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::Arc;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::Model;
use kvs_check::{Budget, Undecided, Verdict};
use kvs_core::catalog::parts::Values;
/// Your own state machine, for [`Raft`](crate::Raft), [`MultiPaxos`](crate::MultiPaxos), [`Rabia`](crate::Rabia) and
/// the other backends that order requests.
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
use kvs_process::model::{
    KVSOperation as Op, KVSResponse as Answer, Key, MachineState, Outcome, Value, takes_operations,
};
pub(crate) use kvs_process::model::{from_answer, to_op};
use kvs_process::store::InitialState;
use kvs_sim::check::Proof;
use kvs_sim::explore::{CustomCheck, specification};
use kvs_sim::{HistoryEvent, Runner};
use serde::{Deserialize, Serialize};

use crate::blueprint::Blueprint;
use crate::data::{decode, encode, to_bytes};
use crate::guard::{catch, fail};
use crate::{Guarantee, KVStoreSMR, KeyValue, Random};

/// Makes a store that orders requests execute them on this machine.
pub(crate) fn add_to<M: StateMachine>(mut blueprint: Blueprint) -> Blueprint {
    let machine = MachineState::new(M::default());
    if machine.get::<KVStoreSMR>().is_some() {
        blueprint.config = Values::Smr.put_into(blueprint.config);
    } else if machine.get::<KeyValue>().is_some() {
        blueprint.config = Values::KeyValue.put_into(blueprint.config);
    } else {
        let initial = if takes_operations::<M>() { machine } else { MachineState::new(PerKey::<M>::default()) };
        blueprint.config = blueprint.config.with_values(InitialState::Machine(initial));
        blueprint.config.custom.has_own_storage = true;
    }
    specify::<M>(blueprint)
}

/// Makes clients send the commands of this machine, and makes it the model for their responses.
pub(crate) fn specify<M: StateMachine>(mut blueprint: Blueprint) -> Blueprint {
    if !takes_operations::<M>() {
        blueprint.config.custom.specification =
            Some(specification(random_request::<M>, Guarantee::Linearizability, || Box::new(OneCopy::<M>::new())));
    }
    blueprint
}

fn random_request<M: StateMachine>(random: &mut Random<'_>) -> Op {
    to_op::<M>(M::random_command(random)).unwrap_or_else(|why| fail(why.to_string()))
}

/// A user's machine for each key. It executes the commands that travel as custom operations, and checks each step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct PerKey<M>(BTreeMap<Key, Arc<M>>);

impl<M: StateMachine> StateMachine for PerKey<M> {
    type Command = Op;
    type Response = Answer;

    fn apply_command(&mut self, op: &Op) -> Answer {
        let Op::Custom(op) = op else { return Answer::UNSUPPORTED };
        let Some(command) = op.data.to() else { return Answer::UNSUPPORTED };
        let before = self.0.get(&op.key).cloned().unwrap_or_default();
        let (after, response) = checked_step(&*before, &command);
        if op.is_write {
            self.0.insert(op.key.clone(), Arc::new(after));
        }
        Answer::Custom(encode(&response))
    }

    fn random_command(random: &mut Random<'_>) -> Op {
        random_request::<M>(random)
    }

    fn stored_keys(&self) -> Vec<Key> {
        self.0.keys().cloned().collect()
    }

    fn stored_value(&self, key: &Key) -> Option<Value> {
        Some(Value::abridged(&format!("{:?}", self.0.get(key)?)))
    }

    fn describe(&self, key: &Key) -> Option<String> {
        Some(format!("{key} = {:?}", self.0.get(key)?))
    }

    fn retain_keys(&mut self, keeps: &dyn Fn(&Key) -> bool) {
        self.0.retain(|key, _| keeps(key));
    }

    fn take_over(&mut self, moved: &Self) {
        self.0.extend(moved.0.clone());
    }
}

/// Executes a command, and returns the next state and the response. Fails the run if the machine breaks its contract.
fn checked_step<M: StateMachine>(before: &M, command: &M::Command) -> (M, M::Response) {
    // In the decoded twin, hash maps have another order, as at another replica.
    let (mut after, mut twin): (M, M) = (before.clone(), decode(&to_bytes(before)));
    let (response, twins_response) = catch(|| (after.apply_command(command), twin.apply_command(command)))
        .unwrap_or_else(|why| fail(format!("{why}\n  state:   {before:?}\n  command: {command:?}")));
    if after != twin || response != twins_response {
        fail(format!(
            "the state machine is not deterministic: does it read a clock, a random number or the order of a \
             HashMap?\n  state:   {before:?}\n  command: {command:?}\n  once:    {response:?}, {after:?}\n  \
             again:   {twins_response:?}, {twin:?}"
        ));
    }
    let restored: M = decode(&to_bytes(&after));
    if restored != after {
        fail(format!("the state doesn't survive serialization:\n  before: {after:?}\n  after:  {restored:?}"));
    }
    let step = || format!("\n  before:  {before:?}\n  command: {command:?}\n  after:   {after:?}");
    if M::is_read(command) && after != *before {
        fail(format!("`is_read` is true for a command that changes the state{}", step()));
    }
    if let Err(why) = after.invariant() {
        fail(format!("the invariant is broken: {why}{}", step()));
    }
    (after, response)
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
