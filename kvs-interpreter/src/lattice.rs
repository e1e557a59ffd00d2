//! Runs a text with `impl Merge` and `impl Crdt` as pure functions, without a server around them.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::store::Names;
use once_cell::race::OnceBox;

use crate::assist;
use crate::check::{Checker, library};
use crate::error::{Error, Position, Result, Trap, Trapping};
use crate::layout::Layout;
use crate::machine::{self, Host, Outcome};
use crate::program::{FunctionId, HostCall, OwnLines, Program};
use crate::suggestion::Completion;
use crate::syntax::{File, Origin};
use crate::trace::{LineValues, Trace};
use crate::value::{Fuel, Value};
use crate::view::{Printer, View, shortened};

/// The least that the library needs of a store.
pub(crate) const NO_SERVER: &str =
    "struct NoServer; impl Process for NoServer { type Message = (); type Timer = (); type Options = (); }";

/// The signature and the body of each [`Entry`]. The checks follow them.
const ENTRIES: [&str; 6] = [
    "() -> Crdt::Self { Default::default() }",
    "() -> Vec<(String, Crdt::Update)> { type Own = Crdt::Self; Own::updates() }",
    "(mut value: Crdt::Self, update: &Crdt::Update, node: u32) -> Crdt::Self {
        value.update(update, Replica { id: ReplicaId { node: NodeId(node), incarnation: 0, epoch: 0 } });
        value
    }",
    "(mut mine: Crdt::Self, theirs: &Crdt::Self) -> Crdt::Self { mine.merge(theirs); mine }",
    "(value: &Crdt::Self) -> String { value.label() }",
    "(value: &Crdt::Self) -> Option<String> { value.answer() }",
];

/// The fuel for all calls of a [`Lattice`]: a few seconds.
const WORK_MAX: usize = 60_000_000;
/// The most parts and bytes of a state.
const SIZE_MAX: usize = 4_000;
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
        let implements = |name| text.lines().any(|line| line.trim_start().starts_with(&format!("impl {name} for ")));
        !implements("Process") && (implements("Crdt") || implements("Merge"))
    }

    /// Returns the names that can stand at the byte `offset` of an unfinished text, where a word begins.
    pub fn complete(text: &str, offset: usize) -> Vec<Completion> {
        files().ok().and_then(|files| assist::complete(files, text, offset)).unwrap_or_default()
    }
}

/// A value of a [`Lattice`]. Equal values are the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct State(usize);

impl State {
    /// The default value.
    pub const BOTTOM: Self = Self(0);
}

/// A way to get a new state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    /// A replica applies an update to its state.
    Update {
        /// The state before.
        state: State,
        /// An index into [`Lattice::updates`].
        update: usize,
        /// The number of the replica, from 0.
        replica: usize,
    },
    /// The second state is merged into the first.
    Merge(State, State),
}

/// A checked text of a [`LatticeListing`]. Whether it obeys the laws of a lattice is yet to be seen.
///
/// Each call can fail with the line at which the text panics. Once one has reached a limit, all new ones fail.
pub struct Lattice {
    code: Code,
    text: String,
    checks: Vec<String>,
    updates: Vec<(String, Value)>,
    states: Vec<Value>,
    encodings: BTreeMap<Vec<u8>, State>,
    /// The text is pure, so no operation has to run twice.
    results: BTreeMap<Operation, State>,
    work: usize,
    limit: Option<Error>,
}

impl Lattice {
    /// Checks a text. `own_lines` are the lines that the reader has written, from 1. `checks` are names of methods.
    ///
    /// # Errors
    ///
    /// Returns the first mistake, or the first part that the interpreter doesn't cover.
    pub fn new(listing: LatticeListing, text: &str, own_lines: &[Range<u32>], checks: Vec<String>) -> Result<Self> {
        Self::checked(Some(&File::parse(listing.text, Origin::Module)?), text, own_lines, checks)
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
        let code = File::parse(text, Origin::Reader).and_then(|edited| {
            edited.expect_fixed(&original.unwrap_or(&edited).fixed)?;
            Code::new(&edited, &checks, OwnLines(own_lines.into()), false)
        });
        let code = code.map_err(|error| assist::with_advice(files, text, error))?;
        let (updates, states, encodings, results) = Default::default();
        let mut lattice =
            Self { code, text: text.into(), checks, updates, states, encodings, results, work: 0, limit: None };
        let bottom = lattice.call(Entry::Bottom as usize, Vec::new())?;
        lattice.intern(&bottom)?;
        for pair in lattice.call(Entry::Updates as usize, Vec::new())?.parts().iter().take(UPDATES_MAX) {
            if let [name, update] = pair.parts() {
                lattice.updates.push((text_of(name), update.clone()));
            }
        }
        Ok(lattice)
    }

    /// Returns the names of the updates.
    pub fn updates(&self) -> impl ExactSizeIterator<Item = &str> {
        self.updates.iter().map(|(name, _)| name.as_str())
    }

    /// Returns the work so far, in operations. It grows with the time of the calls, but is the same on each machine.
    pub fn work(&self) -> usize {
        self.work
    }

    /// Returns the result of an update or a merge.
    pub fn apply(&mut self, operation: Operation) -> Result<State> {
        if let Some(state) = self.results.get(&operation) {
            return Ok(*state);
        }
        let (entry, arguments) = self.call_for(operation);
        let value = self.call(entry as usize, arguments)?;
        let state = self.intern(&value)?;
        self.results.insert(operation, state);
        Ok(state)
    }

    /// Returns a value in a few words.
    pub fn label(&mut self, state: State) -> Result<String> {
        Ok(text_of(&self.call(Entry::Label as usize, vec![self.value(state)])?))
    }

    /// Returns the answer that a replica with this state gives for good, if any.
    pub fn answer(&mut self, state: State) -> Result<Option<String>> {
        Ok(self.call(Entry::Answer as usize, vec![self.value(state)])?.some().as_ref().map(text_of))
    }

    /// Returns the complaint of one of the checks, if it has any. `all` and `latest` are indexes of updates.
    pub fn complaint(&mut self, check: &str, state: State, all: &[usize], latest: &[usize]) -> Result<Option<String>> {
        let index = self.checks.iter().position(|name| name == check);
        let index = index.ok_or_else(|| Position::START.error(format!("there is no check `{check}`")))?;
        let list = |updates: &[usize]| updates.iter().map(|&it| self.updates[it].1.clone()).collect::<Vec<_>>().into();
        let arguments = vec![self.value(state), list(all), list(latest)];
        Ok(self.call(ENTRIES.len() + index, arguments)?.some().as_ref().map(text_of))
    }

    /// Writes all parts of a state, without the names of types and fields: `({B: 1}, {tea})`.
    pub fn contents(&self, state: State, names: &Names) -> String {
        shortened(&View::new(&self.states[state.0], &self.code.layout).contents(names), TEXT_MAX)
    }

    /// Returns the values beside the lines while an operation runs, and while a state is read.
    pub fn values(&self, operation: Option<Operation>, read: Option<State>, names: &Names) -> Vec<LineValues> {
        let own_lines = self.code.program.own_lines.clone();
        let traced = File::parse(&self.text, Origin::Reader).and_then(|file| Code::new(&file, &[], own_lines, true));
        // The probes can make a text too large to check.
        let Ok(Code { program, entries, .. }) = &traced else { return Vec::new() };
        let mut calls = Vec::from_iter(operation.map(|operation| self.call_for(operation)));
        if let Some(state) = read {
            calls.extend([Entry::Answer, Entry::Label].map(|entry| (entry, vec![self.value(state)])));
        }
        let mut lines: Vec<LineValues> = Vec::new();
        for (entry, arguments) in calls {
            let Outcome { result, visits, .. } = machine::run(program, entries[entry as usize], arguments, &mut NoHost);
            let trace = Trace { program, visits, is_complete: !result.is_err_and(|trap| trap.is_limit) };
            for line in trace.lines(trace.own_calls().pop(), "NoServer", &|_, _, _| Vec::new(), Printer::new(names)) {
                if let Err(index) = lines.binary_search_by_key(&line.line, |known| known.line) {
                    lines.insert(index, line);
                }
            }
        }
        lines
    }

    fn value(&self, state: State) -> Value {
        self.states[state.0].clone()
    }

    fn call_for(&self, operation: Operation) -> (Entry, Vec<Value>) {
        match operation {
            Operation::Update { state, update, replica } => {
                let update = self.updates.get(update).map_or(Value::UNSET, |(_, update)| update.clone());
                (Entry::Update, vec![self.value(state), update, replica.into()])
            }
            Operation::Merge(mine, theirs) => (Entry::Merge, vec![self.value(mine), self.value(theirs)]),
        }
    }

    fn call(&mut self, entry: usize, arguments: Vec<Value>) -> Result<Value> {
        if let Some(limit) = &self.limit {
            return Err(limit.clone());
        }
        let outcome = machine::run(&self.code.program, self.code.entries[entry], arguments, &mut NoHost);
        self.work += Fuel::full().left() - outcome.fuel.left();
        let result = if self.work > WORK_MAX { Err(Trap::too_much("code that takes so long")) } else { outcome.result };
        result.map_err(|trap| self.stop(trap))
    }

    fn intern(&mut self, value: &Value) -> Result<State> {
        let too_large = || Trap::too_much("such a large value");
        let bytes = self.code.layout.encode(value, &mut Fuel::new(SIZE_MAX)).map_err(|_| self.stop(too_large()))?;
        self.work += bytes.len();
        if let Some(state) = self.encodings.get(&bytes) {
            return Ok(*state);
        }
        // A short slice can keep a long list in memory. Its decoded copy doesn't.
        let copy = self.code.layout.decode(&mut bytes.iter().copied(), &mut Fuel::full());
        let (state, copy) = (State(self.states.len()), copy.ok_or_else(|| self.stop(too_large()))?);
        self.states.push(copy);
        self.encodings.insert(bytes, state);
        Ok(state)
    }

    fn stop(&mut self, trap: Trap) -> Error {
        let line = self.code.program.own_lines.0.first().map_or(1, |lines| lines.start);
        let error = trap.error.or_at(Position { line, column: 1 });
        if trap.is_limit {
            self.limit = Some(error.clone());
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
        let (mut text, mut names) = (String::from("impl<T> T { fn answer(&self) -> Option<String> { None } }"), vec![]);
        for (index, function) in ENTRIES.map(String::from).into_iter().chain(checks).enumerate() {
            names.push(format!("entry_{index}"));
            text.extend(["fn ", &names[index], &function]);
        }
        let mut callers = File::parse(&text, Origin::Module)?;
        callers.functions.iter_mut().for_each(|function| function.is_public = function.owner.is_some());

        let mut checker = Checker::new(&files()?.iter().chain([&callers, file]).collect::<Vec<_>>())?;
        checker.observe(own_lines, is_traced);
        let entries = names.iter().map(|name| checker.entry(name)).collect::<Result<_>>()?;
        Ok(Self { entries, layout: checker.layout_of("CrdtState")?, program: checker.finish()? })
    }
}

/// Returns the files that all texts share.
fn files() -> Result<&'static [File]> {
    static FILES: OnceBox<Vec<File>> = OnceBox::new();
    let parse = || {
        let mut files = library()?;
        files.push(File::parse(NO_SERVER, Origin::Module)?);
        Ok(Box::new(files))
    };
    FILES.get_or_try_init(parse).map(Vec::as_slice)
}

fn text_of(value: &Value) -> String {
    shortened(value.text().unwrap_or_default(), TEXT_MAX)
}

/// The outside of a text that has no `Context`.
pub(crate) struct NoHost;

impl Host for NoHost {
    fn call(&mut self, _: HostCall, _: &[Value], _: &Arc<Layout>, _: &mut Fuel) -> Trapping<Value> {
        Err(Trap::invalid())
    }
}
