//! Type inference.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::collections::{BTreeMap, BTreeSet};

use crate::tests::same_as_rustc;

same_as_rustc! { later_use_decides_the_type_of_a_collection:
    {
        let mut s = Vec::new();
        s.extend([3usize, 1]);
        s.sort();
        (s[0] as u8, Vec::from([(1, 2)])[0].0)
    }
    {
        let all = [2, 1, 2].into_iter().collect();
        let set: BTreeSet<u8> = all;
        set
    }
    {
        let mut m = BTreeMap::new();
        m.entry(1).or_default();
        m.insert(2, (1u8, vec![3]));
        m
    }
}

same_as_rustc! { match_arms_are_coerced_to_one_type:
    {
        let v = vec![1, 2];
        let rest = match v.get(1..) { None => &[], Some(rest) => rest };
        rest.len()
    }
}

same_as_rustc! { closure_parameters_are_inferred:
    {
        let x: Option<(u8,)> = [(1,)].iter().fold(None, |a, b| match a { Some(p) if p.0 > b.0 => a, _ => Some(*b) });
        x
    }
    {
        let (wide, mut sum) = (|n| n as u64, 0);
        for N in 1..4u8 { sum += wide(N) }
        sum
    }
}

same_as_rustc! { type_parameter_is_inferred_at_each_call:
    {
        fn most<T: Ord + Clone>(v: &[T]) -> Option<T> { v.iter().max().cloned() }
        (most(&[1, 2]), most(&["b", "a"]))
    }
}
