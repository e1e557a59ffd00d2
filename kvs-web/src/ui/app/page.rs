//! The layout of a run on its own page, which is one screen: the stage, the verdict and the time bar. Explanations,
//! drawers and a figure are in a column beside the stage.

use kvs_core::catalog;
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::front::HEADLINE;
use crate::ui::nav::nav;
use crate::ui::panels::options::MainOptions;
use crate::ui::panels::verdict::Verdict;
use crate::ui::panels::{anomaly, notice, open_list, transport, value_of};

impl App {
    pub(super) fn page(&self, ctx: &Context<Self>) -> Html {
        let send = ctx.link().callback(Msg::Command);
        html! {
            <div class="page lab">
                { nav("Stores") }
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None))) }
                <main>
                    { self.headline(ctx) }
                    { self.stage(ctx) }
                    <div class="verdict-line">{ self.verdict(ctx) }{ self.opener(ctx, Drawer::Guarantees) }</div>
                    { self.time_bar(ctx) }
                    <div class="controls">
                        { self.turns.show(PanelGroup::Time, || html! {
                            <transport::Transport store={self.store.clone()} send={send.clone()} />
                        }) }
                        { self.openers(ctx) }
                    </div>
                    <div class="side">
                        { self.anomaly_card(ctx) }
                        { self.open_drawers(ctx) }
                        { self.code(ctx) }
                        { self.figure_frame(ctx) }
                    </div>
                </main>
            </div>
        }
    }

    /// Returns the store's name, what it is, and the options that matter most.
    fn headline(&self, ctx: &Context<Self>) -> Html {
        let architecture = self.store.read(|player| player.architecture().clone());
        let (summary, _) = architecture.introduction();
        html! {
            <div class="about">
                { self.store_picker() }
                <p title={summary.clone()}>{ summary }</p>
                <div class="main-options">
                    <MainOptions {architecture} send={ctx.link().callback(Msg::Command)} />
                    { self.opener(ctx, Drawer::Options) }
                </div>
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
            html! { <Verdict store={self.store.clone()} on_judged={ctx.link().callback(Msg::Judged)} /> }
        })
    }

    /// Returns the switch "Stop when a guarantee breaks" for the panel of guarantees. Empty while the explanation is
    /// shown, which has the same one.
    pub(super) fn stops_switch(&self, ctx: &Context<Self>) -> Html {
        self.store.guided(|run| match run.explained.as_ref() {
            Some(_) => Html::default(),
            None => anomaly::switch(run.stops, &ctx.link().callback(Msg::Step)),
        })
    }

    /// Returns the menu of stores. Each store has its own address, so that the browser's Back button returns to the one
    /// before.
    fn store_picker(&self) -> Html {
        let kind = self.store.read(|player| player.architecture().name());
        let onchange = Callback::from(|event: Event| {
            if let Some(window) = web_sys::window() {
                // If the page may not change its address, the store stays.
                let _refused = window.location().set_hash(&value_of(&event));
            }
        });
        html! {
            <select class="title" aria-label="Store" data-testid="store" onkeydown={open_list} {onchange}>
                { for catalog::stores().iter().map(|each| html! {
                    <option value={each.name} selected={each.name == kind}>{ each.title }</option>
                }) }
            </select>
        }
    }
}
