//! Gives the generated keys and values of a counterexample names that a person would choose: `x=1` instead of `k2=w17`.
//!
//! Renaming can change what a store does, for example because the key determines the shard. So each [`Renaming`] is
//! replayed, and it is only accepted if the run still fails in the same way at the same time.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_sim::check::Property;
use kvs_sim::{Input, Recording, Runner};

use super::{Counterexample, RunCheck, Tally, replay_checked, stall_after};

const PLAIN_KEYS: [&str; 3] = ["x", "y", "z"];

/// Returns the counterexample with readable keys and values, or unchanged if no renaming preserves the failure.
///
/// Names are taken from `scene_requests`, the requests that the reader already knows from a scene of the book. When
/// those run out, keys are called `x`, `y` and `z`, and values count up from 1. Only runs of puts, gets and deletes
/// are renamed, with or without transactions.
pub fn with_readable_data(
    counterexample: &Counterexample,
    scene_requests: &[(NodeId, KVSOperation)],
) -> Counterexample {
    let plain_keys = PLAIN_KEYS.map(Key::abridged);
    let scene_keys = scene_requests.iter().filter_map(|(_, op)| op.key());
    let mut keys: Vec<Key> = Vec::new();
    for key in scene_keys.chain(&plain_keys) {
        if !keys.contains(key) {
            keys.push(key.clone());
        }
    }

    // A new key may belong to a different shard than the key that it replaces, which would change the run. So try
    // several lists of new keys: all of them, all but the first, and so on. The last list is empty, and renames only
    // values.
    let mut renamings: Vec<_> = (0..=keys.len())
        .map(|first| Renaming::new(&keys[first..], scene_requests))
        .collect();
    if !scene_requests.is_empty() {
        renamings.push(Renaming::new(&plain_keys, &[]));
    }

    for renaming in renamings {
        if let Some(recording) = renaming.apply(&counterexample.recording)
            && let Some(renamed) = reproduce(counterexample, recording)
        {
            return renamed;
        }
    }
    counterexample.clone()
}

/// Replays a renamed recording, and returns its failure if that is the same as the original failure.
fn reproduce(original: &Counterexample, recording: Recording) -> Option<Counterexample> {
    if recording == original.recording {
        return Some(original.clone());
    }
    if original.violation.property == Property::Progress {
        return reproduce_stall(original, recording);
    }

    let mut check = RunCheck::for_property(original.violation.property, &recording.config);
    let found = replay_checked(&mut check, &recording, original.at)?;
    let is_same = found.violation.name() == original.violation.name() && found.at == original.at;
    is_same.then_some(Counterexample { recording, ..found })
}

/// Like [`reproduce`], for a run that stops making progress. The original report is reused with the new names, because
/// a new progress check would add its own requests to the run.
fn reproduce_stall(original: &Counterexample, recording: Recording) -> Option<Counterexample> {
    let before = Runner::until(original.recording.clone(), original.at);
    let after = Runner::until(recording.clone(), original.at);
    if before.world().events() != after.world().events() {
        return None;
    }
    let stall = stall_after(&recording, &mut Tally::default())?;
    if stall.violation.property != Property::Progress {
        return None;
    }

    let mut violation = original.violation.clone();
    for (old, new) in before.history().operations().iter().zip(after.history().operations()) {
        violation.what = violation
            .what
            .replace(&format!("`{}`", old.op()), &format!("`{}`", new.op()));
    }
    Some(Counterexample::with_history(
        violation,
        recording,
        original.at,
        after.history(),
    ))
}

/// One attempt to rename the keys and values that the search made up.
struct Renaming<'a> {
    /// The new keys, in order of preference. If this is empty, keys are not renamed.
    keys: &'a [Key],
    scene_requests: &'a [(NodeId, KVSOperation)],
    /// The replacement for each generated key that has appeared so far.
    new_keys: SortedMap<Key, Key>,
    new_values: SortedMap<Value, Value>,
}

impl<'a> Renaming<'a> {
    fn new(keys: &'a [Key], scene_requests: &'a [(NodeId, KVSOperation)]) -> Self {
        Self {
            keys,
            scene_requests,
            new_keys: SortedMap::new(),
            new_values: SortedMap::new(),
        }
    }

    /// Returns the renamed recording, or `None` if the run has too many keys, or requests that can't be renamed.
    fn apply(mut self, recording: &Recording) -> Option<Recording> {
        let names = Names::new(&recording.config);
        let mut renamed = Recording::new(recording.config.clone(), recording.seed);
        for (moment, input) in recording.inputs() {
            let input = match input {
                Input::Call { client, call } => {
                    let op = self.rename_operation(&call.op, *client, &names)?;
                    Input::call(*client, op, call.to)
                }
                other if other.makes_requests() => return None,
                other => other.clone(),
            };
            renamed.record(*moment, input);
        }
        Some(renamed)
    }

    fn rename_operation(&mut self, op: &KVSOperation, client: NodeId, names: &Names) -> Option<KVSOperation> {
        match op {
            KVSOperation::Put(key, value) => Some(KVSOperation::Put(
                self.rename_key(key)?,
                self.rename_value(value, client, names)?,
            )),
            KVSOperation::Get(key) => self.rename_key(key).map(KVSOperation::Get),
            KVSOperation::Delete(key) => self.rename_key(key).map(KVSOperation::Delete),
            KVSOperation::Transaction(TransactionOp::Begin | TransactionOp::Commit | TransactionOp::Abort) => {
                Some(op.clone())
            }
            _ => None,
        }
    }

    fn rename_key(&mut self, old: &Key) -> Option<Key> {
        if self.keys.is_empty() || !is_numbered(old.as_str(), "k") {
            return Some(old.clone());
        }
        if !self.new_keys.contains_key(old) {
            let unused = self.keys.get(self.new_keys.len())?;
            self.new_keys.insert(old.clone(), unused.clone());
        }
        self.new_keys.get(old).cloned()
    }

    fn rename_value(&mut self, old: &Value, writer: NodeId, names: &Names) -> Option<Value> {
        if !is_generated(old.as_str()) {
            return Some(old.clone());
        }
        if !self.new_values.contains_key(old) {
            let unused = self.unused_value(writer, names)?;
            self.new_values.insert(old.clone(), unused);
        }
        self.new_values.get(old).cloned()
    }

    /// Picks an unused value for `writer` to write. Prefers a value that this client writes in `scene_requests`, then a
    /// value that another client writes there, and falls back on a number.
    fn unused_value(&self, writer: NodeId, names: &Names) -> Option<Value> {
        let mut own = Vec::new();
        let mut others = Vec::new();
        for (client, op) in self.scene_requests {
            let KVSOperation::Put(_, value) = op else { continue };
            if *client == writer {
                own.push(value.clone());
            } else if names.iter().all(|name| name != value.as_str()) {
                // Don't borrow another client's value if it is the name of a node: it would be confusing if Bob wrote
                // `seat=Alice`.
                others.push(value.clone());
            } else if value.as_str() == names.name(*client) && names.name(writer) != names.standard(writer) {
                others.push(Value::abridged(names.name(writer)));
            }
        }

        let numbers = (1..=self.new_values.len() + 1).map(|number| Value::abridged(&number.to_string()));
        let mut choices = own.into_iter().chain(others).chain(numbers);
        choices.find(|choice| self.new_values.values().all(|used| used != choice))
    }
}

/// Whether a value looks as if the search has generated it, like `w17`, `last3`, `4-2` or `4.2`. Plain numbers are not
/// renamed, because a store may add them up.
fn is_generated(value: &str) -> bool {
    let is_pair = is_numbered(value, "") && value.contains(['-', '.']);
    is_pair || is_numbered(value, "w") || is_numbered(value, "last")
}

/// Whether `text` starts with `prefix`, followed by a digit.
fn is_numbered(text: &str, prefix: &str) -> bool {
    text.strip_prefix(prefix)
        .is_some_and(|rest| rest.starts_with(char::is_numeric))
}
