//! Sums up the path of a request: how long its client has waited, for what, and why the store works that way.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::Outcome;
use kvs_process::time::Span;
use kvs_sim::words::{counted, list, span};

use super::graph::{CallEnd, CausalGraph};
use super::recorder::SPREAD_WAIT_MAX;
use super::{PathEnd, RequestPath, cause};
use crate::events::{Absence, Lateness, Transmission};
use crate::narrator::conclusion::result;
use crate::narrator::{Narrator, Paragraph, waits};

/// Fills in the `conclusion` and the `reason` of a path.
pub(super) fn conclude(path: &mut RequestPath, graph: &CausalGraph<'_>, narrator: &Narrator<'_>) {
    let client = narrator.name(path.client);
    path.conclusion.result = format!("{}.", result(client, &path.op, path.reply.as_ref()));
    let mut text = narrator.paragraph();

    let (Some(end), PathEnd::Reply(_)) = (&graph.end, path.ending) else {
        text.sentence(cause::obstacle(graph, narrator).unwrap_or_default());
        path.conclusion.cause = text.finish();
        if let Some(obstacle) = &graph.obstacle {
            path.reason = obstacle.reason(graph.config, &graph.world).into();
        }
        if let PathEnd::Timeout(at) = path.ending {
            path.conclusion.cost = format!(
                "Without a repair, {client} gives up after {}.",
                span(at.since(path.called))
            );
        }
        return;
    };

    text.sentence(cause::delay(graph, narrator).unwrap_or_default());
    let basis = cause::refusal(graph, narrator).or_else(|| cause::work(graph, narrator));
    text.sentence(basis.unwrap_or_default());
    add_second_copy(graph, narrator, &mut text);
    // While the user is the network, only she can tell when the other replicas will get a write.
    if !graph.is_by_hand {
        match left_behind(end, graph, narrator) {
            Some(sentence) => text.sentence(sentence),
            None => path.conclusion.lag = lag(end, graph).unwrap_or_default(),
        }
    }
    path.conclusion.cause = text.finish();
    path.conclusion.cost = cost(path, end.at.since(path.called));

    if let Some((_, wait)) = graph.main_wait().or_else(|| graph.hidden_write()) {
        path.reason = wait.reason.into();
    } else if matches!(&end.outcome, Outcome::Ok(response) if response.is_confirmation()) {
        path.reason = graph.trade_off().unwrap_or_default().into();
    }
}

/// Says how long the reply has taken, and what it has waited for.
fn cost(path: &RequestPath, latency: Span) -> String {
    let costs = costs(path);
    if costs.is_empty() {
        return "No server was asked.".into();
    }
    // A timer may send a message again while the first attempt goes on, so a count of the steps would mislead.
    if path.steps_before_reply().any(|step| step.has_timer) {
        return format!("The request took {}.", span(latency));
    }
    format!("The request took {}: {}.", span(latency), list(costs))
}

/// Says what the receiver does with the second copy of the last message that the user has duplicated.
fn add_second_copy(graph: &CausalGraph<'_>, narrator: &Narrator<'_>, text: &mut Paragraph<'_>) {
    let mut copies = graph.log.duplicates();
    let second = copies.find(|copy| matches!(copy.lateness, Some(Lateness::Duplicate)));
    if let Some(index) = second.and_then(Transmission::handled_in) {
        let step = &graph.log.steps[index];
        narrator.add_trigger(step, text);
        narrator.add_decisions(step, &step.changes, text);
    }
}

/// Says which replicas don't get the write, if there are any.
fn left_behind(reply: &CallEnd, graph: &CausalGraph<'_>, narrator: &Narrator<'_>) -> Option<String> {
    let last = &graph.log.steps[last_storing_step(graph)?];
    let lacking = graph.tracker.left_behind();
    if lacking.is_empty() {
        return None;
    }

    let absent = Absence::among(&lacking, last.node, &graph.world);
    if absent.len() == lacking.len()
        && let Some(absence) = waits::common_absence(&absent, narrator)
    {
        return Some(format!("{absence}, and can't get the write for now."));
    }
    let later = span(graph.until.since(reply.at).min(SPREAD_WAIT_MAX));
    let who = narrator.name_all(&lacking);
    Some(format!(
        "Unless something changes, {who} will still lack the write {later} later.{}",
        waits::absences(&absent, narrator)
    ))
}

fn last_storing_step(graph: &CausalGraph<'_>) -> Option<usize> {
    graph.progress.iter().rposition(|progress| progress.stores_write)
}

/// Says how long after the reply the last replica gets the write.
fn lag(reply: &CallEnd, graph: &CausalGraph<'_>) -> Option<String> {
    let index = last_storing_step(graph)?;
    let last = &graph.log.steps[index];
    let progress = &graph.progress[index];
    let replicas = graph.tracker.replica_count()?;
    if replicas == 1 || progress.copies < replicas || last.at.time <= reply.at {
        return None;
    }
    // A server with a log may have stored the write long before it executes it.
    let verb = if progress.advances_entry { "executes" } else { "gets" };
    let noun = graph.tracker.replica_noun(last.node);
    Some(format!(
        "The last {noun} {verb} the write {} after the reply.",
        span(last.at.time.since(reply.at))
    ))
}

/// Lists what the reply has waited for, such as `4 messages in a row` and `1 disk sync`.
fn costs(path: &RequestPath) -> Vec<String> {
    let steps = || path.steps_before_reply();
    let mut costs = Vec::new();
    match steps().count() {
        0 => {}
        count @ 1..=2 => costs.push(counted(count, "message")),
        count => costs.push(format!("{count} messages in a row")),
    }
    let syncs = steps().filter(|step| step.disk_wait() > Span::ZERO).count();
    if syncs > 0 {
        costs.push(counted(syncs, "disk sync"));
    }
    costs
}
