//! Finds the path of a request in the causal graph of a run, as a list of [`Leg`]s with one message each.
//!
//! In the simplest case, the path is the chain of causes from the call to the reply. But a request can stall until
//! something else happens, such as a retry timer firing. The path then shows how far the failed *attempt* got, followed
//! by a [`Delay`]. After the reply come the messages that bring the write to the remaining replicas.
//!
//! Throughout this file, steps and messages are indices into the log of the [`CausalGraph`].

use alloc::borrow::Cow;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::time::Time;

use super::graph::CausalGraph;
use crate::events::{MessageOutcome, Trigger};

/// The maximum number of failed attempts that the path shows. Further attempts are only counted.
const ATTEMPTS_MAX: usize = 2;
/// The maximum number of messages that the path shows after the reply.
const BACKGROUND_MAX: usize = 6;

/// One message on the path that a request takes through the store.
pub(super) struct Leg {
    /// The index of the message in the graph.
    pub(super) message: usize,
    /// When the message could have left if its sender hadn't had to wait for the disk.
    pub(super) ready: Time,
    pub(super) purpose: LegPurpose,
    /// The delay that precedes the message, if any.
    pub(super) delay: Option<Delay>,
}

/// Why a message is on the path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LegPurpose {
    /// The message leads to the reply.
    Progress,
    /// The message is part of an attempt that stalls. Something else has to happen before the request can continue.
    Attempt,
    /// The message brings the write to another replica after the reply.
    Replication,
}

/// A period in which the request makes no progress.
#[derive(Clone, Copy)]
pub(super) struct Delay {
    /// The index of the step that ends the delay.
    pub(super) ended_by: usize,
    /// The number of failed attempts during the delay that the path doesn't show.
    pub(super) hidden_attempts: usize,
}

/// Returns the messages from the call to the reply, followed by those that bring the write to the other replicas. If
/// there is no reply, the path ends where the request is stuck.
pub(super) fn legs(graph: &CausalGraph<'_>) -> Vec<Leg> {
    let Some(root) = graph.root else { return Vec::new() };
    let mut walk = Walk {
        graph,
        legs: Vec::new(),
        delay: None,
        attempts: Vec::new(),
    };
    if root > 0 {
        // The client was busy with an earlier call.
        walk.delay = Some(Delay {
            ended_by: root,
            hidden_attempts: 0,
        });
    }

    let Some(end) = &graph.end else {
        walk.add_attempt(root, graph.log.steps.len());
        return walk.legs;
    };
    for pair in steps_to(end.step, root, graph).windows(2) {
        walk.connect(pair[0], pair[1]);
    }

    // Only show replication after the reply if there was a reply. A path that ends in a delay means that the call was
    // ended by a timeout or a similar event.
    if walk.delay.is_none() {
        walk.add_background(end.step);
    }
    walk.legs
}

/// Returns a chain of steps from `root` to `last`. Each step has either caused the next step or had to wait for it.
fn steps_to(last: usize, root: usize, graph: &CausalGraph<'_>) -> Vec<usize> {
    let causes = |step: &usize| {
        graph.log.steps[*step]
            .ancestry
            .cause
            .filter(|cause| *step != root && *cause >= root)
    };
    let mut chain: Vec<usize> = core::iter::successors(Some(last), causes).collect();
    chain.reverse();
    if chain[0] == root {
        return chain;
    }

    // The chain of causes doesn't lead back to the traced request, but to something else, such as a periodic timer.
    // Find the first node on the chain where the request was already waiting (possibly its own client), and join the
    // request's steps to the chain there.
    for (position, step) in chain.iter().enumerate() {
        if let Some(waiting) = graph.last_caused_step(graph.log.steps[*step].node, *step) {
            let mut steps = steps_to(waiting, root, graph);
            steps.extend(&chain[position..]);
            return steps;
        }
    }
    chain
}

/// The sender, receiver and kind of a message. It is used to recognize a failed attempt that merely repeats an earlier
/// one.
#[derive(PartialEq, Eq)]
struct MessageOutline {
    from: NodeId,
    to: NodeId,
    kind: Cow<'static, str>,
}

/// A path under construction.
struct Walk<'a> {
    graph: &'a CausalGraph<'a>,
    legs: Vec<Leg>,
    /// The delay before the next message.
    delay: Option<Delay>,
    /// The messages of each failed attempt that has been added to the path, kept to avoid showing the same attempt
    /// twice.
    attempts: Vec<Vec<MessageOutline>>,
}

impl Walk<'_> {
    /// Extends the path from step `previous` to step `next`, by adding the messages and any delay between them.
    fn connect(&mut self, previous: usize, next: usize) {
        let step = &self.graph.log.steps[next];
        let is_cause = step.ancestry.cause == Some(previous);
        if !is_cause {
            // The messages on the path so far didn't cause `next`, so relabel them as an attempt that has stalled.
            for leg in &mut self.legs {
                leg.purpose = LegPurpose::Attempt;
            }
        }
        match step.trigger {
            Trigger::Message(message) if is_cause => self.add_leg(message, LegPurpose::Progress),
            // A disk sync adds nothing to the path. It appears as the delay between the next message being ready and
            // being sent.
            Trigger::Sync if is_cause => {}
            _ => {
                // The request has stalled at `previous`. Show how far its messages got, and then wait for `next`.
                self.add_attempt(previous, next);
                let hidden_attempts = self.delay.map_or(0, |delay| delay.hidden_attempts);
                self.delay = Some(Delay {
                    ended_by: next,
                    hidden_attempts,
                });
                if let Some(message) = step.message() {
                    self.add_leg(message, LegPurpose::Progress);
                }
            }
        }
    }

    /// Appends `message` to the path. If a delay is pending in `self.delay`, it is attached to this message.
    fn add_leg(&mut self, message: usize, purpose: LegPurpose) {
        self.legs.push(Leg {
            message,
            ready: ready_time(self.graph, message),
            purpose,
            delay: self.delay.take(),
        });
    }

    /// Adds the failed attempt that starts at step `first` and ends before step `before`. If the path already shows a
    /// similar attempt, or too many, only counts it.
    fn add_attempt(&mut self, first: usize, before: usize) {
        let attempt = self.longest_chain(first, before);
        let messages = attempt.iter().map(|index| &self.graph.log.messages[*index]);
        let outlines: Vec<_> = messages
            .map(|sent| MessageOutline {
                from: sent.from,
                to: sent.to,
                kind: sent.message.kind(),
            })
            .collect();
        if outlines.is_empty() {
            return;
        }
        if self.attempts.len() < ATTEMPTS_MAX && !self.attempts.contains(&outlines) {
            self.attempts.push(outlines);
            for message in attempt {
                self.add_leg(message, LegPurpose::Attempt);
            }
        } else if let Some(delay) = &mut self.delay {
            delay.hidden_attempts += 1;
        }
    }

    /// Finds how far a failed attempt has come.
    ///
    /// Returns the longest chain of messages that starts at step `first` and ends before step `before`, ignoring
    /// periodic messages. In a tie, prefers a chain whose last message never arrives, and then the latest chain.
    fn longest_chain(&self, first: usize, before: usize) -> Vec<usize> {
        let graph = self.graph;
        // `chains[i]` holds the messages that lead from step `first` to step `first + i`, if there is such a chain.
        let mut chains: Vec<Option<Vec<usize>>> = vec![Some(Vec::new())];
        let chain_to = |chains: &[Option<Vec<usize>>], step: Option<usize>| {
            let offset = step?.checked_sub(first)?;
            chains.get(offset)?.clone()
        };

        let mut best = Vec::new();
        for step in &graph.log.steps[first + 1..before] {
            let mut chain = chain_to(&chains, step.ancestry.cause);
            match (&step.trigger, &mut chain) {
                (Trigger::Message(index), Some(chain)) if !graph.log.messages[*index].message.is_periodic() => {
                    chain.push(*index);
                    if chain.len() >= best.len() {
                        best.clone_from(chain);
                    }
                }
                (Trigger::Sync, _) => {}
                _ => chain = None,
            }
            chains.push(chain);
        }

        // A message that never arrives triggers no step, so the loop above hasn't seen it.
        let deadline = graph.log.steps.get(before).map_or(graph.until, |step| step.at.time);
        for (index, transmission) in graph.log.messages.iter().enumerate() {
            let fails = match transmission.outcome {
                MessageOutcome::Lost(at, _) => at <= deadline,
                MessageOutcome::Outstanding => transmission.sent <= deadline,
                MessageOutcome::Handled(_) => false,
            };
            if fails
                && !transmission.message.is_periodic()
                && let Some(mut chain) = chain_to(&chains, transmission.ancestry.cause)
                && chain.len() + 1 >= best.len()
            {
                chain.push(index);
                best = chain;
            }
        }
        best
    }

    /// Adds the message that brings the write to each replica after the reply.
    fn add_background(&mut self, reply: usize) {
        let later = self.graph.copies().filter(|(_, step)| *step > reply);
        for (message, _) in later.take(BACKGROUND_MAX) {
            let cause = self.graph.log.messages[message].ancestry.cause;
            self.delay = cause.map(|ended_by| Delay {
                ended_by,
                hidden_attempts: 0,
            });
            self.add_leg(message, LegPurpose::Replication);
        }
    }
}

/// Returns when a message could have left if its sender hadn't had to wait for the disk.
fn ready_time(graph: &CausalGraph<'_>, message: usize) -> Time {
    let transmission = &graph.log.messages[message];
    let Some(cause) = transmission.ancestry.cause else {
        return transmission.sent;
    };
    let mut step = &graph.log.steps[cause];
    while matches!(step.trigger, Trigger::Sync)
        && let Some(cause) = step.ancestry.cause
    {
        step = &graph.log.steps[cause];
    }
    step.at.time
}
