//! The fields and buttons for the common requests.
//!
//! Most stores get a key, a value, and buttons such as Put and Get. A store that holds a single object, such as a set
//! or a counter, gets a button for each of its updates instead. The fields are parsed in every render, and a button is
//! disabled while a field that it needs is invalid.

use std::ops::RangeInclusive;

use kvs_lesson::words::sentence;
use kvs_player::Player;
use kvs_process::client::ClientNode;
use kvs_process::data::SortedSet;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Keyless, ObjectModel, OperationKind, TooLong, UpdateType, Value, Version};
use kvs_process::process::NodeId;
use kvs_sim::Input;
use yew::prelude::*;

use super::sender::RequestSender;
use crate::ui::panels::input::bind;
use crate::ui::shared_player::SharedPlayer;

/// Each server gets its own read button if the number of servers is in this range.
const SERVERS_WITH_READ_BUTTONS: RangeInclusive<usize> = 2..=5;

/// The text that the user has typed into each field.
pub(super) struct RequestFields {
    key: UseStateHandle<String>,
    value: UseStateHandle<String>,
    /// The keys of a multi-key read.
    keys: UseStateHandle<String>,
    /// The version that a conditional put replaces.
    version: UseStateHandle<String>,
    /// The value that a compare-and-set expects.
    only_if: UseStateHandle<String>,
}

/// A hook that keeps the text of the form's fields. They start with the latest key, and a value that is new.
#[hook]
pub(super) fn use_fields(player: &SharedPlayer) -> RequestFields {
    RequestFields {
        key: use_state(|| player.read(latest_key)),
        value: use_state(|| (player.read(count_writes) + 1).to_string()),
        keys: use_state(|| String::from("x y")),
        version: use_state(String::new),
        only_if: use_state(String::new),
    }
}

fn latest_key(player: &Player) -> String {
    let key = player
        .history()
        .latest(player.now())
        .find_map(|operation| operation.op().key());
    key.map_or("x", Key::as_str).into()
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

/// Renders the sections of the form from the current text of its fields.
pub(super) struct RequestForm<'a> {
    player: &'a Player,
    fields: &'a RequestFields,
    sender: &'a RequestSender,
    key: Result<Key, TooLong>,
    value: Result<Value, TooLong>,
}

impl<'a> RequestForm<'a> {
    pub(super) fn new(player: &'a Player, fields: &'a RequestFields, sender: &'a RequestSender) -> Self {
        Self {
            player,
            fields,
            sender,
            key: Key::new(&fields.key),
            value: Value::new(&fields.value),
        }
    }

    /// The entered key, if it is valid.
    pub(super) fn key(&self) -> Option<Key> {
        self.key.clone().ok()
    }

    /// The entered value, if it is valid.
    pub(super) fn value(&self) -> Option<Value> {
        self.value.clone().ok()
    }

    /// Renders the fields and buttons for a single read or write.
    pub(super) fn basic_requests(&self) -> Html {
        if self.player.config().workload().has_keys() {
            self.key_value_requests()
        } else {
            self.object_requests()
        }
    }

    fn key_value_requests(&self) -> Html {
        let sender = self.sender;
        let put = self.put_operation();
        let get = self.key().map(KVSOperation::Get);
        let delete = self.key().map(KVSOperation::Delete);
        html! { <>
            { self.key_value_fields() }
            if self.player.config().has_transactions() { { self.transaction_buttons() } }
            if let Err(error) = &self.key { { length_error(error) } }
            if let Err(error) = &self.value { { length_error(error) } }
            <div class="verbs">
                <button class="primary" data-testid="put" disabled={put.is_none()} onclick={sender.on_click(put)}>
                    { "Put" }
                </button>
                <button data-testid="get" disabled={get.is_none()} onclick={sender.on_click(get)}>{ "Get" }</button>
                if self.supports(OperationKind::Delete) {
                    <button data-testid="delete" disabled={delete.is_none()} onclick={sender.on_click(delete)}>
                        { "Delete" }
                    </button>
                }
            </div>
        </> }
    }

    fn key_value_fields(&self) -> Html {
        let RequestFields {
            key,
            value,
            version,
            only_if,
            ..
        } = self.fields;
        let is_version_invalid = self.version_text().is_some_and(|text| Version::parse(text).is_none());
        html! { <>
            <div class="fields">
                <label>{ "Key" }
                    <input data-testid="key" dir="auto" autocapitalize="off" autocomplete="off" spellcheck="false"
                        value={(**key).clone()} oninput={bind(key)}
                        aria-invalid={self.key.is_err().to_string()} />
                </label>
                <label>{ "Value" }
                    <input data-testid="value" dir="auto" autocapitalize="off" autocomplete="off"
                        spellcheck="false" value={(**value).clone()} oninput={bind(value)}
                        aria-invalid={self.value.is_err().to_string()} />
                </label>
                if self.supports(OperationKind::CompareAndSet) {
                    <label title="Writes only if the key currently has this value. Leave it empty to always write.">
                        { "only if it is" }
                        <input data-testid="only-if" autocapitalize="off" autocomplete="off" spellcheck="false"
                            placeholder="anything" size="6"
                            value={(**only_if).clone()} oninput={bind(only_if)} />
                    </label>
                }
                if self.supports(OperationKind::ConditionalPut) {
                    <label title="A put names the version that it replaces. 0 creates a new key. Leave it empty \
                                  to use the version that this client last read or wrote.">
                        { "Replaces" }
                        <input data-testid="version" autocapitalize="off" autocomplete="off" spellcheck="false"
                            placeholder="last read" size="6"
                            value={(**version).clone()} oninput={bind(version)}
                            aria-invalid={is_version_invalid.to_string()} />
                    </label>
                }
            </div>
            if let Err(error) = Value::new(only_if) {
                { length_error(&error) }
            }
            if is_version_invalid {
                <p class="trouble">{ "Enter a version such as 3, or 0 for a new key." }</p>
            }
        </> }
    }

    /// Returns the request for the Put button. It is conditional if the user has entered a version or an old value.
    fn put_operation(&self) -> Option<KVSOperation> {
        let key = self.key()?;
        let value = self.value()?;
        if let Some(version) = self.version_text() {
            return Some(KVSOperation::PutIf(key, value, Version::parse(version)?));
        }
        if self.supports(OperationKind::CompareAndSet) && !self.fields.only_if.is_empty() {
            let expected = Value::new(&self.fields.only_if).ok()?;
            return Some(KVSOperation::Cas(key, expected, value));
        }
        Some(KVSOperation::Put(key, value))
    }

    /// The entered version without a leading `v`, or `None` if the field is empty or the store has no versions.
    fn version_text(&self) -> Option<&str> {
        let text = self.fields.version.trim().trim_start_matches('v');
        if self.supports(OperationKind::ConditionalPut) && !text.is_empty() {
            Some(text)
        } else {
            None
        }
    }

    fn transaction_buttons(&self) -> Html {
        let is_open = self
            .player
            .world()
            .node(self.sender.client)
            .as_client()
            .is_some_and(ClientNode::is_in_transaction);
        let button = |testid, op, label, is_enabled: bool| {
            let onclick = self.sender.on_click_to(KVSOperation::Transaction(op), None);
            html! { <button data-testid={testid} disabled={!is_enabled} {onclick}>{ label }</button> }
        };
        let hint = if is_open {
            "Other clients don't see this client's changes yet."
        } else {
            "Several requests that take effect together, or not at all."
        };
        html! {
            <div class="verbs" role="group" aria-label="Transaction">
                { button("begin", TransactionOp::Begin, "Begin", !is_open) }
                { button("commit", TransactionOp::Commit, "Commit", is_open) }
                { button("abort", TransactionOp::Abort, "Abort", is_open) }
                <span class="hint">{ hint }</span>
            </div>
        }
    }

    /// Renders the form for a store that holds a single object, such as a set or a counter. Each update button uses the
    /// entered value as its argument.
    fn object_requests(&self) -> Html {
        let config = self.player.config();
        let is_counter = config.workload().model() == Some(ObjectModel::Counter);
        let argument = self
            .value()
            .filter(|value| !is_counter || value.as_str().parse::<i64>().is_ok());
        let updates = config
            .workload()
            .object()
            .map(|object| object.updates)
            .unwrap_or_default();
        let read = KVSOperation::Keyless(Keyless::Read);
        let servers: Vec<NodeId> = config.entry_points().collect();

        html! { <>
            <div class="fields">
                <label>{ if is_counter { "Number" } else { "Value" } }
                    <input data-testid="value" dir="auto" autocapitalize="off" autocomplete="off" spellcheck="false"
                        value={(*self.fields.value).clone()} oninput={bind(&self.fields.value)}
                        aria-invalid={argument.is_none().to_string()} />
                </label>
            </div>
            <div class="verbs">
                { for updates.iter().map(|update| self.update_button(update, argument.clone())) }
                <button data-testid="read" onclick={self.sender.on_click(Some(read.clone()))}>{ "Read" }</button>
            </div>
            { self.read_buttons(&servers, &read, "read", "Read from ") }
        </> }
    }

    fn update_button(&self, update: &UpdateType, argument: Option<Value>) -> Html {
        let label = sentence(update.verb).trim_end_matches('.').to_owned();
        let disabled = argument.is_none();
        let onclick = self.sender.on_click(argument.map(|value| update.request(value)));
        html! { <button class="primary" data-testid="send-value" {disabled} {onclick}>{ label }</button> }
    }

    /// Renders the controls that read a list of keys, or all keys of one server.
    pub(super) fn multi_key_reads(&self) -> Html {
        let multi_get = parse_multi_get(&self.fields.keys);
        let server = self.player.sim().connection_of(self.sender.client).unwrap_or(NodeId(0));
        html! { <>
            <div class="fields several">
                <label>{ "Several keys" }
                    <input data-testid="keys" dir="auto" autocapitalize="off" autocomplete="off" spellcheck="false"
                        value={(*self.fields.keys).clone()} oninput={bind(&self.fields.keys)}
                        aria-invalid={multi_get.is_none().to_string()} />
                </label>
                <button data-testid="mget" disabled={multi_get.is_none()} onclick={self.sender.on_click(multi_get)}>
                    { "Get these keys" }
                </button>
            </div>
            <div class="verbs small">
                <button data-testid="getall" onclick={self.sender.on_click_to(KVSOperation::GetAll, Some(server))}>
                    { "Get all keys of " }{ self.player.names().name(server) }
                </button>
            </div>
        </> }
    }

    /// Renders a "Get from …" button for each replica, which reads the entered key from that replica. Returns `None`
    /// for a sharded store.
    pub(super) fn get_from_each_replica(&self) -> Option<Html> {
        let config = self.player.config();
        if config.sharding.is_some() {
            return None;
        }

        let get = KVSOperation::Get(self.key()?);
        let world = self.player.world();
        let replicas: Vec<NodeId> = config
            .server_ids()
            .filter(|&id| world.node(id).as_server().is_some())
            .collect();
        self.read_buttons(&replicas, &get, "get", "Get from ")
    }

    /// Renders one button per server, which sends the request `read` to that server. The server's name is appended to
    /// `testid` and `label`.
    fn read_buttons(&self, servers: &[NodeId], read: &KVSOperation, testid: &str, label: &str) -> Option<Html> {
        if !SERVERS_WITH_READ_BUTTONS.contains(&servers.len()) {
            return None;
        }

        let buttons = servers.iter().map(|&server| {
            let name = self.player.names().name(server);
            let onclick = self.sender.on_click_to(read.clone(), Some(server));
            html! { <button data-testid={format!("{testid}-{name}")} {onclick}>{ label }{ name }</button> }
        });
        Some(html! { <div class="verbs small" aria-label="One-click reads">{ for buttons }</div> })
    }

    fn supports(&self, kind: OperationKind) -> bool {
        self.player.config().supports(kind)
    }
}

fn length_error(error: &TooLong) -> Html {
    html! { <p class="trouble">{ sentence(&error.to_string()) }</p> }
}

/// Parses keys that are separated by spaces or commas. Returns `None` if the list is empty or too long, or if a key is
/// invalid.
fn parse_multi_get(text: &str) -> Option<KVSOperation> {
    let words = text.split([' ', ',']).filter(|word| !word.is_empty());
    let keys: SortedSet<Key> = words.map(|word| Key::new(word).ok()).collect::<Option<_>>()?;
    (1..=KVSOperation::KEYS_MAX)
        .contains(&keys.len())
        .then(|| KVSOperation::MGet(keys.into_iter().collect()))
}
