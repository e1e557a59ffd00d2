//! Turns a run in real time into moves: one for each step that a node takes.

use alloc::vec::Vec;

use kvs_process::disk::WriteNumber;
use kvs_process::message::Message;
use kvs_process::process::NodeId;

use super::{Move, MoveInput, SentMessages};
use crate::explore::Counterexample;
use crate::{Fate, Input, Runner, Trace, TraceEvent};

/// A run with more steps than this is not converted.
const MOVES_MAX: usize = 600;

/// The steps of a run as moves.
#[derive(Default)]
pub(super) struct Converted {
    moves: Vec<Move>,
    /// The IDs of the moves whose writes a crash has undone.
    undone: Vec<u32>,
    /// The last write of each move that has written, since the last crash of its server.
    writes: Vec<(NodeId, WriteNumber, u32)>,
}

impl Converted {
    /// Converts the run of a counterexample. None if it is too long.
    pub(super) fn new(counterexample: &Counterexample) -> Option<Self> {
        let (mut converted, mut sent) = (Self::default(), SentMessages::default());
        let mut runner = Runner::new(counterexample.recording.clone(), &mut ());
        sent.note(runner.world(), 0, None);
        while runner.has_step_by(counterexample.at) {
            let (before, mut trace) = (runner.world().clone(), Trace::default());
            let input = runner.next_input().map(|(_, input)| input);
            runner.step(&mut trace);
            match input {
                Some(Input::Crash(node)) => converted.reboot(node, before.disk(node).durable()),
                Some(ref input) => converted.add_input(input),
                None => {}
            }
            for entry in trace.entries() {
                let Some((node, action)) = step(&entry.what, &sent, &runner) else { continue };
                let (id, write) = (converted.add(action), runner.world().disk(node).last_write());
                if write != before.disk(node).last_write() {
                    converted.writes.push((node, write, id));
                }
            }
            let original = match input {
                Some(Input::Message { id, fate: Fate::Duplicate }) => Some(id),
                _ => None,
            };
            sent.note(runner.world(), converted.moves.last().map_or(0, |last| last.id), original);
            if converted.moves.len() > MOVES_MAX {
                return None;
            }
        }
        Some(converted)
    }

    /// Returns all moves, and then those that no crash has undone. When time stands still, a disk syncs at once, and a
    /// crash can't come between a step and its sync.
    pub(super) fn variants(&self) -> impl Iterator<Item = Vec<Move>> {
        let lasting = self.moves.iter().filter(|each| !self.undone.contains(&each.id)).cloned().collect();
        let variants = [Some(self.moves.clone()), (!self.undone.is_empty()).then_some(lasting)];
        variants.into_iter().flatten().map(|moves: Vec<Move>| with_duplicates(&moves))
    }

    fn add(&mut self, action: MoveInput) -> u32 {
        let id = self.moves.last().map_or(1, |last| last.id + 1);
        self.moves.push(Move { id, action });
        id
    }

    /// A server that is down takes no step, so it may as well restart at once.
    fn reboot(&mut self, node: NodeId, durable: WriteNumber) {
        let own = self.writes.extract_if(.., |(writer, ..)| *writer == node);
        self.undone.extend(own.filter(|(_, write, _)| *write > durable).map(|(.., id)| id));
        self.add(MoveInput::Reboot(node));
    }

    /// Adds the moves of an input. Most inputs only decide which steps happen, and need none.
    fn add_input(&mut self, input: &Input) {
        let inputs = match *input {
            Input::Wipe(node) => [None, Some(input.clone()), Some(Input::Restart(node))],
            Input::DamageFile { node, .. } | Input::FlipBit { node, .. } => {
                [Some(Input::Crash(node)), Some(input.clone()), Some(Input::Restart(node))]
            }
            Input::Clock { .. } | Input::View { .. } | Input::Lost(_) | Input::Watch { .. } => {
                [None, Some(input.clone()), None]
            }
            _ => return,
        };
        for input in inputs.into_iter().flatten() {
            self.add(MoveInput::Input(input));
        }
    }
}

/// Returns the node that takes a step at an event, and the action that causes it.
fn step(event: &TraceEvent, sent: &SentMessages, runner: &Runner) -> Option<(NodeId, MoveInput)> {
    match event {
        TraceEvent::Delivered { id, to, .. } => {
            Some((*to, MoveInput::Message(Fate::Deliver, sent.0.get(id)?.name.clone())))
        }
        TraceEvent::Fired { node, timer } => {
            Some((*node, MoveInput::Input(Input::Fire { node: *node, timer: timer.name().into() })))
        }
        TraceEvent::Told { node, message: Message::Called(request) } => {
            Some((*node, MoveInput::Input(runner.sim().call_of(request)?)))
        }
        _ => None,
    }
}

/// Duplicates each message that is delivered again later.
fn with_duplicates(moves: &[Move]) -> Vec<Move> {
    let (mut all, mut last_id) = (Vec::new(), moves.last().map_or(0, |last| last.id));
    for (index, each) in moves.iter().enumerate() {
        if let MoveInput::Message(_, name) = &each.action
            && moves[index + 1..].iter().any(|later| later.action == each.action)
        {
            last_id += 1;
            all.push(Move { id: last_id, action: MoveInput::Message(Fate::Duplicate, name.clone()) });
        }
        all.push(each.clone());
    }
    all
}
