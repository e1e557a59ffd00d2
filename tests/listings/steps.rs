//! The steps of a text are compared with those of the book's, show their values, and stay within limits.

use std::ops::Range;

use kvs_interpreter::{Aspect, DIFFERENCE, ERROR, PANIC, Program, StepRecord, last_step, listing};
use kvs_process::store::{ClusterConfig, Names};
use kvs_sim::TraceHash;
use kvs_sim::check::Violation;
use kvs_sim::explore::{RandomRun, RandomRuns};
use kvs_zoo::prelude::{KVSResponse, KeyValue, NodeId, Span};

const VOTE: &str = "self.send(candidate, Message::Vote, cx);";

/// A text that is compared with its listing.
struct Edit {
    config: ClusterConfig,
    program: Program,
    own: Range<u32>,
}

impl Edit {
    /// Replaces `old` with the reader's lines, after some other changes.
    fn new(config: &str, old: &str, own: &str, changes: &[(&str, &str)]) -> Self {
        let config = kvs_book::library().catalog().get(config).config();
        let listing = listing(&config).unwrap();
        let text = changes
            .iter()
            .fold(listing.text.to_owned(), |text, (old, new)| text.replacen(old, new, 1));
        let (before, after) = text.split_once(old).unwrap();
        let [first, count] = [before, own].map(|text| u32::try_from(text.split('\n').count()).unwrap());
        let lines = first..first + count;
        let program = Program::new(listing, &[before, own, after].concat(), std::slice::from_ref(&lines)).unwrap();
        let reference = Program::new(listing, listing.text, &[]).unwrap();
        Self {
            config,
            program: program.compared_with(&reference).recording_steps(),
            own: lines,
        }
    }

    /// Replaces the line with which a Raft server votes. `VOTE` stands for that line.
    fn of_vote(own: &str) -> Self {
        Self::new("small-raft", VOTE, &own.replace("VOTE", VOTE), &[])
    }

    /// Returns the violation of a random run, and a last step that differs.
    fn run(&self, program: &Program) -> (Option<Violation>, Option<StepRecord>) {
        let (hunt, mut observer) = (
            RandomRuns {
                checks_invariants: true,
                ..RandomRuns::new(program.install(&self.config))
            },
            (),
        );
        let mut run = RandomRun::new(&hunt, 1, &mut observer);
        let (violation, world) = (run.play_fault_phase().err(), run.runner().world());
        let mut steps = (0..self.config.servers).filter_map(|node| last_step(world.node(NodeId(node)).as_server()?));
        (violation, steps.find(|step| step.differs()).cloned())
    }

    fn first_difference(&self) -> Option<StepRecord> {
        self.run(&self.program.failing_at_difference()).1
    }

    fn sentence(&self) -> String {
        let difference = self
            .first_difference()
            .unwrap()
            .difference(&Aspect::ALL, &Names::new(&self.config))
            .unwrap();
        format!("{} / {}", difference.own, difference.reference)
    }
}

#[test]
fn a_difference_names_its_most_telling_part() {
    let (found, expected): (Vec<_>, Vec<_>) = [
        ("// No vote.", "sends nothing / sends `Vote` to S2"),
        ("VOTE VOTE", "sends `Vote` to S2 twice / does that once"),
        (
            "cx.send(candidate, (self.saved.term, Message::Vote));",
            "sends `Vote` to S2 immediately / waits for the disk",
        ),
        (
            "cx.durably().send(candidate, (99, Message::Vote));",
            "sends `Vote` to S2 with `(99, Vote)` / sends that message with `(1, Vote)`",
        ),
        (
            "VOTE self.committed = 2;",
            "changes `committed` from 0 to 2 / leaves it at 0",
        ),
        (
            "VOTE cx.save(&Saved { term: 99, ..self.saved.clone() });",
            "saves `term: 99` / saves `term: 1`",
        ),
        ("VOTE cx.disk().truncate(\"notes\");", "empties `notes` / doesn't"),
        ("VOTE return;", "doesn't set its `Election` timer / sets it"),
    ]
    .into_iter()
    .map(|(own, sentence)| (Edit::of_vote(own).sentence(), sentence))
    .unzip();
    assert_eq!(found, expected);
}

#[test]
fn a_removed_entry_is_named_by_its_request() {
    let sentence = Edit::of_vote("VOTE self.saved.log.pop();").sentence();
    assert_eq!(sentence, "removes C2's `put k2=w10` from `log` / keeps it");
}

#[test]
fn steps_with_the_same_effects_are_alike() {
    let new_field = [("struct Saved {", "struct Saved { votes: u32,")];
    for edit in [
        Edit::of_vote("cx.save(&0); VOTE cx.save(&self.saved); cx.cancel_timer(Timer::Heartbeat);"),
        Edit::new(
            "small-raft",
            VOTE,
            &format!("self.saved.votes += 1; {VOTE}"),
            &new_field,
        ),
        Edit::new("small-raft", new_field[0].0, new_field[0].1, &[]),
        Edit::new("small-lsm", "const LOG", "const LOG", &[]),
    ] {
        assert!(edit.first_difference().is_none(), "{}", edit.sentence());
        assert!(edit.program.compared_steps() > 0);
    }
}

#[test]
fn a_comparison_leaves_the_run_as_it_is() {
    for store in kvs_book::library()
        .catalog()
        .stores()
        .iter()
        .map(kvs_zoo::catalog::Store::config)
    {
        let Some(listing) = listing(&store) else { continue };
        let program = Program::new(listing, listing.text, std::slice::from_ref(&(1..2))).unwrap();
        let [compared, compiled] = [
            program.compared_with(&program).failing_at_difference().install(&store),
            store,
        ]
        .map(|store| {
            let (hunt, mut hash) = (
                RandomRuns {
                    checks_invariants: true,
                    ..RandomRuns::new(store)
                },
                TraceHash::default(),
            );
            RandomRun::new(&hunt, 2, &mut hash).play_fault_phase().unwrap();
            hash.digest()
        });
        assert_eq!(compared, compiled, "{}", listing.path);
        assert!(program.compared_steps() > 0);
    }
}

#[test]
fn a_comment_runs_when_control_reaches_its_place() {
    for (around, runs) in [
        ("if true {\nHOLE\n}", true),
        ("if false {\nHOLE\n}", false),
        ("{ if false {}\nHOLE\n}", true),
        ("loop { if true { break }\nHOLE\n}", false),
        ("fn empty() {\nHOLE\n} empty();", true),
    ] {
        let edit = Edit::new("small-raft", "HOLE", "// Nothing.", &[(VOTE, around)]);
        assert_eq!(
            edit.first_difference().is_some_and(|step| step.ran_own_lines),
            runs,
            "{around}"
        );
    }
}

#[test]
fn the_reference_corrects_just_one_step() {
    let edit = Edit::of_vote("");
    let first = edit.first_difference().unwrap().id;
    let corrected = edit.program.corrected(vec![(first, Aspect::ALL.into())], &[]).unwrap();
    let (violation, next) = edit.run(&corrected.failing_at_difference());
    assert_eq!(violation.unwrap().name(), DIFFERENCE);
    assert_ne!(next.unwrap().id, first);
}

#[test]
fn each_line_shows_its_values_up_to_a_trap() {
    let (lines, expected): (Vec<_>, Vec<_>) = [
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
    ]
    .into_iter()
    .unzip();
    let edit = Edit::of_vote(&lines.join("\n"));
    let step = edit.first_difference().unwrap();
    let own = step
        .line_values(&Names::new(&edit.config))
        .into_iter()
        .filter(|line| edit.own.contains(&line.line));
    let found = own.map(|line| {
        let texts: Vec<_> = line.values.into_iter().map(|shown| shown.text).collect();
        if line.has_run {
            texts.join(" | ")
        } else {
            "skipped".into()
        }
    });
    assert_eq!(found.collect::<Vec<_>>(), expected);
    assert_eq!(step.trap.unwrap().line, edit.own.end - 2);
}

#[test]
fn the_types_of_the_zoo_have_their_compiled_debug_text() {
    let compiled = (
        KVSResponse::found(None),
        KeyValue::default(),
        NodeId(1),
        Span::from_ms(1),
    );
    let typed = "(KVSResponse::found(None), KeyValue::default(), NodeId(1), Span::from_ms(1))";
    let edit = Edit::of_vote(&format!(r#"assert!(format!("{{:?}}", {typed}) == "{compiled:?}");"#));
    assert_eq!(edit.first_difference().unwrap().trap, None, "{compiled:?}");
}

#[test]
fn long_operands_show_where_they_differ() {
    let edit = Edit::of_vote("let a = vec![1000; 50]; let mut b = a.clone(); b[20] = 7;\nif a == b {}");
    let lines = edit.first_difference().unwrap().line_values(&Names::new(&edit.config));
    let values = &lines.iter().find(|line| line.line == edit.own.end - 1).unwrap().values;
    assert_eq!(
        values[0].text,
        "[…20 more, 1000, 1000, …28 more] == […20 more, 7, 1000, …28 more] is false"
    );
}

#[test]
fn a_text_that_takes_too_much_stops_at_its_own_line() {
    let changes = [
        ("struct Saved {", "struct Saved { kept: Vec<Vec<u8>>,"),
        ("enum Timer {", "enum Timer { New(u32),"),
    ];
    let large = "let mut v = vec![0u8]; for _ in 0..17 { v.extend_from_slice(&v.clone()); }";
    for (own, invariant, words) in [
        ("loop {\nwait_for_leader(cx); }", PANIC, "doesn't end"),
        ("loop {\nfor _ in 0..9_000 {} }", PANIC, "doesn't end"),
        ("self.commit(99, cx);", PANIC, "out of bounds"),
        (
            "self.on_append(leader, Append { after, entries, committed }, cx);",
            ERROR,
            "nest so deeply",
        ),
        ("for _ in 0..100_000 {}", ERROR, "too slow"),
        (
            "let mut s = String::new(); for _ in 0..9 { s = format!(\"{s}{s}x\"); } cx.disk().sync(&s);",
            ERROR,
            "file name",
        ),
        (
            "for n in 0..999 { cx.set_timer(Timer::New(n), HEARTBEAT); }",
            ERROR,
            "many timers",
        ),
        ("LARGE cx.save(&v);", ERROR, "saving so much"),
        (
            "LARGE for _ in 0..3 { cx.disk().append(\"a\", &v); }",
            ERROR,
            "data on a disk",
        ),
        ("LARGE self.saved.kept.push(v[..1].to_vec());", ERROR, "large state"),
    ] {
        const LINE: &str = "self.commit(committed.min(length), cx);";
        let edit = Edit::new(
            "small-raft",
            LINE,
            &format!("{LINE}\n{}", own.replace("LARGE", large)),
            &changes,
        );
        let violation = edit.run(&edit.program).0.unwrap();
        assert!(violation.what.contains(words), "{own}: {}", violation.what);
        assert_eq!(
            (violation.name(), crate::line_in(&violation.what)),
            (invariant, Some(edit.own.start + 1)),
            "{own}"
        );
    }
}
