//! Loops, branches and early exits.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { labels_choose_the_loop_to_leave:
    {
        let mut s = 0;
        'a: for i in 0.. {
            for j in 0..9 {
                if j > i { continue 'a }
                if i > 3 { break 'a }
                s += j
            }
        }
        s
    }
}

same_as_rustc! { break_yields_a_value:
    {
        let mut i = 0;
        loop {
            i += 1;
            if i > 3 { break i * 2; }
        }
    }
    { 'a: { if true { break 'a 1; } 2 } }
}

same_as_rustc! { while_let_runs_until_its_pattern_fails:
    {
        let mut v = vec![1, 2];
        let mut s = 0;
        while let Some(x) = v.pop() { s = s * 10 + x; }
        s
    }
}

same_as_rustc! { branch_can_initialize_a_variable:
    {
        let x;
        if 1 > 2 { x = 1 } else if 2 > 1 { x = 2 } else { unreachable!() }
        x
    }
}

same_as_rustc! { question_mark_leaves_the_function_or_closure:
    {
        fn f(a: Option<u8>) -> Option<u8> { Some(1.max(a?)) }
        (f(None), f(Some(3)))
    }
    { let found = (|| Some(Some(1)? + None::<u8>?))(); found }
}

same_as_rustc! { return_ends_a_recursion:
    {
        fn f(n: u64) -> u64 {
            if n == 0 { return 1; }
            n * f(n - 1)
        }
        f(20)
    }
}

same_as_rustc! { logical_operators_short_circuit:
    { (false && panic!(), true || panic!()) }
}

same_as_rustc! { assertion_panics_only_if_it_fails:
    { assert_eq!(1, 2, "{}", 3) }
    {
        debug_assert!(true);
        let n = 3;
        format!("a{n}{}{}", true, "b")
    }
}
