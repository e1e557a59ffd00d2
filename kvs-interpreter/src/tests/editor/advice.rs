//! The fixes that error messages suggest.

use alloc::string::String;
use alloc::vec::Vec;

use super::Store;

/// Code with `«slip¦fix»`, and the end of its error, in which `$` stands for the fix.
const SLIPS: &[(&str, &str)] = &[
    ("if theirs.term «=¦==» mine.term { return; }", "to compare, write `$`"),
    (
        "if «Some(other)¦let Some(other)» = self.saved.voted_for { return; }",
        "to match, write `$`",
    ),
    ("let a = 1«¦;»", "expected `$` at the end of this line"),
    ("let a: bool = { theirs.term < 1«;¦» };", "remove the `;`"),
    ("if true { self.saved.log.pop()«¦;» }", "end it with `$`"),
    ("fn f() -> bool { if true { «false¦return false;» } true }", "write `$`"),
    ("fn f() -> bool { return«¦ true»; }", "write a `bool` after it"),
    ("if true { «return false¦return»; }", "write `$` without a value"),
    ("if «saved¦self.saved».voted_for.is_some() { return; }", "write `$`"),
    ("if «voted_for¦self.saved.voted_for».is_some() { return; }", "write `$`"),
    ("self.«log¦saved.log».clear();", "write `$`"),
    ("«end¦self.end»();", "write `$`"),
    ("«save¦cx.save»(&self.saved);", "write `$`"),
    ("«self.majority¦majority»(cx);", "call `$` as a plain function"),
    (
        "if theirs.«lenght¦length» < mine.length { return; }",
        "did you mean `$`?",
    ),
    ("«thiers¦theirs».term;", "did you mean `$`?"),
    ("«this¦self».end();", "did you mean `$`?"),
    ("self.saved.voted_for.«isSome¦is_some»();", "did you mean `$`?"),
    ("self.saved.log.«trunkate¦truncate»(1);", "did you mean `$`?"),
    ("self.saved.log.«length¦len()» + 1;", "did you mean `$`?"),
    ("self.saved.log.«size¦len»();", "did you mean `$`?"),
    ("self.saved.log.«len¦len()» + 1;", "write `$`"),
    ("self.saved.log.«any¦iter().any»(|entry| entry.term > 1);", "write `$`"),
    ("theirs.«term()¦term»;", "write the field `$` without parentheses"),
    ("self.send(candidate, Message::«Voted¦Vote», cx);", "did you mean `$`?"),
    ("self.send(candidate, «Mesage¦Message»::Vote, cx);", "did you mean `$`?"),
    ("self.send(candidate, «Vote¦Message::Vote», cx);", "write `$`"),
    ("self.send(candidate, «Message.Vote¦Message::Vote», cx);", "write `$`"),
    ("if let «Leader¦Role::Leader» { .. } = self.role {}", "write `$`"),
    ("self.send(candidate, Message::Vote«¦, cx»);", "add `cx` at the end"),
    ("self.end(«cx¦»);", "leave out `cx`"),
    ("if «theirs.term¦(theirs.term as usize)» < mine.length {}", "write `$`"),
    ("mine.length + «theirs.term¦theirs.term as usize»;", "write `$`"),
    ("self.committed += «theirs.term¦theirs.term as usize»;", "write `$`"),
    (
        "self.saved.log[«theirs.term - 1¦(theirs.term - 1) as usize»].term;",
        "write `$`",
    ),
    (
        "if self.saved.voted_for != «candidate¦Some(candidate)» { return; }",
        "write `$`",
    ),
    ("self.saved.voted_for = «candidate¦Some(candidate)»;", "write `$`"),
    ("cx.servers().first() == «candidate¦Some(&candidate)»;", "write `$`"),
    ("cx.servers().first() == Some(«candidate¦&candidate»);", "write `$`"),
    (
        "«cx.servers().first()¦cx.servers().first().cloned()» == self.saved.voted_for;",
        "write `$`",
    ),
    (
        "if let Some(other) = &self.saved.voted_for { if «other¦*other» != candidate { return; } }",
        "write `$`",
    ),
    ("cx.servers().iter().filter(|it| «it¦**it» != candidate);", "write `$`"),
    ("cx.save(«self.saved¦&self.saved»);", "write `$`"),
    ("std::mem::take(«self.committed¦&mut self.committed»);", "write `$`"),
    ("self.on_vote(«&candidate¦candidate», cx);", "write `$`"),
    (
        "for entry in &self.saved.log { let own: Entry = «entry¦entry.clone()»; }",
        "write `$`",
    ),
    (
        "«self.saved.log.last().term;¦if let Some(it) = self.saved.log.last() { it.term; }»",
        "`if let Some(…)`",
    ),
    ("if true «and¦&&» false {}", "write `$`"),
    ("let a = true «or¦||» false;", "write `$`"),
    ("if «not mine.term < 1¦!(mine.term < 1)» {}", "write `!(…)`"),
    ("if true {} «elif¦else if» false {}", "write `$`"),
    ("if mine «!==¦!=» theirs {}", "write `$`"),
    ("if mine «===¦==» theirs {}", "write `$`"),
    ("if mine «<>¦!=» theirs {}", "write `$`"),
    ("self.committed«++¦+= 1»;", "write `$`"),
    ("self.committed«--¦-= 1»;", "write `$`"),
    ("«var¦let mut» a = 1;", "write `$`"),
    ("let a = «True¦true»;", "write `$`"),
    ("self.saved.voted_for = «null¦None»;", "did you mean `$`?"),
    (
        "if «theirs < mine¦theirs.term < mine.term» {}",
        "compare its fields, one by one or as a tuple",
    ),
    (
        "«self.role == self.role¦matches!(self.role, Role::Leader { .. })»;",
        "use `matches!`, or derive `PartialEq`",
    ),
    ("if true { return; «¦}»", "add its `$`"),
    ("if true\n    && true {\n}\nif true { return; «¦}»", "add its `$`"),
    ("if true {\n    return;\n}\n«}¦»", "remove it, or add its `{`"),
    ("if (true«¦)» { return; }", "add its `$`"),
];

#[test]
fn an_error_names_a_fix_that_works() {
    let raft = Store::new("raft");
    let mut wrong = String::new();
    for (code, advice) in SLIPS {
        let [before, slip, fix, rest] = code.split(['«', '¦', '»']).collect::<Vec<_>>()[..] else {
            panic!("{code}")
        };

        let text = raft.with(&[before, slip, rest].concat());
        let error = raft.error(&text).expect(code);
        let is_at_slip = error.line as usize == raft.insertion_line() + before.matches('\n').count();
        if !is_at_slip || !error.message.ends_with(&advice.replace('$', fix)) {
            wrong += &format!("{code}\n  says: {error}\n");
        }

        assert_eq!(raft.error(&raft.with(&[before, fix, rest].concat())), None, "{code}");
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn a_guess_is_named_only_if_it_mends_its_slip() {
    let raft = Store::new("raft");
    for (code, end) in [
        ("self.saved.voted_for = mine.term;", "found `u32`"),
        ("let a: bool = { mine.term; };", "expected `bool`, found `()`"),
        ("let a: bool = mines;", "`mines` in this scope"),
        ("if &mine.term == candidate {}", "is `NodeId`"),
        ("self.position + 1;", "`data`"),
        ("if theirs.lenght < mine.lenght {}", "did you mean `length`?"),
        // These two are likely enough for a question, although the line has another mistake.
        ("let a: bool = self.log;", "`saved.log`?"),
        ("let a: bool = Vote;", "did you mean `Message::Vote`?"),
        ("theirs.lenght;\nnonsense;", "did you mean `length`?"),
    ] {
        let error = raft.error(&raft.with(code)).unwrap();
        assert!(error.message.ends_with(end), "{code}: {error}");
    }
}
