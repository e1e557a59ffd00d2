//! The part of the [`TypeChecker`] that writes the inferred types of a function into the program.
//!
//! Code is emitted before inference has finished: at `a + b`, the integer type may still be unknown. So such an
//! expression only holds an index into a table of the [program](crate::program::CheckedProgram), and the table entry is
//! filled in at the end of the function. [`Writeback`] collects these entries, and the checks that need final types.

use alloc::string::ToString;
use alloc::vec::Vec;
use core::mem::take;

use super::types::{BOOL, Type, TypeHead};
use super::{FnInstance, TypeChecker};
use crate::builtin::Native;
use crate::error::{Result, SourcePosition};
use crate::integer::Integer;
use crate::operator::ComparisonOp;
use crate::program::{Expr, FunctionId};

/// The work that is put off until the types of the current function are fully inferred: entries to add to the program's
/// tables, and checks to run.
#[derive(Default)]
pub(super) struct Writeback<'a> {
    callees: Vec<FnInstance<'a>>,
    /// The type of each arithmetic operation and cast.
    integers: Vec<(Type, SourcePosition)>,
    comparisons: Vec<PendingComparison>,
    pub(super) literals: Vec<IntegerLiteral>,
    /// The generic user types that the function constructs, to be checked for recursion once their type arguments are
    /// known.
    pub(super) constructed: Vec<(Type, SourcePosition)>,
}

/// A literal whose value has to fit into its type.
pub(super) struct IntegerLiteral {
    pub(super) value: i128,
    pub(super) ty: Type,
    pub(super) at: SourcePosition,
}

/// A comparison of two values of the type `ty`.
struct PendingComparison {
    comparison: ComparisonOp,
    ty: Type,
    at: SourcePosition,
}

impl<'a> TypeChecker<'a> {
    /// Returns the code for a call, and reserves its entry in the program's table of callees.
    pub(super) fn emit_call(&mut self, callee: FnInstance<'a>, arguments: Vec<Expr>) -> Expr {
        let index = self.program.callees.len() + self.body.writeback.callees.len();
        let at = callee.at;
        self.body.writeback.callees.push(callee);
        Expr::Call {
            callee: index,
            arguments,
            at,
        }
    }

    /// Reserves an entry in the program's table of integer types, and returns its index.
    pub(super) fn reserve_integer(&mut self, ty: &Type, at: SourcePosition) -> usize {
        self.body.writeback.integers.push((ty.clone(), at));
        self.program.integers.len() + self.body.writeback.integers.len() - 1
    }

    /// Reserves an entry in the program's table of comparisons, and returns its index.
    pub(super) fn reserve_comparison(&mut self, comparison: ComparisonOp, ty: Type, at: SourcePosition) -> usize {
        self.body
            .writeback
            .comparisons
            .push(PendingComparison { comparison, ty, at });
        self.program.comparisons.len() + self.body.writeback.comparisons.len() - 1
    }

    /// Finishes the current function once its types are inferred: runs the deferred checks, and fills in the entries
    /// reserved in the program's tables. `caller` is the position at which the function is called.
    pub(super) fn write_back(&mut self, caller: SourcePosition) -> Result<()> {
        for IntegerLiteral { value, ty, at } in &self.body.writeback.literals {
            if let TypeHead::Integer(integer) = self.types.finalize(ty).head
                && !integer.contains(*value)
            {
                return Err(at.error(format!("literal out of range for `{integer}`")));
            }
        }

        for (ty, at) in &self.body.writeback.integers {
            self.program.integers.push(match self.types.finalize(ty).head {
                TypeHead::Integer(integer) => integer,
                // `&`, `|` and `^` also apply to a `bool`, which is stored as 0 or 1.
                BOOL => Integer::U8,
                _ => {
                    return Err(at.error(format!(
                        "mismatched types: expected integer, found `{}`",
                        self.type_name(ty)
                    )));
                }
            });
        }

        // Computing the layout rejects recursive types. Dropping a value of such a type could overflow the stack.
        for (ty, at) in take(&mut self.body.writeback.constructed) {
            self.layout(&self.types.finalize(&ty))
                .map_err(|error| error.or_at(at))?;
        }

        for comparison in take(&mut self.body.writeback.comparisons) {
            let function = self.comparison_method(comparison)?;
            let id = function
                .map(|function| self.require_call(function, caller))
                .transpose()?;
            self.program.comparisons.push(id);
        }

        for callee in take(&mut self.body.writeback.callees) {
            let id = self.require_call(callee, caller)?;
            self.program.callees.push(id);
        }
        Ok(())
    }

    /// Returns the trait method that a comparison calls, or `None` if the machine can compare the values directly.
    fn comparison_method(&mut self, pending: PendingComparison) -> Result<Option<FnInstance<'a>>> {
        let PendingComparison { comparison, ty, at } = pending;
        let ty = self.types.finalize(&ty);
        let native = if let ComparisonOp::Eq | ComparisonOp::Ne = comparison {
            Native::Eq
        } else {
            Native::PartialCmp
        };
        let Some(overridable) = native.overridable() else {
            return Ok(None);
        };
        if ty.head.is_integer() || self.layout_with_overrides(&ty, overridable, at)?.is_plain() {
            return Ok(None);
        }

        let function = self.trait_function(&comparison.to_string(), at)?;
        Ok(Some(FnInstance {
            function,
            arguments: vec![ty],
            at,
        }))
    }

    /// Resolves `callee` to the function that will actually run, adds that function to the program, and returns its ID.
    fn require_call(&mut self, mut callee: FnInstance<'a>, caller: SourcePosition) -> Result<FunctionId> {
        // If the call is in code that the reader can't see, such as the library, report errors in the callee at the
        // position `caller` instead.
        if callee.at == SourcePosition::HIDDEN {
            callee.at = caller;
        }
        let callee = self.dispatch(self.finalize_instance(&callee))?;
        self.require_instance(callee)
    }

    /// Returns a copy of `instance` with all inference variables in its type arguments replaced by their final types.
    pub(super) fn finalize_instance(&self, instance: &FnInstance<'a>) -> FnInstance<'a> {
        FnInstance {
            arguments: instance.arguments.iter().map(|ty| self.types.finalize(ty)).collect(),
            ..*instance
        }
    }
}
