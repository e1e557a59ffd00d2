// Iterators. `src/machine/iterator.rs` has the lazy ones from which all others are built.

type DoubleEndedIterator<T> = Iterator<T>;
type ExactSizeIterator<T> = Iterator<T>;
type Peekable<I> = I;
type Chars = Iterator<char>;
type Iter<T> = Iterator<&T>;
type hash_map_Iter<K, V> = Iterator<(&K, &V)>;
type btree_map_Iter<K, V> = Iterator<(&K, &V)>;
type IntoIter<T> = Iterator<T>;
type hash_map_IntoIter<K, V> = Iterator<(K, V)>;
type btree_map_IntoIter<K, V> = Iterator<(K, V)>;
type Keys<K, V> = Iterator<&K>;
type Values<K, V> = Iterator<&V>;

// Only a reader's types have an `impl` of these. The library's have plain methods with the same names.
pub trait IntoIterator { type Item; type IntoIter; pub fn into_iter(self) -> Self::IntoIter; }
pub trait FromIterator<T> { pub fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self; }
pub trait Extend<T> { pub fn extend<I: IntoIterator<Item = T>>(&mut self, items: I); }
// This is the trait of an `impl Iterator for`. For all other methods, the checker wraps the value.
pub trait OwnIterator {
    type Item;
    pub fn next(&mut self) -> Option<Self::Item>;
    pub fn size_hint(&self) -> (usize, Option<usize>) { (0, None) }
}

fn wrap_iterator<I: OwnIterator>(mut own: I) -> Iterator<I::Item> { from_fn(move || own.next()) }
fn wrap_borrowed_iterator<I: OwnIterator>(own: &mut I) -> Iterator<I::Item> { from_fn(|| own.next()) }

fn numbers<T: Integer>(start: T, end: T, is_inclusive: bool) -> Iterator<T>;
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
    pub fn size_hint(&self) -> (usize, Option<usize>) { (self.len(), Some(self.len())) }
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
        let mut gap = 0;
        let later_gap = step - 1;
        from_fn(move || self.nth(replace(&mut gap, later_gap)))
    }
    pub fn cycle(self) -> Self {
        repeat(()).map(|_| self.clone()).take_while(|round| round.clone().next().is_some()).flatten()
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
    pub fn try_fold<S, R: Try<S>>(&mut self, mut state: S, f: fn(S, T) -> R) -> R {
        for item in self {
            let result = f(state, item);
            state = if let Some(next) = result.success() { next } else { return result };
        }
        R::of_success(state)
    }
    pub fn try_for_each<R: Try<()>>(&mut self, f: fn(T) -> R) -> R { self.try_fold((), |_, item| f(item)) }
    pub fn reduce(mut self, f: fn(T, T) -> T) -> Option<T> { let first = self.next()?; Some(self.fold(first, f)) }
    pub fn count(self) -> usize { let mut count = 0; for _ in self { count = count + 1; } count }
    pub fn last(self) -> Option<T> { self.reduce(|_, item| item) }
    pub fn nth(&mut self, index: usize) -> Option<T> { self.skip(index).next() }
    pub fn sum<S: Integer>(self) -> S where T: CopyOf<S> { self.fold(0, |sum, item| sum + item) }
    pub fn product<S: Integer>(self) -> S where T: CopyOf<S> { self.fold(1, |product, item| product * item) }
    pub fn nth_back(&mut self, index: usize) -> Option<T> { self.rev().nth(index) }
    pub fn is_sorted(mut self) -> bool where T: PartialOrd {
        self.next().is_none_or(|mut last| self.all(|item| replace(&mut last, item) <= item))
    }
    pub fn any(&mut self, f: fn(T) -> bool) -> bool { for item in self { if f(item) { return true; } } false }
    pub fn all(&mut self, f: fn(T) -> bool) -> bool { for item in self { if !f(item) { return false; } } true }
    pub fn find(&mut self, f: fn(&T) -> bool) -> Option<T> { self.filter(f).next() }
    pub fn rfind(&mut self, f: fn(&T) -> bool) -> Option<T> { self.rev().find(f) }
    pub fn find_map<U>(&mut self, f: fn(T) -> Option<U>) -> Option<U> { self.filter_map(f).next() }
    pub fn position(&mut self, f: fn(T) -> bool) -> Option<usize> { Some(self.enumerate().find(|pair| f(pair.1))?.0) }
    pub fn rposition(&mut self, f: fn(T) -> bool) -> Option<usize> {
        Some(self.enumerate().rfind(|pair| f(pair.1))?.0)
    }
    pub fn eq(self, other: impl IntoIterator<Item = T>) -> bool { Vec::from_iter(self) == Vec::from_iter(other) }
    pub fn ne(self, other: impl IntoIterator<Item = T>) -> bool { !self.eq(other) }
    pub fn cmp(mut self, other: impl IntoIterator<Item = T>) -> Ordering where T: Ord {
        let mut other = other.into_iter();
        loop {
            let own = self.next();
            let theirs = other.next();
            if own.is_none() || own != theirs { return own.cmp(&theirs); }
        }
    }
    pub fn max(self) -> Option<T> where T: Ord { self.max_by(T::cmp) }
    pub fn min(self) -> Option<T> where T: Ord { self.min_by(T::cmp) }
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
    pub fn partition<C: FromIterator<A>, A>(self, f: fn(&T) -> bool) -> (C, C) where T: CopyOf<A> {
        let mut yes = Vec::<A>::new();
        let mut no = Vec::<A>::new();
        for item in self { if f(&item) { yes.push(identity(item)) } else { no.push(identity(item)) } }
        (C::from_iter(yes), C::from_iter(no))
    }
}

impl<A, B> Iterator<(A, B)> {
    pub fn unzip<C: FromIterator<X>, D: FromIterator<Y>, X, Y>(self) -> (C, D) where A: CopyOf<X>, B: CopyOf<Y> {
        let pairs: Vec<(X, Y)> = identity(Vec::from_iter(self));
        (pairs.iter().map(|pair| pair.0).collect(), pairs.iter().map(|pair| pair.1).collect())
    }
}

impl<T> Iterator<&T> {
    pub fn cloned(self) -> Iterator<T> { identity(self) }
    pub fn copied(self) -> Iterator<T> where T: Copy { identity(self) }
}
