//! Closures and what they capture.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { closure_changes_a_captured_variable:
    {
        let mut n = 0;
        let mut add = |k| { n += k; n };
        (add(1), add(2), n)
    }
    {
        let mut n = 0;
        (0..3).for_each(|i| (0..i).for_each(|j| n += j + 1));
        n
    }
}

same_as_rustc! { move_closure_keeps_its_own_copy:
    {
        let mut n = 1;
        let f = move || n;
        n = 2;
        (f(), n)
    }
    {
        fn add(n: u32) -> impl Fn(u32) -> u32 { move |k| n + k }
        let f = add(1);
        let g = add(2);
        f(g(3))
    }
}

same_as_rustc! { closure_captures_only_the_field_that_it_uses:
    {
        let mut p = (1, 2);
        let mut f = || p.0 += 1;
        p.1 = 7;
        f();
        p
    }
}

same_as_rustc! { return_leaves_only_the_closure:
    {
        fn twice<F>(f: F) -> u8 where F: Fn(u8) -> u8 { f(f(1)) }
        twice(|n| { if n > 1 { return 9; } n + 1 })
    }
}

same_as_rustc! { iterator_calls_its_closure_lazily:
    {
        let mut seen = vec![];
        let _count = (1..9).map(|n| { seen.push(n); n }).take(2).count();
        seen
    }
}

same_as_rustc! { closure_that_changes_and_moves_a_variable_owns_it:
    {
        let mut closures = vec![];
        for n in 0..3 {
            let mut list = vec![n];
            closures.push(|| { list.push(9); list });
        }
        closures.into_iter().map(|f| f()).collect::<Vec<_>>()
    }
    {
        let mut list = vec![1];
        let f = || { list.push(2); list };
        list = vec![7];
        (f(), list)
    }
    {
        fn later(mut list: Vec<u8>) -> impl FnOnce() -> Vec<u8> { || { list.push(2); list } }
        later(vec![1])()
    }
    {
        let mut list = vec![1];
        let f = || { list.push(2); list };
        (f.clone()(), f())
    }
    {
        let mut list = vec![1];
        let f = || { (2..4).for_each(|n| list.push(n)); list };
        list = vec![];
        (f(), list)
    }
}

same_as_rustc! { closure_that_changes_one_variable_takes_the_others_when_it_is_created:
    {
        let mut calls = 0;
        let mut list = vec![1];
        let f = || { calls += 1; list };
        list = vec![7];
        (f(), list, calls)
    }
    {
        let mut sum = 0;
        let mut number = &1;
        let mut f = || sum += *number;
        number = &5;
        f();
        (sum, *number)
    }
    {
        let mut sum = 0;
        let mut previous = None;
        for number in &[1, 10, 100] {
            Option::map(previous, |mut f| call(&mut f));
            previous = Some(|| sum += *number);
        }
        fn call(f: &mut impl FnMut()) { f() }
        sum
    }
    {
        let mut calls = 0;
        let entry = (vec![1], 2);
        let list = None.unwrap_or_else(|| { calls += 1; entry.0 });
        (list, entry.1, calls)
    }
}

same_as_rustc! { closure_borrows_a_copied_variable_that_it_changes:
    {
        let mut pair = (1, 2);
        let mut f = || { pair.0 += 1; pair };
        (f(), f(), pair)
    }
}

same_as_rustc! { write_to_another_field_survives_the_call:
    {
        let mut sum = 0;
        let mut pair = (1, 2);
        let mut f = |other: &mut i32| { sum += pair.0; *other = 7 };
        f(&mut pair.1);
        (sum, pair)
    }
}
