//! Chooses the rounds of an episode.
//!
//! A group of messages always gets a round if it leads to progress. If it is only an attempt, such as an election that
//! can't be won, it gets a round the first time. Heartbeats and other routine messages get none.

use alloc::borrow::Cow;
use alloc::vec::Vec;
use core::mem;

use kvs_process::data::SortedMap;
use kvs_process::message::{Color, Timer, Tone};
use kvs_process::model::RequestId;
use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::grouping::{self, Group, Member, is_duplicate};
use super::lookahead::{Effect, Lookahead};
use super::pills::pill_of;
use crate::events::{Change, ClientReport, EventLog, Step, Trigger, When};

/// The most rounds of an episode. These already take two minutes to watch.
const ROUNDS_MAX: usize = 60;

/// A round that has yet to be worded.
pub(super) struct Draft {
    pub subject: Subject,
    /// The messages, in the order in which they arrive or are lost.
    pub members: Vec<Member>,
    first_event: When,
}

/// The subject of a round. The numbers are indices of steps in the log.
pub(super) enum Subject {
    /// The steps of one action of the user, such as a crash.
    Inputs(Vec<usize>),
    /// A client sends a request as soon as the user makes it.
    Call(usize),
    Timeout(usize),
    Messages,
}

/// Identifies an attempt, so that its repetitions get no rounds.
#[derive(PartialEq, Eq)]
struct Signature {
    /// The number of the user's actions so far. After a new one, the same attempt may end differently.
    actions: usize,
    /// The node that all messages come from or go to.
    hub: NodeId,
    kind: Cow<'static, str>,
    /// The server that a client tries.
    target: Option<NodeId>,
}

/// Returns the rounds in the order of their first events.
pub(super) fn select(lookahead: &Lookahead<'_>) -> Vec<Draft> {
    let mut selector = Selector {
        lookahead,
        outcomes: outcomes(lookahead),
        requests: answered_requests(&lookahead.log),
        attempts: Vec::new(),
        drafts: Vec::new(),
    };
    for step in 0..lookahead.log.steps.len() {
        selector.consider_step(step);
    }
    for group in grouping::group(lookahead) {
        selector.consider_group(&group);
    }

    // The sort is stable, so an action comes before the messages that it makes the network lose.
    let mut drafts = mem::take(&mut selector.drafts);
    drafts.sort_by_key(|draft| draft.first_event);
    selector.stop_at_dead_end(&mut drafts);
    drafts.truncate(ROUNDS_MAX);
    drafts
}

/// Returns, for each step, the most that it or any reaction to it achieves.
fn outcomes(lookahead: &Lookahead<'_>) -> Vec<Effect> {
    let mut outcomes: Vec<Effect> = lookahead.notes.iter().map(|notes| notes.effect).collect();
    for (index, step) in lookahead.log.steps.iter().enumerate().rev() {
        if let Some(cause) = step.reacts_to() {
            outcomes[cause] = outcomes[cause].max(outcomes[index]);
        }
    }
    outcomes
}

/// A request that gets its reply within the episode.
struct AnsweredRequest {
    id: RequestId,
    called: When,
    answered: When,
    /// Whether no server is elected in the meantime.
    is_smooth: bool,
}

fn answered_requests(log: &EventLog) -> Vec<AnsweredRequest> {
    let mut calls: SortedMap<RequestId, When> = SortedMap::new();
    let mut last_election = None;
    let mut answered = Vec::new();
    for step in &log.steps {
        if step.changes.iter().any(Change::is_election) {
            last_election = Some(When::of(step));
        }
        for report in &step.reports {
            match report {
                ClientReport::Called(request) => _ = calls.insert(request.id, When::of(step)),
                ClientReport::Returned(id, _) if step.message().is_some() => {
                    answered.extend(calls.get(id).map(|&called| AnsweredRequest {
                        id: *id,
                        called,
                        answered: When::of(step),
                        is_smooth: last_election < Some(called),
                    }));
                }
                ClientReport::Returned(..) | ClientReport::Noticed(_) => {}
            }
        }
    }
    answered
}

struct Selector<'a> {
    lookahead: &'a Lookahead<'a>,
    outcomes: Vec<Effect>,
    requests: Vec<AnsweredRequest>,
    attempts: Vec<Signature>,
    drafts: Vec<Draft>,
}

impl Selector<'_> {
    fn consider_step(&mut self, index: usize) {
        let steps = &self.lookahead.log.steps;
        let step = &steps[index];
        if step.is_intervention() {
            if let Some(Subject::Inputs(action)) = self.drafts.last_mut().map(|draft| &mut draft.subject)
                && continues_action(&steps[action[0]], step)
            {
                return action.push(index);
            }
            self.add(Subject::Inputs(vec![index]), When::of(step), Vec::new());
        } else if let Trigger::Timer(timer) = &step.trigger
            && self.lookahead.config().is_server(step.node)
            && (step.is_forced || self.lookahead.is_visible(index) || self.suspects(step, timer))
        {
            let signature = Signature {
                actions: self.lookahead.actions_until(step.at.time),
                hub: step.node,
                kind: timer.label().kind,
                target: None,
            };
            let outcome = self.outcomes[index];
            let is_distraction = outcome < Effect::Progress && self.is_about_smooth_request(When::of(step));
            if (self.is_news(outcome, signature) && !is_distraction) || step.is_forced {
                self.add(Subject::Timeout(index), When::of(step), Vec::new());
            }
        }
    }

    /// Whether a timer for which the store gives a reason leads to a decision, even one that no card shows.
    fn suspects(&self, step: &Step, timer: &Timer) -> bool {
        !timer.label().reason.is_empty() && !step.decisions(self.lookahead.config()).is_empty()
    }

    /// Whether the story is about a request that gets its reply without a change of the leader. That holds while the
    /// request is under way, and after that until the user's next action.
    fn is_about_smooth_request(&self, when: When) -> bool {
        let actions = self.lookahead.actions_until(when.time);
        self.requests.iter().any(|request| {
            let is_latest_action = self.lookahead.actions_until(request.called.time) == actions;
            request.is_smooth && request.called <= when && (when <= request.answered || is_latest_action)
        })
    }

    /// Whether an attempt would only distract: from a request that succeeds anyway, or after its own has succeeded.
    fn is_distraction(&self, message: usize, when: When) -> bool {
        let Some(owner) = self.lookahead.owner(message) else {
            return self.is_about_smooth_request(when);
        };
        let is_over = |request: &AnsweredRequest| request.id == owner.id && request.answered < when;
        !is_duplicate(&self.lookahead.log.messages[message]) && self.requests.iter().any(is_over)
    }

    fn consider_group(&mut self, group: &Group) {
        let log = &self.lookahead.log;
        let members = self.shown_members(group);
        let crosses_network = |member: &&Member| log.messages[member.message].from != log.messages[member.message].to;
        let Some(first) = members.iter().find(crosses_network) else {
            return;
        };
        let Some(first_end) = self.lookahead.end_of(first.message) else {
            return;
        };

        let outcomes = members.iter().map(|member| self.outcome(member.message, group));
        let outcome = outcomes.max().unwrap_or(Effect::Nothing);
        if outcome == Effect::Nothing || !self.is_news(outcome, self.signature(&members, first_end)) {
            return;
        }
        // News that is lost explains why replicas differ, even though its request is over.
        if outcome == Effect::Attempt && !group.is_spread && self.is_distraction(first.message, first_end) {
            return;
        }
        match log.messages[first.message].ancestry.cause {
            Some(call)
                if log.steps[call].is_instruction() && !self.lookahead.config().is_server(log.steps[call].node) =>
            {
                self.add(Subject::Call(call), When::of(&log.steps[call]), members);
            }
            _ => self.add(Subject::Messages, first_end, members),
        }
    }

    /// Drops the retries of a request that is decided, but whose decision gets to no server. They would blame each
    /// server that they meet, and bury the round that has the cause.
    fn stop_at_dead_end(&self, drafts: &mut Vec<Draft>) {
        let Some(dead_end) = drafts.iter().position(|draft| self.is_dead_end(draft)) else {
            return;
        };
        let mut later = drafts.split_off(dead_end + 1);
        later.retain(|draft| {
            let is_answered = |member: &Member| self.serves_answered_request(member.message);
            draft.members.is_empty() || draft.members.iter().any(is_answered)
        });
        drafts.extend(later);
    }

    /// Whether a round after the user's last action loses all news of a decision on a request that gets no reply.
    fn is_dead_end(&self, draft: &Draft) -> bool {
        let Lookahead { log, recording, .. } = self.lookahead;
        let is_lost_decision = |member: &Member| {
            let sent = &log.messages[member.message];
            let decided = sent
                .ancestry
                .cause
                .and_then(|step| log.steps[step].completed_wait.as_ref());
            let is_open =
                self.lookahead.owner(member.message).is_some() && !self.serves_answered_request(member.message);
            let is_announcement = sent.message.label().look().color == Color::Transfer;
            is_announcement && decided.is_some() && is_open && self.is_lost(member.message)
        };
        let is_last_action = self.lookahead.actions_until(draft.first_event.time) == recording.inputs().len();
        is_last_action && !draft.members.is_empty() && draft.members.iter().all(is_lost_decision)
    }

    fn serves_answered_request(&self, message: usize) -> bool {
        let owner = self.lookahead.owner(message);
        owner.is_some_and(|owner| self.requests.iter().any(|request| request.id == owner.id))
    }

    /// Returns the messages of a group that its round would show, in the order in which they end.
    fn shown_members(&self, group: &Group) -> Vec<Member> {
        let mut members = group.members.clone();
        members.retain(|member| self.lookahead.end_of(member.message).is_some());
        members.sort_by_key(|member| self.lookahead.end_of(member.message));

        let all_lost = members.iter().all(|member| self.is_lost(member.message));
        if group.is_spread && all_lost {
            // Gossip would run into the same wall again and again.
            members.truncate(1);
        } else {
            let is_optional = |member: &Member| group.is_spread || (member.is_forwarded && self.is_routine(member));
            members.retain(|member| !is_optional(member) || self.outcome(member.message, group) > Effect::Nothing);
        }
        members
    }

    /// Returns how much a message is worth telling.
    fn outcome(&self, message: usize, group: &Group) -> Effect {
        let log = &self.lookahead.log;
        let sent = &log.messages[message];
        let is_owned = self.lookahead.owner(message).is_some();
        let is_periodic = sent.message.is_periodic();
        let achieved = match sent.handled_in() {
            None => Effect::Nothing,
            // If the answer to a heartbeat has news, that answer is enough to tell.
            Some(step) if is_periodic && !is_owned && sent.message.label().look().color == Color::Ack => {
                self.lookahead.notes[step].effect
            }
            Some(step) => self.outcomes[step],
        };
        let is_from_client = !self.lookahead.config().is_server(sent.from);
        if is_owned && is_from_client && !sent.is_retry {
            return Effect::Progress;
        }
        if self.lookahead.has_traffic && !is_owned {
            return achieved;
        }

        let answers_routine = log
            .cause_of(message)
            .is_some_and(|cause| log.messages[cause].message.is_periodic());
        let serves_request = is_owned && !is_periodic && !answers_routine;
        let is_cause_told = |step: usize| {
            let is_timeout = matches!(log.steps[step].trigger, Trigger::Timer(_));
            self.lookahead.is_visible(step) && (is_timeout || !is_periodic)
        };
        let has_visible_cause = sent.ancestry.cause.is_some_and(is_cause_told);
        let is_missed = self.is_lost(message) && (group.is_spread || has_visible_cause);
        let is_copy_by_user = is_duplicate(sent) && log.duplicates().any(|copy| copy.id == sent.id);
        if serves_request || is_missed || is_copy_by_user || self.refuses_users_timeout(message) {
            achieved.max(Effect::Attempt)
        } else {
            achieved
        }
    }

    /// Whether a message says no to a server that the user has made time out, and who wants to know the result.
    fn refuses_users_timeout(&self, message: usize) -> bool {
        let log = &self.lookahead.log;
        let asking = log
            .cause_of(message)
            .and_then(|question| log.messages[question].ancestry.cause);
        asking.is_some_and(|step| log.steps[step].is_forced) && pill_of(&log.messages[message].message).tone == Tone::No
    }

    fn signature(&self, members: &[Member], when: When) -> Signature {
        let log = &self.lookahead.log;
        let first = &log.messages[members[0].message];
        let is_reply = log.is_answer(members[0].message);
        let is_from_client = !self.lookahead.config().is_server(first.from);
        let mut kind = first.message.kind();
        if is_duplicate(first) {
            kind.to_mut().push_str(" again");
        }
        Signature {
            actions: self.lookahead.actions_until(when.time),
            hub: if is_reply && !is_from_client {
                first.to
            } else {
                first.from
            },
            kind,
            target: is_from_client.then_some(first.to),
        }
    }

    /// Whether something with this outcome is told, which an attempt is only once.
    fn is_news(&mut self, outcome: Effect, signature: Signature) -> bool {
        let is_first = !self.attempts.contains(&signature);
        if is_first {
            self.attempts.push(signature);
        }
        is_first || outcome == Effect::Progress
    }

    fn is_lost(&self, message: usize) -> bool {
        self.lookahead.losses.contains_key(&message)
    }

    fn is_routine(&self, member: &Member) -> bool {
        self.lookahead.log.messages[member.message].message.is_periodic()
    }

    fn add(&mut self, subject: Subject, first_event: When, members: Vec<Member>) {
        self.drafts.push(Draft {
            subject,
            members,
            first_event,
        });
    }
}

/// Whether `step` belongs to the same action of the user as `first`.
fn continues_action(first: &Step, step: &Step) -> bool {
    use Input::{Connect, Cut, Heal, Wipe};
    let is_related = matches!(
        (&first.trigger, &step.trigger),
        (Trigger::Crash { .. }, Trigger::Crash { .. })
            | (Trigger::Boot, Trigger::Boot)
            | (Trigger::Input(Wipe(_), _), Trigger::Crash { .. } | Trigger::Boot)
            // Moving a client or healing one of several walls takes more than one input.
            | (Trigger::Input(Connect { .. } | Heal(_), _), Trigger::Input(Heal(_) | Cut(_), _))
    );
    is_related && first.at.time == step.at.time
}
