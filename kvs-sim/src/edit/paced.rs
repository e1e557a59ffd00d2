//! A script that keeps its meaning when elections go differently.
//!
//! After any change, another server may win an election, at another time. So the elections of a run are steps of this
//! script, and each step has the time since the previous one. A rerun waits for the election, and gives the winner the
//! part of the original winner in all later steps. Likewise, a fault that came right after a message waits for it.

use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use super::{Rerun, Step, renumber_pattern, renumbered, script};
use crate::world::{Moment, Observer, World};
use crate::{Fate, Input, Operation, Pattern, Recording};

/// The requests and faults of a run, in a form that outlasts changes to the store's code. It names a message by its
/// link and content, and follows the leader.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PacedScript(Vec<PacedStep>);

impl PacedScript {
    /// Transcribes a run up to an instant.
    pub fn new(recording: &Recording, until: Time) -> Self {
        let mut steps: Vec<PacedStep> = Vec::new();
        for mut paced in paced_script(recording, until) {
            // Such a step sends a message itself, and must not wait for that one.
            if let Cue::Input { step, .. } = &paced.cue
                && matches!(step.input, Input::Message { fate: Fate::Duplicate | Fate::Release, .. })
                && let Some(PacedStep { gap, cue: Cue::Sent { nth, .. } }) = steps.last_mut()
            {
                *nth -= 1;
                if *nth == 0 {
                    paced.gap = *gap;
                    steps.pop();
                }
            }
            steps.push(paced);
        }
        Self(steps)
    }

    /// Plays the script with the latencies and timeouts of this seed, but not beyond an instant. Leaves out the steps
    /// that are impossible in the new run.
    pub fn play(&self, config: &ClusterConfig, seed: u64, until: Time) -> Recording {
        play_paced(&self.0, config, seed, until)
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct PacedStep {
    /// The time since the previous step.
    pub(crate) gap: Span,
    pub(crate) cue: Cue,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Cue {
    Input {
        step: Step,
        /// Whether it is a request that got a refusal or no reply.
        is_unanswered: bool,
    },
    /// This server begins to lead a new term.
    Election(NodeId),
    /// Such a message is sent, for the `nth` time since the previous step.
    Sent { pattern: Pattern, nth: usize },
}

/// Collects the kinds and links of the messages that servers send each other.
#[derive(Default)]
struct PeerMessages(Vec<Pattern>);

impl Observer for PeerMessages {
    fn saw(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent { from, to, message: message @ Message::Peer(_), .. } = event {
            self.0.push(Pattern { kind: Some(message.kind().into()), from: Some(from), to: Some(to) });
        }
    }
}

/// Executes the next event or input up to an instant. Returns the messages that it sends; None if there is none.
fn step_and_watch(run: &mut Rerun, until: Time) -> Option<Vec<Pattern>> {
    let mut sent = PeerMessages::default();
    let has_stepped = !run.is_cut_short() && run.runner.has_step_by(until) && run.runner.step(&mut sent);
    has_stepped.then_some(sent.0)
}

/// Returns the steps of a run up to an instant.
pub(crate) fn paced_script(recording: &Recording, until: Time) -> Vec<PacedStep> {
    let (mut run, mut term, mut cues) = (Rerun::guarded(recording.clone()), None, Vec::new());
    let mut sent = Vec::new();
    while let Some(patterns) = step_and_watch(&mut run, until) {
        sent.extend(patterns.into_iter().map(|pattern| (run.world().moment(), pattern)));
        if let Some((new, leader)) = newer_leader(run.world(), &recording.config, term) {
            cues.push((run.world().moment(), Cue::Election(leader)));
            term = Some(new);
        }
    }
    let mut operations: Vec<&Operation> = run.operations().iter().collect();
    for step in script(recording, until) {
        let mut is_unanswered = false;
        if let Input::Call { client, call } = &step.input {
            let index = operations.iter().position(|it| it.client() == *client && *it.op() == call.op);
            is_unanswered = index.is_none_or(|index| !operations.remove(index).is_answered());
        }
        cues.push((step.at, Cue::Input { step, is_unanswered }));
    }
    cues.sort_by_key(|(at, _)| *at);
    let (mut steps, mut previous) = (Vec::new(), Moment::default());
    for (at, cue) in cues {
        let mut gap = at.time.since(previous.time);
        if let Cue::Input { step, .. } = &cue
            && let Some(cue) = message_before(step, previous, &sent)
        {
            steps.push(PacedStep { gap: core::mem::replace(&mut gap, Span::ZERO), cue });
        }
        steps.push(PacedStep { gap, cue });
        previous = at;
    }
    steps
}

/// Returns the cue of the message that was sent at the moment of a step, if there is one since the previous step.
fn message_before(step: &Step, previous: Moment, sent: &[(Moment, Pattern)]) -> Option<Cue> {
    let since = &sent[sent.partition_point(|(at, _)| *at <= previous)..sent.partition_point(|(at, _)| *at <= step.at)];
    let is_its_own = |pattern: &Pattern| step.message.as_ref().is_none_or(|message| message.pattern == *pattern);
    let (_, pattern) = since.iter().find(|(at, pattern)| *at == step.at && is_its_own(pattern))?;
    Some(Cue::Sent { pattern: pattern.clone(), nth: since.iter().filter(|(_, other)| other == pattern).count() })
}

/// Plays steps in a new run, but not beyond an instant. Leaves out impossible steps.
pub(crate) fn play_paced(steps: &[PacedStep], config: &ClusterConfig, seed: u64, until: Time) -> Recording {
    let mut run = Rerun::guarded(Recording::new(config.clone(), seed));
    // For each server of the script: the one that plays its part.
    let mut cast: Vec<NodeId> = config.server_ids().collect();
    let mut term = None;
    for PacedStep { gap, cue } in steps {
        let due = run.world().now() + *gap;
        match cue {
            Cue::Election(original) => {
                while newer_leader(run.world(), config, term).is_none() && run.step(until.into()) {}
                let Some((new, winner)) = newer_leader(run.world(), config, term) else { break };
                term = Some(new);
                give_part(&mut cast, *original, winner, config);
            }
            Cue::Sent { pattern, nth } => {
                // Until the first input, all servers are alike, so any of them can send the message.
                let is_open = run.runner.inputs().is_empty() && term.is_none();
                let mut wanted = pattern.clone();
                renumber_pattern(&mut wanted, &|part| cast.get(part.index()).copied());
                let is_wanted = |sent: &Pattern| if is_open { sent.kind == wanted.kind } else { *sent == wanted };
                let mut found = Vec::new();
                while found.len() < *nth
                    && let Some(sent) = step_and_watch(&mut run, until)
                {
                    found.extend(sent.into_iter().filter(is_wanted));
                }
                let Some(sent) = found.pop() else { break };
                for (part, server) in [pattern.from.zip(sent.from), pattern.to.zip(sent.to)].into_iter().flatten() {
                    give_part(&mut cast, part, server, config);
                }
            }
            Cue::Input { .. } if due > until || run.is_cut_short() => break,
            Cue::Input { step, .. } => {
                run.delay = Span::ZERO;
                if *gap > Span::ZERO {
                    run.advance(Moment { time: due, ..step.at }, &[]);
                }
                if let Some(step) = recast(step, &cast)
                    && run.wait_for_message(&step)
                {
                    run.apply(&step);
                }
            }
        }
    }
    run.runner.finish().0
}

/// Lets a server play the part of one in the script, if they have the same role. That one gets its former part.
fn give_part(cast: &mut [NodeId], part: NodeId, server: NodeId, config: &ClusterConfig) {
    if let Some(former) = cast.iter().position(|other| *other == server)
        && config.role(server) == config.role(part)
        && config.sharding.is_none()
    {
        cast.swap(former, part.index());
    }
}

/// Returns the leader with the highest term, if that is after this one. Shards have their own terms, and so none.
fn newer_leader(world: &World, config: &ClusterConfig, known: Option<Term>) -> Option<(Term, NodeId)> {
    let mut newest = None;
    for server in config.server_ids().filter(|_| config.sharding.is_none()) {
        let status = world.node(server).status();
        if status.leads && status.term > known {
            newest = newest.max(status.term.zip(Some(server)));
        }
    }
    newest
}

fn recast(step: &Step, cast: &[NodeId]) -> Option<Step> {
    let same = |node: NodeId| Some(cast.get(node.index()).copied().unwrap_or(node));
    let mut step = Step { input: renumbered(&step.input, &same)?, ..step.clone() };
    if let Some(message) = &mut step.message {
        renumber_pattern(&mut message.pattern, &same)?;
    }
    Some(step)
}
