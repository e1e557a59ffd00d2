//! The methods of [`Interpreter`] that execute the statements about messages and links.
//!
//! These statements are relative to the state of the run: `drop Rumor` means the oldest rumor in flight, and
//! `links loss=10%` keeps all other options as they are. This module resolves them into inputs that carry a message ID
//! or a complete set of options.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::quotes::in_quotes;
use kvs_process::message::{Message, PacketLoss, RoundStep};
use kvs_process::random::Probability;
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{ClusterConfig, LinkOptions, OptionError};
use kvs_process::time::Span;

use super::{Interpreter, LineProblem};
use crate::schedule::MessageChoice;
use crate::schedule::arrivals::Arrivals;
use crate::schedule::vocabulary::{list_message_kinds, message_kinds};
use crate::world::{MessageStatus, Observer, World};
use crate::{Fate, Input, Links, Pattern, Refusal};

/// How long `deliver` and `await` wait for their message.
const MESSAGE_TIMEOUT: Span = Span::from_secs(10);

/// The maximum number of messages that an error lists.
const LISTED_MESSAGES_MAX: usize = 8;

impl Interpreter<'_> {
    /// Executes a statement such as `drop Rumor #2`.
    pub(super) fn apply_fate(
        &mut self,
        fate: Fate,
        pattern: Pattern,
        choice: &MessageChoice,
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        // Without a choice, `hold`, `release` and `drop all` apply to every matching message.
        if *choice == MessageChoice::default() {
            match fate {
                Fate::Hold => return self.act(Input::Hold(pattern), observer),
                Fate::Release => return self.act(Input::Release(pattern), observer),
                Fate::Drop if pattern == Pattern::default() => return self.drop_all(observer),
                _ => {}
            }
        }

        let input = if self.manual_network.is_some() {
            Input::Message {
                id: self.find_in_puzzle(&pattern, choice)?,
                fate,
            }
        } else {
            self.resolve_or_await_message(fate, pattern, choice, observer)?
        };
        self.act(input, observer)
    }

    /// Executes `await`: runs to the end of the instant at which the match with the number `count` reaches its end.
    pub(super) fn await_message(
        &mut self,
        pattern: &Pattern,
        count: u32,
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        let in_flight = self.list_alternatives(pattern, &MessageChoice::default());
        let deadline = self.world().now() + MESSAGE_TIMEOUT;
        let mut arrivals = Arrivals::default();
        let mut matches = 0;
        while matches < count as usize {
            if !self.runner.has_step_by(deadline) {
                self.check_kind_exists(pattern)?;
                return Err(LineProblem::NoSuchMessage { in_flight });
            }
            self.step(&mut (&mut *observer, &mut arrivals))?;
            matches += arrivals.take_matches(pattern);
        }
        self.run_for(Span::ZERO, observer)
    }

    fn drop_all(&mut self, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        for id in selectable_messages(&Pattern::default(), self.world()) {
            self.act(Input::Message { id, fate: Fate::Drop }, observer)?;
        }
        Ok(())
    }

    /// Finds the message that a statement selects in a puzzle. Without a number, that is the newest match rather than
    /// the oldest, because old messages that the reader never delivers stay in flight forever.
    fn find_in_puzzle(&self, pattern: &Pattern, choice: &MessageChoice) -> Result<Sequence, LineProblem> {
        let mut matches = self.messages_with_contents(pattern, choice);
        let id = match choice.number {
            Some(number) => matches.nth(number as usize - 1),
            None => matches.last(),
        };
        id.ok_or_else(|| LineProblem::NoSuchMessage {
            in_flight: self.list_alternatives(pattern, choice),
        })
    }

    /// Returns the input that applies `fate` to the chosen message. If nothing matches yet, `drop` applies
    /// to the next match, and `deliver` runs the simulation until the message is sent.
    fn resolve_or_await_message(
        &mut self,
        fate: Fate,
        pattern: Pattern,
        choice: &MessageChoice,
        observer: &mut dyn Observer,
    ) -> Result<Input, LineProblem> {
        let index = choice.number.map_or(0, |number| number as usize - 1);
        let find = |interpreter: &Self| interpreter.messages_with_contents(&pattern, choice).nth(index);
        if let Some(id) = find(self) {
            return Ok(Input::Message { id, fate });
        }
        if fate == Fate::Drop && index == 0 && choice.contents.is_none() {
            return Ok(Input::DropNext(pattern));
        }

        // List the messages before waiting, so that an error shows what was in flight when the line was reached.
        let in_flight = self.list_alternatives(&pattern, choice);
        if fate == Fate::Deliver {
            self.advance_past_answer(observer)?;
            if let Some(id) = self.step_until(MESSAGE_TIMEOUT, observer, find)? {
                return Ok(Input::Message { id, fate });
            }
        }

        self.check_kind_exists(&pattern)?;
        Err(LineProblem::NoSuchMessage { in_flight })
    }

    /// Fails if the pattern names a kind of message that the store never sends. If the protocol doesn't list its kinds,
    /// any kind passes.
    fn check_kind_exists(&self, pattern: &Pattern) -> Result<(), LineProblem> {
        let config = self.runner.config();
        if let Some(kind) = pattern.kind.as_deref()
            && !config.protocol.vocabulary().messages.is_empty()
            && !message_kinds(config).iter().any(|known| known.name == kind)
        {
            return Err(LineProblem::NoSuchKind {
                kind: kind.into(),
                known: list_message_kinds(config),
            });
        }
        Ok(())
    }

    /// Like [`selectable_messages`], but only those that have the contents that `choice` asks for.
    fn messages_with_contents(
        &self,
        pattern: &Pattern,
        choice: &MessageChoice,
    ) -> impl Iterator<Item = Sequence> + use<> {
        let mut ids: Vec<Sequence> = selectable_messages(pattern, self.world()).collect();
        if let Some(wanted) = &choice.contents {
            let mut messages = self.world().in_flight();
            messages.retain(|(_, _, envelope)| has_words(&self.contents_of(&envelope.message), wanted));
            ids.retain(|id| messages.iter().any(|(other, ..)| other == id));
        }
        ids.into_iter()
    }

    /// Describes a message as the event log does. A vote also names the value that it reports.
    fn contents_of(&self, message: &Message) -> String {
        let label = message.label();
        let text = match label.round() {
            Some((_, RoundStep::Yes { has, .. })) if !has.is_empty() => format!("{label}, has {has}"),
            _ => label.to_string(),
        };
        self.names.replace_ids(&text)
    }

    /// Lists the messages in flight for an error. If only their contents are wrong, lists just the pattern's matches.
    fn list_alternatives(&self, pattern: &Pattern, choice: &MessageChoice) -> String {
        let mut messages = self.world().in_flight();
        if choice.contents.is_some() && selectable_messages(pattern, self.world()).next().is_some() {
            messages.retain(|(_, _, envelope)| pattern.matches(envelope.from, envelope.to, &envelope.message));
        }
        let mut listed = Vec::new();
        for (_, status, envelope) in messages.iter().take(LISTED_MESSAGES_MAX) {
            let from = self.names.name(envelope.from);
            let to = self.names.name(envelope.to);
            let remark = match status {
                MessageStatus::Traveling(_) => "",
                MessageStatus::Held => " (held)",
                MessageStatus::Parked => " (waits for its sender's disk)",
            };
            let contents = match choice.contents {
                Some(_) => format!(" with {}", in_quotes(&self.contents_of(&envelope.message))),
                None => String::new(),
            };
            listed.push(format!("{} {from}->{to}{contents}{remark}", envelope.message.kind()));
        }

        match messages.len() {
            0 => "none".into(),
            1..=LISTED_MESSAGES_MAX => listed.join(", "),
            count => format!("{} and {} more", listed.join(", "), count - LISTED_MESSAGES_MAX),
        }
    }

    pub(super) fn change_all_links(
        &mut self,
        changes: &[(String, String)],
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        set_options(&mut self.link_defaults, changes)?;
        self.act(Input::LinksEverywhere(self.link_defaults.links), observer)
    }

    /// Applies `changes` to the given links. Each link keeps its other options, even if they differ between the links.
    pub(super) fn change_links(
        &mut self,
        links: Links,
        changes: &[(String, String)],
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        /// Changing the options of one link takes as long as this many events, because it validates the whole cluster.
        const EVENTS_PER_LINK: u64 = 10;

        self.count_events(EVENTS_PER_LINK * links.count())?;
        let directions = links.directions();
        let mut new_options = Vec::new();
        for &(from, to) in &directions {
            new_options.push(self.changed_options(*self.world().link_options(from, to), changes)?);
        }

        // A single input is enough if all links end up with the same options.
        let first = match new_options.first() {
            Some(first) => *first,
            None => self.changed_options(self.link_defaults.links, changes)?,
        };
        if new_options.iter().all(|options| *options == first) {
            return self.act(Input::LinksBetween(links, first), observer);
        }

        for ((from, to), options) in directions.into_iter().zip(new_options) {
            let link = Links::OneWay {
                from: vec![from],
                to: vec![to],
            };
            self.act(Input::LinksBetween(link, options), observer)?;
        }
        Ok(())
    }

    fn changed_options(&self, options: LinkOptions, changes: &[(String, String)]) -> Result<LinkOptions, OptionError> {
        let mut config = ClusterConfig {
            links: options,
            ..self.link_defaults.clone()
        };
        set_options(&mut config, changes)?;
        Ok(config.links)
    }

    /// Sets how often requests and replies are lost. A rate that is `None` keeps its current value.
    pub(super) fn set_packet_loss(
        &mut self,
        requests: Option<Probability>,
        replies: Option<Probability>,
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        let current = self.runner.sim().packet_loss().ok_or(Refusal::NoPacketLoss)?;
        let requests = requests.unwrap_or(current.requests);
        let replies = replies.unwrap_or(current.replies);
        self.act(Input::PacketLoss(PacketLoss { requests, replies }), observer)
    }
}

/// Returns the IDs of the messages that a statement with this pattern can select, oldest first. A message that is still
/// waiting for its sender's disk to sync has not been sent yet, so it doesn't count.
pub(crate) fn selectable_messages(pattern: &Pattern, world: &World) -> impl Iterator<Item = Sequence> + use<> {
    pattern
        .find(world)
        .into_iter()
        .filter(|(_, status)| *status != MessageStatus::Parked)
        .map(|(id, _)| id)
}

/// Whether `words` occur in a text, and aren't only a part of longer words. So `x=1` isn't found in `x=12`. Cards
/// write it as `x = 1`, which means the same.
fn has_words(text: &str, words: &str) -> bool {
    let [text, words] = [text, words].map(|text| text.replace(" = ", "="));
    text.match_indices(&words).any(|(start, _)| {
        let (before, after) = (&text[..start], &text[start + words.len()..]);
        !before.ends_with(char::is_alphanumeric) && !after.starts_with(char::is_alphanumeric)
    })
}

/// Sets options by name, and validates the resulting configuration.
fn set_options(config: &mut ClusterConfig, changes: &[(String, String)]) -> Result<(), OptionError> {
    for (name, value) in changes {
        config.set(name, value)?;
    }
    config.validate()
}
