//! Shrinks a run that fails: fewer inputs, fewer nodes, reliable links, rounder times.
//!
//! Leaving out an input shifts the latencies of all later messages, so removing inputs from the recording soon gets
//! stuck. The shrinker then removes steps from the run's [script](crate::edit), and tries each with several seeds.
//! A run with few inputs can still have many events, so a random search then tightens it.

mod tighten;

use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::message::Call;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::routing::view::ShardView;
use kvs_process::time::{Span, Time};

use self::tighten::Tightening;
use crate::edit::{self, Step, renumbered};
use crate::world::Moment;
use crate::{Input, Recording};

/// Replays a run up to an instant. Returns when it fails in the same way as the original run, if it does.
///
/// A run for which it returns a time need not become the smallest one: it may have more events.
pub type Fails<'a> = dyn FnMut(&Recording, Time) -> Option<Time> + 'a;

/// Shrinks a run that fails at an instant. Stops once `fails` has been asked `replays_max` times or more. Returns the
/// smallest run, and when it fails.
///
/// If the budget is enough, the result is locally minimal: no single input can be removed. It may have another seed.
pub fn shrink(recording: Recording, at: Time, replays_max: u64, fails: &mut Fails<'_>) -> (Recording, Time) {
    let mut shrinker = Shrinker::new(recording, at);
    while !shrinker.is_done() && shrinker.replays < replays_max {
        shrinker.attempt(fails);
    }
    (shrinker.best, shrinker.at)
}

/// Shrinks a run in single attempts, so that the caller can do other work in between.
pub(crate) struct Shrinker {
    pub(crate) best: Recording,
    pub(crate) at: Time,
    /// The script of `best`. Empty until an attempt needs it.
    script: Vec<Step>,
    pub(crate) replays: u64,
    phase: Phase,
    /// The rest of the round. The last one is tried first.
    candidates: Vec<Candidate>,
    /// Whether an attempt of the round has succeeded.
    has_shrunk: bool,
    /// The number of inputs when the script was last edited.
    inputs_before: usize,
    /// None once it has ended, or if it is left out.
    tightening: Option<Tightening>,
}

/// The kind of changes in a round. `Simplify` moves inputs to earlier times and `Round` to later ones, so alternating
/// between them would never end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Checks that the run fails. If it doesn't, there is nothing to preserve.
    Confirm,
    /// Only removes inputs. Requests that `Simplify` has moved wait for each other, and then each one is needed for the
    /// timing of the next.
    Remove,
    Edit,
    Tighten,
    Simplify,
    Round,
    RemoveAgain,
    /// Edits the script of a run that has become shorter since the last time.
    EditAgain,
    Done,
}

/// A change that may make a run smaller.
#[derive(Clone, Debug)]
enum Candidate {
    Recording(Change),
    Script(Edit),
}

/// A change of the recording. All other inputs stay as they are.
#[derive(Clone, Copy, Debug)]
enum Change {
    Nothing,
    Without(Chunk),
    WithoutNode(NodeId),
    /// Makes links reliable: no loss, no duplication.
    ReliableLinks,
    /// Lets the client choose the server for this call.
    AnyServer(usize),
    /// Shifts this input and all later ones earlier, so that it follows the previous input at once.
    Earlier(usize),
    /// Moves this input to the next multiple of so many microseconds.
    Rounder(usize, u64),
}

#[derive(Clone, Debug)]
enum Edit {
    Without(Chunk),
    /// Removes all requests for a key. They are spread over the run, so no chunk has just them.
    WithoutKey(Key),
    /// Shifts all steps earlier, so that the first one is at this time.
    StartAt(Time),
    /// Moves the calls that wait for their clients to the moments at which they begin, if other inputs come between.
    InOrder,
}

/// The `size` inputs before the index `end`, or as many as there are.
#[derive(Clone, Copy, Debug)]
struct Chunk {
    size: usize,
    end: usize,
}

impl Chunk {
    /// Returns the last half of so many inputs. Most of the last ones only end faults.
    fn first(inputs: usize) -> Self {
        Self { size: inputs.div_ceil(2), end: inputs }
    }

    /// Returns the chunk before this one, or else the last one of half the size.
    fn next(self, inputs: usize) -> Option<Self> {
        if self.end > self.size {
            return Some(Self { end: (self.end - self.size).min(inputs), ..self });
        }
        (self.size > 1).then_some(Self { size: self.size.div_ceil(2), end: inputs })
    }

    /// Removes the chunk from a list. None if that removes nothing.
    fn remove_from<T>(self, list: &mut Vec<T>) -> Option<()> {
        let range = self.end.saturating_sub(self.size)..self.end.min(list.len());
        if range.is_empty() {
            return None;
        }
        list.drain(range);
        Some(())
    }
}

impl Shrinker {
    pub(crate) fn new(mut best: Recording, at: Time) -> Self {
        best.truncate(at.into());
        let (phase, candidates) = (Phase::Confirm, vec![Candidate::Recording(Change::Nothing)]);
        let (script, tightening) = (Vec::new(), Some(Tightening::new(best.seed)));
        Self { best, at, script, replays: 0, phase, candidates, has_shrunk: false, inputs_before: 0, tightening }
    }

    /// Leaves out the search for a run with fewer events, which takes most of the time.
    pub(crate) fn without_tightening(self) -> Self {
        Self { tightening: None, ..self }
    }

    /// Leaves out all changes but the removal of inputs.
    pub(crate) fn removing_only(self) -> Self {
        Self { phase: Phase::RemoveAgain, candidates: Vec::new(), has_shrunk: true, inputs_before: 0, ..self }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.phase == Phase::Done
    }

    /// Tries one candidate, or begins the next round.
    pub(crate) fn attempt(&mut self, fails: &mut Fails<'_>) {
        if self.phase == Phase::Tighten && self.tighten(fails) {
            return;
        }
        let Some(candidate) = self.candidates.pop() else { return self.begin_round() };
        match &candidate {
            Candidate::Recording(change) => {
                if let Some(recording) = changed(&self.best, *change) {
                    self.try_run(recording, self.at, fails);
                }
            }
            Candidate::Script(edit) => self.try_edit(edit, fails),
        }
        let inputs = self.best.inputs().len();
        self.candidates.extend(match candidate {
            Candidate::Recording(Change::Without(it)) => it.next(inputs).map(Change::Without).map(Candidate::Recording),
            Candidate::Script(Edit::Without(it)) => it.next(inputs).map(Edit::Without).map(Candidate::Script),
            _ => None,
        });
    }

    /// Tries one random change. Returns false if that search has ended.
    fn tighten(&mut self, fails: &mut Fails<'_>) -> bool {
        let Some(tightening) = self.tightening.as_mut().filter(|tightening| !tightening.is_over()) else {
            self.tightening = None;
            return false;
        };
        self.replays += 1;
        if let Some((recording, at)) = tightening.attempt(&self.best, self.at, fails) {
            (self.best, self.at) = (recording, at);
            self.script.clear();
        }
        true
    }

    fn begin_round(&mut self) {
        let inputs = self.best.inputs().len();
        self.phase = match self.phase {
            Phase::Confirm | Phase::EditAgain if !self.has_shrunk => Phase::Done,
            Phase::Remove | Phase::Simplify | Phase::RemoveAgain if self.has_shrunk => self.phase,
            Phase::Confirm => Phase::Remove,
            Phase::Remove => Phase::Edit,
            Phase::Edit => Phase::Tighten,
            Phase::Tighten | Phase::EditAgain => Phase::Simplify,
            Phase::Simplify => Phase::Round,
            Phase::Round => Phase::RemoveAgain,
            Phase::RemoveAgain if inputs < self.inputs_before => Phase::EditAgain,
            Phase::RemoveAgain | Phase::Done => Phase::Done,
        };
        self.has_shrunk = false;
        let (mut edits, mut changes) = (Vec::new(), Vec::new());
        match self.phase {
            Phase::Confirm | Phase::Tighten | Phase::Done => {}
            Phase::Remove | Phase::RemoveAgain => changes.push(Change::Without(Chunk::first(inputs))),
            Phase::Edit | Phase::EditAgain => {
                self.inputs_before = inputs;
                edits.push(Edit::Without(Chunk::first(inputs)));
                let keys: SortedSet<&Key> = self.best.inputs().iter().filter_map(|(_, input)| key_of(input)).collect();
                if keys.len() > 1 {
                    edits.extend(keys.iter().map(|key| Edit::WithoutKey(Key::clone(key))));
                }
                // Some servers need the first second to elect a leader.
                edits.extend([Time::ZERO, Time::from_us(1_000_000)].map(Edit::StartAt));
            }
            Phase::Simplify => {
                let config = &self.best.config;
                changes.push(Change::Without(Chunk::first(inputs)));
                changes.extend((0..config.servers + config.clients).rev().map(NodeId).map(Change::WithoutNode));
                changes.push(Change::ReliableLinks);
                changes.extend((0..inputs).rev().map(Change::AnyServer));
                changes.extend((1..inputs).rev().map(Change::Earlier));
            }
            Phase::Round => {
                edits.push(Edit::InOrder);
                for index in 0..inputs {
                    changes.extend([100_000, 10_000, 1_000].map(|unit| Change::Rounder(index, unit)));
                }
            }
        }
        let (edits, changes) =
            (edits.into_iter().map(Candidate::Script), changes.into_iter().map(Candidate::Recording));
        self.candidates = edits.chain(changes).rev().collect();
    }

    /// Plays the script with an edit. A shorter script is tried with several seeds, and may fail later than before.
    fn try_edit(&mut self, edit: &Edit, fails: &mut Fails<'_>) {
        const SLACK: Span = Span::from_secs(2);
        if self.script.is_empty() {
            self.script = edit::script(&self.best, self.at);
        }
        let Some(steps) = edited(&self.script, edit, &self.best) else { return };
        // Short runs are cheap, and worth more attempts.
        let seeds = if steps.len() < 16 { 16 } else { 4 };
        let (seeds, until) = match edit {
            Edit::Without(_) | Edit::WithoutKey(_) => (seeds, self.at + SLACK),
            Edit::StartAt(_) => (seeds, self.at),
            Edit::InOrder => (1, self.at),
        };
        for offset in 0..seeds {
            let recording = edit::play(&steps, &self.best.config, self.best.seed.wrapping_add(offset));
            if self.try_run(recording, until, fails) {
                return;
            }
        }
    }

    /// Keeps a run if it fails by an instant. Returns whether it does.
    fn try_run(&mut self, mut recording: Recording, until: Time, fails: &mut Fails<'_>) -> bool {
        self.replays += 1;
        let Some(at) = fails(&recording, until) else { return false };
        recording.truncate(at.into());
        (self.best, self.at, self.has_shrunk) = (recording, at, true);
        self.script.clear();
        true
    }
}

fn key_of(input: &Input) -> Option<&Key> {
    if let Input::Call { call, .. } = input { call.op.key() } else { None }
}

/// Returns the script of a recording with an edit. None if that changes nothing.
fn edited(script: &[Step], edit: &Edit, recording: &Recording) -> Option<Vec<Step>> {
    let mut steps = script.to_vec();
    match edit {
        Edit::Without(chunk) => chunk.remove_from(&mut steps)?,
        Edit::WithoutKey(key) => {
            steps.retain(|step| key_of(&step.input) != Some(key));
            if steps.len() == script.len() {
                return None;
            }
        }
        Edit::StartAt(start) => {
            let first = script.first()?.at.time;
            if first <= *start {
                return None;
            }
            for step in &mut steps {
                step.at = Moment { time: *start + step.at.time.since(first), events: 0 };
            }
        }
        Edit::InOrder => {
            if script.iter().map(|step| &step.input).eq(recording.inputs().iter().map(|(_, input)| input)) {
                return None;
            }
        }
    }
    Some(steps)
}

/// Returns a recording with a change. None if the change is impossible or has no effect.
fn changed(recording: &Recording, change: Change) -> Option<Recording> {
    let mut inputs = recording.inputs().to_vec();
    let mut config = recording.config.clone();
    match change {
        Change::Nothing => return Some(recording.clone()),
        Change::Without(chunk) => {
            let first = views(&mut inputs).next().map_or(0, |view| view.epoch);
            chunk.remove_from(&mut inputs)?;
            // Each view follows the one before it.
            for (epoch, view) in (first..).zip(views(&mut inputs)) {
                view.epoch = epoch;
            }
        }
        Change::WithoutNode(gone) => {
            // Fewer servers would change the quorums or the roles of other protocols.
            let gossips = config.replication().gossips();
            match config.is_server(gone) {
                true if config.servers > 1 && gossips => config.servers -= 1,
                false if config.clients > 1 => config.clients -= 1,
                _ => return None,
            }
            let same = |node: NodeId| (node != gone).then(|| NodeId(node.0 - u32::from(node > gone)));
            inputs = inputs.iter().filter_map(|(at, input)| Some((*at, renumbered(input, &same)?))).collect();
        }
        Change::ReliableLinks => {
            let links = &mut config.links;
            if links.loss == Probability::NEVER && links.duplication == Probability::NEVER {
                return None;
            }
            (links.loss, links.duplication) = (Probability::NEVER, Probability::NEVER);
        }
        Change::AnyServer(index) => match &mut inputs.get_mut(index)?.1 {
            Input::Call { call, .. } if call.to.is_some() => *call = Call { to: None, ..Call::clone(call) }.into(),
            _ => return None,
        },
        Change::Earlier(index) => {
            let (first, before) = (inputs.get(index)?.0.time, inputs[index - 1].0);
            if first == before.time {
                return None;
            }
            for (moment, _) in &mut inputs[index..] {
                // Inputs at the same instant stay together.
                let events = if moment.time == first { before.events } else { moment.events };
                *moment = Moment { time: before.time + moment.time.since(first), events };
            }
        }
        Change::Rounder(index, unit) => {
            let moment = inputs.get(index)?.0;
            let rounder = Moment { time: Time::from_us(moment.time.as_us().next_multiple_of(unit)), events: 0 };
            inputs[index].0 = rounder;
            if rounder == moment || !inputs.is_sorted_by_key(|(at, _)| *at) {
                return None;
            }
        }
    }
    config.validate().ok()?;
    let mut smaller = Recording::new(config, recording.seed);
    smaller.swap_tail(0, inputs);
    Some(smaller)
}

fn views(inputs: &mut [(Moment, Input)]) -> impl Iterator<Item = &mut ShardView> {
    inputs.iter_mut().filter_map(|(_, input)| if let Input::View { view, .. } = input { Some(view) } else { None })
}
