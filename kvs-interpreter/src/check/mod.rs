//! Resolves names, infers types, and turns syntax trees into a [`Program`], in one pass over each function.
//!
//! Inference is unification, from left to right. As in rustc, the type of a value must be known where a field or a
//! method of it is used. Unlike in rustc, a generic function is checked anew for each choice of its types. So only the
//! used part of the library is checked, and a generic function that nothing calls isn't checked at all.
//!
//! `lookup` finds the item for a path, and `written` the type. `method` finds methods, `bounds` collects and meets
//! the demands of generic code, and `traits` chooses the `impl` that runs. `moves` watches for mistakes of ownership.

mod bounds;
mod call;
mod control;
mod examine;
mod expression;
mod items;
mod layout;
mod lookup;
mod method;
mod moves;
mod names;
mod operator;
mod pattern;
mod place;
mod probe;
mod traits;
mod types;
mod written;

use alloc::vec::Vec;
use core::mem::take;

use self::bounds::Obligation;
use self::control::{ClosureScope, Target};
pub(crate) use self::examine::{Findings, Purpose};
use self::items::{Item, Items};
use self::moves::Moves;
use self::operator::Compared;
use self::probe::Probing;
use self::types::{BOOL, Head, Parameter, Type, Unifier};
use self::written::Scope;
use crate::error::{Error, Position, Result};
use crate::integer::Integer;
use crate::layout::Layout;
use crate::program::{Expr, Function, FunctionId, Native, Program, Slot};
use crate::syntax::{self, File, Origin};

/// The most functions in a program. A generic function that calls itself can ask for any number.
const INSTANCES_MAX: usize = 4_000;

/// Parses the library.
pub(crate) fn library() -> Result<Vec<File>> {
    let texts = [
        include_str!("../../library/std/types.rs"),
        include_str!("../../library/std/traits.rs"),
        include_str!("../../library/std/number.rs"),
        include_str!("../../library/std/option.rs"),
        include_str!("../../library/std/text.rs"),
        include_str!("../../library/std/iterator.rs"),
        include_str!("../../library/std/list.rs"),
        include_str!("../../library/std/map.rs"),
        include_str!("../../library/zoo.rs"),
    ];
    texts.into_iter().map(|text| File::parse(text, Origin::Library)).collect()
}

pub(crate) struct Checker<'a> {
    items: Items<'a>,
    types: Unifier,
    /// All functions that the program needs. The first ones are in `program` already.
    instances: Vec<Instance<'a>>,
    program: Program,
    body: Body<'a>,
    probing: Probing<'a>,
    purpose: Purpose,
    findings: Findings,
    /// The mistakes so far, in the order in which they were found.
    errors: Vec<Error>,
    /// The number of obligations and `impl` blocks that are being examined, each for the sake of the one before.
    nesting: u32,
}

/// A function with a choice of its types.
#[derive(Clone)]
struct Instance<'a> {
    function: Item<'a, syntax::Function>,
    arguments: Vec<Type>,
    /// The first place in the reader's text that needs it.
    at: Position,
}

/// The state of the check of one function.
#[derive(Default)]
struct Body<'a> {
    scope: Scope<'a>,
    /// Whether this is one of the library's functions `entry_…`, which may call any method of the reader's types.
    is_entry: bool,
    /// The variables in scope, innermost last.
    variables: Vec<Variable<'a>>,
    slots: usize,
    /// The place of the expression whose check has ended last.
    at: Position,
    /// The number of expressions around the current one.
    depth: u32,
    /// The function or closure, and the loops and blocks in it that the current expression can leave.
    targets: Vec<Target<'a>>,
    closures: Vec<ClosureScope>,
    /// Whether the code since the beginning of this branch always leaves it.
    diverges: bool,
    /// Whether the check has gone on after a mistake.
    has_errors: bool,
    obligations: Vec<Obligation<'a>>,
    /// The bounds of the function's own type parameters.
    assumptions: Vec<Obligation<'a>>,
    moves: Moves,
    /// The next entries of the program's tables, whose types may still be open.
    callees: Vec<Instance<'a>>,
    integers: Vec<(Type, Position)>,
    comparisons: Vec<Compared>,
    literals: Vec<(i128, Type, Position)>,
    /// The store's generic types of which the function makes values.
    constructed: Vec<(Type, Position)>,
}

#[derive(Clone)]
struct Variable<'a> {
    name: &'a str,
    slot: Slot,
    ty: Type,
    is_mutable: bool,
}

impl<'a> Checker<'a> {
    /// Checks the types of these files, of which the [`library`] is first.
    pub(crate) fn new(files: &[&'a File]) -> Result<Self> {
        let mut checker = Self {
            items: Items::new(files)?,
            types: Unifier::default(),
            instances: Vec::new(),
            program: Program::default(),
            body: Body::default(),
            probing: Probing::default(),
            purpose: Purpose::Run,
            findings: Findings::default(),
            errors: Vec::new(),
            nesting: 0,
        };
        for file in files {
            checker.add_impls(file)?;
        }
        checker.check_definitions()?;
        // Mistakes are reported in the order of the text, also in functions that nothing calls.
        for file in files.iter().rev().filter(|file| file.origin != Origin::Library) {
            for syntax in file.functions.iter().filter(|it| it.generics.names.is_empty() && !it.describes) {
                let function = Item { syntax, is_library: false };
                checker.instances.push(Instance { function, arguments: Vec::new(), at: syntax.at });
            }
        }
        Ok(checker)
    }

    /// Asks for a function that the reader can't see, so that the machine can call it.
    pub(crate) fn entry(&mut self, name: &str) -> Result<FunctionId> {
        self.entry_at(name, self.items.process_position())
    }

    /// The same, with the place that gets the blame if that function doesn't fit the reader's.
    pub(crate) fn entry_at(&mut self, name: &str, at: Position) -> Result<FunctionId> {
        let function = self.items.library_function(name).map_err(|error| error.or_at(at))?;
        self.require(Instance { function, arguments: Vec::new(), at })
    }

    /// Returns the reader's function whose name is at this place, unless it is generic.
    pub(crate) fn function_named_at(&self, at: Position) -> Option<FunctionId> {
        self.instances.iter().position(|instance| instance.function.syntax.at == at)
    }

    /// Returns the layout of the result of an [`entry`](Self::entry).
    pub(crate) fn result_of(&mut self, entry: FunctionId) -> Result<Layout> {
        let instance = self.instances[entry].clone();
        let scope = self.scope_of(&instance)?;
        let (_, result) = self.signature(instance.function.syntax, &scope)?;
        self.layout(&result)
    }

    /// Checks all functions.
    pub(crate) fn finish(mut self) -> Result<Program> {
        self.check_functions()?;
        Error::first_of(self.errors).map_or(Ok(self.program), Err)
    }

    /// The same, but a function with a mistake is an error only when it is called.
    pub(crate) fn finish_despite_errors(mut self) -> Result<Program> {
        self.check_functions()?;
        Ok(self.program)
    }

    fn check_functions(&mut self) -> Result<()> {
        while let Some(instance) = self.instances.get(self.program.functions.len()).cloned() {
            let earlier_errors = self.errors.len();
            let checked = self.function(&instance);
            if self.types.is_exhausted() {
                let too_large = instance.at.not_covered("types as large as those of this function");
                return Err(self.errors.drain(..earlier_errors).next().unwrap_or(too_large));
            }
            self.errors.extend(checked.as_ref().err().cloned());
            for error in &mut self.errors[earlier_errors..] {
                *error = error.clone().or_at(instance.at);
            }
            let function = match self.errors.get(earlier_errors) {
                Some(error) => Function::Broken(error.clone()),
                None => checked?,
            };
            self.program.functions.push(function);
        }
        Ok(())
    }

    fn require(&mut self, new: Instance<'a>) -> Result<FunctionId> {
        let is_same = |old: &Instance<'_>| {
            core::ptr::eq(old.function.syntax, new.function.syntax) && old.arguments == new.arguments
        };
        if let Some(id) = self.instances.iter().position(is_same) {
            return Ok(id);
        }
        if self.instances.len() >= INSTANCES_MAX {
            return Err(new.at.not_covered("so many functions"));
        }
        self.instances.push(new);
        Ok(self.instances.len() - 1)
    }

    fn function(&mut self, instance: &Instance<'a>) -> Result<Function> {
        let syntax = instance.function.syntax;
        let Some(block) = &syntax.body else { return self.built_in(instance) };
        let earlier_errors = self.errors.len();
        let (parameters, result) = self.begin_function(instance.clone())?;
        if parameters.iter().chain([&result]).any(|ty| self.types.finished(ty) != self.types.deep(ty)) {
            return Err(syntax.at.error("a signature must have all of its types, as in `Option<u32>`"));
        }
        let checked = self.function_body(&syntax.parameters, &parameters, block, &result);
        // After a mistake, types are missing, and an error about that would be false.
        if let Some(first) = self.errors.get(earlier_errors).cloned() {
            self.errors.extend(checked.err().filter(Error::is_independent));
            return Ok(Function::Broken(first));
        }
        let body = checked?;
        self.solve_finally()?;
        let ownership_errors = self.ownership_errors();
        self.errors.extend(ownership_errors);
        self.fill_tables(instance.at)?;
        let body = self.observe_function(syntax, body, &result)?;
        Ok(Function::Interpreted { slots: self.body.slots, body })
    }

    /// Prepares the check of a function's body. Returns the types of its parameters, and of its result.
    fn begin_function(&mut self, mut instance: Instance<'a>) -> Result<(Vec<Type>, Type)> {
        let Item { syntax, is_library } = instance.function;
        let is_entry = is_library && syntax.name.starts_with("entry_");
        self.body = Body { is_entry, moves: Moves::new(syntax.at != Position::HIDDEN), ..Body::default() };
        self.probing.begin_function();
        if !is_library {
            for (index, ty) in (0..u8::MAX).zip(&mut instance.arguments) {
                ty.parameter = Some(Parameter(index));
            }
        }
        let mut scope = self.scope_of(&instance)?;
        if !is_library {
            scope = self.assume_bounds(&syntax.generics, scope, instance.at)?;
        }
        let signature = self.signature(syntax, &scope);
        self.body.scope = scope;
        signature
    }

    fn built_in(&mut self, Instance { function, arguments, at }: &Instance<'a>) -> Result<Function> {
        let name = &function.syntax.name;
        let native = Native::named(name);
        let layout = match (arguments.last(), native.and_then(Native::overridable)) {
            (Some(ty), Some(overridable)) => self.layout_for(ty, overridable, *at)?,
            (Some(ty), None) if native.is_none_or(Native::needs_layout) => self.layout(ty)?,
            _ => Layout::Opaque,
        };
        match (native, name.parse()) {
            _ if !function.is_library => Err(at.error(format!("not all trait items implemented, missing: `{name}`"))),
            // Comparing is faster without a layout.
            (Some(native), _) if native.compares() && layout.is_plain() => Ok(Function::Native(native, Layout::Opaque)),
            (Some(native), _) => Ok(Function::Native(native, layout)),
            (None, Ok(call)) => Ok(Function::Host(call, layout.into())),
            (None, Err(_)) => Err(at.not_covered(&format!("`{name}` for this type"))),
        }
    }

    /// Completes the expressions that have waited for their types.
    fn fill_tables(&mut self, caller: Position) -> Result<()> {
        for (number, ty, at) in &self.body.literals {
            if let Head::Integer(integer) = self.types.finished(ty).head
                && !integer.contains(*number)
            {
                return Err(at.error(format!("literal out of range for `{integer}`")));
            }
        }
        for (ty, at) in &self.body.integers {
            self.program.integers.push(match self.types.finished(ty).head {
                Head::Integer(integer) => integer,
                BOOL => Integer::U8,
                _ => return Err(at.error(format!("mismatched types: expected integer, found `{}`", self.show(ty)))),
            });
        }
        // Dropping a value of a type that contains itself could take any amount of stack.
        for (ty, at) in take(&mut self.body.constructed) {
            self.layout(&self.types.finished(&ty)).map_err(|error| error.or_at(at))?;
        }
        for compared in take(&mut self.body.comparisons) {
            let function = self.comparing_function(compared)?;
            let id = function.map(|function| self.require_call(function, caller)).transpose()?;
            self.program.comparisons.push(id);
        }
        for callee in take(&mut self.body.callees) {
            let id = self.require_call(callee, caller)?;
            self.program.callees.push(id);
        }
        Ok(())
    }

    fn require_call(&mut self, mut callee: Instance<'a>, caller: Position) -> Result<FunctionId> {
        if callee.at == Position::HIDDEN {
            callee.at = caller;
        }
        let callee = self.dispatch(self.finished(&callee))?;
        self.require(callee)
    }

    fn finished(&self, instance: &Instance<'a>) -> Instance<'a> {
        Instance { arguments: instance.arguments.iter().map(|ty| self.types.finished(ty)).collect(), ..*instance }
    }

    fn emit_call(&mut self, callee: Instance<'a>, arguments: Vec<Expr>) -> Expr {
        let (index, at) = (self.program.callees.len() + self.body.callees.len(), callee.at);
        self.body.callees.push(callee);
        Expr::Call { callee: index, arguments, at }
    }

    /// Returns the index that this type will have in [`Program::integers`].
    fn integer(&mut self, ty: &Type, at: Position) -> usize {
        self.body.integers.push((ty.clone(), at));
        self.program.integers.len() + self.body.integers.len() - 1
    }

    /// Examines something for the sake of a bound. Bounds can depend on themselves, so this limits the depth.
    fn nested<T>(&mut self, examine: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.nesting += 1;
        let result = self.types.may_visit(self.nesting).then(|| examine(self));
        self.nesting -= 1;
        result
    }

    fn new_slot(&mut self) -> Slot {
        self.body.slots += 1;
        self.body.slots - 1
    }

    fn expect(&mut self, found: &Type, expected: &Type, at: Position) -> Result<()> {
        if self.types.unify(found, expected) {
            return Ok(());
        }
        Err(at.error(format!("mismatched types: expected `{}`, found `{}`", self.show(expected), self.show(found))))
    }

    /// Returns a type whose head is known, if anything so far tells it.
    fn resolved(&mut self, ty: &Type) -> Result<Type> {
        if self.types.head(ty).is_unknown() {
            self.solve()?;
        }
        Ok(self.types.shallow(ty))
    }

    fn known(&mut self, ty: &Type, at: Position) -> Result<Type> {
        let ty = self.resolved(ty)?;
        if ty.head.is_unknown() {
            return Err(at.annotations_needed());
        }
        Ok(ty)
    }
}
