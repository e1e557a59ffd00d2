//! The page interprets the code that a reader writes for a lattice. These tests compile the same code, and compare the
//! page's results with brute force.

use super::Page;
use super::oracle::{carts_that_meet, first_broken_law, first_flaw};

/// A function of two numbers, as the reader types it and compiled.
struct Function<T> {
    text: &'static str,
    compiled: fn(u32, u32) -> T,
}

/// Makes a `Function` of each expression.
macro_rules! functions {
    (|$first:ident, $second:ident| $($body:expr;)*) => {
        &[$(Function {
            text: stringify!($body),
            compiled: |$first, $second| {
                let _may_be_unused = ($first, $second);
                $body
            },
        }),*]
    };
}

/// Ways to merge two amounts of milk, for the scene `merge/average`.
const MERGES: &[Function<u32>] = functions! { |mine, theirs|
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
};

/// Conditions under which a cart gets a gift, for the scene `calm/gift`.
const CONDITIONS: &[Function<bool>] = functions! { |milk, eggs|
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
};

fn write_condition(page: &mut Page, text: &str) {
    page.write(&format!("let Cart {{ milk, eggs }} = *cart; {text}"));
}

#[test]
fn merge_fails_the_first_law_that_brute_force_refutes() {
    let mut page = Page::open("merge/average");
    for &Function { text, compiled } in MERGES {
        let expected = first_broken_law(compiled);

        page.write(text);

        assert_eq!(page.failed_check(), expected, "{text}");
        let violation = page.view().violation;
        assert_eq!(violation.is_some(), expected.is_some(), "{text}: the figure shows {violation:?}");
    }
}

#[test]
fn condition_fails_the_first_check_that_brute_force_refutes() {
    let mut page = Page::open("calm/gift");
    for &Function { text, compiled } in CONDITIONS {
        write_condition(&mut page, text);

        assert_eq!(page.failed_check(), first_flaw(compiled), "{text}");
    }
}

#[test]
fn figure_has_a_green_area_for_each_cart_that_meets_the_condition() {
    // The scene draws 0 to 3 of each item.
    const DRAWN: u32 = 4;
    let mut page = Page::open("calm/gift");
    // Without any moves, the figure shows only the condition.
    page.bench.session_mut().unwrap().replace(Vec::new());

    for &Function { text, compiled } in CONDITIONS {
        write_condition(&mut page, text);

        let green_areas = page.view().svg.matches("f-area f-good").count();
        assert_eq!(green_areas, carts_that_meet(compiled, DRAWN).len(), "{text}");
    }
}
