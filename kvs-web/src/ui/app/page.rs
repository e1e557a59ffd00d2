//! The layouts that the [`App`] uses on the playground's own page and on the front page.

use yew::prelude::*;

use super::anomaly_card::stop_switch;
use super::panel_cache::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::front::HEADLINE;
use crate::model::guide::GuideEvent;
use crate::ui::nav::nav;
use crate::ui::panels::verdict::VerdictLine;

impl App {
    /// Renders the full playground, which fills one screen. The main column has the store's type, the stage and the
    /// controls. The side column has explanations, drawers and tabs.
    pub(super) fn page(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class={classes!("page", "lab", self.allowed_anomaly_class())}>
                { nav(Some("Zoo")) }
                { self.notice_bar(ctx) }
                <main>
                    <div class="about">
                        { self.type_bar(ctx) }
                        <div class="about-openers">
                            { self.drawer_button(ctx, Drawer::Embed) }
                            { self.drawer_button(ctx, Drawer::Options) }
                        </div>
                    </div>
                    { self.stage(ctx) }
                    { self.verdict_and_experiments(ctx) }
                    <div class="controls">{ self.playback_controls(ctx) }{ self.drawer_buttons(ctx) }</div>
                    <div class="side">
                        { self.anomaly_card(ctx) }
                        { self.drawer_stack(ctx) }
                        { self.code(ctx) }
                        { self.tabs(ctx) }
                    </div>
                </main>
            </div>
        }
    }

    /// Renders the puzzle on the front page.
    pub(super) fn front(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class="page front-puzzle" data-testid="front-puzzle">
                <h2>{ HEADLINE }</h2>
                { self.scene(ctx) }
            </div>
        }
    }

    /// Renders the line that says whether the run keeps its guarantees.
    pub(super) fn verdict(&self, ctx: &Context<Self>) -> Html {
        self.panels.render(PanelGroup::Verdict, || {
            let on_why = ctx
                .link()
                .callback(|_: MouseEvent| Msg::Guide(GuideEvent::ReturnToAnomaly));
            let on_verdicts = ctx.link().callback(Msg::Judged);
            html! { <VerdictLine player={self.player.clone()} {on_verdicts} {on_why} /> }
        })
    }

    /// Renders the switch "Stop when a guarantee breaks". It is left out while an anomaly is explained, because the
    /// explanation has the same switch.
    pub(super) fn stop_setting(&self, ctx: &Context<Self>) -> Html {
        self.player.guided(|run| match run.explanation.as_ref() {
            Some(_) => Html::default(),
            None => stop_switch(run.stops_at_anomalies, &ctx.link().callback(Msg::Guide)),
        })
    }
}
