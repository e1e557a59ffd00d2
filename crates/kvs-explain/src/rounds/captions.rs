//! Gives each round its name, its headline and its reason.
//!
//! A store words its own messages. The narrator words what all stores share: requests, replies and timeouts. A
//! reason is either a rule that the store states, or is made from [`Fact`]s.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Caption, Message, RoundContext, Tone};
use kvs_process::model::{KVSOperation, Response};
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_sim::words::capitalize;

use super::actions::ActionNarrator;
use super::facts::{Fact, FactFinder, Facts};
use super::grouping::{Member, is_duplicate};
use super::lookahead::Lookahead;
use super::pills::pill_of;
use super::reasons::reason;
use super::selection::{Draft, Subject};
use crate::events::{Absence, Change, Step, Transmission, Trigger, When};
use crate::narrator::{Narrator, Quoting, changes, messages, requests, waits};

/// The words of a round, and what they rest on.
pub(super) struct Wording {
    pub name: String,
    pub caption: Caption,
    pub facts: Facts,
}

/// Words the rounds of an episode, one after another.
pub(super) struct RoundNarrator<'a> {
    lookahead: &'a Lookahead<'a>,
    narrator: Narrator<'a>,
    /// The nodes that a reason has named as out of reach since the user's last fault.
    told_absences: SortedMap<NodeId, Absence>,
}

impl<'a> RoundNarrator<'a> {
    pub(super) fn new(lookahead: &'a Lookahead<'a>) -> Self {
        Self {
            lookahead,
            narrator: Narrator::new(&lookahead.log, lookahead.recording, Quoting::Brief),
            told_absences: SortedMap::new(),
        }
    }

    pub(super) fn word(&mut self, draft: &Draft) -> Wording {
        let finder = FactFinder {
            lookahead: self.lookahead,
            draft,
        };
        let mut losses = draft
            .members
            .iter()
            .filter_map(|member| self.lookahead.losses.get(&member.message));
        let near = losses.find(|loss| !loss.near.is_empty()).map(|loss| loss.near.clone());
        self.narrator.near = near.unwrap_or_default();

        let mut wording = match &draft.subject {
            Subject::Inputs(steps) => {
                self.told_absences.clear();
                self.action(steps)
            }
            Subject::Timeout(step) => self.timeout(&self.lookahead.log.steps[*step], &finder),
            Subject::Call(_) | Subject::Messages => self.messages(&finder),
        };

        if !wording.facts.is_empty() {
            wording.caption.reason = reason(&wording.facts, &self.narrator);
        }
        for text in [
            &mut wording.name,
            &mut wording.caption.headline,
            &mut wording.caption.reason,
        ] {
            *text = self.narrator.naming.apply(text);
        }
        wording
    }

    fn action(&self, steps: &[usize]) -> Wording {
        let narrator = ActionNarrator {
            lookahead: self.lookahead,
            narrator: &self.narrator,
        };
        let (name, caption) = narrator.word(steps);
        Wording {
            name: name.into(),
            caption,
            facts: Vec::new(),
        }
    }

    fn timeout(&self, step: &Step, finder: &FactFinder<'_>) -> Wording {
        let name = self.narrator.name(step.node);
        let (reason, is_action) = match &step.trigger {
            Trigger::Timer(timer) => (timer.label().reason, timer.label().is_action),
            _ => ("", false),
        };
        let is_plain_timeout = !reason.is_empty() && !is_action;
        let rule = if self.lookahead.follows_rules { reason } else { "" };
        let change = step.changes.iter().find(|change| change.is_about_role());
        let caption = match change {
            Some(Change::SteppedDown) => Caption::new(format!("{name} steps down.")),
            Some(Change::Elected(..)) => Caption::new(format!("{name} times out, and takes over.")).because(rule),
            Some(Change::Role(role, _)) => Caption::new(format!(
                "{name} times out, and becomes {}.",
                changes::with_article(*role)
            ))
            .because(rule),
            _ if is_plain_timeout => Caption::new(format!("{name} times out.")).because(rule),
            _ => {
                let mut text = self.narrator.paragraph();
                self.narrator.add_trigger(step, &mut text);
                Caption::new(text.finish()).because(rule)
            }
        };
        let mut facts = Vec::new();
        if caption.reason.is_empty() {
            facts.extend(finder.decision_in(step));
        }
        Wording {
            name: "timeout".into(),
            caption,
            facts,
        }
    }

    fn messages(&mut self, finder: &FactFinder<'_>) -> Wording {
        let completion = finder.completion();
        let lead = self.lead(finder.draft, finder.last_completion());
        let sent = &self.lookahead.log.messages[lead];
        let is_from_client = !self.lookahead.config().is_server(sent.from);

        let (mut caption, fact) = if is_duplicate(sent) {
            (self.duplicate(sent), finder.decision())
        } else if is_from_client && let Some(request) = sent.message.as_request() {
            let caption = self.request(finder.draft, lead, &request.op);
            let fact = match finder.destination() {
                _ if sent.is_retry || caption.is_decisive => None,
                None if caption.reason.is_empty() => finder.wait(),
                destination => destination,
            };
            (caption, fact)
        } else if let Some(caption) = self.reply(lead) {
            let basis = match sent.message.as_response() {
                Some(_) => finder.basis_of_reply(lead),
                None => finder.basis_of_redirect(lead),
            };
            (caption, basis)
        } else {
            let caption = self.peer_messages(finder.draft, lead, completion.is_some());
            let is_refusal = pill_of(&sent.message).tone == Tone::No;
            let refusers_reason = finder.decision_behind(lead).filter(|_| is_refusal);
            let fact = if caption.reason.is_empty() {
                refusers_reason
                    .or_else(|| finder.decision())
                    .or(completion)
                    .or_else(|| finder.wait())
            } else if caption.is_decisive {
                None
            } else if is_refusal && finder.draft.members.len() == 1 {
                refusers_reason
            } else {
                finder.telling_decision()
            };
            (caption, fact)
        };
        let mut facts = finder.deposition();
        caption.is_decisive |= !facts.is_empty() || matches!(fact, Some((_, Fact::Decides(..))));
        if facts.is_empty() {
            facts.extend(fact);
        }

        let losses = finder.losses(lead);
        let is_new_fault = !caption.is_decisive && self.note_losses(&losses);
        if self.is_decided_by(&losses, finder.draft) {
            caption.is_decisive = true;
            facts = losses;
        } else if is_new_fault {
            facts = losses;
        }
        Wording {
            name: pill_of(&sent.message).text,
            caption,
            facts,
        }
    }

    /// Remembers that a reason tells of these losses. Returns false if earlier reasons have named all their receivers.
    fn note_losses(&mut self, losses: &Facts) -> bool {
        let mut is_news = false;
        for (_, fact) in losses {
            is_news |= match *fact {
                Fact::Lost { to, why: Some(why), .. } => self.told_absences.insert(to, why) != Some(why),
                Fact::Lost { why: None, .. } => true,
                _ => false,
            };
        }
        is_news
    }

    /// Whether lost messages swallow a whole round, or leave a server without the answers that it needs.
    fn is_decided_by(&self, losses: &Facts, draft: &Draft) -> bool {
        let is_hopeless = losses
            .iter()
            .any(|(_, fact)| matches!(fact, Fact::Lacks(lack) if lack.is_hopeless()));
        let last = draft.members.last().map(|member| member.message);
        let is_lost = |message: usize| self.lookahead.losses.contains_key(&message);
        let is_dead_end = draft.members.iter().all(|member| is_lost(member.message))
            || last.is_some_and(|last| is_lost(last) && self.lookahead.log.broadcast_of(last).len() == 1);
        is_hopeless || is_dead_end
    }

    /// Returns the index of the message that words a round. `decided` is when its receivers have enough answers.
    fn lead(&self, draft: &Draft, decided: Option<When>) -> usize {
        let messages = &self.lookahead.log.messages;
        let rank = |message: usize| messages[message].message.label().pill().map_or(0, |pill| pill.rank);
        let weight = |message: &usize| {
            let is_in_time = decided.is_none_or(|decided| self.lookahead.end_of(*message) <= Some(decided));
            let counts = is_in_time && messages[*message].handled_in().is_some();
            // If the answers aren't enough, a refusal says why.
            let explains_failure = decided.is_none() && pill_of(&messages[*message].message).tone == Tone::No;
            // Among equal answers, the one to the message that has worded the round before carries the story on.
            let rank_of_question = self.lookahead.log.cause_of(*message).map(rank);
            (counts, explains_failure, rank(*message), rank_of_question)
        };
        // The reply that a client gets is the one that a proxy has passed on.
        let forwarded = draft.members.iter().find(|member| member.is_forwarded);
        let original = forwarded.and_then(|member| self.lookahead.log.cause_of(member.message));
        let originals = draft.members.iter().filter(|member| !member.is_forwarded);
        let best = originals.map(|member| member.message).rev().max_by_key(weight);
        let is_reply = |message: &usize| messages[*message].message.as_response().is_some();
        original.filter(is_reply).or(best).unwrap_or(draft.members[0].message)
    }

    fn duplicate(&self, sent: &Transmission) -> Caption {
        let receiver = self.narrator.name(sent.to);
        let pill = pill_of(&sent.message).text;
        Caption::new(format!("{receiver} gets “{pill}” a second time.")).because("The network has duplicated it.")
    }

    fn request(&self, draft: &Draft, message: usize, op: &KVSOperation) -> Caption {
        let log = &self.lookahead.log;
        let sent = &log.messages[message];
        let client = self.narrator.name(sent.from);
        let server = self.narrator.name(sent.to);
        let sending = sent.ancestry.cause.map(|step| &log.steps[step]);
        if sent.is_retry {
            return match sending {
                Some(step) if matches!(step.trigger, Trigger::Timer(_)) => {
                    let headline = if step.fails_over() {
                        format!("{client} gets no reply, and switches to {server}.")
                    } else {
                        format!("{client} is still waiting, and tries {server}.")
                    };
                    let reason = step.obstacle.as_ref().map(|why| waits::obstacle(why, &self.narrator));
                    Caption::new(headline).because(reason.unwrap_or_else(|| "No reply has arrived in time.".into()))
                }
                _ => Caption::new(format!("{client} tries {server}.")).because("It is still the same request."),
            };
        }

        let config = self.lookahead.config();
        let forwarded: Vec<&Member> = draft.members.iter().filter(|member| member.is_forwarded).collect();
        let server = match forwarded[..] {
            [only] => format!("{}, via {server}", self.narrator.name(log.messages[only.message].to)),
            _ => server.into(),
        };
        let headline = format!("{client} {}.", requests::sending(op, &server));
        if sending.is_some_and(|step| step.ends_operation() && step.message().is_none()) {
            return Caption::new(headline)
                .because(format!("{client} has given up on the request before this one."))
                .decisive();
        }
        if let Some(forward) = forwarded.first() {
            return Caption::new(headline).because(self.peer_messages(draft, forward.message, false).reason);
        }
        let reason = if config.servers == 1 {
            "One server holds the only copy."
        } else if config.replication().gossips() && config.sharding.is_none() {
            "Any replica may take a request."
        } else if config.role(sent.to) == Role::Proxy {
            "A client only needs to know the proxy."
        } else {
            ""
        };
        Caption::new(headline).because(reason)
    }

    /// Words a server's reply to a request. Returns `None` for any other message.
    fn reply(&self, message: usize) -> Option<Caption> {
        let sent = &self.lookahead.log.messages[message];
        let server = self.narrator.name(sent.from);
        let client = self.narrator.name(sent.message.replied_to()?.client.node);
        let headline = match sent.message {
            _ if let Some(headline) = self.last_words(message) => headline,
            Message::Redirect { to: Some(other), .. } => {
                format!("{server} tells {client} to ask {} instead.", self.narrator.name(other))
            }
            Message::Redirect { to: None, .. } => format!("{server} tells {client} to try another server."),
            _ => {
                let Response { id, result, .. } = &**sent.message.as_response()?;
                if let Some(refusal) = result.refusal() {
                    let caption = Caption::new(format!("{server} refuses {client}'s request."));
                    return Some(caption.because(capitalize(format!("{refusal}."))));
                }
                // A client library may have sent another request than the user has made.
                let earlier = self.lookahead.log.messages[..message].iter();
                let request = earlier
                    .filter_map(|sent| sent.message.as_request())
                    .rfind(|request| request.id == *id);
                format!(
                    "{server} {}.",
                    requests::answering(client, request.map(|request| &request.op), result)
                )
            }
        };
        Some(Caption::new(headline))
    }

    fn peer_messages(&self, draft: &Draft, lead: usize, completes_wait: bool) -> Caption {
        let messages = &self.lookahead.log.messages;
        let sent = &messages[lead];
        let mut copies = vec![lead];
        for member in draft.members.iter().filter(|member| !member.is_forwarded) {
            // One broadcast may have different contents for its receivers, such as an entry and a mere heartbeat.
            let other = &messages[member.message];
            if other.from == sent.from && pill_of(&other.message).text == pill_of(&sent.message).text {
                copies.push(member.message);
            }
        }

        let receivers = self.narrator.receivers(&copies);
        let op = self.lookahead.owner(lead).map(|request| &request.op);
        let context = RoundContext {
            sender: self.narrator.name(sent.from),
            receiver: self.narrator.name(sent.to),
            receivers: &receivers,
            is_read: op.is_some_and(|op| !op.is_write()),
            completes_wait: completes_wait && sent.handled_in().is_some(),
            is_unanimous: self.is_unanimous(draft, lead),
            follows_rules: self.lookahead.follows_rules,
        };
        if let Some(headline) = self.last_words(lead).or_else(|| self.lost_answer(lead)) {
            return Caption::new(headline);
        }
        let Some(mut caption) = sent.message.label().caption(&context) else {
            if sent.carries_request() {
                return Caption::new(format!("{} passes the request on to {receivers}.", context.sender));
            }
            let message = messages::quote(&sent.message, Quoting::Brief);
            return Caption::new(format!("{} sends {message} to {receivers}.", context.sender));
        };
        if !self.lookahead.follows_rules {
            caption.reason.clear();
        }
        if let Some(fate) = self.fate_of_all(draft) {
            caption.headline = format!("{}, but {fate}.", caption.headline.trim_end_matches('.'));
        }
        caption
    }

    /// Returns a clause for a round in which no message gets to another node. A store words its messages as if they
    /// arrived, and a headline may be shown without its reason.
    fn fate_of_all(&self, draft: &Draft) -> Option<&'static str> {
        let members = draft
            .members
            .iter()
            .map(|member| &self.lookahead.log.messages[member.message]);
        let outgoing: Vec<&Transmission> = members.filter(|sent| sent.from != sent.to).collect();
        match outgoing[..] {
            _ if outgoing.iter().any(|sent| sent.loss().is_none()) => None,
            [] => None,
            [_] => Some("the message is lost"),
            _ => Some("the messages are lost"),
        }
    }

    fn is_unanimous(&self, draft: &Draft, lead: usize) -> bool {
        let messages = &self.lookahead.log.messages;
        let members = || draft.members.iter().map(|member| &messages[member.message]);
        let text = pill_of(&messages[lead].message).text;
        members().any(|sent| sent.from != messages[lead].from)
            && members().all(|sent| pill_of(&sent.message).text == text)
    }

    /// Returns a headline for a message whose sender has crashed since. The usual one would have that sender act.
    fn last_words(&self, message: usize) -> Option<String> {
        let log = &self.lookahead.log;
        let sent = &log.messages[message];
        let end = self.lookahead.end_of(message)?;
        let is_later_crash = |step: &Step| {
            let is_in_between = sent.sent <= step.at.time && step.progress <= end.progress;
            step.node == sent.from && matches!(step.trigger, Trigger::Crash { .. }) && is_in_between
        };
        if !log.steps.iter().any(is_later_crash) {
            return None;
        }
        let sender = self.narrator.name(sent.from);
        let pill = pill_of(&sent.message).text;
        Some(format!("{sender} sent “{pill}” just before its crash."))
    }

    /// Returns a headline for an answer that is lost. The store's own would have the receiver count it.
    fn lost_answer(&self, message: usize) -> Option<String> {
        let log = &self.lookahead.log;
        let sent = &log.messages[message];
        if sent.loss().is_none() || !log.is_answer(message) {
            return None;
        }
        let sender = self.narrator.name(sent.from);
        let receiver = self.narrator.name(sent.to);
        let pill = pill_of(&sent.message).text;
        Some(format!("{sender} answers {receiver} with “{pill}”."))
    }
}
