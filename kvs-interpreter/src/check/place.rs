//! Variables, fields and indexes; borrows, dereferences, and the coercions that are made of them.

use alloc::string::String;
use alloc::vec::Vec;

use super::Checker;
use super::names::Namespace;
use super::types::{
    ARRAY, DEQUE, Head, ITERATOR, MUTABLE, OPTION, RANGE, SHARED, SLICE, STR, STRING, Type, USIZE, VEC,
};
use crate::error::{Error, Position, Result, Span};
use crate::program::{Expr, Slot};
use crate::suggestion::Fix;
use crate::syntax::{self, ExprKind, Mutability, Variant};

/// A checked expression.
pub(super) struct Typed<'a> {
    pub(super) expr: Expr,
    pub(super) ty: Type,
    pub(super) access: Access<'a>,
}

/// The way to a value, which decides whether it can be changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access<'a> {
    Temporary,
    /// It is a variable, or a part of one.
    Variable {
        name: &'a str,
        slot: Slot,
        is_mutable: bool,
    },
    Behind(Mutability),
    /// It is in a range of a list, which is a copy here.
    Range,
}

impl Typed<'_> {
    pub(super) fn value(expr: Expr, ty: Type) -> Self {
        Self { expr, ty, access: Access::Temporary }
    }
}

impl<'a> Checker<'a> {
    pub(super) fn variable(&mut self, name: &str) -> Option<Typed<'a>> {
        let variable = self.body.variables.iter().rfind(|variable| variable.name == name)?.clone();
        self.capture(variable.slot);
        let access = Access::Variable { name: variable.name, slot: variable.slot, is_mutable: variable.is_mutable };
        Some(Typed { expr: Expr::Variable(variable.slot), ty: variable.ty, access })
    }

    /// Applies `*`, if the type has a target. Only a `&mut` differs from its target at run time.
    pub(super) fn dereference(&self, value: &mut Typed<'a>) -> bool {
        let ty = self.types.shallow(&value.ty);
        value.ty = match ty.head {
            SHARED | MUTABLE => self.types.shallow(ty.inner()),
            ARRAY | VEC | DEQUE => SLICE.around(ty.inner()),
            STRING => STR.plain(),
            _ => return false,
        };
        if ty.head == MUTABLE {
            value.expr = Expr::Deref(core::mem::replace(&mut value.expr, Expr::UNIT).into());
        }
        if let Head::Reference(mutability) = ty.head
            && value.access != Access::Behind(Mutability::Shared)
        {
            value.access = Access::Behind(mutability);
        }
        true
    }

    /// Follows all references around a value. Returns their number.
    pub(super) fn follow_references(&mut self, value: &mut Typed<'a>) -> Result<usize> {
        let mut count = 0;
        loop {
            value.ty = self.resolved(&value.ty)?;
            if !matches!(value.ty.head, Head::Reference(_)) {
                return Ok(count);
            }
            self.dereference(value);
            count += 1;
        }
    }

    pub(super) fn expect_mutable(&mut self, place: &Typed<'a>, at: Position) -> Result<()> {
        match place.access {
            Access::Temporary | Access::Behind(Mutability::Mutable) => Ok(()),
            Access::Variable { slot, is_mutable: true, .. } => self.capture_mutably(slot, at),
            Access::Variable { name, .. } => {
                Err(at.error(format!("`{name}` can't change: declare it as `mut {name}`")))
            }
            Access::Behind(Mutability::Shared) => Err(at.error("this can't change, because it is behind a `&`")),
            Access::Range => Err(at.not_covered("changing a range of a list in place")),
        }
    }

    pub(super) fn borrow(&mut self, place: Typed<'a>, mutability: Mutability, at: Position) -> Result<Typed<'a>> {
        let ty = Head::Reference(mutability).around(&place.ty);
        if mutability == Mutability::Shared {
            return Ok(Typed::value(place.expr, ty));
        }
        self.expect_mutable(&place, at)?;
        let expr = match place.expr {
            // A shared reference looks like its target. The block keeps a change of the one from reaching the other.
            temporary if place.access == Access::Temporary => Expr::Borrow(Expr::Block(vec![temporary]).into()),
            Expr::Deref(reference) => *reference,
            place => Expr::Borrow(place.into()),
        };
        Ok(Typed::value(expr, ty))
    }

    /// Makes a value fit a type, as Rust does with an argument: `&mut Vec<T>` fits `&[T]`.
    pub(super) fn coerce(&mut self, mut value: Typed<'a>, expected: &Type, at: Position) -> Result<Expr> {
        let (found, expected) = (self.types.shallow(&value.ty), self.types.shallow(expected));
        match (found.head, expected.head) {
            (Head::Reference(_), Head::Reference(mutability)) => {
                while self.dereference(&mut value) {
                    if self.types.unify(&value.ty, expected.inner()) {
                        return Ok(self.borrow(value, mutability, at)?.expr);
                    }
                }
                // An earlier branch, such as `&[]`, has chosen a narrower type than the slice that all have in common.
                let target = self.types.shallow(expected.inner());
                if matches!((expected.head, target.head), (SHARED, ARRAY | VEC))
                    && self.types.unify(&value.ty, &SLICE.around(target.inner()))
                {
                    return Ok(value.expr);
                }
                value.ty = found;
            }
            (Head::Reference(_), Head::Function) => _ = self.follow_references(&mut value)?,
            (RANGE, ITERATOR) => value = self.iterator_over(value, at)?,
            _ => {}
        }
        self.expect(&value.ty, &expected, at)?;
        Ok(value.expr)
    }

    /// Coerces the value of an expression of the text.
    pub(super) fn coerce_written(&mut self, value: Typed<'a>, expected: &Type, expr: &syntax::Expr) -> Result<Expr> {
        let found = value.ty.clone();
        let coerced =
            self.coerce(value, expected, expr.at).inspect_err(|_| self.guess_conversion(expr, &found, expected));
        self.recover(coerced, Expr::UNIT)
    }

    pub(super) fn field(&mut self, owner: &'a syntax::Expr, name: &str, at: Position) -> Result<Typed<'a>> {
        let value = self.infer(owner).inspect_err(|_| {
            if let ExprKind::Path(_) = *owner.kind {
                let fix = Fix::new(Span { end: syntax::after(at, name), ..owner.span }, &format!("…::{name}"));
                self.guess(Fix { kept: owner.span, ..fix });
            }
        })?;
        let ty = if value.access == Access::Behind(Mutability::Shared) {
            SHARED.around(&value.ty)
        } else {
            value.ty.clone()
        };
        self.select(value, name, at).inspect_err(|_| self.note_unknown(name, at, Namespace::Members(&ty)))
    }

    fn select(&mut self, mut owner: Typed<'a>, name: &str, at: Position) -> Result<Typed<'a>> {
        self.follow_references(&mut owner)?;
        let ty = self.known(&owner.ty, at)?;
        let (index, ty) = match (self.items.definition(ty.head), name.parse::<usize>()) {
            (Some(definition), _) if !definition.is_enum => self.field_of(&ty, &definition.variants[0], name, at)?,
            (_, Ok(index)) if ty.head == Head::Tuple && index < ty.arguments.len() => {
                (index, ty.arguments[index].clone())
            }
            _ if ty.head == OPTION && self.fields(ty.inner()).iter().any(|(inner, _)| inner == name) => {
                let ty = self.show(&ty);
                return Err(at.error(format!("this `{ty}` may be `None`: get at `{name}` with `if let Some(…)`")));
            }
            _ => return Err(self.no_field(&ty, name, "", at)),
        };
        Ok(Typed { expr: Expr::Field(owner.expr.into(), index), ty, access: owner.access })
    }

    /// Returns the index and the type of a field.
    pub(super) fn field_of(&mut self, ty: &Type, variant: &Variant, name: &str, at: Position) -> Result<(usize, Type)> {
        let is_library = self.body.scope.is_library;
        let visible = || variant.fields.iter().enumerate().filter(|(_, field)| field.is_public || is_library);
        if let Some((index, _)) = visible().find(|(_, field)| field.name == name) {
            return Ok((index, self.field_types(ty, variant)?.swap_remove(index)));
        }
        if self.is_completing() {
            self.note_unknown(name, at, Namespace::Fields(ty, variant));
        }
        let others: Vec<String> = visible().map(|(_, field)| format!("`{}`", field.name)).collect();
        Err(self.no_field(ty, name, &others.join(", "), at))
    }

    fn no_field(&self, ty: &Type, name: &str, others: &str, at: Position) -> Error {
        let only = if others.is_empty() { "" } else { ", only " };
        at.error(format!("`{}` has no field `{name}` here{only}{others}", self.show(ty)))
    }

    pub(super) fn index(&mut self, list: &'a syntax::Expr, index: &'a syntax::Expr, at: Position) -> Result<Typed<'a>> {
        let (mut list, written, index) = (self.infer(list)?, index, self.infer(index)?);
        self.follow_references(&mut list)?;
        self.dereference(&mut list);
        let is_list = self.known(&list.ty, at)?.head == SLICE;
        if is_list && self.types.head(&index.ty) != RANGE {
            let expr = Expr::Index([list.expr, self.coerce_written(index, &USIZE.plain(), written)?].into(), at);
            return Ok(Typed { expr, ty: list.ty.inner().clone(), access: list.access });
        }
        let mut item = self.operator_call(list, "index", Some(index), at)?;
        self.dereference(&mut item);
        if is_list {
            item.access = Access::Range;
        }
        Ok(item)
    }
}
