//! Simulates a run until the store has settled, and notes what only the world at each step can tell.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::{Grouping, Tone};
use kvs_process::model::{ClientId, Request, RequestId, Write};
use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, Need, ServerRole, Wait};
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::{Recording, Replay, WorkMeter};

use super::pills::pill_of;
use super::tally::Tallies;
use crate::anomaly::follows_rules;
use crate::events::{
    Absence, Change, ClientReport, EventLog, MessageOutcome, Recorder, Shortfall, Step, Transmission, Trigger, When,
    side_of, successor_of,
};
use crate::lesson::{Ending, EndingWatch};
use crate::narrator::restart;

/// The store has settled once it has made no progress for this long, unless it says that it reacts more slowly.
const QUIET: Span = Span::from_secs(4);
/// How long the simulation waits for a reply without any progress. The built-in clients time out sooner than this.
const REPLY_WAIT_MAX: Span = Span::from_secs(30);
/// The most events that are simulated, so that the playground stays responsive.
const EVENTS_MAX: u32 = 6_000;

/// How much a step achieves. Later variants are more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    Nothing,
    /// Something changes on a card, but a store that is stuck could repeat that forever, as it does with terms.
    Attempt,
    /// Data, a leader or a client's result changes.
    Progress,
}

/// The facts about a step that the log doesn't have.
pub(super) struct StepNotes {
    pub effect: Effect,
    /// The role of the server after the step, or before its crash, if it leads.
    pub leading_role: Option<ServerRole>,
    /// If a request has reached a leader of an old term: the server that leads a later one.
    pub successor: Option<NodeId>,
    /// Whether the node is a server with a log.
    pub has_log: bool,
    /// The first wait of the server after the step.
    pub wait: Option<Wait>,
    /// For a restart: a sentence about what has survived the crash, if there is something to say.
    pub remark: Option<String>,
}

/// The state of the world when a message is lost.
#[derive(Clone)]
pub(super) struct Loss {
    pub when: When,
    /// Why the sender can't reach the receiver. `None` if the network has only lost this one message.
    pub absence: Option<Absence>,
    /// The wait that the message, or the answer to it, could have helped with.
    pub shortfall: Option<Shortfall>,
    /// If a wall has stopped the message: the nodes on the side of the client that has asked last.
    pub near: Vec<NodeId>,
}

/// Everything that happens in an episode.
pub(super) struct Lookahead<'a> {
    pub recording: &'a Recording,
    pub log: EventLog,
    /// The notes for each step of the log.
    pub notes: Vec<StepNotes>,
    /// The lost messages, by their indices in the log.
    pub losses: SortedMap<usize, Loss>,
    pub tallies: Tallies,
    /// For each message of the log, the user's request that it serves, if any.
    owners: Vec<Option<Arc<Request>>>,
    /// The user's requests, oldest first.
    pub requests: Vec<Arc<Request>>,
    /// Whether clients keep making requests of their own, whose effects would drown out all others.
    pub has_traffic: bool,
    /// Whether all safety rules are on, so that the store's own reasons hold.
    pub follows_rules: bool,
    /// The moment up to which the run has been simulated.
    pub end: Replay,
    /// How the episode ends, if that was watched.
    pub ending: Ending,
}

impl<'a> Lookahead<'a> {
    /// Records the run up to the end of the instant `until`, or else until the store has settled.
    pub(super) fn record(
        replay: Replay,
        crashed: &[(NodeId, Replay)],
        recording: &'a Recording,
        until: Option<Time>,
        mut watch: Option<EndingWatch<'a>>,
    ) -> Self {
        let start = When::after(&replay);
        let mut recorder = Recorder::new(replay.clone(), recording);
        for (server, before) in crashed {
            recorder.remember(*server, before.sim().world());
        }

        let mut lookahead = Self {
            recording,
            log: EventLog::default(),
            notes: Vec::new(),
            losses: SortedMap::new(),
            tallies: Tallies::default(),
            owners: Vec::new(),
            requests: Vec::new(),
            has_traffic: recording.has_traffic(start.time),
            follows_rules: follows_rules(&recording.config),
            end: replay,
            ending: Ending::Open,
        };
        for server in &recorder.servers {
            if recorder.world().is_up(server.id) {
                lookahead.tallies.start_with(server.id, &server.waits, start);
            }
        }
        let mut work = WorkMeter::default();
        let settled = lookahead.run(&mut recorder, until, watch.as_mut(), &mut work);
        if let Some(watch) = watch {
            lookahead.ending = watch.finish(&recorder, settled, work);
        }
        lookahead.end = recorder.replay;
        lookahead.log = recorder.log;
        lookahead
    }

    /// Returns the time up to which nothing more happens, or `None` if that takes too much work.
    fn run(
        &mut self,
        recorder: &mut Recorder<'_>,
        until: Option<Time>,
        mut watch: Option<&mut EndingWatch<'_>>,
        work: &mut WorkMeter,
    ) -> Option<Time> {
        let quiet = self.config().reacts_within().map_or(QUIET, |span| span.max(QUIET));
        let last_input = self.recording.inputs().last().map(|(at, _)| at.time);
        let mut last_progress = last_input.unwrap_or(Time::ZERO);
        let mut outstanding: Vec<usize> = Vec::new();

        for _ in 0..EVENTS_MAX {
            let patience = if self.has_waiting_client(recorder) {
                REPLY_WAIT_MAX
            } else {
                quiet
            };
            let horizon = until.unwrap_or(last_progress + patience);
            if !recorder.has_step_by(horizon) {
                return Some(horizon);
            }
            if let Some(watch) = &mut watch {
                watch.before_step(recorder);
            }

            for index in recorder.advance_within(work)? {
                self.note_step(index, recorder);
                let makes_progress = self.notes[index].effect == Effect::Progress;
                if makes_progress {
                    last_progress = last_progress.max(recorder.world().now());
                }
                if let Some(watch) = &mut watch {
                    watch.after_step(index, recorder, makes_progress);
                }
            }
            outstanding.extend(self.owners.len()..recorder.log.messages.len());
            self.note_owners(&recorder.log);
            self.note_losses(&mut outstanding, recorder);
        }
        None
    }

    pub(super) fn config(&self) -> &'a ClusterConfig {
        &self.recording.config
    }

    /// Returns how many inputs the run has had up to and including this time.
    pub(super) fn actions_until(&self, time: Time) -> usize {
        self.recording.inputs().partition_point(|(at, _)| at.time <= time)
    }

    fn has_waiting_client(&self, recorder: &Recorder<'_>) -> bool {
        let mut clients = self.config().client_ids();
        !self.has_traffic
            && clients.any(|id| {
                recorder
                    .world()
                    .node(id)
                    .as_client()
                    .is_some_and(|client| !client.is_idle())
            })
    }

    fn note_step(&mut self, index: usize, recorder: &Recorder<'_>) {
        let step = &recorder.log.steps[index];
        let sender = step.message().map(|message| recorder.log.messages[message].from);
        let server = recorder.servers.get(step.node.index());
        let has_counted = server.is_some_and(|server| self.tallies.note(step, sender, &server.waits));

        let is_users_call = !self.has_traffic || step.is_instruction();
        for report in &step.reports {
            if let ClientReport::Called(request) = report
                && is_users_call
                && request.id.client.session < ClientId::FIRST_OPEN_SESSION
            {
                self.requests.push(request.clone());
            }
        }

        let serves_user = step.message().is_some_and(|message| self.owner(message).is_some());
        let is_heartbeat = step
            .message()
            .is_some_and(|message| recorder.log.messages[message].message.is_periodic());
        let is_minor = |change: &Change| match change {
            Change::Compacted(_) => true,
            Change::LaterTerm(_) => is_heartbeat,
            _ => false,
        };
        let effect = if self.has_traffic && !serves_user {
            effect_on_roles(step)
        } else if makes_progress(step) {
            Effect::Progress
        } else if has_counted || !step.changes.iter().all(is_minor) {
            Effect::Attempt
        } else {
            Effect::Nothing
        };
        let is_asked = step
            .message()
            .is_some_and(|message| recorder.log.messages[message].carries_request());
        let successor = is_asked.then(|| successor_of(step.node, recorder.world(), self.config()));
        self.notes.push(StepNotes {
            effect,
            successor: successor.flatten(),
            leading_role: server.and_then(|server| if server.leads() { server.role() } else { None }),
            remark: self.remark_on_restart(step, recorder),
            has_log: server.is_some_and(|server| server.has_log),
            wait: server.and_then(|server| server.waits.first().cloned()),
        });
    }

    fn remark_on_restart(&self, step: &Step, recorder: &Recorder<'_>) -> Option<String> {
        let Trigger::Boot = step.trigger else { return None };
        restart::remark(step, recorder, self.config())
    }

    /// Finds the owners of the messages that are new in the log.
    fn note_owners(&mut self, log: &EventLog) {
        for index in self.owners.len()..log.messages.len() {
            let inherited = log.cause_of(index).and_then(|cause| self.owner(cause));
            let owner = self.find_owner(&log.messages[index], inherited).cloned();
            self.owners.push(owner);
        }
    }

    fn find_owner<'r>(&'r self, sent: &Transmission, inherited: Option<&'r Arc<Request>>) -> Option<&'r Arc<Request>> {
        if let Some(request) = sent.message.as_request() {
            return self.request(request.id);
        }
        if let Some(id) = sent.message.replied_to() {
            return self.request(id);
        }
        if !self.config().is_server(sent.from) && !self.has_traffic {
            // A client library sends messages of its own on behalf of its latest request.
            return self
                .requests
                .iter()
                .rfind(|request| request.id.client.node == sent.from);
        }

        // The answer to one request may let a server begin with another, so the contents count more than the cause.
        let label = sent.message.label();
        let is_carried = |request: &&Arc<Request>| {
            let write = request.op.written().and_then(|key| Write::from_op(&request.op, key));
            write.is_some_and(|write| label.carries(&write))
        };
        let carried = inherited.filter(is_carried);
        carried.or_else(|| self.requests.iter().rfind(is_carried)).or(inherited)
    }

    fn request(&self, id: RequestId) -> Option<&Arc<Request>> {
        self.requests.iter().rfind(|request| request.id == id)
    }

    /// Returns the user's request that a message serves, if any.
    pub(super) fn owner(&self, message: usize) -> Option<&Arc<Request>> {
        self.owners.get(message)?.as_ref()
    }

    fn note_losses(&mut self, outstanding: &mut Vec<usize>, recorder: &Recorder<'_>) {
        let messages = &recorder.log.messages;
        let has_ended = |index: &mut usize| messages[*index].outcome != MessageOutcome::Outstanding;
        for index in outstanding.extract_if(.., has_ended) {
            if messages[index].loss().is_some() {
                let request = self.owner(index).or(self.requests.last());
                let asker = request.map(|request| request.id.client.node);
                self.losses.insert(index, Loss::new(index, asker, recorder));
            }
        }
    }

    /// Returns when a message is handled or lost, or `None` if neither happens.
    pub(super) fn end_of(&self, message: usize) -> Option<When> {
        match self.log.messages[message].handled_in() {
            Some(step) => Some(When::of(&self.log.steps[step])),
            None => Some(self.losses.get(&message)?.when),
        }
    }

    /// Whether a step changes what the stage shows of its node.
    pub(super) fn is_visible(&self, step: usize) -> bool {
        self.notes[step].effect > Effect::Nothing
    }
}

impl Loss {
    fn new(message: usize, asker: Option<NodeId>, recorder: &Recorder<'_>) -> Self {
        let log = &recorder.log;
        let lost = &log.messages[message];
        let world = recorder.world();
        let shortfall_of = |server: NodeId, other: NodeId| {
            let waits = &recorder.servers.get(server.index())?.waits;
            let counts_on_other =
                |wait: &&Wait| matches!(wait.need, Need::Answers(_)) && wait.missing().contains(&other);
            Some(Shortfall::new(server, waits.iter().find(counts_on_other)?, world))
        };
        let mut shortfall = None;
        if log.is_answer(message) {
            shortfall = shortfall_of(lost.to, lost.from);
        }
        // A plain yes or no asks for nothing, so a wait of its sender is about another request.
        let pill = pill_of(&lost.message);
        if pill.tone == Tone::Neutral || matches!(pill.grouping, Grouping::Exchange(_)) {
            shortfall = shortfall.or_else(|| shortfall_of(lost.from, lost.to));
        }

        let absence = Absence::among(&[lost.to], lost.from, world).pop().map(|(_, why)| why);
        let near = match (asker, &absence) {
            (Some(asker), Some(Absence::BehindWall)) => {
                let contact = log.messages[..message].iter().rfind(|sent| sent.from == asker);
                Some(side_of(asker, contact.map(|sent| sent.to), world))
            }
            _ => None,
        };
        Self {
            when: When::after(&recorder.replay),
            // Neither a pause nor a held message makes the network lose anything.
            absence: absence.filter(|why| !matches!(why, Absence::Paused | Absence::Held)),
            shortfall,
            near: near.unwrap_or_default(),
        }
    }
}

fn makes_progress(step: &Step) -> bool {
    let changes_data = step.changes.iter().any(|change| {
        matches!(
            change,
            Change::Log(_) | Change::Value(_) | Change::TombstoneAdded(_) | Change::TombstoneDropped(_)
        )
    });
    let unblocks_request = step
        .completed_wait
        .as_ref()
        .is_some_and(|wait| matches!(&wait.blocked, Blocked::Requests(requests) if !requests.is_empty()));
    // A client that gives up does so in the step of a timer. That isn't told, since the user may still prevent it.
    let is_answered = step.message().is_some() && !step.reports.is_empty();
    changes_data || unblocks_request || is_answered || effect_on_roles(step) == Effect::Progress
}

fn effect_on_roles(step: &Step) -> Effect {
    let changes_leader = |change: &Change| change.is_election() || *change == Change::SteppedDown;
    if step.changes.iter().any(changes_leader) {
        Effect::Progress
    } else if step.changes.iter().any(Change::is_about_role) {
        Effect::Attempt
    } else {
        Effect::Nothing
    }
}
