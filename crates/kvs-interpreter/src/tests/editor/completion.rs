//! The names that the editor offers at the cursor, which is written as `$`.

use alloc::string::String;
use alloc::vec::Vec;

use super::Store;
use crate::Completion;

/// Inserts code into `on_ask_vote` in `book/code/src/raft.rs`, and returns the names that are offered.
fn names_at(raft: &Store, code: &str) -> Vec<String> {
    let completions = raft.complete(&raft.with(code));
    completions.into_iter().map(|completion| completion.label).collect()
}

/// Checks that the expected names are offered in this order. Others may come between them.
#[track_caller]
fn assert_offered(names: &[String], expected: &[&str]) {
    let mut rest = names.iter();
    for &wanted in expected {
        assert!(
            rest.any(|name| name == wanted),
            "`{wanted}` is missing or too early in {names:?}"
        );
    }
}

#[track_caller]
fn assert_hidden(names: &[String], hidden: &[&str]) {
    for name in names {
        assert!(!hidden.contains(&name.as_str()), "`{name}` is offered");
    }
}

#[test]
fn dot_offers_fields_before_methods() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "if theirs.$");
    assert_offered(&names, &["length", "term", "clone"]);
    assert_hidden(&names, &["cmp", "len", "mine"]);

    let names = names_at(&raft, "let a: bool = if self.$");
    assert_offered(&names, &["saved", "role", "end"]);

    let names = names_at(&raft, "(1, 2).$");
    assert_offered(&names, &["0", "1"]);
}

#[test]
fn only_methods_that_can_be_called_are_offered() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "self.saved.log.$");
    assert_offered(&names, &["push", "len"]);
    assert_hidden(&names, &["sort", "between", "index", "0"]);

    let names = names_at(&raft, "let log = &self.saved.log; log.$");
    assert_offered(&names, &["len"]);
    assert_hidden(&names, &["push"]);

    let names = names_at(&raft, "self.saved.log.iter().$");
    assert_offered(&names, &["map", "cloned"]);
    assert_hidden(&names, &["copied", "max", "zipped"]);

    let names = names_at(&raft, "cx.$");
    assert_offered(&names, &["me", "save"]);
    assert_hidden(&names, &["rule", "0"]);
}

#[test]
fn cursor_can_be_before_existing_code() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "if theirs.$le < 1 { return; }");
    assert_offered(&names, &["length"]);
}

#[test]
fn unfinished_expression_is_completed() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "if true {\n    if (mine.term, mine.$");
    assert_offered(&names, &["length"]);

    let names = names_at(&raft, "if matches!(self.$");
    assert_offered(&names, &["role"]);

    let names = names_at(&raft, "let Some(a) = self.saved.$");
    assert_offered(&names, &["voted_for"]);

    let names = names_at(&raft, "let Some(a) = Some(1) else { cx.$");
    assert_offered(&names, &["me"]);

    let names = names_at(&raft, "for it in &self.saved.log[..mine.$");
    assert_offered(&names, &["length"]);
}

#[test]
fn parameters_and_bindings_have_their_types() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "self.saved.log.iter().filter(|p| p.$");
    assert_offered(&names, &["term", "id", "op"]);

    let names = names_at(&raft, "self.saved.log.last().map_or(0, |it| it.id.$)");
    assert_offered(&names, &["client", "sequence"]);

    let names = names_at(&raft, "match self.saved.voted_for { Some(other) if other.$");
    assert_offered(&names, &["0", "index"]);

    let names = names_at(&raft, "fn f(p: Position) -> bool { p.$");
    assert_offered(&names, &["term"]);
}

#[test]
fn path_offers_variants_and_associated_items() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "self.send(candidate, Message::$");
    assert_offered(&names, &["AskVote", "Vote"]);

    let names = names_at(&raft, "if let Role::$");
    assert_offered(&names, &["Follower", "Leader"]);
    assert_hidden(&names, &["clone"]);

    let names = names_at(&raft, "match (&self.role, 1) { (Role::$");
    assert_offered(&names, &["Leader"]);

    let names = names_at(&raft, "Span::$");
    assert_offered(&names, &["from_ms", "ZERO"]);
    assert_hidden(&names, &["add"]);
}

#[test]
fn braces_of_a_struct_offer_its_fields() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "if let Role::Leader { $");
    assert_offered(&names, &["followers"]);
    assert_hidden(&names, &["clone"]);

    let names = names_at(&raft, "Position { length: 1, $");
    assert_offered(&names, &["term"]);
}

#[test]
fn type_annotation_offers_no_variables() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "let a: $");
    assert_offered(&names, &["Position"]);
    assert_hidden(&names, &["mine"]);
}

#[test]
fn earlier_mistakes_do_not_prevent_completion() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "let a = nonsense(); let b = mine\nb.$");
    assert_offered(&names, &["term"]);
}

#[test]
fn bare_cursor_offers_what_is_in_scope() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "{ let gone = 1; } $");
    assert_offered(&names, &["mine", "self", "majority", "HEARTBEAT", "Self", "Role"]);
    assert_hidden(&names, &["gone", "is_behind", "Rule", "SendTiming", "Slice", "fit"]);
}

#[test]
fn comments_and_strings_get_no_names() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "// mine.$");
    assert_hidden(&names, &["term", "mine"]);

    let names = names_at(&raft, "\"$\";");
    assert_hidden(&names, &["mine"]);
}

#[test]
fn switches_for_safety_rules_are_hidden() {
    let raft = Store::new("raft");

    let names = names_at(&raft, "Rule::$");
    assert_hidden(&names, &["VoteOnce"]);
}

#[test]
fn variable_from_a_struct_pattern_in_a_parameter_is_completed() {
    let raft = Store::new("raft");

    // This function binds `id` in its parameter `Request { id, .. }`, whose braces are not its body.
    let completions = raft.complete(&raft.text.replace("match self.role {", "match id.$"));

    assert_eq!(completions.first().unwrap().label, "client");
}

/// Completes where the book's Paxos picks the value of the highest proposal.
fn completions_in_paxos() -> Vec<Completion> {
    let paxos = Store::new("paxos");
    paxos.complete(&paxos.text.replace("highest.entry.clone()", "$"))
}

fn type_of<'a>(completions: &'a [Completion], label: &str) -> Option<&'a str> {
    let completion = completions.iter().find(|completion| completion.label == label)?;
    Some(completion.detail.as_str())
}

#[test]
fn completions_show_their_types() {
    let completions = completions_in_paxos();

    assert_eq!(type_of(&completions, "highest"), Some("&Proposal"));
    assert_eq!(
        type_of(&completions, "majority"),
        Some("fn(cx: &Context<SmallPaxos>) -> usize")
    );
}

#[test]
fn function_that_implements_a_deliberate_bug_is_hidden() {
    assert_eq!(type_of(&completions_in_paxos(), "pick_by_mistake"), None);
}
