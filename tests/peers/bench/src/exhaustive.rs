//! Compares the exhaustive search with `stateright` on a model of two-phase commit.
//!
//! The model follows the specification `TwoPhase` of Gray and Lamport, "Consensus on Transaction Commit" (2006),
//! appendix A.2.

use kvs_search::explore::exhaustive::{SearchLimits, StateSpace, fingerprint_of, search};
use serde::Serialize;
use stateright::{Checker, Model, Property};

use crate::table::Row;
use crate::timing::{compare, processor_time};

const MANAGERS: usize = 7;
const ALL: SearchLimits = SearchLimits {
    states: u64::MAX,
    breadth: usize::MAX,
};

pub fn rows() -> Vec<Row> {
    let figures = compare(1, || processor_time(ours), || processor_time(theirs));
    vec![Row::new(
        format!("all states of two-phase commit, {MANAGERS} participants"),
        "stateright",
        figures,
    )]
}

/// The state of a resource manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Manager {
    Working,
    Prepared,
    Committed,
    Aborted,
}

/// A transaction. Its messages are never removed, so each can arrive repeatedly.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Transaction {
    managers: [Manager; MANAGERS],
    /// Which managers have sent that they are prepared.
    sent: [bool; MANAGERS],
    /// Which of these messages the coordinator has received.
    received: [bool; MANAGERS],
    /// The decision, once the coordinator has sent it.
    is_committed: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Action {
    Decide { commit: bool },
    ReceivePrepared(usize),
    Prepare(usize),
    AbortAlone(usize),
    ReceiveDecision(usize),
}

impl Action {
    /// The only manager that takes part.
    fn manager(self) -> Option<usize> {
        match self {
            Self::Decide { .. } => None,
            Self::ReceivePrepared(manager)
            | Self::Prepare(manager)
            | Self::AbortAlone(manager)
            | Self::ReceiveDecision(manager) => Some(manager),
        }
    }
}

impl Transaction {
    fn new() -> Self {
        let none = [false; MANAGERS];
        Self {
            managers: [Manager::Working; MANAGERS],
            sent: none,
            received: none,
            is_committed: None,
        }
    }

    fn add_actions(&self, actions: &mut Vec<Action>) {
        if self.is_committed.is_none() {
            actions.push(Action::Decide { commit: false });
            if self.received == [true; MANAGERS] {
                actions.push(Action::Decide { commit: true });
            }
        }
        for manager in 0..MANAGERS {
            if self.is_committed.is_some() {
                actions.push(Action::ReceiveDecision(manager));
            } else if self.sent[manager] {
                actions.push(Action::ReceivePrepared(manager));
            }
            if self.managers[manager] == Manager::Working {
                actions.extend([Action::Prepare(manager), Action::AbortAlone(manager)]);
            }
        }
    }

    fn act(&mut self, action: Action) {
        match action {
            Action::Decide { commit } => self.is_committed = Some(commit),
            Action::ReceivePrepared(manager) => self.received[manager] = true,
            Action::Prepare(manager) => {
                self.managers[manager] = Manager::Prepared;
                self.sent[manager] = true;
            }
            Action::AbortAlone(manager) => self.managers[manager] = Manager::Aborted,
            Action::ReceiveDecision(manager) => {
                let is_committed = self.is_committed.expect("it was sent");
                self.managers[manager] = if is_committed {
                    Manager::Committed
                } else {
                    Manager::Aborted
                };
            }
        }
    }

    fn is_consistent(&self) -> bool {
        !(self.managers.contains(&Manager::Committed) && self.managers.contains(&Manager::Aborted))
    }
}

impl StateSpace for Transaction {
    type Choice = Action;

    fn fingerprint(&self) -> u128 {
        fingerprint_of(self)
    }

    fn add_choices(&self, actions: &mut Vec<Action>) {
        self.add_actions(actions);
    }

    fn after(mut self, action: &Action) -> Self {
        self.act(*action);
        self
    }

    fn is_redundant(last: &Action, action: &Action) -> bool {
        last.manager()
            .zip(action.manager())
            .is_some_and(|(last, manager)| manager < last)
    }
}

/// The same model for `stateright`.
struct Commit;

impl Model for Commit {
    type State = Transaction;
    type Action = Action;

    fn init_states(&self) -> Vec<Transaction> {
        vec![Transaction::new()]
    }

    fn actions(&self, state: &Transaction, actions: &mut Vec<Action>) {
        state.add_actions(actions);
    }

    fn next_state(&self, last: &Transaction, action: Action) -> Option<Transaction> {
        let mut next = last.clone();
        next.act(action);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("consistent", |_: &Self, state: &Transaction| {
            state.is_consistent()
        })]
    }
}

/// Returns the number of states.
fn ours() -> u64 {
    let searched = search(
        Transaction::new(),
        ALL,
        |state| (!state.is_consistent()).then_some(()),
        &mut |_| true,
    );
    assert!(searched.is_complete && searched.found.is_none());
    searched.states
}

fn theirs() -> u64 {
    let checker = Commit.checker().spawn_bfs().join();
    checker.assert_properties();
    checker.unique_state_count() as u64
}
