//! Runs a text with `impl Merge` and `impl Crdt` as pure functions, without a server around them.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Debug;
use core::ops::Range;
use core::sync::atomic::{AtomicUsize, Ordering};

use kvs_process::model::ReplicaId;
use kvs_process::store::{FileNotes, Names};
use once_cell::race::OnceBox;

use crate::assist;
use crate::check::{TypeChecker, library};
use crate::error::{Error, Position, Result, Trap};
use crate::file_tests::file_notes;
use crate::layout::Layout;
use crate::machine::{self, NoHost, Outcome};
use crate::program::{FunctionId, OwnLines, Program};
use crate::suggestion::Completion;
use crate::syntax::{File, Origin};
use crate::trace::{LineValues, Trace};
use crate::value::{Fuel, Value};
use crate::view::{Printer, View, shortened};

/// The least that the library needs of a store.
pub(crate) const NO_SERVER: &str =
    "struct NoServer; impl Process for NoServer { type Message = (); type Timer = (); type Options = (); }";

/// The signature and the body of each [`Entry`]. The checks follow them.
const ENTRIES: [&str; 9] = [
    "() -> Crdt::Self { Default::default() }",
    "() -> Vec<(String, Crdt::Update)> { CrdtState::updates() }",
    "(mut value: Crdt::Self, update: &Crdt::Update, node: u32, incarnation: u32, epoch: u32) -> Crdt::Self {
        value.update(update, Replica { id: ReplicaId { node: NodeId(node), incarnation, epoch } });
        value
    }",
    "(mut mine: Crdt::Self, theirs: &Crdt::Self) -> (Crdt::Self, bool) {
        let has_changed = Merge::merge(&mut mine, theirs);
        (mine, has_changed)
    }",
    "(value: &Crdt::Self) -> String { value.label() }",
    "(value: &Crdt::Self) -> Option<String> { value.answer() }",
    "(value: &Crdt::Self) -> Option<String> { value.reading() }",
    "(value: &Crdt::Self) -> Option<String> { value.invariant().err() }",
    "(value: &Crdt::Self, updates: &[Crdt::Update]) -> Option<String> { value.check_updates(updates).err() }",
];

/// The methods that a type may leave out.
const DEFAULTS: &str = "impl<T> T {
    fn answer(&self) -> Option<String> { None }
    fn reading(&self) -> Option<String> { None }
    fn invariant(&self) -> Result<(), String> { Ok(()) }
    fn check_updates(&self, updates: &[Crdt::Update]) -> Result<(), String> { Ok(()) }
}";

/// The most parts and bytes of a state.
const SIZE_MAX: usize = 20_000;
/// The most characters of a label, an answer or a complaint.
const TEXT_MAX: usize = 200;
/// The most updates of a type.
const UPDATES_MAX: usize = 100;

#[derive(Clone, Copy)]
enum Entry {
    Bottom,
    Updates,
    Update,
    Merge,
    Label,
    Answer,
    Reading,
    Invariant,
    CheckUpdates,
}

/// The source code of a type with `impl Merge` and `impl Crdt`. The type also has these functions:
///
/// - `updates() -> Vec<(String, Update)>` returns all updates, each with its name, the simplest first.
/// - `label(&self) -> String` returns the value in a few words.
/// - `answer(&self) -> Option<String>`, if there is a question, returns what a replica says for good.
/// - Each check has the form `(&self, all: &[Update], latest: &[Update]) -> Result<(), String>`. `all` are the updates
///   that have reached the replica, and `latest` those among them that no other one has seen.
#[derive(Clone, Copy)]
pub struct LatticeListing {
    /// The path of the file in its repository.
    pub path: &'static str,
    /// The file. A reader's text replaces it.
    pub text: &'static str,
}

impl LatticeListing {
    /// Whether a text, which may have mistakes, is meant as a value that merges, and not as a `Process`.
    pub fn is_lattice(text: &str) -> bool {
        let heads =
            || text.lines().filter_map(|line| Some(line.trim_start().strip_prefix("impl")?.split_once(" for ")?.0));
        let implements = |name| heads().any(|head| head.rsplit([' ', ':']).next() == Some(name));
        !implements("Process") && (implements("Crdt") || implements("Merge"))
    }

    /// Returns the names that can stand at the byte `offset` of an unfinished text, where a word begins.
    pub fn complete(text: &str, offset: usize) -> Vec<Completion> {
        files().ok().and_then(|files| assist::complete(files, text, offset)).unwrap_or_default()
    }
}

/// A value of a [`Lattice`]. Copies are cheap.
#[derive(Clone)]
pub struct LatticeValue {
    value: Value,
    bytes: Arc<[u8]>,
}

impl LatticeValue {
    /// Returns its encoding, which is equal exactly for equal values.
    pub fn bytes(&self) -> &Arc<[u8]> {
        &self.bytes
    }
}

/// A way to get a new state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LatticeOp<S> {
    /// A replica applies an update to its state.
    Update {
        /// The state before.
        state: S,
        /// An index into [`Lattice::updates`].
        update: usize,
        /// The replica.
        replica: ReplicaId,
    },
    /// The second state is merged into the first.
    Merge(S, S),
}

/// A checked text of a [`LatticeListing`]. Whether it obeys the laws of a lattice is yet to be seen.
///
/// Each call can fail with the line at which the text panics.
pub struct Lattice {
    code: Code,
    text: String,
    notes: FileNotes,
    has_reading: bool,
    checks: Vec<String>,
    updates: Vec<(String, Value)>,
    work: AtomicUsize,
    /// The first error that is about a limit, such as an endless loop.
    limit: OnceBox<Error>,
}

impl Lattice {
    /// Checks a text. `own_lines` are the lines that the reader has written, from 1. `checks` are names of methods.
    ///
    /// # Errors
    ///
    /// Returns the mistakes, the parts that the interpreter doesn't cover, or the places at which tests fail.
    pub fn new(listing: LatticeListing, text: &str, own_lines: &[Range<u32>], checks: Vec<String>) -> Result<Self> {
        Self::checked(Some(&File::parse(listing.text, Origin::Reader)?), text, own_lines, checks)
    }

    /// Checks a file that is no change of a listing.
    ///
    /// # Errors
    ///
    /// As for [`new`](Self::new).
    pub fn of_file(text: &str, own_lines: &[Range<u32>]) -> Result<Self> {
        Self::checked(None, text, own_lines, Vec::new())
    }

    fn checked(original: Option<&File>, text: &str, own_lines: &[Range<u32>], checks: Vec<String>) -> Result<Self> {
        let files = files()?;
        let checked = File::parse(text, Origin::Reader).and_then(|mut edited| {
            match original {
                Some(original) => edited.expect_fixed(&original.fixed)?,
                None => expect_whole_lattice(&edited)?,
            }
            edited.stands_alone = original.is_none();
            Ok((Code::new(&edited, &checks, OwnLines(own_lines.into()), false)?, edited))
        });
        let (code, file) = checked.map_err(|error| assist::with_advice(files, text, error))?;
        let notes = file_notes(files, text, &code.program)?;
        let mut lattice = Self {
            code,
            text: text.into(),
            notes,
            has_reading: file.functions.iter().any(|function| function.name == "reading"),
            checks,
            updates: Vec::new(),
            work: AtomicUsize::new(0),
            limit: OnceBox::new(),
        };
        for pair in lattice.call(Entry::Updates as usize, Vec::new())?.parts().iter().take(UPDATES_MAX) {
            if let [name, update] = pair.parts() {
                lattice.updates.push((text_of(name), update.clone()));
            }
        }
        Ok(lattice)
    }

    /// Returns what a verdict should say about the text, such as that its tests pass.
    pub fn notes(&self) -> &FileNotes {
        &self.notes
    }

    /// Returns the names of the updates.
    pub fn updates(&self) -> impl ExactSizeIterator<Item = &str> {
        self.updates.iter().map(|(name, _)| name.as_str())
    }

    /// Returns the work so far, in operations. It grows with the time of the calls, but is the same on each machine.
    pub fn work(&self) -> usize {
        self.work.load(Ordering::Relaxed)
    }

    /// Returns the first error so far that is about a limit, such as an endless loop. Further calls may be slow.
    pub fn limit(&self) -> Option<&Error> {
        self.limit.get()
    }

    /// Returns the default value.
    pub fn bottom(&self) -> Result<LatticeValue> {
        self.state_of(&self.call(Entry::Bottom as usize, Vec::new())?)
    }

    /// Returns the state after an update or a merge, and the result of `merge`. That is true for an update.
    pub fn apply(&self, operation: LatticeOp<&LatticeValue>) -> Result<(LatticeValue, bool)> {
        let (entry, arguments) = self.call_for(operation);
        let result = self.call(entry as usize, arguments)?;
        match (entry, result.parts()) {
            (Entry::Merge, [merged, has_changed]) => Ok((self.state_of(merged)?, has_changed.is_true())),
            _ => Ok((self.state_of(&result)?, true)),
        }
    }

    /// Returns the state with these [bytes](State::bytes).
    pub fn decode(&self, bytes: &[u8]) -> Option<LatticeValue> {
        let value = self.code.layout.decode(&mut bytes.iter().copied(), &mut Fuel::full())?;
        Some(LatticeValue { value, bytes: bytes.into() })
    }

    /// Returns a value in a few words.
    pub fn label(&self, state: &LatticeValue) -> Result<String> {
        Ok(text_of(&self.call(Entry::Label as usize, vec![state.value.clone()])?))
    }

    /// Returns the answer that a replica with this state gives for good, if any.
    pub fn answer(&self, state: &LatticeValue) -> Result<Option<String>> {
        self.text_or_none(Entry::Answer as usize, vec![state.value.clone()])
    }

    /// Returns the result of `Crdt::reading`.
    pub fn reading(&self, state: &LatticeValue) -> Result<Option<String>> {
        if !self.has_reading {
            return Ok(None);
        }
        let reading = self.call(Entry::Reading as usize, vec![state.value.clone()])?.some();
        Ok(reading.map(|reading| reading.text().unwrap_or_default().into()))
    }

    /// Returns the error of `Crdt::invariant`, if it has one.
    pub fn broken_invariant(&self, state: &LatticeValue) -> Result<Option<String>> {
        self.text_or_none(Entry::Invariant as usize, vec![state.value.clone()])
    }

    /// Returns the error of `Crdt::check_updates`, if it has one. `updates` are indexes.
    pub fn lost_updates(&self, state: &LatticeValue, updates: &[usize]) -> Result<Option<String>> {
        self.text_or_none(Entry::CheckUpdates as usize, vec![state.value.clone(), self.list(updates)])
    }

    /// Returns the complaint of one of the checks, if it has any. `all` and `latest` are indexes of updates.
    pub fn complaint(
        &self,
        check: &str,
        state: &LatticeValue,
        all: &[usize],
        latest: &[usize],
    ) -> Result<Option<String>> {
        let index = self.checks.iter().position(|name| name == check);
        let index = index.ok_or_else(|| Position::START.error(format!("there is no check `{check}`")))?;
        self.text_or_none(ENTRIES.len() + index, vec![state.value.clone(), self.list(all), self.list(latest)])
    }

    /// Writes all parts of a state, without the names of types and fields: `({B: 1}, {tea})`.
    pub fn contents(&self, state: &LatticeValue, names: &Names) -> String {
        shortened(&View::new(&state.value, &self.code.layout).contents(names), TEXT_MAX)
    }

    /// Returns a state that prints as its compiled type does with `Debug`.
    pub fn debug<'a>(&'a self, state: &'a LatticeValue) -> impl Debug + 'a {
        View::new(&state.value, &self.code.layout).lenient()
    }

    /// Returns the values beside the lines while an operation runs, and while a state is read.
    pub fn values(
        &self,
        operation: Option<LatticeOp<&LatticeValue>>,
        read: Option<&LatticeValue>,
        names: &Names,
    ) -> Vec<LineValues> {
        let own_lines = self.code.program.own_lines.clone();
        let traced = File::parse(&self.text, Origin::Reader).and_then(|file| Code::new(&file, &[], own_lines, true));
        // The probes can make a text too large to check.
        let Ok(Code { program, entries, .. }) = &traced else { return Vec::new() };
        let mut calls = Vec::from_iter(operation.map(|operation| self.call_for(operation)));
        if let Some(state) = read {
            calls.extend([Entry::Answer, Entry::Label].map(|entry| (entry, vec![state.value.clone()])));
        }
        let mut lines: Vec<LineValues> = Vec::new();
        for (entry, arguments) in calls {
            let mut host = self.host_for(&arguments);
            let Outcome { result, visits, .. } = machine::run(program, entries[entry as usize], arguments, &mut host);
            let trace = Trace { program, visits, is_complete: !result.is_err_and(|trap| trap.is_limit) };
            for line in trace.lines(trace.own_calls().pop(), "NoServer", &|_, _, _| Vec::new(), Printer::new(names)) {
                if let Err(index) = lines.binary_search_by_key(&line.line, |known| known.line) {
                    lines.insert(index, line);
                }
            }
        }
        lines
    }

    fn call_for(&self, operation: LatticeOp<&LatticeValue>) -> (Entry, Vec<Value>) {
        match operation {
            LatticeOp::Update { state, update, replica } => {
                let mut arguments = vec![state.value.clone(), self.update(update)];
                let id = [replica.node.0, replica.incarnation, replica.epoch];
                arguments.extend(id.map(|number| Value::Number(number.into())));
                (Entry::Update, arguments)
            }
            LatticeOp::Merge(mine, theirs) => (Entry::Merge, vec![mine.value.clone(), theirs.value.clone()]),
        }
    }

    fn update(&self, index: usize) -> Value {
        self.updates.get(index).map_or(Value::UNSET, |(_, update)| update.clone())
    }

    fn list(&self, updates: &[usize]) -> Value {
        updates.iter().map(|&index| self.update(index)).collect::<Vec<_>>().into()
    }

    fn text_or_none(&self, entry: usize, arguments: Vec<Value>) -> Result<Option<String>> {
        Ok(self.call(entry, arguments)?.some().as_ref().map(text_of))
    }

    /// Lets the arguments of a call decide the order of hash maps. So a call is still a pure function, but two replicas
    /// that merge each other's states see different orders.
    fn host_for(&self, arguments: &[Value]) -> NoHost {
        if !self.notes.has_hash_order {
            return NoHost::default();
        }
        let fingerprint = Value::from(arguments.to_vec()).fingerprint(0, &mut Fuel::full()).unwrap_or_default();
        NoHost { hash_seed: u32::try_from(fingerprint >> u32::BITS).unwrap_or_default() }
    }

    fn call(&self, entry: usize, arguments: Vec<Value>) -> Result<Value> {
        let mut host = self.host_for(&arguments);
        let outcome = machine::run(&self.code.program, self.code.entries[entry], arguments, &mut host);
        self.work.fetch_add(Fuel::full().left() - outcome.fuel.left(), Ordering::Relaxed);
        outcome.result.map_err(|trap| self.error_of(trap))
    }

    fn state_of(&self, value: &Value) -> Result<LatticeValue> {
        let too_large = || self.error_of(Trap::too_much("such a large value"));
        let bytes = self.code.layout.encode(value, &mut Fuel::new(SIZE_MAX)).map_err(|_| too_large())?;
        self.work.fetch_add(bytes.len(), Ordering::Relaxed);
        // A short slice can keep a long list in memory. Its decoded copy doesn't.
        self.decode(&bytes).ok_or_else(too_large)
    }

    /// Returns the error for a text that has done too much [work](Self::work).
    pub fn too_slow(&self) -> Error {
        self.error_of(Trap::too_much("code that takes so long"))
    }

    fn error_of(&self, trap: Trap) -> Error {
        let line = self.code.program.own_lines.0.first().map_or(1, |lines| lines.start);
        let error = trap.error.or_at(Position { line, column: 1 });
        if trap.is_limit {
            self.limit.get_or_init(|| error.clone().into());
        }
        error
    }
}

struct Code {
    program: Program,
    /// The function of each [`Entry`], and then of each check.
    entries: Vec<FunctionId>,
    layout: Layout,
}

impl Code {
    fn new(file: &File, checks: &[String], own_lines: OwnLines, is_traced: bool) -> Result<Self> {
        let head = "(value: &Crdt::Self, all: &[Crdt::Update], latest: &[Crdt::Update]) -> Option<String>";
        let checks = checks.iter().map(|name| format!("{head} {{ value.{name}(all, latest).err() }}"));
        let mut text = String::from(DEFAULTS);
        let mut names = Vec::new();
        for (index, function) in ENTRIES.map(String::from).into_iter().chain(checks).enumerate() {
            names.push(format!("entry_{index}"));
            text.extend(["fn ", &names[index], &function]);
        }
        let callers = File::parse(&text, Origin::Library)?;

        let mut checker = TypeChecker::new(&files()?.iter().chain([&callers, file]).collect::<Vec<_>>())?;
        checker.observe(own_lines, is_traced);
        let entries = names.iter().map(|name| checker.entry(name)).collect::<Result<_>>()?;
        Ok(Self { entries, layout: checker.layout_of("CrdtState")?, program: checker.finish()? })
    }
}

/// Checks that a file has the functions that only the interpreter asks for, and nothing that it would skip.
fn expect_whole_lattice(file: &File) -> Result<()> {
    let needed = [
        ("updates", "`fn updates() -> Vec<(String, Update)>`, which lists the updates to try, each with a name"),
        ("label", "`fn label(&self) -> String`, which shows a value in a few words"),
    ];
    if !file.implements("Crdt") {
        return Err(Position::START.error("a value that merges needs an `impl Crdt`, beside its `impl Merge`"));
    }
    for (name, what) in needed {
        if file.functions.iter().all(|function| function.name != name) {
            return Err(Position::START.error(format!("without a compiler, the type of `impl Crdt` also needs {what}")));
        }
    }
    file.skipped.clone().map_or(Ok(()), Err)
}

/// Returns the files that all texts share.
pub(crate) fn files() -> Result<&'static [File]> {
    static FILES: OnceBox<Vec<File>> = OnceBox::new();
    let parse = || {
        let mut files = library()?;
        files.push(File::parse(NO_SERVER, Origin::Library)?);
        Ok(Box::new(files))
    };
    FILES.get_or_try_init(parse).map(Vec::as_slice)
}

fn text_of(value: &Value) -> String {
    shortened(value.text().unwrap_or_default(), TEXT_MAX)
}
