//! The inspector's summary of a server in the Rabia store.

use kvs_core::storage::smr::{Backlog, KVStoreSMR};
use kvs_player::Player;
use kvs_process::process::{NodeId, Server};
use kvs_process::status::SubscriberStatus;
use kvs_process::store::Names;
use yew::prelude::*;

/// Renders the size, log position, metrics and subscribers of a server's store. Empty for nodes of other stores.
pub fn rabia_summary(player: &Player, node: NodeId) -> Html {
    let Some(server) = player.world().node(node).as_server() else {
        return html! {};
    };
    let Some(store) = server.storage().machine::<KVStoreSMR>() else {
        return html! {};
    };

    let config = store.config();
    let usage = format!(
        "{} of {} keys, {} of {} bytes",
        store.size(),
        config.max_entries,
        store.room(),
        config.max_memory_bytes
    );
    let subscribers = subscriber_rows(server, store, player.names());
    html! {
        <div data-testid="machine">
            <h4>{ "Store" }</h4>
            <ul class="plain"><li>{ usage }</li><li>{ describe_log_position(store) }</li></ul>
            <h4>{ "Snapshot" }</h4>
            <ul class="plain"><li>{ describe_snapshot(server) }</li></ul>
            if config.metrics_enabled {
                <h4>{ "Metrics" }</h4>
                <ul class="plain">{ metric_rows(store) }</ul>
            }
            if !subscribers.is_empty() {
                <h4>{ "Subscribers" }</h4>
                <ul class="plain">{ for subscribers }</ul>
            }
        </div>
    }
}

fn describe_log_position(store: &KVStoreSMR) -> String {
    let state = store.state();
    match (state.slot, store.next_due()) {
        (None, _) => String::from("no slot yet"),
        (Some(slot), None) => format!("slot {slot}, log time {}", state.log_time),
        (Some(slot), Some(due)) => format!(
            "slot {slot}, log time {}; the next value expires at {due}",
            state.log_time
        ),
    }
}

fn describe_snapshot(server: &Server) -> String {
    let first_slot = server
        .status()
        .log
        .and_then(|mut log| log.next())
        .map(|entry| entry.index);
    match first_slot {
        Some(first) if first > 1 => format!("Its log begins at slot {first}. A snapshot replaces the earlier slots."),
        _ => "None of its log has been replaced by a snapshot yet.".into(),
    }
}

/// Renders the counters that are not zero.
fn metric_rows(store: &KVStoreSMR) -> Html {
    let metrics = store.metrics();
    let counts = [
        ("done", metrics.done),
        ("refused", metrics.refused),
        ("batches rolled back", metrics.rolled_back),
        ("reads that found a value", metrics.hits),
        ("reads that found nothing", metrics.misses),
        ("expired", metrics.expired),
        ("dropped to make room", metrics.evicted),
        ("notifications lost by slow subscribers", metrics.lagged),
    ];
    counts
        .into_iter()
        .filter(|(_, count)| *count > 0)
        .map(|(label, count)| html! { <li>{ format!("{count} {label}") }</li> })
        .collect()
}

/// Renders each subscriber, with the number of notifications that are queued for it or were dropped.
fn subscriber_rows(server: &Server, store: &KVStoreSMR, names: &Names) -> Vec<Html> {
    let mut rows = Vec::new();
    for SubscriberStatus {
        client,
        prefix,
        id,
        is_unacknowledged,
    } in server.status().subscribers
    {
        let Backlog { queued, dropped } = store.bus().backlog(id);
        let keys = if prefix.as_str().is_empty() {
            String::from("all keys")
        } else {
            format!("{prefix}…")
        };
        let in_flight = if is_unacknowledged { "; one is in flight" } else { "" };
        let lost = if dropped > 0 {
            format!(", {dropped} lost")
        } else {
            String::new()
        };
        rows.push(html! {
            <li>
                { names.name(client) }{ " subscribed to " }<bdi>{ keys }</bdi>
                { format!(": {queued} wait{lost}{in_flight}") }
            </li>
        });
    }
    rows
}
