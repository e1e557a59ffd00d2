//! Answers a move of a user who is the network: what the receivers have done, and why.
//!
//! A move has an instant of its own, so its answer covers the steps of that instant. `reaction` sorts them by node,
//! `headline` tells what the nodes get and send, and `reason` explains the reaction that needs it most.

mod headline;
mod reaction;
mod reason;

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::discriminant;

use kvs_process::message::{Caption, Routine};
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_process::time::{Span, Time};
use kvs_sim::words::span;
use kvs_sim::world::{MessageStatus, World};
use kvs_sim::{Fate, Input, Recording, Replay, WAIT_MAX};

use self::headline::{HeadlineWriter, quote};
use self::reaction::Reaction;
use self::reason::ReasonWriter;
use super::Episode;
use super::actions::ActionNarrator;
use super::lookahead::Lookahead;
use crate::lesson::{BlindSpot, Choice, Consequence, Ending, Lesson};
use crate::narrator::{InsightWeight, Narration, Narrator, Quoting, Topic};

/// The answer to a move.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    caption: Caption,
    /// Why the store has the wait that the move has ended or left open, in the store's words. It may be empty.
    principle: &'static str,
    /// The tallies and the updates up to the move. It has no rounds.
    pub episode: Episode,
}

impl Answer {
    /// How long before a move the replay should begin, so that the answer knows the causes of most waiting messages.
    pub const LOOKBACK: Span = Span::from_secs(1);

    /// Answers the move that `recording` has at `instant`. `replay` must be before that instant. `crashed` is as for
    /// [`Episode::find`].
    pub fn find(replay: Replay, crashed: &[(NodeId, Replay)], recording: &Recording, instant: Time) -> Self {
        let lookahead = Lookahead::record(replay, crashed, recording, Some(instant), None);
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

    /// Returns all that there is to say after the move. `lesson` has the request that the move has ended, if any, and
    /// `hidden` is the [consequence of this moment](Consequence::of_moment).
    pub fn narrate(
        &self,
        lesson: &Lesson<'_>,
        hidden: Option<&Consequence>,
        recording: &Recording,
        world: &World,
    ) -> Narration {
        let mut narration = Narration::from(&self.caption);
        if let Ending::Request(request) = lesson.ending {
            let of_request = lesson.narrate(recording, world);
            let cause = of_request.about(&[Topic::Cause]);
            if !lesson.consequences.is_empty() {
                narration.set_caption(&Caption::new(&of_request.headline).because(cause));
            } else if request.reply().is_some() && !cause.is_empty() {
                narration.set_caption(&self.caption.clone().because(cause));
            }
            narration.add(Topic::Principle, of_request.about(&[Topic::Principle]));
        } else if recording.config.rules_off().is_empty() {
            narration.add(Topic::Principle, self.principle);
        }

        let is_told =
            |hidden: &Consequence| lesson.consequences.first().map(discriminant) == Some(discriminant(hidden));
        if let Some(choice) = Choice::find(recording, self.episode.last_step) {
            choice.add_to(&mut narration, recording);
        } else if let Some(hidden) = hidden {
            if !is_told(hidden) {
                hidden.add_to(&mut narration, recording, world);
            }
        } else if let Some(blind_spot) = BlindSpot::find(&recording.config, world) {
            narration.add(Topic::Insight(InsightWeight::Minor), blind_spot.describe(recording));
        }
        narration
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
            Input::Call { client, .. } => self.reactions().unwrap_or_else(|| {
                let name = self.narrator.name(*client);
                Caption::new(format!("{name}'s request has to wait.")).because(format!(
                    "{name} sends one request at a time, and the last has no reply yet."
                ))
            }),
            Input::Message {
                fate: Fate::Drop | Fate::Duplicate,
                ..
            } => self.fault(),
            Input::Message { .. } | Input::Fire { .. } => {
                self.reactions().unwrap_or_else(|| Caption::new("Nothing changes."))
            }
            Input::Crash(server) if self.has_mail(*server) => {
                let name = self.narrator.name(*server);
                self.fault().because(format!(
                    "The messages for {name} stay in the network. You can deliver them once it restarts."
                ))
            }
            _ => self.fault(),
        }
    }

    /// Whether the network holds a message for this server.
    fn has_mail(&self, server: NodeId) -> bool {
        let mut messages = self.lookahead.end.sim().world().in_flight().into_iter();
        messages.any(|(_, status, envelope)| status == MessageStatus::Held && envelope.to == server)
    }

    fn after_waiting(&self, time: Span) -> Caption {
        if time >= WAIT_MAX {
            return Caption::new(format!("After {}, nothing has changed.", span(time)));
        }
        let time = span(time);
        match self.reactions() {
            Some(caption) => Caption::new(format!("After {time}, {}", caption.headline))
                .because(self.unseen_delivery().unwrap_or(caption.reason)),
            None => Caption::new(format!("Time moves on by {time}.")),
        }
    }

    /// Says why a message has arrived that the user hasn't delivered, if one has.
    fn unseen_delivery(&self) -> Option<String> {
        let received = self.lead()?.reaction.received.first()?;
        let message = quote(received);
        if self.lookahead.config().role(received.from) == Role::Proxy {
            return Some(format!(
                "{message} didn't wait for you, because a proxy only passes it on."
            ));
        }
        let is_routine = received.message.label().look().routine != Routine::Never;
        is_routine.then(|| format!("{message} didn't wait for you, because it is routine and changes nothing there."))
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
