//! The layouts of a run without a [scene](super::scene): on its own page, and in a chapter.

use kvs_player::{Command, Player};
use kvs_process::time::Time;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{Drawer, Embedding, Msg, Parts, code, drawers, figures, tools};
use crate::model::guide::GuidedPlayer;
use crate::ui::nav::nav;
use crate::ui::panels::disclosure::Disclosure;
use crate::ui::panels::guarantees::Guarantees;
use crate::ui::panels::operations::Operations;
use crate::ui::panels::store_tabs::store_tabs;
use crate::ui::panels::store_type::type_name;
use crate::ui::panels::time_controls::IconButton;

/// Renders the zoo on its own page, where it fills one screen.
pub(super) fn page(parts: &Parts<'_>) -> Html {
    html! {
        <div class={classes!("page", "lab", allowed_anomaly_class(parts))}>
            { skip_link(parts) }
            { nav(Some("Zoo")) }
            { parts.notice_bar() }
            <main class="zoo">{ zoo(parts) }</main>
        </div>
    }
}

/// Renders the zoo in a chapter's column.
pub(super) fn zoo_in_chapter(parts: &Parts<'_>) -> Html {
    html! {
        <div class={classes!("page", "compact", allowed_anomaly_class(parts))} data-testid="embedded">
            { parts.notice_bar() }
            <div class="zoo">{ zoo(parts) }</div>
        </div>
    }
}

/// Renders the stores, the stage, a suggestion and the time controls. Panels only appear when the reader opens them.
fn zoo(parts: &Parts<'_>) -> Html {
    let tabs = || {
        parts
            .player
            .read(|player| store_tabs(player.config(), &parts.on_open_store()))
    };
    let options = html! { <>
        { "Options" }
        <code translate="no">{ parts.player.read(|player| type_name(player.config())) }</code>
    </> };
    html! { <>
        { parts.panels.render(PanelGroup::Stores, tabs) }
        { drawers::button_with(parts, Drawer::Options, "store-type opens", options) }
        { tools::view(parts) }
        { drawers::button_with(parts, Drawer::Guarantees, "verdict opens", parts.verdict()) }
        { parts.stage.view(parts) }
        { parts.suggestion() }
        { parts.playback_controls(parts.stage.wall_button(parts)) }
        <div class="side">
            { parts.anomaly_card() }
            { drawers::stack(parts) }
            { code::viewer(parts) }
            if parts.player.guided(|run| run.display.figure.is_some()) { { figures::frame(parts) } }
        </div>
    </> }
}

/// Renders the first stop of the Tab key, which leads past the navigation. A link would change the page's address.
pub(super) fn skip_link(parts: &Parts<'_>) -> Html {
    let onclick = parts
        .ctx
        .link()
        .callback(|_| Msg::Focus("[data-button], .suggestion button"));
    html! { <button class="skip-link" {onclick}>{ "Skip to the requests" }</button> }
}

/// Returns a CSS class if the anomaly that is being explained breaks none of the guarantees that the store claims.
/// The class shows the anomaly in gray instead of red.
fn allowed_anomaly_class(parts: &Parts<'_>) -> Option<&'static str> {
    parts
        .player
        .guided(|run| run.explanation().is_some() && run.player.anomaly().is_none())
        .then_some("allowed")
}

/// Renders a plain run in a chapter. It has to fit in a column of text, so the larger panels are collapsed.
pub(super) fn chapter(parts: &Parts<'_>, embedding: &Embedding) -> Html {
    let send = parts.ctx.link().callback(Msg::Command);
    let has_figure = parts.player.guided(|run| run.display.figure.is_some());

    // When the user points at the operations that break a guarantee, seek to the moment at which the last of them
    // ended.
    let player = parts.player.clone();
    let on_point = parts.ctx.link().batch_callback(move |operations: Vec<usize>| {
        let end = player.read(|player| end_of(player, &operations))?;
        Some(Msg::Command(Command::Seek(end)))
    });

    html! {
        <div class={classes!("page", "compact", has_figure.then_some("figure-alone"))} data-testid="embedded">
            { parts.notice_bar() }
            { parts.stage.view(parts) }
            if has_figure { { figures::frame(parts) } }
            { code::viewer(parts) }
            { parts.anomaly_card() }
            { parts.caption() }
            { parts.playback_controls(restart_button(parts)) }
            <Disclosure summary="Requests">
                <Operations player={parts.player.clone()} {send} />
            </Disclosure>
            <Disclosure summary="Guarantees">
                <p class="verdict">{ parts.verdict() }</p>
                <Guarantees player={parts.player.clone()} verdicts={parts.verdicts.cloned()} {on_point}>
                    { parts.why_button() }
                    { parts.stop_setting() }
                </Guarantees>
            </Disclosure>
            { parts.panels.render(PanelGroup::PlaygroundLink, || playground_link(parts, embedding)) }
        </div>
    }
}

/// Renders the button that empties the run, for a layout without the menu of tools.
fn restart_button(parts: &Parts<'_>) -> Html {
    let onclick = parts.ctx.link().callback(|_| Msg::Command(Command::Restart));
    html! {
        <IconButton testid="restart" icon="⟲" label="Restart" {onclick}
            title="Restart: the same cluster from the beginning, without requests and faults" />
    }
}

/// Renders a link that opens this run in the standalone playground. Renders nothing if the store comes from an
/// author's file, which the playground doesn't have.
fn playground_link(parts: &Parts<'_>, embedding: &Embedding) -> Html {
    if parts.authors_file().is_some() {
        return Html::default();
    }

    let title = parts.player.read(|player| player.config().info().title);
    let href = format!("{}#{}", embedding.page, parts.player.guided(GuidedPlayer::link));
    html! {
        <p class="origin">
            { title }{ " in the " }
            <a {href} target="_blank" rel="noopener" data-testid="open-page">{ "KVS Zoo Playground" }</a>
        </p>
    }
}

/// Returns when the last of these operations ended. For a pending operation, the time of its call is used instead.
fn end_of(player: &Player, operations: &[usize]) -> Option<Time> {
    operations
        .iter()
        .filter_map(|number| player.history().operation(*number))
        .map(|operation| operation.ended.as_ref().map_or(operation.called, |ended| ended.at))
        .max()
}
