//! The interpreter's library: its versions of `std` and of the zoo's types.

use std::cmp::{self, Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap, HashSet, VecDeque};
use std::ops::Bound;
use std::time::Duration;
use std::{iter, mem};

use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{
    Dot, KVSOperation, KVSResponse, KVStoreError, Key, KeyValue, Merge, ReplicaId, StateMachine, Value, VectorClock,
};
use kvs_process::process::NodeId;
use kvs_process::time::{Instant, Span, Time};

use super::same;

#[test]
fn each_public_function_is_in_a_case() {
    let cases = concat!(
        include_str!("library.rs"),
        include_str!("idioms.rs"),
        include_str!("std_traits.rs"),
        include_str!("text.rs"),
        include_str!("traits.rs"),
    );
    let files = crate::check::library().unwrap();

    let mut missing = vec![];
    for function in files.into_iter().flat_map(|file| file.functions) {
        let owner = function.owner_name();
        // The book's tests run these in stores, and operators call the others.
        let is_elsewhere = matches!(owner, Some("Context" | "Disk" | "RuleSet")) || function.name == "not";
        let name = function.name.strip_prefix("array_").unwrap_or(&function.name);
        let mut words = cases.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
        if function.is_public && !is_elsewhere && !words.any(|word| word == name) {
            missing.push(function.name);
        }
    }

    assert!(missing.is_empty(), "{missing:?}");
}

same! { numbers:
    { (u8::MAX, i16::MIN, u32::min_value(), i8::max_value(), 7u32.div_ceil(2), 2u64.pow(9), (-3i32).abs()) }
    { (250u8.checked_add(6), 1u8.checked_sub(1), 16u8.checked_mul(16), 3usize.abs_diff(5), 6u8.is_multiple_of(3)) }
    { (250u8.wrapping_add(9), 1u32.wrapping_sub(2), u64::MAX.wrapping_mul(u64::MAX), 5.clamp(1, 3)) }
    { (250u8.saturating_add(9), 1u8.saturating_sub(2), (-100i8).saturating_mul(2), (-100i8).saturating_add(-99)) }
    { let n: u8 = 300u32.try_into().unwrap_or(7); let w: u64 = n.into(); (w, u8::try_from(-1).ok(), usize::from(true)) }
    { let (mut a, mut b) = (1, 2); mem::swap(&mut a, &mut b); drop(a); (mem::take(&mut a), mem::replace(&mut b, 5), a) }
    { let mut a = 1u8; a.clone_from(&4); (a.to_owned(), a.to_string(), cmp::max(a, 9), cmp::min(a, 9)) }
    { (true.then(|| 1), false.then_some(1), 1.eq(&1), 1.ne(&1), 1.lt(&2), 1.le(&0), 1.gt(&1), 1.ge(&1)) }
    { (0..3).map(|n| n.cmp(&1)).map(|o| (o.is_eq(), o.is_ne(), o.is_lt(), o.is_le(), o.is_gt())).collect::<Vec<_>>() }
    { let o = 1.partial_cmp(&2).unwrap(); (o.reverse().is_ge(), o.then(Ordering::Equal).is_lt()) }
    { (Ordering::Equal.then_with(|| Reverse(1).cmp(&Reverse(2))).is_gt(), (1..3).contains(&3), (2..=2).is_empty()) }
}

same! { options:
    { [None, Some(2)].map(|o| (o.is_some(), o.is_none(), o.is_some_and(|n| n > 2), o.is_none_or(|n| n > 2))).to_vec() }
    { [None, Some(2)].map(|o| (o.unwrap_or(1), o.unwrap_or_else(|| 3), o.unwrap_or_default(), o.ok_or(4))).to_vec() }
    { [None, Some(2)].map(|o| (o.map_or(0, |n| n), o.map_or_else(|| 1, |n| n), o.filter(|n| *n > 2))).to_vec() }
    { [None, Some(2)].map(|o| (o.and(Some(1)), o.and_then(Some), o.or(Some(3)), o.or_else(|| Some(4)))).to_vec() }
    { [None, Some(2)].map(|o| (o.xor(Some(1)), o.zip(o), Some(o).flatten(), o.as_ref().copied())).to_vec() }
    { [None, Some(2)].map(|mut o| (*o.get_or_insert(1), o.take_if(|n| *n > 1), o.replace(5), o.take(), o)).to_vec() }
    { let mut o = None; *o.get_or_insert_with(|| 1) += 1; for n in &mut o { *n += 1 } (o, *o.insert(9)) }
    { let mut o = Some(1); *o.as_mut().expect("some") = 2; o.iter().chain(&o).sum::<u8>() }
    { None::<u8>.unwrap() }
    { [Ok(1), Err(2)].map(|r| (r.is_ok(), r.is_err(), r.map(|n| n + 5), r.unwrap_or_else(|e| e))).to_vec() }
    { [3, 4].map(|end| (1..end).map(|n| 2u8.checked_sub(n)).collect::<Option<Vec<_>>>()).to_vec() }
    { let mut s = String::new(); s.push_str("äb"); (s.len(), s.as_str().starts_with("ä"), s.bytes().last(), s) }
    { let b = postcard::to_allocvec(&(-300, "a".as_bytes())).unwrap(); postcard::from_bytes::<(i32, String)>(&b).ok() }
    { [1, 2].map(|n| postcard::take_from_bytes::<u16>(&[200, 1][..n]).ok().map(|it| it.0)).to_vec() }
}

same! { iterators:
    { (1..9).skip(2).take(4).enumerate().rev().collect::<Vec<_>>() }
    { iter::zip(1..9, [5, 6]).chain(iter::once((0, 0))).chain(iter::empty()).rev().collect::<Vec<_>>() }
    { (1..20).step_by(3).skip_while(|n| n % 2 == 1).take_while(|n| *n < 16).collect::<VecDeque<_>>() }
    { (1..5).flat_map(|n| iter::repeat_n(n, n)).filter_map(|n| n.checked_sub(2)).collect::<Vec<_>>() }
    { (1..).scan(0, |s, n| { *s += n; Some(*s) }).map_while(|n| 9u8.checked_sub(n)).collect::<Vec<_>>() }
    { (["a", "", "b"].join(", "), Vec::<String>::new().join("-")) }
    { let mut n = 0; iter::from_fn(|| { n += 1; Some(n) }).zip(iter::repeat(1)).nth(3) }
    { let mut it = [1, 2, 3, 4].into_iter(); let c = it.clone(); (it.by_ref().take(2).count(), it.next(), c.len()) }
    { let mut it = [1, 2, 3, 4].iter(); (it.any(|n| *n > 1), it.next_back(), it.all(|n| *n == 3), it.next()) }
    { let v = [1, 2, 1]; (v.iter().position(|n| *n == 1), v.iter().rposition(|n| *n == 1), v.iter().eq(&v)) }
    { ((1..9).find(|n| n % 3 == 0), (1..9).rfind(|n| n % 3 == 0), (1..9u8).find_map(|n| n.checked_sub(4))) }
    { let v = [(1, 1), (1, 2)]; (v.into_iter().max_by_key(|p| p.0), v.into_iter().min_by_key(|p| p.0)) }
    { ((1..4).max_by(|_, _| Ordering::Equal), (1..4).min_by(|a, b| b.cmp(a)), (1..4).max(), (1..1).min()) }
    { ((1..4).fold(0, |a, b| a * 10 + b), (1..4).reduce(|a, b| a - b), [Some(1), None].iter().flatten().count()) }
    { let (a, b): (Vec<_>, Vec<_>) = (1..6).partition(|n| n % 2 == 0); (a, b) }
    { let mut n = 0; (1..4).inspect(|k| n += k).for_each(drop); n }
    { let (a, b): (Vec<_>, BTreeSet<_>) = (1..4).map(|n| (n, n / 2)).unzip(); (a, b.is_disjoint(&b), b) }
    { (250u8..).take(10).count() }
    { [200, 100].iter().sum::<u8>() }
}

same! { lists:
    { let v = &[1, 2, 3]; (v.get(3), v.get(1..), v.get(2..1), v.first(), v.last(), &v[1..][..=0], v.split_at(1)) }
    { std::slice::from_ref(&7_u8).to_vec() }
    { let v = [1, 2, 3].as_slice(); (v.split_first(), v.split_last(), v.windows(2).collect::<Vec<_>>()) }
    { let v = [1, 2]; (v.contains(&2), v.starts_with(&[1]), v.ends_with(&[0, 1, 2]), v.partition_point(|n| *n < 2)) }
    { let mut v = vec![1, 3]; v.retain_mut(|n| { *n += 1; true }); (v.binary_search(&3), v.fill(7), v) }
    { vec![1][2..].len() }
    { vec![1].remove(1) }
    { vec![1].insert(2, 0) }
    { let mut v = vec![0; 3]; *v.first_mut().unwrap() = 1; *v.last_mut().unwrap() = 2; v.swap(0, 1); v.reverse(); v }
    { let mut v = vec![3, 1, 3, 2, 1]; v.sort(); v.dedup(); *v.get_mut(0).unwrap() = 9; v.sort_unstable(); v }
    { let mut v = vec![(1, 1), (2, 2), (1, 3)]; v.sort_by_key(|p| Reverse(p.0)); v }
    { let mut v = vec![1, 3, 2]; v.sort_by(|a, b| b.cmp(a)); let w = v.clone(); v.sort_unstable_by(Ord::cmp); (v, w) }
    { let mut v = vec![1, 3, 2]; v.sort_unstable_by_key(|n| -n); v.retain(|n| *n != 2); v.resize(3, 7); v }
    { let mut v = Vec::from_iter(0..9); (v.remove(1), v.swap_remove(1), v.pop(), v.split_off(4), v.truncate(9), v) }
    { let mut v = Vec::with_capacity(1); v.push(1); v.extend(&[2]); v.extend(Some(3)); v.extend_from_slice(&[4]); v }
    { let (mut v, mut w) = (vec![1, 2], vec![3]); v.append(&mut w); v.splice(1..2, [7, 8]); v.drain(..1); (v, w) }
    { let mut q = VecDeque::from([1]); q.push_back(2); q.push_front(0); (q.remove(5), q.pop_front(), q.pop_back(), q) }
    {
        let mut q = VecDeque::from([1, 2]);
        *q.front_mut().unwrap() += 5; *q.back_mut().unwrap() = 0; q.front() > q.back()
    }
}

same! { maps_and_sets:
    { let mut m = BTreeMap::from([(2, 1), (1, 1), (2, 5)]); (m[&2], m.insert(1, 3), m.remove(&2), m.remove(&2), m) }
    { let s = BTreeSet::from([1, 3, 5]); [2, 3].map(|n| (s.range(..=&n).count(), s.range(n..5).count())).to_vec() }
    { BTreeMap::from([(1, 1)])[&2] }
    { let mut m = BTreeMap::new(); for k in [2, 1, 2] { m.entry(k).and_modify(|n| *n += 5).or_insert(1); } m }
    {
        let mut m = BTreeMap::<u8, Vec<u8>>::new();
        m.entry(1).or_default().push(1); m.entry(1).or_insert_with(Vec::new); m
    }
    { let mut m: BTreeMap<_, _> = (0..7).zip(0..).collect(); (m.split_off(&5), m.pop_first(), m.pop_last(), m) }
    { let mut m = BTreeMap::from([(1, 1), (2, 2)]); m.retain(|k, v| { *v += 1; *k > 1 }); (m.contains_key(&1), m) }
    {
        let mut m = BTreeMap::from([(1, 1)]);
        for (k, v) in m.iter_mut() { *v += k } for v in m.values_mut() { *v *= 3 } m
    }
    { let m = BTreeMap::from([(1, 4), (2, 3)]); (m.first_key_value() < m.last_key_value(), m.range(2..).count()) }
    { let m = BTreeMap::from([(1, 4)]); (m.keys().eq(m.values()), m.clone().into_keys().max(), m.into_values().max()) }
    {
        let mut s = BTreeSet::from([3, 1]);
        s.extend([5, 7]); (s.insert(1), s.remove(&3), s.pop_first(), s.pop_last(), s)
    }
    {
        let mut s = BTreeSet::from([3, 1, 2]);
        s.retain(|n| *n > 1); (s.first() < s.last(), s.range(..3).count(), s.clear())
    }
    {
        let (a, b) = (BTreeSet::from([2, 3]), BTreeSet::from([1, 2]));
        let all: Vec<_> = a.union(&b).chain(a.difference(&b)).chain(a.intersection(&b)).cloned().collect();
        (all, a.is_subset(&b), a.is_superset(&BTreeSet::new()))
    }
}

same! { the_types_of_the_zoo:
    {
        (Span::from_secs(1) - Span::from_ms(2) + Span::from_us(3), Span::ZERO - Span::from_ms(u64::MAX))
    }
    { let span = Span::from(Duration::from_millis(2)); ((Instant::START + span).since(Instant::START), span.as_us()) }
    { ((Time::ZERO + Span::from_ms(1)).since(Time::from_us(5)), NodeId(2).index()) }
    { (KVSResponse::UNSUPPORTED, KVSResponse::found(None), KVSResponse::Refused(KVStoreError::Declined)) }
    {
        let (key, value): (Key, Value) = postcard::from_bytes(&[1, 107, 1, 118]).unwrap();
        let (get, delete) = (KVSOperation::Get(key.clone()), KVSOperation::Delete(key.clone()));
        let cas = KVSOperation::Cas(key.clone(), value.clone(), Value::default());
        let (put, mut data) = (KVSOperation::Put(key, value), KeyValue::default());
        let begin = KVSOperation::Transaction(TransactionOp::Begin);
        let commit = KVSOperation::Transaction(TransactionOp::Commit);
        let abort = KVSOperation::Transaction(TransactionOp::Abort);
        let ops = [&cas, &put, &get, &cas, &cas, &delete, &get, &begin, &commit, &abort];
        let kinds = ops.map(|op| (op.clone(), op.brief(), op.to_string(), op.is_write(), op.written() == op.key()));
        (kinds.to_vec(), ops.map(|op| (data.apply_command(op), data.clone())).to_vec())
    }
    {
        let [one, two] = [0, 1].map(|n| ReplicaId { node: NodeId(n), ..ReplicaId::default() });
        let (mut a, mut b, mut c) = (VectorClock::default(), VectorClock::default(), VectorClock::default());
        let changes = (a.bump(one), b.raise(two, 2), b.raise(one, 0), c.merge(&a), c.merge(&b), c.merge(&a));
        let orders = [(&a, &a), (&a, &b), (&a, &c), (&c, &b)].map(|(x, y)| {
            let rest = (x.has_seen(y), x.happened_before(y), x.is_concurrent(y), x.partial_cmp(y).map(Ordering::is_lt));
            (x < y, x <= y, x > y, x >= y, rest, x.covers(Dot { replica: two, count: 2 }))
        });
        (changes, orders.to_vec(), c)
    }
}

same! { bits_and_bytes:
    { [0u8, 1, 6, 128, 255].map(|n| (n.count_ones(), n.count_zeros(), n.leading_zeros(), n.trailing_zeros())) }
    { ((-2i16).count_ones(), (-2i16).leading_zeros(), u64::BITS, 9u32.ilog2(), 8u8.is_power_of_two()) }
    { (0u8.next_power_of_two(), 5u8.next_power_of_two(), 0x81u8.rotate_left(9), (-128i8).rotate_right(1)) }
    { 200u8.next_power_of_two() }
    { 0u8.ilog2() }
    { (258u16.to_be_bytes(), (-2i32).to_le_bytes(), i16::from_be_bytes([255, 254]), u32::from_le_bytes([1, 2, 0, 0])) }
    { let bytes = vec![0, 0, 1, 2, 3]; u32::from_be_bytes(bytes[..4].try_into().unwrap()) }
    { let bytes = vec![0, 1, 2]; u16::from_be_bytes(bytes[..].try_into().unwrap()) }
    { [(-7, 2), (7, -2), (-7, -2), (6, 2)].map(|(a, b): (i8, i8)| (a.div_euclid(b), a.checked_rem(b), a.midpoint(b))) }
    { (i8::MIN.abs_diff(127), i8::MIN.unsigned_abs(), 0i8.signum(), (-4i8).signum(), 1i8.is_positive()) }
    { (3u8.checked_pow(6), (-3i8).saturating_pow(5), 255u8.overflowing_add(2), 1i8.is_negative(), 1u8.checked_rem(0)) }
    { let wide = u64::MAX as u128 * 1_000; (wide, wide as u64, wide.saturating_sub(1), -(wide as i128), i128::MIN) }
    { (1u128 << 100).checked_sub(1 << 101) }
    { i128::MAX + 1 }
    { format!("{:?}", u8::try_from(300)) }
}

same! { results:
    {
        let (ok, err): (Result<u8, u8>, Result<u8, u8>) = (Ok(1), Err(2));
        [ok, err]
            .map(|r| (r.and(Ok(5)), r.or(Ok::<_, ()>(6)), r.or_else(|e| Err(e + 1)), r.map_or_else(|e| e, |v| v + 7)))
    }
    {
        let mut r: Result<u8, u8> = Err(2);
        *r.as_mut().unwrap_err() += 1;
        (r.as_ref().copied().is_ok(), r.expect_err("no"))
    }
    { Ok::<u8, u8>(1).unwrap_err() }
    {
        let mut seen = vec![];
        for r in [Ok(1), Err(2)] {
            r.inspect(|v| seen.push(*v)).inspect_err(|e| seen.push(e * 9));
        }
        seen
    }
    { [Ok(1), Err(2), Err(3)].into_iter().collect::<Result<Vec<u8>, u8>>() }
    { ["1", "x", "3"].iter().flat_map(|text| text.parse::<u8>()).collect::<Vec<_>>() }
    {
        let r: Result<String, u8> = Ok("a".into());
        (r.as_deref() == Ok("a"), r.iter().count(), r.as_ref().cloned().is_ok())
    }
    { (Some(Err::<u8, u8>(1)).transpose(), Ok::<Option<u8>, u8>(None).transpose(), Option::from(1)) }
    { ([1u8, 200, 99].iter().try_fold(0u8, |sum, n| sum.checked_add(*n)), (1..3).try_fold(0, |sum, n| Some(sum + n))) }
    { (1..9).try_for_each(|n| if n < 4 { Ok(()) } else { Err(n) }) }
    { ([1, 2].iter().cycle().take(5).sum::<u8>(), (0..0).cycle().next()) }
}

same! { arrays_and_boxes:
    { const N: usize = 2; #[derive(Default)] struct Clock([u32; N + 1]); Clock::default().0 }
    { let squares: [usize; 3] = std::array::from_fn(|i| i * i); (squares, [[0u8; 2]; 2], b"a\n".to_vec()) }
    { let mut a = [0; 2]; a.as_mut_slice().copy_from_slice(&[4, 5]); (a, a.repeat(2)) }
    { let [a, b] = std::array::from_fn(|i| i + 1); (a, b) }
    { let mut a = [0; 2]; a.copy_from_slice(&[4]); a }
    { let mut v = vec![1]; v.reserve(9); v.resize_with(3, || 7); v.shrink_to_fit(); v.dedup_by(|a, b| a == b); v }
    {
        let mut b = Box::new((1, vec![2]));
        b.0 += 1;
        b.1.push(3);
        let c = *b.clone();
        (c, b.as_ref().0, format!("{b:?}"))
    }
    { let mut b: Box<u8> = 1.into(); *b.as_mut() += 1; *b += 1; Some(b).as_deref().copied() }
    {
        let mut h: BinaryHeap<_> = [2, 9, 4].into_iter().map(Reverse).collect();
        h.push(Reverse(3));
        (h.pop().unwrap().0, h.peek().unwrap().0, h.len(), h.iter().count(), h.into_sorted_vec()[0].0)
    }
    { let mut h = BinaryHeap::new(); h.push(1); h.clear(); (h.is_empty(), VecDeque::<u8>::with_capacity(1).len()) }
    { let names = vec!["a".to_string()]; (names == vec!["a"], names == ["b"], ["a"] == names[..], &names == &["a"]) }
}

same! { rarer_methods:
    { let v = vec![1, 2, 3]; (v[1..].into_iter().copied().max(), v.chunks_exact(2).count(), [[1]].concat()) }
    { let pair: Result<[u8; 2], _> = vec![1].try_into(); pair }
    { let mut q = VecDeque::from([2, 1, 3]); q.make_contiguous().sort(); q.range(1..).copied().collect::<Vec<_>>() }
    { BinaryHeap::from([1, 3, 2]).pop() }
    { let mut h = BinaryHeap::from(vec![1]); h.extend([3]); h.into_iter().sum::<u8>() }
    { let mut m = BTreeMap::from([(1, 2), (3, 4)]); (m.first_entry().unwrap().remove(), m.last_entry().is_some()) }
    { const R: std::ops::RangeInclusive<u8> = 1..=3; (*R.start(), *R.end(), ('a'..='c').collect::<String>()) }
    { let mut s = String::from("a, b"); s.retain(|c| !c.is_ascii_punctuation() && !c.is_ascii_whitespace()); s }
    { (Duration::from_millis(100) / 3, Duration::MAX, Duration::from_nanos(7).as_nanos(), Span::from(Duration::MAX)) }
    { Duration::MAX * 2 }
    { let parts: (Vec<u8>, Vec<u8>) = [1, 2].iter().partition(|n| **n > 1); parts }
    { let parts: (Vec<u8>, Vec<&bool>) = [(1, true)].iter().map(|(a, b)| (a, b)).unzip(); parts }
}

same! { maps_take_other_forms_of_their_keys:
    {
        let mut m = BTreeMap::from([("a".to_string(), 1)]);
        *m.get_mut("a").unwrap() += 1;
        (m["a"], m.contains_key("b"), m.get(&"a".to_string()).copied(), m.remove("a"))
    }
    { let m = HashMap::from([("a", 1)]); let key = String::from("a"); (m[key.as_str()], m[&"a"]) }
    { let s = HashSet::from([vec![1u8]]); (s.contains(&[1u8][..]), s.contains(&vec![2])) }
    { let m: BTreeMap<_, _> = [(1, 2)].into(); let key = &&1; m.get(key).copied() }
    {
        let mut m = BTreeMap::from([(1, 1), (2, 2), (3, 3)]);
        m.range_mut(2..).for_each(|(_, v)| *v *= 2);
        m.range((Bound::Excluded(1), Bound::Unbounded)).map(|(_, v)| *v).collect::<Vec<_>>()
    }
    { BTreeSet::from([1]).range((Bound::Excluded(1), Bound::Excluded(1))).count() }
}

same! { hash_maps_and_sets:
    {
        let mut m = HashMap::with_capacity(1);
        for word in "a b a".split(' ') {
            *m.entry(word).or_insert(0) += 1;
        }
        m.values_mut().for_each(|n| *n *= 2);
        m.retain(|_, n| *n > 1);
        BTreeMap::from_iter(m.drain())
    }
    {
        let m: HashMap<u8, u8> = (0..20).map(|n| (n, n)).collect();
        let mut other = HashMap::new();
        other.extend(&m);
        (m.keys().eq(m.values()), m.clone().into_keys().eq(m.keys().copied()), m == other, m != HashMap::new())
    }
    {
        use std::collections::hash_map::Entry::{Occupied, Vacant};
        let (mut m, mut seen) = (HashMap::new(), vec![]);
        for key in [1, 1, 1, 2] {
            match m.entry(key) {
                Vacant(entry) if *entry.key() == 2 => seen.push(entry.into_key()),
                Vacant(entry) => *entry.insert(5) += 1,
                Occupied(mut entry) if *entry.get() == 6 => {
                    *entry.get_mut() += 1;
                    seen.push(entry.insert(9))
                }
                Occupied(entry) => seen.push(entry.remove()),
            }
        }
        (seen, m.len())
    }
    {
        use std::collections::btree_map::Entry;
        let mut m = BTreeMap::new();
        m.entry(2).or_insert_with_key(|key| key * 2);
        if let Entry::Occupied(entry) = m.entry(2) {
            *entry.into_mut() += 1;
        }
        m
    }
    {
        let (a, mut b) = (HashSet::from([1, 2]), HashSet::with_capacity(1));
        b.extend([2, 3]);
        let sets = [&a | &b, &a & &b, &a - &b, a.symmetric_difference(&b).copied().collect()];
        (sets.map(BTreeSet::from_iter), b.replace(3), b.drain().count(), b.is_empty())
    }
    { (format!("{:?}", HashMap::from([(1, 'a')])), format!("{:?}", HashSet::from(["a"]))) }
}

same! { time_has_its_operators:
    {
        let span = Span::from_ms(3);
        let mut later = Instant::START + span * 3;
        later += 2 * span;
        later -= span / 2;
        (later - Instant::START, Instant::START - later, later - span, Time::from_us(9) - Time::from_us(2))
    }
    {
        let mut d = Duration::from_micros(500) * 3 + 2 * Duration::from_secs(1) / 4;
        d += Duration::ZERO;
        (d.as_micros(), d.as_millis(), (d * 9).as_secs(), (d - d).is_zero(), d.saturating_sub(d * 2).is_zero())
    }
    { Duration::ZERO - Duration::from_secs(1) == Duration::ZERO }
    {
        let long = "é".repeat(65);
        (Key::abridged(&long), Key::new(&long).ok(), Value::new(&long).ok(), Value::CHARS_MAX)
    }
}
