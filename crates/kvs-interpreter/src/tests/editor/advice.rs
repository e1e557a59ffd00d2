//! An error message suggests a fix, and that fix works.
//!
//! The code of each case is inserted into `on_ask_vote` of the book's Raft, in `book/code/src/raft.rs`. In it,
//! `«wrong¦right»` marks a mistake and its fix.

use super::Store;

/// Checks that the mistake gets an error in its own line that ends with `advice`, and that the fix leaves no error.
#[track_caller]
fn assert_advice(raft: &Store, code: &str, advice: &str) {
    let (before, rest) = code.split_once('«').unwrap();
    let (wrong, rest) = rest.split_once('¦').unwrap();
    let (right, after) = rest.split_once('»').unwrap();

    let error = raft.error(&raft.with(&[before, wrong, after].concat())).expect(code);
    let line = raft.insertion_line() + before.matches('\n').count();
    assert!(error.message.ends_with(advice), "{error}");
    assert_eq!(error.line as usize, line, "{error}");

    assert_eq!(raft.error(&raft.with(&[before, right, after].concat())), None);
}

#[track_caller]
fn assert_error_ends_with(raft: &Store, code: &str, end: &str) {
    let error = raft.error(&raft.with(code)).expect(code);
    assert!(error.message.ends_with(end), "{error}");
}

#[test]
fn assignment_in_a_condition_becomes_a_comparison_or_a_match() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "if theirs.term «=¦==» mine.term { return; }",
        "to compare, write `==`",
    );
    assert_advice(
        &raft,
        "if «Some(other)¦let Some(other)» = self.saved.voted_for { return; }",
        "to match, write `let Some(other)`",
    );
}

#[test]
fn semicolon_is_added_or_removed() {
    let raft = Store::new("raft");

    assert_advice(&raft, "let a = 1«¦;»", "expected `;` at the end of this line");
    assert_advice(&raft, "let a: bool = { theirs.term < 1«;¦» };", "remove the `;`");
    assert_advice(&raft, "if true { self.saved.log.pop()«¦;» }", "end it with `;`");
}

#[test]
fn return_is_adapted_to_its_function() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "fn f() -> bool { if true { «false¦return false;» } true }",
        "write `return false;`",
    );
    assert_advice(&raft, "fn f() -> bool { return«¦ true»; }", "write a `bool` after it");
    assert_advice(
        &raft,
        "if true { «return false¦return»; }",
        "write `return` without a value",
    );
}

#[test]
fn field_or_method_gets_the_right_receiver() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "if «saved¦self.saved».voted_for.is_some() { return; }",
        "write `self.saved`",
    );
    assert_advice(
        &raft,
        "if «voted_for¦self.saved.voted_for».is_some() { return; }",
        "write `self.saved.voted_for`",
    );
    assert_advice(&raft, "self.«log¦saved.log».clear();", "write `saved.log`");
    assert_advice(&raft, "«end¦self.end»();", "write `self.end`");
    assert_advice(&raft, "«save¦cx.save»(&self.saved);", "write `cx.save`");
    assert_advice(
        &raft,
        "«self.majority¦majority»(cx);",
        "call `majority` as a plain function",
    );
    assert_advice(
        &raft,
        "self.saved.log.«any¦iter().any»(|entry| entry.term > 1);",
        "write `iter().any`",
    );
}

#[test]
fn misspelled_name_gets_the_closest_one() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "if theirs.«lenght¦length» < mine.length { return; }",
        "did you mean `length`?",
    );
    assert_advice(&raft, "«thiers¦theirs».term;", "did you mean `theirs`?");
    assert_advice(
        &raft,
        "self.saved.voted_for.«isSome¦is_some»();",
        "did you mean `is_some`?",
    );
    assert_advice(
        &raft,
        "self.saved.log.«trunkate¦truncate»(1);",
        "did you mean `truncate`?",
    );
    assert_advice(
        &raft,
        "self.send(candidate, Message::«Voted¦Vote», cx);",
        "did you mean `Vote`?",
    );
    assert_advice(
        &raft,
        "self.send(candidate, «Mesage¦Message»::Vote, cx);",
        "did you mean `Message`?",
    );
}

#[test]
fn name_from_another_language_is_translated() {
    let raft = Store::new("raft");

    assert_advice(&raft, "«this¦self».end();", "did you mean `self`?");
    assert_advice(&raft, "self.saved.log.«length¦len()» + 1;", "did you mean `len()`?");
    assert_advice(&raft, "self.saved.log.«size¦len»();", "did you mean `len`?");
    assert_advice(&raft, "«var¦let mut» a = 1;", "write `let mut`");
    assert_advice(&raft, "let a = «True¦true»;", "write `true`");
    assert_advice(&raft, "self.saved.voted_for = «null¦None»;", "did you mean `None`?");
}

#[test]
fn parentheses_of_a_call_are_added_or_removed() {
    let raft = Store::new("raft");

    assert_advice(&raft, "self.saved.log.«len¦len()» + 1;", "write `len()`");
    assert_advice(
        &raft,
        "theirs.«term()¦term»;",
        "write the field `term` without parentheses",
    );
}

#[test]
fn variant_gets_the_path_of_its_enum() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "self.send(candidate, «Vote¦Message::Vote», cx);",
        "write `Message::Vote`",
    );
    assert_advice(
        &raft,
        "self.send(candidate, «Message.Vote¦Message::Vote», cx);",
        "write `Message::Vote`",
    );
    assert_advice(
        &raft,
        "if let «Leader¦Role::Leader» { .. } = self.role {}",
        "write `Role::Leader`",
    );
}

#[test]
fn context_argument_is_added_or_removed() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "self.send(candidate, Message::Vote«¦, cx»);",
        "add `cx` at the end",
    );
    assert_advice(&raft, "self.end(«cx¦»);", "leave out `cx`");
}

#[test]
fn integer_of_another_type_gets_a_cast() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "if «theirs.term¦(theirs.term as usize)» < mine.length {}",
        "write `(theirs.term as usize)`",
    );
    assert_advice(
        &raft,
        "mine.length + «theirs.term¦theirs.term as usize»;",
        "write `theirs.term as usize`",
    );
    assert_advice(
        &raft,
        "self.committed += «theirs.term¦theirs.term as usize»;",
        "write `theirs.term as usize`",
    );
    assert_advice(
        &raft,
        "self.saved.log[«theirs.term - 1¦(theirs.term - 1) as usize»].term;",
        "write `(theirs.term - 1) as usize`",
    );
}

#[test]
fn option_is_wrapped_or_unwrapped() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "if self.saved.voted_for != «candidate¦Some(candidate)» { return; }",
        "write `Some(candidate)`",
    );
    assert_advice(
        &raft,
        "self.saved.voted_for = «candidate¦Some(candidate)»;",
        "write `Some(candidate)`",
    );
    assert_advice(
        &raft,
        "cx.servers().first() == «candidate¦Some(&candidate)»;",
        "write `Some(&candidate)`",
    );
    assert_advice(
        &raft,
        "«self.saved.log.last().term;¦if let Some(it) = self.saved.log.last() { it.term; }»",
        "`if let Some(…)`",
    );
}

#[test]
fn missing_reference_is_added() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "cx.servers().first() == Some(«candidate¦&candidate»);",
        "write `&candidate`",
    );
    assert_advice(&raft, "cx.save(«self.saved¦&self.saved»);", "write `&self.saved`");
    assert_advice(
        &raft,
        "std::mem::take(«self.committed¦&mut self.committed»);",
        "write `&mut self.committed`",
    );
}

#[test]
fn extra_reference_is_removed() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "«cx.servers().first()¦cx.servers().first().cloned()» == self.saved.voted_for;",
        "write `cx.servers().first().cloned()`",
    );
    assert_advice(
        &raft,
        "if let Some(other) = &self.saved.voted_for { if «other¦*other» != candidate { return; } }",
        "write `*other`",
    );
    assert_advice(
        &raft,
        "cx.servers().iter().filter(|it| «it¦**it» != candidate);",
        "write `**it`",
    );
    assert_advice(&raft, "self.on_vote(«&candidate¦candidate», cx);", "write `candidate`");
    assert_advice(
        &raft,
        "for entry in &self.saved.log { let own: Entry = «entry¦entry.clone()»; }",
        "write `entry.clone()`",
    );
}

#[test]
fn syntax_from_another_language_is_translated() {
    let raft = Store::new("raft");

    assert_advice(&raft, "if true «and¦&&» false {}", "write `&&`");
    assert_advice(&raft, "let a = true «or¦||» false;", "write `||`");
    assert_advice(&raft, "if «not mine.term < 1¦!(mine.term < 1)» {}", "write `!(…)`");
    assert_advice(&raft, "if true {} «elif¦else if» false {}", "write `else if`");
    assert_advice(&raft, "if mine «!==¦!=» theirs {}", "write `!=`");
    assert_advice(&raft, "if mine «===¦==» theirs {}", "write `==`");
    assert_advice(&raft, "if mine «<>¦!=» theirs {}", "write `!=`");
    assert_advice(&raft, "self.committed«++¦+= 1»;", "write `+= 1`");
    assert_advice(&raft, "self.committed«--¦-= 1»;", "write `-= 1`");
}

#[test]
fn comparison_without_its_trait_gets_an_alternative() {
    let raft = Store::new("raft");

    assert_advice(
        &raft,
        "if «theirs < mine¦theirs.term < mine.term» {}",
        "compare its fields, one by one or as a tuple",
    );
    assert_advice(
        &raft,
        "«self.role == self.role¦matches!(self.role, Role::Leader { .. })»;",
        "use `matches!`, or derive `PartialEq`",
    );
}

#[test]
fn unbalanced_bracket_is_added_or_removed() {
    let raft = Store::new("raft");

    assert_advice(&raft, "if true { return; «¦}»", "add its `}`");
    assert_advice(
        &raft,
        "if true\n    && true {\n}\nif true { return; «¦}»",
        "add its `}`",
    );
    assert_advice(&raft, "if true {\n    return;\n}\n«}¦»", "remove it, or add its `{`");
    assert_advice(&raft, "if (true«¦)» { return; }", "add its `)`");
}

#[test]
fn no_fix_is_suggested_if_it_would_not_work() {
    let raft = Store::new("raft");

    assert_error_ends_with(&raft, "self.saved.voted_for = mine.term;", "found `u32`");
    assert_error_ends_with(&raft, "let a: bool = { mine.term; };", "expected `bool`, found `()`");
    assert_error_ends_with(&raft, "let a: bool = mines;", "`mines` in this scope");
    assert_error_ends_with(&raft, "if &mine.term == candidate {}", "is `NodeId`");
    assert_error_ends_with(&raft, "self.position + 1;", "`data`");
}

#[test]
fn likely_fix_is_suggested_despite_another_mistake() {
    let raft = Store::new("raft");

    assert_error_ends_with(&raft, "if theirs.lenght < mine.lenght {}", "did you mean `length`?");
    assert_error_ends_with(&raft, "let a: bool = self.log;", "`saved.log`?");
    assert_error_ends_with(&raft, "let a: bool = Vote;", "did you mean `Message::Vote`?");
    assert_error_ends_with(&raft, "theirs.lenght;\nnonsense;", "did you mean `length`?");
}
