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
