//! Sums up the path of a request for the reader.
//!
//! The [conclusion](Narrator::conclusion) says how long the client has waited, and for what. The
//! [reason](Narrator::reason) explains the trade-off behind that wait. Both depend on the store's [`Coordination`],
//! which we infer from the shape of the path.
//!
//! This file adds methods to [`Narrator`].

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{KVSResponse, Outcome};
use kvs_process::process::{Mark, NodeId};
use kvs_process::time::Span;

use super::narrator::{Narrator, plural};
use super::recorder::SPREAD_WAIT_MAX;
use super::walk::LegPurpose;
use super::{AnswerCount, PathEnd, PathStep, RequestPath};
use crate::words::{counted, list, span};

/// Which servers a reply has waited for.
#[derive(Clone, Copy)]
enum Coordination {
    /// A server has collected answers from several others, in one or more rounds.
    Answers {
        /// The answers of the last round.
        count: AnswerCount,
        /// The server whose answer completed the last round.
        last: NodeId,
        rounds: usize,
    },
    /// The given server has replied at once, without waiting for the other replicas.
    Alone(NodeId),
    /// Only one server stores the key.
    OneCopy,
    /// The path has some other shape, as in chain replication.
    Other,
}

impl Narrator<'_> {
    /// Says what the client has waited for, and what becomes of its write afterward.
    pub(super) fn conclusion(&self, path: &RequestPath) -> String {
        let client = self.name(path.client);
        let (end, at) = match (&self.graph.end, path.ending) {
            (Some(end), PathEnd::Reply(at)) => (end, at),
            (_, PathEnd::Timeout(at)) => {
                let time = span(at.since(path.called));
                return format!("**The request is stuck.** Unless something changes, {client} gives up after {time}.");
            }
            _ => {
                let time = span(self.graph.until.since(path.called));
                return format!(
                    "**The request is stuck.** Unless something changes, there will still be no reply after {time}."
                );
            }
        };

        let result = match &end.outcome {
            Outcome::Ok(response) => format!("gets `{response}`"),
            Outcome::Maybe | Outcome::MaybeClosed => "can't tell whether the write happened".into(),
            Outcome::Unavailable => "gets no value".into(),
        };
        let waits = waits(path);
        let mut conclusion = if waits.is_empty() {
            format!("{client} {result} without asking a server.")
        } else {
            format!(
                "{client} {result} after {}. That took **{}**.",
                span(at.since(path.called)),
                list(waits)
            )
        };

        if let Some(sentence) = self.describe_coordination(self.coordination(path)) {
            conclusion += &format!(" {sentence}");
        }
        if let Some(sentence) = self.describe_replication(end.step) {
            conclusion += &format!(" {sentence}");
        }
        conclusion
    }

    fn coordination(&self, path: &RequestPath) -> Coordination {
        let needed: Vec<&PathStep> = path
            .steps
            .iter()
            .filter(|step| step.purpose == LegPurpose::Progress)
            .collect();
        let counts: Vec<(NodeId, AnswerCount)> = needed
            .iter()
            .filter_map(|step| Some((step.from, step.answers?)))
            .collect();
        if let Some(&(last, count)) = counts.last() {
            return Coordination::Answers {
                count,
                last,
                rounds: counts.len(),
            };
        }

        let copies_per_key = self.graph.config.sites();
        if copies_per_key == 1 {
            return Coordination::OneCopy;
        }
        match needed[..] {
            [request, reply] if path.steps_before_reply().count() == 2 && reply.wait() == Span::ZERO => {
                Coordination::Alone(request.to)
            }
            _ => Coordination::Other,
        }
    }

    /// Returns a sentence about how many servers the reply has waited for. Returns `None` if only one server stores the
    /// key, or if the path fits no known pattern.
    fn describe_coordination(&self, coordination: Coordination) -> Option<String> {
        match coordination {
            Coordination::Answers { count, last, rounds } => {
                let share = if count.received < count.total {
                    format!("{} of {}", count.received, count.total)
                } else if count.total == 2 {
                    "both".into()
                } else {
                    format!("all {}", count.total)
                };
                let role = self.graph.config.role(last);
                let servers = if self.is_participant(last) {
                    "participants".into()
                } else {
                    plural(role)
                };
                let rounds = if rounds > 1 {
                    format!(" in each of {rounds} rounds")
                } else {
                    String::new()
                };
                Some(format!("The reply needs **{share} {servers}**{rounds}."))
            }
            Coordination::Alone(server) => {
                Some(format!("{} doesn't wait for **any other server**.", self.name(server)))
            }
            Coordination::OneCopy | Coordination::Other => None,
        }
    }

    /// Says what the store gains and loses by coordinating the way it does. Returns `None` unless a write has been
    /// confirmed, or the request has waited for a majority.
    pub(super) fn reason(&self, path: &RequestPath) -> Option<String> {
        let Outcome::Ok(response) = &self.graph.end.as_ref()?.outcome else {
            return None;
        };
        let coordination = self.coordination(path);
        if let Coordination::Answers { count, .. } = coordination
            && let Some(explanation) = explain_majority(count, response)
        {
            return Some(explanation);
        }
        if !response.is_confirmation() {
            return None;
        }

        match coordination {
            // Give no explanation for two-phase commit. A participant votes before it has the write, so "all servers
            // have the write before the reply" would be wrong.
            Coordination::Answers { last, .. } if self.is_participant(last) => None,
            Coordination::Answers { count, .. } if count.received == count.total => Some(
                "If all servers have the write before the reply, it survives as long as any one of them does. \
                 The price is that the slowest one holds up the reply."
                    .into(),
            ),
            Coordination::Alone(server) if let Some(mark) = self.why_held_back() => Some(format!(
                "{} answers alone, so the reply is fast. The price is that other clients see the write later. \
                 Each replica {}.",
                self.name(server),
                mark.0
            )),
            Coordination::Alone(server) => Some(format!(
                "{0} answers alone, so the reply is fast and arrives even if the others can't be reached. The price is \
                 that for a while, only {0} knows about the write.",
                self.name(server)
            )),
            Coordination::OneCopy => Some(
                "Only one server has this key, so there is nobody to agree with. The price is that the key can't be \
                 read or written while that server is down."
                    .into(),
            ),
            Coordination::Answers { .. } | Coordination::Other => None,
        }
    }

    /// If a replica stores the write but hides it from reads, returns the note ([`Mark`]) in which the replica says
    /// why.
    fn why_held_back(&self) -> Option<Mark> {
        let mut holding = self.graph.steps.iter().filter(|step| step.progress.is_held_back);
        holding.find_map(|step| step.marks.first().copied())
    }

    /// Says which replicas never get the write, or how long after the reply the last replica gets it. `reply` is the
    /// index of the step in which the client gets the reply.
    fn describe_replication(&self, reply: usize) -> Option<String> {
        let graph = self.graph;
        let replied = graph.steps[reply].time;
        let lacking = graph.tracker.left_behind();
        if !lacking.is_empty() {
            let verb = if lacking.len() == 1 { "is" } else { "are" };
            let later = span(graph.until.since(replied).min(SPREAD_WAIT_MAX));
            return Some(format!(
                "{} {verb} still missing the write {later} later.",
                self.name_group(&lacking)
            ));
        }

        let last = graph.steps.iter().rfind(|step| step.progress.stored.is_some())?;
        let replicas = graph.tracker.replica_count()?;
        if replicas == 1 || last.progress.copies < replicas || last.time <= replied {
            return None;
        }
        // A server with a log may have stored the write long before it executes it.
        let verb = if last.progress.entry.is_some() {
            "executes"
        } else {
            "gets"
        };
        let later = span(last.time.since(replied));
        Some(format!(
            "The last {} {verb} the write {later} later.",
            self.replica_noun(last.node)
        ))
    }
}

/// Explains why a majority is enough. Returns `None` unless the answers come from most of the servers, but not all.
fn explain_majority(count: AnswerCount, response: &KVSResponse) -> Option<String> {
    let got = count.received;
    let total = count.total;
    let is_majority = 2 * got > total;
    if !is_majority || got >= total {
        return None;
    }

    let consequence = if response.is_confirmation() {
        format!("a later request that asks {got} of them reaches one that has this write")
    } else {
        format!("this request sees every write that {got} of them have stored")
    };
    Some(format!(
        "Any two groups of {got} out of {total} have a server in common, so {consequence}. The store also keeps \
         working with {} down.",
        counted(total - got, "server")
    ))
}

/// Lists what the reply has waited for, such as `4 messages in a row` and `1 disk sync`.
fn waits(path: &RequestPath) -> Vec<String> {
    let steps = || path.steps_before_reply();
    let mut waits = Vec::new();
    match steps().count() {
        0 => {}
        count @ 1..=2 => waits.push(counted(count, "message")),
        count => waits.push(format!("{count} messages in a row")),
    }
    let syncs = steps().filter(|step| step.disk_wait() > Span::ZERO).count();
    let timers = steps().filter(|step| step.has_timer).count();
    for (count, noun) in [(syncs, "disk sync"), (timers, "timer")] {
        if count > 0 {
            waits.push(counted(count, noun));
        }
    }
    waits
}
