//! Decides by brute force which check a compiled merge or condition should fail.

fn holds_for_small_amounts(law: impl Fn(u32, u32, u32) -> bool) -> bool {
    (1..30).all(|a| (1..30).all(|b| (1..30).all(|c| law(a, b, c))))
}

/// Returns the first check of `merge/average` that a merge should fail.
pub(super) fn first_broken_law(merge: fn(u32, u32) -> u32) -> Option<&'static str> {
    if !holds_for_small_amounts(|a, b, _| merge(a, b) == merge(b, a)) {
        Some("commutative")
    } else if !holds_for_small_amounts(|a, _, _| merge(a, a) == a) {
        Some("idempotent")
    } else if !holds_for_small_amounts(|a, b, c| merge(merge(a, b), c) == merge(a, merge(b, c))) {
        Some("associative")
    } else if !holds_for_small_amounts(|a, b, _| merge(a, b) == a.max(b)) {
        Some("keeps_the_milk")
    } else {
        None
    }
}

/// Returns the milk and eggs of each cart that meets a condition, among those with less than `limit` of both.
pub(super) fn carts_that_meet(condition: fn(u32, u32) -> bool, limit: u32) -> Vec<(u32, u32)> {
    let carts = (0..limit).flat_map(|milk| (0..limit).map(move |eggs| (milk, eggs)));
    carts.filter(|&(milk, eggs)| condition(milk, eggs)).collect()
}

/// Returns the first check of `calm/gift` that a condition should fail.
pub(super) fn first_flaw(condition: fn(u32, u32) -> bool) -> Option<&'static str> {
    const LIMIT: u32 = 100;
    let carts = carts_that_meet(condition, LIMIT);
    let stays_true = carts.iter().all(|&(milk, eggs)| condition(milk + 1, eggs) && condition(milk, eggs + 1));
    let is_constant = carts.is_empty() || carts.len() == (LIMIT * LIMIT) as usize;

    if stays_true { is_constant.then_some("nontrivial") } else { Some("monotonic") }
}
