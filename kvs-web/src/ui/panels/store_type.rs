//! The bar in which the user picks a store, or composes one from parts.
//!
//! A menu has the named stores. Next to it is the store as a Rust type, `KVSServer<V, Storage, Router>`, in which each
//! type parameter opens a menu of replacements.

use kvs_player::Command;
use kvs_process::options::OptionValue;
use kvs_process::random::Probability;
use kvs_process::store::{ClusterConfig, Store};
use kvs_sim::words::counted;
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::menu::menu;
use crate::model::compare::Side;
use crate::model::zoo::PRESETS;
use crate::model::zoo::parts::{PartChoice, StoreType, TypeSlot};
use crate::ui::library;

const CLIENT_COUNTS: &[&str] = &["2", "3", "4"];
const LOSSES: &[&str] = &["0%", "10%", "30%", "50%"];

#[derive(Properties)]
pub struct TypeBarProps {
    pub config: ClusterConfig,
    pub side: Side,
    pub send: Callback<Command>,
    /// Opens the store with the given name. If `None`, the presets are plain links, so that the browser's Back button
    /// returns to the previous store.
    pub on_open: Option<Callback<&'static str>>,
}

impl TypeBarProps {
    /// Returns an element ID for a menu that differs from that on the other side of a comparison.
    fn menu_id(&self, name: &str) -> String {
        match self.side {
            Side::First => name.into(),
            Side::Second => format!("{name}-2"),
        }
    }
}

impl PartialEq for TypeBarProps {
    fn eq(&self, other: &Self) -> bool {
        // Ignore the callbacks: they are recreated in every render, but their behavior never changes.
        self.config == other.config && self.on_open.is_some() == other.on_open.is_some()
    }
}

/// Shows the menu of stores, and the current store as a `KVSServer<…>` type. If the store can't be written as that
/// type, its description is shown instead.
#[component]
pub fn TypeBar(props: &TypeBarProps) -> Html {
    let config = &props.config;
    let (copy_status, copy) = use_clipboard();
    let contents = if let Some(store_type) = StoreType::from_config(config, library().catalog()) {
        let program = store_type.program();
        let onclick = copy.reform(move |_: MouseEvent| (program.clone(), "Copied."));
        html! { <>
            { signature(&store_type, props) }
            <div class="copy">{ copy_status }<button data-testid="copy-rust" {onclick}>{ "Copy as Rust" }</button></div>
        </> }
    } else {
        html! { <><p>{ config.introduction().summary }</p>{ setting_menus(props) }</> }
    };
    html! { <>{ store_menu(props) }<div class="type-bar">{ contents }</div></> }
}

#[derive(Properties)]
pub struct CompareMenuProps {
    pub config: ClusterConfig,
    pub on_choose: Callback<ClusterConfig>,
}

impl PartialEq for CompareMenuProps {
    fn eq(&self, other: &Self) -> bool {
        self.config == other.config
    }
}

/// Shows the menu of the stores that can be put beside the one in `config`, beginning with a copy of it.
#[component]
pub fn CompareMenu(CompareMenuProps { config, on_choose }: &CompareMenuProps) -> Html {
    let item = |store: ClusterConfig, title: &'static str, hint: &'static str| {
        let name = store.name();
        let onclick = on_choose.reform(move |_| store.clone());
        html! { <button data-versus={name} {onclick}><b>{ title }</b><small>{ hint }</small></button> }
    };
    let (built_in, _) = stores();
    let others = built_in.into_iter().filter(|store| store.name != config.name());
    let hint = "Then choose other values, such as last write wins, or another option.";
    let items = html! { <>
        { item(config.clone(), "The same store, with one change", hint) }
        { for others.map(|store| item(store.config(), store.title, gist(store))) }
    </> };
    menu("versus", "opens", "Compare with…".into(), items)
}

/// Returns the built-in stores, with the presets first, and the other stores of the catalog.
fn stores() -> (Vec<&'static Store>, Vec<&'static Store>) {
    let mut stores: Vec<&Store> = library().catalog().stores().iter().collect();
    stores.sort_by_key(|store| PRESETS.iter().take_while(|preset| **preset != store.name).count());
    // A store counts as built in if it has an opening, which is the schedule that the playground plays first.
    stores.into_iter().partition(|store| !store.opening.is_empty())
}

/// Renders the menu of all stores, with the presets first.
fn store_menu(props: &TypeBarProps) -> Html {
    let config = &props.config;
    let on_open = props.on_open.as_ref();
    // Some stores let the user replace their protocol, so the shards of "Sharded Raft" may no longer run Raft.
    let fits_title =
        config.info().protocols.is_none() || config.protocol.part() == config.store_defaults().protocol.part();
    let title = if fits_title { config.info().title } else { "Your store" };

    let (built_in, others) = stores();
    let link = |store: &Store| store_link(store, fits_title && store.name == config.name(), on_open);
    let items = html! { <>
        { for built_in.into_iter().map(link) }
        if !others.is_empty() && on_open.is_none() {
            <details><summary>{ "Other stores on this site" }</summary>{ for others.into_iter().map(link) }</details>
        }
    </> };
    html! {
        <nav class="presets" aria-label="Stores" data-testid="store" data-shown={config.name()}>
            { menu(props.menu_id("stores"), "opens", title.into(), items) }
        </nav>
    }
}

/// Renders the menus for the number of clients, and for the share of messages that the links lose.
fn setting_menus(props: &TypeBarProps) -> Html {
    let TypeBarProps { config, send, .. } = props;
    let option_menu = |name: &'static str, label: String, values: &[&'static str], unit: &'static str| {
        let current = config.option(name).map(|value| value.to_string());
        let choices = values.iter().map(|&value| {
            let is_chosen = current.as_deref() == Some(value);
            let onclick = send.reform(move |_| Command::SetOption {
                name,
                value: value.into(),
            });
            html! { <button aria-pressed={is_chosen.to_string()} {onclick}>{ value }{ unit }</button> }
        });
        menu(props.menu_id(name), "quiet opens", label.into(), choices.collect())
    };
    let loss = match config.links.loss {
        Probability::NEVER => "no loss".into(),
        loss => format!("{} loss", OptionValue::Percent(loss)),
    };
    html! { <>
        { option_menu("clients", counted(config.clients as usize, "client"), CLIENT_COUNTS, "") }
        { option_menu("loss", loss, LOSSES, " of messages are lost") }
    </> }
}

fn store_link(store: &Store, is_current: bool, on_open: Option<&Callback<&'static str>>) -> Html {
    let name = store.name;
    let current = is_current.then_some("true");
    let label = html! { <><b>{ store.title }</b><small>{ gist(store) }</small></> };
    match on_open {
        Some(on_open) => html! {
            <button aria-current={current} data-store={name} onclick={on_open.reform(move |_| name)}>{ label }</button>
        },
        None => html! {
            <a class="button" href={format!("#{name}")} aria-current={current} data-store={name}>{ label }</a>
        },
    }
}

/// Returns the first sentence of a store's summary.
fn gist(store: &Store) -> &'static str {
    store.summary.split_inclusive(". ").next().unwrap_or_default()
}

/// Renders the Rust type, with a menu for each part.
fn signature(store_type: &StoreType<'_>, props: &TypeBarProps) -> Html {
    let choices = |slot| {
        store_type
            .choices(slot)
            .into_iter()
            .map(|choice| choice_button(choice, &props.send))
            .collect::<Html>()
    };

    let part = |id, slot| menu(props.menu_id(id), "part", store_type.name(slot).into(), choices(slot));

    let is_sharded = store_type.parts.shards.is_some();
    let shards = if is_sharded {
        store_type.name(TypeSlot::Shards)
    } else {
        "no shards".into()
    };
    let replicas = counted(store_type.replicas() as usize, "replica");
    html! {
        <div class="signature" role="group" aria-label="The type of the store" data-testid="type" translate="no">
            <div>{ "KVSServer<" }{ part("values", TypeSlot::Values) }{ "," }</div>
            <div>
                { is_sharded.then_some("Sharded<") }
                { part("storage", TypeSlot::Storage) }
                { if is_sharded { ">," } else { "," } }
            </div>
            <div>{ part("router", TypeSlot::Router) }{ ">" }</div>
            if !store_type.choices(TypeSlot::Replicas).is_empty() {
                { menu(props.menu_id("replicas"), "quiet opens", replicas.into(), choices(TypeSlot::Replicas)) }
            }
            { menu(props.menu_id("shards"), "quiet opens", shards.into(), choices(TypeSlot::Shards)) }
            { setting_menus(props) }
        </div>
    }
}

/// Renders the menu item for one choice of part. If the part doesn't fit the store, the item says why. It then uses
/// `aria-disabled` rather than `disabled`, so that it stays focusable and screen readers can read the reason.
fn choice_button(choice: PartChoice, send: &Callback<Command>) -> Html {
    let PartChoice { name, is_chosen, .. } = choice;
    let is_refused = choice.store.is_err();
    let (description, onclick) = match choice.store {
        Ok(_) if is_chosen => (choice.description, None),
        Ok(store) => {
            let compose = send.reform(move |_: MouseEvent| Command::Reconfigure(Box::new(store.clone())));
            (choice.description, Some(compose))
        }
        Err(why) => (why.to_string(), None),
    };
    html! {
        <button aria-pressed={is_chosen.to_string()} aria-disabled={is_refused.to_string()} data-part={name.clone()}
            {onclick}><code>{ name }</code><small>{ description }</small></button>
    }
}
