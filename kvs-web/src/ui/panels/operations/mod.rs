//! The forms with which the user sends requests to the store, acting as one of its clients.
//!
//! [`ClientRequests`] is a client's menu on the stage. [`form`] has its common requests, [`rabia`] has those of the
//! Rabia store, and both send them through a [`RequestSender`]. The panel [`Operations`] has the same forms for a run
//! without a stage. There, [`loss`] also sets the packet loss, and [`replies`] shows what became of the requests.

mod form;
mod loss;
mod rabia;
mod replies;
mod sender;

use form::{RequestForm, use_fields};
use kvs_draw::stage::{Cuts, takes_requests};
use kvs_player::{Command, Player};
use kvs_process::message::Traffic;
use kvs_process::model::OperationKind;
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::Input;
use loss::loss_sliders;
use rabia::RabiaRequests;
pub use replies::client_reasoning;
use sender::RequestSender;
use yew::prelude::*;

use super::field_value;
use super::input::{select_text, submit_on_enter};
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct OperationsProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
}

#[derive(Properties, PartialEq)]
pub struct ClientRequestsProps {
    pub player: SharedPlayer,
    pub send: Callback<Command>,
    pub client: NodeId,
}

/// The load that the "Send random traffic" switch turns on.
const TRAFFIC: Traffic = Traffic {
    every: Span::from_ms(250),
    keys: 3,
    reads_percent: 50,
};

/// Sends requests as any client, and lists the replies.
#[component]
pub fn Operations(props: &OperationsProps) -> Html {
    let chosen_client = use_state(|| 0);
    props.player.read(|player| {
        // The cluster may have shrunk since the user chose the client.
        let client_index = (*chosen_client).min(player.config().clients - 1);
        let client = NodeId(player.config().servers + client_index);
        html! {
            <div class="operations panel">
                <h2>{ "Requests" }</h2>
                { client_select(player, client_index, chosen_client.setter()) }
                <ClientRequests player={props.player.clone()} send={&props.send} {client} />
                { traffic_switch(player, &props.send) }
                { loss_sliders(&props.player, &props.send) }
                { replies::pending(player) }
                { replies::recent(player) }
            </div>
        }
    })
}

/// Offers every request that a client can send to this store.
#[component]
pub fn ClientRequests(props: &ClientRequestsProps) -> Html {
    let fields = use_fields(&props.player);
    let sender = RequestSender {
        send: props.send.clone(),
        client: props.client,
    };
    props.player.read(|player| {
        let config = player.config();
        let form = RequestForm::new(player, &fields, &sender);
        html! {
            <div class="operations" onfocusin={select_text} onkeydown={|key| _ = submit_on_enter(&key)}>
                { form.basic_requests() }
                if config.supports(OperationKind::Command) {
                    <RabiaRequests player={props.player.clone()} sender={sender.clone()}
                        entered_key={form.key()} entered_value={form.value()} />
                }
                if config.sharding.is_some() && !config.clients_run_transactions() { { form.multi_key_reads() } }
                { form.get_from_each_replica() }
                { server_select(player, props) }
            </div>
        }
    })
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

/// Renders the list that moves the client to a server, as dragging her there does.
fn server_select(player: &Player, props: &ClientRequestsProps) -> Html {
    let config = player.config();
    let client = props.client;
    let current = player.sim().connection_of(client);
    let shared = props.player.clone();
    let onchange = props
        .send
        .reform(move |event: Event| match field_value(&event).parse() {
            Ok(server) => Command::Inputs(shared.read(|player| Cuts::new(player).move_client(client, NodeId(server)))),
            Err(_) => Command::input(Input::Connect { client, server: None }),
        });
    html! {
        <label>{ "Talks to" }
            <select key={client.0} data-testid="target" {onchange}>
                <option value="" selected={current.is_none()}>{ "the usual server" }</option>
                { for config.server_ids().filter(|id| takes_requests(config, *id)).map(|id| html! {
                    <option value={id.0.to_string()} selected={current == Some(id)}>{ player.names().name(id) }</option>
                }) }
            </select>
        </label>
    }
}

fn traffic_switch(player: &Player, send: &Callback<Command>) -> Html {
    let is_on = is_traffic_on(player);
    let toggled = Command::input(Input::Traffic((!is_on).then_some(TRAFFIC)));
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
