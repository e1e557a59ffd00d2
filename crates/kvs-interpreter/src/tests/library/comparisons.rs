//! Comparing values.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp::{self, Ordering, Reverse};
use std::collections::BTreeMap;

use crate::tests::same_as_rustc;

same_as_rustc! { comparison_methods_agree_with_the_operators:
    { (Ord::cmp(&1, &2).is_lt(), PartialOrd::lt(&1, &2), PartialEq::eq(&1, &2), u32::max(1, 2)) }
    { (true.then(|| 1), false.then_some(1), 1.eq(&1), 1.ne(&1), 1.lt(&2), 1.le(&0), 1.gt(&1), 1.ge(&1)) }
}

same_as_rustc! { orderings_can_be_tested_and_chained:
    { matches!((1.cmp(&1), 2.cmp(&3)), (Ordering::Less, _) | (Ordering::Equal, Ordering::Less)) }
    { (0..3).map(|n| n.cmp(&1)).map(|o| (o.is_eq(), o.is_ne(), o.is_lt(), o.is_le(), o.is_gt())).collect::<Vec<_>>() }
    {
        let o = 1.partial_cmp(&2).unwrap();
        (o.reverse().is_ge(), o.then(Ordering::Equal).is_lt())
    }
    { (Ordering::Equal.then_with(|| Reverse(1).cmp(&Reverse(2))).is_gt(), (1..3).contains(&3), (2..=2).is_empty()) }
}

same_as_rustc! { max_and_min_break_ties_differently:
    { (cmp::max_by_key((1, 2), (1, 3), |p| p.0), cmp::min_by_key((1, 2), (1, 3), |p| p.0)) }
    { (cmp::max_by((1, 2), (1, 3), |a, b| a.0.cmp(&b.0)), cmp::min_by((1, 2), (1, 3), |a, b| a.0.cmp(&b.0))) }
}

same_as_rustc! { compound_values_compare_lexicographically:
    {
        let key = |p: &(u32, usize)| (p.1, Reverse(p.0));
        key(&(1, 2)) < key(&(0, 2))
    }
    { [1u32 as usize, 2] < [1, 3] }
    { ([1, 2].iter().cmp(&[1, 3]).is_lt(), (0..2).cmp(0..2).is_eq(), [1].iter().ne(&[1])) }
    { (None < Some(0), (1, 9) < (2, 0), vec![1] < vec![1, 0], vec![1] == [1], String::from("a") == "a") }
}

same_as_rustc! { options_compare_by_their_content:
    {
        let a = Some(1);
        let b = 2;
        (a.is_some_and(|n| n != b), a < Some(b), a.iter().any(|&n| n == b))
    }
    { ![None, Some(1)].contains(&Some(2)) }
    {
        let mut vote = None;
        *vote.get_or_insert(1) != 1 || vote.get_or_insert(2) != &1
    }
    {
        let mut m = BTreeMap::from([(1, 2)]);
        (m.get_mut(&1) == Some(&mut 2), m.get_mut(&1) < Some(&mut 1))
    }
    {
        let kept = Some(String::from("a"));
        let given = String::from("a");
        kept.as_deref() == Some(&given)
    }
}

same_as_rustc! { results_of_comparisons_can_be_combined:
    { use std::ops::Not; (1 < 2).not() }
    {
        let mut is_behind = false;
        is_behind |= 1 < 2;
        is_behind &= true;
        is_behind
    }
}

same_as_rustc! { different_types_of_strings_and_lists_can_be_equal:
    {
        let names = vec!["a".to_string()];
        (names == vec!["a"], names == ["b"], ["a"] == names[..], &names == &["a"])
    }
}

same_as_rustc! { eq_and_ne_accept_the_same_types_as_their_operators:
    {
        let name = String::from("n1");
        (name.eq("n1"), name.ne("n1"), name.eq(&"n2"), name.eq(&name), "n1".eq(&name), (&name).ne("n2"), name)
    }
    {
        let name = String::from("n1");
        (String::eq(&name, "n1"), PartialEq::ne(&name, "n1"), str::eq("n2", &name))
    }
    {
        let list = vec![1u8, 2];
        (list.eq(&[1, 2]), list.ne(&list[..1]), list[..].eq(&list), [1, 2].eq(&list[..]), list.iter().eq(&list))
    }
    {
        let mut names = vec![String::from("a")];
        (names.eq(&["a"]), names.iter_mut().any(|name| (*name).eq("a")), names.iter().any(|name| name.eq(&"b")))
    }
    {
        fn is_same<T: PartialEq>(one: &T, other: &T) -> bool { one.eq(&other) }
        (is_same(&String::new(), &String::new()), 1u8.eq(&2), Some(1).ne(&None))
    }
}
