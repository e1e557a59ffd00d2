//! The choice of a store: the presets, and the type `KVSServer<V, Storage, Router>` with a menu for each part.

use kvs_draw::command::Command;
use kvs_process::store::{ClusterConfig, Store};
use yew::prelude::*;

use super::clipboard::use_copied;
use super::menu::menu;
use crate::model::zoo::PRESETS;
use crate::model::zoo::parts::{PartChoice, Slot, StoreType};
use crate::ui::library;

#[derive(Properties)]
pub struct TypeBarProps {
    pub config: ClusterConfig,
    pub send: Callback<Command>,
    /// Opens the store of this name. Without it, the presets are links.
    pub on_open: Option<Callback<&'static str>>,
}

impl PartialEq for TypeBarProps {
    fn eq(&self, other: &Self) -> bool {
        // The callbacks are new in every render, and always do the same.
        self.config == other.config
    }
}

/// Shows the presets, and below them the store's type. A store that has none shows its description.
#[component]
pub fn TypeBar(TypeBarProps { config, send, on_open }: &TypeBarProps) -> Html {
    let (copied, copy) = use_copied();
    let contents = if let Some(own) = StoreType::of(config, library().catalog()) {
        let program = own.program();
        let onclick = copy.reform(move |_: MouseEvent| (program.clone(), "Copied."));
        html! { <>
            { signature(&own, send) }
            <div class="copy">{ copied }<button data-testid="copy-rust" {onclick}>{ "Copy as Rust" }</button></div>
        </> }
    } else {
        html! { <p>{ config.introduction().0 }</p> }
    };
    html! { <>{ presets(config, on_open.as_ref()) }<div class="type-bar">{ contents }</div></> }
}

/// Returns the named stores. On the page, each has its own address, so that Back returns to the one before.
fn presets(shown: &ClusterConfig, on_open: Option<&Callback<&'static str>>) -> Html {
    // "Sharded Raft" is also the store behind the shards of other protocols.
    let fits_title = shown.info().protocols.is_none() || shown.protocol.part() == shown.with_defaults().protocol.part();
    let link = |name: &'static str, label: Html| {
        let current = (fits_title && name == shown.name()).then_some("true");
        match on_open {
            Some(on_open) => html! {
                <button class="button" aria-current={current} data-store={name}
                    onclick={on_open.reform(move |_: MouseEvent| name)}>{ label }</button>
            },
            None => html! {
                <a class="button" href={format!("#{name}")} aria-current={current} data-store={name}>{ label }</a>
            },
        }
    };
    let (mut built_in, mut others) = (Vec::new(), Vec::new());
    for store in library().catalog().stores().iter().filter(|store| PRESETS.iter().all(|(name, _)| *name != store.name))
    {
        if !store.opening.is_empty() {
            built_in.push(link(store.name, html! { <><b>{ store.title }</b><small>{ gist(store) }</small></> }));
        } else {
            others.push(link(store.name, store.title.into()));
        }
    }
    let more = html! { <>
        { for built_in }
        if !others.is_empty() && on_open.is_none() {
            <details><summary>{ "Other stores on this site" }</summary>{ for others }</details>
        }
    </> };
    let first = PRESETS.iter().filter(|(name, _)| library().catalog().find(name).is_some());
    html! {
        <nav class="presets" aria-label="Stores" data-testid="store" data-shown={shown.name()}>
            { for first.map(|(name, title)| link(name, (*title).into())) }
            if fits_title && PRESETS.iter().all(|(name, _)| *name != shown.name()) {
                { link(shown.name(), shown.info().title.into()) }
            }
            { menu("more-stores", "quiet opens", "More stores".into(), more) }
        </nav>
    }
}

/// Returns the first sentence of a store's summary.
fn gist(store: &Store) -> &'static str {
    store.summary.split_inclusive(". ").next().unwrap_or_default()
}

fn signature(own: &StoreType<'_>, send: &Callback<Command>) -> Html {
    let choices = |slot| own.choices(slot).into_iter().map(|it| choice(it, send)).collect::<Html>();
    let part = |id, about: &str, name: &str, items: Html, after: &'static str| {
        let class = if name.starts_with('+') { "part absent" } else { "part opens" };
        html! { <div>{ menu(id, class, html! { <><small>{ about }</small>{ " " }{ name }</> }, items) }{ after }</div> }
    };
    let (sharded, opens, closes, each) =
        if own.parts.shards.is_some() { ("Sharded", "<", ">,", " each") } else { ("+ shards", "", ",", "") };
    let shards = own.parts.shards.map(|_| own.name(Slot::Shards)).unwrap_or_default();
    let replicas = match own.replicas() {
        1 => format!("1 server{each}"),
        count => format!("{count} replicas{each}"),
    };
    let storage = html! { <>
        <div class="replicas" role="group" aria-label="Replicas">{ choices(Slot::Replicas) }</div>
        { choices(Slot::Storage) }
    </> };
    html! {
        <div class="signature" role="group" aria-label="The type of the store" data-testid="type">
            <div>{ "KVSServer<" }</div>
            { part("values", "values", &own.name(Slot::Values), choices(Slot::Values), ",") }
            { part("shards", &shards, sharded, choices(Slot::Shards), opens) }
            { part("storage", &replicas, &own.name(Slot::Storage), storage, closes) }
            { part("router", "router", &own.name(Slot::Router), choices(Slot::Router), ">") }
        </div>
    }
}

/// Returns the button of a part. One that doesn't fit says why, and still takes the focus, so that it is read out.
fn choice(PartChoice { name, about, is_chosen, store }: PartChoice, send: &Callback<Command>) -> Html {
    let is_refused = store.is_err();
    let (words, onclick) = match store {
        Ok(_) if is_chosen => (about, None),
        Ok(store) => (about, Some(send.reform(move |_: MouseEvent| Command::Compose(Box::new(store.clone()))))),
        Err(why) => (why.to_string(), None),
    };
    html! {
        <button aria-pressed={is_chosen.to_string()} aria-disabled={is_refused.to_string()} data-part={name.clone()}
            {onclick}><code>{ name }</code><small>{ words }</small></button>
    }
}
