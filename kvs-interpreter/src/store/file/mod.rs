//! A store that is one file, without a compiled twin. The functions that compose and describe it are interpreted, too.

mod label;
mod protocol;
mod settings;
mod status;

use alloc::string::String;
use alloc::vec::Vec;

use serde::de::DeserializeOwned;

pub(super) use self::label::Labeled;
pub(super) use self::protocol::compose;
pub(super) use self::status::Shown;
use crate::check::TypeChecker;
use crate::error::{Position, Result, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::machine::{self, MachineOutcome, NoHost};
use crate::program::{CheckedProgram, FunctionId};
use crate::syntax::{File, Function, SettingDecl};
use crate::value::Value;
use crate::view::shortened;

/// The most characters of a label, a field or a complaint.
const TEXT_MAX: usize = 400;

/// A function of `library/file.rs`, which calls one of the file.
struct Entry {
    function: FunctionId,
    result: Layout,
    /// The place of the file's function.
    at: Position,
}

impl Entry {
    fn new(name: &str, called: &Function, checker: &mut TypeChecker<'_>) -> Result<Self> {
        let function = checker.entry_at(&format!("entry_{name}"), called.at)?;
        Ok(Self { function, result: checker.result_of(function)?, at: called.at })
    }

    fn call(&self, program: &CheckedProgram, arguments: Vec<Value>, fuel: &mut Fuel) -> TrapResult<Value> {
        let MachineOutcome { result, fuel: rest, .. } =
            machine::run(program, self.function, arguments, &mut NoHost::default());
        let result = result.and_then(|value| fuel.burn(Fuel::full().left() - rest.left()).map(|()| value));
        result.map_err(|trap| trap.or_at(self.at))
    }

    fn get<T: DeserializeOwned>(
        &self,
        program: &CheckedProgram,
        arguments: Vec<Value>,
        fuel: &mut Fuel,
    ) -> TrapResult<T> {
        self.result.to_compiled(&self.call(program, arguments, fuel)?, fuel).map_err(|trap| trap.or_at(self.at))
    }
}

/// The parts of a file besides its steps.
pub(super) struct Description {
    settings: Vec<SettingDecl>,
    composition: Entry,
    survives: Entry,
    invariant: Entry,
    eventually: Entry,
    status: Option<Entry>,
    fields: Option<Entry>,
    values: Option<Entry>,
    actions: Option<Entry>,
    describe: Option<Entry>,
    describe_timer: Option<Entry>,
}

impl Description {
    /// Checks that a file has what a store needs, and nothing that the interpreter would skip.
    pub(super) fn expect_store(file: &File, text: &str) -> Result<()> {
        if !file.implements("Process") {
            return Err(Position::START.error("a store needs an `impl Process` for the state of its servers"));
        }
        server_of(file)?;
        File::expect_imports(text)?;
        file.expect_public_types()?;
        file.skipped.clone().map_or(Ok(()), Err)
    }

    pub(super) fn new(file: &File, checker: &mut TypeChecker<'_>) -> Result<Self> {
        let server = server_of(file)?;
        checker.entry("entry_derives")?;
        let mut optional = |name, method: &str| {
            let called = file.functions.iter().find(|function| function.describes && function.name == method);
            called.map(|called| Entry::new(name, called, checker)).transpose()
        };
        Ok(Self {
            settings: file.settings.clone(),
            status: optional("status", "status")?,
            fields: optional("fields", "status")?,
            values: optional("values", "values")?,
            actions: optional("actions", "actions")?,
            describe: optional("describe", "describe")?,
            describe_timer: optional("describe_timer", "describe_timer")?,
            composition: Entry::new("composition", server, checker)?,
            survives: Entry::new("survives", server, checker)?,
            invariant: Entry::new("invariant", server, checker)?,
            eventually: Entry::new("eventually", server, checker)?,
        })
    }
}

fn server_of(file: &File) -> Result<&Function> {
    file.server().ok_or_else(|| {
        Position::START.error(
            "a store needs a function `server` that says what it guarantees, such as `pub fn server() -> \
             Servers<Server> { Servers::new(3).claiming(Claim::new(Guarantee::Linearizability, &[Fault::Wipe])) }`",
        )
    })
}

/// Returns a copy of a name that lives as long as the program, as names in compiled code do.
fn intern(name: &str) -> TrapResult<&'static str> {
    static NAMES: boxcar::Vec<String> = boxcar::Vec::new();
    intern_in(&NAMES, shortened(name, TEXT_MAX)).map(String::as_str)
}

fn intern_in<T: PartialEq>(table: &'static boxcar::Vec<T>, item: T) -> TrapResult<&'static T> {
    // Only a text that rustc rejects can make up ever new names.
    const ITEMS_MAX: usize = 5_000;
    match table.iter().find(|(_, known)| **known == item) {
        Some((_, known)) => Ok(known),
        None if table.count() >= ITEMS_MAX => Err(Trap::limit_exceeded("so many names of fields and messages")),
        None => Ok(&table[table.push(item)]),
    }
}
