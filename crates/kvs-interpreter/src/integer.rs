//! Integer types and their arithmetic.
//!
//! The interpreter keeps every integer in an `i128`, and checks each result against the range of its actual type. As a
//! consequence, the upper half of `u128` is unsupported.

use strum::{Display, EnumString};

use crate::operator::Arithmetic;

/// An integer type. `usize` always has 64 bits, so that a simulation gives the same result on every platform.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display, EnumString)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Integer {
    U8,
    U16,
    U32,
    U64,
    U128,
    Usize,
    I8,
    I16,
    I32,
    I64,
    I128,
    Isize,
}

impl Integer {
    pub(crate) fn bits(self) -> u32 {
        match self {
            Self::U8 | Self::I8 => 8,
            Self::U16 | Self::I16 => 16,
            Self::U32 | Self::I32 => 32,
            Self::U64 | Self::I64 | Self::Usize | Self::Isize => 64,
            Self::U128 | Self::I128 => 128,
        }
    }

    pub(crate) fn is_signed(self) -> bool {
        matches!(
            self,
            Self::I8 | Self::I16 | Self::I32 | Self::I64 | Self::I128 | Self::Isize
        )
    }

    pub(crate) fn min(self) -> i128 {
        if self.is_signed() { -1 << (self.bits() - 1) } else { 0 }
    }

    pub(crate) fn max(self) -> i128 {
        let value_bits = if self.is_signed() { self.bits() - 1 } else { self.bits() };
        let unused_bits = i128::BITS - value_bits;
        i128::try_from(u128::MAX >> unused_bits).unwrap_or(i128::MAX)
    }

    pub(crate) fn contains(self, number: i128) -> bool {
        self.min() <= number && number <= self.max()
    }

    /// Whether `wider` implements `From` for this type.
    pub(crate) fn converts_into(self, wider: Self) -> bool {
        match (self, wider) {
            (Self::Usize | Self::Isize | Self::U128, _) => self == wider,
            // `std` only assumes that `usize` and `isize` have at least 16 bits.
            (_, Self::Usize) => self.converts_into(Self::U16),
            (_, Self::Isize) => self.converts_into(Self::I16),
            _ => wider.contains(self.min()) && wider.contains(self.max()),
        }
    }

    /// Keeps the low bits of a number, as `as` does. Returns `None` if the result is in the upper half of `u128`.
    pub(crate) fn wrap(self, number: i128) -> Option<i128> {
        let unused_bits = i128::BITS - self.bits();
        let shifted = number << unused_bits;
        if self.is_signed() {
            return Some(shifted >> unused_bits);
        }
        (shifted.cast_unsigned() >> unused_bits).try_into().ok()
    }

    /// Whether a `None` from [`apply`](Self::apply) may be a valid `u128` that is too large for the interpreter, rather
    /// than an overflow.
    pub(crate) fn may_be_too_large(self, operator: Arithmetic) -> bool {
        self == Self::U128 && matches!(operator, Arithmetic::Add | Arithmetic::Mul | Arithmetic::Shl)
    }

    /// Applies an operator. Returns `None` if a debug build would panic.
    pub(crate) fn apply(self, operator: Arithmetic, left: i128, right: i128) -> Option<i128> {
        let result = match operator {
            Arithmetic::Add => left.checked_add(right)?,
            Arithmetic::Sub => left.checked_sub(right)?,
            Arithmetic::Mul => left.checked_mul(right)?,
            Arithmetic::Div => left.checked_div(right)?,
            Arithmetic::Rem => left - self.apply(Arithmetic::Div, left, right)? * right,
            Arithmetic::BitAnd => left & right,
            Arithmetic::BitOr => left | right,
            Arithmetic::BitXor => left ^ right,
            Arithmetic::Shl | Arithmetic::Shr if !(0..self.bits().into()).contains(&right) => return None,
            Arithmetic::Shl => self.wrap(left << right)?,
            Arithmetic::Shr => left >> right,
        };
        self.contains(result).then_some(result)
    }
}
