//! The panel in which the user sends requests to the store, acting as one of its clients.
//!
//! This module picks the client and the server, and assembles the parts that the store supports. [`form`] has the
//! common requests, [`rabia`] has those of the Rabia store, and both send them through a [`RequestSender`]. Below the
//! forms, [`loss`] sets the packet loss, and [`replies`] shows what became of the requests.

mod form;
mod loss;
mod rabia;
mod replies;
mod sender;

use form::{RequestForm, use_fields};
use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::message::Traffic;
use kvs_process::model::OperationKind;
use kvs_process::process::NodeId;
use kvs_process::routing::RoutingOptions;
use kvs_process::time::Span;
use kvs_sim::Input;
use loss::loss_sliders;
use rabia::RabiaRequests;
pub use replies::client_reasoning;
use sender::RequestSender;
use yew::prelude::*;

use super::field_value;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct OperationsProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    /// The selection on the stage. If a client is selected, the form sends its requests as that client.
    pub selected: Selection,
    /// Whether to show only the basic form, as in a client's popover.
    #[prop_or_default]
    pub is_compact: bool,
}

/// The load that the "Send random traffic" switch turns on.
const TRAFFIC: Traffic = Traffic {
    every: Span::from_ms(250),
    keys: 3,
    reads_percent: 50,
};

/// Sends requests to the store as one of the clients.
#[component]
pub fn Operations(props: &OperationsProps) -> Html {
    let chosen_client = use_client_index(props);
    let chosen_target = use_state(|| None::<NodeId>);
    let is_full = !props.is_compact;
    // Prefill the value field with a number. The compact form is recreated each time it opens, so starting at 1 would
    // give every write the same value. It starts at one more than the number of earlier writes instead.
    let fields = use_fields(|| {
        if is_full {
            1
        } else {
            1 + props.player.read(count_writes)
        }
    });

    props.player.read(|player| {
        // The cluster may have shrunk since the user chose the client and the server.
        let config = player.config();
        let client_index = (*chosen_client).min(config.clients - 1);
        let target = chosen_target.filter(|target| config.is_server(*target));

        let sender = RequestSender {
            send: props.send.clone(),
            client: NodeId(config.servers + client_index),
            target,
        };
        let form = RequestForm::new(player, &fields, &sender);
        let has_multi_get = config.sharding.is_some() && !config.clients_run_transactions();
        html! {
            <div class={classes!("operations", is_full.then_some("panel"))}>
                if is_full {
                    <h2>{ "Requests" }</h2>
                    <div class="fields">
                        { client_select(player, client_index, chosen_client.setter()) }
                        { target_select(player, client_index, target, chosen_target.setter()) }
                    </div>
                }
                { form.basic_requests() }
                if is_full && config.supports(OperationKind::Command) {
                    <RabiaRequests player={props.player.clone()} sender={sender.clone()}
                        entered_key={form.key()} entered_value={form.value()} />
                }
                if is_full && has_multi_get { { form.multi_key_reads() } }
                { form.get_from_each_replica() }
                if is_full {
                    { traffic_switch(player, &props.send) }
                    { loss_sliders(&props.player, &props.send) }
                    { replies::pending(player) }
                    { replies::recent(player) }
                }
            </div>
        }
    })
}

/// Returns the index of the client that sends the form's requests. The index changes whenever the user selects a client
/// on the stage.
#[hook]
fn use_client_index(props: &OperationsProps) -> UseStateHandle<u32> {
    let selected = props.player.read(|player| match props.selected {
        // Clients are numbered after the servers.
        Selection::Node(node) => node.0.checked_sub(player.config().servers),
        _ => None,
    });
    let client_index = use_state(|| selected.unwrap_or(0));
    let setter = client_index.setter();
    use_effect_with(selected, move |selected| {
        if let Some(index) = *selected {
            setter.set(index);
        }
    });
    client_index
}

fn count_writes(player: &Player) -> usize {
    let is_write = |input: &Input| matches!(input, Input::Call { call, .. } if call.op.written().is_some());
    player
        .recording()
        .inputs()
        .iter()
        .filter(|(_, input)| is_write(input))
        .count()
}

fn client_select(player: &Player, client_index: u32, setter: UseStateSetter<u32>) -> Html {
    let names = player.names();
    let onchange = move |event: Event| setter.set(field_value(&event).parse().unwrap_or(0));
    html! {
        <label>{ "Client" }
            <select data-testid="client" {onchange}>
                { for (0_u32..).zip(player.config().client_ids()).map(|(index, id)| html! {
                    <option value={index.to_string()} selected={index == client_index}>{ names.name(id) }</option>
                }) }
            </select>
        </label>
    }
}

fn target_select(
    player: &Player,
    client_index: u32,
    target: Option<NodeId>,
    setter: UseStateSetter<Option<NodeId>>,
) -> Html {
    let names = player.names();
    let onchange = move |event: Event| setter.set(field_value(&event).parse().ok().map(NodeId));
    html! {
        <label>{ "asks" }
            <select data-testid="target" {onchange}>
                <option value="" selected={target.is_none()}>{ default_target(player, client_index) }</option>
                { for player.config().server_ids().map(|id| html! {
                    <option value={id.0.to_string()} selected={target == Some(id)}>{ names.name(id) }</option>
                }) }
            </select>
        </label>
    }
}

/// Describes where a client sends its requests if the user doesn't choose a server.
fn default_target(player: &Player, client_index: u32) -> String {
    let config = player.config();
    if config.sharding.is_some() && config.proxy().is_none() {
        return "the key's owner".into();
    }

    let servers: Vec<NodeId> = config.entry_points().collect();
    if let [only] = servers.as_slice() {
        return player.names().name(*only).into();
    }
    match config.routing {
        RoutingOptions::Sticky => {
            let server = servers
                .get(client_index as usize % servers.len().max(1))
                .copied()
                .unwrap_or(NodeId(0));
            player.names().name(server).to_string() + " (default)"
        }
        RoutingOptions::RoundRobin => "the next one in turn".into(),
        RoutingOptions::Leader => "the leader".into(),
        RoutingOptions::Proxy => "the proxy".into(),
    }
}

fn traffic_switch(player: &Player, send: &Callback<Command>) -> Html {
    let is_on = is_traffic_on(player);
    let toggled = Command::Input(Input::Traffic((!is_on).then_some(TRAFFIC)));
    let onclick = send.reform(move |_: MouseEvent| toggled.clone());
    html! {
        <button class="switch" role="switch" aria-checked={is_on.to_string()} data-testid="traffic" {onclick}
            title="Each client sends four requests per simulated second. Every value is unique: for example, 3.2 is \
                   one client's second value.">
            <i aria-hidden="true"></i>{ "Send random traffic" }
        </button>
    }
}

/// Whether random traffic is on at the current moment, according to the latest `Input::Traffic` so far.
fn is_traffic_on(player: &Player) -> bool {
    let now = player.world().moment();
    for (at, input) in player.recording().inputs().iter().rev() {
        if *at <= now
            && let Input::Traffic(traffic) = input
        {
            return traffic.is_some();
        }
    }
    false
}
