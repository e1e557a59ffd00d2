//! A merge or a question gets the verdict that brute force gives its compiled code.

use super::Page;

/// Makes a list of functions, each as text and compiled.
macro_rules! twice {
    ($Function:ty, $parameters:tt: $($body:expr;)*) => {
        [$((stringify!($body), twice!($parameters => $body) as $Function)),*]
    };
    (($($name:ident),*) => $body:expr) => { |$($name),*| { let _ = ($($name,)*); $body } };
}

/// Tries a merge on all amounts below 30. Returns the first check of `merge/average` that it breaks.
fn first_broken_law(f: fn(u32, u32) -> u32) -> Option<&'static str> {
    let any =
        |is_wrong: &dyn Fn(u32, u32, u32) -> bool| (1..30).any(|a| (1..30).any(|b| (1..30).any(|c| is_wrong(a, b, c))));
    let broken = [
        ("commutative", any(&|a, b, _| f(a, b) != f(b, a))),
        ("idempotent", any(&|a, _, _| f(a, a) != a)),
        ("associative", any(&|a, b, c| f(f(a, b), c) != f(a, f(b, c)))),
        ("keeps_the_milk", any(&|a, b, _| f(a, b) != a.max(b))),
    ];
    broken.into_iter().find_map(|(name, is_broken)| is_broken.then_some(name))
}

#[test]
fn a_merge_fails_the_first_law_that_brute_force_refutes() {
    let mut page = Page::open("merge/average");
    for (text, f) in twice! { fn(u32, u32) -> u32, (mine, theirs):
        mine;
        mine ^ theirs;
        mine | theirs;
        mine & theirs;
        mine.max(theirs) + 1;
        mine.max(theirs).min(20);
        (mine + theirs).div_ceil(2);
        (mine + theirs + mine.abs_diff(theirs)) / 2;
        mine + theirs.saturating_sub(mine);
        if theirs > mine + 1 { theirs } else { mine };
        if mine == theirs { mine } else { 0 };
        if mine == theirs { mine } else { mine.max(theirs) + 1 };
        if mine.abs_diff(theirs) > 8 { mine.min(theirs) } else { mine.max(theirs) };
        if (mine % 2, mine) > (theirs % 2, theirs) { mine } else { theirs };
    } {
        let expected = first_broken_law(f);

        assert_eq!(page.write(text).failed(), expected, "{text}");
        assert_eq!(page.view().violation.is_some(), expected.is_some(), "{text}");
    }
}

#[test]
fn a_question_is_green_where_it_is_true_and_passes_if_that_region_is_closed_upwards() {
    // The scene draws 0 to 3 of each item.
    const DRAWN: u32 = 4;
    const TRIED: u32 = 100;
    let mut page = Page::open("calm/gift");
    let carts = |size: u32| (0..size).flat_map(move |milk| (0..size).map(move |eggs| (milk, eggs)));
    for (text, f) in twice! { fn(u32, u32) -> bool, (milk, eggs):
        true;
        false;
        milk + eggs >= 100;
        milk > eggs / 12;
        milk > 0 && milk != 9;
        (2..=24).contains(&eggs);
        milk == 3;
        milk + eggs == 0;
        milk + eggs == 5;
        milk * eggs >= 4;
        milk > 0 && milk >= eggs;
        milk + eggs >= 3 && (milk, eggs) != (3, 2);
    } {
        let green = |size| carts(size).filter(|&(milk, eggs)| f(milk, eggs)).count();
        page.write(&format!("let Cart {{ milk, eggs }} = *cart; {text}"));
        page.bench.session_mut().unwrap().replace(Vec::new());
        assert_eq!(page.view().svg.matches("f-area f-good").count(), green(DRAWN), "{text}");

        let is_closed = carts(TRIED).all(|(milk, eggs)| !f(milk, eggs) || (f(milk + 1, eggs) && f(milk, eggs + 1)));
        let is_constant = [0, carts(TRIED).count()].contains(&green(TRIED));
        let expected = if is_closed { is_constant.then_some("nontrivial") } else { Some("monotonic") };
        assert_eq!(page.failed(), expected, "{text}");
    }
}
