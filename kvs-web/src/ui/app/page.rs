//! The layout of the zoo's page, which is one screen: the store's type above the stage, and beside that a column with
//! explanations, drawers, and the guarantees or a figure.

use kvs_draw::command::Command;
use kvs_process::store::Figure;
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::front::HEADLINE;
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::model::zoo::agreement;
use crate::ui::nav::nav;
use crate::ui::panels::emphasis::with_terms;
use crate::ui::panels::overview::Overview;
use crate::ui::panels::store_type::TypeBar;
use crate::ui::panels::verdict::Verdict;
use crate::ui::panels::{anomaly, notice, transport};

impl App {
    pub(super) fn page(&self, ctx: &Context<Self>) -> Html {
        let send = ctx.link().callback(Msg::Command);
        let config = self.store.read(|player| player.config().clone());
        let is_allowed = self.store.guided(|run| run.explained.is_some() && run.player.anomaly().is_none());
        html! {
            <div class={classes!("page", "lab", is_allowed.then_some("allowed"))}>
                { nav("Zoo") }
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None))) }
                <main>
                    <div class="about">
                        <TypeBar {config} send={send.clone()} />
                        { self.opener(ctx, Drawer::Options) }
                    </div>
                    { self.stage(ctx) }
                    <div class="verdict-line">{ self.verdict(ctx) }</div>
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
                        { self.tabs(ctx) }
                    </div>
                </main>
            </div>
        }
    }

    /// Returns the guarantees or a figure, below the buttons that choose between them.
    fn tabs(&self, ctx: &Context<Self>) -> Html {
        let (chosen, figure, is_explained) =
            self.store.guided(|run| (run.figure, run.shown_figure(), run.explained.is_some()));
        let tab = |testid: &'static str, title: &'static str, shows: Option<Figure>| {
            html! {
                <button aria-pressed={(chosen == shows).to_string()} data-testid={testid}
                    onclick={ctx.link().callback(move |_: MouseEvent| Msg::Figure(shows))}>{ title }</button>
            }
        };
        html! { <>
            <div class="tabs">
                { tab("show-overview", "Guarantees", None) }{ tab("show-figure", "Figures", Some(figure)) }
            </div>
            if chosen.is_some() {
                { self.figure_frame(ctx) }
            } else {
                { self.turns.show(PanelGroup::Overview, || html! {
                    <Overview store={self.store.clone()} judged={self.judged.clone()}
                        on_step={ctx.link().callback(Msg::Step)} />
                }) }
            }
            if chosen.is_some() || is_explained { { self.time_bar(ctx) } }
        </> }
    }

    /// Returns the line above the picture: what it shows, or what the reader can do in it.
    pub(super) fn caption(&self, ctx: &Context<Self>) -> Html {
        let words = |run: &GuidedPlayer| match (run.caption(), agreement(&run.player)) {
            _ if self.inspects() => "Click a server to look inside. Its menu still has the faults.".into(),
            (Some(caption), _) => caption,
            (_, agreement) if run.player.world().cuts().next().is_some() => {
                agreement.unwrap_or_default() + " Click a cut link, or the ✕ on a wall, to heal it."
            }
            (_, Some(agreement)) => agreement,
            (_, None) => "Draw a partition. Click a server to crash it, or a message to hold it.".into(),
        };
        self.turns.show(PanelGroup::Caption, || {
            let onclick = ctx.link().callback(|_: MouseEvent| Msg::Command(Command::RestoreReplaced));
            html! {
                <div class="note">
                    <p data-testid="caption">{ with_terms(&self.store.guided(words)) }</p>
                    if self.store.guided(|run| run.example().is_some()) {
                        <button data-testid="leave-example" {onclick}>{ "Back to your run" }</button>
                    }
                </div>
            }
        })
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
            let on_why = ctx.link().callback(|_: MouseEvent| Msg::Step(GuideStep::Why));
            html! { <Verdict store={self.store.clone()} on_judged={ctx.link().callback(Msg::Judged)} {on_why} /> }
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
}
