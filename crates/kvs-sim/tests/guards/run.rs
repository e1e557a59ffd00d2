//! Plays a schedule in parts, and counts what happens in each.

use kvs_process::message::Message;
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::ServerStatus;
use kvs_process::store::Names;
use kvs_search::explore::verify;
use kvs_sim::schedule::message_kinds;
use kvs_sim::{Pattern, Runner, Trace, TraceEvent};

use crate::support::parse_schedule;

/// A schedule that was played with all invariants and guarantees checked. Each message takes 10 ms.
pub(super) struct Run {
    text: String,
    trace: Trace,
    /// How many entries of the trace belong to earlier parts.
    earlier: usize,
    end: Runner,
}

impl Run {
    /// Plays a schedule that begins with its `zoo` line. Panics if it fails.
    #[track_caller]
    pub(super) fn play(text: &str) -> Self {
        let (zoo, statements) = text.split_once('\n').expect("statements below the store");
        Self::verified(format!("{zoo} latency-min=10ms latency-max=10ms\n{statements}"), 0)
    }

    /// Continues the run. The result counts only the messages and marks of these statements.
    #[track_caller]
    pub(super) fn then(&self, statements: &str) -> Self {
        Self::verified(format!("{}\n{statements}", self.text), self.trace.entries().len())
    }

    #[track_caller]
    fn verified(text: String, earlier: usize) -> Self {
        let schedule = parse_schedule(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        let mut trace = Trace::default();
        let outcome = verify(&schedule, &mut trace);
        if let Some(failure) = outcome.failure {
            panic!("{failure}\n{text}");
        }

        let end = Runner::until(outcome.recording, outcome.end);
        Self {
            text,
            trace,
            earlier,
            end,
        }
    }

    /// Returns the messages that were put on a link and match a selector, such as `Rumor R1->*`. A held message is
    /// put on its link again when it is released.
    pub(super) fn messages(&self, selector: &str) -> Vec<&Message> {
        let pattern = self.pattern(selector);
        self.events()
            .filter_map(|event| match event {
                TraceEvent::Sent { from, to, message, .. } if pattern.matches(*from, *to, message) => Some(message),
                _ => None,
            })
            .collect()
    }

    /// Counts the [messages](Self::messages) that match `selector`.
    pub(super) fn sent(&self, selector: &str) -> usize {
        self.messages(selector).len()
    }

    /// Counts how often a node has logged a mark: a notable step of its protocol.
    pub(super) fn marks(&self, name: &str, wanted: Mark) -> usize {
        let wanted = (self.node(name), wanted);
        self.events()
            .filter(|event| matches!(event, TraceEvent::Marked { node, mark, .. } if (*node, *mark) == wanted))
            .count()
    }

    pub(super) fn status(&self, name: &str) -> ServerStatus<'_> {
        self.end.world().node(self.node(name)).status()
    }

    /// Counts the timers that a node has set.
    pub(super) fn timers(&self, name: &str) -> usize {
        self.end.world().timers(self.node(name)).len()
    }

    pub(super) fn bytes_on_disk(&self, name: &str) -> usize {
        let disk = self.end.world().disk(self.node(name));
        disk.files_on_medium()
            .filter_map(|file| disk.read_medium(file))
            .map(<[u8]>::len)
            .sum()
    }

    fn events(&self) -> impl Iterator<Item = &TraceEvent> {
        self.trace.entries()[self.earlier..].iter().map(|entry| &entry.event)
    }

    fn node(&self, name: &str) -> NodeId {
        Names::new(self.end.config()).node(name).expect("a node of this store")
    }

    /// Parses `Kind` or `Kind from->to`. Panics on an unknown name, so that a typo can't count as no message.
    fn pattern(&self, selector: &str) -> Pattern {
        let (kind, link) = selector.split_once(' ').unwrap_or((selector, "*->*"));
        let kinds = message_kinds(self.end.config());
        assert!(kinds.iter().any(|known| known.name == kind), "no message is a {kind}");

        let (from, to) = link.split_once("->").expect("a link");
        let node = |name| (name != "*").then(|| self.node(name));
        Pattern {
            kind: Some(kind.into()),
            from: node(from),
            to: node(to),
        }
    }
}
