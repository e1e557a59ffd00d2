//! The menu "Tools", which has everything that a first visit doesn't need.

use kvs_core::storage::smr::KVStoreSMR;
use kvs_draw::Selection;
use kvs_draw::keyspace::spare_servers;
use kvs_draw::stage::menu::heal_all;
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use yew::prelude::*;

use super::panel_cache::PanelGroup;
use super::{Drawer, Msg, Parts, drawers};
use crate::model::compare::Side;
use crate::model::guide::{GuideEvent, GuidedPlayer};
use crate::model::keymap::KeyAction;
use crate::ui::panels::menu::menu;

/// Renders the menu and its button.
pub(super) fn view(parts: &Parts<'_>) -> Html {
    parts.panels.render(PanelGroup::Tools, || {
        let items = html! { <>
            { group("Change the run", change_items(parts)) }
            { group("Look closer", look_items(parts)) }
            { group("Show others", share_items(parts)) }
        </> };
        html! { <div class="tools">{ menu("tools", "opens", "Tools".into(), items) }</div> }
    })
}

fn group(title: &'static str, items: Vec<Html>) -> Html {
    html! { if !items.is_empty() { <div role="group" aria-label={title}><h2>{ title }</h2>{ for items }</div> } }
}

fn item(parts: &Parts<'_>, testid: &'static str, label: &str, message: impl Fn() -> Msg + 'static) -> Html {
    let onclick = parts.ctx.link().callback(move |_: MouseEvent| message());
    html! { <button data-testid={testid} {onclick}>{ label }</button> }
}

fn change_items(parts: &Parts<'_>) -> Vec<Html> {
    let mut items = Vec::new();
    let is_broken = |side: &Side| parts.player.on(*side).read(heal_all).is_some();
    if Side::BOTH.iter().any(is_broken) {
        items.push(item(parts, "heal", "Repair everything", || Msg::Key(KeyAction::Heal)));
    }
    if !parts.is_comparison() {
        items.extend(experiments(parts));
        items.push(drawers::button(parts, Drawer::Requests));
    }
    let next_seed = parts.player.read(|player| player.recording().seed.wrapping_add(1));
    items.push(item(parts, "restart", "Start empty", || Msg::Command(Command::Restart)));
    items.push(item(parts, "reseed", "Start with a new seed", move || {
        Msg::Command(Command::Reseed(next_seed))
    }));
    items
}

/// Renders the things to try that only this store has, such as adding a shard.
fn experiments(parts: &Parts<'_>) -> Vec<Html> {
    let mut items = Vec::new();
    if let Some(spare) = parts.player.read(first_spare) {
        items.push(item(parts, "add-shard", "Add a shard", move || Msg::AddShard(spare)));
    }
    for experiment in parts.player.guided(GuidedPlayer::experiments) {
        let label = experiment.label.clone();
        let run = move || Msg::Guide(GuideEvent::RunExperiment(experiment.clone()));
        items.push(item(parts, "experiment", &label, run));
    }
    items
}

fn look_items(parts: &Parts<'_>) -> Vec<Html> {
    let button = |drawer| drawers::button(parts, drawer);
    if parts.is_comparison() {
        return vec![button(Drawer::Help)];
    }

    let figure = parts.player.guided(GuidedPlayer::shown_figure);
    let mut items = vec![
        button(Drawer::Versus),
        item(parts, "show-figure", "Figures", move || Msg::ShowFigure(Some(figure))),
    ];
    if let Some(server) = parts.player.read(server_with_metrics) {
        let inspect = move || Msg::Inspect(Selection::Node(server), Drawer::Servers);
        items.push(item(parts, "metrics", "Metrics and snapshots", inspect));
    }
    if parts.is_full_playground() {
        items.extend(
            [
                Drawer::Search,
                Drawer::Servers,
                Drawer::Events,
                Drawer::Code,
                Drawer::Help,
            ]
            .map(button),
        );
    }
    items
}

fn share_items(parts: &Parts<'_>) -> Vec<Html> {
    if !parts.is_full_playground() {
        return Vec::new();
    }
    vec![
        drawers::button(parts, Drawer::Share),
        drawers::button(parts, Drawer::Embed),
        item(parts, "full-screen", "Full screen", || Msg::Key(KeyAction::FullScreen)),
    ]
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
