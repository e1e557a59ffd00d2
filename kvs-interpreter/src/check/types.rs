//! Types, and their unification.

use alloc::rc::Rc;
use alloc::vec::Vec;
use core::cell::Cell;

use crate::integer::Integer;
use crate::syntax::Mutability;

/// The index of a struct or an enum among those of all files.
pub(super) type DefinitionId = usize;

// The first types of `library/std/types.rs`, in its order.
pub(super) const BOOL: Head = Head::Named(0);
pub(super) const OPTION: Head = Head::Named(1);
pub(super) const RESULT: Head = Head::Named(2);
pub(super) const STR: Head = Head::Named(3);
pub(super) const STRING: Head = Head::Named(4);
pub(super) const SLICE: Head = Head::Named(5);
pub(super) const ARRAY: Head = Head::Named(6);
pub(super) const VEC: Head = Head::Named(7);
pub(super) const DEQUE: Head = Head::Named(8);
pub(super) const ITERATOR: Head = Head::Named(9);
pub(super) const RANGE: Head = Head::Named(10);
pub(super) const ORDERING: Head = Head::Named(11);
pub(super) const CHAR: Head = Head::Named(12);
pub(super) const BOX: Head = Head::Named(13);

pub(super) const USIZE: Head = Head::Integer(Integer::Usize);
pub(super) const SHARED: Head = Head::Reference(Mutability::Shared);
pub(super) const MUTABLE: Head = Head::Reference(Mutability::Mutable);

/// The deepest type that is followed, and the most parts of types that are looked at for one program. A few lines can
/// describe a type of any size.
const DEPTH_MAX: u32 = 24;
const WORK_MAX: u32 = 5_000_000;

/// A type such as `Vec<Entry>`: its outermost part, and the types inside.
#[derive(Clone, Debug)]
pub(super) struct Type {
    pub(super) head: Head,
    pub(super) arguments: Rc<[Type]>,
    /// The type parameter of the current function that it stands for. rustc knows only the bounds of a parameter, and
    /// so finds other methods for it than for the same type written out.
    pub(super) parameter: Option<Parameter>,
}

impl PartialEq for Type {
    fn eq(&self, other: &Self) -> bool {
        self.head == other.head && self.arguments == other.arguments
    }
}

/// The index of a type parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Parameter(pub(super) u8);

impl Parameter {
    /// Stands for an associated type of any parameter.
    pub(super) const PROJECTED: Self = Self(u8::MAX);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Head {
    /// A type that is still to be inferred.
    Variable(usize),
    /// The same for an integer literal.
    IntegerVariable(usize),
    Integer(Integer),
    /// The length of an array, which is its second argument.
    Length(u32),
    Named(DefinitionId),
    Reference(Mutability),
    Tuple,
    /// A closure or a function. Its last argument is its result.
    Function,
}

impl Head {
    pub(super) fn of(self, arguments: &[Type]) -> Type {
        Type { head: self, arguments: arguments.into(), parameter: None }
    }

    pub(super) fn around(self, inner: &Type) -> Type {
        self.of(core::slice::from_ref(inner))
    }

    pub(super) fn plain(self) -> Type {
        self.of(&[])
    }

    pub(super) fn is_integer(self) -> bool {
        matches!(self, Self::Integer(_) | Self::IntegerVariable(_))
    }

    pub(super) fn is_unknown(self) -> bool {
        matches!(self, Self::Variable(_))
    }
}

impl Type {
    pub(super) fn unit() -> Self {
        Head::Tuple.plain()
    }

    /// Returns the target of a reference, or the item of a collection.
    pub(super) fn inner(&self) -> &Self {
        &self.arguments[0]
    }
}

/// The values of type variables.
#[derive(Default)]
pub(super) struct Unifier {
    values: Vec<Option<Type>>,
    /// The variables that have a value, in the order in which they got it.
    trail: Vec<usize>,
    work: Cell<u32>,
}

impl Unifier {
    pub(super) fn fresh(&mut self) -> Type {
        self.values.push(None);
        Head::Variable(self.values.len() - 1).plain()
    }

    pub(super) fn several(&mut self, count: usize) -> Vec<Type> {
        (0..count).map(|_| self.fresh()).collect()
    }

    pub(super) fn fresh_integer(&mut self) -> Type {
        self.values.push(None);
        Head::IntegerVariable(self.values.len() - 1).plain()
    }

    pub(super) fn charge(&self, work: u32) {
        self.work.set(self.work.get().saturating_add(work));
    }

    /// Counts the search for a name in a list of this length.
    pub(super) fn charge_for_search(&self, length: usize) {
        self.charge(u32::try_from(length / 16).unwrap_or(WORK_MAX));
    }

    /// Leaves a tenth of the work of a program, because the editor checks a function several times.
    pub(super) fn limit_to_one_function(&self) {
        self.work.set(WORK_MAX - WORK_MAX / 10);
    }

    /// Counts a look at a type at this depth. Once a limit is passed, all results are meaningless.
    pub(super) fn may_visit(&self, depth: u32) -> bool {
        self.charge(if depth > DEPTH_MAX { WORK_MAX } else { 1 });
        !self.is_exhausted()
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.work.get() >= WORK_MAX
    }

    /// Returns a type whose head is no variable with a value.
    pub(super) fn shallow<'a>(&'a self, mut ty: &'a Type) -> Type {
        while let Head::Variable(index) | Head::IntegerVariable(index) = ty.head
            && let Some(value) = &self.values[index]
        {
            self.charge(1);
            ty = value;
        }
        ty.clone()
    }

    pub(super) fn head(&self, ty: &Type) -> Head {
        self.shallow(ty).head
    }

    /// Returns a type with all that is known about it.
    pub(super) fn deep(&self, ty: &Type) -> Type {
        self.substitute(ty, false, 0)
    }

    /// Returns a type without variables and parameters. An open integer is an `i32`, as in Rust, and any other
    /// open type is `()`.
    pub(super) fn finished(&self, ty: &Type) -> Type {
        self.substitute(ty, true, 0)
    }

    fn substitute(&self, ty: &Type, closes: bool, depth: u32) -> Type {
        let ty = self.shallow(ty);
        match ty.head {
            _ if !self.may_visit(depth) => Type::unit(),
            Head::Variable(_) if closes => Type::unit(),
            Head::IntegerVariable(_) if closes => Head::Integer(Integer::I32).plain(),
            head => {
                let mut arguments = ty.arguments;
                if !arguments.is_empty() {
                    arguments = arguments.iter().map(|inner| self.substitute(inner, closes, depth + 1)).collect();
                }
                Type { head, arguments, parameter: if closes { None } else { ty.parameter } }
            }
        }
    }

    /// Makes two types equal, and returns true; or changes nothing.
    pub(super) fn unify(&mut self, one: &Type, other: &Type) -> bool {
        let start = self.mark();
        let is_equal = self.equate(one, other, 0);
        if !is_equal {
            self.undo(start);
        }
        is_equal
    }

    pub(super) fn mark(&self) -> usize {
        self.trail.len()
    }

    /// Forgets all that was inferred since a [`mark`](Self::mark).
    pub(super) fn undo(&mut self, mark: usize) {
        for index in self.trail.drain(mark..) {
            self.values[index] = None;
        }
    }

    fn equate(&mut self, one: &Type, other: &Type, depth: u32) -> bool {
        let (one, other) = (self.shallow(one), self.shallow(other));
        let (index, value) = match (one.head, other.head) {
            _ if !self.may_visit(depth) => return false,
            (left, right) if left == right => {
                let mut pairs = one.arguments.iter().zip(other.arguments.iter());
                return one.arguments.len() == other.arguments.len()
                    && pairs.all(|(one, other)| self.equate(one, other, depth + 1));
            }
            (Head::Variable(index), _) => (index, other),
            (_, Head::Variable(index)) => (index, one),
            (Head::IntegerVariable(index), head) if head.is_integer() => (index, other),
            (head, Head::IntegerVariable(index)) if head.is_integer() => (index, one),
            _ => return false,
        };
        if self.occurs(index, &value, 0) {
            return false;
        }
        self.values[index] = Some(value);
        self.trail.push(index);
        true
    }

    fn occurs(&self, index: usize, ty: &Type, depth: u32) -> bool {
        let ty = self.shallow(ty);
        !self.may_visit(depth)
            || ty.head == Head::Variable(index)
            || ty.arguments.iter().any(|inner| self.occurs(index, inner, depth + 1))
    }
}
