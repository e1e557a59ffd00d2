// Integers and durations.

fn fit<A, B>(number: A) -> Option<B>;
fn width_of<T>() -> u32;
fn count_set_bits<T>(number: T) -> u32;

impl<T: Integer> T {
    pub const MIN: T = T::min_value();
    pub const MAX: T = T::max_value();
    pub fn min_value() -> T;
    pub fn max_value() -> T;
    pub fn checked_add(self, other: T) -> Option<T>;
    pub fn checked_sub(self, other: T) -> Option<T>;
    pub fn checked_mul(self, other: T) -> Option<T>;
    pub fn wrapping_add(self, other: T) -> T;
    pub fn wrapping_sub(self, other: T) -> T;
    pub fn wrapping_mul(self, other: T) -> T;
    fn or_limit(result: Option<T>, is_low: bool) -> T {
        if let Some(result) = result { result } else if is_low { T::MIN } else { T::MAX }
    }
    pub fn saturating_add(self, other: T) -> T { T::or_limit(self.checked_add(other), other < 0) }
    pub fn saturating_sub(self, other: T) -> T { T::or_limit(self.checked_sub(other), other > 0) }
    pub fn saturating_mul(self, other: T) -> T { T::or_limit(self.checked_mul(other), (self < 0) ^ (other < 0)) }
    pub fn div_ceil(self, other: T) -> T { self / other + (self % other > 0) as T }
    pub fn checked_div(self, other: T) -> Option<T> {
        if other == 0 || (self == T::MIN && other < 0 && other + 1 == 0) { None } else { Some(self / other) }
    }
    pub fn rem_euclid(self, other: T) -> T {
        let rest = self % other;
        if rest >= 0 { rest } else if other < 0 { rest - other } else { rest + other }
    }
    pub fn is_multiple_of(self, other: T) -> bool { if other == 0 { self == 0 } else { self % other == 0 } }
    pub fn div_euclid(self, other: T) -> T {
        if self % other >= 0 { self / other } else if other > 0 { self / other - 1 } else { self / other + 1 }
    }
    pub fn checked_rem(self, other: T) -> Option<T> { self.checked_div(other).map(|_| self % other) }
    pub fn overflowing_add(self, other: T) -> (T, bool) {
        (self.wrapping_add(other), self.checked_add(other).is_none())
    }
    pub fn midpoint(self, other: T) -> T { ((self as i128 + other as i128) / 2) as T }
    pub fn pow(self, exponent: u32) -> T { (0..exponent).fold(1, |power, _| power * self) }
    pub fn checked_pow(self, exponent: u32) -> Option<T> {
        (0..exponent).try_fold(1, |power, _| self.checked_mul(power))
    }
    pub fn saturating_pow(self, exponent: u32) -> T {
        T::or_limit(self.checked_pow(exponent), self < 0 && exponent % 2 > 0)
    }
    pub fn abs_diff(self, other: T) -> T::Unsigned { identity(self.max(other) as i128 - self.min(other) as i128) }
    pub fn not(self) -> T { T::MAX.wrapping_add(T::MIN).wrapping_sub(self) }

    pub const BITS: u32 = width_of::<T>();
    fn has_bit(self, index: u32) -> bool { self >> index & 1 == 1 }
    pub fn count_ones(self) -> u32 { count_set_bits(self) }
    pub fn count_zeros(self) -> u32 { T::BITS - self.count_ones() }
    pub fn leading_zeros(self) -> u32 { (0..T::BITS).rev().take_while(|bit| !self.has_bit(*bit)).count() as u32 }
    pub fn trailing_zeros(self) -> u32 { (0..T::BITS).find(|bit| self.has_bit(*bit)).unwrap_or(T::BITS) }
    pub fn ilog2(self) -> u32 {
        assert!(self > 0, "the logarithm needs a positive number");
        T::BITS - 1 - self.leading_zeros()
    }
    pub fn is_power_of_two(self) -> bool { self.count_ones() == 1 }
    pub fn next_power_of_two(self) -> T { let mut power: T = 1; while power < self { power *= 2; } power }
    pub fn rotate_right(self, count: u32) -> T { self.rotate_left(T::BITS - count % T::BITS) }
    pub fn rotate_left(self, count: u32) -> T {
        let count = count % T::BITS;
        if count == 0 { self } else { self << count | (self as T::Unsigned >> (T::BITS - count)) as T }
    }
    pub fn to_le_bytes(self) -> T::Bytes { identity(hashed_bytes(&self)) }
    pub fn to_be_bytes(self) -> T::Bytes { let mut bytes = self.to_le_bytes(); bytes.reverse(); bytes }
    pub fn from_be_bytes(bytes: T::Bytes) -> T { bytes.iter().fold(0, |all: i128, byte| all << 8 | *byte as i128) as T }
    pub fn from_le_bytes(mut bytes: T::Bytes) -> T { bytes.reverse(); T::from_be_bytes(bytes) }

    pub fn from_str_radix(text: &str, radix: u32) -> Result<T, ParseIntError> {
        let is_negative = T::MIN < 0 && text.starts_with('-');
        let has_sign = text.len() > 1 && (is_negative || text.starts_with('+'));
        let kind = if is_negative { IntErrorKind::NegOverflow } else { IntErrorKind::PosOverflow };
        let overflow = ParseIntError { kind };
        let mut number: T = if text.is_empty() { return Err(ParseIntError { kind: IntErrorKind::Empty }) } else { 0 };
        for sign in text.chars().skip(has_sign as usize) {
            let digit = sign.to_digit(radix).ok_or(ParseIntError { kind: IntErrorKind::InvalidDigit })? as T;
            let shifted = number.checked_mul(radix as T).ok_or(overflow)?;
            number = shifted.checked_add(if is_negative { -digit } else { digit }).ok_or(overflow)?;
        }
        Ok(number)
    }
}

trait Signed {}
impl Signed for i8 | i16 | i32 | i64 | i128 | isize {}

impl<T: Signed> T {
    pub fn signum(self) -> T { (self > 0) as T - (self < 0) as T }
    pub fn is_positive(self) -> bool { self > 0 }
    pub fn is_negative(self) -> bool { self < 0 }
    pub fn unsigned_abs(self) -> T::Unsigned { self.abs_diff(0) }
    pub fn abs(self) -> T { if self < 0 { -self } else { self } }
}

trait Width { type Unsigned; type Bytes; }
impl Width for u8 | i8 { type Unsigned = u8; type Bytes = [u8; 1]; }
impl Width for u16 | i16 { type Unsigned = u16; type Bytes = [u8; 2]; }
impl Width for u32 | i32 { type Unsigned = u32; type Bytes = [u8; 4]; }
impl Width for u64 | i64 { type Unsigned = u64; type Bytes = [u8; 8]; }
impl Width for usize | isize { type Unsigned = usize; type Bytes = [u8; 8]; }
impl Width for u128 | i128 { type Unsigned = u128; type Bytes = [u8; 16]; }

// The machine computes with integers by itself. These are for bounds such as `T: Add`.
impl<T: Integer> Add for T { type Output = T; fn add(self, other: T) -> T { self + other } }
impl<T: Integer> Sub for T { type Output = T; fn sub(self, other: T) -> T { self - other } }
impl<T: Integer> Mul for T { type Output = T; fn mul(self, other: T) -> T { self * other } }
impl<T: Integer> Div for T { type Output = T; fn div(self, other: T) -> T { self / other } }
impl<T: Integer> AddAssign for T { fn add_assign(&mut self, other: T) { *self += other } }
impl<T: Integer> SubAssign for T { fn sub_assign(&mut self, other: T) { *self -= other } }

#[derive(Clone, Copy, PartialEq, Eq)] struct TryFromIntError(());

impl<A: Integer, B: Integer> TryFrom<A> for B {
    type Error = TryFromIntError;
    fn try_from(number: A) -> Result<B, TryFromIntError> { fit(number).ok_or(TryFromIntError(())) }
}

#[derive(Clone, PartialEq, Eq)] struct ParseIntError { kind: IntErrorKind }
#[derive(Clone, Copy, PartialEq, Eq)] enum IntErrorKind { Empty, InvalidDigit, PosOverflow, NegOverflow, Zero }

impl ParseIntError { pub fn kind(&self) -> &IntErrorKind { &self.kind } }
impl<T: Integer> FromStr for T {
    type Err = ParseIntError;
    fn from_str(text: &str) -> Result<T, ParseIntError> { T::from_str_radix(text, 10) }
}
impl Display for ParseIntError {
    fn fmt(&self, f: &mut Formatter) -> fmt_Result {
        f.write_str(match self.kind {
            IntErrorKind::Empty => "cannot parse integer from empty string",
            IntErrorKind::InvalidDigit => "invalid digit found in string",
            IntErrorKind::PosOverflow => "number too large to fit in target type",
            _ => "number too small to fit in target type",
        })
    }
}

// Seconds and nanoseconds.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] struct Duration(u64, u32);

impl Duration {
    pub const ZERO: Self = Self(0, 0);
    pub const MAX: Self = Self(u64::MAX, 999_999_999);
    fn of(nanos: u128) -> Self {
        Self(fit(nanos / 1_000_000_000).expect("this overflows a `Duration`"), (nanos % 1_000_000_000) as u32)
    }
    pub fn from_nanos(nanos: u64) -> Self { Self::of(nanos as u128) }
    pub fn from_micros(micros: u64) -> Self { Self::of(micros as u128 * 1_000) }
    pub fn from_millis(millis: u64) -> Self { Self::of(millis as u128 * 1_000_000) }
    pub fn from_secs(secs: u64) -> Self { Self(secs, 0) }
    pub fn as_nanos(&self) -> u128 { self.0 as u128 * 1_000_000_000 + self.1 as u128 }
    pub fn as_micros(&self) -> u128 { self.as_nanos() / 1_000 }
    pub fn as_millis(&self) -> u128 { self.as_nanos() / 1_000_000 }
    pub fn as_secs(&self) -> u64 { self.0 }
    pub fn is_zero(&self) -> bool { *self == Self::ZERO }
    pub fn saturating_sub(self, other: Self) -> Self { self - other.min(self) }
}

impl Add for Duration {
    type Output = Self;
    fn add(self, other: Self) -> Self { Self::of(self.as_nanos() + other.as_nanos()) }
}
impl Sub for Duration {
    type Output = Self;
    fn sub(self, other: Self) -> Self { Self::of(self.as_nanos() - other.as_nanos()) }
}
impl Mul<u32> for Duration {
    type Output = Self;
    fn mul(self, times: u32) -> Self { Self::of(self.as_nanos() * times as u128) }
}
impl Div<u32> for Duration {
    type Output = Self;
    fn div(self, parts: u32) -> Self { Self::of(self.as_nanos() / parts as u128) }
}
impl Mul<Duration> for u32 { type Output = Duration; fn mul(self, duration: Duration) -> Duration { duration * self } }
impl AddAssign for Duration { fn add_assign(&mut self, other: Self) { *self = *self + other } }
