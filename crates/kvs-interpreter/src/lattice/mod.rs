//! Interprets a mergeable data type (a CRDT) on its own, without a server around it.
//!
//! A [`Lattice`] is a type-checked source file with an `impl Merge` and an `impl Crdt`. It offers the methods of that
//! type as pure functions on [`LatticeValue`]s, so that callers can explore any sequence of updates and merges. The
//! `source` module parses the file, and `entry` generates the glue code through which the methods are called.

mod entry;
mod source;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Debug;
use core::ops::Range;
use core::sync::atomic::{AtomicU64, Ordering};

use kvs_process::model::ReplicaId;
use kvs_process::store::{FileNotes, Names};
use once_cell::race::OnceBox;

pub(crate) use self::entry::library_files;
use self::entry::{LatticeCode, LatticeEntry};
pub use self::source::LatticeListing;
use crate::assist;
use crate::error::{Error, Result, SourcePosition, Trap};
use crate::file_tests::file_notes;
use crate::fuel::Fuel;
use crate::machine::{self, NoHost};
use crate::program::{FunctionId, OwnLines, Tracing};
use crate::syntax::{File, SourceOrigin};
use crate::trace::{LineValues, ServerInfo};
use crate::value::Value;
use crate::view::{Printer, View, shortened};

/// The maximum size of a state, measured as the fuel to encode it: about one unit per field, item and string byte.
const SIZE_MAX: usize = 20_000;
/// The number of characters to which labels, answers and error messages are shortened.
const TEXT_MAX: usize = 200;
/// The maximum number of updates that are taken from the type's `updates()`.
const UPDATES_MAX: usize = 100;

/// The state of one replica of a [`Lattice`]. Copies are cheap.
#[derive(Clone)]
pub struct LatticeValue {
    value: Value,
    bytes: Arc<[u8]>,
}

impl LatticeValue {
    /// Returns the value's encoding. Two values are equal if and only if their encodings are.
    pub fn bytes(&self) -> &Arc<[u8]> {
        &self.bytes
    }
}

/// An operation that produces a new state. `S` is a state, or something that refers to a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LatticeOp<S> {
    /// A replica applies an update to its state.
    Update {
        /// The state before the update.
        state: S,
        /// An index into [`Lattice::updates`].
        update: usize,
        /// The replica that applies the update.
        replica: ReplicaId,
    },
    /// The second state is merged into the first.
    Merge(S, S),
}

/// A value of the type's `Crdt::Update`, with the name that the reader sees.
struct NamedUpdate {
    name: String,
    value: Value,
}

/// A mergeable type that has passed the type checker. It doesn't necessarily obey the laws of a lattice.
///
/// The methods that run interpreted code return an [`Error`] if that code panics or exceeds a resource limit.
pub struct Lattice {
    code: LatticeCode,
    text: String,
    notes: FileNotes,
    /// Whether the file defines the optional method `reading`.
    has_reading: bool,
    /// The names of the methods that [`Self::run_check`] can call.
    checks: Vec<String>,
    updates: Vec<NamedUpdate>,
    /// The total work done so far: the fuel used by all calls of interpreted code, plus the encoded size of all states
    /// that they produced.
    work: AtomicU64,
    /// The first error that was caused by a resource limit.
    limit_error: OnceBox<Error>,
}

impl Lattice {
    /// Type-checks `text`, an edited version of `listing`, and runs its tests.
    ///
    /// `own_lines` are the ranges of lines that the reader has written, where the first line of the file is 1. `checks`
    /// names the methods that [`Self::run_check`] can call.
    ///
    /// # Errors
    ///
    /// Fails if `text` is invalid, uses Rust that the interpreter doesn't cover, or has a failing test.
    pub fn new(listing: LatticeListing, text: &str, own_lines: &[Range<u32>], checks: Vec<String>) -> Result<Self> {
        let original = File::parse(listing.text, SourceOrigin::Reader)?;
        Self::build(Some(&original), text, own_lines, checks)
    }

    /// Type-checks a standalone file, which isn't based on a listing, and runs its tests.
    ///
    /// # Errors
    ///
    /// As for [`new`](Self::new).
    pub fn from_file(text: &str, own_lines: &[Range<u32>]) -> Result<Self> {
        Self::build(None, text, own_lines, Vec::new())
    }

    fn build(original: Option<&File>, text: &str, own_lines: &[Range<u32>], checks: Vec<String>) -> Result<Self> {
        let files = library_files()?;
        let with_advice = |error| assist::with_advice(files, text, error);
        let file = source::parse(text, original).map_err(with_advice)?;
        let code = LatticeCode::new(&file, &checks, OwnLines(own_lines.into()), Tracing::Off).map_err(with_advice)?;
        let notes = file_notes(files, text, &code.program)?;

        let mut lattice = Self {
            code,
            text: text.into(),
            notes,
            has_reading: file.functions.iter().any(|function| function.name == "reading"),
            checks,
            updates: Vec::new(),
            work: AtomicU64::new(0),
            limit_error: OnceBox::new(),
        };
        // Fill in `updates` last, because listing them runs interpreted code, which needs the other fields.
        lattice.updates = lattice.list_updates()?;
        Ok(lattice)
    }

    /// Calls the type's `updates()`.
    fn list_updates(&self) -> Result<Vec<NamedUpdate>> {
        let pairs = self.call(LatticeEntry::Updates, Vec::new())?;
        let mut updates = Vec::new();
        for pair in pairs.parts().iter().take(UPDATES_MAX) {
            if let [name, value] = pair.parts() {
                updates.push(NamedUpdate {
                    name: shortened_text(name),
                    value: value.clone(),
                });
            }
        }
        Ok(updates)
    }

    /// Returns remarks about the file to show to the reader, such as how many of its tests passed.
    pub fn notes(&self) -> &FileNotes {
        &self.notes
    }

    /// Returns the names of the updates.
    pub fn updates(&self) -> impl ExactSizeIterator<Item = &str> {
        self.updates.iter().map(|update| update.name.as_str())
    }

    /// Returns the work that all calls so far have done. This is a deterministic stand-in for their running time.
    pub fn work(&self) -> u64 {
        self.work.load(Ordering::Relaxed)
    }

    /// Returns the first error that was caused by a resource limit, such as an endless loop running out of fuel. If
    /// there is one, further calls may be slow.
    pub fn limit_error(&self) -> Option<&Error> {
        self.limit_error.get()
    }

    /// Returns the state in which every replica starts: the type's `Default`.
    pub fn bottom(&self) -> Result<LatticeValue> {
        self.new_state(&self.call(LatticeEntry::Bottom, Vec::new())?)
    }

    /// Returns the state after an operation, and whether `merge` reported a change. The flag is always true for an
    /// update.
    pub fn apply(&self, operation: LatticeOp<&LatticeValue>) -> Result<(LatticeValue, bool)> {
        let (entry, arguments) = self.entry_for(operation);
        let result = self.call(entry, arguments)?;
        match (entry, result.parts()) {
            (LatticeEntry::Merge, [merged, has_changed]) => Ok((self.new_state(merged)?, has_changed.is_true())),
            _ => Ok((self.new_state(&result)?, true)),
        }
    }

    /// Decodes a state from its [bytes](LatticeValue::bytes). Returns `None` if they are invalid.
    pub fn decode(&self, bytes: &[u8]) -> Option<LatticeValue> {
        let value = self.code.layout.decode(&mut bytes.iter().copied(), &mut Fuel::full())?;
        Some(LatticeValue {
            value,
            bytes: bytes.into(),
        })
    }

    /// Describes a state in a few words, using the type's `label` method.
    pub fn label(&self, state: &LatticeValue) -> Result<String> {
        Ok(shortened_text(
            &self.call(LatticeEntry::Label, vec![state.value.clone()])?,
        ))
    }

    /// Calls the type's optional `answer` method, which answers a query once the replica knows the final result.
    pub fn answer(&self, state: &LatticeValue) -> Result<Option<String>> {
        self.call_for_text(LatticeEntry::Answer, vec![state.value.clone()])
    }

    /// Calls `Crdt::reading`. Returns `None` if the type doesn't implement that method.
    pub fn reading(&self, state: &LatticeValue) -> Result<Option<String>> {
        if !self.has_reading {
            return Ok(None);
        }
        let reading = self.call(LatticeEntry::Reading, vec![state.value.clone()])?.to_option();
        Ok(reading.map(|reading| reading.text().unwrap_or_default().into()))
    }

    /// Runs `Crdt::invariant`, and returns its error message if it fails.
    pub fn broken_invariant(&self, state: &LatticeValue) -> Result<Option<String>> {
        self.call_for_text(LatticeEntry::Invariant, vec![state.value.clone()])
    }

    /// Runs `Crdt::check_updates`, and returns its error message if it fails. `updates` are indexes into
    /// [`Self::updates`].
    pub fn lost_updates(&self, state: &LatticeValue, updates: &[usize]) -> Result<Option<String>> {
        self.call_for_text(
            LatticeEntry::CheckUpdates,
            vec![state.value.clone(), self.update_list(updates)],
        )
    }

    /// Runs the method named `check` on `state`, and returns its error message if it fails. `all` are the updates that
    /// have reached the replica, and `latest` are those that no later update has seen (see [`LatticeListing`]). Both
    /// hold indexes into [`Self::updates`].
    pub fn run_check(
        &self,
        check: &str,
        state: &LatticeValue,
        all: &[usize],
        latest: &[usize],
    ) -> Result<Option<String>> {
        let index = self.checks.iter().position(|name| name == check);
        let index = index.ok_or_else(|| SourcePosition::START.error(format!("there is no check `{check}`")))?;
        let arguments = vec![state.value.clone(), self.update_list(all), self.update_list(latest)];
        let message = self.run(self.code.checks[index], arguments)?.to_option();
        Ok(message.as_ref().map(shortened_text))
    }

    /// Formats a state without the names of types and fields, as in `({B: 1}, {tea})`.
    pub fn contents(&self, state: &LatticeValue, names: &Names) -> String {
        shortened(&View::new(&state.value, &self.code.layout).contents(names), TEXT_MAX)
    }

    /// Returns a wrapper whose `Debug` output matches that of the compiled type.
    pub fn debug<'a>(&'a self, state: &'a LatticeValue) -> impl Debug + 'a {
        View::new(&state.value, &self.code.layout).lenient()
    }

    /// Returns the values for the editor to show beside each source line. They come from performing `operation`, and
    /// from calling the type's `answer` and `label` methods on `queried_state`.
    pub fn line_values(
        &self,
        operation: Option<LatticeOp<&LatticeValue>>,
        queried_state: Option<&LatticeValue>,
        names: &Names,
    ) -> Vec<LineValues> {
        let own_lines = self.code.program.own_lines.clone();
        let traced = File::parse(&self.text, SourceOrigin::Reader)
            .and_then(|file| LatticeCode::new(&file, &[], own_lines, Tracing::On));
        // This can fail even though the source has passed the checker before, because the extra code for tracing can
        // exceed the checker's limits.
        let Ok(code) = traced else { return Vec::new() };

        let mut calls = Vec::new();
        if let Some(operation) = operation {
            calls.push(self.entry_for(operation));
        }
        if let Some(state) = queried_state {
            calls.push((LatticeEntry::Answer, vec![state.value.clone()]));
            calls.push((LatticeEntry::Label, vec![state.value.clone()]));
        }

        let mut lines: Vec<LineValues> = Vec::new();
        for (entry, arguments) in calls {
            let mut host = self.host_for(&arguments);
            let outcome = machine::run(&code.program, code.function(entry), arguments, &mut host);
            let trace = outcome.into_trace(&code.program);
            let focus = trace.own_calls().pop();
            for line in trace.lines(focus, ServerInfo::NO_SERVER, Printer::new(names)) {
                // If several calls run the same line, show the values of the first call.
                if let Err(index) = lines.binary_search_by_key(&line.line, |known| known.line) {
                    lines.insert(index, line);
                }
            }
        }
        lines
    }

    /// Returns the error to report when the caller finds that the code has done too much [work](Self::work).
    pub fn too_slow_error(&self) -> Error {
        self.report_trap(Trap::limit_exceeded("code that takes so long"))
    }

    /// Returns the entry point that performs `operation`, and its arguments.
    fn entry_for(&self, operation: LatticeOp<&LatticeValue>) -> (LatticeEntry, Vec<Value>) {
        match operation {
            LatticeOp::Update { state, update, replica } => {
                let arguments = vec![
                    state.value.clone(),
                    self.update_value(update),
                    Value::Number(replica.node.0.into()),
                    Value::Number(replica.incarnation.into()),
                    Value::Number(replica.epoch.into()),
                ];
                (LatticeEntry::Update, arguments)
            }
            LatticeOp::Merge(mine, theirs) => (LatticeEntry::Merge, vec![mine.value.clone(), theirs.value.clone()]),
        }
    }

    fn update_value(&self, index: usize) -> Value {
        self.updates
            .get(index)
            .map_or(Value::UNSET, |update| update.value.clone())
    }

    fn update_list(&self, updates: &[usize]) -> Value {
        updates
            .iter()
            .map(|&index| self.update_value(index))
            .collect::<Vec<_>>()
            .into()
    }

    /// Calls an entry point that returns an `Option<String>`.
    fn call_for_text(&self, entry: LatticeEntry, arguments: Vec<Value>) -> Result<Option<String>> {
        Ok(self.call(entry, arguments)?.to_option().as_ref().map(shortened_text))
    }

    /// Returns a host that derives the iteration order of hash maps from the arguments of a call. This keeps the call a
    /// pure function, while two replicas that merge each other's states still see different orders.
    fn host_for(&self, arguments: &[Value]) -> NoHost {
        if !self.notes.has_hash_order {
            return NoHost::default();
        }
        let fingerprint = Value::from(arguments.to_vec())
            .fingerprint(0, &mut Fuel::full())
            .unwrap_or_default();
        NoHost {
            hash_seed: u32::try_from(fingerprint >> u32::BITS).unwrap_or_default(),
        }
    }

    fn call(&self, entry: LatticeEntry, arguments: Vec<Value>) -> Result<Value> {
        self.run(self.code.function(entry), arguments)
    }

    fn run(&self, function: FunctionId, arguments: Vec<Value>) -> Result<Value> {
        let mut host = self.host_for(&arguments);
        let outcome = machine::run(&self.code.program, function, arguments, &mut host);
        self.work.fetch_add(outcome.fuel.burned() as u64, Ordering::Relaxed);
        outcome.result.map_err(|trap| self.report_trap(trap))
    }

    fn new_state(&self, value: &Value) -> Result<LatticeValue> {
        let too_large = || self.report_trap(Trap::limit_exceeded("such a large value"));
        let bytes = self
            .code
            .layout
            .encode(value, &mut Fuel::new(SIZE_MAX))
            .map_err(|_| too_large())?;
        self.work.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        // Keep a decoded copy instead of `value`. A short slice inside `value` could keep the whole list that it came
        // from in memory.
        self.decode(&bytes).ok_or_else(too_large)
    }

    /// Converts a trap to an error at a line that the reader can see. The first error caused by a resource limit is
    /// also saved in `limit_error`.
    fn report_trap(&self, trap: Trap) -> Error {
        let fallback = self.code.program.own_lines.start().unwrap_or(SourcePosition::START);
        let error = trap.error.or_at(fallback);
        if trap.is_limit {
            self.limit_error.get_or_init(|| error.clone().into());
        }
        error
    }
}

fn shortened_text(value: &Value) -> String {
    shortened(value.text().unwrap_or_default(), TEXT_MAX)
}
