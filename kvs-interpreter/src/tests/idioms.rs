//! The ways in which Rust programmers write the rules of the book.

use std::cmp::{self, Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::iter;

use super::same;

same! { imported_variants:
    { use std::cmp::Ordering::*; match 1.cmp(&2) { Less => 1, Equal | Greater => 2 } }
    { use std::cmp::Ordering::{self, Equal, Less}; (1.cmp(&2) == Less, Ordering::Less == Equal) }
    { let is_less = 1.cmp(&2) == Less; use std::cmp::{Ordering::Less, max}; (is_less, max(1, 2)) }
    { enum A { X, Y } enum B { Y, X } use A::*; (X as u8, { use B::*; X as u8 }, X as u8) }
    { enum A { X, Y } enum B { Y, X } use A::*; use B::X; (X as u8, Y as u8) }
    { struct Put { n: u8 } enum M { Put(Put) } let m = M::Put(Put { n: 1 }); { use M::*; let Put(p) = m; p.n } }
    { ("ab".repeat(3).len(), "ab".repeat(0).is_empty()) }
    { enum Vote { Yes, No, None } use Vote::*; None as u8 }
}

same! { comparisons:
    { (cmp::max_by_key((1, 2), (1, 3), |p| p.0), cmp::min_by_key((1, 2), (1, 3), |p| p.0)) }
    { (cmp::max_by((1, 2), (1, 3), |a, b| a.0.cmp(&b.0)), cmp::min_by((1, 2), (1, 3), |a, b| a.0.cmp(&b.0))) }
    { let key = |p: &(u32, usize)| (p.1, Reverse(p.0)); key(&(1, 2)) < key(&(0, 2)) }
    { matches!((1.cmp(&1), 2.cmp(&3)), (Ordering::Less, _) | (Ordering::Equal, Ordering::Less)) }
    { [1u32 as usize, 2] < [1, 3] }
    { (Ord::cmp(&1, &2).is_lt(), PartialOrd::lt(&1, &2), PartialEq::eq(&1, &2), u32::max(1, 2)) }
    { use std::ops::Not; (1 < 2).not() }
    { let mut is_behind = false; is_behind |= 1 < 2; is_behind &= true; is_behind }
    { ([1, 2].iter().cmp(&[1, 3]).is_lt(), (0..2).cmp(0..2).is_eq(), [1].iter().ne(&[1])) }
    { let (a, b) = (Some(1), 2); (a.is_some_and(|n| n != b), a < Some(b), a.iter().any(|&n| n == b)) }
    { ![None, Some(1)].contains(&Some(2)) }
    { let mut vote = None; *vote.get_or_insert(1) != 1 || vote.get_or_insert(2) != &1 }
    { let n = 3; match n { _ if n < 2 => 0, 2..=3 => 1, 4.. => 2, _ => 3 } }
}

same! { majorities:
    { let mut all = vec![5, 1, 3]; *all.select_nth_unstable(1).1 }
    { let mut all = [5, 1, 3]; let (_, &mut n, low) = all.select_nth_unstable_by(0, |a, b| b.cmp(a)); (n, low.len()) }
    { let mut all = vec![5, 1, 3]; *all.select_nth_unstable_by_key(2, |&n| Reverse(n)).1 }
    { *vec![1].select_nth_unstable(1).1 }
    { let mut all: Vec<_> = [4, 2].into_iter().chain(Some(3)).collect(); all.sort(); all.into_iter().nth_back(2) }
    { [1, 2, 3].iter().map(|&n| usize::from(n > 1)).sum::<usize>() * 2 > 3 }
    { (1..=5usize).rev().find(|&n| [4, 2].iter().filter(|&&stored| stored >= n).count() >= 2) }
    { (7u8.checked_div(2), 7u8.checked_div(0), i8::MIN.checked_div(-1), (-7i8).rem_euclid(3), (-7i8).rem_euclid(-3)) }
    { (1..5).product::<u32>() }
    { let mut counts = BTreeMap::new(); for n in [1, 1, 2] { *counts.entry(n).or_insert(0) += 1; } counts }
    { [1usize, 3].into_iter().fold(0, usize::max) + [1, 3].into_iter().reduce(Ord::max).unwrap() }
    { let n: u32 = 5usize.try_into().unwrap_or_default(); n }
}

same! { logs:
    { let mut it = [1, 2, 3].iter().peekable(); (it.peek().copied(), it.len(), it.next_back(), it.clone().count()) }
    { let mut it = (0..2000).peekable(); while it.peek().is_some_and(|&n| n < 1999) { it.next(); } it.next() }
    { let mut it = (1..3).peekable(); (it.next_if_eq(&1), it.next_if(|&n| n > 2), it.next_back(), it.next()) }
    { [0, 1, 2, 3, 4].map(|term| [(1, 0), (3, 0)].binary_search_by_key(&term, |entry| entry.0)).to_vec() }
    { [1, 3].binary_search_by(|n| n.cmp(&2)).unwrap_or_else(|index| index) }
    { [1, 2, 3].chunks(2).map(|chunk| chunk.to_vec()).collect::<Vec<_>>() }
    { ([1, 2].split_at_checked(1), [1, 2].split_at_checked(3), [1, 2].strip_prefix(&[1]), [1].strip_prefix(&[2])) }
    { ([1, 1, 2].is_sorted(), [1, 3, 2].iter().is_sorted(), [1, 2].is_sorted_by_key(|&n| Reverse(n))) }
    { let mut steps = vec![1, 2, 3, 4]; steps.rotate_left(2); steps.rotate_right(1); steps }
    { let mut log = vec![1, 2, 3, 4, 6]; log.dedup_by_key(|n| *n / 2); while log.pop_if(|n| *n > 4).is_some() {} log }
    { let mut log = vec![1, 2]; for (i, n) in (1..).zip(&[3]) { if log.get(i) != Some(n) { log.drain(i..); } } log }
    { let log = vec![1, 2]; log.get(3..).unwrap_or_default().len() + log.get(1..).unwrap_or(&[]).len() }
    { let mut log = vec![1, 2]; let log = &mut log; *log = [&log[..1], &[3, 4]].concat(); log.clone() }
    { [vec![1], vec![2, 3]].concat() }
    { iter::successors(Some(3u8), |n| n.checked_sub(1)).collect::<Vec<_>>() }
    { let steps: Vec<u8> = [1, 2].into(); (steps, Vec::from([1])) }
    { let voters: BTreeSet<u8> = [2, 1].into_iter().collect(); voters }
    { let log = vec![1, 2]; if let [.., last] = log[..] { last } else { 0 } }
    { let mut log = vec![1, 2]; let _ = log.split_off(1); _ = log.pop(); log }
    { [vec![1], vec![]].iter().map(Vec::len).max() }
    { [1, 2].iter().map(Clone::clone).chain([3].iter().map(ToOwned::to_owned)).last() }
}

same! { options_and_results:
    { (None::<u8>.ok_or_else(|| 1), Some((1, 2)).unzip(), Some(1).as_slice().len()) }
    { let mut seen = 0; (Some(2).inspect(|n| seen = *n), seen) }
    { let mut n: Option<u8> = None; *n.get_or_insert_default() += 1; (n.as_mut().copied(), n.as_mut().cloned()) }
    { (Some(vec![1]).as_deref().map(|all| all.len()), Some("a".to_owned()).as_deref() == Some("a")) }
    { [Ok(1), Err(2)].map(|it| (it.err(), it.is_ok_and(|n| n > 0), it.is_err_and(|n| n > 0))).to_vec() }
    { [Ok(1), Err(2)].map(|it| (it.map_or(0, |n| n), it.map_err(|n| n + 1), it.and_then(|n| Ok(n + 1)))).to_vec() }
    { let found = (|| Some(Some(1)? + None::<u8>?))(); found }
    { let mut best: Option<&(u8, u8)> = None; for it in &[(1, 2)] { best = best.max(Some(it)); } best }
    { let latest = Some(&(1, 2)); if let Some(&(id, ref reply)) = latest && id <= 1 { *reply } else { 0 } }
    { ("seat".contains("ea"), "seat".contains("x"), "".contains(""), "seat".ends_with("at")) }
}

same! { tables:
    { let (mut a, mut b) = (BTreeMap::from([(1, 1)]), BTreeMap::from([(1, 2)])); a.append(&mut b); (a, b) }
    { let mut map = BTreeMap::from([(1, 2)]); (map.get_key_value(&1) == Some((&1, &2)), map.remove_entry(&1), map) }
    { let mut a = BTreeSet::from([1, 2, 3]); let b = a.split_off(&2); (a.get(&1).copied(), a.take(&1), a, b) }
    { let (mut a, mut b) = (BTreeSet::from([1]), BTreeSet::from([2])); a.append(&mut b); (a, b) }
    { let mut map = BTreeMap::from([(1, None::<u8>)]); map = map.into_iter().filter(|it| it.1 != None).collect(); map }
    { [BTreeMap::from([(1, 2)])].into_iter().flat_map(BTreeMap::into_keys).collect::<BTreeSet<_>>() }
    { let queue = VecDeque::from([1, 2]); queue[0] + queue.iter().len() }
}
