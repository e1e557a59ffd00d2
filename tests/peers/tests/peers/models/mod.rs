//! Protocol cores without the rest of the store, as models for two model checkers.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};

use kvs_sim::explore::exhaustive::{SearchLimits, StateSpace, search};
use stateright::{Checker, Model, Property};

pub(crate) mod paxos;
pub(crate) mod rabia;

/// A state of a model, with a safety check.
pub(crate) trait Core:
    StateSpace<Choice: Clone + fmt::Debug + PartialEq + Send + Sync + 'static> + Clone + Send + Sync + 'static
{
    fn broken(&self) -> Option<&'static str>;
}

/// The verdict of a model checker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// No state is unsafe.
    Holds { states: u64 },
    /// The nearest unsafe state is this many steps away.
    Broken { steps: usize, what: &'static str },
}

/// Explores all states, the nearest first.
const ALL: SearchLimits = SearchLimits {
    states: u64::MAX,
    breadth: usize::MAX,
};

/// Runs our own search.
pub(crate) fn ours<C: Core>(first: &C) -> Verdict {
    let first = Way {
        core: first.clone(),
        steps: 0,
    };
    let searched = search(first, ALL, |way| way.core.broken(), &mut |_| true);
    match searched.found {
        Some((way, what)) => Verdict::Broken { steps: way.steps, what },
        None => Verdict::Holds {
            states: searched.states,
        },
    }
}

/// Returns all values that a property has in any reachable state, and the number of states.
pub(crate) fn all<C: Core, P: Ord>(first: &C, property: impl Fn(&C) -> P) -> (BTreeSet<P>, u64) {
    let found = RefCell::new(BTreeSet::new());
    let look = |core: &C| {
        found.borrow_mut().insert(property(core));
        None::<()>
    };
    let searched = search(first.clone(), ALL, look, &mut |_| true);
    (found.into_inner(), searched.states)
}

/// A state with its distance from the first one.
#[derive(Clone)]
struct Way<C> {
    core: C,
    steps: usize,
}

impl<C: Core> StateSpace for Way<C> {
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
pub(crate) fn theirs<C: Core>(first: &C) -> Verdict {
    let checker = Checked(first.clone()).checker().spawn_bfs().join();
    match checker.discovery("safe") {
        None => Verdict::Holds {
            states: checker.unique_state_count() as u64,
        },
        Some(path) => {
            let states = path.into_states();
            let last = states.last().and_then(|Here(core)| core.broken());
            Verdict::Broken {
                steps: states.len() - 1,
                what: last.expect("the last state shows it"),
            }
        }
    }
}

/// A core as a `stateright` model.
struct Checked<C>(C);

#[derive(Clone)]
struct Here<C>(C);

impl<C: StateSpace> fmt::Debug for Here<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0.fingerprint())
    }
}

impl<C: StateSpace> Hash for Here<C> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.fingerprint().hash(hasher);
    }
}

impl<C: StateSpace> PartialEq for Here<C> {
    fn eq(&self, other: &Self) -> bool {
        self.0.fingerprint() == other.0.fingerprint()
    }
}

impl<C: Core> Model for Checked<C> {
    type State = Here<C>;
    type Action = C::Choice;

    fn init_states(&self) -> Vec<Here<C>> {
        vec![Here(self.0.clone())]
    }

    fn actions(&self, state: &Here<C>, actions: &mut Vec<C::Choice>) {
        state.0.add_choices(actions);
    }

    fn next_state(&self, last: &Here<C>, action: C::Choice) -> Option<Here<C>> {
        Some(Here(last.0.clone().after(&action)))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("safe", |_: &Self, Here(core): &Here<C>| {
            core.broken().is_none()
        })]
    }
}
