//! Which place an assignment changes.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { write_through_a_reference_changes_the_original_but_no_clone:
    {
        let mut a = (1, vec![2]);
        let b = a.clone();
        let r = &mut a.1;
        r.push(3);
        r[0] += 5;
        (a, b)
    }
    {
        let mut v = vec![vec![0; 2]; 2];
        v[1][0] = 4;
        v.push(vec![v.len()]);
        for x in &mut v { x.pop(); }
        v
    }
}

same_as_rustc! { pattern_changes_its_subject_only_if_it_binds_by_reference:
    {
        let mut a = Some((1, 2));
        if let Some((x, _)) = &mut a { *x = 7; }
        a
    }
    {
        let mut a = Some(1);
        if let Some(mut x) = a { x = 7; }
        a
    }
    {
        let mut a = Some(1);
        match a { Some(ref mut x) if *x > 0 => *x += 1, _ => {} }
        a
    }
}

same_as_rustc! { reference_can_be_redirected:
    {
        let mut a = 1;
        let mut b = 2;
        let mut r = &mut a;
        *r += 1;
        r = &mut b;
        *r += 5;
        (a, b)
    }
    {
        fn cut(v: &mut &[u8]) { *v = &v[1..]; }
        let v = vec![1, 2];
        let mut r = &v[..];
        cut(&mut r);
        (r.len(), v.len())
    }
}

same_as_rustc! { reference_to_a_temporary_leaves_the_variable_alone:
    {
        let mut a = 1;
        let r = &mut { a };
        *r = 2;
        a
    }
    {
        let a = 1;
        let r = &mut &a;
        *r = &2;
        a
    }
}

same_as_rustc! { function_can_return_a_mutable_reference:
    {
        fn first(v: &mut [u32]) -> &mut u32 { &mut v[0] }
        let mut v = vec![1];
        *first(&mut v) = 9;
        v
    }
}

same_as_rustc! { destructuring_assignment_swaps_variables:
    {
        let mut a = 1;
        let mut b = 2;
        (a, b) = (b, a);
        _ = a;
        (a, b)
    }
}

same_as_rustc! { compound_assignment_evaluates_its_right_side_first:
    {
        let mut a = 1;
        a += { a = 5; 1 };
        a
    }
}

same_as_rustc! { assignment_out_of_bounds_panics:
    { let mut v = vec![1]; v[1] = 2; }
}

same_as_rustc! { indexing_sees_a_write_in_its_own_index:
    { let mut a = [1, 2]; a[{ a[0] = 5; 0 }] }
}
