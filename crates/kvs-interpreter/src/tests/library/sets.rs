//! `BTreeSet` and `HashSet`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::collections::{BTreeSet, HashSet};
use std::ops::Bound;

use crate::tests::same_as_rustc;

same_as_rustc! { items_are_added_and_removed:
    {
        let mut s = BTreeSet::from([3, 1]);
        s.extend([5, 7]);
        (s.insert(1), s.remove(&3), s.pop_first(), s.pop_last(), s)
    }
    {
        let mut s = BTreeSet::from([3, 1, 2]);
        s.retain(|n| *n > 1);
        (s.first() < s.last(), s.range(..3).count(), s.clear())
    }
    {
        let mut a = BTreeSet::from([1, 2, 3]);
        let b = a.split_off(&2);
        (a.get(&1).copied(), a.take(&1), a, b)
    }
    {
        let mut a = BTreeSet::from([1]);
        let mut b = BTreeSet::from([2]);
        a.append(&mut b);
        (a, b)
    }
}

same_as_rustc! { collected_items_are_sorted:
    {
        let voters: BTreeSet<u8> = [2, 1].into_iter().collect();
        voters
    }
}

same_as_rustc! { range_selects_items:
    {
        let s = BTreeSet::from([1, 3, 5]);
        [2, 3].map(|n| (s.range(..=&n).count(), s.range(n..5).count())).to_vec()
    }
}

same_as_rustc! { range_that_excludes_one_item_twice_panics:
    { BTreeSet::from([1]).range((Bound::Excluded(1), Bound::Excluded(1))).count() }
}

same_as_rustc! { set_operations_combine_two_sets:
    {
        let a = BTreeSet::from([2, 3]);
        let b = BTreeSet::from([1, 2]);
        let all: Vec<_> = a.union(&b).chain(a.difference(&b)).chain(a.intersection(&b)).cloned().collect();
        (all, a.is_subset(&b), a.is_superset(&BTreeSet::new()))
    }
    {
        let a = HashSet::from([1, 2]);
        let mut b = HashSet::with_capacity(1);
        b.extend([2, 3]);
        let sets = [&a | &b, &a & &b, &a - &b, a.symmetric_difference(&b).copied().collect()];
        (sets.map(BTreeSet::from_iter), b.replace(3), b.drain().count(), b.is_empty())
    }
}

same_as_rustc! { lookup_takes_a_borrowed_form_of_the_item:
    {
        let s = HashSet::from([vec![1u8]]);
        (s.contains(&[1u8][..]), s.contains(&vec![2]))
    }
}
