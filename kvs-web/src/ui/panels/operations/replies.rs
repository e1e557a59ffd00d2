//! The lists below the request form: the requests that are waiting for a reply, and the latest outcomes.

use kvs_player::Player;
use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_sim::Operation;
use yew::prelude::*;

use crate::model::clerk_thoughts;

/// The number of finished operations to list.
const RECENT_MAX: usize = 4;

/// Lists the requests that wait for a reply.
pub(super) fn pending(player: &Player) -> Html {
    let rows = player.config().client_ids().filter_map(|id| pending_row(player, id));
    html! { <ul class="under-way" data-testid="under-way">{ for rows }</ul> }
}

fn pending_row(player: &Player, id: NodeId) -> Option<Html> {
    let client = player.world().node(id).as_client()?;
    let (request, server) = client.pending()?;
    let queue = match client.waiting_count() {
        0 => String::new(),
        more => format!(", {more} more waiting"),
    };

    let names = player.names();
    let text = format!(
        "{} waits for {}: {}{queue}",
        names.name(id),
        names.name(server),
        request.op
    );
    let reasoning = player
        .last_operation_of(id)
        .and_then(|operation| client_reasoning(player, operation));
    Some(html! { <li><bdi>{ text }</bdi>{ reasoning }</li> })
}

/// Lists the latest operations that have finished, newest first.
pub(super) fn recent(player: &Player) -> Html {
    let now = player.now();
    let ended = player
        .history()
        .latest(now)
        .filter(|operation| operation.ended.as_ref().is_some_and(|ended| ended.at <= now))
        .take(RECENT_MAX);
    let rows: Vec<Html> = ended.map(|operation| outcome_row(player, operation)).collect();
    if rows.is_empty() {
        return html! { <p class="answers hint">{ "Replies will appear here." }</p> };
    }
    html! { <ol class="answers" data-testid="answers">{ for rows }</ol> }
}

fn outcome_row(player: &Player, operation: &Operation) -> Html {
    let Some(ended) = &operation.ended else { return html! {} };
    let (class, outcome) = match &ended.outcome {
        Outcome::Ok(response) if response.refusal().is_some() => ("unknown", response.to_string()),
        Outcome::Ok(response) => ("ok", response.to_string()),
        Outcome::Maybe => ("unknown", "unknown: it may or may not have happened".into()),
        Outcome::MaybeClosed => (
            "unknown",
            "unknown, but final: it already happened, or never will".into(),
        ),
        Outcome::Unavailable => ("unknown", "unavailable: no reply in time".into()),
    };
    html! {
        <li class={class}>
            <b>{ player.names().name(operation.client()) }</b>{ " " }
            <bdi>{ operation.op().to_string() }</bdi>{ " → " }<bdi class="outcome">{ outcome }</bdi>
            { client_reasoning(player, operation) }
        </li>
    }
}

/// Renders what the client can conclude about an operation. Returns `None` if there is nothing to explain, or if the
/// store doesn't use a clerk (the client library of MIT's 6.5840 labs).
pub fn client_reasoning(player: &Player, operation: &Operation) -> Option<Html> {
    let text = clerk_thoughts::thoughts(player, operation)?;
    Some(html! { <span class="thought" data-testid="thought">{ format!("“{text}”") }</span> })
}
