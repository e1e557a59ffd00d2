//! Derived traits, also for types whose parts implement them by hand.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use crate::tests::same_as_rustc;

same_as_rustc! { derived_order_follows_the_declaration:
    {
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
        enum Kind { Low(u8), #[default] Middle, High { n: u8 } }
        #[derive(Clone, Default, PartialEq, PartialOrd)]
        struct Pair { second: u32, first: Kind }
        impl Pair {
            const N: u32 = 4;
            fn new() -> Self {
                Self { second: Self::N, ..Default::default() }
            }
        }
        let other = Pair { first: Kind::High { n: 0 }, second: 3 };
        (Pair::new() > other, Kind::Low(9) < Kind::default(), Kind::Middle.max(other.first) == Kind::Middle)
    }
}

same_as_rustc! { handwritten_ord_orders_collections_and_outer_types:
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
        let set = BTreeSet::from_iter(all.clone());
        let mut map = BTreeMap::new();
        map.extend(all.iter().map(|down| ((0, *down), down.0)));
        let order = (Outer::A(vec![Down(1)]) < Outer::A(vec![Down(2)]), Outer::A(vec![]).cmp(&Outer::B).is_lt());
        let most = (all.iter().max().unwrap().0, Down(1).max(Down(2)).0, Reverse(Down(1)) < Reverse(Down(2)));
        (all[0].0, set.range(Down(2)..).count(), map.into_values().collect::<Vec<_>>(), order, most)
    }
}

same_as_rustc! { handwritten_partial_ord_can_make_tuples_incomparable:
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
}

same_as_rustc! { handwritten_eq_decides_membership:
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
}

same_as_rustc! { handwritten_default_fills_outer_types:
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
        let mut node = Node::default();
        let mut map = HashMap::<u8, Term>::new();
        (std::mem::take(&mut node.term).0, node.all[1].0, node.none.unwrap_or_default().0, map.entry(1).or_default().0)
    }
}

same_as_rustc! { inherent_function_does_not_replace_a_derived_default:
    {
        #[derive(Default)]
        struct A(u8);
        impl A {
            fn default() -> A { A(1) }
        }
        None::<A>.unwrap_or_default().0
    }
}

same_as_rustc! { handwritten_clone_needs_no_bound_on_a_marker:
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
}

same_as_rustc! { derived_and_handwritten_hashes_equal_those_of_std:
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
