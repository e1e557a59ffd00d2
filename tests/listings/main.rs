//! A listing gives the same runs as text and compiled, and so does each mutant of it that `build.rs` has made.

#![expect(clippy::unwrap_used, reason = "the helpers of tests")]

mod files;
mod steps;

use std::cell::Cell;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use kvs_interpreter::{PANIC, Program, listing};
use kvs_process::store::ClusterConfig;
use kvs_sim::check::Violation;
use kvs_sim::explore::{RandomRun, RandomRuns, first_violation};
use kvs_sim::{Recording, TraceHash};
use kvs_zoo::catalog::Store;
use kvs_zoo::time::Time;

/// The bytes of a listing that a mutant replaces, and its text.
type Change = (Range<usize>, &'static str);

thread_local!(static MUTANT: Cell<Option<usize>> = const { Cell::new(None) });

include!(concat!(env!("OUT_DIR"), "/schemata.rs"));

/// Returns the hash of all events of a random run, and what it breaks.
fn run(config: &ClusterConfig, seed: u64) -> (u64, Option<Violation>) {
    let (hunt, mut hash) = (
        RandomRuns {
            checks_invariants: true,
            ..RandomRuns::new(config.clone())
        },
        TraceHash::default(),
    );
    let violation = RandomRun::new(&hunt, seed, &mut hash).play_fault_phase().err();
    (hash.digest(), violation)
}

fn assert_same(one: &(u64, Option<Violation>), other: &(u64, Option<Violation>), case: &str) {
    assert_eq!(format!("{one:?}"), format!("{other:?}"), "{case}");
}

fn edited(name: &str, edit: impl FnOnce(&mut String)) -> ClusterConfig {
    let store = kvs_book::library().catalog().get(name).config();
    let mut text = listing(&store).unwrap().text.to_owned();
    edit(&mut text);
    Program::new(listing(&store).unwrap(), &text, &[])
        .unwrap()
        .install(&store)
}

/// Returns the line that the sentence about a trap names.
fn line_in(sentence: &str) -> Option<u32> {
    sentence.split_once("line ")?.1.split_once(':')?.0.parse().ok()
}

/// Returns the sentence about a panic of a text.
fn panic_of(violation: Option<&Violation>) -> Option<&str> {
    Some(&violation.filter(|violation| violation.name() == PANIC)?.what)
}

#[test]
fn each_listing_runs_as_it_does_compiled_also_with_each_rule_off() {
    let stores = kvs_book::library()
        .catalog()
        .stores()
        .iter()
        .map(Store::config)
        .collect::<Vec<_>>();
    let editable: Vec<_> = stores.iter().filter(|store| listing(store).is_some()).collect();
    assert_eq!(editable.len(), 12);
    for store in editable {
        let text = edited(store.name(), |_| {});
        for seed in 0..12 {
            assert_same(&run(&text, seed), &run(store, seed), store.name());
        }
        for (rule, seed) in store
            .protocol
            .specs()
            .iter()
            .filter(|option| option.mark.is_some())
            .zip(12..)
        {
            let [one, other] = [text.clone(), store.clone()].map(|mut store| {
                store.set(rule.name, "off").unwrap();
                run(&store, seed)
            });
            assert_same(&one, &other, rule.name);
        }
    }
}

#[test]
fn each_mutant_runs_as_it_does_compiled() {
    let (mut compared, mut with_effect) = (0, 0);
    for (schema, changes) in schemata() {
        let compiled = schema.config();
        // Seed 249 has a long run, whose length depends on the speed of its store.
        for ((number, (range, new)), seed) in changes.into_iter().enumerate().zip((0..249).cycle()) {
            let case = format!("{} with `{new}` at {range:?}", schema.name);
            let text = edited(schema.name, |text| text.replace_range(range, new));
            assert_eq!(text.validate(), Ok(()), "{case}");
            let interpreted = run(&text, seed);
            let panic = panic_of(interpreted.1.as_ref());
            if panic.is_some_and(|why| why.contains("doesn't end") || why.contains("floods")) {
                continue; // The compiled mutant would hang.
            }
            MUTANT.set(Some(number));
            match catch_unwind(AssertUnwindSafe(|| run(&compiled, seed))) {
                Ok(expected) => assert_same(&interpreted, &expected, &case),
                Err(_) => assert!(panic.is_some(), "only rustc's code panics: {case}"),
            }
            MUTANT.set(None);
            compared += 1;
            with_effect += usize::from(interpreted.0 != run(&compiled, seed).0);
        }
    }
    println!("{compared} mutants, of which {with_effect} changed their run");
    assert!(compared >= 200 && with_effect * 2 >= compared);
}

fn raft_with(changes: &[(&str, &str)]) -> ClusterConfig {
    edited("small-raft", |text| {
        for (old, new) in changes {
            assert!(text.contains(old), "{old}");
            *text = text.replacen(old, new, 1);
        }
    })
}

#[test]
fn a_step_that_would_panic_or_hang_fails_the_run_at_its_line() {
    const LINE: &str = "cx.set_timer(Timer::Heartbeat, HEARTBEAT);";
    let line = include_str!("../../book/code/src/raft.rs")
        .split(LINE)
        .next()
        .unwrap()
        .lines()
        .count();
    for (code, words) in [
        ("let _ = self.committed - 1;", "0 - 1 overflows `usize`"),
        ("let _ = self.saved.log[99].term;", "the index 99 is out of bounds"),
        ("while self.committed == 0 {}", "doesn't end"),
        ("cx.send(NodeId(99), (0, Message::Vote));", "is not a server"),
        ("let _: Option<bool> = cx.load();", "saved with another type"),
        ("loop { cx.cancel_timer(Timer::Election) }", "doesn't end"),
    ] {
        let (_, violation) = run(&raft_with(&[(LINE, code)]), 1);
        let sentence = panic_of(violation.as_ref()).unwrap();
        assert!(sentence.contains(words), "{sentence}");
        assert_eq!(line_in(sentence), u32::try_from(line).ok(), "{sentence}");
    }
    // A random run may end after a number of events. One that has to reach an instant would never end.
    for change in [
        (LINE, "cx.set_timer(Timer::Heartbeat, Span::ZERO);"),
        ("self.try_commit(length, cx);", "self.replicate(cx);"),
    ] {
        let counterexample = first_violation(
            &Recording::new(raft_with(&[change]), 1),
            Time::from_us(10_000_000),
            true,
        )
        .unwrap();
        let what = counterexample.summary();
        assert!(
            ["timer `Heartbeat`", "messages are in flight", "floods"]
                .iter()
                .any(|it| what.contains(it)),
            "{what}"
        );
    }
}

#[test]
fn new_fields_and_messages_leave_the_checks_in_force() {
    let mut store = raft_with(&[
        ("struct Saved {", "struct Saved { voters: Vec<NodeId>,"),
        ("pub enum Message {", "pub enum Message { Thanks,"),
        (
            "Message::Vote => ",
            "Message::Thanks => self.saved.voters.push(from), Message::Vote => ",
        ),
        (
            "votes.insert(voter);",
            "votes.insert(voter); cx.send(voter, (0, Message::Thanks));",
        ),
    ]);
    assert!((0..5).all(|seed| run(&store, seed).1.is_none()));
    store.set("majority-elects", "off").unwrap();
    assert!((0..100).any(|seed| {
        run(&store, seed)
            .1
            .is_some_and(|violation| violation.name() == "election safety")
    }));
}

#[test]
fn a_text_cannot_hide_from_the_checks() {
    for (old, new, words) in [
        (
            "show::status(self)",
            "ServerStatus::default()",
            "describes or checks a server",
        ),
        (
            "voted_for: Option<NodeId>,",
            "vote: Option<NodeId>,",
            "read `voted_for`",
        ),
        ("enum Role {", "enum Role { Secret,", "a new variant"),
    ] {
        let raft = listing(&raft_with(&[])).unwrap();
        let error = raft.check(&raft.text.replacen(old, new, 1)).unwrap_err().to_string();
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_stray_sign_in_the_process_is_an_error_and_no_endless_loop() {
    let raft = listing(&raft_with(&[])).unwrap();
    assert!(
        raft.check(
            &raft
                .text
                .replace("show::timer(timer)\n    }", "show::timer(timer)\n    }\n/ stray")
        )
        .is_err()
    );
}

#[test]
fn a_listing_with_a_piece_cut_out_is_checked_without_a_panic() {
    let raft = listing(&raft_with(&[])).unwrap();
    for (start, length) in (0..raft.text.len() - 30)
        .step_by(41)
        .zip([1, 2, 5, 30].into_iter().cycle())
    {
        let text = [&raft.text[..start], &raft.text[start + length..]].concat();
        if let Err(error) = raft.check(&text) {
            assert!((1..=text.lines().count()).contains(&(error.line as usize)), "{error}");
        }
    }
}
