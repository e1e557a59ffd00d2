// Maps and sets. All keep their pairs sorted, so equal maps have the same value, and the same encoding.

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct BTreeMap<K, V>(Vec<(K, V)>);
#[derive(Clone, Default, Eq)] struct HashMap<K, V>(Vec<(K, V)>);

impl<K, V> BTreeMap<K, V> {
    // Returns the index at which a key belongs, and whether it is there.
    fn locate<Q: Ord>(&self, key: &Q) -> (usize, bool);
    fn indexes(&self) -> Iterator<usize> { numbers(0, self.0.len(), false) }
    pub fn iter(&self) -> Iterator<(&K, &V)> { identity(self.0.iter()) }
    pub fn split_off<Q>(&mut self, key: &Q) -> Self where K: Borrow<Q> { Self(self.0.split_off(self.locate(key).0)) }
    pub fn append(&mut self, other: &mut Self) { self.extend(take(other)); }
    pub fn first_key_value(&self) -> Option<(&K, &V)> { self.iter().next() }
    pub fn last_key_value(&self) -> Option<(&K, &V)> { self.iter().next_back() }
    pub fn pop_first(&mut self) -> Option<(K, V)> { if self.is_empty() { None } else { Some(self.0.remove(0)) } }
    pub fn pop_last(&mut self) -> Option<(K, V)> { self.0.pop() }
    pub fn first_entry(&mut self) -> Option<OccupiedEntry<K, V>> { self.entry_at(self.indexes().next()?) }
    pub fn last_entry(&mut self) -> Option<OccupiedEntry<K, V>> { self.entry_at(self.indexes().next_back()?) }
    fn entry_at(&mut self, index: usize) -> Option<OccupiedEntry<K, V>> {
        Some(OccupiedEntry { pairs: &mut self.0, index })
    }
    pub fn range<B: CopyOf<K>>(&self, keys: impl RangeBounds<B>) -> Iterator<(&K, &V)> {
        let (start, end) = self.limits(keys);
        identity(self.0.between(start, end).iter())
    }
    pub fn range_mut<B: CopyOf<K>>(&mut self, keys: impl RangeBounds<B>) -> Iterator<(&K, &mut V)> {
        let (start, end) = self.limits(keys);
        (start..end).map(|index| (&self.0[index].0, &mut self.0[index].1))
    }
    fn limits<B>(&self, keys: impl RangeBounds<B>) -> (usize, usize) {
        let before = |key: B| self.locate(&key).0;
        let after = |key: B| { let (index, is_there) = self.locate(&key); index + is_there as usize };
        let (start, end) = keys.bounds();
        if let Bound::Included(low) | Bound::Excluded(low) = start
            && let Bound::Included(high) | Bound::Excluded(high) = end
        {
            let is_void = matches!((start, end), (Bound::Excluded(_), Bound::Excluded(_))) && low == high;
            assert!(self.is_empty() || (B::cmp(&low, &high).is_le() && !is_void), "the range ends before it starts");
        }
        (
            match start { Bound::Included(key) => before(key), Bound::Excluded(key) => after(key), _ => 0 },
            match end { Bound::Included(key) => after(key), Bound::Excluded(key) => before(key), _ => self.len() },
        )
    }
}

// The same as `locate`, by `Eq` in place of `Ord`.
fn locate_equal<M, Q: Eq + Hash>(map: &M, key: &Q) -> (usize, bool);
// Returns the indexes of pairs, in the order of their keys' hashes.
fn shuffled<P>(pairs: &[P], seed: u32) -> Vec<usize>;
fn hash_seed() -> u32;

impl<K, V> HashMap<K, V> {
    fn locate<Q>(&self, key: &Q) -> (usize, bool) { locate_equal(self, key) }
    fn indexes(&self) -> Iterator<usize> { shuffled(&self.0, hash_seed()).into_iter() }
    pub fn with_capacity(capacity: usize) -> Self { Self::new() }
    pub fn iter(&self) -> Iterator<(&K, &V)> { self.indexes().map(|index| identity(self.0[index])) }
    pub fn reserve(&mut self, more: usize) {}
    pub fn drain(&mut self) -> Iterator<(K, V)> { take(self).into_iter() }
}

// Keys that are equal by an `impl PartialEq` may be at different places.
impl<K, V: PartialEq> PartialEq for HashMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.0.iter().all(|(key, value)| other.get(key) == Some(value))
    }
}

impl<K, V> BTreeMap<K, V> | HashMap<K, V> {
    pub fn new() -> Self { Self(vec![]) }
    pub fn from_iter(pairs: impl IntoIterator<Item = (K, V)>) -> Self {
        let mut map = Self::new();
        map.extend(pairs);
        map
    }
    pub fn len(&self) -> usize { self.0.len() }
    pub fn is_empty(&self) -> bool { self.0.is_empty() }
    pub fn clear(&mut self) { self.0.clear(); }
    pub fn contains_key<Q>(&self, key: &Q) -> bool where K: Borrow<Q> { self.locate(key).1 }
    pub fn index<Q>(&self, key: &Q) -> &V where K: Borrow<Q> { self.get(key).expect("the map has no such key") }
    pub fn get<Q>(&self, key: &Q) -> Option<&V> where K: Borrow<Q> {
        if let (index, true) = self.locate(key) { Some(&self.0[index].1) } else { None }
    }
    pub fn get_mut<Q>(&mut self, key: &Q) -> Option<&mut V> where K: Borrow<Q> {
        if let (index, true) = self.locate(key) { Some(&mut self.0[index].1) } else { None }
    }
    pub fn get_key_value<Q>(&self, key: &Q) -> Option<(&K, &V)> where K: Borrow<Q> {
        if let (index, true) = self.locate(key) { Some(identity(self.0[index])) } else { None }
    }
    pub fn remove<Q>(&mut self, key: &Q) -> Option<V> where K: Borrow<Q> {
        if let (index, true) = self.locate(key) { Some(self.0.remove(index).1) } else { None }
    }
    pub fn remove_entry<Q>(&mut self, key: &Q) -> Option<(K, V)> where K: Borrow<Q> {
        if let (index, true) = self.locate(key) { Some(self.0.remove(index)) } else { None }
    }
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (index, is_there) = self.locate(&key);
        if is_there { return Some(replace(&mut self.0[index].1, value)); }
        self.0.insert(index, (key, value));
        None
    }
    pub fn entry(&mut self, key: K) -> Entry<K, V> {
        match self.locate(&key) {
            (index, true) => Entry::Occupied(OccupiedEntry { pairs: &mut self.0, index }),
            (index, false) => Entry::Vacant(VacantEntry { pairs: &mut self.0, index, key }),
        }
    }
    pub fn extend<A: CopyOf<K>, B: CopyOf<V>>(&mut self, pairs: impl IntoIterator<Item = (A, B)>) {
        for (key, value) in pairs { self.insert(identity(key), identity(value)); }
    }
    pub fn retain(&mut self, f: fn(&K, &mut V) -> bool) {
        let mut is_kept = vec![true; self.len()];
        for index in self.indexes() { is_kept[index] = f(&self.0[index].0, &mut self.0[index].1); }
        self.0 = self.0.into_iter().zip(is_kept).filter(|pair| pair.1).map(|pair| pair.0).collect();
    }
    pub fn into_iter(self) -> Iterator<(K, V)> { identity(self.iter()) }
    pub fn iter_mut(&mut self) -> Iterator<(&K, &mut V)> {
        self.indexes().map(|index| (&self.0[index].0, &mut self.0[index].1))
    }
    pub fn keys(&self) -> Iterator<&K> { self.iter().map(|pair| pair.0) }
    pub fn values(&self) -> Iterator<&V> { self.iter().map(|pair| pair.1) }
    pub fn values_mut(&mut self) -> Iterator<&mut V> { self.indexes().map(|index| &mut self.0[index].1) }
    pub fn into_keys(self) -> Iterator<K> { self.keys().cloned() }
    pub fn into_values(self) -> Iterator<V> { self.values().cloned() }
}

impl<K, V, N> From<Array<(K, V), N>> for BTreeMap<K, V> | HashMap<K, V> {
    fn from(pairs: Array<(K, V), N>) -> Self { Self::from_iter(pairs) }
}

enum Entry<K, V> { Occupied(OccupiedEntry<K, V>), Vacant(VacantEntry<K, V>) }
struct OccupiedEntry<K, V> { pairs: &mut Vec<(K, V)>, index: usize }
struct VacantEntry<K, V> { pairs: &mut Vec<(K, V)>, index: usize, key: K }

impl<K, V> Entry<K, V> {
    pub fn key(&self) -> &K { match self { Self::Occupied(entry) => entry.key(), Self::Vacant(entry) => entry.key() } }
    pub fn or_insert(self, value: V) -> &mut V { self.or_insert_with(|| value) }
    pub fn or_default(self) -> &mut V where V: Default { self.or_insert_with(V::default) }
    pub fn or_insert_with_key(self, f: fn(&K) -> V) -> &mut V { self.or_insert_with(|| f(self.key())) }
    pub fn or_insert_with(self, f: fn() -> V) -> &mut V {
        match self {
            Self::Occupied(entry) => &mut entry.pairs[entry.index].1,
            Self::Vacant(entry) => entry.insert(f()),
        }
    }
    pub fn and_modify(self, f: fn(&mut V)) -> Self { if let Self::Occupied(entry) = self { f(entry.into_mut()); } self }
}

impl<K, V> OccupiedEntry<K, V> {
    pub fn key(&self) -> &K { &self.pairs[self.index].0 }
    pub fn get(&self) -> &V { &self.pairs[self.index].1 }
    pub fn get_mut(&mut self) -> &mut V { &mut self.pairs[self.index].1 }
    pub fn into_mut(self) -> &mut V { &mut self.pairs[self.index].1 }
    pub fn insert(&mut self, value: V) -> V { replace(self.get_mut(), value) }
    pub fn remove(self) -> V { self.remove_entry().1 }
    pub fn remove_entry(self) -> (K, V) { self.pairs.remove(self.index) }
}

impl<K, V> VacantEntry<K, V> {
    pub fn key(&self) -> &K { &self.key }
    pub fn into_key(self) -> K { self.key }
    pub fn insert(self, value: V) -> &mut V {
        self.pairs.insert(self.index, (self.key, value));
        &mut self.pairs[self.index].1
    }
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)] struct BTreeSet<T>(BTreeMap<T, ()>);
#[derive(Clone, Default, PartialEq, Eq)] struct HashSet<T>(HashMap<T, ()>);

impl<T> BTreeSet<T> {
    pub fn new() -> Self { Self(BTreeMap::new()) }
    pub fn first(&self) -> Option<&T> { self.iter().next() }
    pub fn last(&self) -> Option<&T> { self.iter().next_back() }
    pub fn pop_first(&mut self) -> Option<T> { Some(self.0.pop_first()?.0) }
    pub fn pop_last(&mut self) -> Option<T> { Some(self.0.pop_last()?.0) }
    pub fn range<B: CopyOf<T>>(&self, items: impl RangeBounds<B>) -> Iterator<&T> {
        self.0.range(items).map(|pair| pair.0)
    }
    pub fn append(&mut self, other: &mut Self) { self.0.append(&mut other.0); }
    pub fn split_off<Q>(&mut self, item: &Q) -> Self where T: Borrow<Q> { Self(self.0.split_off(item)) }
}

impl<T> HashSet<T> {
    pub fn new() -> Self { Self(HashMap::new()) }
    pub fn with_capacity(capacity: usize) -> Self { Self::new() }
    pub fn drain(&mut self) -> Iterator<T> { take(self).into_iter() }
}

impl<T> BTreeSet<T> | HashSet<T> {
    pub fn from_iter(items: impl IntoIterator<Item = T>) -> Self { let mut set = Self::new(); set.extend(items); set }
    pub fn len(&self) -> usize { self.0.len() }
    pub fn is_empty(&self) -> bool { self.0.is_empty() }
    pub fn clear(&mut self) { self.0.clear(); }
    pub fn contains<Q>(&self, item: &Q) -> bool where T: Borrow<Q> { self.0.locate(item).1 }
    pub fn get<Q>(&self, item: &Q) -> Option<&T> where T: Borrow<Q> { Some(self.0.get_key_value(item)?.0) }
    pub fn insert(&mut self, item: T) -> bool { self.0.insert(item, ()).is_none() }
    pub fn replace(&mut self, item: T) -> Option<T> { let old = self.take(&item); self.insert(item); old }
    pub fn remove<Q>(&mut self, item: &Q) -> bool where T: Borrow<Q> { self.0.remove(item).is_some() }
    pub fn take<Q>(&mut self, item: &Q) -> Option<T> where T: Borrow<Q> { Some(self.0.remove_entry(item)?.0) }
    pub fn extend<A: CopyOf<T>>(&mut self, items: impl IntoIterator<Item = A>) {
        for item in items { self.insert(identity(item)); }
    }
    pub fn retain(&mut self, f: fn(&T) -> bool) { self.0.retain(|item, _| f(item)); }
    pub fn into_iter(self) -> Iterator<T> { self.0.into_keys() }
    pub fn iter(&self) -> Iterator<&T> { self.0.keys() }
    pub fn is_subset(&self, other: &Self) -> bool { self.0.0.iter().all(|pair| other.contains(&pair.0)) }
    pub fn is_superset(&self, other: &Self) -> bool { other.is_subset(self) }
    pub fn is_disjoint(&self, other: &Self) -> bool { !self.0.0.iter().any(|pair| other.contains(&pair.0)) }
    pub fn difference(&self, other: &Self) -> Iterator<&T> { self.iter().filter(|item| !other.contains(*item)) }
    pub fn intersection(&self, other: &Self) -> Iterator<&T> { self.iter().filter(|item| other.contains(*item)) }
    pub fn union(&self, other: &Self) -> Iterator<&T> { let mut all = *self; all.extend(other); all.iter() }
    pub fn symmetric_difference(&self, other: &Self) -> Iterator<&T> {
        self.union(other).filter(|item| self.contains(*item) != other.contains(*item))
    }
}

impl<T, N> From<Array<T, N>> for BTreeSet<T> | HashSet<T> {
    fn from(items: Array<T, N>) -> Self { Self::from_iter(items) }
}
impl<T> BitOr for &BTreeSet<T> | &HashSet<T> {
    type Output = Self::Set;
    fn bitor(self, other: Self) -> Self::Output { self.union(other).cloned().collect() }
}
impl<T> BitAnd for &BTreeSet<T> | &HashSet<T> {
    type Output = Self::Set;
    fn bitand(self, other: Self) -> Self::Output { self.intersection(other).cloned().collect() }
}
impl<T> Sub for &BTreeSet<T> | &HashSet<T> {
    type Output = Self::Set;
    fn sub(self, other: Self) -> Self::Output { self.difference(other).cloned().collect() }
}

trait BorrowedSet { type Set; }
impl<S> BorrowedSet for &S { type Set = S; }
