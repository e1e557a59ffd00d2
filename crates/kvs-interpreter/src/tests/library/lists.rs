//! The lists that can grow: `Vec`, `VecDeque` and `BinaryHeap`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use crate::tests::same_as_rustc;

same_as_rustc! { vector_is_made_from_an_array:
    {
        let steps: Vec<u8> = [1, 2].into();
        (steps, Vec::from([1]))
    }
}

same_as_rustc! { vector_grows:
    {
        let mut v = Vec::with_capacity(1);
        v.push(1);
        v.extend(&[2]);
        v.extend(Some(3));
        v.extend_from_slice(&[4]);
        v
    }
    {
        let mut v = vec![1];
        v.reserve(9);
        v.resize_with(3, || 7);
        v.shrink_to_fit();
        v.dedup_by(|a, b| a == b);
        v
    }
}

same_as_rustc! { vector_shrinks:
    {
        let mut v = Vec::from_iter(0..9);
        (v.remove(1), v.swap_remove(1), v.pop(), v.split_off(4), v.truncate(9), v)
    }
    {
        let mut log = vec![1, 2, 3, 4, 6];
        log.dedup_by_key(|n| *n / 2);
        while log.pop_if(|n| *n > 4).is_some() {}
        log
    }
    {
        let mut log = vec![1, 2];
        for (i, n) in (1..).zip(&[3]) {
            if log.get(i) != Some(n) { log.drain(i..); }
        }
        log
    }
    {
        let mut log = vec![1, 2];
        let _ = log.split_off(1);
        _ = log.pop();
        log
    }
}

same_as_rustc! { range_of_a_vector_is_replaced:
    {
        let mut v = vec![1, 2];
        let mut w = vec![3];
        v.append(&mut w);
        v.splice(1..2, [7, 8]);
        v.drain(..1);
        (v, w)
    }
}

same_as_rustc! { index_out_of_bounds_panics:
    { vec![1].remove(1) }
    { vec![1].insert(2, 0) }
}

same_as_rustc! { deque_changes_at_both_ends:
    {
        let mut q = VecDeque::from([1]);
        q.push_back(2);
        q.push_front(0);
        (q.remove(5), q.pop_front(), q.pop_back(), q)
    }
    {
        let mut q = VecDeque::from([1, 2]);
        *q.front_mut().unwrap() += 5;
        *q.back_mut().unwrap() = 0;
        q.front() > q.back()
    }
}

same_as_rustc! { deque_can_be_used_like_a_slice:
    {
        let mut q = VecDeque::from([2, 1, 3]);
        q.make_contiguous().sort();
        q.range(1..).copied().collect::<Vec<_>>()
    }
    {
        let queue = VecDeque::from([1, 2]);
        queue[0] + queue.iter().len()
    }
}

same_as_rustc! { heap_yields_its_greatest_item_first:
    {
        let mut h: BinaryHeap<_> = [2, 9, 4].into_iter().map(Reverse).collect();
        h.push(Reverse(3));
        (h.pop().unwrap().0, h.peek().unwrap().0, h.len(), h.iter().count(), h.into_sorted_vec()[0].0)
    }
    { BinaryHeap::from([1, 3, 2]).pop() }
}

same_as_rustc! { heap_is_cleared_or_extended:
    {
        let mut h = BinaryHeap::new();
        h.push(1);
        h.clear();
        (h.is_empty(), VecDeque::<u8>::with_capacity(1).len())
    }
    {
        let mut h = BinaryHeap::from(vec![1]);
        h.extend([3]);
        h.into_iter().sum::<u8>()
    }
}
