//! The part of the [`TypeChecker`] that checks patterns, and declares their variables.
//!
//! Patterns follow Rust's default binding modes (RFC 2005): matching `Some(x)` against a `&Option<T>` looks through the
//! reference, and binds `x` as a `&T`. At run time, a `&T` is represented by the `T` itself, so only a `&mut` needs a
//! [`Pattern::Deref`].

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::call::CalleeKind;
use super::lookup::NameKind;
use super::lowering::length_type;
use super::moves::{PlaceId, UseKind};
use super::place::TypedExpr;
use super::types::{ARRAY, CHAR, MUT_REF, SHARED_REF, SLICE, Type, TypeHead};
use super::{TypeChecker, Variable};
use crate::error::{Result, SourcePosition, counted};
use crate::program::{Expr, Pattern};
use crate::syntax::{self, Mutability, Path, PatternKind, Variant};

/// The state that a pattern passes down to its subpatterns.
#[derive(Clone, Copy)]
struct PatternContext {
    /// The default binding mode: `None` to bind by value, or else the kind of reference that a plain name becomes.
    by_reference: Option<Mutability>,
    /// The index in `body.variables` at which the variables of the whole pattern start. In `A(x) | B(x)`, the second
    /// `x` finds the first by searching from there.
    first_variable: usize,
    /// The place of the matched value, if moves out of it are tracked.
    place: Option<PlaceId>,
}

impl<'a> TypeChecker<'a> {
    /// Checks a pattern against a value. Returns the code for the value, and the pattern to match it with.
    pub(super) fn match_value(
        &mut self,
        value: TypedExpr<'a>,
        pattern: &'a syntax::Pattern,
    ) -> Result<(Expr, Pattern)> {
        self.note_match(value.place, [pattern]);
        let checked = self.check_pattern(pattern, &value.ty, value.place)?;
        // A `ref mut` needs the address of the value, so match on a `&mut` to it.
        if has_ref_mut(pattern) && self.types.head(&value.ty) != MUT_REF {
            let borrowed = self.borrow(value.untracked(), Mutability::Mutable, pattern.at)?;
            return Ok((borrowed.expr, Pattern::Deref(checked.into())));
        }
        Ok((value.expr, checked))
    }

    /// Records that a place is matched against `patterns`. Matching only against `_` doesn't count as a use.
    pub(super) fn note_match(
        &mut self,
        place: Option<PlaceId>,
        patterns: impl IntoIterator<Item = &'a syntax::Pattern>,
    ) {
        let is_ignored = patterns
            .into_iter()
            .all(|pattern| matches!(*pattern.kind, PatternKind::Any));
        self.body
            .moves
            .set_use_kind(place, if is_ignored { UseKind::Unread } else { UseKind::Match });
    }

    /// Checks a pattern against a type, and declares its variables.
    pub(super) fn check_pattern(
        &mut self,
        pattern: &'a syntax::Pattern,
        ty: &Type,
        place: Option<PlaceId>,
    ) -> Result<Pattern> {
        let context = PatternContext {
            by_reference: None,
            first_variable: self.body.variables.len(),
            place,
        };
        self.check_subpattern(pattern, ty, context)
    }

    fn check_subpattern(
        &mut self,
        pattern: &'a syntax::Pattern,
        ty: &Type,
        context: PatternContext,
    ) -> Result<Pattern> {
        let ty = self.try_resolve_type(ty)?;
        let at = pattern.at;
        match &*pattern.kind {
            PatternKind::Any | PatternKind::Rest => Ok(Pattern::Any),
            PatternKind::Binding {
                name,
                is_mutable,
                by_reference,
                inner,
            } => {
                let binding_context = PatternContext {
                    by_reference: by_reference.or(context.by_reference),
                    ..context
                };
                let binding = self.check_binding(name, *is_mutable, &ty, binding_context, at)?;
                let Some(inner) = inner else { return Ok(binding) };
                let inner = self.check_subpattern(inner, &ty, context)?;
                Ok(Pattern::Both([binding, inner].into()))
            }
            // The parser treats every capitalized name as a path. Accept an unknown single letter as a new variable
            // anyway, as in `let N = 3`. A longer unknown name remains an error, because it is probably a variant that
            // lacks its `Enum::` prefix.
            PatternKind::Path(path)
                if let Some(name) = path.as_name()
                    && name.len() == 1
                    && self.resolve_path(path, NameKind::Value, at).is_err() =>
            {
                let is_mutable = false;
                self.check_binding(name, is_mutable, &ty, context, at)
            }
            PatternKind::Either(alternatives) => self.check_or_pattern(alternatives, &ty, context),
            PatternKind::Literal(literal) => Ok(Pattern::Equal(self.check_expr(literal, &ty)?)),
            PatternKind::Reference(inner) => self.check_reference_pattern(inner, &ty, context, at),

            // All remaining kinds of patterns dereference the value automatically, as when `Some(x)` matches a
            // `&Option<T>`.
            _ if let TypeHead::Reference(mutability) = ty.head => {
                self.check_behind_reference(pattern, ty.inner(), mutability, context)
            }
            PatternKind::Range(range) => {
                let integer = self.types.fresh_integer();
                self.expect_type(&integer, &ty, at)?;
                Ok(Pattern::Range(range.clone()))
            }
            PatternKind::CharRange(range) => {
                self.expect_type(&CHAR.to_type(), &ty, at)?;
                Ok(Pattern::Range(range.clone()))
            }
            PatternKind::Path(path) => self.check_path_pattern(path, &ty, at),
            PatternKind::Tuple(None, parts) if ty.head == TypeHead::Tuple => {
                self.check_tuple_pattern(&ty, None, parts, context, at)
            }
            PatternKind::Tuple(None, parts) => {
                let tuple = TypeHead::Tuple.with_arguments(&self.types.fresh_many(parts.len()));
                self.expect_type(&tuple, &ty, at)?;
                self.check_tuple_pattern(&tuple, None, parts, context, at)
            }
            PatternKind::Tuple(Some(path), parts) => {
                let (variant, found) = self.resolve_variant(path, NameKind::Value, at)?;
                self.expect_type(&found, &ty, at)?;
                self.expect_tuple(variant, at)?;
                self.check_tuple_pattern(&found, Some(variant), parts, context, at)
            }
            PatternKind::Struct { path, fields, has_rest } => {
                self.check_struct_pattern(path, fields, *has_rest, &ty, context, at)
            }
            PatternKind::Slice(parts) if matches!(ty.head, SLICE | ARRAY) => {
                self.check_slice_pattern(parts, &ty, PatternContext { place: None, ..context }, at)
            }
            PatternKind::Slice(_) => {
                Err(at.error(format!("expected an array or slice, found `{}`", self.type_name(&ty))))
            }
        }
    }

    /// Checks `&inner` or `&mut inner` against the type `ty`.
    fn check_reference_pattern(
        &mut self,
        inner: &'a syntax::Pattern,
        ty: &Type,
        mut context: PatternContext,
        at: SourcePosition,
    ) -> Result<Pattern> {
        if ty.head == MUT_REF {
            context.place = self.body.moves.deref_place(context.place, Mutability::Mutable, at);
            let inner = self.check_subpattern(inner, ty.inner(), context)?;
            return Ok(Pattern::Deref(inner.into()));
        }

        let target = self.types.fresh();
        self.expect_type(&SHARED_REF.wrap(&target), ty, at)?;
        context.place = self.body.moves.deref_place(context.place, Mutability::Shared, at);
        context.by_reference = None;
        self.check_subpattern(inner, &target, context)
    }

    /// Checks a pattern that has no `&` against a reference to `target`, such as `Some(x)` against a `&Option<T>`. The
    /// pattern's variables become references, so nothing is moved.
    fn check_behind_reference(
        &mut self,
        pattern: &'a syntax::Pattern,
        target: &Type,
        mutability: Mutability,
        mut context: PatternContext,
    ) -> Result<Pattern> {
        context.place = None;
        // A `&mut` that is itself behind a `&` gives only shared access.
        if context.by_reference != Some(Mutability::Shared) {
            context.by_reference = Some(mutability);
        }

        let checked = self.check_subpattern(pattern, target, context)?;
        Ok(match mutability {
            Mutability::Shared => checked,
            Mutability::Mutable => Pattern::Deref(checked.into()),
        })
    }

    /// Declares a variable for a matched value of the type `ty`.
    fn check_binding(
        &mut self,
        name: &'a str,
        is_mutable: bool,
        ty: &Type,
        context: PatternContext,
        at: SourcePosition,
    ) -> Result<Pattern> {
        if let Some(place) = context.place {
            let kind = if context.by_reference.is_some() {
                UseKind::Borrow
            } else {
                UseKind::Value
            };
            self.body.moves.note_use(place, kind);
        }
        if context.by_reference.is_none() {
            self.add_pending_move(context.place, ty);
        }

        let ty = match context.by_reference {
            Some(mutability) => TypeHead::Reference(mutability).wrap(ty),
            None => ty.clone(),
        };
        // In `A(x) | B(x)`, the second `x` reuses the variable of the first.
        let earlier = self.body.variables[context.first_variable..]
            .iter()
            .find(|variable| variable.name == name)
            .cloned();
        let slot = if let Some(earlier) = earlier {
            self.expect_type(&ty, &earlier.ty, at)?;
            earlier.slot
        } else {
            let slot = self.new_slot();
            self.body.variables.push(Variable {
                name,
                slot,
                ty,
                is_mutable,
            });
            self.note_declaration(at);
            slot
        };
        Ok(if context.by_reference == Some(Mutability::Mutable) {
            Pattern::BindMut(slot)
        } else {
            Pattern::Bind(slot)
        })
    }

    fn check_or_pattern(
        &mut self,
        alternatives: &'a [syntax::Pattern],
        ty: &Type,
        context: PatternContext,
    ) -> Result<Pattern> {
        let mut checked = Vec::new();
        let mut first_counts = None;
        for alternative in alternatives {
            checked.push(self.check_subpattern(alternative, ty, context)?);
            // All alternatives must bind the same names. It is enough to check that each binds as many variables as the
            // first one, and declares no new ones.
            let counts = (count_bindings(alternative), self.body.variables.len());
            let expected_counts = *first_counts.get_or_insert(counts);
            if counts != expected_counts {
                return Err(alternative.at.error("a variable is not bound in all patterns"));
            }
        }
        Ok(Pattern::Either(checked))
    }

    /// Checks a pattern that names a unit variant, a unit struct or a constant.
    fn check_path_pattern(&mut self, path: &'a Path, ty: &Type, at: SourcePosition) -> Result<Pattern> {
        let name = &path.last.name;
        let callee = self.resolve_path(path, NameKind::Value, at);
        if name == syntax::CURSOR {
            // The editor's cursor is here, so `resolve_path` has just collected the completions. Keep only the
            // capitalized names, because any other name in a pattern would declare a new variable.
            self.analysis
                .completions
                .retain(|completion| completion.label.starts_with(char::is_uppercase));
        }
        let callee = callee?;
        if !callee.is_constant() {
            return Err(at.error(format!("`{name}` has fields: write `{name} {{ .. }}`")));
        }

        if let CalleeKind::Constructor(variant) = callee.kind {
            self.expect_type(&callee.result, ty, at)?;
            return Ok(Pattern::Data(variant.tag, Vec::new()));
        }
        let mut constant = self.finish_call(callee, Vec::new(), at)?;
        self.follow_references(&mut constant)?;
        Ok(Pattern::Equal(self.coerce(constant, ty, at)?))
    }

    /// Checks the fields of `Variant(a, b)`, or of the tuple `(a, b)` if there is no `variant`.
    fn check_tuple_pattern(
        &mut self,
        owner: &Type,
        variant: Option<&'a Variant>,
        parts: &'a [syntax::Pattern],
        context: PatternContext,
        at: SourcePosition,
    ) -> Result<Pattern> {
        let types = match variant {
            Some(variant) => self.field_types(owner, variant)?,
            None => owner.arguments.to_vec(),
        };
        let rest = parts.iter().position(is_rest);
        let given = if rest.is_some() { parts.len() - 1 } else { parts.len() };
        let has_too_few = given < types.len() && rest.is_none() && !self.is_completing();
        if given > types.len() || has_too_few {
            let given = counted(given, "field");
            let actual = counted(types.len(), "field");
            return Err(at.error(format!("this pattern has {given}, but the value has {actual}")));
        }

        let mut fields = Vec::new();
        for (position, part) in parts.iter().enumerate() {
            let index = match rest {
                Some(rest) if position == rest => continue,
                // The patterns after a `..` match the last fields.
                Some(rest) if position > rest => position + types.len() - parts.len(),
                _ => position,
            };
            let context = self.field_context(context, owner, variant, index);
            fields.push((index, self.check_subpattern(part, &types[index], context)?));
        }
        Ok(Pattern::Data(variant.map_or(0, |variant| variant.tag), fields))
    }

    /// Checks `Path { given… }`. `has_rest` says whether the pattern ends with `..`.
    fn check_struct_pattern(
        &mut self,
        path: &'a Path,
        given: &'a [(String, syntax::Pattern)],
        has_rest: bool,
        ty: &Type,
        context: PatternContext,
        at: SourcePosition,
    ) -> Result<Pattern> {
        let (variant, found) = self.resolve_variant(path, NameKind::Braced, at)?;
        self.expect_type(&found, ty, at)?;

        let mut fields = Vec::new();
        for (name, pattern) in given {
            let (index, field_type) = self.lookup_variant_field(&found, variant, name, pattern.at)?;
            let context = self.field_context(context, &found, Some(variant), index);
            fields.push((index, self.check_subpattern(pattern, &field_type, context)?));
        }

        let missing = variant
            .fields
            .iter()
            .find(|field| given.iter().all(|(name, _)| *name != field.name));
        if !has_rest && let Some(field) = missing {
            return Err(at.error(format!(
                "pattern does not mention field `{}`; name it, or end with `..`",
                field.name
            )));
        }
        Ok(Pattern::Data(variant.tag, fields))
    }

    fn check_slice_pattern(
        &mut self,
        parts: &'a [syntax::Pattern],
        ty: &Type,
        context: PatternContext,
        at: SourcePosition,
    ) -> Result<Pattern> {
        let rest = parts.iter().position(is_rest);
        if ty.head == ARRAY && rest.is_none() {
            let length = length_type(parts.len() as i128, at)?;
            self.expect_type(&ARRAY.with_arguments(&[ty.inner().clone(), length]), ty, at)?;
        }

        // Give `rest @ ..` a slice type even when matching an array. The array's own type would have the wrong length.
        let rest_type = SLICE.wrap(ty.inner());
        let mut checked = Vec::new();
        for (index, part) in parts.iter().enumerate() {
            let part_type = if rest == Some(index) { &rest_type } else { ty.inner() };
            checked.push(self.check_subpattern(part, part_type, context)?);
        }
        Ok(Pattern::List(checked, rest))
    }

    /// Returns the context for the field `index` of a value of the type `owner`. `variant` is `None` for a tuple.
    fn field_context(
        &mut self,
        context: PatternContext,
        owner: &Type,
        variant: Option<&Variant>,
        index: usize,
    ) -> PatternContext {
        let is_enum = self.items.is_enum(owner.head);
        let place = match variant {
            Some(Variant { name, fields, .. }) => {
                self.body
                    .moves
                    .field_place(context.place, is_enum.then_some(name), &fields[index].name)
            }
            None => self.body.moves.field_place(context.place, None, &index.to_string()),
        };
        PatternContext { place, ..context }
    }
}

fn children(pattern: &syntax::Pattern) -> Vec<&syntax::Pattern> {
    match &*pattern.kind {
        PatternKind::Binding { inner: Some(inner), .. } | PatternKind::Reference(inner) => vec![inner],
        PatternKind::Tuple(_, parts) | PatternKind::Slice(parts) | PatternKind::Either(parts) => parts.iter().collect(),
        PatternKind::Struct { fields, .. } => fields.iter().map(|(_, field)| field).collect(),
        _ => Vec::new(),
    }
}

/// Counts the variables that a pattern binds. In `A(x) | B(x)`, only the first alternative is counted.
fn count_bindings(pattern: &syntax::Pattern) -> usize {
    let mut counts = children(pattern).into_iter().map(count_bindings);
    match &*pattern.kind {
        PatternKind::Either(_) => counts.next().unwrap_or(0),
        PatternKind::Binding { .. } => 1 + counts.sum::<usize>(),
        _ => counts.sum(),
    }
}

pub(super) fn has_ref_mut(pattern: &syntax::Pattern) -> bool {
    matches!(
        *pattern.kind,
        PatternKind::Binding {
            by_reference: Some(Mutability::Mutable),
            ..
        }
    ) || children(pattern).into_iter().any(has_ref_mut)
}

/// Whether a pattern contains a `|` whose alternatives bind variables. Such a pattern may match one value with
/// different bindings, as `(x, _) | (_, x)` does.
pub(super) fn has_binding_alternatives(pattern: &syntax::Pattern) -> bool {
    (matches!(*pattern.kind, PatternKind::Either(_)) && count_bindings(pattern) > 0)
        || children(pattern).into_iter().any(has_binding_alternatives)
}

/// Whether this is `..` or `name @ ..`.
fn is_rest(pattern: &syntax::Pattern) -> bool {
    match &*pattern.kind {
        PatternKind::Binding { inner: Some(inner), .. } => is_rest(inner),
        kind => matches!(kind, PatternKind::Rest),
    }
}
