//! Comparisons: lanes advance together, links round-trip, charts lead to events, and changing one message's fate
//! changes the run.

use std::collections::BTreeMap;

use kvs_core::catalog;
use kvs_core::op::{KVSOperation, Key, Value};
use kvs_core::process::NodeId;
use kvs_core::server::{Call, Message, Traffic};
use kvs_core::time::{Span, Time};
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_maelstrom::{Program, ProgramStore};
use kvs_sim::explore::{FaultScenario, Figures, Measure, Sample, survey};
use kvs_sim::world::{Moment, Sequence};
use kvs_sim::{Fate, Input, Recording, Refusal, TraceEvent};
use kvs_web::model::compare::chart::{outline, scale, stretch, target, words};
use kvs_web::model::compare::figures::{Tone, rows, span_words};
use kvs_web::model::compare::what_if::divergence;
use kvs_web::model::compare::{AlternateFate, ChangedMessage, Comparison, ComparisonError, ComparisonLink, WhatIf};
use proptest::prelude::*;

fn ms(ms: u64) -> Time {
    Time::ZERO + Span::from_ms(ms)
}

fn comparison(fragment: &str) -> Comparison {
    let link = ComparisonLink::decode(fragment).expect("it is valid");
    Comparison::new(link.runs(), link.at, ComparisonLink::horizon())
}

fn computed(fragment: &str) -> Comparison {
    let mut comparison = comparison(fragment);
    while comparison.compute_next() {}
    comparison
}

#[test]
fn all_lanes_always_show_the_same_instant() {
    let mut comparison = computed("compare?scenario=all&store=local&store=raft");
    let nows = |comparison: &Comparison| -> Vec<Time> {
        comparison.lanes().iter().map(|lane| lane.player().now()).chain([comparison.now()]).collect()
    };
    assert_eq!(nows(&comparison), [Time::ZERO; 3]);
    comparison.seek(ms(5_000));
    assert_eq!(nows(&comparison), [ms(5_000); 3]);
    comparison.step(true);
    let next = comparison.now();
    assert!(next > ms(5_000));
    assert_eq!(nows(&comparison), [next; 3]);
    // No lane has an event between two steps.
    let happens = |comparison: &Comparison, from: Time, until: Time| {
        let traces = comparison.lanes().iter().map(|lane| lane.player().whole_trace());
        traces.flatten().filter(|entry| entry.time > from && entry.time < until).count()
    };
    assert_eq!(happens(&comparison, ms(5_000), next), 0);
    comparison.step(false);
    assert!(comparison.now() <= ms(5_000));
    comparison.seek(ms(99_000));
    assert_eq!(nows(&comparison), [ms(20_000); 3]);
}

#[test]
fn all_lanes_play_and_end_together() {
    let mut comparison = comparison("compare?scenario=calm&store=local&store=versioned&at=19.9s");
    assert!(!comparison.advance(16.0), "it is paused");
    comparison.toggle();
    assert!(comparison.advance(16.0));
    assert!(comparison.now() > ms(19_900) && comparison.is_playing());
    for _ in 0..200 {
        comparison.advance(250.0);
    }
    assert_eq!((comparison.now(), comparison.is_playing()), (ms(20_000), false));
    comparison.toggle();
    assert_eq!((comparison.now(), comparison.is_playing()), (Time::ZERO, true), "Play at the end starts again");
}

#[test]
fn the_figures_of_each_run_are_computed_once() {
    let mut comparison = comparison("compare?store=local&store=replicated&at=2s");
    assert!(!comparison.is_ready());
    assert!(comparison.compute_next() && !comparison.is_ready());
    assert!(comparison.compute_next() && comparison.is_ready());
    assert!(!comparison.compute_next());
    assert_eq!(comparison.now(), ms(2_000));
    for lane in comparison.lanes() {
        let expected = Figures::of(lane.player().recording(), comparison.horizon(), comparison.every());
        assert_eq!(lane.figures(), Some(&expected));
        assert_eq!((lane.player().now(), lane.player().horizon()), (ms(2_000), ms(20_000)));
    }
}

#[test]
fn rows_show_the_figures_of_a_run() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    let row = |lane: usize, name: &str| {
        let rows = rows(comparison.lanes()[lane].figures().expect("it is computed"));
        rows.into_iter().find(|row| row.name == name).expect("there is such a row")
    };
    assert_eq!(
        (row(0, "linearizable").value.as_str(), row(0, "linearizable").tone),
        ("✕ no (not guaranteed)", Tone::Plain)
    );
    assert_eq!((row(1, "linearizable").value.as_str(), row(1, "linearizable").tone), ("✓ yes", Tone::Fine));
    assert_eq!(row(1, "promises").value, "✓ kept");
    assert!(row(1, "stale").value.starts_with("none of "), "{}", row(1, "stale").value);
    assert!(row(0, "stale").value.contains(" old"), "{}", row(0, "stale").value);
    let figures = comparison.lanes()[1].figures().expect("it is computed");
    assert!(row(1, "answered").value.starts_with(&format!("{} of {}", figures.answered, figures.asked)));
    assert!(figures.unknown == 0 || row(1, "answered").value.contains("unknown"));
    assert!(row(0, "messages").value.ends_with(" per operation"));
    assert_eq!(row(0, "waited").value.split(" · ").count(), 3);
    assert_eq!([0, 999, 1_000, 5_270].map(|of| span_words(Span::from_ms(of))), ["0 ms", "999 ms", "1.0 s", "5.2 s"]);
}

/// The comparison and the table on the front page count with the same function, so they tell the same about a
/// partition.
#[test]
fn a_comparison_and_the_front_page_agree_on_who_is_served() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    for lane in comparison.lanes() {
        let store = lane.player().architecture().with_defaults();
        let surveyed = survey::trial(&store, FaultScenario::Cut, 1).served;
        let compared = &lane.figures().expect("it is computed").served;
        assert_eq!((surveyed.len(), compared.len()), (2, 2), "a partition has two sides");
        for (one, other) in surveyed.iter().zip(compared) {
            let [one, other] = [one, other].map(|share| share.per_mille().expect("there are clients"));
            // The requests are not the same. A new leader may have to be elected first.
            assert!(one.abs_diff(other) < 300, "{}: {surveyed:?}, {compared:?}", lane.title());
        }
        let rows = rows(lane.figures().expect("it is computed"));
        let row = rows.iter().find(|row| row.name == "served").expect("there is such a row");
        assert_eq!(row.value, format!("{} | {}", compared[0], compared[1]));
    }
}

#[test]
fn a_click_on_a_chart_seeks_to_the_event_behind_the_value() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    let figures = comparison.lanes()[1].figures().expect("it is computed");
    let series = figures.series(Measure::Latency);
    let (place, spike) =
        series.iter().enumerate().max_by_key(|(_, point)| point.map(|point| point.value)).expect("one");
    let at = target(&comparison, 1, Measure::Latency, place);
    assert_eq!(Some(at), spike.map(|point| point.at));
    // The latency chart leads to the client's call.
    let is_call = |(moment, input): &(Moment, Input)| moment.time == at && matches!(input, Input::Call { .. });
    assert!(comparison.lanes()[1].player().recording().inputs().iter().any(is_call));
    assert_eq!(stretch(&comparison, at), place);
    // In a gap, a click leads to the beginning of the interval.
    let empty = series.iter().rposition(Option::is_none).expect("an interval without requests");
    let begins = Time::ZERO + comparison.every().saturating_mul(empty as u64);
    assert_eq!(target(&comparison, 1, Measure::Latency, empty), begins);
    assert_eq!(stretch(&comparison, comparison.horizon()), 39);
}

#[test]
fn charts_of_all_lanes_share_one_scale() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    let greatest = |lane: usize| {
        let figures = comparison.lanes()[lane].figures().expect("it is computed");
        figures.series(Measure::Latency).iter().flatten().map(|point| point.value).max()
    };
    assert_eq!(Some(scale(Measure::Latency, comparison.lanes())), greatest(0).max(greatest(1)));
    assert_eq!(scale(Measure::Availability, comparison.lanes()), 100);
    let point = |value| Some(Sample { value, at: Time::ZERO });
    assert_eq!(
        outline(Measure::Availability, &[point(100), None, point(50)], 100),
        "M0 100V4.0H1V100ZM2 100V52.0H3V100Z"
    );
    // Convergence counts distinct states, so 1 is the best value.
    assert_eq!(outline(Measure::Convergence, &[point(3)], 3), "M0 100V4.0H1V100Z");
    let said = [
        words(Measure::Availability, point(75)),
        words(Measure::Latency, point(1_250_000)),
        words(Measure::Staleness, point(0)),
        words(Measure::Convergence, point(2)),
        words(Measure::Latency, None),
    ];
    assert_eq!(said, ["75 %", "1.2 s", "fresh", "2", "nothing"]);
}

#[test]
fn a_link_restores_the_comparison() {
    let link = ComparisonLink::decode(
        "compare?scenario=lossy&seed=18446744073709551615&store=replicated&replicas=5&loss=2.5%25&store=raft&at=1.25s",
    )
    .expect("it is valid");
    assert_eq!((link.scenario, link.seed, link.at), (FaultScenario::Lossy, u64::MAX, ms(1_250)));
    assert_eq!((link.stores[0].servers, link.stores.len()), (5, 2));
    assert_eq!(ComparisonLink::decode(&link.encode()), Ok(link));
    assert_eq!(ComparisonLink::decode("compare"), Ok(ComparisonLink::default()));
    assert_eq!(ComparisonLink::decode(&ComparisonLink::default().encode()), Ok(ComparisonLink::default()));
    assert!(
        ComparisonLink::is_one("compare")
            && ComparisonLink::is_one("compare?x")
            && !ComparisonLink::is_one("compared?x")
    );
    let vr = catalog::find("vr").expect("a store").architecture();
    assert_eq!(ComparisonLink::with(&vr).stores.len(), 3);
    assert_eq!(ComparisonLink::with(&vr).stores[0], vr);
    let own = kvs_web::model::own_store().architecture().with_program(Program::new("// é %").expect("short"));
    assert_eq!(ComparisonLink::decode(&ComparisonLink::with(&own).encode()), Ok(ComparisonLink::with(&own)));
}

#[test]
fn invalid_links_are_rejected_with_a_clear_error() {
    for (fragment, words) in [
        ("compare?scenario=hail", "(hail)"),
        ("compare?store=elephant&store=raft", "(elephant)"),
        ("compare?store=raft", "names 1"),
        ("compare?store=raft&store=raft&store=raft&store=raft&store=raft&store=raft&store=raft", "names 7"),
        ("compare?seed=many", "`seed=many`"),
        ("compare?at=then", "`at=then`"),
        ("compare?replicas=3&store=raft&store=local", "`replicas=3`"),
        ("compare?store=replicated&replicas=9000&store=raft", "must be a number"),
        ("compare?store=replicated&replicas=200&store=raft", "this link needs 200"),
        ("compare?store=replicated&fanout=9&store=raft", "fanout (9) must not exceed"),
        ("compare?store=own&code=AAAA%&store=raft", "`code=AAAA%`"),
        ("compare?store=raft&code=AAAA&store=local", "`code=AAAA`"),
        ("compare?nonsense", "`nonsense`"),
    ] {
        let sentence = ComparisonLink::decode(fragment).expect_err(fragment).to_string();
        assert!(sentence.contains(words) && sentence.contains("the default comparison"), "{sentence}");
    }
    let long = format!("compare?{}", "store=raft&".repeat(100_000));
    assert_eq!(ComparisonLink::decode(&long), Err(ComparisonError::TooLong));
}

proptest! {
    #[test]
    fn arbitrary_fragments_do_not_panic(text in "\\PC{0,80}", tail in "[a-z0-9=&?%-]{0,60}") {
        let _decoded = ComparisonLink::decode(&text);
        let _decoded = ComparisonLink::decode(&format!("compare?store=replicated&{tail}&store=raft"));
    }
}

/// Gossip replicas, right after a client has sent a put to the first of them.
fn run_with_message() -> (Player, Sequence) {
    let mut player = Player::new(Recording::new(catalog::get("replicated").architecture(), 1));
    let op = KVSOperation::Put(Key::new("k").expect("short"), Value::new("v").expect("short"));
    let call = Call { op, to: Some(NodeId(0)) };
    let _done = player.apply(Command::Input(Input::Call { client: NodeId(3), call: call.into() })).expect("it may ask");
    let id = player.world().in_flight().first().expect("the request is on its way").0;
    (player, id)
}

/// Runs the original and the changed run to their end.
fn both_runs(what_if: &WhatIf) -> Comparison {
    let mut comparison = Comparison::new(what_if.runs(), what_if.at, what_if.horizon);
    while comparison.compute_next() {}
    comparison
}

/// The times at which messages of this kind from the client arrive at the first replica.
fn arrivals(comparison: &Comparison, lane: usize, message: &str) -> Vec<Time> {
    let trace = comparison.lanes()[lane].player().whole_trace();
    let arrives = trace.iter().filter(|entry| match &entry.what {
        TraceEvent::Delivered { from: NodeId(3), to: NodeId(0), message: delivered, .. } => delivered.kind() == message,
        _ => false,
    });
    arrives.map(|entry| entry.time).collect()
}

#[test]
fn a_message_can_be_lost_late_or_duplicated() {
    let (player, id) = run_with_message();
    let (_, _, envelope) = player.world().in_flight()[0];
    let kind = &*envelope.message.kind();
    for (fate, check) in [
        (AlternateFate::Lost, (|was, is| is > was) as fn(Time, Time) -> bool),
        (AlternateFate::Late, |was, is| is > was),
        (AlternateFate::Twice, |was, is| is <= was),
    ] {
        let what_if = WhatIf::new(&player, ChangedMessage::Now(id), fate).expect("it is in flight");
        let comparison = both_runs(&what_if);
        let (was, is) = (arrivals(&comparison, 0, kind), arrivals(&comparison, 1, kind));
        assert!(check(was[0], is[0]), "{}: {was:?}, {is:?}", fate.name());
        if fate == AlternateFate::Twice {
            assert!(is.len() > was.len(), "{was:?}, {is:?}");
        }
        let divergence = divergence(&what_if, &comparison).expect("it makes a difference");
        assert!(divergence.time > what_if.at && divergence.time <= was[0].max(is[0]), "{}", fate.name());
        assert_ne!(divergence.actual, divergence.alternative);
        assert!(what_if.question.contains(kind) && what_if.question.contains("R1"), "{}", what_if.question);
    }
}

#[test]
fn the_first_difference_after_a_loss_is_the_missing_delivery() {
    let (player, id) = run_with_message();
    let what_if = WhatIf::new(&player, ChangedMessage::Now(id), AlternateFate::Lost).expect("it is in flight");
    let comparison = both_runs(&what_if);
    let divergence = divergence(&what_if, &comparison).expect("it makes a difference");
    assert!(divergence.actual.starts_with("R1 receives"), "{divergence:?}");
    assert_eq!(divergence.alternative, "No such event.");
}

#[test]
fn the_receiver_can_crash_before_the_message_arrives() {
    let (player, id) = run_with_message();
    let what_if = WhatIf::new(&player, ChangedMessage::Now(id), AlternateFate::Crashed).expect("R1 is up");
    let mut comparison = both_runs(&what_if);
    comparison.seek(comparison.horizon());
    let is_up = |lane: usize| comparison.lanes()[lane].player().world().is_up(NodeId(0));
    assert_eq!((is_up(0), is_up(1)), (true, false));
    // Messages to clients can't crash their receiver.
    let mut player = player;
    let at = player.now() + Span::from_secs(1);
    while player.now() < at {
        let _stepped = player.apply(Command::StepForward).expect("it may");
        let envelopes = player.world().in_flight();
        if let Some((id, _, _)) = envelopes.iter().find(|(_, _, envelope)| envelope.to == NodeId(3)) {
            assert_eq!(
                WhatIf::new(&player, ChangedMessage::Now(*id), AlternateFate::Crashed),
                Err(Refusal::NotAServer)
            );
            return;
        }
    }
    panic!("the client is never answered");
}

#[test]
fn the_alternative_run_can_be_kept_and_undone() {
    let (mut player, id) = run_with_message();
    let before = player.recording().clone();
    let what_if = WhatIf::new(&player, ChangedMessage::Now(id), AlternateFate::Lost).expect("it is in flight");
    assert_eq!(player.recording(), &before, "asking changes nothing");
    let kept = Command::Continue(Box::new(what_if.alternative.clone()), what_if.at);
    assert!(player.apply(kept).expect("it goes on").recording);
    assert_eq!(player.recording(), &what_if.alternative);
    assert!(player.world().in_flight().iter().all(|(each, _, _)| *each != id), "the message is gone");
    let _undone = player.apply(Command::Undo).expect("it may");
    assert_eq!(player.recording(), &before);
    assert!(player.world().in_flight().iter().any(|(each, _, _)| *each == id), "and back");
}

#[test]
fn the_alternative_run_keeps_later_inputs_except_for_single_messages() {
    let (mut player, id) = run_with_message();
    let now = player.now();
    for (at, input) in [(ms(100), Input::Crash(NodeId(2))), (ms(300), Input::Restart(NodeId(2)))] {
        let _sought = player.apply(Command::Seek(at)).expect("it may");
        let _done = player.apply(Command::Input(input)).expect("it may");
    }
    while player.world().in_flight().is_empty() {
        let _stepped = player.apply(Command::StepForward).expect("it may");
    }
    let later = player.world().in_flight()[0].0;
    let _held = player.apply(Command::Input(Input::Message { id: later, fate: Fate::Hold })).expect("it is in flight");
    let _sought = player.apply(Command::Seek(now)).expect("it may");
    let what_if = WhatIf::new(&player, ChangedMessage::Now(id), AlternateFate::Late).expect("it is in flight");
    let inputs = what_if.alternative.inputs();
    assert!(inputs.is_sorted_by_key(|(at, _)| *at));
    let says = |input: &Input| inputs.iter().filter(|(_, each)| each == input).count();
    assert_eq!((says(&Input::Crash(NodeId(2))), says(&Input::Restart(NodeId(2)))), (1, 1));
    assert_eq!(says(&Input::Message { id: later, fate: Fate::Hold }), 0);
    assert_eq!(says(&Input::Message { id, fate: Fate::Hold }), 1);
    let released = inputs.iter().find(|(_, input)| *input == Input::Message { id, fate: Fate::Release });
    assert_eq!(released.map(|(at, _)| at.time), Some(now + Span::from_secs(1)));
    assert_eq!(what_if.actual, *player.recording());
}

/// The operations that each client calls in a run, in order.
fn called(comparison: &Comparison, lane: usize) -> BTreeMap<NodeId, Vec<KVSOperation>> {
    let mut called: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for entry in comparison.lanes()[lane].player().whole_trace() {
        if let TraceEvent::Told { node, message: Message::Called(request) } = &entry.what {
            called.entry(*node).or_default().push(request.op.clone());
        }
    }
    called
}

/// Random traffic would send other requests after the change, because a client that waits for a reply skips some.
#[test]
fn random_traffic_sends_the_same_requests_in_the_alternative_run() {
    let mut player =
        Player::new(Recording::new(catalog::find("raft").expect("it is in the catalog").architecture(), 5));
    let traffic = Traffic { every: Span::from_ms(50), keys: 3, reads_percent: 50 };
    let _done = player.apply(Command::Input(Input::Traffic(Some(traffic)))).expect("it may");
    let _sought = player.apply(Command::Seek(ms(4_000))).expect("it may");
    while !player.world().in_flight().iter().any(|(_, _, envelope)| envelope.message.kind() == "Request") {
        let _stepped = player.apply(Command::StepForward).expect("it may");
    }
    let envelopes = player.world().in_flight();
    let (id, _, _) =
        envelopes.iter().find(|(_, _, envelope)| envelope.message.kind() == "Request").expect("it is there");
    let what_if = WhatIf::new(&player, ChangedMessage::Now(*id), AlternateFate::Crashed).expect("it is in flight");
    let mut comparison = both_runs(&what_if);
    comparison.seek(what_if.horizon);
    let (actual, alternative) = (called(&comparison, 0), called(&comparison, 1));
    for (client, ops) in &alternative {
        assert!(ops.len() > 50 && actual[client].starts_with(ops), "{client}: {:?}, {ops:?}", actual[client]);
    }
    let divergence = divergence(&what_if, &comparison).expect("it makes a difference");
    assert!(divergence.actual.contains("receives"), "{divergence:?}");
    // After the comparison, the traffic goes on.
    let mut kept = Player::new(what_if.alternative.clone());
    let _sought = kept.apply(Command::Seek(what_if.horizon + Span::from_secs(2))).expect("it may");
    let last = kept
        .trace()
        .iter()
        .rev()
        .find(|entry| matches!(&entry.what, TraceEvent::Fired { timer, .. } if timer.name() == "NextRequest"));
    assert!(last.is_some_and(|entry| entry.time > what_if.horizon), "{last:?}");
}

/// The index and time of the trace entry in which a message is sent or delivered.
fn entry_of(player: &Player, id: Sequence, of: fn(&TraceEvent) -> Option<Sequence>) -> (usize, Time) {
    let place = player.trace().iter().position(|entry| of(&entry.what) == Some(id)).expect("it is in the trace");
    (place, player.trace()[place].time)
}

fn sent(what: &TraceEvent) -> Option<Sequence> {
    if let TraceEvent::Sent { id, .. } = what { Some(*id) } else { None }
}

fn delivered(what: &TraceEvent) -> Option<Sequence> {
    if let TraceEvent::Delivered { id, .. } = what { Some(*id) } else { None }
}

#[test]
fn the_fate_of_an_earlier_message_can_be_changed() {
    let (mut player, id) = run_with_message();
    let kind = player.world().in_flight()[0].2.message.kind();
    let kind = &*kind;
    let _sought = player.apply(Command::Seek(player.now() + Span::from_secs(3))).expect("it may");
    assert!(player.world().in_flight().iter().all(|(each, _, _)| *each != id), "it has arrived");
    assert_eq!(WhatIf::new(&player, ChangedMessage::Now(id), AlternateFate::Lost), Err(Refusal::NoSuchMessage));
    for told in [sent, delivered] {
        let (place, time) = entry_of(&player, id, told);
        for fate in AlternateFate::ALL {
            let what_if = WhatIf::new(&player, ChangedMessage::InTrace(place), fate).expect("it was in flight then");
            assert_eq!(what_if.at, time, "{}", fate.name());
            let comparison = both_runs(&what_if);
            let (was, is) = (arrivals(&comparison, 0, kind), arrivals(&comparison, 1, kind));
            match fate {
                AlternateFate::Twice => assert!(is.contains(&was[0]) && is.len() > was.len(), "{was:?}, {is:?}"),
                _ => assert!(!is.contains(&was[0]), "{}: {was:?}, {is:?}", fate.name()),
            }
            // Up to that entry, both runs have the same trace.
            let before = |lane: usize| comparison.lanes()[lane].player().whole_trace()[..place].to_vec();
            assert_eq!(before(0), before(1));
            let divergence = divergence(&what_if, &comparison).expect("it makes a difference");
            assert!(divergence.time >= what_if.at, "{}", fate.name());
        }
    }
    let (asked, receiver) = ChangedMessage::about_past(&player, id).expect("it is in the trace");
    assert_eq!((asked, receiver), (ChangedMessage::InTrace(entry_of(&player, id, delivered).0), NodeId(0)));
}

#[test]
fn an_alternative_to_an_earlier_message_can_be_kept_and_undone() {
    let (mut player, id) = run_with_message();
    let _sought = player.apply(Command::Seek(player.now() + Span::from_secs(2))).expect("it may");
    let _done = player.apply(Command::Input(Input::Crash(NodeId(2)))).expect("it may");
    let (before, now) = (player.recording().clone(), player.now());
    let (place, time) = entry_of(&player, id, delivered);
    let what_if =
        WhatIf::new(&player, ChangedMessage::InTrace(place), AlternateFate::Lost).expect("it was in flight then");
    let kept = Command::Continue(Box::new(what_if.alternative.clone()), what_if.at);
    assert!(player.apply(kept).expect("it goes on").recording);
    assert_eq!((player.recording(), player.now()), (&what_if.alternative, time));
    let _sought = player.apply(Command::Seek(now)).expect("it may");
    assert!(player.trace().iter().all(|entry| delivered(&entry.what) != Some(id)), "it never came");
    assert!(!player.world().is_up(NodeId(2)), "what was done later is still done");
    let _undone = player.apply(Command::Undo).expect("it may");
    assert_eq!(player.recording(), &before);
    assert!(player.trace().iter().any(|entry| delivered(&entry.what) == Some(id)), "and back");
    let _redone = player.apply(Command::Redo).expect("it may");
    assert_eq!(player.recording(), &what_if.alternative);
}

#[test]
fn lanes_are_named_by_their_differences() {
    let called = |fragment: &str| -> Vec<(String, String)> {
        comparison(fragment).lanes().iter().map(|lane| (lane.title().to_owned(), lane.name().to_owned())).collect()
    };
    let both = |name: &str| (name.to_owned(), name.to_owned());
    let engines = called("compare?store=versioned&store=versioned&engine=flat-file&store=versioned&engine=embedded");
    let names = ["Memory", "Flat file", "Embedded database"];
    assert_eq!(engines, names.map(|name| (format!("Versioned · {name}"), name.to_owned())));
    // Lanes of the same store are named by the options in which they differ. A store that occurs once is named with its
    // own options.
    assert_eq!(
        called("compare?store=replicated&replicas=5&store=replicated&replicas=5&loss=10%25&store=local&retries=9"),
        ["Gossip replication · loss=0%", "Gossip replication · loss=10%", "Single server · retries=9"].map(both)
    );
    assert_eq!(called("compare?store=local&store=raft"), ["Single server", "Raft"].map(both));
}
