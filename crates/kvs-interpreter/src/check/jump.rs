//! The part of the [`TypeChecker`] that checks loops and labeled blocks, and the jumps `break`, `continue`, `return`
//! and `?`.
//!
//! The checked program has only one kind of jump: [`Expr::Break`] leaves the enclosing [`Expr::Labeled`] that has the
//! same label. A `break` leaves the loop, a `continue` leaves the loop's body, and a `return` leaves the function's
//! body. The checker keeps a stack of these [`JumpTarget`]s, and uses the index in the stack as the label.

use alloc::vec::Vec;
use core::mem::take;

use super::TypeChecker;
use super::moves::{MoveSet, MoveSnapshot};
use super::place::TypedExpr;
use super::types::{ITERATOR, OPTION, RESULT, Type};
use crate::error::{Result, SourcePosition};
use crate::program::{Arm, Expr, Pattern, ProbeRole, RETURN, Slot};
use crate::suggestion::QuickFix;
use crate::syntax;
use crate::value::Discriminant;

// The tags of `Some`, `Ok` and `Err`. They must match the order of the variants in `library/std/types.rs`.
const SOME_TAG: Discriminant = 1;
const OK_TAG: Discriminant = 0;
const ERR_TAG: Discriminant = 1;

/// An expression that `return`, `break` or `continue` can leave.
pub(super) struct JumpTarget<'a> {
    /// The label in the source, as in `'outer: loop`.
    name: Option<&'a str>,
    /// Whether this target is a loop. If so, the next entry on the stack of targets is the loop's body, which is what
    /// `continue` jumps out of.
    is_loop: bool,
    /// The type of the value that a jump has to provide.
    ty: Type,
    /// Whether any jump has this target. A loop that no jump leaves never ends.
    is_used: bool,
    /// The values that may have been moved when control jumps to this target, combined over all such jumps checked so
    /// far.
    moved: MoveSet,
}

impl JumpTarget<'_> {
    pub(super) fn unnamed(ty: &Type) -> Self {
        Self {
            name: None,
            is_loop: false,
            ty: ty.clone(),
            is_used: false,
            moved: MoveSet::UNREACHABLE,
        }
    }
}

/// The checked `pattern in iterable` of a `for` loop.
struct ForHeader {
    /// The code that creates the iterator, which runs once before the loop.
    create_iterator: Expr,
    /// The code that starts each iteration: it binds the next item, or leaves the loop.
    next_item: Expr,
    /// The values that may have been moved before the first iteration. This is also the state after the loop if the
    /// iterator is empty.
    moved_if_empty: MoveSet,
    /// A snapshot of the move tracker at the start of an iteration, for finding values that the next iteration would
    /// move again.
    start: MoveSnapshot,
}

impl<'a> TypeChecker<'a> {
    pub(super) fn check_labeled_block(
        &mut self,
        name: &'a str,
        block: &'a syntax::Expr,
        expected: &Type,
    ) -> Result<Expr> {
        self.body.targets.push(JumpTarget {
            name: Some(name),
            ..JumpTarget::unnamed(expected)
        });
        let block = self.check_branch(block, expected)?.code;
        if let Some(target) = self.body.targets.pop() {
            self.body.moves.moved.join(target.moved);
        }
        Ok(Expr::Labeled(self.body.targets.len(), block.into()))
    }

    /// Checks a `loop`, or a `for` if there are `items`. The parser has already turned each `while` into a `loop`.
    pub(super) fn check_loop(
        &mut self,
        name: Option<&'a str>,
        items: Option<&'a (syntax::Pattern, syntax::Expr)>,
        body: &'a syntax::Expr,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let outer_variables = self.body.variables.len();
        let label = self.body.targets.len();
        let body_label = label + 1;
        let ty = if items.is_some() {
            Type::unit()
        } else {
            self.types.fresh()
        };

        let mut steps = Vec::new();
        let mut iteration = Vec::new();
        let (start, moved) = match items {
            Some((pattern, iterable)) => {
                let header = self.check_for_header(pattern, iterable, label, at)?;
                steps.push(header.create_iterator);
                iteration.push(header.next_item);
                (header.start, header.moved_if_empty)
            }
            None => (self.body.moves.snapshot(self.body.slots), MoveSet::UNREACHABLE),
        };

        self.body.targets.push(JumpTarget {
            name,
            is_loop: true,
            ty: ty.clone(),
            is_used: items.is_some(),
            moved,
        });
        self.body.targets.push(JumpTarget::unnamed(&Type::unit()));
        let body = self.check_branch(body, &Type::unit())?.code;
        let body = self.probe(ProbeRole::Pass, at.line, body, &Type::unit());
        iteration.push(Expr::Labeled(body_label, body.into()));

        // The end of the body and each `continue` lead to the next iteration. Each `break` leads past the loop.
        let moved_at_continue = take(&mut self.body.targets[body_label].moved);
        self.body.moves.moved.join(moved_at_continue);
        self.body.moves.note_back_edge(&start);
        self.body.moves.moved = take(&mut self.body.targets[label].moved);
        self.body.diverges |= !self.body.targets[label].is_used;

        self.body.targets.truncate(label);
        self.body.variables.truncate(outer_variables);
        steps.push(Expr::Labeled(
            label,
            Expr::Loop(Expr::Block(iteration).into(), at).into(),
        ));
        Ok(TypedExpr::temporary(Expr::Block(steps), ty))
    }

    /// Checks the `pattern in iterable` of the loop with this `label`, and declares the pattern's variables.
    fn check_for_header(
        &mut self,
        pattern: &'a syntax::Pattern,
        iterable: &'a syntax::Expr,
        label: usize,
        at: SourcePosition,
    ) -> Result<ForHeader> {
        let collection = self.infer_expr(iterable)?;
        let items = self.iterator_over(collection, iterable.at)?;
        let item_type = self.types.fresh();
        let items = self.coerce(items, &ITERATOR.wrap(&item_type), at)?;

        // Take the snapshot for the start of an iteration here: after the iterable, which is evaluated only once, and
        // before the pattern, which is bound in each iteration.
        let moved_if_empty = self.body.moves.moved.clone();
        let start = self.body.moves.snapshot(self.body.slots);
        let iterator = self.new_slot();
        let item = self.new_slot();
        let bind = self.bind_slot(pattern, item, &item_type)?.unwrap_or(Expr::UNIT);
        let leave = Expr::Break(label, Expr::UNIT.into());
        Ok(ForHeader {
            create_iterator: Expr::set(iterator, items),
            next_item: Expr::branch(Expr::Next { iterator, item }, bind, leave),
            moved_if_empty,
            start,
        })
    }

    /// Checks a `break`, or a `continue` if `value` is `None`. A plain `break` has the value `()`.
    pub(super) fn check_break_or_continue(
        &mut self,
        name: Option<&str>,
        value: Option<&'a syntax::Expr>,
        at: SourcePosition,
    ) -> Result<Expr> {
        let is_match = |target: &JumpTarget<'_>| match name {
            Some(_) => target.name == name && (target.is_loop || value.is_some()),
            None => target.is_loop,
        };
        let label = self
            .body
            .targets
            .iter()
            .rposition(is_match)
            .ok_or_else(|| at.error("this is in no such loop"))?;
        let Some(value) = value else {
            let body_label = label + 1;
            self.note_jump(body_label);
            return Ok(Expr::Break(body_label, Expr::UNIT.into()));
        };
        self.check_jump(label, value)
    }

    /// Checks `whole`, which is the expression `return value`.
    pub(super) fn check_return(&mut self, value: &'a syntax::Expr, whole: &syntax::Expr) -> Result<Expr> {
        let result = self.body.targets[RETURN].ty.clone();
        self.check_jump(RETURN, value).map_err(|error| match &*value.kind {
            syntax::ExprKind::Tuple(parts) if parts.is_empty() => whole.at.error(format!(
                "`return;` in a function whose return type is not `()`; write a `{}` after it",
                self.type_name(&result)
            )),
            syntax::ExprKind::Path(_) | syntax::ExprKind::Integer(..) => {
                self.suggest(QuickFix {
                    advice: "; write `…` without a value",
                    ..QuickFix::new(whole.span, "return")
                });
                error
            }
            _ => error,
        })
    }

    /// Checks a jump that leaves the target `label` with a value.
    fn check_jump(&mut self, label: usize, value: &'a syntax::Expr) -> Result<Expr> {
        let value = self.check_expr(value, &self.body.targets[label].ty.clone())?;
        self.note_jump(label);
        Ok(Expr::Break(label, value.into()))
    }

    /// Records that control flows to the target `label`, and not to the code that follows.
    fn note_jump(&mut self, label: usize) {
        let target = &mut self.body.targets[label];
        target.is_used = true;
        target.moved.join(self.body.moves.diverge());
        self.body.diverges = true;
    }

    /// Checks `operand?`, and expands it to a `match` that returns early on `None` or `Err`.
    pub(super) fn check_try(&mut self, operand: &'a syntax::Expr, at: SourcePosition) -> Result<TypedExpr<'a>> {
        let value = self.infer_expr(operand)?;
        let ty = self.resolve_type(&value.ty, at)?;
        self.consume(&value);

        let (success_tag, returned) = match ty.head {
            OPTION => (SOME_TAG, OPTION.wrap(&self.types.fresh())),
            RESULT => (OK_TAG, RESULT.with_arguments(&self.types.fresh_many(2))),
            _ => {
                let ty = self.type_name(&ty);
                return Err(at.error(format!(
                    "the `?` operator can only be applied to an `Option` or a `Result`, not `{ty}`"
                )));
            }
        };
        if !self.types.unify(&returned, &self.body.targets[RETURN].ty) {
            let returned = self.type_name(&returned);
            return Err(at.error(format!(
                "the `?` operator can only be used in a function that returns `{returned}`"
            )));
        }

        let slot = self.new_slot();
        let failure = match (&*ty.arguments, &*returned.arguments) {
            // Only a `Result` has a second type argument: its error, which may need a conversion.
            ([_, error], [_, wanted]) => self.convert_error(slot, error, wanted, at)?,
            _ => Expr::Variable(slot),
        };
        let arm = |pattern, body| Arm {
            alternatives: vec![pattern],
            guard: None,
            body,
        };
        let arms = vec![
            arm(
                Pattern::Data(success_tag, vec![(0, Pattern::Bind(slot))]),
                Expr::Variable(slot),
            ),
            arm(Pattern::Bind(slot), Expr::Break(RETURN, failure.into())),
        ];
        Ok(TypedExpr::temporary(
            Expr::Match(value.expr.into(), arms, at),
            ty.inner().clone(),
        ))
    }

    /// Returns code that converts the `Err` in `slot` from the error type `error` to `wanted`, with `From` if needed.
    fn convert_error(&mut self, slot: Slot, error: &Type, wanted: &Type, at: SourcePosition) -> Result<Expr> {
        // If the type `error` isn't inferred yet, don't assume that it equals `wanted`. With `text.parse()?`, for
        // example, a later line may determine it.
        let may_differ = self.try_resolve_type(error)?.head.is_unknown() && !self.types.head(wanted).is_unknown();
        if !may_differ && self.types.unify(error, wanted) {
            return Ok(Expr::Variable(slot));
        }

        let error = TypedExpr::temporary(Expr::Field(Expr::Variable(slot).into(), 0), error.clone());
        let converted = self.call_library(self.trait_function("from", at)?, vec![error], at)?;
        self.expect_type(&converted.ty, wanted, at)?;
        Ok(Expr::Data {
            tag: ERR_TAG,
            fields: vec![(0, converted.expr)],
            base: None,
        })
    }
}
