//! An alternative run, in which one message has another fate.

use kvs_core::process::NodeId;
use kvs_core::time::{Span, Time};
use kvs_sim::edit::branch;
use kvs_sim::world::{Moment, Sequence};
use kvs_sim::{
    Difference, Fate, Input, Recording, Refusal, Replay, Trace, TraceEntry, TraceEvent, describe, first_difference,
};

use super::lanes::{Comparison, Lane};
use crate::model::sentence;
use kvs_draw::player::{Player, RunState};

/// How long a late message is held.
const LATE: Span = Span::from_secs(1);
/// How far both runs are computed after the change, at least and at most.
const AHEAD_MIN: Span = Span::from_secs(8);
const AHEAD_MAX: Span = Span::from_secs(60);

/// An alternative fate of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlternateFate {
    /// It is lost.
    Lost,
    /// It is held for a second.
    Late,
    /// A copy of it arrives, too.
    Twice,
    /// Its receiver crashes before it arrives.
    Crashed,
}

impl AlternateFate {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Lost, Self::Late, Self::Twice, Self::Crashed];

    /// The name for tests and scripts.
    pub fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Late => "late",
            Self::Twice => "twice",
            Self::Crashed => "crashed",
        }
    }

    /// The label of the button.
    pub fn label(self, receiver: &str) -> String {
        match self {
            Self::Lost => "it is lost".into(),
            Self::Late => "it is late".into(),
            Self::Twice => "it comes twice".into(),
            Self::Crashed => format!("{receiver} crashes"),
        }
    }
}

/// The message whose fate changes, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangedMessage {
    /// A message in flight: now.
    Now(Sequence),
    /// An earlier message, by the number of the trace entry that says that it was sent or delivered. Its fate changes
    /// right after it was sent, or right before it was delivered.
    InTrace(usize),
}

impl ChangedMessage {
    /// Returns the message of a trace entry, with its receiver. None if the entry isn't about a message on a link.
    pub fn about(entry: &TraceEntry, index: usize) -> Option<(Self, NodeId)> {
        match &entry.what {
            TraceEvent::Sent { to, message, .. } | TraceEvent::Delivered { to, message, .. }
                if message.is_between_nodes() =>
            {
                Some((Self::InTrace(index), *to))
            }
            _ => None,
        }
    }

    /// Returns a message that is no longer in flight, with its receiver. Its fate changes at its delivery, or, if it
    /// was lost, when it was sent.
    pub fn about_past(player: &Player, gone: Sequence) -> Option<(Self, NodeId)> {
        let mut story = player.trace().iter().enumerate().rev();
        story.find_map(|(index, entry)| match entry.what {
            TraceEvent::Sent { id, .. } | TraceEvent::Delivered { id, .. } if id == gone => {
                Self::about(entry, player.first_entry() + index)
            }
            _ => None,
        })
    }

    /// Returns the run at the moment of the change, and the message.
    fn find(self, player: &Player) -> Option<(RunState, Sequence)> {
        match self {
            Self::Now(id) => Some((player.present(), id)),
            Self::InTrace(index) => match player.entry(index)?.what {
                TraceEvent::Sent { id, .. } => Some((player.around(index, true)?, id)),
                TraceEvent::Delivered { id, .. } => Some((player.around(index, false)?, id)),
                _ => None,
            },
        }
    }
}

/// A run and its alternative.
#[derive(Clone, Debug, PartialEq)]
pub struct WhatIf {
    /// The question, used as a heading.
    pub question: String,
    /// When the message's fate changes.
    pub at: Time,
    /// The time at which both runs end.
    pub horizon: Time,
    /// The actual run.
    pub actual: Recording,
    /// The alternative run.
    pub alternative: Recording,
    /// The title of the alternative run.
    title: String,
    /// Number of trace entries before the change. Both runs have them.
    common: usize,
    /// Number of trace entries that describe the change itself. Only the alternative run has them.
    own: usize,
}

impl WhatIf {
    /// Creates the alternative run. It has the same later requests, and all other later inputs except those about
    /// single messages and timers, which may differ there.
    pub fn new(player: &Player, changed: ChangedMessage, fate: AlternateFate) -> Result<Self, Refusal> {
        let (RunState { sim, inputs_done, entries }, id) = changed.find(player).ok_or(Refusal::NoSuchMessage)?;
        let world = sim.world();
        let envelopes = world.in_flight();
        let (_, _, envelope) = envelopes.into_iter().find(|(each, _, _)| *each == id).ok_or(Refusal::NoSuchMessage)?;
        let now = world.moment();
        let input = match fate {
            AlternateFate::Lost => Input::Message { id, fate: Fate::Drop },
            AlternateFate::Late => Input::Message { id, fate: Fate::Hold },
            AlternateFate::Twice => Input::Message { id, fate: Fate::Duplicate },
            AlternateFate::Crashed => Input::Crash(envelope.to),
        };
        let mut trace = Trace::default();
        sim.clone().apply(&input, &mut trace)?;
        let actual = player.recording().clone();
        let horizon = player.horizon().max(now.time + AHEAD_MIN).min(now.time + AHEAD_MAX);
        let mut added = vec![(now, input)];
        if fate == AlternateFate::Late {
            added.push((Moment { time: now.time + LATE, events: 0 }, Input::Message { id, fate: Fate::Release }));
        }
        let alternative = branch(&actual, Replay::from_sim(sim.clone(), inputs_done), added, horizon);
        let (from, to) = (player.names().name(envelope.from), player.names().name(envelope.to));
        let kind = envelope.message.kind();
        let (question, title) = match fate {
            AlternateFate::Lost => (format!("What if this {kind} from {from} to {to} were lost?"), "If it were lost"),
            AlternateFate::Late => {
                (format!("What if this {kind} from {from} to {to} were late?"), "If it were a second late")
            }
            AlternateFate::Twice => {
                (format!("What if this {kind} from {from} to {to} came twice?"), "If it came twice")
            }
            AlternateFate::Crashed => {
                (format!("What if {to} crashed before this {kind} from {from} came?"), "If it crashed")
            }
        };
        Ok(Self {
            question,
            at: now.time,
            horizon,
            actual,
            alternative,
            title: title.into(),
            common: entries,
            own: 1 + trace.entries().len(),
        })
    }

    /// Returns both runs with their titles.
    pub fn runs(&self) -> Vec<(String, Recording)> {
        vec![("Actual run".into(), self.actual.clone()), (self.title.clone(), self.alternative.clone())]
    }

    /// The title of the alternative run.
    pub fn title(&self) -> &str {
        &self.title
    }

    /// Returns the first difference between the traces of both runs, apart from the change itself.
    pub fn difference<'a>(&self, actual: &'a Player, alternative: &'a Player) -> Option<Difference<'a>> {
        let rest =
            |player: &'a Player, from: usize| player.whole_trace().get(from.checked_sub(player.first_entry())?..);
        first_difference(rest(actual, self.common)?, rest(alternative, self.common + self.own)?)
    }
}

/// Whether the page offers to crash a message's receiver: it is a server, and up. For an earlier message, it is assumed
/// to have been up.
pub fn may_crash(player: &Player, changed: ChangedMessage, receiver: NodeId) -> bool {
    let is_up = matches!(changed, ChangedMessage::InTrace(_)) || player.world().is_up(receiver);
    player.architecture().is_server(receiver) && is_up
}

/// The first difference between the two runs, in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The time of the difference.
    pub time: Time,
    /// The event in the actual run.
    pub actual: String,
    /// The event in the alternative run.
    pub alternative: String,
}

/// Returns the first difference between the two runs of a comparison, as far as both are computed.
pub fn divergence(what_if: &WhatIf, comparison: &Comparison) -> Option<Divergence> {
    let [one, other] = comparison.lanes() else { return None };
    let difference = what_if.difference(one.player(), other.player())?;
    let words = |lane: &Lane, entry: Option<&TraceEntry>| match entry {
        Some(entry) => {
            describe(entry, lane.player().names()).map_or("something else happens".into(), |it| sentence(&it))
        }
        None => "No such event.".into(),
    };
    Some(Divergence {
        time: difference.time,
        actual: words(one, difference.one),
        alternative: words(other, difference.other),
    })
}
