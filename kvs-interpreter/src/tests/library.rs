use std::cmp::{self, Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use std::{iter, mem};

use kvs_process::model::{
    Dot, KVSOperation, KVSResponse, KVStoreError, Key, KeyValue, Merge, ReplicaId, StateMachine, Value, VectorClock,
};
use kvs_process::process::NodeId;
use kvs_process::time::{Instant, Span, Time};

use super::same;

#[test]
fn each_public_function_is_in_a_case() {
    let cases = concat!(include_str!("library.rs"), include_str!("idioms.rs"));
    let mut missing = vec![];
    for function in crate::check::library().unwrap().into_iter().flat_map(|file| file.functions) {
        let owner = function.owner_name();
        // The book's tests run these in stores, and operators call the others.
        let is_elsewhere =
            matches!(owner, Some("Context" | "Disk" | "RuleSet")) || ["add", "sub", "not"].contains(&&*function.name);
        let mut words = cases.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
        if function.is_public && !is_elsewhere && !words.any(|word| word == function.name) {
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
        let ops = [&cas, &put, &get, &cas, &cas, &delete, &get];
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
