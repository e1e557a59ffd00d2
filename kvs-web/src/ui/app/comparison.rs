//! The layouts of a comparison: one caption, two stages, and one set of buttons for requests.

use kvs_draw::Selection;
use kvs_draw::colors::hue_of_client;
use kvs_draw::stage::RequestButton;
use kvs_player::{Command, Player};
use yew::prelude::*;

use super::layouts::skip_link;
use super::stage::Stages;
use super::{Drawer, Msg, Parts, code, drawers, tools};
use crate::model::compare::openings::{OPENINGS, PAGE_NAME};
use crate::model::compare::{Runs, Side};
use crate::ui::nav::nav;
use crate::ui::panels::menu::menu;

/// Renders a comparison that has the page to itself.
pub(super) fn page(parts: &Parts<'_>, stages: &Stages) -> Html {
    html! {
        <div class="page lab">
            { skip_link(parts) }
            { nav(Some("Compare")) }
            { parts.notice_bar() }
            <main class="comparison" data-testid="comparison">
                { contents(parts, stages) }
                <div class="openers">{ openings_menu() }{ tools::view(parts) }</div>
                // Drawers cover the side that they aren't about.
                <div class={classes!("side", (parts.player.side == Side::Second).then_some("left"))}>
                    { drawers::stack(parts) }
                    { code::viewer(parts) }
                </div>
            </main>
        </div>
    }
}

/// Renders a comparison that is embedded in a chapter.
pub(super) fn in_chapter(parts: &Parts<'_>, stages: &Stages) -> Html {
    html! {
        <div class="page compact" data-testid="embedded">
            { parts.notice_bar() }
            <div class="comparison" data-testid="comparison">{ contents(parts, stages) }</div>
            { drawers::stack(parts) }
        </div>
    }
}

fn contents(parts: &Parts<'_>, stages: &Stages) -> Html {
    let titles = parts.player.runs(Runs::titles);
    html! { <>
        { parts.caption() }
        { for Side::BOTH.map(|side| store(parts, side, stages, &titles[side as usize])) }
        { request_buttons(parts) }
        { parts.suggestion() }
        { parts.playback_controls(parts.stage.wall_button(parts)) }
    </> }
}

/// Renders one side: its name, which opens its options, and its stage.
fn store(parts: &Parts<'_>, side: Side, stages: &Stages, title: &str) -> Html {
    let parts = &Parts {
        player: &parts.player.on(side),
        stage: &stages[side],
        ..*parts
    };
    // The text of a chapter is about the two stores that its author has chosen.
    let is_fixed = parts.ctx.props().embedding().is_some() && parts.player.runs(Runs::is_prepared);
    let onclick = parts.callback(|_| Msg::Inspect(Selection::Nothing, Drawer::Options));
    html! {
        <section class="compared" aria-label={title.to_owned()}
            data-side={(side as usize + 1).to_string()}>
            <header>
                if is_fixed {
                    <b>{ title }</b>
                } else {
                    <button class="opens" title="Options" data-testid="open-options" {onclick}>{ title }</button>
                }
            </header>
            { parts.stage.view(parts) }
        </section>
    }
}

/// Renders each client's name with her buttons. A request goes to both stores.
fn request_buttons(parts: &Parts<'_>) -> Html {
    let first = parts.player.on(Side::First);
    let send = parts.ctx.link().batch_callback({
        let first = first.clone();
        move |button: RequestButton| {
            let request = first.read(|player| button.input(player));
            vec![Msg::TurnTo(Side::First), Msg::Command(Command::input(request))]
        }
    });
    first.guided(|run| {
        let buttons: Vec<(usize, RequestButton)> = run.request_buttons().into_iter().enumerate().collect();
        let groups = buttons.chunk_by(|(_, one), (_, other)| one.client == other.client);
        let clients = groups.filter_map(|group| client_buttons(group, &run.player, &send));
        html! { <div class="requests">{ for clients }</div> }
    })
}

fn client_buttons(buttons: &[(usize, RequestButton)], player: &Player, send: &Callback<RequestButton>) -> Option<Html> {
    let client = buttons.first()?.1.client;
    let name = player.names().name(client);
    let render = |(index, button): &(usize, RequestButton)| {
        let label = button
            .label
            .clone()
            .unwrap_or_else(|| button.next_op(player).to_string());
        let button = button.clone();
        let onclick = send.reform(move |_: MouseEvent| button.clone());
        html! {
            <button aria-label={format!("{name}: {label}")} data-button={index.to_string()} {onclick}>{ label }</button>
        }
    };
    Some(html! {
        <div class={format!("f-{}", hue_of_client(player.config(), client))}>
            <b>{ name }</b>{ for buttons.iter().map(render) }
        </div>
    })
}

fn openings_menu() -> Html {
    let links = OPENINGS.iter().map(|opening| {
        html! {
            <a class="button" href={format!("#{PAGE_NAME}/{}", opening.name)}>
                <b>{ opening.title }</b><small>{ opening.pair }</small>
            </a>
        }
    });
    menu("openings", "opens", "More comparisons".into(), links.collect())
}
