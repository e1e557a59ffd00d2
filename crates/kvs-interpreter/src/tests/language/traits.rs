//! Which implementation a call of a trait's method runs.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::ops::{Add, Sub};

use crate::tests::same_as_rustc;

same_as_rustc! { associated_items_are_chosen_by_the_implementing_type:
    {
        trait Crdt: Clone {
            type Value;
            const NAME: &'static str = "any";
            fn bottom() -> Self;
            fn merge(&mut self, other: &Self);
            fn value(&self) -> Self::Value;
            fn joined(&self, other: &Self) -> Self {
                let mut own = self.clone();
                own.merge(other);
                own
            }
        }
        impl Crdt for u8 {
            type Value = u32;
            const NAME: &'static str = "max";
            fn bottom() -> u8 { 0 }
            fn merge(&mut self, other: &u8) { *self = *other.max(self) }
            fn value(&self) -> u32 { *self as u32 * 1000 }
        }
        impl<A: Crdt, B: Crdt> Crdt for (A, B) {
            type Value = (A::Value, B::Value);
            fn bottom() -> Self { (A::bottom(), Crdt::bottom()) }
            fn merge(&mut self, other: &Self) {
                self.0.merge(&other.0);
                Crdt::merge(&mut self.1, &other.1)
            }
            fn value(&self) -> Self::Value { (self.0.value(), self.1.value()) }
        }
        fn total<C: Crdt>(all: &[C]) -> (C::Value, &str) {
            (all.iter().fold(C::bottom(), |a, b| a.joined(b)).value(), C::NAME)
        }
        (total(&[3]), total(&[(1, (2, 3)), (4, (0, 5))]).0.1.0, total(&[(1, 1)]).1)
    }
}

same_as_rustc! { argument_type_chooses_among_impls_of_a_generic_trait:
    {
        trait Put<T> {
            fn put(&self, value: T) -> u8;
        }
        impl Put<bool> for () {
            fn put(&self, _: bool) -> u8 { 1 }
        }
        impl Put<i32> for () {
            fn put(&self, _: i32) -> u8 { 2 }
        }
        impl Put<u8> for () {
            fn put(&self, _: u8) -> u8 { 3 }
        }
        (().put(true), ().put(0), ().put(0u8))
    }
}

same_as_rustc! { blanket_impl_applies_to_each_type_with_the_bound:
    {
        trait Loud {
            fn loud(&self) -> String;
        }
        impl<T: ToString> Loud for T {
            fn loud(&self) -> String { self.to_string() + "!" }
        }
        (1.loud(), "a".loud())
    }
}

same_as_rustc! { impl_overrides_a_default_method:
    {
        trait Size {
            fn size(&self) -> u8 { 1 }
        }
        impl Size for u8 {}
        impl Size for bool {
            fn size(&self) -> u8 { 2 }
        }
        ([1u8].iter().map(Size::size).sum::<u8>(), [true].iter().map(Size::size).sum::<u8>())
    }
}

same_as_rustc! { bounds_can_be_traits_of_std:
    {
        fn name(a: impl Into<String>, b: impl AsRef<str>, c: impl AsRef<[u8]>) -> (usize, usize, u8) {
            (a.into().len(), b.as_ref().chars().count(), c.as_ref()[0])
        }
        (name("é", "é", "a"), name('c', String::from("ab"), vec![7]))
    }
    {
        fn sum<T: Add<Output = T> + Default + Copy>(all: &[T]) -> T { all.iter().fold(T::default(), |a, b| a + *b) }
        sum(&[1u8, 2])
    }
    {
        fn last<I>(items: I) -> Option<I::Item>
        where
            I: IntoIterator,
            I::Item: Ord,
        {
            items.into_iter().max()
        }
        last([1, 3, 2])
    }
}

same_as_rustc! { generic_code_calls_its_bound_instead_of_an_inherent_method:
    {
        struct A;
        impl A {
            fn id(&self) -> u8 { 1 }
        }
        trait Id {
            fn id(&self) -> u8;
            fn twice(&self) -> u8 { 2 * self.id() }
        }
        impl Id for A {
            fn id(&self) -> u8 { 10 + self.id() }
        }
        fn both<T: Id>(all: &[T]) -> (u8, u8, u8) { (all[0].id(), A.id(), T::id(&all[0])) }
        (A.id(), A.twice(), both(&[A]))
    }
    {
        trait Len {
            fn len(&self) -> usize;
        }
        impl Len for String {
            fn len(&self) -> usize { 99 }
        }
        fn len(text: &impl Len) -> usize { text.len() }
        (len(&String::new()), String::new().len())
    }
}

same_as_rustc! { reference_can_have_its_own_impl:
    {
        trait Id {
            fn id(&self) -> u8;
        }
        impl Id for u8 {
            fn id(&self) -> u8 { 1 }
        }
        impl Id for &u8 {
            fn id(&self) -> u8 { 2 }
        }
        fn id<T: Id + Clone>(value: T) -> u8 { value.clone().id() }
        (id(&0), id(0), (&0u8).id())
    }
}

same_as_rustc! { bound_chooses_between_traits_with_the_same_method:
    {
        trait A {
            fn f(&self) -> u8 { 1 }
        }
        trait B {
            fn f(&self) -> u8 { 2 }
        }
        impl A for u8 {}
        impl B for u8 {}
        fn f(value: impl B) -> u8 { value.f() }
        (f(0), A::f(&0))
    }
    {
        trait Top {
            fn max(&self) -> u8 { 9 }
        }
        impl Top for u8 {}
        fn top(value: impl Top) -> u8 { value.max() }
        top(1)
    }
}

same_as_rustc! { bounds_on_associated_types_choose_their_methods:
    {
        struct S;
        impl S {
            fn id(&self) -> u8 { 1 }
        }
        trait Id {
            fn id(&self) -> u8 { 2 }
        }
        impl Id for S {}
        trait Make {
            type Made;
            fn make(&self) -> Self::Made;
        }
        impl Make for () {
            type Made = S;
            fn make(&self) -> S { S }
        }
        fn items<T: Id, I: IntoIterator<Item = T>>(all: I) -> u8 { all.into_iter().map(|item| item.id()).sum() }
        fn parts<I: IntoIterator>(all: I) -> u8
        where
            I::Item: Id,
        {
            all.into_iter().map(|item| item.id()).sum()
        }
        fn called<T: Id, F: Fn() -> T>(f: F) -> u8 { f().id() }
        fn named(all: impl IntoIterator<Item = S>, maker: impl Make<Made = S>) -> u8 {
            all.into_iter().map(|item| item.id()).sum::<u8>() + maker.make().id()
        }
        fn next<I: Iterator>(mut all: I) -> u8
        where
            I::Item: Id,
        {
            all.next().unwrap().id()
        }
        (next([S].into_iter()), items([S]), parts(vec![S]), called(|| S), named([S], ()))
    }
}

same_as_rustc! { associated_type_can_be_returned:
    {
        fn less<T: Sub>(one: T, other: T) -> T::Output { one - other }
        less(3u8, 1)
    }
}

same_as_rustc! { trait_method_can_share_its_name_with_one_of_std:
    {
        trait Stack {
            fn push(&mut self, item: u8);
            fn abs(self) -> u8
            where
                Self: Sized,
            {
                7
            }
        }
        impl Stack for Vec<u8> {
            fn push(&mut self, item: u8) {
                Vec::push(self, item);
                self.push(0)
            }
        }
        impl Stack for u8 {
            fn push(&mut self, _: u8) {}
        }
        let mut all = vec![];
        Stack::push(&mut all, 1);
        (all, 1u8.abs())
    }
}

same_as_rustc! { qualified_path_names_the_impl:
    { (<[u8; 2]>::default(), <u8 as From<bool>>::from(true), <Vec<u8>>::new(), <u8 as Add>::add(1, 2)) }
}
