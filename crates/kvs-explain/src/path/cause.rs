//! The sentences that say why a request has taken as long as it did, or why it gets no reply.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::status::Blocked;

use super::CausalGraph;
use crate::events::{Absence, Change, Obstacle, Shortfall, Trigger, waits_of};
use crate::narrator::{Narrator, waits};

/// Says why the first attempt hasn't brought the reply, if it hasn't.
pub(super) fn delay(graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let last = graph.end.as_ref()?.step;
    let steps = &graph.log.steps[graph.root?..=last];

    let visited = graph.visited();
    let mut elections = steps.iter().filter(|step| step.changes.iter().any(Change::is_election));
    if let Some(election) =
        elections.rfind(|step| visited.contains(&step.node) && !graph.tracker.was_leading(step.node))
    {
        let leader = narrator.name(election.node);
        return Some(format!("The request had to wait until {leader} had taken over."));
    }

    let own_steps = steps.iter().filter(|step| step.node == graph.client);
    let obstacle = Obstacle::weightiest(own_steps.filter_map(|step| step.obstacle.as_ref()));
    match obstacle {
        Some(Obstacle::Unreachable { from, to, .. }) => {
            let [from, to] = [from, to].map(|node| narrator.name(node));
            return Some(format!("At first, {from} couldn't reach {to}."));
        }
        Some(Obstacle::Wait(shortfall)) if shortfall.is_hopeless() => {
            let awaited = waits::awaited(&shortfall.wait, shortfall.server, narrator);
            return Some(format!(
                "At first, {} couldn't get {awaited}.",
                narrator.name(shortfall.server)
            ));
        }
        _ => {}
    }

    let client = narrator.name(graph.client);
    let mut sent = steps
        .iter()
        .flat_map(|step| &step.sent)
        .map(|index| &graph.log.messages[*index]);
    if let Some(redirect) =
        sent.find(|sent| sent.to == graph.client && matches!(sent.message, Message::Redirect { .. }))
    {
        let server = narrator.name(redirect.from);
        return Some(format!("At first, {server} told {client} to ask another server."));
    }

    // A retry only explains something if the reply answers it, and not the first attempt.
    let mut answered = graph
        .log
        .chain_to(last)
        .filter_map(|step| graph.log.steps[step].message());
    let needs_retry = answered.any(|index| {
        let sent = &graph.log.messages[index];
        sent.from == graph.client && sent.is_retry
    });
    needs_retry.then(|| format!("{client} had to send the request again."))
}

/// If the reply is a refusal, tells the last decision or timeout of a server that has led to it.
pub(super) fn refusal(graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let end = graph.end.as_ref().filter(|end| end.outcome.is_refused())?;
    let steps = graph.log.chain_to(end.step).map(|index| &graph.log.steps[index]);
    steps.filter(|step| graph.config.is_server(step.node)).find_map(|step| {
        let clause = match (step.decisions(graph.config).first(), &step.trigger) {
            (Some(mark), _) => mark.0.into(),
            (None, Trigger::Timer(timer)) if timer.label().is_action => timer.label().to_string(),
            _ => return None,
        };
        Some(format!("{} {clause}.", narrator.name(step.node)))
    })
}

/// Says which servers the reply has needed.
pub(super) fn work(graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    if let Some((server, wait)) = graph.main_wait().or_else(|| graph.hidden_write()) {
        return Some(waits::needed(wait, server, narrator));
    }

    let mut servers = graph.visited();
    servers.retain(|node| graph.config.is_server(*node));
    servers.dedup();
    // If a timer or a retry has brought the reply, the server may have asked others in the meantime.
    let chain = graph.log.chain_to(graph.end.as_ref()?.step);
    let messages = chain.filter_map(|step| graph.log.steps[step].message());
    let retries: Vec<bool> = messages.map(|index| graph.log.messages[index].is_retry).collect();
    let is_one_round_trip = retries == [false, false];
    let gets_request = |server: NodeId| {
        let mut messages = graph
            .critical_messages()
            .into_iter()
            .map(|index| &graph.log.messages[index]);
        messages.any(|sent| sent.to == server && sent.carries_request())
    };
    match servers[..] {
        [only] if is_one_round_trip => Some(format!(
            "{} replied without waiting for another server.",
            narrator.name(only)
        )),
        [entry, owner, exit] if entry == exit && gets_request(owner) => {
            let [entry, owner] = [entry, owner].map(|server| narrator.name(server));
            Some(format!("{entry} passed the request on to {owner}."))
        }
        _ => None,
    }
}

/// Says why a request gets no reply.
pub(super) fn obstacle(graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let obstacle = graph.obstacle.as_ref()?;
    let mut text = waits::obstacle(obstacle, narrator);
    let Obstacle::Unreachable { from, is_sticky, .. } = *obstacle else {
        return Some(text);
    };

    if is_sticky
        && graph
            .log
            .steps
            .iter()
            .any(|step| step.node == graph.client && step.fails_over())
    {
        text += " Sent elsewhere, the write could take effect twice, so only the next request moves on.";
    }

    // Without the following sentences, it would seem that the client has only picked the wrong server.
    let servers: Vec<NodeId> = graph.config.server_ids().collect();
    let absent = Absence::among(&servers, graph.client, &graph.world);
    if from == graph.client && !is_sticky && absent.len() == servers.len() && servers.len() > 1 {
        let client = narrator.name(graph.client);
        return Some(format!(
            "{client} can't reach any server.{}",
            waits::absences(&absent, narrator)
        ));
    }
    if absent.iter().any(|(_, why)| *why == Absence::BehindWall)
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
