//! Finds what decides a round: a fault, a server's decision, or a quorum. There is no prose here.

use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::{Blocked, EntryState, ServerRole, Term, Wait};

use super::lookahead::Lookahead;
use super::selection::Draft;
use crate::events::{Absence, Change, Shortfall, Step, Transmission, When};

/// A claim about the run at one of its steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fact {
    /// A message is lost.
    Lost {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// Why the receiver is out of reach. `None` if the network has only lost this one message.
        why: Option<Absence>,
    },
    /// A server has a wait, and some of the servers that it counts on are out of its reach.
    Lacks(Shortfall),
    /// A server has this wait.
    Waits(NodeId, Wait),
    /// The step has brought the last answer for this wait of a server.
    Completes(NodeId, Wait),
    /// A server states this decision.
    Decides(NodeId, Mark),
    /// A server leads, in this role.
    Leads(NodeId, ServerRole),
    /// A server leads in this role, but the other server does so in a later term.
    IsReplaced(NodeId, ServerRole, NodeId),
    /// A server stops leading because of a message, and is in this term afterward.
    StepsDown(NodeId, Term),
    /// A server doesn't lead.
    DoesNotLead(NodeId),
    /// A server replies to a request in the very step in which it gets the request.
    AnswersAlone(NodeId),
    /// A client has picked this server because the key belongs to its shard.
    Owns(NodeId, Key),
}

pub(super) type Facts = Vec<(When, Fact)>;

/// Searches the messages of one round for facts.
pub(super) struct FactFinder<'a> {
    pub lookahead: &'a Lookahead<'a>,
    pub draft: &'a Draft,
}

impl<'a> FactFinder<'a> {
    /// Returns the lost messages, followed by what they mean for a server that is waiting for answers.
    ///
    /// If the round loses messages in both directions, this keeps to one side: that of the message with index `lead`.
    pub(super) fn losses(&self, lead: usize) -> Facts {
        let messages = &self.lookahead.log.messages;
        let mut losses = Vec::new();
        for member in &self.draft.members {
            let loss = self.lookahead.losses.get(&member.message);
            losses.extend(loss.map(|loss| (&messages[member.message], loss)));
        }
        let sender = messages[lead].from;
        // A round may also hold the heartbeats of another shard.
        let shard_of = |sent: &Transmission| [sent.from, sent.to].map(|node| self.lookahead.config().shard_index(node));
        if let [Some(shard), _] | [_, Some(shard)] = shard_of(&messages[lead]) {
            losses.retain(|(sent, _)| shard_of(sent).contains(&Some(shard)) || shard_of(sent).contains(&None));
        }
        if losses.iter().any(|(sent, _)| sent.from == sender) {
            losses.retain(|(sent, _)| sent.from == sender);
        }

        let mut facts = Vec::new();
        let mut shortfall = None;
        for (sent, loss) in losses {
            let lost = Fact::Lost {
                from: sent.from,
                to: sent.to,
                why: loss.absence,
            };
            if facts.iter().all(|(_, known)| *known != lost) {
                facts.push((loss.when, lost));
            }
            if let Some(lack) = &loss.shortfall {
                shortfall = Some((loss.when, Fact::Lacks(lack.clone())));
            }
        }
        facts.extend(shortfall);
        facts
    }

    /// Returns the first decision that a step states. What a server does for lack of a safety rule comes first.
    pub(super) fn decision_in(&self, step: &Step) -> Option<(When, Fact)> {
        let config = self.lookahead.config();
        let mut marks = step.marks.iter().map(|(mark, _)| *mark);
        let unguarded = marks.find(|mark| config.rule_of(*mark).is_some());
        let mark = unguarded.or_else(|| step.decisions(config).first().copied())?;
        Some((When::of(step), Fact::Decides(step.node, mark)))
    }

    /// Returns the first decision of a receiver.
    pub(super) fn decision(&self) -> Option<(When, Fact)> {
        self.arrivals().find_map(|(_, step)| self.decision_in(step))
    }

    /// Returns that a receiver steps down for a later term, and which rule it then applies. Empty if none does.
    pub(super) fn deposition(&self) -> Facts {
        let steps_down = |(_, step): &(usize, &Step)| step.changes.contains(&Change::SteppedDown);
        let Some((_, step)) = self.arrivals().find(steps_down) else {
            return Vec::new();
        };
        let term = step.changes.iter().find_map(|change| match change {
            Change::Role(_, term) => *term,
            Change::LaterTerm(term) => Some(*term),
            _ => None,
        });
        let Some(term) = term else {
            return Vec::new();
        };
        // Any other decision would only repeat why it steps down.
        let config = self.lookahead.config();
        let applies_rule = |mark: &Mark| config.options().any(|(option, _)| option.reason == Some(*mark));
        let decision = step.decisions(config).into_iter().find(applies_rule);
        let mut facts = vec![Fact::StepsDown(step.node, term)];
        facts.extend(decision.map(|mark| Fact::Decides(step.node, mark)));
        facts.into_iter().map(|fact| (When::of(step), fact)).collect()
    }

    /// Returns the first decision of a receiver that says more than the rule of the round: one about its data, one
    /// that a safety rule would have prevented, or why no one answers a question. The bookkeeping of a log doesn't.
    pub(super) fn telling_decision(&self) -> Option<(When, Fact)> {
        let config = self.lookahead.config();
        let is_dead_end = self
            .arrivals()
            .all(|(_, step)| step.sent.is_empty() && self.is_question(step));
        let is_telling = |(index, step): &(usize, &Step)| {
            let is_unguarded = step.marks.iter().any(|(mark, _)| config.rule_of(*mark).is_some());
            let is_about_data = !self.lookahead.notes[*index].has_log || step.changes.iter().any(is_execution);
            is_unguarded
                || is_dead_end
                || (is_about_data && step.completed_wait.is_none() && config.is_server(step.node))
        };
        self.arrivals()
            .filter(is_telling)
            .find_map(|(_, step)| self.decision_in(step))
    }

    /// Whether a step handles a message that is no answer.
    fn is_question(&self, step: &Step) -> bool {
        step.message()
            .is_some_and(|message| !self.lookahead.log.is_answer(message))
    }

    /// Returns the decision with which the sender of a message has sent it.
    pub(super) fn decision_behind(&self, message: usize) -> Option<(When, Fact)> {
        let log = &self.lookahead.log;
        self.decision_in(&log.steps[log.messages[message].ancestry.cause?])
    }

    /// Says why the server that has sent the redirect with this index doesn't serve the request.
    pub(super) fn basis_of_redirect(&self, message: usize) -> Option<(When, Fact)> {
        let index = self.lookahead.log.messages[message].ancestry.cause?;
        let step = &self.lookahead.log.steps[index];
        let notes = &self.lookahead.notes[index];
        let fact = match &notes.wait {
            Some(wait) if wait.blocked == Blocked::All => Fact::Waits(step.node, wait.clone()),
            _ if notes.has_log && notes.leading_role.is_none() => Fact::DoesNotLead(step.node),
            _ => return self.decision_in(step),
        };
        Some((When::of(step), fact))
    }

    /// Returns the first wait that the round completes.
    pub(super) fn completion(&self) -> Option<(When, Fact)> {
        self.arrivals().find_map(|(_, step)| completion_in(step))
    }

    /// Returns when the round completes its last wait. It may complete several, such as one for each slot.
    pub(super) fn last_completion(&self) -> Option<When> {
        let completions = self.arrivals().filter(|(_, step)| step.completed_wait.is_some());
        completions.map(|(_, step)| When::of(step)).last()
    }

    /// Returns the first wait that a receiver has after its message, if that holds up the request of this message.
    pub(super) fn wait(&self) -> Option<(When, Fact)> {
        self.draft.members.iter().find_map(|member| {
            let request = self.lookahead.owner(member.message)?;
            let index = self.lookahead.log.messages[member.message].handled_in()?;
            let wait = self.lookahead.notes[index].wait.clone()?;
            let step = &self.lookahead.log.steps[index];
            wait.is_for(request.id)
                .then(|| (When::of(step), Fact::Waits(step.node, wait)))
        })
    }

    /// Says why the request of this round ends up at its last receiver.
    pub(super) fn destination(&self) -> Option<(When, Fact)> {
        let config = self.lookahead.config();
        let (index, step) = self.arrivals().last()?;
        if let Some(role) = self.lookahead.notes[index].leading_role
            && config.group_size() > 1
        {
            let fact = match self.lookahead.notes[index].successor {
                Some(successor) => Fact::IsReplaced(step.node, role, successor),
                None => Fact::Leads(step.node, role),
            };
            return Some((When::of(step), fact));
        }

        // The server's own reply shows that it regards the key as its own.
        let request = self.lookahead.owner(step.message()?)?;
        let mut sent = step.sent.iter().map(|sent| &self.lookahead.log.messages[*sent].message);
        let is_served = sent.any(|message| {
            message
                .as_response()
                .is_some_and(|reply| reply.result.refusal().is_none())
        });
        if !is_served || config.sharding.is_none() {
            return None;
        }
        Some((When::of(step), Fact::Owns(step.node, request.op.key()?.clone())))
    }

    /// Says what has allowed the reply to a client that is the message with this index.
    pub(super) fn basis_of_reply(&self, message: usize) -> Option<(When, Fact)> {
        let log = &self.lookahead.log;
        let id = log.messages[message].message.replied_to()?;
        let sending = &log.steps[log.messages[message].ancestry.cause?];

        let earlier = log.steps.iter().filter(|step| step.progress <= sending.progress);
        let mut completions = earlier.filter(|step| step.completed_wait.as_ref().is_some_and(|wait| wait.is_for(id)));
        let completion = completions.next_back().and_then(completion_in);
        let decision = match sending.completed_wait {
            Some(_) => None,
            None => self.decision_in(sending),
        };

        let answers_at_once = sending.message().is_some_and(|received| {
            let is_same_request = self.lookahead.owner(received).is_some_and(|request| request.id == id);
            is_same_request && log.messages[received].carries_request()
        });
        let reply = log.messages[message].message.as_response();
        let is_refusal = reply.is_some_and(|reply| reply.result.refusal().is_some());
        let alone = (answers_at_once && !is_refusal).then_some((When::of(sending), Fact::AnswersAlone(sending.node)));
        decision.or(completion).or(alone)
    }

    /// Iterates over the steps in which the round's messages are handled, with their indices.
    fn arrivals(&self) -> impl Iterator<Item = (usize, &'a Step)> {
        let log = &self.lookahead.log;
        let members = self.draft.members.iter();
        let indices = members.filter_map(|member| log.messages[member.message].handled_in());
        indices.map(|index| (index, &log.steps[index]))
    }
}

fn completion_in(step: &Step) -> Option<(When, Fact)> {
    let wait = step.completed_wait.clone()?;
    Some((When::of(step), Fact::Completes(step.node, wait)))
}

fn is_execution(change: &Change) -> bool {
    matches!(change, Change::Log(change) if change.entries.iter().any(|entry| entry.state == EntryState::Applied))
}
