//! The menu that pops up on the stage, next to the selected node or message.
//!
//! For a server, it offers faults such as a crash or a slow clock. For a client, it has a compact request form. For a
//! message, it lets the user drop, duplicate, hold or deliver it.

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_draw::stage::Point;
use kvs_draw::{Selection, disk_view};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Span;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links};
use web_sys::HtmlElement;
use yew::prelude::*;

use super::operations::Operations;
use crate::ui::shared_player::SharedPlayer;

/// The popover opens upward if its anchor is more than this percentage of the way down the stage.
const OPEN_UPWARD_PERCENT: i32 = 55;
/// The minimum distance between the anchor and the edges of the stage, in percent.
const EDGE_MARGIN_PERCENT: f64 = 2.0;
/// The delay that "Slow down" gives a server.
const SLOW_DELAY: Span = Span::from_ms(20);

#[derive(Properties, PartialEq)]
pub struct PopoverProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    pub selected: Selection,
    pub on_close: Callback<()>,
    /// Opens the inspector. If `None`, the "Look inside" button is hidden.
    pub on_inspect: Option<Callback<MouseEvent>>,
    pub anchor: PopoverAnchor,
    /// The vertical distance between the anchor and the popover.
    pub offset_px: i32,
}

/// The point that a popover is attached to, in percent of the stage's width and height.
#[derive(Clone, Copy, PartialEq)]
pub struct PopoverAnchor {
    x: i32,
    y: i32,
}

impl PopoverAnchor {
    /// Creates an anchor at `position` on a stage of the given size. The anchor is moved inward if it is too close to
    /// an edge.
    pub fn new(position: Point, width: f64, height: f64) -> Self {
        #[expect(clippy::cast_possible_truncation, reason = "clamped to a percentage")]
        let percent = |part: f64, whole: f64| {
            let exact = part / whole.max(1.0) * 100.0;
            exact.clamp(EDGE_MARGIN_PERCENT, 100.0 - EDGE_MARGIN_PERCENT) as i32
        };
        Self {
            x: percent(position.x, width),
            y: percent(position.y, height),
        }
    }
}

struct PopoverContent {
    title: String,
    actions: Html,
}

/// Shows the actions for the selected node or message.
#[component]
pub fn Popover(props: &PopoverProps) -> Html {
    let popover = use_position(props.anchor, props.offset_px);
    let content = props.player.read(|player| match props.selected {
        Selection::Node(node) if player.config().is_server(node) => Some(server_menu(player, node, &props.send)),
        Selection::Node(node) => Some(client_menu(player, node, props)),
        Selection::Message(id) => message_menu(player, id, &props.send),
        _ => None,
    });
    let Some(PopoverContent { title, actions }) = content else {
        return html! {};
    };

    let side = if props.anchor.y > OPEN_UPWARD_PERCENT {
        "above"
    } else {
        "below"
    };
    let class = classes!("popover", side);
    html! {
        <div {class} ref={popover} role="group" aria-label={title.clone()} data-testid="popover">
            <div class="heading">
                <b>{ title }</b>
                <button class="quiet" aria-label="Close" onclick={props.on_close.reform(|_| ())}>{ "✕" }</button>
            </div>
            { actions }
            if let Some(onclick) = props.on_inspect.clone() {
                <button class="quiet" data-testid="look-inside" {onclick}>{ "Look inside" }</button>
            }
        </div>
    }
}

/// Positions an element through custom properties, because a strict content security policy forbids style attributes.
#[hook]
fn use_position(anchor: PopoverAnchor, offset_px: i32) -> NodeRef {
    let PopoverAnchor { x, y } = anchor;
    let popover = use_node_ref();
    let element = popover.clone();
    use_effect(move || {
        if let Some(element) = element.cast::<HtmlElement>() {
            let properties = [
                ("--x", format!("{x}%")),
                ("--y", format!("{y}%")),
                ("--reach", format!("{offset_px}px")),
            ];
            for (name, value) in properties {
                // This can't fail, since custom properties accept any value.
                let _ = element.style().set_property(name, &value);
            }
        }
    });
    popover
}

fn client_menu(player: &Player, node: NodeId, props: &PopoverProps) -> PopoverContent {
    let actions = html! {
        <Operations player={props.player.clone()} send={props.send.clone()} selected={props.selected} is_compact=true />
    };
    PopoverContent {
        title: format!("{} sends", player.names().name(node)),
        actions,
    }
}

fn server_menu(player: &Player, node: NodeId, send: &Callback<Command>) -> PopoverContent {
    let world = player.world();
    let is_up = world.is_up(node);
    let (pause_label, pause) = if world.is_paused(node) {
        ("Resume", Input::Resume(node))
    } else {
        ("Pause", Input::Pause(node))
    };
    let is_slow = world.delay(node) > Span::ZERO;
    let (slow_label, delay) = if is_slow {
        ("Full speed", Span::ZERO)
    } else {
        ("Slow down", SLOW_DELAY)
    };
    let isolate = toggle_isolation(player, node);
    let isolate_label = if matches!(isolate, Some(Input::Heal(_))) {
        "Reconnect"
    } else {
        "Isolate"
    };

    // For a server that uses its disk, a crash is a power cut: it may lose unsynced data. Other servers lose only their
    // memory.
    let has_disk = disk_view::is_used(world.disk(node));
    let crash_label = if has_disk { "Cut power" } else { "Crash" };
    let byte = byte_to_corrupt(player);

    let actions = html! {
        <div class="actions">
            { button(send, "crash", crash_label, is_up.then_some(Input::Crash(node))) }
            { button(send, "restart-node", "Restart", (!is_up).then_some(Input::Restart(node))) }
            { button(send, "isolate", isolate_label, isolate) }
            { button(send, "pause-node", pause_label, is_up.then_some(pause)) }
            { button(send, "slow", slow_label, Some(Input::Slow { node, by: delay })) }
            { button(send, "wipe", "Wipe disk", Some(Input::Wipe(node))) }
            { button(send, "flip-bit", "Flip a bit on disk", has_disk.then_some(Input::FlipBit { node, byte })) }
            { membership_button(player, node, send) }
            { clock_speed_button(player, node, send) }
            { for timer_buttons(player, node, send) }
        </div>
    };
    let state = if is_up { "" } else { " is down" };
    PopoverContent {
        title: format!("{}{state}", player.names().name(node)),
        actions,
    }
}

/// Picks the byte that "Flip a bit on disk" corrupts. It scrambles the number of events so far with two arbitrary
/// primes, so that a click later in the run hits a different byte.
fn byte_to_corrupt(player: &Player) -> u32 {
    u32::try_from(player.world().events() * 997 % 1_000_003).unwrap_or(0)
}

/// Renders a button for each kind of timer that is set on a server. The button fires the timer early.
fn timer_buttons(player: &Player, node: NodeId, send: &Callback<Command>) -> Vec<Html> {
    let mut names = Vec::new();
    let mut buttons = Vec::new();
    for (timer, _) in player.world().timers(node) {
        let name = timer.name();
        if !names.contains(&name) {
            let fire = Input::Fire {
                node,
                timer: name.as_ref().into(),
            };
            let onclick = send.reform(move |_: MouseEvent| Command::Input(fire.clone()));
            let label = timer.label();
            let text = if label.is_action {
                format!("{} {label} now", player.names().name(node))
            } else {
                format!("Fire the {name} timer")
            };
            buttons.push(html! { <button data-timer={name.to_string()} {onclick}>{ text }</button> });
            names.push(name);
        }
    }
    buttons
}

/// Renders the button that cycles a server's clock through half, double and normal speed.
fn clock_speed_button(player: &Player, node: NodeId, send: &Callback<Command>) -> Html {
    let (label, percent) = match player.world().clock_speed(node) {
        100 => ("Slow clock", 50),
        speed if speed < 100 => ("Fast clock", 200),
        _ => ("Reset clock", 100),
    };
    button(send, "clock-speed", label, Some(Input::ClockSpeed { node, percent }))
}

/// Renders the button that makes a server join or leave its shard.
fn membership_button(player: &Player, node: NodeId, send: &Callback<Command>) -> Html {
    let Some(view) = player.sim().newest_view() else {
        return html! {};
    };
    let is_member = view.shard_of(node).is_some();
    let input = player.sim().membership_change(&[node], !is_member).ok();
    let input = input.filter(|input| player.sim().check(input).is_ok());
    button(send, "membership", if is_member { "Leave" } else { "Join" }, input)
}

fn message_menu(player: &Player, id: Sequence, send: &Callback<Command>) -> Option<PopoverContent> {
    let envelopes = player.world().in_flight();
    let (_, status, envelope) = envelopes.into_iter().find(|(each, _, _)| *each == id)?;
    let names = player.names();
    let title = format!(
        "{} {} → {}",
        envelope.message.kind(),
        names.name(envelope.from),
        names.name(envelope.to)
    );

    let is_parked = status == MessageStatus::Parked;
    let fate = |fate: Fate| (!is_parked).then_some(Input::Message { id, fate });
    let (hold_label, hold) = if status == MessageStatus::Held {
        ("Release", Fate::Release)
    } else {
        ("Hold", Fate::Hold)
    };
    let actions = html! {
        <>
            <p><bdi>{ envelope.message.to_string() }</bdi></p>
            if is_parked { <p class="hint">{ "It waits until its sender's disk has the data." }</p> }
            <div class="actions">
                { button(send, "drop", "Drop", fate(Fate::Drop)) }
                { button(send, "duplicate", "Duplicate", fate(Fate::Duplicate)) }
                { button(send, "hold", hold_label, fate(hold)) }
                { button(send, "deliver", "Deliver now", fate(Fate::Deliver)) }
            </div>
        </>
    };
    Some(PopoverContent { title, actions })
}

/// Renders a button that applies `input` to the run. Without an input, the button is disabled.
fn button(send: &Callback<Command>, testid: &'static str, label: &'static str, input: Option<Input>) -> Html {
    let disabled = input.is_none();
    let send = send.clone();
    let onclick = Callback::from(move |_: MouseEvent| {
        if let Some(input) = input.clone() {
            send.emit(Command::Input(input));
        }
    });
    html! { <button data-testid={testid} {disabled} {onclick}>{ label }</button> }
}

/// Returns the input that isolates a server, or reconnects it if it is isolated. None if there are no other servers.
pub fn toggle_isolation(player: &Player, node: NodeId) -> Option<Input> {
    let others: Vec<NodeId> = player.config().server_ids().filter(|&other| other != node).collect();
    if others.is_empty() {
        return None;
    }

    let world = player.world();
    let is_isolated = others
        .iter()
        .all(|&other| world.is_cut(node, other) && world.is_cut(other, node));
    let links = Links::Between(vec![vec![node], others]);
    Some(if is_isolated {
        Input::Heal(links)
    } else {
        Input::Cut(links)
    })
}

/// Returns the input that crashes a server, or restarts it if it is down.
pub fn toggle_crash(player: &Player, node: NodeId) -> Input {
    if player.world().is_up(node) {
        Input::Crash(node)
    } else {
        Input::Restart(node)
    }
}
