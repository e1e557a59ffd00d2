//! The panels that open beside the pictures, and the buttons that open them.

use wasm_bindgen::JsCast;
use web_sys::{Element, EventTarget, HtmlElement};
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Msg};
use crate::model::compare::ComparisonLink;
use crate::ui::panels::{guarantees, help, inspector, load, log, operations, options, schedule, search, share};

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
            Self::Options => ("options", "More options"),
            Self::Guarantees => ("guarantees", "All guarantees"),
            Self::Requests => ("requests", "Requests"),
            Self::Servers => ("servers", "Servers"),
            Self::Events => ("events", "Events"),
            Self::Code => ("code", "Code"),
            Self::Search => ("search", "Find a failure"),
            Self::Share => ("share", "Share"),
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

    /// Returns the button that opens a drawer. One in the menu closes that.
    pub(super) fn opener(&self, ctx: &Context<Self>, drawer: Drawer) -> Html {
        let (name, label) = drawer.words();
        let menu = (drawer.is_dialog() || drawer == Drawer::Load).then_some("more");
        html! {
            <button class="opener" data-testid={format!("open-{name}")}
                aria-expanded={self.drawers.contains(&drawer).to_string()}
                popovertarget={menu} popovertargetaction={menu.map(|_| "hide")}
                onclick={ctx.link().callback(move |_: MouseEvent| Msg::Toggle(drawer))}>{ label }</button>
        }
    }

    /// Returns the buttons beside the time controls.
    pub(super) fn openers(&self, ctx: &Context<Self>) -> Html {
        use Drawer::{Code, Events, Help, Load, Requests, Schedule, Search, Servers, Share};
        let comparison = self.turns.show(PanelGroup::Comparison, || {
            let link = self.store.read(|player| ComparisonLink::with(player.architecture()).encode());
            html! {
                <a class="button" href={format!("#{link}")} data-testid="open-comparison">{ "Compare with others" }</a>
            }
        });
        html! {
            <div class="openers" role="group" aria-label="Panels">
                { for [Requests, Servers, Events, Code, Search, Share].map(|drawer| self.opener(ctx, drawer)) }
                <button class="opener" popovertarget="more">{ "More" }</button>
                <div id="more" class="menu" popover="auto" onfocusout={close_when_left}>
                    { comparison }
                    { for [Load, Schedule, Help].map(|drawer| self.opener(ctx, drawer)) }
                </div>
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
        let architecture = || self.store.read(|player| player.architecture().clone());
        match drawer {
            Drawer::Options => html! { <options::Options {store} {send} /> },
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
                        <h2>{ "Find a failure" }</h2><search::SearchPanel {store} {send} />
                    </section>
                }
            }
            Drawer::Share => html! { <share::SharePanel {store} /> },
            Drawer::Load => html! {
                <section class="panel">
                    <h2>{ "Load curve" }</h2><load::LoadCurves stores={vec![architecture()]} />
                </section>
            },
            Drawer::Schedule => html! { <schedule::ScheduleDialog {send} {on_close} /> },
            Drawer::Help => help::help(&architecture(), on_close),
        }
    }
}

/// Closes a menu when the focus leaves it.
#[expect(clippy::needless_pass_by_value, reason = "Yew hands events over")]
fn close_when_left(event: FocusEvent) {
    let element = |target: Option<EventTarget>| target?.dyn_into::<Element>().ok();
    let menu = element(event.target()).and_then(|target| target.closest("[popover]").ok()?);
    if let (Some(menu), Some(next)) = (menu, element(event.related_target()))
        && !menu.contains(Some(&next))
        && !next.has_attribute("popovertarget")
    {
        // A menu that is already closed refuses.
        let _refused = menu.unchecked_ref::<HtmlElement>().hide_popover();
    }
}
