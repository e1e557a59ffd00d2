//! The facts about a reply: what has delayed it, what it rests on, what it has cost, and how its write spreads.

use alloc::vec::Vec;
use core::cmp::Reverse;

use kvs_process::message::{Message, Timer};
use kvs_process::model::Outcome;
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::{Blocked, Need, Wait};
use kvs_process::time::{Span, Time};

use super::watch::RequestWatch;
use crate::events::{Absence, Change, EventLog, Obstacle, Recorder, Step, Transmission, Trigger, When};

/// The reply to a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    /// When the client gets it.
    pub at: Time,
    /// The outcome that the client reports.
    pub outcome: Outcome,
    /// Why the first attempt hasn't brought it, if it hasn't.
    pub delay: Option<Delay>,
    /// The reason for the reply.
    pub basis: Option<Basis>,
    /// The steps that it has waited for. `None` if they include a timer, or something that the request hasn't caused.
    pub cost: Option<Cost>,
    /// How far a write gets after the reply.
    pub spread: Option<Spread>,
    /// The gain and the price of waiting for the servers that the store does, in its own words. It may be empty.
    pub principle: &'static str,
    /// The nodes whose steps have led to it, in order.
    pub(crate) visited: Vec<NodeId>,
    /// The servers whose answers have ended the first wait for several of them. Empty if there is no such wait.
    pub(crate) quorum: Vec<NodeId>,
    /// The first server that has stored the write.
    pub(crate) first_copy: Option<NodeId>,
}

/// Why the first attempt of a request hasn't brought its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Delay {
    /// This server has first had to become the leader.
    Election(NodeId),
    /// When the client timed out, this was in the way.
    Obstacle(When, Obstacle),
    /// This server has sent the client elsewhere.
    Redirect(NodeId),
    /// The reply answers a later attempt, for a reason that isn't known.
    Retry,
}

/// The reason for a reply, or for a refusal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Basis {
    /// This decision of a server has led to a refusal.
    Decision(NodeId, Mark),
    /// This timer of a server has led to a refusal.
    Timeout(NodeId, Timer),
    /// This wait of a server has ended.
    Wait(NodeId, Wait),
    /// A server has answered a read while it hides a newer value, because of this wait.
    HiddenWrite(NodeId, Wait),
    /// A server has replied without waiting for another.
    Alone(NodeId),
    /// The first server has passed the request on to the second, and the reply back.
    Forwarded(NodeId, NodeId),
}

/// The *critical path* of a request: the chain of messages and disk syncs that its reply has to wait for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cost {
    /// The messages between two nodes.
    pub messages: usize,
    /// The waits for a disk.
    pub syncs: usize,
}

/// How far a write gets after its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Spread {
    /// All replicas get it.
    Complete {
        /// How long after the reply the last one has it.
        after: Span,
        /// Whether that one executes it then. It may have stored it in its log long before.
        is_executed: bool,
        /// The word for that server.
        noun: &'static str,
    },
    /// Some replicas don't get it.
    Incomplete {
        /// The last server that gets the write.
        holder: NodeId,
        /// Those replicas.
        lacking: Vec<NodeId>,
        /// Those among them that are out of reach for the last replica that gets it.
        absent: Vec<(NodeId, Absence)>,
        /// For how long after the reply that is known.
        after: Span,
    },
}

impl RequestWatch<'_> {
    /// Returns the reply, if there is one. `settled` is as for [`finish`](Self::finish).
    pub(in crate::lesson) fn reply(&self, recorder: &Recorder<'_>, settled: Option<Time>) -> Option<Reply> {
        let log = &recorder.log;
        let end = self.end.as_ref()?;
        let last = &log.steps[end.step];
        // An outcome other than `Ok` isn't always a timeout: a reply, too, can leave the client unsure what happened.
        if last.message().is_none() && !matches!(end.outcome, Outcome::Ok(_)) {
            return None;
        }

        let work = self.work(log);
        let is_confirmation = matches!(&end.outcome, Outcome::Ok(response) if response.is_confirmation());
        let trade_off = self.chain(log).find_map(|step| self.progress[step].trade_off);
        let principle = match &work {
            Some(Basis::Wait(_, wait) | Basis::HiddenWrite(_, wait)) => wait.reason,
            _ if is_confirmation => trade_off.unwrap_or_default(),
            _ => "",
        };
        let refusal = end.outcome.is_refused().then(|| self.refusal(log)).flatten();
        let first_copy = self.progress.iter().position(|progress| progress.stores_write);
        Some(Reply {
            at: last.at.time,
            outcome: end.outcome.clone(),
            delay: self.delay(log),
            basis: refusal.or(work),
            cost: self.cost(log),
            spread: self.spread(last.at.time, recorder, settled),
            principle,
            visited: self.visited(log),
            quorum: self.first_quorum(log).unwrap_or_default(),
            first_copy: first_copy.map(|step| log.steps[step].node),
        })
    }

    /// Returns the nodes whose steps have led to the reply, in order.
    fn visited(&self, log: &EventLog) -> Vec<NodeId> {
        let mut nodes: Vec<NodeId> = self.chain(log).map(|step| log.steps[step].node).collect();
        nodes.dedup();
        nodes.reverse();
        nodes
    }

    /// Iterates backward over the messages that have led to the reply.
    fn messages<'l>(&self, log: &'l EventLog) -> impl Iterator<Item = &'l Transmission> {
        self.chain(log)
            .filter_map(|step| Some(&log.messages[log.steps[step].message()?]))
    }

    fn delay(&self, log: &EventLog) -> Option<Delay> {
        let steps = self.steps(log);
        let visited = self.visited(log);
        let takes_over = |step: &&Step| {
            let is_needed = visited.contains(&step.node) && !self.tracker.was_leading(step.node);
            is_needed && step.changes.iter().any(Change::is_election)
        };
        if let Some(election) = steps.iter().rfind(takes_over) {
            return Some(Delay::Election(election.node));
        }

        let own_steps = || steps.iter().filter(|step| step.node == self.client);
        let obstacles = own_steps().filter_map(|step| Some((When::of(step), step.obstacle.as_ref()?)));
        if let Some((when, obstacle)) = obstacles.min_by_key(|(_, obstacle)| Reverse(obstacle.weight()))
            && obstacle.is_lasting()
        {
            return Some(Delay::Obstacle(when, obstacle.clone()));
        }

        let mut received = own_steps().filter_map(|step| Some(&log.messages[step.message()?]));
        if let Some(redirect) = received.find(|received| matches!(received.message, Message::Redirect { .. })) {
            return Some(Delay::Redirect(redirect.from));
        }

        // A retry only explains something if the reply answers it, and not the first attempt.
        let answers_retry = self.messages(log).any(|sent| sent.from == self.client && sent.is_retry);
        answers_retry.then_some(Delay::Retry)
    }

    /// Returns the last decision or timeout of a server on the way to the reply.
    fn refusal(&self, log: &EventLog) -> Option<Basis> {
        let config = &self.recording.config;
        let steps = self.chain(log).map(|index| &log.steps[index]);
        let mut servers_steps = steps.filter(|step| config.is_server(step.node));
        servers_steps.find_map(|step| match (step.decisions(config).first(), &step.trigger) {
            (Some(mark), _) => Some(Basis::Decision(step.node, *mark)),
            (None, Trigger::Timer(timer)) if timer.label().is_action => Some(Basis::Timeout(step.node, timer.clone())),
            _ => None,
        })
    }

    /// Finds out which servers the reply has needed.
    fn work(&self, log: &EventLog) -> Option<Basis> {
        if let Some((server, wait)) = self.main_wait(log) {
            return Some(Basis::Wait(server, wait.clone()));
        }
        for step in self.chain(log) {
            if let Some(wait) = &self.progress[step].hidden_write {
                return Some(Basis::HiddenWrite(log.steps[step].node, wait.clone()));
            }
        }

        let mut servers = self.visited(log);
        servers.retain(|node| self.recording.config.is_server(*node));
        servers.dedup();
        // If a timer or a retry has brought the reply, the server may have asked others in the meantime.
        let is_one_round_trip = self.messages(log).map(|sent| sent.is_retry).eq([false, false]);
        let passes_on = |from, to| {
            self.messages(log)
                .any(|sent| sent.from == from && sent.to == to && sent.carries_request())
        };
        match servers[..] {
            [only] if is_one_round_trip => Some(Basis::Alone(only)),
            [entry, owner, exit] if entry == exit && passes_on(entry, owner) => Some(Basis::Forwarded(entry, owner)),
            _ => None,
        }
    }

    /// Returns the wait that says the most about the reply, with its server. Of the waits that have held up the client
    /// and have ended on the way to the reply, that is the one for the most answers, and then the latest.
    fn main_wait<'l>(&self, log: &'l EventLog) -> Option<(NodeId, &'l Wait)> {
        let is_ours = |wait: &Wait| match &wait.blocked {
            Blocked::Requests(requests) => requests.iter().any(|request| request.client.node == self.client),
            Blocked::All => false,
        };
        let answers = |wait: &Wait| match wait.need {
            Need::Answers(count) => count,
            Need::Other(_) => 0,
        };

        let mut waits = Vec::new();
        for step in self.chain(log).map(|index| &log.steps[index]) {
            for wait in step.ended_waits.iter().filter(|wait| is_ours(wait)) {
                // A wait for answers also ends if the store changes its members. Then the reply hasn't needed them.
                if answers(wait) == 0 || step.completed_wait.is_some() {
                    waits.push((step.node, wait));
                }
            }
        }
        waits.into_iter().min_by_key(|(_, wait)| Reverse(answers(wait)))
    }

    /// Returns the servers that have ended the first wait for several servers on the way to the reply.
    fn first_quorum(&self, log: &EventLog) -> Option<Vec<NodeId>> {
        let completions = self.chain(log).filter_map(|index| {
            let step = &log.steps[index];
            let wait = step.completed_wait.as_ref().filter(|wait| wait.among.len() > 1)?;
            Some((wait, log.messages[step.message()?].from))
        });
        let (wait, last_answer) = completions.last()?;
        Some([&wait.answered[..], &[last_answer]].concat())
    }

    /// Walks back from the reply, along the steps that determine when the next one happens.
    fn cost(&self, log: &EventLog) -> Option<Cost> {
        let root = self.root?;
        let mut cost = Cost::default();
        let mut index = self.end.as_ref()?.step;
        while index != root {
            let step = &log.steps[index];
            index = step.ancestry.timed_by.filter(|earlier| *earlier >= root)?;
            match step.trigger {
                Trigger::Message(message) => {
                    let sent = &log.messages[message];
                    cost.messages += usize::from(sent.from != sent.to);
                    cost.syncs += usize::from(sent.sent > log.steps[index].at.time);
                }
                Trigger::Sync => cost.syncs += 1,
                _ => return None,
            }
        }
        Some(cost)
    }

    fn spread(&self, replied: Time, recorder: &Recorder<'_>, settled: Option<Time>) -> Option<Spread> {
        // While the user is the network, only she can tell when the other replicas will get a write.
        if self.is_by_hand {
            return None;
        }
        let index = self.progress.iter().rposition(|progress| progress.stores_write)?;
        let last = &recorder.log.steps[index];

        let lacking = self.tracker.left_behind();
        if !lacking.is_empty() {
            return Some(Spread::Incomplete {
                holder: last.node,
                absent: Absence::among(&lacking, last.node, recorder.world()),
                lacking,
                after: settled.filter(|settled| *settled > replied)?.since(replied),
            });
        }

        let replicas = self.tracker.replica_count()?;
        let is_complete = replicas > 1 && self.progress[index].copies >= replicas;
        (is_complete && last.at.time > replied).then(|| Spread::Complete {
            after: last.at.time.since(replied),
            is_executed: self.progress[index].advances_entry,
            noun: self.tracker.replica_noun(last.node),
        })
    }
}
