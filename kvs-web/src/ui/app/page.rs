//! The layout of the zoo's page, which is one screen: the store's type above the stage, and beside that a column with
//! explanations, drawers and tabs.

use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::front::HEADLINE;
use crate::model::guide::GuideStep;
use crate::ui::nav::nav;
use crate::ui::panels::verdict::Verdict;
use crate::ui::panels::{anomaly, notice};

impl App {
    pub(super) fn page(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class={classes!("page", "lab", self.allowed_class())}>
                { nav("Zoo") }
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None))) }
                <main>
                    <div class="about">
                        { self.type_bar(ctx) }
                        <div class="about-openers">
                            { self.opener(ctx, Drawer::Embed) }{ self.opener(ctx, Drawer::Options) }
                        </div>
                    </div>
                    { self.stage(ctx) }
                    { self.verdict_line(ctx) }
                    <div class="controls">{ self.transport(ctx) }{ self.openers(ctx) }</div>
                    <div class="side">
                        { self.anomaly_card(ctx) }
                        { self.open_drawers(ctx) }
                        { self.code(ctx) }
                        { self.tabs(ctx) }
                    </div>
                </main>
            </div>
        }
    }

    /// Returns the dare on the front page.
    pub(super) fn front(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class="page dare" data-testid="dare">
                <h2>{ HEADLINE }</h2>
                { self.scene(ctx) }
            </div>
        }
    }

    /// Returns the line that says whether the run keeps its guarantees.
    pub(super) fn verdict(&self, ctx: &Context<Self>) -> Html {
        self.turns.show(PanelGroup::Verdict, || {
            let on_why = ctx.link().callback(|_: MouseEvent| Msg::Step(GuideStep::ReturnToAnomaly));
            html! { <Verdict store={self.store.clone()} on_judged={ctx.link().callback(Msg::Judged)} {on_why} /> }
        })
    }

    /// Returns the switch "Stop when a guarantee breaks" for the panel of guarantees. Empty while the explanation is
    /// shown, which has the same one.
    pub(super) fn stops_switch(&self, ctx: &Context<Self>) -> Html {
        self.store.guided(|run| match run.explanation.as_ref() {
            Some(_) => Html::default(),
            None => anomaly::switch(run.stops_at_anomalies, &ctx.link().callback(Msg::Step)),
        })
    }
}
