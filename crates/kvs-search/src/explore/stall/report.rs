//! Turns a stall into a counterexample with a readable description.
//!
//! A stall has no single step at which things go wrong. So the description says what never happens, which servers are
//! lost, which messages each remaining server keeps sending, and which kinds of message have stopped. The messages are
//! counted in a replay of the trial.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_process::store::invariant::{Origin, WorldEvent};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Property, Violation};
use kvs_sim::words::list;
use kvs_sim::world::{Observer, World};
use kvs_sim::{Operation, Runner};

use super::conditions::STABLE_TIME;
use super::demands::FirstReply;
use super::trial::{Stall, Trial};
use crate::explore::Counterexample;

/// The report lists the messages that servers sent during this much time at the end of a stall. By then, their one-time
/// reactions to the faults are over.
const WINDOW: Span = Span::from_secs(30);
/// If a request sets off an endless chain of messages, the counterexample ends this long after the request's reply.
const ENDLESS_MESSAGES_SHOWN: Span = Span::from_ms(200);

/// Builds the counterexample for a trial that has ended in `stall`.
pub(super) fn counterexample(trial: &Trial, stall: &Stall) -> Counterexample {
    let runner = &trial.runner;
    let names = Names::new(runner.config());
    let summary = StallSummary::new(stall, runner, &names);

    let mut lines = vec![
        format!("no progress: {}", summary.headline),
        describe_faults(trial, stall, &names),
        format!("{} In the last {WINDOW}:", summary.details),
    ];
    lines.extend(describe_activity(trial, stall, &names));

    let has_answer = runner.history().operations().iter().any(Operation::is_answered);
    if matches!(stall, Stall::Requests { .. }) && !has_answer && trial.has_conditions() {
        lines.push("If the protocol has no clients, say so with `Servers::without_clients()`.".into());
    }

    let mut violation = Violation::new(Property::Progress, lines.join("\n  "));
    match stall {
        Stall::Requests { failed, .. } => violation.operations.push(failed[0]),
        Stall::EndlessMessages(index) => violation.operations.push(*index),
        Stall::Condition(_) => violation.origin = Origin::UserCode,
    }

    let mut recording = runner.recording().clone();
    recording.truncate(summary.ends_at.into());
    Counterexample::with_history(violation, recording, summary.ends_at, runner.history())
}

/// The parts of a report that depend on the kind of stall.
struct StallSummary {
    /// A one-line description of the stall, such as "the network never goes quiet after …".
    headline: String,
    /// How long the trial has waited, and what it has seen meanwhile.
    details: String,
    /// The time at which the counterexample's recording is cut off. After that, the stalled run only repeats itself.
    ends_at: Time,
}

impl StallSummary {
    fn new(stall: &Stall, runner: &Runner, names: &Names) -> Self {
        let operations = runner.history().operations();
        let now = runner.now();

        match stall {
            Stall::Requests {
                servers,
                failed,
                first_reply,
            } => {
                let failed: Vec<&Operation> = failed.iter().map(|index| &operations[*index]).collect();
                let first = failed[0];
                // The counterexample ends when each server has been asked once.
                let last_shown = failed[servers.len().saturating_sub(1)];
                let receivers = if servers.is_empty() {
                    "servers of its own choice".into()
                } else {
                    list_names(servers, names)
                };
                Self {
                    headline: format!("{}'s `{}` never succeeds", names.name(first.client()), first.op()),
                    details: format!(
                        "For {}, the client sends {} such requests to {receivers}. {}.",
                        whole_seconds(now.since(first.called)),
                        failed.len(),
                        describe_outcomes(&failed, *first_reply),
                    ),
                    ends_at: last_shown.ended.as_ref().map_or(now, |ended| ended.at),
                }
            }
            Stall::EndlessMessages(index) => {
                let request = &operations[*index];
                let replied_at = request.ended.as_ref().map_or(request.called, |ended| ended.at);
                let duration = whole_seconds(now.since(replied_at));
                Self {
                    headline: format!("the network never goes quiet after `{}`", request.op()),
                    details: format!("For {duration} after the reply, each message causes another one."),
                    ends_at: replied_at + ENDLESS_MESSAGES_SHOWN,
                }
            }
            Stall::Condition(condition) => {
                let duration = whole_seconds(now.since(condition.started_at));
                let failure = if condition.is_relapse {
                    format!("never stays true for {STABLE_TIME}")
                } else {
                    "never becomes true".into()
                };
                Self {
                    headline: condition.why.clone(),
                    details: format!("For {duration}, the condition of `eventually` {failure}."),
                    ends_at: condition.at,
                }
            }
        }
    }
}

fn describe_outcomes(failed: &[&Operation], first_reply: FirstReply) -> &'static str {
    let refused = failed
        .iter()
        .filter_map(|operation| operation.ended.as_ref())
        .filter(|ended| ended.outcome.is_refused())
        .count();

    if first_reply == FirstReply::IsLost {
        "The first reply to each is lost, and no retry succeeds"
    } else if refused == 0 {
        "All time out"
    } else if refused == failed.len() {
        "All are refused"
    } else {
        "Each is refused or times out"
    }
}

/// Describes the faults that remain during the stall.
fn describe_faults(trial: &Trial, stall: &Stall, names: &Names) -> String {
    let mut losses = Vec::new();
    for (servers, state) in [(&trial.lost.down, "down"), (&trial.lost.cut_off, "cut off")] {
        if !servers.is_empty() {
            let verb = if servers.len() == 1 { "is" } else { "are" };
            losses.push(format!("{} {verb} {state}", list_names(servers, names)));
        }
    }

    if !losses.is_empty() {
        format!(
            "{}, but {} should be enough.",
            list(losses),
            list_names(&trial.healthy, names)
        )
    } else if matches!(stall, Stall::Requests { first_reply, .. } if *first_reply == FirstReply::IsLost) {
        "All servers are up, and only the first reply is lost.".into()
    } else {
        "All servers are up, and no fault is active.".into()
    }
}

/// Describes what the servers did during the last [`WINDOW`] of the stall. There is one line for each healthy server,
/// and one for the kinds of message that are no longer sent.
fn describe_activity(trial: &Trial, stall: &Stall, names: &Names) -> Vec<String> {
    let runner = &trial.runner;
    // This is `now - WINDOW`, or the start of the run if that is later.
    let window_start = Time::ZERO + runner.now().since(Time::ZERO + WINDOW);

    let mut earlier = ServerTraffic::new(runner);
    let mut recent = ServerTraffic::new(runner);
    let mut replay = Runner::new(runner.recording().clone(), &mut earlier);
    replay.advance_to(window_start, &mut earlier);
    let before = replay.world().clone();
    replay.advance_to(runner.now(), &mut recent);

    let mut lines = Vec::new();
    for &server in &trial.healthy {
        let awaits_condition = matches!(stall, Stall::Condition(_));
        let state = match describe_term_and_role(server, &before, runner.world()) {
            Some(state) => format!("{state}, and "),
            None if awaits_condition && runner.world().timers(server).is_empty() => "has no timer set, and ".into(),
            None => String::new(),
        };
        let mut line = format!(
            "  {} {state}sends {}.",
            names.name(server),
            recent.describe(server, names)
        );

        let mut silent = trial.healthy.clone();
        silent.retain(|&peer| recent.has_message(server, peer) && !recent.has_message(peer, server));
        if !silent.is_empty() {
            line = format!("{line} Nothing comes back from {}.", list_names(&silent, names));
        }
        lines.push(line);
    }

    let recent_kinds = recent.kinds();
    let mut stopped_kinds = earlier.kinds();
    stopped_kinds.retain(|kind| !recent_kinds.contains(kind));
    if !stopped_kinds.is_empty() {
        lines.push(format!("  Sent earlier, but no longer: {}.", list(stopped_kinds)));
    }
    lines
}

/// Returns a phrase such as "stays in term 3, ends as follower", or `None` if the server reports no term or role.
fn describe_term_and_role(server: NodeId, before: &World, after: &World) -> Option<String> {
    let status = after.node(server).status();
    let first = before.node(server).status().term?;
    let last = status.term?;
    let role: &str = status.role?.into();

    let terms = if first == last {
        format!("stays in {last}")
    } else {
        format!("goes from {first} to {last}")
    };
    let timers = if after.timers(server).is_empty() {
        " with no timer set"
    } else {
        ""
    };
    Some(format!("{terms}, ends as {role}{timers}"))
}

fn whole_seconds(span: Span) -> Span {
    Span::from_secs(span.as_us() / 1_000_000)
}

/// Lists the names of these servers in the order of their IDs, without duplicates.
fn list_names(servers: &[NodeId], names: &Names) -> String {
    let distinct: SortedSet<NodeId> = servers.iter().copied().collect();
    list(distinct.iter().map(|server| names.name(*server).into()).collect())
}

/// Records the messages between servers.
struct ServerTraffic {
    /// Nodes with an ID below this number are servers.
    server_count: u32,
    /// For each sender and kind of message, the receivers, with one entry per message.
    receivers: SortedMap<(NodeId, String), Vec<NodeId>>,
}

impl ServerTraffic {
    fn new(runner: &Runner) -> Self {
        Self {
            server_count: runner.config().servers,
            receivers: SortedMap::new(),
        }
    }

    fn has_message(&self, from: NodeId, to: NodeId) -> bool {
        self.receivers
            .iter()
            .any(|((sender, _), receivers)| *sender == from && receivers.contains(&to))
    }

    /// Returns the distinct kinds of message, sorted and in backticks.
    fn kinds(&self) -> Vec<String> {
        let kinds: SortedSet<String> = self.receivers.keys().map(|(_, kind)| format!("`{kind}`")).collect();
        kinds.into_iter().collect()
    }

    /// Describes how many messages of each kind a server has sent, and to whom.
    fn describe(&self, server: NodeId, names: &Names) -> String {
        let mut kinds = Vec::new();
        for ((_, kind), receivers) in self.receivers.iter().filter(|((from, _), _)| *from == server) {
            kinds.push(format!(
                "{} × `{kind}` to {}",
                receivers.len(),
                list_names(receivers, names)
            ));
        }
        if kinds.is_empty() {
            "nothing to any server".into()
        } else {
            kinds.join("; ")
        }
    }
}

impl Observer for ServerTraffic {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        // Count messages when they arrive or get lost, because a message on a cut link has no `Sent` event.
        if let WorldEvent::Delivered { from, to, message, .. } | WorldEvent::Lost { from, to, message, .. } = event
            && from.0 < self.server_count
            && to.0 < self.server_count
        {
            self.receivers
                .entry((from, message.kind().to_string()))
                .or_default()
                .push(to);
        }
    }
}
