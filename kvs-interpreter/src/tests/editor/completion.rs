//! The names that the editor offers at the cursor.

use alloc::string::String;
use alloc::vec::Vec;

use super::Store;

/// Code with a `$` at the cursor, and names. They are offered in this order, and those with a `-` not at all.
const OFFERS: &[(&str, &str)] = &[
    ("if theirs.$", "length term clone -cmp -len -mine"),
    ("if theirs.$le < 1 { return; }", "length"),
    ("if true {\n    if (mine.term, mine.$", "length"),
    ("let a: bool = if self.$", "saved role end"),
    ("self.saved.log.$", "push len -sort -between -index -0"),
    ("let log = &self.saved.log; log.$", "len -push"),
    ("self.saved.log.iter().filter(|p| p.$", "term id op"),
    ("self.saved.log.iter().$", "map cloned -copied -max -zipped"),
    ("self.saved.log.last().map_or(0, |it| it.id.$)", "client sequence"),
    ("(1, 2).$", "0 1"),
    ("cx.$", "me save -rule -0"),
    ("self.send(candidate, Message::$", "AskVote Vote"),
    ("if let Role::$", "Follower Leader -clone"),
    ("if let Role::Leader { $", "followers -clone"),
    ("match (&self.role, 1) { (Role::$", "Leader"),
    ("match self.saved.voted_for { Some(other) if other.$", "0 index"),
    ("if matches!(self.$", "role"),
    ("let Some(a) = self.saved.$", "voted_for"),
    ("let Some(a) = Some(1) else { cx.$", "me"),
    ("for it in &self.saved.log[..mine.$", "length"),
    ("Position { length: 1, $", "term"),
    ("Span::$", "from_ms ZERO -add"),
    ("let a: $", "Position -mine"),
    ("let a = nonsense(); let b = mine\nb.$", "term"),
    ("fn f(p: Position) -> bool { p.$", "term"),
    (
        "{ let gone = 1; } $",
        "mine self majority HEARTBEAT Self Role -gone -is_behind -Rule -SendTiming -Slice -fit",
    ),
    ("// mine.$", "-term -mine"),
    ("\"$\";", "-mine"),
    ("Rule::$", "-VoteOnce"),
];

#[test]
fn unfinished_code_gets_the_names_that_fit() {
    let raft = Store::new("raft");
    let mut wrong = String::new();
    for (code, names) in OFFERS {
        let labels: Vec<_> = raft
            .complete(&raft.with(code))
            .into_iter()
            .map(|completion| completion.label)
            .collect();

        let mut rest = labels.iter();
        let holds = |name: &str| match name.strip_prefix('-') {
            Some(name) => labels.iter().all(|label| label != name),
            None => rest.any(|label| label == name),
        };
        if !names.split(' ').all(holds) {
            wrong += &format!("{code}\n  offers: {labels:?}\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn the_braces_of_a_parameter_end_no_function() {
    let raft = Store::new("raft");
    assert_eq!(
        raft.complete(&raft.text.replace("match self.role {", "match id.$"))[0].label,
        "client"
    );
}

#[test]
fn completions_have_types_and_hide_planted_mistakes() {
    let paxos = Store::new("paxos");
    let names = paxos.complete(&paxos.text.replace("highest.entry.clone()", "$"));

    let detail = |label| {
        names
            .iter()
            .find(|completion| completion.label == label)
            .map(|completion| completion.detail.as_str())
    };
    assert_eq!(detail("highest"), Some("&Proposal"));
    assert_eq!(detail("majority"), Some("fn(cx: &Context<SmallPaxos>) -> usize"));
    assert_eq!(detail("pick_by_mistake"), None);
}
