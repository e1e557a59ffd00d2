//! A run that is played by hand becomes a scene that passes the build, and tells the same story.
//! The preview of a draft points out mistakes.

use std::fmt::Write;

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::player::statements::parse_command;
use kvs_draw::stage::{Intent, StagePart};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::Span;
use kvs_sim::Operation;
use kvs_sim::schedule::Schedule;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::scene_draft::{SceneDraft, preview};
use kvs_web::model::zoo::PRESETS;
use kvs_web::model::zoo::opening::preset_start;

use crate::page::library;

/// Plays in the zoo, at the pace of a person.
struct Author(GuidedPlayer);

impl Author {
    fn open(store: &str) -> Self {
        let catalog = library().catalog();
        let start = preset_start(&catalog.get(store), catalog);
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), catalog);
        let _changes = run.open(&start).unwrap();
        run.player.finish_seek();
        let mut author = Self(run);
        // A person doesn't act at round times.
        author.wait(Span::from_us(1_234_567));
        author
    }

    fn apply(&mut self, command: Command) {
        let _changes = self.0.apply(command).unwrap();
        self.0.player.finish_seek();
    }

    fn wait(&mut self, span: Span) {
        self.apply(Command::Seek(self.0.player.now() + span));
    }

    /// Does what each of the statements says, with a while between them.
    fn play(&mut self, statements: &str) {
        for statement in statements.split("; ") {
            self.apply(parse_command(&self.0.player, statement).unwrap());
            self.wait(Span::from_us(2_718_281));
        }
    }

    fn improvise(&mut self, random: &mut Stream) {
        let part = match random.choose(4) {
            0 => StagePart::Power(NodeId(random.choose(self.0.player.config().servers))),
            _ => StagePart::Button(random.choose(4) as usize),
        };
        if let Some(Intent::Apply(inputs)) = part.intent(&self.0.player, &self.0.stage_options()) {
            self.apply(Command::Inputs(inputs));
        }
        let longest_us = [100_000, 3_000_000][random.choose(2) as usize];
        self.wait(Span::from_us(random.choose(longest_us).into()));
    }

    fn draft(&self) -> SceneDraft {
        SceneDraft::new(&self.0).expect("the run can be told in steps")
    }
}

/// Describes what a client has asked and got, without any times.
fn reply(request: &Operation) -> Option<String> {
    let outcome = &request.ended.as_ref()?.outcome;
    Some(format!("{:?}: {} → {outcome}", request.client(), request.op()))
}

#[test]
fn a_random_run_becomes_a_scene_with_the_same_replies_and_no_absolute_times() {
    for (seed, store) in (0..).zip(PRESETS.repeat(3)) {
        let mut author = Author::open(store);
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        for _ in 0..5 {
            author.improvise(&mut random);
        }

        let text = author.draft().text();
        assert!(!text.contains("\nat "), "{text}");
        assert_eq!(preview(&text, library()).err(), None, "{text}");

        let in_scene = Schedule::parse(&text, library().catalog())
            .unwrap()
            .run(&mut ())
            .history;
        for (number, played) in author
            .0
            .player
            .history()
            .numbered()
            .filter(|(_, played)| played.ended.is_some())
        {
            assert_eq!(reply(&in_scene.operations()[number]), reply(played), "{text}");
        }
    }
}

const STORIES: [(&str, &str); 4] = [
    ("replicated", "heal; Bob: get cart"),
    (
        "linearizable",
        "crash Proposer1; Bob: get cart; cut Alice | Proxy; Alice: put cart=tea; heal",
    ),
    ("sharded", "crash Lima; Alice: get cart; restart Lima"),
    ("sharded", "join Oslo"),
];

#[test]
fn each_step_gets_a_caption_and_its_expectations() {
    let mut told = String::new();
    for (store, statements) in STORIES {
        let mut author = Author::open(store);
        author.play(statements);
        writeln!(told, "{}", author.draft().text()).unwrap();
    }
    insta::assert_snapshot!(told);
}

#[test]
fn a_scene_survives_other_values_and_another_wait() {
    for (store, statements) in STORIES {
        let mut author = Author::open(store);
        author.play(statements);
        let edited = author
            .draft()
            .text()
            .replace("milk", "oats")
            .replacen("\nsay ", "\nrun 50ms\nsay ", 1);
        assert_eq!(preview(&edited, library()).err(), None, "{edited}");
    }
}

#[test]
fn a_figure_that_shows_nothing_is_a_mistake() {
    let mistake = preview("zoo replicated\nfigure ring\nput x=1 expect ok", library()).unwrap_err();
    assert_eq!(mistake.line, 2);
    assert!(mistake.message.contains("This store has no shards"), "{mistake}");
}

#[test]
fn a_caption_right_after_fill_is_a_mistake() {
    let mistake = preview("zoo sharded\nfill 30\nsay \"There are 30 keys.\"", library()).unwrap_err();
    assert_eq!(mistake.line, 2);
    assert!(mistake.message.contains("add `settle`"), "{mistake}");
}

#[test]
fn gossip_that_arrives_after_a_stale_read_gets_a_step_of_its_own() {
    let mut author = Author::open("replicated");
    author.apply(parse_command(&author.0.player, "heal").unwrap());
    author.play("Bob: get cart");
    author.wait(Span::from_secs(10));

    let text = author.draft().text();
    assert!(
        text.contains("Bob: get cart expect eggs\nsay \"Time passes. "),
        "{text}"
    );
    assert!(
        text.contains("Berlin, Tokyo and Lima now have `cart = {eggs, milk}`."),
        "{text}"
    );
}

#[test]
fn an_election_is_told_in_several_steps() {
    let mut author = Author::open("linearizable");
    author.play("crash leader");

    let draft = author.draft();
    let steps = &draft.storyboard.steps[draft.first_step..];
    assert_eq!(steps[0].caption, "Proposer1 crashes. It was the leader.");
    assert!(steps[2].caption.contains("wins the election"), "{steps:#?}");
}

#[test]
fn after_a_restart_the_scene_begins_with_the_first_action() {
    let mut author = Author::open("replicated");
    author.apply(Command::Restart);
    author.play("put a=1; put b=2; put c=3; put d=4");

    let draft = author.draft();

    assert_eq!(draft.first_step, 0);
    assert_eq!(draft.introduction, "The store is still empty.");
}
