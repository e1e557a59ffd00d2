//! Variables, fields and indexes; borrows, dereferences, and the coercions that are made of them.

use alloc::string::String;
use alloc::vec::Vec;

use super::Checker;
use super::moves::{PlaceId, Usage};
use super::names::Namespace;
use super::types::{
    ARRAY, BOX, DEQUE, Head, ITERATOR, MUTABLE, OPTION, RANGE, SHARED, SLICE, STR, STRING, Type, USIZE, VEC,
};
use crate::error::{Error, Position, Result, Span};
use crate::program::{Expr, Slot};
use crate::suggestion::QuickFix;
use crate::syntax::{self, ExprKind, Mutability, Variant};

/// A checked expression.
pub(super) struct Typed<'a> {
    pub(super) expr: Expr,
    pub(super) ty: Type,
    pub(super) access: Access<'a>,
    /// The place from which a use of the value would move it, if the checker watches that.
    pub(super) place: Option<PlaceId>,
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

/// The way in which code changes a place.
#[derive(Clone, Copy)]
pub(super) enum Change {
    Assignment,
    Borrow,
}

impl Typed<'_> {
    pub(super) fn value(expr: Expr, ty: Type) -> Self {
        Self { expr, ty, access: Access::Temporary, place: None }
    }
}

impl<'a> Checker<'a> {
    pub(super) fn variable(&mut self, name: &str, at: Position) -> Option<Typed<'a>> {
        let variable = self.body.variables.iter().rfind(|variable| variable.name == name)?.clone();
        self.capture(variable.slot);
        let access = Access::Variable { name: variable.name, slot: variable.slot, is_mutable: variable.is_mutable };
        let place = self.body.moves.variable(variable.slot, name, at);
        Some(Typed { expr: Expr::Variable(variable.slot), ty: variable.ty, access, place })
    }

    /// Applies `*`, if the type has a target. Only a `&mut` differs from its target at run time.
    pub(super) fn dereference(&mut self, value: &mut Typed<'a>) -> bool {
        let ty = self.types.shallow(&value.ty);
        value.ty = match ty.head {
            SHARED | MUTABLE | BOX => self.types.shallow(ty.inner()),
            ARRAY | VEC | DEQUE => SLICE.around(ty.inner()),
            STRING => STR.plain(),
            _ => return false,
        };
        if ty.head == MUTABLE {
            value.expr = Expr::Deref(core::mem::replace(&mut value.expr, Expr::UNIT).into());
        }
        if let Head::Reference(mutability) = ty.head {
            value.place = self.body.moves.target(value.place, mutability, self.body.at);
            if value.access != Access::Behind(Mutability::Shared) {
                value.access = Access::Behind(mutability);
            }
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

    /// Follows all references and boxes around a value.
    pub(super) fn follow_pointers(&mut self, value: &mut Typed<'a>) -> Result<()> {
        self.follow_references(value)?;
        while value.ty.head == BOX {
            self.dereference(value);
            self.follow_references(value)?;
        }
        Ok(())
    }

    pub(super) fn expect_mutable(&mut self, place: &Typed<'a>, change: Change, at: Position) -> Result<()> {
        let message = match (place.access, change) {
            (Access::Temporary | Access::Behind(Mutability::Mutable), _) => return Ok(()),
            (Access::Variable { slot, is_mutable: true, .. }, _) => return self.capture_mutably(slot, at),
            (Access::Range, _) => return Err(at.not_covered("changing a range of a list in place")),
            (Access::Variable { name, .. }, Change::Borrow) => {
                format!("cannot borrow `{name}` as mutable, as it is not declared as mutable; write `mut {name}`")
            }
            (Access::Variable { name, .. }, Change::Assignment) => {
                format!("cannot assign to `{name}`, as it is not declared as mutable; write `mut {name}`")
            }
            (Access::Behind(_), _) => {
                let name = self.body.moves.quoted(place.place);
                let advice = if name.starts_with("`self.") { "; the method needs `&mut self`" } else { "" };
                match change {
                    Change::Borrow => {
                        format!("cannot borrow {name} as mutable, as it is behind a `&` reference{advice}")
                    }
                    Change::Assignment => format!("cannot assign to {name}, which is behind a `&` reference{advice}"),
                }
            }
        };
        Err(at.error(message))
    }

    pub(super) fn borrow(&mut self, place: Typed<'a>, mutability: Mutability, at: Position) -> Result<Typed<'a>> {
        self.body.moves.set_usage(place.place, Usage::Borrow);
        let ty = Head::Reference(mutability).around(&place.ty);
        if mutability == Mutability::Shared {
            return Ok(Typed::value(place.expr, ty));
        }
        self.expect_mutable(&place, Change::Borrow, at)?;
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
            (_, ITERATOR) if self.is_own_iterator(&self.referent(&found)) => {
                value = self.iterator_over(value, at)?;
            }
            _ => {}
        }
        self.expect(&value.ty, &expected, at)?;
        self.consume(&value);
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
                let fix = QuickFix::new(Span { end: syntax::after(at, name), ..owner.span }, &format!("…::{name}"));
                self.guess(QuickFix { kept: owner.span, ..fix });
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
        self.follow_pointers(&mut owner)?;
        let ty = self.known(&owner.ty, at)?;
        let (index, ty) = match (self.items.definition(ty.head), name.parse::<usize>()) {
            // The library has one type for all ranges, whose limits are options.
            _ if ty.head == RANGE && matches!(name, "start" | "end") && !self.body.scope.is_library => {
                owner.expr = Expr::Field(owner.expr.into(), usize::from(name == "end"));
                (0, ty.inner().clone())
            }
            (Some(definition), _) if !definition.is_enum => self.field_of(&ty, &definition.variants[0], name, at)?,
            (_, Ok(index)) if ty.head == Head::Tuple && index < ty.arguments.len() => {
                (index, ty.arguments[index].clone())
            }
            _ if ty.head == OPTION && self.has_field(ty.inner(), name) => {
                let ty = self.show(&ty);
                return Err(at.error(format!("no field `{name}` on type `{ty}`; get at it with `if let Some(…)`")));
            }
            _ => return Err(self.no_field(&ty, name, "", at)),
        };
        let place = self.body.moves.field(owner.place, name);
        Ok(Typed { expr: Expr::Field(owner.expr.into(), index), ty, access: owner.access, place })
    }

    /// Returns the index and the type of a field.
    pub(super) fn field_of(
        &mut self,
        ty: &Type,
        variant: &'a Variant,
        name: &str,
        at: Position,
    ) -> Result<(usize, Type)> {
        let is_library = self.body.scope.is_library;
        let visible = || variant.fields.iter().enumerate().filter(|(_, field)| field.is_public || is_library);
        if let Some((index, _)) = visible().find(|(_, field)| field.name == name) {
            return Ok((index, self.field_types(ty, variant)?.swap_remove(index)));
        }
        if self.is_completing() {
            self.note_unknown(name, at, Namespace::Fields(ty, variant));
        }
        let mut others: Vec<String> = visible().map(|(_, field)| format!("`{}`", field.name)).collect();
        // The advice will name the way to the field.
        if self.fields(ty).iter().any(|(_, outer)| self.has_field(outer, name)) {
            others.clear();
        }
        Err(self.no_field(ty, name, &others.join(", "), at))
    }

    fn no_field(&self, ty: &Type, name: &str, others: &str, at: Position) -> Error {
        let only = if others.is_empty() { "" } else { ", only " };
        // The library leaves out some fields of the zoo's types.
        let is_zoo = self.items.definition(ty.head).is_some_and(|definition| definition.name.starts_with("Server"));
        let doubt = if is_zoo && !self.items.is_own(ty.head) { ", or the interpreter doesn't cover it" } else { "" };
        at.error(format!("no field `{name}` on type `{}`{only}{others}{doubt}", self.show(ty)))
    }

    pub(super) fn index(&mut self, list: &'a syntax::Expr, index: &'a syntax::Expr, at: Position) -> Result<Typed<'a>> {
        let (mut list, written, index) = (self.infer(list)?, index, self.infer(index)?);
        self.follow_pointers(&mut list)?;
        self.body.moves.set_usage(list.place, Usage::Borrow);
        let place = self.body.moves.item(&list.ty, at);
        self.dereference(&mut list);
        if self.items.is_own(list.ty.head) {
            return Err(at.error(format!("cannot index into a value of type `{}`", self.show(&list.ty))));
        }
        let is_list = self.known(&list.ty, at)?.head == SLICE;
        if is_list && self.types.head(&index.ty) != RANGE {
            let expr = Expr::Index([list.expr, self.coerce_written(index, &USIZE.plain(), written)?].into(), at);
            return Ok(Typed { expr, ty: list.ty.inner().clone(), access: list.access, place });
        }
        let mut item = self.operator_call(list, "index", Some(index), at)?;
        self.dereference(&mut item);
        item.place = place;
        if is_list {
            item.access = Access::Range;
        }
        Ok(item)
    }
}
