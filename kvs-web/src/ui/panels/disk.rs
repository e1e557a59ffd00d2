use kvs_core::process::NodeId;
use kvs_core::time::Time;
use kvs_sim::{Input, Recording};
use yew::prelude::*;

use super::disclosure::Disclosure;
use crate::model::compare::ComparisonLink;
use crate::model::power_loss::{aftermath, fate_words};
use crate::ui::shared_player::SharedPlayer;
use kvs_draw::command::Command;
use kvs_draw::disk_view::{File, FilePart, FileRow, Platter};
use kvs_draw::player::Player;
use kvs_draw::{Selection, disk_view};

#[derive(Clone, Properties, PartialEq)]
pub struct DisksProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    pub selected: Selection,
    /// Whether to link to the comparison of storage engines.
    #[prop_or(true)]
    pub leads_on: bool,
}

/// Shows the disk of every node that writes to one.
#[component]
pub fn Disks(props: &DisksProps) -> Html {
    props.store.read(|player| {
        let nodes = writers(player);
        if nodes.is_empty() {
            return html! { <p class="panel hint">{ "No server has written to its disk." }</p> };
        }
        let disks = player.architecture().disks;
        let lies = disks.honesty == kvs_core::disk::Honesty::Lying;
        let is_alone = nodes.len() == 1;
        let engines = ComparisonLink::engines(player.architecture()).filter(|_| props.leads_on);
        html! {
            <section class="panel disks" aria-labelledby="disks-title" data-testid="disks">
                <h2 id="disks-title">{ if is_alone { "The disk" } else { "Disks" } }</h2>
                <p class="hint">
                    { "Writes reach the cache at once, and the disk a little later. " }{ fate_words(disks.crash_fate) }
                    if lies { { " These disks ignore sync: they report “synced” too early." } }
                </p>
                { for nodes.into_iter().map(|node| html! {
                    <DiskCard key={node.0} store={props.store.clone()} send={props.send.clone()} {node}
                        is_open={is_alone || props.selected == Selection::Node(node)} />
                }) }
                if let Some(comparison) = engines {
                    <p class="engines"><a href={format!("#{}", comparison.encode())} data-testid="three-engines">
                        { "Compare the three storage engines when the power fails" }
                    </a></p>
                }
            </section>
        }
    })
}

/// Shows the disks of a run in a chapter: collapsed, and without links.
#[component]
pub fn MoreDisks(props: &DisksProps) -> Html {
    if props.store.read(|player| writers(player).is_empty()) {
        return html! {};
    }
    html! { <Disclosure summary="Disks"><Disks leads_on={false} ..props.clone() /></Disclosure> }
}

/// Returns the nodes whose disks are shown: those that have written, and all servers of a versioned store. Its memory
/// engine writes nothing.
fn writers(player: &Player) -> Vec<NodeId> {
    let world = player.world();
    let keeps_versions =
        |node: NodeId| player.architecture().versioned().is_some() && world.node(node).as_server().is_some();
    world.node_ids().filter(|node| disk_view::is_used(world.disk(*node)) || keeps_versions(*node)).collect()
}

#[derive(Properties, PartialEq)]
struct DiskCardProps {
    store: SharedPlayer,
    send: Callback<Command>,
    node: NodeId,
    is_open: bool,
}

#[component]
fn DiskCard(props: &DiskCardProps) -> Html {
    let (store, node) = (&props.store, props.node);
    let crashed = store.read(|player| until_last_crash(player, node));
    // A past crash never changes, so its aftermath is computed once.
    let last = use_memo(crashed, |crashed| {
        crashed.as_ref()?;
        store.read(|player| last_crash(player, node))
    });
    store.read(|player| {
        if node.index() >= player.world().node_ids().len() {
            return html! {};
        }
        let (world, name) = (player.world(), player.names().name(node));
        let disk = world.disk(node);
        let platter = Platter::of(disk);
        let unsynced = disk_view::unsynced(disk);
        let count = platter.files.len();
        let files = if count == 1 { String::from("1 file") } else { format!("{count} files") };
        html! {
            <details class="disk" open={props.is_open} data-disk={name.to_owned()}>
                <summary>
                    <b>{ name }</b>{ " " }<small>{ if platter.is_blank() { "nothing on disk".into() } else { files } }
                    </small>
                    if let Some(unsynced) = &unsynced {
                        <span class="unsynced" data-testid="unsynced">{ "◌ " }{ unsynced }</span>
                    } else if !platter.is_blank() {
                        <span class="synced">{ "● all synced" }</span>
                    }
                </summary>
                { for platter.files.iter().map(file) }
                { waiting(&platter) }
                { power_section(player, node, &props.send) }
                if let Some((at, sentences)) = &*last {
                    <div class="aftermath" data-testid="aftermath">
                        <h4>{ format!("The last power cut, at {at}") }</h4>
                        { for sentences.iter().map(|sentence| html! { <p><bdi>{ sentence }</bdi></p> }) }
                    </div>
                }
            </details>
        }
    })
}

fn file(file: &File) -> Html {
    html! {
        <div class="file" data-file={file.name.clone()}>
            <h4><bdi>{ &file.name }</bdi>{ " " }<small>{ disk_view::size(file.bytes) }</small></h4>
            if let Some(state) = file.name_state { <p class="hint">{ format!("◌ {state}") }</p> }
            { for file.parts.iter().map(part) }
        </div>
    }
}

fn part(part: &FilePart) -> Html {
    use disk_view::Location;
    let (sign, words) = part.location.words();
    let class = match part.location {
        Location::Synced => "synced",
        Location::Unsynced => "unsynced",
        Location::Old => "old",
    };
    html! {
        <div class={classes!("part", class)}>
            <small>{ sign }{ " " }{ words }</small>
            if part.earlier > 0 { <p class="hint">{ format!("… {} earlier ones", part.earlier) }</p> }
            <ol>{ for part.rows.iter().map(row) }</ol>
        </div>
    }
}

fn row(row: &FileRow) -> Html {
    html! {
        <li>
            if !row.head.is_empty() { <i>{ &row.head }</i> }
            if !row.lines.is_empty() { <bdi class={if row.head.is_empty() { "" } else { "dump" }}>
            { row.lines.join("\n") }</bdi> }
        </li>
    }
}

fn waiting(platter: &Platter) -> Html {
    if platter.waiting.is_empty() {
        return html! {};
    }
    html! {
        <div class="waiting">
            <h4>{ "Waiting for the disk, oldest first" }</h4>
            <ol>{ for platter.waiting.iter().map(|words| html! { <li><bdi>{ words }</bdi></li> }) }</ol>
            if platter.more_waiting > 0 { <p class="hint">{ format!("… and {} more", platter.more_waiting) }</p> }
        </div>
    }
}

/// Shows what would be left after a power cut, with the button that cuts the power. For a node that is down, shows the
/// button that restarts it.
fn power_section(player: &Player, node: NodeId, send: &Callback<Command>) -> Html {
    let forecast = aftermath(player.world(), player.architecture(), player.names(), player.history(), node);
    // There is no forecast for a node that is down.
    let can_restart = forecast.is_none();
    let input = if can_restart { Input::Restart(node) } else { Input::Crash(node) };
    if player.sim().check(&input).is_err() {
        return html! {};
    }
    let onclick = send.reform(move |_: MouseEvent| Command::Input(input.clone()));
    let name = player.names().name(node);
    html! {
        <div class="plug">
            if let Some(forecast) = forecast {
                <h4>{ "If the power failed now" }</h4>
                <div data-testid={format!("forecast-{name}")}>
                    { for forecast.sentences(false).iter().map(|sentence| html! { <p><bdi>{ sentence }</bdi></p> }) }
                </div>
                <button data-testid={format!("pull-plug-{name}")} {onclick}>{ "Cut the power of " }{ name }</button>
            } else {
                <p>{ name }{ " is down." }</p>
                <button data-testid={format!("power-{name}")} {onclick}>{ "Restart" }</button>
            }
        </div>
    }
}

/// Returns the run up to and including the last crash of a node. The crash's aftermath depends on nothing else.
fn until_last_crash(player: &Player, node: NodeId) -> Option<Recording> {
    let done = &player.recording().inputs()[..player.inputs_done()];
    let index = done.iter().rposition(|(_, input)| *input == Input::Crash(node))?;
    let mut recording = player.recording().clone();
    recording.swap_tail(index + 1, Vec::new());
    Some(recording)
}

fn last_crash(player: &Player, node: NodeId) -> Option<(Time, Vec<String>)> {
    let (at, world) = player.before_last_crash(node)?;
    let aftermath = aftermath(&world, player.architecture(), player.names(), player.history(), node)?;
    Some((at, aftermath.sentences(true)))
}
