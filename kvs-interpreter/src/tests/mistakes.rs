//! Code that is wrong, or that the interpreter does not cover, gets an error that says so.

use alloc::vec::Vec;

use super::{assert_sentences, interpret, sentence};

#[test]
fn a_mistake_gets_a_sentence_at_its_line() {
    assert_sentences(&[
        (
            "\nlet a = 1\nlet b = 2;",
            "line 2: expected `;` at the end of this line",
        ),
        (
            "\n  if true {\n    if true {\n      1;\n  }\n()",
            "line 3: this `{` is never closed",
        ),
        ("\n  if true {\n    1; }\n  }\n()", "line 3: this `}` closes nothing"),
        ("\ndrop((1);\n", "line 2: this `(` is never closed"),
        ("if false {\nterm }", "line 2: cannot find value `term` in this scope"),
        ("NodeId(1).id", "no field `id` on type `NodeId`, only `0`"),
        ("1u32 < 1usize", "the left side is `u32`, but the right side is `usize`"),
        ("&NodeId(1) == ReplicaId::default()", "use the replica's `.node`"),
        ("&1u8 == 1u8", "the left side is `&u8`, but the right side is `u8`"),
        (
            "struct A(u8);\n[A(1)].contains(&A(1))",
            "line 2: binary operation `==` cannot be applied to type `A`",
        ),
        ("let a = 1; a = 2;", "write `mut a`"),
        ("let a: u8 = 256;", "literal out of range for `u8`"),
        ("\nmatch 1 { 0 => {} }", "line 2: non-exhaustive patterns"),
        ("fn cast(value: _) -> _ { value }", "must have all of its types"),
        ("Span(1)", "private"),
        ("enum E { A = 1, B = 1 }", "assigned more than once"),
        ("Span::from(1)", "write `Span::from_ms(…)`"),
        (
            "let n = 3; assert!(n == 4, \"n is {n}\")",
            "the assertion fails: n is 3",
        ),
        (
            "assert_eq!(vec![\"a\"], [\"b\"], \"{}\", 1)",
            "with [\"a\"] on the left and [\"b\"] on the right: 1",
        ),
        ("assert_ne!([0; 999], [0; 999])", ", …"),
        ("[1].iter().filter(|_| true).len()", "write `.count()`"),
        ("std::time::Instant::now();", "a server has `cx.now()`"),
    ]);
}

#[test]
fn several_mistakes_are_shown_at_once_and_none_that_follows_from_another() {
    let lines = |text| {
        interpret(text)
            .unwrap_err()
            .error
            .all()
            .map(|error| error.line)
            .collect::<Vec<_>>()
    };
    assert_eq!(
        lines("fn f() { a; }\nfn g() -> u8 { if true { b; }\nreturn c; }\nlet d = e;\nd.len();"),
        [1, 2, 3, 4]
    );
    assert_eq!(lines("let mut v = Vec::new();\nv.push(a);\nv[0].len();\nb;"), [2]);
    assert_eq!(lines("let a = vec![1];\ndrop(a);\ndrop(a);\ndrop(*&vec![1]);"), [3, 4]);
    assert_eq!(lines(&"a;\n".repeat(99)).len(), 5);
}

#[test]
fn no_feature_is_on() {
    assert_eq!(
        sentence("#[cfg_attr(feature = \"a\", derive(A))] struct B; #[cfg(feature = \"a\")] struct B;"),
        "it runs"
    );
}

#[test]
fn rust_that_would_mean_something_else_is_refused() {
    let texts = [
        "1.5",
        "1e3",
        "let a: f64;",
        "unsafe {}",
        "std::rc::Rc::new(1);",
        "use std::io::Result; let a: Result<u8>;",
        "u128::MAX",
        "(1u128 << 126) * 2",
        "-1i8 as u128",
        "struct A; impl Drop for A { fn drop(&mut self) {} }",
        "struct A(u8); impl Clone for A { fn clone(&self) -> A { A(self.0 + 1) } }",
        "struct A(u8, u8); impl Clone for A { fn clone(&self) -> A { A(self.1, self.0) } }",
        "struct A; impl Iterator for A { fn next(&mut self) -> Option<u8> { None } fn count(self) -> usize { 1 } }",
        "struct A; impl std::ops::Deref for A { type Target = u8; fn deref(&self) -> &u8 { &1 } }",
        "struct A; impl PartialEq<u8> for A { fn eq(&self, _: &u8) -> bool { true } }",
        "struct A { #[serde(skip)] a: u8 }",
        "struct A { #[cfg(test)] a: u8 }",
        "#[derive(Error)] struct A;",
        "let f = || 2; { fn f() {} f() }",
        "format!(concat!(\"a\"))",
        "trait A { type B<'a>; }",
        "use std::ops::*; impl Neg for NodeId {}",
        "use std::fmt::Debug; struct A; impl A { fn f(f: &mut std::fmt::Formatter) { 1u8.fmt(f); } }",
        "#[cfg(test)] let a = 1;",
        "let mut v = vec![2, 1]; v[1..].sort();",
        "let mut n = 0; let mut f = move || n += 1;",
        "let mut r = 0..3; r.next()",
        "std::cmp::Ordering::Less as i8",
        "enum E { A = 1 << 3 }",
        "struct A; impl A { fn f(self: Box<Self>) {} }",
        "format!(\"{:5?}\", 1)",
        "format!(\"{:5}\", NodeId(1))",
        "format!(\"{:?}\", [1].iter())",
        "format!(\"{:?}\", String::from_utf8(vec![255]))",
        "std::fs::read(\"secret\");",
        "(0..5).step_by(2).rev().next()",
    ];
    assert_sentences(&texts.map(|text| (text, "the interpreter doesn't cover")));
}

#[test]
fn a_reference_that_outlives_its_target_is_refused() {
    let texts = [
        "fn f() -> &mut u8 { let (a, b, mut c) = (0, 0, 0); &mut c } *f()",
        // The next function has a variable of another type in the same place.
        "fn f() -> &mut (u8,) { let mut a = (0,); &mut a } fn g(b: u8, a: &mut (u8,)) { loop { *a = (b,); } }
         let a = f(); g(0, a)",
        "enum E { A((u8,)), B(u8) } let mut e = E::A((0,));
         if let E::A(a) = &mut e { e = E::B(0); while let E::B(b) = e { *a = (b,); } }",
    ];
    assert_sentences(&texts.map(|text| (text, "rustc would reject it")));
}

#[test]
fn arithmetic_on_two_times_names_the_conversion_to_numbers() {
    assert_sentences(&[
        ("Span::from_ms(250) / Span::from_ms(100)", "`.as_us()`"),
        ("Span::from_ms(250) % Span::from_ms(100)", "`.as_us()`"),
        ("Time::ZERO / Span::from_ms(100)", "`.as_us()`"),
        ("Duration::from_secs(2) / Duration::from_secs(1)", "`.as_micros()`"),
    ]);
}
