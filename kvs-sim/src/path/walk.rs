//! Finds the messages of the path among the recorded steps.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::time::Time;

use super::record::{Arrival, NodeStep, Record, Trigger};

/// The most failed attempts that the path shows. Further ones are only counted.
const ATTEMPTS_MAX: usize = 2;
/// The most messages that the path shows after the reply.
const BACKGROUND_MAX: usize = 6;

/// A message of the path.
pub(super) struct Link {
    /// Its index in the record.
    pub(super) message: usize,
    /// When it was made. If its sender has waited for its disk before that, the beginning of that wait.
    pub(super) ready: Time,
    pub(super) purpose: Purpose,
    pub(super) wait: Option<Wait>,
}

/// The reason why the path has a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It leads to the reply.
    Progress,
    /// The request tries to get on with it, but something else has to happen first.
    Attempt,
    /// It brings the write to another replica after the reply.
    Copy,
}

/// The time before a message in which the request doesn't get on.
#[derive(Clone, Copy)]
pub(super) struct Wait {
    /// The step that ends it.
    pub(super) ended_by: usize,
    /// The number of failed attempts in it that the path doesn't show.
    pub(super) hidden_attempts: usize,
}

/// Returns the messages from the call to the reply, and then those that bring the write to the other replicas. Without
/// a reply, they end where the request is stuck.
pub(super) fn links(record: &Record<'_>) -> Vec<Link> {
    let Some(root) = record.root else { return Vec::new() };
    let mut walk = Walk { record, links: Vec::new(), wait: None, attempts: Vec::new() };
    if root > 0 {
        // The client was busy with an earlier call.
        walk.wait = Some(Wait { ended_by: root, hidden_attempts: 0 });
    }
    let Some((end, _)) = record.end else {
        walk.add_attempt(root, record.steps.len());
        return walk.links;
    };
    for pair in steps_to(end, root, record).windows(2) {
        walk.add(pair[0], pair[1]);
    }
    if walk.wait.is_none() {
        walk.add_background(end);
    }
    walk.links
}

/// Returns the steps from the root to a later one, of which each has caused the next, or had to wait for it.
fn steps_to(last: usize, root: usize, record: &Record<'_>) -> Vec<usize> {
    let causes = |step: &usize| record.steps[*step].cause.filter(|cause| *step != root && *cause >= root);
    let mut chain: Vec<usize> = core::iter::successors(Some(last), causes).collect();
    chain.reverse();
    if chain[0] == root {
        return chain;
    }
    // Something else has started this chain, such as a periodic timer or another request. The request joins it at the
    // first node that it has reached before. It has at least reached its own client.
    for (position, step) in chain.iter().enumerate() {
        if let Some(waiting) = record.last_caused_step(record.steps[*step].node, *step) {
            let mut steps = steps_to(waiting, root, record);
            steps.extend(&chain[position..]);
            return steps;
        }
    }
    chain
}

/// The messages of an attempt, without their contents.
type Route = Vec<(NodeId, NodeId, Cow<'static, str>)>;

struct Walk<'a> {
    record: &'a Record<'a>,
    links: Vec<Link>,
    /// The wait before the next message.
    wait: Option<Wait>,
    /// The failed attempts that are shown.
    attempts: Vec<Route>,
}

impl Walk<'_> {
    /// Adds the way from one step of the path to the next.
    fn add(&mut self, previous: usize, next: usize) {
        let step = &self.record.steps[next];
        let is_cause = step.cause == Some(previous);
        if !is_cause {
            // Nothing that has happened so far has led to this step.
            for link in &mut self.links {
                link.purpose = Purpose::Attempt;
            }
        }
        match step.trigger {
            Trigger::Message(message) if is_cause => self.push(message, Purpose::Progress),
            // The next message includes the wait for the disk.
            Trigger::Sync if is_cause => {}
            _ => {
                self.add_attempt(previous, next);
                let hidden_attempts = self.wait.map_or(0, |wait| wait.hidden_attempts);
                self.wait = Some(Wait { ended_by: next, hidden_attempts });
                if let Some(message) = step.message() {
                    self.push(message, Purpose::Progress);
                }
            }
        }
    }

    fn push(&mut self, message: usize, purpose: Purpose) {
        let transmission = &self.record.messages[message];
        let mut ready = transmission.sent;
        let mut cause = transmission.cause;
        while let Some(step) = cause.map(|index| &self.record.steps[index]) {
            ready = step.time;
            cause = if matches!(step.trigger, Trigger::Sync) { step.cause } else { None };
        }
        self.links.push(Link { message, ready, purpose, wait: self.wait.take() });
    }

    /// Adds the messages with which a step has tried to get on, up to a later step.
    fn add_attempt(&mut self, first: usize, before: usize) {
        let attempt = self.farthest(first, before);
        let messages = attempt.iter().map(|index| &self.record.messages[*index]);
        let route: Route = messages.map(|sent| (sent.from, sent.to, sent.message.kind())).collect();
        if route.is_empty() {
            return;
        }
        if self.attempts.len() < ATTEMPTS_MAX && !self.attempts.contains(&route) {
            self.attempts.push(route);
            for message in attempt {
                self.push(message, Purpose::Attempt);
            }
        } else if let Some(wait) = &mut self.wait {
            wait.hidden_attempts += 1;
        }
    }

    /// Returns the longest chain of messages that a step has started, and that ends before a later step. Among equally
    /// long ones, it is one that ends with a loss, or else the last one.
    fn farthest(&self, first: usize, before: usize) -> Vec<usize> {
        let record = self.record;
        let deadline = record.steps.get(before).map_or(record.until, |step| step.time);
        // The chain of messages that leads to each step from the first one on, if there is one.
        let mut chains: Vec<Option<Vec<usize>>> = vec![Some(Vec::new())];
        let chain_to =
            |chains: &[Option<Vec<usize>>], step: Option<usize>| chains.get(step?.checked_sub(first)?)?.clone();
        let mut best = Vec::new();
        for step in &record.steps[first + 1..before] {
            let mut chain = chain_to(&chains, step.cause);
            match (&step.trigger, &mut chain) {
                (Trigger::Message(index), Some(chain)) if !record.messages[*index].message.is_periodic() => {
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
        for (index, transmission) in record.messages.iter().enumerate() {
            let fails = match transmission.arrival {
                Arrival::Lost(at, _) => at <= deadline,
                Arrival::Outstanding => transmission.sent <= deadline,
                Arrival::Handled(_) => false,
            };
            if fails
                && !transmission.message.is_periodic()
                && let Some(mut chain) = chain_to(&chains, transmission.cause)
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
        let later = &self.record.steps[reply + 1..];
        let arrivals = later.iter().filter(|step| step.progress.stored.is_some()).filter_map(NodeStep::message);
        for message in arrivals.take(BACKGROUND_MAX) {
            let cause = self.record.messages[message].cause;
            self.wait = cause.map(|ended_by| Wait { ended_by, hidden_attempts: 0 });
            self.push(message, Purpose::Copy);
        }
    }
}
