//! Renders the [drawers](super::drawer), and the buttons that open them.

use yew::prelude::*;

use super::drawer::Drawer;
use super::panel_cache::PanelGroup;
use super::{Msg, Parts, code};
use crate::model::compare::{ComparisonEvent, Runs};
use crate::ui::panels::examples::Examples;
use crate::ui::panels::store_tabs::{store_menu, versus_list};
use crate::ui::panels::store_type::TypeBar;
use crate::ui::panels::{embed, guarantees, help, inspector, log, operations, options, search, share};

/// Renders the button that opens a drawer.
pub(super) fn button(parts: &Parts<'_>, drawer: Drawer) -> Html {
    button_with(parts, drawer, "opener", drawer.label().into())
}

/// Like [`button`], with a class and a label of its own.
pub(super) fn button_with(parts: &Parts<'_>, drawer: Drawer, class: &'static str, label: Html) -> Html {
    let testid = format!("open-{}", drawer.name());
    let is_open = parts.drawers.is_open(drawer);
    let onclick = parts.callback(move |_: MouseEvent| Msg::ToggleDrawer(drawer));
    html! { <button {class} data-testid={testid} aria-expanded={is_open.to_string()} {onclick}>{ label }</button> }
}

/// Renders the open drawers, the newest first.
pub(super) fn stack(parts: &Parts<'_>) -> Html {
    // The code viewer opens like a drawer, but isn't part of this stack. Each layout renders it with `code::viewer`.
    parts
        .drawers
        .open
        .iter()
        .filter(|&&drawer| drawer != Drawer::Code)
        .map(|&drawer| frame(parts, drawer))
        .collect()
}

fn frame(parts: &Parts<'_>, drawer: Drawer) -> Html {
    let name = drawer.name();
    let label = drawer.label();
    let onclick = parts
        .ctx
        .link()
        .callback(move |_: MouseEvent| Msg::ToggleDrawer(drawer));
    html! {
        <div key={name} class="drawer" data-drawer={name} role="group" aria-label={label} tabindex="-1">
            if !drawer.is_dialog() {
                <button class="quiet close" aria-label={format!("Close: {label}")} {onclick}>{ "✕" }</button>
            }
            { parts.panels.render(PanelGroup::Drawer(drawer), || contents(parts, drawer)) }
        </div>
    }
}

fn contents(parts: &Parts<'_>, drawer: Drawer) -> Html {
    let player = parts.player.clone();
    let send = parts.ctx.link().callback(Msg::Command);
    let selected = parts.stage.selection();
    let on_close = parts.ctx.link().callback(move |()| Msg::ToggleDrawer(drawer));
    let config = || parts.player.read(|player| player.config().clone());

    match drawer {
        Drawer::Options => {
            let is_for_search = parts.drawers.is_open(Drawer::Search);
            // On a phone, the caption that says what a swap has changed is far above the drawer.
            let swap = parts
                .ctx
                .link()
                .batch_callback(|command| vec![Msg::Command(command), Msg::ShowStage]);
            html! {
                <options::Options key={parts.player.side as usize} config={config()} {send} {is_for_search}>
                    if parts.is_comparison() { { side_controls(parts) } }
                    <TypeBar config={config()} send={swap} />
                </options::Options>
            }
        }
        Drawer::Guarantees => {
            let on_point = parts.ctx.link().callback(Msg::ShowOperations);
            let verdicts = parts.verdicts.cloned();
            html! {
                <guarantees::Guarantees player={player.clone()} {verdicts} {on_point} shows_summary=true>
                    { parts.why_button() }
                    <Examples {player} on_event={parts.ctx.link().callback(Msg::Guide)} />
                    { parts.stop_setting() }
                </guarantees::Guarantees>
            }
        }
        Drawer::Versus => {
            let on_choose = parts.callback(|store| Msg::Compare(ComparisonEvent::Add(Box::new(store))));
            versus_list(&config(), &on_choose)
        }
        Drawer::Requests => html! { <operations::Operations {player} {send} /> },
        Drawer::Servers => inspector::inspector(&player, selected, &parts.ctx.link().callback(Msg::Select)),
        Drawer::Events => html! { <log::Log {player} {send} /> },
        Drawer::Code => code::viewer(parts),
        Drawer::Search => {
            html! {
                <section class="panel">
                    <h2>{ "Search for a failure" }</h2>
                    <search::SearchPanel {player} {send} on_event={parts.ctx.link().callback(Msg::Guide)} />
                </section>
            }
        }
        Drawer::Share => html! { <share::SharePanel {player} /> },
        Drawer::Embed => html! { <embed::EmbedDialog {player} {on_close} /> },
        Drawer::Help => help::help(&config(), on_close),
    }
}

/// Renders the controls that replace or close the side whose options are open.
pub(super) fn side_controls(parts: &Parts<'_>) -> Html {
    let side = parts.player.side;
    let title = &parts.player.runs(Runs::titles)[side as usize];
    let onclick = parts.callback(move |_| Msg::Compare(ComparisonEvent::Close(side)));
    html! {
        <div class="counts">
            { parts.player.read(|player| store_menu(player.config(), &parts.on_open_store())) }
            <button data-testid="close-side" {onclick}>{ "Close " }{ title }</button>
        </div>
    }
}
