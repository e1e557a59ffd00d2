//! Patterns, with Rust's default binding modes (RFC 2005).

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::call::CalleeKind;
use super::lookup::Wanted;
use super::moves::{PlaceId, Usage};
use super::place::Typed;
use super::types::{ARRAY, CHAR, Head, MUTABLE, SHARED, SLICE, Type};
use super::written::length_type;
use super::{Checker, Variable};
use crate::error::{Position, Result, counted};
use crate::program::{Expr, Pattern};
use crate::syntax::{self, Mutability, Path, PatternKind, Variant};

#[derive(Clone, Copy)]
struct Mode {
    /// The kind of reference that a plain name becomes, after the pattern has looked through one.
    by_reference: Option<Mutability>,
    /// The index of the pattern's first variable. Its alternatives share their variables.
    first_variable: usize,
    /// The place of the value that the pattern looks at.
    place: Option<PlaceId>,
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
        self.note_match(value.place, [pattern]);
        let checked = self.pattern(pattern, &value.ty, value.place)?;
        if has_ref_mut(pattern) && self.types.head(&value.ty) != MUTABLE {
            let borrowed = self.borrow(Typed { place: None, ..value }, Mutability::Mutable, pattern.at)?;
            return Ok((borrowed.expr, Pattern::Deref(checked.into())));
        }
        Ok((value.expr, checked))
    }

    /// Notes that patterns look at a place. A `_` doesn't even do that.
    pub(super) fn note_match(
        &mut self,
        place: Option<PlaceId>,
        patterns: impl IntoIterator<Item = &'a syntax::Pattern>,
    ) {
        let is_ignored = patterns.into_iter().all(|pattern| matches!(*pattern.kind, PatternKind::Any));
        self.body.moves.set_usage(place, if is_ignored { Usage::None } else { Usage::Match });
    }

    pub(super) fn pattern(
        &mut self,
        pattern: &'a syntax::Pattern,
        ty: &Type,
        place: Option<PlaceId>,
    ) -> Result<Pattern> {
        self.subpattern(pattern, ty, Mode { by_reference: None, first_variable: self.body.variables.len(), place })
    }

    /// Returns the mode for a field of a value of the type `owner`. A tuple has no variant.
    fn mode_for_field(&mut self, mode: Mode, owner: &Type, variant: Option<&Variant>, index: usize) -> Mode {
        let is_enum = self.items.definition(owner.head).is_some_and(|definition| definition.is_enum);
        let place = match variant {
            Some(Variant { name, fields, .. }) => {
                self.body.moves.part(mode.place, is_enum.then_some(name), &fields[index].name)
            }
            None => self.body.moves.part(mode.place, None, &index.to_string()),
        };
        Mode { place, ..mode }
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
                    && self.resolve(path, Wanted::Value, at).is_err() =>
            {
                self.binding(name, false, &ty, mode, at)
            }
            (PatternKind::Either(alternatives), _) => self.alternatives(alternatives, &ty, mode),
            (PatternKind::Literal(text), _) => Ok(Pattern::Equal(self.check(text, &ty)?)),
            (PatternKind::Reference(inner), MUTABLE) => {
                let place = self.body.moves.target(mode.place, Mutability::Mutable, at);
                Ok(Pattern::Deref(self.subpattern(inner, ty.inner(), Mode { place, ..mode })?.into()))
            }
            (PatternKind::Reference(inner), _) => {
                let target = self.types.fresh();
                self.expect(&SHARED.around(&target), &ty, at)?;
                let place = self.body.moves.target(mode.place, Mutability::Shared, at);
                self.subpattern(inner, &target, Mode { by_reference: None, place, ..mode })
            }
            // All other patterns look through references.
            (_, SHARED) => self.subpattern(
                pattern,
                ty.inner(),
                Mode { by_reference: Some(Mutability::Shared), place: None, ..mode },
            ),
            (_, MUTABLE) => {
                let mode = Mode { by_reference: mode.by_reference.or(Some(Mutability::Mutable)), place: None, ..mode };
                Ok(Pattern::Deref(self.subpattern(pattern, ty.inner(), mode)?.into()))
            }
            (PatternKind::Range(range), _) => {
                let integer = self.types.fresh_integer();
                self.expect(&integer, &ty, at)?;
                Ok(Pattern::Range(range.clone()))
            }
            (PatternKind::CharRange(range), _) => {
                self.expect(&CHAR.plain(), &ty, at)?;
                Ok(Pattern::Range(range.clone()))
            }
            (PatternKind::Path(path), _) => self.constant_pattern(path, &ty, at),
            (PatternKind::Tuple(None, parts), Head::Tuple) => self.positional(&ty, None, parts, mode, at),
            (PatternKind::Tuple(None, parts), _) => {
                let tuple = Head::Tuple.of(&self.types.several(parts.len()));
                self.expect(&tuple, &ty, at)?;
                self.positional(&tuple, None, parts, mode, at)
            }
            (PatternKind::Tuple(Some(path), parts), _) => {
                let (variant, found) = self.variant(path, Wanted::Value, at)?;
                self.expect(&found, &ty, at)?;
                self.expect_tuple(variant, at)?;
                self.positional(&found, Some(variant), parts, mode, at)
            }
            (PatternKind::Struct { path, fields, has_rest }, _) => self.by_name(path, fields, *has_rest, &ty, mode, at),
            (PatternKind::Slice(parts), SLICE | ARRAY) => {
                self.slice_pattern(parts, &ty, Mode { place: None, ..mode }, at)
            }
            (PatternKind::Slice(_), _) => {
                Err(at.error(format!("expected an array or slice, found `{}`", self.show(&ty))))
            }
        }
    }

    fn binding(&mut self, name: &'a str, is_mutable: bool, ty: &Type, mode: Mode, at: Position) -> Result<Pattern> {
        if let Some(place) = mode.place {
            self.body.moves.note_use(place, if mode.by_reference.is_some() { Usage::Borrow } else { Usage::Value });
        }
        if mode.by_reference.is_none() {
            self.consume_if_matched(mode.place, ty);
        }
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
                return Err(alternative.at.error("a variable is not bound in all patterns"));
            }
        }
        Ok(Pattern::Either(checked))
    }

    fn constant_pattern(&mut self, path: &'a Path, ty: &Type, at: Position) -> Result<Pattern> {
        let (callee, name) = (self.resolve(path, Wanted::Value, at), &path.last.name);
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
        owner: &Type,
        variant: Option<&'a Variant>,
        parts: &'a [syntax::Pattern],
        mode: Mode,
        at: Position,
    ) -> Result<Pattern> {
        let types = match variant {
            Some(variant) => self.field_types(owner, variant)?,
            None => owner.arguments.to_vec(),
        };
        let rest = parts.iter().position(is_rest);
        let given = parts.len() - usize::from(rest.is_some());
        if given > types.len() || (given < types.len() && rest.is_none() && !self.is_completing()) {
            let [given, real] = [given, types.len()].map(|count| counted(count, "field"));
            return Err(at.error(format!("this pattern has {given}, but the value has {real}")));
        }
        let mut fields = Vec::new();
        for (position, part) in parts.iter().enumerate() {
            let index = match rest {
                Some(rest) if position == rest => continue,
                Some(rest) if position > rest => position + types.len() - parts.len(),
                _ => position,
            };
            let mode = self.mode_for_field(mode, owner, variant, index);
            fields.push((index, self.subpattern(part, &types[index], mode)?));
        }
        Ok(Pattern::Data(variant.map_or(0, |variant| variant.tag), fields))
    }

    fn by_name(
        &mut self,
        path: &'a Path,
        given: &'a [(String, syntax::Pattern)],
        has_rest: bool,
        ty: &Type,
        mode: Mode,
        at: Position,
    ) -> Result<Pattern> {
        let (variant, found) = self.variant(path, Wanted::Braced, at)?;
        let mut fields = Vec::new();
        self.expect(&found, ty, at)?;
        for (name, pattern) in given {
            let (index, field_type) = self.field_of(&found, variant, name, pattern.at)?;
            let mode = self.mode_for_field(mode, &found, Some(variant), index);
            fields.push((index, self.subpattern(pattern, &field_type, mode)?));
        }
        let missing = variant.fields.iter().find(|field| given.iter().all(|(name, _)| *name != field.name));
        if !has_rest && let Some(field) = missing {
            return Err(at.error(format!("pattern does not mention field `{}`; name it, or end with `..`", field.name)));
        }
        Ok(Pattern::Data(variant.tag, fields))
    }

    fn slice_pattern(&mut self, parts: &'a [syntax::Pattern], ty: &Type, mode: Mode, at: Position) -> Result<Pattern> {
        let rest = parts.iter().position(is_rest);
        if ty.head == ARRAY && rest.is_none() {
            self.expect(&ARRAY.of(&[ty.inner().clone(), length_type(parts.len() as i128, at)?]), ty, at)?;
        }
        // The rest of an array is shorter than its type says.
        let rest_type = SLICE.around(ty.inner());
        let mut checked = Vec::new();
        for (index, part) in parts.iter().enumerate() {
            checked.push(self.subpattern(part, if rest == Some(index) { &rest_type } else { ty.inner() }, mode)?);
        }
        Ok(Pattern::List(checked, rest))
    }
}
