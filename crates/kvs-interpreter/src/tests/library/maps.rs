//! `BTreeMap` and `HashMap`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound;

use crate::tests::same_as_rustc;

same_as_rustc! { later_value_replaces_an_earlier_one:
    {
        let mut m = BTreeMap::from([(2, 1), (1, 1), (2, 5)]);
        (m[&2], m.insert(1, 3), m.remove(&2), m.remove(&2), m)
    }
    {
        let mut a = BTreeMap::from([(1, 1)]);
        let mut b = BTreeMap::from([(1, 2)]);
        a.append(&mut b);
        (a, b)
    }
}

same_as_rustc! { indexing_with_a_missing_key_panics:
    { BTreeMap::from([(1, 1)])[&2] }
}

same_as_rustc! { entry_is_created_or_updated:
    {
        let mut m = BTreeMap::new();
        for k in [2, 1, 2] { m.entry(k).and_modify(|n| *n += 5).or_insert(1); }
        m
    }
    {
        let mut m = BTreeMap::<u8, Vec<u8>>::new();
        m.entry(1).or_default().push(1);
        m.entry(1).or_insert_with(Vec::new);
        m
    }
    {
        let mut counts = BTreeMap::new();
        for n in [1, 1, 2] { *counts.entry(n).or_insert(0) += 1; }
        counts
    }
    {
        let mut m = HashMap::with_capacity(1);
        for word in "a b a".split(' ') {
            *m.entry(word).or_insert(0) += 1;
        }
        m.values_mut().for_each(|n| *n *= 2);
        m.retain(|_, n| *n > 1);
        BTreeMap::from_iter(m.drain())
    }
}

same_as_rustc! { entry_is_occupied_or_vacant:
    {
        use std::collections::hash_map::Entry::{Occupied, Vacant};
        let mut m = HashMap::new();
        let mut seen = vec![];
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
}

same_as_rustc! { entries_are_removed:
    {
        let mut m: BTreeMap<_, _> = (0..7).zip(0..).collect();
        (m.split_off(&5), m.pop_first(), m.pop_last(), m)
    }
    {
        let mut m = BTreeMap::from([(1, 1), (2, 2)]);
        m.retain(|k, v| { *v += 1; *k > 1 });
        (m.contains_key(&1), m)
    }
    {
        let mut map = BTreeMap::from([(1, 2)]);
        (map.get_key_value(&1) == Some((&1, &2)), map.remove_entry(&1), map)
    }
    {
        let mut map = BTreeMap::from([(1, None::<u8>)]);
        map = map.into_iter().filter(|item| item.1 != None).collect();
        map
    }
    {
        let mut m = BTreeMap::from([(1, 2), (3, 4)]);
        (m.first_entry().unwrap().remove(), m.last_entry().is_some())
    }
}

same_as_rustc! { values_are_changed_in_place:
    {
        let mut m = BTreeMap::from([(1, 1)]);
        for (k, v) in m.iter_mut() { *v += k }
        for v in m.values_mut() { *v *= 3 }
        m
    }
}

same_as_rustc! { ranges_follow_the_order_of_keys:
    {
        let m = BTreeMap::from([(1, 4), (2, 3)]);
        (m.first_key_value() < m.last_key_value(), m.range(2..).count())
    }
    {
        let mut m = BTreeMap::from([(1, 1), (2, 2), (3, 3)]);
        m.range_mut(2..).for_each(|(_, v)| *v *= 2);
        m.range((Bound::Excluded(1), Bound::Unbounded)).map(|(_, v)| *v).collect::<Vec<_>>()
    }
}

same_as_rustc! { keys_and_values_are_listed:
    {
        let m = BTreeMap::from([(1, 4)]);
        (m.keys().eq(m.values()), m.clone().into_keys().max(), m.into_values().max())
    }
    { [BTreeMap::from([(1, 2)])].into_iter().flat_map(BTreeMap::into_keys).collect::<BTreeSet<_>>() }
    {
        let m: HashMap<u8, u8> = (0..20).map(|n| (n, n)).collect();
        let mut other = HashMap::new();
        other.extend(&m);
        (m.keys().eq(m.values()), m.clone().into_keys().eq(m.keys().copied()), m == other, m != HashMap::new())
    }
}

same_as_rustc! { lookup_takes_a_borrowed_form_of_the_key:
    {
        let mut m = BTreeMap::from([("a".to_string(), 1)]);
        *m.get_mut("a").unwrap() += 1;
        (m["a"], m.contains_key("b"), m.get(&"a".to_string()).copied(), m.remove("a"))
    }
    {
        let m = HashMap::from([("a", 1)]);
        let key = String::from("a");
        (m[key.as_str()], m[&"a"])
    }
    {
        let m: BTreeMap<_, _> = [(1, 2)].into();
        let key = &&1;
        m.get(key).copied()
    }
}
