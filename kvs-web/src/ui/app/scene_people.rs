//! The people of a scene, in a row. While a figure is in front of the stage, the reader sends requests from here.

use kvs_draw::colors::hue_of_client;
use kvs_draw::stage::words_of_client;
use kvs_player::Command;
use yew::prelude::*;

use super::{App, Msg};
use crate::model::guide::GuidedPlayer;

/// Renders each client that has buttons, with the words that the stage has for her last request.
pub(super) fn row(ctx: &Context<App>, run: &GuidedPlayer) -> Html {
    let player = &run.player;
    let options = run.stage_options();
    let mut people = Vec::new();
    for client in player.config().client_ids() {
        let name = player.names().name(client);
        let mut buttons = Vec::new();
        for (index, request) in options.buttons_of(client) {
            let label = request.text(player, &options);
            let input = request.input(player);
            let onclick = ctx
                .link()
                .callback(move |_| Msg::Command(Command::input(input.clone())));
            let class = (options.marked_button == Some(index)).then_some("primary");
            buttons.push(html! {
                <button {class} data-request={index.to_string()} aria-label={format!("{name}: {label}")}
                    disabled={options.is_locked} {onclick}>{ label }</button>
            });
        }
        if !buttons.is_empty() {
            people.push(html! {
                <span class="board-person">
                    <b class={format!("f-{}", hue_of_client(player.config(), client))}>{ name }</b>
                    <span>{ words_of_client(player, &options, client) }</span>{ for buttons }
                </span>
            });
        }
    }
    html! {
        if !people.is_empty() {
            <div class="board-top"><div class="board-people scene-people">{ for people }</div></div>
        }
    }
}
