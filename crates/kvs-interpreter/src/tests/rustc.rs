//! The interpreter's type checker refuses the same code as the installed rustc, in the same words.
//!
//! Each test starts rustc once for all its cases.

use alloc::string::String;
use alloc::vec::Vec;

use super::compiler::errors_of_rustc;
use super::interpret;

/// These types are there for each case.
const TYPES: &str = "#[derive(Clone)] struct Entry { op: String, term: u8 } \
                     struct Node { log: Vec<Entry>, vote: Option<Entry> } \
                     fn entry() -> Entry { Entry { op: String::new(), term: 0 } } \
                     fn node() -> Node { Node { log: vec![], vote: None } } \
                     fn take<T>(_: T) -> bool { true }";

fn error_of_interpreter(body: &str) -> Option<String> {
    Some(interpret(&format!("{TYPES} fn f() {{ {body} }}")).err()?.error.message)
}

/// Checks that rustc and the checker both refuse each case, and that both errors have these words.
#[track_caller]
fn assert_refused_alike(cases: &[(&str, &str)]) {
    let bodies: Vec<&str> = cases.iter().map(|(body, _)| *body).collect();
    let mut failures = Vec::new();
    for ((body, words), rustc_errors) in cases.iter().zip(errors_of_rustc(TYPES, &bodies)) {
        let theirs = rustc_errors.join("\n");
        let ours = error_of_interpreter(body).unwrap_or_default();
        if !theirs.contains(words) || !ours.contains(words) {
            failures.push(format!(
                "{body}\nexpected: {words}\nrustc: {theirs}\ninterpreter: {ours}"
            ));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn unknown_names_are_reported_as_by_rustc() {
    assert_refused_alike(&[
        ("term;", "cannot find value `term` in this scope"),
        ("fit(1);", "cannot find function `fit` in this scope"),
        ("let a: Term;", "cannot find type `Term` in this scope"),
        ("impl Sized2 for Node {}", "cannot find trait `Sized2` in this scope"),
        (
            "mod inner { fn g() { node(); } }",
            "cannot find function `node` in this scope",
        ),
        (
            "impl Default for Node { fn new() {} }",
            "method `new` is not a member of trait `Default`",
        ),
    ]);
}

#[test]
fn type_errors_are_reported_as_by_rustc() {
    assert_refused_alike(&[
        // Mismatched types.
        ("let a: u8 = true;", "mismatched types: expected `u8`, found `bool`"),
        ("fn g() -> u8 { 1; }", "mismatched types: expected `u8`, found `()`"),
        ("\"a\".eq(String::new());", "mismatched types"),
        ("1u32 < 1usize;", "mismatched types"),
        ("let a: [u8; 2] = [1];", "mismatched types"),
        (
            "std::collections::BTreeMap::<u8, u8>::new().get(\"a\");",
            "mismatched types: expected `&u8`, found `&str`",
        ),
        // Missing fields and methods.
        ("node().term;", "no field `term` on type"),
        ("node().len();", "no method named `len` found for"),
        ("[1].iter().filter(|_| true).map(|n| n).len();", "`len`"),
        ("[1].iter().filter(|_| true).skip(1).len();", "`len`"),
        ("[1].iter().filter(|_| true).take(1).len();", "`len`"),
        ("[1].iter().filter(|_| true).zip([2]).len();", "`len`"),
        (
            "[1].iter().chain(&[2]).step_by(2).inspect(|_| ()).peekable().len();",
            "`len`",
        ),
        ("Node::new();", " named `new` found for"),
        ("enum E { A } E::B;", " named `B` found for"),
        // Missing traits.
        ("entry() == entry();", "binary operation `==` cannot be applied to type"),
        ("node().log.sort();", "Entry: Ord` is not satisfied"),
        ("trait T {} fn g(_: impl T) {} g(1u8);", "the trait bound `u8: "),
        ("u8::from(1u16);", "the trait bound `u8: From<u16>` is not satisfied"),
        ("format!(\"{}\", node());", "Node` doesn't implement `"),
        ("1u8 + true;", "cannot add `bool` to `u8`"),
        ("for a in 1u8 {}", "`u8` is not an iterator"),
        ("node()[0];", "cannot index into a value of type"),
        ("*1u8;", "type `u8` cannot be dereferenced"),
        // Too few or too many parts.
        ("Entry { term: 1 };", "missing field `op` in initializer of"),
        ("let Entry { term } = entry();", "pattern does not mention field `op`"),
        (
            "let Some(a, b) = Some(1) else { return };",
            "this pattern has 2 fields, but the",
        ),
        (
            "take(1, 2);",
            "this function takes 1 argument but 2 arguments were supplied",
        ),
        // Control flow.
        ("let a: u8 = if true { 1 };", "`if` may be missing an `else` clause"),
        (
            "let Some(a) = Some(1) else {};",
            "`else` clause of `let...else` does not diverge",
        ),
        (
            "fn g() -> u8 { return; }",
            "`return;` in a function whose return type is not `()`",
        ),
        (
            "Some(1)?;",
            "the `?` operator can only be used in a function that returns",
        ),
        // Inference.
        ("let a = None.unwrap(); a.len();", "type annotations needed"),
        // Invalid impls.
        ("#[derive(Copy)] struct A;", "A: Clone` is not satisfied"),
        (
            "impl Default for Node {}",
            "not all trait items implemented, missing: `default`",
        ),
        (
            "impl Node { fn g() {} } impl Node { fn g() {} }",
            "duplicate definitions with name `g`",
        ),
        (
            "trait T { fn g(_: u8); } impl T for Node { fn g(_: bool) {} } Node::g(1);",
            "`g` has an incompatible type",
        ),
    ]);
}

#[test]
fn borrow_errors_are_reported_as_by_rustc() {
    assert_refused_alike(&[
        ("let a = node(); a.log.push(entry());", "as mutable, as "),
        ("let a = node(); a.vote = None;", "is not declared as mutable"),
        (
            "let a = &node(); a.vote = None;",
            "cannot assign to `a.vote`, which is behind a `&` reference",
        ),
        (
            "let a = &node(); a.log.clear();",
            "cannot borrow `a.log` as mutable, as it is behind a `&` reference",
        ),
        (
            "let a = &entry(); take(a.op);",
            "cannot move out of `a.op` which is behind a shared reference",
        ),
        (
            "let a = &mut node(); a.vote.unwrap();",
            "cannot move out of `a.vote` which is behind a mutable reference",
        ),
        (
            "let a = &entry(); let b = *a;",
            "cannot move out of `*a` which is behind a shared reference",
        ),
        (
            "let a = &node(); for b in a.log {}",
            "cannot move out of `a.log` which is behind a shared reference",
        ),
        (
            "let a = &node(); if let Some(b) = a.vote {}",
            "cannot move out of `a.vote`",
        ),
        (
            "match node().log.last() { Some(r) => r.op, None => return };",
            "cannot move out of `r.op` which is behind",
        ),
        ("for &a in &node().log {}", "cannot move out of a shared reference"),
        (
            "let a = vec![entry()]; a[0].op.into_bytes();",
            "cannot move out of index of `Vec<",
        ),
    ]);
}

#[test]
fn uses_after_a_move_are_reported_as_by_rustc() {
    assert_refused_alike(&[
        ("let a = entry(); take(a); take(a);", "use of moved value: `a`"),
        ("let a = entry(); let b = a; a.op.len();", "borrow of moved value: `a`"),
        (
            "let a = entry(); take(a.op); take(a);",
            "use of partially moved value: `a`",
        ),
        (
            "let a = entry(); take(a.op); format!(\"{}\", a.op);",
            "borrow of moved value: `a.op`",
        ),
        (
            "let a = Some(entry()); if let Some(b) = a {} take(a);",
            "use of partially moved value: `a`",
        ),
        (
            "let a = entry(); if take(1) { take(a); } a.term + 1;",
            "use of moved value: `a`",
        ),
        (
            "let a = entry(); match 1 { 0 => {} _ => drop(a) } drop(a);",
            "use of moved value: `a`",
        ),
        ("let a = entry(); for _ in 0..2 { take(a); }", "use of moved value: `a`"),
        (
            "let a = entry(); loop { if take(a) { continue; } break; }",
            "use of moved value: `a`",
        ),
        (
            "let a = entry(); loop { take(a); break; } take(a);",
            "use of moved value: `a`",
        ),
        ("let a = vec![1]; for b in a {} a.len();", "borrow of moved value: `a`"),
        (
            "let a = String::new(); let b = a + \"x\"; a == b;",
            "borrow of moved value: `a`",
        ),
        (
            "let a = entry(); let g = || take(a); take(a);",
            "use of moved value: `a`",
        ),
        ("let a = [1].iter(); a.count(); a.count();", "use of moved value: `a`"),
    ]);
}

#[test]
fn no_move_that_rustc_allows_is_refused() {
    let bodies = [
        "let a = entry(); take(a.op); take(a.term); let _ = a;",
        // Only one branch moves.
        "let a = entry(); if take(1) { take(a); } else { take(a); }",
        "let a = entry(); if take(1) { take(a); return; } take(a);",
        "let a = entry(); if take(1) { take(a); panic!() } take(a);",
        "let a = entry(); match 1 { 0 => take(a), _ => take(a) };",
        "let a = entry(); for _ in 0..2 { if take(1) { take(a); break; } }",
        "let a = entry(); 'outer: loop { loop { if take(1) { take(a); break 'outer; } break; } }",
        "let a = entry(); 'block: { if take(1) { take(a); break 'block; } take(a); }",
        // The variable gets a new value.
        "for _ in 0..2 { let a = entry(); take(a); }",
        "let mut a = entry(); for _ in 0..2 { take(a); a = entry(); } take(a);",
        "let mut a = entry(); take(a.op); a.op = String::new(); take(a);",
        "let mut a = String::new(); a = a + \"x\"; (a, _) = (a, 1); take(a);",
        // Patterns and struct updates move only what they take.
        "let a = Some(entry()); if let Some(b) = a { take(b); } else { take(a); }",
        "let a = Some(entry()); let Some(b) = a else { take(a); return };",
        "let a = Some(entry()); match a { Some(b) if a.is_some() => take(b), other => take(other) };",
        "let a = Some(entry()); if let Some(ref b) = a {} if let Some(Entry { term, .. }) = a {} take(a);",
        "let mut a = Some(entry()); while let Some(b) = a { a = None; }",
        "let a = (entry(), entry()); let (b, _) = a; let (_, c) = a;",
        "let a = entry(); Entry { op: a.op, ..a }; let b = &entry(); Entry { op: String::new(), ..*b };",
        "let a = &node(); match a.vote { Some(ref b) => {} None => {} } matches!(a.vote, Some(_)); let _ = a.log;",
        // Borrowing moves nothing.
        "let a = &mut node(); take(a.vote.take()); take(a.log.len()); take(&a.log); a.log.iter().map(|b| b.term);",
        "fn g(_: &mut Node) {} let a = &mut node(); g(a); g(a);",
        // The right side of an assignment comes first.
        "let mut a = std::collections::BTreeMap::new(); let b = String::new(); *a.entry(b).or_insert(0) += b.len();",
        "let mut a = std::collections::BTreeMap::new(); let b = String::new(); *a.entry(b).or_insert(0) = b.len();",
        // The value is only borrowed or copied.
        "let mut a = [1].iter(); a.by_ref().take(1).count(); for b in &mut a {} a.count();",
        "let (a, b) = (..1, vec![1]); &b[a]; &b[a];",
        "let a = 0..2; a.len(); a.clone().count(); a.count();",
        "let a = Box::new(1); take(*a); take(*a); let b = Box::new(entry()); take(b.op); take(b.term);",
        "let a = None; take(a); take(a); let b: Option<u8> = a;",
        "let a = entry().op; assert_eq!(a, a); println!(\"{a}\"); _ = a; take(a);",
        "let a = entry(); let g = || { if take(1) { return 1; } a.term }; g(); g(); take(a);",
        // No path leads from the move to the use.
        "let a = entry(); take(1) && { take(a); return }; take(a);",
        "let a = entry(); return; take(a); take(a);",
    ];

    let mut failures = Vec::new();
    for (body, theirs) in bodies.iter().zip(errors_of_rustc(TYPES, &bodies)) {
        let ours = error_of_interpreter(body);
        if !theirs.is_empty() || ours.is_some() {
            failures.push(format!("{body}\nrustc: {theirs:?}\ninterpreter: {ours:?}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
