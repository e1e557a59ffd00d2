//! Slices and arrays.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp::Reverse;

use crate::tests::same_as_rustc;

same_as_rustc! { parts_of_a_slice_are_borrowed:
    {
        let v = &[1, 2, 3];
        (v.get(3), v.get(1..), v.get(2..1), v.first(), v.last(), &v[1..][..=0], v.split_at(1))
    }
    { std::slice::from_ref(&7_u8).to_vec() }
    {
        let v = [1, 2, 3].as_slice();
        (v.split_first(), v.split_last(), v.windows(2).collect::<Vec<_>>())
    }
    { [1, 2, 3].chunks(2).map(|chunk| chunk.to_vec()).collect::<Vec<_>>() }
    { ([1, 2].split_at_checked(1), [1, 2].split_at_checked(3), [1, 2].strip_prefix(&[1]), [1].strip_prefix(&[2])) }
    {
        let log = vec![1, 2];
        log.get(3..).unwrap_or_default().len() + log.get(1..).unwrap_or(&[]).len()
    }
    {
        let v = vec![1, 2, 3];
        (v[1..].into_iter().copied().max(), v.chunks_exact(2).count(), [[1]].concat())
    }
}

same_as_rustc! { range_out_of_bounds_panics:
    { vec![1][2..].len() }
}

same_as_rustc! { slices_are_searched:
    {
        let v = [1, 2];
        (v.contains(&2), v.starts_with(&[1]), v.ends_with(&[0, 1, 2]), v.partition_point(|n| *n < 2))
    }
    {
        let mut v = vec![1, 3];
        v.retain_mut(|n| { *n += 1; true });
        (v.binary_search(&3), v.fill(7), v)
    }
    { [0, 1, 2, 3, 4].map(|term| [(1, 0), (3, 0)].binary_search_by_key(&term, |entry| entry.0)).to_vec() }
    { [1, 3].binary_search_by(|n| n.cmp(&2)).unwrap_or_else(|index| index) }
}

same_as_rustc! { elements_are_rearranged:
    {
        let mut v = vec![0; 3];
        *v.first_mut().unwrap() = 1;
        *v.last_mut().unwrap() = 2;
        v.swap(0, 1);
        v.reverse();
        v
    }
    {
        let mut steps = vec![1, 2, 3, 4];
        steps.rotate_left(2);
        steps.rotate_right(1);
        steps
    }
}

same_as_rustc! { slices_are_sorted:
    {
        let mut v = vec![3, 1, 3, 2, 1];
        v.sort();
        v.dedup();
        *v.get_mut(0).unwrap() = 9;
        v.sort_unstable();
        v
    }
    {
        let mut v = vec![(1, 1), (2, 2), (1, 3)];
        v.sort_by_key(|p| Reverse(p.0));
        v
    }
    {
        let mut v = vec![1, 3, 2];
        v.sort_by(|a, b| b.cmp(a));
        let w = v.clone();
        v.sort_unstable_by(Ord::cmp);
        (v, w)
    }
    {
        let mut v = vec![1, 3, 2];
        v.sort_unstable_by_key(|n| -n);
        v.retain(|n| *n != 2);
        v.resize(3, 7);
        v
    }
    { ([1, 1, 2].is_sorted(), [1, 3, 2].iter().is_sorted(), [1, 2].is_sorted_by_key(|&n| Reverse(n))) }
}

same_as_rustc! { nth_element_is_selected:
    {
        let mut all = vec![5, 1, 3];
        *all.select_nth_unstable(1).1
    }
    {
        let mut all = [5, 1, 3];
        let (_, &mut n, low) = all.select_nth_unstable_by(0, |a, b| b.cmp(a));
        (n, low.len())
    }
    {
        let mut all = vec![5, 1, 3];
        *all.select_nth_unstable_by_key(2, |&n| Reverse(n)).1
    }
}

same_as_rustc! { selecting_beyond_the_end_panics:
    { *vec![1].select_nth_unstable(1).1 }
}

same_as_rustc! { slices_are_concatenated:
    {
        let mut log = vec![1, 2];
        let log = &mut log;
        *log = [&log[..1], &[3, 4]].concat();
        log.clone()
    }
    { [vec![1], vec![2, 3]].concat() }
}

same_as_rustc! { arrays_get_their_length_from_their_type_or_pattern:
    {
        const N: usize = 2;
        #[derive(Default)]
        struct Clock([u32; N + 1]);
        Clock::default().0
    }
    {
        let squares: [usize; 3] = std::array::from_fn(|i| i * i);
        (squares, [[0u8; 2]; 2], b"a\n".to_vec())
    }
    { let [a, b] = std::array::from_fn(|i| i + 1); (a, b) }
}

same_as_rustc! { copying_into_an_array_needs_the_same_length:
    {
        let mut a = [0; 2];
        a.as_mut_slice().copy_from_slice(&[4, 5]);
        (a, a.repeat(2))
    }
    {
        let mut a = [0; 2];
        a.copy_from_slice(&[4]);
        a
    }
    { let pair: Result<[u8; 2], _> = vec![1].try_into(); pair }
}
