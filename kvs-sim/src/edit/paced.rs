//! A script of requests and faults that still makes sense when elections turn out differently.
//!
//! After any change to a run, a different server may win an election, at a different time. A crash that was aimed at
//! the leader would then hit a follower. So a paced script includes the elections as steps, and times each step
//! relative to the previous one. Playback waits for each election, and substitutes the new winner for the original
//! winner in all later steps. Likewise, a fault that came right after a message was sent waits for that message.

use alloc::vec::Vec;
use core::ops::ControlFlow;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::{Span, Time};
use serde::{Deserialize, Serialize};

use super::renumber::{renumber_pattern, renumber_step};
use super::rerun::Rerun;
use super::script::transcribe_run;
use super::step::ScriptStep;
use crate::world::{Moment, Observer, World};
use crate::{Fate, Input, Operation, Pattern, Recording};

/// The requests and faults of a run, in a form that can be replayed after the store's code has changed. It identifies
/// messages by their link and content, and applies the leader's faults to whichever server is elected.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PacedScript(Vec<PacedStep>);

impl PacedScript {
    /// Transcribes a run up to `until`.
    pub fn new(recording: &Recording, until: Time) -> Self {
        let mut steps: Vec<PacedStep> = Vec::new();
        for mut paced in paced_script(recording, until) {
            // Duplicating or releasing a message counts as sending it. Take that send out of the preceding wait, or the
            // step would wait for its own effect.
            if let PacedCue::Input { step, .. } = &paced.cue
                && matches!(
                    step.input,
                    Input::Message {
                        fate: Fate::Duplicate | Fate::Release,
                        ..
                    }
                )
                && let Some(PacedStep {
                    gap,
                    cue: PacedCue::Sent { nth, .. },
                }) = steps.last_mut()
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

    /// Plays the script up to `until`, with the latencies and timeouts that `seed` produces. Skips the steps that are
    /// impossible in the new run.
    pub fn play(&self, config: &ClusterConfig, seed: u64, until: Time) -> Recording {
        play_paced(&self.0, config, seed, until)
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct PacedStep {
    /// The time since the previous step.
    pub(crate) gap: Span,
    pub(crate) cue: PacedCue,
}

/// What a step of a paced script does.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum PacedCue {
    /// Applies an input once the gap has passed.
    Input {
        step: ScriptStep,
        /// Whether the input is a request that was refused or got no reply. Shrinking tries to remove such requests.
        is_unanswered: bool,
    },
    /// Waits until a leader is elected for a new term. The field is the server that won in the original run.
    Election(NodeId),
    /// Waits until `nth` messages that match `pattern` have been sent since the previous step.
    Sent { pattern: Pattern, nth: usize },
}

/// Transcribes the inputs and elections of a run up to `until`.
pub(crate) fn paced_script(recording: &Recording, until: Time) -> Vec<PacedStep> {
    let mut run = Rerun::guarded(recording.clone());
    let mut timeline = Vec::new();
    let mut sent = Vec::new();
    let mut term = None;
    while let Some(patterns) = step_and_collect_messages(&mut run, until) {
        let at = run.world().moment();
        sent.extend(patterns.into_iter().map(|pattern| OriginalMessage { at, pattern }));
        if let Some((new_term, leader)) = newer_leader(run.world(), &recording.config, term) {
            timeline.push((at, PacedCue::Election(leader)));
            term = Some(new_term);
        }
    }

    // Pair each call with its operation, in order, to find out whether the call was answered.
    let mut unpaired: Vec<&Operation> = run.operations().iter().collect();
    for step in transcribe_run(recording, until) {
        let mut is_unanswered = false;
        if matches!(step.input, Input::Call { .. }) {
            let index = unpaired.iter().position(|operation| step.is_call_of(operation));
            let operation = index.map(|index| unpaired.remove(index));
            is_unanswered = !operation.is_some_and(Operation::is_answered);
        }
        timeline.push((step.at, PacedCue::Input { step, is_unanswered }));
    }

    timeline.sort_by_key(|(at, _)| *at);
    to_relative_steps(timeline, &sent)
}

/// A message that one server has sent to another in the original run.
struct OriginalMessage {
    at: Moment,
    pattern: Pattern,
}

/// Converts moments to gaps. An input that came right after a message was sent waits for that message instead.
fn to_relative_steps(timeline: Vec<(Moment, PacedCue)>, sent: &[OriginalMessage]) -> Vec<PacedStep> {
    let mut steps = Vec::new();
    let mut previous = Moment::default();
    for (at, cue) in timeline {
        let mut gap = at.time.since(previous.time);
        if let PacedCue::Input { step, .. } = &cue
            && let Some(trigger) = message_trigger(step, previous, sent)
        {
            steps.push(PacedStep { gap, cue: trigger });
            gap = Span::ZERO;
        }
        steps.push(PacedStep { gap, cue });
        previous = at;
    }
    steps
}

/// Returns a cue that waits for the message that was sent at the very moment of `step`, if there is such a message.
/// Only messages after `previous`, the moment of the previous step, are considered.
fn message_trigger(step: &ScriptStep, previous: Moment, sent: &[OriginalMessage]) -> Option<PacedCue> {
    let start = sent.partition_point(|message| message.at <= previous);
    let end = sent.partition_point(|message| message.at <= step.at);
    let recent = &sent[start..end];

    // A step that acts on a message can only be triggered by a message of the same kind on the same link.
    let can_trigger = |pattern: &Pattern| step.message.as_ref().is_none_or(|target| target.pattern == *pattern);
    let trigger = recent
        .iter()
        .find(|message| message.at == step.at && can_trigger(&message.pattern))?;
    let nth = recent
        .iter()
        .filter(|message| message.pattern == trigger.pattern)
        .count();
    Some(PacedCue::Sent {
        pattern: trigger.pattern.clone(),
        nth,
    })
}

/// Plays `steps` in a new run up to `until`. Skips impossible inputs, and stops if an election or message never comes.
pub(crate) fn play_paced(steps: &[PacedStep], config: &ClusterConfig, seed: u64, until: Time) -> Recording {
    let mut playback = PacedPlayback {
        run: Rerun::guarded(Recording::new(config.clone(), seed)),
        config,
        until,
        substitutes: config.server_ids().collect(),
        term: None,
    };
    for PacedStep { gap, cue } in steps {
        let flow = match cue {
            PacedCue::Election(original_winner) => playback.wait_for_election(*original_winner),
            PacedCue::Sent { pattern, nth } => playback.wait_for_messages(pattern, *nth),
            PacedCue::Input { step, .. } => playback.apply_after(*gap, step),
        };
        if flow.is_break() {
            break;
        }
    }
    playback.run.into_recording()
}

struct PacedPlayback<'a> {
    run: Rerun,
    config: &'a ClusterConfig,
    until: Time,
    /// For each server of the original run, the server that takes its place in this run.
    substitutes: Vec<NodeId>,
    /// The term of the last election that a step has waited for.
    term: Option<Term>,
}

impl PacedPlayback<'_> {
    fn wait_for_election(&mut self, original_winner: NodeId) -> ControlFlow<()> {
        loop {
            if let Some((term, winner)) = newer_leader(self.run.world(), self.config, self.term) {
                self.term = Some(term);
                self.substitute(original_winner, winner);
                return ControlFlow::Continue(());
            }
            if !self.run.step(self.until.into()) {
                return ControlFlow::Break(());
            }
        }
    }

    /// Runs until `count` messages that correspond to `original` have been sent. The sender and the receiver of the
    /// last one then take the places of the original sender and receiver.
    fn wait_for_messages(&mut self, original: &Pattern, count: usize) -> ControlFlow<()> {
        let mut wanted = original.clone();
        renumber_pattern(&mut wanted, &|server| self.substitutes.get(server.index()).copied());

        // Before the first input or election, the servers are interchangeable, so the message may be on any link.
        let accepts_any_link = self.run.runner.inputs().is_empty() && self.term.is_none();
        let is_wanted = |sent: &Pattern| {
            if accepts_any_link {
                sent.kind == wanted.kind
            } else {
                *sent == wanted
            }
        };

        let mut found = Vec::new();
        while found.len() < count {
            let Some(sent) = step_and_collect_messages(&mut self.run, self.until) else {
                break;
            };
            found.extend(sent.into_iter().filter(is_wanted));
        }

        let Some(last) = found.pop() else {
            return ControlFlow::Break(());
        };
        if let Some((original_sender, sender)) = original.from.zip(last.from) {
            self.substitute(original_sender, sender);
        }
        if let Some((original_receiver, receiver)) = original.to.zip(last.to) {
            self.substitute(original_receiver, receiver);
        }
        ControlFlow::Continue(())
    }

    fn apply_after(&mut self, gap: Span, step: &ScriptStep) -> ControlFlow<()> {
        let due = self.run.world().now() + gap;
        if due > self.until || self.run.is_cut_short() {
            return ControlFlow::Break(());
        }

        // `due` is measured from the current time, so it already includes all earlier waiting.
        self.run.delay = Span::ZERO;
        if gap > Span::ZERO {
            self.run.advance(Moment { time: due, ..step.at }, &[]);
        }

        // Clients have no substitutes, and keep their IDs.
        let new_id = |node: NodeId| Some(self.substitutes.get(node.index()).copied().unwrap_or(node));
        if let Some(step) = renumber_step(step.clone(), &new_id) {
            self.run.apply_when_ready(&step);
        }
        ControlFlow::Continue(())
    }

    /// Lets `server` take the place of `original` from now on, by swapping it with the current substitute. Does nothing
    /// if the two servers have different roles, or if the store is sharded.
    fn substitute(&mut self, original: NodeId, server: NodeId) {
        if let Some(former_place) = self.substitutes.iter().position(|other| *other == server)
            && self.config.role(server) == self.config.role(original)
            && self.config.sharding.is_none()
        {
            self.substitutes.swap(former_place, original.index());
        }
    }
}

/// Returns the highest term that has a leader, and that leader, if the term is newer than `known`.
fn newer_leader(world: &World, config: &ClusterConfig, known: Option<Term>) -> Option<(Term, NodeId)> {
    // Each shard counts its own terms, so a sharded store has no single leader to follow.
    if config.sharding.is_some() {
        return None;
    }

    let mut newest = None;
    for server in config.server_ids() {
        let status = world.node(server).status();
        if status.leads && status.term > known {
            newest = newest.max(status.term.map(|term| (term, server)));
        }
    }
    newest
}

/// Executes the next event or input, and returns the messages that servers send each other in response. Returns `None`
/// if nothing is due by `until`, or if the run has reached a limit.
fn step_and_collect_messages(run: &mut Rerun, until: Time) -> Option<Vec<Pattern>> {
    if run.is_cut_short() || !run.runner.has_step_by(until) {
        return None;
    }
    let mut sent = PeerMessages::default();
    let has_stepped = run.runner.step(&mut sent);
    has_stepped.then_some(sent.0)
}

/// Collects the kinds and links of the messages that servers send each other.
#[derive(Default)]
struct PeerMessages(Vec<Pattern>);

impl Observer for PeerMessages {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        if let WorldEvent::Sent {
            from,
            to,
            message: message @ Message::Peer(_),
            ..
        } = event
        {
            self.0.push(Pattern {
                kind: Some(message.kind().into()),
                from: Some(from),
                to: Some(to),
            });
        }
    }
}
