//! Generic types, modules and imports.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use super::same;

same! { types_have_parameters:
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
        let (mut a, mut b) = (Clock::default(), Clock::<&str>::default());
        (a.tick(&1u8), a.tick(&1), b.tick(&"b"), format!("{a:?}"), b == b.clone())
    }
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
    {
        struct Counts<const N: usize>([u8; N]);
        impl<const N: usize> Counts<N> {
            fn new() -> Self { Self([N as u8; N]) }
        }
        const TWO: usize = 2;
        (Counts::<3>::new().0, Counts::<TWO>::new().0)
    }
    { struct Tagged<'a, T>(&'a str, PhantomData<T>); Tagged::<u8>("a", PhantomData).0 }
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
    {
        #[derive(Clone, Copy, PartialEq, PartialOrd, serde::Serialize)]
        #[serde(rename_all = "snake_case")]
        #[repr(u8)]
        enum Level {
            High = 7,
            Low = 2,
            Next,
        }
        (Level::Next as u8, Level::High > Level::Low, Level::Next)
    }
    {
        #[cfg_attr(any(), derive(Missing))]
        #[cfg_attr(not(any()), derive(Default), allow(unused))]
        struct A(u8);
        #[cfg(any(any(), not(all())))]
        struct A;
        A::default().0
    }
    { let mut range = 1..4; range.end += 1; (range.start, range.len()) }
    {
        use std::collections::btree_map::{Iter, Keys};
        type Map = BTreeMap<u8, bool>;
        fn parts(map: &Map) -> (Iter<'_, u8, bool>, Keys<'_, u8, bool>) { (map.iter(), map.keys()) }
        let map = Map::from([(1, true)]);
        let (mut pairs, keys) = parts(&map);
        (*pairs.next().unwrap().1, keys.count())
    }
    { let sure: Result<u8, std::convert::Infallible> = Ok(1); sure.unwrap() }
    { type Outcome<T, E = u8> = Result<T, E>; let both: (Outcome<()>, Outcome<(), bool>) = (Err(255), Err(true)); both }
    { struct Pair<A = u8, B = A>(A, B); let pair: Pair = Pair(200, 100); (Pair(true, 'a').1, pair.1.count_zeros()) }
    { #[derive(PartialEq, PartialOrd)] enum Vote { Yes = 1, No = -1 } (Vote::No as i8, Vote::No < Vote::Yes) }
    { struct A(u8); impl A { fn f(self: &mut Self) -> u8 { self.0 } } A(1).f() }
    { static LIMIT: u8 = 3; LIMIT }
}

same! { names_are_local_to_their_modules:
    {
        mod a {
            pub fn f() -> u8 { 1 }
            pub mod b {
                pub fn f() -> u8 { super::f() + self::g() }
                fn g() -> u8 { 5 }
            }
        }
        fn f() -> u8 { 9 }
        (
            f(),
            a::f(),
            a::b::f(),
            {
                use a::f;
                f()
            },
            {
                use a::b::*;
                f()
            },
            {
                use a::b::{self as c};
                c::f()
            },
        )
    }
    { mod a { pub use self::b::Id as Name; mod b { pub struct Id(pub u8); } } a::Name(1).0 }
    {
        let a = {
            struct S(u8);
            impl S {
                fn f() -> u8 { 1 }
            }
            S::f()
        };
        struct S;
        impl S {
            fn f() -> u8 { 2 }
        }
        (a, S::f())
    }
    { use std::cmp::{Ordering::Less as Lower, max as larger}; (1.cmp(&2) == Lower, larger(1, 2)) }
    { use std::cmp::max; fn f() -> u8 { fn max(_: u8, _: u8) -> u8 { 0 } max(1, 2) } (f(), max(1, 2)) }
    { mod merge { pub fn merge() -> u8 { 1 } } use merge::merge; merge() }
    { struct Ping { n: u8 } enum Message { Ping(Ping) } use Message::*; let Ping(inner) = Ping(Ping { n: 1 }); inner.n }
}

same! { a_glob_imports_only_what_is_public:
    {
        mod a {
            fn f() -> u8 { 1 }
            use std::fmt::Result;
        }
        mod b {
            pub fn f() -> u8 { 2 }
        }
        use a::*;
        use b::*;
        let result: Result<u8, u8> = Ok(f());
        result
    }
    { mod a { fn f() -> u8 { 1 } pub mod b { use super::*; pub fn g() -> u8 { f() } } } a::b::g() }
}

same! { a_name_of_the_file_hides_the_preludes:
    { type Result<T> = std::result::Result<T, u8>; fn f() -> Result<u8> { Err(1) } f() }
    { enum Option { None, Some } use Option::*; (None as u8, Some as u8, [1].first().is_some()) }
    { struct Vec(u8); struct String; type NodeId = bool; let id: NodeId = true; (Vec(1).0, vec![id], format!("{id}")) }
    { struct Option(u8); mod m { pub fn f() -> Option<u8> { Some(2) } } (Option(1).0, m::f()) }
    { trait Merge { fn merge(self) -> u8; } impl Merge for u8 { fn merge(self) -> u8 { 3 } } 1.merge() }
    { trait Process { fn pid(&self) -> u8; } impl Process for () { fn pid(&self) -> u8 { 4 } } ().pid() }
    { use std::fmt::Result; fn f() -> Result { Ok(()) } f().is_ok() }
}
