//! No code exhausts the time, the memory or the stack of the interpreter. It gets an error instead.

use alloc::string::String;

use super::{assert_error, on_stack_of_a_page};

const ENDLESS: &str = "this step doesn't end";
const DEEP_CALLS: &str = "nest so deeply";
const DEEP_SYNTAX: &str = "nested so deeply";

#[test]
fn endless_loop_is_stopped() {
    assert_error("\nloop {}", "line 2: this step doesn't end");
    assert_error("(0u64..).count()", ENDLESS);
}

#[test]
fn huge_allocation_is_stopped() {
    assert_error("vec![0; usize::MAX]", ENDLESS);
    assert_error("vec![vec![vec![vec![0; 999]; 999]; 999]; 999]", ENDLESS);
}

#[test]
fn value_that_keeps_growing_is_stopped() {
    assert_error(
        "let mut v = vec![0]; loop { v.extend_from_slice(&v.clone()); }",
        ENDLESS,
    );
    assert_error(
        "let mut s = String::from(\"a\"); loop { s = format!(\"{s}{s}\"); }",
        ENDLESS,
    );
    assert_error("let s = \"a\".repeat(99_999); loop { s.replace('a', &s); }", ENDLESS);
}

#[test]
fn endless_copying_of_a_wide_tuple_is_stopped() {
    let fields = "0,".repeat(999);
    let code = format!("let (mut t, mut v) = (({fields}), vec![]); loop {{ v.push(t); t.0 = 1; }}");

    assert_error(&code, ENDLESS);
}

#[test]
fn endless_recursion_is_stopped() {
    assert_error("fn f() { f() } f()", DEEP_CALLS);
    assert_error(
        "struct A; impl Default for A { fn default() -> A { Default::default() } } A::default();",
        DEEP_CALLS,
    );
}

#[test]
fn long_chain_of_iterator_adapters_is_stopped() {
    assert_error(
        "let mut it = (0..1).rev(); for _ in 0..9999 { it = it.rev(); } it.next()",
        DEEP_CALLS,
    );
}

#[test]
fn deeply_nested_expression_is_refused() {
    assert_error(&format!("{}1{}", "(".repeat(9999), ")".repeat(9999)), DEEP_SYNTAX);
    assert_error(&format!("1{}", "+1".repeat(9999)), DEEP_SYNTAX);
}

#[test]
fn depths_of_parentheses_and_operators_add_up() {
    let mut code = String::from("1");
    for _ in 0..30 {
        code = format!("({code}{})", "+1".repeat(30));
    }

    assert_error(&code, DEEP_SYNTAX);
}

#[test]
fn type_that_keeps_growing_is_refused() {
    assert_error("fn f<T>(t: T) { f((t,)) } f(1)", "types as large");
    assert_error(
        &format!("let a = 1; {}", "let a = (a, a);".repeat(99)),
        "types as large",
    );
}

#[test]
fn type_that_contains_itself_is_refused() {
    assert_error("struct A(Vec<A>);", "contains itself");
    assert_error("struct A<T>(T, Option<Box<A<T>>>);", "contains itself");
    assert_error(
        "trait T { type X; } struct A<B: T>(Option<Box<B::X>>); impl T for u8 { type X = A<u8>; } A::<u8>(None);",
        "large",
    );
}

#[test]
fn definition_that_refers_to_itself_is_refused() {
    assert_error(
        "trait T { type X; } impl<A: T> T for A { type X = A::X; } fn f<A: T>(_: A) {} f(1);",
        "large",
    );
    assert_error("const A: usize = A; [0; A];", "large");
    assert_error("type A = A; let a: A;", "types as large");
}

#[test]
fn into_iterator_that_returns_itself_is_refused() {
    assert_error(
        "struct A; impl IntoIterator for A { type IntoIter = A; fn into_iter(self) -> A { A } } for a in A {}",
        "is not an iterator",
    );
}

#[test]
fn lookup_in_cyclic_imports_ends() {
    assert_error(
        "mod a { pub use super::b::*; } mod b { pub use super::a::*; } use a::*; c;",
        "cannot find",
    );
}

#[test]
fn many_unresolved_glob_imports_are_refused() {
    let imports: String = (0..90).rev().map(|number| format!("use m{number}::*; ")).collect();

    assert_error(&format!("{imports}x;"), "large");
}

fn in_nested_tuples(inner: &str) -> String {
    format!("{}{inner}{}", "(".repeat(20), ",)".repeat(20))
}

/// Returns code that implements a trait for a type `A` with one function, and then makes a call.
fn with_impl(trait_name: &str, function: &str, call: &str) -> String {
    format!("#[derive(Clone, Copy)] struct A; impl {trait_name} for A {{ {function} }} {call};")
}

#[test]
fn impl_that_calls_itself_through_nested_tuples_does_not_overflow_the_stack() {
    on_stack_of_a_page(|| {
        let ty = in_nested_tuples("A");
        let value = in_nested_tuples("*self");
        let default = format!("fn default() -> A {{ let _: {ty} = Default::default(); A }}");
        let eq = format!("fn eq(&self, _: &A) -> bool {{ {value} == {value} }}");
        let fmt = format!("fn fmt(&self, f: &mut Formatter) -> fmt::Result {{ write!(f, \"{{:?}}\", {value}) }}");

        assert_error(&with_impl("Default", &default, "A::default()"), DEEP_CALLS);
        assert_error(&with_impl("PartialEq", &eq, "A == A"), DEEP_CALLS);
        assert_error(&with_impl("Debug", &fmt, "format!(\"{:?}\", A)"), DEEP_CALLS);
    });
}

#[test]
fn bound_that_depends_on_itself_does_not_overflow_the_stack() {
    on_stack_of_a_page(|| {
        let iterator = "impl Iterator for A where A::Item: Clone { fn next(&mut self) -> Option<u8> { None } }";
        assert_error(&format!("struct A; {iterator} for _ in A {{}}"), "line 1");
        assert_error(
            "struct A; impl<T: Into<A>> From<T> for A { fn from(_: T) -> A { A } } A::from(1u8);",
            "large",
        );
    });
}
