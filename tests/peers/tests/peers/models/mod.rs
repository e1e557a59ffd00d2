//! Protocol cores without the rest of the store, as models for two model checkers.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};

use kvs_search::explore::exhaustive::{SearchLimits, StateSpace, search};
use stateright::{Checker, Model, Property};

pub(crate) mod paxos;
pub(crate) mod rabia;

/// A state of a model, with a safety check.
pub(crate) trait Core:
    StateSpace<Choice: Clone + fmt::Debug + PartialEq + Send + Sync + 'static> + Clone + Send + Sync + 'static
{
    /// Returns the safety property that this state violates, if any.
    fn broken(&self) -> Option<&'static str>;
}

/// The verdict of a model checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// No state is unsafe.
    Holds { states: u64 },
    /// The nearest unsafe state is this many steps away.
    Broken { steps: usize, violation: &'static str },
}

/// Explores all states, the nearest first.
const UNLIMITED: SearchLimits = SearchLimits {
    states: u64::MAX,
    breadth: usize::MAX,
};

/// Runs our own search.
pub(crate) fn our_verdict<C: Core>(first: &C) -> Verdict {
    let first = Reached {
        core: first.clone(),
        steps: 0,
    };
    let searched = search(first, UNLIMITED, |reached| reached.core.broken(), &mut |_| true);
    match searched.found {
        Some((reached, violation)) => Verdict::Broken {
            steps: reached.steps,
            violation,
        },
        None => Verdict::Holds {
            states: searched.states,
        },
    }
}

/// Returns all values that a property has in any reachable state, and the number of states.
pub(crate) fn reachable_values<C: Core, P: Ord>(first: &C, property: impl Fn(&C) -> P) -> (BTreeSet<P>, u64) {
    let found = RefCell::new(BTreeSet::new());
    let record = |core: &C| {
        found.borrow_mut().insert(property(core));
        None::<()>
    };
    let searched = search(first.clone(), UNLIMITED, record, &mut |_| true);
    (found.into_inner(), searched.states)
}

/// A state with its distance from the first one.
#[derive(Clone)]
struct Reached<C> {
    core: C,
    steps: usize,
}

impl<C: Core> StateSpace for Reached<C> {
    type Choice = C::Choice;

    fn fingerprint(&self) -> u128 {
        self.core.fingerprint()
    }

    fn add_choices(&self, choices: &mut Vec<C::Choice>) {
        self.core.add_choices(choices);
    }

    fn after(self, choice: &C::Choice) -> Self {
        Self {
            core: self.core.after(choice),
            steps: self.steps + 1,
        }
    }
}

/// Runs `stateright`.
pub(crate) fn stateright_verdict<C: Core>(first: &C) -> Verdict {
    let checker = StaterightModel(first.clone()).checker().spawn_bfs().join();
    match checker.discovery("safe") {
        None => Verdict::Holds {
            states: checker.unique_state_count() as u64,
        },
        Some(path) => {
            let states = path.into_states();
            let last = states.last().and_then(|Fingerprinted(core)| core.broken());
            Verdict::Broken {
                steps: states.len() - 1,
                violation: last.expect("the path ends in an unsafe state"),
            }
        }
    }
}

/// A core as a `stateright` model.
struct StaterightModel<C>(C);

/// A state that `stateright` identifies by its fingerprint.
#[derive(Clone)]
struct Fingerprinted<C>(C);

impl<C: StateSpace> fmt::Debug for Fingerprinted<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0.fingerprint())
    }
}

impl<C: StateSpace> Hash for Fingerprinted<C> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.fingerprint().hash(hasher);
    }
}

impl<C: StateSpace> PartialEq for Fingerprinted<C> {
    fn eq(&self, other: &Self) -> bool {
        self.0.fingerprint() == other.0.fingerprint()
    }
}

impl<C: Core> Model for StaterightModel<C> {
    type State = Fingerprinted<C>;
    type Action = C::Choice;

    fn init_states(&self) -> Vec<Fingerprinted<C>> {
        vec![Fingerprinted(self.0.clone())]
    }

    fn actions(&self, state: &Fingerprinted<C>, actions: &mut Vec<C::Choice>) {
        state.0.add_choices(actions);
    }

    fn next_state(&self, last: &Fingerprinted<C>, action: C::Choice) -> Option<Fingerprinted<C>> {
        Some(Fingerprinted(last.0.clone().after(&action)))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(
            "safe",
            |_: &Self, Fingerprinted(core): &Fingerprinted<C>| core.broken().is_none(),
        )]
    }
}
