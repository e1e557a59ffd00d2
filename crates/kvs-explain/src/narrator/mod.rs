//! Puts the events of a run into words. Each kind of event has one wording, wherever it is told.
//!
//! The narrator says only what has happened, and repeats what a store says about itself: its marks and its waits. It
//! never infers a rule. Its text is Markdown, with messages and values in backticks.
//!
//! Most functions return a *clause*, which continues a sentence after the name of a node: "enters term 2". A
//! [`Paragraph`] joins clauses into sentences.

pub(crate) mod changes;
pub(crate) mod inputs;
mod lesson;
mod lists;
pub(crate) mod messages;
mod naming;
mod narration;
mod paragraph;
pub(crate) mod requests;
pub(crate) mod restart;
mod trace;
pub(crate) mod waits;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::OptionValue;
use kvs_process::process::{Mark, NodeId};
use kvs_process::store::invariant::LossReason;
use kvs_process::store::{ClusterConfig, Names, Role};
use kvs_sim::Recording;
use kvs_sim::words::{capitalize, list};
use kvs_sim::world::World;

pub use self::inputs::describe_pattern;
pub(crate) use self::messages::Quoting;
pub(crate) use self::naming::Naming;
pub use self::narration::{InsightWeight, Narration, Topic};
pub(crate) use self::paragraph::{Paragraph, join};
pub use self::trace::describe;
use crate::events::{Change, ClientReport, EventLog, Excerpt, MessageOutcome, Step, Transmission, Trigger, side_of};

/// With more nodes than this, a sentence gives their number and not their names.
const NAMED_MAX: usize = 3;

/// Words the events of one log.
#[derive(Clone)]
pub(crate) struct Narrator<'a> {
    pub config: &'a ClusterConfig,
    pub log: &'a EventLog,
    pub naming: Naming,
    pub quoting: Quoting,
    /// The nodes on the side of the client that the words are about. None of them is "beyond the wall".
    pub near: Vec<NodeId>,
}

impl<'a> Narrator<'a> {
    pub(crate) fn new(log: &'a EventLog, recording: &'a Recording, quoting: Quoting) -> Self {
        Self {
            config: &recording.config,
            log,
            naming: Naming::new(recording),
            quoting,
            near: Vec::new(),
        }
    }

    /// Returns a narrator that speaks from the place of a client, which talks to the server `contact`.
    fn beside(&self, client: NodeId, contact: Option<NodeId>, world: &World) -> Self {
        Self {
            near: side_of(client, contact, world),
            ..self.clone()
        }
    }

    pub(crate) fn names(&self) -> &Names {
        self.naming.names()
    }

    pub(crate) fn name(&self, node: NodeId) -> &str {
        self.names().name(node)
    }

    /// Refers to a few nodes by name, as in `Tokyo and Lima`, and to more by their number, as in `5 acceptors`.
    pub(crate) fn name_all(&self, nodes: &[NodeId]) -> String {
        if nodes.len() <= NAMED_MAX {
            let mut sorted = nodes.to_vec();
            sorted.sort_unstable();
            return list(sorted.iter().map(|node| self.name(*node).into()).collect());
        }
        let role = self.config.role(nodes[0]);
        let have_one_role = role != Role::Proxy && nodes.iter().all(|node| self.config.role(*node) == role);
        let noun = if have_one_role { role.title() } else { "server" };
        format!("{} {noun}s", nodes.len())
    }

    /// Like [`name_all`](Self::name_all), for nodes of which some may be clients.
    pub(crate) fn name_nodes(&self, nodes: &[NodeId]) -> String {
        if nodes.len() <= NAMED_MAX {
            self.name_all(nodes)
        } else {
            format!("{} nodes", nodes.len())
        }
    }

    pub(crate) fn paragraph(&self) -> Paragraph<'_> {
        Paragraph::new(&self.naming, self.config)
    }

    /// Begins a text with a capital letter, and replaces the IDs of nodes in it with their names.
    fn sentence(&self, text: String) -> String {
        self.naming.apply(&capitalize(text))
    }

    /// Tells some steps in their order.
    pub(crate) fn tell(&self, excerpts: &[Excerpt]) -> String {
        let mut text = self.paragraph();
        let mut remaining = excerpts.iter().peekable();
        while let Some(excerpt) = remaining.next() {
            let Step {
                node,
                trigger,
                obstacle,
                ..
            } = &excerpt.step;
            let is_restart = |next: &&Excerpt| next.step.node == *node && matches!(next.step.trigger, Trigger::Boot);
            if let Trigger::Crash { has_unsynced_writes } = *trigger
                && let Some(restart) = remaining.next_if(is_restart)
            {
                text.clause(*node, outage("reboots", has_unsynced_writes));
                self.add_effects(restart, &mut text);
                continue;
            }

            if let Some(obstacle) = obstacle {
                text.sentence(waits::obstacle(obstacle, self));
            }
            // A server's own reason says more than the description of its timer.
            let is_explained = matches!(trigger, Trigger::Timer(timer) if timer.label().is_action)
                && !excerpt.step.decisions(self.config).is_empty();
            if excerpt.shows_trigger && !is_explained {
                self.add_trigger(&excerpt.step, &mut text);
            }
            self.add_effects(excerpt, &mut text);
        }
        text.finish()
    }

    fn add_effects(&self, excerpt: &Excerpt, text: &mut Paragraph<'_>) {
        let step = &excerpt.step;
        self.add_decisions(step, &step.changes, text);
        self.add_reports(step, text);
        self.add_sends(excerpt, text);
        if step.has_panicked {
            text.clause(step.node, "fails");
        }
    }

    pub(crate) fn add_trigger(&self, step: &Step, text: &mut Paragraph<'_>) {
        let is_server = self.config.is_server(step.node);
        let clause = match &step.trigger {
            // The client's report says what it gets.
            Trigger::Message(_) if !step.reports.is_empty() => return,
            Trigger::Message(index) => {
                let Transmission {
                    from,
                    to,
                    message,
                    lateness,
                    ..
                } = &self.log.messages[*index];
                messages::arrival(message, self.name_from(*from, *to), *lateness, self.quoting)
            }
            Trigger::Timer(timer) if step.is_action && !timer.label().is_action => {
                format!("takes the action {}", timer.name())
            }
            Trigger::Timer(timer) if is_server => return text.clause(step.node, messages::timer(timer)),
            Trigger::Timer(_) if step.sent.iter().any(|sent| self.log.messages[*sent].is_retry) => {
                "is still waiting".into()
            }
            Trigger::Timer(_) | Trigger::Instruction => return,
            Trigger::Sync => messages::SYNCS.into(),
            Trigger::Boot => "restarts".into(),
            Trigger::Crash { has_unsynced_writes } => outage("crashes", *has_unsynced_writes),
            Trigger::Input(input, message) => {
                let message = message.map(|index| &self.log.messages[index]);
                if let Some(sentence) = inputs::describe(input, message, self.names()) {
                    text.sentence(sentence + ".");
                }
                return;
            }
        };
        text.clause(step.node, clause);
    }

    /// Adds the decisions of a step, and these of its `changes`.
    pub(crate) fn add_decisions(&self, step: &Step, changes: &[Change], text: &mut Paragraph<'_>) {
        let marks = step.decisions(self.config);
        // A mark such as "wins the election" would repeat the goal of the wait.
        let names_goal = marks.is_empty();
        if let Some(clause) = step
            .completed_wait
            .as_ref()
            .and_then(|wait| waits::completed(wait, step.node, names_goal))
        {
            text.clause(step.node, clause);
        }

        // The first mark gives the reason for a new role, and later ones say what the server does in that role.
        let (roles, others): (Vec<_>, Vec<_>) = changes.iter().cloned().partition(Change::is_about_role);
        let mut marks = marks.into_iter();
        if let Some(first) = marks.next() {
            text.clause(step.node, first.0);
        }
        self.add_changes(step.node, &roles, text);
        for mark in marks {
            text.clause(step.node, mark.0);
        }
        self.add_changes(step.node, &others, text);
    }

    pub(crate) fn add_changes(&self, node: NodeId, changes: &[Change], text: &mut Paragraph<'_>) {
        for clause in changes::clauses(changes, node, self.names()) {
            text.clause(node, clause);
        }
    }

    /// Says what a node has done because a safety rule is off, or because of another unsafe option.
    pub(crate) fn unguarded(&self, node: NodeId, mark: Mark) -> Option<String> {
        let (option, value) = self.config.options().find(|(option, _)| option.mark == Some(mark))?;
        // A report is for people who type the names of options. On the stage, the form shows which one is changed.
        let condition = match (self.quoting, value) {
            (Quoting::Brief, _) => String::new(),
            (Quoting::Full, OptionValue::Switch(false)) => format!("Without the rule `{}`, ", option.name),
            (Quoting::Full, _) => format!("With `{}={value}`, ", option.name),
        };
        Some(format!("{condition}{} {}.", self.name(node), mark.0))
    }

    fn add_reports(&self, step: &Step, text: &mut Paragraph<'_>) {
        let requests = || {
            step.sent
                .iter()
                .filter_map(|sent| self.log.messages[*sent].message.as_request())
        };
        for report in &step.reports {
            // "Sends `put x=1`" says it all, unless a client library turns the call into other requests.
            let is_sent = matches!(report, ClientReport::Called(call) if requests().any(|sent| sent.op == call.op));
            if !is_sent {
                text.clause(step.node, messages::report(report, self.names()));
            }
        }
    }

    fn add_sends(&self, excerpt: &Excerpt, text: &mut Paragraph<'_>) {
        let quote = |index: &usize| self.log.messages[*index].message.label().quoted();
        let mut remaining = excerpt.step.sent.clone();
        let mut told_until = excerpt.step.at.time;
        while let Some(first) = remaining.first().map(quote) {
            let copies: Vec<usize> = remaining.extract_if(.., |other| quote(other) == first).collect();
            let sent = &self.log.messages[copies[0]];

            let waits_for_disk = sent.sent > told_until;
            told_until = sent.sent;
            text.clause(sent.from, self.sending(sent, &self.receivers(&copies), waits_for_disk));
            if excerpt.shows_losses {
                self.add_losses(&copies, text);
            }
        }
    }

    /// Returns the clause in which a message leaves for these `receivers`.
    pub(crate) fn sending(&self, sent: &Transmission, receivers: &str, waits_for_disk: bool) -> String {
        let received = sent.ancestry.cause.and_then(|step| self.log.steps[step].message());
        let received = received.map(|index| &self.log.messages[index]);

        let is_server = self.config.is_server(sent.from);
        let is_reply = sent.message.as_response().is_some();
        let clause = if is_reply && received.is_some_and(|received| received.message == sent.message) {
            format!("passes the reply on to {receivers}")
        } else if is_server && sent.carries_request() && received.is_some_and(Transmission::carries_request) {
            format!("forwards the request to {receivers}")
        } else if sent.is_retry {
            format!("sends {} again, to {receivers}", sent.message.label().quoted())
        } else {
            messages::sending(&sent.message, receivers, self.names(), self.quoting)
        };
        if waits_for_disk {
            format!("waits for its disk and then {clause}")
        } else {
            clause
        }
    }

    /// Names the receivers of the `copies` of a message.
    pub(crate) fn receivers(&self, copies: &[usize]) -> String {
        let sender = self.log.messages[copies[0]].from;
        let mut receivers = Vec::new();
        for copy in copies {
            let to = self.log.messages[*copy].to;
            if to != sender && !receivers.contains(&to) {
                receivers.push(to);
            }
        }
        if receivers.is_empty() {
            "itself".into()
        } else {
            self.name_all(&receivers)
        }
    }

    /// Says which of the `copies` of a message are lost, and why.
    pub(crate) fn add_losses(&self, copies: &[usize], text: &mut Paragraph<'_>) {
        let loss = |copy: &usize| self.log.messages[*copy].loss();
        let mut remaining = copies.to_vec();
        while let Some(why) = remaining.iter().find_map(loss) {
            let lost: Vec<usize> = remaining.extract_if(.., |copy| loss(copy) == Some(why)).collect();
            let subject = match lost.len() {
                1 if copies.len() == 1 => "The message is".into(),
                1 => format!("The message to {} is", self.receivers(&lost)),
                count if count == copies.len() => "These messages are".into(),
                _ => format!("The messages to {} are", self.receivers(&lost)),
            };
            let Transmission { sent, outcome, .. } = self.log.messages[lost[0]];
            let is_cut_later = matches!(outcome, MessageOutcome::Lost(at, LossReason::Cut) if at > sent);
            let when = if is_cut_later { " a moment later" } else { "" };
            text.sentence(format!("{subject} {}{when}.", messages::loss(why, lost.len())));
        }
    }

    /// Names a node in a sentence about `subject`.
    fn name_from(&self, node: NodeId, subject: NodeId) -> &str {
        if node == subject { "itself" } else { self.name(node) }
    }
}

fn outage(verb: &str, has_unsynced_writes: bool) -> String {
    if has_unsynced_writes {
        format!("{verb} before its last write is on disk")
    } else {
        verb.into()
    }
}
