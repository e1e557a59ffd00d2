//! Converts an ordinary timed run into moves, one for each step that a node takes.
//!
//! Delays, lost messages and partitions need no moves of their own: they only show in which messages are delivered, and
//! in what order. The result is usually long, and is the starting point for [`reduce`](super::reduce()).

use alloc::vec::Vec;

use kvs_process::disk::WriteNumber;
use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_sim::{Fate, Input, Runner, Trace, TraceEvent};

use super::{BOOT_ORIGIN, Move, MoveInput, SentMessages};
use crate::explore::Counterexample;

/// A run that needs more moves than this is not converted.
const MOVES_MAX: usize = 600;

/// A timed run, translated into a list of moves.
#[derive(Default)]
pub(super) struct ConvertedRun {
    moves: Vec<Move>,
    /// The IDs of the moves whose writes a crash has undone.
    undone: Vec<u32>,
    /// The disk writes that a crash could still undo: for each move that wrote to a disk since that server's last
    /// crash, the move's final write.
    writes: Vec<MoveWrite>,
}

struct MoveWrite {
    node: NodeId,
    number: WriteNumber,
    move_id: u32,
}

impl ConvertedRun {
    /// Converts the run of a counterexample. Returns `None` if the run is too long.
    pub(super) fn new(counterexample: &Counterexample) -> Option<Self> {
        let mut runner = Runner::new(counterexample.recording.clone(), &mut ());
        let mut sent = SentMessages::at_boot(runner.world());

        let mut converted = Self::default();
        while runner.has_step_by(counterexample.at) {
            converted.convert_next(&mut runner, &mut sent);
            if converted.moves.len() > MOVES_MAX {
                return None;
            }
        }
        Some(converted)
    }

    /// Returns up to two lists of moves that may reproduce the run. The first has all moves. The second omits the moves
    /// whose disk writes were lost in a crash, if there are any.
    ///
    /// When moves are replayed, disks sync instantly, so a crash can't lose a write. Omitting the move that made the
    /// write imitates that loss.
    pub(super) fn variants(&self) -> impl Iterator<Item = Vec<Move>> {
        let mut variants = vec![self.moves.clone()];
        if !self.undone.is_empty() {
            let lasting = self.moves.iter().filter(|made| !self.undone.contains(&made.id));
            variants.push(lasting.cloned().collect());
        }
        variants.into_iter().map(|moves| with_duplicates(&moves))
    }

    /// Advances the run by one input or event, and adds the corresponding moves.
    fn convert_next(&mut self, runner: &mut Runner, sent: &mut SentMessages) {
        let before = runner.world().clone();
        let input = runner.next_input().map(|(_, input)| input);
        let mut trace = Trace::default();
        runner.step(&mut trace);

        match input {
            Some(Input::Crash(node)) => self.add_reboot(node, before.disk(node).durable()),
            Some(ref input) => self.add_input(input),
            None => {}
        }
        for entry in trace.entries() {
            let Some((node, action)) = move_for_event(&entry.event, sent, runner) else {
                continue;
            };
            let move_id = self.add(action);
            let number = runner.world().disk(node).last_write();
            if number != before.disk(node).last_write() {
                self.writes.push(MoveWrite { node, number, move_id });
            }
        }

        let origin = self.moves.last().map_or(BOOT_ORIGIN, |last| last.id);
        sent.record(runner.world(), origin, input.as_slice());
    }

    /// Appends a move, and returns its ID.
    fn add(&mut self, action: MoveInput) -> u32 {
        let id = self.moves.last().map_or(1, |last| last.id + 1);
        self.moves.push(Move { id, action });
        id
    }

    /// Converts a crash into a reboot. A server takes no steps while it is down, so it may as well restart at once.
    ///
    /// `durable` is the server's last durable write. The moves that made later writes are recorded as undone.
    fn add_reboot(&mut self, node: NodeId, durable: WriteNumber) {
        for write in self.writes.extract_if(.., |write| write.node == node) {
            if write.number > durable {
                self.undone.push(write.move_id);
            }
        }
        self.add(MoveInput::Reboot(node));
    }

    /// Adds the moves for an input. Most inputs need none: a cut link, for example, only determines which messages are
    /// delivered, and each delivery gets its own move.
    fn add_input(&mut self, input: &Input) {
        match *input {
            Input::Wipe(node) => {
                self.add(MoveInput::Input(input.clone()));
                self.add(MoveInput::Input(Input::Restart(node)));
            }
            Input::DamageFile { node, .. } | Input::FlipBit { node, .. } => {
                self.add(MoveInput::Input(Input::Crash(node)));
                self.add(MoveInput::Input(input.clone()));
                self.add(MoveInput::Input(Input::Restart(node)));
            }
            Input::Clock { .. } | Input::View { .. } | Input::Lost(_) | Input::Watch { .. } | Input::Connect { .. } => {
                self.add(MoveInput::Input(input.clone()));
            }
            _ => {}
        }
    }
}

/// If an event makes a node take a step, returns that node and the move that has the same effect.
fn move_for_event(event: &TraceEvent, sent: &SentMessages, runner: &Runner) -> Option<(NodeId, MoveInput)> {
    match event {
        TraceEvent::Delivered { id, to, .. } => {
            Some((*to, MoveInput::Message(Fate::Deliver, sent.get(*id)?.name.clone())))
        }
        TraceEvent::Fired { node, timer } => Some((*node, MoveInput::fire(*node, timer))),
        TraceEvent::ToOutside {
            node,
            message: Message::Called(request),
        } => Some((*node, MoveInput::Input(runner.sim().input_for_request(request)?))),
        _ => None,
    }
}

/// Returns `moves` with a `Duplicate` move inserted before each delivery of a message that is delivered again later.
/// That leaves a copy for the later delivery.
fn with_duplicates(moves: &[Move]) -> Vec<Move> {
    let mut all = Vec::new();
    let mut last_id = moves.last().map_or(0, |last| last.id);
    for (index, current) in moves.iter().enumerate() {
        if let MoveInput::Message(_, name) = &current.action
            && moves[index + 1..].iter().any(|later| later.action == current.action)
        {
            last_id += 1;
            all.push(Move {
                id: last_id,
                action: MoveInput::Message(Fate::Duplicate, name.clone()),
            });
        }
        all.push(current.clone());
    }
    all
}
