//! Two stores side by side: both get the reader's actions, each makes the run that it would make alone, and one
//! sentence says how they differ.

use std::fmt::Write;

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::stage::{Intent, StagePart};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, Input, Links, Recording, Replay, Trace, TraceEvent, first_difference};
use kvs_web::model::compare::openings::OPENINGS;
use kvs_web::model::compare::{ComparisonEvent, Reply, Runs, Side};
use kvs_web::model::embed::with_options;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::route::PageRoute;
use kvs_web::model::start::Start;
use kvs_web::model::zoo::PRESETS;

use crate::zoo::library;

/// The buttons of the cart's story.
const ALICE_PUTS: usize = 0;
const ALICE_READS: usize = 1;
const BOB_PUTS: usize = 2;
const BOB_READS: usize = 3;

/// A reader in front of the page.
struct Reader(Runs);

impl Reader {
    fn open(fragment: &str) -> Self {
        match PageRoute::parse(fragment, library()) {
            Ok(PageRoute::Run(start)) => Self::visit(&start),
            other => panic!("{fragment} leads to {other:?}"),
        }
    }

    fn visit(start: &Start) -> Self {
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), library().catalog());
        run.stops_at_anomalies = true;
        let mut runs = Runs::new(run);
        let _changes = runs.open(start).unwrap();
        runs.finish_seek();
        Self(runs)
    }

    fn compare_with(&mut self, store: ClusterConfig) {
        let _changes = self.0.change_comparison(ComparisonEvent::Add(Box::new(store))).unwrap();
    }

    fn player(&self, side: Side) -> &Player {
        &self.0.side(side).player
    }

    fn apply(&mut self, side: Side, command: Command) {
        let _changes = self.0.apply(side, command).unwrap();
        self.0.finish_seek();
    }

    fn node(&self, side: Side, name: &str) -> NodeId {
        self.player(side).names().node(name).expect(name)
    }

    fn click(&mut self, side: Side, part: StagePart) {
        let run = self.0.side(side);
        if let Some(Intent::Apply(inputs)) = part.intent(&run.player, &run.stage_options()) {
            self.apply(side, Command::Inputs(inputs));
        }
    }

    /// Presses a button on the first side, and lets a second pass.
    fn press(&mut self, button: usize) {
        self.click(Side::First, StagePart::Button(button));
        self.wait(Span::from_secs(1));
    }

    fn toggle_power(&mut self, side: Side, name: &str) {
        self.click(side, StagePart::Power(self.node(side, name)));
    }

    fn draw_wall_around(&mut self, side: Side, names: &[&str]) {
        let inside: Vec<NodeId> = names.iter().map(|name| self.node(side, name)).collect();
        let outside = self
            .player(side)
            .world()
            .node_ids()
            .filter(|node| !inside.contains(node));
        let wall = Links::Between(vec![outside.collect(), inside.clone()]);
        self.apply(side, Command::input(Input::Cut(wall)));
    }

    fn wait(&mut self, span: Span) {
        self.apply(Side::First, Command::Seek(self.player(Side::First).now() + span));
    }

    fn play(&mut self, frames: u32) {
        for _ in 0..frames {
            let _changes = self.0.advance(100.0, || true).unwrap();
        }
    }

    fn names_of(&self, side: Side, matches: impl Fn(&Player, NodeId) -> bool) -> Vec<&str> {
        let player = self.player(side);
        let nodes = player.world().node_ids().filter(|node| matches(player, *node));
        nodes.map(|node| player.names().name(node)).collect()
    }

    fn cut_off_from(&self, side: Side, name: &str) -> Vec<&str> {
        let from = self.node(side, name);
        self.names_of(side, |player, node| player.world().is_cut(from, node))
    }

    fn down(&self, side: Side) -> Vec<&str> {
        self.names_of(side, |player, node| !player.world().is_up(node))
    }

    fn recordings(&self) -> [Recording; 2] {
        Side::BOTH.map(|side| self.player(side).recording().clone())
    }
}

fn store(name: &str) -> ClusterConfig {
    library().catalog().get(name).config()
}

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
#[ignore = "slow: the second tier runs it"]
fn in_each_pair_of_the_seeds_stores_each_side_is_the_run_that_its_store_makes_alone() {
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

        assert_eq!(reader.cut_off_from(Side::Second, outsider), expected);
    }
}

#[test]
fn a_crash_hits_the_same_site_or_the_same_shard() {
    for (stores, side, crashed, expected) in [
        (
            "raft/vs/linearizable",
            Side::First,
            "Berlin",
            &["Berlin", "Proposer1", "Acceptor1"][..],
        ),
        ("raft/vs/linearizable", Side::Second, "Tokyo", &["Tokyo"]),
        (
            "replicated/vs/sharded-replicated",
            Side::First,
            "Lima",
            &["LimaA", "LimaB", "LimaC"],
        ),
        ("sharded/vs/sharded-replicated", Side::First, "Lima", &["LimaC"]),
        ("sharded/vs/sharded-replicated", Side::Second, "BerlinC", &["Lima"]),
    ] {
        let mut reader = Reader::open(stores);

        reader.toggle_power(side, crashed);

        assert_eq!(reader.down(side.other()), expected, "{crashed} in {stores}");
    }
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
    assert!(reader.recordings() == before);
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
    assert!(first < step.end);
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
fn the_table_has_the_reply_times_of_the_history_and_nothing_from_the_future() {
    let mut reader = Reader::open("compare");
    let called = reader.player(Side::First).now();
    reader.press(BOB_PUTS);

    let replies = reader.0.requests().pop().unwrap().replies;
    for (side, reply) in Side::BOTH.into_iter().zip(replies) {
        let operation = reader.player(side).last_operation_of(reader.node(side, "Bob")).unwrap();
        let took = operation.ended.as_ref().unwrap().at.since(called);
        assert!(matches!(reply, Reply::Received(_, time) if time == took), "{reply:?}");
    }

    reader.apply(Side::First, Command::Seek(called + Span::from_ms(1)));
    let waiting = Reply::Waiting(Span::from_ms(1));
    assert_eq!(reader.0.requests().pop().unwrap().replies, [waiting.clone(), waiting]);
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
    assert!(*reader.player(Side::First).recording() == second);
}

#[test]
fn a_link_and_a_tag_restore_both_runs_with_what_only_one_of_them_got() {
    let mut reader = Reader::open("compare/partition");
    reader.toggle_power(Side::Second, "Acceptor3");
    reader.press(ALICE_PUTS);
    let link = reader.0.link();

    let tag = Start::parse([("run", link.as_str())], library()).unwrap();
    for again in [Reader::open(&link), Reader::visit(&tag)] {
        assert!(again.recordings() == reader.recordings());
        assert_eq!(again.player(Side::Second).now(), reader.player(Side::Second).now());
    }
}

#[test]
fn an_authors_schedule_opens_a_comparison_with_its_names_buttons_and_caption() {
    let schedule = "zoo replicated\nnames C2=Shop\nbutton \"check\" Shop: get card\nrun 3s\nsay \"Check it.\"";
    let start = Start::parse([("schedule", schedule), ("versus", "raft")], library()).unwrap();
    let mut reader = Reader::visit(&start);
    assert_eq!(reader.0.difference(), "Check it.");

    reader.click(Side::Second, StagePart::Button(0));

    assert_eq!(reader.0.difference(), "Shop's `get card` is on its way.");
    reader.node(Side::Second, "Shop");
}

#[test]
fn stores_are_named_by_what_sets_them_apart() {
    for (options, expected) in [
        ("values=lww", ["Siblings", "LastWriteWins"]),
        ("replicas=5", ["3 replicas", "5 replicas"]),
        ("anti-entropy=off", ["anti-entropy=on", "anti-entropy=off"]),
        ("", ["store 1", "store 2"]),
    ] {
        let mut reader = Reader::open("replicated");

        reader.compare_with(with_options(store("replicated"), options).unwrap());

        assert_eq!(reader.0.titles(), expected);
    }
}

#[test]
fn the_difference_is_told_after_each_action_in_each_opening() {
    let mut told = String::new();
    for opening in OPENINGS {
        let mut reader = Reader::open(&format!("compare/{}", opening.name));
        let mut tell =
            |action: &str, reader: &mut Reader| writeln!(told, "{action}: {}", reader.0.difference()).unwrap();
        tell(&format!("\n# {}", opening.title), &mut reader);

        for (action, button) in [
            ("Alice reads", ALICE_READS),
            ("Alice puts", ALICE_PUTS),
            ("Bob puts", BOB_PUTS),
        ] {
            reader.press(button);
            tell(action, &mut reader);
        }
        reader.click(Side::First, StagePart::Wall(0));
        for server in reader
            .down(Side::First)
            .into_iter()
            .map(String::from)
            .collect::<Vec<_>>()
        {
            reader.toggle_power(Side::First, &server);
        }
        reader.wait(Span::from_secs(10));
        tell("repaired", &mut reader);
        reader.press(BOB_READS);
        tell("Bob reads", &mut reader);
    }
    insta::assert_snapshot!(told);
}

#[test]
fn a_read_that_misses_a_lost_write_is_explained_by_the_loss() {
    let mut reader = Reader::open("compare/crash");
    reader.press(ALICE_READS);
    reader.wait(Span::from_secs(1));
    reader.toggle_power(Side::First, "Lima");
    reader.wait(Span::from_secs(5));

    let difference = reader.0.difference();
    assert!(
        difference.contains("Sharded had confirmed a put, but none of its running servers"),
        "{difference}"
    );
}
