//! Huge or deeply nested code does not crash the editor.

use alloc::string::String;
use alloc::vec::Vec;

use super::Store;
use crate::assist::complete;
use crate::tests::on_stack_of_a_page;

/// Repeats `code`, with a counter in place of each `#`.
fn numbered(code: &str, count: u32) -> String {
    (0..count).map(|n| code.replace('#', &format!("{n}"))).collect()
}

/// Returns pieces of code with a `$` at the cursor.
fn hostile_codes() -> Vec<String> {
    let mut codes = vec![
        format!("impl Position {{ {} }} mine.$f", numbered("fn f#(self){}", 2500)),
        format!(
            "enum E {{ {} }} {} {} $",
            numbered("A#,", 250),
            "use E::*;".repeat(30),
            "None;".repeat(5000)
        ),
        format!(
            "struct S {{ {} }} fn f(s: S) {{ {} $ }}",
            numbered("a#:u8,", 2000),
            "s.b;".repeat(6000)
        ),
        format!("let a = 1; {} a.$", "let a = (a, a);".repeat(99)),
        format!("{} $aa", numbered("let a#=1;", 3500)),
        format!("{} $", "xx;".repeat(15000)),
        format!("{} $", "mine.x();".repeat(5000)),
        format!(
            "struct S {{ {} }} fn f(s: S) {{ {} $ }}",
            numbered("a#:u8,", 2000),
            "s.a1999;".repeat(3000)
        ),
        numbered("struct S#;", 3000) + "$",
        "fn f<T>() where T: $".into(),
    ];
    for (open, close) in [
        ("(", ")"),
        ("{", "}"),
        ("|| ", ""),
        ("mine.eq(", ")"),
        ("if true {", "}"),
        ("&", ""),
    ] {
        codes.extend([35, 75, 4000].map(|depth| format!("{}$mien{};", open.repeat(depth), close.repeat(depth))));
    }
    codes
}

#[test]
fn hostile_texts_fit_into_the_stack_of_a_page() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");
        for code in hostile_codes() {
            let text = raft.with(&code);

            assert!(raft.complete(&text).len() <= 300, "too many completions: {code:.200}");
            assert!(raft.error(&text.replace('$', "xx")).is_some(), "no error: {code:.200}");
        }
    });
}

#[test]
fn text_that_is_not_rust_has_no_completions_at_any_offset() {
    let raft = Store::new("raft");

    for offset in [0, 1, 2, usize::MAX] {
        assert_eq!(complete(&raft.files, "é", offset), None, "offset {offset}");
    }
}
