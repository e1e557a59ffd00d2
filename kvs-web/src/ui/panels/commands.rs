use std::sync::Arc;

use kvs_core::storage::smr::KVStoreConfig;
use kvs_core::storage::smr::subscriptions::{Subscriber, Subscription};
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::words::sentence;
use kvs_process::message::{Call, Watch};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::options::parse_span;
use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::schedule::{Schedule, Statement};
use yew::prelude::*;

use super::value_of;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct CommandsProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
    /// The client that sends the requests.
    pub client: NodeId,
    /// The server that the user has chosen. None if the client chooses.
    pub to: Option<NodeId>,
    pub keyed: Option<Key>,
    pub value: Option<Value>,
}

/// Sends requests that only the Rabia store supports: expiring values, lists of keys, batches and subscriptions.
#[component]
pub fn Commands(props: &CommandsProps) -> Html {
    let ttl = use_state(|| String::from("2s"));
    let batch = use_state(|| String::from("put x=1, put y=1, get x"));
    let prefix = use_state(String::new);
    let set = |state: &UseStateHandle<String>| {
        let state = state.clone();
        Callback::from(move |event: InputEvent| state.set(value_of(&event)))
    };
    let (client, to) = (props.client, props.to);
    let ask = |op: Option<KVSOperation>| {
        let send = props.send.clone();
        Callback::from(move |_: MouseEvent| {
            if let Some(op) = op.clone() {
                send.emit(Command::Input(Input::Call { client, call: Arc::new(Call { op, to }) }));
            }
        })
    };
    let span = parse_span(ttl.trim());
    let put_for = props.keyed.clone().zip(props.value.clone()).zip(span);
    let put_for = put_for.map(|((key, value), span)| KVSOperation::PutFor(key, value, span));
    let exists = props.keyed.clone().map(KVSOperation::Exists);
    let parsed_batch = batch_of(&batch);
    let parsed_prefix = Key::new(prefix.trim());
    props.store.read(|player| {
        let names = player.names();
        let smr = player.config().values.downcast_ref::<KVStoreConfig>();
        // If the user has chosen no server, the client subscribes at the one that it contacts first.
        let servers = player.config().servers;
        let server = to.unwrap_or(NodeId(client.0.saturating_sub(servers) % servers.max(1)));
        let watch = |server: NodeId, prefix: Key, client: NodeId, is_on: bool| {
            let watch = Arc::new(Watch { server, prefix, is_on });
            props.send.reform(move |_: MouseEvent| Command::Input(Input::Watch { client, watch: watch.clone() }))
        };
        let subscribe = parsed_prefix.clone().ok().map(|prefix| watch(server, prefix, client, true));
        html! {
            <div class="commands" data-testid="commands">
                <div class="verbs small">
                    <button data-testid="exists" disabled={exists.is_none()} onclick={ask(exists)}>
                        { "Key exists?" }
                    </button>
                    <button data-testid="list-keys" onclick={ask(Some(KVSOperation::ListKeys))}>{ "Keys" }</button>
                    <button data-testid="size" onclick={ask(Some(KVSOperation::Size))}>{ "Size" }</button>
                    <button data-testid="clear" onclick={ask(Some(KVSOperation::Clear))}>{ "Clear" }</button>
                </div>
                <div class="fields several">
                    <label>{ "Value expires after" }
                        <input data-testid="ttl" autocapitalize="off" autocomplete="off" spellcheck="false"
                            value={(*ttl).clone()} oninput={set(&ttl)}
                            aria-invalid={span.is_none().to_string()} />
                    </label>
                    <button data-testid="put-for" disabled={put_for.is_none()} onclick={ask(put_for)}>
                        { "Put with expiry" }
                    </button>
                </div>
                if span.is_none() { <p class="trouble">{ "Enter a time such as 2s or 500ms." }</p> }
                <div class="fields several">
                    <label>{ "Batch: all commands, or none" }
                        <input data-testid="batch" dir="auto" autocapitalize="off" autocomplete="off"
                            spellcheck="false" value={(*batch).clone()} oninput={set(&batch)}
                            aria-invalid={parsed_batch.is_err().to_string()} />
                    </label>
                    <button data-testid="run-batch" disabled={parsed_batch.is_err()}
                        onclick={ask(parsed_batch.clone().ok())}>
                        { "Run the batch" }
                    </button>
                </div>
                if let Err(problem) = &parsed_batch { <p class="trouble">{ problem }</p> }
                if smr.is_some_and(|smr| smr.enable_notifications) {
                    <div class="fields several">
                        <label>{ "Subscribe to keys that begin with" }
                            <input data-testid="prefix" dir="auto" autocapitalize="off" autocomplete="off"
                                spellcheck="false" placeholder="all keys" value={(*prefix).clone()}
                                oninput={set(&prefix)}
                                aria-invalid={parsed_prefix.is_err().to_string()} />
                        </label>
                        <button data-testid="subscribe" disabled={subscribe.is_none()}
                            onclick={subscribe.unwrap_or_default()}>
                            { format!("Subscribe {} at {}", names.name(client), names.name(server)) }
                        </button>
                    </div>
                    if let Err(error) = &parsed_prefix { <p class="trouble">{ sentence(&error.to_string()) }</p> }
                    { subscriptions(player, &watch) }
                }
            </div>
        }
    })
}

/// Lists all subscriptions with their latest notifications.
fn subscriptions(player: &Player, watch: &dyn Fn(NodeId, Key, NodeId, bool) -> Callback<MouseEvent>) -> Html {
    let names = player.names();
    let clients = player.config().client_ids();
    let clients = clients.filter_map(|id| Some((id, player.world().node(id).as_client()?)));
    let row = |client: NodeId, one: &Subscription| {
        let of = if one.prefix.as_str().is_empty() { String::from("all keys") } else { format!("{}…", one.prefix) };
        let stop = watch(one.server, one.prefix.clone(), client, false);
        html! {
            <li>
                <span>
                    <b>{ names.name(client) }</b>{ " subscribed at " }{ names.name(one.server) }{ " to " }<bdi>
                    { of }</bdi>
                </span>
                <button class="quiet" onclick={stop}>{ "Stop" }</button>
                <ol>{ for one.latest.iter().map(|notice| html! { <li><bdi>{ notice.to_string() }</bdi></li> }) }</ol>
            </li>
        }
    };
    let rows: Vec<Html> = clients
        .filter_map(|(id, client)| Some((id, client.library::<Subscriber>()?)))
        .flat_map(|(id, subscriber)| subscriber.subscriptions().iter().map(move |one| (id, one)))
        .map(|(id, one)| row(id, one))
        .collect();
    html! { if !rows.is_empty() { <ul class="subscriptions" data-testid="subscriptions">{ for rows }</ul> } }
}

/// Parses a batch. The error is one sentence.
fn batch_of(text: &str) -> Result<KVSOperation, String> {
    // Uses the parser for schedules, and rejects every statement that isn't a batch.
    let line = format!("zoo smr\nbatch {{ {} }}", text.replace(['\n', '\r'], " "));
    let schedule = Schedule::parse(&line, library().catalog()).map_err(|error| sentence(&error.problem.to_string()))?;
    let call = schedule.lines.into_iter().next().and_then(|line| match line.statement {
        Statement::Call { call, expect: None, .. } if call.to.is_none() => Some(call.op.clone()),
        _ => None,
    });
    match call {
        Some(KVSOperation::Batch(commands)) if !commands.is_empty() => Ok(KVSOperation::Batch(commands)),
        _ => Err(String::from("Enter one or more commands, such as put x=1, delete y.")),
    }
}
