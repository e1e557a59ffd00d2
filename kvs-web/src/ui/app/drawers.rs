//! Drawers are the optional panels beside the stage. Several can be open at once, with the newest on top.

use web_sys::Element;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::parts::Parts;
use super::{Msg, code, comparison};
use crate::model::compare::ComparisonEvent;
use crate::model::start::Start;
use crate::ui::panels::examples::Examples;
use crate::ui::panels::store_tabs::versus_list;
use crate::ui::panels::store_type::TypeBar;
use crate::ui::panels::{embed, guarantees, help, inspector, log, operations, options, search, share};

/// A panel that the user opens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drawer {
    /// The type of the store, and all options.
    Options,
    /// All guarantees.
    Guarantees,
    /// The stores to compare this one with.
    Versus,
    /// All kinds of requests, and the replies.
    Requests,
    /// The state of the servers.
    Servers,
    /// The event log.
    Events,
    /// The code that has just run.
    Code,
    /// The search for a run that breaks a guarantee.
    Search,
    /// The link to the run.
    Share,
    /// The dialog that makes a scene or a tag of this run, for another page.
    Embed,
    /// The help.
    Help,
}

impl Drawer {
    /// The drawer's name in `data-drawer`, and in the `data-testid` of its button.
    fn name(self) -> &'static str {
        match self {
            Self::Options => "options",
            Self::Guarantees => "guarantees",
            Self::Versus => "versus",
            Self::Requests => "requests",
            Self::Servers => "servers",
            Self::Events => "events",
            Self::Code => "code",
            Self::Search => "search",
            Self::Share => "share",
            Self::Embed => "embed",
            Self::Help => "help",
        }
    }

    fn label(self) -> &'static str {
        match self {
            Self::Options => "Options",
            Self::Guarantees => "Guarantees",
            Self::Versus => "Compare with…",
            Self::Requests => "More requests",
            Self::Servers => "Inspect servers",
            Self::Events => "Events",
            Self::Code => "Code",
            Self::Search => "Search for a failure",
            Self::Share => "Share",
            Self::Embed => "Embed",
            Self::Help => "Help",
        }
    }

    /// Whether the drawer is a dialog, which takes the focus by itself and has its own button to close it.
    fn is_dialog(self) -> bool {
        matches!(self, Self::Embed | Self::Help)
    }
}

/// The open drawers, the newest first.
#[derive(Default)]
pub(super) struct Drawers {
    open: Vec<Drawer>,
}

impl Drawers {
    /// Opens or closes drawers to suit a run that has just been opened.
    pub(super) fn prepare_for(&mut self, start: &Start) {
        if start.opens_search {
            self.open = vec![Drawer::Search, Drawer::Options];
        } else if start.scene.is_some() || start.second.is_some() {
            self.close_all();
        }
    }

    pub(super) fn is_open(&self, drawer: Drawer) -> bool {
        self.open.contains(&drawer)
    }

    /// Opens a drawer above the others. Returns the selector of the element that should get the focus.
    pub(super) fn open(&mut self, drawer: Drawer) -> Option<&'static str> {
        self.close(drawer);
        self.open.insert(0, drawer);
        let selector = if drawer == Drawer::Code { ".code" } else { ".drawer" };
        (!drawer.is_dialog()).then_some(selector)
    }

    pub(super) fn close(&mut self, drawer: Drawer) {
        self.open.retain(|open| *open != drawer);
    }

    pub(super) fn close_all(&mut self) {
        self.open.clear();
    }

    pub(super) fn close_newest(&mut self) {
        if let Some(&newest) = self.open.first() {
            self.close(newest);
        }
    }

    /// Closes the drawer that is shown in this element.
    pub(super) fn close_element(&mut self, element: &Element) {
        let name = element.get_attribute("data-drawer");
        self.open.retain(|open| Some(open.name()) != name.as_deref());
    }
}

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
                    if parts.is_comparison() { { comparison::side_controls(parts) } }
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
