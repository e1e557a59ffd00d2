//! Types with parameters.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use crate::tests::same_as_rustc;

same_as_rustc! { struct_is_instantiated_for_each_type_argument:
    {
        #[derive(Clone, Debug, Default, PartialEq)]
        struct Clock<Id: Ord> {
            counts: BTreeMap<Id, u8>,
        }
        impl<Id> Clock<Id>
        where
            Id: Ord + Clone,
        {
            fn tick(&mut self, id: &Id) -> u8 {
                let count = self.counts.entry(id.clone()).or_default();
                *count += 1;
                *count
            }
        }
        let mut a = Clock::default();
        let mut b = Clock::<&str>::default();
        (a.tick(&1u8), a.tick(&1), b.tick(&"b"), format!("{a:?}"), b == b.clone())
    }
}

same_as_rustc! { alias_of_a_generic_enum_names_its_variants:
    {
        enum Either<A, B> {
            Left(A),
            Right { value: B },
        }
        type Same<T> = Either<T, T>;
        fn get<T>(either: Same<T>) -> T {
            let (Either::Left(value) | Either::Right { value }) = either;
            value
        }
        (get(Either::Left(1)), get(Same::Right { value: "a" }))
    }
}

same_as_rustc! { parameter_can_be_a_constant:
    {
        struct Counts<const N: usize>([u8; N]);
        impl<const N: usize> Counts<N> {
            fn new() -> Self { Self([N as u8; N]) }
        }
        const TWO: usize = 2;
        (Counts::<3>::new().0, Counts::<TWO>::new().0)
    }
}

same_as_rustc! { parameter_can_be_a_lifetime_or_a_marker:
    {
        struct Tagged<'a, T>(&'a str, PhantomData<T>);
        Tagged::<u8>("a", PhantomData).0
    }
}

same_as_rustc! { type_argument_selects_the_impl:
    {
        struct A<T>(T);
        impl A<u8> {
            fn f(&self) -> u8 { 1 }
        }
        impl A<bool> {
            fn f(&self) -> u8 { 2 }
        }
        (A(1).f(), A(true).f())
    }
}

same_as_rustc! { generic_types_of_std_can_be_named:
    {
        use std::collections::btree_map::{Iter, Keys};
        type Map = BTreeMap<u8, bool>;
        fn parts(map: &Map) -> (Iter<'_, u8, bool>, Keys<'_, u8, bool>) { (map.iter(), map.keys()) }
        let map = Map::from([(1, true)]);
        let (mut pairs, keys) = parts(&map);
        (*pairs.next().unwrap().1, keys.count())
    }
    {
        let sure: Result<u8, std::convert::Infallible> = Ok(1);
        sure.unwrap()
    }
}

same_as_rustc! { parameters_have_defaults:
    {
        type Outcome<T, E = u8> = Result<T, E>;
        let both: (Outcome<()>, Outcome<(), bool>) = (Err(255), Err(true));
        both
    }
    {
        struct Pair<A = u8, B = A>(A, B);
        let pair: Pair = Pair(200, 100);
        (Pair(true, 'a').1, pair.1.count_zeros())
    }
}
