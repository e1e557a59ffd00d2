//! Free play in the zoo: time belongs to the reader, and the picture fits whatever she does.

use kvs_draw::command::Command;
use kvs_draw::markup::Element;
use kvs_draw::player::milestones;
use kvs_draw::stage::{Intent, Interaction, Point, Stage, StagePart};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, Input};

use crate::drawing::attribute;
use crate::page::{ALICE_PUTS, ALICE_READS, Page, library};
use crate::picture::{center, drag, find, misfits_in, texts};

/// The size of the stage on screens of 390 × 700, 1366 × 768 and 1920 × 1080 pixels.
const SIZES: [(f64, f64); 3] = [(369.0, 444.0), LAPTOP, (1458.0, 740.0)];
const LAPTOP: (f64, f64) = (1022.0, 476.0);
const LARGER_STORES: [&str; 4] = [
    "linearizable?replicas=5&f=2",
    "replicated?replicas=12",
    "raft?replicas=5&clients=3",
    "sharded-replicated?shards=4",
];

struct Lecturer {
    page: Page,
    size: (f64, f64),
    interaction: Interaction,
}

impl Lecturer {
    /// Opens a store, and pauses it.
    fn new(store: &str, size: (f64, f64)) -> Self {
        let mut page = Page::open(store);
        page.apply(Command::Pause);
        Self {
            page,
            size,
            interaction: Interaction::default(),
        }
    }

    fn picture(&self) -> Element {
        let run = &self.page.run;
        Stage::new(&run.player, &run.stage_options(), self.size.0, self.size.1).draw(&self.interaction)
    }

    fn click(&mut self, part: StagePart) {
        self.apply(part.intent(&self.page.run.player, &self.page.run.stage_options()));
    }

    fn drag(&mut self, part: StagePart, points: &[Point]) {
        let options = self.page.run.stage_options();
        let stage = Stage::new(&self.page.run.player, &options, self.size.0, self.size.1);
        // The points are in the picture's coordinates, which a large stage magnifies.
        let picture = stage.draw(&self.interaction);
        // A view box is `x y width height`.
        let width: f64 = attribute(&picture, "viewBox")
            .split(' ')
            .nth(2)
            .unwrap()
            .parse()
            .unwrap();
        let pixels: Vec<Point> = points.iter().map(|at| *at * (self.size.0 / width)).collect();
        let intent = drag(&mut self.interaction.gestures, &stage, part, &pixels);
        self.apply(intent);
    }

    fn apply(&mut self, intent: Option<Intent>) {
        if let Some(Intent::Apply(inputs)) = intent {
            self.page.apply(Command::Inputs(inputs));
        }
    }

    /// Presses Next, and waits until the picture rests.
    fn next(&mut self) {
        self.page.apply(Command::StepForward);
        self.page.play_until_pause(250.0);
    }

    fn improvise(&mut self, random: &mut Stream) {
        let player = &self.page.run.player;
        let config = player.config();
        let server = NodeId(random.choose(config.servers));
        let client = NodeId(config.servers + random.choose(config.clients));
        let picture = self.picture();
        let [from, to] = [client, server].map(|node| center(&picture, player.names().name(node)));
        let outline = find(&picture, "rect", player.names().name(server))[0]
            .extent()
            .outline(9.0);
        match random.choose(10) {
            0 => self.drag(StagePart::Ground, &outline),
            1 => self.drag(StagePart::Ground, &outline[1..3]),
            2 => self.drag(StagePart::Node(client), &[from, to]),
            3 => self.click(StagePart::Power(server)),
            4 => self.click(StagePart::Wall(0)),
            5 => self
                .page
                .apply(Command::Seek(player.now() + Span::from_ms(random.choose(3_000).into()))),
            _ => self.click(StagePart::Button(random.choose(4) as usize)),
        }
    }
}

#[test]
fn no_text_overlaps_or_is_cut_off_and_no_server_moves_in_random_play() {
    let stores = library()
        .catalog()
        .stores()
        .iter()
        .map(|store| store.name)
        .chain(LARGER_STORES);
    let places =
        |picture: &Element| Vec::from_iter(texts(picture, "server name").iter().map(|name| center(picture, name)));
    let mut found = Vec::new();
    for (seed, (store, size)) in (0..).zip(stores.flat_map(|store| SIZES.map(|size| (store, size)))) {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let mut lecturer = Lecturer::new(store, size);
        let first_places = places(&lecturer.picture());
        for step in 0..60 {
            if random.choose(5) == 0 {
                lecturer.improvise(&mut random);
            } else {
                lecturer.next();
            }
            let misfits = misfits_in(&lecturer.picture());
            if !misfits.is_empty() {
                found.push(format!("{store} at {size:?}, step {step}: {misfits:?}"));
                break;
            }
        }

        assert_eq!(places(&lecturer.picture()), first_places, "{store} at {size:?}");
    }

    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn a_pause_lasts_through_faults_and_requests_until_play() {
    let mut lecturer = Lecturer::new("raft", LAPTOP);
    for part in [
        StagePart::Power(NodeId(0)),
        StagePart::Button(ALICE_PUTS),
        StagePart::Power(NodeId(1)),
    ] {
        lecturer.click(part);
        assert!(!lecturer.page.run.player.is_playing(), "{part:?}");
    }

    lecturer.page.apply(Command::TogglePlay);
    lecturer.click(StagePart::Power(NodeId(0)));
    assert!(lecturer.page.run.player.is_playing());
}

#[test]
fn the_message_of_the_current_step_can_be_dropped_after_it_has_arrived() {
    let mut lecturer = Lecturer::new("local", LAPTOP);
    lecturer.click(StagePart::Button(ALICE_PUTS));
    let before = lecturer.page.run.headline();
    assert!(!before.contains("now has"), "{before:?}");
    lecturer.next();
    let after = lecturer.page.run.headline();
    assert!(after.contains("now has"), "{after:?}");
    assert_eq!(texts(&lecturer.picture(), "Berlin values"), ["tea"]);
    assert_eq!(texts(&lecturer.picture(), "message"), ["put tea"]);

    let id = lecturer.page.run.player.followed().unwrap().step().unwrap().id;
    lecturer
        .page
        .apply(Command::input(Input::Message { id, fate: Fate::Drop }));
    assert_eq!(texts(&lecturer.picture(), "Berlin values"), ["eggs"]);
}

#[test]
fn the_time_bar_marks_a_new_leader_only_once_it_leads() {
    let mut page = Page::open("linearizable");
    let count = |page: &Page, ending| {
        milestones(&page.run.player)
            .iter()
            .filter(|mark| mark.words.ends_with(ending))
            .count()
    };
    let leader = page.run.player.names().node("Proposer1").unwrap();
    page.apply(Command::input(Input::Crash(leader)));
    assert_eq!(count(&page, "Proposer1 crashes"), 1);
    assert_eq!(count(&page, "leads"), 1);

    page.apply(Command::Seek(page.run.player.now() + Span::from_secs(5)));
    assert_eq!(count(&page, "leads"), 2);
}

#[test]
fn a_step_after_a_rewind_is_told() {
    let mut lecturer = Lecturer::new("local", LAPTOP);
    lecturer.page.apply(Command::Seek(Time::ZERO + Span::from_ms(3_001)));
    lecturer.next();
    let told = lecturer.page.run.headline();

    assert!(told.contains("Berlin"), "{told}");
    assert!(told.contains("Alice"), "{told}");
}

#[test]
fn the_time_bar_marks_a_request_that_follows_a_move_during_a_pause() {
    let mut lecturer = Lecturer::new("replicated", LAPTOP);
    lecturer.page.apply(Command::Seek(Time::ZERO + Span::from_secs(10)));
    let picture = lecturer.picture();
    let alice = lecturer.page.run.player.names().node("Alice").unwrap();

    lecturer.drag(
        StagePart::Node(alice),
        &["Alice", "Tokyo"].map(|name| center(&picture, name)),
    );
    lecturer.click(StagePart::Button(ALICE_PUTS));

    let marks = milestones(&lecturer.page.run.player);
    let newest: Vec<&str> = marks.iter().take(3).map(|mark| mark.words.as_str()).collect();
    assert_eq!(newest, ["Alice writes", "Alice moves", "Bob writes"]);
}

#[test]
fn a_second_request_of_a_waiting_client_is_told_after_the_failover() {
    let mut lecturer = Lecturer::new("raft", LAPTOP);
    let player = &lecturer.page.run.player;
    let leads = |server: &NodeId| player.world().node(*server).status().leads;
    let leader = player.config().server_ids().find(leads).unwrap();
    lecturer.click(StagePart::Button(ALICE_PUTS));
    lecturer.click(StagePart::Power(leader));
    lecturer.click(StagePart::Button(ALICE_READS));

    let mut told = Vec::new();
    for _ in 0..20 {
        lecturer.next();
        told.push(lecturer.page.run.headline());
    }

    let position = |words: &str| told.iter().position(|line| line.contains(words)).expect(words);
    assert!(position("becomes the leader") < position("is answered"), "{told:#?}");
    assert!(position("is answered") < position("sends `get"), "{told:#?}");
}

#[test]
fn a_client_who_is_added_later_is_on_one_side_of_the_wall() {
    let mut page = Page::open("replicated");

    page.apply(Command::SetOption {
        name: "clients",
        value: "3".into(),
    });

    let player = &page.run.player;
    let [carol, lima, tokyo] = ["Carol", "Lima", "Tokyo"].map(|name| player.names().node(name).unwrap());
    assert!(player.world().is_cut(carol, tokyo));
    assert!(!player.world().is_cut(carol, lima));
}

#[test]
fn a_duplicated_request_is_told_with_what_its_server_makes_of_the_copy() {
    let mut lecturer = Lecturer::new("local", LAPTOP);
    lecturer.click(StagePart::Button(ALICE_PUTS));
    lecturer.next();
    let id = lecturer.page.run.player.followed().unwrap().step().unwrap().id;

    let fate = Fate::Duplicate;
    lecturer.page.apply(Command::input(Input::Message { id, fate }));

    let step = lecturer.page.run.headline();
    assert!(step.contains("delivers it twice"), "{step}");
    let conclusion = &lecturer.page.run.player.followed().unwrap().path.conclusion;
    assert!(
        conclusion.contains("gets another copy of `put cart=tea`"),
        "{conclusion}"
    );
    assert!(conclusion.contains("saved reply"), "{conclusion}");
}

#[test]
fn a_stall_is_told_with_the_slot_that_the_leader_is_waiting_for() {
    let mut lecturer = Lecturer::new("linearizable", LAPTOP);
    for name in ["Acceptor1", "Acceptor2"] {
        let acceptor = lecturer.page.run.player.names().node(name).unwrap();
        lecturer.click(StagePart::Power(acceptor));
    }

    // Alice's put, with which the store opens, is the first after Bob's in slot 1.
    let conclusion = &lecturer.page.run.fault.as_ref().unwrap().story.conclusion;
    assert!(conclusion.contains("To commit slot 2,"), "{conclusion}");
}

#[test]
fn values_get_their_key_once_there_is_a_second_key() {
    let lecturer = Lecturer::new("sharded", LAPTOP);

    let values = texts(&lecturer.picture(), "Lima values");

    assert!(values.contains(&"cart=eggs".into()), "{values:?}");
}
