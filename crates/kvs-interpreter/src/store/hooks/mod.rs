//! Standalone stores: a single source file without a compiled version.
//!
//! Besides its event handlers, such a file has a `server` function that configures the store, and methods such as
//! `status` that describe it. These have to be interpreted, too. [`FileHooks`] holds an [`EntryPoint`] for each of
//! them.
//!
//! The results are used elsewhere: `protocol/file.rs` builds the store, `file_state` describes its servers, and
//! `payload/file.rs` its messages and timers.

mod settings;

use alloc::string::String;
use alloc::vec::Vec;

use serde::de::DeserializeOwned;

use crate::check::TypeChecker;
use crate::error::{Result, SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::machine::{self, NoHost};
use crate::program::{CheckedProgram, FunctionId};
use crate::syntax::{File, Function, SettingDecl};
use crate::value::Value;
use crate::view::shortened;

/// The maximum number of characters in a label, a field, or the message of a failed check.
pub(super) const TEXT_MAX: usize = 400;
/// The maximum number of entries in a table of interned values, which are never freed. A limit is needed because the
/// interpreter doesn't check lifetimes, so a file can use any number of computed strings as `&'static str` names.
const INTERNED_MAX: usize = 5_000;

/// The definitions, other than event handlers, of a store that has no compiled version: its rules and options, and
/// entry points for functions such as `server` and `status`.
pub(super) struct FileHooks {
    settings: Vec<SettingDecl>,

    // Each of these entry points calls the file's `server` function, and evaluates one part of the `Servers` builder
    // that it returns.
    pub(super) composition: EntryPoint,
    pub(super) survives: EntryPoint,
    pub(super) invariant: EntryPoint,
    pub(super) eventually: EntryPoint,

    // These call optional methods of the file's `impl Process`.
    pub(super) status: Option<EntryPoint>,
    pub(super) fields: Option<EntryPoint>,
    pub(super) waits: Option<EntryPoint>,
    pub(super) values: Option<EntryPoint>,
    pub(super) actions: Option<EntryPoint>,
    pub(super) describe: Option<EntryPoint>,
    pub(super) describe_timer: Option<EntryPoint>,
}

impl FileHooks {
    /// Checks that `file` defines a complete store, with an `impl Process` and a `server` function, and has no items
    /// that the interpreter would have to ignore.
    pub(super) fn expect_store(file: &File, text: &str) -> Result<()> {
        if !file.implements("Process") {
            return Err(SourcePosition::START.error("a store needs an `impl Process` for the state of its servers"));
        }
        find_server_function(file)?;
        File::expect_imports(text)?;
        file.expect_public_types()?;
        file.skipped_item_error.clone().map_or(Ok(()), Err)
    }

    pub(super) fn new(file: &File, checker: &mut TypeChecker<'_>) -> Result<Self> {
        let server = find_server_function(file)?;
        // `entry_derives` is never called. It is added only because type-checking it verifies that the file's types
        // have the required derives.
        checker.add_entry_point("entry_derives")?;

        let mut optional = |name, method: &str| {
            let called = file
                .functions
                .iter()
                .find(|function| function.is_descriptive && function.name == method);
            called.map(|called| EntryPoint::new(name, called, checker)).transpose()
        };
        Ok(Self {
            settings: file.settings.clone(),
            status: optional("status", "status")?,
            // The fields of a `ServerStatus` are computed only on demand, so the `status` method gets a second entry
            // point for them.
            fields: optional("fields", "status")?,
            waits: optional("waits", "waits")?,
            values: optional("values", "values")?,
            actions: optional("actions", "actions")?,
            describe: optional("describe", "describe")?,
            describe_timer: optional("describe_timer", "describe_timer")?,
            composition: EntryPoint::new("composition", server, checker)?,
            survives: EntryPoint::new("survives", server, checker)?,
            invariant: EntryPoint::new("invariant", server, checker)?,
            eventually: EntryPoint::new("eventually", server, checker)?,
        })
    }
}

fn find_server_function(file: &File) -> Result<&Function> {
    file.server().ok_or_else(|| {
        SourcePosition::START.error(
            "a store needs a function `server` that says what it guarantees, such as `pub fn server() -> \
             Servers<Server> { Servers::new(3).claiming(Claim::new(Guarantee::Linearizability, &[Fault::Wipe])) }`",
        )
    })
}

/// An `entry_…` function of `library/file.rs`, which wraps a function of the reader's file.
pub(super) struct EntryPoint {
    function: FunctionId,
    pub(super) result: Layout,
    /// The position of the wrapped function. Errors without a position of their own are reported here.
    pub(super) at: SourcePosition,
}

impl EntryPoint {
    fn new(name: &str, called: &Function, checker: &mut TypeChecker<'_>) -> Result<Self> {
        let function = checker.add_entry_point_at(&format!("entry_{name}"), called.at)?;
        Ok(Self {
            function,
            result: checker.result_layout(function)?,
            at: called.at,
        })
    }

    /// Calls the function, and charges its work to `fuel`.
    pub(super) fn call(&self, program: &CheckedProgram, arguments: Vec<Value>, fuel: &mut Fuel) -> TrapResult<Value> {
        let outcome = machine::run(program, self.function, arguments, &mut NoHost::default());
        let value = outcome.result.map_err(|trap| trap.or_at(self.at))?;
        fuel.burn(outcome.fuel.burned()).map_err(|trap| trap.or_at(self.at))?;
        Ok(value)
    }

    /// Calls the function, and converts its result to the compiled type `T`, which must have the same encoding.
    pub(super) fn call_as<T: DeserializeOwned>(
        &self,
        program: &CheckedProgram,
        arguments: Vec<Value>,
        fuel: &mut Fuel,
    ) -> TrapResult<T> {
        let value = self.call(program, arguments, fuel)?;
        self.result
            .to_compiled(&value, fuel)
            .map_err(|trap| trap.or_at(self.at))
    }
}

/// Interns a name, because the simulator's API takes names as `&'static str`.
pub(super) fn intern(name: &str) -> TrapResult<&'static str> {
    static NAMES: boxcar::Vec<String> = boxcar::Vec::new();
    intern_in(&NAMES, shortened(name, TEXT_MAX)).map(String::as_str)
}

pub(super) fn intern_in<T: PartialEq>(table: &'static boxcar::Vec<T>, item: T) -> TrapResult<&'static T> {
    match table.iter().find(|(_, known)| **known == item) {
        Some((_, known)) => Ok(known),
        None if table.count() >= INTERNED_MAX => Err(Trap::limit_exceeded("so many names of fields and messages")),
        None => Ok(&table[table.push(item)]),
    }
}
