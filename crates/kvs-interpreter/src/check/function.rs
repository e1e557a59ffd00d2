//! The part of the [`TypeChecker`] that checks one instance of a function, from its signature to its finished code.
//!
//! A function with a body goes through type inference, trait solving, the move check and writeback, in that order. A
//! library function without a body is built in: the machine or its host implements it.

use alloc::vec::Vec;
use core::mem::replace;

use super::items::ItemRef;
use super::jump::JumpTarget;
use super::lowering::Signature;
use super::moves::MoveTracker;
use super::types::{Parameter, Type};
use super::{Body, FnInstance, TypeChecker};
use crate::builtin::Native;
use crate::error::{Result, SourcePosition};
use crate::layout::Layout;
use crate::program::{Expr, Function};
use crate::syntax;

impl<'a> TypeChecker<'a> {
    /// Returns the code of a function, or the error that ended its check. Errors that don't end the check are added to
    /// `self.errors`, so the caller has to look there, too.
    pub(super) fn check_function(&mut self, instance: &FnInstance<'a>) -> Result<Function> {
        let syntax = instance.function.syntax;
        let Some(block) = &syntax.body else {
            return self.resolve_built_in(instance);
        };

        let earlier_errors = self.errors.len();
        let Signature { parameters, result } = self.begin_function(instance.clone())?;
        let is_incomplete = |ty| self.types.finalize(ty) != self.types.deep_resolve(ty);
        if parameters.iter().chain([&result]).any(is_incomplete) {
            return Err(syntax
                .at
                .error("a signature must have all of its types, as in `Option<u32>`"));
        }

        let checked = self.check_body(&syntax.parameters, &parameters, block, &result);
        if let Some(first) = self.errors.get(earlier_errors) {
            // Stop here: a statement with an error was skipped, which may leave types unknown and cause spurious errors
            // in later phases. If there is no new error to return, return the first one again. The duplicate is
            // harmless, because only one error per line is shown.
            return Err(match checked {
                Err(error) if error.is_independent() => error,
                _ => first.clone(),
            });
        }
        let body = checked?;

        self.solve_remaining()?;
        let capture_error = self.capture_error();
        let ownership_errors = self.ownership_errors();
        self.errors.extend(ownership_errors);
        self.errors.extend(capture_error);
        self.write_back(instance.at)?;
        let body = self.instrument_function(syntax, body, &result)?;
        Ok(Function::Interpreted {
            slots: self.body.slots,
            body,
        })
    }

    /// Resets the per-function state for `instance`, and returns its signature.
    pub(super) fn begin_function(&mut self, mut instance: FnInstance<'a>) -> Result<Signature> {
        let ItemRef { syntax, is_library } = instance.function;
        let is_entry = is_library && syntax.name.starts_with("entry_");
        let tracks_moves = syntax.at != SourcePosition::HIDDEN;
        self.body = Body {
            is_entry,
            moves: MoveTracker::new(tracks_moves),
            ..Body::default()
        };
        self.instrumentation.begin_function();

        // The type arguments are concrete, but user code must find the methods that rustc would find for a type
        // parameter. So remember which parameter each argument stands for.
        if !is_library {
            for (index, ty) in (0..u8::MAX).zip(&mut instance.arguments) {
                ty.parameter = Some(Parameter::Declared(index));
            }
        }
        let mut scope = self.scope_of(&instance)?;
        if !is_library {
            scope = self.assume_bounds(&syntax.generics, scope, instance.at)?;
        }

        let signature = self.lower_signature(syntax, &scope);
        self.body.scope = scope;
        signature
    }

    /// Checks the body of a function or a closure. Its arguments take the next free slots of the frame, in order.
    pub(super) fn check_body(
        &mut self,
        parameters: &'a [(syntax::Pattern, syntax::Type)],
        types: &[Type],
        body: &'a syntax::Expr,
        result: &Type,
    ) -> Result<Expr> {
        let outer_variables = self.body.variables.len();
        let first_slot = self.body.slots;
        self.body.slots += parameters.len();
        let mut steps = Vec::new();
        for (index, ((pattern, _), ty)) in parameters.iter().zip(types).enumerate() {
            if let Some(step) = self.bind_slot(pattern, first_slot + index, ty)? {
                steps.push(step);
            }
        }

        // A `return` or a `break` in a closure can't leave the code around the closure.
        let outer_targets = replace(&mut self.body.targets, vec![JumpTarget::unnamed(result)]);
        let body = self.check_skippable(body, result);
        self.body.targets = outer_targets;
        steps.push(body?);

        self.body.variables.truncate(outer_variables);
        Ok(if steps.len() == 1 {
            steps.remove(0)
        } else {
            Expr::Block(steps)
        })
    }

    /// Looks up the implementation of a function that is declared without a body.
    fn resolve_built_in(&mut self, instance: &FnInstance<'a>) -> Result<Function> {
        let FnInstance {
            function,
            arguments,
            at,
        } = instance;
        let name = &function.syntax.name;
        let native = Native::from_name(name);
        // Values carry no types at run time, so a built-in that needs its type argument gets the layout of that type.
        let layout = match (arguments.last(), native.and_then(Native::overridable)) {
            (Some(ty), Some(overridable)) => self.layout_with_overrides(ty, overridable, *at)?,
            (Some(ty), None) if native.is_none_or(Native::needs_layout) => self.layout(ty)?,
            _ => Layout::Opaque,
        };
        // A function without a body in user code isn't a built-in. It can only be a required trait method that wasn't
        // implemented.
        if !function.is_library {
            return Err(at.error(format!("not all trait items implemented, missing: `{name}`")));
        }

        match (native, name.parse()) {
            // Values without a `&mut` or a handwritten `impl` can be compared directly, which is faster than following
            // a layout.
            (Some(native), _) if native.compares() && layout.is_plain() => Ok(Function::Native(native, Layout::Opaque)),
            (Some(native), _) => Ok(Function::Native(native, layout)),
            (None, Ok(call)) => Ok(Function::Host(call, layout.into())),
            (None, Err(_)) => Err(at.not_covered(&format!("`{name}` for this type"))),
        }
    }
}
