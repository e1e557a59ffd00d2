// The types that the checker knows, and the functions that signs and macros stand for.

// `src/check/types.rs` knows the order of these types.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] enum bool { #[default] false, true }
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] enum Option<T> { #[default] None, Some(T) }
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] enum Result<T, E> { Ok(T), Err(E) }
#[derive(PartialEq, Eq, PartialOrd, Ord)] struct str(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct String(());
#[derive(PartialEq, Eq, PartialOrd, Ord)] struct Slice<T>(());
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] struct Array<T, N>(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct Vec<T>(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct VecDeque<T>(());
struct Iterator<T>(());
#[derive(Clone, PartialEq, Eq)] struct Range<T> { start: Option<T>, end: Option<T>, is_inclusive: bool }
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] enum Ordering { Less, Equal, Greater }
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] struct char(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct Box<T>(());

fn identity<A, B>(value: A) -> B;
fn panic<T>(message: &str) -> T;
fn not_covered<T>(what: &str) -> T;
fn length_of<N>() -> usize;
fn dbg<T>(value: T) -> T { value }
fn print<T>(pieces: T) {}
fn new_vec<T, N>(items: Array<T, N>) -> Vec<T> { identity(items) }
fn new_range<T>(start: Option<T>, end: Option<T>, is_inclusive: bool) -> Range<T> { Range { start, end, is_inclusive } }
fn repeated<T>(item: T, count: usize) -> Vec<T> { Vec::from_iter(repeat_n(item, count)) }
fn filled<T, N>(item: T) -> Array<T, N> { identity(repeated(item, length_of::<N>())) }

pub fn from_ref<T>(item: &T) -> &[T] { &[*item] }
pub fn drop<T>(value: T) {}
pub fn replace<T>(place: &mut T, new: T) -> T { let old = *place; *place = new; old }
pub fn take<T: Default>(place: &mut T) -> T { replace(place, T::default()) }
pub fn swap<T>(one: &mut T, other: &mut T) { *one = replace(other, *one); }
pub fn max<T: Ord>(one: T, other: T) -> T { one.max(other) }
pub fn min<T: Ord>(one: T, other: T) -> T { one.min(other) }
pub fn max_by<T>(one: T, other: T, f: fn(&T, &T) -> Ordering) -> T { if f(&one, &other).is_gt() { one } else { other } }
pub fn min_by<T>(one: T, other: T, f: fn(&T, &T) -> Ordering) -> T { if f(&one, &other).is_gt() { other } else { one } }
pub fn max_by_key<T, K: Ord>(one: T, other: T, f: fn(&T) -> K) -> T { if f(&other) < f(&one) { one } else { other } }
pub fn min_by_key<T, K: Ord>(one: T, other: T, f: fn(&T) -> K) -> T { if f(&other) < f(&one) { other } else { one } }

impl<T> Box<T> { pub fn new(value: T) -> Self { identity(value) } }
impl<T> From<T> for Box<T> { fn from(value: T) -> Self { identity(value) } }
impl<T> AsRef<T> for Box<T> { fn as_ref(&self) -> &T { self } }
impl<T> AsMut<T> for Box<T> { fn as_mut(&mut self) -> &mut T { self } }

impl bool {
    pub fn not(self) -> bool { !self }
    pub fn then<T>(self, f: fn() -> T) -> Option<T> { if self { Some(f()) } else { None } }
    pub fn then_some<T>(self, value: T) -> Option<T> { if self { Some(value) } else { None } }
}

impl Ordering {
    pub fn is_eq(self) -> bool { self == Self::Equal }
    pub fn is_ne(self) -> bool { self != Self::Equal }
    pub fn is_lt(self) -> bool { self == Self::Less }
    pub fn is_le(self) -> bool { self != Self::Greater }
    pub fn is_gt(self) -> bool { self == Self::Greater }
    pub fn is_ge(self) -> bool { self != Self::Less }
    pub fn reverse(self) -> Self { Self::Equal.cmp(&self) }
    pub fn then(self, other: Self) -> Self { if self.is_eq() { other } else { self } }
    pub fn then_with(self, f: fn() -> Self) -> Self { if self.is_eq() { f() } else { self } }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)] struct Reverse<T>(pub T);

impl<T: PartialOrd> PartialOrd for Reverse<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> { T::partial_cmp(&other.0, &self.0) }
}
impl<T: Ord> Ord for Reverse<T> { fn cmp(&self, other: &Self) -> Ordering { T::cmp(&other.0, &self.0) } }

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] struct PhantomData<T>;
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] enum Infallible {}

impl<T> Range<T> {
    pub fn into_iter(self) -> Iterator<T> {
        let Some(start) = self.start else { panic!("a range without a start is no iterator") };
        if let Some(end) = self.end { return numbers(start, end, self.is_inclusive); }
        numbers(start, T::MAX, false).chained(from_fn(|| panic!("this range overflows its type")))
    }
    pub fn start(&self) -> &T { &self.start.unwrap() }
    pub fn end(&self) -> &T { &self.end.unwrap() }
    pub fn contains(&self, item: &T) -> bool {
        let is_before_end = self.end.is_none_or(|end| *item < end || (self.is_inclusive && *item == end));
        is_before_end && self.start.is_none_or(|start| start <= *item)
    }
    pub fn is_empty(&self) -> bool { self.start.is_some_and(|start| !self.contains(&start)) }
}

type RangeInclusive<T> = Range<T>;

impl Range<char> {
    pub fn into_iter(self) -> Iterator<char> { identity::<Self, Range<u32>>(self).filter_map(char::from_u32) }
}

impl Range<usize> {
    fn limits(self, length: usize) -> (usize, usize) {
        let start = if let Some(start) = self.start { start } else { 0 };
        (start, if let Some(end) = self.end { end + self.is_inclusive as usize } else { length })
    }
    fn get_from<T>(self, list: &[T]) -> Option<&[T]> {
        let (start, end) = self.limits(list.len());
        if start <= end && end <= list.len() { Some(list.between(start, end)) } else { None }
    }
}

impl usize {
    fn get_from<T>(self, list: &[T]) -> Option<&T> { if self < list.len() { Some(&list[self]) } else { None } }
}

#[derive(Clone, Copy, PartialEq, Eq)] enum Bound<T> { Included(T), Excluded(T), Unbounded }

trait RangeBounds<T> { fn bounds(self) -> (Bound<T>, Bound<T>); }
impl<T> RangeBounds<T> for (Bound<T>, Bound<T>) { fn bounds(self) -> Self { self } }
impl<T> RangeBounds<T> for Range<T> {
    fn bounds(self) -> (Bound<T>, Bound<T>) {
        let end = self.end.map(if self.is_inclusive { Bound::Included } else { Bound::Excluded });
        (self.start.map_or(Bound::Unbounded, Bound::Included), end.unwrap_or(Bound::Unbounded))
    }
}

// The crate `postcard`.
#[derive(Clone, PartialEq, Eq)] struct postcard_Error;

fn encode<T>(value: &T) -> Vec<u8>;
fn decode<T>(bytes: &[u8]) -> Option<(T, &[u8])>;
pub fn to_allocvec<T>(value: &T) -> Result<Vec<u8>, postcard_Error> { Ok(encode(value)) }
pub fn take_from_bytes<T>(bytes: &[u8]) -> Result<(T, &[u8]), postcard_Error> { decode(bytes).ok_or(postcard_Error) }
pub fn from_bytes<T>(bytes: &[u8]) -> Result<T, postcard_Error> { Ok(take_from_bytes(bytes)?.0) }
