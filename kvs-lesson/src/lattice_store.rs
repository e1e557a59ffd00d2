//! Turns the source code of a lattice (a CRDT) into a store that runs on the ordinary gossip protocol.
//!
//! A [`LatticeType`] holds the code and builds the store. Each replica holds an [`InterpretedValue`], which implements
//! [`AnyCrdt`] by calling the interpreter, so the rest of the simulator treats it like a compiled CRDT.
//!
//! A compiled CRDT reports a failure by panicking, but a panic can't be caught in the browser. So an interpreted value
//! stores its error instead, and the run's checks find it there.
//!
//! A scene can add [`LatticeCheck`]s, two of which are implemented here. One is about the lattice's *answer*, the
//! result of its `answer` method: once a replica has given an answer, it must never change or retract it. The other
//! calls a *check method* of the lattice, which tests whether a state is right for the updates that have led to it.

use std::any::Any;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use kvs_core::catalog::parts::BackendKind;
use kvs_interpreter::{Error, Lattice, LatticeOp, LatticeValue};
use kvs_process::data::{AnyData, Encoded, to_bytes};
use kvs_process::model::{
    AnyCrdt, CausalVersion, CustomOp, Dependencies, Flaw, HybridTimestamp, KVSOperation, KVStoreError, Key, Replica,
    StoredCrdt, Value, VectorClock,
};
use kvs_process::store::{ClusterConfig, InitialState, Store, StoreInfo};
use kvs_search::explore::{WorkLimit, use_crdt};
use kvs_sim::check::PANIC;
use kvs_sim::schedule::LatticeCheck;
use serde::{Serialize, Serializer};

use crate::lattice_history::{UpdateHistory, latest_updates};

/// The name of the [`Flaw`] that is reported when a replica takes back an answer that was supposed to be final.
pub(crate) const RETRACTION: &str = "no retraction";
/// The name of the [`Flaw`] that is reported when one of a scene's [check methods](LatticeCheck::Method) fails.
pub(crate) const CHECK_METHOD: &str = "the scene's check";

/// The code of a lattice, and the checks that its scene adds.
pub(crate) struct LatticeType {
    code: Arc<Lattice>,
    checks: Vec<LatticeCheck>,
    has_seen_answered: AtomicBool,
    has_seen_unanswered: AtomicBool,
}

impl LatticeType {
    /// Combines a lattice's code with the checks of its scene.
    ///
    /// If `checks` contains a [`LatticeCheck::Method`], the store must have at most three replicas, and they must never
    /// crash. Such a check needs an [`UpdateHistory`], which only works under these conditions.
    pub(crate) fn new(code: Arc<Lattice>, checks: Vec<LatticeCheck>) -> Arc<Self> {
        Arc::new(Self {
            code,
            checks,
            has_seen_answered: AtomicBool::new(false),
            has_seen_unanswered: AtomicBool::new(false),
        })
    }

    /// Loads a lattice from a standalone file, without any checks from a scene.
    pub(crate) fn from_file(text: &str) -> Result<Arc<Self>, Error> {
        let lines = u32::try_from(text.lines().count()).unwrap_or(u32::MAX);
        let all_lines = 1..lines + 1;
        Ok(Self::new(Lattice::from_file(text, &[all_lines])?.into(), Vec::new()))
    }

    /// Returns the lattice that a store's values belong to, or `None` if the store doesn't use an interpreted lattice.
    pub(crate) fn from_config(config: &ClusterConfig) -> Option<Arc<Self>> {
        let InitialState::Crdt(initial) = config.values.initial_state() else {
            return None;
        };
        Some(initial.get::<InterpretedValue>()?.lattice.clone())
    }

    /// Returns the limit for random runs of this lattice. Without it, a state that grows with each update can make one
    /// run take minutes.
    pub(crate) fn work_limit(&self) -> WorkLimit {
        /// In operations of the interpreter. They take about two seconds.
        const WORK_PER_SEED: u64 = 20_000_000;

        let code = self.code.clone();
        WorkLimit::new(WORK_PER_SEED, move || code.work())
    }

    /// Builds a store that acts as `KVSServer::new(Gossip::default(), Sticky)` would if the lattice were compiled.
    pub(crate) fn store(self: &Arc<Self>, info: StoreInfo) -> Result<Store, Error> {
        let count = u32::try_from(self.code.updates().len()).unwrap_or(u32::MAX);
        if count == 0 {
            return Err(Error::in_line(1, "`updates` must return an update"));
        }

        let initial = InterpretedValue::new(self, self.code.bottom()?, UpdateHistory::default());
        let mut config = BackendKind::GOSSIP.config();
        let lattice = self.clone();
        use_crdt(&mut config, initial.into_stored(), move |random| {
            lattice.request(random.below(count) as usize)
        });
        config.custom.has_interpreted_values = true;
        config.custom.file = self.code.notes().clone();
        Ok(Store::new(info, config))
    }

    /// Returns the name and the request of each of the lattice's first `count` updates.
    pub(crate) fn requests(&self, count: usize) -> Vec<(String, KVSOperation)> {
        let names = self.code.updates().take(count).enumerate();
        names
            .map(|(update, name)| (name.into(), self.request(update)))
            .collect()
    }

    /// Whether any state checked so far has given an [answer](Lattice::answer).
    pub(crate) fn has_seen_answered(&self) -> bool {
        self.has_seen_answered.load(Ordering::Relaxed)
    }

    /// Whether any state checked so far has given no answer.
    pub(crate) fn has_seen_unanswered(&self) -> bool {
        self.has_seen_unanswered.load(Ordering::Relaxed)
    }

    /// Whether the code has reached a limit of the interpreter, as with an endless loop.
    pub(crate) fn has_reached_limit(&self) -> bool {
        self.code.limit_error().is_some()
    }

    /// Records that a state with an answer, or a state without one, has been seen. [`LatticeCheck::Nontrivial`] passes
    /// only if both kinds occur.
    fn record_answer(&self, answer: Option<&str>) {
        let has_seen = match answer {
            Some(_) => &self.has_seen_answered,
            None => &self.has_seen_unanswered,
        };
        has_seen.store(true, Ordering::Relaxed);
    }

    /// Returns the request that applies the update with this index. All requests use the same key.
    fn request(&self, update: usize) -> KVSOperation {
        let name = self.code.updates().nth(update).unwrap_or_default();
        let data = Encoded {
            bytes: to_bytes(&(update as u64)).into(),
            text: name.into(),
        };
        KVSOperation::Custom(Arc::new(CustomOp {
            key: Key::abridged("x"),
            is_write: true,
            data,
        }))
    }

    fn check_methods(&self) -> impl Iterator<Item = &str> {
        self.checks
            .iter()
            .filter(|check| matches!(check, LatticeCheck::Method { .. }))
            .map(LatticeCheck::name)
    }
}

/// Decodes the index of the update in a request that [`LatticeType::request`] has built.
fn update_index(write: &CustomOp) -> Option<usize> {
    postcard::from_bytes::<u64>(&write.data.bytes).ok()?.try_into().ok()
}

/// The value of a key at one replica.
#[derive(Clone)]
struct InterpretedValue {
    lattice: Arc<LatticeType>,
    state: LatticeValue,
    /// The updates that have led to `state`. They are only recorded if the scene has a `LatticeCheck::Method`, which
    /// needs them.
    history: UpdateHistory,
    /// The state before the last update or merge.
    before: Option<LatticeValue>,
    /// The run-time error that has stopped the code, if any. `state` is then the last state before the error.
    error: Option<Error>,
    /// How the last update has broken the contract of a CRDT, if it has.
    flaw: Option<Flaw>,
    /// The state's label, cached because checks and pictures ask for it repeatedly.
    label: OnceLock<Value>,
}

/// Returns the run-time error that occurred while computing or checking `value`. Always `None` for a compiled value.
pub(crate) fn error_in(value: &StoredCrdt) -> Option<Error> {
    let value = value.get::<InterpretedValue>()?;
    value.error.clone().or_else(|| value.find_flaw().err())
}

impl InterpretedValue {
    fn new(lattice: &Arc<LatticeType>, state: LatticeValue, history: UpdateHistory) -> Self {
        Self {
            lattice: lattice.clone(),
            state,
            history,
            before: None,
            error: None,
            flaw: None,
            label: OnceLock::new(),
        }
    }

    fn into_stored(self) -> StoredCrdt {
        StoredCrdt::Typed(Arc::new(self))
    }

    fn has_failed(&self) -> bool {
        self.error.is_some() || self.flaw.is_some()
    }

    /// Runs an update or a merge. Returns the new value, and whether it differs from the old one: in its state, in its
    /// history, or by having an error.
    fn apply(&self, operation: LatticeOp<&LatticeValue>, history: UpdateHistory) -> (StoredCrdt, bool) {
        match self.lattice.code.apply(operation) {
            Ok((state, has_changed)) => {
                let has_changed = has_changed || history.version() != self.history.version();
                let new = Self {
                    before: Some(self.state.clone()),
                    ..Self::new(&self.lattice, state, history)
                };
                (new.into_stored(), has_changed)
            }
            Err(error) => {
                let failed = Self {
                    error: Some(error),
                    ..self.clone()
                };
                (failed.into_stored(), true)
            }
        }
    }

    /// Runs the lattice's own invariant and the scene's checks. Fails if their code hits a run-time error.
    fn find_flaw(&self) -> Result<Option<Flaw>, Error> {
        let LatticeType { code, checks, .. } = &*self.lattice;
        if let Some(why) = code.broken_invariant(&self.state)? {
            return Ok(Some(Flaw {
                name: Flaw::INVARIANT,
                description: format!("the invariant is broken: {why}"),
            }));
        }

        if checks.contains(&LatticeCheck::Monotonic) {
            let answer = code.answer(&self.state)?;
            self.lattice.record_answer(answer.as_deref());
            if let Some(description) = self.describe_retraction(answer)? {
                return Ok(Some(Flaw {
                    name: RETRACTION,
                    description,
                }));
            }
        }

        for method in self.lattice.check_methods() {
            let all: Vec<usize> = self.history.events().map(|event| event.update).collect();
            let latest = latest_updates(self.history.events());
            if let Some(message) = code.run_check(method, &self.state, &all, &latest)? {
                return Ok(Some(Flaw {
                    name: CHECK_METHOD,
                    description: format!("it {message}"),
                }));
            }
        }
        Ok(None)
    }

    /// Describes how the last update or merge has changed the lattice's answer, which is now `new`. Returns `None` if
    /// the answer is the same, or if there was none before.
    fn describe_retraction(&self, new: Option<String>) -> Result<Option<String>, Error> {
        let code = &self.lattice.code;
        let Some(before) = &self.before else { return Ok(None) };
        let Some(old) = code.answer(before)? else {
            return Ok(None);
        };
        if new.as_ref() == Some(&old) {
            return Ok(None);
        }

        let change = new.map_or_else(|| "retracts its answer".into(), |new| format!("says “{new}”"));
        let old_state = code.label(before)?;
        let new_state = code.label(&self.state)?;
        Ok(Some(format!(
            "it said “{old}” with {old_state}, but {change} with {new_state}"
        )))
    }
}

impl AnyCrdt for InterpretedValue {
    fn decode(&self, bytes: &[u8]) -> Option<StoredCrdt> {
        let (state, history): (&[u8], UpdateHistory) = postcard::from_bytes(bytes).ok()?;
        Some(Self::new(&self.lattice, self.lattice.code.decode(state)?, history).into_stored())
    }

    fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<StoredCrdt, KVStoreError> {
        let KVSOperation::Custom(write) = op else {
            return Err(KVStoreError::Unsupported);
        };
        let update = update_index(write).ok_or(KVStoreError::Unsupported)?;
        let mut history = self.history.clone();
        if self.lattice.check_methods().next().is_some() {
            history.add(replica.id.node.index(), update);
        }

        let operation = LatticeOp::Update {
            state: &self.state,
            update,
            replica: replica.id,
        };
        let (updated, _) = self.apply(operation, history);
        Ok(updated)
    }

    fn merged(&self, other: &StoredCrdt) -> Option<(StoredCrdt, bool)> {
        let theirs = other.get::<Self>()?;

        // If either value has an error or a flaw, make that value the result. That way, it gets stored, and the run's
        // checks find it.
        if self.has_failed() {
            return Some((self.clone().into_stored(), false));
        }
        if theirs.has_failed() {
            return Some((other.clone(), true));
        }

        let history = self.history.join(&theirs.history);
        Some(self.apply(LatticeOp::Merge(&self.state, &theirs.state), history))
    }

    fn panic(&self) -> Option<String> {
        self.error.as_ref().map(describe_error)
    }

    fn flaw(&self) -> Option<Flaw> {
        let to_flaw = |error: &Error| Flaw {
            name: PANIC,
            description: describe_error(error),
        };
        if let Some(error) = &self.error {
            return Some(to_flaw(error));
        }
        if let Some(flaw) = &self.flaw {
            return Some(flaw.clone());
        }
        self.find_flaw().unwrap_or_else(|error| Some(to_flaw(&error)))
    }

    fn failing(&self, flaw: Flaw) -> StoredCrdt {
        // The caller has tested an update by merging the new state into the old one. If `merge` itself hit a run-time
        // error, that error is the real cause of `flaw`, so repeat the merge to find out.
        let merged = self
            .before
            .as_ref()
            .map(|before| self.lattice.code.apply(LatticeOp::Merge(before, &self.state)));
        let error = self.error.clone().or(merged.and_then(Result::err));
        Self {
            error,
            flaw: Some(flaw),
            ..self.clone()
        }
        .into_stored()
    }

    fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String> {
        let updates: Vec<usize> = writes.iter().filter_map(|write| update_index(write)).collect();
        let lost = self
            .lattice
            .code
            .lost_updates(&self.state, &updates)
            .map_err(|error| describe_error(&error))?;
        lost.map_or(Ok(()), Err)
    }

    fn reading(&self) -> Option<String> {
        self.lattice
            .code
            .reading(&self.state)
            .unwrap_or_else(|error| Some(describe_error(&error)))
    }

    fn strings(&self) -> Option<Vec<Value>> {
        let label = self.label.get_or_init(|| {
            let text = self
                .lattice
                .code
                .label(&self.state)
                .unwrap_or_else(|error| describe_error(&error));
            Value::abridged(&text)
        });
        Some(vec![label.clone()])
    }

    fn context(&self) -> VectorClock {
        VectorClock::default()
    }

    fn timestamp(&self) -> Option<HybridTimestamp> {
        None
    }

    fn version(&self) -> Option<(CausalVersion, &Dependencies)> {
        None
    }
}

fn describe_error(error: &Error) -> String {
    format!("it stops in {error}")
}

impl AnyData for InterpretedValue {
    fn as_any(&self) -> &dyn Any {
        self
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<Self>().is_some_and(|other| {
            self.state.bytes() == other.state.bytes()
                && self.history.version() == other.history.version()
                && self.error == other.error
        })
    }

    fn encode(&self) -> Vec<u8> {
        to_bytes(&(&**self.state.bytes(), &self.history))
    }
}

impl fmt::Debug for InterpretedValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.lattice.code.debug(&self.state).fmt(f)
    }
}

/// Serializes the `Debug` text for human-readable formats. Binary formats use [`AnyData::encode`].
impl Serialize for InterpretedValue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{self:?}"))
    }
}
