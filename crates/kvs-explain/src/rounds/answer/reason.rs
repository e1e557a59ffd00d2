//! Words why a node has reacted to a move as it has, from its decisions, its changes, its waits and the store's rules.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem;

use kvs_process::message::{Caption, Message, RoundContext, Tone};
use kvs_process::status::{Need, Wait};
use kvs_sim::words::capitalize;
use kvs_sim::world::World;

use super::reaction::Reaction;
use crate::events::{Absence, Change, Lateness, Obstacle, Shortfall, Step, Transmission, Trigger, waits_of};
use crate::narrator::{Narrator, join, waits};
use crate::rounds::lookahead::Lookahead;
use crate::rounds::pills::pill_of;

/// A sentence is left out if it would make the reason longer than this many bytes.
const LEN_MAX: usize = 190;

pub(super) struct ReasonWriter<'a> {
    pub lookahead: &'a Lookahead<'a>,
    pub narrator: &'a Narrator<'a>,
    pub reaction: &'a Reaction<'a>,
}

impl<'a> ReasonWriter<'a> {
    /// Returns a key that is the greater, the more the reaction needs a reason.
    pub(super) fn urgency(&self) -> [bool; 5] {
        let steps = &self.reaction.steps;
        [
            self.unguarded().is_some(),
            self.reaction.completion().is_some() || steps.iter().any(|step| step.ends_operation()),
            self.reaction.refusal().is_some(),
            self.decision().is_some(),
            self.reaction.changes().next().is_some(),
        ]
    }

    /// Returns the reason, with the most telling sentences first.
    pub(super) fn write(&self) -> String {
        let sentences = match self.reaction.completion() {
            Some(step) => self.explain_completion(step),
            None => vec![
                self.timer_action(),
                self.decisions().or_else(|| self.explain_silence()),
                self.describe_shortfall().or_else(|| self.losses()),
                self.rule(),
            ],
        };

        let mut reason = self.unguarded().unwrap_or_default();
        for sentence in sentences.into_iter().flatten() {
            let fits = reason.is_empty() || reason.len() + sentence.len() < LEN_MAX;
            if fits && !reason.contains(sentence.trim()) {
                reason = join([reason, sentence]);
            }
        }
        reason
    }

    /// Returns the store's reason for the wait that the reaction has ended, or that still holds the node up.
    pub(super) fn principle(&self) -> &'static str {
        let completed = self.reaction.completion().and_then(|step| step.completed_wait.as_ref());
        let open = || Some(self.shortfall()?.wait.reason);
        completed.map(|wait| wait.reason).or_else(open).unwrap_or_default()
    }

    fn name(&self) -> &str {
        self.narrator.name(self.reaction.node)
    }

    /// Returns the world after the move.
    fn world(&self) -> &World {
        self.lookahead.end.sim().world()
    }

    /// Returns the sentences for a `step` that has brought the last answer for a wait.
    fn explain_completion(&self, step: &Step) -> Vec<Option<String>> {
        // The store's reason takes all of its rules for granted.
        if !self.lookahead.follows_rules {
            return vec![self.decisions(), self.losses()];
        }
        let answer = self.most_telling_answer(step);
        match answer.and_then(|answer| self.stores_caption(answer, true)) {
            Some(caption) if caption.is_decisive => {
                let last_mark = step.decisions(self.narrator.config).pop();
                let decision = last_mark.map(|mark| format!("{} {}.", self.name(), mark.0));
                vec![Some(caption.headline), Some(caption.reason), decision]
            }
            caption => vec![self.decisions(), caption.map(|caption| caption.reason), self.losses()],
        }
    }

    /// Returns the answer with the highest rank among those that a completed wait has counted, in whichever move.
    fn most_telling_answer(&self, step: &Step) -> Option<&'a Transmission> {
        let log = &self.lookahead.log;
        let last = &log.messages[step.message()?];
        let question = |answer: usize| log.cause_of(answer).map(|question| &log.messages[question].message);
        let same_question = question(step.message()?);

        let earlier = log
            .steps
            .iter()
            .filter(|other| other.node == step.node && other.progress <= step.progress);
        let answers = earlier.filter_map(Step::message).filter(|answer| {
            log.messages[*answer].message.kind() == last.message.kind()
                && same_question.is_some()
                && question(*answer) == same_question
        });
        let answers = answers.map(|answer| &log.messages[answer]).chain([last]);
        answers.max_by_key(|answer| pill_of(&answer.message).rank)
    }

    /// Returns the store's rule for the node's refusal, for its timer, for what it has got, or else for what it sends.
    fn rule(&self) -> Option<String> {
        let first = self.reaction.steps[0];
        // The rule for a round is about its usual course, and not about giving up.
        let steps_down = self.reaction.changes().any(|change| *change == Change::SteppedDown);
        // A client's decision already has the reason for its timeout.
        let is_explained = self.decision().is_some() && !self.narrator.config.is_server(self.reaction.node);
        if !self.lookahead.follows_rules || steps_down || is_explained || first.obstacle.is_some() {
            return None;
        }
        let rule_of = |message: &Transmission| Some(self.stores_caption(message, false)?.reason);
        if let Some(refusal) = self.reaction.refusal() {
            return rule_of(refusal);
        }
        if let Trigger::Timer(timer) = &first.trigger
            && !timer.label().reason.is_empty()
        {
            return Some(timer.label().reason.into());
        }

        let Reaction { received, sent, .. } = self.reaction;
        let received = received.iter().max_by_key(|sent| pill_of(&sent.message).rank);
        let received = received.filter(|received| match pill_of(&received.message).tone {
            Tone::Yes => false,
            Tone::No => true,
            Tone::Neutral => self.reaction.has_effect() || self.is_heeded_heartbeat(),
        });
        received.into_iter().chain(sent.first()).find_map(|message| {
            rule_of(message)
                .filter(|rule| !rule.is_empty())
                .or_else(|| self.refusers_reason(message))
        })
    }

    /// If the node has got a refusal, returns the decision with which its sender has sent it.
    fn refusers_reason(&self, sent: &Transmission) -> Option<String> {
        let is_refusal = sent.to == self.reaction.node && pill_of(&sent.message).tone == Tone::No;
        let sending = &self.lookahead.log.steps[sent.ancestry.cause.filter(|_| is_refusal)?];
        let mark = *sending.decisions(self.narrator.config).first()?;
        Some(format!("{} {}.", self.narrator.name(sent.from), mark.0))
    }

    /// Says what a server does when its timer fires, unless it states a decision, or the timer has a rule.
    fn timer_action(&self) -> Option<String> {
        let Trigger::Timer(timer) = &self.reaction.steps[0].trigger else {
            return None;
        };
        let label = timer.label();
        let is_telling = label.is_action && label.reason.is_empty() && self.decision().is_none();
        is_telling.then(|| format!("{} {label}.", self.name()))
    }

    /// Whether the node gets a heartbeat, and has no objection.
    fn is_heeded_heartbeat(&self) -> bool {
        let is_heartbeat = |received: &&Transmission| received.message.label().is_idle;
        self.reaction.received.last().is_some_and(is_heartbeat) && self.decision().is_none()
    }

    fn unguarded(&self) -> Option<String> {
        let mut marks = self.reaction.steps.iter().flat_map(|step| &step.marks);
        marks.find_map(|(mark, _)| self.narrator.unguarded(self.reaction.node, *mark))
    }

    /// Returns the first step in which the node states a decision.
    fn decision(&self) -> Option<&'a Step> {
        let mut steps = self.reaction.steps.iter().copied();
        steps.find(|step| !step.decisions(self.narrator.config).is_empty())
    }

    /// Tells what the node decides, and what it changes.
    fn decisions(&self) -> Option<String> {
        let deciding = self.reaction.completion().or_else(|| self.decision());
        if deciding.is_none()
            && let Some(refusal) = self.reaction.refusal()
            && let Some(caption) = self.stores_caption(refusal, false)
        {
            return Some(caption.headline);
        }
        let mut steps = self.reaction.steps.iter().copied();
        let step = deciding.or_else(|| steps.find(|step| !step.changes.is_empty()))?;

        // Further fields tend to repeat the log, the wait or the first field, and the card shows them anyway.
        let changes_log = step.changes.iter().any(|change| matches!(change, Change::Log(_)));
        let mut has_subject = changes_log || step.completed_wait.is_some();
        let mut changes = step.changes.clone();
        changes.retain(|change| !matches!(change, Change::Field(_)) || !mem::replace(&mut has_subject, true));
        let mut paragraph = self.narrator.paragraph();
        self.narrator.add_decisions(step, &changes, &mut paragraph);
        Some(paragraph.finish()).filter(|text| !text.is_empty())
    }

    /// Says as much as is known about a reaction for which the node states neither a decision nor a change.
    fn explain_silence(&self) -> Option<String> {
        let Reaction { node, steps, sent, .. } = self.reaction;
        if let Some(obstacle) = steps.iter().find_map(|step| step.obstacle.as_ref()) {
            return Some(match obstacle {
                // The user holds all messages, so that is no obstacle.
                Obstacle::Wait(lack) => {
                    let lack = Shortfall::ignoring_holds(lack.server, &lack.wait, self.world());
                    waits::obstacle(&Obstacle::Wait(lack.into()), self.narrator)
                }
                Obstacle::Unreachable { .. } => waits::obstacle(obstacle, self.narrator),
            });
        }
        if sent.iter().any(|sent| matches!(sent.message, Message::Redirect { .. })) {
            let status = self.world().node(*node).status();
            let follows = status.term.is_some() && !status.leads;
            return follows.then(|| format!("{} doesn't lead.", self.name()));
        }
        let received = self.reaction.received.last()?;
        let goes_on = !sent.is_empty() || steps.iter().any(|step| step.ends_operation());
        if goes_on || received.carries_request() || self.is_heeded_heartbeat() {
            return None;
        }
        self.explain_futility(received)
    }

    /// Says why a message has led to nothing, unless it has counted toward a wait.
    fn explain_futility(&self, received: &Transmission) -> Option<String> {
        let name = self.name();
        let tone = pill_of(&received.message).tone;
        let steps = &self.reaction.steps;
        if let Some(abandoned) = steps.iter().flat_map(|step| &step.ended_waits).next() {
            return (tone == Tone::No).then(|| format!("{name} gives up this attempt to {}.", abandoned.goal));
        }
        if received.lateness == Some(Lateness::Duplicate) {
            return Some(format!(
                "{name} has had this message before, and the copy has no visible effect."
            ));
        }

        // A refusal may change what the server sends next, and the store's rule says how.
        let waits = waits_of(self.reaction.node, self.world());
        if tone == Tone::No || waits.iter().any(|wait| wait.answered.contains(&received.from)) {
            return None;
        }
        let last = steps.iter().rev().find_map(|step| step.message())?;
        // A store without waits may heed an answer invisibly, as gossip does.
        let log = &self.lookahead.log;
        let has_waited = |step: &Step| step.node == self.reaction.node && step.completed_wait.is_some();
        let is_answer = tone == Tone::Yes || (log.is_answer(last) && log.steps.iter().any(has_waited));
        Some(if !is_answer && received.message.replied_to().is_none() {
            "That has no visible effect.".into()
        } else if waits.iter().any(|wait| wait.among.contains(&received.from)) {
            format!("This answer doesn't count toward what {name} needs now.")
        } else {
            format!("{name} isn't waiting for this answer, so it has no visible effect.")
        })
    }

    /// Says why some of the messages that the node sends are lost.
    fn losses(&self) -> Option<String> {
        let mut unreached = Vec::new();
        for sent in self.reaction.sent.iter().filter(|sent| sent.loss().is_some()) {
            if !unreached.contains(&sent.to) {
                unreached.push(sent.to);
            }
        }
        let absent = Absence::among(&unreached, self.reaction.node, self.world());
        if absent.is_empty() {
            return None;
        }
        let Reaction { received, sent, .. } = self.reaction;
        let is_lost_answer = matches!((&received[..], &sent[..]), ([question], [answer]) if answer.to == question.from);
        let fate = if is_lost_answer { "The answer is lost." } else { "" };
        Some(join([
            fate,
            &waits::absences(&absent, self.reaction.node, self.narrator),
        ]))
    }

    /// Returns the wait that the reaction has left open, if that is news.
    fn shortfall(&self) -> Option<Shortfall> {
        let Reaction { node, received, .. } = self.reaction;
        let has_counted = |wait: &Wait| received.iter().any(|sent| wait.answered.contains(&sent.from));
        let waits = waits_of(*node, self.world());
        // The user holds all messages, so that is no obstacle.
        let shortfalls = waits
            .iter()
            .map(|wait| Shortfall::ignoring_holds(*node, wait, self.world()));
        let concerned = shortfalls.filter(|shortfall| self.is_about(shortfall));
        concerned.min_by_key(|shortfall| !has_counted(&shortfall.wait))
    }

    fn is_about(&self, shortfall: &Shortfall) -> bool {
        let Reaction { received, sent, .. } = self.reaction;
        let wait = &shortfall.wait;
        let is_lost_for_it = |sent: &&Transmission| sent.loss().is_some() && wait.among.contains(&sent.to);
        let asks_in_vain = shortfall.is_hopeless() && sent.iter().any(is_lost_for_it);
        let has_changed_log = self.reaction.changes().any(|change| matches!(change, Change::Log(_)));
        let is_cause = |received: &&Transmission| match received.message.as_request() {
            Some(request) => wait.is_for(request.id) && sent.is_empty(),
            None if matches!(wait.need, Need::Answers(_)) => {
                let takes_sides = pill_of(&received.message).tone != Tone::Neutral;
                let is_counted = sent.is_empty() && wait.answered.contains(&received.from);
                is_counted || (takes_sides && wait.among.contains(&received.from))
            }
            // A server that can't go on with what it has just stored may be waiting for a gap to be filled.
            None => sent.is_empty() && has_changed_log,
        };
        asks_in_vain || received.iter().any(is_cause)
    }

    fn describe_shortfall(&self) -> Option<String> {
        let obstacle = Obstacle::Wait(self.shortfall()?.into());
        Some(waits::obstacle(&obstacle, self.narrator))
    }

    fn stores_caption(&self, sent: &Transmission, completes_wait: bool) -> Option<Caption> {
        let latest_request = self.lookahead.requests.last();
        let index = self.lookahead.log.messages.iter().position(|other| other.id == sent.id);
        let request = index.and_then(|index| self.lookahead.owner(index)).or(latest_request);
        let context = RoundContext {
            sender: self.narrator.name(sent.from),
            receiver: self.narrator.name(sent.to),
            receivers: self.narrator.name(sent.to),
            is_read: request.is_some_and(|request| !request.op.is_write()),
            completes_wait,
            is_unanimous: false,
            follows_rules: self.lookahead.follows_rules,
        };
        let mut caption = sent.message.label().caption(&context)?;
        caption.headline = capitalize(caption.headline);
        Some(caption)
    }
}
