//! A report folds steps that repeat into one, and counts them.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, ServerStatus};

use crate::assert_contains;

#[derive(Clone, Debug, PartialEq)]
struct Tick;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Beat {
    Ping(u32),
    Pong(u32),
}

/// Counts rounds, and fails in the tenth. A round is a tick of a lone server, or else a heartbeat of S1 with its reply.
#[derive(Clone, Debug)]
struct Rounds<const SHOWS_FIELD: bool> {
    round: u32,
}

type PlainRounds = Rounds<false>;
/// Shows its round as a field of its status.
type RoundsWithStatus = Rounds<true>;

impl<const SHOWS_FIELD: bool> Rounds<SHOWS_FIELD> {
    fn servers(replicas: u32) -> Servers<Self> {
        Servers::new(replicas)
    }

    fn end_round(&mut self) {
        self.round += 1;
        assert!(self.round < 10, "too many rounds");
    }
}

impl<const SHOWS_FIELD: bool> Process for Rounds<SHOWS_FIELD> {
    type Message = Beat;
    type Timer = Tick;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == NodeId(0) {
            cx.set_timer(Tick, Span::from_ms(100));
        }
        Self { round: 0 }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        cx.refuse(request.id);
    }

    fn on_message(&mut self, from: NodeId, beat: Beat, cx: &mut Context<'_, Self>) {
        match beat {
            Beat::Ping(round) => cx.send(from, Beat::Pong(round)),
            Beat::Pong(round) if round == self.round => self.end_round(),
            Beat::Pong(_) => {}
        }
    }

    fn on_timer(&mut self, _: Tick, cx: &mut Context<'_, Self>) {
        cx.set_timer(Tick, Span::from_ms(100));
        if cx.servers().len() == 1 {
            self.end_round();
        } else {
            cx.broadcast(Beat::Ping(self.round));
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus::default().with_fields(|| {
            if SHOWS_FIELD {
                vec![Field::text("round", Some(self.round))]
            } else {
                Vec::new()
            }
        })
    }
}

/// Checks that a report has these words, wherever its lines break.
#[track_caller]
fn assert_report_contains(error: &Error, words: &str) {
    let report = error.to_string();
    let one_line = report.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_contains(&one_line, words);
}

#[test]
fn ticks_that_repeat_are_counted() {
    let error = hunt(&PlainRounds::servers(1)).check_invariants().unwrap_err();

    assert_report_contains(
        &error,
        "1-9. S1's `Tick` timer fires. S1 now has `round: 9`. This is the last of 9 such steps. 10. S1's `Tick`",
    );
}

#[test]
fn round_trips_that_repeat_are_counted() {
    let error = hunt(&PlainRounds::servers(2)).check_invariants().unwrap_err();

    assert_report_contains(
        &error,
        "S1 gets `Pong(8)` from S2, and now has `round: 9`. This is the last of 9 such steps.",
    );
    assert_report_contains(
        &error,
        "S2 gets `Ping(9)` from S1, and sends `Pong(9)` to S1. 30. S1 gets `Pong(9)`",
    );
}

#[test]
fn steps_that_a_test_repeats_by_hand_are_counted() {
    let mut cluster = Cluster::new(&RoundsWithStatus::servers(1), Seed(1)).unwrap();
    for _ in 0..4 {
        cluster.crash(NodeId(0)).unwrap();
        cluster.restart(NodeId(0)).unwrap();
    }
    for _ in 0..3 {
        cluster.client("Alice").get("x").unwrap_err();
    }

    let error = cluster.run_for(Duration::from_secs(2)).unwrap_err();

    for words in [
        "S1 reboots. This is the last of 4 such steps.",
        "C1 is refused. This is the last of 3 such steps.",
        "before it failed: round: 9",
    ] {
        assert_report_contains(&error, words);
    }
}
