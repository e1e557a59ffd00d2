//! Hand-written `impl` blocks for the traits of `std`.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::num::ParseIntError;
use std::ops::{Add, AddAssign, BitAnd, BitOr, BitXor, Div, DivAssign, Mul, MulAssign, Rem, Sub, SubAssign};
use std::str::FromStr;

use super::same;

same! { derived_code_calls_the_impls_of_its_parts:
    {
        #[derive(Clone, Copy, PartialEq, Eq)]
        struct Down(u8);
        impl Ord for Down {
            fn cmp(&self, other: &Self) -> Ordering { other.0.cmp(&self.0) }
        }
        impl PartialOrd for Down {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> { Some(self.cmp(other)) }
        }
        #[derive(PartialEq, Eq, PartialOrd, Ord)]
        enum Outer {
            A(Vec<Down>),
            B,
        }
        let mut all = vec![Down(1), Down(3), Down(2)];
        all.sort();
        let (set, mut map) = (BTreeSet::from_iter(all.clone()), BTreeMap::new());
        map.extend(all.iter().map(|down| ((0, *down), down.0)));
        let order = (Outer::A(vec![Down(1)]) < Outer::A(vec![Down(2)]), Outer::A(vec![]).cmp(&Outer::B).is_lt());
        let most = (all.iter().max().unwrap().0, Down(1).max(Down(2)).0, Reverse(Down(1)) < Reverse(Down(2)));
        (all[0].0, set.range(Down(2)..).count(), map.into_values().collect::<Vec<_>>(), order, most)
    }
    {
        #[derive(PartialEq)]
        struct Pair(u8, u8);
        impl PartialOrd for Pair {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                let (a, b) = (self.0.cmp(&other.0), self.1.cmp(&other.1));
                (a == b || a.is_eq() || b.is_eq()).then_some(a.then(b))
            }
        }
        [Pair(0, 2), Pair(1, 1), Pair(2, 2)].map(|pair| {
            let (own, other) = ((pair, 0), (Pair(1, 1), 1));
            (own < other, own >= other, own.0 <= other.0, own.0 > other.0, own.partial_cmp(&other).is_none())
        })
    }
    {
        #[derive(Clone, Eq)]
        struct Name(u8, u8);
        impl PartialEq for Name {
            fn eq(&self, other: &Self) -> bool { self.1 == other.1 }
        }
        impl Hash for Name {
            fn hash<H: Hasher>(&self, state: &mut H) { self.1.hash(state) }
        }
        let set = HashSet::from([Name(1, 1), Name(2, 1), Name(3, 2)]);
        let is_same = set == HashSet::from([Name(0, 2), Name(9, 1)]);
        (
            set.len(),
            set.get(&Name(7, 1)).unwrap().0,
            is_same,
            [Name(1, 5)].contains(&Name(2, 5)),
            Some(Name(0, 0)) != None,
        )
    }
    {
        struct Term(u8);
        impl Default for Term {
            fn default() -> Self { Term(7) }
        }
        #[derive(Default)]
        struct Node {
            term: Term,
            all: [Term; 2],
            none: Option<Term>,
        }
        let (mut node, mut map) = (Node::default(), HashMap::<u8, Term>::new());
        (std::mem::take(&mut node.term).0, node.all[1].0, node.none.unwrap_or_default().0, map.entry(1).or_default().0)
    }
    { let mut m = BTreeMap::from([(1, 2)]); (m.get_mut(&1) == Some(&mut 2), m.get_mut(&1) < Some(&mut 1)) }
    { let (kept, given) = (Some(String::from("a")), String::from("a")); kept.as_deref() == Some(&given) }
}

same! { the_default_hasher_is_that_of_std:
    {
        fn hash(value: impl Hash) -> u64 {
            let mut state = DefaultHasher::new();
            value.hash(&mut state);
            state.finish()
        }
        #[derive(Hash)]
        enum Kind {
            A,
            B(i8, bool),
        }
        #[derive(Hash)]
        enum Only {
            A(char),
        }
        struct Own(u16);
        impl Hash for Own {
            fn hash<H: Hasher>(&self, state: &mut H) {
                state.write_u8(1);
                state.write_u32(self.0.into())
            }
        }
        [
            hash("a"),
            hash((1u64, String::from("bc"))),
            hash(vec![Kind::A, Kind::B(-1, true)]),
            hash(Only::A('é')),
            hash([Some(Own(3))]),
            hash(BTreeSet::from([1u8])),
        ]
    }
    {
        let mut state = DefaultHasher::default();
        state.write(b"ab");
        state.write_u64(1);
        state.write_usize(2);
        state.finish()
    }
}

same! { values_are_converted:
    {
        struct Id(String);
        impl From<&str> for Id {
            fn from(text: &str) -> Self { Id(text.into()) }
        }
        impl From<u8> for Id {
            fn from(number: u8) -> Self { Id(number.to_string()) }
        }
        impl From<Id> for usize {
            fn from(id: Id) -> usize { id.0.len() }
        }
        fn size(id: impl Into<Id>) -> usize { id.into().into() }
        (size("abc"), size(10), size(Id::from("a")))
    }
    { struct Id(u8); impl Into<u8> for Id { fn into(self) -> u8 { self.0 + 1 } } let number: u8 = Id(1).into(); number }
    {
        #[derive(serde::Serialize)]
        enum Bad {
            Number,
            Odd(u8),
        }
        impl From<ParseIntError> for Bad {
            fn from(_: ParseIntError) -> Bad { Bad::Number }
        }
        struct Even(u8);
        impl TryFrom<u8> for Even {
            type Error = Bad;
            fn try_from(n: u8) -> Result<Self, Self::Error> { if n % 2 == 0 { Ok(Even(n)) } else { Err(Bad::Odd(n)) } }
        }
        impl FromStr for Even {
            type Err = Bad;
            fn from_str(s: &str) -> Result<Even, Bad> {
                let n: u8 = s.parse()?;
                n.try_into()
            }
        }
        ["2", "3", "x"].map(|text| text.parse::<Even>().map(|even| even.0))
    }
    { fn f() -> Result<u8, String> { Err("no")? } f() }
}

same! { operators_call_their_traits:
    {
        #[derive(Clone, Copy, serde::Serialize)]
        struct N(u8);
        impl Add for N {
            type Output = N;
            fn add(self, other: N) -> N { N(self.0.add(other.0)) }
        }
        impl Add<u8> for &N {
            type Output = u8;
            fn add(self, other: u8) -> u8 { self.0 + other + 100 }
        }
        impl Sub for N {
            type Output = bool;
            fn sub(self, other: N) -> bool { self.0.sub(other.0) == 0 }
        }
        impl Mul<N> for u8 {
            type Output = N;
            fn mul(self, other: N) -> N { N(self.mul(other.0)) }
        }
        impl Div<u8> for N {
            type Output = u8;
            fn div(self, by: u8) -> u8 { self.0.div(by) }
        }
        impl Rem<u8> for N {
            type Output = u8;
            fn rem(self, _: u8) -> u8 { 1 }
        }
        impl BitAnd for N {
            type Output = u8;
            fn bitand(self, _: N) -> u8 { 2 }
        }
        impl BitOr for N {
            type Output = u8;
            fn bitor(self, _: N) -> u8 { 3 }
        }
        impl BitXor for N {
            type Output = u8;
            fn bitxor(self, _: N) -> u8 { 4 }
        }
        impl AddAssign<u8> for N {
            fn add_assign(&mut self, by: u8) { self.0.add_assign(by) }
        }
        impl SubAssign for N {
            fn sub_assign(&mut self, by: N) { self.0.sub_assign(by.0) }
        }
        impl MulAssign<u8> for N {
            fn mul_assign(&mut self, by: u8) { self.0 *= by }
        }
        impl DivAssign<u8> for N {
            fn div_assign(&mut self, by: u8) { self.0 /= by }
        }
        let mut n = N(1) + N(2);
        n += 4;
        n -= N(1);
        n *= 3;
        n /= 2;
        (n, &n + 1, n - n, 2 * n, n / 2, n % 2, n & n, n | n, n ^ n)
    }
}

same! { own_types_are_iterators_and_collections:
    {
        #[derive(Clone)]
        struct Countdown(u8);
        impl Iterator for Countdown {
            type Item = u8;
            fn next(&mut self) -> Option<Self::Item> {
                self.0 = self.0.checked_sub(1)?;
                Some(self.0)
            }
        }
        fn evens(from: u8) -> impl Iterator<Item = u8> {
            let mut all = Countdown(from);
            all.next();
            all.filter(|n| n % 2 == 0)
        }
        fn first(mut all: impl Iterator<Item = u8>) -> Option<u8> { all.next() }
        let mut all = Countdown(9);
        let mut seen = vec![all.next(), all.find(|n| n % 3 == 0), all.by_ref().take(2).last(), first(&mut all)];
        for n in &mut all {
            seen.push(Some(n));
            break;
        }
        seen.extend(all.clone().into_iter().map(Some));
        (seen, all.size_hint(), first(all), evens(6).chain(Countdown(2)).collect::<Vec<_>>(), [1].iter().size_hint())
    }
    {
        struct Bag<T>(Vec<T>);
        struct Drain<T>(<Vec<T> as IntoIterator>::IntoIter);
        impl<T> Iterator for Drain<T> {
            type Item = T;
            fn next(&mut self) -> Option<T> { self.0.next_back() }
        }
        impl<T> IntoIterator for Bag<T> {
            type Item = T;
            type IntoIter = Drain<T>;
            fn into_iter(self) -> Drain<T> { Drain(self.0.into_iter()) }
        }
        impl<'a, T> IntoIterator for &'a Bag<T> {
            type Item = &'a T;
            type IntoIter = std::slice::Iter<'a, T>;
            fn into_iter(self) -> Self::IntoIter { self.0.iter() }
        }
        impl<T> Extend<T> for Bag<T> {
            fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) { self.0.extend(items.into_iter().skip(1)) }
        }
        impl<T> FromIterator<T> for Bag<T> {
            fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
                let mut bag = Bag(vec![]);
                bag.extend(items);
                bag
            }
        }
        let mut bag: Bag<u8> = (0..4).collect();
        bag.extend(Bag(vec![7, 8]));
        let mut seen = Vec::from_iter((&bag).into_iter().copied());
        for item in &bag {
            seen.push(*item);
        }
        (seen, bag.into_iter().collect::<Vec<_>>())
    }
    {
        struct Id<T>(u8, std::marker::PhantomData<T>);
        impl<T> Clone for Id<T> {
            fn clone(&self) -> Self { *self }
        }
        impl<T> Copy for Id<T> {}
        struct Named<T> {
            id: Id<T>,
            name: String,
        }
        impl<T> Clone for Named<T> {
            fn clone(&self) -> Self { Named { id: self.id, name: self.name.clone() } }
        }
        let all = vec![Named::<Vec<u8>> { id: Id(1, std::marker::PhantomData), name: "a".into() }; 2];
        (all.clone()[1].id.0, all[0].clone().name)
    }
    { (<[u8; 2]>::default(), <u8 as From<bool>>::from(true), <Vec<u8>>::new(), <u8 as Add>::add(1, 2)) }
}

same! { eq_and_ne_compare_the_same_types_as_their_operators:
    {
        let name = String::from("n1");
        (name.eq("n1"), name.ne("n1"), name.eq(&"n2"), name.eq(&name), "n1".eq(&name), (&name).ne("n2"), name)
    }
    {
        let name = String::from("n1");
        (String::eq(&name, "n1"), PartialEq::ne(&name, "n1"), str::eq("n2", &name))
    }
    {
        let list = vec![1u8, 2];
        (list.eq(&[1, 2]), list.ne(&list[..1]), list[..].eq(&list), [1, 2].eq(&list[..]), list.iter().eq(&list))
    }
    {
        let mut names = vec![String::from("a")];
        (names.eq(&["a"]), names.iter_mut().any(|name| (*name).eq("a")), names.iter().any(|name| name.eq(&"b")))
    }
    {
        fn is_same<T: PartialEq>(one: &T, other: &T) -> bool { one.eq(&other) }
        (is_same(&String::new(), &String::new()), 1u8.eq(&2), Some(1).ne(&None))
    }
}
