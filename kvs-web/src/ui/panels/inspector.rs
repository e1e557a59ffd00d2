//! The inspector, which shows the internal state of the cluster.
//!
//! A table compares the value of each key across the servers. Below it are the details of whatever is selected on the
//! stage. The state of a node appears as a tree, in which the fields that the last step changed are marked.

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::data::SortedSet;
use kvs_process::model::{DisplayValues, KVSResponse, Key};
use kvs_process::options::OptionValue;
use kvs_process::process::{NodeId, Server};
use kvs_process::store::Node;
use kvs_process::store::invariant::Sequence;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links};
use yew::prelude::*;

use super::operations::client_reasoning;
use super::rabia_summary::rabia_summary;
use crate::model::inspect;
use crate::model::inspect::{FieldChange, Tree};
use crate::ui::shared_player::SharedPlayer;

/// Maximum number of keys to show.
const ROWS_MAX: usize = 60;

/// Shows the data on every server, and the state of the selected node, link or message.
pub fn inspector(
    player: &SharedPlayer,
    send: &Callback<Command>,
    selected: Selection,
    on_select: &Callback<Selection>,
) -> Html {
    player.read(|player| {
        let details = match selected {
            Selection::Nothing => {
                html! { <p class="hint">{ "Select a server, a client or a message in the picture to inspect it." }</p> }
            }
            Selection::Node(node) => node_details(player, node),
            Selection::Link(a, b) => link_details(player, a, b, send),
            Selection::Message(id) => message_details(player, id, send),
        };
        html! {
            <section class="panel inspector" aria-labelledby="inspector-title">
                <h2 id="inspector-title">{ "Inspector" }</h2>
                { data_table(player, on_select) }
                { details }
            </section>
        }
    })
}

/// Shows every key on every server, and marks the keys on which servers disagree.
fn data_table(player: &Player, on_select: &Callback<Selection>) -> Html {
    let columns = server_columns(player);
    let keys: SortedSet<Key> = columns
        .iter()
        .filter_map(|column| column.server)
        .flat_map(|server| server.storage().keys())
        .collect();
    if keys.is_empty() {
        return html! { <p class="hint" data-testid="holdings">{ "No running server has any data." }</p> };
    }

    let rows: Vec<KeyRow<'_>> = keys
        .iter()
        .take(ROWS_MAX)
        .map(|key| KeyRow::new(key, &columns))
        .collect();
    let more = keys.len().saturating_sub(ROWS_MAX);
    let all_agree = rows.iter().all(KeyRow::servers_agree);
    let subject = if player.config().sharding.is_some() {
        "Data in each shard"
    } else {
        "Data on each replica"
    };
    let verb = if all_agree { "agree" } else { "disagree" };

    html! {
        <div class="table-place">
            <table class="holdings" data-testid="holdings" data-agree={all_agree.to_string()}>
                <caption>{ format!("{subject}: they {verb}.") }</caption>
                <thead><tr>
                    <th scope="col">{ "key" }</th>
                    { for columns.iter().map(|column| column.header(on_select)) }
                </tr></thead>
                <tbody>{ for rows.iter().map(|row| row.render(&columns)) }</tbody>
            </table>
            if more > 0 { <p class="hint">{ format!("and {more} more keys") }</p> }
        </div>
    }
}

fn server_columns(player: &Player) -> Vec<ServerColumn<'_>> {
    let world = player.world();
    let mut columns = Vec::new();
    for id in player.config().server_ids() {
        // Skip nodes that store no keys, such as Paxos proposers and acceptors.
        let Some(server) = world.node(id).as_server() else {
            continue;
        };
        columns.push(ServerColumn {
            id,
            name: player.names().name(id),
            server: world.is_up(id).then_some(server),
        });
    }
    columns
}

struct ServerColumn<'a> {
    id: NodeId,
    name: &'a str,
    /// The server's state, or `None` while it is down.
    server: Option<&'a Server>,
}

impl ServerColumn<'_> {
    fn header(&self, on_select: &Callback<Selection>) -> Html {
        let id = self.id;
        let onclick = on_select.reform(move |_: MouseEvent| Selection::Node(id));
        html! { <th scope="col"><button class="quiet" {onclick}>{ self.name }</button></th> }
    }

    fn cell(&self, key: &Key) -> ValueCell {
        let Some(server) = self.server else {
            return ValueCell::Down;
        };
        let owns_key = server
            .status()
            .shards
            .is_none_or(|shards| shards.map.owns(self.id, key));
        if owns_key || server.storage().contains_key(key) {
            ValueCell::Value(read(server, key))
        } else {
            ValueCell::OtherShard
        }
    }
}

struct KeyRow<'a> {
    key: &'a Key,
    cells: Vec<ValueCell>,
}

impl<'a> KeyRow<'a> {
    fn new(key: &'a Key, columns: &[ServerColumn<'_>]) -> Self {
        Self {
            key,
            cells: columns.iter().map(|column| column.cell(key)).collect(),
        }
    }

    fn servers_agree(&self) -> bool {
        let mut values = self.cells.iter().filter(|cell| matches!(cell, ValueCell::Value(_)));
        let first = values.next();
        values.all(|cell| Some(cell) == first)
    }

    fn render(&self, columns: &[ServerColumn<'_>]) -> Html {
        let class = if self.servers_agree() { "" } else { "apart" };
        html! {
            <tr {class} data-key={self.key.as_str().to_owned()}>
                <th scope="row"><bdi>{ self.key.to_string() }</bdi></th>
                { for self.cells.iter().zip(columns).map(|(cell, column)| html! {
                    <td data-server={column.name.to_owned()} title={cell.text().to_owned()}>
                        <bdi>{ cell.text().to_owned() }</bdi>
                    </td>
                }) }
            </tr>
        }
    }
}

/// A server's value for a key.
#[derive(PartialEq)]
enum ValueCell {
    Value(String),
    Down,
    /// Another shard owns the key, and this server has no copy of it.
    OtherShard,
}

impl ValueCell {
    fn text(&self) -> &str {
        match self {
            Self::Value(text) => text,
            Self::Down => "down",
            Self::OtherShard => "",
        }
    }
}

fn read(server: &Server, key: &Key) -> String {
    match server.read(key) {
        KVSResponse::GetResult { values, .. } => DisplayValues(&values).to_string(),
        other => other.to_string(),
    }
}

fn node_details(player: &Player, node: NodeId) -> Html {
    if node.index() >= player.world().node_ids().len() {
        return html! {};
    }

    let names = player.names();
    let state: &Node = player.world().node(node);
    let tree = inspect::tree(names.name(node), state, names);
    let before = player
        .node_before_last_step(node)
        .map(|before| inspect::tree(names.name(node), &*before, names));
    let timers = player.world().timers(node);
    let last = player.last_operation_of(node);
    let clock_offset_us = player.world().clock_offset_us(node);
    html! {
        <div class="inside" data-testid="inside">
            <h3>{ names.name(node) }{ ": its state" }<small>{ " ● marks what the last step changed" }</small></h3>
            { last.and_then(|operation| client_reasoning(player, operation)) }
            { rabia_summary(player, node) }
            { field_tree(&tree, before.as_ref().or(Some(&tree)), 0) }
            if !timers.is_empty() {
                <h4>{ "Timers" }</h4>
                <ul class="plain">
                    { for timers.iter().map(|(timer, due)| html! {
                        <li>{ timer.name() }{ " at " }{ due.to_string() }</li>
                    }) }
                </ul>
            }
            if clock_offset_us != 0 {
                <p>{ format!("Its clock is off by {} ms.", clock_offset_us / 1_000) }</p>
            }
        </div>
    }
}

/// Renders a field and its children. The root and all fields that differ from `before` are expanded.
fn field_tree(tree: &Tree, before: Option<&Tree>, depth: usize) -> Html {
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

    let children = tree.children.iter().map(|child| {
        let child_before = before.and_then(|before| before.child(&child.label));
        field_tree(child, child_before, depth + 1)
    });
    html! {
        <details class={class} open={depth == 0 || change != FieldChange::Same}>
            <summary>{ mark }<span>{ &tree.label }</span><bdi>{ &tree.value }</bdi></summary>
            { for children }
        </details>
    }
}

fn link_details(player: &Player, a: NodeId, b: NodeId, send: &Callback<Command>) -> Html {
    let nodes = player.world().node_ids().len();
    if a.index() >= nodes || b.index() >= nodes {
        return html! {};
    }

    let names = player.names();
    let one_way = |from: NodeId, to: NodeId| {
        let links = Links::OneWay {
            from: vec![from],
            to: vec![to],
        };
        let is_cut = player.world().is_cut(from, to);
        let input = if is_cut { Input::Heal(links) } else { Input::Cut(links) };
        let onclick = send.reform(move |_: MouseEvent| Command::Input(input.clone()));
        let verb = if is_cut { "Heal" } else { "Cut" };
        html! {
            <button {onclick}>{ verb }{ " " }{ names.name(from) }{ " → " }{ names.name(to) }</button>
        }
    };
    let options = player.world().link_options(a, b);
    let description = format!(
        "A message takes {} to {}. Loss {}, duplication {}.",
        options.latency_min,
        options.latency_max,
        OptionValue::Percent(options.loss),
        OptionValue::Percent(options.duplication)
    );

    html! {
        <div class="inside" data-testid="inside">
            <h3>{ "Link " }{ names.name(a) }{ " – " }{ names.name(b) }</h3>
            <p>{ description }</p>
            <div class="verbs">{ one_way(a, b) }{ one_way(b, a) }</div>
        </div>
    }
}

fn message_details(player: &Player, id: Sequence, send: &Callback<Command>) -> Html {
    let envelopes = player.world().in_flight();
    let Some((_, status, envelope)) = envelopes.into_iter().find(|(each, _, _)| *each == id) else {
        return html! {
            <div class="inside" data-testid="inside">
                <p class="hint">{ "That message has arrived or was lost." }</p>
            </div>
        };
    };

    let names = player.names();
    let state = match status {
        MessageStatus::Traveling(due) => format!("arrives at {due}"),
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
            { field_tree(&tree, Some(&tree), 0) }
            <div class="verbs">
                <button onclick={drop} disabled={status == MessageStatus::Parked}>{ "Drop it" }</button>
            </div>
        </div>
    }
}
