//! The zoo: the view in which the reader chooses a store and experiments with it freely.
//!
//! These methods of [`App`] render the zoo's compact layout for chapters, and the parts which that layout shares with
//! the [full page](super::page): the bar with the store's type, the caption, the experiments and the tabs.

use kvs_core::storage::smr::KVStoreSMR;
use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::keyspace::spare_servers;
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{App, Drawer, Msg};
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::ui::panels::emphasis::rich_text;
use crate::ui::panels::overview::Overview;
use crate::ui::panels::request::RequestPanel;
use crate::ui::panels::run_controls::RunControls;
use crate::ui::panels::store_type::TypeBar;

/// A tab beside the stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SideTab {
    /// The steps of the request that is being shown message by message.
    Request,
    /// The guarantees of the store, and the statistics of the run.
    Guarantees,
    /// A figure of the run.
    Figures,
}

impl App {
    /// Renders the compact layout, for a zoo that is embedded in a chapter.
    pub(super) fn zoo_in_chapter(&self, ctx: &Context<Self>) -> Html {
        html! {
            <div class={classes!("page", "compact", "zoo", self.allowed_anomaly_class())} data-testid="embedded">
                { self.notice_bar(ctx) }
                <div class="about">{ self.type_bar(ctx) }</div>
                { self.stage(ctx) }
                { self.playback_controls(ctx) }
                { self.verdict_and_experiments(ctx) }
                { self.anomaly_card(ctx) }
                { self.drawer_stack(ctx) }
                <div class="side">{ self.tabs(ctx) }</div>
            </div>
        }
    }

    /// Returns a CSS class if the anomaly that is being explained breaks none of the guarantees that the store claims.
    /// The class shows the anomaly in gray instead of red.
    pub(super) fn allowed_anomaly_class(&self) -> Option<&'static str> {
        self.player
            .guided(|run| run.explanation.is_some() && run.player.anomaly().is_none())
            .then_some("allowed")
    }

    /// Renders the store's Rust type, with a menu for swapping out each of its parts.
    pub(super) fn type_bar(&self, ctx: &Context<Self>) -> Html {
        let config = self.player.read(|player| player.config().clone());
        // An embedded zoo must not change the chapter's URL, so it opens stores through a callback instead of links.
        let is_embedded = ctx.props().embedding().is_some();
        let on_open = is_embedded.then(|| ctx.link().callback(|name| Msg::Guide(GuideEvent::OpenStore(name))));
        html! { <TypeBar {config} send={ctx.link().callback(Msg::Command)} {on_open} /> }
    }

    /// Renders the playback controls.
    pub(super) fn playback_controls(&self, ctx: &Context<Self>) -> Html {
        self.panels.render(PanelGroup::Time, || {
            html! { <RunControls player={self.player.clone()} send={ctx.link().callback(Msg::Command)} /> }
        })
    }

    /// Renders the line above the picture.
    pub(super) fn caption(&self, ctx: &Context<Self>) -> Html {
        self.panels.render(PanelGroup::Caption, || {
            let text = if self.is_inspecting() {
                "Click a server to look inside. To cause a fault, use the server's menu.".into()
            } else {
                self.player.guided_mut(GuidedPlayer::headline)
            };
            let onclick = ctx
                .link()
                .callback(|_: MouseEvent| Msg::Command(Command::RestoreReplaced));
            html! {
                <div class="note">
                    <p data-testid="caption">{ rich_text(&text) }</p>
                    if self.player.guided(|run| run.example().is_some()) {
                        <button data-testid="leave-example" {onclick}>{ "Back to your run" }</button>
                    }
                </div>
            }
        })
    }

    /// Renders the row below the stage. It says whether the run keeps its guarantees, and has buttons for things to try
    /// with this store.
    pub(super) fn verdict_and_experiments(&self, ctx: &Context<Self>) -> Html {
        let experiments = self.panels.render(PanelGroup::Experiments, || self.experiments(ctx));
        html! {
            <div class="verdict-line">
                { self.verdict(ctx) }
                <div class="experiments">{ experiments }</div>
            </div>
        }
    }

    /// Renders the buttons for things to try with this store, such as adding a shard.
    fn experiments(&self, ctx: &Context<Self>) -> Html {
        let mut buttons = Vec::new();
        if let Some(spare) = self.player.read(first_spare) {
            let onclick = ctx.link().callback(move |_: MouseEvent| Msg::AddShard(spare));
            buttons.push(html! { <button data-testid="add-shard" {onclick}>{ "Add a shard" }</button> });
        }

        for experiment in self.player.guided(GuidedPlayer::experiments) {
            let label = experiment.label.clone();
            let onclick = ctx
                .link()
                .callback(move |_: MouseEvent| Msg::Guide(GuideEvent::RunExperiment(experiment.clone())));
            buttons.push(html! { <button data-testid="experiment" {onclick}>{ label }</button> });
        }

        if let Some(server) = self.player.read(server_with_metrics)
            && !self.is_inspecting()
        {
            let onclick = ctx.link().batch_callback(move |_: MouseEvent| {
                vec![Msg::ToggleDrawer(Drawer::Servers), Msg::Select(Selection::Node(server))]
            });
            buttons.push(html! { <button data-testid="metrics" {onclick}>{ "Metrics and snapshots" }</button> });
        }
        buttons.into_iter().collect()
    }

    fn shown_tab(&self) -> SideTab {
        if self.player.guided(|run| run.figure.is_some()) {
            return SideTab::Figures;
        }
        if let Some(tab @ (SideTab::Request | SideTab::Guarantees)) = self.tab {
            return tab;
        }

        // The reader hasn't chosen a tab. Default to the request tab while a request or a fault is being followed.
        let is_following = self
            .player
            .guided(|run| run.player.followed().is_some() || run.fault.is_some());
        if is_following {
            SideTab::Request
        } else {
            SideTab::Guarantees
        }
    }

    /// Renders the row of tabs, and the contents of the active tab.
    pub(super) fn tabs(&self, ctx: &Context<Self>) -> Html {
        let shown = self.shown_tab();
        let button = |tab: SideTab, testid: &'static str, title: &'static str| {
            html! {
                <button aria-pressed={(shown == tab).to_string()} data-testid={testid}
                    onclick={ctx.link().callback(move |_: MouseEvent| Msg::ShowTab(tab))}>{ title }</button>
            }
        };

        let on_event = ctx.link().callback(Msg::Guide);
        let contents = match shown {
            SideTab::Request => self.panels.render(PanelGroup::Request, || {
                let send = ctx.link().callback(Msg::Command);
                html! { <RequestPanel player={self.player.clone()} {send} {on_event} /> }
            }),
            SideTab::Guarantees => self.panels.render(PanelGroup::Overview, || {
                html! { <Overview player={self.player.clone()} verdicts={self.verdicts.clone()} {on_event} /> }
            }),
            SideTab::Figures => self.figure_frame(ctx),
        };

        html! { <>
            <div class="tabs">
                { button(SideTab::Request, "show-request", "Step by step") }
                { button(SideTab::Guarantees, "show-overview", "Guarantees") }
                { button(SideTab::Figures, "show-figure", "Figures") }
            </div>
            { contents }
        </> }
    }
}

/// Returns a server of the first spare shard, if that shard can join the cluster now.
fn first_spare(player: &Player) -> Option<NodeId> {
    player.config().sharding.as_ref()?;
    let servers = spare_servers(player).into_values().next()?;
    player.sim().membership_change(&servers, true).ok()?;
    servers.first().copied()
}

/// Returns the first server whose state machine counts its requests.
fn server_with_metrics(player: &Player) -> Option<NodeId> {
    player.config().server_ids().find(|node| {
        player
            .world()
            .node(*node)
            .as_server()
            .is_some_and(|server| server.storage().machine::<KVStoreSMR>().is_some())
    })
}
