//! Checks expectations such as `expect R1 down` against the state of a run.
//!
//! [`RunState`] borrows everything that an expectation can refer to. It doesn't depend on the interpreter, so a scene
//! can also use it to check a task's goals while the reader plays. Events that the world doesn't remember are collected
//! in [`Observations`].

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{DisplayValues, Key, Value};
use kvs_process::process::{Mark, NodeId};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;

use super::LineProblem;
use super::convergence::has_converged;
use super::operation::{actual_outcome, check_outcome};
use crate::schedule::print::outcome_text;
use crate::schedule::{ExpectedOutcome, Statement};
use crate::world::{Observer, World};
use crate::{Operation, TraceEntry, TraceEvent};

/// The past events of a run that `expect mark` and `expect heard` lines are checked against.
#[derive(Clone, Default)]
pub struct Observations {
    /// The notable events, such as "wins the election", that each node has reported, with the latest time.
    marks: SortedMap<(NodeId, Mark), Time>,
    /// The notifications that each client has received.
    notices: SortedMap<NodeId, Vec<String>>,
}

impl Observations {
    /// Records an event from a stored trace. For a live run, use the [`Observer`] implementation instead.
    pub fn add(&mut self, entry: &TraceEntry) {
        match &entry.event {
            TraceEvent::Marked { node, mark, .. } => {
                self.marks.insert((*node, *mark), entry.time);
            }
            TraceEvent::ToOutside { node, message } => self.record_notice(*node, message),
            _ => {}
        }
    }

    /// Returns when a node has last reported the event with these words.
    pub fn last_report(&self, node: NodeId, words: &str) -> Option<Time> {
        let mut reports = self.marks.iter();
        reports.find_map(|((reporter, mark), time)| (*reporter == node && mark.0 == words).then_some(*time))
    }

    fn record_notice(&mut self, client: NodeId, message: &Message) {
        if let Message::Noticed(noticed) = message {
            self.notices
                .entry(client)
                .or_default()
                .push(format!("{:#}", noticed.notice));
        }
    }
}

impl Observer for Observations {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Marked { node, mark, .. } => {
                self.marks.insert((node, mark), now);
            }
            WorldEvent::ToOutside { node, message } => self.record_notice(node, message),
            _ => {}
        }
    }
}

/// The state of a run at one moment, against which `expect` lines are checked.
pub struct RunState<'a> {
    /// The store and its options.
    pub config: &'a ClusterConfig,
    /// The names of the nodes.
    pub names: &'a Names,
    /// The nodes, links and disks at the moment that is being checked.
    pub world: &'a World,
    /// The marks and notifications that the run has produced so far.
    pub observed: &'a Observations,
    /// Returns the last operation that a client has called.
    pub last_operation: &'a dyn Fn(NodeId) -> Option<&'a Operation>,
}

impl RunState<'_> {
    /// Checks an expectation about the current state. Any other statement passes, including expectations about
    /// guarantees and invariants, which are checked elsewhere.
    pub fn check(&self, statement: &Statement) -> Result<(), LineProblem> {
        match statement {
            Statement::ExpectStored { node, key, values } => self.expect_stored(*node, key, values),
            Statement::ExpectAgree(agree) => self.expect_agreement(*agree),
            Statement::ExpectUp { node, up } => self.expect_up(*node, *up),
            Statement::ExpectLast { client, expected } => self.expect_last(*client, expected),
            Statement::ExpectMark { mark, node } => self.expect_mark(mark, *node),
            Statement::ExpectNotified { client, notices } => self.expect_notified(*client, notices),
            _ => Ok(()),
        }
    }

    fn expect_stored(&self, node: NodeId, key: &Key, values: &[Value]) -> Result<(), LineProblem> {
        let expected = DisplayValues(values).to_string();
        let found = match self.world.node(node).as_server() {
            Some(server) if self.world.is_up(node) => {
                DisplayValues(server.read(key).values().unwrap_or_default()).to_string()
            }
            _ => "a server that is down".into(),
        };
        if found == expected {
            Ok(())
        } else {
            Err(LineProblem::mismatch(expected, found))
        }
    }

    fn expect_agreement(&self, expected: bool) -> Result<(), LineProblem> {
        let describe = |agree| if agree { "equal data" } else { "different data" };
        if !self.config.server_ids().any(|server| self.world.is_up(server)) {
            return Err(LineProblem::mismatch(describe(expected), "no server that is up"));
        }

        let found = has_converged(self.world, self.config);
        if found == expected {
            return Ok(());
        }
        Err(LineProblem::mismatch(describe(expected), describe(found)))
    }

    fn expect_up(&self, node: NodeId, expected: bool) -> Result<(), LineProblem> {
        let found = self.world.is_up(node);
        if found == expected {
            return Ok(());
        }
        let describe = |is_up| format!("{} {}", self.names.name(node), if is_up { "up" } else { "down" });
        Err(LineProblem::mismatch(describe(expected), describe(found)))
    }

    fn expect_last(&self, client: NodeId, expected: &ExpectedOutcome) -> Result<(), LineProblem> {
        let Some(last) = (self.last_operation)(client) else {
            return Err(LineProblem::mismatch(outcome_text(expected), "no operation"));
        };

        // If the run was rewound, its history may already contain an outcome that still lies in the future.
        let ends_later = last.ended.as_ref().is_some_and(|ended| ended.at > self.world.now());
        let found = if ends_later {
            ExpectedOutcome::Pending
        } else {
            actual_outcome(last)
        };
        check_outcome(expected, &found)
    }

    fn expect_mark(&self, expected: &str, node: NodeId) -> Result<(), LineProblem> {
        let marks: Vec<&str> = self
            .observed
            .marks
            .keys()
            .filter(|(reporter, _)| *reporter == node)
            .map(|(_, mark)| mark.0)
            .collect();
        if marks.contains(&expected) {
            return Ok(());
        }
        let found = if marks.is_empty() {
            "none".into()
        } else {
            marks.join("; ")
        };
        Err(LineProblem::mismatch(
            format!("the mark \"{expected}\" at {}", self.names.name(node)),
            found,
        ))
    }

    /// Checks that the client's notifications end with `expected`. If `expected` is empty, the client must not have
    /// received any.
    fn expect_notified(&self, client: NodeId, expected: &[String]) -> Result<(), LineProblem> {
        let received = self
            .observed
            .notices
            .get(&client)
            .map(Vec::as_slice)
            .unwrap_or_default();
        let start = if expected.is_empty() {
            0
        } else {
            received.len().saturating_sub(expected.len())
        };
        let found = &received[start..];
        if found == expected {
            return Ok(());
        }
        let describe = |notices: &[String]| {
            if notices.is_empty() {
                "nothing".into()
            } else {
                notices.join(" | ")
            }
        };
        Err(LineProblem::mismatch(describe(expected), describe(found)))
    }
}
