//! Wrong code gets an error that says where and what the mistake is.
//!
//! In code of several lines, line 1 is the empty one after the opening quote.

use alloc::vec::Vec;

use super::{assert_error, interpret};

#[test]
fn missing_semicolon_is_reported_in_its_own_line() {
    let code = "
        let a = 1
        let b = 2;";

    assert_error(code, "line 2: expected `;` at the end of this line");
}

#[test]
fn indentation_reveals_the_unclosed_brace() {
    let code = "
        if true {
          if true {
            1;
        }";

    assert_error(code, "line 3: this `{` is never closed");
}

#[test]
fn indentation_reveals_the_extra_brace() {
    let code = "
        if true {
          1; }
        }";

    assert_error(code, "line 3: this `}` closes nothing");
}

#[test]
fn unclosed_parenthesis_is_reported_where_it_opens() {
    assert_error("\ndrop((1);\n", "line 2: this `(` is never closed");
}

#[test]
fn code_that_never_runs_is_checked() {
    assert_error("if false {\nterm }", "line 2: cannot find value `term` in this scope");
}

#[test]
fn unknown_field_lists_the_existing_ones() {
    assert_error("NodeId(1).id", "no field `id` on type `NodeId`, only `0`");
}

#[test]
fn comparison_of_different_types_names_both() {
    assert_error("1u32 < 1usize", "the left side is `u32`, but the right side is `usize`");
    assert_error("&1u8 == 1u8", "the left side is `&u8`, but the right side is `u8`");
}

#[test]
fn missing_trait_is_reported_at_the_call_of_the_library() {
    assert_error(
        "struct A(u8);\n[A(1)].contains(&A(1))",
        "line 2: binary operation `==` cannot be applied to type `A`",
    );
}

#[test]
fn incomplete_match_is_reported_at_its_line() {
    assert_error("\nmatch 1 { 0 => {} }", "line 2: non-exhaustive patterns");
}

#[test]
fn invalid_declaration_names_the_broken_rule() {
    assert_error("let a: u8 = 256;", "literal out of range for `u8`");
    assert_error("fn cast(value: _) -> _ { value }", "must have all of its types");
    assert_error("enum E { A = 1, B = 1 }", "assigned more than once");
}

#[test]
fn private_constructor_is_refused() {
    assert_error("Span(1)", "private");
}

#[test]
fn common_mistake_names_its_fix() {
    assert_error("&NodeId(1) == ReplicaId::default()", "use the replica's `.node`");
    assert_error("let a = 1; a = 2;", "write `mut a`");
    assert_error("Span::from(1)", "write `Span::from_ms(…)`");
    assert_error("[1].iter().filter(|_| true).len()", "write `.count()`");
    assert_error("std::time::Instant::now();", "a server has `cx.now()`");
}

#[test]
fn arithmetic_on_two_times_names_the_conversion_to_numbers() {
    assert_error("Span::from_ms(250) / Span::from_ms(100)", "`.as_us()`");
    assert_error("Span::from_ms(250) % Span::from_ms(100)", "`.as_us()`");
    assert_error("Time::ZERO / Span::from_ms(100)", "`.as_us()`");
    assert_error("Duration::from_secs(2) / Duration::from_secs(1)", "`.as_micros()`");
}

#[test]
fn failed_assertion_shows_its_message_and_operands() {
    assert_error(
        "let n = 3; assert!(n == 4, \"n is {n}\")",
        "the assertion fails: n is 3",
    );
    assert_error(
        "assert_eq!(vec![\"a\"], [\"b\"], \"{}\", 1)",
        "with [\"a\"] on the left and [\"b\"] on the right: 1",
    );
}

#[test]
fn failed_assertion_shortens_long_operands() {
    assert_error("assert_ne!([0; 999], [0; 999])", ", …");
}

const DANGLING: &str = "rustc would reject it";

#[test]
fn reference_to_a_local_of_a_finished_call_is_refused() {
    assert_error(
        "fn f() -> &mut u8 { let (a, b, mut c) = (0, 0, 0); &mut c } *f()",
        DANGLING,
    );
}

#[test]
fn reference_to_a_place_that_another_call_reuses_is_refused() {
    let code = "
        fn f() -> &mut (u8,) { let mut a = (0,); &mut a }
        fn g(b: u8, a: &mut (u8,)) { loop { *a = (b,); } }
        let a = f();
        g(0, a)";

    assert_error(code, DANGLING);
}

#[test]
fn reference_into_a_replaced_variant_is_refused() {
    let code = "
        enum E { A((u8,)), B(u8) }
        let mut e = E::A((0,));
        if let E::A(a) = &mut e {
            e = E::B(0);
            while let E::B(b) = e { *a = (b,); }
        }";

    assert_error(code, DANGLING);
}

fn lines_with_errors(code: &str) -> Vec<u32> {
    let trap = interpret(code).unwrap_err();
    trap.error.all().map(|error| error.line).collect()
}

#[test]
fn several_unknown_names_are_reported_at_once() {
    let code = "
        fn f() { a; }
        fn g() -> u8 { if true { b; }
        return c; }
        let d = e;
        d.len();";

    assert_eq!(lines_with_errors(code), [2, 3, 4, 5]);
}

#[test]
fn several_invalid_moves_are_reported_at_once() {
    let code = "
        let a = vec![1];
        drop(a);
        drop(a);
        drop(*&vec![1]);";

    assert_eq!(lines_with_errors(code), [4, 5]);
}

#[test]
fn checking_stops_where_an_earlier_error_leaves_a_type_unknown() {
    let code = "
        let mut v = Vec::new();
        v.push(a);
        v[0].len();
        b;";

    assert_eq!(lines_with_errors(code), [3]);
}

#[test]
fn at_most_five_errors_are_reported() {
    assert_eq!(lines_with_errors(&"a;\n".repeat(99)).len(), 5);
}

#[test]
fn mistakes_behind_a_cargo_feature_are_ignored() {
    let code = r#"
        #[cfg_attr(feature = "a", derive(A))] struct B;
        #[cfg(feature = "a")] struct B;"#;

    assert_eq!(interpret(code).err().map(|trap| trap.error), None);
}
