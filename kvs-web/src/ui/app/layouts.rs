//! The layouts of a run without a [scene](super::scene): on its own page, and in a chapter.

use kvs_player::{Command, Player};
use kvs_process::time::Time;
use web_sys::ScrollLogicalPosition;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::parts::Parts;
use super::{Drawer, Embedding, Msg, SideTab, code, drawers, figures, tabs};
use crate::model::guide::GuidedPlayer;
use crate::model::keymap::KeyAction;
use crate::ui::focus::{find_near, scroll_to};
use crate::ui::nav::nav;
use crate::ui::panels::disclosure::Disclosure;
use crate::ui::panels::guarantees::Guarantees;
use crate::ui::panels::operations::Operations;

/// Renders the full playground, which fills one screen. The main column has the store's type, the stage and the
/// controls. The side column has explanations, drawers and tabs.
pub(super) fn page(parts: &Parts<'_>, tab: Option<SideTab>) -> Html {
    html! {
        <div class={classes!("page", "lab", allowed_anomaly_class(parts))}>
            { nav(Some("Zoo")) }
            { parts.notice_bar() }
            <main>
                <div class="about">
                    { parts.type_bar() }
                    <div class="about-openers">
                        { parts.compare_menu() }
                        { drawers::button(parts, Drawer::Options) }
                        { full_screen_button(parts) }
                    </div>
                </div>
                { parts.stage.view(parts) }
                { parts.verdict_and_experiments() }
                <div class="controls">{ parts.playback_controls() }{ drawers::buttons(parts) }</div>
                <button class="quiet further" onclick={|click| scroll_below_stage(&click)}>{ "More ↓" }</button>
                <div class="side">
                    { parts.anomaly_card() }
                    { drawers::stack(parts) }
                    { code::viewer(parts) }
                    { tabs::view(parts, tab) }
                </div>
            </main>
        </div>
    }
}

pub(super) fn full_screen_button(parts: &Parts<'_>) -> Html {
    let onclick = parts.ctx.link().callback(|_| Msg::Key(KeyAction::FullScreen));
    html! {
        <button class="full-screen" title="Full screen (f)" data-testid="full-screen" {onclick}>
            { "Full screen" }
        </button>
    }
}

/// On a phone, the stage fills the screen, and a finger on it draws instead of scrolling.
fn scroll_below_stage(click: &MouseEvent) {
    if let Some(next) = click
        .target_dyn_into()
        .and_then(|button| find_near(&button, ".verdict-line"))
    {
        scroll_to(&next, ScrollLogicalPosition::Start);
    }
}

/// Renders the compact layout, for a zoo that is embedded in a chapter.
pub(super) fn zoo_in_chapter(parts: &Parts<'_>, tab: Option<SideTab>) -> Html {
    html! {
        <div class={classes!("page", "compact", "zoo", allowed_anomaly_class(parts))} data-testid="embedded">
            { parts.notice_bar() }
            <div class="about">{ parts.type_bar() }{ parts.compare_menu() }</div>
            { parts.stage.view(parts) }
            { parts.playback_controls() }
            { parts.verdict_and_experiments() }
            { parts.anomaly_card() }
            { drawers::stack(parts) }
            <div class="side">{ tabs::view(parts, tab) }</div>
        </div>
    }
}

/// Returns a CSS class if the anomaly that is being explained breaks none of the guarantees that the store claims.
/// The class shows the anomaly in gray instead of red.
fn allowed_anomaly_class(parts: &Parts<'_>) -> Option<&'static str> {
    parts
        .player
        .guided(|run| run.explanation.is_some() && run.player.anomaly().is_none())
        .then_some("allowed")
}

/// Renders a plain run in a chapter. It has to fit in a column of text, so the larger panels are collapsed.
pub(super) fn chapter(parts: &Parts<'_>, embedding: &Embedding) -> Html {
    let send = parts.ctx.link().callback(Msg::Command);
    let has_figure = parts.player.guided(|run| run.figure.is_some());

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
            { parts.playback_controls() }
            <Disclosure summary="Requests">
                <Operations player={parts.player.clone()} {send} />
            </Disclosure>
            <Disclosure summary="Guarantees">
                { parts.verdict() }
                <Guarantees player={parts.player.clone()} verdicts={parts.verdicts.cloned()} {on_point}>
                    { parts.stop_setting() }
                </Guarantees>
            </Disclosure>
            { parts.panels.render(PanelGroup::PlaygroundLink, || playground_link(parts, embedding)) }
        </div>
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
