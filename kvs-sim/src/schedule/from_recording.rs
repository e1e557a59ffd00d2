//! Converts a recording to a schedule.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::message::PacketLoss;
use kvs_process::options::OptionValue;
use kvs_process::store::LinkOptions;

use super::run::movable;
use super::{Line, Schedule, Statement};
use crate::world::{Moment, World};
use crate::{Fate, Input, Pattern, Recording, Replay};

/// Returns a schedule that repeats the recording exactly.
pub(super) fn from_recording(recording: &Recording) -> Schedule {
    let mut replay = Replay::new(recording, &mut ());
    let mut statements = Vec::new();
    for (moment, input) in recording.inputs() {
        statements.extend(advance_statement(&replay, *moment));
        // Executes all events before the input, but not the input.
        while replay.next_input(recording).is_none() && replay.step(recording, &mut ()) {}
        statements.extend(statement(input, replay.sim().world()));
        replay.step(recording, &mut ());
    }
    let lines = (3..).zip(statements).map(|(number, statement)| Line { number, statement });
    Schedule { lines: lines.collect(), ..Schedule::new(recording.config.clone(), recording.seed) }
}

/// Returns the statement that advances the run to the moment of its next input; None if it is already there.
fn advance_statement(replay: &Replay, moment: Moment) -> Option<Statement> {
    if replay.moment() == moment {
        return None;
    }
    // Tests whether the input comes after all events of its time.
    let mut whole = replay.sim().clone();
    whole.advance_to(moment.time, &mut ());
    Some(if whole.world().moment() == moment {
        Statement::At { time: moment.time, events: None }
    } else {
        super::at(moment)
    })
}

/// Converts an input to a statement. Returns None if the input refers to a message that does not exist.
pub(super) fn statement(input: &Input, world: &World) -> Option<Statement> {
    Some(match input.clone() {
        Input::Call { client, call } => Statement::Call { client, call, expect: None },
        Input::View { view, to } => Statement::View { epoch: Some(view.epoch), shards: view.shards.to_vec(), to },
        Input::Hold(pattern) => Statement::Message { fate: Fate::Hold, pattern, index: None },
        Input::Release(pattern) => Statement::Message { fate: Fate::Release, pattern, index: None },
        Input::Message { id, fate } => {
            let envelopes = world.in_flight();
            let (_, _, envelope) = envelopes.iter().find(|(each, _, _)| *each == id)?;
            let pattern = Pattern::of(envelope);
            let index = movable(&pattern, world).position(|each| each == id)?;
            Statement::Message { fate, pattern, index: u32::try_from(index + 1).ok() }
        }
        Input::PacketLoss(PacketLoss { requests, replies }) => {
            Statement::PacketLoss { requests: Some(requests), replies: Some(replies) }
        }
        Input::LinksEverywhere(options) => Statement::Links { links: None, changes: link_changes(&options) },
        Input::LinksBetween(links, options) => Statement::Links { links: Some(links), changes: link_changes(&options) },
        input => Statement::Act(input),
    })
}

/// Converts link options to settings by name.
fn link_changes(options: &LinkOptions) -> Vec<(String, String)> {
    let percent = |probability| OptionValue::Percent(probability).to_string();
    let switch = OptionValue::Switch(options.fifo).to_string();
    let changes = vec![
        ("latency-min", options.latency_min.to_string()),
        ("latency-max", options.latency_max.to_string()),
        ("loss", percent(options.loss)),
        ("duplication", percent(options.duplication)),
        ("fifo", switch),
    ];
    changes.into_iter().map(|(name, value)| (name.into(), value)).collect()
}
