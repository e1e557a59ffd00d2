//! Answers a move of a user who is the network: what the receivers have done, and why.
//!
//! A move has an instant of its own, so its answer covers the steps of that instant. `reaction` sorts them by node,
//! `headline` tells what the nodes get and send, and `reason` explains the reaction that needs it most.

mod headline;
mod reaction;
mod reason;

use alloc::vec::Vec;

use kvs_process::message::Caption;
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_process::time::{Span, Time};
use kvs_sim::WAIT_MAX;
use kvs_sim::words::span;
use kvs_sim::{Fate, Input, Recording, Replay};

use self::headline::{HeadlineWriter, quote};
use self::reaction::Reaction;
use self::reason::ReasonWriter;
use super::Episode;
use super::actions::ActionNarrator;
use super::lookahead::Lookahead;
use crate::events::Transmission;
use crate::narrator::{Narrator, Quoting};

/// The answer to a move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The words above the stage.
    pub caption: Caption,
    /// Why the store has the wait that the move has ended or left open, in the store's words. It may be empty.
    pub principle: &'static str,
    /// The tallies and the updates up to the move. It has no rounds.
    pub episode: Episode,
}

impl Answer {
    /// How long before a move the replay should begin, so that the answer knows the causes of most waiting messages.
    pub const LOOKBACK: Span = Span::from_secs(1);

    /// Answers the move that `recording` has at `instant`. `replay` must be before that instant. `crashed` is as for
    /// [`Episode::find`].
    pub fn find(replay: Replay, crashed: &[(NodeId, Replay)], recording: &Recording, instant: Time) -> Self {
        let lookahead = Lookahead::record(replay, crashed, recording, Some(instant));
        let narrator = MoveNarrator::new(&lookahead, instant);
        let mut caption = narrator.caption();
        caption.headline = narrator.narrator.naming.apply(&caption.headline);
        caption.reason = narrator.narrator.naming.apply(&caption.reason);
        Self {
            caption,
            principle: narrator.lead().map_or("", |lead| lead.principle()),
            episode: Episode::new(Vec::new(), lookahead),
        }
    }
}

struct MoveNarrator<'a> {
    lookahead: &'a Lookahead<'a>,
    narrator: Narrator<'a>,
    instant: Time,
    reactions: Vec<Reaction<'a>>,
}

impl<'a> MoveNarrator<'a> {
    fn new(lookahead: &'a Lookahead<'a>, instant: Time) -> Self {
        let mut reactions = Reaction::find_all(lookahead, instant);
        // A proxy only passes things on.
        let is_proxy = |reaction: &Reaction<'_>| lookahead.config().role(reaction.node) == Role::Proxy;
        if !reactions.iter().all(is_proxy) {
            reactions.retain(|reaction| !is_proxy(reaction));
        }
        Self {
            lookahead,
            narrator: Narrator::new(&lookahead.log, lookahead.recording, Quoting::Brief),
            instant,
            reactions,
        }
    }

    fn caption(&self) -> Caption {
        let inputs = self.lookahead.recording.inputs();
        let end = inputs.partition_point(|(at, _)| at.time <= self.instant);
        let [earlier @ .., (_, last)] = &inputs[..end] else {
            return introduction();
        };
        match last {
            // A puzzle's rule that holds all messages ends when the zoo takes over.
            Input::Release(_) if matches!(earlier.last(), Some((_, Input::ByHand(true)))) => introduction(),
            Input::ByHand(_) => {
                let switch = earlier.iter().rfind(|(_, input)| matches!(input, Input::ByHand(_)));
                match (switch, earlier.last()) {
                    (Some((_, Input::ByHand(true))), Some((at, _))) => self.after_waiting(self.instant.since(at.time)),
                    _ => introduction(),
                }
            }
            Input::Message {
                id,
                fate: fate @ (Fate::Drop | Fate::Duplicate),
            } => {
                let message = self.lookahead.log.messages.iter().find(|sent| sent.id == *id);
                message.map_or_else(introduction, |message| self.interference(*fate, message))
            }
            Input::Call { client, .. } => self.reactions().unwrap_or_else(|| {
                let name = self.narrator.name(*client);
                Caption::new(format!("{name}'s request has to wait.")).because(format!(
                    "{name} sends one request at a time, and the last has no reply yet."
                ))
            }),
            Input::Message { .. } | Input::Fire { .. } => {
                self.reactions().unwrap_or_else(|| Caption::new("Nothing changes."))
            }
            _ => self.fault(),
        }
    }

    fn after_waiting(&self, time: Span) -> Caption {
        if time >= WAIT_MAX {
            return Caption::new(format!("After {}, nothing has changed.", span(time)));
        }
        let time = span(time);
        match self.reactions() {
            Some(caption) => Caption::new(format!("After {time}, {}", caption.headline)).because(caption.reason),
            None => Caption::new(format!("Time moves on by {time}.")),
        }
    }

    fn interference(&self, fate: Fate, message: &Transmission) -> Caption {
        let sender = self.narrator.name(message.from);
        let receiver = self.narrator.name(message.to);
        let message = format!("{} from {sender} to {receiver}", quote(message));
        match fate {
            Fate::Duplicate => Caption::new(format!("The network duplicates {message}."))
                .because("You can deliver each copy whenever you like."),
            _ => Caption::new(format!("The network loses {message}.")).because("Neither of them is told."),
        }
    }

    fn fault(&self) -> Caption {
        let steps = self.lookahead.log.steps.iter().enumerate();
        let faults = steps.filter(|(_, step)| step.at.time == self.instant && step.is_intervention());
        let indices: Vec<usize> = faults.map(|(index, _)| index).collect();
        if indices.is_empty() {
            return introduction();
        }
        let narrator = ActionNarrator {
            lookahead: self.lookahead,
            narrator: &self.narrator,
        };
        let (_, caption) = narrator.word(&indices);
        caption
    }

    /// Tells what the nodes do at the instant of the move. Returns `None` if there is nothing to tell.
    fn reactions(&self) -> Option<Caption> {
        let lead = self.lead()?;
        let writer = HeadlineWriter {
            narrator: &self.narrator,
            requests: &self.lookahead.requests,
        };
        let headline = writer.write(&self.reactions, lead.reaction.node);
        Some(Caption::new(headline).because(lead.write()))
    }

    /// Picks the reaction that most needs a reason. In a tie, that is the first.
    fn lead(&self) -> Option<ReasonWriter<'_>> {
        let writers = self.reactions.iter().map(|reaction| ReasonWriter {
            lookahead: self.lookahead,
            narrator: &self.narrator,
            reaction,
        });
        writers.rev().max_by_key(ReasonWriter::urgency)
    }
}

fn introduction() -> Caption {
    Caption::new("You are the network, and time stands still.")
        .because("Messages wait until you deliver them. Servers time out only if you make them, or let time pass.")
}
