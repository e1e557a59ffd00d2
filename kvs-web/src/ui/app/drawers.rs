//! Drawers are the optional panels beside the stage. Several can be open at once, with the newest on top. This module
//! has the methods with which the [`App`] opens and renders them.

use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{App, Msg};
use crate::model::compare::ComparisonLink;
use crate::ui::library;
use crate::ui::panels::menu::menu;
use crate::ui::panels::{embed, guarantees, help, inspector, load, log, operations, options, schedule, search, share};

/// A panel that the user opens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drawer {
    /// All options.
    Options,
    /// All guarantees.
    Guarantees,
    /// All kinds of requests, and the replies.
    Requests,
    /// The state of the servers.
    Servers,
    /// The messages in flight, and the event log.
    Events,
    /// The code that has just run.
    Code,
    /// The search for a run that breaks a guarantee.
    Search,
    /// Links and exports.
    Share,
    /// The HTML tag that embeds this run in another page, and a picture of a request's path.
    Embed,
    /// The load curve.
    Load,
    /// The editor of schedules.
    Schedule,
    /// The help.
    Help,
}

impl Drawer {
    /// The drawers that are open after following a link to a search.
    pub(super) const FOR_SEARCH: [Self; 2] = [Self::Search, Self::Options];

    /// The drawer's name in `data-drawer`, and in the `data-testid` of its button.
    fn name(self) -> &'static str {
        match self {
            Self::Options => "options",
            Self::Guarantees => "guarantees",
            Self::Requests => "requests",
            Self::Servers => "servers",
            Self::Events => "events",
            Self::Code => "code",
            Self::Search => "search",
            Self::Share => "share",
            Self::Embed => "embed",
            Self::Load => "load",
            Self::Schedule => "schedule",
            Self::Help => "help",
        }
    }

    fn label(self) -> &'static str {
        match self {
            Self::Options => "Options",
            Self::Guarantees => "All guarantees",
            Self::Requests => "Requests",
            Self::Servers => "Inspect servers",
            Self::Events => "Events",
            Self::Code => "Code",
            Self::Search => "Search for a failure",
            Self::Share => "Share",
            Self::Embed => "Embed",
            Self::Load => "Load curve",
            Self::Schedule => "Write a schedule",
            Self::Help => "Help",
        }
    }

    /// Whether the drawer is a dialog, which takes the focus by itself and has its own button to close it.
    fn is_dialog(self) -> bool {
        matches!(self, Self::Schedule | Self::Help)
    }
}

impl App {
    /// Opens a drawer above the others, or closes it.
    pub(super) fn toggle_drawer(&mut self, drawer: Drawer) {
        if self.drawers.contains(&drawer) {
            self.drawers.retain(|open| *open != drawer);
            return;
        }

        self.drawers.insert(0, drawer);
        let selector = if drawer == Drawer::Code { ".code" } else { ".drawer" };
        self.next_focus = (!drawer.is_dialog()).then_some(selector);
    }

    pub(super) fn focused_drawer(&self) -> Option<Drawer> {
        let name = self.find(".drawer:focus-within")?.get_attribute("data-drawer")?;
        self.drawers.iter().copied().find(|drawer| drawer.name() == name)
    }

    /// Renders the button that opens a drawer.
    pub(super) fn drawer_button(&self, ctx: &Context<Self>, drawer: Drawer) -> Html {
        let testid = format!("open-{}", drawer.name());
        let is_open = self.drawers.contains(&drawer);
        let onclick = ctx.link().callback(move |_: MouseEvent| Msg::ToggleDrawer(drawer));
        html! {
            <button class="opener" data-testid={testid} aria-expanded={is_open.to_string()} {onclick}>
                { drawer.label() }
            </button>
        }
    }

    /// Renders the buttons that open drawers, and the "Tools" menu. They appear beside the time controls.
    pub(super) fn drawer_buttons(&self, ctx: &Context<Self>) -> Html {
        use Drawer::{Code, Events, Guarantees, Help, Load, Requests, Schedule, Search, Servers, Share};
        let comparison = self.panels.render(PanelGroup::Comparison, || {
            let link = self
                .player
                .read(|player| ComparisonLink::with_store(player.config(), library().catalog()).encode());
            html! {
                <a class="button" href={format!("#{link}")} data-testid="open-comparison">{ "Compare with others" }</a>
            }
        });
        let in_menu = [Servers, Requests, Events, Code, Guarantees, Load, Schedule, Help];
        let menu_items = html! { <>{ for in_menu.map(|drawer| self.drawer_button(ctx, drawer)) }{ comparison }</> };

        html! {
            <div class="openers" role="group" aria-label="Panels">
                { for [Search, Share].map(|drawer| self.drawer_button(ctx, drawer)) }
                { menu("more", "opener opens", "Tools".into(), menu_items) }
            </div>
        }
    }

    /// Renders the open drawers, the newest first.
    pub(super) fn drawer_stack(&self, ctx: &Context<Self>) -> Html {
        // The code viewer opens like a drawer, but isn't part of this stack. Each layout renders it with `App::code`.
        self.drawers
            .iter()
            .filter(|&&drawer| drawer != Drawer::Code)
            .map(|&drawer| self.drawer_frame(ctx, drawer))
            .collect()
    }

    fn drawer_frame(&self, ctx: &Context<Self>, drawer: Drawer) -> Html {
        let name = drawer.name();
        let label = drawer.label();
        let onclick = ctx.link().callback(move |_: MouseEvent| Msg::ToggleDrawer(drawer));
        html! {
            <div key={name} class="drawer" data-drawer={name} role="group" aria-label={label} tabindex="-1">
                if !drawer.is_dialog() {
                    <button class="quiet close" aria-label={format!("Close: {label}")} {onclick}>{ "✕" }</button>
                }
                { self.panels.render(PanelGroup::Drawer(drawer), || self.drawer_contents(ctx, drawer)) }
            </div>
        }
    }

    fn drawer_contents(&self, ctx: &Context<Self>, drawer: Drawer) -> Html {
        let player = self.player.clone();
        let send = ctx.link().callback(Msg::Command);
        let selected = self.selection;
        let on_close = ctx.link().callback(move |()| Msg::ToggleDrawer(drawer));
        let config = || self.player.read(|player| player.config().clone());

        match drawer {
            Drawer::Options => {
                html! { <options::Options {player} {send} is_for_search={self.drawers.contains(&Drawer::Search)} /> }
            }
            Drawer::Guarantees => {
                let on_point = ctx.link().callback(Msg::ShowOperations);
                let verdicts = self.verdicts.clone();
                html! {
                    <guarantees::Guarantees {player} {verdicts} {on_point} shows_summary=true>
                        { self.stop_setting(ctx) }
                    </guarantees::Guarantees>
                }
            }
            Drawer::Requests => html! { <operations::Operations {player} {send} {selected} /> },
            Drawer::Servers => inspector::inspector(&player, &send, selected, &ctx.link().callback(Msg::Select)),
            Drawer::Events => html! { <><log::Log {player} {send} />{ self.message_list(ctx) }</> },
            Drawer::Code => self.code(ctx),
            Drawer::Search => {
                html! {
                    <section class="panel">
                        <h2>{ "Search for a failure" }</h2>
                        <search::SearchPanel {player} {send} on_event={ctx.link().callback(Msg::Guide)} />
                    </section>
                }
            }
            Drawer::Share => html! { <share::SharePanel {player} /> },
            Drawer::Embed => html! { <embed::EmbedPanel {player} /> },
            Drawer::Load => html! {
                <section class="panel">
                    <h2>{ "Load curve" }</h2>
                    <load::LoadCurves stores={vec![config()]} />
                </section>
            },
            Drawer::Schedule => html! { <schedule::ScheduleDialog {send} {on_close} /> },
            Drawer::Help => help::help(&config(), on_close),
        }
    }
}
