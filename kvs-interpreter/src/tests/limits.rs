//! No text exhausts the time, the memory or the stack.

use alloc::string::String;

use super::{assert_sentences, on_stack_of_a_page};

const ENDLESS: &str = "this step doesn't end";

#[test]
fn endless_or_huge_computation_is_stopped() {
    assert_sentences(&[
        ("\nloop {}", "line 2: this step doesn't end"),
        ("(0u64..).count()", ENDLESS),
        ("vec![0; usize::MAX]", ENDLESS),
        (
            "let mut v = vec![0]; loop { v.extend_from_slice(&v.clone()); }",
            ENDLESS,
        ),
        (
            "let mut s = String::from(\"a\"); loop { s = format!(\"{s}{s}\"); }",
            ENDLESS,
        ),
        ("vec![vec![vec![vec![0; 999]; 999]; 999]; 999]", ENDLESS),
        (
            &format!(
                "let (mut t, mut v) = (({}), vec![]); loop {{ v.push(t); t.0 = 1; }}",
                "0,".repeat(999)
            ),
            ENDLESS,
        ),
        ("let s = \"a\".repeat(99_999); loop { s.replace('a', &s); }", ENDLESS),
    ]);
}

#[test]
fn deep_nesting_and_recursion_are_refused() {
    assert_sentences(&[
        (
            &(0..30).fold("1".into(), |inner: String, _| format!("({inner}{})", "+1".repeat(30))),
            "nested so deeply",
        ),
        ("fn f() { f() } f()", "nest so deeply"),
        (
            "let mut it = (0..1).rev(); for _ in 0..9999 { it = it.rev(); } it.next()",
            "nest so deeply",
        ),
        (
            "struct A; impl Default for A { fn default() -> A { Default::default() } } A::default();",
            "nest so deeply",
        ),
        (
            &format!("{}1{}", "(".repeat(9999), ")".repeat(9999)),
            "nested so deeply",
        ),
        (&format!("1{}", "+1".repeat(9999)), "nested so deeply"),
    ]);
}

#[test]
fn huge_or_cyclic_types_and_imports_are_refused() {
    assert_sentences(&[
        ("fn f<T>(t: T) { f((t,)) } f(1)", "types as large"),
        ("struct A(Vec<A>);", "contains itself"),
        ("struct A<T>(T, Option<Box<A<T>>>);", "contains itself"),
        (
            "trait T { type X; } struct A<B: T>(Option<Box<B::X>>); impl T for u8 { type X = A<u8>; } A::<u8>(None);",
            "large",
        ),
        (
            "trait T { type X; } impl<A: T> T for A { type X = A::X; } fn f<A: T>(_: A) {} f(1);",
            "large",
        ),
        ("const A: usize = A; [0; A];", "large"),
        (
            "mod a { pub use super::b::*; } mod b { pub use super::a::*; } use a::*; c;",
            "cannot find",
        ),
        (
            &(0..90).fold("x;".into(), |all: String, n| format!("use m{n}::*; {all}")),
            "large",
        ),
        (
            "struct A; impl IntoIterator for A { type IntoIter = A; fn into_iter(self) -> A { A } } for a in A {}",
            "not an",
        ),
        ("type A = A; let a: A;", "types as large"),
        (
            &format!("let a = 1; {}", "let a = (a, a);".repeat(99)),
            "types as large",
        ),
    ]);
}

fn in_nested_tuples(inner: &str) -> String {
    format!("{}{inner}{}", "(".repeat(20), ",)".repeat(20))
}

fn with_impl(head: &str, function: &str, call: &str) -> String {
    format!("#[derive(Clone, Copy)] struct A; impl {head} for A {{ {function} }} {call};")
}

#[test]
fn bounds_and_impls_that_depend_on_themselves_fit_into_the_stack_of_a_page() {
    on_stack_of_a_page(|| {
        let ty = in_nested_tuples("A");
        let value = in_nested_tuples("*self");
        let default = format!("fn default() -> A {{ let _: {ty} = Default::default(); A }}");
        let eq = format!("fn eq(&self, _: &A) -> bool {{ {value} == {value} }}");
        let fmt = format!("fn fmt(&self, f: &mut Formatter) -> fmt::Result {{ write!(f, \"{{:?}}\", {value}) }}");
        let iterator = "impl Iterator for A where A::Item: Clone { fn next(&mut self) -> Option<u8> { None } }";

        assert_sentences(&[
            (&with_impl("Default", &default, "A::default()"), "nest so deeply"),
            (&with_impl("PartialEq", &eq, "A == A"), "nest so deeply"),
            (&with_impl("Debug", &fmt, "format!(\"{:?}\", A)"), "nest so deeply"),
            (&format!("struct A; {iterator} for _ in A {{}}"), "line 1"),
            (
                "struct A; impl<T: Into<A>> From<T> for A { fn from(_: T) -> A { A } } A::from(1u8);",
                "large",
            ),
        ]);
    });
}
