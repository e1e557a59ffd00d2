//! The core of the language: integers, references, patterns, control flow, closures and type inference.

use std::collections::{BTreeMap, BTreeSet};

use super::same;

same! { integers_have_their_inferred_types:
    { (1 + 2 * 3 - 4 / 2 % 3, -7 / 2, -7 % 2, 1 << 4 >> 1, 6 & 3 | 8 ^ 1, !5u8, !5i32, true ^ true | false) }
    { let a = 200; let b: u8 = a; a + 100 }
    { let a = 200; let b: u16 = a; a + 100 }
    { let mut n = 0; n -= 1; vec![1][..n].len() }
    { 2_000_000_000 + 2_000_000_000 }
    { (300 as u32 as u8, -1i32 as u64, 200u8 as i8, true as usize, 5_000_000_000 as u64, 0xff_u8 << 4) }
    { let zero = 0; 1 / zero }
    { 1u32 << 32 }
    { i32::MIN % -1 }
    { u64::MAX * u64::MAX }
    { let (a, b) = (&3, &4); (a + b, a * 2, a < b, *a == 3, a.max(b), -a) }
}

same! { a_mutable_reference_reaches_its_place_and_no_copy:
    { let mut a = (1, vec![2]); let b = a.clone(); let r = &mut a.1; r.push(3); r[0] += 5; (a, b) }
    { let mut a = Some((1, 2)); if let Some((x, _)) = &mut a { *x = 7; } a }
    { let mut a = Some(1); if let Some(mut x) = a { x = 7; } a }
    { let mut a = Some(1); match a { Some(ref mut x) if *x > 0 => *x += 1, _ => {} } a }
    { let (mut a, mut b) = (1, 2); let mut r = &mut a; *r += 1; r = &mut b; *r += 5; (a, b) }
    { let mut a = 1; let r = &mut { a }; *r = 2; a }
    { let a = 1; let r = &mut &a; *r = &2; a }
    { fn first(v: &mut [u32]) -> &mut u32 { &mut v[0] } let mut v = vec![1]; *first(&mut v) = 9; v }
    { fn cut(v: &mut &[u8]) { *v = &v[1..]; } let v = vec![1, 2]; let mut r = &v[..]; cut(&mut r); (r.len(), v.len()) }
    { let mut v = vec![vec![0; 2]; 2]; v[1][0] = 4; v.push(vec![v.len()]); for x in &mut v { x.pop(); } v }
    { let (mut a, mut b) = (1, 2); (a, b) = (b, a); _ = a; (a, b) }
    { let mut a = 1; a += { a = 5; 1 }; a }
    { let mut v = vec![1]; v[1] = 2; }
}

same! { patterns_match:
    { match (1, 5) { (x, _) | (_, x) if x > 2 => x, _ => 0 } }
    { (0..8).map(|n| match n { 0 => 1, k @ 1..3 => k, 3..=4 | 6 => 9, 7.. => 8, _ => 0 }).collect::<Vec<u8>>() }
    { let v = vec![1, 2, 3, 4]; if let [a, rest @ .., b] = &v[..] { (*a, rest.to_vec(), *b) } else { todo!() } }
    { let (a, .., b) = (1, 2, 3, 4); let (.., c) = (5,); (a, b, c) }
    { const TWO: u32 = 2; (matches!(2, TWO), matches!(3, TWO), matches!("a", "a" | "b"), matches!(&Some(1), None)) }
    { if let Some(a) = Some(1) && a > 0 && let Some(&b) = [2].first() { a + b } else { 0 } }
    { let x = 1; let Some(x) = Some(x + 1) else { panic!("{x}") }; x }
    { let x = 1; if let Some(x) = None { x } else { x } }
}

same! { control_flows:
    { let mut s = 0; 'a: for i in 0.. { for j in 0..9 { if j > i { continue 'a } if i > 3 { break 'a } s += j } } s }
    { let mut i = 0; loop { i += 1; if i > 3 { break i * 2; } } }
    { let mut v = vec![1, 2]; let mut s = 0; while let Some(x) = v.pop() { s = s * 10 + x; } s }
    { 'a: { if true { break 'a 1; } 2 } }
    { let x; if 1 > 2 { x = 1 } else if 2 > 1 { x = 2 } else { unreachable!() } x }
    { fn f(a: Option<u8>) -> Option<u8> { Some(1.max(a?)) } (f(None), f(Some(3))) }
    { fn f(n: u64) -> u64 { if n == 0 { return 1; } n * f(n - 1) } f(20) }
    { (false && panic!(), true || panic!()) }
    { assert_eq!(1, 2, "{}", 3) }
    { debug_assert!(true); let n = 3; format!("a{n}{}{}", true, "b") }
}

same! { closures_capture:
    { let mut n = 0; let mut add = |k| { n += k; n }; (add(1), add(2), n) }
    { let mut n = 1; let f = move || n; n = 2; (f(), n) }
    { let mut p = (1, 2); let mut f = || p.0 += 1; p.1 = 7; f(); p }
    { let mut n = 0; (0..3).for_each(|i| (0..i).for_each(|j| n += j + 1)); n }
    { fn add(n: u32) -> impl Fn(u32) -> u32 { move |k| n + k } let (f, g) = (add(1), add(2)); f(g(3)) }
    { fn twice<F>(f: F) -> u8 where F: Fn(u8) -> u8 { f(f(1)) } twice(|n| { if n > 1 { return 9; } n + 1 }) }
    { let mut seen = vec![]; let it = (1..9).map(|n| { seen.push(n); n }).take(2).count(); seen }
}

same! { types_decide:
    {
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
        enum Kind { Low(u8), #[default] Middle, High { n: u8 } }
        #[derive(Clone, Default, PartialEq, PartialOrd)]
        struct Pair { second: u32, first: Kind }
        impl Pair { const N: u32 = 4; fn new() -> Self { Self { second: Self::N, ..Default::default() } } }
        let other = Pair { first: Kind::High { n: 0 }, second: 3 };
        (Pair::new() > other, Kind::Low(9) < Kind::default(), Kind::Middle.max(other.first) == Kind::Middle)
    }
    { let mut s = Vec::new(); s.extend([3usize, 1]); s.sort(); (s[0] as u8, Vec::from([(1, 2)])[0].0) }
    { let v = vec![1, 2]; let rest = match v.get(1..) { None => &[], Some(rest) => rest }; rest.len() }
    { let x: Option<(u8,)> = [(1,)].iter().fold(None, |a, b| match a { Some(p) if p.0 > b.0 => a, _ => Some(*b) }); x }
    { let (wide, mut sum) = (|n| n as u64, 0); for N in 1..4u8 { sum += wide(N) } sum }
    { #[derive(Default)] struct A(u8); impl A { fn default() -> A { A(1) } } None::<A>.unwrap_or_default().0 }
    { let mut a = [1, 2]; a[{ a[0] = 5; 0 }] }
    { let all = [2, 1, 2].into_iter().collect(); let set: BTreeSet<u8> = all; set }
    { let mut m = BTreeMap::new(); m.entry(1).or_default(); m.insert(2, (1u8, vec![3])); m }
    { fn most<T: Ord + Clone>(v: &[T]) -> Option<T> { v.iter().max().cloned() } (most(&[1, 2]), most(&["b", "a"])) }
    { (None < Some(0), (1, 9) < (2, 0), vec![1] < vec![1, 0], vec![1] == [1], String::from("a") == "a") }
}

same! { debug_formats:
    { let x = Some((1, "a\"\n", (), (true,))); format!("{x:?} {:#?} {{{}}}", x, -1) }
    { #[derive(Debug)] struct A { b: Vec<B> } #[derive(Debug)] enum B { C, D(u8), E { f: i8 } }
      let a = A { b: vec![B::C, B::D(1), B::E { f: -1 }] }; format!("{a:?}{a:#?}") }
    { let mut m = std::collections::BTreeMap::new(); m.insert(1, vec![2]); let a = format!("{m:#?}");
      (a, format!("{:?}", m.get_mut(&1))) }
    { let s: std::collections::BTreeSet<_> = (1..3).collect(); format!("{s:?}{:?}", std::cmp::Reverse(1.cmp(&2))) }
    { format!("{:?}", std::time::Duration::from_millis(1500)) }
    { let mut v = vec![1, 2]; format!("{v:?} {:?}", v.pop()) }
    { let mut n = 0; println!("{:?}", { n += 1; n }); println!(); dbg!(n, 2) }
}
