//! Generates the entry points through which the methods of an interpreted CRDT are called.
//!
//! Each entry point is a small wrapper function, generated as source code and type-checked together with the reader's
//! file. That way, the type checker resolves the methods and verifies their signatures. In the wrappers, `Crdt::Self`
//! and `CrdtState` name the type that implements `Crdt`, and `Crdt::Update` names its update type.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use once_cell::race::OnceBox;
use strum::VariantArray;

use crate::check::{TypeChecker, library};
use crate::error::Result;
use crate::layout::Layout;
use crate::program::{CheckedProgram, FunctionId, OwnLines, Tracing};
use crate::syntax::{File, SourceOrigin};

/// A placeholder server. The library refers to the types of an `impl Process`, so every program needs one.
const NO_SERVER: &str =
    "struct NoServer; impl Process for NoServer { type Message = (); type Timer = (); type Options = (); }";

/// Default implementations of the optional methods. In library code, `impl<T> T` adds methods to all types.
const DEFAULTS: &str = "impl<T> T {
    fn answer(&self) -> Option<String> { None }
    fn reading(&self) -> Option<String> { None }
    fn invariant(&self) -> Result<(), String> { Ok(()) }
    fn check_updates(&self, updates: &[Crdt::Update]) -> Result<(), String> { Ok(()) }
}";

/// The signature of the wrapper around a method that checks a replica's state against the updates it has received.
const CHECK_SIGNATURE: &str = "(value: &Crdt::Self, all: &[Crdt::Update], latest: &[Crdt::Update]) -> Option<String>";

/// The operations that can be called on every interpreted CRDT. Each has a generated wrapper function as its entry
/// point.
#[derive(Clone, Copy, VariantArray)]
pub(super) enum LatticeEntry {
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

impl LatticeEntry {
    /// Returns the source code of the wrapper function, without the leading `fn name`.
    fn source(self) -> &'static str {
        match self {
            Self::Bottom => "() -> Crdt::Self { Default::default() }",
            Self::Updates => "() -> Vec<(String, Crdt::Update)> { CrdtState::updates() }",
            Self::Update => {
                "(mut value: Crdt::Self, update: &Crdt::Update, node: u32, incarnation: u32, epoch: u32) -> Crdt::Self {
                    value.update(update, Replica { id: ReplicaId { node: NodeId(node), incarnation, epoch } });
                    value
                }"
            }
            Self::Merge => {
                "(mut mine: Crdt::Self, theirs: &Crdt::Self) -> (Crdt::Self, bool) {
                    let has_changed = Merge::merge(&mut mine, theirs);
                    (mine, has_changed)
                }"
            }
            Self::Label => "(value: &Crdt::Self) -> String { value.label() }",
            Self::Answer => "(value: &Crdt::Self) -> Option<String> { value.answer() }",
            Self::Reading => "(value: &Crdt::Self) -> Option<String> { value.reading() }",
            Self::Invariant => "(value: &Crdt::Self) -> Option<String> { value.invariant().err() }",
            Self::CheckUpdates => {
                "(value: &Crdt::Self, updates: &[Crdt::Update]) -> Option<String> {
                    value.check_updates(updates).err()
                }"
            }
        }
    }
}

/// The type-checked code of a lattice, with its entry points.
pub(super) struct LatticeCode {
    pub(super) program: CheckedProgram,
    /// The wrapper for each [`LatticeEntry`], in declaration order.
    entries: Vec<FunctionId>,
    /// The wrapper function for each method named in the `checks` argument of [`Self::new`], in the same order.
    pub(super) checks: Vec<FunctionId>,
    /// The layout of the type that implements `Crdt`.
    pub(super) layout: Layout,
}

impl LatticeCode {
    /// Type-checks `file`. `checks` names extra methods that test a state against the updates that it has received.
    pub(super) fn new(file: &File, checks: &[String], own_lines: OwnLines, tracing: Tracing) -> Result<Self> {
        let entry_sources = LatticeEntry::VARIANTS.iter().map(|entry| String::from(entry.source()));
        let check_sources = checks
            .iter()
            .map(|name| format!("{CHECK_SIGNATURE} {{ value.{name}(all, latest).err() }}"));
        let mut text = String::from(DEFAULTS);
        let mut names = Vec::new();
        for (index, source) in entry_sources.chain(check_sources).enumerate() {
            let name = format!("entry_{index}");
            text.extend(["fn ", &name, &source]);
            names.push(name);
        }
        let wrappers = File::parse(&text, SourceOrigin::Library)?;

        let files: Vec<_> = library_files()?.iter().chain([&wrappers, file]).collect();
        let mut checker = TypeChecker::new(&files)?;
        checker.enable_instrumentation(own_lines, tracing);
        let mut entries = names
            .iter()
            .map(|name| checker.add_entry_point(name))
            .collect::<Result<Vec<_>>>()?;
        let checks = entries.split_off(LatticeEntry::VARIANTS.len());
        let layout = checker.library_type_layout("CrdtState")?;
        let program = checker.finish()?;
        Ok(Self {
            program,
            entries,
            checks,
            layout,
        })
    }

    pub(super) fn function(&self, entry: LatticeEntry) -> FunctionId {
        self.entries[entry as usize]
    }
}

/// Returns the interpreter's library, plus a placeholder server for code that doesn't define one. The files are parsed
/// on first use.
pub(crate) fn library_files() -> Result<&'static [File]> {
    static FILES: OnceBox<Vec<File>> = OnceBox::new();
    FILES
        .get_or_try_init(|| {
            let mut files = library()?;
            files.push(File::parse(NO_SERVER, SourceOrigin::Library)?);
            Ok(Box::new(files))
        })
        .map(Vec::as_slice)
}
