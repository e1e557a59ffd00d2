//! Patterns, with Rust's default binding modes (RFC 2005).

use alloc::string::String;
use alloc::vec::Vec;

use super::call::CalleeKind;
use super::place::Typed;
use super::types::{ARRAY, Head, MUTABLE, SHARED, SLICE, Type};
use super::{Checker, Variable};
use crate::error::{Position, Result};
use crate::program::{Expr, Pattern};
use crate::syntax::{self, Mutability, Path, PatternKind};
use crate::value::Tag;

#[derive(Clone, Copy)]
struct Mode {
    /// The kind of reference that a plain name becomes, after the pattern has looked through one.
    by_reference: Option<Mutability>,
    /// The index of the pattern's first variable. Its alternatives share their variables.
    first_variable: usize,
}

fn children(pattern: &syntax::Pattern) -> Vec<&syntax::Pattern> {
    match &*pattern.kind {
        PatternKind::Binding { inner: Some(inner), .. } | PatternKind::Reference(inner) => vec![inner],
        PatternKind::Tuple(_, parts) | PatternKind::Slice(parts) | PatternKind::Either(parts) => parts.iter().collect(),
        PatternKind::Struct { fields, .. } => fields.iter().map(|(_, field)| field).collect(),
        _ => Vec::new(),
    }
}

fn bindings(pattern: &syntax::Pattern) -> usize {
    let mut counts = children(pattern).into_iter().map(bindings);
    match &*pattern.kind {
        PatternKind::Either(_) => counts.next().unwrap_or(0),
        PatternKind::Binding { .. } => 1 + counts.sum::<usize>(),
        _ => counts.sum(),
    }
}

pub(super) fn has_ref_mut(pattern: &syntax::Pattern) -> bool {
    matches!(*pattern.kind, PatternKind::Binding { by_reference: Some(Mutability::Mutable), .. })
        || children(pattern).into_iter().any(has_ref_mut)
}

/// Whether a value could give the variables of a pattern different values.
pub(super) fn has_choice(pattern: &syntax::Pattern) -> bool {
    (matches!(*pattern.kind, PatternKind::Either(_)) && bindings(pattern) > 0)
        || children(pattern).into_iter().any(has_choice)
}

/// Whether this is `..` or `name @ ..`.
fn is_rest(pattern: &syntax::Pattern) -> bool {
    match &*pattern.kind {
        PatternKind::Binding { inner: Some(inner), .. } => is_rest(inner),
        kind => matches!(kind, PatternKind::Rest),
    }
}

impl<'a> Checker<'a> {
    /// Checks a pattern for a value, and declares its variables.
    pub(super) fn matched(&mut self, value: Typed<'a>, pattern: &'a syntax::Pattern) -> Result<(Expr, Pattern)> {
        let checked = self.pattern(pattern, &value.ty)?;
        if has_ref_mut(pattern) && self.types.head(&value.ty) != MUTABLE {
            return Ok((self.borrow(value, Mutability::Mutable, pattern.at)?.expr, Pattern::Deref(checked.into())));
        }
        Ok((value.expr, checked))
    }

    pub(super) fn pattern(&mut self, pattern: &'a syntax::Pattern, ty: &Type) -> Result<Pattern> {
        self.subpattern(pattern, ty, Mode { by_reference: None, first_variable: self.body.variables.len() })
    }

    fn subpattern(&mut self, pattern: &'a syntax::Pattern, ty: &Type, mode: Mode) -> Result<Pattern> {
        let (ty, at) = (self.resolved(ty)?, pattern.at);
        match (&*pattern.kind, ty.head) {
            (PatternKind::Any | PatternKind::Rest, _) => Ok(Pattern::Any),
            (PatternKind::Binding { name, is_mutable, by_reference, inner }, _) => {
                let own_mode = Mode { by_reference: by_reference.or(mode.by_reference), ..mode };
                let binding = self.binding(name, *is_mutable, &ty, own_mode, at)?;
                let Some(inner) = inner else { return Ok(binding) };
                Ok(Pattern::Both([binding, self.subpattern(inner, &ty, mode)?].into()))
            }
            // Papers have variables such as `N`. A longer unknown name is rather a variant without its enum.
            (PatternKind::Path(path), _)
                if let Some(name) = path.as_name()
                    && name.len() == 1
                    && self.resolve(path, at).is_err() =>
            {
                self.binding(name, false, &ty, mode, at)
            }
            (PatternKind::Either(alternatives), _) => self.alternatives(alternatives, &ty, mode),
            (PatternKind::Literal(text), _) => Ok(Pattern::Equal(self.check(text, &ty)?)),
            (PatternKind::Reference(inner), MUTABLE) => {
                Ok(Pattern::Deref(self.subpattern(inner, ty.inner(), mode)?.into()))
            }
            (PatternKind::Reference(inner), _) => {
                let target = self.types.fresh();
                self.expect(&SHARED.around(&target), &ty, at)?;
                self.subpattern(inner, &target, Mode { by_reference: None, ..mode })
            }
            // All other patterns look through references.
            (_, SHARED) => {
                self.subpattern(pattern, ty.inner(), Mode { by_reference: Some(Mutability::Shared), ..mode })
            }
            (_, MUTABLE) => {
                let mode = Mode { by_reference: mode.by_reference.or(Some(Mutability::Mutable)), ..mode };
                Ok(Pattern::Deref(self.subpattern(pattern, ty.inner(), mode)?.into()))
            }
            (PatternKind::Range(range), _) => {
                let integer = self.types.fresh_integer();
                self.expect(&integer, &ty, at)?;
                Ok(Pattern::Range(range.clone()))
            }
            (PatternKind::Path(path), _) => self.constant_pattern(path, &ty, at),
            (PatternKind::Tuple(None, parts), Head::Tuple) => self.positional(0, parts, &ty.arguments, mode, at),
            (PatternKind::Tuple(None, parts), _) => {
                let types = self.types.several(parts.len());
                self.expect(&Head::Tuple.of(&types), &ty, at)?;
                self.positional(0, parts, &types, mode, at)
            }
            (PatternKind::Tuple(Some(path), parts), _) => {
                let (variant, found) = self.variant(path, at)?;
                self.expect(&found, &ty, at)?;
                self.expect_tuple(variant, at)?;
                let types = self.field_types(&found, variant)?;
                self.positional(variant.tag, parts, &types, mode, at)
            }
            (PatternKind::Struct { path, fields, has_rest }, _) => self.by_name(path, fields, *has_rest, &ty, mode, at),
            (PatternKind::Slice(parts), SLICE | ARRAY) => self.slice_pattern(parts, &ty, mode),
            (PatternKind::Slice(_), _) => Err(at.error(format!("expected `{}`, but this is a slice", self.show(&ty)))),
        }
    }

    fn binding(&mut self, name: &'a str, is_mutable: bool, ty: &Type, mode: Mode, at: Position) -> Result<Pattern> {
        let ty = mode.by_reference.map_or_else(|| ty.clone(), |mutability| Head::Reference(mutability).around(ty));
        let earlier = self.body.variables[mode.first_variable..].iter().find(|variable| variable.name == name).cloned();
        let slot = if let Some(earlier) = earlier {
            self.expect(&ty, &earlier.ty, at)?;
            earlier.slot
        } else {
            let slot = self.new_slot();
            self.body.variables.push(Variable { name, slot, ty, is_mutable });
            self.note_declaration(at);
            slot
        };
        Ok(if mode.by_reference == Some(Mutability::Mutable) { Pattern::BindMut(slot) } else { Pattern::Bind(slot) })
    }

    fn alternatives(&mut self, alternatives: &'a [syntax::Pattern], ty: &Type, mode: Mode) -> Result<Pattern> {
        let (mut checked, mut first) = (Vec::new(), None);
        for alternative in alternatives {
            checked.push(self.subpattern(alternative, ty, mode)?);
            let counts = (bindings(alternative), self.body.variables.len());
            if *first.get_or_insert(counts) != counts {
                return Err(alternative.at.error("all alternatives of a pattern need the same variables"));
            }
        }
        Ok(Pattern::Either(checked))
    }

    fn constant_pattern(&mut self, path: &Path, ty: &Type, at: Position) -> Result<Pattern> {
        let (callee, name) = (self.resolve(path, at), &path.last.name);
        if name == syntax::CURSOR {
            // Any other name would be a new variable.
            self.findings.completions.retain(|completion| completion.label.starts_with(char::is_uppercase));
        }
        let callee = callee?;
        if !callee.is_constant() {
            return Err(at.error(format!("`{name}` has fields: write `{name} {{ .. }}`")));
        }
        if let CalleeKind::Constructor(variant) = callee.kind {
            self.expect(&callee.result, ty, at)?;
            return Ok(Pattern::Data(variant.tag, Vec::new()));
        }
        let mut constant = self.finish_call(callee, Vec::new(), at)?;
        self.follow_references(&mut constant)?;
        Ok(Pattern::Equal(self.coerce(constant, ty, at)?))
    }

    fn positional(
        &mut self,
        tag: Tag,
        parts: &'a [syntax::Pattern],
        types: &[Type],
        mode: Mode,
        at: Position,
    ) -> Result<Pattern> {
        let rest = parts.iter().position(is_rest);
        let given = parts.len() - usize::from(rest.is_some());
        if given > types.len() || (given < types.len() && rest.is_none() && !self.is_completing()) {
            return Err(at.error(format!("the number of fields here is {}, not {given}", types.len())));
        }
        let mut fields = Vec::new();
        for (position, part) in parts.iter().enumerate() {
            let index = match rest {
                Some(rest) if position == rest => continue,
                Some(rest) if position > rest => position + types.len() - parts.len(),
                _ => position,
            };
            fields.push((index, self.subpattern(part, &types[index], mode)?));
        }
        Ok(Pattern::Data(tag, fields))
    }

    fn by_name(
        &mut self,
        path: &Path,
        given: &'a [(String, syntax::Pattern)],
        has_rest: bool,
        ty: &Type,
        mode: Mode,
        at: Position,
    ) -> Result<Pattern> {
        let ((variant, found), mut fields) = (self.variant(path, at)?, Vec::new());
        self.expect(&found, ty, at)?;
        for (name, pattern) in given {
            let (index, field_type) = self.field_of(&found, variant, name, pattern.at)?;
            fields.push((index, self.subpattern(pattern, &field_type, mode)?));
        }
        if !has_rest && fields.len() < variant.fields.len() {
            return Err(at.error(format!("`{}` has more fields: name them all, or end with `..`", variant.name)));
        }
        Ok(Pattern::Data(variant.tag, fields))
    }

    fn slice_pattern(&mut self, parts: &'a [syntax::Pattern], ty: &Type, mode: Mode) -> Result<Pattern> {
        let (rest, mut checked) = (parts.iter().position(is_rest), Vec::new());
        for (index, part) in parts.iter().enumerate() {
            checked.push(self.subpattern(part, if rest == Some(index) { ty } else { ty.inner() }, mode)?);
        }
        Ok(Pattern::List(checked, rest))
    }
}
