//! The editor's help, on the book's listings.

use alloc::string::String;
use alloc::vec::Vec;

use crate::assist::{complete, with_advice};
use crate::check::{TypeChecker, library};
use crate::error::Error;
use crate::syntax::{File, SourceOrigin};
use crate::{Completion, without_switches};

fn read(file: &str) -> String {
    std::fs::read_to_string(format!("{}/../book/code/src/{file}.rs", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

struct Store {
    files: Vec<File>,
    text: String,
}

impl Store {
    fn new(name: &str) -> Self {
        let mut files = library().unwrap();
        for module in [&format!("{name}/rules"), "lsm/files", "shards/ring"] {
            if module.starts_with(name) {
                files.push(File::parse(&read(module), SourceOrigin::Module).unwrap());
            }
        }
        Self {
            files,
            text: without_switches(&read(name)),
        }
    }

    /// Returns Raft's text with code in `on_ask_vote`, and the line in which that code begins.
    fn with(&self, code: &str) -> (String, usize) {
        let (before, rest) = self.text.split_once("let is_behind").unwrap();
        (
            format!(
                "{before}{}let is_behind{rest}",
                [code, "\n"].concat().replace('\n', "\n        ")
            ),
            before.lines().count(),
        )
    }

    fn error(&self, text: &str) -> Option<Error> {
        let check = |file| TypeChecker::new(&self.files.iter().chain([&file]).collect::<Vec<_>>())?.finish();
        let error = File::parse(text, SourceOrigin::Reader).and_then(check).err()?;
        Some(with_advice(&self.files, text, error))
    }

    /// Completes at the `$`.
    fn complete(&self, text: &str) -> Vec<Completion> {
        complete(&self.files, &text.replace('$', ""), text.find('$').unwrap()).unwrap_or_default()
    }
}

#[test]
fn plain_listings_have_no_switches_and_no_errors() {
    for name in [
        "copies",
        "database",
        "lsm",
        "one_server",
        "paxos",
        "quorums",
        "raft",
        "shards",
        "time",
        "two_phase",
    ] {
        let store = Store::new(name);
        for rest in [
            "cx.rule",
            "Rule::",
            "ANCHOR",
            "mistake",
            "if true",
            "|| true",
            "{ true }",
            "durably_if",
            "switch",
        ] {
            assert!(!store.text.contains(rest), "{name} has `{rest}`");
        }
        assert_eq!(store.error(&store.text), None, "{name}");
    }
}

#[test]
fn a_hole_outlives_the_switch_below_it() {
    let text = "let mut a = 1;\n// HOLE\n// Forgets.\nif !cx.rule(Rule::Keep, true) {\n    a = 0;\n}\na\n";
    assert_eq!(without_switches(text), "let mut a = 1;\n// HOLE\na\n");
}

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
    let (raft, mut wrong) = (Store::new("raft"), String::new());
    for (code, advice) in SLIPS {
        let [before, slip, fix, rest] = code.split(['«', '¦', '»']).collect::<Vec<_>>()[..] else {
            panic!("{code}")
        };
        let (text, line) = raft.with(&[before, slip, rest].concat());
        let error = raft.error(&text).expect(code);
        let is_at_slip = error.line as usize == line + before.matches('\n').count();
        if !is_at_slip || !error.message.ends_with(&advice.replace('$', fix)) {
            wrong += &format!("{code}\n  says: {error}\n");
        }
        assert_eq!(raft.error(&raft.with(&[before, fix, rest].concat()).0), None, "{code}");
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
        let error = raft.error(&raft.with(code).0).unwrap();
        assert!(error.message.ends_with(end), "{code}: {error}");
    }
}

#[test]
fn unfinished_code_gets_the_names_that_fit() {
    let (raft, mut wrong) = (Store::new("raft"), String::new());
    // The names are offered in this order, and those with a `-` not at all.
    for (code, names) in [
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
    ] {
        let labels: Vec<_> = raft
            .complete(&raft.with(code).0)
            .into_iter()
            .map(|it| it.label)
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
    let detail = |label| names.iter().find(|it| it.label == label).map(|it| it.detail.as_str());
    assert_eq!(detail("highest"), Some("&Proposal"));
    assert_eq!(detail("majority"), Some("fn(cx: &Context<SmallPaxos>) -> usize"));
    assert_eq!(detail("pick_by_mistake"), None);
}

#[test]
fn hostile_texts_fit_into_the_stack_of_a_page() {
    let check = || {
        let raft = Store::new("raft");
        let numbered = |code: &str, count| {
            (0..count)
                .map(|n| code.replace('#', &format!("{n}")))
                .collect::<String>()
        };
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
        for code in codes {
            let (text, _) = raft.with(&code);
            assert!(raft.complete(&text).len() <= 300);
            assert!(raft.error(&text.replace('$', "xx")).is_some());
        }
        for offset in [0, 1, 2, usize::MAX] {
            assert_eq!(complete(&raft.files, "é", offset), None);
        }
    };
    std::thread::Builder::new()
        .stack_size(1 << 20)
        .spawn(check)
        .unwrap()
        .join()
        .unwrap();
}
