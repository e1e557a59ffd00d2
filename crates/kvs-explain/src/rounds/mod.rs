//! Divides what follows a request or a fault into the rounds in which the stage plays it.
//!
//! A [`Round`] is a broadcast, the replies to one, a timeout, or something that the user does. An [`Episode`] has all
//! rounds from an action of the user until the store has settled.
//!
//! 1. `lookahead` simulates the run, and notes what each step achieves, and how the episode ends.
//! 2. `grouping` puts each message into a group, and `selection` keeps the groups that are worth a round.
//! 3. `facts` finds what decides each round, and `reasons` words that.
//! 4. `captions` adds the headline: the store's own, a common one, or one from `actions`.
//!
//! A user who is the network makes one move at a time, and gets an [`Answer`] in place of rounds.

mod actions;
mod answer;
mod captions;
mod facts;
mod grouping;
mod lookahead;
mod pills;
mod reasons;
mod selection;
mod tally;
mod updates;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::{Caption, Message};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Time;
use kvs_sim::{Input, Recording, Replay};

pub use self::answer::Answer;
use self::captions::RoundNarrator;
pub use self::facts::Fact;
use self::lookahead::Lookahead;
pub use self::pills::pill_of;
use self::selection::{Draft, Subject};
pub use self::tally::Tally;
pub use self::updates::{Cell, Update, UpdateKind};
use crate::events::{Change, When};
use crate::lesson::{Ending, EndingWatch, FaultEnding};

/// The rounds that follow an action of the user, assuming that the run gets no inputs other than the recorded ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Episode {
    /// The rounds, in the order in which their first events happen.
    pub rounds: Vec<Round>,
    /// The tally of each server whenever it changes, oldest first. `None` says that the server has nothing to count.
    pub tallies: Vec<(When, NodeId, Option<Tally>)>,
    /// The changes of what servers store, oldest first.
    pub updates: Vec<Update>,
    /// The [number of steps](Replay::progress) up to which the run has been simulated.
    pub last_step: u64,
    /// How it ends for the clients.
    pub ending: Ending,
}

/// One step of an [`Episode`], with one caption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Round {
    /// A word or two for a list of steps, such as `timeout` or `accept milk?`.
    pub name: String,
    /// The words above the stage. Requests and messages may be in backticks.
    pub caption: Caption,
    /// The facts behind the caption's reason. There are none if the reason is a rule in the store's own words.
    pub facts: Vec<(When, Fact)>,
    /// The event that begins the round.
    pub trigger: RoundTrigger,
    /// The messages, in the order in which they arrive or are lost.
    pub flights: Vec<Flight>,
    /// The server that becomes the leader when it gets one of them.
    pub elected: Option<NodeId>,
}

/// The event that begins a [`Round`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundTrigger {
    /// The user makes a request, or causes a fault.
    Action(When),
    /// A timer of this server fires.
    Timeout(When, NodeId),
    /// Nodes react to earlier rounds, or send something periodically.
    Messages,
}

/// A message of a [`Round`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flight {
    /// Identifies the message within its run.
    pub id: Sequence,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The content.
    pub message: Message,
    /// When the message leaves its sender.
    pub sent: Time,
    /// When the receiver handles the message, or when it is lost.
    pub end: When,
    /// Why the message is lost, if it is.
    pub loss: Option<LossReason>,
    /// How the message gets into its round.
    pub kind: FlightKind,
    /// Whether its arrival changes what the receiver's card shows.
    pub has_effect: bool,
    /// Whether it is the last answer that its receiver needs.
    pub is_deciding: bool,
}

/// How a [`Flight`] relates to the others of its round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlightKind {
    /// One of several copies that leave their sender together.
    Copy,
    /// The only message of its kind that its sender sends in that step.
    Single,
    /// It passes something on, or is passed on, so it deserves less time.
    Hop,
    /// Another message of the round stands for it on its link, so it needs no label.
    Extra,
}

impl Episode {
    /// Whether an input is followed by rounds of its own.
    pub fn begins_with(input: &Input) -> bool {
        FaultEnding::follows(input)
            || matches!(
                input,
                Input::Call { .. } | Input::View { .. } | Input::Fire { .. } | Input::ByHand(false)
            )
    }

    /// Simulates the run from the next step of `replay` until the store has settled. This takes a bounded amount of
    /// work, so a long episode is cut short.
    ///
    /// `crashed` has a replay of the run from right before each crash whose server is still down. With it, a round can
    /// say what a server that restarts has lost.
    pub fn find(replay: Replay, crashed: &[(NodeId, Replay)], recording: &Recording) -> Self {
        let last = recording
            .inputs()
            .iter()
            .rposition(|(_, input)| Self::begins_with(input));
        let watch = last.map(|last| EndingWatch::new(recording, replay.inputs_done(), last));
        Self::from_lookahead(Lookahead::record(replay, crashed, recording, None, watch))
    }

    /// Like [`find`](Self::find), but leaves the ending open. That saves trying requests after a fault.
    pub fn without_ending(replay: Replay, crashed: &[(NodeId, Replay)], recording: &Recording) -> Self {
        Self::from_lookahead(Lookahead::record(replay, crashed, recording, None, None))
    }

    fn from_lookahead(lookahead: Lookahead<'_>) -> Self {
        let drafts = selection::select(&lookahead);

        let mut narrator = RoundNarrator::new(&lookahead);
        let rounds = drafts.iter().map(|draft| Round::new(draft, &lookahead, &mut narrator));
        let mut rounds: Vec<Round> = rounds.collect();
        rounds.dedup_by(|next, round| round.absorb(next));
        Self::new(rounds, lookahead)
    }

    fn new(rounds: Vec<Round>, lookahead: Lookahead<'_>) -> Self {
        Self {
            rounds,
            updates: updates::all(&lookahead.log),
            last_step: lookahead.end.progress(),
            tallies: lookahead.tallies.into_history(),
            ending: lookahead.ending,
        }
    }

    /// Returns a server's latest tallies after this many steps of the run, oldest first, and at most `count` of them.
    ///
    /// They are the stages of one decision, such as the votes that have elected a leader and the copies of its first
    /// entry. A tally that has become full after the time `since` stays, even if that leaves no room for the next.
    pub fn tallies_of(&self, server: NodeId, progress: u64, since: Option<Time>, count: usize) -> Vec<&Tally> {
        let mut shown: Vec<(Time, &Tally)> = Vec::new();
        let must_stay = |(time, tally): &(Time, &Tally)| tally.is_full() && since.is_some_and(|since| *time > since);
        for (when, owner, tally) in &self.tallies {
            if *owner != server || when.progress > progress {
                continue;
            }
            let Some(tally) = tally else {
                shown.clear();
                continue;
            };

            shown.pop_if(|(_, last)| !last.is_full() || last.goal == tally.goal);
            let begins_anew = shown.iter().any(|(_, earlier)| earlier.words() == tally.words());
            let outdated = if begins_anew {
                shown.len()
            } else {
                (shown.len() + 1).saturating_sub(count.max(1))
            };
            if !shown[..outdated].iter().any(must_stay) {
                shown.drain(..outdated);
                shown.push((when.time, tally));
            }
        }
        shown.into_iter().map(|(_, tally)| tally).collect()
    }
}

impl Round {
    fn new(draft: &Draft, lookahead: &Lookahead<'_>, narrator: &mut RoundNarrator<'_>) -> Self {
        let steps = &lookahead.log.steps;
        let trigger = match draft.subject {
            Subject::Inputs(ref inputs) => RoundTrigger::Action(When::of(&steps[inputs[0]])),
            Subject::Call(step) => RoundTrigger::Action(When::of(&steps[step])),
            Subject::Timeout(step) => RoundTrigger::Timeout(When::of(&steps[step]), steps[step].node),
            Subject::Messages => RoundTrigger::Messages,
        };
        let wording = narrator.word(draft);
        let messages = draft
            .members
            .iter()
            .map(|member| &lookahead.log.messages[member.message]);
        let mut arrivals = messages.filter_map(|sent| Some(&steps[sent.handled_in()?]));
        let election = arrivals.find(|step| step.changes.iter().any(Change::is_election));
        Self {
            name: wording.name,
            caption: wording.caption,
            facts: wording.facts,
            trigger,
            flights: flights(draft, lookahead),
            elected: election.map(|step| step.node),
        }
    }

    /// Returns the time of its last event.
    pub fn end(&self) -> Time {
        let begin = match self.trigger {
            RoundTrigger::Action(when) | RoundTrigger::Timeout(when, _) => when.time,
            RoundTrigger::Messages => Time::ZERO,
        };
        self.flights.last().map_or(begin, |flight| flight.end.time)
    }

    /// Takes over the messages of the `next` round if that would only say the same again, as when a heartbeat repeats
    /// an entry. Returns whether it has.
    fn absorb(&mut self, next: &mut Self) -> bool {
        if next.trigger != RoundTrigger::Messages || next.caption != self.caption {
            return false;
        }
        for flight in next.flights.drain(..) {
            add_flight(&mut self.flights, flight);
        }
        self.flights.sort_by_key(|flight| flight.end);
        self.elected = self.elected.or(next.elected);
        true
    }
}

impl Flight {
    /// Whether `other` is of the same kind, on the same link, and has the same fate.
    fn stands_for(&self, other: &Self) -> bool {
        let is_on_same_link = self.from == other.from && self.to == other.to;
        is_on_same_link && self.message.kind() == other.message.kind() && self.loss == other.loss
    }
}

/// Returns the messages of a round that cross the network.
fn flights(draft: &Draft, lookahead: &Lookahead<'_>) -> Vec<Flight> {
    let messages = &lookahead.log.messages;
    let has_hops = draft.members.iter().any(|member| member.is_forwarded);

    let mut flights: Vec<Flight> = Vec::new();
    for member in &draft.members {
        let sent = &messages[member.message];
        let Some(end) = lookahead.end_of(member.message) else {
            continue;
        };
        if sent.from == sent.to {
            continue;
        }

        let kind = if lookahead.log.broadcast_of(member.message).len() > 1 {
            FlightKind::Copy
        } else if has_hops {
            FlightKind::Hop
        } else {
            FlightKind::Single
        };
        let flight = Flight {
            id: sent.id,
            from: sent.from,
            to: sent.to,
            message: sent.message.clone(),
            sent: sent.sent,
            end,
            loss: sent.loss(),
            kind,
            has_effect: sent.handled_in().is_some_and(|step| lookahead.is_visible(step)),
            is_deciding: sent
                .handled_in()
                .is_some_and(|step| lookahead.log.steps[step].completed_wait.is_some()),
        };
        add_flight(&mut flights, flight);
    }
    flights
}

/// Adds a flight. Of those that stand for each other, only the first gets a label, unless one that is sent together
/// with it has a higher rank. So the label is that of the message that words the caption.
fn add_flight(flights: &mut Vec<Flight>, mut flight: Flight) {
    let is_its_label = |earlier: &&mut Flight| earlier.kind != FlightKind::Extra && earlier.stands_for(&flight);
    if let Some(labeled) = flights.iter_mut().find(is_its_label) {
        let says_more = pill_of(&flight.message).rank > pill_of(&labeled.message).rank;
        if says_more && flight.sent == labeled.sent {
            flight.kind = labeled.kind;
            labeled.kind = FlightKind::Extra;
        } else {
            flight.kind = FlightKind::Extra;
        }
    }
    flights.push(flight);
}
