//! Checks a user's [`Crdt`](kvs_process::model::Crdt), compiled or interpreted, on the states that replicas reach.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::{BrokenLaw, ByReading, CustomOp, Flaw, KVSOperation, Key, Law, Merge, Stored};
use kvs_process::process::NodeId;
use kvs_process::random::Random;
use kvs_process::status::StorageRef;
use kvs_process::store::{AnyValueType, ClusterConfig, Guarantee, InitialState, Names};

use super::{CustomCheck, specification};
use crate::check::{CheckedRun, PANIC, Violation, have_caught_up};
use crate::{Input, Runner};

/// The laws are checked on so many states of a key. That takes cubic time.
const SAMPLE_MAX: usize = 6;
/// After so many states of a key, the sample has only the last two. Larger states cost more, and seldom show more.
const THOROUGH_STATES: usize = 40;

/// Makes a store that gossips keep a user's type of values. `initial` is its default, and `request` draws an update.
pub fn use_crdt(
    config: &mut ClusterConfig,
    initial: Stored,
    request: impl Fn(&mut Random<'_>) -> KVSOperation + Send + Sync + 'static,
) {
    config.values = AnyValueType::new(InitialState::Crdt(initial));
    config.custom.has_own_storage = true;
    config.custom.specification = Some(specification(request, Guarantee::Convergence, || Box::new(Checks::default())));
}

#[derive(Default)]
struct Checks {
    /// The last value of each key at each replica, so that a step without changes encodes nothing.
    checked: BTreeMap<(NodeId, Key), Stored>,
    samples: BTreeMap<Key, Sample>,
    pasts: BTreeMap<(NodeId, Key), Past>,
}

/// A few earlier states of a key at one replica. Each later state must include them, however much later it is.
#[derive(Default)]
struct Past {
    /// The number of states so far.
    count: usize,
    states: Vec<State>,
}

impl Past {
    /// Adds a state, and checks it against one of the earlier ones, in turn.
    fn add(&mut self, stored: &Stored) -> Result<(), Violation> {
        let new = State::of(ByReading(stored.clone()));
        self.count += 1;
        if let Some(index) = self.count.checked_rem(self.states.len()) {
            let old = &self.states[index];
            let broken = Law::Inflation.check([old, &new, &new], &mut |a, b| join(a, b, &mut BTreeMap::new()))?;
            if let Some(BrokenLaw { results, .. }) = broken {
                let states = format!("\n  old       = {old:?}\n  new       = {new:?}\n  old ⊔ new = {:?}", results[0]);
                let what = format!("a late copy of a replica's old state changes its new one{states}");
                return Err(Violation::of_invariant(Law::Inflation.name(), what));
            }
        }
        if self.count.is_power_of_two() {
            self.states.push(new);
        }
        Ok(())
    }
}

/// Some of the states that a key has had, at any replica. A message can bring each of them at any later time.
#[derive(Default)]
struct Sample {
    /// The digests of all states.
    seen: BTreeSet<u64>,
    /// The newest is the last.
    states: Vec<State>,
    /// The merges that are known, by the digests of their operands.
    joins: BTreeMap<(u64, u64), (State, bool)>,
}

#[derive(Clone)]
struct State {
    digest: u64,
    value: ByReading,
}

impl State {
    fn of(value: ByReading) -> Self {
        Self { digest: value.0.digest(), value }
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl fmt::Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl Sample {
    /// Adds a state, and checks the laws with it.
    fn add(&mut self, stored: &Stored) -> Result<(), Violation> {
        let state = State::of(ByReading(stored.clone()));
        if !self.seen.insert(state.digest) {
            return Ok(());
        }
        if self.seen.len() > THOROUGH_STATES {
            self.states.drain(..self.states.len() - 1);
            self.joins.clear();
        } else if self.states.len() == SAMPLE_MAX {
            // The digest serves as a random number, so that some old states stay.
            self.states.remove(usize::from(state.digest.to_le_bytes()[0]) % (SAMPLE_MAX - 1));
        }
        self.states.push(state);
        match Law::check_last(&self.states, &mut |a, b| join(a, b, &mut self.joins))? {
            // `Debug` has put the user's texts between quotes.
            Some(broken) => Err(Violation::of_invariant(broken.law.name(), broken.to_string())),
            None => Ok(()),
        }
    }
}

fn join(a: &State, b: &State, known: &mut BTreeMap<(u64, u64), (State, bool)>) -> Result<(State, bool), Violation> {
    if let Some(known) = known.get(&(a.digest, b.digest)) {
        return Ok(known.clone());
    }
    let mut joined = a.value.clone();
    let has_changed = joined.merge(&b.value);
    if let Some(what) = joined.0.panic() {
        let states = format!("\n  in the merge of {a:?}\n  with {b:?}");
        return Err(Violation::in_users_words(PANIC, what + &states));
    }
    let result = (State::of(joined), has_changed);
    known.insert((a.digest, b.digest), result.clone());
    Ok(result)
}

impl CustomCheck for Checks {
    fn after_step(&mut self, runner: &Runner) -> Result<(), Violation> {
        let mut has_changed = false;
        for (node, key, stored) in values(runner) {
            let last = self.checked.insert((node, key.clone()), stored.clone());
            if last.is_some_and(|last| last.is_same(stored)) {
                continue;
            }
            if let Some(Flaw { name, mut what }) = stored.flaw() {
                if name == Flaw::INVARIANT {
                    what += &state_line(key, stored, runner);
                }
                return Err(Violation { node: Some(node), ..Violation::in_users_words(name, what) });
            }
            self.samples.entry(key.clone()).or_default().add(stored)?;
            if !may_have_forgotten(runner) {
                self.pasts.entry((node, key.clone())).or_default().add(stored)?;
            }
            has_changed = true;
        }
        // The next update can make up for a lost one, so each moment at which the replicas agree counts.
        if has_changed { check_agreed_values(runner) } else { Ok(()) }
    }

    fn after_return(&mut self, runner: &Runner) -> Result<(), Violation> {
        check_agreed_values(runner)
    }
}

/// Checks that the values reflect all updates, if the replicas agree on them.
fn check_agreed_values(runner: &Runner) -> Result<(), Violation> {
    if !is_each_update_applied_once(runner) || !have_caught_up(&CheckedRun::so_far(runner)) {
        return Ok(());
    }
    let agreed: BTreeMap<&Key, &Stored> = values(runner).map(|(_, key, value)| (key, value)).collect();
    for (key, value) in agreed {
        let writes = writes_of(key, runner);
        if let Err(why) = value.check_updates(&writes) {
            let state = state_line(key, value, runner);
            let updates: Vec<String> = writes.iter().map(|write| write.data.to_string()).collect();
            let what = format!("replicas agree on a wrong value: {why}{state}\n  updates: [{}]", updates.join(", "));
            return Err(Violation::in_users_words("Updates", what));
        }
    }
    Ok(())
}

/// Returns a further line of a description, with a key and its value.
fn state_line(key: &Key, value: &Stored, runner: &Runner) -> String {
    let state = Names::new(runner.config()).replace_ids(&format!("{value:?}"));
    format!("\n  {key} = {state}")
}

fn values(runner: &Runner) -> impl Iterator<Item = (NodeId, &Key, &Stored)> {
    let stores = runner.config().server_ids().filter_map(|node| {
        let StorageRef::Lattice(store) = runner.world().node(node).as_server()?.storage() else { return None };
        Some(store.iter().map(move |(key, stored)| (node, key, stored)))
    });
    stores.flatten()
}

/// Whether a replica may have lost a state that it had.
fn may_have_forgotten(runner: &Runner) -> bool {
    runner.inputs().iter().any(|(_, input)| matches!(input, Input::Crash(_) | Input::Wipe(_) | Input::View { .. }))
}

/// Whether each update so far has taken effect exactly once, and is still at some replica.
fn is_each_update_applied_once(runner: &Runner) -> bool {
    let may_lose = |input: &Input| match input {
        Input::Crash(_) => !runner.config().server.journal,
        input => matches!(input, Input::Wipe(_) | Input::View { .. }),
    };
    let mut writes = runner.history().operations().iter().filter(|operation| operation.op().is_write());
    !runner.inputs().iter().any(|(_, input)| may_lose(input))
        && writes.all(|write| write.ended.as_ref().is_some_and(|ended| ended.outcome.is_success()))
}

fn writes_of<'a>(key: &Key, runner: &'a Runner) -> Vec<&'a CustomOp> {
    let writes = runner.history().operations().iter().filter_map(|operation| match operation.op() {
        KVSOperation::Custom(op) if op.is_write && op.key == *key => Some(&**op),
        _ => None,
    });
    writes.collect()
}
