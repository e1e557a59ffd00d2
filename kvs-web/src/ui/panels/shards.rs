use kvs_draw::command::Command;
use kvs_draw::keyspace::{Keyspace, standing_by};
use kvs_draw::player::statements;
use kvs_sim::Input;
use yew::prelude::*;

use crate::ui::shared_player::SharedPlayer;

/// Number of keys that a click on "Put … keys" writes.
const FILL: u32 = 120;

/// Says which keys have moved, and has the buttons that fill the ring and add shards to it.
pub fn shards(store: &SharedPlayer, send: &Callback<Command>) -> Html {
    let shown =
        store.read(|player| Keyspace::new(player).map(|keyspace| (keyspace, standing_by(player), joins(player))));
    let Some((keyspace, waiting, joins)) = shown else { return html! {} };
    let filled = store.clone();
    let fill = send.reform(move |_: MouseEvent| {
        // At the usual speed, the puts would take minutes. With a fault, the run may never settle.
        let at_once = filled.read(|player| statements::command(player, &format!("fill {FILL}; settle")));
        at_once.unwrap_or(Command::Input(Input::Fill(FILL)))
    });
    let moves = keyspace.moves().unwrap_or_else(|| match keyspace.dots.len() {
        0 => "No keys yet.".into(),
        1 => "1 key, with one owner.".into(),
        keys => format!("{keys} keys, each with one owner."),
    });
    html! {
        <div class="verbs small" data-testid="shards">
            <p class="sr-only" role="status" data-testid="moves">{ moves }</p>
            <button data-testid="fill" onclick={fill}>{ format!("Put {FILL} keys") }</button>
            { for waiting.keys().zip(joins).filter_map(|(name, input)| input.map(|input| {
                let onclick = send.reform(move |_: MouseEvent| Command::Input(input.clone()));
                let label = store.read(|player| player.names().replace_standard(&format!("{name} joins")));
                html! { <button data-testid={format!("join-{name}")} {onclick}>{ label }</button> }
            })) }
        </div>
    }
}

/// For each spare shard, returns the input that adds it. None if it can't join now.
fn joins(player: &kvs_draw::player::Player) -> Vec<Option<Input>> {
    standing_by(player).values().map(|nodes| player.sim().change_of_members(nodes, true).ok()).collect()
}
