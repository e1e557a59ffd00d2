//! The bar in which the user picks a store, or composes one from parts.
//!
//! The first row has the presets. The second row shows the store as a Rust type, `KVSServer<V, Storage, Router>`, in
//! which each type parameter opens a menu of replacements.

use kvs_draw::command::Command;
use kvs_process::store::{ClusterConfig, Store};
use yew::prelude::*;

use super::clipboard::use_clipboard;
use super::menu::menu;
use crate::model::zoo::PRESETS;
use crate::model::zoo::parts::{PartChoice, StoreType, TypeSlot};
use crate::ui::library;

#[derive(Properties)]
pub struct TypeBarProps {
    pub config: ClusterConfig,
    pub send: Callback<Command>,
    /// Opens the store with the given name. If `None`, the presets are plain links, so that the browser's Back button
    /// returns to the previous store.
    pub on_open: Option<Callback<&'static str>>,
}

impl PartialEq for TypeBarProps {
    fn eq(&self, other: &Self) -> bool {
        // Ignore the callbacks: they are recreated in every render, but their behavior never changes.
        self.config == other.config
    }
}

/// Shows the preset stores, and the current store as a `KVSServer<…>` type. If the store can't be written as that type,
/// its description is shown instead.
#[component]
pub fn TypeBar(TypeBarProps { config, send, on_open }: &TypeBarProps) -> Html {
    let (copy_status, copy) = use_clipboard();
    let contents = if let Some(store_type) = StoreType::from_config(config, library().catalog()) {
        let program = store_type.program();
        let onclick = copy.reform(move |_: MouseEvent| (program.clone(), "Copied."));
        html! { <>
            { signature(&store_type, send) }
            <div class="copy">{ copy_status }<button data-testid="copy-rust" {onclick}>{ "Copy as Rust" }</button></div>
        </> }
    } else {
        html! { <p>{ config.introduction().summary }</p> }
    };
    html! { <>{ presets(config, on_open.as_ref()) }<div class="type-bar">{ contents }</div></> }
}

/// Renders the presets, and a menu with all other stores.
fn presets(config: &ClusterConfig, on_open: Option<&Callback<&'static str>>) -> Html {
    // Only highlight the current store if its title is still accurate. Some stores let the user replace their protocol,
    // so the shards of "Sharded Raft" may no longer run Raft.
    let fits_title =
        config.info().protocols.is_none() || config.protocol.part() == config.store_defaults().protocol.part();
    let links = StoreLinks {
        current: fits_title.then_some(config.name()),
        on_open,
    };
    let available = PRESETS
        .iter()
        .filter(|(name, _)| library().catalog().find(name).is_some());
    html! {
        <nav class="presets" aria-label="Stores" data-testid="store" data-shown={config.name()}>
            { for available.map(|(name, title)| links.link(name, (*title).into())) }
            if fits_title && !is_preset(config.name()) {
                { links.link(config.name(), config.info().title.into()) }
            }
            { menu("more-stores", "quiet opens", "More stores".into(), links.more_stores()) }
        </nav>
    }
}

/// Renders links or buttons that open stores.
struct StoreLinks<'a> {
    /// The name of the store to highlight.
    current: Option<&'static str>,
    on_open: Option<&'a Callback<&'static str>>,
}

impl StoreLinks<'_> {
    fn link(&self, name: &'static str, label: Html) -> Html {
        let current = (self.current == Some(name)).then_some("true");
        match self.on_open {
            Some(on_open) => html! {
                <button class="button" aria-current={current} data-store={name}
                    onclick={on_open.reform(move |_: MouseEvent| name)}>{ label }</button>
            },
            None => html! {
                <a class="button" href={format!("#{name}")} aria-current={current} data-store={name}>{ label }</a>
            },
        }
    }

    /// Lists the stores that are not presets.
    fn more_stores(&self) -> Html {
        let mut built_in = Vec::new();
        let mut others = Vec::new();
        for store in library()
            .catalog()
            .stores()
            .iter()
            .filter(|store| !is_preset(store.name))
        {
            // Treat a store as built in if it has an opening, which is the schedule that the playground plays first.
            if store.opening.is_empty() {
                others.push(self.link(store.name, store.title.into()));
            } else {
                let label = html! { <><b>{ store.title }</b><small>{ gist(store) }</small></> };
                built_in.push(self.link(store.name, label));
            }
        }

        html! { <>
            { for built_in }
            if !others.is_empty() && self.on_open.is_none() {
                <details><summary>{ "Other stores on this site" }</summary>{ for others }</details>
            }
        </> }
    }
}

fn is_preset(name: &str) -> bool {
    PRESETS.iter().any(|(preset, _)| *preset == name)
}

/// Returns the first sentence of a store's summary.
fn gist(store: &Store) -> &'static str {
    store.summary.split_inclusive(". ").next().unwrap_or_default()
}

/// Renders the Rust type, with a menu for each part.
fn signature(store_type: &StoreType<'_>, send: &Callback<Command>) -> Html {
    let choices = |slot| {
        store_type
            .choices(slot)
            .into_iter()
            .map(|choice| choice_button(choice, send))
            .collect::<Html>()
    };

    // A sharded store is shown as `Sharded<Storage>`. An unsharded store gets a "+ shards" button in that position.
    let is_sharded = store_type.parts.shards.is_some();
    let shard_choices = choices(TypeSlot::Shards);
    let shards = if is_sharded {
        part(
            "shards",
            &store_type.name(TypeSlot::Shards),
            "Sharded",
            shard_choices,
            "<",
        )
    } else {
        absent_part("shards", "+ shards", shard_choices)
    };
    let after_storage = if is_sharded { ">," } else { "," };

    let each = if is_sharded { " each" } else { "" };
    let replicas = match store_type.replicas() {
        1 => format!("1 server{each}"),
        count => format!("{count} replicas{each}"),
    };
    let storage = html! { <>
        <div class="replicas" role="group" aria-label="Replicas">{ choices(TypeSlot::Replicas) }</div>
        { choices(TypeSlot::Storage) }
    </> };

    html! {
        <div class="signature" role="group" aria-label="The type of the store" data-testid="type">
            <div>{ "KVSServer<" }</div>
            { part("values", "values", &store_type.name(TypeSlot::Values), choices(TypeSlot::Values), ",") }
            { shards }
            { part("storage", &replicas, &store_type.name(TypeSlot::Storage), storage, after_storage) }
            { part("router", "router", &store_type.name(TypeSlot::Router), choices(TypeSlot::Router), ">") }
        </div>
    }
}

/// Renders one part of the type as a menu, followed by the `punctuation` that comes after it in Rust.
fn part(id: &'static str, caption: &str, name: &str, items: Html, punctuation: &'static str) -> Html {
    let label = html! { <><small>{ caption }</small>{ " " }{ name }</> };
    html! { <div>{ menu(id, "part opens", label, items) }{ punctuation }</div> }
}

/// Renders a menu that adds a part which the store doesn't have yet.
fn absent_part(id: &'static str, name: &str, items: Html) -> Html {
    let label = html! { <><small></small>{ " " }{ name }</> };
    html! { <div>{ menu(id, "part absent", label, items) }</div> }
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
