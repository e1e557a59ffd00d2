//! The parts of the zoo that its page and its element share, and the layout of that element.

use kvs_core::storage::smr::KVStoreSMR;
use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::keyspace::standing_by;
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use yew::prelude::*;

use super::turns::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::guide::{GuideStep, GuidedPlayer};
use crate::ui::panels::emphasis::with_terms;
use crate::ui::panels::notice;
use crate::ui::panels::overview::Overview;
use crate::ui::panels::request::RequestPanel;
use crate::ui::panels::store_type::TypeBar;
use crate::ui::panels::transport::Transport;

/// A tab beside the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tab {
    /// The steps of the request that is followed.
    Request,
    /// The guarantees of the store, and the numbers of the run.
    Guarantees,
    /// A figure of the run.
    Figures,
}

impl App {
    /// Returns the zoo as one element of a chapter.
    pub(super) fn zoo_in_chapter(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class={classes!("page", "compact", "zoo", self.allowed_class())} data-testid="embedded">
                { notice::notice(self.notice.as_ref(), ctx.link().callback(|()| Msg::Notice(None))) }
                <div class="about">{ self.type_bar(ctx) }</div>
                { self.stage(ctx) }
                { self.transport(ctx) }
                { self.verdict_line(ctx) }
                { self.anomaly_card(ctx) }
                { self.open_drawers(ctx) }
                <div class="side">{ self.tabs(ctx) }</div>
            </div>
        }
    }

    /// Returns the class that takes the red out of an explanation, if the store allows its anomaly.
    pub(super) fn allowed_class(&self) -> Option<&'static str> {
        self.store.guided(|run| run.explanation.is_some() && run.player.anomaly().is_none()).then_some("allowed")
    }

    pub(super) fn type_bar(&self, ctx: &Context<Self>) -> Html {
        let config = self.store.read(|player| player.config().clone());
        // The address of a chapter isn't ours to change.
        let on_open = ctx.props().embedded().map(|_| ctx.link().callback(|name| Msg::Step(GuideStep::OpenStore(name))));
        html! { <TypeBar {config} send={ctx.link().callback(Msg::Command)} {on_open} /> }
    }

    pub(super) fn transport(&self, ctx: &Context<Self>) -> Html {
        self.turns.show(PanelGroup::Time, || {
            html! { <Transport store={self.store.clone()} send={ctx.link().callback(Msg::Command)} /> }
        })
    }

    /// Returns the line above the picture.
    pub(super) fn caption(&self, ctx: &Context<Self>) -> Html {
        self.turns.show(PanelGroup::Caption, || {
            let words = if self.inspects() {
                "Click a server to look inside. To cause a fault, use the server's menu.".into()
            } else {
                self.store.guided_mut(GuidedPlayer::headline)
            };
            let onclick = ctx.link().callback(|_: MouseEvent| Msg::Command(Command::RestoreReplaced));
            html! {
                <div class="note">
                    <p data-testid="caption">{ with_terms(&words) }</p>
                    if self.store.guided(|run| run.example().is_some()) {
                        <button data-testid="leave-example" {onclick}>{ "Back to your run" }</button>
                    }
                </div>
            }
        })
    }

    /// Returns the line below the picture: the verdict, and the experiments that this store has.
    pub(super) fn verdict_line(&self, ctx: &Context<Self>) -> Html {
        let experiments = self.turns.show(PanelGroup::Experiments, || self.experiments(ctx));
        html! { <div class="verdict-line">{ self.verdict(ctx) }<div class="experiments">{ experiments }</div></div> }
    }

    fn experiments(&self, ctx: &Context<Self>) -> Html {
        let mut buttons = Vec::new();
        if let Some(spare) = self.store.read(first_spare) {
            let onclick = ctx.link().callback(move |_: MouseEvent| Msg::Join(spare));
            buttons.push(html! { <button data-testid="add-shard" {onclick}>{ "Add a shard" }</button> });
        }
        for experiment in self.store.guided(GuidedPlayer::experiments) {
            let label = experiment.label.clone();
            let onclick =
                ctx.link().callback(move |_: MouseEvent| Msg::Step(GuideStep::RunExperiment(experiment.clone())));
            buttons.push(html! { <button data-testid="experiment" {onclick}>{ label }</button> });
        }
        if let Some(server) = self.store.read(server_with_metrics)
            && !self.inspects()
        {
            let inspect = move |_: MouseEvent| vec![Msg::Toggle(Drawer::Servers), Msg::Select(Selection::Node(server))];
            let onclick = ctx.link().batch_callback(inspect);
            buttons.push(html! { <button data-testid="metrics" {onclick}>{ "Metrics and snapshots" }</button> });
        }
        buttons.into_iter().collect()
    }

    /// Returns the tab that is shown. Until the reader chooses one, that of a request comes and goes with it.
    fn shown_tab(&self) -> Tab {
        self.store.guided(|run| match self.tab {
            _ if run.figure.is_some() => Tab::Figures,
            Some(tab @ (Tab::Request | Tab::Guarantees)) => tab,
            _ if run.player.followed().is_some() => Tab::Request,
            _ => Tab::Guarantees,
        })
    }

    /// Returns the tabs, and below them the one that is shown.
    pub(super) fn tabs(&self, ctx: &Context<Self>) -> Html {
        let shown = self.shown_tab();
        let button = |tab: Tab, testid: &'static str, title: &'static str| {
            html! {
                <button aria-pressed={(shown == tab).to_string()} data-testid={testid}
                    onclick={ctx.link().callback(move |_: MouseEvent| Msg::Tab(tab))}>{ title }</button>
            }
        };
        let on_step = ctx.link().callback(Msg::Step);
        let contents = match shown {
            Tab::Request => self.turns.show(PanelGroup::Request, || {
                html! { <RequestPanel store={self.store.clone()} send={ctx.link().callback(Msg::Command)} {on_step} /> }
            }),
            Tab::Guarantees => self.turns.show(PanelGroup::Overview, || {
                html! { <Overview store={self.store.clone()} judged={self.judged.clone()} {on_step} /> }
            }),
            Tab::Figures => self.figure_frame(ctx),
        };
        html! { <>
            <div class="tabs">
                { button(Tab::Request, "show-request", "This request") }
                { button(Tab::Guarantees, "show-overview", "Guarantees") }
                { button(Tab::Figures, "show-figure", "Figures") }
            </div>
            { contents }
        </> }
    }
}

/// Returns a server of the first shard that stands by, if that can join now.
fn first_spare(player: &Player) -> Option<NodeId> {
    player.config().sharding.as_ref()?;
    let servers = standing_by(player).into_values().next()?;
    player.sim().change_of_members(&servers, true).ok()?;
    servers.first().copied()
}

/// Returns the first server whose state machine counts its requests.
fn server_with_metrics(player: &Player) -> Option<NodeId> {
    player.config().server_ids().find(|node| {
        player.world().node(*node).as_server().is_some_and(|server| server.storage().machine::<KVStoreSMR>().is_some())
    })
}
