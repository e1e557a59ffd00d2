use alloc::string::{String, ToString};

use super::interpret;

fn sentence(text: &str) -> String {
    interpret(text).map_or_else(|trap| trap.error.to_string(), |_| "it runs".into())
}

fn assert_sentences(cases: &[(&str, &str)]) {
    let mut wrong = String::new();
    for (text, expected) in cases {
        let said = sentence(text);
        if !said.contains(expected) {
            wrong += &format!("{text:.200}\n  says: {said}\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn a_mistake_gets_a_sentence_at_its_line() {
    assert_sentences(&[
        ("\nlet a = 1\nlet b = 2;", "line 2: expected `;` at the end of this line"),
        ("\n  if true {\n    if true {\n      1;\n  }\n()", "line 3: this `{` is never closed"),
        ("\n  if true {\n    1; }\n  }\n()", "line 3: this `}` closes nothing"),
        ("\ndrop((1);\n", "line 2: this `(` is never closed"),
        ("if false {\nterm }", "line 2: nothing has the name `term` here"),
        ("NodeId(1).id", "`NodeId` has no field `id` here, only `0`"),
        ("1u32 < 1usize", "the left side is `u32`, but the right side is `usize`"),
        ("&1u8 == 1u8", "the left side is `&u8`, but the right side is `u8`"),
        ("struct A(u8);\nA(1) < A(2)", "line 2: `A` doesn't implement `PartialOrd`"),
        ("struct A(u8);\n[A(1)].contains(&A(1))", "line 2: `A` doesn't implement `PartialEq`"),
        ("struct A { a: u8 } A {};", "the field `a` needs a value here"),
        ("let a = 1; a = 2;", "`a` can't change: declare it as `mut a`"),
        ("let mut v = vec![1]; for n in v.iter() { *n = 2; }", "it is behind a `&`"),
        ("let a: u8 = 256;", "256 doesn't fit into `u8`"),
        ("fn f() -> u8 { 1; }", "must end with a value of `u8`"),
        ("let Some(a) = Some(1) else {};", "must leave"),
        ("\nmatch 1 { 0 => {} }", "line 2: this `match` has no arm"),
        ("panic(\"a\");", "nothing has the name `panic`"),
        ("fn cast(value: _) -> _ { value }", "must have all of its types"),
        ("Span(1)", "private"),
    ]);
}

#[test]
fn rust_that_would_mean_something_else_is_refused() {
    let texts = [
        "1.5",
        "let t = 1; format!(\"{t}\", t = 2)",
        "use std::cmp::max; fn f() { fn max() {} }",
        "'a'",
        "unsafe {}",
        "Box::new(1)",
        "std::collections::HashSet::<u8>::new()",
        "use std::cmp::Ordering::Less as Lower;",
        "enum E { A } struct A; use E::*; A;",
        "#[cfg(test)] let a = 1;",
        "let mut v = vec![2, 1]; v[1..].sort();",
        "let mut n = 0; let mut f = move || n += 1;",
        "let mut r = 0..3; r.next()",
        "std::cmp::Ordering::Less as i8",
        "enum E { A = 3 }",
        "format!(\"{:5}\", 1)",
        "format!(\"{:?}\", [1].iter())",
        "format!(\"{:?}\", u8::try_from(300))",
        "std::fs::read(\"secret\");",
        "(0..5).step_by(2).rev().next()",
    ];
    assert_sentences(&texts.map(|text| (text, "the interpreter doesn't cover")));
}

#[test]
fn no_text_exhausts_the_time_the_memory_or_the_stack() {
    const ENDLESS: &str = "this step doesn't end";
    assert_sentences(&[
        ("\nloop {}", "line 2: this step doesn't end"),
        ("(0u64..).count()", ENDLESS),
        ("vec![0; usize::MAX]", ENDLESS),
        ("let mut v = vec![0]; loop { v.extend_from_slice(&v.clone()); }", ENDLESS),
        ("let mut s = String::from(\"a\"); loop { s = format!(\"{s}{s}\"); }", ENDLESS),
        ("vec![vec![vec![vec![0; 999]; 999]; 999]; 999]", ENDLESS),
        (&format!("let (mut t, mut v) = (({}), vec![]); loop {{ v.push(t); t.0 = 1; }}", "0,".repeat(999)), ENDLESS),
        (&(0..30).fold("1".into(), |inner: String, _| format!("({inner}{})", "+1".repeat(30))), "nested so deeply"),
        ("fn f() { f() } f()", "nest so deeply"),
        ("let mut it = (0..1).rev(); for _ in 0..9999 { it = it.rev(); } it.next()", "nest so deeply"),
        ("fn f<T>(t: T) { f((t,)) } f(1)", "types as large"),
        ("struct A(Vec<A>);", "contains itself"),
        ("type A = A; let a: A;", "types as large"),
        (&format!("let a = 1; {}", "let a = (a, a);".repeat(99)), "types as large"),
        (&format!("{}1{}", "(".repeat(9999), ")".repeat(9999)), "nested so deeply"),
        (&format!("1{}", "+1".repeat(9999)), "nested so deeply"),
    ]);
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
