//! Sums up a request in one line: how it ends, and why. This is all that a comparison of two stores needs of a path.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::model::Outcome;
use kvs_process::status::Blocked;
use kvs_process::time::Span;

use super::{CausalGraph, PathEnd, record};
use crate::events::{Absence, Obstacle, Shortfall, waits_of};
use crate::narrator::{Narrator, Quoting, waits};
use crate::{Recording, Replay, WorkMeter};

/// How a request ends, assuming that the run gets no inputs other than the recorded ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestSummary {
    /// Whether the client gets a reply, and when.
    pub ending: PathEnd,
    /// The request's outcome, or `None` if the client is still waiting when the simulation stops.
    pub outcome: Option<Outcome>,
    /// A sentence that says why the reply took as long as it did, or why the request is stuck. It may be empty.
    pub cause: String,
}

impl RequestSummary {
    /// Simulates the client call that is the next input of `replay`, with the limits of
    /// [`RequestPath::find`](super::RequestPath::find). Returns `None` if the next step of the replay is not a call.
    pub fn find(replay: Replay, recording: &Recording) -> Option<Self> {
        let graph = record(replay, recording, Span::ZERO, &mut WorkMeter::default())?;
        let narrator = Narrator::new(&graph.log, recording, Quoting::Brief);
        let ending = PathEnd::from_graph(&graph);
        let cause = match ending {
            PathEnd::Reply(_) => why_answered(&graph, &narrator),
            PathEnd::Timeout(_) | PathEnd::Pending => why_stuck(&graph, &narrator),
        };
        Some(Self {
            ending,
            outcome: graph.end.map(|end| end.outcome),
            cause: narrator.naming.apply(&cause.unwrap_or_default()),
        })
    }
}

fn why_answered(graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let last = graph.end.as_ref()?.step;
    let own_steps = graph.log.steps[graph.root?..=last]
        .iter()
        .filter(|step| step.node == graph.client);
    if let Some(Obstacle::Unreachable { from, to, .. }) =
        Obstacle::weightiest(own_steps.filter_map(|step| step.obstacle.as_ref()))
    {
        let [from, to] = [from, to].map(|node| narrator.name(node));
        return Some(format!("One attempt timed out, because {from} couldn't reach {to}."));
    }
    for sent in &graph.log.messages {
        if sent.to == graph.client && matches!(sent.message, Message::Redirect { .. }) {
            let [client, server] = [sent.to, sent.from].map(|node| narrator.name(node));
            return Some(format!("At first, {server} told {client} to ask another server."));
        }
    }
    if graph
        .log
        .messages
        .iter()
        .any(|sent| sent.from == graph.client && sent.is_retry)
    {
        return Some("The request was retried automatically.".into());
    }
    if let Some((server, wait)) = graph.main_wait().or_else(|| graph.hidden_write()) {
        return Some(waits::needed(wait, server, narrator));
    }

    let mut servers: Vec<_> = graph
        .log
        .chain_to(last)
        .map(|step| graph.log.steps[step].node)
        .collect();
    servers.retain(|node| graph.config.is_server(*node));
    servers.dedup();
    let is_one_round_trip = graph.critical_messages().len() == 2;
    match servers[..] {
        [only] if is_one_round_trip => Some(format!(
            "{} replied without asking another server.",
            narrator.name(only)
        )),
        [entry, owner, exit] if entry == exit => {
            let [entry, owner] = [entry, owner].map(|server| narrator.name(server));
            Some(format!("{entry} passed the request on to {owner}."))
        }
        _ => None,
    }
}

fn why_stuck(graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let obstacle = graph.obstacle.as_ref()?;
    let mut text = waits::obstacle(obstacle, narrator);

    // Otherwise, it would seem that the client has only picked the wrong server.
    if let Obstacle::Unreachable {
        why: Absence::BehindWall,
        ..
    } = obstacle
        && let Some(Shortfall { server, wait, .. }) = hopeless_wait_nearby(graph)
    {
        let client = narrator.name(graph.client);
        let awaited = waits::awaited(&wait, server, narrator);
        let server = narrator.name(server);
        text += &format!(" On {client}'s side, {server} can't get {awaited} to {}.", wait.goal);
    }
    Some(text)
}

/// Finds a server within the client's reach that can't serve any request as long as the faults last.
fn hopeless_wait_nearby(graph: &CausalGraph<'_>) -> Option<Shortfall> {
    let world = &graph.world;
    let mut nearby: Vec<_> = graph.config.server_ids().collect();
    nearby.retain(|server| Absence::among(&[*server], graph.client, world).is_empty());
    nearby.into_iter().find_map(|server| {
        let waits = waits_of(server, world);
        let blocking = waits.iter().filter(|wait| wait.blocked == Blocked::All);
        blocking
            .map(|wait| Shortfall::new(server, wait, world))
            .find(|shortfall| shortfall.is_hopeless() && shortfall.wait.among.len() > 1)
    })
}
