//! Blocks, branches, loops and closures.

use alloc::vec::Vec;
use core::mem::{replace, take};

use super::moves::{Moved, PlaceId};
use super::pattern::{has_choice, has_ref_mut};
use super::place::Typed;
use super::types::{BOOL, Head, ITERATOR, MUTABLE, OPTION, RESULT, Type};
use super::{Checker, Purpose, Variable};
use crate::error::{Error, Position, Result, Span};
use crate::program::{Arm, Closure, Expr, Pattern, RETURN, Role, Slot};
use crate::suggestion::QuickFix;
use crate::syntax::{self, BlockLines, Mutability, PatternKind, Statement, TypeKind};

/// An expression that `return`, `break` or `continue` can leave. Its label in the program is its index in the list.
pub(super) struct Target<'a> {
    name: Option<&'a str>,
    /// Whether it is a loop. The next target is then its body, which `continue` leaves.
    is_loop: bool,
    ty: Type,
    is_used: bool,
    /// The moves on the ways to the jumps so far.
    moved: Moved,
}

impl Target<'_> {
    fn unnamed(ty: &Type) -> Self {
        Self { name: None, is_loop: false, ty: ty.clone(), is_used: false, moved: Moved::UNREACHABLE }
    }
}

/// A closure that is being checked.
pub(super) struct ClosureScope {
    /// The slots before this one are outside of it.
    first_slot: Slot,
    is_move: bool,
    /// See [`Closure::captures`].
    captures: Option<Vec<Slot>>,
}

/// Blocks and branches.
impl<'a> Checker<'a> {
    pub(super) fn block(
        &mut self,
        statements: &'a [Statement],
        tail: Option<&'a syntax::Expr>,
        lines: &BlockLines,
        expected: &Type,
        at: Position,
    ) -> Result<Expr> {
        let outer = self.body.variables.len();
        self.expect_no_hidden_variable(at)?;
        let mut steps = Vec::new();
        for statement in statements {
            let step = self.statement_or_error(statement);
            let (step, probes) = (self.recover(step, Expr::UNIT)?, self.probe_declared());
            steps.push(if probes.is_empty() { step } else { Expr::Block(vec![step, Expr::Block(probes)]) });
        }
        steps.push(match tail {
            Some(tail) => self.check(tail, expected)?,
            None if self.body.diverges || self.types.unify(expected, &Type::unit()) => Expr::UNIT,
            None if self.is_completing() => Expr::UNIT,
            None => return Err(self.missing_value(statements.last(), expected, at)),
        });
        self.body.variables.truncate(outer);
        let mut steps = self.observe_block(steps, lines, expected);
        Ok(if steps.len() == 1 { steps.remove(0) } else { Expr::Block(steps) })
    }

    /// A variable is found before any item here. In Rust, an item of the block at `at` would hide it.
    fn expect_no_hidden_variable(&self, at: Position) -> Result<()> {
        let has_items = at != Position::HIDDEN && self.items.modules.iter().any(|module| module.id == at);
        match self.body.variables.iter().find(|variable| has_items && self.items.named(at, variable.name).is_some()) {
            Some(Variable { name, .. }) => Err(at.not_covered(&format!("an item that hides the variable `{name}`"))),
            None => Ok(()),
        }
    }

    fn missing_value(&mut self, last: Option<&Statement>, expected: &Type, mut at: Position) -> Error {
        if let Some(Statement::Expr { expr, .. }) = last {
            let semicolon = Span { start: expr.span.end, end: syntax::after(expr.span.end, ";") };
            self.guess(QuickFix { advice: "; remove the `;`", ..QuickFix::new(semicolon, "") });
            at = expr.at;
        }
        at.error(format!("mismatched types: expected `{}`, found `()`", self.show(expected)))
    }

    /// Goes on after a mistake in a statement that declares nothing, so that the reader sees several at once.
    fn statement_or_error(&mut self, statement: &'a Statement) -> Result<Expr> {
        if self.purpose != Purpose::Run || self.body.scope.is_library || matches!(statement, Statement::Let { .. }) {
            return self.statement(statement);
        }
        let variables = self.body.variables.len();
        let closures = self.body.closures.len();
        let targets = self.body.targets.len();
        match self.statement(statement) {
            Err(error) if !self.types.is_exhausted() && (error.is_independent() || !self.body.has_errors) => {
                self.errors.push(error);
                self.body.has_errors = true;
                self.body.variables.truncate(variables);
                self.body.closures.truncate(closures);
                self.body.targets.truncate(targets);
                // The statement may have been a `return`, so the block needs no value.
                self.body.diverges = true;
                Ok(Expr::UNIT)
            }
            result => result,
        }
    }

    fn statement(&mut self, statement: &'a Statement) -> Result<Expr> {
        match statement {
            Statement::Expr { expr, has_semicolon: true } => Ok(self.infer(expr)?.expr),
            Statement::Expr { expr, has_semicolon: false } => self.check(expr, &Type::unit()),
            Statement::Let { pattern, ty, value: None, .. } => {
                let (first, ty) = (self.body.variables.len(), self.written(ty)?);
                self.pattern(pattern, &ty, None)?;
                // They get their values by assignment.
                for variable in &mut self.body.variables[first..] {
                    variable.is_mutable = true;
                }
                Ok(self.unset_declared())
            }
            Statement::Let { pattern, ty, value: Some(value), otherwise } => {
                let value = self.annotated(value, ty, has_ref_mut(pattern))?;
                let Some(otherwise) = otherwise else { return self.destructure(value, pattern) };
                let before = self.body.moves.moved.clone();
                let (leave, true) = self.branch(otherwise, &Type::unit())? else {
                    return Err(otherwise
                        .at
                        .error("`else` clause of `let...else` does not diverge; end it with `return`"));
                };
                self.body.moves.moved = before;
                let (value, pattern) = self.matched(value, pattern)?;
                self.body.moves.commit();
                Ok(Expr::branch(Expr::Matches(value.into(), pattern.into()), Expr::UNIT, leave))
            }
        }
    }

    /// Checks the value of a `let`. It isn't coerced if the pattern needs its place.
    fn annotated(
        &mut self,
        value: &'a syntax::Expr,
        annotation: &'a syntax::Type,
        is_place: bool,
    ) -> Result<Typed<'a>> {
        let ty = self.written(annotation)?;
        if is_place || matches!(*annotation.kind, TypeKind::Inferred) {
            let place = self.infer(value)?;
            self.expect(&place.ty, &ty, value.at)?;
            return Ok(place);
        }
        Ok(Typed::value(self.check(value, &ty)?, ty))
    }

    fn destructure(&mut self, value: Typed<'a>, pattern: &'a syntax::Pattern) -> Result<Expr> {
        let matched = self.matched(value, pattern)?;
        self.body.moves.commit();
        Ok(match matched {
            (value, Pattern::Bind(slot)) => Expr::set(slot, value),
            (value, checked) => Expr::Let(value.into(), checked.into(), pattern.at),
        })
    }

    /// Declares the variables of a pattern for the value in a slot. Returns the code that sets them, if it needs any.
    fn declare(&mut self, pattern: &'a syntax::Pattern, slot: Slot, ty: &Type) -> Result<Option<Expr>> {
        if let PatternKind::Binding { name, is_mutable, by_reference: None, inner: None } = &*pattern.kind {
            self.body.variables.push(Variable { name, slot, ty: ty.clone(), is_mutable: *is_mutable });
            self.note_declaration(pattern.at);
            return Ok(None);
        }
        self.destructure(Typed::value(Expr::Variable(slot), ty.clone()), pattern).map(Some)
    }

    /// Checks code that may not run. Also returns whether it diverges.
    pub(super) fn branch(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<(Expr, bool)> {
        let before = take(&mut self.body.diverges);
        let probes = self.probe_declared();
        self.body.moves.commit();
        Ok((self.check(expr, expected)?.after(probes), replace(&mut self.body.diverges, before)))
    }

    /// Checks code that may not run, and has no alternative.
    pub(super) fn optional(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        let skipped = self.body.moves.moved.clone();
        let (expr, _) = self.branch(expr, expected)?;
        self.body.moves.moved.join(skipped);
        Ok(expr)
    }

    pub(super) fn conditional(
        &mut self,
        condition: &'a syntax::Expr,
        then: &'a syntax::Expr,
        otherwise: Option<&'a syntax::Expr>,
        expected: &Type,
        at: Position,
    ) -> Result<Expr> {
        if otherwise.is_none() && !self.is_completing() && !self.types.unify(expected, &Type::unit()) {
            return Err(
                at.error(format!("`if` may be missing an `else` clause with a value of `{}`", self.show(expected)))
            );
        }
        let outer = self.body.variables.len();
        let condition = self.check(condition, &BOOL.plain())?;
        let before = self.body.moves.moved.clone();
        let (then, first_diverges) = self.branch(then, expected)?;
        let after_then = replace(&mut self.body.moves.moved, before);
        self.body.variables.truncate(outer);
        let (otherwise, second_diverges) = match otherwise {
            Some(otherwise) => self.branch(otherwise, expected)?,
            None => (Expr::UNIT, false),
        };
        self.body.moves.moved.join(after_then);
        self.body.diverges |= first_diverges && second_diverges;
        Ok(Expr::branch(condition, then, otherwise))
    }

    pub(super) fn arms(
        &mut self,
        value: &'a syntax::Expr,
        arms: &'a [syntax::Arm],
        expected: &Type,
        at: Position,
    ) -> Result<Expr> {
        let mut value = self.infer(value)?;
        let ty = self.types.shallow(&value.ty);
        let place = value.place;
        self.note_match(place, arms.iter().map(|arm| &arm.pattern));
        let is_borrowed = ty.head != MUTABLE && arms.iter().any(|arm| has_ref_mut(&arm.pattern));
        if is_borrowed {
            value = self.borrow(Typed { place: None, ..value }, Mutability::Mutable, at)?;
        }
        let mut checked = Vec::new();
        let mut all_diverge = true;
        let before = self.body.moves.leave();
        for arm in arms {
            let after_others = replace(&mut self.body.moves.moved, before.clone());
            let (mut arm, diverges) = self.arm(arm, &ty, place, expected)?;
            self.body.moves.moved.join(after_others);
            if is_borrowed {
                arm.alternatives = arm.alternatives.into_iter().map(|it| Pattern::Deref(it.into())).collect();
            }
            checked.push(arm);
            all_diverge &= diverges;
        }
        self.body.diverges |= all_diverge;
        if self.items.is_whole && at != Position::HIDDEN && !self.is_completing() {
            self.expect_all_variants(&ty, &checked, at)?;
        }
        Ok(Expr::Match(value.expr.into(), checked, at))
    }

    /// Looks for a variant that no arm names. Gaps inside of a variant show only when such a value comes.
    fn expect_all_variants(&self, ty: &Type, arms: &[Arm], at: Position) -> Result<()> {
        let head = self.referent(ty).head;
        let Some(definition) = self.items.definition(head).filter(|it| it.is_enum) else { return Ok(()) };
        let mut tags = Vec::new();
        for pattern in arms.iter().filter(|arm| arm.guard.is_none()).flat_map(|arm| &arm.alternatives) {
            let Pattern::Data(tag, _) = pattern else { return Ok(()) };
            tags.push(*tag);
        }
        if !self.items.is_own(head) && definition.name.starts_with("KVS") {
            return Err(at.error(format!("`{}` has more variants: add `_ => …` as the last arm", definition.name)));
        }
        match definition.variants.iter().find(|variant| !tags.contains(&variant.tag)) {
            Some(missing) => {
                Err(at.error(format!("non-exhaustive patterns: `{}::{}` not covered", definition.name, missing.name)))
            }
            None => Ok(()),
        }
    }

    fn arm(
        &mut self,
        syntax::Arm { lines, pattern, guard, body }: &'a syntax::Arm,
        ty: &Type,
        place: Option<PlaceId>,
        expected: &Type,
    ) -> Result<(Arm, bool)> {
        let has_inner_choice = match &*pattern.kind {
            PatternKind::Either(alternatives) => alternatives.iter().any(has_choice),
            _ => has_choice(pattern),
        };
        if guard.is_some() && has_inner_choice {
            return Err(pattern.at.not_covered("a guard on variables of a `|` inside a pattern"));
        }
        let outer = self.body.variables.len();
        let alternatives = match self.pattern(pattern, ty, place)? {
            Pattern::Either(alternatives) => alternatives,
            only => vec![only],
        };
        // The pattern moves its values only after the guard.
        let pending = take(&mut self.body.moves.pending);
        let guard = guard.as_ref().map(|guard| self.optional(guard, &BOOL.plain())).transpose()?;
        self.body.moves.pending.extend(pending);
        let (mut body, diverges) = self.branch(body, expected)?;
        if let Some(lines) = lines {
            body = self.probe_statement(lines, body, expected);
        }
        self.body.variables.truncate(outer);
        Ok((Arm { alternatives, guard, body }, diverges))
    }
}

/// Loops, and the ways out.
impl<'a> Checker<'a> {
    pub(super) fn labeled(&mut self, name: &'a str, block: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        self.body.targets.push(Target { name: Some(name), ..Target::unnamed(expected) });
        let (block, _) = self.branch(block, expected)?;
        if let Some(target) = self.body.targets.pop() {
            self.body.moves.moved.join(target.moved);
        }
        Ok(Expr::Labeled(self.body.targets.len(), block.into()))
    }

    pub(super) fn repeat(
        &mut self,
        name: Option<&'a str>,
        items: Option<&'a (syntax::Pattern, syntax::Expr)>,
        body: &'a syntax::Expr,
        at: Position,
    ) -> Result<Typed<'a>> {
        let (outer, label) = (self.body.variables.len(), self.body.targets.len());
        let ty = if items.is_some() { Type::unit() } else { self.types.fresh() };
        let (mut steps, mut round) = (Vec::new(), Vec::new());
        // A `for` may end before its first round.
        let mut moved = Moved::UNREACHABLE;
        let mut start = self.body.moves.progress(self.body.slots);
        if let Some((pattern, items)) = items {
            let collection = self.infer(items)?;
            let items = self.iterator_over(collection, items.at)?;
            let item_type = self.types.fresh();
            let items = self.coerce(items, &ITERATOR.around(&item_type), at)?;
            moved = self.body.moves.moved.clone();
            start = self.body.moves.progress(self.body.slots);
            let iterator = self.new_slot();
            let item = self.new_slot();
            steps.push(Expr::set(iterator, items));
            let bind = self.declare(pattern, item, &item_type)?.unwrap_or(Expr::UNIT);
            round.push(Expr::branch(Expr::Next { iterator, item }, bind, Expr::Break(label, Expr::UNIT.into())));
        }
        self.body.targets.push(Target { name, is_loop: true, ty: ty.clone(), is_used: items.is_some(), moved });
        self.body.targets.push(Target::unnamed(&Type::unit()));
        let (pass, _) = self.branch(body, &Type::unit())?;
        round.push(Expr::Labeled(label + 1, self.probe(Role::Pass, at.line, pass, &Type::unit()).into()));
        self.body.moves.moved.join(take(&mut self.body.targets[label + 1].moved));
        self.body.moves.repeat(&start);
        self.body.moves.moved = take(&mut self.body.targets[label].moved);
        self.body.diverges |= !self.body.targets[label].is_used;
        self.body.targets.truncate(label);
        self.body.variables.truncate(outer);
        steps.push(Expr::Labeled(label, Expr::Loop(Expr::Block(round).into(), at).into()));
        Ok(Typed::value(Expr::Block(steps), ty))
    }

    /// Checks a `break`; without a value, a `continue`.
    pub(super) fn leave_loop(
        &mut self,
        name: Option<&str>,
        value: Option<&'a syntax::Expr>,
        at: Position,
    ) -> Result<Expr> {
        let is_meant = |target: &Target<'_>| match name {
            Some(_) => target.name == name && (target.is_loop || value.is_some()),
            None => target.is_loop,
        };
        let label = self.body.targets.iter().rposition(is_meant).ok_or_else(|| at.error("this is in no such loop"))?;
        let Some(value) = value else {
            self.jump(label + 1);
            return Ok(Expr::Break(label + 1, Expr::UNIT.into()));
        };
        self.leave(label, value)
    }

    pub(super) fn leave_function(&mut self, value: &'a syntax::Expr, whole: &syntax::Expr) -> Result<Expr> {
        let result = self.body.targets[RETURN].ty.clone();
        self.leave(RETURN, value).map_err(|error| match &*value.kind {
            syntax::ExprKind::Tuple(parts) if parts.is_empty() => whole.at.error(format!(
                "`return;` in a function whose return type is not `()`; write a `{}` after it",
                self.show(&result)
            )),
            syntax::ExprKind::Path(_) | syntax::ExprKind::Integer(..) => {
                self.guess(QuickFix { advice: "; write `…` without a value", ..QuickFix::new(whole.span, "return") });
                error
            }
            _ => error,
        })
    }

    fn leave(&mut self, label: usize, value: &'a syntax::Expr) -> Result<Expr> {
        let value = self.check(value, &self.body.targets[label].ty.clone())?;
        self.jump(label);
        Ok(Expr::Break(label, value.into()))
    }

    fn jump(&mut self, label: usize) {
        let target = &mut self.body.targets[label];
        target.is_used = true;
        target.moved.join(self.body.moves.leave());
        self.body.diverges = true;
    }

    pub(super) fn question_mark(&mut self, operand: &'a syntax::Expr, at: Position) -> Result<Typed<'a>> {
        let value = self.infer(operand)?;
        let ty = self.known(&value.ty, at)?;
        self.consume(&value);
        let (success, returned) = match ty.head {
            OPTION => (1, OPTION.around(&self.types.fresh())),
            RESULT => (0, RESULT.of(&self.types.several(2))),
            _ => {
                let ty = self.show(&ty);
                return Err(
                    at.error(format!("the `?` operator can only be applied to an `Option` or a `Result`, not `{ty}`"))
                );
            }
        };
        if !self.types.unify(&returned, &self.body.targets[RETURN].ty) {
            let returned = self.show(&returned);
            return Err(at.error(format!("the `?` operator can only be used in a function that returns `{returned}`")));
        }
        let slot = self.new_slot();
        let mut failure = Expr::Variable(slot);
        if let ([_, error], [_, wanted]) = (&*ty.arguments, &*returned.arguments) {
            failure = self.converted_error(slot, error, wanted, at)?;
        }
        let arm = |pattern, body| Arm { alternatives: vec![pattern], guard: None, body };
        let arms = vec![
            arm(Pattern::Data(success, vec![(0, Pattern::Bind(slot))]), Expr::Variable(slot)),
            arm(Pattern::Bind(slot), Expr::Break(RETURN, failure.into())),
        ];
        Ok(Typed::value(Expr::Match(value.expr.into(), arms, at), ty.inner().clone()))
    }

    /// Returns the `Err` that a `?` returns for the one in a slot.
    fn converted_error(&mut self, slot: Slot, error: &Type, wanted: &Type, at: Position) -> Result<Expr> {
        // The error of `parse` is unknown until a later line tells what is parsed.
        let may_differ = self.resolved(error)?.head.is_unknown() && !self.types.head(wanted).is_unknown();
        if !may_differ && self.types.unify(error, wanted) {
            return Ok(Expr::Variable(slot));
        }
        let error = Typed::value(Expr::Field(Expr::Variable(slot).into(), 0), error.clone());
        let converted = self.library_call(self.trait_function("from", at)?, vec![error], at)?;
        self.expect(&converted.ty, wanted, at)?;
        Ok(Expr::Data(1, vec![(0, converted.expr)], None))
    }
}

/// Functions and closures.
impl<'a> Checker<'a> {
    /// Checks the body of a function or a closure. Its arguments get the next slots.
    pub(super) fn function_body(
        &mut self,
        parameters: &'a [(syntax::Pattern, syntax::Type)],
        types: &[Type],
        body: &'a syntax::Expr,
        result: &Type,
    ) -> Result<Expr> {
        let (outer, first) = (self.body.variables.len(), self.body.slots);
        self.body.slots += parameters.len();
        let mut steps = Vec::new();
        for (index, ((pattern, _), ty)) in parameters.iter().zip(types).enumerate() {
            steps.extend(self.declare(pattern, first + index, ty)?);
        }
        let outer_targets = replace(&mut self.body.targets, vec![Target::unnamed(result)]);
        let body = self.optional(body, result);
        self.body.targets = outer_targets;
        steps.push(body?);
        self.body.variables.truncate(outer);
        Ok(if steps.len() == 1 { steps.remove(0) } else { Expr::Block(steps) })
    }

    pub(super) fn closure(&mut self, closure: &'a syntax::Closure, expected: &Type, at: Position) -> Result<Typed<'a>> {
        let mut types = closure.parameters.iter().map(|(_, ty)| self.written(ty)).collect::<Result<Vec<_>>>()?;
        let result = self.written(&closure.result)?;
        types.push(result.clone());
        let ty = Head::Function.of(&types);
        let fits = self.expect(&ty, expected, at);
        self.recover(fits, ())?;

        let first_slot = self.body.slots;
        self.body.closures.push(ClosureScope { first_slot, is_move: closure.is_move, captures: Some(Vec::new()) });
        let body = self.function_body(&closure.parameters, &types, &closure.body, &result)?;
        let body = self.probe(Role::Closure, at.line, body, &result);
        let captures = self.body.closures.pop().and_then(|scope| scope.captures);
        let closure = Closure { first_argument: first_slot, slots: self.body.slots, captures, body };
        Ok(Typed::value(Expr::Closure(closure.into()), ty))
    }

    /// Notes that the closures around the current expression use a variable.
    pub(super) fn capture(&mut self, slot: Slot) {
        for closure in &mut self.body.closures {
            if let Some(captures) = &mut closure.captures
                && slot < closure.first_slot
                && !captures.contains(&slot)
            {
                captures.push(slot);
            }
        }
    }

    /// Notes that they change it.
    pub(super) fn capture_mutably(&mut self, slot: Slot, at: Position) -> Result<()> {
        for closure in self.body.closures.iter_mut().rev().take_while(|closure| slot < closure.first_slot) {
            if !closure.is_move {
                closure.captures = None;
            } else if self.body.scope.is_library {
                break;
            } else {
                // Here, copies of a closure share its variables. The library makes no copies.
                return Err(at.not_covered("a `move` closure that changes its variables"));
            }
        }
        Ok(())
    }
}
