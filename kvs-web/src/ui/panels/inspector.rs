use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::{KVSResponse, Key, ShownValues};
use kvs_process::options::OptionValue;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links};
use yew::prelude::*;

use super::machine;
use super::operations::thought;
use crate::model::inspect;
use crate::model::inspect::{FieldChange, Tree};
use crate::ui::shared_player::SharedPlayer;

/// Maximum number of keys to show.
const ROWS_MAX: usize = 60;

/// Shows the data on every server, and the state of the selected node, link or message.
pub fn inspector(
    store: &SharedPlayer,
    send: &Callback<Command>,
    selected: Selection,
    on_select: &Callback<Selection>,
) -> Html {
    store.read(|player| {
        let picked = match selected {
            Selection::Nothing => {
                html! { <p class="hint">{ "Select a server, a client or a message in the picture to inspect it." }</p> }
            }
            Selection::Node(node) => node_inside(player, node),
            Selection::Link(a, b) => link_inside(player, a, b, send),
            Selection::Message(id) => message_inside(player, id, send),
        };
        html! {
            <section class="panel inspector" aria-labelledby="inspector-title">
                <h2 id="inspector-title">{ "Inspector" }</h2>
                { holdings(player, on_select) }
                { picked }
            </section>
        }
    })
}

/// Shows every key on every server, and marks the keys on which servers disagree.
fn holdings(player: &Player, on_select: &Callback<Selection>) -> Html {
    let config = player.config();
    let servers: Vec<(NodeId, Option<&Server>)> = config
        .server_ids()
        // Proposers, acceptors and services store no keys.
        .filter(|id| player.world().node(*id).as_server().is_some())
        .map(|id| (id, player.world().node(id).as_server().filter(|_| player.world().is_up(id))))
        .collect();
    let keys: SortedSet<Key> =
        servers.iter().filter_map(|(_, server)| *server).flat_map(|it| it.storage().keys()).collect();
    let count = keys.len();
    let rows: SortedMap<&Key, Vec<Cell>> = keys
        .iter()
        .take(ROWS_MAX)
        .map(|key| (key, servers.iter().map(|(id, server)| cell(key, *id, *server)).collect()))
        .collect();
    if rows.is_empty() {
        return html! { <p class="hint" data-testid="holdings">{ "No running server has any data." }</p> };
    }
    let more = count.saturating_sub(ROWS_MAX);
    table(player, &servers, &rows, more, on_select)
}

fn table(
    player: &Player,
    servers: &[(NodeId, Option<&Server>)],
    rows: &SortedMap<&Key, Vec<Cell>>,
    more: usize,
    on_select: &Callback<Selection>,
) -> Html {
    let agree = rows.values().all(|row| is_agreed(row));
    let whose = if player.config().sharding.is_some() { "Data in each shard" } else { "Data on each replica" };
    html! {
        <div class="table-place">
            <table class="holdings" data-testid="holdings" data-agree={agree.to_string()}>
                <caption>{ format!("{whose}: they {}.", if agree { "agree" } else { "disagree" }) }</caption>
                <thead><tr>
                    <th scope="col">{ "key" }</th>
                    { for servers.iter().map(|(id, _)| {
                        let select = on_select.reform({ let id = *id; move |_: MouseEvent| Selection::Node(id) });
                        html! {
                            <th scope="col">
                                <button class="quiet" onclick={select}>{ player.names().name(*id) }</button>
                            </th>
                        }
                    }) }
                </tr></thead>
                <tbody>
                    { for rows.iter().map(|(key, row)| html! {
                        <tr class={if is_agreed(row) { "" } else { "apart" }} data-key={key.as_str().to_owned()}>
                            <th scope="row"><bdi>{ key.to_string() }</bdi></th>
                            { for row.iter().zip(servers).map(|(cell, (id, _))| html! {
                                <td data-server={player.names().name(*id).to_owned()} title={cell.text().to_owned()}>
                                    <bdi>{ cell.text().to_owned() }</bdi>
                                </td>
                            }) }
                        </tr>
                    }) }
                </tbody>
            </table>
            if more > 0 { <p class="hint">{ format!("and {more} more keys") }</p> }
        </div>
    }
}

/// A server's value for a key.
#[derive(Clone, Debug, PartialEq)]
enum Cell {
    Holds(String),
    Down,
    /// Another shard owns the key.
    NotIts,
}

impl Cell {
    fn text(&self) -> &str {
        match self {
            Self::Holds(text) => text,
            Self::Down => "down",
            Self::NotIts => "",
        }
    }
}

fn cell(key: &Key, id: NodeId, server: Option<&Server>) -> Cell {
    let Some(server) = server else { return Cell::Down };
    let is_its = server.status().shards.is_none_or(|shards| shards.map.owns(id, key));
    // A key that this server doesn't own is still shown if the server has it.
    let is_kept = server.storage().holds(key);
    if is_its || is_kept { Cell::Holds(read(server, key)) } else { Cell::NotIts }
}

fn is_agreed(row: &[Cell]) -> bool {
    let mut held = row.iter().filter(|cell| matches!(cell, Cell::Holds(_)));
    let first = held.next();
    held.all(|cell| Some(cell) == first)
}

fn read(server: &Server, key: &Key) -> String {
    match server.read(key) {
        KVSResponse::GetResult { values, .. } => ShownValues(&values).to_string(),
        other => other.to_string(),
    }
}

fn node_inside(player: &Player, node: NodeId) -> Html {
    if node.index() >= player.world().node_ids().len() {
        return html! {};
    }
    let names = player.names();
    let state: &Node = player.world().node(node);
    let tree = inspect::tree(names.name(node), state, names);
    let before = player.node_before_last_step(node).map(|before| inspect::tree(names.name(node), &*before, names));
    let timers = player.world().timers(node);
    let last = player.last_operation_of(node);
    let clock_us = player.world().clock_offset_us(node);
    html! {
        <div class="inside" data-testid="inside">
            <h3>{ names.name(node) }{ ": its state" }<small>{ " ● marks what the last step changed" }</small></h3>
            { last.and_then(|operation| thought(player, operation)) }
            { machine::inside(player, node) }
            { branch(&tree, before.as_ref().or(Some(&tree)), true) }
            if !timers.is_empty() {
                <h4>{ "Timers" }</h4>
                <ul class="plain">
                    { for timers.iter().map(|(timer, due)| html! {
                        <li>{ timer.name() }{ " at " }{ due.to_string() }</li>
                    }) }
                </ul>
            }
            if clock_us != 0 {
                <p>{ format!("Its clock is off by {} ms.", clock_us / 1_000) }</p>
            }
        </div>
    }
}

/// Shows a part of a state. Parts that the last step changed are expanded.
fn branch(tree: &Tree, before: Option<&Tree>, is_root: bool) -> Html {
    let change = inspect::change(tree, before);
    let class = match change {
        FieldChange::Same => "same",
        FieldChange::Changed => "changed",
        FieldChange::Added => "added",
    };
    let mark =
        html! { if change != FieldChange::Same { <i class="mark" title="changed by the last step">{ "●" }</i> } };
    if tree.children.is_empty() {
        return html! {
            <div class={classes!("leaf", class)}>
                { mark }<span>{ &tree.label }</span><bdi title={tree.value.clone()}>{ &tree.value }</bdi>
            </div>
        };
    }
    html! {
        <details class={class} open={is_root || change != FieldChange::Same}>
            <summary>{ mark }<span>{ &tree.label }</span><bdi>{ &tree.value }</bdi></summary>
            { for tree.children.iter().map(|child| branch(child, before.and_then(|before| before.child(&child.label)),
                false)) }
        </details>
    }
}

fn link_inside(player: &Player, a: NodeId, b: NodeId, send: &Callback<Command>) -> Html {
    let nodes = player.world().node_ids().len();
    if a.index() >= nodes || b.index() >= nodes {
        return html! {};
    }
    let (name_a, name_b) = (player.names().name(a), player.names().name(b));
    let one_way = |from: NodeId, to: NodeId| {
        let links = Links::OneWay { from: vec![from], to: vec![to] };
        let is_cut = player.world().is_cut(from, to);
        let input = if is_cut { Input::Heal(links) } else { Input::Cut(links) };
        let onclick = send.reform(move |_: MouseEvent| Command::Input(input.clone()));
        let words = if is_cut { "Heal" } else { "Cut" };
        html! {
            <button {onclick}>{ words }{ " " }{ player.names().name(from) }{ " → " }{ player.names().name(to) }</button>
        }
    };
    let options = player.world().link_options(a, b);
    html! {
        <div class="inside" data-testid="inside">
            <h3>{ "Link " }{ name_a }{ " – " }{ name_b }</h3>
            <p>{ format!("A message takes {} to {}. Loss {}, duplication {}.",
                options.latency_min, options.latency_max, OptionValue::Percent(options.loss),
                    OptionValue::Percent(options.duplication)) }</p>
            <div class="verbs">{ one_way(a, b) }{ one_way(b, a) }</div>
        </div>
    }
}

fn message_inside(player: &Player, id: Sequence, send: &Callback<Command>) -> Html {
    let envelopes = player.world().in_flight();
    let Some((_, at, envelope)) = envelopes.into_iter().find(|(each, _, _)| *each == id) else {
        return html! {
            <div class="inside" data-testid="inside">
                <p class="hint">{ "That message has arrived or was lost." }</p>
            </div>
        };
    };
    let names = player.names();
    let state = match at {
        MessageStatus::Travelling(due) => format!("arrives at {due}"),
        MessageStatus::Held => "held back".into(),
        MessageStatus::Parked => "waits until its sender's disk has the data".into(),
    };
    let tree = inspect::tree(&envelope.message.kind(), &envelope.message, names);
    let drop = send.reform(move |_: MouseEvent| Command::Input(Input::Message { id, fate: Fate::Drop }));
    html! {
        <div class="inside" data-testid="inside">
            <h3>
                { envelope.message.kind() }{ " from " }{ names.name(envelope.from) }{ " to " }
                { names.name(envelope.to) }
            </h3>
            <p>{ format!("Sent at {}, {state}.", envelope.sent) }</p>
            { branch(&tree, Some(&tree), true) }
            <div class="verbs">
                <button onclick={drop} disabled={at == MessageStatus::Parked}>{ "Drop it" }</button>
            </div>
        </div>
    }
}
