//! Follows a fault or its healing, as [`path`](crate::path) follows a request.
//!
//! The story runs from the fault until the store has settled: who notices, who takes over, who steps down, and what is
//! merged or overwritten. It ends with what clients can do now, which `outlook` finds out by trying.

mod outlook;
pub(crate) mod remarks;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::data::SortedSet;
use kvs_process::message::Color;
use kvs_process::model::Write;
use kvs_process::process::{Mark, NodeId};
use kvs_process::replication::LogCommand;
use kvs_process::status::{Blocked, EntryState, LogEntry, Need, ServerRole, Wait};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Role};
use kvs_process::time::{Span, Time};
use kvs_sim::world::{Moment, Observer, World};
use kvs_sim::{Input, Recording, Replay, WorkMeter};

use crate::Conclusion;
use crate::events::{Change, ClientReport, EventLog, Excerpt, LogVerb, Recorder, Shortfall, Step, Trigger, WORK_MAX};
use crate::narrator::conclusion::join;
use crate::narrator::{Narrator, Quoting};

/// The store has settled once there has been nothing to tell for this long, unless it says that it reacts more slowly.
const QUIET: Span = Span::from_secs(4);
/// The most events that are simulated, so that the playground stays responsive.
const EVENTS_MAX: u32 = 6_000;
/// Once a story has this many steps, it only adds changes of leadership, and what happens to clients.
const STEPS_MAX: usize = 9;
/// The most servers for which a story tells the same thing.
const SERVERS_MAX: usize = 2;

/// What follows a fault or its healing, up to the next request or fault of the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultStory {
    /// The steps, in order, and each at an instant of its own. The first is the fault itself.
    pub steps: Vec<FaultStep>,
    /// What clients can do after the last step, and what stops them. It may be empty.
    pub conclusion: Conclusion,
    /// Whether some requests get no reply after the last step.
    pub blocks_requests: bool,
    /// Why the store works that way, in its own words. It may be empty.
    pub reason: String,
    /// The values that the servers had which crash in this story.
    pub(crate) endangered: Vec<Write>,
}

/// One instant of a [`FaultStory`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultStep {
    /// When it happens.
    pub at: Time,
    /// What happens, in a few short sentences of Markdown.
    pub sentence: String,
}

impl FaultStory {
    /// Whether an input has a story: it takes servers or links out of service, or brings them back.
    pub fn begins_with(input: &Input) -> bool {
        use Input::{Connect, Crash, Cut, Heal, HealAll, Pause, Restart, Resume, Wipe};
        matches!(
            input,
            Crash(_) | Restart(_) | Wipe(_) | Pause(_) | Resume(_) | Cut(_) | Heal(_) | HealAll | Connect { .. }
        )
    }

    /// Simulates the fault that is the next input of `replay`, along with any others at the same instant. Returns
    /// `None` if the next step of the replay is not [such an input](Self::begins_with).
    ///
    /// `crashed` has a replay of the run from right before each crash whose server is still down. With it, the story
    /// can say what a server that restarts has lost.
    pub fn find(mut replay: Replay, crashed: &[(NodeId, Replay)], recording: &Recording) -> Option<Self> {
        let (start, _) = replay
            .next_input(recording)
            .filter(|(_, input)| Self::begins_with(input))?;
        let recording = &without_later_actions(recording, replay.inputs_done(), start.time);
        let quiet = recording.config.reacts_within().map_or(QUIET, |span| span.max(QUIET));

        let mut selection = Selection::new(&replay, recording, start.time);
        let trade_off = recording
            .config
            .server_ids()
            .find_map(|server| replay.sim().world().node(server).status().trade_off);
        let before = replay.sim().world().clone();
        let endangered = values_on_crashing_servers(&recording.inputs()[replay.inputs_done()..], &before);
        let mut settled = replay.clone();
        let mut recorder = Recorder::new(replay, recording);
        for (server, before) in crashed {
            recorder.remember(*server, before.sim().world());
        }

        let mut work = WorkMeter::default();
        let mut steps: Vec<FaultStep> = Vec::new();
        for _ in 0..EVENTS_MAX {
            if !recorder.has_step_by(steps.last().map_or(start.time, |last| last.at) + quiet) {
                break;
            }
            let Some(added) = recorder.advance_within(&mut work) else {
                break;
            };
            for index in added {
                if let Some(excerpt) = selection.select(index, &recorder.log, steps.len()) {
                    let at = excerpt.step.at.time;
                    let sentence = tell(excerpt, &settled, &recorder, recording);
                    match steps.last_mut() {
                        Some(last) if last.at == at => last.sentence += &format!(" {sentence}"),
                        _ => steps.push(FaultStep { at, sentence }),
                    }
                    settled = recorder.replay.clone();
                }
            }
        }

        let narrator = Narrator::new(&recorder.log, recording, Quoting::Brief);
        let mut outlook = outlook::conclude(
            &settled,
            recording,
            trade_off,
            lasting_wait(&recorder).filter(|_| !selection.has_traffic),
            &narrator,
            work,
        );
        if let Some(leader) = new_leader(&recorder.log, &before, &settled) {
            let takeover = format!("{} has taken over.", narrator.name(leader));
            outlook.conclusion.cause = join([takeover, outlook.conclusion.cause]);
        }
        let reason = if outlook.reason.is_empty() {
            selection.election_reason.into()
        } else {
            outlook.reason
        };
        (!steps.is_empty()).then_some(Self {
            steps,
            conclusion: outlook.conclusion,
            blocks_requests: outlook.blocks_requests,
            reason,
            endangered,
        })
    }
}

/// Returns the values in the storage of the servers that these inputs crash.
fn values_on_crashing_servers(inputs: &[(Moment, Input)], world: &World) -> Vec<Write> {
    let mut writes = Vec::new();
    for (_, input) in inputs {
        if let Input::Crash(node) | Input::Wipe(node) = *input
            && world.is_up(node)
            && let Some(server) = world.node(node).as_server()
        {
            for entry in &*server.storage().all() {
                writes.extend(entry.values.iter().map(|value| Write {
                    key: entry.key.clone(),
                    value: Some(value.clone()),
                }));
            }
        }
    }
    writes
}

/// Returns the server that was last elected in `log`, if it leads at the moment of `settled`, but didn't `before`.
fn new_leader(log: &EventLog, before: &World, settled: &Replay) -> Option<NodeId> {
    let mut elections = log
        .steps
        .iter()
        .filter(|step| step.changes.iter().any(Change::is_election));
    let leader = elections.rfind(|step| step.at.time <= settled.moment().time)?.node;
    let leads = |world: &World| world.is_up(leader) && world.node(leader).status().leads;
    (leads(settled.sim().world()) && !leads(before)).then_some(leader)
}

/// Returns a wait for something other than answers that is still open once the store has settled, such as that of a
/// hidden write.
fn lasting_wait(recorder: &Recorder<'_>) -> Option<Shortfall> {
    recorder.servers.iter().find_map(|server| {
        let is_background = |wait: &&Wait| matches!(wait.need, Need::Other(_)) && wait.blocked != Blocked::All;
        let wait = server.waits.iter().find(is_background)?;
        Some(Shortfall::new(server.id, wait, recorder.world()))
    })
}

/// Cuts off a recording before the next request or fault after `time`, because that has a story of its own.
fn without_later_actions(recording: &Recording, done: usize, time: Time) -> Recording {
    let is_action = |input: &Input| FaultStory::begins_with(input) || matches!(input, Input::Call { .. });
    let kept = recording.inputs()[done..]
        .iter()
        .take_while(|(at, input)| at.time == time || !is_action(input));

    let mut shorter = recording.clone();
    shorter.swap_tail(done + kept.count(), Vec::new());
    shorter
}

/// Tells the step that `recorder` has just recorded. `earlier` is the run at the previous step of the story.
fn tell(excerpt: Excerpt, earlier: &Replay, recorder: &Recorder<'_>, recording: &Recording) -> String {
    let log = &recorder.log;
    let narrator = Narrator::new(log, recording, Quoting::Brief);
    let step = &log.steps[excerpt.index];
    let mut text = narrator.paragraph();
    let mut excerpts = vec![excerpt];

    if step.node != NodeId::OUTSIDE
        && let Some((request, _)) = earlier
            .sim()
            .world()
            .node(step.node)
            .as_client()
            .and_then(ClientNode::pending)
    {
        let state = match (step.ends_operation(), step.message()) {
            (true, Some(_)) => "is answered",
            (true, None) => "times out",
            (false, _) => "has to wait",
        };
        text.clause(step.node, format!("'s `{}` {state}", request.op));

        // A server's decision can explain its reply, for example that it is a saved one.
        let is_unsure = !step.marks.is_empty();
        if let Some(cause) = step.reacts_to()
            && log.steps[cause]
                .message()
                .is_some_and(|message| log.messages[message].carries_request())
            && (is_unsure || !log.steps[cause].decisions(&recording.config).is_empty())
        {
            let mut reply = log.excerpt(cause);
            reply.shows_trigger = false;
            reply.step.changes.clear();
            reply
                .step
                .sent
                .retain(|sent| is_unsure && Some(*sent) == step.message());
            excerpts.insert(0, reply);
        }
    }

    text.sentence(narrator.tell(&excerpts));
    text.sentence(remarks::on(step, recorder, &narrator).unwrap_or_default());
    text.finish()
}

/// Something that a story tells for only a few nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Topic {
    Decision(Mark),
    Role(ServerRole),
    Log(LogVerb),
    Obstacle,
}

/// Picks the steps that are worth telling, one after another.
struct Selection<'a> {
    config: &'a ClusterConfig,
    routine: RoutineMarks,
    /// Whether clients keep making requests, whose effects would drown out those of the fault.
    has_traffic: bool,
    told: Vec<(Topic, NodeId)>,
    /// The store's reason for what the latest new leader had to wait for.
    election_reason: &'static str,
}

impl<'a> Selection<'a> {
    fn new(replay: &Replay, recording: &'a Recording, start: Time) -> Self {
        let mut routine = RoutineMarks::default();
        let mut without_fault = replay.sim().clone();
        let mut work = WorkMeter::default();
        for _ in 0..EVENTS_MAX {
            work.add_step(None, without_fault.world());
            if work.spent() > WORK_MAX
                || without_fault.world().now() > start + QUIET
                || !without_fault.step(&mut routine)
            {
                break;
            }
        }
        Self {
            config: &recording.config,
            routine,
            has_traffic: recording.has_traffic(start),
            told: Vec::new(),
            election_reason: "",
        }
    }

    fn select(&mut self, index: usize, log: &EventLog, steps_so_far: usize) -> Option<Excerpt> {
        let mut excerpt = log.excerpt(index);
        let step = &mut excerpt.step;
        let node = step.node;
        let is_boot = matches!(step.trigger, Trigger::Boot);
        let changes_leader = step
            .changes
            .iter()
            .any(|change| change.is_election() || *change == Change::SteppedDown);
        if self.has_traffic || (step.obstacle.is_some() && !self.note(Topic::Obstacle, node)) {
            step.obstacle = None;
        }
        let concerns_client = step.obstacle.is_some() || (step.ends_operation() && !self.has_traffic);
        let is_essential = changes_leader || concerns_client || step.is_intervention();
        if !is_essential && steps_so_far >= STEPS_MAX {
            return None;
        }

        step.changes.retain_mut(|change| self.is_news(change, node, is_boot));
        step.reports
            .retain(|report| matches!(report, ClientReport::Returned(..)) && !self.has_traffic);
        let decides = self.config.is_server(node) && self.has_new_decision(step, log);
        if !is_essential && !decides && step.changes.is_empty() && step.reports.is_empty() {
            return None;
        }

        if !step.changes.iter().any(Change::is_about_role) {
            step.completed_wait = None;
        } else if let Some(wait) = &step.completed_wait {
            excerpt.shows_trigger = wait.among.len() == 1;
            self.election_reason = wait.reason;
        }
        excerpt.shows_losses = false;
        step.sent.clear();
        if let Trigger::Crash { has_unsynced_writes } = &mut step.trigger {
            // The restart tells what is lost, if anything.
            *has_unsynced_writes = false;
        }
        Some(excerpt)
    }

    fn is_news(&mut self, change: &mut Change, node: NodeId, is_boot: bool) -> bool {
        match change {
            Change::Elected(..) | Change::SteppedDown | Change::EarlierTerm(_) => true,
            Change::LaterTerm(_) | Change::Field(_) | Change::Compacted(_) => false,
            Change::Role(ServerRole::Follower, _) => is_boot,
            Change::Role(role, _) => self.note(Topic::Role(*role), node),
            Change::Log(change) => {
                // Reads only matter if they are all that a server catches up on.
                if change.verb != LogVerb::Commit || change.entries.iter().any(has_write) {
                    change.entries.retain(has_write);
                }
                change.entries.retain(|entry| entry.requests().next().is_some());
                for entry in &mut change.entries {
                    entry.term = None;
                }
                if change.verb == LogVerb::Commit
                    && change.entries.iter().all(|entry| entry.state == EntryState::Applied)
                {
                    change.verb = LogVerb::Execute;
                }
                // A proposer's log is only its scratch pad, and what acceptors store is told when it is executed.
                let is_told = match self.config.role(node) {
                    Role::Proposer => false,
                    Role::Acceptor => is_boot,
                    _ => true,
                };
                let has_data = !change.entries.is_empty() && is_told;
                let is_routine = self.has_traffic && !matches!(change.verb, LogVerb::Drop | LogVerb::Lose);
                // A server may catch up in several steps, and all of them are told.
                let topic = Topic::Log(change.verb);
                has_data && !is_routine && (self.told.contains(&(topic, node)) || self.note(topic, node))
            }
            Change::Value(_) | Change::TombstoneAdded(_) | Change::TombstoneDropped(_) => is_boot || !self.has_traffic,
        }
    }

    /// A decision is only told for the first server that makes it, except when servers catch up.
    fn has_new_decision(&mut self, step: &Step, log: &EventLog) -> bool {
        let catches_up = step
            .message()
            .is_some_and(|message| log.messages[message].message.label().look().color == Color::Transfer);
        let mut has_new = false;
        for mark in step.decisions(self.config) {
            let is_first = self.told.iter().all(|(topic, _)| *topic != Topic::Decision(mark));
            if (is_first || catches_up) && !self.routine.0.contains(&mark) {
                has_new |= self.note(Topic::Decision(mark), step.node);
            }
        }
        has_new
    }

    /// Returns true if the story should tell this, and remembers that it does.
    fn note(&mut self, topic: Topic, node: NodeId) -> bool {
        let count = self.told.iter().filter(|(told, _)| *told == topic).count();
        let is_new = count < SERVERS_MAX && !self.told.contains(&(topic, node));
        if is_new {
            self.told.push((topic, node));
        }
        is_new
    }
}

fn has_write(entry: &LogEntry) -> bool {
    entry
        .command
        .iter()
        .flat_map(LogCommand::requests)
        .any(|request| request.op.is_write())
}

/// The decisions that servers also make in a run without the fault.
#[derive(Default)]
struct RoutineMarks(SortedSet<Mark>);

impl Observer for RoutineMarks {
    fn on_event(&mut self, _: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Marked { mark, .. } = event {
            self.0.insert(mark);
        }
    }
}
