//! Failures as moves. The checks replay their recordings as any other, and compare the captions with that trace.

use kvs_process::message::Message;
use kvs_process::store::{Guarantee, Names};
use kvs_sim::check::Property;
use kvs_sim::explore::{Counterexample, RandomRuns, first_violation, first_violation_of, shrink};
use kvs_sim::moves::{Play, ReportedRun};
use kvs_sim::story::Report;
use kvs_sim::{Runner, Trace, TraceEvent};

use crate::support::parse_schedule;

const TWO_VOTES: &str = "zoo raft vote-once=off pre-vote=off\ncut S1 | S2\nfire Election S1\nfire Election S2\nrun 1s";
const STALE_READ: &str = "zoo replicated\nput y=1 expect ok\ncrash R2\ncut R1 | R3\nput x=1 -> R1 expect ok\nrun 1s\n\
                          C2: get x -> R3 expect none";
const LOST_WRITE: &str = "zoo local journal=on sync-before-reply=off\nget x expect none\nput x=1 expect ok\n\
                          crash S1\nrestart S1\nget x expect none";

fn counterexample(schedule: &str) -> Counterexample {
    let outcome = parse_schedule(schedule).expect("a schedule").run(&mut ());
    assert_eq!(outcome.failure, None);
    let wrong_answer = first_violation_of(Guarantee::Linearizability, &outcome.recording, outcome.end);
    wrong_answer
        .or_else(|| first_violation(&outcome.recording, outcome.end, true))
        .expect("it fails")
}

fn reduced_report(found: &Counterexample) -> Report {
    let run = ReportedRun::reduced(found).unwrap_or_else(|| ReportedRun::timed(found.clone()));
    Report::explained(&run)
}

fn fails_like(original: &Counterexample, play: &Play) -> bool {
    let recording = play.runner().recording();
    let end = play.runner().now();
    let found = match original.violation.property {
        Property::Goal(goal) => first_violation_of(goal, recording, end),
        Property::Claim(_) => first_violation(recording, end, false),
        Property::Invariant(_) | Property::Progress => first_violation(recording, end, true),
    };
    found.is_some_and(|found| found.violation.name() == original.violation.name())
}

/// Checks that the moves of a report fail as the original does, and not without any one of them.
fn check_moves(original: &Counterexample, report: &Report) {
    let play = report.play.as_ref().unwrap_or_else(|| panic!("no moves: {report}"));
    assert!(fails_like(original, play), "{report}");
    for left_out in play.moves() {
        let shorter = play.restarted().after(play.moves().filter(|made| *made != left_out));
        assert!(!fails_like(original, &shorter), "{left_out:?} is not needed: {report}");
    }
}

/// Checks that each caption tells the requests, deliveries, reboots and elections of its step, and no others.
fn check_captions(report: &Report) {
    let recording = &report.counterexample.recording;
    let story = report.story.as_ref().expect("steps");
    let store = &recording.config;
    let names = Names::new(store);
    let mut runner = Runner::new(recording.clone(), &mut ());
    for step in &story.steps {
        let before = runner.world().clone();
        let mut trace = Trace::default();
        let text = &step.text;
        runner.advance_to(step.at.time, &mut trace);

        let mut calls = 0;
        let mut reboots = 0;
        let mut has_mark = false;
        for entry in trace.entries().iter().filter(|entry| entry.time == step.at.time) {
            match &entry.event {
                TraceEvent::ToOutside {
                    node,
                    message: Message::Called(request),
                } => {
                    assert!(
                        text.starts_with(&format!("{} sends `{}`", names.name(*node), request.op)),
                        "{text}"
                    );
                    calls += 1;
                }
                TraceEvent::Delivered {
                    from,
                    to,
                    message: message @ Message::Peer(_),
                    ..
                } if from != to => {
                    let sender = names.name(*from);
                    let late = text.split_once(&format!(", which {sender} sent"));
                    let (arrival, _) = late.or(text.split_once(&format!(" from {sender}"))).expect(text);
                    assert!(arrival.starts_with(&format!("{} gets ", names.name(*to))), "{text}");
                    assert!(arrival.contains(&message.to_string()), "{message}: {text}");
                }
                TraceEvent::Crashed { node } => {
                    assert!(text.starts_with(&format!("{} reboots", names.name(*node))), "{text}");
                    reboots += 1;
                }
                TraceEvent::Marked { node, mark, .. } => {
                    has_mark |= text.ends_with(&format!("`, {} {}.", names.name(*node), mark.0));
                }
                _ => {}
            }
        }

        let is_elected =
            |server: &_| runner.world().node(*server).status().leads && !before.node(*server).status().leads;
        let count = |words: &str| text.matches(words).count();
        let told_calls = store
            .client_ids()
            .filter(|client| text.starts_with(&format!("{} sends `", names.name(*client))))
            .count();

        assert_eq!(told_calls, calls, "{text}");
        assert_eq!(count(" reboots"), reboots, "{text}");
        assert_eq!(
            count("becomes the leader"),
            store.server_ids().filter(is_elected).count(),
            "{text}"
        );
        assert_eq!(count("Without the rule"), usize::from(has_mark), "{text}");
    }
}

#[test]
fn a_failure_keeps_only_the_moves_that_it_needs() {
    for (schedule, moves, culprit) in [(TWO_VOTES, 4, 4), (STALE_READ, 2, 2), (LOST_WRITE, 3, 1)] {
        let found = counterexample(schedule);
        let report = reduced_report(&found);

        check_moves(&found, &report);
        check_captions(&report);
        let story = report.story.as_ref().expect("steps");
        let circled = story.culprit.as_ref().map(|culprit| culprit.step + 1);
        assert_eq!(story.steps.len(), moves, "{report}");
        assert_eq!(circled, Some(culprit), "{report}");
    }
}

#[test]
fn a_run_that_is_made_by_hand_is_told_as_it_is() {
    let found = counterexample(STALE_READ);
    let report = Report::from_run(&found);
    assert!(report.to_string().contains("R2 crashes"), "{report}");
    assert_eq!(report.counterexample.recording, found.recording, "{report}");
}

#[test]
fn a_store_with_leases_is_told_in_real_time() {
    let outcome = parse_schedule(include_str!("schedules/lease_and_clocks.kvs"))
        .expect("a schedule")
        .run(&mut ());
    let found = first_violation_of(Guarantee::Linearizability, &outcome.recording, outcome.end).expect("a stale read");
    let report = reduced_report(&found);
    assert!(report.play.is_none(), "{report}");
    assert!(report.to_string().contains("A2's clock"), "{report}");
}

#[test]
fn failures_of_the_search_are_told_in_moves() {
    for store in [
        "raft keep-vote=off",
        "raft vote-for-whole-logs=off pre-vote=off",
        "paxos acceptor-journal=off",
        "abd ask-majority=off",
    ] {
        let hunt = RandomRuns::new(parse_schedule(&format!("zoo {store}")).expect("a store").config);
        let found = shrink(&(1..2_000).find_map(|seed| hunt.run(seed)).expect(store), &mut |_| true);
        let report = reduced_report(&found);
        check_moves(&found, &report);
        check_captions(&report);
    }
}
