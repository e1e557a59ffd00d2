//! Resolves names, infers types, and turns syntax trees into a [`Program`], in one pass over each function.
//!
//! Inference is unification, from left to right. As in rustc, the type of a value must be known where a field or a
//! method of it is used. There are no traits: a generic function is checked anew for each choice of its types, and
//! `bounds` knows the few bounds that inference and the derives need. So only the used part of the library is checked.

mod bounds;
mod call;
mod control;
mod examine;
mod expression;
mod imports;
mod items;
mod names;
mod operator;
mod pattern;
mod place;
mod probe;
mod types;

use alloc::vec::Vec;

use self::bounds::Obligation;
use self::control::{ClosureScope, Target};
pub(crate) use self::examine::{Findings, Purpose};
use self::items::{Item, Items, Scope};
use self::probe::Probing;
use self::types::{BOOL, Head, Type, Unifier};
use crate::error::{Position, Result};
use crate::integer::Integer;
use crate::layout::Layout;
use crate::program::{Expr, Function, FunctionId, Program, Slot};
use crate::syntax::{self, File, Origin};

/// The most functions in a program. A generic function that calls itself can ask for any number.
const INSTANCES_MAX: usize = 2_000;

/// Parses the library.
pub(crate) fn library() -> Result<Vec<File>> {
    let texts = [include_str!("../../library/std.rs"), include_str!("../../library/zoo.rs")];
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
    /// The variables in scope, innermost last.
    variables: Vec<Variable<'a>>,
    slots: usize,
    /// The number of expressions around the current one.
    depth: u32,
    /// The function or closure, and the loops and blocks in it that the current expression can leave.
    targets: Vec<Target<'a>>,
    closures: Vec<ClosureScope>,
    /// Whether the code since the beginning of this branch always leaves it.
    diverges: bool,
    obligations: Vec<Obligation<'a>>,
    /// The next entries of the program's tables, whose types may still be open.
    callees: Vec<Instance<'a>>,
    integers: Vec<(Type, Position)>,
    literals: Vec<(i128, Type, Position)>,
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
        let (types, program, body, probing, purpose, findings) = Default::default();
        let mut checker =
            Self { items: Items::new(files)?, types, instances: Vec::new(), program, body, probing, purpose, findings };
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
        let function = self.items.functions(name).find(|it| !it.syntax.is_public && it.syntax.owner.is_none());
        let function = function.ok_or_else(|| at.error(format!("there is no function `{name}`")))?;
        self.require(Instance { function, arguments: Vec::new(), at })
    }

    /// Returns the layout of the result of an [`entry`](Self::entry).
    pub(crate) fn result_of(&mut self, entry: FunctionId) -> Result<Layout> {
        let instance = self.instances[entry].clone();
        let scope = self.scope_of(&instance)?;
        let (_, result) = self.signature(instance.function.syntax, &scope)?;
        self.layout(&result, 0)
    }

    /// Checks all functions.
    pub(crate) fn finish(mut self) -> Result<Program> {
        while let Some(instance) = self.instances.get(self.program.functions.len()).cloned() {
            let function = self.function(&instance);
            if self.types.is_exhausted() {
                return Err(instance.at.not_covered("types as large as those of this function"));
            }
            self.program.functions.push(function.map_err(|error| error.or_at(instance.at))?);
        }
        Ok(self.program)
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
        let scope = self.scope_of(instance)?;
        let (parameters, result) = self.signature(syntax, &scope)?;
        if parameters.iter().chain([&result]).any(|ty| self.types.finished(ty) != *ty) {
            return Err(syntax.at.error("a signature must have all of its types, as in `Option<u32>`"));
        }
        self.body = Body { scope, ..Body::default() };
        let body = self.function_body(&syntax.parameters, &parameters, block, &result)?;
        self.solve_finally()?;
        self.fill_tables(instance.at)?;
        let body = self.observe_function(syntax, body, &result)?;
        Ok(Function::Interpreted { slots: self.body.slots, body })
    }

    fn built_in(&mut self, Instance { function, arguments, at }: &Instance<'a>) -> Result<Function> {
        let name = &function.syntax.name;
        let layout = match arguments.last() {
            Some(ty) => self.layout(ty, 0)?,
            None => Layout::Opaque,
        };
        match (name.parse(), name.parse()) {
            (Ok(native), _) => Ok(Function::Native(native, layout)),
            (_, Ok(call)) => Ok(Function::Host(call, layout.into())),
            _ => Err(at.error(format!("`{name}` has no body"))),
        }
    }

    /// Completes the expressions that have waited for their types.
    fn fill_tables(&mut self, caller: Position) -> Result<()> {
        for (number, ty, at) in &self.body.literals {
            if let Head::Integer(integer) = self.types.finished(ty).head
                && !integer.contains(*number)
            {
                return Err(at.error(format!("{number} doesn't fit into `{integer}`")));
            }
        }
        for (ty, at) in &self.body.integers {
            self.program.integers.push(match self.types.finished(ty).head {
                Head::Integer(integer) => integer,
                BOOL => Integer::U8,
                _ => return Err(at.error(format!("expected an integer, but this is `{}`", self.show(ty)))),
            });
        }
        for Instance { function, arguments, at } in core::mem::take(&mut self.body.callees) {
            let arguments = arguments.iter().map(|ty| self.types.finished(ty)).collect();
            let id =
                self.require(Instance { function, arguments, at: if at == Position::HIDDEN { caller } else { at } })?;
            self.program.callees.push(id);
        }
        Ok(())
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

    fn new_slot(&mut self) -> Slot {
        self.body.slots += 1;
        self.body.slots - 1
    }

    fn expect(&mut self, found: &Type, expected: &Type, at: Position) -> Result<()> {
        if self.types.unify(found, expected) {
            return Ok(());
        }
        Err(at.error(format!("expected `{}`, but this is `{}`", self.show(expected), self.show(found))))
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
            return Err(at.error("the type of this value isn't known here: write it out, as in `let x: u32`"));
        }
        Ok(ty)
    }
}
