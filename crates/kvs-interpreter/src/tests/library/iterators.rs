//! Ranges and iterators.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp::Ordering;
use std::collections::{BTreeSet, VecDeque};
use std::iter;

use crate::tests::same_as_rustc;

same_as_rustc! { adapters_run_backward:
    { (1..9).skip(2).take(4).enumerate().rev().collect::<Vec<_>>() }
    { iter::zip(1..9, [5, 6]).chain(iter::once((0, 0))).chain(iter::empty()).rev().collect::<Vec<_>>() }
    {
        let mut all: Vec<_> = [4, 2].into_iter().chain(Some(3)).collect();
        all.sort();
        all.into_iter().nth_back(2)
    }
}

same_as_rustc! { adapters_skip_and_expand_items:
    { (1..20).step_by(3).skip_while(|n| n % 2 == 1).take_while(|n| *n < 16).collect::<VecDeque<_>>() }
    { (1..5).flat_map(|n| iter::repeat_n(n, n)).filter_map(|n| n.checked_sub(2)).collect::<Vec<_>>() }
}

same_as_rustc! { endless_iterators_are_lazy:
    { (1..).scan(0, |s, n| { *s += n; Some(*s) }).map_while(|n| 9u8.checked_sub(n)).collect::<Vec<_>>() }
    {
        let mut n = 0;
        iter::from_fn(|| { n += 1; Some(n) }).zip(iter::repeat(1)).nth(3)
    }
    { ([1, 2].iter().cycle().take(5).sum::<u8>(), (0..0).cycle().next()) }
}

same_as_rustc! { successors_end_at_the_first_none:
    { iter::successors(Some(3u8), |n| n.checked_sub(1)).collect::<Vec<_>>() }
}

same_as_rustc! { partly_used_iterator_continues:
    {
        let mut items = [1, 2, 3, 4].into_iter();
        let c = items.clone();
        (items.by_ref().take(2).count(), items.next(), c.len())
    }
    {
        let mut items = [1, 2, 3, 4].iter();
        (items.any(|n| *n > 1), items.next_back(), items.all(|n| *n == 3), items.next())
    }
}

same_as_rustc! { peeking_consumes_nothing:
    {
        let mut items = [1, 2, 3].iter().peekable();
        (items.peek().copied(), items.len(), items.next_back(), items.clone().count())
    }
    {
        let mut items = (0..2000).peekable();
        while items.peek().is_some_and(|&n| n < 1999) { items.next(); }
        items.next()
    }
    {
        let mut items = (1..3).peekable();
        (items.next_if_eq(&1), items.next_if(|&n| n > 2), items.next_back(), items.next())
    }
}

same_as_rustc! { searches_start_at_either_end:
    {
        let v = [1, 2, 1];
        (v.iter().position(|n| *n == 1), v.iter().rposition(|n| *n == 1), v.iter().eq(&v))
    }
    { ((1..9).find(|n| n % 3 == 0), (1..9).rfind(|n| n % 3 == 0), (1..9u8).find_map(|n| n.checked_sub(4))) }
    { (1..=5usize).rev().find(|&n| [4, 2].iter().filter(|&&stored| stored >= n).count() >= 2) }
}

same_as_rustc! { max_and_min_pick_the_right_item:
    {
        let v = [(1, 1), (1, 2)];
        (v.into_iter().max_by_key(|p| p.0), v.into_iter().min_by_key(|p| p.0))
    }
    { ((1..4).max_by(|_, _| Ordering::Equal), (1..4).min_by(|a, b| b.cmp(a)), (1..4).max(), (1..1).min()) }
    { [vec![1], vec![]].iter().map(Vec::len).max() }
}

same_as_rustc! { items_are_folded_into_one_value:
    { ((1..4).fold(0, |a, b| a * 10 + b), (1..4).reduce(|a, b| a - b), [Some(1), None].iter().flatten().count()) }
    {
        let mut n = 0;
        (1..4).inspect(|k| n += k).for_each(drop);
        n
    }
    { [1, 2, 3].iter().map(|&n| usize::from(n > 1)).sum::<usize>() * 2 > 3 }
    { (1..5).product::<u32>() }
    { [1usize, 3].into_iter().fold(0, usize::max) + [1, 3].into_iter().reduce(Ord::max).unwrap() }
}

same_as_rustc! { items_are_split_into_two_collections:
    {
        let (a, b): (Vec<_>, Vec<_>) = (1..6).partition(|n| n % 2 == 0);
        (a, b)
    }
    {
        let (a, b): (Vec<_>, BTreeSet<_>) = (1..4).map(|n| (n, n / 2)).unzip();
        (a, b.is_disjoint(&b), b)
    }
    {
        let parts: (Vec<u8>, Vec<u8>) = [1, 2].iter().partition(|n| **n > 1);
        parts
    }
    {
        let parts: (Vec<u8>, Vec<&bool>) = [(1, true)].iter().map(|(a, b)| (a, b)).unzip();
        parts
    }
}

same_as_rustc! { overflow_panics:
    { (250u8..).take(10).count() }
    { [200, 100].iter().sum::<u8>() }
}

same_as_rustc! { ranges_expose_their_ends:
    {
        const R: std::ops::RangeInclusive<u8> = 1..=3;
        (*R.start(), *R.end(), ('a'..='c').collect::<String>())
    }
    {
        let mut range = 1..4;
        range.end += 1;
        (range.start, range.len())
    }
}
