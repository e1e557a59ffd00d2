//! Pattern matching.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { guard_is_tried_for_each_alternative:
    { match (1, 5) { (x, _) | (_, x) if x > 2 => x, _ => 0 } }
}

same_as_rustc! { ranges_match_their_numbers:
    { (0..8).map(|n| match n { 0 => 1, k @ 1..3 => k, 3..=4 | 6 => 9, 7.. => 8, _ => 0 }).collect::<Vec<u8>>() }
    {
        let n = 3;
        match n { _ if n < 2 => 0, 2..=3 => 1, 4.. => 2, _ => 3 }
    }
}

same_as_rustc! { rest_pattern_skips_elements:
    {
        let v = vec![1, 2, 3, 4];
        if let [a, rest @ .., b] = &v[..] { (*a, rest.to_vec(), *b) } else { todo!() }
    }
    {
        let (a, .., b) = (1, 2, 3, 4);
        let (.., c) = (5,);
        (a, b, c)
    }
    {
        let log = vec![1, 2];
        if let [.., last] = log[..] { last } else { 0 }
    }
}

same_as_rustc! { constants_and_literals_match_by_value:
    {
        const TWO: u32 = 2;
        (matches!(2, TWO), matches!(3, TWO), matches!("a", "a" | "b"), matches!(&Some(1), None))
    }
}

same_as_rustc! { let_chain_binds_from_left_to_right:
    { if let Some(a) = Some(1) && a > 0 && let Some(&b) = [2].first() { a + b } else { 0 } }
    {
        let latest = Some(&(1, 2));
        if let Some(&(id, ref reply)) = latest && id <= 1 { *reply } else { 0 }
    }
}

same_as_rustc! { binding_does_not_shadow_in_the_else_branch:
    {
        let x = 1;
        let Some(x) = Some(x + 1) else { panic!("{x}") };
        x
    }
    { let x = 1; if let Some(x) = None { x } else { x } }
}
