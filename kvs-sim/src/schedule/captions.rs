//! Converts a run to the draft of a lesson, with a caption for each input. Authors are expected to rewrite the
//! captions.

use alloc::string::String;

use kvs_core::zoo::Names;

use super::from_recording::from_recording;
use super::parse::WORDS_MAX;
use super::{Front, Schedule, Statement};
use crate::world::World;
use crate::{Input, Recording, describe_input};

/// Returns the schedule of a recording, with a caption before each input.
pub(super) fn with_captions(recording: &Recording, title: &str) -> Schedule {
    let names = Names::new(&recording.architecture);
    let caption = |input: &Input, world: &World| {
        Some(Statement::Say(short(capital(&describe_input(input, world, &names)) + ".")))
    };
    let mut schedule = from_recording(recording, caption);
    schedule.front = Front { title: Some(title.into()), ..Front::default() };
    schedule.lines.iter_mut().for_each(|line| line.number += 1);
    schedule
}

/// Shortens a caption to what a schedule may contain.
fn short(caption: String) -> String {
    if caption.chars().count() <= WORDS_MAX {
        return caption;
    }
    caption.chars().take(WORDS_MAX - 1).chain(['…']).collect()
}

fn capital(text: &str) -> String {
    let mut characters = text.chars();
    let first = characters.next().map(|first| first.to_ascii_uppercase());
    first.into_iter().chain(characters).collect()
}
