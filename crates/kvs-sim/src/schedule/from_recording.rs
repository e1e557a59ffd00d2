//! Converts a recording to a schedule that repeats it exactly.
//!
//! A recording refers to a message by its ID, whereas a schedule uses the message's kind, its link and its position
//! among similar messages. That position depends on what else is in flight, so the conversion replays the recording and
//! translates each input in the state in which it was applied.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::message::PacketLoss;
use kvs_process::options::OptionValue;
use kvs_process::store::LinkOptions;

use super::run::selectable_messages;
use super::{Line, MessageChoice, Schedule, Statement};
use crate::world::{Moment, World};
use crate::{Fate, Input, Pattern, Recording, Replay};

/// The line number of the first statement in the printed schedule, which begins with a `zoo` and a `seed` line.
const FIRST_STATEMENT_LINE: u32 = 3;

pub(super) fn from_recording(recording: &Recording) -> Schedule {
    let mut replay = Replay::new(recording, &mut ());
    let mut statements = Vec::new();
    for (moment, input) in recording.inputs() {
        if replay.moment() != *moment {
            statements.push(advance_statement(&replay, *moment));
        }

        // Stop right before the input, to translate it against the messages that are in flight at that point.
        while replay.next_input(recording).is_none() && replay.step(recording, &mut ()) {}
        if let Some(statement) = input_statement(input, replay.sim().world()) {
            statements.push(statement);
        }
        replay.step(recording, &mut ());
    }

    let lines = (FIRST_STATEMENT_LINE..)
        .zip(statements)
        .map(|(number, statement)| Line { number, statement });
    Schedule {
        lines: lines.collect(),
        ..Schedule::new(recording.config.clone(), recording.seed)
    }
}

/// Returns the `at` statement that advances the run to `moment`.
fn advance_statement(replay: &Replay, moment: Moment) -> Statement {
    // `at 1s` executes all events at that instant, whereas `at 1s after 2` stops after two of them. Try the shorter
    // form on a copy, and use it if it ends at the right moment.
    let mut sim = replay.sim().clone();
    sim.advance_to(moment.time, &mut ());
    let is_end_of_instant = sim.world().moment() == moment;

    let events = if is_end_of_instant { None } else { Some(moment.events) };
    Statement::At {
        time: moment.time,
        events,
    }
}

/// Returns the statement for an input of a puzzle. There, it needs no number to select the newest matching message.
pub fn puzzle_statement(input: &Input, world: &World) -> Option<Statement> {
    let mut statement = input_statement(input, world)?;
    if let Input::Message { id, .. } = input
        && let Statement::Message { pattern, choice, .. } = &mut statement
        && selectable_messages(pattern, world).last() == Some(*id)
    {
        choice.number = None;
    }
    Some(statement)
}

/// Translates an input that is about to be applied to `world`. Returns `None` if its message is not in flight.
fn input_statement(input: &Input, world: &World) -> Option<Statement> {
    Some(match input.clone() {
        Input::Call { client, call } => Statement::Call {
            client,
            call,
            expect: None,
        },
        Input::View { view, to } => Statement::View {
            epoch: Some(view.epoch),
            shards: view.shards.to_vec(),
            to,
        },
        Input::Hold(pattern) => Statement::Message {
            fate: Fate::Hold,
            pattern,
            choice: MessageChoice::default(),
        },
        Input::Release(pattern) => Statement::Message {
            fate: Fate::Release,
            pattern,
            choice: MessageChoice::default(),
        },
        Input::Message { id, fate } => {
            let envelopes = world.in_flight();
            let (_, _, envelope) = envelopes.iter().find(|(other, _, _)| *other == id)?;
            let pattern = Pattern::from_envelope(envelope);
            let index = selectable_messages(&pattern, world).position(|other| other == id)?;
            Statement::Message {
                fate,
                pattern,
                choice: MessageChoice {
                    contents: None,
                    number: u32::try_from(index + 1).ok(),
                },
            }
        }
        Input::PacketLoss(PacketLoss { requests, replies }) => Statement::PacketLoss {
            requests: Some(requests),
            replies: Some(replies),
        },
        Input::LinksEverywhere(options) => Statement::Links {
            links: None,
            changes: link_changes(&options),
        },
        Input::LinksBetween(links, options) => Statement::Links {
            links: Some(links),
            changes: link_changes(&options),
        },
        input => Statement::Act(input),
    })
}

/// Lists all link options as the names and values that a `links` statement takes.
fn link_changes(options: &LinkOptions) -> Vec<(String, String)> {
    vec![
        ("latency-min".into(), options.latency_min.to_string()),
        ("latency-max".into(), options.latency_max.to_string()),
        ("loss".into(), OptionValue::Percent(options.loss).to_string()),
        (
            "duplication".into(),
            OptionValue::Percent(options.duplication).to_string(),
        ),
        ("fifo".into(), OptionValue::Switch(options.fifo).to_string()),
    ]
}
