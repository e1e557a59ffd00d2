//! The part of the [`TypeChecker`] that checks `if` and `match`.
//!
//! Besides types, two facts flow through branches. The whole expression *diverges* if all of its branches jump away, as
//! with `return`. And a value counts as moved afterward if any branch that reaches the end has moved it. So each branch
//! starts from the same set of moves, and the resulting sets are joined.

use alloc::vec::Vec;
use core::mem::{replace, take};

use super::TypeChecker;
use super::moves::PlaceId;
use super::pattern::{has_binding_alternatives, has_ref_mut};
use super::types::{BOOL, MUT_REF, Type};
use crate::error::{Error, Result, SourcePosition};
use crate::program::{Arm, Expr, Pattern};
use crate::syntax::{self, Mutability, PatternKind};

/// A checked branch: an expression, or an arm of a `match`.
pub(super) struct CheckedBranch<T> {
    pub(super) code: T,
    /// Whether the branch always jumps away instead of reaching its end.
    pub(super) diverges: bool,
}

impl<'a> TypeChecker<'a> {
    /// Checks code that may not run. Even if it diverges, the code around it is not marked as diverging.
    pub(super) fn check_branch(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<CheckedBranch<Expr>> {
        let outer_diverges = take(&mut self.body.diverges);
        // If the branch depends on a pattern, as in `if let`, the pattern has matched by now. So its variables are
        // bound, and the values that it takes count as moved.
        let probes = self.probe_declared();
        self.body.moves.commit_pending();

        let code = self.check_expr(expr, expected)?.after(probes);
        let diverges = replace(&mut self.body.diverges, outer_diverges);
        Ok(CheckedBranch { code, diverges })
    }

    /// Checks code that is either run or skipped, such as a guard or the right side of `&&`.
    pub(super) fn check_skippable(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        let skipped = self.body.moves.moved.clone();
        let expr = self.check_branch(expr, expected)?.code;
        self.body.moves.moved.join(skipped);
        Ok(expr)
    }

    pub(super) fn check_if(
        &mut self,
        condition: &'a syntax::Expr,
        then: &'a syntax::Expr,
        otherwise: Option<&'a syntax::Expr>,
        expected: &Type,
        at: SourcePosition,
    ) -> Result<Expr> {
        if otherwise.is_none() && !self.is_completing() && !self.types.unify(expected, &Type::unit()) {
            return Err(self.missing_else_error(expected, at));
        }

        // The variables of an `if let` are in scope only in the first branch.
        let outer_variables = self.body.variables.len();
        let condition = self.check_expr(condition, &BOOL.to_type())?;
        let moved_before = self.body.moves.moved.clone();
        let then = self.check_branch(then, expected)?;
        let after_then = replace(&mut self.body.moves.moved, moved_before);
        self.body.variables.truncate(outer_variables);

        let otherwise = match otherwise {
            Some(otherwise) => self.check_branch(otherwise, expected)?,
            None => CheckedBranch {
                code: Expr::UNIT,
                diverges: false,
            },
        };
        self.body.moves.moved.join(after_then);
        self.body.diverges |= then.diverges && otherwise.diverges;
        Ok(Expr::branch(condition, then.code, otherwise.code))
    }

    fn missing_else_error(&self, expected: &Type, at: SourcePosition) -> Error {
        at.error(format!(
            "`if` may be missing an `else` clause with a value of `{}`",
            self.type_name(expected)
        ))
    }

    pub(super) fn check_match(
        &mut self,
        scrutinee: &'a syntax::Expr,
        arms: &'a [syntax::Arm],
        expected: &Type,
        at: SourcePosition,
    ) -> Result<Expr> {
        let mut scrutinee = self.infer_expr(scrutinee)?;
        let ty = self.types.shallow_resolve(&scrutinee.ty);
        let place = scrutinee.place;
        self.note_match(place, arms.iter().map(|arm| &arm.pattern));

        // A `ref mut` binding needs the address of the matched value. So match on a `&mut` to the value, and wrap each
        // arm's pattern in a dereference.
        let is_borrowed = ty.head != MUT_REF && arms.iter().any(|arm| has_ref_mut(&arm.pattern));
        if is_borrowed {
            scrutinee = self.borrow(scrutinee.untracked(), Mutability::Mutable, at)?;
        }

        let mut checked = Vec::new();
        let mut all_diverge = true;
        // The end of the `match` counts as unreachable until an arm reaches it.
        let moved_before = self.body.moves.diverge();
        for arm in arms {
            // Check each arm as if no other arm had moved any values. Afterward, merge the values that it moved with
            // those that the earlier arms moved.
            let after_earlier_arms = replace(&mut self.body.moves.moved, moved_before.clone());
            let CheckedBranch {
                code: mut arm,
                diverges,
            } = self.check_arm(arm, &ty, place, expected)?;
            self.body.moves.moved.join(after_earlier_arms);
            if is_borrowed {
                arm.alternatives = arm
                    .alternatives
                    .into_iter()
                    .map(|pattern| Pattern::Deref(pattern.into()))
                    .collect();
            }
            checked.push(arm);
            all_diverge &= diverges;
        }
        self.body.diverges |= all_diverge;

        if self.items.is_standalone && at != SourcePosition::HIDDEN && !self.is_completing() {
            self.expect_all_variants(&ty, &checked, at)?;
        }
        Ok(Expr::Match(scrutinee.expr.into(), checked, at))
    }

    fn check_arm(
        &mut self,
        arm: &'a syntax::Arm,
        ty: &Type,
        place: Option<PlaceId>,
        expected: &Type,
    ) -> Result<CheckedBranch<Arm>> {
        let syntax::Arm {
            lines,
            pattern,
            guard,
            body,
        } = arm;

        // If a guard fails, Rust tries it again with each other `|` alternative that matches. The interpreter does that
        // only for a top-level `|`, so it rejects a guard on a pattern whose nested `|` binds variables.
        let has_nested_alternatives = match &*pattern.kind {
            PatternKind::Either(alternatives) => alternatives.iter().any(has_binding_alternatives),
            _ => has_binding_alternatives(pattern),
        };
        if guard.is_some() && has_nested_alternatives {
            return Err(pattern.at.not_covered("a guard on variables of a `|` inside a pattern"));
        }

        let outer_variables = self.body.variables.len();
        let alternatives = match self.check_pattern(pattern, ty, place)? {
            Pattern::Either(alternatives) => alternatives,
            only => vec![only],
        };

        // The guard can still use the scrutinee, because the pattern moves out of it only once the guard has passed.
        let pending = take(&mut self.body.moves.pending);
        let guard = guard
            .as_ref()
            .map(|guard| self.check_skippable(guard, &BOOL.to_type()))
            .transpose()?;
        self.body.moves.pending.extend(pending);

        let CheckedBranch {
            code: mut body,
            diverges,
        } = self.check_branch(body, expected)?;
        if let Some(lines) = lines {
            body = self.probe_statement(lines, body, expected);
        }
        self.body.variables.truncate(outer_variables);
        Ok(CheckedBranch {
            code: Arm {
                alternatives,
                guard,
                body,
            },
            diverges,
        })
    }

    /// Reports an enum variant that no arm covers. This is only a partial exhaustiveness check: a gap in a nested
    /// pattern is found at run time, when a value matches no arm.
    fn expect_all_variants(&self, ty: &Type, arms: &[Arm], at: SourcePosition) -> Result<()> {
        let head = self.types.peel_refs(ty).head;
        let Some(definition) = self.items.definition(head) else {
            return Ok(());
        };
        if !definition.is_enum {
            return Ok(());
        }

        let mut tags = Vec::new();
        for pattern in arms
            .iter()
            .filter(|arm| arm.guard.is_none())
            .flat_map(|arm| &arm.alternatives)
        {
            // A pattern that names no variant, such as `_` or a variable, may cover all remaining variants.
            let Pattern::Data(tag, _) = pattern else { return Ok(()) };
            tags.push(*tag);
        }

        // The real `KVS…` enums have more variants than the interpreter's library declares, so rustc needs a `_` arm.
        if !self.items.is_user_type(head) && definition.name.starts_with("KVS") {
            return Err(at.error(format!(
                "`{}` has more variants: add `_ => …` as the last arm",
                definition.name
            )));
        }
        match definition.variants.iter().find(|variant| !tags.contains(&variant.tag)) {
            Some(missing) => Err(at.error(format!(
                "non-exhaustive patterns: `{}::{}` not covered",
                definition.name, missing.name
            ))),
            None => Ok(()),
        }
    }
}
