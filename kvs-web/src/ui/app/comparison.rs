//! The layouts of a comparison: one sentence, two stages, and a table of the reader's requests.

use kvs_draw::Selection;
use yew::prelude::*;

use super::layouts::full_screen_button;
use super::panel_cache::PanelGroup;
use super::parts::{Parts, caption_class};
use super::stage::Stages;
use super::{Drawer, Msg, code, drawers};
use crate::model::compare::openings::{OPENINGS, PAGE_NAME};
use crate::model::compare::{ComparisonEvent, Reply, RequestRow, Runs, Side};
use crate::ui::nav::nav;
use crate::ui::panels::emphasis::rich_text;
use crate::ui::panels::menu::menu;

/// Renders a comparison that has the page to itself.
pub(super) fn page(parts: &Parts<'_>, stages: &Stages) -> Html {
    html! {
        <div class="page lab">
            { nav(Some("Compare")) }
            { parts.notice_bar() }
            <main class="comparison" data-testid="comparison">
                { contents(parts, stages) }
                <div class="openers" role="group" aria-label="Panels">
                    { openings_menu() }
                    { for [Drawer::Share, Drawer::Embed].map(|drawer| drawers::button(parts, drawer)) }
                    { full_screen_button(parts) }
                </div>
                <div class="controls">{ parts.playback_controls() }</div>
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
            { parts.playback_controls() }
            { drawers::stack(parts) }
        </div>
    }
}

fn contents(parts: &Parts<'_>, stages: &Stages) -> Html {
    let titles = parts.player.runs(Runs::titles);
    let difference = parts.panels.render(PanelGroup::Difference, || {
        let text = parts.player.runs_mut(Runs::difference);
        html! {
            <div class={classes!("difference", caption_class(&text))} tabindex="-1">
                <p aria-live="polite" data-testid="difference">{ rich_text(&text) }</p>
            </div>
        }
    });
    html! { <>
        { difference }
        { for Side::BOTH.map(|side| store(parts, side, stages, &titles[side as usize])) }
        { parts.stage.tools(parts) }
        { parts.panels.render(PanelGroup::Replies, || table(&parts.player.runs_mut(Runs::requests), &titles)) }
    </> }
}

/// Renders one side: a header above its stage.
fn store(parts: &Parts<'_>, side: Side, stages: &Stages, title: &str) -> Html {
    let parts = &Parts {
        player: &parts.player.on(side),
        stage: &stages[side],
        ..*parts
    };
    // The text of a chapter is about the two stores that its author has chosen.
    let is_fixed = parts.ctx.props().embedding().is_some() && parts.player.runs(Runs::is_prepared);
    let is_crowded = parts.player.read(|player| kvs_draw::stage::is_crowded(player.config()));
    html! {
        <section class={classes!("compared", is_crowded.then_some("crowded"))} aria-label={title.to_owned()}
            data-side={(side as usize + 1).to_string()}>
            <header>if is_fixed { <b>{ title }</b> } else { { store_menus(parts, title) } }</header>
            { parts.stage.view(parts) }
        </section>
    }
}

fn store_menus(parts: &Parts<'_>, title: &str) -> Html {
    let side = parts.player.side;
    let on_options = parts.callback(|_| Msg::Inspect(Selection::Nothing, Drawer::Options));
    let on_close = parts.callback(move |_| Msg::Compare(ComparisonEvent::Close(side)));
    let close = format!("Close {title}, and go on with the other store");
    // The menu of stores already shows the title, unless that names a part or an option.
    let detail = parts
        .player
        .read(|player| player.config().info().title != title)
        .then_some(title);
    html! { <>
        { parts.type_bar() }
        <b>{ detail }</b>
        <button data-testid="open-options" onclick={on_options}>{ "Options" }</button>
        <button class="quiet" data-testid="close-side" aria-label={close.clone()} title={close} onclick={on_close}>
            { "✕" }
        </button>
    </> }
}

fn table(rows: &[RequestRow], titles: &[String; 2]) -> Html {
    let cell = |reply: &Reply| {
        let (result, time) = reply.words();
        let class = (!matches!(reply, Reply::Received(..))).then_some("unanswered");
        html! { <td {class}>{ rich_text(&result) }{ " " }<small>{ time }</small></td> }
    };
    html! {
        <table class="replies" data-testid="replies">
            <thead><tr>
                <th scope="col">{ "Latest requests" }</th>
                { for titles.iter().map(|title| html! { <th scope="col">{ title }</th> }) }
            </tr></thead>
            <tbody>
                { for rows.iter().map(|row| html! {
                    <tr>
                        <th scope="row">{ &row.client }{ ": " }<bdi>{ row.op.to_string() }</bdi></th>
                        { for row.replies.iter().map(cell) }
                    </tr>
                }) }
            </tbody>
        </table>
    }
}

fn openings_menu() -> Html {
    let links = OPENINGS.iter().map(|opening| {
        html! {
            <a class="button" href={format!("#{PAGE_NAME}/{}", opening.name)}>
                <b>{ opening.title }</b><small>{ opening.pair }</small>
            </a>
        }
    });
    menu("openings", "opener opens", "More comparisons".into(), links.collect())
}
