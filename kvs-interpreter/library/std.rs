// The covered part of Rust's standard library, in the language of the interpreter. rustc never sees this file.
//
// - A function without a body is in `src/machine/native.rs`.
// - `impl<T: Bound> T` stands in for a trait. A later function hides an earlier one of the same name and receiver.
// - There are no moves: `*reference` copies any value.

// `src/check/types.rs` knows the order of these types.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] enum bool { #[default] false, true }
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] enum Option<T> { #[default] None, Some(T) }
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] enum Result<T, E> { Ok(T), Err(E) }
#[derive(PartialEq, Eq, PartialOrd, Ord)] struct str(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct String(());
#[derive(PartialEq, Eq, PartialOrd, Ord)] struct Slice<T>(());
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] struct Array<T>(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct Vec<T>(());
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct VecDeque<T>(());
struct Iterator<T>(());
#[derive(Clone, PartialEq, Eq)] struct Range<T> { start: Option<T>, end: Option<T>, is_inclusive: bool }
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] enum Ordering { Less, Equal, Greater }

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] struct Reverse<T>(pub T);

// Changes the type of a value to one whose values look the same.
fn identity<A, B>(value: A) -> B;
fn panic<T>(message: &str) -> T;
fn display<T: Display>(value: &T) -> String;
fn debug<T>(value: &T) -> String;
fn debug_pretty<T>(value: &T) -> String;
fn concat(pieces: Array<String>) -> String;
fn fit<A: Integer, B>(number: A) -> Option<B>;
fn numbers<T: Integer>(start: T, end: T, is_inclusive: bool) -> Iterator<T>;
fn dbg<T>(value: T) -> T { value }
fn print<T>(pieces: T) {}
fn new_vec<T>(items: Array<T>) -> Vec<T> { identity(items) }
fn new_range<T>(start: Option<T>, end: Option<T>, is_inclusive: bool) -> Range<T> { Range { start, end, is_inclusive } }
fn repeated<T>(item: T, count: usize) -> Array<T> { identity(Vec::from_iter(repeat_n(item, count))) }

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
pub fn successors<T>(mut next: Option<T>, f: fn(&T) -> Option<T>) -> Iterator<T> {
    from_fn(move || { let item = next?; next = f(&item); Some(item) })
}
pub fn from_fn<T>(next: fn() -> Option<T>) -> Iterator<T>;
pub fn empty<T>() -> Iterator<T> { [].into_iter() }
pub fn once<T>(item: T) -> Iterator<T> { [item].into_iter() }
pub fn repeat<T>(item: T) -> Iterator<T> { repeat_n(item, usize::MAX) }
pub fn repeat_n<T>(item: T, count: usize) -> Iterator<T> { numbers(0, count, false).map(|_| item) }
pub fn zip<A, B>(left: impl IntoIterator<Item = A>, right: impl IntoIterator<Item = B>) -> Iterator<(A, B)> {
    left.into_iter().zip(right)
}

impl<T> T {
    pub fn from(value: impl Into<T>) -> T;
    pub fn into<U>(self) -> U where T: Into<U>;
}

impl<T: Clone> T {
    pub fn clone(&self) -> T;
    pub fn clone_from(&mut self, source: &T) { *self = *source; }
    pub fn to_owned(&self) -> T { *self }
}

impl<T: Default> T { pub fn default() -> T; }
impl<T: Display> T { pub fn to_string(&self) -> String { display(self) } }

impl<T: PartialEq> T {
    pub fn eq(&self, other: &T) -> bool { self == other }
    pub fn ne(&self, other: &T) -> bool { self != other }
}

impl<T: PartialOrd> T {
    pub fn lt(&self, other: &T) -> bool { self < other }
    pub fn le(&self, other: &T) -> bool { self <= other }
    pub fn gt(&self, other: &T) -> bool { self > other }
    pub fn ge(&self, other: &T) -> bool { self >= other }
    pub fn partial_cmp(&self, other: &T) -> Option<Ordering> { Some((self > other).cmp(&(self < other))) }
}

impl<T: Ord> T {
    pub fn cmp(&self, other: &T) -> Ordering;
    pub fn max(self, other: T) -> T { if other < self { self } else { other } }
    pub fn min(self, other: T) -> T { if other < self { other } else { self } }
    pub fn clamp(self, low: T, high: T) -> T { assert!(low <= high); self.max(low).min(high) }
}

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
    fn limit(is_low: bool) -> T { if is_low { T::MIN } else { T::MAX } }
    pub fn saturating_add(self, other: T) -> T { self.checked_add(other).unwrap_or(T::limit(other < 0)) }
    pub fn saturating_sub(self, other: T) -> T { self.checked_sub(other).unwrap_or(T::limit(other > 0)) }
    pub fn saturating_mul(self, other: T) -> T { self.checked_mul(other).unwrap_or(T::limit((self < 0) ^ (other < 0))) }
    pub fn div_ceil(self, other: T) -> T { self / other + (self % other > 0) as T }
    pub fn checked_div(self, other: T) -> Option<T> {
        if other == 0 || (self == T::MIN && other < 0 && other + 1 == 0) { None } else { Some(self / other) }
    }
    pub fn rem_euclid(self, other: T) -> T {
        let rest = self % other;
        if rest >= 0 { rest } else if other < 0 { rest - other } else { rest + other }
    }
    pub fn is_multiple_of(self, other: T) -> bool { if other == 0 { self == 0 } else { self % other == 0 } }
    pub fn pow(self, exponent: u32) -> T { (0..exponent).fold(1, |power, _| power * self) }
    pub fn abs(self) -> T { if self < 0 { -self } else { self } }
    pub fn not(self) -> T { T::MAX.wrapping_add(T::MIN).wrapping_sub(self) }
    pub fn try_from(number: impl Integer) -> Result<T, ()> { fit(number).ok_or(()) }
    pub fn try_into<U: Integer>(self) -> Result<U, ()> { U::try_from(self) }
}

impl u32 { pub fn abs_diff(self, other: Self) -> Self { self.max(other) - self.min(other) } }
impl u64 { pub fn abs_diff(self, other: Self) -> Self { self.max(other) - self.min(other) } }
impl usize { pub fn abs_diff(self, other: Self) -> Self { self.max(other) - self.min(other) } }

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

impl<T> Option<T> {
    pub fn is_some(&self) -> bool { matches!(self, Some(_)) }
    pub fn is_none(&self) -> bool { matches!(self, None) }
    pub fn is_some_and(self, f: fn(T) -> bool) -> bool { self.map_or(false, f) }
    pub fn is_none_or(self, f: fn(T) -> bool) -> bool { self.map_or(true, f) }
    pub fn as_ref(&self) -> Option<&T> { identity(self) }
    pub fn as_mut(&mut self) -> Option<&mut T> { if let Some(value) = self { Some(value) } else { None } }
    pub fn expect(self, message: &str) -> T { if let Some(value) = self { value } else { panic(message) } }
    pub fn unwrap(self) -> T { self.expect("`unwrap` is called on `None`") }
    pub fn unwrap_or(self, other: T) -> T { if let Some(value) = self { value } else { other } }
    pub fn unwrap_or_else(self, f: fn() -> T) -> T { if let Some(value) = self { value } else { f() } }
    pub fn unwrap_or_default(self) -> T where T: Default { self.unwrap_or_else(T::default) }
    pub fn map<U>(self, f: fn(T) -> U) -> Option<U> { Some(f(self?)) }
    pub fn map_or<U>(self, other: U, f: fn(T) -> U) -> U { if let Some(value) = self { f(value) } else { other } }
    pub fn map_or_else<U>(self, other: fn() -> U, f: fn(T) -> U) -> U { self.map(f).unwrap_or_else(other) }
    pub fn ok_or<E>(self, error: E) -> Result<T, E> { self.map_or(Err(error), Ok) }
    pub fn ok_or_else<E>(self, f: fn() -> E) -> Result<T, E> { self.map_or_else(|| Err(f()), Ok) }
    pub fn inspect(self, f: fn(&T)) -> Self { f(&self?); self }
    pub fn as_slice(&self) -> &[T] { &Vec::from_iter(*self) }
    pub fn and<U>(self, other: Option<U>) -> Option<U> { self?; other }
    pub fn and_then<U>(self, f: fn(T) -> Option<U>) -> Option<U> { f(self?) }
    pub fn filter(self, f: fn(&T) -> bool) -> Self { if f(&self?) { self } else { None } }
    pub fn or(self, other: Self) -> Self { if self.is_some() { self } else { other } }
    pub fn or_else(self, f: fn() -> Self) -> Self { if self.is_some() { self } else { f() } }
    pub fn xor(self, other: Self) -> Self { if self.is_some() && other.is_some() { None } else { self.or(other) } }
    pub fn zip<U>(self, other: Option<U>) -> Option<(T, U)> { Some((self?, other?)) }
    pub fn take(&mut self) -> Self { replace(self, None) }
    pub fn take_if(&mut self, f: fn(&mut T) -> bool) -> Self { if f(self.as_mut()?) { self.take() } else { None } }
    pub fn replace(&mut self, value: T) -> Self { replace(self, Some(value)) }
    pub fn insert(&mut self, value: T) -> &mut T { *self = Some(value); self.as_mut().unwrap() }
    pub fn get_or_insert(&mut self, value: T) -> &mut T { self.insert(self.unwrap_or(value)) }
    pub fn get_or_insert_with(&mut self, f: fn() -> T) -> &mut T { self.insert(self.unwrap_or_else(f)) }
    pub fn get_or_insert_default(&mut self) -> &mut T where T: Default { self.get_or_insert_with(T::default) }
    pub fn into_iter(self) -> Iterator<T> { if let Some(value) = self { once(value) } else { empty() } }
    pub fn iter(&self) -> Iterator<&T> { self.as_ref().into_iter() }
    pub fn iter_mut(&mut self) -> Iterator<&mut T> { self.as_mut().into_iter() }
    pub fn from_iter<A>(items: impl IntoIterator<Item = Option<A>>) -> Self where T: FromIterator<A> {
        let mut all = Vec::new();
        for item in items { all.push(item?); }
        Some(T::from_iter(all))
    }
}

impl<T> Option<&T> {
    pub fn cloned(self) -> Option<T> { identity(self) }
    pub fn copied(self) -> Option<T> where T: Copy { identity(self) }
}

impl<T> Option<&mut T> {
    pub fn cloned(self) -> Option<T> { Some(*self?) }
    pub fn copied(self) -> Option<T> where T: Copy { Some(*self?) }
}

impl<A, B> Option<(A, B)> {
    pub fn unzip(self) -> (Option<A>, Option<B>) { (self.map(|pair| pair.0), self.map(|pair| pair.1)) }
}

impl<T> Option<Vec<T>> { pub fn as_deref(&self) -> Option<&[T]> { identity(self) } }
impl Option<String> { pub fn as_deref(&self) -> Option<&str> { identity(self) } }
impl<T> Option<Option<T>> { pub fn flatten(self) -> Option<T> { self? } }

impl<T, E> Result<T, E> {
    pub fn ok(self) -> Option<T> { if let Ok(value) = self { Some(value) } else { None } }
    pub fn err(self) -> Option<E> { if let Err(error) = self { Some(error) } else { None } }
    pub fn is_ok_and(self, f: fn(T) -> bool) -> bool { self.ok().is_some_and(f) }
    pub fn is_err_and(self, f: fn(E) -> bool) -> bool { self.err().is_some_and(f) }
    pub fn map_or<U>(self, other: U, f: fn(T) -> U) -> U { self.ok().map_or(other, f) }
    pub fn map_err<F>(self, f: fn(E) -> F) -> Result<T, F> { self.map(Ok).unwrap_or_else(|error| Err(f(error))) }
    pub fn and_then<U>(self, f: fn(T) -> Result<U, E>) -> Result<U, E> { f(self?) }
    pub fn unwrap_or_default(self) -> T where T: Default { self.ok().unwrap_or_default() }
    pub fn is_ok(&self) -> bool { matches!(self, Ok(_)) }
    pub fn is_err(&self) -> bool { !self.is_ok() }
    pub fn map<U>(self, f: fn(T) -> U) -> Result<U, E> { Ok(f(self?)) }
    pub fn expect(self, message: &str) -> T { self.ok().expect(message) }
    pub fn unwrap(self) -> T { self.expect("`unwrap` is called on an `Err`") }
    pub fn unwrap_or(self, other: T) -> T { self.ok().unwrap_or(other) }
    pub fn unwrap_or_else(self, f: fn(E) -> T) -> T { match self { Ok(value) => value, Err(error) => f(error) } }
}

impl str {
    pub fn as_bytes(&self) -> &[u8];
    pub fn bytes(&self) -> Iterator<u8> { self.as_bytes().iter().copied() }
    pub fn len(&self) -> usize { self.as_bytes().len() }
    pub fn is_empty(&self) -> bool { self == "" }
    pub fn starts_with(&self, prefix: &str) -> bool { self.as_bytes().starts_with(prefix.as_bytes()) }
    pub fn ends_with(&self, suffix: &str) -> bool { self.as_bytes().ends_with(suffix.as_bytes()) }
    pub fn contains(&self, part: &str) -> bool {
        part.is_empty() || self.as_bytes().windows(part.len()).any(|window| window == part.as_bytes())
    }
    pub fn to_owned(&self) -> String { self.into() }
    pub fn repeat(&self, count: usize) -> String { concat(repeated(self.to_owned(), count)) }
}

impl String {
    pub fn new() -> Self { "".into() }
    pub fn as_str(&self) -> &str { self }
    pub fn push_str(&mut self, text: &str) { *self = concat([*self, text.into()]); }
}

impl<T: Display> [T] {
    pub fn join(&self, between: &str) -> String {
        self.iter().map(|it| format!("{it}")).reduce(|all, next| format!("{all}{between}{next}")).unwrap_or_default()
    }
}

impl<T> Range<T> {
    pub fn into_iter(self) -> Iterator<T> {
        let Some(start) = self.start else { panic!("a range without a start is no iterator") };
        if let Some(end) = self.end { return numbers(start, end, self.is_inclusive); }
        numbers(start, T::MAX, false).chained(from_fn(|| panic!("this range overflows its type")))
    }
    pub fn contains(&self, item: &T) -> bool {
        let is_before_end = self.end.is_none_or(|end| *item < end || (self.is_inclusive && *item == end));
        is_before_end && self.start.is_none_or(|start| start <= *item)
    }
    pub fn is_empty(&self) -> bool { self.start.is_some_and(|start| !self.contains(&start)) }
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

impl<T> Iterator<T> {
    pub fn next(&mut self) -> Option<T>;
    pub fn next_back(&mut self) -> Option<T>;
    pub fn peek(&mut self) -> Option<&T>;
    pub fn map<U>(self, f: fn(T) -> U) -> Iterator<U>;
    pub fn filter(self, f: fn(&T) -> bool) -> Self;
    pub fn skip(self, count: usize) -> Self;
    pub fn rev(self) -> Self;
    fn zipped<U>(self, other: Iterator<U>) -> Iterator<(T, U)>;
    fn chained(self, other: Self) -> Self;
    fn remaining(&self) -> usize;
    fn duplicate(&self) -> Self;

    pub fn len(&self) -> usize { self.remaining() }
    pub fn clone(&self) -> Self { self.duplicate() }
    pub fn peekable(self) -> Self { self }
    pub fn next_if(&mut self, f: fn(&T) -> bool) -> Option<T> { if f(self.peek()?) { self.next() } else { None } }
    pub fn next_if_eq(&mut self, wanted: &T) -> Option<T> { self.next_if(|item| item == wanted) }
    pub fn by_ref(&mut self) -> &mut Self { self }
    pub fn zip<U>(self, other: impl IntoIterator<Item = U>) -> Iterator<(T, U)> { self.zipped(other.into_iter()) }
    pub fn chain(self, other: impl IntoIterator<Item = T>) -> Self { self.chained(other.into_iter()) }
    pub fn enumerate(self) -> Iterator<(usize, T)> { numbers(0, usize::MAX, false).zipped(self) }
    pub fn take(self, count: usize) -> Self { numbers(0, count, false).zipped(self).map(|pair| pair.1) }
    pub fn inspect(self, f: fn(&T)) -> Self { self.map(|item| { f(&item); item }) }
    pub fn filter_map<U>(self, f: fn(T) -> Option<U>) -> Iterator<U> {
        self.map(f).filter(Option::is_some).map(Option::unwrap)
    }
    pub fn map_while<U>(mut self, f: fn(T) -> Option<U>) -> Iterator<U> { from_fn(move || f(self.next()?)) }
    pub fn take_while(mut self, f: fn(&T) -> bool) -> Self {
        from_fn(move || { let item = self.next()?; if f(&item) { Some(item) } else { self = empty(); None } })
    }
    pub fn skip_while(mut self, f: fn(&T) -> bool) -> Self {
        let mut is_first = true;
        from_fn(move || if take(&mut is_first) { self.find(|item| !f(item)) } else { self.next() })
    }
    pub fn step_by(mut self, step: usize) -> Self {
        let (mut gap, later_gap) = (0, step - 1);
        from_fn(move || self.nth(replace(&mut gap, later_gap)))
    }
    pub fn scan<S, U>(self, mut state: S, f: fn(&mut S, T) -> Option<U>) -> Iterator<U> {
        self.map_while(move |item| f(&mut state, item))
    }
    pub fn flat_map<U, I: IntoIterator<Item = U>>(self, f: fn(T) -> I) -> Iterator<U> { self.map(f).flatten() }
    pub fn flatten<U>(mut self) -> Iterator<U> where T: IntoIterator<Item = U> {
        let mut inner = empty();
        from_fn(move || loop {
            if let Some(item) = inner.next() { return Some(item); }
            inner = self.next()?.into_iter();
        })
    }

    pub fn collect<C: FromIterator<T>>(self) -> C { C::from_iter(self) }
    pub fn for_each(self, f: fn(T)) { for item in self { f(item); } }
    pub fn fold<S>(self, mut state: S, f: fn(S, T) -> S) -> S { for item in self { state = f(state, item); } state }
    pub fn reduce(mut self, f: fn(T, T) -> T) -> Option<T> { let first = self.next()?; Some(self.fold(first, f)) }
    pub fn count(self) -> usize { let mut count = 0; for _ in self { count = count + 1; } count }
    pub fn last(self) -> Option<T> { self.reduce(|_, item| item) }
    pub fn nth(&mut self, index: usize) -> Option<T> { self.skip(index).next() }
    pub fn sum<S: Integer>(self) -> S where T: Borrow<S> { self.fold(0, |sum, item| sum + item) }
    pub fn product<S: Integer>(self) -> S where T: Borrow<S> { self.fold(1, |product, item| product * item) }
    pub fn nth_back(&mut self, index: usize) -> Option<T> { self.rev().nth(index) }
    pub fn is_sorted(mut self) -> bool where T: PartialOrd {
        self.next().is_none_or(|mut last| self.all(|item| replace(&mut last, item) <= item))
    }
    pub fn any(&mut self, f: fn(T) -> bool) -> bool { for item in self { if f(item) { return true; } } false }
    pub fn all(&mut self, f: fn(T) -> bool) -> bool { for item in self { if !f(item) { return false; } } true }
    pub fn find(&mut self, f: fn(&T) -> bool) -> Option<T> { self.filter(f).next() }
    pub fn rfind(&mut self, f: fn(&T) -> bool) -> Option<T> { self.rev().find(f) }
    pub fn find_map<U>(&mut self, f: fn(T) -> Option<U>) -> Option<U> { self.filter_map(f).next() }
    pub fn position(&mut self, f: fn(T) -> bool) -> Option<usize> { Some(self.enumerate().find(|it| f(it.1))?.0) }
    pub fn rposition(&mut self, f: fn(T) -> bool) -> Option<usize> { Some(self.enumerate().rfind(|it| f(it.1))?.0) }
    pub fn eq(self, other: impl IntoIterator<Item = T>) -> bool { Vec::from_iter(self) == Vec::from_iter(other) }
    pub fn ne(self, other: impl IntoIterator<Item = T>) -> bool { !self.eq(other) }
    pub fn cmp(mut self, other: impl IntoIterator<Item = T>) -> Ordering where T: Ord {
        let mut other = other.into_iter();
        loop {
            let (own, theirs) = (self.next(), other.next());
            if own.is_none() || own != theirs { return own.cmp(&theirs); }
        }
    }
    pub fn max(self) -> Option<T> where T: Ord { self.reduce(max) }
    pub fn min(self) -> Option<T> where T: Ord { self.reduce(min) }
    // Of several equal items, the maximum is the last, and the minimum is the first.
    pub fn max_by(self, f: fn(&T, &T) -> Ordering) -> Option<T> {
        self.reduce(|best, item| if f(&best, &item).is_gt() { best } else { item })
    }
    pub fn min_by(self, f: fn(&T, &T) -> Ordering) -> Option<T> {
        self.reduce(|best, item| if f(&best, &item).is_gt() { item } else { best })
    }
    pub fn max_by_key<K: Ord>(self, f: fn(&T) -> K) -> Option<T> {
        Some(self.map(|item| (f(&item), item)).max_by(|a, b| K::cmp(&a.0, &b.0))?.1)
    }
    pub fn min_by_key<K: Ord>(self, f: fn(&T) -> K) -> Option<T> {
        Some(self.map(|item| (f(&item), item)).min_by(|a, b| K::cmp(&a.0, &b.0))?.1)
    }
    pub fn partition<C: FromIterator<T>>(self, f: fn(&T) -> bool) -> (C, C) {
        let (mut yes, mut no) = (Vec::new(), Vec::new());
        for item in self { if f(&item) { yes.push(item) } else { no.push(item) } }
        (C::from_iter(yes), C::from_iter(no))
    }
}

impl<A, B> Iterator<(A, B)> {
    pub fn unzip<C: FromIterator<A>, D: FromIterator<B>>(self) -> (C, D) {
        let pairs = Vec::from_iter(self);
        (pairs.iter().map(|pair| pair.0).collect(), pairs.iter().map(|pair| pair.1).collect())
    }
}

impl<T> Iterator<&T> {
    pub fn cloned(self) -> Iterator<T> { identity(self) }
    pub fn copied(self) -> Iterator<T> where T: Copy { identity(self) }
}

// Vectors, queues and arrays all dereference to slices. So the methods that the first two share are here, too.
impl<T> [T] {
    pub fn len(&self) -> usize;
    pub fn iter(&self) -> Iterator<&T>;
    pub fn to_vec(&self) -> Vec<T>;
    pub fn push(&mut self, item: T);
    fn between(&self, start: usize, end: usize) -> &[T];
    fn replace_between(&mut self, start: usize, end: usize, new: &[T]) -> Vec<T>;

    pub fn is_empty(&self) -> bool { self.len() == 0 }
    pub fn as_slice(&self) -> &[T] { self }
    pub fn to_owned(&self) -> Vec<T> { self.to_vec() }
    pub fn into_iter(self) -> Iterator<T> { identity(self.iter()) }
    pub fn iter_mut(&mut self) -> Iterator<&mut T> { numbers(0, self.len(), false).map(|index| &mut self[index]) }
    pub fn index(&self, range: Range<usize>) -> &[T] {
        let (start, end) = range.limits(self.len());
        self.between(start, end)
    }
    pub fn get<I: SliceIndex<(T, O)>, O>(&self, index: I) -> Option<&O> { index.get_from(self) }
    pub fn get_mut(&mut self, index: usize) -> Option<&mut T> { (index < self.len()).then(|| &mut self[index]) }
    pub fn first(&self) -> Option<&T> { if self.len() == 0 { None } else { Some(&self[0]) } }
    pub fn last(&self) -> Option<&T> { if self.len() == 0 { None } else { Some(&self[self.len() - 1]) } }
    pub fn first_mut(&mut self) -> Option<&mut T> { self.get_mut(0) }
    pub fn last_mut(&mut self) -> Option<&mut T> { self.iter_mut().next_back() }
    pub fn split_at(&self, index: usize) -> (&[T], &[T]) { (&self[..index], &self[index..]) }
    pub fn split_first(&self) -> Option<(&T, &[T])> { Some((self.first()?, &self[1..])) }
    pub fn split_last(&self) -> Option<(&T, &[T])> { Some((self.last()?, &self[..self.len() - 1])) }
    pub fn windows(&self, size: usize) -> Iterator<&[T]> {
        (size - 1..self.len()).map(|last| &self[last + 1 - size..=last])
    }
    pub fn chunks(&self, size: usize) -> Iterator<&[T]> {
        (0..self.len().div_ceil(size)).map(|index| &self[index * size..self.len().min((index + 1) * size)])
    }
    pub fn split_at_checked(&self, index: usize) -> Option<(&[T], &[T])> { self.get(..index).zip(self.get(index..)) }
    pub fn strip_prefix(&self, part: &[T]) -> Option<&[T]> { self.starts_with(part).then(|| &self[part.len()..]) }
    pub fn is_sorted(&self) -> bool where T: PartialOrd { self.iter().is_sorted() }
    pub fn is_sorted_by_key<K: PartialOrd>(&self, f: fn(&T) -> K) -> bool { self.iter().map(f).is_sorted() }
    pub fn rotate_left(&mut self, count: usize) { self.extend(self.drain(..count)); }
    pub fn rotate_right(&mut self, count: usize) { self.rotate_left(self.len() - count); }
    pub fn contains(&self, wanted: &T) -> bool { for item in self { if item == wanted { return true; } } false }
    pub fn starts_with(&self, part: &[T]) -> bool { self.get(..part.len()) == Some(part) }
    pub fn ends_with(&self, part: &[T]) -> bool { &self[self.len().saturating_sub(part.len())..] == part }
    pub fn partition_point(&self, f: fn(&T) -> bool) -> usize { self.iter().take_while(|item| f(item)).count() }
    pub fn swap(&mut self, one: usize, other: usize) { (self[one], self[other]) = (self[other], self[one]); }
    pub fn reverse(&mut self) { self.extend(self.drain(..).rev()); }
    pub fn sort(&mut self) where T: Ord { self.sort_by(T::cmp); }
    pub fn sort_by_key<K: Ord>(&mut self, f: fn(&T) -> K) { self.sort_by(|a, b| K::cmp(&f(a), &f(b))); }
    // A stable insertion sort, with a binary search.
    pub fn sort_by(&mut self, f: fn(&T, &T) -> Ordering) {
        for item in self.drain(..) {
            let (mut start, mut end) = (0, self.len());
            while start < end {
                let middle = (start + end) / 2;
                if f(&item, &self[middle]).is_lt() { end = middle } else { start = middle + 1 }
            }
            self.insert(start, item);
        }
    }
    pub fn fill(&mut self, value: T) { for item in self { *item = value; } }
    pub fn binary_search(&self, wanted: &T) -> Result<usize, usize> where T: Ord {
        self.binary_search_by(|item| T::cmp(item, wanted))
    }
    pub fn binary_search_by_key<K: Ord>(&self, wanted: &K, f: fn(&T) -> K) -> Result<usize, usize> {
        self.binary_search_by(|item| K::cmp(&f(item), wanted))
    }
    // Of several equal items, it finds the last, as `std` does today.
    pub fn binary_search_by(&self, f: fn(&T) -> Ordering) -> Result<usize, usize> {
        let end = self.partition_point(|item| f(item).is_le());
        if end > 0 && f(&self[end - 1]).is_eq() { Ok(end - 1) } else { Err(end) }
    }
    pub fn select_nth_unstable(&mut self, index: usize) -> (&[T], &mut T, &[T]) where T: Ord {
        self.select_nth_unstable_by(index, T::cmp)
    }
    pub fn select_nth_unstable_by_key<K: Ord>(&mut self, index: usize, f: fn(&T) -> K) -> (&[T], &mut T, &[T]) {
        self.select_nth_unstable_by(index, |a, b| K::cmp(&f(a), &f(b)))
    }
    pub fn select_nth_unstable_by(&mut self, index: usize, f: fn(&T, &T) -> Ordering) -> (&[T], &mut T, &[T]) {
        self.sort_by(f);
        (&self[..index], &mut self[index], &self[index + 1..])
    }
    pub fn sort_unstable(&mut self) where T: Ord { self.sort(); }
    pub fn sort_unstable_by(&mut self, f: fn(&T, &T) -> Ordering) { self.sort_by(f); }
    pub fn sort_unstable_by_key<K: Ord>(&mut self, f: fn(&T) -> K) { self.sort_by_key(f); }

    pub fn insert(&mut self, index: usize, item: T) { self.replace_between(index, index, &[item]); }
    pub fn pop(&mut self) -> Option<T> { Some(self.replace_between(self.len().checked_sub(1)?, self.len(), &[])[0]) }
    pub fn clear(&mut self) { self.truncate(0); }
    pub fn truncate(&mut self, length: usize) { self.replace_between(length.min(self.len()), self.len(), &[]); }
    pub fn resize(&mut self, length: usize, item: T) {
        self.truncate(length);
        while self.len() < length { self.push(item); }
    }
    pub fn extend<A: Borrow<T>>(&mut self, items: impl IntoIterator<Item = A>) {
        for item in items { self.push(identity(item)); }
    }
    pub fn extend_from_slice(&mut self, items: &[T]) { self.replace_between(self.len(), self.len(), items); }
    pub fn append(&mut self, other: &mut [T]) { self.extend(other.drain(..)); }
    pub fn drain(&mut self, range: Range<usize>) -> Iterator<T> { self.splice(range, []) }
    pub fn splice(&mut self, range: Range<usize>, new: impl IntoIterator<Item = T>) -> Iterator<T> {
        let (start, end) = range.limits(self.len());
        self.replace_between(start, end, &Vec::from_iter(new)).into_iter()
    }
    pub fn retain(&mut self, f: fn(&T) -> bool) { self.extend(self.drain(..).filter(f)); }
    pub fn retain_mut(&mut self, f: fn(&mut T) -> bool) {
        for mut item in self.drain(..) { if f(&mut item) { self.push(item); } }
    }
    pub fn pop_if(&mut self, f: fn(&mut T) -> bool) -> Option<T> { if f(self.last_mut()?) { self.pop() } else { None } }
    pub fn dedup_by_key<K: PartialEq>(&mut self, f: fn(&mut T) -> K) {
        self.retain_mut(|item| self.last_mut().is_none_or(|last| f(item) != f(last)));
    }
    pub fn dedup(&mut self) { self.retain(|item| self.last() != Some(item)); }
}

impl<T> [&[T]] { pub fn concat(&self) -> Vec<T> { self.iter().flat_map(|part| part.to_vec()).collect() } }
impl<T> [Vec<T>] { pub fn concat(&self) -> Vec<T> { self.iter().cloned().flatten().collect() } }

impl<T> Array<T> {
    pub fn map<U>(self, f: fn(T) -> U) -> Array<U> { identity(Vec::from_iter(self.into_iter().map(f))) }
}

impl<T> Vec<T> {
    // A path such as `Vec::len` doesn't reach the methods of slices.
    pub fn len(&self) -> usize;
    pub fn is_empty(&self) -> bool { self.len() == 0 }
    pub fn new() -> Self { vec![] }
    pub fn with_capacity(capacity: usize) -> Self { vec![] }
    pub fn from_iter(items: impl IntoIterator<Item = T>) -> Self {
        let mut all = Self::new();
        for item in items { all.push(item); }
        all
    }
    pub fn remove(&mut self, index: usize) -> T { self.replace_between(index, index + 1, &[])[0] }
    pub fn swap_remove(&mut self, index: usize) -> T { self.swap(index, self.len() - 1); self.pop().unwrap() }
    pub fn split_off(&mut self, index: usize) -> Self { self.replace_between(index, self.len(), &[]) }
}

impl<T> VecDeque<T> {
    pub fn new() -> Self { Self::default() }
    pub fn from_iter(items: impl IntoIterator<Item = T>) -> Self { Vec::from_iter(items).into() }
    pub fn front(&self) -> Option<&T> { self.first() }
    pub fn back(&self) -> Option<&T> { self.last() }
    pub fn front_mut(&mut self) -> Option<&mut T> { self.first_mut() }
    pub fn back_mut(&mut self) -> Option<&mut T> { self.last_mut() }
    pub fn push_back(&mut self, item: T) { self.push(item); }
    pub fn push_front(&mut self, item: T) { self.insert(0, item); }
    pub fn pop_back(&mut self) -> Option<T> { self.pop() }
    pub fn pop_front(&mut self) -> Option<T> { self.remove(0) }
    pub fn remove(&mut self, index: usize) -> Option<T> {
        if index < self.len() { Some(self.replace_between(index, index + 1, &[])[0]) } else { None }
    }
}

// The pairs are sorted by their keys.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct BTreeMap<K, V>(Vec<(K, V)>);

fn search_key<K: Ord, V>(pairs: &[(K, V)], key: &K) -> (usize, bool);

impl<K, V> BTreeMap<K, V> {
    pub fn new() -> Self { Self(vec![]) }
    pub fn from(pairs: Array<(K, V)>) -> Self { Self::from_iter(pairs) }
    pub fn from_iter(pairs: impl IntoIterator<Item = (K, V)>) -> Self {
        let mut map = Self::new();
        map.extend(pairs);
        map
    }
    pub fn len(&self) -> usize { self.0.len() }
    pub fn is_empty(&self) -> bool { self.0.is_empty() }
    pub fn clear(&mut self) { self.0.clear(); }
    pub fn contains_key(&self, key: &K) -> bool { search_key(&self.0, key).1 }
    pub fn index(&self, key: &K) -> &V { self.get(key).expect("the map has no such key") }
    pub fn get(&self, key: &K) -> Option<&V> {
        if let (index, true) = search_key(&self.0, key) { Some(&self.0[index].1) } else { None }
    }
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        if let (index, true) = search_key(&self.0, key) { Some(&mut self.0[index].1) } else { None }
    }
    pub fn remove(&mut self, key: &K) -> Option<V> {
        if let (index, true) = search_key(&self.0, key) { Some(self.0.remove(index).1) } else { None }
    }
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (index, is_there) = search_key(&self.0, &key);
        if is_there { return Some(replace(&mut self.0[index].1, value)); }
        self.0.insert(index, (key, value));
        None
    }
    pub fn entry(&mut self, key: K) -> MapEntry<K, V> { MapEntry { map: self, key } }
    pub fn extend(&mut self, pairs: impl IntoIterator<Item = (K, V)>) {
        for (key, value) in pairs { self.insert(key, value); }
    }
    pub fn retain(&mut self, f: fn(&K, &mut V) -> bool) {
        for (key, mut value) in self.0.drain(..) { if f(&key, &mut value) { self.0.push((key, value)); } }
    }
    pub fn split_off(&mut self, key: &K) -> Self { Self(self.0.split_off(search_key(&self.0, key).0)) }
    pub fn append(&mut self, other: &mut Self) { self.extend(take(other)); }
    pub fn get_key_value(&self, key: &K) -> Option<(&K, &V)> { Some((key, self.get(key)?)) }
    pub fn remove_entry(&mut self, key: &K) -> Option<(K, V)> { Some((*key, self.remove(key)?)) }
    pub fn first_key_value(&self) -> Option<(&K, &V)> { self.iter().next() }
    pub fn last_key_value(&self) -> Option<(&K, &V)> { self.iter().next_back() }
    pub fn pop_first(&mut self) -> Option<(K, V)> { if self.is_empty() { None } else { Some(self.0.remove(0)) } }
    pub fn pop_last(&mut self) -> Option<(K, V)> { self.0.pop() }
    pub fn into_iter(self) -> Iterator<(K, V)> { self.0.into_iter() }
    pub fn iter(&self) -> Iterator<(&K, &V)> { identity(self.0.iter()) }
    pub fn iter_mut(&mut self) -> Iterator<(&K, &mut V)> { self.0.iter_mut().map(|pair| (&pair.0, &mut pair.1)) }
    pub fn keys(&self) -> Iterator<&K> { self.0.iter().map(|pair| &pair.0) }
    pub fn values(&self) -> Iterator<&V> { self.0.iter().map(|pair| &pair.1) }
    pub fn values_mut(&mut self) -> Iterator<&mut V> { self.0.iter_mut().map(|pair| &mut pair.1) }
    pub fn into_keys(self) -> Iterator<K> { self.keys().cloned() }
    pub fn into_values(self) -> Iterator<V> { self.values().cloned() }
    pub fn range<B: Borrow<K>>(&self, keys: Range<B>) -> Iterator<(&K, &V)> {
        assert!(self.is_empty() || keys.end.is_none() || keys.start <= keys.end, "the range ends before it starts");
        let (start, _) = keys.start.map_or((0, false), |key| search_key(&self.0, &key));
        let (end, is_there) = keys.end.map_or((self.len(), false), |key| search_key(&self.0, &key));
        identity(self.0.between(start, end + (is_there && keys.is_inclusive) as usize).iter())
    }
}

struct MapEntry<K, V> { map: &mut BTreeMap<K, V>, key: K }

impl<K, V> MapEntry<K, V> {
    pub fn or_insert(self, value: V) -> &mut V { self.or_insert_with(|| value) }
    pub fn or_default(self) -> &mut V where V: Default { self.or_insert_with(V::default) }
    pub fn or_insert_with(self, f: fn() -> V) -> &mut V {
        let (index, is_there) = search_key(&self.map.0, &self.key);
        if !is_there { self.map.0.insert(index, (self.key, f())); }
        &mut self.map.0[index].1
    }
    pub fn and_modify(self, f: fn(&mut V)) -> Self { self.map.get_mut(&self.key).map(f); self }
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct BTreeSet<T>(BTreeMap<T, ()>);

impl<T> BTreeSet<T> {
    pub fn new() -> Self { Self(BTreeMap::new()) }
    pub fn from(items: Array<T>) -> Self { Self::from_iter(items) }
    pub fn from_iter(items: impl IntoIterator<Item = T>) -> Self { Self(items.into_iter().zip(repeat(())).collect()) }
    pub fn len(&self) -> usize { self.0.len() }
    pub fn is_empty(&self) -> bool { self.0.is_empty() }
    pub fn clear(&mut self) { self.0.clear(); }
    pub fn contains(&self, item: &T) -> bool { self.0.contains_key(item) }
    pub fn insert(&mut self, item: T) -> bool { self.0.insert(item, ()).is_none() }
    pub fn remove(&mut self, item: &T) -> bool { self.0.remove(item).is_some() }
    pub fn extend<A: Borrow<T>>(&mut self, items: impl IntoIterator<Item = A>) {
        for item in items { self.insert(identity(item)); }
    }
    pub fn retain(&mut self, f: fn(&T) -> bool) { self.0.retain(|item, _| f(item)); }
    pub fn first(&self) -> Option<&T> { self.iter().next() }
    pub fn last(&self) -> Option<&T> { self.iter().next_back() }
    pub fn pop_first(&mut self) -> Option<T> { Some(self.0.pop_first()?.0) }
    pub fn pop_last(&mut self) -> Option<T> { Some(self.0.pop_last()?.0) }
    pub fn into_iter(self) -> Iterator<T> { self.0.into_keys() }
    pub fn iter(&self) -> Iterator<&T> { self.0.keys() }
    pub fn range<B: Borrow<T>>(&self, items: Range<B>) -> Iterator<&T> { self.0.range(items).map(|pair| pair.0) }
    pub fn get(&self, item: &T) -> Option<&T> { self.contains(item).then_some(item) }
    pub fn take(&mut self, item: &T) -> Option<T> { self.remove(item).then_some(*item) }
    pub fn append(&mut self, other: &mut Self) { self.0.append(&mut other.0); }
    pub fn split_off(&mut self, item: &T) -> Self { Self(self.0.split_off(item)) }
    pub fn is_subset(&self, other: &Self) -> bool { self.difference(other).next().is_none() }
    pub fn is_disjoint(&self, other: &Self) -> bool { self.intersection(other).next().is_none() }
    pub fn is_superset(&self, other: &Self) -> bool { other.is_subset(self) }
    pub fn difference(&self, other: &Self) -> Iterator<&T> { self.iter().filter(|item| !other.contains(item)) }
    pub fn intersection(&self, other: &Self) -> Iterator<&T> { self.iter().filter(|item| other.contains(item)) }
    pub fn union(&self, other: &Self) -> Iterator<&T> { BTreeSet::from_iter(self.iter().chain(other)).into_iter() }
}

// The crate `postcard`.
fn encode<T>(value: &T) -> Vec<u8>;
fn decode<T>(bytes: &[u8]) -> Option<(T, &[u8])>;
pub fn to_allocvec<T>(value: &T) -> Result<Vec<u8>, ()> { Ok(encode(value)) }
pub fn take_from_bytes<T>(bytes: &[u8]) -> Result<(T, &[u8]), ()> { decode(bytes).ok_or(()) }
pub fn from_bytes<T>(bytes: &[u8]) -> Result<T, ()> { Ok(take_from_bytes(bytes)?.0) }
