//! The changes that the shrinker tries on a failing run.
//!
//! A candidate edits either the recording itself, or the run's [script](kvs_sim::edit), which keeps its meaning when
//! earlier steps change. Inputs are removed in ever smaller [chunks](Chunk), as in delta debugging. All functions that
//! apply a change return `None` if it is impossible or has no effect, which saves a replay.

use alloc::vec::Vec;
use core::cmp::Ordering;

use kvs_process::data::SortedSet;
use kvs_process::message::Call;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::routing::view::ShardView;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::edit::{ScriptStep, renumbered};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording};

/// The shrinker tries to shift a run's inputs so that the first one happens at one of these times. The later time is
/// for stores that need a second to elect a leader.
const START_TIMES: [Time; 2] = [Time::ZERO, Time::from_us(1_000_000)];
/// The units to which the times of inputs are rounded, roundest first.
const ROUNDING_UNITS: [Span; 3] = [Span::from_ms(100), Span::from_ms(10), Span::from_ms(1)];

/// A change that may make a run smaller.
#[derive(Clone, Debug)]
pub(super) enum ShrinkCandidate {
    Recording(RecordingEdit),
    Script(ScriptEdit),
}

impl ShrinkCandidate {
    /// If this candidate removes a chunk of inputs, returns the candidate that removes the next chunk. `inputs` is the
    /// number of inputs that the run has now.
    pub(super) fn next_removal(&self, inputs: usize) -> Option<Self> {
        match self {
            Self::Recording(RecordingEdit::Without(chunk)) => {
                Some(Self::Recording(RecordingEdit::Without(chunk.next(inputs)?)))
            }
            Self::Script(ScriptEdit::Without(chunk)) => Some(Self::Script(ScriptEdit::Without(chunk.next(inputs)?))),
            _ => None,
        }
    }
}

/// Returns a list with one candidate, which removes the first chunk of inputs. Further chunks come from
/// [`ShrinkCandidate::next_removal`], because they depend on which removals succeed.
pub(super) fn removals(recording: &Recording) -> Vec<ShrinkCandidate> {
    let chunk = Chunk::first(recording.inputs().len());
    vec![ShrinkCandidate::Recording(RecordingEdit::Without(chunk))]
}

/// Lists the candidates that edit a run's script (its inputs in an editable form): removing steps, removing all
/// requests for one key, and starting earlier.
pub(super) fn script_edits(recording: &Recording) -> Vec<ShrinkCandidate> {
    let mut edits = vec![ScriptEdit::Without(Chunk::first(recording.inputs().len()))];
    let keys: SortedSet<&Key> = recording
        .inputs()
        .iter()
        .filter_map(|(_, input)| key_of(input))
        .collect();
    if keys.len() > 1 {
        edits.extend(keys.iter().map(|key| ScriptEdit::WithoutKey(Key::clone(key))));
    }
    edits.extend(START_TIMES.map(ScriptEdit::StartAt));
    edits.into_iter().map(ShrinkCandidate::Script).collect()
}

/// Lists the candidates that simplify the cluster and the inputs.
pub(super) fn simplifications(recording: &Recording) -> Vec<ShrinkCandidate> {
    let inputs = recording.inputs().len();
    let nodes = recording.config.servers + recording.config.clients;

    let mut edits = vec![RecordingEdit::Without(Chunk::first(inputs))];
    edits.extend((0..nodes).rev().map(NodeId).map(RecordingEdit::WithoutNode));
    edits.push(RecordingEdit::ReliableLinks);
    edits.extend((0..inputs).rev().map(|index| RecordingEdit::AnyServer { index }));
    edits.extend((1..inputs).rev().map(|index| RecordingEdit::CloseGap { index }));
    edits.into_iter().map(ShrinkCandidate::Recording).collect()
}

/// Lists the candidates that make the times of inputs easier to read.
pub(super) fn roundings(recording: &Recording) -> Vec<ShrinkCandidate> {
    let mut candidates = vec![ShrinkCandidate::Script(ScriptEdit::InOrder)];
    for index in 0..recording.inputs().len() {
        for unit in ROUNDING_UNITS {
            candidates.push(ShrinkCandidate::Recording(RecordingEdit::RoundUp { index, unit }));
        }
    }
    candidates
}

/// A change that is made directly to the recording.
#[derive(Clone, Copy, Debug)]
pub(super) enum RecordingEdit {
    /// Leaves the run as it is, to confirm that it fails.
    Nothing,
    Without(Chunk),
    WithoutNode(NodeId),
    /// Makes links reliable: no loss, no duplication.
    ReliableLinks,
    /// Lets the client choose the server for the call at `index`.
    AnyServer {
        index: usize,
    },
    /// Removes the pause before the input at `index`, by moving that input and all later ones to earlier times.
    CloseGap {
        index: usize,
    },
    /// Delays the input at `index` until the next multiple of `unit`.
    RoundUp {
        index: usize,
        unit: Span,
    },
}

impl RecordingEdit {
    /// Returns the changed recording, or `None` if the change is impossible or has no effect.
    pub(super) fn apply(self, recording: &Recording) -> Option<Recording> {
        let mut inputs = recording.inputs().to_vec();
        let mut config = recording.config.clone();
        match self {
            Self::Nothing => return Some(recording.clone()),
            Self::Without(chunk) => remove_inputs(&mut inputs, chunk)?,
            Self::WithoutNode(node) => remove_node(&mut config, &mut inputs, node)?,
            Self::ReliableLinks => {
                let links = &mut config.links;
                if links.loss == Probability::NEVER && links.duplication == Probability::NEVER {
                    return None;
                }
                links.loss = Probability::NEVER;
                links.duplication = Probability::NEVER;
            }
            Self::AnyServer { index } => match inputs.get_mut(index)? {
                (_, Input::Call { call, .. }) if call.to.is_some() => {
                    *call = Call {
                        to: None,
                        ..Call::clone(call)
                    }
                    .into();
                }
                _ => return None,
            },
            Self::CloseGap { index } => close_gap(&mut inputs, index)?,
            Self::RoundUp { index, unit } => round_up(&mut inputs, index, unit)?,
        }

        config.validate().ok()?;
        let mut smaller = Recording::new(config, recording.seed);
        smaller.swap_tail(0, inputs);
        Some(smaller)
    }
}

fn remove_inputs(inputs: &mut Vec<(Moment, Input)>, chunk: Chunk) -> Option<()> {
    let first_epoch = views(inputs).next().map_or(0, |view| view.epoch);
    chunk.remove_from(inputs)?;
    // Renumber the remaining shard views, so that their epochs have no gaps.
    for (epoch, view) in (first_epoch..).zip(views(inputs)) {
        view.epoch = epoch;
    }
    Some(())
}

fn views(inputs: &mut [(Moment, Input)]) -> impl Iterator<Item = &mut ShardView> {
    inputs.iter_mut().filter_map(|(_, input)| match input {
        Input::View { view, .. } => Some(view),
        _ => None,
    })
}

fn remove_node(config: &mut ClusterConfig, inputs: &mut Vec<(Moment, Input)>, removed: NodeId) -> Option<()> {
    let is_server = config.is_server(removed);
    // A server can only be removed from a store that gossips. In other protocols, removing one would change the quorums
    // or the roles.
    if is_server && config.servers > 1 && config.replication().gossips() {
        config.servers -= 1;
    } else if !is_server && config.clients > 1 {
        config.clients -= 1;
    } else {
        return None;
    }

    let new_id = |node: NodeId| match node.cmp(&removed) {
        Ordering::Less => Some(node),
        Ordering::Equal => None,
        Ordering::Greater => Some(NodeId(node.0 - 1)),
    };
    *inputs = inputs
        .iter()
        .filter_map(|(at, input)| Some((*at, renumbered(input, &new_id)?)))
        .collect();
    Some(())
}

fn close_gap(inputs: &mut [(Moment, Input)], index: usize) -> Option<()> {
    let &(gap_end, _) = inputs.get(index)?;
    let (gap_start, _) = inputs[index - 1];
    if gap_start.time == gap_end.time {
        return None;
    }

    for (moment, _) in &mut inputs[index..] {
        // Inputs at the same instant stay together.
        if moment.time == gap_end.time {
            moment.events = gap_start.events;
        }
        moment.time = gap_start.time + moment.time.since(gap_end.time);
    }
    Some(())
}

fn round_up(inputs: &mut [(Moment, Input)], index: usize, unit: Span) -> Option<()> {
    let (moment, _) = inputs.get_mut(index)?;
    let time = Time::from_us(moment.time.as_us().next_multiple_of(unit.as_us()));
    let rounded = Moment { time, events: 0 };
    if rounded == *moment {
        return None;
    }

    *moment = rounded;
    // Rounding must not move the input past one of its neighbors.
    inputs.is_sorted_by_key(|(at, _)| *at).then_some(())
}

/// A change to a run's script: its inputs, in a form that keeps its meaning when earlier steps change. The edited
/// script is then played to get a new recording.
#[derive(Clone, Debug)]
pub(super) enum ScriptEdit {
    Without(Chunk),
    /// Removes all requests for a key. They are spread over the run, so removing chunks can't achieve this.
    WithoutKey(Key),
    /// Shifts all steps earlier, so that the first one is at this time.
    StartAt(Time),
    /// Plays the script unchanged. This moves each call that was queued at a busy client to the moment at which the
    /// client starts it, so that the inputs are listed in the order in which they take effect.
    InOrder,
}

impl ScriptEdit {
    /// Returns an edited copy of `script`, which is the script of `recording`, or `None` if the edit has no effect.
    pub(super) fn apply(&self, script: &[ScriptStep], recording: &Recording) -> Option<Vec<ScriptStep>> {
        let mut steps = script.to_vec();
        match self {
            Self::Without(chunk) => chunk.remove_from(&mut steps)?,
            Self::WithoutKey(key) => {
                steps.retain(|step| key_of(&step.input) != Some(key));
                if steps.len() == script.len() {
                    return None;
                }
            }
            Self::StartAt(start) => {
                let first = script.first()?.at.time;
                if first <= *start {
                    return None;
                }
                for step in &mut steps {
                    step.at = Moment {
                        time: *start + step.at.time.since(first),
                        events: 0,
                    };
                }
            }
            Self::InOrder => {
                let scripted = script.iter().map(|step| &step.input);
                let recorded = recording.inputs().iter().map(|(_, input)| input);
                if scripted.eq(recorded) {
                    return None;
                }
            }
        }
        Some(steps)
    }
}

fn key_of(input: &Input) -> Option<&Key> {
    if let Input::Call { call, .. } = input {
        call.op.key()
    } else {
        None
    }
}

/// Up to `size` consecutive inputs that end just before the index `end`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Chunk {
    size: usize,
    end: usize,
}

impl Chunk {
    /// Returns the chunk to try first: the second half of the run, because the last inputs mostly just repair faults.
    fn first(inputs: usize) -> Self {
        Self {
            size: inputs.div_ceil(2),
            end: inputs,
        }
    }

    /// Returns the chunk just before this one. After reaching the start of the run, starts over at its end with half
    /// the size. Returns `None` once single inputs have been tried.
    fn next(self, inputs: usize) -> Option<Self> {
        if self.end > self.size {
            return Some(Self {
                end: (self.end - self.size).min(inputs),
                ..self
            });
        }
        (self.size > 1).then_some(Self {
            size: self.size.div_ceil(2),
            end: inputs,
        })
    }

    /// Removes the chunk from a list. Returns `None` if there is nothing to remove.
    fn remove_from<T>(self, list: &mut Vec<T>) -> Option<()> {
        let range = self.end.saturating_sub(self.size)..self.end.min(list.len());
        if range.is_empty() {
            return None;
        }
        list.drain(range);
        Some(())
    }
}
