//! The forms for requests that only the Rabia store supports: queries about the set of keys, values that expire, atomic
//! batches, and subscriptions to changes.

use std::sync::Arc;

use kvs_core::storage::smr::KVStoreConfig;
use kvs_core::storage::smr::subscriptions::{Subscriber, Subscription};
use kvs_lesson::words::sentence;
use kvs_player::{Command, Player};
use kvs_process::message::Watch;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::options::parse_span;
use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::schedule::{ParseError, Schedule, Statement};
use yew::prelude::*;

use super::sender::RequestSender;
use crate::ui::library;
use crate::ui::panels::input::bind;
use crate::ui::shared_player::SharedPlayer;

#[derive(Properties, PartialEq)]
pub struct RabiaRequestsProps {
    pub player: SharedPlayer,
    pub sender: RequestSender,
    /// The key in the main request form, if it is valid.
    pub entered_key: Option<Key>,
    /// The value in the main request form, if it is valid.
    pub entered_value: Option<Value>,
}

/// Shows the forms for Rabia's extra requests. They appear below the main request form.
#[component]
pub fn RabiaRequests(props: &RabiaRequestsProps) -> Html {
    let ttl = use_state(|| String::from("2s"));
    let batch = use_state(|| String::from("put x=1, put y=1, get x"));
    let prefix = use_state(String::new);

    props.player.read(|player| {
        let store_config = player.config().values.downcast_ref::<KVStoreConfig>();
        let has_notifications = store_config.is_some_and(|config| config.enable_notifications);
        html! {
            <div class="commands" data-testid="commands">
                { batch_form(&batch, &props.sender) }
                if has_notifications {
                    { subscribe_form(&prefix, player, &props.sender) }
                    { subscriptions(player, &props.sender.send) }
                }
                { key_buttons(props.entered_key.clone(), &props.sender) }
                { expiry_form(&ttl, props) }
            </div>
        }
    })
}

fn key_buttons(entered_key: Option<Key>, sender: &RequestSender) -> Html {
    let exists = entered_key.map(KVSOperation::Exists);
    html! {
        <div class="verbs small">
            <button data-testid="exists" disabled={exists.is_none()} onclick={sender.on_click(exists)}>
                { "Key exists?" }
            </button>
            <button data-testid="list-keys" onclick={sender.on_click(Some(KVSOperation::ListKeys))}>{ "Keys" }</button>
            <button data-testid="size" onclick={sender.on_click(Some(KVSOperation::Size))}>{ "Size" }</button>
            <button data-testid="clear" onclick={sender.on_click(Some(KVSOperation::Clear))}>{ "Clear" }</button>
        </div>
    }
}

fn expiry_form(ttl: &UseStateHandle<String>, props: &RabiaRequestsProps) -> Html {
    let RabiaRequestsProps {
        sender,
        entered_key,
        entered_value,
        ..
    } = props;
    let span = parse_span(ttl.trim());
    let put_for = match (entered_key, entered_value, span) {
        (Some(key), Some(value), Some(span)) => Some(KVSOperation::PutFor(key.clone(), value.clone(), span)),
        _ => None,
    };
    html! { <>
        <div class="fields several">
            <label>{ "Value expires after" }
                <input data-testid="ttl" autocapitalize="off" autocomplete="off" spellcheck="false"
                    value={(**ttl).clone()} oninput={bind(ttl)}
                    aria-invalid={span.is_none().to_string()} />
            </label>
            <button data-testid="put-for" disabled={put_for.is_none()} onclick={sender.on_click(put_for)}>
                { "Put with expiry" }
            </button>
        </div>
        if span.is_none() { <p class="trouble">{ "Enter a time such as 2s or 500ms." }</p> }
    </> }
}

fn batch_form(batch: &UseStateHandle<String>, sender: &RequestSender) -> Html {
    let parsed_batch = parse_batch(batch);
    html! { <>
        <div class="fields several">
            <label>{ "Batch: all commands, or none" }
                <input data-testid="batch" dir="auto" autocapitalize="off" autocomplete="off"
                    spellcheck="false" value={(**batch).clone()} oninput={bind(batch)}
                    aria-invalid={parsed_batch.is_err().to_string()} />
            </label>
            <button data-testid="run-batch" disabled={parsed_batch.is_err()}
                onclick={sender.on_click(parsed_batch.as_ref().ok().cloned())}>
                { "Run the batch" }
            </button>
        </div>
        if let Err(error) = &parsed_batch { <p class="trouble">{ error.to_string() }</p> }
    </> }
}

fn subscribe_form(prefix: &UseStateHandle<String>, player: &Player, sender: &RequestSender) -> Html {
    let names = player.names();
    let client = sender.client;

    // Unless the user has chosen a server, the client subscribes at the server that it contacts first.
    let servers = player.config().servers;
    let client_index = client.0.saturating_sub(servers);
    let server = player
        .sim()
        .connection_of(client)
        .unwrap_or(NodeId(client_index % servers.max(1)));

    let parsed_prefix = Key::new(prefix.trim());
    let subscribe = parsed_prefix.clone().ok().map(|prefix| {
        let watch = Watch {
            server,
            prefix,
            is_on: true,
        };
        send_watch(&sender.send, client, watch)
    });
    html! { <>
        <div class="fields several">
            <label>{ "Subscribe to keys that begin with" }
                <input data-testid="prefix" dir="auto" autocapitalize="off" autocomplete="off"
                    spellcheck="false" placeholder="all keys" value={(**prefix).clone()}
                    oninput={bind(prefix)}
                    aria-invalid={parsed_prefix.is_err().to_string()} />
            </label>
            <button data-testid="subscribe" disabled={subscribe.is_none()}
                onclick={subscribe.unwrap_or_default()}>
                { format!("Subscribe {} at {}", names.name(client), names.name(server)) }
            </button>
        </div>
        if let Err(error) = &parsed_prefix { <p class="trouble">{ sentence(&error.to_string()) }</p> }
    </> }
}

/// Lists the subscriptions of all clients, with their latest notifications.
fn subscriptions(player: &Player, send: &Callback<Command>) -> Html {
    let mut rows = Vec::new();
    for id in player.config().client_ids() {
        let Some(client) = player.world().node(id).as_client() else {
            continue;
        };
        let Some(subscriber) = client.library::<Subscriber>() else {
            continue;
        };
        for subscription in subscriber.subscriptions() {
            rows.push(subscription_row(player, id, subscription, send));
        }
    }
    html! { if !rows.is_empty() { <ul class="subscriptions" data-testid="subscriptions">{ for rows }</ul> } }
}

fn subscription_row(player: &Player, client: NodeId, subscription: &Subscription, send: &Callback<Command>) -> Html {
    let Subscription {
        server, prefix, latest, ..
    } = subscription;
    let names = player.names();
    let keys = if prefix.as_str().is_empty() {
        String::from("all keys")
    } else {
        format!("{prefix}…")
    };
    let watch = Watch {
        server: *server,
        prefix: prefix.clone(),
        is_on: false,
    };
    let stop = send_watch(send, client, watch);
    html! {
        <li>
            <span>
                <b>{ names.name(client) }</b>{ " subscribed at " }{ names.name(*server) }{ " to " }<bdi>{ keys }</bdi>
            </span>
            <button class="quiet" onclick={stop}>{ "Stop" }</button>
            <ol>{ for latest.iter().map(|notice| html! { <li><bdi>{ notice.to_string() }</bdi></li> }) }</ol>
        </li>
    }
}

/// Returns a click handler that starts or stops a subscription.
fn send_watch(send: &Callback<Command>, client: NodeId, watch: Watch) -> Callback<MouseEvent> {
    let watch = Arc::new(watch);
    send.reform(move |_| {
        Command::input(Input::Watch {
            client,
            watch: watch.clone(),
        })
    })
}

#[derive(Debug, thiserror::Error)]
enum ParseBatchError {
    #[error("{}", sentence(&.0.problem.to_string()))]
    Syntax(#[from] ParseError),
    #[error("Enter one or more commands, such as put x=1, delete y.")]
    NotABatch,
}

/// Parses a list of commands, such as `put x=1, delete y`, by wrapping it in a schedule with a single statement.
fn parse_batch(text: &str) -> Result<KVSOperation, ParseBatchError> {
    let source = format!("zoo smr\nbatch {{ {} }}", text.replace(['\n', '\r'], " "));
    let schedule = Schedule::parse(&source, library().catalog())?;

    // The text is inserted without escaping, so a `}` in it could end the batch and append more to the statement, such
    // as a target server or an expected reply. Accept only a plain batch.
    if let Some(line) = schedule.lines.first()
        && let Statement::Call { call, expect: None, .. } = &line.statement
        && call.to.is_none()
        && matches!(&call.op, KVSOperation::Batch(commands) if !commands.is_empty())
    {
        Ok(call.op.clone())
    } else {
        Err(ParseBatchError::NotABatch)
    }
}
