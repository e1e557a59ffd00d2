//! Which method a call runs if a type has several with the same name.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { private_method_is_passed_over:
    {
        mod a {
            pub struct S;
            impl S {
                fn id(&self) -> u8 { 1 }
                fn new() -> u8 { 1 }
                const N: u8 = 1;
            }
            pub fn inside() -> u8 { S.id() }
        }
        trait Id {
            const N: u8 = 2;
            fn id(&self) -> u8 { 2 }
            fn new() -> u8 { 2 }
        }
        impl Id for a::S {}
        (a::S.id(), a::S::new(), a::S::N, a::inside())
    }
    {
        mod a {
            pub mod b {
                pub struct S;
                impl S {
                    pub(super) fn near(&self) -> u8 { 1 }
                    pub(crate) fn far(&self) -> u8 { 1 }
                    pub(self) fn own(&self) -> u8 { 1 }
                }
            }
            pub fn parent() -> u8 { b::S.near() }
        }
        trait Id {
            fn near(&self) -> u8 { 2 }
            fn far(&self) -> u8 { 2 }
            fn own(&self) -> u8 { 2 }
        }
        impl Id for a::b::S {}
        (a::b::S.near(), a::b::S.far(), a::b::S.own(), a::parent())
    }
    {
        mod a {
            #[derive(Clone)]
            pub struct S(pub u8);
            impl S {
                fn clone(&self) -> S { S(9) }
            }
        }
        a::S(1).clone().0
    }
}

same_as_rustc! { trait_counts_only_where_it_is_in_scope:
    {
        mod a {
            pub trait Id: Sized {
                fn id(self) -> u8 { 2 }
            }
            pub mod again { pub use super::Id as _; }
            pub mod private { use super::Id; }
        }
        struct S;
        impl S {
            fn id(&self) -> u8 { 1 }
        }
        impl a::Id for S {}
        (
            S.id(),
            { use a::Id; S.id() },
            { use a::Id as _; S.id() },
            { use a::Id as Other; S.id() },
            { use a::*; S.id() },
            { use a::again::*; S.id() },
            { use a::private::*; S.id() },
            { use a::Id; { struct Id; S.id() } },
        )
    }
    {
        trait First {
            fn first(&self) -> Option<&u8> { None }
        }
        impl First for Vec<u8> {}
        mod a {
            pub fn f() -> Option<u8> { vec![1u8].first().copied() }
        }
        (vec![1u8].first().copied(), a::f())
    }
    {
        mod a {
            pub trait Id { fn id(&self) -> u8 { 1 } }
        }
        trait Id { fn id(&self) -> u8 { 2 } }
        impl a::Id for u8 {}
        impl Id for u8 {}
        0u8.id()
    }
    {
        mod a {
            pub trait Id: Sized {
                fn id(self) -> u8 { 2 }
                fn outer(self) -> u8;
            }
        }
        struct S;
        impl S {
            fn id(&self) -> u8 { 1 }
        }
        impl a::Id for S {
            fn outer(self) -> u8 { self.id() }
        }
        a::Id::outer(S)
    }
}

same_as_rustc! { trait_of_std_counts_only_if_it_is_imported:
    {
        struct Clock(u8);
        impl Clock {
            fn add(&self, ticks: u8) -> u8 { 10 * ticks }
        }
        impl std::ops::Add<u8> for Clock {
            type Output = u8;
            fn add(self, ticks: u8) -> u8 { self.0 + ticks }
        }
        (
            Clock(1).add(2),
            Clock(1) + 2,
            { use std::ops::Add; Clock(1).add(2) },
            { use std::ops::*; Clock(1).add(2) },
        )
    }
    {
        trait Own {
            fn not(&self) -> bool { true }
            fn index(&self, _: &u8) -> &u8 { &7 }
            fn hash(&self) -> u8 { 3 }
        }
        impl Own for bool {}
        impl Own for std::collections::BTreeMap<u8, u8> {}
        let map = std::collections::BTreeMap::from([(1u8, 2u8)]);
        (true.not(), true.hash(), *map.index(&1), map[&1])
    }
}

same_as_rustc! { operators_and_loops_ignore_methods_of_the_same_name:
    {
        trait Own {
            fn iter(&self) -> std::vec::IntoIter<&u8> { vec![&9].into_iter() }
        }
        impl Own for Vec<u8> {}
        let mut sum = 0;
        for n in &vec![1u8, 2] { sum += n; }
        sum
    }
    {
        #[derive(PartialEq, PartialOrd, Clone, Default)]
        struct S(u8);
        impl S {
            fn eq(&self, _: &S) -> bool { false }
            fn lt(&self, _: &S) -> bool { true }
            fn clone(&self) -> S { S(9) }
            fn default() -> S { S(8) }
        }
        let default: S = Default::default();
        (S(1) == S(1), S(2) < S(1), S(1).eq(&S(1)), vec![S(1)].clone()[0].0, S(1).clone().0, default.0, S::default().0)
    }
}

same_as_rustc! { type_parameter_has_only_the_methods_of_its_bounds:
    {
        trait A: Sized { fn id(&self) -> u8 { 1 } }
        trait B: Sized { fn id(self) -> u8 { 2 } }
        trait BelowA: A {}
        impl A for u8 {}
        impl B for u8 {}
        impl BelowA for u8 {}
        fn direct<T: A>(value: T) -> u8 { value.id() }
        fn inherited<T: BelowA>(value: T) -> u8 { value.id() }
        fn both<T: BelowA, U: B>(one: T, other: U) -> (u8, u8) { (one.id(), other.id()) }
        (direct(0), inherited(0), both(0, 0))
    }
    {
        trait Top: Sized { fn max(&self, _: Self) -> Self; }
        trait BelowTop: Top {}
        impl Top for u8 { fn max(&self, _: u8) -> u8 { 9 } }
        impl BelowTop for u8 {}
        fn inherited<T: BelowTop>(one: T, other: T) -> T { one.max(other) }
        fn ordered<T: Top + Ord>(one: T, other: T) -> T { one.max(other) }
        (inherited(1, 2), ordered(1, 2))
    }
    {
        trait A { fn id(&self) -> u8 { 1 } }
        trait B: Sized { fn id(self) -> u8 { 2 } }
        impl A for u8 {}
        impl<T> B for T {}
        fn f<T: A>(value: T) -> u8 { value.id() }
        f(0)
    }
}

same_as_rustc! { iterator_method_by_value_comes_before_one_that_borrows:
    {
        struct Down(u8);
        impl Iterator for Down {
            type Item = u8;
            fn next(&mut self) -> Option<u8> { self.0 = self.0.checked_sub(1)?; Some(self.0) }
        }
        impl Down {
            fn count(&self) -> usize { 99 }
            fn last(self) -> Option<u8> { Some(99) }
        }
        (Down(3).count(), (&Down(3)).count(), Down(3).last())
    }
    {
        trait Count { fn count(&self) -> usize { 99 } }
        impl Count for std::ops::Range<u8> {}
        (0u8..3).count()
    }
}

same_as_rustc! { collection_has_its_own_methods_before_those_of_a_trait:
    {
        use std::collections::VecDeque;
        trait Log {
            fn len(&self) -> usize { 99 }
            fn get(&self, _: usize) -> Option<&u8> { None }
        }
        impl Log for Vec<u8> {}
        impl Log for VecDeque<u8> {}
        let list = vec![1u8];
        let queue = VecDeque::from([1u8]);
        (list.len(), list.get(0).copied(), queue.len(), queue.get(0).copied())
    }
    {
        trait Bytes { fn as_bytes(&self) -> &[u8] { &[9] } }
        impl Bytes for String {}
        String::from("a").as_bytes().to_vec()
    }
}
