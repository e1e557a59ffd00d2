//! The part of the [`TypeChecker`] that checks blocks and their statements.
//!
//! A block becomes a list of steps, the last of which is its value. This is also where the checker recovers from
//! errors: it skips a faulty statement and goes on, so that the reader sees several errors at once.

use alloc::vec::Vec;

use super::editor::CheckMode;
use super::pattern::has_ref_mut;
use super::place::TypedExpr;
use super::types::Type;
use super::{TypeChecker, Variable};
use crate::error::{Error, Result, SourcePosition, SourceSpan};
use crate::program::{Expr, Pattern, Slot};
use crate::suggestion::QuickFix;
use crate::syntax::{self, BlockLines, PatternKind, Statement, TypeKind};

impl<'a> TypeChecker<'a> {
    /// Checks a block whose value must have the type `expected`. `tail` is its final expression, if it has one.
    pub(super) fn check_block(
        &mut self,
        statements: &'a [Statement],
        tail: Option<&'a syntax::Expr>,
        lines: &BlockLines,
        expected: &Type,
        at: SourcePosition,
    ) -> Result<Expr> {
        let outer_variables = self.body.variables.len();
        self.expect_no_shadowing_item(at)?;

        let mut steps = Vec::new();
        for statement in statements {
            let step = self.check_or_skip_statement(statement);
            let step = self.recover(step, Expr::UNIT)?;
            let probes = self.probe_declared();
            steps.push(if probes.is_empty() {
                step
            } else {
                Expr::Block(vec![step, Expr::Block(probes)])
            });
        }
        steps.push(match tail {
            Some(tail) => self.check_expr(tail, expected)?,
            None if self.body.diverges || self.types.unify(expected, &Type::unit()) => Expr::UNIT,
            None if self.is_completing() => Expr::UNIT,
            None => return Err(self.missing_value_error(statements.last(), expected, at)),
        });

        self.body.variables.truncate(outer_variables);
        let mut steps = self.instrument_block(steps, lines, expected);
        Ok(if steps.len() == 1 {
            steps.remove(0)
        } else {
            Expr::Block(steps)
        })
    }

    /// Fails if the block at `at` declares an item, such as a function, with the same name as an outer variable. In
    /// Rust the item would shadow the variable, but this checker always looks at variables first.
    fn expect_no_shadowing_item(&self, at: SourcePosition) -> Result<()> {
        let has_items = at != SourcePosition::HIDDEN && self.items.modules.iter().any(|module| module.id == at);
        if !has_items {
            return Ok(());
        }
        match self
            .body
            .variables
            .iter()
            .find(|variable| self.items.get(at, variable.name).is_some())
        {
            Some(Variable { name, .. }) => Err(at.not_covered(&format!("an item that hides the variable `{name}`"))),
            None => Ok(()),
        }
    }

    /// Returns the error for a block that needs a value but has no final expression.
    fn missing_value_error(&mut self, last: Option<&Statement>, expected: &Type, mut at: SourcePosition) -> Error {
        if let Some(Statement::Expr { expr, .. }) = last {
            let semicolon = SourceSpan {
                start: expr.span.end,
                end: syntax::position_after(expr.span.end, ";"),
            };
            self.suggest(QuickFix {
                advice: "; remove the `;`",
                ..QuickFix::new(semicolon, "")
            });
            at = expr.at;
        }
        at.error(format!(
            "mismatched types: expected `{}`, found `()`",
            self.type_name(expected)
        ))
    }

    /// Checks a statement. If it has an error and can be skipped, records the error instead of returning it.
    fn check_or_skip_statement(&mut self, statement: &'a Statement) -> Result<Expr> {
        // Skipping a `let` would cause a spurious error at each use of its variables.
        if self.mode != CheckMode::Run || self.body.scope.is_library || matches!(statement, Statement::Let { .. }) {
            return self.check_statement(statement);
        }

        let variable_count = self.body.variables.len();
        let closure_count = self.body.closures.len();
        let target_count = self.body.targets.len();
        match self.check_statement(statement) {
            // Record the error and skip the statement. Give up instead if the checker has used up its work budget, or
            // if the error could be a side effect of skipping an earlier statement.
            Err(error) if !self.types.is_exhausted() && (error.is_independent() || !self.body.has_errors) => {
                self.errors.push(error);
                self.body.has_errors = true;
                // Close the scopes that the failed check left open.
                self.body.variables.truncate(variable_count);
                self.body.closures.truncate(closure_count);
                self.body.targets.truncate(target_count);
                // The skipped statement may have been a `return`, so don't require the block to end in a value.
                self.body.diverges = true;
                Ok(Expr::UNIT)
            }
            result => result,
        }
    }

    fn check_statement(&mut self, statement: &'a Statement) -> Result<Expr> {
        match statement {
            Statement::Expr {
                expr,
                has_semicolon: true,
            } => Ok(self.infer_expr(expr)?.expr),
            Statement::Expr {
                expr,
                has_semicolon: false,
            } => self.check_expr(expr, &Type::unit()),
            Statement::Let {
                pattern,
                ty,
                value: None,
                ..
            } => {
                let first = self.body.variables.len();
                let ty = self.lower_body_type(ty)?;
                self.check_pattern(pattern, &ty, None)?;
                // These variables are initialized by a later assignment, which must be allowed even without `mut`.
                for variable in &mut self.body.variables[first..] {
                    variable.is_mutable = true;
                }
                Ok(self.unset_declared())
            }
            Statement::Let {
                pattern,
                ty,
                value: Some(value),
                otherwise,
            } => {
                let value = self.check_initializer(value, ty, pattern)?;
                match otherwise {
                    Some(otherwise) => self.check_let_else(pattern, value, otherwise),
                    None => self.destructure(value, pattern),
                }
            }
        }
    }

    /// Checks `let pattern = value else { otherwise };`.
    fn check_let_else(
        &mut self,
        pattern: &'a syntax::Pattern,
        value: TypedExpr<'a>,
        otherwise: &'a syntax::Expr,
    ) -> Result<Expr> {
        // Check the `else` block first, because the variables of the pattern aren't in scope there.
        let moved_before = self.body.moves.moved.clone();
        let else_branch = self.check_branch(otherwise, &Type::unit())?;
        if !else_branch.diverges {
            let message = "`else` clause of `let...else` does not diverge; end it with `return`";
            return Err(otherwise.at.error(message));
        }
        // The code after the `let` runs only if the `else` block didn't, so that block's moves don't count.
        self.body.moves.moved = moved_before;

        let (value, pattern) = self.match_value(value, pattern)?;
        self.body.moves.commit_pending();
        Ok(Expr::branch(
            Expr::Matches(value.into(), pattern.into()),
            Expr::UNIT,
            else_branch.code,
        ))
    }

    /// Checks the initializer of a `let` against its type annotation.
    fn check_initializer(
        &mut self,
        value: &'a syntax::Expr,
        annotation: &'a syntax::Type,
        pattern: &syntax::Pattern,
    ) -> Result<TypedExpr<'a>> {
        let ty = self.lower_body_type(annotation)?;
        // A `ref mut` has to borrow the original place, which a coercion would turn into a temporary.
        if has_ref_mut(pattern) || matches!(*annotation.kind, TypeKind::Inferred) {
            let place = self.infer_expr(value)?;
            self.expect_type(&place.ty, &ty, value.at)?;
            return Ok(place);
        }
        Ok(TypedExpr::temporary(self.check_expr(value, &ty)?, ty))
    }

    /// Declares the variables of an irrefutable pattern, and returns the code that sets them from `value`.
    fn destructure(&mut self, value: TypedExpr<'a>, pattern: &'a syntax::Pattern) -> Result<Expr> {
        let matched = self.match_value(value, pattern)?;
        self.body.moves.commit_pending();
        Ok(match matched {
            (value, Pattern::Bind(slot)) => Expr::set(slot, value),
            (value, checked) => Expr::Let(value.into(), checked.into(), pattern.at),
        })
    }

    /// Declares the variables of a pattern for the value in `slot`, and returns the code that sets them. Returns `None`
    /// if the pattern is a plain name, because that variable can use `slot` directly.
    pub(super) fn bind_slot(&mut self, pattern: &'a syntax::Pattern, slot: Slot, ty: &Type) -> Result<Option<Expr>> {
        if let PatternKind::Binding {
            name,
            is_mutable,
            by_reference: None,
            inner: None,
        } = &*pattern.kind
        {
            self.body.variables.push(Variable {
                name,
                slot,
                ty: ty.clone(),
                is_mutable: *is_mutable,
            });
            self.note_declaration(pattern.at);
            return Ok(None);
        }
        self.destructure(TypedExpr::temporary(Expr::Variable(slot), ty.clone()), pattern)
            .map(Some)
    }
}
