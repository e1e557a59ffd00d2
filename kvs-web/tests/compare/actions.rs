//! Both stores get the reader's actions, and each makes the run that it would make alone.

use kvs_draw::command::Command;
use kvs_draw::stage::StagePart;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, Input, Recording, Replay, Trace, TraceEvent, first_difference};
use kvs_web::model::compare::{Reply, Side};
use kvs_web::model::start::Start;
use kvs_web::model::zoo::PRESETS;

use super::{Reader, store};
use crate::page::{ALICE_PUTS, BOB_PUTS, BOB_READS, library};

/// Makes a reader act at random on both sides, and move through time in every way.
fn improvise(reader: &mut Reader, random: &mut Stream) {
    let side = Side::BOTH[random.choose(2) as usize];
    let server = NodeId(random.choose(reader.player(side).config().servers));
    let name = reader.player(side).names().name(server).to_owned();
    match random.choose(12) {
        0 => reader.draw_wall_around(side, &[&name, "Bob"]),
        1 => reader.click(side, StagePart::Wall(0)),
        2 => reader.click(side, StagePart::Power(server)),
        3 => reader.apply(side, Command::StepForward),
        4 => reader.apply(side, Command::StepBack),
        5 => reader.apply(side, Command::Undo),
        6 => reader.apply(side, Command::TogglePlay),
        7 => reader.wait(Span::from_ms(random.choose(1_500).into())),
        _ => reader.click(side, StagePart::Button(random.choose(4) as usize)),
    }
    reader.play(random.choose(8));
}

/// Gives a new store the inputs of a run one by one, without the playground, and returns what happens up to `end`.
fn trace_alone(run: &Recording, end: Time) -> Trace {
    let mut alone = Recording::new(run.config.clone(), run.seed);
    let mut trace = Trace::default();
    let mut replay = Replay::new(&alone, &mut trace);
    for (at, input) in run.inputs().iter().filter(|(at, _)| at.time <= end) {
        replay.advance_to_moment(*at, &alone, &mut trace);
        // Like a replay, skip the crash of a server that stands for two others, and is already down.
        let _refused = replay.act(&mut alone, input.clone(), &mut trace);
    }
    replay.advance_to(end, &alone, &mut trace);
    trace
}

/// Lists the requests of a run with their times and the numbers of their clients.
fn requests(run: &Recording) -> Vec<(Time, u32, String)> {
    let mut requests = Vec::new();
    for (at, input) in run.inputs() {
        if let Input::Call { client, call } = input {
            requests.push((at.time, client.0 - run.config.servers, call.op.to_string()));
        }
    }
    requests
}

#[test]
fn in_each_pair_of_presets_each_side_is_the_run_that_its_store_makes_alone() {
    let pairs = PRESETS.iter().flat_map(|first| PRESETS.map(|second| (*first, second)));
    for (seed, (first, second)) in (0..).zip(pairs) {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let mut reader = Reader::open(first);
        reader.compare_with(store(second));
        for step in 0..25 {
            improvise(&mut reader, &mut random);
            let [one, other] = Side::BOTH.map(|side| reader.player(side).now());
            assert_eq!(one, other, "the clocks of {first} and {second} in step {step}");
        }
        reader.wait(Span::from_secs(1));

        let [one, other] = reader.recordings();
        assert_eq!(requests(&one), requests(&other), "{first} and {second}");
        for player in Side::BOTH.map(|side| reader.player(side)) {
            let alone = trace_alone(player.recording(), player.now());
            let mut events = player.trace().to_vec();
            events.retain(|entry| !matches!(entry.event, TraceEvent::Input(_)));
            let name = player.config().name();
            assert_eq!(
                first_difference(&events, alone.entries()),
                None,
                "{name} of {first} and {second}"
            );
        }
    }
}

#[test]
fn it_makes_no_difference_whether_the_comparison_begins_before_or_after_the_actions() {
    let act = |reader: &mut Reader| {
        let lima = reader.node(Side::First, "Lima");
        let buttons = [ALICE_PUTS, BOB_READS].map(StagePart::Button);
        for part in [StagePart::Power(lima), buttons[0], StagePart::Wall(0), buttons[1]] {
            // After a round time, a timer might fire in the same instant, either before or after the action.
            reader.wait(Span::from_us(987_654));
            reader.click(Side::First, part);
        }
        reader.wait(Span::from_secs(1));
    };
    let mut early = Reader::open("replicated");
    let mut late = Reader::open("replicated");

    early.compare_with(store("linearizable"));
    act(&mut early);
    act(&mut late);
    late.compare_with(store("linearizable"));

    let [early, late] = [&early, &late].map(|reader| reader.player(Side::Second).trace());
    assert_eq!(first_difference(early, late), None);
}

#[test]
fn a_wall_around_a_site_cuts_off_all_its_servers_and_leaves_the_proxy_to_the_majority() {
    for (inside, outsider, expected) in [
        (["Tokyo", "Bob"], "Alice", ["Tokyo", "Proposer2", "Acceptor2", "Bob"]),
        (
            ["Berlin", "Alice"],
            "Bob",
            ["Berlin", "Proposer1", "Acceptor1", "Alice"],
        ),
    ] {
        let mut reader = Reader::open("compare");

        reader.draw_wall_around(Side::First, &inside);

        assert_eq!(reader.cut_off_from(Side::Second, outsider), expected, "{inside:?}");
    }
}

/// Crashes a server on one side of a comparison, and checks which servers are then down on the other.
#[track_caller]
fn assert_crash_hits(stores: &str, side: Side, crashed: &str, expected: &[&str]) {
    let mut reader = Reader::open(stores);

    reader.toggle_power(side, crashed);

    assert_eq!(reader.down(side.other()), expected, "{crashed} in {stores}");
}

#[test]
fn a_crash_hits_the_same_site() {
    let stores = "raft/vs/linearizable";
    assert_crash_hits(stores, Side::First, "Berlin", &["Berlin", "Proposer1", "Acceptor1"]);
    assert_crash_hits(stores, Side::Second, "Tokyo", &["Tokyo"]);

    let stores = "replicated/vs/sharded-replicated";
    assert_crash_hits(stores, Side::First, "Lima", &["LimaA", "LimaB", "LimaC"]);
}

#[test]
fn a_crash_hits_the_same_shard() {
    let stores = "sharded/vs/sharded-replicated";
    assert_crash_hits(stores, Side::First, "Lima", &["LimaC"]);
    assert_crash_hits(stores, Side::Second, "BerlinC", &["Lima"]);
}

#[test]
fn healing_one_of_two_walls_heals_it_as_it_was_drawn_on_the_other_side() {
    let mut reader = Reader::open("compare");
    reader.draw_wall_around(Side::Second, &["Tokyo"]);
    reader.draw_wall_around(Side::First, &["Alice"]);

    reader.click(Side::First, StagePart::Wall(0));

    for side in Side::BOTH {
        assert_eq!(reader.cut_off_from(side, "Tokyo"), ["Alice"], "{side:?}");
    }
}

#[test]
fn an_action_without_a_counterpart_is_pointed_out_and_undone_like_any_other() {
    let mut reader = Reader::open("compare");
    reader.press(BOB_PUTS);
    let before = reader.recordings();

    reader.toggle_power(Side::Second, "Acceptor2");
    let remark = "This only affects Linearizable, because Replicated has no server like Acceptor2.";
    assert_eq!(reader.0.take_remark().as_deref(), Some(remark));
    assert_eq!(reader.down(Side::First), [""; 0]);

    reader.apply(Side::Second, Command::Undo);
    assert_eq!(reader.recordings(), before);
}

#[test]
fn dropping_a_message_that_has_arrived_takes_both_stores_back_in_time() {
    let mut reader = Reader::open("compare");
    reader.click(Side::First, StagePart::Button(BOB_PUTS));
    let step = reader.player(Side::First).followed().unwrap().step().unwrap().clone();
    reader.apply(Side::First, Command::Seek(step.end));

    let fate = Fate::Drop;
    reader.apply(Side::First, Command::input(Input::Message { id: step.id, fate }));

    let [first, second] = Side::BOTH.map(|side| reader.player(side).now());
    assert!(first < step.end, "{first} isn't before {}", step.end);
    assert_eq!(first, second);
}

#[test]
fn both_stories_play_to_their_end_although_one_request_is_stuck() {
    let mut reader = Reader::open("compare");
    reader.draw_wall_around(Side::First, &["Tokyo", "Bob"]);
    // Both sides now rest at the same instant, for captions of different lengths.
    reader.play(100);

    reader.click(Side::First, StagePart::Button(BOB_PUTS));
    reader.play(150);

    let replies = reader.0.requests().pop().unwrap().replies;
    assert!(
        matches!(replies, [Reply::Received(..), Reply::Waiting(_)]),
        "{replies:?}"
    );
    assert!(reader.player(Side::Second).is_playing());
}

#[test]
fn changing_a_store_keeps_the_run_and_another_client_joins_both() {
    let mut reader = Reader::open("compare/partition");
    reader.press(BOB_PUTS);

    reader.apply(Side::Second, Command::Reconfigure(Box::new(store("raft"))));
    let value = "3".into();
    reader.apply(Side::Second, Command::SetOption { name: "clients", value });

    let [first, second] = reader.recordings();
    assert_eq!(requests(&first), requests(&second));
    assert_eq!(reader.0.titles(), ["Replicated", "Raft"]);
    for side in Side::BOTH {
        assert_eq!(reader.cut_off_from(side, "Carol"), ["Tokyo", "Bob"], "{side:?}");
    }
}

#[test]
fn closing_the_first_side_leaves_the_second_with_its_run() {
    let mut reader = Reader::open("compare/partition");
    let [_, second] = reader.recordings();

    reader.0.close(Side::First);

    assert!(!reader.0.is_comparison());
    assert_eq!(*reader.player(Side::First).recording(), second);
}

#[test]
fn a_link_and_a_tag_restore_both_runs_with_what_only_one_of_them_got() {
    let mut reader = Reader::open("compare/partition");
    reader.toggle_power(Side::Second, "Acceptor3");
    reader.press(ALICE_PUTS);
    let link = reader.0.link();

    let tag = Start::parse([("run", link.as_str())], library()).unwrap();
    for again in [Reader::open(&link), Reader::visit(&tag)] {
        assert_eq!(again.recordings(), reader.recordings());
        assert_eq!(again.player(Side::Second).now(), reader.player(Side::Second).now());
    }
}
