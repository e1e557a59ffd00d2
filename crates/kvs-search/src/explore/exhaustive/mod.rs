//! Explores every run of a small cluster, as a model checker does.
//!
//! In each state, any message in flight may arrive next. Within the given [`Bounds`], timers also fire, messages are
//! lost or duplicated, and servers crash. Simulated time does not advance, so runs differ only in the order of events.
//!
//! [`explore`] combines two parts. [`search`] works on any [`StateSpace`], such as a model of a protocol's core, and
//! [`ClusterState`] is the state space of a simulated cluster.

mod cluster;
mod guarantees;
mod state_space;

use core::cell::{Cell, RefCell};

use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Span;
use kvs_sim::Operation;

pub use self::cluster::{Bounds, ClusterState, Transition};
use self::guarantees::GuaranteeChecks;
pub use self::state_space::{Exploration, SearchLimits, StateSpace, fingerprint_of, search};
use super::Counterexample;

/// The [`SearchLimits::breadth`] for clusters. A queue of this many states takes about 200 MB.
const BREADTH: usize = 1 << 14;

/// The latency of all links. It never elapses, because simulated time does not advance during a search.
const LATENCY: Span = Span::from_secs(10);

/// Explores the states that a cluster can reach with these calls, until a guarantee or an invariant breaks.
///
/// Regularly calls `may_go_on` with the number of states so far, and stops if that returns false.
pub fn explore(
    config: &ClusterConfig,
    calls: &[(NodeId, Call)],
    bounds: Bounds,
    may_go_on: &mut impl FnMut(u64) -> bool,
) -> Exploration<Counterexample> {
    let config = &exploration_config(config);
    let first = ClusterState::new(config, calls, bounds);
    let limits = SearchLimits {
        states: bounds.states,
        breadth: BREADTH,
    };

    let checked_histories = RefCell::default();
    let guarantees = RefCell::new(GuaranteeChecks::new(config));
    let has_answer = Cell::new(false);
    let find_violation = |state: &ClusterState| {
        if !has_answer.get() {
            has_answer.set(state.history().operations().iter().any(Operation::is_answered));
        }
        state.violation(
            config,
            bounds,
            &mut checked_histories.borrow_mut(),
            &mut guarantees.borrow_mut(),
        )
    };
    let exploration = search(first, limits, find_violation, may_go_on);

    Exploration {
        states: exploration.states,
        steps: exploration.steps,
        max_depth: exploration.max_depth,
        is_complete: exploration.is_complete,
        found: exploration
            .found
            .map(|(state, violation)| state.to_counterexample(config, violation)),
        is_breadth_first: exploration.is_breadth_first,
        is_vacuous: !has_answer.get(),
        tested: guarantees.into_inner().tested(),
    }
}

/// Adapts a configuration so that the search makes all decisions: links don't deliver, lose or duplicate messages by
/// themselves, and disks sync at once.
pub fn exploration_config(config: &ClusterConfig) -> ClusterConfig {
    let mut adapted = config.clone();
    adapted.links.latency_min = LATENCY;
    adapted.links.latency_max = LATENCY;
    adapted.links.loss = Probability::NEVER;
    adapted.links.duplication = Probability::NEVER;
    if config
        .options()
        .any(|(option, _)| option.name == "sync-latency" && config.has_effect(option))
    {
        adapted.disks.sync_latency = Span::ZERO;
    }
    adapted
}
