//! Invalid schedules, and schedules that fail, give one clear error.

use kvs_sim::schedule::ParseProblem;

use crate::support::parse_schedule;

#[test]
fn parse_errors_name_the_position_and_what_was_expected() {
    let cases = [
        (
            "put k=x -> R9",
            "line 1, column 12: expected a server (R1, R2, R3), not `R9`",
        ),
        ("\n\nput k x", "line 3, column 7: expected `=`, not `x`"),
        (
            "zoo replicated replica=5",
            "line 1, column 16: the store `replicated` has no option `replica`; did you mean `replicas`?",
        ),
        ("frob R1", "line 1, column 1: expected a statement, such as put, get"),
        (
            "cut R1",
            "line 1, column 7: expected `|` or `->`, not the end of the line",
        ),
        (
            "get k -> R1 expect",
            "line 1, column 19: expected a value, not the end of the line",
        ),
        (
            "run fast",
            "line 1, column 5: expected a time, such as 200ms or 1.5s, not `fast`",
        ),
        (
            "zoo elephant",
            "line 1, column 5: expected a store (local, replicated, sharded, sharded-replicated, sharded-causal, \
             primary-backup, abd, raft, sharded-raft, linearizable, smr, versioned, transactions), not `elephant`",
        ),
        (
            "zoo replicated replicas=0",
            "line 1, column 16: `replicas` must be a number from 1 to 1000, not `0`",
        ),
        (
            "zoo replicated fanout=9",
            "line 1, column 1: fanout (9) must not exceed",
        ),
        (
            "put k=x\nzoo local",
            "line 2, column 1: `zoo` belongs to the header, which must come before",
        ),
        (
            "run 1s\ntitle \"Late\"",
            "line 2, column 1: `title` belongs to the header",
        ),
        (
            "title Hello",
            "line 1, column 7: expected the title, in quotes and with at most 300 characters, not `Hello`",
        ),
        ("title \"a\"\ntitle \"b\"", "line 2, column 1: `title` is given twice"),
        (
            "zoo raft replicas=3 replicas=5",
            "line 1, column 21: `replicas` is given twice, as 3 and as 5",
        ),
        (
            "zoo raft loss=1% LOSS=2%",
            "line 1, column 18: `LOSS` is given twice, as 1% and as 2%",
        ),
        (
            "links loss=1% loss=2%",
            "line 1, column 15: `loss` is given twice, as 1% and as 2%",
        ),
        (
            "traffic every 1s keys 3 keys 4",
            "line 1, column 25: `keys` is given twice",
        ),
        (
            "zoo versioned\npacket-loss requests=1% requests=2%",
            "line 2, column 25: `requests` is given twice",
        ),
        ("zoo raft\nzoo abd", "line 2, column 1: `zoo` is given twice"),
        ("seed 1\nseed 2", "line 2, column 1: `seed` is given twice"),
        (
            "button get k\nzoo local",
            "line 2, column 1: `zoo` must come before `hide`, `card`, `button`, `setting`, `dial`",
        ),
        (
            "button crash R1",
            "line 1, column 8: expected a label in quotes, because this button",
        ),
        (
            "button get k expect 1",
            "line 1, column 8: expected a request or a fault, without `expect`",
        ),
        (
            "setting w \"W\" 1 to 3",
            "line 1, column 9: expected an option of this store",
        ),
        (
            "setting replicas \"N\" 0 to 3",
            "line 1, column 22: `replicas` must be a number from 1 to 1000, not `0`",
        ),
        (
            "setting replicas \"N\"",
            "line 1, column 21: expected at least two values, or a range",
        ),
        (
            "dial \"D\" 1 to 500: run {}ms",
            "line 1, column 10: expected a range of 2 to 101 numbers",
        ),
        (
            "dial \"D\" 1 to 5: heal",
            "line 1, column 18: expected a statement with `{}` in place of a number",
        ),
        (
            "dial \"D\" 1 to 5: crash R{}",
            "line 1, column 18: expected a server (R1, R2, R3), not `R4`",
        ),
        (
            "setting journal \"J\"\nsetting rumors \"R\"\ndial",
            "line 3, column 1: a scene can have at most two",
        ),
        (
            "task \"Do it.\"\nrun 1s",
            "line 1, column 1: this task needs at least one `goal`",
        ),
        (
            "run 1s\ngoal agree",
            "line 2, column 1: `goal` and `done` must follow their `task`",
        ),
        (
            "task \"Do it.\"\ngoal agree\nsay \"More.\"",
            "line 3, column 1: a task ends its part",
        ),
        (
            "task \"Do it.\"\ngoal agree\nset journal=on",
            "line 3, column 1: `set` must be in the solution of a task",
        ),
        (
            "ask \"What?\"\nwrong \"a\": \"so\"\nwrong \"b\": \"so\"",
            "line 1, column 1: this line needs one `right` answer",
        ),
        (
            "ask \"What?\"\nright \"a\": \"so\"\nright \"b\": \"so\"",
            "line 1, column 1: this line needs one `right` answer",
        ),
        (
            "ask \"What?\"\nright \"a\"",
            "line 2, column 10: expected `:`, not the end of the line",
        ),
        (
            "run 1s\nright \"a\": \"so\"",
            "line 2, column 1: an answer must follow its `ask`",
        ),
        (
            "run 1s\nfix replicas=3",
            "line 2, column 15: expected an option with a new value, such as replicas=5, not the end of the line",
        ),
        (
            "run 1s\nfix replicas=4\nrun 1s\nfix replicas=5",
            "line 4, column 1: a schedule has at most two parts: only one `fix` or `instead`",
        ),
        ("put \"k", "line 1, column 5: this text has no closing quotation mark"),
        ("put \"k\\q\"=x", "line 1, column 7: `\\` may be followed by"),
        ("put \"\\u{110000}\"=x", "line 1, column 6: `\\` may be followed by"),
        ("put \"\\u{0000041}\"=x", "line 1, column 6: `\\` may be followed by"),
        ("put 🦓🦓 x", "line 1, column 8: expected `=`, not `x`"),
        ("C7: get k", "line 1, column 1: expected a client (C1, C2), not `C7`"),
        (
            "drop Rumour R1->R2",
            "line 1, column 6: expected a message: a kind (Request, Response, Redirect, ",
        ),
        (
            "zoo raft\ndeliver Rumor",
            "line 2, column 9: expected a message: a kind (Request, Response, Redirect, PreVote",
        ),
        (
            "zoo raft\nfire Vote S1",
            "line 2, column 6: expected a timer (Election, ",
        ),
        ("deliver all", "line 1, column 9: expected one message"),
        (
            "drop next Rumor from R1 R2",
            "line 1, column 11: expected a message with one sender and one receiver",
        ),
        (
            "drop Rumor #0",
            "line 1, column 13: expected a position from 1, not `0`",
        ),
        ("crash C1", "line 1, column 7: expected a server (R1, R2, R3), not `C1`"),
        (
            "zoo replicated replicas=50\ncrash R51",
            "line 2, column 7: expected a server (R1, R2, …, R50), not `R51`",
        ),
        (
            "heal R1 | R2 now",
            "line 1, column 14: expected a node (R1, R2, R3, C1, C2), not `now`",
        ),
        (
            "links replicas=3",
            "line 1, column 7: expected links, such as R1 -> R2, or an option of links (latency-min",
        ),
        (
            "links R1 -> R2 loss=200%",
            "line 1, column 16: `loss` must be a percentage from 0% to 100%, not `200%`",
        ),
        (
            "traffic every 0s",
            "line 1, column 15: expected a time above 0s, not `0s`",
        ),
    ];
    for (text, sentence) in cases {
        let error = parse_schedule(text).expect_err(text).to_string();
        assert!(error.starts_with(sentence), "{text}: {error}");
    }
    let long = format!("put {}=x", "k".repeat(65));
    assert!(matches!(
        parse_schedule(&long).expect_err("long").problem,
        ParseProblem::TooLong(_)
    ));
}

#[test]
fn failed_lines_report_what_was_found() {
    let cases = [
        ("expect R1 k = x", "line 1: expected x, found none"),
        ("put k=x -> R1\nget k -> R1 expect y", "line 2: expected y, found x"),
        ("run 1s\nat 1ms", "line 2: it is already 1s: choose a later time"),
        ("deliver Rumor R1->R2", "line 1: no message matches; in flight: none"),
        (
            "zoo raft\nfire Heartbeat S1",
            "line 2: that timer isn't set; set at S1: Election",
        ),
        ("crash R1\ncrash R1", "line 2: the server is already down"),
        ("expect disagree", "line 1: expected different data, found equal data"),
        (
            "put a=1 -> R1\nduplicate Response",
            "line 2: no message matches; in flight: Request C1->R1",
        ),
        (
            "hold Request\nput a=1 -> R1\ndeliver Rumor",
            "line 3: no message matches; in flight: Request C1->R1 (held)",
        ),
        (
            "links latency-min=1s",
            "line 1: latency-min (1s) must not be longer than latency-max (60ms)",
        ),
        (
            "zoo replicated anti-entropy=off\ncut R1 | R2 R3\nput a=1 -> R1\nsettle",
            "line 4: servers still have different data after 120s",
        ),
        (
            "zoo local\nhold Request\nput a=1 expect ok",
            "line 3: expected ok, found unknown",
        ),
        (
            "ask \"Who?\"\nright \"a\": \"so\"\nwrong \"b\": \"so\"\nrun 1s",
            "line 1: this question needs an `expect` before the next `say`, `ask` or `task`, to show the answer",
        ),
        (
            "ask \"Who?\"\nright \"a\": \"so\"\nwrong \"b\": \"so\"\nrun 1s\nsay \"Well.\"\nexpect agree",
            "line 1: this question needs an `expect` before the next `say`, `ask` or `task`, to show the answer",
        ),
    ];
    for (text, sentence) in cases {
        let outcome = parse_schedule(text).expect(text).run(&mut ());
        assert_eq!(
            outcome.failure.map(|failure| failure.to_string()),
            Some(sentence.into()),
            "{text}"
        );
    }
}

#[test]
fn failed_run_is_recorded_up_to_the_failed_line() {
    let schedule = parse_schedule("put k=x -> R1 expect ok\nexpect R1 k = y\nput k=z -> R1").expect("a valid schedule");
    let outcome = schedule.run(&mut ());
    assert_eq!(outcome.failure.map(|failure| failure.line), Some(2));
    assert_eq!(
        (outcome.recording.inputs().len(), outcome.history.operations().len()),
        (1, 1)
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn endless_schedules_are_refused() {
    for text in [
        "run 18446744073709s",
        "step 4294967295",
        "traffic every 1us\nrun 18446744073709s",
    ] {
        let outcome = parse_schedule(text).expect(text).run(&mut ());
        let sentence = outcome.failure.expect("it is refused").to_string();
        assert!(sentence.contains("let less time pass"), "{sentence}");
    }
}
