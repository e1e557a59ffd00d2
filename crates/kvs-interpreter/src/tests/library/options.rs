//! The methods of `Option`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { predicates_test_the_content:
    { [None, Some(2)].map(|o| (o.is_some(), o.is_none(), o.is_some_and(|n| n > 2), o.is_none_or(|n| n > 2))).to_vec() }
}

same_as_rustc! { none_falls_back_to_a_default:
    { [None, Some(2)].map(|o| (o.unwrap_or(1), o.unwrap_or_else(|| 3), o.unwrap_or_default(), o.ok_or(4))).to_vec() }
    { [None, Some(2)].map(|o| (o.map_or(0, |n| n), o.map_or_else(|| 1, |n| n), o.filter(|n| *n > 2))).to_vec() }
}

same_as_rustc! { two_options_are_combined:
    { [None, Some(2)].map(|o| (o.and(Some(1)), o.and_then(Some), o.or(Some(3)), o.or_else(|| Some(4)))).to_vec() }
    { [None, Some(2)].map(|o| (o.xor(Some(1)), o.zip(o), Some(o).flatten(), o.as_ref().copied())).to_vec() }
}

same_as_rustc! { content_is_changed_in_place:
    { [None, Some(2)].map(|mut o| (*o.get_or_insert(1), o.take_if(|n| *n > 1), o.replace(5), o.take(), o)).to_vec() }
    {
        let mut o = None;
        *o.get_or_insert_with(|| 1) += 1;
        for n in &mut o { *n += 1 }
        (o, *o.insert(9))
    }
    {
        let mut o = Some(1);
        *o.as_mut().expect("some") = 2;
        o.iter().chain(&o).sum::<u8>()
    }
    {
        let mut n: Option<u8> = None;
        *n.get_or_insert_default() += 1;
        (n.as_mut().copied(), n.as_mut().cloned())
    }
}

same_as_rustc! { unwrapping_none_panics:
    { None::<u8>.unwrap() }
}

same_as_rustc! { collecting_stops_at_the_first_none:
    { [3, 4].map(|end| (1..end).map(|n| 2u8.checked_sub(n)).collect::<Option<Vec<_>>>()).to_vec() }
}

same_as_rustc! { option_converts_to_other_types:
    { (None::<u8>.ok_or_else(|| 1), Some((1, 2)).unzip(), Some(1).as_slice().len()) }
}

same_as_rustc! { content_can_be_borrowed:
    {
        let mut seen = 0;
        (Some(2).inspect(|n| seen = *n), seen)
    }
    { (Some(vec![1]).as_deref().map(|all| all.len()), Some("a".to_owned()).as_deref() == Some("a")) }
    {
        let mut best: Option<&(u8, u8)> = None;
        for item in &[(1, 2)] { best = best.max(Some(item)); }
        best
    }
}
