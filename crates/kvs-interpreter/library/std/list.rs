// Slices, arrays, vectors, queues and heaps.

impl<T> Vec<T> {
    pub fn push(&mut self, item: T);
    pub fn pop(&mut self) -> Option<T> { Some(self.replace_between(self.len().checked_sub(1)?, self.len(), &[])[0]) }
    pub fn as_slice(&self) -> &[T] { self }
    pub fn as_mut_slice(&mut self) -> &mut [T] { self }
    pub fn from_iter(items: impl IntoIterator<Item = T>) -> Self {
        let mut all = Self::new();
        for item in items { all.push(item); }
        all
    }
    pub fn remove(&mut self, index: usize) -> T { self.replace_between(index, index + 1, &[])[0] }
    pub fn swap_remove(&mut self, index: usize) -> T { self.swap(index, self.len() - 1); self.pop().unwrap() }
    pub fn split_off(&mut self, index: usize) -> Self { self.replace_between(index, self.len(), &[]) }
}

// A queue has `push` and `pop` only for the functions here.
impl<T> Vec<T> | VecDeque<T> {
    fn push(&mut self, item: T);
    // A path such as `Vec::len` doesn't reach the methods of slices.
    pub fn len(&self) -> usize;
    pub fn is_empty(&self) -> bool { self.len() == 0 }
    pub fn new() -> Self { identity::<[T; 0], Self>([]) }
    pub fn with_capacity(capacity: usize) -> Self { Self::new() }
    pub fn insert(&mut self, index: usize, item: T) { self.replace_between(index, index, &[item]); }
    fn pop(&mut self) -> Option<T> { Some(self.replace_between(self.len().checked_sub(1)?, self.len(), &[])[0]) }
    pub fn clear(&mut self) { self.truncate(0); }
    pub fn truncate(&mut self, length: usize) { self.replace_between(length.min(self.len()), self.len(), &[]); }
    pub fn resize(&mut self, length: usize, item: T) {
        self.truncate(length);
        while self.len() < length { self.push(item); }
    }
    pub fn resize_with(&mut self, length: usize, f: fn() -> T) {
        self.truncate(length);
        while self.len() < length { self.push(f()); }
    }
    pub fn reserve(&mut self, more: usize) {}
    pub fn shrink_to_fit(&mut self) {}
    pub fn extend<A: CopyOf<T>>(&mut self, items: impl IntoIterator<Item = A>) {
        for item in items { self.push(identity(item)); }
    }
    pub fn extend_from_slice(&mut self, items: &[T]) { self.replace_between(self.len(), self.len(), items); }
    pub fn append(&mut self, other: &mut Self) { self.extend(other.drain(..)); }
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
    pub fn dedup_by(&mut self, f: fn(&mut T, &mut T) -> bool) {
        self.retain_mut(|item| self.last_mut().is_none_or(|last| !f(item, last)));
    }
    pub fn dedup_by_key<K: PartialEq>(&mut self, f: fn(&mut T) -> K) { self.dedup_by(|item, last| f(item) == f(last)); }
    pub fn dedup(&mut self) { self.retain(|item| self.last() != Some(item)); }
}

// Vectors, queues and arrays all dereference to slices.
impl<T> [T] {
    pub fn len(&self) -> usize;
    pub fn iter(&self) -> Iterator<&T>;
    pub fn to_vec(&self) -> Vec<T>;
    fn between(&self, start: usize, end: usize) -> &[T];
    fn replace_between(&mut self, start: usize, end: usize, new: &[T]) -> Vec<T>;

    pub fn is_empty(&self) -> bool { self.len() == 0 }
    fn as_vec(&mut self) -> &mut Vec<T> { identity(self) }
    pub fn into_iter(self) -> Iterator<T> { identity(self.iter()) }
    pub fn iter_mut(&mut self) -> Iterator<&mut T> { numbers(0, self.len(), false).map(|index| &mut self[index]) }
    pub fn index(&self, range: Range<usize>) -> &[T] {
        let (start, end) = range.limits(self.len());
        self.between(start, end)
    }
    pub fn get<I: SliceIndex<T, O>, O>(&self, index: I) -> Option<&O> { index.get_from(self) }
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
    pub fn chunks_exact(&self, size: usize) -> Iterator<&[T]> { self[..self.len() / size * size].chunks(size) }
    pub fn split_at_checked(&self, index: usize) -> Option<(&[T], &[T])> { self.get(..index).zip(self.get(index..)) }
    pub fn strip_prefix(&self, part: &[T]) -> Option<&[T]> { self.starts_with(part).then(|| &self[part.len()..]) }
    pub fn is_sorted(&self) -> bool where T: PartialOrd { self.iter().is_sorted() }
    pub fn is_sorted_by_key<K: PartialOrd>(&self, f: fn(&T) -> K) -> bool { self.iter().map(f).is_sorted() }
    pub fn rotate_left(&mut self, count: usize) { self.as_vec().extend(self.as_vec().drain(..count)); }
    pub fn rotate_right(&mut self, count: usize) { self.rotate_left(self.len() - count); }
    pub fn contains(&self, wanted: &T) -> bool { for item in self { if item == wanted { return true; } } false }
    pub fn starts_with(&self, part: &[T]) -> bool { self.get(..part.len()) == Some(part) }
    pub fn ends_with(&self, part: &[T]) -> bool { &self[self.len().saturating_sub(part.len())..] == part }
    pub fn partition_point(&self, f: fn(&T) -> bool) -> usize { self.iter().take_while(|item| f(item)).count() }
    pub fn swap(&mut self, one: usize, other: usize) { (self[one], self[other]) = (self[other], self[one]); }
    pub fn reverse(&mut self) { self.as_vec().extend(self.as_vec().drain(..).rev()); }
    pub fn sort(&mut self) where T: Ord { self.sort_by_less(|a, b| a < b); }
    pub fn sort_by_key<K: Ord>(&mut self, f: fn(&T) -> K) { self.sort_by_less(|a, b| f(a) < f(b)); }
    pub fn sort_by(&mut self, f: fn(&T, &T) -> Ordering) { self.sort_by_less(|a, b| f(a, b).is_lt()); }
    // A stable insertion sort, with a binary search.
    fn sort_by_less(&mut self, is_less: fn(&T, &T) -> bool) {
        for item in self.as_vec().drain(..) {
            let mut start = 0;
            let mut end = self.len();
            while start < end {
                let middle = (start + end) / 2;
                if is_less(&item, &self[middle]) { end = middle } else { start = middle + 1 }
            }
            self.replace_between(start, start, &[item]);
        }
    }
    pub fn copy_from_slice(&mut self, new: &[T]) {
        assert!(self.len() == new.len(), "the lengths differ");
        self.replace_between(0, new.len(), new);
    }
    pub fn repeat(&self, count: usize) -> Vec<T> { repeated(self, count).concat() }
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
}

impl<T> [&[T]] { pub fn concat(&self) -> Vec<T> { self.iter().flat_map(|part| part.to_vec()).collect() } }
impl<T> [Vec<T>] { pub fn concat(&self) -> Vec<T> { self.iter().cloned().flatten().collect() } }
impl<T, N> [Array<T, N>] { pub fn concat(&self) -> Vec<T> { self.iter().cloned().flatten().collect() } }

impl<T> AsRef<[T]> for [T] | Vec<T> { fn as_ref(&self) -> &[T] { self } }

#[derive(Clone, Copy)] struct TryFromSliceError(());

pub fn array_from_fn<T, N>(f: fn(usize) -> T) -> Array<T, N> { identity(Vec::from_iter((0..length_of::<N>()).map(f))) }
impl<T, N> Array<T, N> {
    pub fn as_slice(&self) -> &[T] { self }
    pub fn as_mut_slice(&mut self) -> &mut [T] { self }
    pub fn map<U>(self, f: fn(T) -> U) -> Array<U, N> { array_from_fn(|index| f(self[index])) }
}
impl<T: Default, N> Default for Array<T, N> { fn default() -> Self { array_from_fn(|_| T::default()) } }
impl<T, N> AsRef<[T]> for Array<T, N> { fn as_ref(&self) -> &[T] { self } }
impl<T, N> TryFrom<Vec<T>> for Array<T, N> {
    type Error = Vec<T>;
    fn try_from(items: Vec<T>) -> Result<Self, Vec<T>> { Self::try_from(&items[..]).or(Err(items)) }
}
impl<T, N> TryFrom<&[T]> for Array<T, N> {
    type Error = TryFromSliceError;
    fn try_from(items: &[T]) -> Result<Self, Self::Error> {
        if items.len() == length_of::<N>() { Ok(identity(items)) } else { Err(TryFromSliceError(())) }
    }
}

impl<T> VecDeque<T> {
    pub fn make_contiguous(&mut self) -> &mut [T] { self }
    pub fn range(&self, range: Range<usize>) -> Iterator<&T> { self[range].iter() }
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

// The items are sorted.
#[derive(Clone, Default)] struct BinaryHeap<T>(Vec<T>);

impl<T> BinaryHeap<T> {
    pub fn new() -> Self { Self(vec![]) }
    pub fn from_iter(items: impl IntoIterator<Item = T>) -> Self {
        let mut all = Vec::from_iter(items);
        all.sort();
        Self(all)
    }
    pub fn len(&self) -> usize { self.0.len() }
    pub fn is_empty(&self) -> bool { self.0.is_empty() }
    pub fn clear(&mut self) { self.0.clear() }
    pub fn push(&mut self, item: T) { self.0.insert(self.0.partition_point(|other| *other < item), item) }
    pub fn pop(&mut self) -> Option<T> { self.0.pop() }
    pub fn peek(&self) -> Option<&T> { self.0.last() }
    pub fn iter(&self) -> Iterator<&T> { self.0.iter().rev() }
    pub fn into_iter(self) -> Iterator<T> { self.iter().cloned() }
    pub fn with_capacity(capacity: usize) -> Self { Self::new() }
    pub fn extend(&mut self, items: impl IntoIterator<Item = T>) { for item in items { self.push(item); } }
    pub fn into_sorted_vec(self) -> Vec<T> { self.0 }
}

impl<T> From<Vec<T>> for BinaryHeap<T> { fn from(items: Vec<T>) -> Self { Self::from_iter(items) } }
impl<T, N> From<Array<T, N>> for BinaryHeap<T> { fn from(items: Array<T, N>) -> Self { Self::from_iter(items) } }
