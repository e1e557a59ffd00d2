//! Runs the text of a value that merges on the real gossip, as a store like any other.
//!
//! An interpreted value can't panic, because a browser can't catch that. So a value whose code has stopped carries the
//! reason, and the checks of the run find it there.

use std::any::Any;
use std::fmt;
use std::iter::zip;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use kvs_core::catalog::parts::BackendKind;
use kvs_interpreter::{Error, Lattice, LatticeOp, LatticeValue};
use kvs_process::data::{AnyData, Encoded, to_bytes};
use kvs_process::model::{
    AnyCrdt, CausalVersion, CustomOp, Dependencies, Flaw, HybridTimestamp, KVSOperation, KVStoreError, Key, Replica,
    Stored, Value, VectorClock,
};
use kvs_process::store::{ClusterConfig, InitialState, Store, StoreInfo};
use kvs_sim::check::PANIC;
use kvs_sim::explore::use_crdt;
use kvs_sim::schedule::{LatticeCheck, LatticeScene};
use serde::{Deserialize, Serialize, Serializer};

/// The name of the flaw of a replica that has taken back its answer.
pub(crate) const RETRACTION: &str = "no retraction";
/// The name of the flaw of which a method of a scene complains.
pub(crate) const COMPLAINT: &str = "the scene's check";

/// A version vector: for each replica, the number of its updates. Checks use it, and the value knows nothing of it.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Heard(pub(crate) [u32; LatticeScene::REPLICAS_MAX]);

impl Heard {
    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }

    pub(crate) fn includes(self, other: Self) -> bool {
        zip(self.0, other.0).all(|(own, theirs)| own >= theirs)
    }

    pub(crate) fn join(self, other: Self) -> Self {
        Self(std::array::from_fn(|replica| self.0[replica].max(other.0[replica])))
    }
}

/// An update: what its replica had heard just after it, and its index among the value's updates.
pub(crate) type Event = (Heard, usize);

/// Returns the updates among these events that no other one has seen.
pub(crate) fn latest<'a>(events: impl Iterator<Item = &'a Event>) -> Vec<usize> {
    let mut latest: Vec<&Event> = Vec::new();
    for event in events {
        if !latest.iter().any(|(after, _)| after.includes(event.0)) {
            latest.retain(|(after, _)| !event.0.includes(*after));
            latest.push(event);
        }
    }
    latest.into_iter().map(|(_, update)| *update).collect()
}

/// A type of values, with the demands of its scene.
pub(crate) struct LatticeType {
    code: Arc<Lattice>,
    checks: Vec<LatticeCheck>,
    /// Whether some replica has had no answer, and whether some has had one.
    answers: [AtomicBool; 2],
}

impl LatticeType {
    /// `checks` are those of a scene. A store with a method among them has at most three replicas, which never crash.
    pub(crate) fn new(code: Arc<Lattice>, checks: Vec<LatticeCheck>) -> Arc<Self> {
        Arc::new(Self { code, checks, answers: Default::default() })
    }

    /// Reads a whole file.
    pub(crate) fn of_file(text: &str) -> Result<Arc<Self>, Error> {
        let lines = u32::try_from(text.lines().count()).unwrap_or(u32::MAX);
        let whole = 1..lines + 1;
        Ok(Self::new(Lattice::of_file(text, &[whole])?.into(), Vec::new()))
    }

    /// Returns the type of a store's values, if they are interpreted.
    pub(crate) fn of_store(config: &ClusterConfig) -> Option<Arc<Self>> {
        let InitialState::Crdt(initial) = config.values.initial_state() else { return None };
        Some(initial.get::<Interpreted>()?.of_type.clone())
    }

    /// Returns the store that `KVSServer::new(Gossip::default(), Sticky)` is for the compiled type.
    pub(crate) fn store(self: &Arc<Self>, info: StoreInfo) -> Result<Store, Error> {
        let count = u32::try_from(self.code.updates().len()).unwrap_or(u32::MAX);
        if count == 0 {
            return Err(Error::in_line(1, "`updates` must return an update"));
        }
        let initial = Interpreted::new(self, self.code.bottom()?, History::default());
        let mut config = BackendKind::GOSSIP.config();
        let of_type = self.clone();
        use_crdt(&mut config, initial.into_stored(), move |random| of_type.request(random.below(count) as usize));
        config.custom.has_interpreted_values = true;
        config.custom.file = self.code.notes().clone();
        Ok(Store::new(info, config))
    }

    /// Returns the first requests that a client can send, each with its name.
    pub(crate) fn requests(&self, count: usize) -> Vec<(String, KVSOperation)> {
        let names = self.code.updates().take(count).enumerate();
        names.map(|(update, name)| (name.into(), self.request(update))).collect()
    }

    /// Whether a replica has had an answer, or else none, in a run so far.
    pub(crate) fn has_seen_answer(&self, has_answer: bool) -> bool {
        self.answers[usize::from(has_answer)].load(Ordering::Relaxed)
    }

    /// Whether the code has reached a limit of the interpreter, as with an endless loop.
    pub(crate) fn has_reached_limit(&self) -> bool {
        self.code.limit().is_some()
    }

    fn request(&self, update: usize) -> KVSOperation {
        let name = self.code.updates().nth(update).unwrap_or_default();
        let data = Encoded { bytes: to_bytes(&(update as u64)).into(), text: name.into() };
        KVSOperation::Custom(Arc::new(CustomOp { key: Key::abridged("x"), is_write: true, data }))
    }

    fn methods(&self) -> impl Iterator<Item = &str> {
        self.checks.iter().filter(|check| matches!(check, LatticeCheck::Method { .. })).map(LatticeCheck::name)
    }
}

fn update_of(write: &CustomOp) -> Option<usize> {
    postcard::from_bytes::<u64>(&write.data.bytes).ok()?.try_into().ok()
}

/// The updates that have reached a value, by replica. It is empty unless a scene's method needs it.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct History([Arc<Vec<Event>>; LatticeScene::REPLICAS_MAX]);

impl History {
    fn heard(&self) -> Heard {
        let latest = self.0.iter().filter_map(|events| events.last());
        latest.fold(Heard::default(), |heard, (after, _)| heard.join(*after))
    }

    fn add(&mut self, replica: usize, update: usize) {
        let mut heard = self.heard();
        heard.0[replica] += 1;
        Arc::make_mut(&mut self.0[replica]).push((heard, update));
    }

    fn join(&self, other: &Self) -> Self {
        let longer = |replica: usize| std::cmp::max_by_key(&self.0[replica], &other.0[replica], |events| events.len());
        Self(std::array::from_fn(|replica| longer(replica).clone()))
    }

    fn events(&self) -> impl Iterator<Item = &Event> {
        self.0.iter().flat_map(|events| events.iter())
    }
}

/// The value of a key at one replica.
#[derive(Clone)]
struct Interpreted {
    of_type: Arc<LatticeType>,
    state: LatticeValue,
    history: History,
    /// The state before the last update or merge.
    before: Option<LatticeValue>,
    /// The line at which the code has stopped. The state is then the last one before that.
    error: Option<Error>,
    /// The contract that the last update has broken.
    flaw: Option<Flaw>,
    /// Checks and pictures ask for it again and again.
    label: OnceLock<Value>,
}

/// Returns the line at which the code of a value has stopped, if it is interpreted, and has.
pub(crate) fn error_in(value: &Stored) -> Option<Error> {
    let value = value.get::<Interpreted>()?;
    value.error.clone().or_else(|| value.checked().err())
}

impl Interpreted {
    fn new(of_type: &Arc<LatticeType>, state: LatticeValue, history: History) -> Self {
        Self { of_type: of_type.clone(), state, history, before: None, error: None, flaw: None, label: OnceLock::new() }
    }

    fn into_stored(self) -> Stored {
        Stored::Typed(Arc::new(self))
    }

    fn has_failed(&self) -> bool {
        self.error.is_some() || self.flaw.is_some()
    }

    /// Returns the value after an operation, and whether `merge` or the history says that it has changed.
    fn after(&self, operation: LatticeOp<&LatticeValue>, history: History) -> (Stored, bool) {
        match self.of_type.code.apply(operation) {
            Ok((state, has_changed)) => {
                let has_changed = has_changed || history.heard() != self.history.heard();
                let new = Self { before: Some(self.state.clone()), ..Self::new(&self.of_type, state, history) };
                (new.into_stored(), has_changed)
            }
            Err(error) => (Self { error: Some(error), ..self.clone() }.into_stored(), true),
        }
    }

    /// Checks the type's invariant, and the demands of its scene.
    fn checked(&self) -> Result<Option<Flaw>, Error> {
        let LatticeType { code, checks, .. } = &*self.of_type;
        if let Some(why) = code.broken_invariant(&self.state)? {
            return Ok(Some(Flaw { name: Flaw::INVARIANT, what: format!("the invariant is broken: {why}") }));
        }
        if checks.contains(&LatticeCheck::Monotonic)
            && let Some(what) = self.retraction()?
        {
            return Ok(Some(Flaw { name: RETRACTION, what }));
        }
        for method in self.of_type.methods() {
            let all: Vec<usize> = self.history.events().map(|(_, update)| *update).collect();
            if let Some(words) = code.complaint(method, &self.state, &all, &latest(self.history.events()))? {
                return Ok(Some(Flaw { name: COMPLAINT, what: format!("it {words}") }));
            }
        }
        Ok(None)
    }

    /// Says how the last step has changed or withdrawn an answer, if it has.
    fn retraction(&self) -> Result<Option<String>, Error> {
        let code = &self.of_type.code;
        let new = code.answer(&self.state)?;
        self.of_type.answers[usize::from(new.is_some())].store(true, Ordering::Relaxed);
        let Some(before) = &self.before else { return Ok(None) };
        let Some(old) = code.answer(before)?.filter(|old| Some(old) != new.as_ref()) else { return Ok(None) };
        let change = new.map_or_else(|| "retracts its answer".into(), |new| format!("says “{new}”"));
        let [before, now] = [code.label(before)?, code.label(&self.state)?];
        Ok(Some(format!("it said “{old}” with {before}, but {change} with {now}")))
    }
}

impl AnyCrdt for Interpreted {
    fn decode(&self, bytes: &[u8]) -> Option<Stored> {
        let (state, history): (&[u8], History) = postcard::from_bytes(bytes).ok()?;
        Some(Self::new(&self.of_type, self.of_type.code.decode(state)?, history).into_stored())
    }

    fn updated(&self, op: &KVSOperation, replica: Replica<'_>) -> Result<Stored, KVStoreError> {
        let KVSOperation::Custom(write) = op else { return Err(KVStoreError::Unsupported) };
        let update = update_of(write).ok_or(KVStoreError::Unsupported)?;
        let mut history = self.history.clone();
        if self.of_type.methods().next().is_some() {
            history.add(replica.id.node.index(), update);
        }
        Ok(self.after(LatticeOp::Update { state: &self.state, update, replica: replica.id }, history).0)
    }

    fn merged(&self, other: &Stored) -> Option<(Stored, bool)> {
        let theirs = other.get::<Self>()?;
        // A failure must get into the store, where the checks find it.
        Some(match (self.has_failed(), theirs.has_failed()) {
            (true, _) => (self.clone().into_stored(), false),
            (false, true) => (other.clone(), true),
            (false, false) => {
                self.after(LatticeOp::Merge(&self.state, &theirs.state), self.history.join(&theirs.history))
            }
        })
    }

    fn panic(&self) -> Option<String> {
        self.error.as_ref().map(stop_in)
    }

    fn flaw(&self) -> Option<Flaw> {
        let checked = match (&self.error, &self.flaw) {
            (Some(error), _) => Err(error.clone()),
            (None, Some(flaw)) => Ok(Some(flaw.clone())),
            (None, None) => self.checked(),
        };
        checked.unwrap_or_else(|error| Some(Flaw { name: PANIC, what: stop_in(&error) }))
    }

    fn failing(&self, flaw: Flaw) -> Stored {
        // The check of the contract merges values, and that may be what has failed.
        let again = self.before.as_ref().map(|before| self.of_type.code.apply(LatticeOp::Merge(before, &self.state)));
        let error = self.error.clone().or(again.and_then(Result::err));
        Self { error, flaw: Some(flaw), ..self.clone() }.into_stored()
    }

    fn check_updates(&self, writes: &[&CustomOp]) -> Result<(), String> {
        let updates: Vec<usize> = writes.iter().filter_map(|write| update_of(write)).collect();
        let lost = self.of_type.code.lost_updates(&self.state, &updates).map_err(|error| stop_in(&error))?;
        lost.map_or(Ok(()), Err)
    }

    fn reading(&self) -> Option<String> {
        self.of_type.code.reading(&self.state).unwrap_or_else(|error| Some(stop_in(&error)))
    }

    fn strings(&self) -> Option<Vec<Value>> {
        let label = || self.of_type.code.label(&self.state).unwrap_or_else(|error| stop_in(&error));
        Some(vec![self.label.get_or_init(|| Value::abridged(&label())).clone()])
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

fn stop_in(error: &Error) -> String {
    format!("it stops in {error}")
}

impl AnyData for Interpreted {
    fn as_any(&self) -> &dyn Any {
        self
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<Self>().is_some_and(|other| {
            self.state.bytes() == other.state.bytes()
                && self.history.heard() == other.history.heard()
                && self.error == other.error
        })
    }

    fn encode(&self) -> Vec<u8> {
        to_bytes(&(&**self.state.bytes(), &self.history))
    }
}

impl fmt::Debug for Interpreted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.of_type.code.debug(&self.state).fmt(f)
    }
}

/// Only formats for people use this.
impl Serialize for Interpreted {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{self:?}"))
    }
}
