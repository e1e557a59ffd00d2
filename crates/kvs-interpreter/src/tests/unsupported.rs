//! The interpreter refuses Rust that it doesn't implement, instead of running it with another meaning.

use super::assert_error;

#[track_caller]
fn assert_unsupported(code: &str) {
    assert_error(code, "the interpreter doesn't cover");
}

#[test]
fn floats_are_refused() {
    assert_unsupported("1.5");
    assert_unsupported("1e3");
    assert_unsupported("let a: f64;");
}

#[test]
fn unsafe_code_is_refused() {
    assert_unsupported("unsafe {}");
}

#[test]
fn missing_parts_of_std_are_refused() {
    assert_unsupported("std::rc::Rc::new(1);");
    assert_unsupported("use std::io::Result; let a: Result<u8>;");
    assert_unsupported("std::fs::read(\"secret\");");
}

#[test]
fn numbers_beyond_i128_are_refused() {
    assert_unsupported("u128::MAX");
    assert_unsupported("(1u128 << 126) * 2");
    assert_unsupported("-1i8 as u128");
}

#[test]
fn clone_that_changes_the_value_is_refused() {
    assert_unsupported("struct A(u8); impl Clone for A { fn clone(&self) -> A { A(self.0 + 1) } }");
    assert_unsupported("struct A(u8, u8); impl Clone for A { fn clone(&self) -> A { A(self.1, self.0) } }");
}

#[test]
fn unsupported_impls_of_std_traits_are_refused() {
    assert_unsupported("struct A; impl Drop for A { fn drop(&mut self) {} }");
    assert_unsupported(
        "struct A; impl Iterator for A { fn next(&mut self) -> Option<u8> { None } fn count(self) -> usize { 1 } }",
    );
    assert_unsupported("struct A; impl std::ops::Deref for A { type Target = u8; fn deref(&self) -> &u8 { &1 } }");
    assert_unsupported("struct A; impl PartialEq<u8> for A { fn eq(&self, _: &u8) -> bool { true } }");
    assert_unsupported("use std::ops::*; impl Neg for NodeId {}");
}

#[test]
fn attributes_that_would_be_ignored_are_refused() {
    assert_unsupported("struct A { #[serde(skip)] a: u8 }");
    assert_unsupported("struct A { #[cfg(test)] a: u8 }");
    assert_unsupported("#[derive(Error)] struct A;");
    assert_unsupported("#[cfg(test)] let a = 1;");
}

#[test]
fn unsupported_declarations_are_refused() {
    assert_unsupported("let f = || 2; { fn f() {} f() }");
    assert_unsupported("trait A { type B<'a>; }");
    assert_unsupported("struct A; impl A { fn f(self: Box<Self>) {} }");
}

#[test]
fn unsupported_discriminants_are_refused() {
    assert_unsupported("std::cmp::Ordering::Less as i8");
    assert_unsupported("enum E { A = 1 << 3 }");
}

#[test]
fn unsupported_changes_in_place_are_refused() {
    assert_unsupported("let mut v = vec![2, 1]; v[1..].sort();");
    assert_unsupported("let mut n = 0; let mut f = move || n += 1;");
    assert_unsupported("let mut r = 0..3; r.next()");
}

#[test]
fn closure_that_shares_a_variable_cannot_take_from_it() {
    // A part is moved, and another is borrowed.
    assert_unsupported("let mut p = (0, vec![1]); let f = || { p.0 += 1; p.1 }; p.1 = vec![]; f()");
    // The type is known only after the closure.
    assert_unsupported("let mut o = None; let f = |x| { o = Some(x); o }; o = None; f(vec![1]);");
    assert_unsupported("let mut r = 0..1; let f = || { r = 1..2; r }; r = 5..6; f();");
    assert_unsupported("let mut v = vec![1]; let f = || { v.push(2); move || v.len() }; v = vec![]; f()()");
    assert_unsupported("let mut n = 0; let mut p = (&1, 0); let mut f = || n += *p.0; p.0 = &5; f();");
}

#[test]
fn visibility_in_a_named_module_is_refused() {
    assert_unsupported("mod a { mod b { pub(in crate::a) fn f() {} } }");
}

#[test]
fn reversing_a_stepped_range_is_refused() {
    assert_unsupported("(0..5).step_by(2).rev().next()");
}

#[test]
fn unsupported_formats_are_refused() {
    assert_unsupported("format!(concat!(\"a\"))");
    assert_unsupported("use std::fmt::Debug; struct A; impl A { fn f(f: &mut std::fmt::Formatter) { 1u8.fmt(f); } }");
    assert_unsupported("format!(\"{:5?}\", 1)");
    assert_unsupported("format!(\"{:5}\", NodeId(1))");
    assert_unsupported("format!(\"{:?}\", [1].iter())");
    assert_unsupported("format!(\"{:?}\", String::from_utf8(vec![255]))");
}
