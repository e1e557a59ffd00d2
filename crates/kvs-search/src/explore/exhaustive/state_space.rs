//! A breadth-first search through any state space, independent of the simulator.
//!
//! States are recognized by their fingerprints, so each is explored only once. If two steps lead to the same state in
//! either order, only one order is tried (see [`StateSpace::is_redundant`]). That saves steps without missing any
//! state.

use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::iter;

use kvs_check::linearizable::memo::{Memo, fingerprint};
use kvs_process::store::Guarantee;
use serde::Serialize;

/// The number of new states between two progress reports.
const REPORT_INTERVAL: u64 = 1024;

/// A state space: states and the choices that lead from one to the next.
pub trait StateSpace: Clone {
    /// A step to another state.
    type Choice: PartialEq;

    /// Returns a hash that is equal for equivalent states.
    fn fingerprint(&self) -> u128;

    /// Adds every step that is possible in this state to the list.
    fn add_choices(&self, choices: &mut Vec<Self::Choice>);

    /// Returns the state after one of the choices.
    #[must_use]
    fn after(self, choice: &Self::Choice) -> Self;

    /// Whether `choice` can be skipped right after `last`, because the opposite order leads to the same state. The
    /// answer is only used if both steps were possible in the previous state.
    ///
    /// The answers must be consistent: there must be one total order of all steps, such that this only returns true if
    /// `choice` comes before `last` in it. Otherwise, the search could skip both orders and miss states.
    fn is_redundant(_last: &Self::Choice, _choice: &Self::Choice) -> bool {
        false
    }
}

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Exploration<Found> {
    /// The number of distinct states.
    pub states: u64,
    /// The number of steps that were tried.
    pub steps: u64,
    /// The number of steps in the longest path that the search has followed to a new state.
    pub max_depth: u32,
    /// Whether all reachable states were explored.
    pub is_complete: bool,
    /// The first thing that the search found, such as a counterexample, or `None` if it found nothing.
    pub found: Option<Found>,
    /// Whether the search stayed breadth-first, which means that `found` was reached by a shortest path. False if the
    /// queue outgrew [`SearchLimits::breadth`].
    pub is_breadth_first: bool,
    /// Whether there was nothing to check, because no request was answered in any state. Only
    /// [`explore`](super::explore) sets this.
    pub is_vacuous: bool,
    /// The store's guarantees that were tested, without those that they imply. Only [`explore`](super::explore) sets
    /// this.
    pub tested: Vec<Guarantee>,
}

impl<Found> Exploration<Found> {
    /// Returns the result of a search that has seen only its first state.
    fn new() -> Self {
        Self {
            states: 1,
            steps: 0,
            max_depth: 0,
            is_complete: false,
            found: None,
            is_breadth_first: true,
            is_vacuous: false,
            tested: Vec::new(),
        }
    }
}

/// How far a search goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SearchLimits {
    /// The maximum number of states to see.
    pub states: u64,
    /// The queue length up to which the search is breadth-first. While more states are queued, it goes depth-first,
    /// which saves memory but may not find the shortest path to a match.
    pub breadth: usize,
}

/// A state that was seen and not yet explored.
struct QueuedState<S: StateSpace> {
    state: S,
    depth: u32,
    /// The choice that led to this state, or `None` for the initial state.
    reached_by: Option<TakenChoice<S::Choice>>,
}

/// All choices that were possible in the previous state, and the index of the one that was taken.
struct TakenChoice<C> {
    choices: Rc<[C]>,
    index: usize,
}

impl<S: StateSpace> QueuedState<S> {
    /// Whether `choice` can be skipped in this state, because taking it before the previous step leads to the same
    /// result.
    fn is_redundant(&self, choice: &S::Choice) -> bool {
        let Some(TakenChoice { choices, index }) = &self.reached_by else {
            return false;
        };
        S::is_redundant(&choices[*index], choice) && choices.contains(choice)
    }
}

/// Explores reachable states until `find_match` returns a match or the limit is reached. Returns the match with its
/// state.
///
/// Regularly calls `may_go_on` with the number of states so far, and stops if that returns false.
pub fn search<S: StateSpace, Match>(
    first: S,
    limits: SearchLimits,
    find_match: impl Fn(&S) -> Option<Match>,
    may_go_on: &mut impl FnMut(u64) -> bool,
) -> Exploration<(S, Match)> {
    let mut seen = Memo::default();
    seen.insert(first.fingerprint());
    let mut exploration = Exploration::new();
    let mut queue = VecDeque::from([QueuedState {
        state: first,
        depth: 0,
        reached_by: None,
    }]);
    // These lists are reused, because this loop runs a million times a second.
    let mut possible = Vec::new();
    let mut to_try = Vec::new();

    loop {
        let is_queue_full = queue.len() > limits.breadth;
        let next = if is_queue_full {
            queue.pop_back()
        } else {
            queue.pop_front()
        };
        let Some(next) = next else { break };
        exploration.is_breadth_first &= !is_queue_full;
        if let Some(found) = find_match(&next.state) {
            exploration.found = Some((next.state, found));
            return exploration;
        }

        next.state.add_choices(&mut possible);
        let choices: Rc<[S::Choice]> = possible.drain(..).collect();
        to_try.clear();
        to_try.extend((0..choices.len()).filter(|index| !next.is_redundant(&choices[*index])));

        let depth = next.depth + 1;
        // `repeat_n` moves the state into the last iteration, which saves a clone.
        for (index, state) in to_try.iter().copied().zip(iter::repeat_n(next.state, to_try.len())) {
            exploration.steps += 1;
            let state = state.after(&choices[index]);
            let is_new = seen.insert(state.fingerprint());
            if !is_new {
                continue;
            }

            let reached_by = Some(TakenChoice {
                choices: choices.clone(),
                index,
            });
            queue.push_back(QueuedState {
                state,
                depth,
                reached_by,
            });
            exploration.states += 1;
            exploration.max_depth = exploration.max_depth.max(depth);
            let is_report_due = exploration.states.is_multiple_of(REPORT_INTERVAL);
            if exploration.states >= limits.states || (is_report_due && !may_go_on(exploration.states)) {
                return exploration;
            }
        }
    }

    exploration.is_complete = true;
    exploration
}

/// Returns a fingerprint of any value that can be serialized.
pub fn fingerprint_of(value: &impl Serialize) -> u128 {
    // Most values fit into this buffer, which saves an allocation.
    let mut buffer = [0; 1024];
    match postcard::to_slice(value, &mut buffer) {
        Ok(bytes) => fingerprint(&*bytes),
        // Serializing plain data into memory does not fail.
        Err(_) => fingerprint(postcard::to_allocvec(value).unwrap_or_default().as_slice()),
    }
}
