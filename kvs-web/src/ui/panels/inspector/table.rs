//! The inspector's table of stored values, with a row for each key and a column for each server.

use kvs_draw::Selection;
use kvs_player::Player;
use kvs_process::data::SortedSet;
use kvs_process::model::{DisplayValues, KVSResponse, Key};
use kvs_process::process::{NodeId, Server};
use yew::prelude::*;

/// Maximum number of keys to show.
const ROWS_MAX: usize = 60;

/// Shows every key on every server, and marks the keys on which servers disagree.
pub(super) fn data_table(player: &Player, on_select: &Callback<Selection>) -> Html {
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
    let verdict = match (all_agree, more) {
        (true, 0) => "they agree".into(),
        (true, _) => format!("they agree on the first {ROWS_MAX} keys"),
        (false, _) => "they disagree".into(),
    };

    html! {
        <div class="table-place">
            <table class="holdings" data-testid="holdings" data-agree={all_agree.to_string()}>
                <caption>{ format!("{subject}: {verdict}.") }</caption>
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
