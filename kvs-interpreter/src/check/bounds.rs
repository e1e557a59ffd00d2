//! The bounds of type parameters. Some tell a type, as `FromIterator` does for `collect`. Others are only checked.

use alloc::vec::Vec;
use core::mem::take;

use super::Checker;
use super::items::Scope;
use super::place::Typed;
use super::types::{ARRAY, BOOL, DEQUE, Head, ITERATOR, MUTABLE, RANGE, SHARED, SLICE, STR, STRING, Type, USIZE, VEC};
use crate::error::{Position, Result};
use crate::program::Expr;
use crate::syntax::{self, TypeKind};

/// The derives that decide what a program may do.
const DERIVES: [&str; 7] = ["Clone", "Copy", "Default", "PartialEq", "Eq", "PartialOrd", "Ord"];
/// The derives that only cargo needs.
const PASSIVE_DERIVES: [&str; 3] = ["Debug", "Serialize", "Deserialize"];

/// The demand `ty: Name<argument>`, which waits until enough is known about its types.
pub(super) struct Obligation<'a> {
    ty: Type,
    name: &'a str,
    argument: Option<Type>,
    at: Position,
}

impl<'a> Checker<'a> {
    pub(super) fn demand(&mut self, ty: &Type, name: &'a str, at: Position) {
        self.body.obligations.push(Obligation { ty: ty.clone(), name, argument: None, at });
    }

    /// Demands the bounds of a function that is called here.
    pub(super) fn demand_bounds(&mut self, of: &'a syntax::Function, scope: &Scope<'_>, at: Position) -> Result<()> {
        for (ty, bound) in &of.generics.bounds {
            let ty = self.ty(ty, scope, 0)?;
            match &*bound.kind {
                TypeKind::Path(path) if path.last.name != "Iterator" => {
                    let argument = self.all_types(&path.last.arguments, scope, 0)?.pop();
                    self.body.obligations.push(Obligation { ty, name: &path.last.name, argument, at });
                }
                // `Fn` and `Iterator` are types here.
                _ => {
                    let bound = self.ty(bound, scope, 0)?;
                    self.expect(&ty, &bound, at)?;
                }
            }
        }
        Ok(())
    }

    /// Learns all that the obligations tell by now.
    pub(super) fn solve(&mut self) -> Result<()> {
        let mut has_learned = true;
        while take(&mut has_learned) {
            let mut waiting = Vec::new();
            for obligation in take(&mut self.body.obligations) {
                if self.types.may_visit(0) && self.discharge(&obligation)? {
                    has_learned = true;
                } else {
                    waiting.push(obligation);
                }
            }
            self.body.obligations.append(&mut waiting);
        }
        Ok(())
    }

    /// Checks the obligations that are left at the end of a function.
    pub(super) fn solve_finally(&mut self) -> Result<()> {
        self.solve()?;
        for Obligation { ty, name, argument, at } in take(&mut self.body.obligations) {
            if let ("Borrow", Some(argument)) = (name, &argument) {
                self.expect(&ty, argument, at)?;
            }
            self.known(&ty, at)?;
            match (name, argument) {
                ("Into", Some(target)) => self.expect_conversion(&ty, &target, at)?,
                _ => self.expect_trait(&ty, name, at)?,
            }
        }
        Ok(())
    }

    /// Whether no obligation is known to fail.
    pub(super) fn may_meet_obligations(&mut self) -> bool {
        self.solve().is_ok()
            && self.body.obligations.iter().all(|it| self.implements(&self.types.deep(&it.ty), it.name))
    }

    /// Returns false if the obligation has to wait.
    fn discharge(&mut self, Obligation { ty, name, argument, at }: &Obligation<'a>) -> Result<bool> {
        let (ty, at) = (self.types.shallow(ty), *at);
        let Some(argument) = argument else { return Ok(false) };
        match *name {
            _ if self.peeled(&ty).head.is_unknown() => return Ok(false),
            "IntoIterator" => {
                let iterator = self.iterator_over(Typed::value(Expr::UNIT, ty), at)?;
                self.expect(&iterator.ty, &ITERATOR.around(argument), at)?;
            }
            "FromIterator" => {
                let callee = self.associated_function(&ty, "from_iter", at)?;
                let Some(items) = callee.as_ref().and_then(|callee| callee.parameters.first()) else {
                    return Err(at.not_covered(&format!("collecting into `{}`", self.show(&ty))));
                };
                self.expect(&ITERATOR.around(argument), items, at)?;
            }
            // The argument is a pair: the item of a list, and what an index of this type selects.
            "SliceIndex" if let [item, selected] = &*argument.arguments => {
                let is_range = ty.head == RANGE;
                self.expect(if is_range { ty.inner() } else { &ty }, &USIZE.plain(), at)?;
                self.expect(&if is_range { SLICE.around(item) } else { item.clone() }, selected, at)?;
            }
            // The library says this where it takes `T` or `&T`, which are the same value.
            "Borrow" if !self.types.head(argument).is_unknown() => {
                self.expect(&self.peeled(&ty), &self.peeled(argument), at)?;
            }
            "Borrow" if ty.head != SHARED => self.expect(&ty, argument, at)?,
            "Into" if matches!(self.types.head(argument), VEC | DEQUE) => self.expect_conversion(&ty, argument, at)?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Returns a type without the shared references around it.
    pub(super) fn peeled(&self, ty: &Type) -> Type {
        let mut ty = self.types.shallow(ty);
        while ty.head == SHARED {
            ty = self.types.shallow(ty.inner());
        }
        ty
    }

    /// Allows those uses of `from` and `into` that leave a value as it is.
    fn expect_conversion(&mut self, from: &Type, to: &Type, at: Position) -> Result<()> {
        let (source, target) = (self.peeled(from), self.known(to, at)?);
        let is_library = |ty: &Type, name| self.items.definition_id(name, false).map(Head::Named) == Some(ty.head);
        let is_covered = match (source.head, target.head) {
            (Head::Integer(narrow), Head::Integer(wide)) => narrow.converts_into(wide),
            (BOOL, Head::Integer(_)) | (STR | STRING, STRING) => true,
            (SLICE | ARRAY | VEC | DEQUE, VEC | DEQUE) => self.types.unify(source.inner(), target.inner()),
            _ => (is_library(&source, "Duration") && is_library(&target, "Span")) || self.types.unify(from, to),
        };
        if is_covered {
            return Ok(());
        }
        let (from, to) = (self.show(from), self.show(to));
        Err(at.error(format!("`{from}` doesn't convert into `{to}`, or the interpreter doesn't cover that")))
    }

    pub(super) fn expect_trait(&self, ty: &Type, name: &str, at: Position) -> Result<()> {
        let ty = self.types.deep(ty);
        if self.implements(&ty, name) {
            return Ok(());
        }
        let is_sure = self.items.is_own(self.peeled(&ty).head) && DERIVES.contains(&name);
        let is_struct = self.items.definition(self.peeled(&ty).head).is_some_and(|definition| !definition.is_enum);
        let is_for_process = is_sure && self.items.is_whole && at == Position::HIDDEN;
        let rest = match name {
            _ if PASSIVE_DERIVES.contains(&name) || is_for_process => ": add that to the `derive` of your type",
            _ if !is_sure => ", or the interpreter doesn't cover that",
            // A derived order would depend on the order of the fields, which is seldom the one that is meant.
            "PartialOrd" | "Ord" if is_struct => ": compare its fields, one by one or as a tuple",
            "PartialEq" if is_struct => ": compare its fields, or derive it",
            "PartialEq" => ": use `matches!`, or derive it",
            _ => "",
        };
        Err(at.error(format!("`{}` doesn't implement `{name}`{rest}", self.show(&ty))))
    }

    /// Whether a type may implement a trait, as far as it is known. Traits without an effect here always hold.
    pub(super) fn implements(&self, ty: &Type, name: &str) -> bool {
        let has_parts = || ty.arguments.iter().all(|inner| self.implements(inner, name));
        let derives = || self.items.definition(ty.head).is_some_and(|it| it.derives.iter().any(|it| it == name));
        match (ty.head, name) {
            (Head::Variable(_) | Head::IntegerVariable(_) | Head::Integer(_), _)
            | (SHARED | Head::Function, "Clone" | "Copy")
            | (STR | STRING | BOOL, "Display") => true,
            (SHARED, "Display") => has_parts(),
            (_, "Display") => derives() && !self.items.is_own(ty.head),
            (_, "Integer") => false,
            _ if self.items.is_whole && PASSIVE_DERIVES.contains(&name) => {
                if self.items.is_own(ty.head) {
                    derives()
                } else {
                    has_parts()
                }
            }
            _ if !DERIVES.contains(&name) => true,
            (SHARED, "Default") => matches!(ty.inner().head, SLICE | STR),
            (SHARED | Head::Tuple, _) => has_parts(),
            (MUTABLE | Head::Function, _) => false,
            // An empty collection needs no default item.
            (Head::Named(_), _) => derives() && (name == "Default" || has_parts()),
        }
    }
}
