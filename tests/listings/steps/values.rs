//! How the interpreter displays values, such as those that it shows beside each line of a reader's code.
//!
//! The code of each test replaces the line with which a Raft server votes. `VOTE` stands for that line.

use kvs_interpreter::LineValues;
use kvs_process::store::Names;
use kvs_zoo::prelude::{KVSResponse, KeyValue, NodeId, Span};

use super::Edit;
use crate::line_of;

/// The lines of one text, each with the values that it shows.
const LINES: &[(&str, &str)] = &[
    (
        "let (mut v, end) = (vec![1, 2], self.end());",
        "v: [1, 2] | end: {length 0, term 0}",
    ),
    (
        "if end.length < 1 && v.is_empty() || v[0] > 1 {",
        "0 < 1 is true | [1, 2].is_empty() is false | 1 > 1 is false",
    ),
    ("    v.clear(", "skipped"),
    ("    ); }", "skipped"),
    ("if v.contains(&7) {}", "[1, 2].contains(7) is false"),
    (
        "for i in 3..6 { v.push(i); print!(\"{i}\"); }",
        "i: 5 | [1, 2, 3, 4] → [1, 2, 3, 4, 5] | 3 | 4 | 5",
    ),
    (
        "(0..9).any(|n| n > 7);",
        "0 > 7 is false | 1 > 7 is false | 2 > 7 is false | …",
    ),
    ("let late; late = v.iter().sum::<u8>();", "v: [1, 2, 3, 4, 5] | 15"),
    ("if let None = self.saved.voted_for {}", "Some(S2) doesn't match"),
    (
        "dbg!(candidate); println!(\"{candidate:?}\");",
        "candidate = S2 | NodeId(1)",
    ),
    ("println!(\"{:x} {:04b}\", 255, 5);", "ff 0101"),
    ("VOTE", "Vote to S2"),
    ("let span = Span::from_us(1500); todo!();", "span: 1.5 ms"),
    ("v.clear();", "skipped"),
];

fn shown_beside(line: &LineValues) -> String {
    if !line.has_run {
        return "skipped".into();
    }
    let texts: Vec<&str> = line.values.iter().map(|value| &*value.text).collect();
    texts.join(" | ")
}

#[test]
fn each_line_shows_its_values_up_to_a_panic() {
    let code: Vec<&str> = LINES.iter().map(|(code, _)| *code).collect();
    let edit = Edit::of_vote(&code.join("\n"));

    let step = edit.first_difference().unwrap();

    let mut lines = step.line_values(&Names::new(&edit.config));
    lines.retain(|line| edit.own.contains(&line.line));
    assert_eq!(lines.len(), LINES.len());
    for (line, (code, expected)) in lines.iter().zip(LINES) {
        assert_eq!(shown_beside(line), *expected, "{code}");
    }
    let line_of_panic = edit.own.start + line_of(&code.join("\n"), "todo!") - 1;
    assert_eq!(step.trap.unwrap().line, line_of_panic);
}

#[test]
fn library_types_have_the_same_debug_text_as_when_compiled() {
    let compiled = (
        KVSResponse::found(None),
        KeyValue::default(),
        NodeId(1),
        Span::from_ms(1),
    );
    let source = "(KVSResponse::found(None), KeyValue::default(), NodeId(1), Span::from_ms(1))";

    let edit = Edit::of_vote(&format!(r#"assert!(format!("{{:?}}", {source}) == "{compiled:?}");"#));
    let panic = edit.first_difference().unwrap().trap;

    assert_eq!(panic, None, "{compiled:?}");
}

#[test]
fn long_operands_show_where_they_differ() {
    let code = [
        "let a = vec![1000; 50];",
        "let mut b = a.clone();",
        "b[20] = 7;",
        "if a == b {}",
    ];
    let edit = Edit::of_vote(&code.join("\n"));

    let mut lines = edit.first_difference().unwrap().line_values(&Names::new(&edit.config));

    lines.retain(|line| edit.own.contains(&line.line));
    let comparison = lines.last().unwrap();
    assert_eq!(
        shown_beside(comparison),
        "[…20 more, 1000, 1000, …28 more] == […20 more, 7, 1000, …28 more] is false"
    );
}
