//! A task is won only by doing it, and the words for a win are true of the reader's own run.

mod guidance;
mod puzzles;
mod random_plays;
mod tasks;

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::{PassageState, SceneAction};
use kvs_lesson::scene::Scene;
use kvs_lesson::scene_words::SceneWords;
use kvs_player::Command;
use kvs_player::statements::parse_command;
use kvs_sim::schedule::Schedule;

use crate::scenes::text_of;

/// The time in which the rounds of any action play, and its request ends.
const ACTION_MS: u32 = 30_000;

/// Opens a scene of the book at its task.
fn at_task(name: &str) -> SimulatedReader {
    at_task_of(&text_of(name))
}

fn at_task_of(text: &str) -> SimulatedReader {
    let library = crate::library().with_plain_names();
    let schedule = Schedule::parse(text, library.catalog()).unwrap();
    let mut reader = SimulatedReader::new(Scene::new(&schedule, &library).unwrap().into()).unwrap();
    while reader.watch_passages().unwrap() != PassageState::ReadersTurn {
        reader.perform(SceneAction::Answer(0)).unwrap();
        reader.perform(SceneAction::Next).unwrap();
    }
    reader
}

/// Returns a scene with these lines, in which Alice can write to Berlin, and Bob can read from Tokyo.
fn two_buttons(lines: &str) -> String {
    format!(
        r#"title "Two buttons"
        zoo replicated
        names C1=Alice C2=Bob R1=Berlin R2=Tokyo R3=Lima
        button Alice: put x=1 -> Berlin
        button Bob: get x -> Tokyo
        {lines}"#
    )
}

/// Makes the moves that these statements describe, and watches each to its end.
fn play(reader: &mut SimulatedReader, statements: &str) {
    for statement in statements.split("; ") {
        let Ok(Command::Continue(recording, _)) = parse_command(&reader.player, statement) else {
            panic!("`{statement}` is no move");
        };
        let (_, input) = recording.inputs().last().unwrap();
        reader.act(input.clone()).unwrap();
        reader.wait(1_000).unwrap();
        let mut is_over = |reader: &SimulatedReader| reader.player.round().is_none() && reader.player.is_quiet();
        reader.watch(ACTION_MS, &mut is_over).unwrap();
        reader.wait(1_000).unwrap();
    }
}

fn words(reader: &SimulatedReader) -> SceneWords {
    SceneWords::of_story(reader.playthrough(), &reader.player)
}

/// Returns the headline and the reason.
fn result(reader: &SimulatedReader) -> String {
    let words = words(reader);
    format!("{} {}", words.headline, words.reason).trim().into()
}
