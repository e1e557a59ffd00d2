//! The buttons above the figure of the hash ring, which fill the store with keys and add shards to it.

use kvs_draw::keyspace::{Keyspace, spare_servers};
use kvs_player::{Command, Player, statements};
use kvs_sim::Input;
use yew::prelude::*;

use crate::ui::shared_player::SharedPlayer;

/// Number of keys that a click on "Put … keys" writes.
const FILL_KEYS: u32 = 120;

/// Renders the buttons, and tells screen readers which keys have moved. Empty if the store is not sharded.
pub fn shards(player: &SharedPlayer, send: &Callback<Command>) -> Html {
    let Some(keyspace) = player.read(Keyspace::new) else {
        return html! {};
    };
    let status = keyspace.describe_moves().unwrap_or_else(|| match keyspace.keys.len() {
        0 => "No keys yet.".into(),
        1 => "1 key, with one owner.".into(),
        keys => format!("{keys} keys, each with one owner."),
    });
    let fill = send.reform({
        let player = player.clone();
        move |_: MouseEvent| player.read(fill_command)
    });

    html! {
        <div class="verbs small" data-testid="shards">
            <p class="sr-only" role="status" data-testid="moves">{ status }</p>
            <button data-testid="fill" onclick={fill}>{ format!("Put {FILL_KEYS} keys") }</button>
            { for player.read(|player| join_buttons(player, send)) }
        </div>
    }
}

/// Returns the command that fills the store with `FILL_KEYS` keys.
///
/// At normal speed, the puts would take minutes, so the command skips ahead until they are done. If a fault prevents
/// that, the command starts the puts without skipping ahead.
fn fill_command(player: &Player) -> Command {
    statements::parse_command(player, &format!("fill {FILL_KEYS}; settle"))
        .unwrap_or(Command::input(Input::Fill(FILL_KEYS)))
}

/// Renders a button for each spare shard that can join the cluster now.
fn join_buttons(player: &Player, send: &Callback<Command>) -> Vec<Html> {
    let mut buttons = Vec::new();
    for (name, nodes) in &spare_servers(player) {
        let Ok(join) = player.sim().membership_change(nodes, true) else {
            continue;
        };
        let onclick = send.reform(move |_: MouseEvent| Command::input(join.clone()));
        let label = player.names().replace_standard(&format!("{name} joins"));
        buttons.push(html! { <button data-testid={format!("join-{name}")} {onclick}>{ label }</button> });
    }
    buttons
}
