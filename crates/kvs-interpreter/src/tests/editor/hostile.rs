//! Hostile code does not crash the editor, even on the small stack of a web page. A `$` marks the cursor.

use alloc::string::String;

use super::Store;
use crate::assist::complete;
use crate::tests::on_stack_of_a_page;

/// Repeats `code`, with a counter in place of each `#`.
fn numbered(code: &str, count: u32) -> String {
    (0..count).map(|n| code.replace('#', &format!("{n}"))).collect()
}

const COMPLETIONS_MAX: usize = 300;

/// Checks that the editor still does its work: it completes at the cursor, and refuses an unknown name there.
#[track_caller]
fn assert_survives(raft: &Store, code: &str) {
    let text = raft.with(code);

    let completions = raft.complete(&text).len();
    assert!(completions <= COMPLETIONS_MAX, "{completions} completions: {code:.200}");
    assert_ne!(raft.error(&text.replace('$', "xx")), None, "{code:.200}");
}

#[test]
fn editor_survives_thousands_of_declarations() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");
        let methods = numbered("fn f#(self){}", 2500);
        let variables = numbered("let a#=1;", 3500);
        let structs = numbered("struct S#;", 3000);

        assert_survives(&raft, &format!("impl Position {{ {methods} }} mine.$f"));
        assert_survives(&raft, &format!("{variables} $aa"));
        assert_survives(&raft, &format!("{structs}$"));
    });
}

#[test]
fn editor_survives_many_lookups_through_glob_imports() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");
        let variants = numbered("A#,", 250);
        let imports = "use E::*;".repeat(30);
        let lookups = "None;".repeat(5000);

        assert_survives(&raft, &format!("enum E {{ {variants} }} {imports} {lookups} $"));
    });
}

#[test]
fn editor_survives_many_lookups_in_a_huge_struct() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");
        let fields = numbered("a#:u8,", 2000);
        let of_a_missing_field = "s.b;".repeat(6000);
        let of_the_last_field = "s.a1999;".repeat(3000);

        for lookups in [of_a_missing_field, of_the_last_field] {
            assert_survives(&raft, &format!("struct S {{ {fields} }} fn f(s: S) {{ {lookups} $ }}"));
        }
    });
}

#[test]
fn editor_survives_a_type_of_exponential_size() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");
        let doublings = "let a = (a, a);".repeat(99);

        assert_survives(&raft, &format!("let a = 1; {doublings} a.$"));
    });
}

#[test]
fn editor_survives_thousands_of_errors() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");

        assert_survives(&raft, &format!("{} $", "xx;".repeat(15000)));
        assert_survives(&raft, &format!("{} $", "mine.x();".repeat(5000)));
    });
}

#[test]
fn editor_survives_an_unfinished_where_clause() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");

        assert_survives(&raft, "fn f<T>() where T: $");
    });
}

#[test]
fn editor_survives_a_typo_in_deeply_nested_code() {
    on_stack_of_a_page(|| {
        let raft = Store::new("raft");

        for (open, close) in [
            ("(", ")"),
            ("{", "}"),
            ("|| ", ""),
            ("mine.eq(", ")"),
            ("if true {", "}"),
            ("&", ""),
        ] {
            for depth in [35, 75, 4000] {
                assert_survives(&raft, &format!("{}$mien{};", open.repeat(depth), close.repeat(depth)));
            }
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
