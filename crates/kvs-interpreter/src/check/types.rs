//! Types, and their unification.
//!
//! A [`Type`] is a [`TypeHead`] applied to arguments: `Vec<u8>` has the head [`VEC`] and one argument. A type that is
//! not known yet is an inference variable, which the [`Unifier`] binds once it has to equal another type.
//!
//! The unifier also keeps the checker's *work budget*. A few lines of code can describe a type of any size, so the
//! checker charges for its searches and traversals, and refuses the program when the budget runs out.

use alloc::rc::Rc;
use alloc::vec::Vec;
use core::cell::Cell;

use crate::integer::Integer;
use crate::syntax::Mutability;

/// The index of a struct or an enum among those of all files.
pub(super) type DefinitionId = usize;

// These indexes must match the order of the definitions in `library/std/types.rs`.
pub(super) const BOOL: TypeHead = TypeHead::Named(0);
pub(super) const OPTION: TypeHead = TypeHead::Named(1);
pub(super) const RESULT: TypeHead = TypeHead::Named(2);
pub(super) const STR: TypeHead = TypeHead::Named(3);
pub(super) const STRING: TypeHead = TypeHead::Named(4);
pub(super) const SLICE: TypeHead = TypeHead::Named(5);
pub(super) const ARRAY: TypeHead = TypeHead::Named(6);
pub(super) const VEC: TypeHead = TypeHead::Named(7);
pub(super) const DEQUE: TypeHead = TypeHead::Named(8);
pub(super) const ITERATOR: TypeHead = TypeHead::Named(9);
pub(super) const RANGE: TypeHead = TypeHead::Named(10);
pub(super) const ORDERING: TypeHead = TypeHead::Named(11);
pub(super) const CHAR: TypeHead = TypeHead::Named(12);
pub(super) const BOX: TypeHead = TypeHead::Named(13);

pub(super) const USIZE: TypeHead = TypeHead::Integer(Integer::Usize);
pub(super) const SHARED_REF: TypeHead = TypeHead::Reference(Mutability::Shared);
pub(super) const MUT_REF: TypeHead = TypeHead::Reference(Mutability::Mutable);

/// The maximum depth to which the checker follows nested types.
const DEPTH_MAX: u32 = 24;
/// The work budget for one program. Visiting one node of a type costs one unit.
const WORK_MAX: u32 = 5_000_000;
/// The work budget for one function in the editor, which checks the same function several times.
const EDITOR_WORK_MAX: u32 = WORK_MAX / 10;
/// The number of list entries that a linear search may scan for one unit of work.
const ENTRIES_PER_WORK_UNIT: usize = 16;

/// A type such as `Vec<Entry>`: its outermost part, and the types inside.
#[derive(Clone, Debug)]
pub(super) struct Type {
    pub(super) head: TypeHead,
    pub(super) arguments: Rc<[Type]>,
    /// The type parameter, such as `T`, that this concrete type stands for in the current function, if any. Method
    /// lookup needs this, because on a `T`, rustc finds only the methods of its bounds. Equality ignores this field.
    pub(super) parameter: Option<Parameter>,
}

impl Type {
    pub(super) fn unit() -> Self {
        TypeHead::Tuple.to_type()
    }

    /// Returns the target of a reference, or the item of a collection.
    pub(super) fn inner(&self) -> &Self {
        &self.arguments[0]
    }
}

impl PartialEq for Type {
    fn eq(&self, other: &Self) -> bool {
        self.head == other.head && self.arguments == other.arguments
    }
}

/// The type parameter or associated type that a concrete type stands for while a generic function is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Parameter {
    /// The type parameter with this index.
    Declared(u8),
    /// An associated type of one of the type parameters, such as `T::Item`.
    Projected,
}

/// The outermost part of a type, without its arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TypeHead {
    /// An inference variable: a type that is still to be inferred.
    Variable(usize),
    /// An inference variable that can only become an integer type, which rustc prints as `{integer}`.
    IntegerVariable(usize),
    Integer(Integer),
    /// The `N` of `[T; N]`, which is the second argument of an array type.
    Length(u32),
    /// A struct or an enum.
    Named(DefinitionId),
    Reference(Mutability),
    Tuple,
    /// A closure or a function. The type's `arguments` are the parameter types, followed by the return type.
    Function,
}

impl TypeHead {
    pub(super) fn with_arguments(self, arguments: &[Type]) -> Type {
        Type {
            head: self,
            arguments: arguments.into(),
            parameter: None,
        }
    }

    /// Returns the type that has `inner` as its only argument.
    pub(super) fn wrap(self, inner: &Type) -> Type {
        self.with_arguments(core::slice::from_ref(inner))
    }

    /// Returns the type that has this head and no arguments.
    pub(super) fn to_type(self) -> Type {
        self.with_arguments(&[])
    }

    pub(super) fn is_integer(self) -> bool {
        matches!(self, Self::Integer(_) | Self::IntegerVariable(_))
    }

    pub(super) fn is_unknown(self) -> bool {
        matches!(self, Self::Variable(_))
    }
}

/// How to treat inference variables that are still unbound.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fallback {
    /// Leave them in the type.
    Skip,
    /// Replace them with default types, because inference is over.
    Apply,
}

/// The bindings of inference variables, and the work budget.
#[derive(Default)]
pub(super) struct Unifier {
    /// The type that each variable is bound to.
    values: Vec<Option<Type>>,
    /// The bound variables in the order in which they were bound, so that bindings can be rolled back.
    trail: Vec<usize>,
    /// The units of work spent so far.
    work: Cell<u32>,
}

impl Unifier {
    /// Returns a new inference variable.
    pub(super) fn fresh(&mut self) -> Type {
        self.values.push(None);
        TypeHead::Variable(self.values.len() - 1).to_type()
    }

    pub(super) fn fresh_many(&mut self, count: usize) -> Vec<Type> {
        (0..count).map(|_| self.fresh()).collect()
    }

    pub(super) fn fresh_integer(&mut self) -> Type {
        self.values.push(None);
        TypeHead::IntegerVariable(self.values.len() - 1).to_type()
    }

    /// Spends some of the work budget.
    pub(super) fn charge(&self, work: u32) {
        self.work.set(self.work.get().saturating_add(work));
    }

    /// Deducts the cost of a linear search through `length` entries from the work budget.
    pub(super) fn charge_for_search(&self, length: usize) {
        self.charge(u32::try_from(length / ENTRIES_PER_WORK_UNIT).unwrap_or(WORK_MAX));
    }

    /// Sets the remaining budget to [`EDITOR_WORK_MAX`].
    pub(super) fn reset_budget_for_editor(&self) {
        self.work.set(WORK_MAX - EDITOR_WORK_MAX);
    }

    /// Deducts one recursion step from the work budget, and returns whether any budget is left. A `depth` above
    /// `DEPTH_MAX` uses up the whole budget.
    pub(super) fn try_visit(&self, depth: u32) -> bool {
        self.charge(if depth > DEPTH_MAX { WORK_MAX } else { 1 });
        !self.is_exhausted()
    }

    /// Whether the budget has run out. From then on, the results of the unifier are meaningless.
    pub(super) fn is_exhausted(&self) -> bool {
        self.work.get() >= WORK_MAX
    }

    /// Replaces a bound variable with its value, but leaves the variables in the type's arguments as they are.
    pub(super) fn shallow_resolve<'a>(&'a self, mut ty: &'a Type) -> Type {
        while let TypeHead::Variable(index) | TypeHead::IntegerVariable(index) = ty.head
            && let Some(value) = &self.values[index]
        {
            self.charge(1);
            ty = value;
        }
        ty.clone()
    }

    pub(super) fn head(&self, ty: &Type) -> TypeHead {
        self.shallow_resolve(ty).head
    }

    /// Replaces all bound variables in a type with their values.
    pub(super) fn deep_resolve(&self, ty: &Type) -> Type {
        self.substitute(ty, Fallback::Skip, 0)
    }

    /// Returns the final form of a type, without variables and without [`Type::parameter`]. An unbound integer variable
    /// becomes `i32`, as in Rust, and any other unbound variable becomes `()`.
    pub(super) fn finalize(&self, ty: &Type) -> Type {
        self.substitute(ty, Fallback::Apply, 0)
    }

    fn substitute(&self, ty: &Type, fallback: Fallback, depth: u32) -> Type {
        let ty = self.shallow_resolve(ty);
        if !self.try_visit(depth) {
            return Type::unit();
        }

        let is_final = fallback == Fallback::Apply;
        match ty.head {
            TypeHead::Variable(_) if is_final => Type::unit(),
            TypeHead::IntegerVariable(_) if is_final => TypeHead::Integer(Integer::I32).to_type(),
            head => {
                let mut arguments = ty.arguments;
                if !arguments.is_empty() {
                    arguments = arguments
                        .iter()
                        .map(|inner| self.substitute(inner, fallback, depth + 1))
                        .collect();
                }
                Type {
                    head,
                    arguments,
                    parameter: if is_final { None } else { ty.parameter },
                }
            }
        }
    }

    /// Returns a type without the `&` and `&mut` around it.
    pub(super) fn peel_refs(&self, ty: &Type) -> Type {
        let mut ty = self.shallow_resolve(ty);
        while let TypeHead::Reference(_) = ty.head {
            ty = self.shallow_resolve(ty.inner());
        }
        ty
    }

    /// Returns a type without the `&` around it. Stops at a `&mut`.
    pub(super) fn peel_shared_refs(&self, ty: &Type) -> Type {
        let mut ty = self.shallow_resolve(ty);
        while ty.head == SHARED_REF {
            ty = self.shallow_resolve(ty.inner());
        }
        ty
    }

    /// Binds variables so that two types become equal. If that is impossible, changes nothing and returns false.
    pub(super) fn unify(&mut self, one: &Type, other: &Type) -> bool {
        let start = self.snapshot();
        let is_equal = self.equate(one, other, 0);
        if !is_equal {
            self.rollback_to(start);
        }
        is_equal
    }

    /// Returns the current point of inference, for a later [`rollback_to`](Self::rollback_to).
    pub(super) fn snapshot(&self) -> usize {
        self.trail.len()
    }

    /// Unbinds all variables that were bound since a [`snapshot`](Self::snapshot).
    pub(super) fn rollback_to(&mut self, snapshot: usize) {
        for index in self.trail.drain(snapshot..) {
            self.values[index] = None;
        }
    }

    /// The recursive part of [`unify`](Self::unify). It may leave variables bound when it fails.
    fn equate(&mut self, one: &Type, other: &Type, depth: u32) -> bool {
        let one = self.shallow_resolve(one);
        let other = self.shallow_resolve(other);
        if !self.try_visit(depth) {
            return false;
        }

        let (index, value) = match (one.head, other.head) {
            (left, right) if left == right => {
                let mut pairs = one.arguments.iter().zip(other.arguments.iter());
                return one.arguments.len() == other.arguments.len()
                    && pairs.all(|(one, other)| self.equate(one, other, depth + 1));
            }
            (TypeHead::Variable(index), _) => (index, other),
            (_, TypeHead::Variable(index)) => (index, one),
            (TypeHead::IntegerVariable(index), head) if head.is_integer() => (index, other),
            (head, TypeHead::IntegerVariable(index)) if head.is_integer() => (index, one),
            _ => return false,
        };

        // Binding `T` to a type such as `Vec<T>` would create an infinite type.
        if self.occurs(index, &value, 0) {
            return false;
        }
        self.values[index] = Some(value);
        self.trail.push(index);
        true
    }

    /// Whether the variable `index` occurs in a type. Also true if the budget runs out.
    fn occurs(&self, index: usize, ty: &Type, depth: u32) -> bool {
        let ty = self.shallow_resolve(ty);
        !self.try_visit(depth)
            || ty.head == TypeHead::Variable(index)
            || ty.arguments.iter().any(|inner| self.occurs(index, inner, depth + 1))
    }
}
