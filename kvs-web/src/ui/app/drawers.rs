//! The panels that open beside the pictures, and the buttons that open them.

use yew::prelude::*;

use super::turns::PanelGroup;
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
    /// The code that has just run. It opens in place of a picture.
    Code,
    /// The search for a run that breaks a guarantee.
    Search,
    /// Links and exports.
    Share,
    /// The tag of the zoo, and the picture of a path.
    Embed,
    /// The load curve.
    Load,
    /// The editor of schedules.
    Schedule,
    /// The help.
    Help,
}

impl Drawer {
    /// Its name in `data-drawer` and in the `data-testid` of its button, and the button's label.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Options => ("options", "Options"),
            Self::Guarantees => ("guarantees", "All guarantees"),
            Self::Requests => ("requests", "Requests"),
            Self::Servers => ("servers", "Inspect servers"),
            Self::Events => ("events", "Events"),
            Self::Code => ("code", "Code"),
            Self::Search => ("search", "Search for a failure"),
            Self::Share => ("share", "Share"),
            Self::Embed => ("embed", "Embed"),
            Self::Load => ("load", "Load curve"),
            Self::Schedule => ("schedule", "Write a schedule"),
            Self::Help => ("help", "Help"),
        }
    }

    /// Whether it is a dialog, which takes the focus by itself and has its own button to close it.
    fn is_dialog(self) -> bool {
        matches!(self, Self::Schedule | Self::Help)
    }
}

impl App {
    /// Opens a drawer above the others, or closes it.
    pub(super) fn toggle(&mut self, drawer: Drawer) {
        if self.drawers.contains(&drawer) {
            return self.drawers.retain(|open| *open != drawer);
        }
        self.drawers.insert(0, drawer);
        self.next_focus = (!drawer.is_dialog()).then_some(if drawer == Drawer::Code { ".code" } else { ".drawer" });
    }

    pub(super) fn focused_drawer(&self) -> Option<Drawer> {
        let name = self.find(".drawer:focus-within")?.get_attribute("data-drawer")?;
        self.drawers.iter().copied().find(|drawer| drawer.words().0 == name)
    }

    /// Returns the button that opens a drawer.
    pub(super) fn opener(&self, ctx: &Context<Self>, drawer: Drawer) -> Html {
        let (name, label) = drawer.words();
        html! {
            <button class="opener" data-testid={format!("open-{name}")}
                aria-expanded={self.drawers.contains(&drawer).to_string()}
                onclick={ctx.link().callback(move |_: MouseEvent| Msg::Toggle(drawer))}>{ label }</button>
        }
    }

    /// Returns the buttons beside the time controls.
    pub(super) fn openers(&self, ctx: &Context<Self>) -> Html {
        use Drawer::{Code, Events, Guarantees, Help, Load, Requests, Schedule, Search, Servers, Share};
        let comparison = self.turns.show(PanelGroup::Comparison, || {
            let link =
                self.store.read(|player| ComparisonLink::with_store(player.config(), library().catalog()).encode());
            html! {
                <a class="button" href={format!("#{link}")} data-testid="open-comparison">{ "Compare with others" }</a>
            }
        });
        let more = [Servers, Requests, Events, Code, Guarantees, Load, Schedule, Help];
        let more = html! { <>{ for more.map(|drawer| self.opener(ctx, drawer)) }{ comparison }</> };
        html! {
            <div class="openers" role="group" aria-label="Panels">
                { for [Search, Share].map(|drawer| self.opener(ctx, drawer)) }
                { menu("more", "opener opens", "Tools".into(), more) }
            </div>
        }
    }

    /// Returns the open drawers, the newest first.
    pub(super) fn open_drawers(&self, ctx: &Context<Self>) -> Html {
        let open = self.drawers.iter().copied().filter(|drawer| *drawer != Drawer::Code);
        open.map(|drawer| {
            let (name, label) = drawer.words();
            let onclick = ctx.link().callback(move |_: MouseEvent| Msg::Toggle(drawer));
            html! {
                <div key={name} class="drawer" data-drawer={name} role="group" aria-label={label} tabindex="-1">
                    if !drawer.is_dialog() {
                        <button class="quiet close" aria-label={format!("Close: {label}")} {onclick}>{ "✕" }</button>
                    }
                    { self.turns.show(PanelGroup::Drawer(drawer), || self.contents(ctx, drawer)) }
                </div>
            }
        })
        .collect()
    }

    fn contents(&self, ctx: &Context<Self>, drawer: Drawer) -> Html {
        let (store, send, selected) = (self.store.clone(), ctx.link().callback(Msg::Command), self.selection);
        let on_close = ctx.link().callback(move |()| Msg::Toggle(drawer));
        let config = || self.store.read(|player| player.config().clone());
        match drawer {
            Drawer::Options => {
                html! { <options::Options {store} {send} is_for_search={self.drawers.contains(&Drawer::Search)} /> }
            }
            Drawer::Guarantees => {
                let (on_point, judged) = (ctx.link().callback(Msg::Point), self.judged.clone());
                html! {
                    <guarantees::Guarantees {store} {judged} {on_point} is_introduced=true>
                        { self.stops_switch(ctx) }
                    </guarantees::Guarantees>
                }
            }
            Drawer::Requests => html! { <operations::Operations {store} {send} {selected} /> },
            Drawer::Servers => inspector::inspector(&store, &send, selected, &ctx.link().callback(Msg::Select)),
            Drawer::Events => html! { <><log::Log {store} {send} />{ self.strip(ctx) }</> },
            Drawer::Code => self.code(ctx),
            Drawer::Search => {
                html! {
                    <section class="panel">
                        <h2>{ "Search for a failure" }</h2>
                        <search::SearchPanel {store} {send} on_step={ctx.link().callback(Msg::Step)} />
                    </section>
                }
            }
            Drawer::Share => html! { <share::SharePanel {store} /> },
            Drawer::Embed => html! { <embed::EmbedPanel {store} /> },
            Drawer::Load => html! {
                <section class="panel">
                    <h2>{ "Load curve" }</h2><load::LoadCurves stores={vec![config()]} />
                </section>
            },
            Drawer::Schedule => html! { <schedule::ScheduleDialog {send} {on_close} /> },
            Drawer::Help => help::help(&config(), on_close),
        }
    }
}
