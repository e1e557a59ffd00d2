//! Counts the answers that servers wait for.
//!
//! A store forgets a wait in the step that ends it, and lists its answers in any order. A reader needs the opposite:
//! seats that fill one after another, and a full tally that stays.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::status::{Need, Wait};

use crate::events::{Change, Step, When};

/// The answers that a server has for one of its [waits](Wait).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tally {
    /// The action that the server takes once it has enough answers, in words that can follow "to".
    pub goal: String,
    /// The words beside the seats, such as `votes for milk`. If it is empty, the goal stands there.
    pub label: String,
    /// Whether the answers are only about a no-op.
    pub is_no_op: bool,
    /// How many answers it needs.
    pub needed: usize,
    /// The servers that could answer.
    pub among: Vec<NodeId>,
    /// The servers that have answered, in the order in which their answers were counted.
    pub answered: Vec<NodeId>,
}

impl Tally {
    /// Returns the tally of the first of these waits that counts answers from other servers. Waits that hold up a
    /// request go before background work.
    pub fn of_first(waits: &[Wait], server: NodeId) -> Option<Self> {
        let urgent = waits.iter().filter(|wait| !wait.is_background());
        urgent.chain(waits).find_map(|wait| Self::new(wait, server))
    }

    fn new(wait: &Wait, server: NodeId) -> Option<Self> {
        let Need::Answers(needed) = wait.need else {
            return None;
        };
        let involves_others = wait.among.iter().any(|other| *other != server);
        involves_others.then(|| Self {
            goal: wait.goal.clone(),
            label: wait.label.clone(),
            is_no_op: wait.is_no_op,
            needed,
            among: wait.among.clone(),
            answered: wait.answered.clone(),
        })
    }

    /// Returns the label, or else the goal as plain text.
    pub fn words(&self) -> String {
        if self.label.is_empty() {
            format!("to {}", self.goal.replace('`', ""))
        } else {
            self.label.clone()
        }
    }

    /// Whether the server has all the answers that it needs.
    pub fn is_full(&self) -> bool {
        self.answered.len() >= self.needed
    }

    /// Moves the answers that `earlier` already had to the front, in its order.
    fn keep_order_of(&mut self, earlier: &Self) {
        if self.goal == earlier.goal {
            let position = |server: &NodeId| earlier.answered.iter().position(|other| other == server);
            self.answered
                .sort_by_key(|server| position(server).unwrap_or(usize::MAX));
        }
    }
}

/// The tallies of all servers, and how they came about.
#[derive(Default)]
pub(super) struct Tallies {
    current: SortedMap<NodeId, Tally>,
    history: Vec<(When, NodeId, Option<Tally>)>,
}

impl Tallies {
    /// Notes the tally with which a server begins the episode.
    pub(super) fn start_with(&mut self, server: NodeId, waits: &[Wait], when: When) {
        self.set(server, Tally::of_first(waits, server), when);
    }

    /// Notes a server's step, after which it states these `waits`. `sender` has sent the message that it has handled.
    /// Returns whether its tally has changed.
    pub(super) fn note(&mut self, step: &Step, sender: Option<NodeId>, waits: &[Wait]) -> bool {
        let changes_before = self.history.len();
        let server = step.node;
        let when = When::of(step);

        // The end of another wait doesn't interrupt the tally that is being counted.
        let open = Tally::of_first(waits, server);
        let goes_on = open
            .as_ref()
            .zip(self.current.get(&server))
            .is_some_and(|(open, current)| open.goal == current.goal);
        let completed = step.completed_wait.as_ref().and_then(|wait| Tally::new(wait, server));
        let has_completed = completed.is_some();
        if !goes_on && let Some(mut full) = completed {
            full.answered.extend(sender);
            self.set(server, Some(full), when);
        }

        if !goes_on && let Some(skipped) = self.skipped_before(waits, server) {
            self.set(server, Some(skipped), when);
        }

        // A full tally stays until the next one begins. But it must not outlast the role in which it was counted.
        let changes_role = step.is_intervention() || step.changes.iter().any(Change::is_about_role);
        let is_full = self.current.get(&server).is_some_and(Tally::is_full);
        let keeps_full_tally = is_full && (has_completed || !changes_role);
        if open.is_some() || !keeps_full_tally {
            self.set(server, open, when);
        }
        self.history.len() > changes_before
    }

    /// Returns the full tally of a wait that has begun and ended within the server's last step.
    fn skipped_before(&self, waits: &[Wait], server: NodeId) -> Option<Tally> {
        let mut skipped = Tally::new(waits.first()?.previous.as_deref()?, server)?;
        skipped.answered.truncate(skipped.needed);
        let is_known = self
            .current
            .get(&server)
            .is_some_and(|current| current.goal == skipped.goal);
        (skipped.is_full() && !is_known).then_some(skipped)
    }

    fn set(&mut self, server: NodeId, mut tally: Option<Tally>, when: When) {
        let earlier = self.current.get(&server);
        if let Some(tally) = &mut tally
            && let Some(earlier) = earlier
        {
            tally.keep_order_of(earlier);
        }
        if tally.as_ref() == earlier {
            return;
        }

        match &tally {
            Some(tally) => self.current.insert(server, tally.clone()),
            None => self.current.remove(&server),
        };
        self.history.push((when, server, tally));
    }

    pub(super) fn into_history(self) -> Vec<(When, NodeId, Option<Tally>)> {
        self.history
    }
}
