//! Selects what a story tells of a run, and groups it into steps. Nothing here is worded.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::process::{Mark, NodeId};
use kvs_process::status::{LogEntry, ServerRole};
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::LossReason;

use crate::events::{Change, EventLog, Excerpt, LogVerb, MessageOutcome, Obstacle, ServerState, Step, Trigger};

/// A field that changes more often than this at one server, such as a tick counter, is left out of a timed story.
const FIELD_CHANGES_MAX: usize = 8;
/// The most events that share a numbered step of a timed story.
const GROUP_MAX: usize = 8;

/// A run that has been recorded to its end.
#[derive(Clone, Copy)]
pub(super) struct RecordedRun<'a> {
    pub(super) config: &'a ClusterConfig,
    pub(super) log: &'a EventLog,
    pub(super) servers: &'a [ServerState],
}

impl RecordedRun<'_> {
    fn has_log(self, node: NodeId) -> bool {
        self.servers.get(node.index()).is_some_and(|server| server.has_log)
    }

    /// Whether a message comes from a client, or goes to one.
    fn involves_client(self, message: usize) -> bool {
        let sent = &self.log.messages[message];
        !self.config.is_server(sent.from) || !self.config.is_server(sent.to)
    }

    /// Leaves out the changed fields of a step that has more important news. In the playground, the server's card shows
    /// them anyway. A test or a command, which runs the store with a guard against panics, has only the text.
    fn drop_minor_fields(self, step: &mut Step) {
        let changes_data = step
            .changes
            .iter()
            .any(|change| matches!(change, Change::Value(_) | Change::Log(_)));
        let has_other_news = changes_data || step.sent.iter().any(|sent| self.involves_client(*sent));
        if has_other_news && self.config.custom.guard.is_none() && !step.is_intervention() {
            step.changes.retain(|change| !matches!(change, Change::Field(_)));
        }
    }

    /// Selects from the steps of one move. The first is the move itself, and the others follow from it.
    pub(super) fn of_move(self, steps: Range<usize>) -> Vec<Excerpt> {
        let mut excerpts = Vec::new();
        for index in steps.clone() {
            let mut excerpt = self.log.excerpt(index);
            // What happens to a message is up to later moves, and all messages are held until then.
            excerpt.shows_losses = false;
            excerpt.step.obstacle = None;
            self.drop_minor_fields(&mut excerpt.step);
            excerpt
                .step
                .sent
                .retain(|sent| self.log.messages[*sent].to != excerpt.step.node);

            let step = &excerpt.step;
            let is_internal = step
                .reacts_to()
                .is_some_and(|cause| self.log.steps[cause].node == step.node);
            excerpt.shows_trigger = index == steps.start || !is_internal;
            excerpts.push(excerpt);
        }
        self.leave_out_the_obvious(&mut excerpts);
        excerpts
    }

    /// Selects from a timed run: faults, requests and replies, and what changes at servers. Heartbeats, acknowledgments
    /// and elections without a winner are left out, except in the `needed` steps.
    pub(super) fn of_timed_run(self, needed: &SortedSet<usize>) -> Vec<Excerpt> {
        let mut memory = Memory::new(self.log);
        let mut excerpts = Vec::new();
        for index in 0..self.log.steps.len() {
            let mut excerpt = self.log.excerpt(index);
            let step = &mut excerpt.step;
            let is_needed = step.is_forced || step.has_panicked || needed.contains(&index);
            memory.keep_news(step, is_needed, self);
            self.drop_minor_fields(step);

            let has_new_mark = memory.note_marks(step, self) && !self.has_log(step.node);
            let serves_client = step.sent.iter().any(|sent| self.involves_client(*sent));
            let has_effect = !step.changes.is_empty() || !step.reports.is_empty() || serves_client || has_new_mark;
            if has_effect || step.is_intervention() || is_needed {
                if !is_needed {
                    self.abridge(&mut excerpt);
                }
                excerpts.push(excerpt);
            }
        }
        excerpts
    }

    /// Leaves out the messages with which servers fill their logs, unless they are late or elect a leader.
    fn abridge(self, excerpt: &mut Excerpt) {
        let step = &mut excerpt.step;
        step.completed_wait = None;
        if !self.has_log(step.node) {
            return;
        }
        let is_lost = |sent: &usize| matches!(self.log.messages[*sent].outcome, MessageOutcome::Lost(..));
        if !step.sent.iter().any(is_lost) {
            step.sent.retain(|sent| self.involves_client(*sent));
        }
        if let Some(message) = step.message().filter(|_| only_fills_log(step)) {
            excerpt.shows_trigger = self.involves_client(message) || self.log.messages[message].lateness.is_some();
        }
    }

    /// Groups the excerpts of a timed run, so that each group is a short chain of reactions. Pictures show the state
    /// at the end of a group, so a group ends with any step for which `must_end` is true.
    pub(super) fn group(self, excerpts: Vec<Excerpt>, must_end: &dyn Fn(usize) -> bool) -> Vec<Vec<Excerpt>> {
        let mut groups: Vec<Vec<Excerpt>> = Vec::new();
        for next in excerpts {
            if let Some(group) = groups.last_mut()
                && let Some(last) = group.last()
                && group.len() < GROUP_MAX
                && !must_end(last.index)
                && !last.step.ends_operation()
                && !matches!(last.step.trigger, Trigger::Boot)
                && continues(group, &next.step)
            {
                group.push(next);
            } else {
                groups.push(vec![next]);
            }
        }

        let final_step = groups.last().and_then(|group| group.last()).map(|last| last.index);
        for group in &mut groups {
            let members: Vec<usize> = group.iter().map(|excerpt| excerpt.index).collect();
            for excerpt in group.iter_mut().filter(|excerpt| Some(excerpt.index) != final_step) {
                excerpt.step.sent.retain(|sent| self.is_worth_sending(*sent, &members));
            }
            self.leave_out_the_obvious(group);
        }
        groups
    }

    /// Whether to tell that a message is sent. If it arrives outside of the `group`, its arrival is told there.
    fn is_worth_sending(self, message: usize, group: &[usize]) -> bool {
        let matters = |copy: &usize| {
            let sent = &self.log.messages[*copy];
            match sent.outcome {
                MessageOutcome::Handled(step) => group.contains(&step),
                MessageOutcome::Lost(_, LossReason::Dropped) | MessageOutcome::Outstanding => false,
                MessageOutcome::Lost(..) => !sent.message.is_periodic(),
            }
        };
        let is_reply = self.log.messages[message].message.replied_to().is_some();
        is_reply || self.involves_client(message) || self.log.broadcast_of(message).iter().any(matters)
    }

    /// Mentions each message only once if it is both sent and received within these excerpts.
    fn leave_out_the_obvious(self, excerpts: &mut [Excerpt]) {
        for position in 0..excerpts.len() {
            let (earlier, rest) = excerpts.split_at_mut(position);
            let receiver = &mut rest[0];
            let Some(message) = receiver.step.message() else {
                continue;
            };
            let Some(sender) = earlier.iter_mut().find(|other| other.step.sent.contains(&message)) else {
                continue;
            };

            let is_at_once = sender.step.at.time == receiver.step.at.time;
            if self.log.messages[message].lateness.is_none() && (is_at_once || self.involves_client(message)) {
                receiver.shows_trigger = false;
            }
            // "S1 replies `ok` to Alice" adds nothing to "Alice gets `ok`", unless time passes in between.
            if receiver.step.ends_operation() && is_at_once {
                sender.step.sent.retain(|sent| *sent != message);
            }
        }
    }
}

fn only_fills_log(step: &Step) -> bool {
    let fills =
        |change: &Change| matches!(change, Change::Log(log) if matches!(log.verb, LogVerb::Store | LogVerb::Commit));
    !step.changes.is_empty() && step.changes.iter().all(fills)
}

fn continues(group: &[Excerpt], next: &Step) -> bool {
    only_fills_log(next)
        || next.ends_operation()
        || group
            .iter()
            .any(|member| next.reacts_to() == Some(member.index) || member.step.at.time == next.at.time)
}

/// What a timed story remembers in order not to repeat itself.
struct Memory {
    /// How often each field of each server changes in the whole run.
    field_changes: SortedMap<(NodeId, String), usize>,
    /// The entries that some server has committed, by shard and index.
    committed: SortedMap<(Option<u32>, u64), LogEntry>,
    marks: SortedSet<(NodeId, Mark)>,
    /// The last wait that has held up a request.
    obstacle: Option<Obstacle>,
}

impl Memory {
    fn new(log: &EventLog) -> Self {
        let mut field_changes: SortedMap<_, usize> = SortedMap::new();
        for step in &log.steps {
            for change in &step.changes {
                if let Change::Field(field) = change {
                    *field_changes.entry((step.node, field.name().into())).or_default() += 1;
                }
            }
        }
        Self {
            field_changes,
            committed: SortedMap::new(),
            marks: SortedSet::new(),
            obstacle: None,
        }
    }

    /// Removes the routine changes from a step.
    fn keep_news(&mut self, step: &mut Step, is_needed: bool, run: RecordedRun<'_>) {
        let node = step.node;
        let is_boot = matches!(step.trigger, Trigger::Boot);
        // If a shard has only one server, that server always leads, and commits everything that it stores.
        let has_peers = run.config.sharding.is_none() || run.config.group_size() > 1;
        let shard = run
            .config
            .is_server(node)
            .then(|| run.config.shard_index(node))
            .flatten();

        // A message that can't arrive is told as lost, which says enough.
        step.obstacle
            .take_if(|obstacle| !matches!(obstacle, Obstacle::Wait(_)) || self.obstacle.as_ref() == Some(obstacle));
        if step.obstacle.is_some() {
            self.obstacle.clone_from(&step.obstacle);
        }

        step.changes.retain_mut(|change| match change {
            Change::LaterTerm(_)
            | Change::Role(ServerRole::Follower | ServerRole::Candidate | ServerRole::PreCandidate, _) => is_needed,
            Change::Elected(..) => has_peers,
            Change::Log(change) => {
                match change.verb {
                    LogVerb::Execute => return false,
                    LogVerb::Commit => change
                        .entries
                        .retain(|entry| has_peers && self.note_commit(shard, entry)),
                    _ => change
                        .entries
                        .retain(|entry| has_peers || entry.requests().next().is_some()),
                }
                !change.entries.is_empty()
            }
            Change::Field(field) => {
                let count = self.field_changes.get(&(node, field.name().into()));
                is_boot || is_needed || (!run.has_log(node) && count <= Some(&FIELD_CHANGES_MAX))
            }
            _ => true,
        });
    }

    /// Returns true if no server has committed this entry before.
    fn note_commit(&mut self, shard: Option<u32>, entry: &LogEntry) -> bool {
        let previous = self.committed.insert((shard, entry.index), entry.clone());
        previous.is_none_or(|previous| !previous.is_copy_of(entry))
    }

    /// Returns true if the node makes a decision that it hasn't made before.
    fn note_marks(&mut self, step: &Step, run: RecordedRun<'_>) -> bool {
        let mut has_new = false;
        for mark in step.decisions(run.config) {
            has_new |= self.marks.insert((step.node, mark));
        }
        has_new
    }
}
