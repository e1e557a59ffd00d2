//! The type checker: resolves names, infers types, and turns syntax trees into a [`CheckedProgram`].
//!
//! Each function is checked in one pass, which unifies types from left to right and emits code as it goes. As in rustc,
//! the type of a value must be known by the time one of its fields or methods is used. Unlike in rustc, a generic
//! function is checked again for each set of type arguments. As a result, only the used part of the library is checked,
//! and a generic function that nothing calls isn't checked at all.
//!
//! The *library* is the interpreter's own version of `std` and `kvs-zoo`. Everything else is *user code*: the file that
//! the reader edits, and the other files of the same store.
//!
//! Most submodules add methods to [`TypeChecker`]:
//!
//! - Items and types: `items` indexes the files, `definitions` checks structs and enums, `lookup` resolves names,
//!   `lowering` turns type syntax into `types`, and `layout` describes types for use at run time.
//! - Functions: `function` checks one function. `expression` hands each kind of expression to a module such as
//!   `call` or `operator`, `moves` tracks ownership, and `writeback` records the inferred types.
//! - Traits: `impls` checks `impl` blocks, `bounds` collects the obligations of generic code, `solve`
//!   proves them, and `traits` picks the `impl`.
//! - Feedback: `diagnostics` words errors, `editor` drives `completion` and `fixes`, and `probe` supports tracing.

mod assignment;
mod block;
mod bounds;
mod branch;
mod call;
mod closure;
mod coercion;
mod completion;
mod definitions;
mod diagnostics;
mod editor;
mod expression;
mod fixes;
mod function;
mod impls;
mod items;
mod iterator;
mod jump;
mod layout;
mod lookup;
mod lowering;
mod method;
mod method_order;
mod method_scope;
mod moves;
mod operator;
mod path;
mod pattern;
mod place;
mod place_path;
mod probe;
mod scope;
mod solve;
mod traits;
mod types;
mod writeback;

use alloc::vec::Vec;

use self::bounds::Obligation;
use self::closure::{ClosureScope, EarlyCapture};
pub(crate) use self::editor::{CheckMode, EditorAnalysis};
use self::items::{ItemRef, Items};
use self::jump::JumpTarget;
use self::moves::MoveTracker;
use self::probe::Instrumentation;
use self::scope::TypeScope;
use self::types::{Type, Unifier};
use self::writeback::Writeback;
use crate::error::{Error, Result, SourcePosition};
use crate::layout::Layout;
use crate::program::{CheckedProgram, Function, FunctionId, Slot};
use crate::syntax::{self, File, SourceOrigin};

/// The maximum number of function instances in a program. A recursive generic function can require infinitely many.
const INSTANCES_MAX: usize = 4_000;

/// Parses the files of the library.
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
    texts
        .into_iter()
        .map(|text| File::parse(text, SourceOrigin::Library))
        .collect()
}

/// Checks a set of files, and builds the [`CheckedProgram`] that runs them.
pub(crate) struct TypeChecker<'a> {
    items: Items<'a>,
    types: Unifier,
    /// All functions that the program needs, indexed by [`FunctionId`]. This is also the work queue: the instances past
    /// the end of `program.functions` are still unchecked.
    instances: Vec<FnInstance<'a>>,
    program: CheckedProgram,
    body: Body<'a>,
    instrumentation: Instrumentation<'a>,
    mode: CheckMode,
    analysis: EditorAnalysis,
    /// The errors so far, in the order in which they were found.
    errors: Vec<Error>,
    /// The current recursion depth of trait solving.
    solver_depth: u32,
}

/// A function together with its type arguments, such as `max::<u32>`.
#[derive(Clone)]
struct FnInstance<'a> {
    function: ItemRef<'a, syntax::Function>,
    arguments: Vec<Type>,
    /// The position of the first call of this instance. The reader can't see the library, so an error inside a library
    /// function is reported at this call.
    at: SourcePosition,
}

/// The state of the function that is being checked.
#[derive(Default)]
struct Body<'a> {
    scope: TypeScope<'a>,
    /// Whether this is one of the library's `entry_…` functions, which may call inherent methods of user types.
    is_entry: bool,
    /// The variables in scope, innermost last.
    variables: Vec<Variable<'a>>,
    /// The number of frame slots allocated so far.
    slots: usize,
    /// The position of the most recently checked expression.
    at: SourcePosition,
    /// How deeply the expression being checked is nested in other expressions.
    depth: u32,
    /// The stack of constructs that a `return`, `break` or `continue` can jump out of. The first entry is the innermost
    /// function or closure, followed by the loops and labeled blocks in it that enclose the current code.
    targets: Vec<JumpTarget<'a>>,
    /// The closures that enclose the current expression, innermost last.
    closures: Vec<ClosureScope>,
    /// The values that Rust would take out of variables which a closure shares with this function.
    shared_captures: Vec<EarlyCapture>,
    /// Whether the current branch always jumps away before it reaches this point.
    diverges: bool,
    /// Whether the checker has skipped a statement because of an error.
    has_errors: bool,
    /// The trait bounds that remain to be proved.
    obligations: Vec<Obligation<'a>>,
    /// The bounds of the function's own type parameters.
    assumptions: Vec<Obligation<'a>>,
    moves: MoveTracker,
    writeback: Writeback<'a>,
}

/// A local variable or a parameter.
#[derive(Clone)]
struct Variable<'a> {
    name: &'a str,
    slot: Slot,
    ty: Type,
    is_mutable: bool,
}

impl<'a> TypeChecker<'a> {
    /// Checks the type definitions and `impl` headers of `files`, which must start with the [`library`]. Function
    /// bodies are checked later, by [`finish`](Self::finish).
    pub(crate) fn new(files: &[&'a File]) -> Result<Self> {
        let mut checker = Self {
            items: Items::new(files)?,
            types: Unifier::default(),
            instances: Vec::new(),
            program: CheckedProgram::default(),
            body: Body::default(),
            instrumentation: Instrumentation::default(),
            mode: CheckMode::Run,
            analysis: EditorAnalysis::default(),
            errors: Vec::new(),
            solver_depth: 0,
        };
        for file in files {
            checker.add_impls(file)?;
        }
        checker.check_definitions()?;

        checker.queue_user_functions(files);
        Ok(checker)
    }

    /// Queues the non-generic functions of user code, so that they are checked even if nothing calls them. Functions
    /// that only [describe](syntax::Function::is_descriptive) a server are left out.
    fn queue_user_functions(&mut self, files: &[&'a File]) {
        for file in files.iter().rev().filter(|file| file.origin != SourceOrigin::Library) {
            for syntax in &file.functions {
                if !syntax.generics.names.is_empty() || syntax.is_descriptive {
                    continue;
                }
                let function = ItemRef {
                    syntax,
                    is_library: false,
                };
                self.instances.push(FnInstance {
                    function,
                    arguments: Vec::new(),
                    at: syntax.at,
                });
            }
        }
    }

    /// Adds the library function `name` to the program, as an entry point that the machine can call.
    pub(crate) fn add_entry_point(&mut self, name: &str) -> Result<FunctionId> {
        self.add_entry_point_at(name, self.items.process_position())
    }

    /// Like [`add_entry_point`](Self::add_entry_point), but reports errors at `at` if the entry point doesn't fit the
    /// user code it calls.
    pub(crate) fn add_entry_point_at(&mut self, name: &str, at: SourcePosition) -> Result<FunctionId> {
        let function = self.items.library_function(name).map_err(|error| error.or_at(at))?;
        self.require_instance(FnInstance {
            function,
            arguments: Vec::new(),
            at,
        })
    }

    /// Returns the non-generic user function whose name is at this position.
    pub(crate) fn function_named_at(&self, at: SourcePosition) -> Option<FunctionId> {
        self.instances
            .iter()
            .position(|instance| instance.function.syntax.at == at)
    }

    /// Returns the layout of the return type of `entry`, a function that was added with
    /// [`add_entry_point`](Self::add_entry_point).
    pub(crate) fn result_layout(&mut self, entry: FunctionId) -> Result<Layout> {
        let instance = self.instances[entry].clone();
        let scope = self.scope_of(&instance)?;
        let signature = self.lower_signature(instance.function.syntax, &scope)?;
        self.layout(&signature.result)
    }

    /// Checks all functions, and returns the program if none has an error.
    pub(crate) fn finish(mut self) -> Result<CheckedProgram> {
        self.check_functions()?;
        Error::first_of(self.errors).map_or(Ok(self.program), Err)
    }

    /// Like [`finish`](Self::finish), but a function with an error stays in the program, and traps if it is called.
    pub(crate) fn finish_despite_errors(mut self) -> Result<CheckedProgram> {
        self.check_functions()?;
        Ok(self.program)
    }

    /// Works through the queue of instances, which grows as calls are found. Fails only if the work budget runs out.
    fn check_functions(&mut self) -> Result<()> {
        while let Some(instance) = self.instances.get(self.program.functions.len()).cloned() {
            let earlier_errors = self.errors.len();
            let checked = self.check_function(&instance);
            if self.types.is_exhausted() {
                // Running out of work budget causes false errors, so report only those of earlier functions.
                let too_large = instance.at.not_covered("types as large as those of this function");
                return Err(self.errors.drain(..earlier_errors).next().unwrap_or(too_large));
            }

            if let Err(error) = &checked {
                self.errors.push(error.clone());
            }
            // Report errors in code that the reader can't see, such as the library, at the call site instead.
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

    /// Returns the ID of an instance, and queues the instance for checking if it is new.
    fn require_instance(&mut self, new: FnInstance<'a>) -> Result<FunctionId> {
        let is_same = |old: &FnInstance<'_>| {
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

    /// Allocates a slot in the frame of the current function.
    fn new_slot(&mut self) -> Slot {
        self.body.slots += 1;
        self.body.slots - 1
    }

    /// Unifies two types, or reports a mismatch at `at`.
    fn expect_type(&mut self, found: &Type, expected: &Type, at: SourcePosition) -> Result<()> {
        if self.types.unify(found, expected) {
            return Ok(());
        }
        let expected = self.type_name(expected);
        let found = self.type_name(found);
        Err(at.error(format!("mismatched types: expected `{expected}`, found `{found}`")))
    }

    /// Resolves the outermost part of a type, with the help of pending obligations if needed. It may remain unknown.
    fn try_resolve_type(&mut self, ty: &Type) -> Result<Type> {
        if self.types.head(ty).is_unknown() {
            self.solve_pending()?;
        }
        Ok(self.types.shallow_resolve(ty))
    }

    /// Resolves the outermost part of a type, and asks for a type annotation if that part is still unknown.
    fn resolve_type(&mut self, ty: &Type, at: SourcePosition) -> Result<Type> {
        let ty = self.try_resolve_type(ty)?;
        if ty.head.is_unknown() {
            return Err(at.annotations_needed());
        }
        Ok(ty)
    }
}
