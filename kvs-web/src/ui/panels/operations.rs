use std::sync::Arc;

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::words::sentence;
use kvs_process::client::ClientNode;
use kvs_process::data::SortedSet;
use kvs_process::message::{Call, Traffic};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{
    KVSOperation, Key, Keyless, ObjectModel, OperationKind, Outcome, TooLong, UpdateType, Value, Version,
};
use kvs_process::process::NodeId;
use kvs_process::time::Span;
use kvs_sim::{Input, Operation};
use yew::prelude::*;

use super::commands::Commands;
use super::loss::loss;
use super::value_of;
use crate::model::clerk_thoughts;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct OperationsProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    /// If this is a client, it becomes the sender.
    pub selected: Selection,
    /// Whether to show only the form for one request of that client.
    #[prop_or_default]
    pub is_short: bool,
}

const TRAFFIC: Traffic = Traffic { every: Span::from_ms(250), keys: 3, reads_percent: 50 };

/// Sends requests to the store as one of the clients.
#[component]
pub fn Operations(props: &OperationsProps) -> Html {
    let selected = props.store.read(|player| match props.selected {
        Selection::Node(node) => node.0.checked_sub(player.config().servers),
        _ => None,
    });
    let client_index = use_state(|| selected.unwrap_or(0));
    let setter = client_index.setter();
    use_effect_with(selected, move |selected| selected.iter().for_each(|index| setter.set(*index)));
    let is_long = !props.is_short;
    let target = use_state(|| None::<NodeId>);
    let key = use_state(|| String::from("x"));
    let value = use_state(|| props.store.read(|player| if is_long { 1 } else { 1 + writes(player) }).to_string());
    let keys = use_state(|| String::from("x y"));
    let version = use_state(String::new);
    let only_if = use_state(String::new);

    let set = |state: &UseStateHandle<String>| {
        let state = state.clone();
        Callback::from(move |event: InputEvent| state.set(value_of(&event)))
    };
    let parsed_key = Key::new(&key);
    let parsed_value = Value::new(&value);
    let trouble = |parsed: Result<(), &TooLong>| {
        html! {
            if let Err(error) = parsed { <p class="trouble">{ sentence(&error.to_string()) }</p> }
        }
    };
    props.store.read(|player| {
        let config = player.config();
        let names = player.names();
        let index = (*client_index).min(config.clients - 1);
        let client = NodeId(config.servers + index);
        let to = target.filter(|to| config.is_server(*to));
        let keeps = |server: &NodeId| player.world().node(*server).as_server().is_some();
        let keepers: Vec<NodeId> = config.server_ids().filter(keeps).collect();
        let send = |op: Option<KVSOperation>, to: Option<NodeId>| {
            let send = props.send.clone();
            Callback::from(move |_: MouseEvent| {
                if let Some(op) = op.clone() {
                    send.emit(Command::Input(Input::Call { client, call: Arc::new(Call { op, to }) }));
                }
            })
        };
        let put = parsed_key.as_ref().ok().zip(parsed_value.as_ref().ok());
        let has_versions = config.takes(OperationKind::ConditionalPut);
        let typed = version.trim().trim_start_matches('v');
        let named = if typed.is_empty() || !has_versions { Some(None) } else { Version::parse(typed).map(Some) };
        let workload = config.workload();
        let can_compare = config.takes(OperationKind::CompareAndSet);
        let expected = Value::new(&only_if).ok().filter(|_| can_compare && !only_if.is_empty());
        let put = put.zip(named).map(|((key, value), version)| match (version, expected) {
            (Some(version), _) => KVSOperation::PutIf(key.clone(), value.clone(), version),
            (None, Some(expected)) => KVSOperation::Cas(key.clone(), expected, value.clone()),
            (None, None) => KVSOperation::Put(key.clone(), value.clone()),
        });
        let get = parsed_key.as_ref().ok().map(|key| KVSOperation::Get(key.clone()));
        let delete = parsed_key.as_ref().ok().map(|key| KVSOperation::Delete(key.clone()));
        let several = several_keys(&keys);
        let pick_client = {
            let client_index = client_index.clone();
            Callback::from(move |event: Event| client_index.set(value_of(&event).parse().unwrap_or(0)))
        };
        let pick_target = {
            let target = target.clone();
            Callback::from(move |event: Event| target.set(value_of(&event).parse().ok().map(NodeId)))
        };
        html! {
            <div class={classes!("operations", is_long.then_some("panel"))}>
                if is_long { <h2>{ "Requests" }</h2> }
                if is_long { <div class="fields">
                    <label>{ "Client" }
                        <select data-testid="client" onchange={pick_client}>
                            { for (0_u32..).zip(config.client_ids()).map(|(n, id)| html! {
                                <option value={n.to_string()} selected={n == index}>{ names.name(id) }</option>
                            }) }
                        </select>
                    </label>
                    <label>{ "asks" }
                        <select data-testid="target" onchange={pick_target}>
                            <option value="" selected={to.is_none()}>{ default_target(player, index) }</option>
                            { for config.server_ids().map(|id| html! {
                                <option value={id.0.to_string()} selected={to == Some(id)}>{ names.name(id) }</option>
                            }) }
                        </select>
                    </label>
                </div> }
                if !workload.has_keys() {
                    { keyless(player, to, &value, set(&value), &|op, to| send(Some(op), to)) }
                } else { <>
                <div class="fields">
                    <label>{ "Key" }
                        <input data-testid="key" dir="auto" autocapitalize="off" autocomplete="off" spellcheck="false"
                            value={(*key).clone()} oninput={set(&key)}
                            aria-invalid={parsed_key.is_err().to_string()} />
                    </label>
                    <label>{ "Value" }
                        <input data-testid="value" dir="auto" autocapitalize="off" autocomplete="off"
                            spellcheck="false" value={(*value).clone()} oninput={set(&value)}
                            aria-invalid={parsed_value.is_err().to_string()} />
                    </label>
                    if can_compare {
                        <label title="Writes only if the key currently has this value. Leave it empty to always write.">
                            { "only if it is" }
                            <input data-testid="only-if" autocapitalize="off" autocomplete="off" spellcheck="false"
                                placeholder="anything" size="6"
                                value={(*only_if).clone()} oninput={set(&only_if)} />
                        </label>
                    }
                    if has_versions {
                        <label title="A put names the version that it replaces. 0 creates a new key. Leave it empty \
                                      to use the version that this client last read or wrote.">
                            { "Replaces" }
                            <input data-testid="version" autocapitalize="off" autocomplete="off" spellcheck="false"
                                placeholder="last read" size="6"
                                value={(*version).clone()} oninput={set(&version)}
                                aria-invalid={named.is_none().to_string()} />
                        </label>
                    }
                </div>
                if named.is_none() {
                    <p class="trouble">{ "Enter a version such as 3, or 0 for a new key." }</p>
                }
                if config.has_transactions() {
                    { transaction(player, client, &|op| send(Some(KVSOperation::Transaction(op)), None)) }
                }
                { trouble(parsed_key.as_ref().map(|_| ())) }
                { trouble(parsed_value.as_ref().map(|_| ())) }
                <div class="verbs">
                    <button class="primary" data-testid="put" disabled={put.is_none()} onclick={send(put, to)}>
                        { "Put" }
                    </button>
                    <button data-testid="get" disabled={get.is_none()} onclick={send(get.clone(), to)}>
                        { "Get" }
                    </button>
                    if config.takes(OperationKind::Delete) {
                        <button data-testid="delete" disabled={delete.is_none()} onclick={send(delete, to)}>
                            { "Delete" }
                        </button>
                    }
                </div>
                </> }
                if is_long && config.takes(OperationKind::Command) {
                    <Commands store={props.store.clone()} send={props.send.clone()} {client} {to}
                        keyed={parsed_key.clone().ok()} value={parsed_value.clone().ok()} />
                }
                if is_long && config.sharding.is_some() && !config.clients_run_transactions() {
                    <div class="fields several">
                        <label>{ "Several keys" }
                            <input data-testid="keys" dir="auto" autocapitalize="off" autocomplete="off"
                                spellcheck="false" value={(*keys).clone()} oninput={set(&keys)}
                                aria-invalid={several.is_none().to_string()} />
                        </label>
                        <button data-testid="mget" disabled={several.is_none()} onclick={send(several, to)}>
                            { "Get these keys" }
                        </button>
                    </div>
                    <div class="verbs small">
                        <button data-testid="getall"
                            onclick={send(Some(KVSOperation::GetAll), Some(to.unwrap_or(NodeId(0))))}>
                            { "Get all keys of " }{ names.name(to.unwrap_or(NodeId(0))) }
                        </button>
                    </div>
                }
                if let Some(get) = get.filter(|_| config.sharding.is_none() && (2..=5).contains(&keepers.len())) {
                    <div class="verbs small" aria-label="One-click reads">
                        { for keepers.into_iter().map(|server| html! {
                            <button data-testid={format!("get-{}", names.name(server))}
                                onclick={send(Some(get.clone()), Some(server))}>
                                { "Get from " }{ names.name(server) }
                            </button>
                        }) }
                    </div>
                }
                if is_long {
                    { traffic(player, &props.send) }
                    { loss(&props.store, &props.send) }
                    { under_way(player) }
                    { recent(player) }
                }
            </div>
        }
    })
}

/// Counts the user's writes, so that the next one can have a new value.
fn writes(player: &Player) -> usize {
    let is_write = |input: &Input| matches!(input, Input::Call { call, .. } if call.op.written().is_some());
    player.recording().inputs().iter().filter(|(_, input)| is_write(input)).count()
}

/// Returns the buttons that begin and end a client's transaction.
fn transaction(player: &Player, client: NodeId, send: &dyn Fn(TransactionOp) -> Callback<MouseEvent>) -> Html {
    let is_open = player.world().node(client).as_client().is_some_and(ClientNode::has_begun);
    let button = |testid, op, word, is_possible: bool| {
        html! { <button data-testid={testid} disabled={!is_possible} onclick={send(op)}>{ word }</button> }
    };
    html! {
        <div class="verbs" role="group" aria-label="Transaction">
            { button("begin", TransactionOp::Begin, "Begin", !is_open) }
            { button("commit", TransactionOp::Commit, "Commit", is_open) }
            { button("abort", TransactionOp::Abort, "Abort", is_open) }
            <span class="hint">
                { if is_open { "Other clients don't see this client's changes yet." } else { "Several requests that \
                    take effect together, or not at all." } }
            </span>
        </div>
    }
}

/// Returns the buttons for an object such as a set or a counter. `value` is the argument of its updates.
fn keyless(
    player: &Player,
    to: Option<NodeId>,
    value: &str,
    on_value: Callback<InputEvent>,
    send: &dyn Fn(KVSOperation, Option<NodeId>) -> Callback<MouseEvent>,
) -> Html {
    let config = player.config();
    let counts = config.workload().model() == Some(ObjectModel::Counter);
    let parsed = Value::new(value).ok().filter(|value| !counts || value.as_str().parse::<i64>().is_ok());
    let updates = config.workload().object().map_or(&[][..], |object| object.updates);
    let update_button = |update: &UpdateType| {
        let onclick = parsed.clone().map_or_else(Callback::noop, |value| send(update.request(value), to));
        let label = sentence(update.verb).trim_end_matches('.').to_owned();
        let disabled = parsed.is_none();
        html! { <button class="primary" data-testid="send-value" {disabled} {onclick}>{ label }</button> }
    };
    let read = |from| send(KVSOperation::Keyless(Keyless::Read), from);
    let servers: Vec<NodeId> = config.asked_ids().collect();
    html! { <>
        <div class="fields">
            <label>{ if counts { "Number" } else { "Value" } }
                <input data-testid="value" dir="auto" autocapitalize="off" autocomplete="off" spellcheck="false"
                    value={value.to_owned()} oninput={on_value}
                    aria-invalid={parsed.is_none().to_string()} />
            </label>
        </div>
        <div class="verbs">
            { for updates.iter().map(update_button) }
            <button data-testid="read" onclick={read(to)}>{ "Read" }</button>
        </div>
        if (2..=5).contains(&servers.len()) {
            <div class="verbs small" aria-label="One-click reads">
                { for servers.into_iter().map(|server| html! {
                    <button data-testid={format!("read-{}", player.names().name(server))}
                        onclick={read(Some(server))}>
                        { "Read from " }{ player.names().name(server) }
                    </button>
                }) }
            </div>
        }
    </> }
}

/// Parses a read of several keys, separated by spaces or commas. None if there are too many keys, none, or one that is
/// invalid.
fn several_keys(text: &str) -> Option<KVSOperation> {
    let words = text.split([' ', ',']).filter(|word| !word.is_empty());
    let keys: SortedSet<Key> = words.map(|word| Key::new(word).ok()).collect::<Option<_>>()?;
    (1..=KVSOperation::KEYS_MAX).contains(&keys.len()).then(|| KVSOperation::MGet(keys.into_iter().collect()))
}

fn default_target(player: &Player, index: u32) -> String {
    use kvs_process::routing::RoutingOptions;
    let config = player.config();
    if config.sharding.is_some() && config.proxy().is_none() {
        return "the key's owner".into();
    }
    let asked: Vec<NodeId> = config.asked_ids().collect();
    if let [only] = asked.as_slice() {
        return player.names().name(*only).into();
    }
    match config.routing {
        RoutingOptions::Sticky => {
            let own = asked.get(index as usize % asked.len().max(1)).copied().unwrap_or(NodeId(0));
            player.names().name(own).to_string() + " (default)"
        }
        RoutingOptions::RoundRobin => "the next one in turn".into(),
        RoutingOptions::Leader => "the leader".into(),
        RoutingOptions::Proxy => "the proxy".into(),
    }
}

fn traffic(player: &Player, send: &Callback<Command>) -> Html {
    let now = player.world().moment();
    let inputs = player.recording().inputs().iter().rev();
    let is_on = inputs
        .filter(|(at, _)| *at <= now)
        .find_map(|(_, input)| if let Input::Traffic(traffic) = input { Some(traffic.is_some()) } else { None })
        .unwrap_or(false);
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

/// Lists the requests that wait for a reply.
fn under_way(player: &Player) -> Html {
    let names = player.names();
    let clients = player.config().client_ids();
    let busy = clients.filter_map(|id| Some((id, player.world().node(id).as_client()?)));
    let lines = busy.filter_map(|(id, client)| {
        let (request, server) = client.pending()?;
        let queue = match client.waiting() {
            0 => String::new(),
            more => format!(", {more} more waiting"),
        };
        let text = format!("{} waits for {}: {}{queue}", names.name(id), names.name(server), request.op);
        let thought = player.last_operation_of(id).and_then(|operation| thought(player, operation));
        Some(html! { <li><bdi>{ text }</bdi>{ thought }</li> })
    });
    html! { <ul class="under-way" data-testid="under-way">{ for lines }</ul> }
}

/// Lists the last four operations that have ended, newest first.
fn recent(player: &Player) -> Html {
    let now = player.now();
    let ended = player
        .history()
        .latest(now)
        .filter(|operation| operation.ended.as_ref().is_some_and(|ended| ended.at <= now))
        .take(4);
    let rows: Vec<Html> = ended.map(|operation| row(player, operation)).collect();
    if rows.is_empty() {
        return html! { <p class="answers hint">{ "Replies will appear here." }</p> };
    }
    html! { <ol class="answers" data-testid="answers">{ for rows }</ol> }
}

fn row(player: &Player, operation: &Operation) -> Html {
    let Some(ended) = &operation.ended else { return html! {} };
    let (class, outcome) = match &ended.outcome {
        Outcome::Ok(response) if response.refusal().is_some() => ("unknown", response.to_string()),
        Outcome::Ok(response) => ("ok", response.to_string()),
        Outcome::Maybe => ("unknown", "unknown: it may or may not have happened".into()),
        Outcome::MaybeClosed => ("unknown", "unknown, but final: it already happened, or never will".into()),
        Outcome::Unavailable => ("unknown", "unavailable: no reply in time".into()),
    };
    html! {
        <li class={class}>
            <b>{ player.names().name(operation.client()) }</b>{ " " }
            <bdi>{ operation.op().to_string() }</bdi>{ " → " }<bdi class="outcome">{ outcome }</bdi>
            { thought(player, operation) }
        </li>
    }
}

/// Returns what the client can conclude about an operation. None if that is nothing, or if the store's clients aren't
/// clerks (MIT 6.5840).
pub fn thought(player: &Player, operation: &Operation) -> Option<Html> {
    let words = clerk_thoughts::thoughts(player, operation)?;
    Some(html! { <span class="thought" data-testid="thought">{ format!("“{words}”") }</span> })
}
