// The traits of `std`. Each function `own_…` lets derived code call an `impl` for one of its parts.

// These have no effect on a run, or `src/check` has their rules.
pub trait Eq: PartialEq {}
pub trait error_Error {}
pub trait Copy: Clone {}
trait Send {}
trait Sync {}
trait Sized {}
trait Serialize {}
trait Deserialize {}
trait DeserializeOwned {}
trait Integer {}
trait Borrow<T> {}
// An index of this type selects an `O` from a list of `T`.
trait SliceIndex<T, O> {}
// The type is `T` or `&T`, which have the same values.
trait CopyOf<T> {}

// The library copies values without calling `clone`, so the checker allows only an `impl` that does the same.
pub trait Clone {
    pub fn clone(&self) -> Self;
    pub fn clone_from(&mut self, source: &Self) { *self = *source; }
}

trait ToOwned { type Owned; pub fn to_owned(&self) -> Self::Owned { identity(self) } }
impl<T: Clone> ToOwned for T { type Owned = T; }
impl<T> ToOwned for [T] { type Owned = Vec<T>; }
impl ToOwned for str { type Owned = String; }

pub trait Default { pub fn default() -> Self; }
fn own_default<T>() -> T { T::default() }

pub trait PartialEq {
    pub fn eq(&self, other: &Self) -> bool;
    pub fn ne(&self, other: &Self) -> bool { !Self::eq(self, other) }
}
fn own_eq<T>(one: &T, other: &T) -> Option<Ordering> { PartialEq::eq(one, other).then_some(Ordering::Equal) }

pub trait PartialOrd: PartialEq {
    pub fn partial_cmp(&self, other: &Self) -> Option<Ordering>;
    pub fn lt(&self, other: &Self) -> bool { Self::partial_cmp(self, other) == Some(Ordering::Less) }
    pub fn le(&self, other: &Self) -> bool { Self::partial_cmp(self, other).is_some_and(Ordering::is_le) }
    pub fn gt(&self, other: &Self) -> bool { Self::partial_cmp(self, other) == Some(Ordering::Greater) }
    pub fn ge(&self, other: &Self) -> bool { Self::partial_cmp(self, other).is_some_and(Ordering::is_ge) }
}
fn own_partial_cmp<T>(one: &T, other: &T) -> Option<Ordering> { T::partial_cmp(one, other) }

pub trait Ord: PartialOrd {
    pub fn cmp(&self, other: &Self) -> Ordering;
    pub fn max(self, other: Self) -> Self { if other < self { self } else { other } }
    pub fn min(self, other: Self) -> Self { if other < self { other } else { self } }
    pub fn clamp(self, low: Self, high: Self) -> Self {
        assert!(low <= high);
        if self < low { low } else if self > high { high } else { self }
    }
}
fn own_cmp<T>(one: &T, other: &T) -> Option<Ordering> { Some(T::cmp(one, other)) }

// Without an `impl`, the checker allows only conversions that leave the value as it is.
pub trait From<T> { pub fn from(value: T) -> Self; }
pub trait Into<T> { pub fn into(self) -> T { T::from(self) } }
pub trait TryFrom<T> { type Error; pub fn try_from(value: T) -> Result<Self, Self::Error>; }
impl<T> T { pub fn try_into<U: TryFrom<T, Error = E>, E>(self) -> Result<U, E> { U::try_from(self) } }

pub trait AsRef<T> { pub fn as_ref(&self) -> &T; }
pub trait AsMut<T> { pub fn as_mut(&mut self) -> &mut T; }
impl<U, T: AsRef<U>> AsRef<U> for &T { fn as_ref(&self) -> &U { T::as_ref(*self) } }

pub trait Add<R> { type Output; pub fn add(self, other: R) -> Self::Output; }
pub trait Sub<R> { type Output; pub fn sub(self, other: R) -> Self::Output; }
pub trait Mul<R> { type Output; pub fn mul(self, other: R) -> Self::Output; }
pub trait Div<R> { type Output; pub fn div(self, other: R) -> Self::Output; }
pub trait Rem<R> { type Output; pub fn rem(self, other: R) -> Self::Output; }
pub trait BitAnd<R> { type Output; pub fn bitand(self, other: R) -> Self::Output; }
pub trait BitOr<R> { type Output; pub fn bitor(self, other: R) -> Self::Output; }
pub trait BitXor<R> { type Output; pub fn bitxor(self, other: R) -> Self::Output; }
pub trait AddAssign<R> { pub fn add_assign(&mut self, other: R); }
pub trait SubAssign<R> { pub fn sub_assign(&mut self, other: R); }
pub trait MulAssign<R> { pub fn mul_assign(&mut self, other: R); }
pub trait DivAssign<R> { pub fn div_assign(&mut self, other: R); }

pub trait Hash { pub fn hash<H: Hasher>(&self, state: &mut H) { state.write(&hashed_bytes(self)) } }
fn hashed_bytes<T>(value: &T) -> Vec<u8>;
fn own_hash<T>(value: &T) -> Vec<u8> { let mut state = DefaultHasher::new(); Hash::hash(value, &mut state); state.0 }

trait Hasher {
    pub fn write(&mut self, bytes: &[u8]);
    pub fn finish(&self) -> u64;
    pub fn write_u8(&mut self, number: u8) { number.hash(self) }
    pub fn write_u32(&mut self, number: u32) { number.hash(self) }
    pub fn write_u64(&mut self, number: u64) { number.hash(self) }
    pub fn write_usize(&mut self, number: usize) { number.hash(self) }
}

// The bytes so far.
#[derive(Clone, Default)] struct DefaultHasher(Vec<u8>);

fn sip_hash(bytes: &[u8]) -> u64;
impl DefaultHasher { pub fn new() -> Self { Self(vec![]) } }
impl Hasher for DefaultHasher {
    fn write(&mut self, bytes: &[u8]) { self.0.extend_from_slice(bytes) }
    fn finish(&self) -> u64 { sip_hash(&self.0) }
}
