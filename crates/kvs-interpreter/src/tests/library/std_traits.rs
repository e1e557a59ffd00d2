//! Handwritten `impl` blocks for the traits of `std`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::num::ParseIntError;
use std::ops::{Add, AddAssign, BitAnd, BitOr, BitXor, Div, DivAssign, Mul, MulAssign, Rem, Sub, SubAssign};
use std::str::FromStr;

use crate::tests::same_as_rustc;

same_as_rustc! { into_calls_the_matching_impl:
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
    {
        struct Id(u8);
        impl Into<u8> for Id {
            fn into(self) -> u8 { self.0 + 1 }
        }
        let number: u8 = Id(1).into();
        number
    }
}

same_as_rustc! { parse_calls_from_str:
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
}

same_as_rustc! { question_mark_converts_the_error:
    { fn f() -> Result<u8, String> { Err("no")? } f() }
}

same_as_rustc! { operators_call_their_traits:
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

same_as_rustc! { own_iterator_gets_all_adapters:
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
}

same_as_rustc! { own_collection_is_collected_extended_and_iterated:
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
}
